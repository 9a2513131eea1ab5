//! Compares the storage with the state.
//!
//! After a restore or recovery the storage is newer than the state, so hosts list their disks before they use any:
//!
//! ```text
//!  a newer copy of a known VM or volume ──► the row follows it
//!  a layer without a snapshot           ──► a snapshot `found-N`
//!  a snapshot without its layer         ──► it is lost
//!  a guest that should not run          ──► its VM follows it
//!  an open volume                       ──► it is not moved, deleted or fenced until its user is proved
//!  any other copy                       ──► an orphan, until an admin adopts or deletes it
//! ```
//!
//! Orphans have no rows. They are listed on request, and [`State::needs_copy`] separates them from the other disks.

mod adopt;
mod comparison;
mod follow;
mod guests;
mod layers;
mod users;

pub use adopt::{OrphanAdoption, VmRequest};
pub use comparison::Comparison;
pub(crate) use comparison::{begin_comparison, compare_again};
pub(crate) use guests::follow_guest;
pub(crate) use layers::keep_volume_layers;
pub(crate) use users::{prove_users, record_proof};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Fence, State,
    disk::{CopyLocation, DiskFiles, DiskId, DiskOwner, DiskPlace, Layer, OwnsDisks},
    host,
    id::{Digest, DiskKeyId, HostId, VmId, VolumeId},
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    vm::Firmware,
    volume::Volume,
};

/// A copy of a volume or of a VM's own disks, as a driver has found it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FoundCopy {
    /// Its owner, number and pool.
    pub files: DiskFiles,
    /// Its disks, in the order of their ids.
    pub disks: Vec<FoundDisk>,
    /// The layers that preserve earlier content of any disk, in order.
    pub layers: Vec<Layer>,
    /// The key, if it is encrypted.
    pub key: Option<DiskKeyId>,
    /// The image file that the root disk still needs.
    pub base: Option<Digest>,
    /// The firmware whose variables are stored with it. BIOS has none.
    pub firmware: Firmware,
    /// Whether a process on any host has it open.
    pub is_in_use: bool,
}

/// One disk of a [`FoundCopy`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FoundDisk {
    /// Its position in its VM.
    pub id: DiskId,
    /// The size that a guest sees, MiB. 0: unknown.
    pub size_mib: u32,
    /// False if it is damaged, or if a move to it has not pivoted.
    pub is_complete: bool,
}

impl FoundCopy {
    /// Returns a copy without disks.
    #[must_use]
    pub const fn empty(files: DiskFiles) -> FoundCopy {
        FoundCopy {
            files,
            disks: Vec::new(),
            layers: Vec::new(),
            key: None,
            base: None,
            firmware: Firmware::Bios,
            is_in_use: false,
        }
    }

    /// Whether it has disks, and all are complete.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        !self.disks.is_empty() && self.disks.iter().all(|disk| disk.is_complete)
    }

    /// The total size of its disks, MiB.
    #[must_use]
    pub fn size_mib(&self) -> u32 {
        self.disks.iter().map(|disk| disk.size_mib).fold(0, u32::saturating_add)
    }

    fn size_of(&self, id: DiskId) -> Option<u32> {
        self.disks.iter().find(|disk| disk.id == id).map(|disk| disk.size_mib)
    }

    /// The sizes of the disks besides the root disk, up to the first that is missing.
    fn data_sizes(&self) -> impl Iterator<Item = u32> {
        (0..u8::MAX).map_while(|position| self.size_of(DiskId::Data(position)))
    }
}

impl DiskFiles {
    /// The location of files that `host` has listed.
    #[must_use]
    pub fn location(&self, host: HostId) -> CopyLocation {
        CopyLocation {
            place: self.pool.as_ref().map_or(DiskPlace::Host(host), |(_, id)| DiskPlace::Pool(*id)),
            pool: self.pool.as_ref().map(|(name, _)| name.clone()),
            copy: self.copy,
        }
    }
}

/// A command about disks that a host has found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum OrphanCommand {
    /// A host's list of the copies in one place. A long list takes several commands.
    Compare {
        /// The host.
        host: HostId,
        /// The lease's fence.
        fence: Fence,
        /// The host itself, or one of its pools.
        place: DiskPlace,
        /// The copies whose owners the state has.
        copies: Vec<FoundCopy>,
        /// Whether this ends the list.
        is_last: bool,
    },
    /// Makes an orphan a VM or a volume.
    Adopt(Box<OrphanAdoption>),
}

