//! Delays and reorders the packets from other nodes to one node.

use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Fault, Proof, Site};

/// The range of the maximum delay, ms. It can exceed the time of an election.
const MOST_MS: std::ops::RangeInclusive<u64> = 50..=800;

#[derive(Default)]
pub(super) struct Late {
    late: Option<lab::PacketDelay>,
}

#[async_trait]
impl Fault for Late {
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>> {
        let Some(victim) = site.pick() else { return Ok(Vec::new()) };
        let most = Duration::from_millis(site.random.u64(MOST_MS));
        self.late = Some(site.cluster.make_late(victim, most)?);
        Ok(vec![victim])
    }

    async fn mend(&mut self, _: &mut Site) -> Result<Proof> {
        let late = self.late.take().context("no packets are delayed")?.end()?;
        let told = format!("{} packets delayed, {} reordered", late.packets, late.overtaken);
        Ok(if late.overtaken > 0 { Ok(told) } else { Err(told) })
    }
}
