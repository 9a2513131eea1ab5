//! Drops random packets between nodes.

use anyhow::Result;
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

/// The range of the loss rate.
const PERCENT: std::ops::RangeInclusive<u32> = 10..=40;

#[derive(Default)]
pub(super) struct PacketLoss {
    lost: u64,
}

#[async_trait]
impl Fault for PacketLoss {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        self.lost = ctx.cluster.stop_packet_loss()?;
        ctx.cluster.start_packet_loss(ctx.random.u32(PERCENT))?;
        Ok((0..ctx.nodes()).collect())
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let lost = ctx.cluster.stop_packet_loss()? - self.lost;
        let evidence = format!("{lost} packets lost");
        Ok(if lost > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
