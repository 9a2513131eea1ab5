//! The result of parsing another hypervisor's VM configuration: a spec, and how each setting was imported.

use client::v1;
use domain::{name::Name, vm::Mac};
use serde::Serialize;

/// A VM as its configuration describes it.
#[derive(Debug, Default)]
pub(super) struct ImportedVm {
    pub(super) name: String,
    /// The spec, still without an image.
    pub(super) spec: v1::VmSpec,
    /// The disks with data. The guest boots from the first one.
    pub(super) disks: Vec<Disk>,
    /// One for each NIC of the spec.
    pub(super) nics: Vec<Nic>,
    /// One entry for each setting of the configuration.
    pub(super) settings: Vec<SettingResult>,
}

/// A disk with data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Disk {
    pub(super) key: String,
    /// Its location as written in the configuration.
    pub(super) location: String,
    /// The names that its file may have.
    pub(super) files: Vec<String>,
    /// Its size, MiB, if the configuration has it.
    pub(super) size_mib: Option<u32>,
}

/// A NIC, with what it keeps only on request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Nic {
    pub(super) key: String,
    pub(super) mac: Option<Mac>,
    pub(super) vlan: Option<v1::Vlan>,
}

/// The result of importing one setting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SettingResult {
    pub(super) key: String,
    pub(super) value: String,
    /// Whether the new VM has an equivalent.
    pub(super) taken_over: bool,
    /// The equivalent in the new VM, or the reason why there is none.
    pub(super) becomes: String,
}

/// Virtual hardware other than CPUs, memory and NICs.
#[derive(Clone, Copy, Debug)]
pub(super) enum Device {
    Uefi,
    UefiWithSecureBoot,
    Tpm,
    /// The boot disk is not a virtio disk.
    SataDisk,
    Windows,
}

impl ImportedVm {
    /// Records a setting that was imported. `becomes` describes its equivalent in the new VM.
    pub(super) fn record_imported(&mut self, key: &str, value: &str, becomes: impl Into<String>) {
        self.record(key, value, true, becomes.into());
    }

    /// Records a setting that was not imported, with the reason or a remedy.
    pub(super) fn record_skipped(&mut self, key: &str, value: &str, reason: impl Into<String>) {
        self.record(key, value, false, reason.into());
    }

    fn record(&mut self, key: &str, value: &str, taken_over: bool, becomes: String) {
        let (key, value) = (key.to_owned(), value.to_owned());
        self.settings.push(SettingResult { key, value, taken_over, becomes });
    }

