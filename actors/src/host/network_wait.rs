//! Holds back an action until `novacron-net` has the plan of the state that the action was chosen from. So no guest runs
//! without its rules, and a host has its own route before other hosts route to it.

use domain::{
    instance::{Action, Instance},
    vm::{Desired, Vm},
};
use drivers::{DriverError, ErrorKind, LaunchSpec};

use super::instance::{InstanceTask, ReportDetails, with_timeout};
use crate::context::{LocalNetwork, PlanWait};

/// Exit reason: the action waits for the host's network.
pub(super) const AWAITS_NETWORK: &str = "the host's network is not ready";

/// Members of the VM's project see these, so they name neither the host nor its files.
const DOWN: &str = "novacron-net is down on the VM's host; an admin must start it";
const MISSING: &str = "the VM's host has no novacron-net; an admin must set its network_socket";

/// Whether the action must wait for the plan. Nothing that stops a guest or removes it does.
pub(super) fn needs_plan(
    action: Action,
    instance: &Instance,
    vm: &Vm,
    launch: &LaunchSpec,
) -> bool {
    let connects = match action {
        Action::Prepare | Action::Start | Action::Receive | Action::Send => true,
        // A paused guest is also resumed in order to shut down.
        Action::Resume => vm.desired != Desired::Stopped,
        Action::Reconfigure => instance.phase.is_in_memory() && instance.spec.nics != vm.spec.nics,
        Action::Idle
        | Action::Wait(_)
        | Action::Shutdown { .. }
        | Action::Kill
        | Action::Reboot
        | Action::Pause
        | Action::Release
        | Action::ReleaseKeepingDisks
        | Action::ReleaseRetaining
        | Action::Observe
        | Action::Abort
        | Action::Validate
        | Action::FetchImage => false,
    };
    connects && launch.routed_nics().next().is_some()
}

impl InstanceTask {
    /// Succeeds if the action may run.
    pub(super) async fn wait_for_plan(&self) -> Result<(), String> {
        let Some(revision) = self.plan_revision else { return Ok(()) };
        let reason = match &self.context.host.network {
            None => Some(MISSING),
            Some(LocalNetwork::Simulated(_)) => return Ok(()),
            Some(LocalNetwork::Process(handle)) => match handle.wait_for_plan(revision).await {
                PlanWait::Applied => return Ok(()),
                PlanWait::Pending => None,
                PlanWait::Down => Some(DOWN),
            },
        };
        // Report it once, because each report uses up one of the operation's retries.
        let is_new = |reason: &&str| {
            self.row.failure.as_ref().is_none_or(|shown| !shown.starts_with(*reason))
        };
        if let Some(reason) = reason.filter(is_new)
            && let Ok(seen) = with_timeout(self.driver().observe(self.row.vm)).await
        {
            let failure =
                (!self.is_progress(&seen)).then(|| DriverError::new(ErrorKind::Transient, reason));
            // If the report is lost, the next attempt repeats it.
            let _ = self.report(&seen, failure, ReportDetails::default()).await;
        }
        Err(AWAITS_NETWORK.to_owned())
    }
}
