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
use lab::{HostRecords, INJECTED_PANIC};
use serde_json::Value;

use crate::{
    checker::{Violation, instances, instances::Instance},
    clients::Clients,
    fault::{FaultContext, extra_node},
    history::History,
    workload::{backups, queue},
};

pub(crate) const FINAL_CHECKS: &str = "afterwards";

/// The setting that limits the number of voters.
pub(crate) const VOTERS_SETTING: &str = "voters-max";

/// Returns the voter limit for a cluster of `nodes`: all of them and the extra node, up to the setting's maximum.
pub(crate) fn voters_max(nodes: usize) -> u64 {
    (nodes as u64 + 1).min(Key::VotersMax.definition().max)
}

/// How long the cluster may take to recover.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(90);

/// The violations that the final checks found.
#[derive(Default)]
pub(crate) struct FinalChecks {
    pub violations: Vec<Violation>,
}

impl FinalChecks {
    pub(crate) fn add_violation(&mut self, key: &str, message: String) {
        self.violations.push(Violation { model: FINAL_CHECKS, key: key.to_owned(), message });
    }

    /// Waits until every node has recovered, then checks that they agree: new writes succeed, every watcher receives
    /// them, and every node returns what was written.
    pub(crate) async fn check_recovery(&mut self, ctx: &mut FaultContext, clients: &mut Clients) {
        if let Err(error) = self.try_check_recovery(ctx, clients).await {
            self.add_violation("cluster", format!("{error:#}"));
        }
    }

