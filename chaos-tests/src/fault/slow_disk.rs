//! Delays every fsync of a node.

use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;
use lab::{SyncFault, SyncFaultInjector};

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct SlowDisk {
    victim: Option<(usize, SyncFaultInjector)>,
}

#[async_trait]
impl Fault for SlowDisk {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        let delay = Duration::from_millis(ctx.random.u64(50..500));
        self.victim =
            Some((victim, ctx.cluster.inject_sync_fault(victim, SyncFault::Delay(delay))?));
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let (victim, syncs) = self.victim.take().context("no disk is slow")?;
        let delayed = syncs.end()?;
        ctx.release(victim);
        let evidence = format!("{delayed} syncs took longer");
        Ok(if delayed > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
