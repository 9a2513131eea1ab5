//! Disks: one set of rules for a VM's own disks and for volumes.
//!
//! A disk is a stack of [`Layer`]s, and its files exist in numbered [`Copies`]. Two kinds of rows own disks: a VM owns
//! those that it was created with, and a volume owns one. Code that moves, counts or removes files treats both alike.

mod copies;
mod desired;
mod encryption;
mod files;
mod id;
mod layer;
mod placement;
mod reconcile;
mod relocate;
mod removal;
mod work;

pub use copies::{Copies, DiskMove, Opener};
pub use desired::{AttachedVolume, CloneSource, DesiredDisks, MemoryTask, MemoryUse, Rollback};
pub use files::{CopyLocation, CopyReport, DiskFiles, DiskOwner, DiskPlace};
pub use id::DiskId;
pub use layer::Layer;
pub(crate) use placement::{current_pool_refusal, migration_blocker, record_created, vm_placed};
pub use placement::{disk_refusal, disk_wait, pool_refusal};
pub(crate) use reconcile::{reconcile, release_volumes, request_change};
pub(crate) use relocate::{
    assume_pivoted, begin_move, copy_progress, ensure_no_disk_move, host_lost, is_irreversible,
    move_destination, move_ended,
};
pub(crate) use removal::{copy_removed, files_removed, host_removed};
pub use work::CopyTask;
pub(crate) use work::FileWork;

use std::sync::Arc;

use crate::{
    Draft, Revision, State,
    id::{DiskKeyId, PoolId, VmId},
    name::Name,
    pool,
    vm::{Vm, VmSpec},
    volume::Volume,
};

/// A row that owns disks.
pub(crate) trait OwnsDisks {
    /// Identifies the row.
    fn owner(&self) -> DiskOwner;
    /// The size to which the disks can grow, MiB.
    fn size_mib(&self) -> u64;
    /// The name of the pool, if the disks are in one, and its identity once a host was chosen.
    fn pool(&self) -> Option<(&Name, Option<PoolId>)>;
    /// The location of the current copy. None until a host was chosen.
    fn current_location(&self, state: &State) -> Option<CopyLocation>;
    /// The copies of the files.
    fn copies(&self) -> &Copies;
    /// The key of the current copy, if it is encrypted.
    fn key(&self) -> Option<DiskKeyId>;
    /// The VM whose guest uses the disks.
    fn used_by(&self) -> Option<VmId>;
    /// Whether the files must exist, because they may hold data.
    fn is_created(&self) -> bool;
    /// Whether the row is being deleted.
    fn is_deleting(&self) -> bool;
    /// The entry that changed the row last.
    fn revision(&self) -> Revision;
    /// The current copy, if hosts are to remove it too.
    fn deleted_copy(&self) -> Option<CopyLocation> {
        None
    }
    /// Writes the row with these copies.
    fn put_copies(&self, draft: &mut Draft, copies: Copies);
    /// Writes the row after a move has made `to` the current copy.
    fn put_moved(&self, draft: &mut Draft, to: CopyLocation, copies: Copies);
}

impl OwnsDisks for Vm {
    fn owner(&self) -> DiskOwner {
        DiskOwner::Vm(self.id)
    }
    fn size_mib(&self) -> u64 {
        let disks = self.spec.disks.iter().map(|disk| u64::from(disk.size_mib));
        u64::from(self.spec.root_disk_mib) + u64::from(self.image_disk_mib) + disks.sum::<u64>()
    }
    fn pool(&self) -> Option<(&Name, Option<PoolId>)> {
        Some((self.spec.pool.as_ref()?, self.pool))
    }
    fn current_location(&self, state: &State) -> Option<CopyLocation> {
        let host = || state.instance_of(self.id).map(|instance| DiskPlace::Host(instance.host));
        let place = self.pool.map(DiskPlace::Pool).or_else(host)?;
        Some(CopyLocation { place, pool: self.spec.pool.clone(), copy: self.copies.current })
    }
    fn copies(&self) -> &Copies {
        &self.copies
    }
    fn key(&self) -> Option<DiskKeyId> {
        self.disk_key()
    }
    fn used_by(&self) -> Option<VmId> {
        Some(self.id)
    }
    fn is_created(&self) -> bool {
        true
    }
    fn is_deleting(&self) -> bool {
        self.deleting
    }
    fn revision(&self) -> Revision {
        self.revision
    }
    fn put_copies(&self, draft: &mut Draft, copies: Copies) {
        draft.put(Vm { copies, ..self.clone() });
    }
    fn put_moved(&self, draft: &mut Draft, to: CopyLocation, copies: Copies) {
        let encrypt = self.spec.encrypt || self.copies.is_encrypting();
        let spec = Arc::new(VmSpec { pool: to.pool, encrypt, ..VmSpec::clone(&self.spec) });
        let pool = to.place.pool();
        draft.put(Vm { spec, pool, disks_created: pool.is_some(), copies, ..self.clone() });
    }
}

impl OwnsDisks for Volume {
    fn owner(&self) -> DiskOwner {
        DiskOwner::Volume(self.id)
    }
    fn size_mib(&self) -> u64 {
        self.size_mib.into()
    }
    fn pool(&self) -> Option<(&Name, Option<PoolId>)> {
        // The space of a volume that was kept at its deletion counts as free.
        let name = self.pool.as_ref().filter(|_| self.retention.is_none())?;
        Some((name, self.place.and_then(DiskPlace::pool)))
    }
    fn current_location(&self, _: &State) -> Option<CopyLocation> {
        self.location()
    }
    fn copies(&self) -> &Copies {
        &self.copies
    }
    fn key(&self) -> Option<DiskKeyId> {
        self.disk_key()
    }
    fn used_by(&self) -> Option<VmId> {
        self.attached.map(|attached| attached.vm)
    }
    fn is_created(&self) -> bool {
        self.created
    }
    fn is_deleting(&self) -> bool {
        self.deleting && !self.can_be_undeleted()
    }
    fn revision(&self) -> Revision {
        self.revision
    }
    fn deleted_copy(&self) -> Option<CopyLocation> {
        self.location().filter(|_| self.is_deleting())
    }
    fn put_copies(&self, draft: &mut Draft, copies: Copies) {
        draft.put(Volume { copies, ..self.clone() });
    }
    fn put_moved(&self, draft: &mut Draft, to: CopyLocation, copies: Copies) {
        let encrypt = self.encrypt || self.copies.is_encrypting();
        draft.put(Volume { place: Some(to.place), pool: to.pool, encrypt, copies, ..self.clone() });
    }
}

impl State {
    /// The row that owns these files.
    pub(crate) fn disk_owner(&self, owner: DiskOwner) -> Option<Arc<dyn OwnsDisks>> {
        match owner {
            DiskOwner::Volume(id) => Some(self.volumes.get(&id)?.clone()),
            DiskOwner::Vm(id) => Some(self.vms.get(&id)?.clone()),
        }
    }
}

/// Updates the indexes of disks after a row has changed.
pub(crate) fn reindex<R: OwnsDisks>(state: &mut State, old: Option<&R>, new: Option<&R>) {
    state.indexes.file_work.update(old, new);
    pool::reindex(&mut state.indexes.pool_allocations, old, new);
}
