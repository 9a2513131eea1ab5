//! One change to a pool at a time.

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
    pub(super) device: PathBuf,
    paths: Vec<PathBuf>,
    lock: Cell<Option<(usize, u64)>>,
}

impl San {
    pub(super) fn session(&self) -> Result<Session<'_>> {
        let mut session = self.local_session()?;

        // A host that was cut off may be unable to read the metadata, so a known device is preferred.
        session.device =
            match self.group.known_device().filter(|known| !lvm::paths(known).is_empty()) {
                Some(device) => device,
                None => self.group.read()?.device,
            };
        self.group.pin(&session.device)?;
        session.paths = lvm::paths(&session.device);
        Ok(session)
    }

    /// A session without the LUN. It ends a suspension that a dead process has left, in which guests cannot be killed.
    pub(super) fn local_session(&self) -> Result<Session<'_>> {
        let session = Session {
            san: self,
            local_lock: self.lock_locally()?,
            device: PathBuf::new(),
            paths: Vec::new(),
            lock: Cell::default(),
        };
        session.disconnect_if_suspended()?;
        Ok(session)
    }

    fn lock_locally(&self) -> Result<File> {
        std::fs::create_dir_all(self.root())?;
        let file = File::create(self.root().join("lock"))?;

        let begun = Instant::now();
        loop {
            match file.try_lock() {
                Ok(()) => return Ok(file),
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

    /// Runs a command of LVM on this LUN alone. It keeps the newest metadata in `/etc/lvm/backup`, but no history.
    pub(super) fn lvm(&self, command: &str, arguments: &[&str]) -> Result<()> {
        let devices = format!("--devices={}", self.device.display());
        let options = [command, &devices, "--yes", "--config", "backup{backup=1 archive=0}"];
        self.run("lvm", &[&options, arguments].concat()).map(drop)
    }

    /// Reads the metadata, and follows a growth of the LUN.
    pub(super) fn read(&self) -> Result<Metadata> {
        let metadata = self.san.group.read()?;

        // If this fails, the volumes in the old part of the LUN still work.
        if metadata.exceeds_device()
            && let Err(error) = self.rescan()
        {
            tracing::warn!(directory = %self.san.group, %error, "cannot follow the growth of the LUN");
        }
        Ok(metadata)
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

    pub(super) fn path_of(&self, folder: &Folder, entry: &str) -> String {
        format!("{}/{}", self.san.group.name, folder.volume(entry))
    }

    /// Creates a volume. Its space still has the data of deleted disks: qcow2 never reads that, and a raw volume
    /// must be zeroed.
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
