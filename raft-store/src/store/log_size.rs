//! Purges the log by size. openraft limits only the number of entries, so large entries could exhaust the node's
//! memory.

use std::{sync::Arc, time::Duration};

use openraft::async_runtime::WatchReceiver;
use tokio::sync::watch;

use super::Core;
use crate::environment::until_next_interval;

const INTERVAL: Duration = Duration::from_secs(1);

/// Checks the log's size periodically until the node stops.
pub(super) async fn purge_by_size(core: Arc<Core>, mut stopped: watch::Receiver<bool>) {
    // The index to purge up to. It stays fixed until that purge is done: a purge waits for replication in progress,
    // which might never reach a moving target.
    let mut target = None;
    loop {
        let next = until_next_interval(INTERVAL, (core.environment.clocks.wall_ms)());
        tokio::select! {
            () = tokio::time::sleep(next) => {}
            _ = stopped.wait_for(|stopped| *stopped) => return,
        }
        let (applied, snapshot, purged) = {
            let metrics = core.raft.metrics();
            let metrics = metrics.borrow_watched();
            let [applied, snapshot, purged] =
                [&metrics.last_applied, &metrics.snapshot, &metrics.purged]
                    .map(|at| at.as_ref().map(|at| at.index));
            (applied, snapshot, purged)
        };
        target =
            target.filter(|target| purged < Some(*target)).or_else(|| purge_target(&core, applied));
        let Some(target) = target else { continue };
        let trigger = core.raft.trigger();
        let triggered = if snapshot < Some(target) {
            trigger.snapshot().await
        } else {
            trigger.purge_log(target).await
        };
        // Raft has stopped.
        if triggered.is_err() {
            return;
        }
    }
}

/// If the log is too large, returns the index to purge up to, so that a quarter of the limit remains. Never beyond
/// `applied`, since a snapshot must cover it.
fn purge_target(core: &Core, applied: Option<u64>) -> Option<u64> {
    let index = core.log.index();
    let is_large = index.bytes() > core.timing.log_bytes_max;
    let beyond = is_large.then(|| index.purge_index(core.timing.log_bytes_max / 4)).flatten()?;
    Some(beyond.min(applied?))
}
