//! Row 4: reads and writes at a fixed rate, for minutes. Latency counts from each request's scheduled time, so a slow
//! response also counts against the requests that it delays.

use anyhow::Result;
use async_trait::async_trait;
use client::{
    Client,
    v1::{self, vms_client::VmsClient},
};

use crate::{
    book::{Aim, Book},
    field::Field,
    load::{Asker, Askers, pace},
    ours::Ours,
    row::writes::{Maker, update},
};

/// Requests per second.
pub(crate) const PER_S: u32 = 10_000;
const READS_PERCENT: u8 = 90;
/// Number of clients.
const ASKERS: usize = 256;

/// Measures the row, using the VMs that were created for row 5.
pub(crate) async fn measure(field: &Field, book: &mut Book) -> Result<()> {
    let extent = &field.extent;
    field.etcd.pause()?;
    let vms = extent.vms;
    let seen = pace(askers(&field.ours, vms).await?, PER_S, extent.mixed).await?;
    field.etcd.resume(field.extent.settle).await?;
    let case = format!("{PER_S} a second, {READS_PERCENT} % reads, of {vms} VMs");
    let held = Aim::AtLeast(f64::from(PER_S) * 0.99);
    book.alone(4, &case, "per s", vec![seen.per_s], held);
    book.alone(4, &case, "ms, p50", vec![seen.p50_ms], Aim::Told);
    book.alone(4, &case, "ms, p95", vec![seen.p95_ms], Aim::AtMost(20.0));
    book.alone(4, &case, "ms, p99", vec![seen.p99_ms], Aim::AtMost(100.0));
    Ok(())
}

/// Returns this row's clients, for a cluster with `vms` VMs.
pub(crate) async fn askers(ours: &Ours, vms: usize) -> Result<Askers> {
    let clients = ours.many_clients(ASKERS).await?.into_iter();
    Ok(clients.map(|client| Box::new(Mixed::new(client, vms, READS_PERCENT)) as _).collect())
}

/// Reads a random one of row 5's VMs, or changes its label.
pub(crate) struct Mixed {
    client: Client,
    maker: Maker,
    vms: usize,
    reads_percent: u8,
}

impl Mixed {
    pub(crate) fn new(client: Client, vms: usize, reads_percent: u8) -> Mixed {
        Mixed { maker: Maker::calls(client.clone()), client, vms, reads_percent }
    }
}

#[async_trait]
impl Asker for Mixed {
    async fn ask(&mut self) -> Result<()> {
        let vm = format!("listed-{}", fastrand::usize(..self.vms));
        if fastrand::u8(..100) >= self.reads_percent {
            return update(&self.maker, &vm, fastrand::u64(..)).await;
        }
        let request = v1::GetVmRequest { vm, ..Default::default() };
        let call = async |channel, request| VmsClient::new(channel).get_vm(request).await;
        self.client.call(request, call).await?;
        Ok(())
    }
}
