//! Duplicates random packets between nodes.

use anyhow::Result;
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

/// The range of the duplication rate.
const PERCENT: std::ops::RangeInclusive<u32> = 10..=60;

#[derive(Default)]
pub(super) struct PacketDuplication {
    duplicated: u64,
}

#[async_trait]
impl Fault for PacketDuplication {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        self.duplicated = ctx.cluster.stop_duplication()?;
        ctx.cluster.start_duplication(ctx.random.u32(PERCENT))?;
        Ok((0..ctx.nodes()).collect())
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let duplicated = ctx.cluster.stop_duplication()? - self.duplicated;
        let evidence = format!("{duplicated} packets sent twice");
        Ok(if duplicated > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
