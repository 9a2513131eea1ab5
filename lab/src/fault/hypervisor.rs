//! Faults of a host's hypervisor: its libvirtd, its guests and its driver.

use std::path::Path;

use anyhow::{Context, Result};
use eventually::Wait;
use rustix::{
    io::Errno,
    process::{Pid, Signal, kill_process},
};

use super::proxy::Proxy;
use crate::{cluster::Cluster, hypervisor::Hypervisor, rpc::FaultInjection};

impl Cluster {
    /// Kills a host's libvirtd, which is then restarted. Its guests keep running.
    ///
    /// # Errors
    /// If the host has no libvirtd.
    pub fn kill_libvirtd(&self, node: usize) -> Result<()> {
        self.hypervisor(node)?.kill_daemon()
    }

    /// Makes the QEMU of a host's later guests load a library.
    ///
    /// # Errors
    /// If the host has no libvirtd, or the library cannot be copied.
    pub fn preload_into_qemu(&self, node: usize, library: &Path) -> Result<()> {
        std::fs::copy(library, self.hypervisor(node)?.directory().join("etc/preload.so"))?;
        Ok(())
    }

    /// Returns what the QEMU processes of a host have printed.
    #[must_use]
    pub fn qemu_logs(&self, node: usize) -> String {
        let directory =
            self.hypervisor(node).map(|hypervisor| hypervisor.directory().join("log/qemu"));
        let files = directory
            .ok()
            .and_then(|directory| directory.read_dir().ok())
            .into_iter()
            .flatten()
            .flatten();
        files.filter_map(|file| std::fs::read_to_string(file.path()).ok()).collect()
    }

    /// Changes what a host's libvirtd has learnt about QEMU and the CPU, and restarts libvirtd.
    ///
    /// # Errors
    /// If the host has no libvirtd, or that has not probed QEMU yet.
    pub fn edit_qemu_capabilities(&self, node: usize, edit: impl Fn(&str) -> String) -> Result<()> {
        for file in
            std::fs::read_dir(self.hypervisor(node)?.directory().join("cache/qemu/capabilities"))?
        {
            let file = file?.path();
            std::fs::write(&file, edit(&std::fs::read_to_string(&file)?))?;
        }
        self.kill_libvirtd(node)
    }

    /// Blocks a host's libvirtd when it starts a network, as a hanging hook script would. Only the call for a guest's
    /// network blocks.
    ///
    /// # Errors
    /// If the host has no libvirtd.
    pub fn block_networks(&self, node: usize) -> Result<()> {
        self.hypervisor(node)?.block_networks()
    }

    /// Waits until the start of a network is blocked.
    ///
    /// # Errors
    /// If the timeout expires.
    pub async fn await_blocked_network(&self, node: usize) -> Result<()> {
        let hypervisor = self.hypervisor(node)?;
        let wait = Wait::start();
        while !hypervisor.network_was_blocked() {
            wait.try_pause("no network is being started").await?;
        }
        Ok(())
    }

    /// Undoes [`Cluster::block_networks`].
    ///
    /// # Errors
    /// If networks were not blocked.
    pub fn unblock_networks(&self, node: usize) -> Result<()> {
        self.hypervisor(node)?.unblock_networks()
    }

    /// Injects a fault into one RPC message between this node's libvirtd and another host's.
    ///
    /// # Errors
    /// If the host has no libvirtd.
    pub fn inject_rpc_fault(&self, node: usize, injection: FaultInjection) -> Result<Proxy> {
        let hypervisor = self.hypervisor(node)?;
        let program = self.nodes[node].programs.join("novacron-lab-rpc-proxy");
        let netns = self.network()?.netns(node);
        Proxy::start(&program, netns, node, hypervisor.directory(), injection)
    }

    /// Kills a VM's QEMU processes on a host. Returns their number.
    ///
    /// # Errors
    /// If one cannot be killed.
    pub fn kill_guest(&self, node: usize, vm: &str) -> Result<usize> {
        kill_all(self.guest_pids_of(node, vm))
    }

    /// Kills the QEMU processes of all guests on a host. Returns their number.
    ///
    /// # Errors
    /// If one cannot be killed.
    pub fn kill_guests(&self, node: usize) -> Result<usize> {
        kill_all(self.guest_pids(node))
    }

    /// Returns the pids of a VM's QEMU processes on a host, including one that waits for a migration.
    #[must_use]
    pub fn guest_pids_of(&self, node: usize, vm: &str) -> Vec<i32> {
        let executes = |pid: &i32| {
            let arguments = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            arguments.split(|byte| *byte == 0).any(|argument| argument == vm.as_bytes())
        };
        self.guest_pids(node).into_iter().filter(executes).collect()
    }

    /// Pauses a node's driver process with SIGSTOP.
    ///
    /// # Errors
    /// If there is no driver process.
    pub fn pause_driver(&self, node: usize) -> Result<()> {
        let pid = self.nodes[node].driver_pid().context("there is no driver process")?;
        Ok(kill_process(pid, Signal::STOP)?)
    }

    /// Resumes a paused driver process.
    ///
    /// # Errors
    /// If there is no driver process.
    pub fn resume_driver(&self, node: usize) -> Result<()> {
        let pid = self.nodes[node].driver_pid().context("there is no driver process")?;
        Ok(kill_process(pid, Signal::CONT)?)
    }

    /// The driver process of a node, if there is one.
    #[must_use]
    pub fn driver_pid(&self, node: usize) -> Option<Pid> {
        self.nodes[node].driver_pid()
    }

    /// The driver process of a node's hypervisor, if there is one.
    #[must_use]
    pub fn real_driver_pid(&self, node: usize) -> Option<Pid> {
        self.nodes[node].real_driver_pid()
    }

    /// Crashes all guests of a simulated host that has its own driver process.
    ///
    /// # Errors
    /// If the driver is not running.
    pub fn crash_guests(&self, node: usize) -> Result<()> {
        let pid = self.driver_pid(node).context("there is no driver process")?;
        Ok(kill_process(pid, Signal::USR1)?)
    }

    /// How many guests of a node's host were made to crash so far.
    #[must_use]
    pub fn crashed_guests(&self, node: usize) -> usize {
        let log = self.driver_log(node);
        let counts = log.lines().filter_map(|line| line.strip_prefix("guests that crashed: "));
        counts.filter_map(|count| count.parse::<usize>().ok()).sum()
    }

    /// Kills the driver process of a node's hypervisor, if there is one.
    ///
    /// # Errors
    /// If it cannot be killed.
    pub fn kill_real_driver(&self, node: usize) -> Result<()> {
        kill_all(self.real_driver_pid(node).map(|pid| pid.as_raw_nonzero().get())).map(drop)
    }

    /// Kills the driver process of a node.
    ///
    /// # Errors
    /// If there is no driver process.
    pub fn kill_driver(&self, node: usize) -> Result<()> {
        let pid = self.driver_pid(node).context("there is no driver process")?;
        // It may just have ended.
        let _ = kill_process(pid, Signal::KILL);
        Ok(())
    }

    fn hypervisor(&self, node: usize) -> Result<&Hypervisor> {
        self.nodes[node].hypervisor.as_ref().context("there is no hypervisor")
    }
}

/// Kills processes. Returns how many still existed.
fn kill_all(pids: impl IntoIterator<Item = i32>) -> Result<usize> {
    let mut killed = 0;
    for pid in pids.into_iter().filter_map(Pid::from_raw) {
        match kill_process(pid, Signal::KILL) {
            Ok(()) => killed += 1,
            Err(Errno::SRCH) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(killed)
}
