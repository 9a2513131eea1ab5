//! Stops a node gracefully and restarts it, as in an upgrade. A node of the previous version gets the new binary.

use std::process::ExitStatus;

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct Restart {
    victim: Option<usize>,
    /// The exit status of the node's old process.
    exit_status: Option<ExitStatus>,
    /// Whether it was upgraded.
    upgraded: bool,
}

#[async_trait]
impl Fault for Restart {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_for_restart() else { return Ok(Vec::new()) };
        if ctx.cluster.exit_status(victim).is_some() {
            // Leave it for `restart_exited` to report.
            ctx.release(victim);
            return Ok(Vec::new());
        }
        self.victim = Some(victim);
        self.upgraded = ctx.cluster.runs_old_version(victim);
        self.exit_status = ctx.restart(victim).await?;
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let victim = self.victim.take().context("no node was stopped")?;
        ctx.release(victim);
        let code = self.exit_status.and_then(|exit_status| exit_status.code());
        let view = ctx.views().await.swap_remove(victim);
        let name = format!("n{}", victim + 1);
        let row = view.iter().flat_map(|view| &view.nodes).find(|node| node.name == name);
        let protocol = row.map_or(0, |node| node.protocol_max);
        let program = if self.upgraded { "the next" } else { "the same" };
        let evidence =
            format!("it exited with {code:?}; {program} binary supports protocol {protocol}");
        Ok(if code == Some(0) && row.is_some() { Ok(evidence) } else { Err(evidence) })
    }
}
