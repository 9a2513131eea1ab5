//! Fills a node's disk. The node continues in the space it has, or stops and recovers once space is free.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct FullDisk {
    victim: Option<usize>,
    write_failed: bool,
}

#[async_trait]
impl Fault for FullDisk {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.victim = Some(victim);
        self.write_failed = ctx.cluster.fill_disk(victim, 100)?;
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let victim = self.victim.take().context("no disk is full")?;
        let stopped = ctx.cluster.exit_status(victim).is_some();
        ctx.cluster.free_disk(victim)?;
        // It may be about to stop, so restart it in any case.
        ctx.cluster.kill(victim)?;
        ctx.cluster.start_node(victim)?;
        ctx.release(victim);
        let evidence =
            format!("a write failed: {}, its node stopped: {stopped}", self.write_failed);
        Ok(if self.write_failed { Ok(evidence) } else { Err(evidence) })
    }
}
