//! Volumes: disks that exist independently of VMs. A volume is attached to at most one VM at a time.
//!
//! ```text
//!  created ──▶ attached ──▶ detaching ──▶ free ──▶ deleted
//!                 ▲    its host has seen that      │
//!                 │    the guest released it       │
//!                 └────────────────────────────────┘
//! ```
//!
//! Its files are created when it is first attached, either in a pool or on that VM's host. They outlast its deletion by
//! a day, so that it can be undeleted.

mod command;
mod decide;
mod deletion;
mod migration;
mod relocate;
mod retention;

pub use command::VolumeCommand;
pub(crate) use decide::{create, placed_for, pool_problem};
pub(crate) use deletion::{continue_deletion, forget_project, mark_deleting, vacate, vm_deleted};
pub use migration::SecondCopy;
pub(crate) use migration::{follow_vm, instance_removed, keep_old_copies, reserve_target, switch};
pub use retention::Retention;
pub(crate) use retention::{hold_all, host_removed, purge};

use std::sync::Arc;

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use crate::{
    Draft, Feature, Revision, State,
    disk::{self, Copies, CopyLocation, DiskPlace, Layer},
    host::{Capability, Capacity, Host},
    id::{HostId, PoolId, VmId, VolumeId},
    name::Name,
    project,
    table::{Resource, identify, replace_name, shift},
};

/// The attachment of a volume to a VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Attachment {
    /// The VM that has the volume.
    pub vm: VmId,
    /// The newest layer when it was attached. The VM's later snapshots include the volume.
    pub since: Layer,
    /// The number of the VM's disk change that attached it.
    pub change: u32,
    /// The number of the disk change that detaches it, once that is requested.
    #[serde(rename = "leaves", default, skip_serializing_if = "Option::is_none")]
    pub detach_change: Option<u32>,
    /// Whether it has another serial number here, because a volume of the VM has its own.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_renumbered: bool,
}

impl Attachment {
    /// The value of `change` while a restore fills the volume. The guest does not have it yet.
    pub(crate) const AFTER_RESTORE: u32 = u32::MAX;

    /// Whether the volume is attached only once a restore has filled it.
    #[must_use]
    pub const fn awaits_restore(self) -> bool {
        self.change == Attachment::AFTER_RESTORE
    }
}

/// A volume.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Volume {
    /// Never changes.
    pub id: VolumeId,
    /// The project it belongs to.
    pub project: Name,
    /// Its name, unique in its project.
    pub name: Name,
    /// Its size, MiB. It only grows.
    pub size_mib: u32,
    /// The requested pool. `None`: the host of the first VM that it is attached to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<Name>,
    /// Whether it is encrypted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub encrypt: bool,
    /// Where its files are, once it has been attached.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<DiskPlace>,
    /// The copies of its files.
    #[serde(default, skip_serializing_if = "Copies::is_default")]
    pub copies: Copies,
    /// Its copy on the other host of a migration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub second_copy: Option<SecondCopy>,
    /// Whether its files were created. From then on hosts must find them, and never recreate them.
    #[serde(rename = "made", default, skip_serializing_if = "std::ops::Not::not")]
    pub created: bool,
    /// The VM that has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attached: Option<Attachment>,
    /// Whether it is deleted with the VM that has it.
    #[serde(rename = "goes_with_vm", default, skip_serializing_if = "std::ops::Not::not")]
    pub delete_with_vm: bool,
    /// Whether guests can only read it: it holds a disk of a backup.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub read_only: bool,
    /// Whether it was deleted. A host must still remove its files, now or at the end of its retention.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deleting: bool,
    /// Set if its files were kept at its deletion. It then uses no quota or capacity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention: Option<Retention>,
    /// Whether its project was deleted while its files waited for removal. A new project of that name does not own it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub project_deleted: bool,
    /// The id from which a restored volume has its serial number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_id: Option<VolumeId>,
    /// The VM in whose snapshot it holds the guest's memory. It is deleted with that snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory_of: Option<VmId>,
    /// Wall time of creation, Unix milliseconds.
    pub created_wall_ms: u64,
    /// The entry that changed it last; its etag.
    pub revision: Revision,
}

/// Returns the serial number for an id. virtio allows 20 characters.
pub(crate) fn serial(id: VolumeId) -> String {
    format!("{:020x}", id.into_untyped_uuid().as_u128() >> 48)
}

impl Volume {
    /// Creates the row of an empty volume that has no place yet.
    pub(crate) fn new(
        draft: &Draft,
        id: VolumeId,
        project: Name,
        name: Name,
        size_mib: u32,
    ) -> Volume {
        Volume {
            id,
            project,
            name,
            size_mib,
            pool: None,
            encrypt: false,
            place: None,
            copies: Copies::default(),
            second_copy: None,
            created: false,
            attached: None,
            delete_with_vm: false,
            read_only: false,
            deleting: false,
            retention: None,
            project_deleted: false,
            first_id: None,
            memory_of: None,
            created_wall_ms: draft.wall_ms(),
            revision: Revision::ZERO,
        }
    }

    /// The id from which it has its serial number now, if that is not its own.
    #[must_use]
    pub fn serial_id(&self) -> Option<VolumeId> {
        let inverted = uuid::Uuid::from_u128(!self.id.into_untyped_uuid().as_u128());
        let is_renumbered = self.attached.is_some_and(|it| it.is_renumbered);
        is_renumbered.then(|| VolumeId::from_untyped_uuid(inverted)).or(self.first_id)
    }

