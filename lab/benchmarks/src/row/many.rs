//! Row 6: starting many VMs at once. Measures the time until all are durably placed, and until all are running. Their
//! idle cost afterwards goes into rows 8 and 13.

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use client::{
    Client,
    v1::{self, hosts_client::HostsClient},
};

use crate::{
    novacron::NovaCron,
    results::{Results, Target},
    row::{
        idle,
        lists::{TIMEOUT, WRITERS, create_vms, list},
    },
    test_bed::RunConfig,
};

/// Simulated hosts per node.
const HOSTS_PER_NODE: usize = 34;
/// Nomad's published placement rate for a million containers on 5,000 real hosts.
const NOMAD_PER_S: f64 = 3_750.0;

/// Measures the row, on a cluster of its own.
pub(crate) async fn measure(
    config: &RunConfig,
    programs: PathBuf,
    results: &mut Results,
) -> Result<()> {
    let ours = NovaCron::start_with_hosts(programs, HOSTS_PER_NODE).await?;
    let client = ours.clients(1).await?.remove(0);
    let hosts = hosts(&client).await?;
    let case = format!("{} VMs on {} hosts", config.vms, hosts.len());
    // Cordon all hosts until all VMs exist, then uncordon them one by one. Placed VMs are prepared and started while
    // placement continues.
    for host in &hosts {
        set_schedulable(&client, host, false).await?;
    }
    create_vms(&ours.clients(WRITERS).await?, 0..config.vms, false).await?;
    let begun = Instant::now();
    for host in &hosts {
        set_schedulable(&client, host, true).await?;
    }
    await_no_match(&client, "phase=pending").await?;
    let placements_per_s = config.vms as f64 / begun.elapsed().as_secs_f64();
    await_no_match(&client, "phase!=running").await?;
    let all_running_s = begun.elapsed().as_secs_f64();
    results.add(
        6,
        &case,
        "durable placements per s",
        vec![placements_per_s],
        Target::AtLeast(NOMAD_PER_S),
    );
    results.add(6, &case, "s from a free host until all run", vec![all_running_s], Target::None);
    idle::measure_running(&ours, config, results).await
}

async fn hosts(client: &Client) -> Result<Vec<String>> {
    let page = Some(v1::Page { page_size: 1_000, ..Default::default() });
    let request = v1::ListHostsRequest { page, ..Default::default() };
    let call = async |channel, request| HostsClient::new(channel).list_hosts(request).await;
    let response = client.call(request, call).await?;
    Ok(response.hosts.into_iter().map(|host| host.name).collect())
}

/// Uncordons or cordons a host.
async fn set_schedulable(client: &Client, host: &str, schedulable: bool) -> Result<()> {
    let request =
        v1::ScheduleHostRequest { mutation: client.new_mutation().await?, host: host.to_owned() };
    let call = async |channel, request| {
        let mut hosts = HostsClient::new(channel);
        if schedulable {
            hosts.uncordon_host(request).await
        } else {
            hosts.cordon_host(request).await
        }
    };
    client.call(request, call).await?;
    Ok(())
}

/// Waits until no VM matches the filter.
async fn await_no_match(client: &Client, filter: &str) -> Result<()> {
    let begun = Instant::now();
    loop {
        let page = v1::Page { page_size: 1, filter: filter.to_owned(), ..Default::default() };
        if list(client, page).await?.vms.is_empty() {
            return Ok(());
        }
        ensure!(begun.elapsed() < TIMEOUT, "there are VMs with {filter} after {TIMEOUT:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
