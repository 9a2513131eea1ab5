//! Kills and restarts the nodes that rent machines, one at a time.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use anyhow::Result;
use lab::{Cluster, VENDORS, VendorRegion};

use super::POLL_INTERVAL;
use crate::workload::think;

/// Alternating downtimes: longer than the node's leases, so that another node takes over, and shorter.
const DOWNTIMES: [Duration; 2] = [Duration::from_secs(30), Duration::from_secs(1)];
/// The delay before the first kill, so that VMs are being created by then.
const FIRST_KILL_DELAY: Duration = Duration::from_secs(5);
/// The time from a restart to the next kill, once a node has been killed for each provider. A new driver waits a minute
/// for machines that may still appear, and some kills should interrupt that.
const PAUSE_MS: std::ops::Range<u64> = 10_000..60_000;

/// The schedule of kills.
pub(super) struct NodeKills {
    random: fastrand::Rng,
    /// Whether a node that rents there must be killed for every provider.
    needs_all: bool,
    pub(super) count: usize,
    /// The providers for which that has happened.
    affected: BTreeSet<&'static str>,
}

impl NodeKills {
    pub(super) fn new(seed: u64, needs_all: bool) -> NodeKills {
        let random = fastrand::Rng::with_seed(seed);
        NodeKills { random, needs_all, count: 0, affected: BTreeSet::new() }
    }

    /// Returns the providers for which a node still has to be killed.
    pub(super) fn pending(&self) -> impl Iterator<Item = &'static str> {
        let all = VENDORS.iter().filter(|_| self.needs_all).map(|vendor| vendor.name);
        all.filter(|vendor| !self.affected.contains(vendor))
    }

    /// Kills and restarts nodes until the workload is over and no provider is pending.
    pub(super) async fn run(
        &mut self,
        cluster: &mut Cluster,
        regions: &[VendorRegion],
        is_over: &AtomicBool,
        report: &(dyn Fn(&str) + Sync),
    ) -> Result<()> {
        tokio::time::sleep(FIRST_KILL_DELAY).await;
        loop {
            let pending: Vec<_> = self.pending().collect();
            if pending.is_empty() && is_over.load(Ordering::Relaxed) {
                return Ok(());
            }
            let is_next =
                |region: &&VendorRegion| pending.is_empty() || pending.contains(&region.vendor);
            let next: Vec<_> = regions.iter().filter(is_next).collect();
            let region = next[self.random.usize(..next.len())];
            let zone_owners = zone_owners(cluster);
            let Some(node) = zone_owners.get(&zone_host_name(region)).copied() else {
                tokio::time::sleep(POLL_INTERVAL).await;
                continue;
            };
            let node_regions = regions
                .iter()
                .filter(|region| zone_owners.get(&zone_host_name(region)) == Some(&node));
            self.affected.extend(node_regions.map(|region| region.vendor));
            let downtime = DOWNTIMES[self.count % DOWNTIMES.len()];
            let (number, name) = (node + 1, &region.name);
            report(&format!("killing n{number}, which rents in {name}, for {downtime:?}"));
            cluster.kill(node)?;
            self.count += 1;
            tokio::time::sleep(downtime).await;
            cluster.start_node(node)?;
            cluster.await_ready(node).await?;
            if self.pending().next().is_none() {
                tokio::select! {
                    () = think(&mut self.random, PAUSE_MS) => {}
                    () = async { while !is_over.load(Ordering::Relaxed) { tokio::time::sleep(POLL_INTERVAL).await } } => {}
                }
            }
        }
    }
}

/// Returns the host name of a region's first zone. The cluster stores each zone of a provider as a host.
fn zone_host_name(region: &VendorRegion) -> String {
    format!("{}-{}a", region.vendor, region.name)
}

/// Returns the node that drives each ready zone.
fn zone_owners(cluster: &Cluster) -> BTreeMap<String, usize> {
    let rows = cluster.novacron(0, &["host", "list", "-o", "json"]).ok();
    let rows: Option<Vec<serde_json::Value>> = rows.and_then(|it| serde_json::from_str(&it).ok());
    let ready = rows.into_iter().flatten().filter(|row| row["status"] == "ready");
    let zone_owners = ready.filter_map(|row| {
        let node = row["node"].as_str()?.strip_prefix('n')?.parse::<usize>().ok()?;
        Some((row["name"].as_str()?.to_owned(), node.checked_sub(1)?))
    });
    zone_owners.collect()
}
