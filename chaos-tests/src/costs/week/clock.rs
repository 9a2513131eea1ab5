//! The wall clock of all nodes. It advances only when the test moves it.
//!
//! Periodic tasks sleep until the next multiple of their interval on the wall clock. This clock always stops shortly
//! before an even second, so the cluster ticks several times a second. Leases and timeouts keep their real length.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::{Result, bail};
use eventually::LIMIT;
use lab::{Cluster, WallClock};

use super::START_S;
use crate::costs::NODES;

/// The fraction of a second at which the clock stops.
const FRACTION: &str = ".90";
/// The interval at which the leader collects loads, seconds.
const INTERVAL_S: u64 = 10;

#[derive(Clone)]
pub(super) struct Clock {
    nodes: Vec<WallClock>,
    now_s: Arc<AtomicU64>,
}

impl Clock {
    /// The nodes' clocks keep running until the first move.
    pub(super) fn new(cluster: &Cluster) -> Result<Clock> {
        let nodes = (0..NODES).map(|node| cluster.wall_clock(node)).collect::<Result<_>>()?;
        Ok(Clock { nodes, now_s: Arc::new(START_S.into()) })
    }

    /// Unix seconds.
    pub(super) fn now_s(&self) -> u64 {
        self.now_s.load(Ordering::Relaxed)
    }

    pub(super) fn text(&self) -> String {
        let now = jiff::Timestamp::from_second(self.now_s().cast_signed()).unwrap_or_default();
        now.strftime("%F %T").to_string()
    }

    /// Moves the clock to the first odd second from `time_s` on, but never back.
    pub(super) fn move_to(&self, time_s: u64) -> Result<()> {
        self.now_s.fetch_max(time_s | 1, Ordering::Relaxed);
        let text = self.text() + FRACTION;
        self.nodes.iter().try_for_each(|clock| clock.stop_at(&text))
    }

    /// Moves the clock so that the leader collects the loads.
    pub(super) fn next_interval(&self) -> Result<()> {
        self.move_to(self.now_s().next_multiple_of(INTERVAL_S))
    }

    /// Polls until `check` succeeds. Meanwhile the clock advances by 2 s each second, so that the leader's tasks run.
    pub(super) async fn wait_for<T>(
        &self,
        what: &str,
        mut check: impl AsyncFnMut() -> Result<T>,
    ) -> Result<T> {
        const POLL_INTERVAL: (Duration, Duration) =
            (Duration::from_millis(70), Duration::from_millis(500));
        let (begun, begun_s) = (Instant::now(), self.now_s());
        loop {
            tokio::time::sleep((begun.elapsed() / 5).clamp(POLL_INTERVAL.0, POLL_INTERVAL.1)).await;
            match check().await {
                Ok(value) => return Ok(value),
                Err(error) if begun.elapsed() > LIMIT => {
                    bail!("{}: waited {LIMIT:?} for {what}: {error:#}", self.text())
                }
                Err(_) => self.move_to(begun_s + 2 * begun.elapsed().as_secs())?,
            }
        }
    }
}
