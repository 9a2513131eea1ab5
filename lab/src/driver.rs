//! Hypervisor hosts with a driver but no node, for tests that call the driver directly.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail, ensure};
use domain::{id::PoolId, name::Name};
use rustix::process::{Pid, Signal, kill_process};

use crate::{
    hypervisor::{Hypervisor, LIBVIRT_DRIVER},
    network::Network,
    root::Root,
};

/// A driver process and its host; both end when this is dropped.
pub struct DriverHost {
    driver: Mutex<Child>,
    /// The command that starts the driver.
    command: Mutex<Command>,
    hypervisor: Hypervisor,
    directory: PathBuf,
    around: Arc<Around>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The name of the hosts' shared pool.
const POOL: &str = "shared";

/// The network and directory of hosts between which guests can migrate.
struct Around {
    network: Network,
    root: Root,
}

impl DriverHost {
    /// Starts a host.
    ///
    /// # Errors
    /// If it cannot be started or is not ready in time.
    pub fn start(programs: &Path) -> Result<DriverHost> {
        let around = Around::make(1, programs)?;
        DriverHost::start_in(&around, 0, programs)
    }

    /// Starts two hosts between which guests can migrate.
    ///
    /// # Errors
    /// If either cannot be started or is not ready in time.
    pub fn start_pair(programs: &Path) -> Result<[DriverHost; 2]> {
        let around = Around::make(2, programs)?;
        let start = |number| DriverHost::start_in(&around, number, programs);
        Ok([start(0)?, start(1)?])
    }

    fn start_in(around: &Arc<Around>, number: usize, programs: &Path) -> Result<DriverHost> {
        let (network, root) = (&around.network, around.root.path());
        let directory = root.join(number.to_string());
        std::fs::create_dir(&directory)?;
        let ledgers = root.join("ledgers");
        let files = directory.join("h");
        let hypervisor = Hypervisor::start(&files, number, network, programs, &ledgers)?;
        let log = std::fs::File::create(directory.join("driver.log"))?;
        let mut command = network.space(number).command(programs.join(LIBVIRT_DRIVER));
        command
            .arg("--socket")
            .arg(directory.join("driver.sock"))
            .arg("--state")
            .arg(directory.join("d"))
            .args(["--virt-type", "qemu", "--uri", &hypervisor.uri()])
            .args(["--migration-uri", &hypervisor.migration_uri()])
            .arg("--pool")
            .arg(format!("{POOL}={}", around.pool().display()))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log);
        let driver = Mutex::new(command.spawn().context("cannot start the driver")?);
        let command = Mutex::new(command);
        let host = DriverHost { driver, command, hypervisor, directory, around: around.clone() };
        host.await_ready()?;
        Ok(host)
    }

    fn await_ready(&self) -> Result<()> {
        const PATIENCE: Duration = Duration::from_secs(30);
        let begun = Instant::now();
        while !self.socket().exists() {
            if let Some(status) = lock(&self.driver).try_wait()? {
                let log = std::fs::read_to_string(self.directory.join("driver.log"))?;
                bail!("the driver exited with {status}:\n{log}");
            }
            if begun.elapsed() > PATIENCE {
                bail!("the driver was not ready after {PATIENCE:?}");
            }
            std::thread::sleep(Duration::from_millis(20));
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

    /// Runs `act`, then kills libvirtd as if it had died before it saved what `act` did to its guests. It is started again.
    ///
    /// # Errors
    /// If libvirtd does not run, or its state cannot be read or written.
    pub async fn kill_libvirtd_unsaved(&self, act: impl Future<Output = ()>) -> Result<()> {
        let mut saved = Vec::new();
        for file in std::fs::read_dir(self.hypervisor.directory().join("run/qemu"))? {
            let path = file?.path();
            if path.extension().is_some_and(|extension| extension == "xml") {
                saved.push((std::fs::read(&path)?, path));
            }
        }
        act.await;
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
        Ok((Name::new(POOL)?, drivers::pool::identity(&self.around.pool())?))
    }

    /// Returns the path of the driver's record of an instance.
    #[must_use]
    pub fn record(&self, instance: &str) -> PathBuf {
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
    pub fn guest(&self, instance: &str) -> Option<i32> {
        let runs = |pid: &i32| {
            let arguments = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            String::from_utf8_lossy(&arguments).contains(instance)
        };
        self.hypervisor.guests().into_iter().find(runs)
    }
}

impl Around {
    fn make(hosts: usize, programs: &Path) -> Result<Arc<Around>> {
        // No client uses the forwarded ports, so any port will do.
        let root = Root::make(programs)?;
        let around = Around { network: Network::make(hosts, 1)?, root };
        std::fs::create_dir(around.pool())?;
        drivers::pool::make(&around.pool())?;
        Ok(Arc::new(around))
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
