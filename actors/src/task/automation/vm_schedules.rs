//! Starts and stops VMs at the times of their schedules.

use std::time::Duration;

use domain::{
    envelope::Command, id::OperationId, limit, resting::Automation, schedule::VmScheduleCommand,
};
use newtype_uuid::GenericUuid;

use crate::{
    context::NodeContext,
    periodic::{PeriodicTask, RunsOn},
};

#[derive(Default)]
pub(crate) struct VmSchedules;

impl PeriodicTask for VmSchedules {
    const NAME: &str = "vm_schedules";
    const EVERY: Duration = Duration::from_secs(10);
    const ON: RunsOn = RunsOn::Leader;
    // Only a cluster with schedules pays for a thread, in `run`.
    const OWN_THREAD: bool = false;

    async fn run(&mut self, NodeContext { store, problems, .. }: &NodeContext) {
        let view = store.view();
        if view.state.rests(Automation::Schedules) {
            return;
        }
        // One node's wrong clock must not stop VMs.
        if !view.state.has_scheduled_vms() || !view.state.is_wall_time_confirmed() {
            return;
        }
        let planned = tokio::task::spawn_blocking(move || {
            let operation = || OperationId::from_untyped_uuid(uuid::Uuid::now_v7());
            let due = view.state.due_schedules(view.state.last_wall_ms);
            due.map(|(vm, edge)| (vm, edge, operation())).collect::<Vec<_>>()
        });
        let step = problems.task(Self::NAME, "evaluate schedules");
        let Some(rows) = step.report(planned.await) else { return };

        let step = problems.task(Self::NAME, "start or stop VMs by their schedules");
        for rows in rows.chunks(limit::BATCH_MAX) {
            let command = Command::VmSchedule(VmScheduleCommand::Apply(rows.to_vec()));
            if step.report_proposal(store.propose_as_node(command).await).is_none() {
                return;
            }
        }
    }
}
