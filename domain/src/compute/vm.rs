//! VMs: a user's desired state. What runs on a host is an [`Instance`](crate::instance::Instance).
//!
//! The state that users see is the [`Phase`]. It is derived from the VM and its instance and never stored, so it cannot
//! disagree with them.

mod adopt;
mod affinity;
mod batch;
mod bridge;
mod cancelled_start;
mod command;
mod cpu;
mod decide;
mod deletion;
mod demand;
mod disk_origin;
mod evacuate;
mod expiry;
mod failover;
mod guest;
mod hardware;
mod host_shutdown;
mod hotplug;
mod label_index;
mod mac;
mod mutability;
mod nic;
mod phase;
mod rate_limits;
mod rebuild;
mod reference;
mod relocate;
mod restore_desired;
mod restored;
mod selector;
mod spec;
mod start_order;
mod unplaceable;
mod update;
mod user_data;

pub use adopt::Adoption;
pub(crate) use adopt::finish_adoption;
pub(crate) use affinity::NearIndex;
pub use affinity::{Affinity, Crowding, PlacementRules, Scoring, label_refusal};
pub use batch::BatchAction;
pub(crate) use batch::run_batch;
pub use bridge::{BridgeName, InvalidBridgeName};
pub(crate) use cancelled_start::confirm_no_start;
pub use command::{SpecPatch, VmCommand};
pub use cpu::{CPU_BASELINE, CPU_DEFAULT, CPU_HOST, Cpus, hardware_refusal};
pub use decide::Import;
pub(crate) use decide::{NewVm, Origin, Predecessor, ensure_not_cloned, find_vm};
pub(crate) use deletion::{Spare, continue_deletion, delete, discard, vacate};
pub use demand::{agreement_last_day, demand_refusal, vm_demand_refusal};
pub(crate) use demand::{ensure_disks_allowed, ensure_not_demanded, store_refusal};
pub use disk_origin::DiskOrigin;
pub use evacuate::ensure_migratable;
pub(crate) use evacuate::{can_migrate, evacuate, migrate_home};
pub(crate) use expiry::{expire, hold_expiries};
pub use failover::{awaits_failover, failovers, is_failing_over, why_unknown};
pub(crate) use failover::{fail_over, has_ended, recreate};
pub use guest::Restarts;
pub(crate) use guest::{guest_halted, instance_ended};
pub use hardware::{
    DiskBus, EMPTY_IMAGE, Firmware, HardwareVersion, Os, Platform, platform_refusal,
};
pub(crate) use hardware::{has_empty_root, medium_user, pin_machine_type};
pub use host_shutdown::is_down_with_host;
pub(crate) use host_shutdown::shut_down_with_host;
pub use hotplug::Room;
pub(crate) use hotplug::{Growth, grow_guest};
pub(crate) use label_index::LabelIndex;
#[doc(hidden)]
pub use mac::assign as assign_macs;
pub use mac::{InvalidMac, Mac};
pub use mutability::{FIELDS, TakesEffect, needs_restart};
pub use nic::{Network, Nic};
pub use phase::Phase;
pub use rate_limits::{DiskLimits, RateLimits};
pub use rebuild::PendingRebuild;
pub(crate) use rebuild::{continue_rebuild, rebuild_ended, rebuild_outcome};
pub(crate) use reference::Reference;
pub(crate) use restore_desired::{ensure_undoable, restore_desired};
pub use restored::Restored;
pub(crate) use selector::Selector;
pub use spec::{Disk, Failover, RunPolicy, VmDefaults, VmSpec, WindowsDefaults, default_priority};
pub(crate) use unplaceable::OVER_PROJECT_BUDGET;
pub use unplaceable::{redact_hosts, unplaceable_message};
pub(crate) use update::ensure_fits;
pub use user_data::UserData;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Revision, State,
    deleted_vm::Retention,
    disk::{self, CloneSource, Copies, Rollback},
    host::Capacity,
    id::{HostId, ImageId, OperationId, PoolId, VmId},
    name::Name,
    network::NicAddress,
    project,
    reconcile::{Recheck, RecheckQueue},
    reference::References,
    remote::Remote,
    restore::Restore,
    schedule::VmSchedule,
    table::{Resource, identify, replace_name, shift},
    vm_group::Membership,
};

