//! The renting workload: clients create VMs that fit only in a cloud, and delete most of them, often before their
//! machine runs.

use std::time::{Duration, Instant};

use client::v1;
use lab::{SimulatedCloud, VendorRegion};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{
    Load,
    lifecycles::{VmCall, send},
    think,
};
use crate::history::Process;

pub(crate) const MODEL: &str = "rental";
/// The VMs' image.
pub(crate) const IMAGE: &str = "tiny";

/// The share of VMs that are not deleted.
const KEPT_PERCENT: u8 = 20;
/// The share of VMs on spot machines.
const SPOT_PERCENT: u8 = 40;
/// The time from creating a VM to deleting it.
const LIFETIME_MS: std::ops::Range<u64> = 0..20_000;
/// A VM's price limit, millionths of a currency unit per hour. The largest machine type costs less.
const PRICE_MAX: u64 = 1_000_000;
/// The timeout and interval for retrying a failed request with the same request id.
const RETRY_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Creates VMs round-robin across the regions, each at a random moment within `time`. Clients do not wait for machines,
/// so requests continue while another node takes over a zone.
pub(crate) fn spawn_clients(
    load: &Load,
    vms: usize,
    regions: &[VendorRegion],
    time: Duration,
    seed: u64,
) -> JoinSet<()> {
    let mut all = JoinSet::new();
    for (number, region) in regions.iter().cycle().take(vms).enumerate() {
        let mut random = fastrand::Rng::with_seed(seed ^ ((number as u64) << 32));
        let (load, region, delay) = (load.clone(), region.clone(), time.mul_f64(random.f64()));
        all.spawn(async move {
            tokio::time::sleep(delay).await;
            run_lifecycle(&load, &format!("m{number}"), &region, &mut random).await;
        });
    }
    all
}

async fn run_lifecycle(load: &Load, name: &str, region: &VendorRegion, random: &mut fastrand::Rng) {
    let mut process = load.history.process(MODEL);
    let is_spot = random.u8(..100) < SPOT_PERCENT;
    let create = |mutation| {
        VmCall::Create(Box::new(v1::CreateVmRequest {
            mutation,
            name: name.to_owned(),
            spec: Some(spec(region, is_spot)),
            ..Default::default()
        }))
    };
    if !submit(load, &mut process, "create", name, create).await {
        return;
    }
    think(random, LIFETIME_MS).await;
    if random.u8(..100) >= KEPT_PERCENT {
        delete(load, &mut process, name).await;
    }
}

/// Returns the spec of a VM that fits only in this region. A spot VM is rebuilt when it is preempted.
fn spec(region: &VendorRegion, spot: bool) -> v1::VmSpec {
    let host_labels = [("provider".to_owned(), region.vendor.to_owned())].into();
    v1::VmSpec {
        vcpus: 1,
        memory_mib: 1_024,
        image: IMAGE.to_owned(),
        placement: Some(v1::PlacementRules { host_labels, ..Default::default() }),
        rent: Some(v1::Rent {
            price_max_micros_per_hour: PRICE_MAX,
            region: region.name.clone(),
            spot,
            ..Default::default()
        }),
        failover: if spot { "rebuild" } else { "stay" }.to_owned(),
        ..Default::default()
    }
}

/// Deletes these VMs.
pub(crate) async fn delete_all(load: &Load, names: impl IntoIterator<Item = String>) {
    let mut all = JoinSet::new();
    for name in names {
        let load = load.clone();
        all.spawn(async move {
            let mut process = load.history.process(MODEL);
            delete(&load, &mut process, &name).await;
        });
    }
    while all.join_next().await.is_some() {}
}

async fn delete(load: &Load, process: &mut Process, name: &str) {
    let delete = |mutation| {
        let vm = name.to_owned();
        VmCall::Delete(v1::DeleteVmRequest { mutation, vm, ..Default::default() })
    };
    submit(load, process, "delete", name, delete).await;
}

/// Retries a request until it is accepted or the timeout expires. Returns whether it was accepted.
async fn submit(
    load: &Load,
    process: &mut Process,
    f: &'static str,
    name: &str,
    request: impl FnOnce(Option<v1::Mutation>) -> VmCall,
) -> bool {
    let client = &load.long_wait_client;
    // A request that is never sent is not recorded.
    let Ok(mutation) = client.new_mutation().await else { return false };
    let request = request(mutation);
    let call = process.invoke(f, name, Value::Null);
    let begun = Instant::now();
    let response = loop {
        let response = send(client, request.clone()).await;
        if response.is_ok() || begun.elapsed() > RETRY_TIMEOUT {
            break response;
        }
        tokio::time::sleep(RETRY_DELAY).await;
    };
    call.record_write(&response, |done: &v1::Outcome| json!({ "id": done.object }));
    if let Ok(done) = &response {
        client.record_revision(done.revision);
    }
    response.is_ok()
}

/// Records the VMs for which machines are billed. Call it when the cluster has converged.
pub(crate) fn record_billed(load: &Load, cloud: &SimulatedCloud) {
    let mut process = load.history.process(MODEL);
    process.invoke("billed", "cloud", Value::Null).ok(json!(cloud.billed_vms()));
}

/// Records how many machines were rented for orders that already had one.
pub(crate) fn record_duplicates(load: &Load, cloud: &SimulatedCloud) {
    let mut process = load.history.process(MODEL);
    process.invoke("doubled", "cloud", Value::Null).ok(json!(cloud.duplicates()));
}
