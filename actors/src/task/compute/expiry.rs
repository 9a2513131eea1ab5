//! Deletes the VMs whose end has come.

use std::time::Duration;

use domain::{envelope::Command, id::OperationId, limit, vm::VmCommand};
use newtype_uuid::GenericUuid;

use crate::{
    context::NodeContext,
    periodic::{PeriodicTask, RunsOn},
};

#[derive(Default)]
pub(crate) struct Expiry;

impl PeriodicTask for Expiry {
    const NAME: &str = "expiry";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    /// Proposes one batch. Further VMs follow in the next runs.
    async fn run(&mut self, NodeContext { store, problems, .. }: &NodeContext) {
        let rows: Vec<_> = {
            let view = store.view();
            if !view.state.is_wall_time_confirmed() {
                return;
            }
            let vms = view.state.expired_vms().take(limit::BATCH_MAX);
            vms.map(|vm| (vm.id, OperationId::from_untyped_uuid(uuid::Uuid::now_v7()))).collect()
        };
        if rows.is_empty() {
            return;
        }
        let result = store.propose_as_node(Command::Vm(VmCommand::Expire(rows))).await;
        problems.task(Self::NAME, "delete expired VMs").report_proposal(result);
    }
}
