//! Makes a node's fsync calls fail. The node exits, since it cannot acknowledge anything.

use anyhow::{Context, Result};
use async_trait::async_trait;
use lab::{SyncFault, SyncFaultInjector};

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct FailingDisk {
    victim: Option<(usize, SyncFaultInjector)>,
}

#[async_trait]
impl Fault for FailingDisk {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.victim = Some((victim, ctx.cluster.inject_sync_fault(victim, SyncFault::Fail)?));
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let (victim, syncs) = self.victim.take().context("no disk fails")?;
        let failed = syncs.end()?;
        let stopped = failed > 0 && ctx.await_exit(victim).await;
        // It may be slow to stop, and must be restarted in any case.
        ctx.cluster.kill(victim)?;
        ctx.cluster.start_node(victim)?;
        ctx.release(victim);
        let evidence = format!("{failed} syncs failed, its node stopped: {stopped}");
        Ok(if failed > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
