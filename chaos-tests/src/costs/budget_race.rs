//! The race for the rest of a budget. In each round the budget covers exactly one more VM, 64 clients each create one,
//! and the leader is killed. The cloud must get exactly one more machine.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use client::v1;
use cloud::{Change, Simulated};
use futures_util::future::try_join_all;
use lab::{Cluster, ClusterOptions, Hosts, SimulatedCloud};

use super::{
    NODES, OVER_BUDGET, Plan, add_provider,
    api::{self, Api, SMALL_TYPE, call},
    leader, restart, wait_for,
};

const CLIENTS: usize = 64;
const PROJECT: &str = "default";
const PROVIDER: &str = "alpha";
const REGION: &str = "eu-central-1";
/// The budget is lowered in one of this many rounds.
const LOWERING_INTERVAL: u16 = 4;
/// The delay of the clients in such a round, so that the lowering may come before or after the first placement.
const CLIENT_DELAY: Duration = Duration::from_millis(16);
/// The price of [`SMALL_TYPE`], and that of its disk and address: millionths of a dollar an hour.
const PRICES: (u64, u64) = (12_000, 3_000);
/// The part of a budget that a VM without an end takes: 31 days.
const MICROS_PER_VM: u64 = (PRICES.0 + PRICES.1) * 744;

struct Race {
    cluster: Cluster,
    cloud: SimulatedCloud,
    /// One for each competing client. The first also makes all other calls.
    clients: Vec<Api>,
    random: fastrand::Rng,
}

/// Runs the rounds, and stops at the first one with a violation. Returns the violations.
pub(super) async fn run(plan: &Plan<'_>, rounds: u16) -> Result<Vec<String>> {
    let region = Simulated::new("lab", REGION);
    region.start_log(|| 0);
    let cloud = SimulatedCloud::serve([(REGION.to_owned(), region)].into()).await?;
    let options = ClusterOptions::new(NODES, Hosts::Simulated, plan.programs.clone());
    let cluster = plan.start_cluster(options).await?;
    add_provider(&cluster, &cloud, (PROVIDER, &[REGION]), &plan.out)?;
    let client = |number: usize| {
        let mut endpoints = cluster.access.endpoints.clone();
        endpoints.rotate_left(number % NODES);
        cluster.client_with(endpoints, Duration::from_secs(60)).map(Api)
    };
    let clients = (0..CLIENTS).map(client).collect::<Result<_>>()?;
    let mut race = Race { cluster, cloud, clients, random: fastrand::Rng::with_seed(plan.seed) };
    let result = race.run(plan, rounds).await;
    plan.finish(&race.cluster, result)
}

/// Sets a budget that covers `vms` VMs and half of another. Returns the change's revision.
async fn set_budget(api: &Api, vms: usize) -> Result<u64> {
    let change = v1::UpdateProjectRequest {
        project: PROJECT.to_owned(),
        offers: Some(api::offers(&[PROVIDER])),
        budget: api::budget(u64::try_from(vms)? * MICROS_PER_VM + MICROS_PER_VM / 2),
        ..Default::default()
    };
    api.update_project(change).await
}

impl Race {
    async fn run(&mut self, plan: &Plan<'_>, rounds: u16) -> Result<Vec<String>> {
        self.clients[0].await_price(PROVIDER, REGION, PRICES.0).await?;
        for round in 1..=rounds {
            let before = self.rented().len();
            let begun = set_budget(&self.clients[0], before + 1).await?;
            let lower_to = round.is_multiple_of(LOWERING_INTERVAL).then_some(before);
            let (kill_delay, lowered) = self.compete(round, lower_to).await?;
            self.delete_refused().await.with_context(|| format!("round {round}"))?;
            let new = self.rented().split_off(before);
            let mut line = format!("round {round}: leader killed after {kill_delay:.0?}");
            line += &format!(", machines rented: {}", new.len());
            let is_good = match (new.as_slice(), lowered) {
                ([_], None) => true,
                ([], Some(_)) => {
                    line += ", the budget was lowered first";
                    true
                }
                ([vm], Some(lowered)) => {
                    let placed = self.placement_revision(vm, begun).await?;
                    line += &format!(", placed at revision {placed}, budget lowered at {lowered}");
                    placed < lowered
                }
                _ => false,
            };
            if !is_good {
                return Ok(vec![format!("{line}; their VMs: {new:?}")]);
            }
            (plan.report)(&line);
        }
        Ok(Vec::new())
    }

