//! Pauses a node's process.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct Pause {
    victim: Option<usize>,
}

#[async_trait]
impl Fault for Pause {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.victim = Some(victim);
        ctx.cluster.pause(victim)?;
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let victim = self.victim.take().context("no node was paused")?;
        let state = ctx.cluster.process_state(victim);
        ctx.cluster.resume(victim)?;
        ctx.release(victim);
        let evidence = format!("its process was in the state {}", state.unwrap_or('?'));
        Ok(if state == Some('T') { Ok(evidence) } else { Err(evidence) })
    }
}
