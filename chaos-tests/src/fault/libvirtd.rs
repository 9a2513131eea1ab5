//! Kills the libvirtd of a node's hypervisor. The guests keep running, and libvirtd is restarted.

use anyhow::{Context, Result};
use async_trait::async_trait;

use super::{Evidence, Fault, FaultContext};

#[derive(Default)]
pub(super) struct LibvirtdKilled {
    victim: Option<usize>,
    pid: i32,
    guests: Vec<i32>,
}

#[async_trait]
impl Fault for LibvirtdKilled {
    async fn inject(&mut self, ctx: &mut FaultContext) -> Result<Vec<usize>> {
        let Some(victim) = ctx.reserve_victim() else { return Ok(Vec::new()) };
        let daemon = ctx.cluster.libvirtd_pid(victim);
        if daemon.is_none() || ctx.cluster.kill_libvirtd(victim).is_err() {
            // It is still starting.
            ctx.release(victim);
            return Ok(Vec::new());
        }
        self.guests = ctx.cluster.guest_pids(victim);
        (self.victim, self.pid) = (Some(victim), daemon.context("no libvirtd")?);
        Ok(vec![victim])
    }

    async fn heal(&mut self, ctx: &mut FaultContext) -> Result<Evidence> {
        let victim = self.victim.take().context("no libvirtd was killed")?;
        ctx.release(victim);
        let next = ctx.cluster.libvirtd_pid(victim).filter(|pid| *pid != self.pid);
        Ok(match next {
            Some(next) => {
                let guests = self.guests.len();
                Ok(format!("{} was killed with {guests} guests running, {next} started", self.pid))
            }
            None => Err("it was not started again".to_owned()),
        })
    }
}
