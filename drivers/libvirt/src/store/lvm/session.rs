//! One change to a pool at a time, and the way back for a host that was preempted.
//!
//! Any host can register its key again, and its old guests could then write. So it first *disconnects* all its volumes,
//! and afterwards connects only those that it still holds. Because of this, to preempt a host is always safe: at worst
//! its guests pause for a moment.

use std::{
    cell::Cell,
    fs::{File, TryLockError},
    io::{Error, ErrorKind, Result},
    path::PathBuf,
    time::{Duration, Instant},
};

use drivers::pool::lvm::{self, Metadata};

use super::{Folder, San, lun::Lun};

const TIMEOUT: Duration = Duration::from_secs(150);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// This host's turn at a pool. The programs that it starts inherit its lock, so the next session begins only when they
/// have ended, even if the driver died before them.
pub(super) struct Session<'a> {
    pub(super) san: &'a San,
    local_lock: File,
    paths: Vec<PathBuf>,
    lock: Cell<Option<(usize, u64)>>,
}

impl San {
    pub(super) fn session(&self) -> Result<Session<'_>> {
        let known = self.device.lock().clone();
        let paths = match known.map(|device| lvm::paths(&device)).filter(|paths| !paths.is_empty())
        {
            Some(paths) => paths,
            None => {
                let device = self.group.read()?.device;
                lvm::paths(self.device.lock().insert(device))
            }
        };
        std::fs::create_dir_all(self.root())?;
        let (local_lock, begun) = (File::create(self.root().join("lock"))?, Instant::now());
        loop {
            match local_lock.try_lock() {
                Ok(()) => {
                    return Ok(Session { san: self, local_lock, paths, lock: Cell::default() });
                }
                Err(TryLockError::Error(error)) => return Err(error),
                Err(TryLockError::WouldBlock) if begun.elapsed() > TIMEOUT => {
                    return Err(Error::new(ErrorKind::TimedOut, "an earlier change has not ended"));
                }
                Err(TryLockError::WouldBlock) => std::thread::sleep(POLL_INTERVAL),
            }
        }
    }
}

impl Session<'_> {
    pub(super) fn lun(&self) -> Lun<'_> {
        Lun {
            paths: self.paths.clone(),
            key: self.san.key,
            local_lock: &self.local_lock,
            lock: &self.lock,
        }
    }

    pub(super) fn run(&self, program: &str, arguments: &[&str]) -> Result<String> {
        lvm::run(program, arguments, Some(&self.local_lock))
    }

    /// Runs a command of LVM. It would otherwise keep a copy of the metadata for every change.
    pub(super) fn lvm(&self, command: &str, arguments: &[&str]) -> Result<()> {
        let options = [command, "--yes", "--config", "backup{archive=0}"];
        self.run("lvm", &[&options, arguments].concat()).map(drop)
    }

    pub(super) fn read(&self) -> Result<Metadata> {
        self.san.group.read()
    }

    /// Exists while the host's volumes may be disconnected.
    fn disconnected_marker(&self) -> PathBuf {
        self.san.root().join("disconnected")
    }

    /// Gives all paths the host's key, if one lacks it.
    pub(super) fn register(&self) -> Result<()> {
        if self.lun().is_registered()? {
            return Ok(());
        }
        tracing::info!(directory = %self.san.group, "registering this host's key");
        File::create(self.disconnected_marker())?;
        self.disconnect_all()?;
        self.lun().register()
    }

    /// Connects the volumes again if `register` has disconnected them.
    pub(super) fn reconnect(&self) -> Result<()> {
        if self.disconnected_marker().try_exists()? { self.locked(&|| Ok(())) } else { Ok(()) }
    }

    /// Runs `change` while no other host changes the metadata.
    pub(super) fn locked(&self, change: &dyn Fn() -> Result<()>) -> Result<()> {
        let lun = self.lun();
        match lun.lock() {
            Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                self.register().and_then(|()| lun.lock())
            }
            locked => locked,
        }?;
        let result = self.connect_held().and_then(|()| change());
        lun.unlock();
        result
    }

    /// Needs the lock: a host that has preempted this one has it until it has taken what it wanted.
    fn connect_held(&self) -> Result<()> {
        if !self.disconnected_marker().try_exists()? {
            return Ok(());
        }
        let metadata = self.read()?;
        for folder in self.folders()? {
            if self.holds(&metadata, &folder) {
                self.connect(&metadata, &folder, true)?;
            } else {
                tracing::warn!(directory = folder.0, "another host has taken these disks");
                self.abandon(&folder)?;
            }
        }
        std::fs::remove_file(self.disconnected_marker())
    }

    pub(super) fn path_of(&self, folder: &Folder, entry: &str) -> String {
        format!("{}/{}", self.san.group.name, folder.volume(entry))
    }

    /// Creates a volume. It has the data of whoever had its space before, which qcow2 never reads.
    pub(super) fn create(&self, folder: &Folder, entry: &str, bytes: u64) -> Result<()> {
        let (size, name) = (format!("--size={}m", bytes.div_ceil(1 << 20)), folder.volume(entry));
        let options =
            ["--zero=n", "--wipesignatures=n", "--setautoactivation=n", &size, "--name", &name];
        self.lvm("lvcreate", &[&options[..], &[&self.san.group.name]].concat())
            .and_then(|()| self.link(folder, entry))
    }

    pub(super) fn rename(&self, folder: &Folder, from: &str, to: &str) -> Result<()> {
        self.lvm("lvrename", &[&self.san.group.name, &folder.volume(from), &folder.volume(to)])?;
        self.link(folder, to)?;
        std::fs::remove_file(self.san.directory(folder).join(from))
    }

    /// Removes those of the volumes that exist. LVM refuses one that is open on this host.
    pub(super) fn remove(&self, folder: &Folder, entries: &[&str]) -> Result<()> {
        let link = |entry: &str| self.san.directory(folder).join(entry);
        let entries: Vec<&str> =
            entries.iter().copied().filter(|entry| link(entry).is_symlink()).collect();
        if entries.is_empty() {
            return Ok(());
        }
        let paths: Vec<String> = entries.iter().map(|entry| self.path_of(folder, entry)).collect();
        self.lvm("lvremove", &paths.iter().map(String::as_str).collect::<Vec<_>>())?;
        entries.iter().try_for_each(|entry| std::fs::remove_file(link(entry)))
    }
}
