//! Makes a node's syncs fail. The node stops, since it cannot acknowledge anything.

use anyhow::{Context, Result};
use async_trait::async_trait;
use lab::{SyncFault, TamperedSyncs};

use super::{Fault, Proof, Site};

#[derive(Default)]
pub(super) struct FailingDisk {
    victim: Option<(usize, TamperedSyncs)>,
}

#[async_trait]
impl Fault for FailingDisk {
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>> {
        let Some(victim) = site.take() else { return Ok(Vec::new()) };
        self.victim = Some((victim, site.cluster.tamper_with_syncs(victim, SyncFault::Fail)?));
        Ok(vec![victim])
    }

    async fn mend(&mut self, site: &mut Site) -> Result<Proof> {
        let (victim, syncs) = self.victim.take().context("no disk fails")?;
        let failed = syncs.end()?;
        let stopped = failed > 0 && site.has_stopped(victim).await;
        // It may be slow to stop, and must be restarted in any case.
        site.cluster.kill(victim)?;
        site.cluster.run(victim)?;
        site.give_back(victim);
        let told = format!("{failed} syncs failed, its node stopped: {stopped}");
        Ok(if failed > 0 { Ok(told) } else { Err(told) })
    }
}
