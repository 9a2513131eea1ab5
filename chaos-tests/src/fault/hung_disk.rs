//! Freezes a node's disk, so that writes and syncs block.

use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;
use lab::BlockedWrite;

use super::{Evidence, Fault, FaultContext};

/// The longest that a small write takes on a healthy disk of a busy machine.
const HEALTHY_WRITE_MAX: Duration = Duration::from_millis(500);

#[derive(Default)]
pub(super) struct HungDisk {
    victim: Option<(usize, BlockedWrite)>,
}

#[async_trait]
impl Fault for HungDisk {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.victim = Some((victim, ctx.cluster.freeze_disk(victim)?));
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let (victim, blocked) = self.victim.take().context("no disk hangs")?;
        ctx.cluster.thaw_disk(victim)?;
        ctx.release(victim);
        let waited = blocked.end()?;
        let evidence = format!("a write waited {waited:.1?}");
        Ok(if waited > HEALTHY_WRITE_MAX { Ok(evidence) } else { Err(evidence) })
    }
}