/// The desired power state of a VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Desired {
    /// The guest runs.
    Running,
    /// The guest is suspended in memory.
    Paused,
    /// The guest is asked to shut down, and after the grace period its power is cut.
    Stopped,
    /// The guest's power is cut at once.
    Killed,
}

/// A VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Vm {
    /// Never changes.
    pub id: VmId,
    /// The project it belongs to.
    pub project: Name,
    /// Its name, unique in its project.
    pub name: Name,
    /// The desired configuration. The `Arc` is shared with the instance and with earlier versions of both rows.
    pub spec: Arc<VmSpec>,
    /// Counts the changes of `spec`, so that an instance knows whether it runs the newest.
    pub generation: u32,
    /// The image on which its disks were created. A rebuild does not change it.
    pub image: ImageId,
    /// The size of the image's disk, MiB, if the spec does not set the root disk's size. 0: the image has no disk, or
    /// its size is unknown.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub image_disk_mib: u32,
    /// The desired power state.
    pub desired: Desired,
    /// When the desired state was last set: lease time, milliseconds. A graceful stop is forced after a grace period.
    pub desired_since_ms: u64,
    /// The number of requested reboots. The instance reports how many it has done.
    pub reboots: u32,
    /// Whether the last requested reboot is a reset, without a guest shutdown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reset: bool,
    /// Whether it is being deleted. Its phase then stays [`Phase::Deleting`].
    pub deleting: bool,
    /// Set while it is being deleted, if it can be undeleted afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention: Option<Retention>,
    /// The host that retains its files, from an undelete until its instance is prepared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undeleted_on: Option<HostId>,
    /// Restarts of a crashing guest.
    #[serde(default)]
    pub restarts: Restarts,
    /// Its unfinished operation, if any.
    #[serde(default)]
    pub operation: Option<OperationId>,
    /// Lease time at which its last migration failed, milliseconds; 0 when none did.
    #[serde(default)]
    pub migration_failed_ms: u64,
    /// Lease time at which its stop got a worker, milliseconds. The grace period starts then, so queuing does not
    /// shorten it.
    #[serde(default)]
    pub stopping_since_ms: u64,
    /// The host from which it was drained, and to which restoring that host migrates it back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub home: Option<HostId>,
    /// Until this lease time, milliseconds, a guest shutdown is attributed to a cancelled stop or to its host's
    /// shutdown, and the guest is restarted. 0: neither happened.
    #[serde(rename = "stop_recalled_until_ms", default)]
    pub restart_if_shut_down_until_ms: u64,
    /// The pool that holds its disks, from its first placement until they are removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<PoolId>,
    /// Whether its disks were created in that pool, or it was undeleted. From then on hosts must find the disks, and never
    /// recreate them.
    #[serde(rename = "disks_made", default, skip_serializing_if = "std::ops::Not::not")]
    pub disks_created: bool,
    /// The copies of its own disks, as opposed to its volumes.
    #[serde(default, skip_serializing_if = "Copies::is_default")]
    pub copies: Copies,
    /// The allocated MAC addresses of its NICs; see [`Vm::nic_macs`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub macs: Vec<Mac>,
    /// The addresses of its NICs on networks that span hosts, in the order of the NICs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<NicAddress>,
    /// Whether its guest always gets a cloud-init seed, even without user data. False for adopted VMs and those from
    /// before protocol 5, since a first seed would make cloud-init set the guest up again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub seeded: bool,
    /// The number of requested changes to its existing disks and NICs. The instance reports how many it has applied.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub changes: u32,
    /// The pending rollback of its disks to a snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollback: Option<Rollback>,
    /// The restore that writes its disks, or gives it new ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Box<Restore>>,
    /// The snapshot of another VM from which it was cloned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<CloneSource>,
    /// Whether its disks were created from that snapshot. Until then the snapshot cannot be deleted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cloned: bool,
    /// Whether its disks are not from its image. Read it through [`Vm::disk_origin`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub adopted: bool,
    /// Whether its disks were filled from elsewhere, or began empty. Read it through [`Vm::disk_origin`].
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub restored: Restored,
    /// Whether the end in its spec is from before a recovery or restore. Such an end does not delete it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expiry_on_hold: bool,
    /// The name that it was created with, if it has another one now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_name: Option<Name>,
    /// The image of its last rebuild, if that is not `image`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rebuilt_from: Option<ImageId>,
    /// The rebuild that waits for its image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pending_rebuild: Option<Arc<PendingRebuild>>,
    /// Its part in a VM group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<Box<Membership>>,
    /// The times at which it is started and stopped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<Arc<VmSchedule>>,
    /// Its part in migrations between clusters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote: Option<Arc<Remote>>,
    /// The label of the keys that its disk has brought along to a rented machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tunnel_keys: Option<Box<crate::network::KeyLabel>>,
    /// The saved memory from which its next start continues the guest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wake: Option<Box<crate::snapshot::Wake>>,
    /// Why no host takes it, when none does.
    #[serde(default)]
    pub placement_failure: Option<String>,
    /// Wall time of creation, Unix milliseconds.
    pub created_wall_ms: u64,
    /// The entry that changed it last; its etag.
    pub revision: Revision,
}

