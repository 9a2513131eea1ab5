//! One call to a host's driver for each action.

use std::time::Duration;

use domain::{host::Capability, instance::Action};
use drivers::{DriverError, ReleaseRequest};

use super::{
    host_guard,
    instance::{InstanceTask, ReportDetails},
};

/// The reason recorded for disks that are orphaned by a failover.
const FAILOVER_REASON: &str = "the VM was started elsewhere when this host was lost";

impl InstanceTask {
    /// Calls the driver for the action. The caller limits the time.
    pub(super) async fn call_driver(&self) -> Result<ReportDetails, DriverError> {
        let (vm, fence, driver) = (self.row.vm, self.row.fence, self.driver());
        let Some(action) = self.action else { return Ok(ReportDetails::default()) };
        if self.needs_site_lease
            && matches!(action, Action::Start | Action::Resume | Action::Receive)
        {
            host_guard::await_vm_deadline(&self.context.host, vm).await?;
        }

        let mut details = ReportDetails::default();
        match action {
            Action::Idle
            | Action::Wait(_)
            | Action::Observe
            | Action::FetchImage
            | Action::Send
            | Action::Validate => {}
            Action::Prepare => driver.prepare(&self.launch_spec).await?,
            Action::Start => driver.start(&self.launch_spec).await?,
            Action::Shutdown { .. } => driver.shutdown(vm, fence).await?,
            Action::Kill => driver.kill(vm, fence).await?,
            Action::Reboot => match driver.market().filter(|_| !self.is_hard_reset) {
                Some(market) => market.reboot_gracefully(vm, fence).await?,
                None => driver.reboot(vm, fence).await?,
            },
            Action::Pause => driver.pausing()?.pause(vm, fence).await?,
            Action::Reconfigure => driver.reconfiguring()?.reconfigure(&self.launch_spec).await?,
            Action::Resume => driver.resume(vm, fence, self.launch_spec.lease_fence).await?,
            Action::Release => {
                driver.release(vm, fence).await?;
                details.released = self.vm_is_deleting;
            }
            Action::ReleaseRetaining => {
                driver.undelete()?.release_retaining(vm, fence).await?;
                details.released = self.vm_is_deleting;
            }
            Action::ReleaseKeepingDisks => {
                let orphan = ReleaseRequest {
                    vm,
                    project: self.launch_spec.project.to_string(),
                    name: self.launch_spec.name.to_string(),
                    reason: FAILOVER_REASON.to_owned(),
                };
                driver.release_keep_disks(&orphan, fence).await?;
                details.released = self.vm_is_deleting;
            }
            Action::Receive => {
                details.endpoint = Some(driver.migration()?.receive(&self.launch_spec).await?);
            }
            Action::Abort => {
                driver.migration()?.abort(vm, fence).await?;
                details.send_aborted = true;
            }
        }

        if matches!(action, Action::Start | Action::Resume | Action::Reconfigure) {
            self.limit_new_devices().await;
        }
        Ok(details)
    }

    /// Sets the guest's rate limits without waiting for the task `rate_limits`, which retries and reports failures.
    async fn limit_new_devices(&self) {
        const TIMEOUT: Duration = Duration::from_secs(5);

        // The limits may have changed during the action.
        let state = self.context.store.view().state.clone();
        let host =
            state.hosts.get(&self.row.host).filter(|host| host.supports(Capability::RateLimits));
        let Some((vm, host)) = state.vms.get(&self.row.vm).zip(host) else { return };
        let limits = state.rate_limits(vm, host);

        if !limits.is_unlimited() {
            let call = self.driver().set_rate_limits(vm.id, self.row.fence, &limits);
            let _ = tokio::time::timeout(TIMEOUT, call).await;
        }
    }
}
