//! Row 4: reads and writes at a fixed rate, for minutes. Latency counts from each request's scheduled time, so a slow
//! response also counts against the requests that it delays.

use anyhow::Result;
use async_trait::async_trait;
use client::{
    Client,
    v1::{self, vms_client::VmsClient},
};

use crate::{
    load::{LoadClient, LoadClients, run_fixed_rate},
    novacron::NovaCron,
    results::{Results, Target},
    row::writes::{Writer, update_label},
    test_bed::TestBed,
};

/// Requests per second.
pub(crate) const PER_S: u32 = 10_000;
const READS_PERCENT: u8 = 90;
/// Number of clients.
const CLIENTS: usize = 256;

/// Measures the row, using the VMs that were created for row 5.
pub(crate) async fn measure(bed: &TestBed, results: &mut Results) -> Result<()> {
    let config = &bed.config;
    bed.etcd.pause()?;
    let vms = config.vms;
    let stats =
        run_fixed_rate(workers(&bed.ours, vms).await?, PER_S, config.mixed_duration).await?;
    bed.etcd.resume(bed.config.settle_time).await?;
    let case = format!("{PER_S} a second, {READS_PERCENT} % reads, of {vms} VMs");
    let target = Target::AtLeast(f64::from(PER_S) * 0.99);
    results.add(4, &case, "per s", vec![stats.per_s], target);
    results.add(4, &case, "ms, p50", vec![stats.p50_ms], Target::None);
    results.add(4, &case, "ms, p95", vec![stats.p95_ms], Target::AtMost(20.0));
    results.add(4, &case, "ms, p99", vec![stats.p99_ms], Target::AtMost(100.0));
    results.add(4, &case, "µs of processors for each", vec![stats.cpu_us], Target::None);
    Ok(())
}

/// Returns this row's clients, for a cluster with `vms` VMs.
pub(crate) async fn workers(ours: &NovaCron, vms: usize) -> Result<LoadClients> {
    let clients = ours.pooled_clients(CLIENTS).await?.into_iter();
    Ok(clients.map(|client| Box::new(MixedClient::new(client, vms, READS_PERCENT)) as _).collect())
}

/// Reads a random one of row 5's VMs, or changes its label.
pub(crate) struct MixedClient {
    client: Client,
    writer: Writer,
    vms: usize,
    reads_percent: u8,
}

impl MixedClient {
    pub(crate) fn new(client: Client, vms: usize, reads_percent: u8) -> MixedClient {
        MixedClient { writer: Writer::unary(client.clone()), client, vms, reads_percent }
    }
}

#[async_trait]
impl LoadClient for MixedClient {
    async fn request(&mut self) -> Result<()> {
        let vm = format!("listed-{}", fastrand::usize(..self.vms));
        if fastrand::u8(..100) >= self.reads_percent {
            return update_label(&self.writer, &vm, fastrand::u64(..)).await;
        }
        let request = v1::GetVmRequest { vm, ..Default::default() };
        let call = async |channel, request| VmsClient::new(channel).get_vm(request).await;
        self.client.call(request, call).await?;
        Ok(())
    }
}