impl Vm {
    /// Whether it was adopted itself, as opposed to cloned or restored from an adopted VM.
    #[must_use]
    pub const fn is_adopted_original(&self) -> bool {
        matches!(self.disk_origin(), DiskOrigin::Adopted)
    }

    /// Whether its disks may differ from what its image and spec describe.
    pub(crate) const fn has_disk_changes(&self) -> bool {
        self.changes > 0 || self.origin.is_some()
    }

    /// The capacity that an instance needs on its host. Disks in a pool do not count, unless they are moving to the
    /// host.
    #[must_use]
    pub fn required_capacity(&self) -> Capacity {
        if self.copies.is_moving_to_host() {
            let spec = Arc::new(VmSpec { pool: None, ..VmSpec::clone(&self.spec) });
            return Vm { spec, copies: Copies::default(), ..self.clone() }.required_capacity();
        }
        let image_mib = if self.spec.pool.is_some() { 0 } else { self.image_disk_mib };
        let disk = Capacity { disk_mib: image_mib.into(), ..Capacity::default() };
        Capacity::for_spec(&self.spec).plus(disk)
    }
}

impl Resource for Vm {
    identify! { "vm", |row| key: VmId = row.id, name: row.name.as_str(), project: Some(&row.project) }

    fn text_bytes(&self) -> usize {
        let pending = self.pending_rebuild.as_ref();
        self.spec.text_bytes() + pending.map_or(0, |it| it.user_data.as_bytes().len())
    }
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<Vm>> {
        state.vms_in(project)
    }
    fn count_in(state: &State, project: &Name) -> usize {
        usize::try_from(state.usage_of(project).vms).unwrap_or(usize::MAX)
    }
    fn deletion_refusal(&self, project: &Name, count: usize) -> String {
        format!("project {project} has {count} VMs; delete them first")
    }

    fn rechecks(old: Option<&Vm>, new: Option<&Vm>, queue: &mut RecheckQueue) {
        queue.extend(new.or(old).map(|vm| Recheck::Vm(vm.id)));
        queue.extend(new.filter(|vm| vm.spec.rent.is_some()).map(|vm| Recheck::Charges(vm.id)));
    }

    fn references(&self) -> References {
        self.remote.as_ref().map_or(Vec::new(), |remote| remote.references(self))
    }

