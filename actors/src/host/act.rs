//! One call to a host's driver for each action.

use domain::instance::Action;
use drivers::{Aside, DriverError, ErrorKind};

use super::instance::{More, Task, within};

/// The reason recorded for disks that are orphaned by a failover.
const LEFT_BEHIND: &str = "the VM was started elsewhere when this host was lost";

impl Task {
    /// Calls the driver for the action.
    pub(super) async fn act(&self) -> Result<More, DriverError> {
        let (vm, fence, driver) = (self.row.vm, self.row.fence, self.driver());
        let Some(action) = self.action else { return Ok(More::default()) };
        let call = async {
            let mut more = More::default();
            match action {
                Action::Rest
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
                    more.cleared = self.is_deleted;
                }
                Action::SetAside => {
                    let aside = Aside {
                        vm,
                        project: self.order.project.to_string(),
                        name: self.order.name.to_string(),
                        why: LEFT_BEHIND.to_owned(),
                    };
                    driver.set_aside(&aside, fence).await?;
                    more.cleared = self.is_deleted && !self.discards;
                }
                Action::Receive => {
                    more.landing = Some(driver.migration()?.receive(&self.order).await?);
                }
                Action::Abort => {
                    driver.migration()?.abort(vm, fence).await?;
                    more.still = true;
                }
            }
            Ok(more)
        };
        within(call).await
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
            Err(error) if !self.order.disks_made && error.kind != ErrorKind::Fenced => {
                tracing::warn!(vm = %self.row.vm, %error, "cannot delete the VM's files in its pool, if it has any there; leaving them");
                Ok(())
            }
            discarded => discarded,
        }
    }
}
