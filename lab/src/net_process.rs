//! A host's `novacron-net`, in the host's network namespace.

use std::{
    fs::{self, File},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process::{Child, Stdio},
    sync::Arc,
};

use anyhow::{Context, Result, bail, ensure};
use eventually::Wait;
use rustix::mount::{UnmountFlags, unmount};

use crate::{cluster::Cluster, network::Netns, power, programs};

/// The name of its binary.
const PROGRAM: &str = "novacron-net";

/// When dropped, it kills all processes of its host, and removes the guests' namespaces.
pub(crate) struct NetProcess {
    program: PathBuf,
    /// The host's directory.
    directory: PathBuf,
    netns: Arc<Netns>,
    process: Option<Child>,
}

impl NetProcess {
    pub(crate) fn start(directory: &Path, programs: &Path, netns: Arc<Netns>) -> Result<Self> {
        let program = programs.join(PROGRAM);
        ensure!(program.exists(), "{} is not built: `scripts/cargo-all build`", program.display());
        programs::require(&["wg", "conntrack"]).map_err(anyhow::Error::msg)?;
        let mut net = NetProcess { program, directory: directory.to_owned(), netns, process: None };
        net.restart()?;
        Ok(net)
    }

    pub(crate) fn socket(&self) -> PathBuf {
        self.directory.join("net.sock")
    }

    /// Starts a new process, and waits until it listens.
    pub(crate) fn restart(&mut self) -> Result<()> {
        self.kill()?;
        let (socket, log) = (self.socket(), self.directory.join("net.log"));
        let _ = fs::remove_file(&socket);
        // It has no mount namespace of its own, because its mounts must outlive it. `wireguard-go` inherits the working
        // directory, by which a power cut and the cleanup find it.
        let mut command = self.netns.command(&self.program);
        command.current_dir(&self.directory).env("PATH", programs::path());
        command.arg("--socket").arg(&socket).arg("--state").arg(self.directory.join("net"));
        // Guests' queries must not go to this machine's DNS servers.
        command.args(["--resolv-conf", "/dev/null"]);
        command.stdin(Stdio::null()).stdout(Stdio::null());
        command.stderr(File::options().create(true).append(true).open(&log)?);
        let process = self.process.insert(command.spawn().context("cannot start novacron-net")?);
        let wait = Wait::start();
        while !socket.exists() {
            if let Some(status) = process.try_wait()? {
                bail!("novacron-net exited with {status}:\n{}", fs::read_to_string(log)?);
            }
            wait.try_block("novacron-net was not ready")?;
        }
        Ok(())
    }

    fn kill(&mut self) -> Result<()> {
        if let Some(mut process) = self.process.take() {
            process.kill()?;
            process.wait()?;
        }
        Ok(())
    }

    /// Removes what a reboot would remove. Call it after a power cut.
    pub(crate) fn lose_power(&mut self) -> Result<()> {
        self.kill()?;
        let run_directory = self.socket().with_extension("d");
        for file in fs::read_dir(&run_directory).into_iter().flatten().flatten() {
            // Only the namespaces are mounts.
            let _ = unmount(file.path(), UnmountFlags::DETACH);
            fs::remove_file(file.path())?;
        }
        // A killed `wireguard-go` leaves its socket, which is named after the host's namespace.
        let id = self.netns.0.metadata()?.ino();
        let _ = fs::remove_file(format!("/run/wireguard/nvw{id:x}.sock"));
        Ok(())
    }
}

impl Drop for NetProcess {
    fn drop(&mut self) {
        let _ = power::cut(&self.directory);
        let _ = self.lose_power();
    }
}

impl Cluster {
    /// Kills a host's `novacron-net`. Its guests' packets still pass.
    ///
    /// # Errors
    /// If the host has no networks.
    pub fn kill_net(&mut self, node: usize) -> Result<()> {
        self.net(node)?.kill()
    }

    /// Starts a host's `novacron-net` again.
    ///
    /// # Errors
    /// If the host has no networks, or the process is not ready in time.
    pub fn start_net(&mut self, node: usize) -> Result<()> {
        self.net(node)?.restart()
    }

    /// Returns the log of a host's `novacron-net`.
    #[must_use]
    pub fn net_log(&self, node: usize) -> String {
        fs::read_to_string(self.nodes[node].directory.join("net.log")).unwrap_or_default()
    }

    /// Connects to a host's port from a machine outside the cluster.
    ///
    /// # Errors
    /// If the cluster has no network of its own, or the connection fails.
    pub fn connect_from_outside(&self, node: usize, port: u16) -> Result<std::net::TcpStream> {
        self.network.as_ref().context("it has no network of its own")?.connect(node, port)
    }

    fn net(&mut self, node: usize) -> Result<&mut NetProcess> {
        self.nodes[node].net.as_mut().context("the host has no networks")
    }
}
