//! Disks that take as long as a test wants.

use domain::instance::Awaited;

use super::{Call, Simulator};

/// The behaviour of the calls that write or read whole disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskSpeed {
    /// They end after the usual latency.
    Fast,
    /// They make progress, and end when the speed becomes `Fast`.
    Slow,
    /// Like `Slow`, without progress.
    Stalled,
}

impl Simulator {
    pub(super) async fn wait_for_disks(&self, call: Call) {
        const ON_DISKS: [Call; 7] = [
            Call::Prepare,
            Call::Start,
            Call::Receive,
            Call::Reconfigure,
            Call::SnapshotFiles,
            Call::RestoreFiles,
            Call::WriteChanges,
        ];
        if let Some(mut speed) =
            self.options.disk_speed.clone().filter(|_| ON_DISKS.contains(&call))
        {
            // An error means that the test has ended.
            let _ = speed.wait_for(|speed| *speed == DiskSpeed::Fast).await;
        }
    }

    pub(super) fn awaited_disks(&self) -> Option<Awaited> {
        let done_mib = match *self.options.disk_speed.as_ref()?.borrow() {
            DiskSpeed::Fast => return None,
            DiskSpeed::Slow => self.booted_at.elapsed().as_secs(),
            DiskSpeed::Stalled => 1,
        };
        let reason = "its disks are being written".to_owned();
        Some(Awaited { reason, done_bytes: done_mib << 20, total_bytes: 0 })
    }
}
