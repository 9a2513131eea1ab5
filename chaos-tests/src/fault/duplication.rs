//! Duplicates random packets between nodes.

use anyhow::Result;
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

/// The range of the duplication rate.
const PERCENT: std::ops::RangeInclusive<u32> = 10..=60;

#[derive(Default)]
pub(super) struct PacketDuplication {
    count_before: u64,
}

#[async_trait]
impl Fault for PacketDuplication {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        self.count_before = ctx.cluster.stop_duplication()?;
        ctx.cluster.start_duplication(ctx.random.u32(PERCENT))?;
        Ok((0..ctx.nodes()).collect())
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let count_before = ctx.cluster.stop_duplication()? - self.count_before;
        let evidence = format!("{count_before} packets sent twice");
        Ok(if count_before > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
