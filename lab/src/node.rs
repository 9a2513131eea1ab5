//! A node of a lab: its process, and its host's hypervisor, disk, driver and guard.

use std::{
    ffi::OsStr,
    fs::Permissions,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Stdio},
    sync::Arc,
};

use anyhow::{Context, Result, ensure};
use rustix::process::{Pid, Signal, kill_process, kill_process_group};

use crate::{
    disk::Disk,
    fault::wall_clock::{self, WallClock},
    guard::{self, BootId},
    host_process::HostProcess,
    hypervisor::{self, Hypervisor},
    net_process::NetProcess,
    network::Netns,
    power,
    watchdog::Watchdog,
};

/// The seconds before an unwanted rented machine is deleted; ten minutes outside of tests.
const UNWANTED_MACHINE_GRACE_S: &str = "60";
/// The seconds for which a provider may refuse its credentials before it is closed to new VMs; five minutes outside of
/// tests. Drivers cache a refused login for one minute.
const REFUSED_CREDENTIALS_GRACE_S: &str = "90";

pub(crate) struct Node {
    /// The directory with all the node's files.
    pub(crate) directory: PathBuf,
    /// The directory with the binaries.
    pub(crate) programs: PathBuf,
    /// Whether this is the extra node, which joins and leaves.
    pub(crate) extra_node: bool,
    /// The binary of an earlier version, until the node is upgraded.
    pub(crate) previous_binary: Option<PathBuf>,
    /// The host's own network, if it has one.
    pub(crate) netns: Option<Arc<Netns>>,
    pub(crate) hypervisor: Option<Hypervisor>,
    /// Where the driver of its hypervisor keeps its state.
    pub(crate) real_state: PathBuf,
    /// Its simulated host, if that is a separate process.
    pub(crate) host_process: Option<HostProcess>,
    pub(crate) disk: Option<Disk>,
    /// Its host's boot id, unless it uses the machine's.
    pub(crate) boot_id: Option<BootId>,
    /// Whether its host's clock runs 10 % slow.
    pub(crate) has_slow_clock: bool,
    /// Its process's wall clock, if that can be moved.
    pub(crate) wall_clock: Option<WallClock>,
    /// Whether its host has a guard.
    pub(crate) has_guard: bool,
    /// Its guard's watchdog, if it has one.
    pub(crate) watchdog: Option<Watchdog>,
    pub(crate) guard: Option<Child>,
    pub(crate) net: Option<NetProcess>,
    pub(crate) process: Option<Child>,
}

impl Node {
    /// Returns the data directory. It is a subdirectory, since the disk's root has the file system's own entries.
    pub(crate) fn data(&self) -> PathBuf {
        self.directory.join("data/novacron")
    }

    /// Creates the data directory of a node with a hypervisor as in docs/start/install.md, so that QEMU's user can traverse
    /// it. Other nodes create their own.
    pub(crate) fn create_data(&self) -> Result<()> {
        if self.hypervisor.is_none() {
            return Ok(());
        }
        let data = self.data();
        std::fs::create_dir_all(&data)?;
        std::os::unix::fs::chown(&data, None, Some(hypervisor::QEMU_ID))?;
        Ok(std::fs::set_permissions(&data, Permissions::from_mode(0o710))?)
    }

