//! The disk files that hosts have to copy or remove. An index lets a host find its own work without reading that of
//! others.

use std::{collections::BTreeSet, sync::Arc};

use imbl::OrdSet;
use newtype_uuid::GenericUuid;

use super::{CopyLocation, DiskFiles, DiskMove, DiskOwner, DiskPlace, OwnsDisks};
use crate::{
    Fence, State,
    host::{Capability, Host},
    id::{DiskKeyId, HostId, PoolId, VmId, VolumeId},
    limit,
    name::Name,
    table::shift,
};

/// A task for a host: copy these disk files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopyTask {
    /// The source.
    pub from: DiskFiles,
    /// The destination.
    pub to: DiskFiles,
    /// Whether the source was created. If so, its files must exist.
    pub created: bool,
    /// The fence of this task. It supersedes tasks with lower fences.
    pub fence: Fence,
    /// The VM that uses the files. Its guest may write to them during the copy.
    pub vm: Option<VmId>,
    /// Whether the host may pivot to the copy. If a VM uses the files, the host waits for this once nothing remains to
    /// be copied.
    pub may_pivot: bool,
    /// The key of the destination, if it is encrypted. The source has the same, or none.
    pub key: Option<DiskKeyId>,
}

impl State {
    /// Returns the copies that `host` has to remove: its local ones, and those in pools where it is its turn.
    pub fn files_to_remove(&self, host: HostId) -> impl Iterator<Item = DiskFiles> {
        let local = self.indexes.file_work.removals_in(DiskPlace::Host(host), None);
        let local = local.filter(|(owner, copy)| !self.may_be_last_copy(*owner, *copy));
        let local = local.map(|(owner, copy)| DiskFiles { owner, copy, pool: None });
        let pools = self.hosts.get(&host).into_iter().flat_map(|row| row.pools());
        let pooled = pools.flat_map(move |(name, id)| {
            let removals =
                || self.indexes.file_work.removals_in(DiskPlace::Pool(*id), Some(name.clone()));
            let is_ours =
                removals().next().is_some() && self.removing_host(name, *id) == Some(host);
            let ours = is_ours.then(removals).into_iter().flatten();
            ours.map(|(owner, copy)| DiskFiles { owner, copy, pool: Some((name.clone(), *id)) })
        });
        let may_remove = !self.awaits_comparison(host);
        local.chain(pooled).filter(move |_| may_remove).take(limit::BATCH_MAX)
    }

    /// Whether `host` has files to copy, or local ones to remove now or later.
    pub(crate) fn has_file_work(&self, host: HostId) -> bool {
        self.indexes.file_work.removals_in(DiskPlace::Host(host), None).next().is_some()
            || self.files_to_copy(host).next().is_some()
    }

    /// Whether a volume has left this copy behind when it migrated to a host that is now lost.
    fn may_be_last_copy(&self, owner: DiskOwner, copy: u64) -> bool {
        let DiskOwner::Volume(id) = owner else { return false };
        let row =
            self.volumes.get(&id).filter(|row| !row.is_deleting() && row.copies.current == copy);
        let host = row.and_then(|row| self.hosts.get(&row.place?.host()?));
        host.is_some_and(|host| !host.is_guest_state_known())
    }

    /// The host that removes files from a pool now. Reachable hosts with the pool take turns, so one that fails blocks
    /// nothing. A driver that lacks [`Capability::Disks`] can only remove the disks of deleted VMs, so others go first.
    fn removing_host(&self, name: &Name, pool: PoolId) -> Option<HostId> {
        const ROTATION_MS: u64 = 30_000;
        let has_pool = |host: &&Arc<Host>| host.pools().get(name) == Some(&pool);
        let hosts = self.hosts.values().filter(|host| host.is_reachable()).filter(has_pool);
        let (capable, others): (Vec<_>, Vec<_>) =
            hosts.partition(|host| host.supports(Capability::Disks));
        let hosts = if capable.is_empty() { others } else { capable };
        let index = usize::try_from(self.now_ms / ROTATION_MS).ok()?.checked_rem(hosts.len())?;
        Some(hosts[index].id)
    }

