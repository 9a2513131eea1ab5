//! A three-node cluster with counters as its workload.
//!
//! The nodes are real processes with simulated hosts; index 0 is `n1`. Each writer increments its own counter, which
//! must never hold less than its last acknowledged value. Victims are the nodes that get a fault.

use std::time::Duration;

use anyhow::{Result, bail};
use eventually::Wait;
use lab::{Cluster, ClusterOptions, Hosts, Storage, disks_are_possible};
use novacron_chaos_tests::Counters;

pub const NODES: usize = 3;
/// Enough writers to keep every group commit full.
const WRITERS: usize = 32;

pub struct Fixture {
    pub cluster: Cluster,
    pub counters: Counters,
}

impl Fixture {
    pub async fn start(storage: Storage) -> Result<Fixture> {
        let programs = lab::built_programs();
        let options =
            ClusterOptions { storage, ..ClusterOptions::new(NODES, Hosts::Simulated, programs) };
        let cluster = Cluster::start(options, |_| ()).await?;
        cluster.await_voters(NODES).await?;
        let counters = Counters::create(&cluster.client()?, WRITERS).await?;
        Ok(Fixture { cluster, counters })
    }

    /// Writes for a while and cuts the victims' power. Returns how many unsynced bytes were lost.
    pub async fn cut_power(&mut self, victims: &[usize], load_time: Duration) -> Result<u64> {
        let client = self.cluster.client()?;
        let writers = self.counters.spawn_writers(&client);
        tokio::time::sleep(load_time).await;
        for victim in victims {
            self.cluster.kill(*victim)?;
        }
        let mut lost_bytes = 0;
        for victim in victims {
            lost_bytes += self.cluster.cut_power(*victim)?;
        }
        if victims.len() < NODES {
            self.await_progress(victims).await?;
        }
        drop(writers);
        Ok(lost_bytes)
    }

    /// Restarts the victims, and checks that every node has all acknowledged writes.
    pub async fn recover(&mut self, victims: &[usize]) -> Result<()> {
        for victim in victims {
            self.cluster.start_node(*victim)?;
        }
        for victim in victims {
            self.cluster.await_ready(*victim).await?;
        }
        for node in 0..NODES {
            let client = self.cluster.long_wait_client_of(node)?;
            if let Err(all) = self.counters.check(&client).await? {
                let all: Vec<String> = all.iter().map(ToString::to_string).collect();
                bail!("node {} has lost acknowledged writes: {}", node + 1, all.join("; "));
            }
        }
        Ok(())
    }

    /// Waits until the remaining nodes have acknowledged more writes.
    pub async fn await_progress(&self, victims: &[usize]) -> Result<()> {
        let before = self.counters.acknowledged();
        let wait = Wait::start();
        while self.counters.acknowledged() < before + WRITERS as u64 {
            wait.try_pause(format!("no write succeeded while {victims:?} was down")).await?;
        }
        Ok(())
    }
}

/// Whether this machine can give nodes disks of their own. If not, the test is skipped, or fails with
/// `REQUIRE_REAL_VMS`.
pub fn is_possible() -> bool {
    let Err(reason) = disks_are_possible() else { return true };
    assert!(std::env::var_os("REQUIRE_REAL_VMS").is_none(), "{reason}");
    println!("SKIPPED power cuts: {reason}");
    false
}