    /// Adds a device to the spec.
    pub(super) fn add_device(&mut self, key: &str, value: &str, device: Device) {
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
            Device::Windows => {
                "windows".clone_into(&mut self.spec.os);
                "os windows; give its time zone with --clock-zone"
            }
        };
        self.record_imported(key, value, becomes);
    }

    /// Imports the VM's name, made valid if necessary.
    pub(super) fn import_name(&mut self, key: &str, given: &str) {
        self.name = sanitize_name(given);
        let becomes = match self.name == given {
            true => format!("name {given}"),
            false => format!("name {}, since names have only a-z, 0-9 and '-'", self.name),
        };
        self.record_imported(key, given, becomes);
    }

    /// Records the fields that options have changed since the spec was `original`, and marks the settings that they
    /// replace.
    pub(super) fn record_overrides(&mut self, original: &v1::VmSpec) {
        let fields = |spec: &v1::VmSpec| {
            let nics: Vec<&str> = spec.nics.iter().map(|nic| nic.network.as_str()).collect();
            // The option, its value, and how the results that it replaces begin.
            [
                ("--vcpus", spec.vcpus.to_string(), &["vcpus "][..]),
                ("--memory", format!("{} MiB", spec.memory_mib), &["memory "]),
                ("--nic", nics.join(","), &["a NIC on ", "the NIC is on "]),
                ("--cpu", spec.cpu.clone(), &["cpu ", "the VM gets the default CPU"]),
                ("--firmware", spec.firmware.clone(), &["firmware ", "BIOS"]),
                ("--os", spec.os.clone(), &["os "]),
                ("--tpm", spec.tpm.to_string(), &["a new TPM"]),
                ("--disk-bus", spec.disk_bus.clone(), &["disks on "]),
                ("--deletion-protection", spec.deletion_protection.to_string(), &["deletion "]),
                ("--description", spec.description.clone(), &["the VM's description"]),
            ]
        };
        for ((option, new, starts), (_, old, _)) in
            fields(&self.spec).into_iter().zip(fields(original))
        {
            if new == old {
                continue;
            }
            for setting in &mut self.settings {
                if starts.iter().any(|start| setting.becomes.starts_with(start)) {
                    (setting.taken_over, setting.becomes) =
                        (false, format!("replaced by {option}"));
                }
            }
            let value = if new.is_empty() { "none" } else { &new };
            self.record_imported(
                option,
                value,
                format!("{} {value}", option.trim_start_matches('-')),
            );
        }
    }

    pub(super) fn add_nic(&mut self, network: String, nic: Nic) {
        self.spec.nics.push(v1::Nic { network, ..Default::default() });
        self.nics.push(nic);
    }

    /// Gives the NICs their MAC addresses and VLANs if that is requested, and says what each keeps.
    pub(super) fn keep_nics(&mut self, keeps_macs: bool, keeps_vlans: bool) {
        for (nic, old) in self.spec.nics.iter_mut().zip(&self.nics) {
            let Some(setting) = self.settings.iter_mut().find(|it| it.key == old.key) else {
                continue;
            };
            if let Some(v1::Vlan { bridge, id }) = old.vlan.as_ref().filter(|_| keeps_vlans) {
                nic.network = sanitize_name(&format!("{bridge}-vlan-{id}"));
                setting.taken_over = true;
                setting.becomes = format!(
                    "a NIC on VLAN {id} of {bridge}: the project's network for it, or the new network {}",
                    nic.network
                );
            }
            setting.becomes += &match (old.mac, keeps_macs) {
                (Some(mac), true) => {
                    nic.mac = mac.to_string();
                    format!(". It keeps the MAC address {mac}")
                }
                (Some(_), false) => {
                    ". It gets a new MAC address, unless you add --keep-macs".to_owned()
                }
                (None, _) => ". It gets a new MAC address".to_owned(),
            };
        }
    }
}

/// Parses a MAC address, with or without separators.
pub(super) fn parse_mac(text: &str) -> Option<Mac> {
    let digits: Vec<_> =
        text.trim().to_lowercase().chars().filter(|it| !":-".contains(*it)).collect();
    let pairs: Vec<String> = digits.chunks(2).map(String::from_iter).collect();
    pairs.join(":").parse().ok()
}

/// Turns a text into a valid name; empty if nothing is left.
pub(crate) fn sanitize_name(text: &str) -> String {
    let text: String = text.trim().to_lowercase().chars().map(without_accent).collect();
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
    let mut name = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-");
    // Shorten until the name is valid. The cut may leave a trailing '-'.
    while Name::new(&name).is_err() && name.pop().is_some() {}
    name.trim_end_matches('-').to_owned()
}

/// Returns a lower-case Latin letter without its accent, and nothing for an accent that is a character of its own.
fn without_accent(letter: char) -> String {
    const LETTERS: &str = "a:àáâãäåāăą c:çćč d:ďđð e:èéêëēėęě g:ğģ i:ìíîïīįı k:ķ l:ĺļľł n:ñńņň o:òóôõöøōő r:ŕř \
                           s:śşšș t:ţťț u:ùúûüūůűų y:ýÿ z:źżž ae:æ oe:œ ss:ß th:þ";
    let mut groups = LETTERS.split(' ').filter_map(|group| group.split_once(':'));
    match groups.find(|(_, accented)| accented.contains(letter)) {
        Some((plain, _)) => plain.to_owned(),
        None if ('\u{300}'..='\u{36f}').contains(&letter) => String::new(),
        None => letter.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_characters_are_removed_from_names() {
        let long = "x".repeat(70);
        let table = [
            ("web", "web"),
            ("Web_01.Example.com", "web-01-example-com"),
            ("  --Büro PC (alt)", "buro-pc-alt"),
            ("Server fu\u{308}r Ko\u{308}ln, Straße", "server-fur-koln-strasse"),
            ("东京", ""),
            ("", ""),
            (&long, &long[..63]),
        ];
        for (given, expected) in table {
            let mut machine = ImportedVm::default();
            machine.import_name("name", given);
            assert_eq!(machine.name, expected);
            assert_eq!(machine.settings[0].becomes.contains("only a-z"), given != expected);
        }
    }
}
