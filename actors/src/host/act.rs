//! One call to a host's driver for each action.

use domain::instance::Action;
use drivers::{DriverError, ErrorKind, ReleaseRequest};

use super::instance::{ReportDetails, Task, with_timeout};

/// The reason recorded for disks that are orphaned by a failover.
const FAILOVER_REASON: &str = "the VM was started elsewhere when this host was lost";

impl Task {
    /// Calls the driver for the action.
    pub(super) async fn act(&self) -> Result<ReportDetails, DriverError> {
        let (vm, fence, driver) = (self.row.vm, self.row.fence, self.driver());
        let Some(action) = self.action else { return Ok(ReportDetails::default()) };
        let call = async {
            let mut details = ReportDetails::default();
            match action {
                Action::Idle
                | Action::Wait(_)
                | Action::Observe
                | Action::Send
                | Action::Validate => {}
                Action::Prepare => driver.prepare(&self.order).await?,
                Action::Start => driver.start(&self.order).await?,
                Action::Shutdown { .. } => driver.shutdown(vm, fence).await?,
                Action::Kill => driver.kill(vm, fence).await?,
                Action::Reboot => match driver.market().filter(|_| !self.resets) {
                    Some(market) => market.reboot_gracefully(vm, fence).await?,
                    None => driver.reboot(vm, fence).await?,
                },
                Action::Pause => driver.pausing()?.pause(vm, fence).await?,
                Action::Reconfigure => driver.reconfiguring()?.reconfigure(&self.order).await?,
                Action::Resume => driver.resume(vm, fence, self.order.lease).await?,
                Action::Release => {
                    driver.release(vm, fence).await?;
                    self.discard().await?;
                    details.cleared = self.is_deleted;
                }
                Action::ReleaseKeepingDisks => {
                    let orphan = ReleaseRequest {
                        vm,
                        project: self.order.project.to_string(),
                        name: self.order.name.to_string(),
                        reason: FAILOVER_REASON.to_owned(),
                    };
                    driver.release_keep_disks(&orphan, fence).await?;
                    details.cleared = self.is_deleted && !self.discards;
                }
                Action::Receive => {
                    details.landing = Some(driver.migration()?.receive(&self.order).await?);
                }
                Action::Abort => {
                    driver.migration()?.abort(vm, fence).await?;
                    details.still = true;
                }
            }
            Ok(details)
        };
        with_timeout(call).await
    }

    /// Removes a deleted VM's disks from their pool, as protocols 4 and 5 expect.
    async fn discard(&self) -> Result<(), DriverError> {
        let (Some(pool), Some(identity), true) =
            (&self.order.spec.pool, self.order.pool, self.discards)
        else {
            return Ok(());
        };
        let (vm, fence) = (self.row.vm, self.row.fence);
        match self.driver().discard(vm, fence, pool, identity).await {
            // The disks were never seen to be created, so there may be nothing to remove.
            Err(error) if !self.order.disks_created && error.kind != ErrorKind::Fenced => {
                tracing::warn!(vm = %self.row.vm, %error, "cannot delete the VM's files in its pool, if it has any there; leaving them");
                Ok(())
            }
            discarded => discarded,
        }
    }
}
