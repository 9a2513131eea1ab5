//! The return to a VM that a cloud migration has left behind, and what keeps that way open.

use std::sync::Arc;

use super::{
    CloudMigration, KEPT_FOR_EVER, Role, Step,
    finish::{edit, is_active, is_off, return_to_source, set_role},
    steps::set_desired,
};
use crate::{
    Draft, Feature, State,
    conflicts::Act,
    cost,
    deleted_vm::DeletedVm,
    id::VmId,
    network::{self, MovableNic},
    rejected::{Reason, Rejected},
    remote,
    vm::{Desired, DiskOrigin, Vm, VmSpec},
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
    if let Some(running) = possible_successors(state, &row)
        .into_iter()
        .find(|it| !is_off(state, it) && is_reachable(it))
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
            edit(draft, vm.id, |draft, vm| without_past_end(draft, vm));
            hold_successors(draft, &row, vm.id);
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

/// Makes the last copy of a guest an ordinary VM before its deletion, since the disks of a passive one are not retained.
pub(crate) fn make_retainable(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let vm = state.vms.get(&id).filter(|vm| is_last_copy(state, vm));
    let Some(row) = vm.and_then(|vm| state.cloud_migration_of(vm)).cloned() else { return };

    draft.step(|draft| {
        draft.delete::<CloudMigration>(row.id);
        edit(draft, id, |draft, vm| remote::make_active(draft, &vm));
        set_role(draft, &row, id, None);
    });
}

/// Refuses a VM that a migration has left behind, and names the VM that has its guest now.
pub(crate) fn ensure_not_retired(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let is_retired =
        vm.cloud_role() == Some(Role::Retired) && state.has(Feature::RecordedSuccessors);
    let Some(row) = state.cloud_migration_of(vm).filter(|_| is_retired) else { return Ok(()) };

    let remedy = match state.successor(row) {
        Some(successor) => format!("use the active VM {}", successor.name),
        None => format!("run `novacron vm activate {}` first", vm.name),
    };
    Err(Rejected::new(Reason::VmState, format!("VM {} is a passive copy; {remedy}", vm.name)))
}

/// The VMs that may have the guest. A row of protocol 7 has no relatives, so the name counts too.
fn possible_successors<'a>(state: &'a State, row: &CloudMigration) -> Vec<&'a Arc<Vm>> {
    let named = state.vm_named(&row.project, &row.name).filter(is_active);
    let migrated =
        named.filter(|vm| row.relatives.is_empty() && vm.disk_origin() == DiskOrigin::Restored);

    // After an earlier activation, several of them are ordinary VMs.
    let earlier = row.lineage().filter(|_| state.has(Feature::RecordedSuccessors));
    let earlier = earlier.filter_map(|id| state.vms.get(&id)).filter(is_active);
    state.successor(row).or(migrated).into_iter().chain(earlier).collect()
}

/// The NIC that the VM gets back. Its ways in return only if they are still open, and as well protected as now.
fn returning_nic(state: &State, row: &CloudMigration, vm: &Vm) -> Option<MovableNic> {
    let nic = MovableNic::clone(row.nic.as_ref()?);
    let firewalls = |vm| state.firewalls_of(vm).map(|firewall| &firewall.name);

    let is_as_safe = state.successor(row).is_some_and(|it| firewalls(it).eq(firewalls(vm)));
    Some(if is_as_safe { nic } else { nic.without_ways_in() })
}

/// Keeps the guest's later VMs from starting it a second time: by a schedule, by an undelete, or when their host returns.
fn hold_successors(draft: &mut Draft, row: &CloudMigration, activated: VmId) {
    for id in row.lineage().filter(|id| *id != activated) {
        let state = draft.state();

        if let Some(vm) = state.vms.get(&id).filter(|vm| !vm.is_passive()).cloned() {
            draft.put(Vm { schedule: None, ..Vm::clone(&vm) });
            if matches!(vm.desired, Desired::Running | Desired::Paused) {
                set_desired(draft, id, Desired::Stopped);
            }
        } else if let Some(deleted) = state.deleted_vms.get(&id).cloned() {
            let vm = Vm { desired: Desired::Stopped, schedule: None, ..Vm::clone(&deleted.vm) };
            draft.put(DeletedVm { vm: vm.into(), ..DeletedVm::clone(&deleted) });
        }
    }
}

/// Drops an end that has passed, which would delete the VM at once.
fn without_past_end(draft: &Draft, vm: Vm) -> Vm {
    let until_wall_ms = vm.spec.until_wall_ms.filter(|end| *end > draft.wall_ms());
    Vm { spec: Arc::new(VmSpec { until_wall_ms, ..VmSpec::clone(&vm.spec) }), ..vm }
}

/// Gives a VM's later end to the VMs that its migrations have left behind, so that the old end deletes none of them.
pub(crate) fn share_end(draft: &mut Draft, successor: &Vm) -> Result<(), Rejected> {
    let state = draft.state();
    let until_wall_ms = successor.spec.until_wall_ms;
    let ends_earlier = |vm: &&Arc<Vm>| {
        vm.spec.until_wall_ms.is_some_and(|end| until_wall_ms.is_none_or(|later| later > end))
    };

    let rows = state.cloud_migrations.values().filter(|_| state.has(Feature::RecordedSuccessors));
    let kept = rows.filter_map(|row| {
        let Step::Keep(kept, _) = row.step else { return None };
        state.successor(row).filter(|it| it.id == successor.id).and(state.vms.get(&kept))
    });
    let kept: Vec<_> = kept.filter(ends_earlier).cloned().collect();

    for old in kept {
        let spec = Arc::new(VmSpec { until_wall_ms, ..VmSpec::clone(&old.spec) });
        let vm = Vm { spec, ..Vm::clone(&old) };
        let state = draft.state();
        if let Some(rental) = state.instance_of(vm.id).and_then(|it| it.rental.as_ref()) {
            cost::check_extension(state, &vm, rental)?;
        }
        draft.put(vm);
    }
    Ok(())
}

/// Makes the activated VM the successor of the guest's other kept VMs. A newer disk then no longer expires.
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
        let relatives = draft.state().relatives(vm, activated.lineage().chain(row.lineage()));
        draft.put(CloudMigration { relatives, step, ..CloudMigration::clone(&row) });
    }
}
