//! Deleted VMs whose disks are kept for a day, so that they can be undeleted.
//!
//! The deletion itself is the usual one, but the host retains the files. When the VM's row is deleted, a [`DeletedVm`]
//! takes over its snapshots and the volumes that are deleted with it. It uses no name, quota or capacity.
//!
//! ```text
//!  VM is deleted ──► retained ──► undeleted: a VM again, on the same host
//!                       └───────► purged ──► hosts have removed the files ──► the row is deleted
//! ```
//!
//! Deleted volumes pass through the same stages. They expire here too, and compete with deleted VMs for space.

mod command;
mod purge;
mod retain;
mod space;
mod undelete;

pub use command::DeletedVmCommand;
pub(crate) use purge::{
    copy_removed, expire, hold_all, host_removed, image_deleted, project_deleted,
};
pub use retain::Retention;
pub(crate) use retain::{check_retention, record, retention_for};
pub(crate) use space::{make_room, reclaim_space};
pub(crate) use undelete::resume;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use imbl::{OrdMap, OrdSet};
use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use crate::{
    Feature, Revision, State,
    disk::{CopyLocation, DiskOwner, DiskPlace, OwnsDisks},
    hooks,
    id::{HostId, ImageId, VmId, VolumeId},
    name::Name,
    rejected::{Reason, Rejected},
    snapshot::Snapshot,
    table::{Resource, Sums, identify, shift},
    vm::Vm,
    volume::{Attachment, Volume},
};

/// The state of the files of a deleted VM or volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// It can be undeleted, until it expires or its space is needed.
    Retained,
    /// The deletion is from before a recovery or restore, so it may have been undeleted in the lost part of the
    /// log. Its files may be in use, and only a user purges them.
    OnHold,
    /// Hosts are removing the files.
    Purged,
}

/// A deleted VM whose files still exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeletedVm {
    /// The VM's last row.
    pub vm: Arc<Vm>,
    /// The host that retains its files. Disks in a pool stay there, but the state of the firmware is on the host.
    pub host: HostId,
    /// Whether it can be undeleted.
    pub stage: Stage,
    /// The VM's snapshots at its deletion.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub snapshots: Vec<Arc<Snapshot>>,
    /// The volumes that were deleted with it, each with its attachment.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<Volume>,
    /// The attachments of the volumes that outlived it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attachments: Vec<(VolumeId, Attachment)>,
    /// The external address that led to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_address: Option<Name>,
    /// The copies that hosts have yet to remove. Until it is purged, these are unused copies of its volumes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removals: Vec<(DiskOwner, CopyLocation)>,
    /// Whether its project was deleted. A new project of that name does not own it, so only a cluster role can
    /// undelete it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub project_deleted: bool,
    /// The entry that deleted the VM's row.
    pub deleted: Revision,
    /// Wall time of that entry, Unix milliseconds.
    pub deleted_wall_ms: u64,
    /// Lease time (the cluster's clock) at which it is purged, milliseconds. Once it is purged: the earliest time at
    /// which the row is deleted. It has no effect on hold.
    pub until_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl DeletedVm {
    /// The size to which its disks could grow, with the volumes that were deleted with it, MiB.
    #[must_use]
    pub fn size_mib(&self) -> u64 {
        self.sizes().values().sum()
    }

    /// Whether its files are still kept.
    #[must_use]
    pub fn can_be_undeleted(&self) -> bool {
        self.stage != Stage::Purged
    }

    /// The size of its disks in each place, MiB.
    fn sizes(&self) -> BTreeMap<DiskPlace, u64> {
        let own = self.vm.pool.map_or(DiskPlace::Host(self.host), DiskPlace::Pool);
        let mut sizes = BTreeMap::from([(own, self.vm.size_mib())]);
        for (place, volume) in self.volumes.iter().filter_map(|it| Some((it.place?, it))) {
            *sizes.entry(place).or_default() += u64::from(volume.size_mib);
        }
        sizes
    }

    /// The images that its disks are based on, or were rebuilt from.
    fn images(&self) -> impl Iterator<Item = ImageId> {
        let pending = self.vm.rollback.and_then(|rollback| rollback.image);
        [Some(self.vm.image), self.vm.rebuilt_from, pending].into_iter().flatten()
    }

    fn kept_files(&self) -> KeptFiles {
        KeptFiles {
            owner: DiskOwner::Vm(self.vm.id),
            stage: self.stage,
            deleted: self.deleted,
            until_ms: self.until_ms,
            has_removals: !self.removals.is_empty(),
            sizes: self.sizes(),
        }
    }
}

