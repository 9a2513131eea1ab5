//! Row 8: write latency while every node builds snapshots continuously, compared with a cluster that builds none.

use std::path::Path;

use anyhow::Result;
use lab::{ClusterOptions, Hosts};

use crate::{
    book::{Aim, Book},
    field::Extent,
    load::{Askers, pace},
    ours::{NODES, Ours},
    row::{
        lists::{MAKERS, PATIENCE, make},
        mixed::Mixed,
    },
};

/// Writes per second.
const PER_S: u32 = 1_000;
/// A snapshot threshold, in entries, so low that the next snapshot is always due.
const ALWAYS: u64 = 100;

/// Multiple of the usual load duration, since the p99 of a short load is noisy.
const LONGER: u32 = 3;

pub(crate) async fn measure(extent: &Extent, programs: &Path, book: &mut Book) -> Result<()> {
    let (always, seldom) =
        (start(extent, programs, Some(ALWAYS)).await?, start(extent, programs, None).await?);
    let (mut ours, mut beside) = (Vec::new(), Vec::new());
    for _ in 0..extent.rounds {
        for (cluster, times) in [(&always, &mut ours), (&seldom, &mut beside)] {
            cluster.resume(extent.settle).await?;
            let clients = cluster.many_clients(MAKERS).await?.into_iter();
            let change = |client| Box::new(Mixed::new(client, extent.vms, 0)) as _;
            let askers: Askers = clients.map(change).collect();
            times.push(pace(askers, PER_S, LONGER * extent.lasting.counted).await?.p99_ms);
            cluster.pause()?;
        }
    }
    let case =
        format!("{PER_S} changes a second, of {} VMs, while snapshots are written", extent.vms);
    book.beside(8, &case, "ms, p99", (ours, beside), "while none is", Aim::TimesAtMost(2.0));
    Ok(())
}

/// Starts a cluster, creates its VMs, and suspends it.
async fn start(extent: &Extent, programs: &Path, snapshot_entries: Option<u64>) -> Result<Ours> {
    let options = Ours::options(NODES, Hosts::Simulated, programs.to_owned());
    let ours = Ours::of(ClusterOptions { snapshot_entries, ..options }).await?;
    make(&ours.many_clients(MAKERS).await?, 0..extent.vms, true).await?;
    ours.settled(PATIENCE).await?;
    ours.pause()?;
    Ok(ours)
}
