//! Helpers that the tests share.
//!
//! A lab cluster consists of real node processes on this machine, each with one host. Node index 0 is `n1`, with host
//! `h1`. The tiny guest is a small Linux that prints `GUEST-UP` at each boot. `g.*` on the kernel command line
//! configures the test guest (`lab/guest/build`).

use std::{
    path::PathBuf,
    sync::OnceLock,
    time::{Duration, Instant},
};

use client::{Client, v1};
use eventually::eventually;
use novacron_lab::{Cluster, ClusterOptions, Fencing, Guest, Hosts};
use v1::{images_client::ImagesClient, vms_client::VmsClient};

/// Returns the directory of the binaries.
pub fn programs() -> PathBuf {
    assert!(!novacron_lab::needs_isolation(), "begin the test with `can_run` or `isolate_test`");
    novacron_lab::built_programs()
}

pub async fn cluster(hosts: Hosts) -> Cluster {
    cluster_of(3, hosts).await
}

pub async fn cluster_of(nodes: usize, hosts: Hosts) -> Cluster {
    cluster_with(nodes, hosts, Fencing::None).await
}

pub async fn cluster_with(nodes: usize, hosts: Hosts, fencing: Fencing) -> Cluster {
    start(ClusterOptions { nodes, fencing, ..options(hosts) }).await
}

/// Returns the options for three nodes without bugs or fencing.
pub fn options(hosts: Hosts) -> ClusterOptions {
    ClusterOptions::new(3, hosts, programs())
}

pub async fn start(options: ClusterOptions) -> Cluster {
    Cluster::start(options, |step| println!("{step}")).await.unwrap()
}

/// Returns the tiny guest, which is built on first use.
pub fn guest() -> &'static Guest {
    static GUEST: OnceLock<Guest> = OnceLock::new();
    GUEST.get_or_init(|| Guest::build(&programs()).unwrap())
}

pub fn spec(image: &str) -> v1::VmSpec {
    v1::VmSpec { vcpus: 1, memory_mib: 96, image: image.to_owned(), ..Default::default() }
}

/// Creates the image `none`, which has no files and suits simulated hosts.
pub async fn create_simulated_image(client: &Client) {
    let request = v1::CreateImageRequest {
        mutation: client.new_mutation().await.unwrap(),
        name: "none".to_owned(),
        ..Default::default()
    };
    let made = client.call(request, async |channel, request| {
        ImagesClient::new(channel).create_image(request).await
    });
    made.await.unwrap();
}

pub async fn create(
    client: &Client,
    name: &str,
    spec: v1::VmSpec,
) -> Result<v1::Outcome, client::Error> {
    let request = v1::CreateVmRequest {
        mutation: client.new_mutation().await?,
        name: name.to_owned(),
        spec: Some(spec),
        ..Default::default()
    };
    let call = client
        .call(request, async |channel, request| VmsClient::new(channel).create_vm(request).await);
    let outcome = call.await?;
    client.record_revision(outcome.revision);
    Ok(outcome)
}

pub async fn get(client: &Client, name: &str) -> Result<v1::Vm, client::Error> {
    let request = v1::GetVmRequest { vm: name.to_owned(), ..Default::default() };
    client
        .call(request, async |channel, request| VmsClient::new(channel).get_vm(request).await)
        .await
}

pub async fn console_log(client: &Client, name: &str) -> String {
    let request =
        v1::GetConsoleLogRequest { vm: name.to_owned(), bytes_max: 1 << 20, ..Default::default() };
    let log = client.call(request, async |channel, request| {
        VmsClient::new(channel).get_console_log(request).await
    });
    log.await.map(|log| log.text).unwrap_or_default()
}

/// Waits until a VM is in a phase. Returns how long that took.
pub async fn await_phase(client: &Client, name: &str, phase: &str) -> Duration {
    let begun = Instant::now();
    eventually(async || {
        let seen = get(client, name).await.map(|vm| vm.phase);
        if seen.as_ref().is_ok_and(|seen| seen == phase) {
            return Ok(begun.elapsed());
        }
        Err(format!("{name} is {seen:?} and not {phase}"))
    })
    .await
}
