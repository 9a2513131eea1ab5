//! A VM of Proxmox VE as a machine, and the key in its tags.

use serde::Deserialize;

use super::response::lenient_u64;
use crate::{Cause, Key, Machine, MachineRequest, Reason, State, size::Size};

/// A VM, as the API returns it. In the cluster-wide list it may also be a container or a node.
#[derive(Clone, Deserialize)]
pub(super) struct Resource {
    #[serde(default, rename = "type")]
    pub(super) kind: String,
    #[serde(default)]
    pub(super) node: String,
    #[serde(default, deserialize_with = "lenient_u64")]
    pub(super) vmid: u64,
    #[serde(default)]
    pub(super) name: String,
    #[serde(default)]
    pub(super) status: String,
    #[serde(default)]
    pub(super) lock: String,
    #[serde(default)]
    pub(super) tags: String,
    #[serde(default, deserialize_with = "lenient_u64")]
    pub(super) template: u64,
    #[serde(default, alias = "maxcpu", deserialize_with = "lenient_u64")]
    pub(super) cpus: u64,
    #[serde(default, deserialize_with = "lenient_u64")]
    pub(super) maxmem: u64,
}

impl Resource {
    pub(super) fn is_template(&self) -> bool {
        self.template == 1
    }

    pub(super) fn key(&self) -> Option<Key> {
        read_key(&self.tags)?.unless_copied(|key| vmid_of(key) == self.vmid)
    }

    pub(super) fn machine(&self) -> Machine {
        let memory_mib = u32::try_from(self.maxmem >> 20).unwrap_or(u32::MAX);
        let vcpus = u32::try_from(self.cpus).unwrap_or(u32::MAX);
        Machine {
            id: self.vmid.to_string(),
            name: self.name.clone(),
            key: self.key(),
            zone: self.node.clone(),
            machine_type: Size { vcpus, memory_mib }.to_string(),
            state: self.state(),
            fault: None,
            addresses: Vec::new(),
            preempted: false,
            client_token: None,
            disk_mib: 0,
        }
    }

    fn state(&self) -> State {
        match (self.status.as_str(), self.lock.as_str()) {
            ("running" | "paused", _) => State::Running,
            (_, "clone" | "create") => State::Changing,
            ("stopped", _) => State::Stopped,
            // Its node is unreachable, so it may be running.
            _ => State::Changing,
        }
    }
}

/// Formats the key as tags, which cannot contain `=`. A VM's notes begin with them too.
pub(super) fn tags(key: &Key) -> String {
    key.tags().map(|(name, value)| format!("{name}.{value}")).join(";")
}

/// The words of tags or notes.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let all = text.split(|letter: char| letter.is_whitespace() || ";,".contains(letter));
    all.filter(|word| !word.is_empty())
}

/// Tags without the key in them.
pub(super) fn without_key(text: &str) -> impl Iterator<Item = &str> {
    let is_ours = |word: &&str| {
        let name = word.split('.').next();
        [Key::CLUSTER, Key::VM, Key::FENCE].iter().any(|own| Some(*own) == name)
    };
    words(text).filter(move |word| !is_ours(word))
}

/// Reads the key in tags or notes.
pub(super) fn read_key(text: &str) -> Option<Key> {
    Key::from_tags(|name| words(text).find_map(|word| word.strip_prefix(name)?.strip_prefix('.')))
}

/// The lowest VMID that the driver uses. Proxmox VE and its users choose smaller ones.
const FIRST_VMID: u64 = 100_000_000;
/// The size of our range. Proxmox VE's highest number is 999,999,999.
const VMID_COUNT: u64 = 900_000_000;

/// Derives the VM's number from a key, so that a retry targets the same VM. After a collision the cluster places the VM
/// again, which gives a new key.
pub(super) fn vmid_of(key: &Key) -> u64 {
    vmid_from_hex(&key.to_string())
}

/// Maps hexadecimal digits to a number in our range.
pub(super) fn vmid_from_hex(digits: &str) -> u64 {
    u64::from_str_radix(&digits[..15], 16).unwrap_or_default() % VMID_COUNT + FIRST_VMID
}

