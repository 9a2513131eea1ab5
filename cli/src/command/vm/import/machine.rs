//! A VM of another system in this one's terms, and what became of each of its settings.

use client::v1;
use domain::name::Name;
use serde::Serialize;

/// A VM as its configuration describes it.
#[derive(Debug, Default)]
pub(super) struct Machine {
    pub(super) name: String,
    /// All that can be expressed; the image is not known yet.
    pub(super) spec: v1::VmSpec,
    /// The disks with data. The guest boots from the first one.
    pub(super) disks: Vec<Disk>,
    /// One for each setting.
    pub(super) settings: Vec<Setting>,
}

/// A disk with data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Disk {
    pub(super) key: String,
    /// Where it is, as the configuration says it.
    pub(super) place: String,
    /// The names that its file may have.
    pub(super) files: Vec<String>,
}

/// What became of a setting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Setting {
    pub(super) key: String,
    pub(super) value: String,
    /// Whether the new VM has the same.
    pub(super) taken_over: bool,
    /// What it became, or why it could not be taken over.
    pub(super) becomes: String,
}

/// What the guest sees of its machine beside CPUs, memory and cards.
#[derive(Clone, Copy, Debug)]
pub(super) enum Device {
    Uefi,
    UefiWithSecureBoot,
    Tpm,
    /// The disk that it boots from is no virtio disk.
    SataDisk,
}

impl Machine {
    /// A setting that the new VM has too.
    pub(super) fn takes(&mut self, key: &str, value: &str, becomes: impl Into<String>) {
        self.note(key, value, true, becomes.into());
    }

    /// A setting that the new VM does not have, and why or what to do.
    pub(super) fn lacks(&mut self, key: &str, value: &str, why: impl Into<String>) {
        self.note(key, value, false, why.into());
    }

    fn note(&mut self, key: &str, value: &str, taken_over: bool, becomes: String) {
        let (key, value) = (key.to_owned(), value.to_owned());
        self.settings.push(Setting { key, value, taken_over, becomes });
    }

    /// Gives the VM such a device.
    pub(super) fn fit(&mut self, key: &str, value: &str, device: Device) {
        let becomes = match device {
            Device::Uefi => {
                "uefi".clone_into(&mut self.spec.firmware);
                "firmware uefi, without the guest's boot entries"
            }
            Device::UefiWithSecureBoot => {
                "uefi-secure".clone_into(&mut self.spec.firmware);
                "firmware uefi-secure, without the guest's boot entries"
            }
            Device::Tpm => {
                self.spec.tpm = true;
                "a new TPM without the keys of the old one; have the recovery keys of encrypted disks"
            }
            Device::SataDisk => {
                "sata".clone_into(&mut self.spec.disk_bus);
                "disks on SATA"
            }
        };
        self.takes(key, value, becomes);
    }

    /// Takes the name that another system gave, or what is allowed of it.
    pub(super) fn take_name(&mut self, key: &str, given: &str) {
        self.name = allowed(given);
        let becomes = match self.name == given {
            true => format!("name {given}"),
            false => format!("name {}, since names have only a-z, 0-9 and '-'", self.name),
        };
        self.takes(key, given, becomes);
    }

    /// Adds a network card.
    pub(super) fn add_card(&mut self, network: String) {
        self.spec.nics.push(v1::Nic { network });
    }
}

/// What is left of a text when it has to be a name.
pub(crate) fn allowed(text: &str) -> String {
    let text = text.trim().to_lowercase();
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
    let mut name = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-");
    // What is cut off may end in the middle of words.
    while Name::new(&name).is_err() && name.pop().is_some() {}
    name.trim_end_matches('-').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_keeps_what_is_allowed() {
        let long = "x".repeat(70);
        let table = [
            ("web", "web"),
            ("Web_01.Example.com", "web-01-example-com"),
            ("  --Büro PC (alt)", "b-ro-pc-alt"),
            ("东京", ""),
            ("", ""),
            (&long, &long[..63]),
        ];
        for (given, expected) in table {
            let mut machine = Machine::default();
            machine.take_name("name", given);
            assert_eq!(machine.name, expected);
            assert_eq!(machine.settings[0].becomes.contains("only a-z"), given != expected);
        }
    }
}