impl ResourceCommand for OrphanCommand {
    fn facts(&self) -> Facts {
        match self {
            OrphanCommand::Compare { .. } => Facts::NODE,
            OrphanCommand::Adopt(_) => Facts::ADMIN.grows(),
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            OrphanCommand::Adopt(adoption) => adopt::adopt(draft, &adoption),
            OrphanCommand::Compare { host, fence, place, copies, is_last } => {
                Rejected::check_batch("copies", copies.len())?;
                let host = host::host_of_caller(draft, host, fence)?;
                comparison::compare(draft, &host, place, &copies, is_last);
                Ok(())
            }
        }
    }
}

impl State {
    /// Whether a row has this id, even that of a deleted VM or volume.
    #[must_use]
    pub fn has_disk_owner(&self, owner: DiskOwner) -> bool {
        match owner {
            DiskOwner::Vm(id) => self.vms.contains_key(&id) || self.deleted_vms.contains_key(&id),
            DiskOwner::Volume(id) => {
                self.volumes.contains_key(&id) || self.is_volume_of_deleted_vm(id)
            }
        }
    }

    /// Whether a copy is only waiting for its removal, or for its owner's deletion.
    #[must_use]
    pub fn is_given_up(&self, files: &DiskFiles) -> bool {
        self.disk_owner(files.owner).is_none_or(|row| {
            let is_unused =
                row.copies().unused.iter().any(|location| location.files(files.owner) == *files);
            row.is_deleting() || (is_unused && files.copy != row.copies().current)
        })
    }

    /// Whether the cluster uses, writes or removes a copy that `host` has listed. If not, it is an orphan.
    ///
    /// A row exists before its files do, so the state must be newer than the list.
    #[must_use]
    pub fn needs_copy(&self, host: HostId, files: &DiskFiles) -> bool {
        let Some(row) = self.disk_owner(files.owner) else {
            return self.has_disk_owner(files.owner);
        };
        let Some(current) = row.current_location(self).filter(|_| !row.is_deleting()) else {
            return true;
        };

        let place = files.location(host).place;
        let destination = row.copies().moving.as_ref().map(|moving| &moving.to);
        let mut recorded = row.copies().unused.iter().chain(destination).chain([&current]);
        if recorded.any(|location| location.matches(files.copy, Some(place))) {
            return true;
        }

        files.pool.is_none()
            && match files.owner {
                DiskOwner::Vm(id) => !self.is_host_of(host, id),
                DiskOwner::Volume(id) => self
                    .volumes
                    .get(&id)
                    .is_some_and(|volume| self.may_need_volume_on(volume, host, files.copy)),
            }
    }

    /// Whether an orphan's owner records a copy that is not newer. That one may be stale, or may not exist.
    #[must_use]
    pub fn may_be_newest(&self, files: &DiskFiles) -> bool {
        self.disk_owner(files.owner).is_some_and(|row| files.copy >= row.copies().current)
    }

    /// Whether an orphan may belong to another cluster that uses the same pool. `was_used_here`: a host of this cluster
    /// has had its owner.
    #[must_use]
    pub fn may_be_foreign(&self, files: &DiskFiles, was_used_here: bool) -> bool {
        // The active VM of a passive copy has the same id.
        let user = self.disk_owner(files.owner).and_then(|row| row.used_by());
        let is_shared = user.and_then(|vm| self.vms.get(&vm)).is_some_and(|vm| vm.remote.is_some());
        let is_own = was_used_here || self.has_disk_owner(files.owner);

        files.pool.is_some() && (is_shared || !is_own)
    }

    /// On any other host, a VM's disks belong to a migration, or to a stray that is yet to be claimed or set aside.
    fn is_host_of(&self, host: HostId, vm: VmId) -> bool {
        self.instance_of(vm).is_some_and(|instance| instance.host == host)
    }

    /// Whether a migration, a replica or a stray may have this copy of a volume.
    fn may_need_volume_on(&self, volume: &Volume, host: HostId, copy: u64) -> bool {
        let may_be_there = |vm: VmId| {
            self.replicas.contains_key(&vm)
                || self.instance_of(vm).is_some_and(|instance| self.may_run_elsewhere(instance))
        };

        volume.second_copy.is_some_and(|second| second.host == host)
            || volume.used_by().is_some_and(may_be_there)
            || self.is_left_by_replica(volume.id, copy)
    }

    fn is_left_by_replica(&self, volume: VolumeId, copy: u64) -> bool {
        let mut unused = self.replicas.values().flat_map(|replica| &replica.unused_volumes);
        unused.any(|files| files.volume == volume && files.copy == copy)
    }
}
