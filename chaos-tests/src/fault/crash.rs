//! Crashes all guests of a node's host.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct GuestCrash {
    victim: Option<usize>,
    crashes_before: usize,
}

#[async_trait]
impl Fault for GuestCrash {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.crashes_before = ctx.cluster.crashed_guests(victim);
        if ctx.cluster.crash_guests(victim).is_err() {
            // Its driver is still starting.
            ctx.release(victim);
            return Ok(Vec::new());
        }
        self.victim = Some(victim);
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let victim = self.victim.take().context("no guests crashed")?;
        let count = ctx.cluster.crashed_guests(victim).saturating_sub(self.crashes_before);
        ctx.release(victim);
        let evidence = format!("{count} guests crashed");
        Ok(if count > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
