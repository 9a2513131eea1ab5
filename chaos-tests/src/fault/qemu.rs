//! Kills the QEMU processes of a node's hypervisor.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct QemusKilled {
    victim: Option<usize>,
    killed: usize,
}

#[async_trait]
impl Fault for QemusKilled {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.killed = ctx.cluster.kill_guests(victim)?;
        if self.killed == 0 {
            // This host has no guests. The nemesis tries again later.
            ctx.release(victim);
            return Ok(Vec::new());
        }
        self.victim = Some(victim);
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        ctx.release(self.victim.take().context("no QEMU was killed")?);
        Ok(Ok(format!("{} QEMUs were killed", self.killed)))
    }
}
