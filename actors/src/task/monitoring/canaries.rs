//! Creates and deletes canaries: test VMs that check one host after another. The state says which host is next.

use std::time::Duration;

use domain::{
    canary::CanaryCommand,
    envelope::Command,
    id::{OperationId, VmId},
};
use newtype_uuid::GenericUuid;

use crate::{
    context::NodeContext,
    periodic::{PeriodicTask, RunsOn},
};

#[derive(Default)]
pub(crate) struct Canaries;

impl PeriodicTask for Canaries {
    const NAME: &str = "canaries";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, NodeContext { store, problems, .. }: &NodeContext) {
        let Some(host) = store.view().state.host_with_canary_due() else { return };
        let (vm, operation) = (uuid::Uuid::now_v7(), uuid::Uuid::now_v7());
        let command = CanaryCommand::Turn {
            host,
            vm: VmId::from_untyped_uuid(vm),
            operation: OperationId::from_untyped_uuid(operation),
        };
        let result = store.propose_as_node(Command::Canary(command)).await;
        problems.task(Self::NAME, "create or delete a canary").report_proposal(result);
    }
}
