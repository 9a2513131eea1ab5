//! Driver calls that take as long as a disk needs. Their timeout counts from their last progress.

use std::time::Duration;

use domain::{id::VmId, instance::Awaited};
use drivers::{Driver, DriverError};
use tokio::time::{Instant, sleep, timeout_at};

use super::instance::{CALL_TIMEOUT, timed_out};

/// Interval between requests for the progress. Most calls end before the first one.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Waits for a call on the VM's disks, and passes each reading of its progress to `show`. With a driver that reports no
/// progress, this equals `with_timeout`.
pub(crate) async fn while_advancing<T>(
    driver: &dyn Driver,
    vm: VmId,
    call: impl Future<Output = Result<T, DriverError>>,
    show: impl Fn(&Awaited) + Send + Sync,
) -> Result<T, DriverError> {
    tokio::select! {
        biased;
        result = call => result,
        () = until_stalled(driver, vm, &show) => Err(timed_out()),
    }
}

async fn until_stalled(driver: &dyn Driver, vm: VmId, show: &(dyn Fn(&Awaited) + Send + Sync)) {
    let mut deadline = Instant::now() + CALL_TIMEOUT;
    let mut last = None;
    loop {
        let poll = async {
            sleep(POLL_INTERVAL).await;
            driver.awaited(vm).await
        };
        let Ok(reading) = timeout_at(deadline, poll).await else { return };
        let Ok(Some(awaited)) = reading else { continue };

        if awaited.has_advanced(last.as_ref()) {
            deadline = Instant::now() + CALL_TIMEOUT;
        }
        show(&awaited);
        last = Some(awaited);
    }
}
