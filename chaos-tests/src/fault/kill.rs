//! Kills a node's process. Half of the time it is restarted at once, before its peers notice. Healing kills and
//! restarts it in either case.

use std::os::unix::process::ExitStatusExt;

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

pub(super) const SIGKILL: i32 = 9;

#[derive(Default)]
pub(super) struct Kill {
    victim: Option<usize>,
    /// The signal that ended the process.
    signal: Option<i32>,
}

#[async_trait]
impl Fault for Kill {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.victim = Some(victim);
        let ended = ctx.cluster.kill(victim)?;
        self.signal = ended.and_then(|status| status.signal());
        if ctx.random.bool() {
            ctx.cluster.start_node(victim)?;
        }
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let victim = self.victim.take().context("no node was killed")?;
        // It may have been restarted already.
        if let Some(status) = ctx.cluster.exit_status(victim) {
            ctx.add_violation(victim, format!("it exited by itself after a restart: {status}"));
        }
        ctx.cluster.kill(victim)?;
        ctx.cluster.start_node(victim)?;
        ctx.release(victim);
        let evidence =
            format!("its process was ended by signal {}", self.signal.unwrap_or_default());
        Ok(if self.signal == Some(SIGKILL) { Ok(evidence) } else { Err(evidence) })
    }
}