    /// The serial number that a guest sees.
    #[must_use]
    pub fn serial(&self) -> String {
        serial(self.serial_id().unwrap_or(self.id))
    }

    /// The host that it is on or moving to, and the capacity that it needs there.
    pub(crate) fn host_allocation(&self) -> Option<(HostId, Capacity)> {
        if self.retention.is_some() {
            return None;
        }

        let destination = self.copies.moving.as_ref().map(|moving| moving.to.place);
        Some((self.place.into_iter().chain(destination).find_map(DiskPlace::host)?, self.size()))
    }

    /// The location of the current copy, once a VM has had the volume.
    pub(crate) fn location(&self) -> Option<CopyLocation> {
        Some(CopyLocation {
            place: self.place?,
            pool: self.pool.clone(),
            copy: self.copies.current,
        })
    }

    /// The name and id of the pool that holds it, if any.
    #[must_use]
    pub fn pool_with_id(&self) -> Option<(Name, PoolId)> {
        self.pool.clone().zip(self.place?.pool())
    }

    /// Its size as a `Capacity`, to compare with a host's.
    fn size(&self) -> Capacity {
        Capacity { disk_mib: self.size_mib.into(), ..Capacity::default() }
    }

    /// Returns why a host cannot access it, as a phrase for a placement summary such as "3 without volume data".
    pub(crate) fn host_refusal(&self, host: &Host) -> Option<String> {
        let location = self.location();
        let mut locations = location.iter().chain(self.copies.pivot_location());
        let is_inaccessible = locations.any(|location| !location.is_accessible_from(host));
        if self.encrypt && !host.supports(Capability::Encryption) {
            return Some(format!("unable to decrypt volume {}", self.name));
        }
        is_inaccessible.then(|| format!("without volume {}", self.name))
    }
}

impl Resource for Volume {
    identify! {
        "volume", |row| key: VolumeId = row.id,
        name: row.name.as_str(), project: (!row.project_deleted).then_some(&row.project)
    }

    fn text_bytes(&self) -> usize {
        0
    }
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<Volume>> {
        state.volumes_in(project)
    }

    fn reindex(state: &mut State, old: Option<&Volume>, new: Option<&Volume>) {
        let host =
            |row: &Volume| Some((row.host_allocation().filter(|_| !row.deleting)?.0, row.id));
        shift(&mut state.indexes.volumes_by_host, old.and_then(host), new.and_then(host));
        // The name is free as soon as the deletion begins.
        let name = |row: &Volume| {
            (!row.deleting).then(|| ((row.project.clone(), row.name.clone()), row.id))
        };
        replace_name(&mut state.indexes.volume_names, old.and_then(name), new.and_then(name));
        let vm = |row: &Volume| row.attached.map(|attached| (attached.vm, row.id));
        shift(&mut state.indexes.volumes_by_vm, old.and_then(vm), new.and_then(vm));
        disk::reindex(state, old, new);
        retention::reindex(state, old, new);
        state
            .indexes
            .allocated_by_host
            .shift(old.and_then(Volume::host_allocation), new.and_then(Volume::host_allocation));
        let second = |row: &Volume| row.second_copy.map(|second| (second.vm, row.id));
        shift(&mut state.indexes.second_copies, old.and_then(second), new.and_then(second));
        state.indexes.allocated_by_host.shift(
            old.and_then(Volume::second_allocation),
            new.and_then(Volume::second_allocation),
        );
        project::volume_changed(state, old, new);
    }
}

impl State {
    /// Whether a replica can have this volume: it is on a host, and is not being moved.
    pub(crate) fn can_replicate_volume(&self, volume: &Volume) -> bool {
        self.has(Feature::ReplicaVolumes) && volume.pool.is_none() && volume.copies.moving.is_none()
    }

    /// The volume called `name` in `project`.
    #[must_use]
    pub fn volume_named(&self, project: &Name, name: &Name) -> Option<&Arc<Volume>> {
        self.volumes.get(self.indexes.volume_names.get(&(project.clone(), name.clone()))?)
    }

    /// The volumes of a project, by name.
    pub fn volumes_in(&self, project: &Name) -> impl Iterator<Item = &Arc<Volume>> {
        self.volumes_from(project, Name::first())
    }

    /// The volumes of a project by name, starting at `first`.
    pub fn volumes_from(&self, project: &Name, first: Name) -> impl Iterator<Item = &Arc<Volume>> {
        let from = (project.clone(), first);
        let found = self
            .indexes
            .volume_names
            .range(from..)
            .take_while(move |((owner, _), _)| owner == project);
        found.filter_map(|(_, id)| self.volumes.get(id))
    }

    /// The volumes attached to a VM, including those that are being detached.
    pub fn volumes_of(&self, vm: VmId) -> impl Iterator<Item = &Arc<Volume>> {
        let from = (vm, VolumeId::from_untyped_uuid(uuid::Uuid::nil()));
        let upto = (vm, VolumeId::from_untyped_uuid(uuid::Uuid::max()));
        self.indexes.volumes_by_vm.range(from..=upto).filter_map(|(_, id)| self.volumes.get(id))
    }

    /// Whether a volume is being detached from `vm`.
    pub(crate) fn is_detaching(&self, vm: VmId) -> bool {
        self.volumes_of(vm).any(|row| row.attached.is_some_and(|it| it.detach_change.is_some()))
    }
}
