//! The switch, the ends of a cloud migration, and the VM that it leaves behind.

use std::sync::Arc;

use super::{
    CloudMigration, Role, Step,
    begin::side_name,
    steps::{enter, set_desired},
};
use crate::{
    Draft, Feature, State,
    id::VmId,
    instance::Phase,
    limit, network,
    operation::Status,
    reconcile::Effect,
    released,
    remote::{self, Content},
    setting::Key,
    vm::{self, Desired, Vm},
};

/// A target that has failed its check is kept for this long, since its guest may have written something, seconds.
const FAILED_KEEP_S: u32 = 86_400;

pub(super) fn edit(draft: &mut Draft, id: VmId, change: impl FnOnce(&mut Draft, Vm) -> Vm) {
    if let Some(vm) = draft.state().vms.get(&id).map(|vm| Vm::clone(vm)) {
        let vm = change(draft, vm);
        draft.put(vm);
    }
}

pub(super) fn set_role(draft: &mut Draft, row: &CloudMigration, vm: VmId, role: Option<Role>) {
    edit(draft, vm, |_, vm| {
        vm.with_remote(|remote| remote.cloud = role.map(|role| (row.id, role)))
    });
}

/// Makes `from` passive, and gives its name, its schedule and a kept NIC to `to`. `word` is for the name that `from` gets.
pub(super) fn switch(draft: &mut Draft, row: &CloudMigration, from: VmId, to: VmId, word: &str) {
    record_heir(draft, from, to);
    if let Some(nic) = &row.nic {
        // It fails only if `from` was deleted, and another VM has asked for its address. `to` then keeps its spare one.
        _ = network::hand_over(draft, nic, Some(from), to);
    }

    let Some(old) = draft.state().vms.get(&from).cloned() else {
        return edit(draft, to, |draft, vm| remote::make_active(draft, &vm));
    };
    edit(draft, from, |draft, vm| {
        let (name, first_name) =
            (side_name(draft.state(), row, word), Some(vm.launch_name().clone()));
        Vm {
            name,
            first_name,
            schedule: None,
            ..remote::make_passive(draft, &vm, old.name.clone(), Content::Own)
        }
    });
    edit(draft, to, |draft, vm| {
        let first_name = Some(vm.launch_name().clone()).filter(|first| *first != old.name);
        Vm {
            name: old.name.clone(),
            first_name,
            schedule: old.schedule.clone(),
            ..remote::make_active(draft, &vm)
        }
    });
}

fn release_checkpoints(draft: &mut Draft, row: &CloudMigration) {
    let layers = [Some(row.rounds.checkpoint), row.rounds.delivered];
    remote::release_checkpoints(draft, row.source, |layer| layers.contains(&Some(layer)));
}

/// Ends a migration that has not switched. The target is deleted.
fn discard(draft: &mut Draft, row: &CloudMigration, status: Status, message: &str) {
    draft.delete::<CloudMigration>(row.id);
    set_role(draft, row, row.source, None);
    release_checkpoints(draft, row);
    draft.state().spare(row.target).into_iter().for_each(|it| vm::discard(draft, it));
    remote::end_operation(draft, row.id, status, message);
}

/// Ends a migration that has switched, and keeps the passive VM for a while.
fn retire(draft: &mut Draft, row: CloudMigration, status: Status, message: &str) {
    let (active, passive, keep_s) = match status == Status::Done {
        true => (row.target, row.source, row.options.keep_s),
        false => (row.source, row.target, FAILED_KEEP_S),
    };
    set_role(draft, &row, active, None);
    set_role(draft, &row, passive, Some(Role::Retired));
    release_checkpoints(draft, &row);
    let kept =
        draft.state().vms.get(&passive).map(|vm| format!("; VM {} keeps the other disk", vm.name));
    remote::end_operation(draft, row.id, status, &format!("{message}{}", kept.unwrap_or_default()));
    let until_ms = draft.wall_ms() + u64::from(keep_s) * 1_000;
    enter(draft, row, Step::Keep(passive, until_ms));
}

pub(super) fn succeed(draft: &mut Draft, row: CloudMigration) {
    let seconds = (draft.state().now_ms - row.since_ms).div_ceil(1_000);
    let message = match &row.options.check {
        Some(check) => format!("it has passed {check} after a boot of {seconds} s"),
        None => "it is booting, without a check".to_owned(),
    };
    match row.options.is_test {
        true => discard(draft, &row, Status::Done, &format!("{message}; the copy is deleted")),
        false => retire(draft, row, Status::Done, &message),
    }
}

pub(super) fn fail(draft: &mut Draft, row: CloudMigration, reason: &str) {
    let state = draft.state();
    if row.step.is_before_boot() || row.options.is_test {
        // Another operation is a user's `vm stop --force`.
        let source =
            state.vms.get(&row.source).filter(|vm| vm.operation.is_none_or(|id| id == row.id));
        if let Some(vm) = source.filter(|_| row.step.is_cut_over()) {
            // A request to shut down cannot be recalled.
            let late_ms =
                state.now_ms + limit::DRIVER_CALL_MS_MAX + state.setting(Key::StopGraceMs);
            draft.put(Vm { restart_if_shut_down_until_ms: late_ms, ..Vm::clone(vm) });
            set_desired(draft, row.source, Desired::Running);
        }
        return discard(draft, &row, Status::RolledBack, reason);
    }
    if let Some(operation) = state.vms.get(&row.target).and_then(|vm| vm.operation) {
        remote::end_operation(draft, operation, Status::RolledBack, "the migration is returning");
    }
    edit(draft, row.target, |draft, vm| {
        remote::make_passive(draft, &vm, row.name.clone(), Content::Own)
    });
    set_desired(draft, row.target, Desired::Killed);
    if row.options.to.rent().is_none() {
        // The host's response to this change shows that no start is still on its way.
        draft.add_effect(Effect::Reconfigure(row.target, None));
    }
    enter(draft, row, Step::Return(limit::truncate(reason)));
}

