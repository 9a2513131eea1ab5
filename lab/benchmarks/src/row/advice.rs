//! Row 20: creating VMs while the leader computes advice, and the time until a requested plan is stored.

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use client::{
    Client,
    v1::{self, advisor_client::AdvisorClient},
};

use crate::{
    load::run_closed_loop,
    novacron::NovaCron,
    results::{Results, Target},
    row::{
        lists::{TIMEOUT, WRITERS, create_vms},
        writes::{Writer, workers},
    },
    test_bed::RunConfig,
};

/// About 100 VMs on each host of three nodes.
const VMS_PER_HOST_OF_A_NODE: usize = 300;
const POLL_INTERVAL: Duration = Duration::from_millis(250);

pub(crate) async fn measure(
    config: &RunConfig,
    programs: PathBuf,
    results: &mut Results,
) -> Result<()> {
    let ours =
        NovaCron::start_with_hosts(programs, config.vms.div_ceil(VMS_PER_HOST_OF_A_NODE)).await?;
    let clients = ours.pooled_clients(WRITERS).await?;
    create_vms(&clients, 0..config.vms, false).await?;
    ours.wait_until_idle(TIMEOUT).await?;
    let mut times_s = Vec::new();
    for _ in 0..config.rounds {
        times_s.push(plan(&clients[0]).await?.as_secs_f64());
    }
    let case = format!("`advice refresh`, {} VMs on own hosts", config.vms);
    results.add(20, &case, "s", times_s, Target::AtMost(5.0));

    let (mut with, mut without) = (Vec::new(), Vec::new());
    for round in 0..config.rounds * 2 {
        // Alternate which goes first, because the cluster grows.
        for plans in [round % 2 == 0, round % 2 == 1] {
            let writers = clients.iter().cloned().map(Writer::unary);
            let creators = workers("create", &format!("plans-{plans}-{round}"), writers).await?;
            let per_s = tokio::select! {
                stats = run_closed_loop(creators, config.duration.divided_by(2)) => stats?.per_s,
                error = keep_planning(&clients[0]), if plans => return Err(error),
            };
            if plans {
                with.push(per_s)
            } else {
                without.push(per_s)
            }
            ours.wait_until_idle(TIMEOUT).await?;
            await_plan(&clients[0]).await?;
        }
    }
    let case = format!("create during plans for {} VMs or more, {WRITERS} clients", config.vms);
    results.add_with_baseline(
        20,
        &case,
        "per s",
        (with, without),
        "no plan",
        Target::TimesAtLeast(0.9),
    );
    Ok(())
}

/// Requests one plan after the other, until a call fails.
async fn keep_planning(client: &Client) -> anyhow::Error {
    loop {
        if let Err(error) = request_plan(client).await {
            return error;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn plan(client: &Client) -> Result<Duration> {
    let begun = Instant::now();
    request_plan(client).await?;
    await_plan(client).await?;
    Ok(begun.elapsed())
}

async fn request_plan(client: &Client) -> Result<()> {
    let request = v1::RefreshAdviceRequest { mutation: client.new_mutation().await? };
    let call = async |channel, request| AdvisorClient::new(channel).refresh_advice(request).await;
    Ok(client.call(request, call).await.map(drop)?)
}

async fn await_plan(client: &Client) -> Result<()> {
    let begun = Instant::now();
    let call = async |channel, request| AdvisorClient::new(channel).list_advice(request).await;
    while client.call(v1::ListAdviceRequest::default(), call).await?.refreshing {
        ensure!(begun.elapsed() < TIMEOUT, "no plan was stored within {TIMEOUT:?}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
