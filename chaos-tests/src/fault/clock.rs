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

use super::{Fault, Proof, Site};

/// The offset in seconds: far longer than any lease.
const OFF_S: std::ops::RangeInclusive<i64> = 30..=300;
/// The time between jumps, so that most happen while there is a leader and locks are held.
const JUMP: Duration = Duration::from_secs(1);
/// The interval for polling the log. The leader may change before the fault is healed.
const LOOK: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct ClockJump {
    /// The tasks that move the clocks.
    jumps: JoinSet<()>,
    /// The tasks that poll the log, one through each node.
    looks: JoinSet<()>,
    /// The largest offset seen in a log entry's timestamp, seconds.
    most_off_s: Arc<AtomicU64>,
}

#[async_trait]
impl Fault for ClockJump {
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>> {
        let everybody = site.random.bool();
        let leader = site.leader.filter(|_| !everybody);
        let victims = leader.map_or_else(|| (0..site.nodes()).collect(), |leader| vec![leader]);
        for victim in &victims {
            let random = fastrand::Rng::with_seed(site.random.u64(..));
            self.jumps.spawn(jump(site.cluster.wall_clock(*victim)?, random));
        }
        for node in 0..site.nodes() {
            self.looks.spawn(watch_offset(site.cluster.client_of(node)?, self.most_off_s.clone()));
        }
        Ok(victims)
    }

    async fn mend(&mut self, site: &mut Site) -> Result<Proof> {
        self.looks.abort_all();
        self.jumps.shutdown().await;
        for node in 0..site.nodes() {
            site.cluster.wall_clock(node)?.set(0)?;
        }
        let off_s = self.most_off_s.load(Ordering::Relaxed);
        let told = format!("the newest entry of the log was up to {off_s} s off");
        Ok(if off_s < OFF_S.start().unsigned_abs() / 2 { Err(told) } else { Ok(told) })
    }
}

/// Keeps moving a clock.
async fn jump(clock: WallClock, mut random: fastrand::Rng) {
    loop {
        let off_s = random.i64(OFF_S);
        let off_s = if random.bool() { off_s } else { -off_s };
        // If this fails, the log shows no offset and the fault has no evidence.
        let _ = clock.set(off_s);
        tokio::time::sleep(JUMP).await;
    }
}

/// Polls the newest log entry, and records the largest offset.
async fn watch_offset(client: Client, most_off_s: Arc<AtomicU64>) {
    let mut before = None;
    loop {
        if let Ok((revision, off_s)) = newest(&client).await {
            // Count only new entries: an old one may just mean that there is no leader.
            if before.is_some_and(|before| revision > before) {
                most_off_s.fetch_max(off_s, Ordering::Relaxed);
            }
            before = Some(revision);
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Returns the newest entry's revision and the offset of its timestamp, seconds.
async fn newest(client: &Client) -> Result<(u64, u64)> {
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
