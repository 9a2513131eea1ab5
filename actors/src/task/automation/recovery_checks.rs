//! Checks the guests of a recovery or its rehearsal on this node's hosts.

use std::time::Duration;

use domain::{envelope::Command, id::VmId, recovery::RecoveryCommand};

use crate::{context::NodeContext, guest_checks, periodic::PeriodicTask, task_set::TaskSet};

#[derive(Default)]
pub(crate) struct RecoveryChecks {
    checks: TaskSet<VmId, ()>,
}

impl PeriodicTask for RecoveryChecks {
    const NAME: &str = "recovery_checks";
    const EVERY: Duration = Duration::from_secs(1);
    // It only starts tasks.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        self.checks.finished().await;

        let view = context.store.view();
        let Some(row) = view.state.current_recovery() else { return };
        let due = row.due_checks().collect();
        guest_checks::start(&mut self.checks, context, &view.state, due, |vm, starts, problem| {
            Command::Recovery(RecoveryCommand::Checked { vm, starts, problem })
        });
    }
}