    /// Returns the VM id of each machine that the cloud has ever created, the oldest first.
    fn rented(&self) -> Vec<String> {
        let log = self.cloud.regions().values().flat_map(Simulated::log);
        let created = log.filter_map(|entry| {
            let Change::Created { request, .. } = entry.change else { return None };
            Some(request.key.vm.to_string())
        });
        created.collect()
    }

    /// Creates a VM from each client, kills and restarts the leader, and lowers the budget if asked to. Returns the
    /// delay of the kill, and the revision of the lowering.
    async fn compete(
        &mut self,
        round: u16,
        lower_to: Option<usize>,
    ) -> Result<(Duration, Option<u64>)> {
        let leader = leader(&self.cluster).await?;
        // Most delays are short, since the first VM is placed within milliseconds.
        let mut delay = |doublings: f64| {
            Duration::from_millis(1).mul_f64((doublings * self.random.f64()).exp2())
        };
        let (kill_delay, lowering_delay) = (delay(10.0), delay(8.0));
        let client_delay = if lower_to.is_some() { CLIENT_DELAY } else { Duration::ZERO };
        let (cluster, clients) = (&mut self.cluster, &self.clients);
        // Connect first, so that the requests arrive together.
        try_join_all(
            clients.iter().map(|api| async move { anyhow::Ok(lab::status(&api.0).await?) }),
        )
        .await?;
        let creating = try_join_all(clients.iter().enumerate().map(|(number, api)| async move {
            tokio::time::sleep(client_delay).await;
            api.create(PROJECT, &format!("r{round}-{number}"), api::rented_spec(PROVIDER)).await
        }));
        let killing = async {
            tokio::time::sleep(kill_delay).await;
            cluster.kill(leader)?;
            super::leader(cluster).await?;
            restart(cluster, &[leader]).await
        };
        let lowering = async {
            let Some(vms) = lower_to else { return Ok(None) };
            tokio::time::sleep(lowering_delay).await;
            set_budget(&clients[0], vms).await.map(Some)
        };
        let (_, (), lowered) = tokio::try_join!(creating, killing, lowering)?;
        Ok((kill_delay, lowered))
    }

    /// Waits until each VM runs or is refused for money, and deletes the latter.
    async fn delete_refused(&self) -> Result<()> {
        let api = &self.clients[0];
        let decided = async || {
            let mut waiting = api.vms().await?;
            waiting.retain(|vm| vm.phase != "running");
            for vm in &waiting {
                let is_refused = api::is_unplaceable(vm) && vm.message.contains(OVER_BUDGET);
                ensure!(is_refused, "{}", api::describe(vm));
            }
            Ok(waiting)
        };
        let refused =
            wait_for(&format!("each VM to get a {SMALL_TYPE} or be refused"), decided).await?;
        try_join_all(refused.iter().map(|vm| api.delete(vm))).await?;
        let deleted = async || {
            let left = api.vms().await?.into_iter().find(|vm| vm.phase != "running");
            ensure!(left.is_none(), "{}", left.as_ref().map(api::describe).unwrap_or_default());
            Ok(())
        };
        wait_for("the deletion of the refused VMs", deleted).await
    }

    /// Returns the revision of the first event after `since_revision` in which the VM has a host.
    async fn placement_revision(&self, vm: &str, since_revision: u64) -> Result<u64> {
        let api = &self.clients[0];
        let row = api.vms().await?.into_iter().find(|row| row.id == vm);
        let name =
            row.with_context(|| format!("a machine was rented for the deleted VM {vm}"))?.name;
        let request =
            v1::ListEventsRequest { since_revision, name, limit: 1_000, ..Default::default() };
        let events = call!(api.0, events_client::EventsClient, list_events, request)?.events;
        let has_host =
            |change: &v1::Change| change.vm.as_ref().is_some_and(|vm| !vm.host.is_empty());
        let placed = events.iter().find(|event| event.changes.iter().any(has_host));
        Ok(placed
            .with_context(|| format!("no event shows VM {vm} on a host: {events:?}"))?
            .revision)
    }
}