/// Whether a VM's number is in our range.
pub(super) fn is_ours(vmid: u64) -> bool {
    vmid >= FIRST_VMID
}

/// Marks the notes of a VM until its creation is complete.
const UNFINISHED_MARKER: &str = "NovaCron is making this VM.";

/// Whether the notes mark the VM as unfinished.
pub(super) fn is_unfinished(notes: &str) -> bool {
    notes.contains(UNFINISHED_MARKER)
}

/// Returns the notes for a VM that is being created.
pub(super) fn initial_notes(wanted: &MachineRequest) -> String {
    format!("{}\n\n{UNFINISHED_MARKER}", tags(&wanted.key).replace(';', " "))
}

/// Returns the notes for a finished VM.
pub(super) fn notes(wanted: &MachineRequest) -> String {
    let key = tags(&wanted.key).replace(';', " ");
    format!("{key}\n\nNovaCron runs VM {} here. Change it there, not here.", wanted.name)
}

/// Converts an abandoned VM that has a key in its notes but no tags. If it was never finished, it is a leftover and
/// must not be used. Otherwise a user has removed its tags.
pub(super) fn into_abandoned(machine: Machine, key: Key, notes: &str) -> Machine {
    let key = Some(key);
    if !is_unfinished(notes) {
        return Machine { key, ..machine };
    }
    let fault = Some(Reason::new(Cause::Other, "its creation was never finished"));
    Machine { key, machine_type: String::new(), state: State::Broken, fault, ..machine }
}

#[cfg(test)]
mod tests {
    use domain::{
        Revision,
        id::{ClusterId, VmId},
    };
    use newtype_uuid::GenericUuid;
    use serde_json::json;
    use uuid::Uuid;

    use super::*;

    fn key(since: u64) -> Key {
        Key {
            cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(1)),
            vm: VmId::from_untyped_uuid(Uuid::from_u128(2)),
            since: Revision::from_u64(since),
        }
    }

    #[test]
    fn a_key_is_read_from_tags_and_notes() {
        let tags = tags(&key(7));
        let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_+.;".contains(letter);
        assert!(tags.chars().all(is_allowed), "{tags}");
        for (text, expected) in [
            (format!("production;{tags};web"), Some(key(7))),
            (format!("{}\n\nnotes", tags.replace(';', " ")), Some(key(7))),
            (tags.replace("novacron-vm", "vm"), None),
            (String::new(), None),
        ] {
            assert_eq!(read_key(&text), expected, "{text}");
        }
    }

    #[test]
    fn different_keys_get_different_vmids() {
        let numbers: std::collections::BTreeSet<u64> =
            (1..100).map(|it| vmid_of(&key(it))).collect();
        assert_eq!(numbers.len(), 99);
        assert!(
            numbers.iter().all(|it| (FIRST_VMID..FIRST_VMID + VMID_COUNT).contains(it)),
            "{numbers:?}"
        );
    }

    #[test]
    fn vm_converts_to_a_machine() {
        for (status, lock, expected) in [
            ("running", "", State::Running),
            ("running", "backup", State::Running),
            ("stopped", "", State::Stopped),
            ("stopped", "backup", State::Stopped),
            ("stopped", "clone", State::Changing),
            ("unknown", "", State::Changing),
        ] {
            // Older releases write numbers as text.
            let vmid = vmid_of(&key(7)).to_string();
            let body = json!({
                "vmid": vmid, "node": "pve1", "name": "web", "status": status, "lock": lock, "cpus": 2,
                "maxmem": 4u64 << 30, "tags": tags(&key(7)),
            });
            let mut guest: Resource = serde_json::from_value(body).unwrap();
            let machine = guest.machine();
            assert_eq!(machine.state, expected, "{status} {lock}");
            assert_eq!((machine.id, machine.machine_type.as_str()), (vmid, "2x4096"));
            assert_eq!((machine.zone.as_str(), machine.key), ("pve1", Some(key(7))));
            // A copy has the tags too.
            guest.vmid = 123;
            assert_eq!(guest.machine().key, None);
        }
    }
}