/// The facts that decide when a deleted VM or volume is purged.
pub(crate) struct KeptFiles {
    pub(crate) owner: DiskOwner,
    pub(crate) stage: Stage,
    /// The entry that deleted the owner.
    pub(crate) deleted: Revision,
    /// See [`DeletedVm::until_ms`].
    pub(crate) until_ms: u64,
    /// Whether hosts have yet to remove some of the files.
    pub(crate) has_removals: bool,
    /// The size of the disks in each place, MiB.
    pub(crate) sizes: BTreeMap<DiskPlace, u64>,
}

impl Resource for DeletedVm {
    identify! {
        "deleted vm", |row| key: VmId = row.vm.id,
        name: row.vm.name.as_str(), project: (!row.project_deleted).then_some(&row.vm.project)
    }
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        self.vm.text_bytes() + self.snapshots.iter().map(|row| row.text_bytes()).sum::<usize>()
    }

    fn reindex(state: &mut State, old: Option<&DeletedVm>, new: Option<&DeletedVm>) {
        let indexes = &mut state.indexes;
        indexes.deleted_vms.update(old, new);
        indexes.file_work.update_removals([old, new].map(|row| {
            let removals = row.into_iter().flat_map(|row| &row.removals);
            removals.map(|(owner, location)| (*owner, location.clone())).collect()
        }));
        let [was, is] = [old, new].map(|row| row.filter(|row| row.can_be_undeleted()));
        let host = |row: &DeletedVm| (row.host, row.vm.id);
        shift(&mut indexes.retained_by_host, was.map(host), is.map(host));
        replace(&mut indexes.retained_by_image, [was, is], |row| {
            row.images().map(|image| (image, row.vm.id)).collect()
        });
        indexes.networks.update_retained(was.map(|row| &*row.vm), is.map(|row| &*row.vm));
        replace(&mut indexes.retained_macs, [old, new], |row| {
            let macs = row.vm.macs.iter().filter(|_| row.can_be_undeleted());
            macs.map(|mac| (*mac, row.vm.id)).collect()
        });
    }
}

/// The indexes of deleted VMs. Those for expiry and space have the deleted volumes too.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DeletedVmIndex {
    /// The rows that can be undeleted, by project, name and age.
    by_name: OrdSet<(Name, Name, Revision, VmId)>,
    /// The rows that wait for their `until_ms`.
    by_expiry: OrdSet<(u64, DiskOwner)>,
    /// The retained rows, by the places of their disks and by age.
    by_place: OrdSet<(DiskPlace, Revision, DiskOwner)>,
    /// The size of the retained disks in each place, MiB.
    retained_mib: Sums<DiskPlace, u64>,
    /// The size of the purged disks in each place, MiB.
    purged_mib: Sums<DiskPlace, u64>,
    /// The deleted VM of each volume that was deleted with one.
    by_volume: OrdMap<VolumeId, VmId>,
}

impl DeletedVmIndex {
    fn update(&mut self, old: Option<&DeletedVm>, new: Option<&DeletedVm>) {
        let name = |row: &DeletedVm| {
            let entry = (row.vm.project.clone(), row.vm.name.clone(), row.deleted, row.vm.id);
            row.can_be_undeleted().then_some(entry)
        };
        shift(&mut self.by_name, old.and_then(name), new.and_then(name));
        self.update_files(old.map(DeletedVm::kept_files), new.map(DeletedVm::kept_files));
        for volume in old.into_iter().flat_map(|row| &row.volumes) {
            self.by_volume.remove(&volume.id);
        }
        if let Some(row) = new {
            self.by_volume.extend(row.volumes.iter().map(|volume| (volume.id, row.vm.id)));
        }
    }

