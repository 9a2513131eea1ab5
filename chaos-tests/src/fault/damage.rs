//! Corrupts the log of a stopped node. The node must detect irreparable corruption and refuse to serve. It must recover
//! from a torn write at the end, which any crash can leave.

use anyhow::{Context, Result};
use async_trait::async_trait;
use lab::BitFlip;

use super::{Evidence, Fault, FaultContext};

/// The exit code of a node with corrupt data.
const EXIT_CORRUPT_DATA: i32 = 3;

/// Flips one bit of fsynced data in the Raft log.
#[derive(Default)]
pub(super) struct FlippedBit {
    victim: Option<(usize, BitFlip)>,
}

#[async_trait]
impl Fault for FlippedBit {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        ctx.cluster.kill(victim)?;
        let flipped = ctx.cluster.flip_bit(victim)?;
        ctx.cluster.start_node(victim)?;
        let Some(flipped) = flipped else {
            ctx.release(victim);
            return Ok(Vec::new());
        };
        self.victim = Some((victim, flipped));
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let (victim, flipped) = self.victim.take().context("no bit is flipped")?;
        let exited = ctx.await_exit(victim).await;
        if !exited && ctx.views().await[victim].is_some() {
            ctx.add_violation(victim, "it serves with a corrupt log".to_owned());
        }
        let ended = ctx.cluster.kill(victim)?;
        flipped.repair()?;
        ctx.cluster.start_node(victim)?;
        ctx.release(victim);
        let code = ended.and_then(|ended| ended.code());
        let evidence = format!("its node exited with {code:?}");
        Ok(if exited && code == Some(EXIT_CORRUPT_DATA) { Ok(evidence) } else { Err(evidence) })
    }
}

/// Leaves a partial write at the end of the log.
#[derive(Default)]
pub(super) struct TornTail {
    victim: Option<(usize, usize)>,
}

#[async_trait]
impl Fault for TornTail {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        ctx.cluster.kill(victim)?;
        self.victim = Some((victim, ctx.cluster.tear_tail(victim)?));
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let (victim, bytes) = self.victim.take().context("no write was torn")?;
        ctx.cluster.start_node(victim)?;
        let exited = ctx.await_exit(victim).await;
        if exited {
            ctx.add_violation(victim, "it does not start after a torn write".to_owned());
            ctx.cluster.kill(victim)?;
            ctx.cluster.start_node(victim)?;
        }
        ctx.release(victim);
        let evidence = format!("{bytes} bytes of a torn write, its node exited: {exited}");
        Ok(if exited { Err(evidence) } else { Ok(evidence) })
    }
}
