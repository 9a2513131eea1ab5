//! A lab's root directory.

use std::{
    fs::{File, Permissions},
    os::unix::{fs::PermissionsExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{ChildStdin, Command, Stdio},
};

use anyhow::{Context, Result};

use crate::{cleanup, disk, isolation, kept_logs};

/// The directory with all files of a lab; removed when dropped.
pub(crate) struct Root {
    directory: tempfile::TempDir,
    programs: PathBuf,
    is_shared: bool,
    /// Locked while the lab lives. Unlike a pid, a lock means the same in every PID namespace.
    _lock: File,
    /// When this pipe closes, a helper process cleans up any leftovers.
    _cleaner_pipe: ChildStdin,
}

impl Root {
    pub(crate) fn create(programs: &Path) -> Result<Root> {
        // A short path, since QEMU's sockets are in it.
        let (parent, prefix, random) = match isolation::directory() {
            Some(directory) => (directory, "", 3),
            None => (PathBuf::from(cleanup::PARENT), "nc", 5),
        };
        let root = tempfile::Builder::new().prefix(prefix).rand_bytes(random).tempdir_in(parent)?;
        // QEMU's user must be able to traverse it.
        std::fs::set_permissions(root.path(), Permissions::from_mode(0o711))?;
        Ok(Root {
            _lock: cleanup::lock(root.path())?,
            _cleaner_pipe: spawn_cleaner(programs, root.path())?,
            directory: root,
            programs: programs.to_owned(),
            is_shared: false,
        })
    }

    pub(crate) fn path(&self) -> &Path {
        self.directory.path()
    }

    /// Makes it a shared mount, so that later mounts and unmounts propagate to other mount namespaces.
    pub(crate) fn make_shared_mount(&mut self) -> Result<()> {
        let path = self.path();
        disk::run_tool(Command::new("mount").arg("--bind").args([path, path]))?;
        self.is_shared = true;
        disk::run_tool(Command::new("mount").arg("--make-shared").arg(self.path()))
    }
}

/// Starts a helper that cleans up this lab, and no other, after this process has exited. It has its own process group,
/// so that it survives when a test run's whole group is killed.
fn spawn_cleaner(programs: &Path, lab: &Path) -> Result<ChildStdin> {
    const WAIT: &str = r#"cat >/dev/null; exec "$0" --down "$1""#;
    let mut cleaner = Command::new("sh")
        .args(["-c", WAIT])
        .arg(programs.join("novacron-demo"))
        .arg(lab)
        .env_remove("LD_PRELOAD")
        .process_group(0)
        .current_dir("/")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .context("cannot start the cleanup helper")?;
    cleaner.stdin.take().context("it has no input")
}

impl Drop for Root {
    fn drop(&mut self) {
        kept_logs::keep(self.path(), &self.programs);

        if self.is_shared {
            // Unmount lazily: some processes may still be exiting.
            let _ = disk::run_tool(Command::new("umount").arg("--lazy").arg(self.path()));
        }
    }
}
