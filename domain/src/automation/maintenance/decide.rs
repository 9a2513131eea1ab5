//! Begins a maintenance, and takes the steps of its turns.

use super::{Maintenance, MaintenanceCommand, Next, Options, Step, Turn};
use crate::{
    Draft, Revision, State,
    envelope::Command,
    hooks,
    host::{HostCommand, PowerCommand, Schedule},
    id::{HostId, NodeId, OperationId, VmId},
    limit,
    node::Node,
    operation::{self, Kind, Status, StepName},
    principal::Principal,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    shutdown::is_transient,
    table::Resource,
    vm::{Desired, VmCommand},
};

pub(super) fn decide(draft: &mut Draft, command: MaintenanceCommand) -> Result<(), Rejected> {
    match command {
        MaintenanceCommand::Begin { operation, options, nodes } => {
            begin(draft, operation, *options, &nodes)
        }
        MaintenanceCommand::Advance { node, fence, next } => advance(draft, node, fence, next),
        MaintenanceCommand::HasProgram(has_maintenance_program) => {
            if let Principal::Node(id) = *draft.principal()
                && let Some(node) = draft.state().nodes.get(&id)
            {
                draft.put(Node { has_maintenance_program, ..Node::clone(node) });
            }
            Ok(())
        }
    }
}

fn begin(
    draft: &mut Draft,
    id: OperationId,
    options: Options,
    nodes: &[NodeId],
) -> Result<(), Rejected> {
    let state = draft.state();
    let other = state.unfinished_maintenance().map(|row| row.operation);
    if let Some(other) = other.or(state.shutdown().map(|row| row.operation)) {
        let message =
            format!("operation {other} is working on the machines; wait for it or cancel it");
        return Err(Rejected::new(Reason::ClusterBusy, message));
    }
    let mut turns: Vec<Turn> = Vec::new();
    for id in nodes {
        let node = state.nodes.get(id).ok_or_else(|| Rejected::not_found(Node::KIND, id))?;
        if turns.iter().all(|turn| turn.node != *id) {
            turns.push(pending_turn(node, draft.revision()));
        }
    }
    if turns.is_empty() {
        return Rejected::check_violations(vec![Violation::new("hosts", "selects no machine")]);
    }
    operation::begin_cluster_wide(draft, id, Kind::Maintain)?;
    let (status, revision) = (Status::Running, Revision::ZERO);
    save(draft, Maintenance { operation: id, status, options, turns, revision });
    Ok(())
}

fn pending_turn(node: &Node, fence: Revision) -> Turn {
    let (message, problems, schedules, stopped) = Default::default();
    Turn {
        node: node.id,
        name: node.name.clone(),
        step: Step::Pending,
        fence,
        attempt: fence,
        since_ms: 0,
        message,
        has_failed: false,
        problems,
        schedules,
        stopped,
        returns: None,
    }
}

fn advance(draft: &mut Draft, node: NodeId, fence: Revision, next: Next) -> Result<(), Rejected> {
    let outdated = || Rejected::new(Reason::Fenced, "the maintenance has moved on");
    let mut row = draft.state().running_maintenance().ok_or_else(outdated)?.clone();
    let turn = row.turns.iter_mut().find(|turn| (turn.node, turn.fence) == (node, fence));
    let turn = turn.filter(|turn| turn.step != Step::Done).ok_or_else(outdated)?;
    let changed = match (next, turn.step) {
        (Next::Begin(problems), Step::Pending) => {
            turn.problems = problems;
            enter(draft, turn, Step::Waking)
        }
        (Next::Continue, Step::Draining) if has_guests(draft.state(), node) => {
            return Err(outdated());
        }
        (Next::Continue, step) if step != Step::Pending => {
            enter(draft, turn, Step::ALL.into_iter().find(|it| *it > step).ok_or_else(outdated)?)
        }
        (Next::Wait(message), step) => {
            if step == Step::Pending {
                turn.since_ms = draft.state().now_ms;
            }
            turn.message = limit::truncate(&message);
            Ok(())
        }
        (Next::Fail(reason), _) => Err(reason),
        (Next::Stop(vms), Step::Draining) => stop(draft, turn, &vms),
        (Next::Return(vms), Step::Returning) => bring_back(draft, turn, &vms),
        _ => return Err(outdated()),
    };
    if let Err(reason) = changed {
        fail(draft, turn, &reason);
    }
    save(draft, row);
    Ok(())
}

fn has_guests(state: &State, node: NodeId) -> bool {
    let mut instances = state.machines_of(node).flat_map(|host| state.instances_on(host.id));
    instances.any(|instance| instance.phase.is_in_memory())
}

