//! The return to a VM that a cloud migration has left behind.

use std::sync::Arc;

use super::{
    CloudMigration, KEPT_FOR_EVER, Role, Step,
    finish::{edit, is_active, is_off, return_to_source, set_role},
};
use crate::{
    Draft, Feature, State,
    conflicts::Act,
    deleted_vm::DeletedVm,
    id::VmId,
    network::{self, MovableNic},
    rejected::{Reason, Rejected},
    remote,
    vm::{Desired, DiskOrigin, Vm},
};

/// Makes a retired VM an ordinary one again, or ends a return whose target is unreachable.
pub(crate) fn activate(draft: &mut Draft, vm: &Vm) -> Result<(), Rejected> {
    draft.reply_object("vm", vm.id);
    let state = draft.state();
    let row = state
        .cloud_migration_of(vm)
        .ok_or_else(|| Rejected::not_found("migration of VM", &vm.name))?;
    let row = CloudMigration::clone(row);
    if let Step::Return(reason) = row.step.clone()
        && vm.id == row.source
    {
        draft.step(|draft| return_to_source(draft, row, &reason));
        return Ok(());
    }

    state.ensure_allowed(vm, Act::Activate)?;
    let is_reachable = |it: &Vm| state.instance_of(it.id).is_none_or(|it| state.is_reachable(it));
    if let Some(running) =
        possible_successor(state, &row).filter(|it| !is_off(state, it) && is_reachable(it))
    {
        let message =
            format!("VM {} has replaced VM {}; stop or delete it first", running.name, vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }

    let successor = state.successor(&row).map(|it| it.id);
    let mut handed_over = Ok(());
    if let Some(nic) = returning_nic(state, &row, vm) {
        draft.step(|draft| handed_over = network::hand_over(draft, &nic, successor, vm.id));
    }
    handed_over.map_err(|reason| {
        let message =
            format!("VM {} needs its NIC back, but {reason}; change that VM first", vm.name);
        Rejected::new(Reason::VmState, message)
    })?;

    draft.step(|draft| {
        draft.delete::<CloudMigration>(row.id);
        edit(draft, vm.id, |draft, vm| remote::make_active(draft, &vm));
        set_role(draft, &row, vm.id, None);
        if draft.state().has(Feature::RecordedSuccessors) {
            take_over_starts(draft, &row, successor, vm.id);
            become_heir(draft, &row, vm.id);
        }
    });
    Ok(())
}

/// Whether a VM was left behind by a migration, and no other has its guest any more.
pub(crate) fn is_last_copy(state: &State, vm: &Vm) -> bool {
    state.has(Feature::RecordedSuccessors)
        && vm.cloud_role() == Some(Role::Retired)
        && state.cloud_migration_of(vm).is_some_and(|row| state.successor(row).is_none())
}

/// Like [`State::successor`], or else a VM that may be it: a further migration under protocol 7 has recorded no heir.
fn possible_successor<'a>(state: &'a State, row: &CloudMigration) -> Option<&'a Arc<Vm>> {
    let named = state.vm_named(&row.project, &row.name).filter(is_active);
    let migrated = named.filter(|vm| vm.disk_origin() == DiskOrigin::Restored);
    state.successor(row).or(migrated)
}

/// The NIC that the VM gets back. Its ways in return only if they are still open, and as well protected as now.
fn returning_nic(state: &State, row: &CloudMigration, vm: &Vm) -> Option<MovableNic> {
    let nic = MovableNic::clone(row.nic.as_ref()?);
    let firewalls = |vm| state.firewalls_of(vm).map(|firewall| &firewall.name);

    let is_as_safe = state.successor(row).is_some_and(|it| firewalls(it).eq(firewalls(vm)));
    Some(if is_as_safe { nic } else { nic.without_ways_in() })
}

/// Keeps the successor from starting the guest a second time, by its schedule or by an undelete. The schedule goes to the
/// activated VM.
fn take_over_starts(
    draft: &mut Draft,
    row: &CloudMigration,
    successor: Option<VmId>,
    activated: VmId,
) {
    let is_replaced = |vm: &&Arc<Vm>| Some(vm.id) == successor || vm.deleting && !vm.is_passive();
    let silenced = |vm: &Vm| {
        let desired = if vm.deleting { Desired::Stopped } else { vm.desired };
        Vm { desired, schedule: None, ..vm.clone() }
    };

    let mut schedule = None;
    for id in row.lineage() {
        let state = draft.state();
        if let Some(vm) = state.vms.get(&id).filter(is_replaced).cloned() {
            schedule = schedule.or_else(|| vm.schedule.clone());
            draft.put(silenced(&vm));
        } else if let Some(deleted) = state.deleted_vms.get(&id).cloned() {
            schedule = schedule.or_else(|| deleted.vm.schedule.clone());
            draft.put(DeletedVm { vm: silenced(&deleted.vm).into(), ..DeletedVm::clone(&deleted) });
        }
    }

    edit(draft, activated, |_, vm| Vm { schedule, ..vm });
}

/// Makes the activated VM the successor of the guest's other kept VMs. Those with a newer disk no longer expire.
fn become_heir(draft: &mut Draft, activated: &CloudMigration, vm: VmId) {
    let is_related = |row: &&Arc<CloudMigration>| {
        row.lineage().any(|id| activated.lineage().any(|other| other == id))
    };
    let rows: Vec<_> =
        draft.state().cloud_migrations.values().filter(is_related).cloned().collect();

    for row in rows {
        let Step::Keep(kept, until_ms) = row.step else { continue };
        let until_ms = if row.since_ms >= activated.since_ms { KEPT_FOR_EVER } else { until_ms };
        let step = Step::Keep(kept, until_ms);
        draft.put(CloudMigration { heir: Some(vm), step, ..CloudMigration::clone(&row) });
    }
}
