//! The wall clock of all nodes and of the clouds. It is stopped while a change runs, so that the cluster and the
//! clouds bill each step at the same time.
//!
//! It always stops half a second before a multiple of 10 s. The nodes' periodic tasks then run twice a second, and the
//! leader's once after each move.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use anyhow::{Context, Result, ensure};
use lab::{Cluster, WallClock};

use super::{Run, START_S};
use crate::{
    costs::{NODES, wait_for},
    everything::api::Api,
};

/// The periodic tasks that must see each time of the clock: those of every node, and the leader's.
const NODE_TASKS: [&str; 3] = ["metering", "peaks", "cloud_usage"];
const LEADER_TASK: &str = "advice_policies";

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
}

/// The number of steps that periodic tasks have begun.
#[derive(Debug, Default)]
struct Steps {
    /// For each node and each of `NODE_TASKS`.
    of_nodes: Vec<u64>,
    /// Summed over all nodes, since any may lead.
    of_leader: u64,
}

impl Steps {
    async fn read(rest: &Api) -> Result<Steps> {
        let mut steps = Steps::default();
        for node in 0..NODES {
            let metrics = rest.metrics(node).await?;
            let count = |task: &str| {
                let series =
                    format!("novacron_actor_mailbox_age_seconds_count{{actor=\"{task}\"}} ");
                let value = metrics.lines().find_map(|line| line.strip_prefix(&series));
                anyhow::Ok(value.with_context(|| format!("{task} has not run"))?.parse::<u64>()?)
            };

            for task in NODE_TASKS {
                steps.of_nodes.push(count(task)?);
            }
            steps.of_leader += count(LEADER_TASK)?;
        }
        Ok(steps)
    }
}

impl Run<'_> {
    /// Moves the clock into the ten seconds of `time_s`, but never back. Waits until the cluster has followed.
    pub(super) async fn move_to(&self, time_s: u64) -> Result<()> {
        let rest = Api::new(&self.cluster)?;
        let before = wait_for("the nodes' metrics", async || Steps::read(&rest).await).await?;

        let target_s = time_s - time_s % 10 + 9;
        let is_new_interval =
            self.clock.now_s.fetch_max(target_s, Ordering::Relaxed) / 10 < target_s / 10;
        let text = self.clock.text() + ".50";
        self.clock.nodes.iter().try_for_each(|clock| clock.stop_at(&text))?;
        let moved = wait_for("the nodes' metrics", async || Steps::read(&rest).await).await?;

        let followed = async || {
            let time: jiff::Timestamp = self.api.costs("", "project").await?.as_of.parse()?;
            ensure!(time.as_second() == self.clock.now_s().cast_signed(), "it is {time}");
            Ok(())
        };
        wait_for("the cluster's time", followed).await?;

        let have_run = async || {
            let now = Steps::read(&rest).await?;
            // The first step after the move has ended once the second has begun.
            let mut tasks = now.of_nodes.iter().zip(&moved.of_nodes);
            ensure!(tasks.all(|(now, moved)| *now >= moved + 2), "{now:?} after {moved:?}");
            // The leader's step had begun before the move, and was waiting for a new interval.
            ensure!(
                !is_new_interval || now.of_leader > before.of_leader,
                "{now:?} after {before:?}"
            );
            Ok(())
        };
        wait_for("the periodic tasks", have_run).await
    }

    /// Moves the clock by 10 s, so that the leader's tasks run again.
    pub(super) async fn next_interval(&self) -> Result<()> {
        self.move_to(self.clock.now_s() + 10).await
    }
}
