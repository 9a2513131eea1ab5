//! A simulated host in its own process. Its instances survive both that process and the node.

use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use anyhow::{Context, Result};
use drivers::simulator;

/// The port for incoming migrations.
const MIGRATION_PORT: u16 = 7300;
/// The name and directory of the pool that all simulated hosts see. The directory is not used.
const POOL: (&str, &str) = ("simulated", "/nonexistent");

pub(crate) struct HostProcess {
    program: PathBuf,
    pub(crate) state: PathBuf,
    /// On the node's disk, so that a power cut affects it too.
    durable: PathBuf,
    migration_address: SocketAddr,
    guard: PathBuf,
    /// The socket of the host's `novacron-net`, if it has one.
    pub(crate) network_socket: Option<PathBuf>,
    /// The driver that the lab started. The node starts any later ones.
    process: Option<Child>,
}

impl HostProcess {
    pub(crate) fn new(
        directory: &Path,
        programs: &Path,
        address: std::net::Ipv4Addr,
    ) -> HostProcess {
        HostProcess {
            program: programs.join("novacron-driver-simulator"),
            state: directory.join("d"),
            durable: directory.join("data/fences"),
            migration_address: (address, MIGRATION_PORT).into(),
            guard: crate::guard::socket(directory),
            network_socket: None,
            process: None,
        }
    }

    /// Returns the host's settings for cluster.toml.
    pub(crate) fn config_text(&self) -> String {
        let ((pool, directory), net) = (POOL, self.network_socket.as_ref());
        let net = net.map(|socket| format!("network_socket = \"{}\"\n", socket.display()));
        format!(
            "driver = \"libvirt\"\nprogram = \"{}\"\nstate_directory = \"{}\"\nuri = \"{}\"\n\
             migration_uri = \"{}\"\nguard = \"{}\"\npools = {{ {pool} = \"{directory}\" }}\n{}",
            self.program.display(),
            self.state.display(),
            self.uri(),
            self.migration_uri(),
            self.guard.display(),
            net.unwrap_or_default(),
        )
    }

    fn uri(&self) -> String {
        format!("simulator:{}", self.durable.display())
    }

    fn migration_uri(&self) -> String {
        format!("simulator:{}", self.migration_address)
    }

    /// Starts the driver as its node would. `command` runs a program on the host.
    pub(crate) fn start(&mut self, command: impl FnOnce(&Path) -> Command) -> Result<()> {
        std::fs::create_dir_all(&self.state)?;
        let log = self.state.join("driver.log");
        let log = std::fs::OpenOptions::new().create(true).append(true).open(log)?;
        let mut command = command(&self.program);
        command.arg("--socket").arg(self.state.join("driver.sock"));
        command.arg("--state").arg(&self.state);
        command.args(["--uri", &self.uri(), "--virt-type", "kvm"]);
        command.args(["--migration-uri", &self.migration_uri()]);
        command.arg("--pool").arg(format!("{}={}", POOL.0, POOL.1));
        command.arg("--guard").arg(&self.guard);
        if let Some(socket) = &self.network_socket {
            command.arg("--network-socket").arg(socket);
        }
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        if let Some(mut previous) = self.process.take() {
            // The previous driver has exited or is exiting, or no new one would be needed.
            previous.kill()?;
            previous.wait()?;
        }
        self.process = Some(command.spawn().context("cannot start a host's driver")?);
        Ok(())
    }

    /// See [`simulator::lose_power`].
    pub(crate) fn lose_power(&self) -> Result<()> {
        Ok(simulator::lose_power(&self.state)?)
    }
}
