//! Faults of a node's host: power cuts, and a killed or paused guard. The guard is the process that kills guests when
//! the host's lease expires.

use anyhow::{Context, Result};
use rustix::process::{Pid, Signal, kill_process};

use crate::{
    cluster::Cluster, host_process::HostProcess, net_process::NetProcess, power, watchdog::Watchdog,
};

impl Cluster {
    /// Cuts the power of a node's host, which kills all its processes. Returns their number.
    ///
    /// # Errors
    /// If a process does not exit.
    pub fn power_off_host(&mut self, node: usize) -> Result<usize> {
        let host = &mut self.nodes[node];
        let killed = power::cut(&host.directory)?;
        host.kill()?;
        host.kill_guard()?;
        host.host_process.as_ref().map_or(Ok(()), HostProcess::lose_power)?;
        host.net.as_mut().map_or(Ok(()), NetProcess::lose_power)?;
        if let Some(watchdog) = &host.watchdog {
            watchdog.power_off();
        }
        Ok(killed)
    }

    /// How often the watchdog of a node's host has cut its power.
    #[must_use]
    pub fn watchdog_resets(&self, node: usize) -> usize {
        self.nodes[node].watchdog.as_ref().map_or(0, Watchdog::resets)
    }

    /// Boots a host whose power was cut.
    ///
    /// # Errors
    /// If its guard or its node cannot be started.
    pub fn boot_host(&mut self, node: usize) -> Result<()> {
        self.power_off_host(node)?;
        let host = &mut self.nodes[node];
        host.boot_id.as_ref().context("the host has no boot id of its own")?.renew()?;
        host.start_guard()?;
        host.net.as_mut().map_or(Ok(()), NetProcess::restart)?;
        self.start_node(node)
    }

    /// Kills the guard of a node's host.
    ///
    /// # Errors
    /// If it cannot be killed.
    pub fn kill_guard(&mut self, node: usize) -> Result<()> {
        self.nodes[node].kill_guard()
    }

    /// Pauses the guard of a node's host with SIGSTOP.
    ///
    /// # Errors
    /// If there is no guard.
    pub fn pause_guard(&self, node: usize) -> Result<()> {
        let guard = self.nodes[node].guard.as_ref().context("there is no guard")?;
        Ok(kill_process(Pid::from_child(guard), Signal::STOP)?)
    }

    /// Restarts the guard of a node's host.
    ///
    /// # Errors
    /// If it cannot be started.
    pub fn start_guard(&mut self, node: usize) -> Result<()> {
        self.nodes[node].start_guard()
    }
}
