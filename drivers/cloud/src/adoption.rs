//! Adoption: turning a machine that the cluster did not create into one of its VMs. Only the machine's tags change, to
//! hold the VM's [`Key`].

use async_trait::async_trait;
use domain::id::{Digest, VmId};
use drivers::{DriverError, ErrorKind};
use newtype_uuid::GenericUuid;
use uuid::{Builder, Uuid};

use crate::Key;

/// A cloud's support for adoption.
#[async_trait]
pub trait Adoption: Send + Sync {
    /// Reads the properties of a machine that are needed to describe it as a VM.
    async fn inspect(&self, id: &str) -> Result<AdoptionInfo, DriverError>;

    /// Adds the key's tags to a machine, and changes nothing else. Refuses a machine that has another key: see
    /// [`Key::needs_tagging`]. Uses a conditional write where the cloud has one. Idempotent.
    async fn tag_machine(&self, id: &str, key: &Key) -> Result<(), DriverError>;
}

/// The properties of a machine that are needed to describe it as a VM.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AdoptionInfo {
    /// Boot disk size, MiB. 0: the cloud does not report it.
    pub disk_mib: u32,
    /// Whether the cloud protects it from deletion.
    pub protected: bool,
    /// Descriptions of the machine's features that the VM would lack.
    pub lost_features: Vec<String>,
    /// Reasons why it cannot be adopted, each with the remedy.
    pub obstacles: Vec<String>,
}

/// The bits of an adopted VM's UUID that hold the hash of its machine's id: the upper 64, except for the version.
const MACHINE_HASH_MASK: u128 = 0xffff_ffff_ffff_0fff << 64;

fn digest(machine_id: &str) -> u128 {
    let digest = Digest::of(&[machine_id.as_bytes()]);
    digest.as_bytes().first_chunk().map_or(0, |half| u128::from_be_bytes(*half)) & MACHINE_HASH_MASK
}

/// Generates a VM id that contains a hash of the cloud's machine id. This finds the machine before it is tagged, and
/// tells it from a user's copy with the same tags.
pub(crate) fn new_adopted_id(machine_id: &str) -> VmId {
    let rest = Uuid::new_v4().as_u128() & !MACHINE_HASH_MASK;
    let bytes = (digest(machine_id) | rest).to_be_bytes();
    VmId::from_untyped_uuid(Builder::from_custom_bytes(bytes).into_uuid())
}

/// Whether the VM was adopted. Only adopted VMs have a version 8 (custom) UUID.
pub(crate) fn is_adopted(vm: VmId) -> bool {
    vm.into_untyped_uuid().get_version_num() == 8
}

/// Whether the VM was adopted from this machine.
pub(crate) fn is_adopted_from(vm: VmId, machine_id: &str) -> bool {
    is_adopted(vm) && vm.into_untyped_uuid().as_u128() & MACHINE_HASH_MASK == digest(machine_id)
}

impl Key {
    /// Whether a machine whose tags hold `existing` still needs to be tagged with this key.
    ///
    /// # Errors
    /// If the machine belongs to another VM.
    pub(crate) fn needs_tagging(
        &self,
        machine_name: &str,
        existing: Option<Key>,
    ) -> Result<bool, DriverError> {
        match existing {
            None => Ok(true),
            Some(existing) if existing == *self => Ok(false),
            Some(existing) => Err(DriverError::new(
                ErrorKind::Permanent,
                already_owned_message(machine_name, &existing),
            )),
        }
    }
}

/// The message for a machine that belongs to another VM, with the remedy.
pub(crate) fn already_owned_message(machine_name: &str, key: &Key) -> String {
    let Key { cluster, vm, .. } = key;
    format!(
        "machine {machine_name} is VM {vm} of NovaCron cluster {cluster}; if it no longer is, remove its tags that begin \
         with novacron-"
    )
}

#[cfg(test)]
mod tests {
    use domain::{Revision, id::ClusterId};

    use super::*;

    #[test]
    fn adopted_vm_id_identifies_its_machine() {
        let vm = new_adopted_id("100");
        assert!(
            is_adopted(vm) && is_adopted_from(vm, "100") && !is_adopted_from(vm, "101"),
            "{vm}"
        );
        assert_ne!(new_adopted_id("100"), vm, "another provider may have a machine of that id");
        let rented = VmId::from_untyped_uuid(Uuid::now_v7());
        assert!(!is_adopted(rented) && !is_adopted_from(rented, "100"));
    }

    #[test]
    fn machine_with_another_key_is_refused() {
        let key = |cluster, since| Key {
            cluster: ClusterId::from_untyped_uuid(Uuid::from_u128(cluster)),
            vm: VmId::from_untyped_uuid(Uuid::from_u128(3)),
            since: Revision::from_u64(since),
        };
        for (existing, expected) in [
            (None, Some(true)),
            (Some(key(1, 7)), Some(false)),
            (Some(key(2, 7)), None),
            (Some(key(1, 8)), None),
        ] {
            let found = key(1, 7).needs_tagging("web", existing);
            assert_eq!(found.as_ref().ok().copied(), expected, "{existing:?}: {found:?}");
        }
    }
}