    /// Replaces the entries for the expiry and the space of one row.
    pub(crate) fn update_files(&mut self, old: Option<KeptFiles>, new: Option<KeptFiles>) {
        let old = old.as_ref();
        let new = new.as_ref();

        let expiry = |files: &KeptFiles| {
            let is_waiting = match files.stage {
                Stage::Retained => true,
                Stage::OnHold => false,
                Stage::Purged => !files.has_removals,
            };
            is_waiting.then_some((files.until_ms, files.owner))
        };
        shift(&mut self.by_expiry, old.and_then(expiry), new.and_then(expiry));

        replace(&mut self.by_place, [old, new], |files| {
            let places = files.sizes.keys().filter(|_| files.stage == Stage::Retained);
            places.map(|place| (*place, files.deleted, files.owner)).collect()
        });

        let sums =
            [(Stage::Retained, &mut self.retained_mib), (Stage::Purged, &mut self.purged_mib)];
        for (stage, sums) in sums {
            for files in old.iter().filter(|files| files.stage == stage) {
                for (place, size_mib) in &files.sizes {
                    sums.shift(Some((*place, *size_mib)), None);
                }
            }
            for files in new.iter().filter(|files| files.stage == stage) {
                for (place, size_mib) in &files.sizes {
                    sums.shift(None, Some((*place, *size_mib)));
                }
            }
        }
    }
}

/// Replaces a changed row's entries in an index that has several for each row.
fn replace<R, K: Ord + Clone>(
    index: &mut OrdSet<K>,
    rows: [Option<&R>; 2],
    entries: impl Fn(&R) -> BTreeSet<K>,
) {
    let [old, new] = rows.map(|row| row.map(&entries).unwrap_or_default());
    for entry in old.difference(&new) {
        index.remove(entry);
    }
    index.extend(new.difference(&old).cloned());
}

impl State {
    /// The VMs of a project that can be undeleted: by name, then the oldest deletion first. This includes those of
    /// a deleted project with that name.
    pub fn deleted_vms_in(&self, project: &Name) -> impl Iterator<Item = &Arc<DeletedVm>> {
        let from = (project.clone(), Name::first(), Revision::ZERO, first_vm());
        let found = self.indexes.deleted_vms.by_name.range(from..);
        let found = found.take_while(move |(owner, ..)| owner == project);
        found.filter_map(|(.., id)| self.deleted_vms.get(id))
    }

    pub(crate) fn is_volume_of_deleted_vm(&self, volume: VolumeId) -> bool {
        self.indexes.deleted_vms.by_volume.contains_key(&volume)
    }

    /// The names of the projects that have deleted VMs or volumes, including deleted projects.
    #[must_use]
    pub fn projects_with_deleted_disks(&self) -> BTreeSet<&Name> {
        let of_vms = self.indexes.deleted_vms.by_name.iter().map(|(project, ..)| project);
        let of_volumes = self.indexes.deleted_volumes.iter().map(|(project, ..)| project);
        of_vms.chain(of_volumes).collect()
    }

    /// Refuses to undelete something of a project that no longer exists.
    pub(crate) fn ensure_project_for_undelete(&self, project: &Name) -> Result<(), Rejected> {
        if self.projects.contains_key(project) {
            return Ok(());
        }

        let message = format!(
            "project {project} was deleted; create it again with `novacron project create {project}`"
        );
        Err(Rejected::new(Reason::NotFound, message))
    }

    /// Whether a deleted VM was in a group. Rollouts leave many of these, so they are purged first, and hold no address.
    pub(crate) fn is_deleted_member(&self, id: VmId) -> bool {
        self.has(Feature::LastingUndelete)
            && self.deleted_vms.get(&id).is_some_and(|row| hooks::is_replaceable(&row.vm))
    }

    /// Whether a VM that can be undeleted needs the image.
    pub(crate) fn is_image_of_deleted_vm(&self, image: ImageId) -> bool {
        let next = self.indexes.retained_by_image.range((image, first_vm())..).next();
        next.is_some_and(|(other, _)| *other == image)
    }
}

/// The id that sorts before all others.
fn first_vm() -> VmId {
    VmId::from_untyped_uuid(uuid::Uuid::nil())
}

/// The owner that sorts before all others.
fn first_owner() -> DiskOwner {
    DiskOwner::Volume(VolumeId::from_untyped_uuid(uuid::Uuid::nil()))
}
