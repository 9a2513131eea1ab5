//! Starts a host's guard, the process that kills guests when the host's lease expires. Also gives guard, node and
//! driver the host's own boot id.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use anyhow::{Context, Result};
use eventually::Wait;

use crate::network::Netns;

/// A host's own boot id: the machine's would be the same for all.
pub(crate) struct BootId(PathBuf);

impl BootId {
    /// Creates the first boot id of the host in `directory`.
    pub(crate) fn create(directory: &Path) -> Result<BootId> {
        let boot = BootId(directory.join("boot_id"));
        boot.renew()?;
        Ok(boot)
    }

    /// Changes the boot id, as a reboot does.
    pub(crate) fn renew(&self) -> Result<()> {
        Ok(std::fs::write(&self.0, format!("{}\n", uuid::Uuid::new_v4()))?)
    }

    /// Returns a command that sees this boot id.
    pub(crate) fn command(&self, netns: &Netns, program: &std::ffi::OsStr) -> Command {
        const SCRIPT: &str = r#"
            mount --bind "$1" /proc/sys/kernel/random/boot_id && shift && exec "$@"
        "#;
        let mut command = netns.command("unshare");
        command
            .args(["--mount", "--propagation", "private", "sh", "-c", SCRIPT, "sh"])
            .arg(&self.0)
            .arg(program)
            .env("PATH", crate::programs::path());
        command
    }
}

/// Returns the socket of a host's guard.
pub(crate) fn socket(directory: &Path) -> PathBuf {
    directory.join("guard.sock")
}

/// Starts a host's guard, and waits until it listens.
pub(crate) fn start(mut command: Command, directory: &Path, instances: &Path) -> Result<Child> {
    let file = directory.join("guard.log");
    let log = std::fs::OpenOptions::new().create(true).append(true).open(&file)?;
    let socket = socket(directory);
    let _ = std::fs::remove_file(&socket);
    let mut guard = command
        .arg("--socket")
        .arg(&socket)
        .arg("--bodies")
        .arg(instances)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(log)
        .spawn()
        .context("cannot start a guard")?;
    let wait = Wait::start();
    while !socket.exists() {
        if let Some(status) = guard.try_wait()? {
            let log = std::fs::read_to_string(&file)?;
            anyhow::bail!("the guard exited with {status}:\n{log}");
        }
        wait.try_block("the guard was not ready")?;
    }
    Ok(guard)
}
