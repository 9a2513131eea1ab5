//! Kills the driver of a node's simulated or real host. The guests keep running, and the node restarts the driver.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct DriverKilled {
    victim: Option<usize>,
    is_real: bool,
    pid: i32,
}

impl DriverKilled {
    /// Returns the pid of the current driver of the chosen kind.
    fn driver_pid(&self, ctx: &FaultContext, node: usize) -> Option<i32> {
        let cluster = &ctx.cluster;
        let pid =
            if self.is_real { cluster.real_driver_pid(node) } else { cluster.driver_pid(node) };
        pid.map(|pid| pid.as_raw_nonzero().get())
    }
}

#[async_trait]
impl Fault for DriverKilled {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        self.is_real = ctx.random.bool();
        let Some(pid) = self.driver_pid(ctx, victim) else {
            // It is still starting.
            ctx.release(victim);
            return Ok(Vec::new());
        };
        (self.victim, self.pid) = (Some(victim), pid);
        if self.is_real {
            ctx.cluster.kill_real_driver(victim)?;
        } else {
            ctx.cluster.kill_driver(victim)?;
        }
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let victim = self.victim.take().context("no driver was killed")?;
        let next = self.driver_pid(ctx, victim).filter(|pid| *pid != self.pid);
        ctx.release(victim);
        let host_kind = if self.is_real { "hypervisor's" } else { "simulated host's" };
        Ok(match next {
            Some(next) => Ok(format!("a {host_kind} driver: {} killed, {next} started", self.pid)),
            None => Err("the node did not restart the driver".to_owned()),
        })
    }
}
