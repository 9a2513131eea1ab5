//! Corrupts the log of a stopped node. The node must detect irreparable corruption and refuse to serve. It must recover
//! from a torn write at the end, which any crash can leave.

use anyhow::{Context, Result};
use async_trait::async_trait;
use lab::Flipped;

use super::{Fault, Proof, Site};

/// The exit code of a node with corrupt data.
const DAMAGED: i32 = 3;

/// Flips one bit of synced data.
#[derive(Default)]
pub(super) struct FlippedBit {
    victim: Option<(usize, Flipped)>,
}

#[async_trait]
impl Fault for FlippedBit {
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>> {
        let Some(victim) = site.take() else { return Ok(Vec::new()) };
        site.cluster.kill(victim)?;
        let flipped = site.cluster.flip_bit(victim)?;
        site.cluster.run(victim)?;
        let Some(flipped) = flipped else {
            site.give_back(victim);
            return Ok(Vec::new());
        };
        self.victim = Some((victim, flipped));
        Ok(vec![victim])
    }

    async fn mend(&mut self, site: &mut Site) -> Result<Proof> {
        let (victim, flipped) = self.victim.take().context("no bit is flipped")?;
        let refused = site.has_stopped(victim).await;
        if !refused && site.views().await[victim].is_some() {
            site.complain(victim, "it serves with a corrupt log".to_owned());
        }
        let ended = site.cluster.kill(victim)?;
        flipped.mend()?;
        site.cluster.run(victim)?;
        site.give_back(victim);
        let code = ended.and_then(|ended| ended.code());
        let told = format!("its node exited with {code:?}");
        Ok(if refused && code == Some(DAMAGED) { Ok(told) } else { Err(told) })
    }
}

/// Leaves a partial write at the end of the log.
#[derive(Default)]
pub(super) struct TornTail {
    victim: Option<(usize, usize)>,
}

#[async_trait]
impl Fault for TornTail {
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>> {
        let Some(victim) = site.take() else { return Ok(Vec::new()) };
        site.cluster.kill(victim)?;
        self.victim = Some((victim, site.cluster.tear_tail(victim)?));
        Ok(vec![victim])
    }

    async fn mend(&mut self, site: &mut Site) -> Result<Proof> {
        let (victim, bytes) = self.victim.take().context("no write was torn")?;
        site.cluster.run(victim)?;
        let refused = site.has_stopped(victim).await;
        if refused {
            site.complain(victim, "it does not start after a torn write".to_owned());
            site.cluster.kill(victim)?;
            site.cluster.run(victim)?;
        }
        site.give_back(victim);
        let told = format!("{bytes} bytes of a torn write, its node exited: {refused}");
        Ok(if refused { Err(told) } else { Ok(told) })
    }
}
