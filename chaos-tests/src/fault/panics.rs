//! Makes a node's actors panic in the middle of their work. Their supervisors restart them.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct Panics {
    victim: Option<usize>,
    panics_before: usize,
}

#[async_trait]
impl Fault for Panics {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.victim = Some(victim);
        self.panics_before = ctx.cluster.injected_panics(victim);
        ctx.cluster.inject_panics(victim)?;
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let victim = self.victim.take().context("no panic was injected")?;
        let count = ctx.cluster.injected_panics(victim).saturating_sub(self.panics_before);
        ctx.release(victim);
        let evidence = format!("{count} actors panicked");
        Ok(if count > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
