//! Fault injection, with evidence that each fault took effect. This file has the faults of node processes.

pub(crate) mod cgroup;
pub(crate) mod damage;
mod disk;
mod host;
mod hypervisor;
mod network;
pub(crate) mod packet_delay;
pub(crate) mod proxy;
pub(crate) mod syncs;
pub(crate) mod wall_clock;

use std::process::ExitStatus;

use anyhow::{Context, Result};
use eventually::Wait;
use rustix::process::Signal;

use crate::cluster::Cluster;
use cgroup::{Limit, LimitedProcess};
use wall_clock::WallClock;

/// The message of an injected panic. It must match `actors::injected_panic`.
pub const INJECTED_PANIC: &str = "a test planted this panic";

impl Cluster {
    /// Kills a node with SIGKILL. Its guests keep running. Returns its exit status, if it had a process, which may have
    /// exited earlier.
    ///
    /// # Errors
    /// If it cannot be killed.
    pub fn kill(&mut self, node: usize) -> Result<Option<ExitStatus>> {
        self.nodes[node].kill()
    }

    /// Pauses a node with SIGSTOP, as if its machine had stalled.
    ///
    /// # Errors
    /// If the node is not running.
    pub fn pause(&self, node: usize) -> Result<()> {
        self.nodes[node].signal(Signal::STOP)
    }

    /// Returns the state of a node's process from /proc, such as `T` for stopped; `None` without a process.
    #[must_use]
    pub fn process_state(&self, node: usize) -> Option<char> {
        let pid = self.nodes[node].process.as_ref()?.id();
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        stat.rsplit_once(") ")?.1.chars().next()
    }

    /// Resumes a paused node.
    ///
    /// # Errors
    /// If the node is not running.
    pub fn resume(&self, node: usize) -> Result<()> {
        self.nodes[node].signal(Signal::CONT)
    }

    /// Limits the resources of a node's process.
    ///
    /// # Errors
    /// If the node is not running, or the cgroup cannot be set up.
    pub fn limit(&self, node: usize, limit: Limit) -> Result<LimitedProcess> {
        LimitedProcess::begin(self.root.path(), self.nodes[node].pid()?, limit)
    }

    /// Returns the wall clock of a node's process.
    ///
    /// # Errors
    /// If the cluster was started without `movable_clocks`.
    pub fn wall_clock(&self, node: usize) -> Result<WallClock> {
        self.nodes[node].wall_clock.clone().context("the node's clock cannot be moved")
    }

    /// Returns a node's exit status, if it has exited by itself.
    pub fn exit_status(&mut self, node: usize) -> Option<ExitStatus> {
        self.nodes[node].exit_status()
    }

    /// Waits until a node exits by itself. Returns its exit code.
    ///
    /// # Errors
    /// If the timeout expires.
    pub async fn await_exit(&mut self, node: usize) -> Result<Option<i32>> {
        let wait = Wait::start();
        loop {
            if let Some(status) = self.nodes[node].exit_status() {
                return Ok(status.code());
            }
            wait.try_pause(format!("node {} still runs", node + 1)).await?;
        }
    }

    /// Makes some of a node's actors panic.
    ///
    /// # Errors
    /// If the trigger file cannot be written.
    pub fn inject_panics(&self, node: usize) -> Result<()> {
        Ok(std::fs::write(self.nodes[node].panic_trigger(), "")?)
    }

    /// Returns the number of injected panics in a node's log.
    #[must_use]
    pub fn injected_panics(&self, node: usize) -> usize {
        self.log(node).lines().filter(|line| *line == INJECTED_PANIC).count()
    }
}
