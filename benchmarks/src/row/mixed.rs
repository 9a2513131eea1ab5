//! Row 4: reads and changes at a fixed rate, for minutes. Each is asked when it is time to, whether or not those before
//! it have been answered: an answer that is late makes those after it late.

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

/// What is asked each second.
pub(crate) const PER_S: u32 = 10_000;
/// Of a hundred, so many are reads.
const READS_PERCENT: u8 = 90;
/// Who ask, in turn.
const ASKERS: usize = 256;

/// Measures the row, on the VMs that were made for the lists.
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

/// The clients of this row, in a cluster with so many VMs.
pub(crate) async fn askers(ours: &Ours, vms: usize) -> Result<Askers> {
    let clients = ours.many_clients(ASKERS).await?.into_iter();
    Ok(clients.map(|client| Box::new(Mixed::new(client, vms, READS_PERCENT)) as _).collect())
}

/// Reads a VM of those that were made for the lists, or changes its label.
pub(crate) struct Mixed {
    client: Client,
    maker: Maker,
    vms: usize,
    reads_percent: u8,
}

impl Mixed {
    /// Of so many VMs, and so many reads of a hundred.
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
