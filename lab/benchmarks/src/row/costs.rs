//! Row 18: the overhead of budgets and host prices on creating VMs, and the CPU time for listing the costs.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use client::{
    Client,
    v1::{self, costs_client::CostsClient, projects_client::ProjectsClient, vms_client::VmsClient},
};
use futures_util::future::try_join_all;

use crate::{
    load::run_closed_loop,
    novacron::NovaCron,
    results::{Results, Target},
    row::{
        idle::cpu_seconds,
        lists::{TIMEOUT, WRITERS},
        writes::{Writer, spec, workers},
    },
    test_bed::RunConfig,
};

const VMS_PER_PROJECT: usize = 10;
/// The groupings for which the list is measured.
const GROUPINGS: [&str; 3] = ["project", "account", "vm"];
/// Lists in one measurement. The kernel counts CPU time in steps of 10 ms.
const LISTS: u32 = 20;
const DOLLAR: u64 = 1_000_000;

pub(crate) async fn measure(
    config: &RunConfig,
    programs: &Path,
    results: &mut Results,
) -> Result<()> {
    let (mut with, mut without) = (Vec::new(), Vec::new());
    for round in 0..config.rounds * 2 {
        // Alternate which cluster goes first.
        for has_costs in [round % 2 == 0, round % 2 == 1] {
            let per_s = creates_per_s(config, programs, has_costs).await?;
            if has_costs { with.push(per_s) } else { without.push(per_s) }
        }
    }
    let case = format!("create on own hosts, {WRITERS} clients");
    let target = Target::TimesAtLeast(0.9);
    results.add_with_baseline(18, &case, "per s", (with, without), "no budgets or prices", target);
    measure_lists(config, programs, results).await
}

/// Measures on a new cluster, so that the VMs of earlier rounds do not slow it down.
async fn creates_per_s(config: &RunConfig, programs: &Path, has_costs: bool) -> Result<f64> {
    let ours = NovaCron::start(programs.to_owned()).await?;
    let clients = ours.pooled_clients(WRITERS).await?;
    if has_costs {
        price_hosts(&clients[0], ours.nodes).await?;
        set_budget(&clients[0], "default").await?;
    }
    tokio::time::sleep(config.settle_time).await;
    let creators = workers("create", "costs", clients.into_iter().map(Writer::unary)).await?;
    Ok(run_closed_loop(creators, config.duration).await?.per_s)
}

/// Measures the CPU time of the node that responds, including its idle work meanwhile.
async fn measure_lists(config: &RunConfig, programs: &Path, results: &mut Results) -> Result<()> {
    let ours = NovaCron::start(programs.to_owned()).await?;
    let clients = ours.pooled_clients(WRITERS).await?;
    price_hosts(&clients[0], ours.nodes).await?;
    let projects = config.vms / VMS_PER_PROJECT;
    let filling = clients.iter().enumerate().map(|(first, client)| async move {
        for number in (first..projects).step_by(WRITERS) {
            fill_project(client, number).await?;
        }
        anyhow::Ok(())
    });
    try_join_all(filling).await?;
    ours.wait_until_idle(TIMEOUT).await?;
    tokio::time::sleep(config.settle_time).await;
    let leader = ours.cluster.leader().await?.context("there is no leader")?;
    let (client, pid) = (ours.cluster.long_wait_client_of(leader)?, ours.cluster.pid(leader)?);
    for by in GROUPINGS {
        let mut times_ms = Vec::new();
        for _ in 0..config.rounds {
            let (before_s, mut lists) = (cpu_seconds(pid)?, 0);
            while lists < LISTS || cpu_seconds(pid)? <= before_s {
                let rows = list(&client, by).await?.costs.len();
                ensure!(rows >= projects.min(100), "the list by {by} has only {rows} rows");
                lists += 1;
            }
            times_ms.push((cpu_seconds(pid)? - before_s) * 1_000.0 / f64::from(lists));
        }
        let case = format!("cost list by {by}, {} VMs in {projects} projects", config.vms);
        results.add(18, &case, "ms of the node's CPU time", times_ms, Target::AtMost(100.0));
    }
    Ok(())
}

async fn list(client: &Client, by: &str) -> Result<v1::ListCostsResponse> {
    let (project, by) = ("-".to_owned(), by.to_owned());
    let request = v1::ListCostsRequest { project, by, ..Default::default() };
    let call = async |channel, request| CostsClient::new(channel).list_costs(request).await;
    Ok(client.call(request, call).await?)
}

/// Prices the host of each node. It waits until they have registered.
async fn price_hosts(client: &Client, nodes: usize) -> Result<()> {
    let begun = std::time::Instant::now();
    loop {
        let request = v1::SetHostPricesRequest {
            mutation: client.new_mutation().await?,
            hosts: (1..=nodes).map(|number| format!("h{number}")).collect(),
            purchase_micros: Some(500_000 * DOLLAR),
            monthly_micros: Some(500 * DOLLAR),
            ..Default::default()
        };
        let call =
            async |channel, request| CostsClient::new(channel).set_host_prices(request).await;
        match client.call(request, call).await {
            Err(error)
                if error.code() == Some(client::Code::NotFound) && begun.elapsed() < TIMEOUT =>
            {
                tokio::time::sleep(std::time::Duration::from_millis(100)).await;
            }
            result => return Ok(result.map(drop)?),
        }
    }
}

/// Gives a project a budget, and a cost label that all its VMs have.
async fn set_budget(client: &Client, project: &str) -> Result<()> {
    let request = v1::UpdateProjectRequest {
        mutation: client.new_mutation().await?,
        project: project.to_owned(),
        budget: Some(v1::BudgetChange { budget_micros: Some(4_000 * DOLLAR) }),
        cost_label: Some("turn".to_owned()),
        ..Default::default()
    };
    let call = async |channel, request| ProjectsClient::new(channel).update_project(request).await;
    client.call(request, call).await?;
    Ok(())
}

/// Creates a project with a budget, and its VMs with three values of the cost label. The first project is `default`,
/// because it counts towards the cluster's limit of 1,000.
async fn fill_project(client: &Client, number: usize) -> Result<()> {
    let project = if number == 0 { "default".to_owned() } else { format!("project-{number}") };
    if number > 0 {
        let request = v1::CreateProjectRequest {
            mutation: client.new_mutation().await?,
            name: project.clone(),
        };
        let call =
            async |channel, request| ProjectsClient::new(channel).create_project(request).await;
        client.call(request, call).await?;
    }
    set_budget(client, &project).await?;
    for vm in 0..VMS_PER_PROJECT as u64 {
        let request = v1::CreateVmRequest {
            mutation: client.new_mutation().await?,
            project: project.clone(),
            name: format!("vm-{vm}"),
            spec: Some(spec(vm % 3)),
            stopped: true,
            ..Default::default()
        };
        let call = async |channel, request| VmsClient::new(channel).create_vm(request).await;
        client.call(request, call).await?;
    }
    Ok(())
}