/// Whether the migration keeps its VM beyond its end.
pub(super) fn has_expired(state: &State, row: &CloudMigration) -> bool {
    let end = state.vms.get(&row.source).and_then(|vm| vm.expires_wall_ms());
    state.has(Feature::EndsCancelMigrations)
        && !matches!(row.step, Step::Keep(..))
        && end.is_some_and(|end| end <= state.last_wall_ms)
}

/// Ends a migration at any step, because budgets count on the VM's end. The source is left, and expires like any VM.
pub(super) fn expire(draft: &mut Draft, row: &CloudMigration) {
    if !row.step.is_before_boot() && !row.options.is_test {
        switch(draft, row, row.target, row.source, "failed");
    }
    discard(draft, row, Status::RolledBack, "the VM has reached its end");
}

/// Whether the VM's guest does not run, and is not about to start.
pub(super) fn is_off(state: &State, vm: &Vm) -> bool {
    let is_stopped = matches!(vm.desired, Desired::Stopped | Desired::Killed);
    state.instance_of(vm.id).map_or(is_stopped, |it| match it.phase == Phase::Failed {
        true => it.rental.is_none(),
        false => is_stopped && it.changes >= vm.changes && remote::has_guest_ended(state, vm),
    })
}

pub(super) fn is_active(vm: &&Arc<Vm>) -> bool {
    vm.passive().is_none() && !vm.deleting
}

impl State {
    /// The VM that has replaced a retired one.
    #[must_use]
    pub fn successor(&self, row: &CloudMigration) -> Option<&Arc<Vm>> {
        let named = released::protocol7::successor_by_name(self, row);
        row.lineage().filter_map(|id| self.vms.get(&id)).chain(named).find(is_active)
    }
}

/// Records `to` as the heir in each finished migration whose guest was in `from`.
fn record_heir(draft: &mut Draft, from: VmId, to: VmId) {
    let state = draft.state();
    let is_affected = |row: &&Arc<CloudMigration>| {
        matches!(row.step, Step::Keep(..))
            && state.has(Feature::RecordedSuccessors)
            && row.lineage().any(|id| id == from)
    };

    let rows: Vec<_> = state.cloud_migrations.values().filter(is_affected).cloned().collect();
    for row in rows {
        let relatives = draft.state().relatives(to, row.lineage());
        draft.put(CloudMigration { relatives, ..CloudMigration::clone(&row) });
    }
}

pub(super) fn return_to_source(draft: &mut Draft, row: CloudMigration, reason: &str) {
    switch(draft, &row, row.target, row.source, "failed");
    set_desired(draft, row.source, Desired::Running);
    retire(draft, row, Status::RolledBack, reason);
}

/// Takes the step `Return` or `Keep`.
pub(super) fn advance(draft: &mut Draft, row: CloudMigration) {
    let state = draft.state();
    if let Step::Return(reason) = row.step.clone()
        && state.vms.get(&row.target).is_none_or(|vm| is_off(state, vm))
    {
        return return_to_source(draft, row, &reason);
    }
    let Step::Keep(id, until_ms) = row.step else { return };
    // If the successor has lost its disk, this one is all that is left.
    let is_replaced = || {
        let instance = state.successor(&row).and_then(|vm| state.instance_of(vm.id));
        instance.is_some_and(|it| it.phase.has_disks() && state.is_state_known(it))
            && state.pending_clone_of(id, None).is_none()
    };
    if state.vms.get(&id).is_none_or(|vm| vm.deleting) {
        draft.delete::<CloudMigration>(row.id);
    } else if draft.wall_ms() >= until_ms && state.is_wall_time_confirmed() && is_replaced() {
        state.spare(id).into_iter().for_each(|it| vm::discard(draft, it));
    }
}

/// Ends all migrations after a recovery or restore. Either VM may have the guest by now, so neither starts or expires.
pub(crate) fn hold_all(draft: &mut Draft) {
    for row in draft.state().cloud_migrations.values().cloned().collect::<Vec<_>>() {
        for id in [row.source, row.target] {
            let vm = draft.state().vms.get(&id);
            if vm.is_some_and(|vm| {
                draft.state().cloud_migration_of(vm).is_some_and(|it| it.id == row.id)
            }) {
                edit(draft, id, |draft, vm| {
                    remote::make_passive(draft, &vm, row.name.clone(), Content::Unknown)
                });
                set_role(draft, &row, id, None);
            }
        }
        draft.delete::<CloudMigration>(row.id);
        let message = "the cluster was restored, so either VM may have the guest";
        remote::end_operation(draft, row.id, Status::RolledBack, message);
    }
}
