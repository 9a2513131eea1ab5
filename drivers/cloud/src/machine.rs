//! A machine at a cloud, and the key under which it is rented.

use std::{collections::BTreeMap, fmt, net::IpAddr};

use domain::{
    Fence, Revision,
    id::{ClusterId, Digest, VmId},
};
use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use crate::adoption::{is_adopted, is_adopted_from};

/// The idempotency key of a rental: one machine per key, however often it is requested. It is stored in the machine's
/// tags and, where the cloud allows, in its name and client token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key {
    /// The cluster that rents it.
    pub cluster: ClusterId,
    /// The VM that it is for.
    pub vm: VmId,
    /// The position of the Raft log entry that placed the VM in the zone. Placing the VM again gives it a new key.
    pub since: Fence,
}

impl Key {
    /// The tag with the cluster's id.
    pub const CLUSTER: &str = "novacron-cluster";
    /// The tag with the VM's id.
    pub const VM: &str = "novacron-vm";
    /// The tag with the position of that log entry: see [`Key::since`].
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

    /// Parses a machine's tags. None if one is missing or invalid: the machine is then foreign.
    #[must_use]
    pub fn from_tags<'a>(tag: impl Fn(&str) -> Option<&'a str>) -> Option<Key> {
        let since = Revision::from_u64(tag(Key::FENCE)?.parse().ok()?);
        let cluster = ClusterId::from_untyped_uuid(tag(Key::CLUSTER)?.parse().ok()?);
        let vm = VmId::from_untyped_uuid(tag(Key::VM)?.parse().ok()?);
        Some(Key { cluster, vm, since })
    }

    /// Returns the key, unless the machine is a user's copy of ours, which has the same tags but is foreign.
    /// `is_original` checks a property that copies do not inherit.
    pub(crate) fn unless_copied(self, is_original: impl FnOnce(&Key) -> bool) -> Option<Key> {
        (is_adopted(self.vm) || is_original(&self)).then_some(self)
    }

    /// Returns the suffix for the name of a machine that is rented under this key.
    pub(crate) fn suffix(&self) -> String {
        format!("-{}", &self.to_string()[..16])
    }
}

/// 32 hexadecimal digits, used as the client token. The first 16 end the machine's name.
impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (cluster, vm) = (self.cluster.into_untyped_uuid(), self.vm.into_untyped_uuid());
        let since = self.since.as_u64().to_be_bytes();
        let digest = Digest::of(&[cluster.as_bytes(), vm.as_bytes(), &since]).to_string();
        f.write_str(&digest[..32])
    }
}

/// A machine's state, reduced to what the driver needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// It is being created, started, stopped or modified: poll again.
    Changing,
    /// The guest is running.
    Running,
    /// Its guest is off; its disks exist.
    Stopped,
    /// The cloud could not create it, or has lost it. It may cost money until it is deleted.
    Broken,
    /// The machine is deleted. Clouds still list such machines for a while.
    Ended,
}

/// A machine of an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine {
    /// The cloud's id.
    pub id: String,
    /// Its name at the cloud.
    pub name: String,
    /// The key in its tags; none when it is not ours.
    pub key: Option<Key>,
    /// The zone that it is in.
    pub zone: String,
    /// The machine type. Empty for a leftover resource, such as a NIC.
    pub machine_type: String,
    /// Its state when it was read.
    pub state: State,
    /// Why it is broken, deleted or stopped, if the cloud reports a reason. None if its guest shut it down.
    pub fault: Option<Reason>,
    /// Its guest's IP addresses, public ones first.
    pub addresses: Vec<IpAddr>,
    /// Whether it is a preempted spot machine. It may cost money until it is deleted.
    pub preempted: bool,
    /// The idempotency token of the request that created it, where the cloud keeps one. A deleted machine loses its
    /// tags, but keeps this.
    pub client_token: Option<String>,
    /// The size of the disk that came with its type, MiB. 0: the disk is independent of the type.
    pub disk_mib: u32,
}

/// Why a machine does not run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reason {
    /// The kind of reason.
    pub cause: Cause,
    /// The cloud's message.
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
    /// Anything else, such as an unusable image or failed hardware. Other machines need not be affected.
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
    pub(crate) fn requested(request: &MachineRequest, id: String) -> Machine {
        Machine {
            id,
            name: request.machine_name(),
            key: Some(request.key),
            zone: request.zone.clone(),
            machine_type: request.machine_type.clone(),
            state: State::Changing,
            fault: None,
            addresses: Vec::new(),
            preempted: false,
            client_token: None,
            disk_mib: 0,
        }
    }

    /// Whether this is not a machine, but a resource that one left behind, such as a NIC or a disk.
    #[must_use]
    pub fn is_leftover(&self) -> bool {
        self.state == State::Broken && self.machine_type.is_empty()
    }

    /// Whether it is a user's copy of an adopted machine, including the tags.
    #[must_use]
    pub fn is_copy(&self) -> bool {
        self.key.is_some_and(|key| is_adopted(key.vm) && !is_adopted_from(key.vm, &self.id))
    }

    /// Makes a machine foreign if it has our tags and not our name, at clouds where users can copy the tags and change
    /// the name. If it is only renamed, the key remains as its token, and the VM's record still leads to it.
    pub(crate) fn without_copied_key(self) -> Machine {
        let is_original = |key: &Key| self.name.ends_with(&key.suffix());
        match self.key.filter(|key| key.unless_copied(is_original).is_none()) {
            Some(key) => Machine { key: None, client_token: Some(key.to_string()), ..self },
            None => self,
        }
    }

    /// Whether it was rented under this key. A rented machine that has lost its tags still has its token or its name.
    pub(crate) fn was_rented_under(&self, key: &Key) -> bool {
        let has_token = || {
            self.client_token.as_ref().is_some_and(|client_token| *client_token == key.to_string())
        };
        match self.key {
            Some(own) => own == *key,
            None => !is_adopted(key.vm) && (has_token() || self.name.ends_with(&key.suffix())),
        }
    }

    /// Whether it is deleted or preempted, and so will never run again.
    #[must_use]
    pub fn is_gone(&self) -> bool {
        self.state == State::Ended || self.preempted
    }
}

/// A request to rent a machine. All of it derives from the log entry that placed its VM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineRequest {
    /// Makes the request idempotent.
    pub key: Key,
    /// The VM's name.
    pub name: String,
    /// The zone, as the cloud names it.
    pub zone: String,
    /// The machine type, as the cloud names it.
    pub machine_type: String,
    /// The image, as the cloud names it.
    pub image: String,
    /// Disk size, MiB. 0: the size of the image.
    pub disk_mib: u32,
    /// cloud-init user data; may be empty.
    pub user_data: Vec<u8>,
    /// A shell script that runs at each boot; may be empty. See [`Cloud::runs_startup_scripts`](crate::Cloud::runs_startup_scripts).
    pub startup_script: String,
    /// The VM's labels.
    pub labels: BTreeMap<String, String>,
    /// Maximum price of a spot machine, millionths of a US dollar an hour. None: on-demand.
    pub spot_max_micros: Option<u64>,
    /// Enables nested virtualisation at AWS and Google, where it is off by default. The type must support it.
    pub nested: bool,
}

impl MachineRequest {
    /// Returns the machine's name: the VM's name and a unique suffix from the key, at most 63 characters.
    #[must_use]
    pub fn machine_name(&self) -> String {
        let suffix = self.key.suffix();
        let name: String = self.name.chars().take(63 - suffix.len()).collect();
        format!("{}{suffix}", name.trim_end_matches('-'))
    }
}
