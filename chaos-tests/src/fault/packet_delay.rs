//! Delays and reorders the packets from other nodes to one node.

use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

/// The range of the maximum delay, ms. It can exceed the time of an election.
const DELAY_MAX_MS: std::ops::RangeInclusive<u64> = 50..=800;

#[derive(Default)]
pub(super) struct Delay {
    delay: Option<lab::PacketDelay>,
}

#[async_trait]
impl Fault for Delay {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.pick_victim() else { return Ok(Vec::new()) };
        let max = Duration::from_millis(ctx.random.u64(DELAY_MAX_MS));
        self.delay = Some(ctx.cluster.delay_packets(victim, max)?);
        Ok(vec![victim])
    }

    async fn heal(&mut self, _: &mut FaultContext) -> Result<Evidence> {
        let delay = self.delay.take().context("no packets are delayed")?.end()?;
        let evidence = format!("{} packets delayed, {} reordered", delay.packets, delay.reordered);
        Ok(if delay.reordered > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