    async fn try_check_recovery(
        &mut self,
        ctx: &mut FaultContext,
        clients: &mut Clients,
    ) -> Result<()> {
        let Clients { load, registers, lifecycles, watchers, .. } = clients;
        for node in 0..ctx.nodes() {
            ctx.cluster.await_ready(node).await?;
        }
        // The extra node cannot be removed until the leader can reach the nodes that have returned.
        let begun = Instant::now();
        while !extra_node::remove(ctx, &load.long_wait_client).await? {
            ensure!(begun.elapsed() < RECOVERY_TIMEOUT, "the extra node cannot be removed");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
        set_setting(&load.long_wait_client, VOTERS_SETTING, voters_max(ctx.nodes()))
            .await
            .context("cannot change a setting")?;
        self.upgrade(ctx).await?;
        ctx.cluster.await_voters(ctx.nodes()).await?;
        let last = registers.write_one(load).await.context("cannot write to a register")?;
        let watchers = watchers.take().context("the watchers were stopped already")?;
        for lagging in watchers.stop_at(last).await {
            self.add_violation("watch", lagging);
        }
        for node in 0..ctx.nodes() {
            if let Err(register) = registers.read_all(load, node).await {
                self.add_violation(&register, format!("n{} did not respond", node + 1));
            }
        }
        queue::record_final_states(load).await.context("operations cannot be listed")?;
        if let Err(unstable) = lifecycles.record_final_states(load).await {
            self.add_violation("life", unstable);
            self.report_undriven_hosts(ctx).await;
        }
        await_agreement(ctx).await
    }

    /// Reports hosts that their node has refused to take over: operations on them never end.
    async fn report_undriven_hosts(&mut self, ctx: &FaultContext) {
        let views = ctx.views().await;
        let Some(newest) = views.into_iter().flatten().max_by_key(|view| view.revision) else {
            return;
        };
        for (host, reason) in newest.nodes.into_iter().flat_map(|node| node.hosts_not_taken_up) {
            self.add_violation(&host, format!("its node does not drive it: {reason}"));
        }
    }

    /// Upgrades the nodes that still run the previous version, and waits until the protocol is raised.
    async fn upgrade(&mut self, ctx: &mut FaultContext) -> Result<()> {
        for node in 0..ctx.nodes() {
            if ctx.cluster.runs_old_version(node) {
                ctx.restart(node).await?;
                ctx.cluster.await_ready(node).await?;
            }
        }
        let begun = Instant::now();
        loop {
            let views = ctx.views().await;
            let versions: Vec<_> =
                views.iter().map(|view| view.as_ref().map(|view| view.protocol_version)).collect();
            if versions.iter().all(|version| *version == Some(PROTOCOL_VERSION)) {
                return Ok(());
            }
            ensure!(begun.elapsed() < RECOVERY_TIMEOUT, "the nodes use protocols {versions:?}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Checks the nodes' logs for unexpected panics.
    pub(crate) fn check_logs(&mut self, ctx: &FaultContext) {
        for node in 0..=ctx.cluster.extra_node().0 {
            let log = ctx.cluster.log(node);
            // Panics of sled's threads are harmless: sled only holds a copy of the state, which is rebuilt.
            let panicked = |(line, next): &(&str, &str)| {
                let thread =
                    line.strip_prefix("thread '").filter(|rest| rest.contains("panicked at"));
                thread.is_some_and(|thread| !thread.starts_with("state-copy'"))
                    && *next != INJECTED_PANIC
            };
            if let Some((line, next)) = log.lines().zip(log.lines().skip(1)).find(panicked) {
                self.add_violation(&format!("n{}", node + 1), format!("{line} {next}"));
            }
        }
    }

    /// Restores the last backup on a single node, as if all others were lost, and reads the registers.
    pub(crate) async fn restore_backup(&mut self, ctx: &mut FaultContext, clients: &Clients) {
        let restored = async {
            let backup = clients.backups.last().context("there is no backup")?;
            let client = ctx.cluster.restore_backup(0, &backup).await?;
            backups::record_restored(&clients.load, &clients.registers, &backup, &client).await;
            anyhow::Ok(())
        };
        if let Err(error) = restored.await {
            self.add_violation("backup", format!("{error:#}"));
        }
    }
}

/// Adds the hosts' execution records to the history.
///
/// # Errors
/// If they cannot be read.
pub(crate) fn record_instances(
    hosts: &HostRecords,
    history: &std::sync::Arc<History>,
) -> Result<()> {
    let mut process = history.process(instances::MODEL);
    for (vm, instance) in hosts.read()?.into_iter().map(Instance::from_record) {
        process.invoke("record", &vm, Value::Null).ok(serde_json::to_value(instance)?);
    }
    Ok(())
}

pub(crate) async fn set_setting(client: &Client, setting: &str, value: u64) -> Result<()> {
    let (setting, value) = (setting.to_owned(), Some(value));
    let request = v1::SetSettingRequest { mutation: client.new_mutation().await?, setting, value };
    let call = client.call(request, async |channel, request| {
        SettingsClient::new(channel).set_setting(request).await
    });
    Ok(call.await.map(drop)?)
}

/// Waits until all nodes have been compared, directly or through others. Two nodes that are seen at the same revision
/// must have the same history hash.
async fn await_agreement(ctx: &FaultContext) -> Result<()> {
    let begun = Instant::now();
    let mut seen: BTreeMap<u64, BTreeMap<String, BTreeSet<usize>>> = BTreeMap::new();
    // Groups of nodes that are known to agree.
    let mut groups: Vec<BTreeSet<usize>> = (0..ctx.nodes()).map(|node| [node].into()).collect();
    while groups.len() > 1 {
        for (node, view) in ctx.views().await.into_iter().enumerate() {
            let Some(view) = view else { continue };
            let chains = seen.entry(view.revision).or_default();
            let nodes = chains.entry(view.chain).or_default();
            nodes.insert(node);
            let (mut one, others) =
                groups.into_iter().partition::<Vec<_>, _>(|group| !group.is_disjoint(nodes));
            groups = others;
            groups.push(one.drain(..).flatten().collect());
            ensure!(
                chains.len() == 1,
                "nodes have different histories at revision {}: {chains:?}",
                view.revision
            );
        }
        ensure!(
            begun.elapsed() < RECOVERY_TIMEOUT,
            "only these groups of nodes were compared: {groups:?}"
        );
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok(())
}
