//! Limits a node's CPU or memory, or freezes it.

use std::{os::unix::process::ExitStatusExt, time::Duration};

use anyhow::{Context, Result};
use async_trait::async_trait;
use lab::{Limit, LimitedProcess};

use super::{Evidence, Fault, FaultContext, kill::SIGKILL};

pub(super) struct Limits {
    limit: Limit,
    victim: Option<(usize, LimitedProcess)>,
}

impl Limits {
    pub(super) fn new(limit: Limit) -> Limits {
        Limits { limit, victim: None }
    }
}

#[async_trait]
impl Fault for Limits {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.victim = Some((victim, ctx.cluster.limit(victim, self.limit)?));
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let (victim, limited) = self.victim.take().context("no node is limited")?;
        let count = limited.end()?;
        // A node that exceeded its memory limit was killed, and takes a moment to exit.
        let may_be_killed = matches!(self.limit, Limit::Memory(_)) && count > 0;
        let mut ended = ctx.cluster.exit_status(victim);
        for _ in 0..if may_be_killed { 20 } else { 0 } {
            if ended.is_none() {
                tokio::time::sleep(Duration::from_millis(50)).await;
                ended = ctx.cluster.exit_status(victim);
            }
        }
        if let Some(status) = ended {
            if !may_be_killed || status.signal() != Some(SIGKILL) {
                ctx.add_violation(victim, format!("it exited under {:?}: {status}", self.limit));
            }
            ctx.cluster.kill(victim)?;
            ctx.cluster.start_node(victim)?;
        }
        ctx.release(victim);
        let ended = ended.map(|status| format!(", its node: {status}")).unwrap_or_default();
        let evidence = format!("{:?}, reached {count} times{ended}", self.limit);
        Ok(if count > 0 { Ok(evidence) } else { Err(evidence) })
    }
}
