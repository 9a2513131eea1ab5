//! Clock skew: the wall clock of the leader, or of every node, jumps forward or back once a second.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result};
use async_trait::async_trait;
use client::{
    Client,
    v1::{self, events_client::EventsClient},
};
use lab::WallClock;
use tokio::task::JoinSet;

use super::{Evidence, Fault, FaultContext};

/// The offset in seconds: far longer than any lease.
const OFFSET_S: std::ops::RangeInclusive<i64> = 30..=300;
/// The time between jumps, so that most happen while there is a leader and locks are held.
const JUMP_INTERVAL: Duration = Duration::from_secs(1);
/// The interval for polling the log. The leader may change before the fault is healed.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct ClockJump {
    /// The tasks that move the clocks.
    jumps: JoinSet<()>,
    /// The tasks that poll the log, one through each node.
    pollers: JoinSet<()>,
    /// The largest offset seen in a log entry's timestamp, seconds.
    max_offset_s: Arc<AtomicU64>,
}

#[async_trait]
impl Fault for ClockJump {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let all_nodes = ctx.random.bool();
        let leader = ctx.leader.filter(|_| !all_nodes);
        let victims = leader.map_or_else(|| (0..ctx.nodes()).collect(), |leader| vec![leader]);
        for victim in &victims {
            let random = fastrand::Rng::with_seed(ctx.random.u64(..));
            self.jumps.spawn(jump_repeatedly(ctx.cluster.wall_clock(*victim)?, random));
        }
        for node in 0..ctx.nodes() {
            self.pollers
                .spawn(watch_offset(ctx.cluster.client_of(node)?, self.max_offset_s.clone()));
        }
        Ok(victims)
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        self.pollers.abort_all();
        self.jumps.shutdown().await;
        for node in 0..ctx.nodes() {
            ctx.cluster.wall_clock(node)?.set(0)?;
        }
        let offset_s = self.max_offset_s.load(Ordering::Relaxed);
        let evidence = format!("the newest entry of the log was up to {offset_s} s off");
        Ok(if offset_s < OFFSET_S.start().unsigned_abs() / 2 {
            Err(evidence)
        } else {
            Ok(evidence)
        })
    }
}

/// Keeps moving a clock.
async fn jump_repeatedly(clock: WallClock, mut random: fastrand::Rng) {
    loop {
        let offset_s = random.i64(OFFSET_S);
        let offset_s = if random.bool() { offset_s } else { -offset_s };
        // If this fails, the log shows no offset and the fault has no evidence.
        let _ = clock.set(offset_s);
        tokio::time::sleep(JUMP_INTERVAL).await;
    }
}

/// Polls the newest log entry, and records the largest offset.
async fn watch_offset(client: Client, max_offset_s: Arc<AtomicU64>) {
    let mut last_revision = None;
    loop {
        if let Ok((revision, offset_s)) = newest_entry_offset(&client).await {
            // Count only new entries: an old timestamp may just mean that there is no leader.
            if last_revision.is_some_and(|last_revision| revision > last_revision) {
                max_offset_s.fetch_max(offset_s, Ordering::Relaxed);
            }
            last_revision = Some(revision);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns the newest entry's revision and the offset of its timestamp, seconds.
async fn newest_entry_offset(client: &Client) -> Result<(u64, u64)> {
    let request = v1::ListEventsRequest { limit: 1, ..Default::default() };
    let listed = client
        .call(request, async |channel, request| {
            EventsClient::new(channel).list_events(request).await
        })
        .await?;
    let event = listed.events.last().context("there is no entry")?;
    let at: jiff::Timestamp = event.at.parse()?;
    Ok((event.revision, at.as_second().abs_diff(jiff::Timestamp::now().as_second())))
}