    fn reindex(state: &mut State, old: Option<&Vm>, new: Option<&Vm>) {
        fn name(vm: &Vm) -> (&Name, &Name) {
            (&vm.project, &vm.name)
        }
        if old.map(name) != new.map(name) {
            let entry = |vm: &Vm| ((vm.project.clone(), vm.name.clone()), vm.id);
            replace_name(&mut state.indexes.vm_names, old.map(entry), new.map(entry));
        }
        project::vm_changed(state, old, new);
        disk::reindex(state, old, new);
        reindex_images(state, old, new);
        if old.map(|vm| &vm.macs) != new.map(|vm| &vm.macs) {
            let macs = |vm: &Vm| vm.macs.iter().map(|mac| (*mac, vm.id)).collect::<Vec<_>>();
            for mac in old.map(macs).unwrap_or_default() {
                state.indexes.macs.remove(&mac);
            }
            state.indexes.macs.extend(new.map(macs).into_iter().flatten());
        }
        let clones =
            |vm: &Vm| vm.origin.filter(|_| !vm.cloned).map(|origin| (origin.vm, origin.to, vm.id));
        shift(&mut state.indexes.pending_clones, old.and_then(clones), new.and_then(clones));
        let restoring = |vm: &Vm| vm.restore.as_ref().map(|_| vm.id);
        shift(&mut state.indexes.restoring_vms, old.and_then(restoring), new.and_then(restoring));
        let outgoing = |vm: &Vm| vm.outgoing().map(|_| vm.id);
        shift(&mut state.indexes.outgoing_vms, old.and_then(outgoing), new.and_then(outgoing));
        let deleting_in_pool = |vm: &Vm| (vm.deleting && vm.pool.is_some()).then_some(vm.id);
        shift(
            &mut state.indexes.deleting_in_pools,
            old.and_then(deleting_in_pool),
            new.and_then(deleting_in_pool),
        );
        crate::device::DeviceIndex::update_vm(state, old, new);
        state.indexes.vm_labels.update(old, new);
        NearIndex::update_vm(state, old, new);
        state.indexes.networks.update_vm(old, new);
        state.indexes.group_members.update(old, new);
        let scheduled = |vm: &Vm| (vm.schedule.is_some() && !vm.deleting).then_some(vm.id);
        shift(&mut state.indexes.scheduled_vms, old.and_then(scheduled), new.and_then(scheduled));
        let demands = |vm: &Vm| (vm.spec.placement.has_demands() && !vm.deleting).then_some(vm.id);
        shift(&mut state.indexes.vms_with_demands, old.and_then(demands), new.and_then(demands));
        let expiry = |vm: &Vm| vm.expires_wall_ms().filter(|_| !vm.deleting).map(|at| (at, vm.id));
        shift(&mut state.indexes.vms_by_expiry, old.and_then(expiry), new.and_then(expiry));
        // Instances update `unplaced` themselves when they are added or removed.
        if old.map(|vm| vm.deleting) == new.map(|vm| vm.deleting) {
            return;
        }
        let unplaced = new.filter(|vm| state.instance_of(vm.id).is_none() && !vm.deleting);
        let unplaced = unplaced.map(|vm| vm.id);
        let was = old.or(new).map(|vm| vm.id).filter(|id| state.indexes.unplaced.contains(id));
        shift(&mut state.indexes.unplaced, was, unplaced);
    }
}

fn reindex_images(state: &mut State, old: Option<&Vm>, new: Option<&Vm>) {
    let image = |vm: &Vm| (vm.image, vm.id);
    let rebuilt = |vm: &Vm| vm.rebuilt_from.map(|image| (image, vm.id));
    if old.map(|vm| (vm.image, vm.rebuilt_from)) != new.map(|vm| (vm.image, vm.rebuilt_from)) {
        // An image can go from one field to the other, so remove both before adding any.
        let index = &mut state.indexes.vms_by_image;
        shift(index, old.and_then(rebuilt), None);
        shift(index, old.map(image), new.map(image));
        shift(index, None, new.and_then(rebuilt));
    }
    let media = |vm: &Vm| vm.media().map(|name| (name.clone(), vm.id)).collect::<Vec<_>>();
    for medium in old.map(media).unwrap_or_default() {
        state.indexes.vms_by_medium.remove(&medium);
    }
    state.indexes.vms_by_medium.extend(new.map(media).into_iter().flatten());
}

impl State {
    /// The VMs of one project, by name.
    pub fn vms_in(&self, project: &Name) -> impl Iterator<Item = &Arc<Vm>> {
        self.vms_from(project, None)
    }

    /// The VMs of one project by name, starting at `first` if given.
    pub fn vms_from(&self, project: &Name, first: Option<Name>) -> impl Iterator<Item = &Arc<Vm>> {
        let from = (project.clone(), first.unwrap_or_else(Name::first));
        self.indexes
            .vm_names
            .range(from..)
            .take_while(move |((owner, _), _)| owner == project)
            .filter_map(|(_, id)| self.vms.get(id))
    }

    /// The VMs without a host, oldest id first.
    pub fn unplaced(&self) -> impl Iterator<Item = &Arc<Vm>> {
        self.indexes.unplaced.iter().filter_map(|id| self.vms.get(id))
    }

    /// The VM called `name` in `project`.
    #[must_use]
    pub fn vm_named(&self, project: &Name, name: &Name) -> Option<&Arc<Vm>> {
        self.vms.get(self.indexes.vm_names.get(&(project.clone(), name.clone()))?)
    }
}