    /// Returns a command that runs on the node's host.
    pub(crate) fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = match (&self.netns, &self.boot_id) {
            (Some(netns), Some(boot_id)) => boot_id.command(netns, program.as_ref()),
            (Some(netns), None) => netns.command(program),
            (None, _) => Command::new(program),
        };
        if self.has_slow_clock {
            command.env("NOVACRON_TEST_CLOCK_PERCENT", "90");
        }
        command
    }

    /// Returns a `novacron` command that runs on the node's host.
    pub(crate) fn novacron(&self) -> Command {
        let mut command = self.command(self.program());
        command.current_dir(&self.directory).stdin(Stdio::null());
        command.env("XDG_CONFIG_HOME", &self.directory);
        command.env("NOVACRON_ACCEPT_LOSSES", crate::cluster::LAB_LOSS);
        command
    }

    /// Starts its process.
    pub(crate) fn start<'a>(
        &mut self,
        environment: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<()> {
        let log = std::fs::OpenOptions::new().create(true).append(true).open(self.log_file())?;
        let mut command = self.novacron();
        command.envs(self.wall_clock.iter().flat_map(WallClock::environment));
        // If this process has a moved clock too, a killed node must not hold libfaketime's lock for both.
        command.env_remove("FAKETIME_SHARED");
        if self.previous_binary.is_some() {
            // `scripts/previous` does not build `novacron-backup`.
            let mut path = crate::programs::path();
            path.extend([OsStr::new(":"), self.programs.as_os_str()]);
            command.env("PATH", path);
        }
        command.env("NOVACRON_TEST_PANICS", self.panic_trigger());
        command.env("NOVACRON_TEST_UNWANTED_S", UNWANTED_MACHINE_GRACE_S);
        command.env("NOVACRON_TEST_REFUSED_S", REFUSED_CREDENTIALS_GRACE_S);
        command.envs(crate::guestfish_environment());
        // Benchmarks are optimised, and measure the priorities that users get.
        if cfg!(debug_assertions) {
            command.env("NOVACRON_TEST_NORMAL_PRIORITY", "1");
        }
        // A lab's libvirtd has its own directories in /var, which the driver does not see.
        if let Some(hypervisor) = &self.hypervisor {
            command.env("NOVACRON_TPM_STATE", hypervisor.directory().join("lib/swtpm"));
            command.env("NOVACRON_DOMAIN_LOGS", hypervisor.directory().join("log/qemu"));
        }
        command.arg("run").envs(environment).stdout(Stdio::null()).stderr(log);
        self.process = Some(command.spawn().context("cannot start a node")?);
        Ok(())
    }

    /// Starts the simulated host's driver process, if there is one and it is not running.
    pub(crate) fn start_host_process<'a>(
        &mut self,
        environment: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<()> {
        if self.host_process.is_none() || self.driver_pid().is_some() {
            return Ok(());
        }
        let mut host_process = self.host_process.take().context("no host process")?;
        let started = host_process.start(|program| {
            let mut command = self.command(program);
            command.current_dir(&self.directory).envs(environment);
            command
        });
        self.host_process = Some(host_process);
        started
    }

    /// Starts its host's guard, if it has one.
    pub(crate) fn start_guard(&mut self) -> Result<()> {
        if self.has_guard {
            let mut command = self.command(self.programs.join("novacron-guard"));
            if let Some(watchdog) = &self.watchdog {
                command.arg("--watchdog").arg(watchdog.path());
            }
            self.guard = Some(guard::start(command, &self.directory, &self.instances_dir())?);
        }
        Ok(())
    }

    /// Starts its host's first `novacron-net`, if the host has networks.
    pub(crate) fn start_net(&mut self, has_networks: bool) -> Result<()> {
        if let Some(netns) = self.netns.clone().filter(|_| has_networks) {
            let net = self.net.insert(NetProcess::start(&self.directory, &self.programs, netns)?);
            if let Some(host_process) = &mut self.host_process {
                host_process.network_socket = Some(net.socket());
            }
        }
        Ok(())
    }

    /// Returns the directory of its host's instances.
    pub(crate) fn instances_dir(&self) -> PathBuf {
        self.directory.join("d/bodies")
    }

    /// Kills its host's guard.
    pub(crate) fn kill_guard(&mut self) -> Result<()> {
        if let Some(mut guard) = self.guard.take() {
            guard.kill()?;
            guard.wait()?;
        }
        Ok(())
    }

    pub(crate) fn pid(&self) -> Result<u32> {
        Ok(self.process.as_ref().context("the node does not run")?.id())
    }

    /// Returns the exit status of its process, if that has exited.
    pub(crate) fn exit_status(&mut self) -> Option<ExitStatus> {
        self.process.as_mut()?.try_wait().ok().flatten()
    }

    /// Kills its process. Returns the exit status, if there was a process, which may have exited earlier.
    pub(crate) fn kill(&mut self) -> Result<Option<ExitStatus>> {
        let Some(mut process) = self.process.take() else { return Ok(None) };
        if self.extra_node {
            // It has its own process group, which may have exited already.
            let _ = kill_process_group(Pid::from_child(&process), Signal::KILL);
        }
        process.kill()?;
        if self.wall_clock.is_some() {
            // Clean up before `wait` lets the pid be reused.
            wall_clock::remove_shared_memory(process.id());
        }
        Ok(Some(process.wait()?))
    }

    /// Sends its process a signal.
    pub(crate) fn signal(&self, signal: Signal) -> Result<()> {
        let process = self.process.as_ref().context("the node does not run")?;
        Ok(kill_process(Pid::from_child(process), signal)?)
    }

    /// See [`Disk::cut_power`].
    pub(crate) fn cut_power(&self) -> Result<u64> {
        ensure!(self.process.is_none(), "the node still runs");
        if let Some(host_process) = &self.host_process {
            if let Some(hypervisor) = &self.hypervisor {
                // libvirtd restarts in a moment, and starts no guest until then. It may be restarting already.
                let _ = hypervisor.kill_daemon();
            }
            power::cut(&self.directory)?;
            host_process.lose_power()?;
        }
        self.disk()?.cut_power()
    }

    pub(crate) fn disk(&self) -> Result<&Disk> {
        self.disk.as_ref().context("the node has no disk of its own")
    }

    /// The pid of its host's driver.
    pub(crate) fn driver_pid(&self) -> Option<Pid> {
        self.driver_pid_in(&self.directory.join("d"))
    }

    /// The pid of its hypervisor's driver.
    pub(crate) fn real_driver_pid(&self) -> Option<Pid> {
        self.driver_pid_in(&self.real_state)
    }

    /// Returns the pid of the driver that has the lock file in this state directory open.
    fn driver_pid_in(&self, state: &Path) -> Option<Pid> {
        let lock = state.join("lock");
        let processes = std::fs::read_dir("/proc").ok()?.flatten();
        let pids = processes.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
        pids.into_iter().filter(|pid| is_driver(*pid, &lock)).find_map(Pid::from_raw)
    }

    /// Returns the file whose creation makes its actors panic.
    pub(crate) fn panic_trigger(&self) -> PathBuf {
        self.directory.join("panics")
    }

    pub(crate) fn log_file(&self) -> PathBuf {
        self.directory.join("node.log")
    }
}

fn is_driver(pid: i32, lock: &Path) -> bool {
    let Ok(files) = std::fs::read_dir(format!("/proc/{pid}/fd")) else { return false };
    let targets = files.flatten().filter_map(|file| std::fs::read_link(file.path()).ok());
    let holds = targets.into_iter().any(|target| target == lock);
    let program = std::fs::read_to_string(format!("/proc/{pid}/comm")).unwrap_or_default();
    holds && program.starts_with("novacron-driver")
}

impl Drop for Node {
    fn drop(&mut self) {
        // A process that is blocked on a frozen disk cannot exit.
        if let Some(disk) = &self.disk {
            let _ = disk.thaw();
        }
        let _ = self.kill();
        let _ = self.kill_guard();
        for driver_pid in self.driver_pid().into_iter().chain(self.real_driver_pid()) {
            let _ = kill_process(driver_pid, Signal::KILL);
        }
        if self.host_process.is_some() {
            // The disk is busy as long as any process runs on the host.
            let _ = power::cut(&self.directory);
        }
    }
}