    /// Returns the files that `host` has to copy now. Files that a VM uses are copied by the VM's host, after all other
    /// changes to its disks are finished.
    pub fn files_to_copy(&self, host: HostId) -> impl Iterator<Item = CopyTask> {
        let tasks = self.indexes.file_work.moves().filter_map(move |owner| {
            let row = self.disk_owner(owner)?;
            let (from, moving) = (row.current_location(self)?, row.copies().moving.as_ref()?);
            let (copying_host, fence) = match row.used_by() {
                None => (self.choose_copying_host(&from, moving)?, row.revision()),
                Some(vm) => {
                    let (vm_row, instance) = (self.vms.get(&vm)?, self.instance_of(vm)?);
                    let is_ready = instance.changes >= vm_row.changes && instance.phase.has_disks();
                    (is_ready && !vm_row.deleting).then_some((instance.host, instance.fence))?
                }
            };
            (copying_host == host && !self.awaits_comparison(host)).then(|| CopyTask {
                from: from.files(owner),
                to: moving.to.files(owner),
                created: row.is_created(),
                fence,
                vm: row.used_by(),
                may_pivot: moving.may_pivot,
                key: row.key().or(moving.encrypts.then(|| owner.own_key())),
            })
        });
        tasks.take(limit::COPIES_PER_HOST_MAX)
    }

    /// Chooses the host that copies files which no VM uses: the host that began, or another if that one is lost. If the
    /// source was on the lost host, the other host only checks whether the copy is complete.
    fn choose_copying_host(&self, from: &CopyLocation, moving: &DiskMove) -> Option<HostId> {
        let original = self.hosts.get(&moving.host);
        if original.is_some_and(|host| host.is_reachable()) {
            return Some(moving.host);
        }
        let can_finish = |host: &&Arc<Host>| match from.place {
            DiskPlace::Host(_) => true,
            // The lost host may still be copying until it is removed, and two hosts would write the same files.
            DiskPlace::Pool(_) => original.is_none() && from.is_accessible_from(host),
        };
        let mut hosts = self.hosts.values().filter(|host| host.is_reachable());
        hosts
            .find(|host| moving.to.is_accessible_from(host) && can_finish(host))
            .map(|host| host.id)
    }
}

/// A copy to remove: its place, the name of its pool, its owner and its number.
type Removal = (DiskPlace, Option<Name>, DiskOwner, u64);

/// The index of pending moves and removals.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FileWork {
    moves: OrdSet<DiskOwner>,
    removals: OrdSet<Removal>,
}

/// One row's copies that await removal.
fn removals_of(row: &impl OwnsDisks) -> Vec<(DiskOwner, CopyLocation)> {
    let all = row.copies().unused.iter().cloned().chain(row.deleted_copy());
    all.map(|location| (row.owner(), location)).collect()
}

impl FileWork {
    /// Replaces the entries of a row that has changed.
    pub(super) fn update<R: OwnsDisks>(&mut self, old: Option<&R>, new: Option<&R>) {
        let moves = |row: &R| row.copies().moving.is_some().then(|| row.owner());
        shift(&mut self.moves, old.and_then(moves), new.and_then(moves));
        self.update_removals([old, new].map(|row| row.map(removals_of).unwrap_or_default()));
    }

    /// Replaces a row's removals, given as they were before and are after its change.
    pub(crate) fn update_removals(&mut self, removals: [Vec<(DiskOwner, CopyLocation)>; 2]) {
        let entry = |(owner, location): (DiskOwner, CopyLocation)| {
            (location.place, location.files(owner).pool.map(|it| it.0), owner, location.copy)
        };
        let [old, new]: [BTreeSet<Removal>; 2] =
            removals.map(|all| all.into_iter().map(entry).collect());
        for removal in old.difference(&new) {
            self.removals.remove(removal);
        }
        self.removals.extend(new.difference(&old).cloned());
    }

    /// The volumes and VMs whose files are being moved.
    pub(super) fn moves(&self) -> impl Iterator<Item = DiskOwner> {
        self.moves.iter().copied()
    }

    /// The copies to remove from one host, or from one pool under one of its names: owner and number.
    pub(super) fn removals_in(
        &self,
        place: DiskPlace,
        pool: Option<Name>,
    ) -> impl Iterator<Item = (DiskOwner, u64)> {
        let first = DiskOwner::Volume(VolumeId::from_untyped_uuid(uuid::Uuid::nil()));
        let found = self.removals.range((place, pool.clone(), first, 0)..);
        let found = found.take_while(move |(at, name, ..)| (*at, name) == (place, &pool));
        found.map(|(_, _, owner, copy)| (*owner, *copy))
    }

    /// The volumes and VMs that have a copy to remove anywhere.
    pub(crate) fn removals(&self) -> impl Iterator<Item = DiskOwner> {
        self.removals.iter().map(|(_, _, owner, _)| *owner)
    }
}
