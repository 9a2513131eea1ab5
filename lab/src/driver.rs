//! Hypervisor hosts with a driver but no node, for tests that call the driver directly.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use anyhow::{Context, Result, bail, ensure};
use domain::{id::PoolId, name::Name};
use eventually::Wait;
use rustix::process::{Pid, Signal, kill_process};

use crate::{
    ceph::Ceph,
    hypervisor::{Hypervisor, LIBVIRT_DRIVER},
    net_process::NetProcess,
    network::{Netns, Network},
    root::Root,
};

/// A driver process and its host; both end when this is dropped.
pub struct DriverHost {
    driver: Mutex<Child>,
    /// The command that starts the driver.
    command: Mutex<Command>,
    hypervisor: Hypervisor,
    net: Option<NetProcess>,
    netns: Arc<Netns>,
    directory: PathBuf,
    shared: Arc<SharedEnvironment>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The name of the hosts' shared pool.
const POOL: &str = "shared";

/// The network and directory of hosts between which guests can migrate.
struct SharedEnvironment {
    ceph: Option<Ceph>,
    network: Network,
    root: Root,
}

impl DriverHost {
    /// Starts a host.
    ///
    /// # Errors
    /// If it cannot be started or is not ready in time.
    pub fn start(programs: &Path) -> Result<DriverHost> {
        let shared = SharedEnvironment::create(1, programs, false)?;
        DriverHost::start_in(&shared, 0, programs, false)
    }

    /// Starts a host with `novacron-net`.
    ///
    /// # Errors
    /// As [`DriverHost::start`].
    pub fn start_with_networks(programs: &Path) -> Result<DriverHost> {
        let shared = SharedEnvironment::create(1, programs, false)?;
        DriverHost::start_in(&shared, 0, programs, true)
    }

    /// Starts hosts that also share a pool on a real Ceph.
    ///
    /// # Errors
    /// As [`DriverHost::start`].
    pub fn start_with_ceph(hosts: usize, programs: &Path) -> Result<Vec<DriverHost>> {
        let shared = SharedEnvironment::create(hosts, programs, true)?;
        (0..hosts).map(|number| DriverHost::start_in(&shared, number, programs, false)).collect()
    }

    /// Starts two hosts between which guests can migrate.
    ///
    /// # Errors
    /// If either cannot be started or is not ready in time.
    pub fn start_pair(programs: &Path) -> Result<[DriverHost; 2]> {
        let shared = SharedEnvironment::create(2, programs, false)?;
        let start = |number| DriverHost::start_in(&shared, number, programs, false);
        Ok([start(0)?, start(1)?])
    }

    fn start_in(
        shared: &Arc<SharedEnvironment>,
        number: usize,
        programs: &Path,
        has_networks: bool,
    ) -> Result<DriverHost> {
        let (network, root) = (&shared.network, shared.root.path());
        let directory = root.join(number.to_string());
        std::fs::create_dir(&directory)?;
        let ledgers = root.join("ledgers");
        let files = directory.join("h");
        let hypervisor = Hypervisor::start(&files, number, network, programs, &ledgers)?;
        let log = std::fs::File::create(directory.join("driver.log"))?;
        let netns = network.netns(number);
        let net = has_networks.then(|| NetProcess::start(&directory, programs, netns.clone()));
        let net = net.transpose()?;
        let mut command = netns.command(programs.join(LIBVIRT_DRIVER));
        if let Some(net) = &net {
            command.arg("--network-socket").arg(net.socket());
        }
        if let Some(ceph) = &shared.ceph {
            command.arg("--pool").arg(format!("{}={}", Ceph::POOL, ceph.location()));
        }
        command
            .arg("--socket")
            .arg(directory.join("driver.sock"))
            .arg("--state")
            .arg(directory.join("d"))
            .args(["--virt-type", "qemu", "--uri", &hypervisor.uri()])
            .args(["--migration-uri", &hypervisor.migration_uri()])
            .arg("--tpm-state")
            .arg(files.join("lib/swtpm"))
            .arg("--domain-logs")
            .arg(files.join("log/qemu"))
            .arg("--pool")
            .arg(format!("{POOL}={}", shared.pool().display()))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log);
        let driver = Mutex::new(command.spawn().context("cannot start the driver")?);
        let command = Mutex::new(command);
        let shared = shared.clone();
        let host = DriverHost { driver, command, hypervisor, net, netns, directory, shared };
        host.await_ready()?;
        Ok(host)
    }

    fn await_ready(&self) -> Result<()> {
        let wait = Wait::start();
        while !self.socket().exists() {
            if let Some(status) = lock(&self.driver).try_wait()? {
                let log = std::fs::read_to_string(self.directory.join("driver.log"))?;
                bail!("the driver exited with {status}:\n{log}");
            }
            wait.try_block("the driver was not ready")?;
        }
        Ok(())
    }

