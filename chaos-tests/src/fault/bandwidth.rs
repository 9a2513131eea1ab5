//! Limits the bandwidth of a node's link.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

/// Less than a leader sends under load, kbit/s.
const RATE_KBIT: std::ops::RangeInclusive<u32> = 64..=256;

#[derive(Default)]
pub(super) struct LowBandwidth {
    victim: Option<usize>,
}

#[async_trait]
impl Fault for LowBandwidth {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.pick_victim() else { return Ok(Vec::new()) };
        ctx.cluster.limit_bandwidth(victim, ctx.random.u32(RATE_KBIT))?;
        self.victim = Some(victim);
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let waits = ctx.cluster.lift_bandwidth_limit(self.victim.context("no link is limited")?)?;
        let evidence = format!("packets waited {waits} times");
        Ok(if waits > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
