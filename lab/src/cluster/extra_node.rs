//! Upgrades of nodes, and the extra node for membership changes.

use std::{fs::OpenOptions, os::unix::process::CommandExt, path::PathBuf, process::Stdio};

use anyhow::{Context, Result};
use rustix::process::Signal;

use super::Cluster;
use crate::{fault::wall_clock::WallClock, node::Node};

impl Cluster {
    /// Sends SIGTERM to a node, as systemd does.
    ///
    /// # Errors
    /// If the node is not running.
    pub fn terminate(&self, node: usize) -> Result<()> {
        self.nodes[node].signal(Signal::TERM)
    }

    /// Whether a node uses the previous version's binary.
    #[must_use]
    pub fn runs_old_version(&self, node: usize) -> bool {
        self.nodes[node].previous_binary.is_some()
    }

    /// Switches a stopped node to the current binary.
    pub fn upgrade_binary(&mut self, node: usize) {
        self.nodes[node].previous_binary = None;
    }

    /// Returns the extra node's number and name.
    #[must_use]
    pub fn extra_node(&self) -> (usize, String) {
        let number = self.options.nodes;
        (number, format!("n{}", number + 1))
    }

    /// Starts the extra node, which joins with a token and drives no host. It does not wait for the join.
    ///
    /// # Errors
    /// If the cluster was started without `extra_node`, or the process cannot be started.
    pub fn start_extra_node(&mut self, token: &str) -> Result<()> {
        let (number, _) = self.extra_node();
        let environment = self.options.bug.environment();
        let node = self.nodes.get_mut(number).context("there is no extra node")?;
        node.join_and_run(token, environment)
    }

    /// Kills the extra node and empties its data directory.
    ///
    /// # Errors
    /// If either step fails.
    pub fn stop_extra_node(&mut self) -> Result<()> {
        let (number, _) = self.extra_node();
        self.kill(number)?;
        if self.nodes[number].data().exists() { self.wipe_data(number) } else { Ok(()) }
    }
}

impl Node {
    /// Returns the node's binary.
    pub(crate) fn program(&self) -> PathBuf {
        self.previous_binary.clone().unwrap_or_else(|| self.programs.join("novacron"))
    }

    /// Starts one process that joins and then runs the node, so that the caller need not wait.
    fn join_and_run(&mut self, token: &str, environment: Option<(&str, &str)>) -> Result<()> {
        const JOIN_AND_RUN: &str = r#""$0" join "$1" && exec "$0" run"#;
        let log = OpenOptions::new().create(true).append(true).open(self.log_file())?;
        let mut command = self.command("/bin/sh");
        command
            .current_dir(&self.directory)
            .envs(self.wall_clock.iter().flat_map(WallClock::environment));
        command.arg("-c").arg(JOIN_AND_RUN).arg(self.program()).arg(token);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        // Its own process group, so that a kill also ends a running join.
        command.process_group(0).envs(environment);
        self.process = Some(command.spawn().context("cannot start a node")?);
        Ok(())
    }
}
