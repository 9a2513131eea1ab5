//! Network namespaces. A bind mount keeps each one alive while the process restarts.

use std::{
    fs::{self, File},
    os::fd::{AsRawFd, RawFd},
    path::Path,
};

use anyhow::{Context, Result, anyhow};
use nix::{
    mount::{MntFlags, MsFlags, mount, umount2},
    sched::{CloneFlags, setns, unshare},
    sys::statfs::{NSFS_MAGIC, statfs},
};

use crate::netlink::Netlink;

const CURRENT: &str = "/proc/thread-self/ns/net";

/// An open network namespace.
pub struct Netns {
    file: File,
    pub netlink: Netlink,
}

impl Netns {
    /// Opens the process's own namespace.
    pub fn host() -> Result<Netns> {
        Netns::open(Path::new(CURRENT))
    }

    /// Opens the namespace that is mounted at `path`, after creating it if there is none.
    pub fn open_or_create(path: &Path) -> Result<Netns> {
        if !is_mounted(path) {
            in_thread(|| {
                File::create(path)?;
                unshare(CloneFlags::CLONE_NEWNET)?;
                Ok(mount(Some(CURRENT), path, None::<&str>, MsFlags::MS_BIND, None::<&str>)?)
            })
            .with_context(|| format!("cannot create the network namespace {}", path.display()))?;
        }
        Netns::open(path)
    }

    fn open(path: &Path) -> Result<Netns> {
        let file = File::open(path).with_context(|| format!("cannot open {}", path.display()))?;
        let netlink = enter(&file, Netlink::open)?;
        Ok(Netns { file, netlink })
    }

    /// Runs `work` in the namespace. The sockets that it opens and the programs that it starts stay there.
    pub fn run<T: Send>(&self, work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
        enter(&self.file, work)
    }

    /// Sets sysctls, given by their paths below `/proc/sys/net`.
    pub fn set(&self, values: &[(&str, &str)]) -> Result<()> {
        self.run(|| {
            values.iter().try_for_each(|(name, value)| {
                let path = format!("/proc/sys/net/{name}");
                fs::write(&path, value).with_context(|| format!("cannot write {path}"))
            })
        })
    }

    pub fn descriptor(&self) -> RawFd {
        self.file.as_raw_fd()
    }

    /// A number that no other namespace on the machine has.
    pub fn id(&self) -> Result<u64> {
        Ok(std::os::unix::fs::MetadataExt::ino(&self.file.metadata()?))
    }
}

/// Removes the mount. The kernel deletes the namespace when its last socket is closed.
pub fn remove(path: &Path) -> Result<()> {
    let failed = || format!("cannot remove the network namespace {}", path.display());
    if is_mounted(path) {
        umount2(path, MntFlags::MNT_DETACH).with_context(failed)?;
    }
    fs::remove_file(path).with_context(failed)
}

fn is_mounted(path: &Path) -> bool {
    statfs(path).is_ok_and(|found| found.filesystem_type() == NSFS_MAGIC)
}

fn enter<T: Send>(namespace: &File, work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    in_thread(|| {
        setns(namespace, CloneFlags::CLONE_NEWNET)
            .context("cannot enter a network namespace; run novacron-net as root")?;
        work()
    })
}

/// A thread of its own cannot leave other work in the wrong namespace.
fn in_thread<T: Send>(work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, work)?;
        thread.join().map_err(|_| anyhow!("a thread panicked"))?
    })
}
