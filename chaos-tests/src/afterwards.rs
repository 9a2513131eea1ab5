//! The final checks, after all faults are healed.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use client::{
    Client,
    v1::{self, settings_client::SettingsClient},
};
use domain::{cluster::PROTOCOL_VERSION, setting::Key};
use lab::{HostRecords, PLANTED};
use serde_json::Value;

use crate::{
    checker::{Violation, instances, instances::Instance},
    fault::{Site, extra_node},
    history::History,
    users::Users,
    workload::{backups, queue},
};

pub(crate) const AFTERWARDS: &str = "afterwards";

/// The setting that limits the number of voters.
pub(crate) const VOTERS: &str = "voters-max";

/// Returns the voter limit for a cluster of `nodes`: all of them and the extra node, up to the setting's maximum.
pub(crate) fn votes_max(nodes: usize) -> u64 {
    (nodes as u64 + 1).min(Key::VotersMax.definition().max)
}

/// How long the cluster may take to recover.
const HEALING: Duration = Duration::from_secs(90);

/// The violations that the final checks found.
#[derive(Default)]
pub(crate) struct Afterwards {
    pub violations: Vec<Violation>,
}

impl Afterwards {
    pub(crate) fn complain(&mut self, key: &str, what: String) {
        self.violations.push(Violation { model: AFTERWARDS, key: key.to_owned(), what });
    }

    /// Waits until every node has recovered, then checks that they agree: new writes succeed, every watcher receives
    /// them, and every node returns what was written.
    pub(crate) async fn heal(&mut self, site: &mut Site, users: &mut Users) {
        if let Err(error) = self.try_heal(site, users).await {
            self.complain("cluster", format!("{error:#}"));
        }
    }

    async fn try_heal(&mut self, site: &mut Site, users: &mut Users) -> Result<()> {
        let Users { load, registers, lives, watchers, .. } = users;
        for node in 0..site.nodes() {
            site.cluster.await_ready(node).await?;
        }
        // The extra node cannot be removed until the leader can reach the nodes that have returned.
        let begun = Instant::now();
        while !extra_node::leave(site, &load.patient).await? {
            ensure!(begun.elapsed() < HEALING, "the extra node cannot be removed");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        set_setting(&load.patient, VOTERS, votes_max(site.nodes()))
            .await
            .context("cannot change a setting")?;
        self.upgrade(site).await?;
        site.cluster.await_voters(site.nodes()).await?;
        let last = registers.write_one(load).await.context("cannot write to a register")?;
        let watchers = watchers.take().context("the watchers were stopped already")?;
        for behind in watchers.end(last).await {
            self.complain("watch", behind);
        }
        for node in 0..site.nodes() {
            if let Err(silent) = registers.read_all(load, node).await {
                self.complain(&silent, format!("n{} did not respond", node + 1));
            }
        }
        queue::read_outcomes(load).await.context("operations cannot be listed")?;
        if let Err(restless) = lives.read_outcomes(load).await {
            self.complain("life", restless);
            self.tell_refused_hosts(site).await;
        }
        agree(site).await
    }

    /// Reports hosts that their node does not drive: operations on them never end.
    async fn tell_refused_hosts(&mut self, site: &Site) {
        let views = site.views().await;
        let Some(newest) = views.into_iter().flatten().max_by_key(|view| view.revision) else {
            return;
        };
        for (host, why) in newest.nodes.into_iter().flat_map(|node| node.hosts_not_taken_up) {
            self.complain(&host, format!("its node does not drive it: {why}"));
        }
    }

    /// Upgrades the nodes that still run the previous version, and waits until the protocol is raised.
    async fn upgrade(&mut self, site: &mut Site) -> Result<()> {
        for node in 0..site.nodes() {
            if site.cluster.is_previous(node) {
                site.restart(node).await?;
                site.cluster.await_ready(node).await?;
            }
        }
        let begun = Instant::now();
        loop {
            let views = site.views().await;
            let versions: Vec<_> =
                views.iter().map(|view| view.as_ref().map(|view| view.protocol_version)).collect();
            if versions.iter().all(|version| *version == Some(PROTOCOL_VERSION)) {
                return Ok(());
            }
            ensure!(begun.elapsed() < HEALING, "the nodes use protocols {versions:?}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Checks the nodes' logs for unexpected panics.
    pub(crate) fn read_logs(&mut self, site: &Site) {
        for node in 0..=site.cluster.extra_node().0 {
            let log = site.cluster.log(node);
            // sled's threads tolerate panics: the copy of the state is rebuilt.
            let panicked = |(line, next): &(&str, &str)| {
                let thread =
                    line.strip_prefix("thread '").filter(|rest| rest.contains("panicked at"));
                thread.is_some_and(|thread| !thread.starts_with("state-copy'")) && *next != PLANTED
            };
            if let Some((line, next)) = log.lines().zip(log.lines().skip(1)).find(panicked) {
                self.complain(&format!("n{}", node + 1), format!("{line} {next}"));
            }
        }
    }

    /// Restores the last backup on a single node, as if all others were lost, and reads the registers.
    pub(crate) async fn begin_again(&mut self, site: &mut Site, users: &Users) {
        let begun = async {
            let backup = users.backups.last().context("there is no backup")?;
            let client = site.cluster.begin_again(0, &backup).await?;
            backups::read_outcomes(&users.load, &users.registers, &backup, &client).await;
            anyhow::Ok(())
        };
        if let Err(error) = begun.await {
            self.complain("backup", format!("{error:#}"));
        }
    }
}

/// Adds the hosts' execution records to the history.
///
/// # Errors
/// If they cannot be read.
pub(crate) fn note_instances(hosts: &HostRecords, history: &std::sync::Arc<History>) -> Result<()> {
    let mut process = history.process(instances::MODEL);
    for (vm, instance) in hosts.read()?.into_iter().map(Instance::of) {
        process.invoke("record", &vm, Value::Null).ok(serde_json::to_value(instance)?);
    }
    Ok(())
}

pub(crate) async fn set_setting(client: &Client, setting: &str, value: u64) -> Result<()> {
    let (setting, value) = (setting.to_owned(), Some(value));
    let request = v1::SetSettingRequest { mutation: client.mutation().await?, setting, value };
    let call = client.call(request, async |channel, request| {
        SettingsClient::new(channel).set_setting(request).await
    });
    Ok(call.await.map(drop)?)
}

/// Waits until all nodes have been compared, directly or through others. Two nodes that are seen at the same revision
/// must have the same history hash.
async fn agree(site: &Site) -> Result<()> {
    let begun = Instant::now();
    let mut seen: BTreeMap<u64, BTreeMap<String, BTreeSet<usize>>> = BTreeMap::new();
    // Groups of nodes that are known to agree.
    let mut met: Vec<BTreeSet<usize>> = (0..site.nodes()).map(|node| [node].into()).collect();
    while met.len() > 1 {
        for (node, view) in site.views().await.into_iter().enumerate() {
            let Some(view) = view else { continue };
            let chains = seen.entry(view.revision).or_default();
            let nodes = chains.entry(view.chain).or_default();
            nodes.insert(node);
            let (mut one, others) =
                met.into_iter().partition::<Vec<_>, _>(|met| !met.is_disjoint(nodes));
            met = others;
            met.push(one.drain(..).flatten().collect());
            ensure!(
                chains.len() == 1,
                "nodes have different histories at revision {}: {chains:?}",
                view.revision
            );
        }
        ensure!(begun.elapsed() < HEALING, "only these groups of nodes were compared: {met:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok(())
}