    /// Kills and restarts the driver. Guests keep running.
    ///
    /// # Errors
    /// If it is not ready in time.
    pub fn restart_driver(&self) -> Result<()> {
        {
            let mut driver = lock(&self.driver);
            driver.kill()?;
            driver.wait()?;
            std::fs::remove_file(self.socket())?;
            *driver = lock(&self.command).spawn().context("cannot start the driver again")?;
        }
        self.await_ready()
    }

    /// Runs `action`, then kills libvirtd as if it had died before it saved what `action` did to its guests. It is
    /// started again.
    ///
    /// # Errors
    /// If libvirtd does not run, or its state cannot be read or written.
    pub async fn kill_libvirtd_unsaved(&self, action: impl Future<Output = ()>) -> Result<()> {
        let mut saved = Vec::new();
        for file in std::fs::read_dir(self.hypervisor.directory().join("run/qemu"))? {
            let path = file?.path();
            if path.extension().is_some_and(|extension| extension == "xml") {
                saved.push((std::fs::read(&path)?, path));
            }
        }
        action.await;
        let daemon = self.hypervisor.daemon().and_then(Pid::from_raw);
        kill_process(daemon.context("libvirtd does not run")?, Signal::STOP)?;
        saved.into_iter().try_for_each(|(state, path)| std::fs::write(path, state))?;
        self.hypervisor.kill_daemon()
    }

    /// Returns the driver's socket.
    #[must_use]
    pub fn socket(&self) -> PathBuf {
        self.directory.join("driver.sock")
    }

    /// Returns the socket of the host's `novacron-net`, if it has one.
    #[must_use]
    pub fn network_socket(&self) -> Option<PathBuf> {
        self.net.as_ref().map(NetProcess::socket)
    }

    /// Runs `ip` on the host.
    ///
    /// # Errors
    /// If it fails.
    pub fn ip(&self, arguments: &[&str]) -> Result<()> {
        self.netns.run(&[&["ip"], arguments].concat(), "").map(drop)
    }

    /// Returns the directory with the driver's disks and records.
    #[must_use]
    pub fn state(&self) -> PathBuf {
        self.directory.join("d")
    }

    /// Returns the shared pool's name and id.
    ///
    /// # Errors
    /// If its id cannot be read.
    pub fn pool(&self) -> Result<(Name, PoolId)> {
        Ok((Name::new(POOL)?, drivers::pool::read_id(&self.shared.pool())?))
    }

    /// Returns the hosts' Ceph, if they have one.
    #[must_use]
    pub fn ceph(&self) -> Option<&Ceph> {
        self.shared.ceph.as_ref()
    }

    /// Returns a command that runs on the host.
    #[must_use]
    pub fn command(&self, program: &str) -> Command {
        self.netns.command(program)
    }

    /// Returns the path of the driver's record of an instance.
    #[must_use]
    pub fn record_path(&self, instance: &str) -> PathBuf {
        self.state().join("records").join(format!("{instance}.json"))
    }

    /// Runs `virsh` on the host, bypassing the driver. Returns its output.
    ///
    /// # Errors
    /// If `virsh` fails. The error has its standard error.
    pub fn virsh(&self, arguments: &[&str]) -> Result<String> {
        let uri = self.hypervisor.uri();
        let mut virsh = Command::new("timeout");
        let done = virsh.args(["120", "virsh", "-q", "-c", &uri]).args(arguments).output()?;
        ensure!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        Ok(String::from_utf8_lossy(&done.stdout).into_owned())
    }

    /// The pid of the QEMU that runs an instance.
    #[must_use]
    pub fn guest_pid(&self, instance: &str) -> Option<i32> {
        let runs = |pid: &i32| {
            let arguments = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            String::from_utf8_lossy(&arguments).contains(instance)
        };
        self.hypervisor.guest_pids().into_iter().find(runs)
    }
}

impl SharedEnvironment {
    fn create(hosts: usize, programs: &Path, has_ceph: bool) -> Result<Arc<SharedEnvironment>> {
        // No client uses the forwarded ports, so any port will do.
        let root = Root::create(programs)?;
        let network = Network::create(hosts, 1)?;
        let ceph = has_ceph.then(|| Ceph::start(root.path(), &network, programs)).transpose()?;
        let shared = SharedEnvironment { ceph, network, root };
        std::fs::create_dir(shared.pool())?;
        drivers::pool::create(&shared.pool())?;
        Ok(Arc::new(shared))
    }

    fn pool(&self) -> PathBuf {
        self.root.path().join("pool")
    }
}

impl Drop for DriverHost {
    fn drop(&mut self) {
        let mut driver = lock(&self.driver);
        let _ = driver.kill();
        let _ = driver.wait();
    }
}
