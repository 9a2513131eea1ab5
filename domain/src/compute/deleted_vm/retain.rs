//! Decides whether a deletion retains the VM's files, and stores the deleted VM.

use serde::{Deserialize, Serialize};

use super::{DeletedVm, Stage, purge::purge};
use crate::{
    Draft, Revision, State,
    disk::{Copies, DiskOwner},
    host::{Capability, Evidence, Host},
    id::{HostId, VmId},
    instance::{Instance, Phase},
    limit,
    name::Name,
    restore::Mode,
    vm::Vm,
    volume::Volume,
};

/// The intent to keep the files of a VM that is being deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Retention {
    /// The host of the VM's active instance, which retains the files.
    pub host: HostId,
    /// The entry that began the deletion.
    pub requested: Revision,
}

/// Returns the retention for a VM whose deletion begins now. `None`: its files are removed at once.
pub(crate) fn retention_for(state: &State, vm: &Vm) -> Option<Retention> {
    let instance = state.instance_of(vm.id)?;
    let host = state.hosts.get(&instance.host).filter(|host| can_retain(host, vm))?;
    let is_canary = state.canaries.get(&host.id).is_some_and(|canary| canary.vm == Some(vm.id));
    // During a pivot, only the files record which copy of each disk is current.
    let volumes = state.volumes_of(vm.id).filter(|volume| volume.delete_with_vm);
    let mut copies = volumes.map(|volume| &volume.copies).chain([&vm.copies]);
    let is_pivoting = copies.any(|copies| copies.pivot_location().is_some());
    let is_retained = may_have_data(vm, instance)
        && !is_canary
        && !is_pivoting
        && state.deleted_vms.len() < limit::DELETED_VMS_MAX;
    is_retained.then_some(Retention { host: host.id, requested: state.revision() })
}

impl State {
    /// Whether a VM has disks that a deletion could not keep.
    #[must_use]
    pub fn is_deletion_final(&self, vm: &Vm) -> bool {
        self.instance_of(vm.id).is_some_and(|instance| may_have_data(vm, instance))
            && retention_for(self, vm).is_none()
    }
}

/// Whether the host retains the VM's files. One that is powered off cannot, unless it still has them from an earlier
/// deletion.
fn can_retain(host: &Host, vm: &Vm) -> bool {
    let is_off = host.fencing_evidence() > Some(Evidence::Guard);
    host.zone().is_none()
        && host.supports(Capability::Undelete)
        && (!is_off || vm.undeleted_on == Some(host.id))
}

/// Whether the VM's disks were ever complete.
fn may_have_data(vm: &Vm, instance: &Instance) -> bool {
    let was_prepared = !matches!(instance.phase, Phase::Reserved | Phase::Failed)
        || instance.starts > 0
        || vm.restarts.started_ms > 0
        || vm.disks_created;
    let is_incomplete = (vm.origin.is_some() && !vm.cloned)
        || vm.restore.as_ref().is_some_and(|restore| restore.mode == Mode::NewVm);
    was_prepared && !is_incomplete
}

/// Drops the retention of a VM whose host can no longer retain its files, or was removed.
pub(crate) fn check_retention(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id) else { return };
    let Some(Retention { host, .. }) = vm.retention else { return };
    let is_released = state.instance_on(id, host).is_none();
    if !state.hosts.get(&host).is_some_and(|host| is_released || can_retain(host, vm)) {
        draft.put(Vm { retention: None, ..Vm::clone(vm) });
    }
}

/// Stores what is left of a VM whose row was just deleted. Call it before its snapshots, volumes and external
/// address are released.
pub(crate) fn record(draft: &mut Draft, vm: &Vm) {
    let state = draft.state();
    let host = vm.retention.map(|retention| retention.host).or(vm.undeleted_on);
    let Some(host) = host.filter(|host| state.hosts.contains_key(host)) else { return };
    let mut row = DeletedVm {
        vm: vm.clone().into(),
        host,
        stage: Stage::Retained,
        snapshots: Vec::new(),
        volumes: Vec::new(),
        attachments: Vec::new(),
        external_address: state.external_address_of(vm.id).map(|address| address.name.clone()),
        removals: Vec::new(),
        project_deleted: false,
        deleted: draft.revision(),
        deleted_wall_ms: draft.wall_ms(),
        until_ms: state.now_ms + limit::DELETED_VM_RETENTION_MS,
        revision: Revision::ZERO,
    };
    // A release leaves the files that were retained before the VM was undeleted.
    let Some(retention) = vm.retention else { return purge(draft, &row, 0) };
    if retention.requested.epoch() < state.epoch {
        row.stage = Stage::OnHold;
    }
    row.snapshots = state.snapshots_of(vm.id).cloned().collect();
    for volume in state.volumes_of(vm.id) {
        let Some(attachment) = volume.attached.filter(|it| it.detach_change.is_none()) else {
            continue;
        };
        if !state.is_deleted_with_vm(volume) {
            row.attachments.push((volume.id, attachment));
            continue;
        }
        let volume = volume.without_second_copy();
        let Copies { current, unused, .. } = volume.copies.without_move();
        row.removals.extend(unused.into_iter().map(|copy| (DiskOwner::Volume(volume.id), copy)));
        let copies = Copies { current, ..Copies::default() };
        row.volumes.push(Volume { copies, ..volume });
    }
    row.volumes.iter().for_each(|volume| draft.delete::<Volume>(volume.id));
    enforce_project_limit(draft, &vm.project);
    draft.put(row);
}

/// Purges a project's oldest deleted VM if it has no room for another.
fn enforce_project_limit(draft: &mut Draft, project: &Name) {
    let state = draft.state();
    if state.deleted_vms.len() < limit::DELETED_VMS_PER_PROJECT_MAX
        || state.deleted_vms_in(project).count() < limit::DELETED_VMS_PER_PROJECT_MAX
    {
        return;
    }
    let retained = state.deleted_vms_in(project).filter(|row| row.stage == Stage::Retained);
    let oldest = retained.min_by_key(|row| (!state.is_deleted_member(row.vm.id), row.deleted));
    if let Some(oldest) = oldest.cloned() {
        purge(draft, &oldest, 0);
    }
}
