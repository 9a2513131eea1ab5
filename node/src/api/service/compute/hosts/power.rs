//! Requests that let a host sleep and wake it.

use domain::{
    State,
    envelope::Command,
    host::{Host, HostCommand, PowerCommand},
    id::OperationId,
    rejected::{Reason, Rejected},
};
use planner::place::{DrainOutcome, plan_drain};

/// Builds the command that lets a host sleep. Refuses if a VM cannot leave, since the others would move for nothing.
/// The state machine reports all other problems.
pub(super) fn sleep(
    state: &State,
    host: &Host,
    operation: OperationId,
) -> Result<Command, Rejected> {
    if !host.is_emptying() && state.sleep_refusal(host).is_none() {
        for (vm, outcome) in plan_drain(state, host.id) {
            if let (Some(vm), DrainOutcome::Stays(reason)) = (state.vms.get(&vm), outcome) {
                let message = format!(
                    "host {0} cannot sleep: VM {1}/{2} cannot leave: {reason}; see `novacron host drain {0} --dry-run`",
                    host.name, vm.project, vm.name
                );
                return Err(Rejected::new(Reason::HostUnfit, message));
            }
        }
    }
    Ok(Command::Host(HostCommand::Power(host.id, PowerCommand::Sleep { operation })))
}

pub(super) fn wake(host: &Host, is_test: bool) -> Command {
    let command = if is_test { PowerCommand::Test } else { PowerCommand::Wake };
    Command::Host(HostCommand::Power(host.id, command))
}
