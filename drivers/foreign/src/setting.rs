//! The fate of one setting.

/// The parts of a key that mark its value as a secret.
const SECRET_MARKS: &str = "passw secret token userdata keysafe encryption.data vnc.key osk";

/// What becomes of one setting of a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// Its name there.
    pub key: String,
    /// Its value there, unless that is a secret.
    pub value: String,
    /// Whether the new VM has an equivalent.
    pub is_kept: bool,
    /// The equivalent, or the reason why there is none.
    pub becomes: String,
    /// The part of the spec that it concerns, if a user can choose that.
    pub field: Option<Field>,
}

/// A part of a spec that a user can choose instead of the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "they are the fields of a spec")]
pub enum Field {
    Vcpus,
    Memory,
    Cpu,
    Machine,
    Firmware,
    Os,
    TimeZone,
    Tpm,
    BootDisk,
    Disks,
    DeletionProtection,
    Description,
}

impl Setting {
    /// A setting that the new VM has too.
    pub fn kept(key: &str, value: &str, becomes: impl Into<String>) -> Setting {
        let lower = key.to_lowercase();
        let is_secret = SECRET_MARKS.split(' ').any(|mark| lower.contains(mark));
        let value = if is_secret { "…" } else { value };

        Setting {
            key: key.to_owned(),
            value: value.to_owned(),
            is_kept: true,
            becomes: becomes.into(),
            field: None,
        }
    }

    /// A setting that the new VM lacks.
    pub fn lost(key: &str, value: &str, reason: impl Into<String>) -> Setting {
        Setting { is_kept: false, ..Setting::kept(key, value, reason) }
    }

    /// A setting that no reader has taken. `remedies` has the beginnings of keys, in lower case.
    pub(crate) fn unread(key: &str, value: &str, remedies: &[(&str, &str)]) -> Setting {
        let lower = key.to_lowercase();
        let has_key = |starts: &str| starts.split('|').any(|start| lower.starts_with(start));
        let remedy = remedies.iter().find(|(starts, _)| has_key(starts)).map(|(_, remedy)| *remedy);

        Setting::lost(key, value, remedy.unwrap_or("it is not taken over"))
    }

    pub(crate) const fn of(&mut self, field: Field) {
        self.field = Some(field);
    }
}