/// Begins a step. An error is the reason why the turn fails.
pub(super) fn enter(draft: &mut Draft, turn: &mut Turn, step: Step) -> Result<(), String> {
    let state = draft.state().clone();
    (turn.step, turn.fence, turn.since_ms) = (step, draft.revision(), state.now_ms);
    (turn.message, turn.has_failed, turn.returns) = (String::new(), false, None);
    if step == Step::Inspecting {
        turn.attempt = turn.fence;
    }
    for host in state.machines_of(turn.node) {
        let before = turn.schedules.get(&host.id).copied().unwrap_or(host.schedule);
        match step {
            Step::Waking if host.is_asleep() || host.is_emptying() => {
                run(draft, HostCommand::Power(host.id, PowerCommand::Wake))?;
            }
            Step::Draining => {
                turn.schedules.insert(host.id, before);
                schedule(draft, host.id, Schedule::Draining)?;
            }
            // The drain would wait for the stopped VMs that stay.
            Step::Running => schedule(draft, host.id, Schedule::Cordoned)?,
            Step::Testing | Step::Returning => schedule(draft, host.id, before)?,
            Step::Pending
            | Step::Waking
            | Step::Inspecting
            | Step::Checking
            | Step::Recovering
            | Step::Done => {}
        }
        if step == Step::Testing && hooks::may_test(draft.state(), host.id) {
            let (vm, operation) = (draft.derive_id(host.id), draft.derive_id(host.id));
            draft.step(|draft| draft.add_effect(Effect::CanaryStep(host.id, vm, operation)));
        }
    }
    Ok(())
}

fn run(draft: &mut Draft, command: HostCommand) -> Result<(), String> {
    draft.run_command(Command::Host(command)).map_err(|error| error.message)
}

fn schedule(draft: &mut Draft, host: HostId, schedule: Schedule) -> Result<(), String> {
    let operation = (schedule == Schedule::Draining).then(|| draft.derive_id(host));
    run(draft, HostCommand::Schedule { host, schedule, operation })
}

fn stop(draft: &mut Draft, turn: &mut Turn, vms: &[VmId]) -> Result<(), String> {
    for vm in vms.iter().copied().take(limit::BATCH_MAX) {
        let stop = VmCommand::Stop { vm, force: false, operation: draft.derive_id(vm) };
        match draft.run_command(Command::Vm(stop)) {
            Ok(()) if !turn.stopped.contains(&vm) => turn.stopped.push(vm),
            Err(error) if !is_transient(&error) => return Err(error.message),
            Ok(()) | Err(_) => {}
        }
    }
    Ok(())
}

fn bring_back(draft: &mut Draft, turn: &mut Turn, vms: &[VmId]) -> Result<(), String> {
    let state = draft.state().clone();
    let mut operations = turn.returns.take().unwrap_or_default();
    for host in state.machines_of(turn.node).filter(|host| host.schedule == Schedule::Open) {
        let is_own = |id: &&VmId| state.vms.get(*id).is_some_and(|vm| vm.home == Some(host.id));
        let own = vms.iter().filter(is_own).take(limit::BATCH_MAX);
        let moves: Vec<_> = own.map(|vm| (*vm, draft.derive_id(*vm))).collect();
        if !moves.is_empty() {
            let operation = draft.derive_id(host.id);
            run(draft, HostCommand::Restore { host: host.id, operation, moves })?;
            operations.push(operation);
        }
    }
    let started = start_stopped(draft, turn, &mut operations);
    turn.returns = Some(operations);
    started
}

/// Starts the VMs that a turn has stopped. A VM that cannot start now stays in the turn's list.
pub(super) fn start_stopped(
    draft: &mut Draft,
    turn: &mut Turn,
    operations: &mut Vec<OperationId>,
) -> Result<(), String> {
    let mut result = Ok(());
    turn.stopped.retain(|vm| {
        let row = draft.state().vms.get(vm);
        if row.is_none_or(|row| row.deleting || row.desired == Desired::Running) {
            return false;
        }
        let operation = draft.derive_id(*vm);
        let Err(error) = draft.run_command(Command::Vm(VmCommand::Start { vm: *vm, operation }))
        else {
            operations.push(operation);
            return false;
        };
        if !is_transient(&error) {
            result = Err(error.message);
        }
        true
    });
    result
}

/// Stops a turn, and leaves the hosts that it has drained cordoned.
pub(super) fn fail(draft: &mut Draft, turn: &mut Turn, reason: &str) {
    (turn.has_failed, turn.message) = (true, limit::truncate(reason));
    for host in turn.schedules.keys() {
        // A removed host has no schedule.
        let _ = schedule(draft, *host, Schedule::Cordoned);
    }
}

/// Writes the row, and makes its operation show it.
pub(super) fn save(draft: &mut Draft, mut row: Maintenance) {
    let done = row.turns.iter().filter(|turn| turn.step == Step::Done).count();
    let failed = row.turns.iter().find(|turn| turn.has_failed);
    let shown = failed.or_else(|| row.turns.iter().find(|turn| turn.step != Step::Done));
    let message = shown.map_or_else(String::new, |Turn { name, step, message, .. }| {
        let (count, colon) = (row.turns.len(), if message.is_empty() { "" } else { ": " });
        format!("{done} of {count} done; node {name}, step {}{colon}{message}", step.as_str())
    });
    row.status = match (failed, shown) {
        (Some(_), _) => Status::Stuck,
        (None, Some(_)) => Status::Running,
        (None, None) => Status::Done,
    };
    let (id, status) = (row.operation, row.status);
    draft.put(row);
    operation::report_progress(draft, id, StepName::Each, &message);
    if status.is_final() {
        operation::end(draft, id, status, limit::truncate(&message));
    }
}
