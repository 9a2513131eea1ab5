//! Kills the driver of a node's simulated or real host. The guests keep running, and the node restarts the driver.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Fault, Proof, Site};

#[derive(Default)]
pub(super) struct DriverKilled {
    victim: Option<usize>,
    is_real: bool,
    pid: i32,
}

impl DriverKilled {
    /// Returns the pid of the current driver of the chosen kind.
    fn serving(&self, site: &Site, node: usize) -> Option<i32> {
        let cluster = &site.cluster;
        let pid = if self.is_real { cluster.real_driver(node) } else { cluster.driver(node) };
        pid.map(|pid| pid.as_raw_nonzero().get())
    }
}

#[async_trait]
impl Fault for DriverKilled {
    async fn strike(&mut self, site: &mut Site) -> Result<Vec<usize>> {
        let Some(victim) = site.take() else { return Ok(Vec::new()) };
        self.is_real = site.random.bool();
        let Some(pid) = self.serving(site, victim) else {
            // It is still starting.
            site.give_back(victim);
            return Ok(Vec::new());
        };
        (self.victim, self.pid) = (Some(victim), pid);
        if self.is_real {
            site.cluster.kill_real_driver(victim)?;
        } else {
            site.cluster.kill_driver(victim)?;
        }
        Ok(vec![victim])
    }

    async fn mend(&mut self, site: &mut Site) -> Result<Proof> {
        let victim = self.victim.take().context("no driver was killed")?;
        let next = self.serving(site, victim).filter(|pid| *pid != self.pid);
        site.give_back(victim);
        let whose = if self.is_real { "hypervisor's" } else { "simulated host's" };
        Ok(match next {
            Some(next) => Ok(format!("a {whose} driver: {} killed, {next} started", self.pid)),
            None => Err("the node did not restart the driver".to_owned()),
        })
    }
}
