//! Encrypted disks. The state names their keys; a node derives each from the cluster's disk secret when a driver needs it.

use newtype_uuid::GenericUuid;

use super::{Copies, DiskOwner};
use crate::{
    State, hooks,
    id::DiskKeyId,
    name::Name,
    rejected::{Rejected, Violation},
    vm::Vm,
    volume::Volume,
};

impl DiskOwner {
    /// The key that its disks get when they are encrypted.
    pub(crate) fn own_key(self) -> DiskKeyId {
        DiskKeyId::from_untyped_uuid(match self {
            DiskOwner::Vm(id) => id.into_untyped_uuid(),
            DiskOwner::Volume(id) => id.into_untyped_uuid(),
        })
    }
}

impl Vm {
    /// The key of its own disks, if they are encrypted. A clone shares layers with its source, and so has the same.
    #[must_use]
    pub fn disk_key(&self) -> Option<DiskKeyId> {
        let inherited = self.copies.key.or(self.origin.and_then(|origin| origin.key));
        self.spec.encrypt.then(|| inherited.unwrap_or(DiskOwner::Vm(self.id).own_key()))
    }
}

impl Volume {
    /// Its key, if it is encrypted.
    #[must_use]
    pub fn disk_key(&self) -> Option<DiskKeyId> {
        self.encrypt.then(|| self.copies.key.unwrap_or(DiskOwner::Volume(self.id).own_key()))
    }
}

impl Copies {
    /// Whether a move is encrypting the disks.
    pub(crate) fn is_encrypting(&self) -> bool {
        self.moving.as_ref().is_some_and(|moving| moving.encrypts)
    }

    /// The key of an encrypting move's copy, once the guest may write to that copy.
    pub(super) fn pivot_key(&self, owner: DiskOwner) -> Option<DiskKeyId> {
        (self.is_encrypting() && self.pivot_location().is_some()).then(|| owner.own_key())
    }
}

impl State {
    pub(crate) fn requires_encryption(&self, project: &Name) -> bool {
        self.projects.get(project).is_some_and(|row| row.requires_encryption)
    }

    /// Checks whether a project may get new disks. `field` is the name of `encrypt` in the request.
    pub(crate) fn check_encryption(
        &self,
        project: &Name,
        field: &str,
        encrypt: bool,
    ) -> Result<(), Rejected> {
        let message = if encrypt {
            let message = "needs a data key, which the cluster lacks; ask an admin to run `novacron secret init`";
            (!hooks::can_encrypt(self)).then(|| message.to_owned())
        } else {
            let message =
                format!("must be set, because project {project} requires it; add --encrypt");
            self.requires_encryption(project).then_some(message)
        };
        Rejected::check_violations(
            message.map(|it| Violation::new(field, it)).into_iter().collect(),
        )
    }

    /// Names an owner of encrypted disks, for messages.
    pub(crate) fn any_encrypted_disks(&self) -> Option<String> {
        let of_vm = |vm: &Vm| vm.spec.encrypt || vm.copies.is_encrypting();
        let of_volume = |volume: &Volume| volume.encrypt || volume.copies.is_encrypting();
        let vms = self.vms.values().filter(|vm| of_vm(vm));
        let volumes = self.volumes.values().filter(|volume| of_volume(volume));
        let deleted = self.deleted_vms.values();
        let deleted = deleted.filter(|row| of_vm(&row.vm) || row.volumes.iter().any(of_volume));
        vms.map(|vm| format!("VM {}/{}", vm.project, vm.name))
            .chain(volumes.map(|volume| {
                let noun = if volume.can_be_undeleted() { "the deleted volume" } else { "volume" };
                format!("{noun} {}/{}", volume.project, volume.name)
            }))
            .chain(deleted.map(|row| format!("the deleted VM {}/{}", row.vm.project, row.vm.name)))
            .next()
    }
}
