//! An admin's requests about a maintenance.

use super::{
    Maintenance, Step,
    decide::{enter, fail, save, start_stopped},
};
use crate::{
    Draft, Feature,
    host::Host,
    id::VmId,
    limit,
    operation::{self, Status, Steering},
    principal::Principal,
    rejected::{Reason, Rejected},
};

/// Retrying begins a failed turn again. Resuming repeats only its step, but never the program.
pub(crate) fn steer(draft: &mut Draft, steering: Steering) -> Result<(), Rejected> {
    let Some(mut row) = draft.state().unfinished_maintenance().cloned() else { return Ok(()) };
    let skips_reboot = row.options.manual
        && (steering, row.status) == (Steering::Resume, Status::Running)
        && row.turns.iter().any(|turn| turn.step == Step::Running);
    if row.status == Status::Running && steering != Steering::Cancel && !skips_reboot {
        return Err(Rejected::new(Reason::NotStuck, "the maintenance has not failed"));
    }
    // The steps below change schedules in the admin's name, which a running maintenance refuses.
    draft.put(Maintenance { status: Status::Stuck, ..row.clone() });
    if steering == Steering::Cancel {
        cancel(draft, row);
        return Ok(());
    }
    for turn in &mut row.turns {
        let step = match (steering, turn.step) {
            (_, Step::Running) if skips_reboot => Step::Checking,
            _ if !turn.has_failed => {
                // The time of the stop does not count.
                turn.since_ms = draft.state().now_ms;
                continue;
            }
            (_, step @ (Step::Pending | Step::Waking)) => step,
            (Steering::Retry, _) => Step::Inspecting,
            (_, Step::Running) => Step::Checking,
            (_, step) => step,
        };
        if let Err(reason) = enter(draft, turn, step) {
            fail(draft, turn, &reason);
        }
    }
    save(draft, row);
    Ok(())
}

/// Ends a maintenance, and starts the VMs that it has stopped. A program that is running continues.
fn cancel(draft: &mut Draft, mut row: Maintenance) {
    let mut message = "cancelled".to_owned();
    for turn in row.turns.iter_mut().filter(|turn| turn.is_active()) {
        fail(draft, turn, "cancelled");
        let _ = start_stopped(draft, turn, &mut Vec::new());
        let state = draft.state();
        for host in turn.schedules.keys().filter_map(|id| state.hosts.get(id)) {
            message = format!("{message}; host {} stays cordoned", host.name);
        }
        for vm in turn.stopped.iter().filter_map(|id| state.vms.get(id)) {
            message = format!("{message}; VM {}/{} stays stopped", vm.project, vm.name);
        }
    }
    let id = row.operation;
    draft.put(Maintenance { status: Status::RolledBack, ..row });
    operation::end(draft, id, Status::RolledBack, limit::truncate(&message));
}

/// Stops a maintenance after a recovery or a restore: the machines may be further along than this state knows.
pub(crate) fn hold(draft: &mut Draft) {
    let Some(mut row) = draft.state().unfinished_maintenance().cloned() else { return };
    if let Some(turn) = row.turns.iter_mut().find(|turn| turn.step != Step::Done) {
        (turn.has_failed, turn.message) = (true, "the cluster was recovered".to_owned());
    }
    save(draft, row);
}

/// Leaves a VM stopped at the end of its machine's turn, if its user has stopped it too.
pub(crate) fn keep_stopped(draft: &mut Draft, vm: VmId) {
    let state = draft.state();
    if !state.is_stopped_for_turn(vm)
        || !state.has(Feature::StopsOutlastMaintenance)
        || !draft.is_user_request()
    {
        return;
    }

    if let Some(mut row) = state.unfinished_maintenance().cloned() {
        for turn in &mut row.turns {
            turn.stopped.retain(|stopped| *stopped != vm);
        }
        draft.step(|draft| draft.put(row));
    }
}

/// Refuses a user's change to the schedule of a host whose turn it is.
pub(crate) fn ensure_not_in_turn(draft: &Draft, host: &Host) -> Result<(), Rejected> {
    let is_in_turn = |row: &&Maintenance| {
        row.turns.iter().any(|turn| turn.node == host.node && turn.is_active())
    };
    let is_user = matches!(draft.principal(), Principal::Credential(_));
    let row = draft.state().running_maintenance().filter(is_in_turn);
    let Some(row) = row.filter(|_| is_user && host.machine().is_some()) else { return Ok(()) };
    let (name, id) = (&host.name, row.operation);
    let message = format!("host {name} is in maintenance; wait, or cancel operation {id}");
    Err(Rejected::new(Reason::ClusterBusy, message))
}
