//! A machine at a cloud, and the key under which it is rented.

use std::{collections::BTreeMap, fmt, net::IpAddr};

use domain::{
    Fence, Revision,
    id::{ClusterId, Digest, VmId},
};
use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use crate::adopting::{is_adopted, is_of};

/// Under one key one machine is rented, whoever asks and however often. It lies in the machine's tags, and where the cloud
/// takes one in its name and its client token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key {
    /// The cluster that rents it.
    pub cluster: ClusterId,
    /// The VM that it is for.
    pub vm: VmId,
    /// The entry that placed the VM in the zone.
    pub since: Fence,
}

impl Key {
    /// The tag with the cluster's id.
    pub const CLUSTER: &str = "novacron-cluster";
    /// The tag with the VM's id.
    pub const VM: &str = "novacron-vm";
    /// The tag with the number of the entry.
    pub const FENCE: &str = "novacron-fence";

    /// The key as tags.
    #[must_use]
    pub fn tags(&self) -> [(&'static str, String); 3] {
        [
            (Key::CLUSTER, self.cluster.to_string()),
            (Key::VM, self.vm.to_string()),
            (Key::FENCE, self.since.as_u64().to_string()),
        ]
    }

    /// Reads the tags of a machine; none when they are not all there, so that it is not ours.
    #[must_use]
    pub fn read<'a>(tag: impl Fn(&str) -> Option<&'a str>) -> Option<Key> {
        let since = Revision::from_u64(tag(Key::FENCE)?.parse().ok()?);
        let cluster = ClusterId::from_untyped_uuid(tag(Key::CLUSTER)?.parse().ok()?);
        let vm = VmId::from_untyped_uuid(tag(Key::VM)?.parse().ok()?);
        Some(Key { cluster, vm, since })
    }

    /// The key, unless its machine is a copy that a person made of one of ours. Such a copy has the same tags, and is theirs.
    /// `is_original` looks at what only the machine has that was rented under the key.
    pub(crate) fn unless_copied(self, is_original: impl FnOnce(&Key) -> bool) -> Option<Key> {
        (is_adopted(self.vm) || is_original(&self)).then_some(self)
    }

    /// The end of the name of a machine that is rented under this key.
    pub(crate) fn suffix(&self) -> String {
        format!("-{}", &self.to_string()[..16])
    }
}

/// 32 hexadecimal digits: a client token, and with a VM's name before it a machine's name.
impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (cluster, vm) = (self.cluster.into_untyped_uuid(), self.vm.into_untyped_uuid());
        let since = self.since.as_u64().to_be_bytes();
        let digest = Digest::of(&[cluster.as_bytes(), vm.as_bytes(), &since]).to_string();
        f.write_str(&digest[..32])
    }
}

/// What a machine does, as far as it matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// It is being made, started, stopped or changed: look again.
    Changing,
    /// Its guest executes.
    Running,
    /// Its guest has ended; its disks are there.
    Stopped,
    /// The cloud could not make it, or has lost it. It may cost money until it is deleted.
    Broken,
    /// It is gone for good. Clouds list such machines for a while.
    Ended,
}

/// A machine of an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine {
    /// The cloud's id.
    pub id: String,
    /// Its name there.
    pub name: String,
    /// The key in its tags; none when it is not ours.
    pub key: Option<Key>,
    /// The zone that it is in.
    pub zone: String,
    /// Its type; none for what is left of a machine, such as a network card.
    pub machine: String,
    /// What it does.
    pub state: State,
    /// Why it is broken, has ended or was stopped, if the cloud says so. None if its guest shut it down.
    pub fault: Option<Reason>,
    /// Where its guest is reached, public addresses first.
    pub addresses: Vec<IpAddr>,
    /// Whether it was a spot machine, and the cloud has taken it back. What is left of it may cost money until it is deleted.
    pub taken_back: bool,
    /// The client token of the request that created it, where the cloud keeps one. It outlasts the tags.
    pub token: Option<String>,
    /// The size of the disk that came with its type, MiB. 0: the disk is independent of the type.
    pub disk_mib: u32,
}

/// Why a machine does not run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reason {
    /// The kind of reason.
    pub cause: Cause,
    /// The cloud's own words.
    pub message: String,
}

/// The kinds of [`Reason`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    /// The cloud has no capacity for the machine type.
    Capacity,
    /// The account's quota is used up.
    Quota,
    /// A user stopped or deleted the machine through the cloud's API.
    User,
    /// Anything else, such as an unusable image or failed hardware. It says nothing about other machines.
    Other,
}

impl Reason {
    /// A reason with the cloud's message.
    #[must_use]
    pub fn new(cause: Cause, message: impl Into<String>) -> Reason {
        Reason { cause, message: message.into() }
    }
}

impl Machine {
    /// Describes a machine that the cloud has just begun to create under this id.
    pub(crate) fn requested(wanted: &Wanted, id: String) -> Machine {
        Machine {
            id,
            name: wanted.machine_name(),
            key: Some(wanted.key),
            zone: wanted.zone.clone(),
            machine: wanted.machine.clone(),
            state: State::Changing,
            fault: None,
            addresses: Vec::new(),
            taken_back: false,
            token: None,
            disk_mib: 0,
        }
    }

    /// Whether it is only what was left of a machine.
    #[must_use]
    pub fn is_leftover(&self) -> bool {
        self.state == State::Broken && self.machine.is_empty()
    }

    /// Whether a person has made it as a copy of an adopted machine, and with it its tags.
    #[must_use]
    pub fn is_copy(&self) -> bool {
        self.key.is_some_and(|key| is_adopted(key.vm) && !is_of(key.vm, &self.id))
    }

    /// Whether it was rented under this key. A rented machine that has lost its tags still has its token or its name.
    pub(crate) fn is_under(&self, key: &Key) -> bool {
        let has_token = || self.token.as_ref().is_some_and(|token| *token == key.to_string());
        match self.key {
            Some(own) => own == *key,
            None => !is_adopted(key.vm) && (has_token() || self.name.ends_with(&key.suffix())),
        }
    }

    /// Whether no guest will execute in it any more.
    #[must_use]
    pub fn is_lost(&self) -> bool {
        self.state == State::Ended || self.taken_back
    }
}

/// A machine that is to be rented. All of it follows from the entry that placed its VM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wanted {
    /// The key.
    pub key: Key,
    /// The VM's name.
    pub name: String,
    /// The zone.
    pub zone: String,
    /// The machine type.
    pub machine: String,
    /// The image, as the cloud names it.
    pub image: String,
    /// The size of its disk, MiB; 0 for that of the image.
    pub disk_mib: u32,
    /// cloud-init user data; may be empty.
    pub user_data: Vec<u8>,
    /// The VM's labels.
    pub labels: BTreeMap<String, String>,
    /// For a spot machine, the most that it may cost, millionths of a US dollar an hour; none for one that the cloud must not
    /// take back.
    pub spot_max: Option<u64>,
}

impl Wanted {
    /// What the machine is called: the VM's name, and enough of the key to tell it from all others.
    #[must_use]
    pub fn machine_name(&self) -> String {
        let suffix = self.key.suffix();
        let name: String = self.name.chars().take(63 - suffix.len()).collect();
        format!("{}{suffix}", name.trim_end_matches('-'))
    }
}
