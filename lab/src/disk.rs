//! A node's own disk, whose power can be cut: an ext4 image on a loop mount.

use std::{
    fs::File,
    io::{Read, Seek, Write},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, anyhow, bail, ensure};
use eventually::Wait;
use rustix::{
    io::Errno,
    ioctl::{Opcode, Setter, ioctl, opcode},
};

use crate::programs;

/// Checks that this machine supports such disks.
///
/// # Errors
/// If it does not, with the reason.
pub fn is_possible() -> Result<(), String> {
    if !rustix::process::geteuid().is_root() {
        return Err("loop-mounted disks need root, to mount them".to_owned());
    }
    if !Path::new("/dev/loop-control").exists() {
        return Err("loop-mounted disks need /dev/loop-control".to_owned());
    }
    programs::require(&["mkfs.ext4", "mount", "fsfreeze"])
}

/// A mounted disk; unmounted when dropped.
pub(crate) struct Disk {
    image: PathBuf,
    mount: PathBuf,
}

const DISK_BYTES: u64 = 1 << 30;

/// A file that is written without a sync until the power is cut. If all of it survives, the cut did not work.
const PROBE_FILE: &str = "witness";

/// The file that fills a disk.
const FILLER_FILE: &str = "ballast";

impl Disk {
    /// Creates a disk and mounts it on a new directory.
    pub(crate) fn create(image: &Path, mount: &Path) -> Result<Disk> {
        std::fs::create_dir_all(mount)?;
        // The image is sparse.
        File::create(image)?.set_len(DISK_BYTES)?;
        run_tool(Command::new("mkfs.ext4").args(["-q", "-F", "-m", "0"]).arg(image))?;
        let disk = Disk { image: image.to_owned(), mount: mount.to_owned() };
        disk.mount()?;
        Ok(disk)
    }

    fn mount(&self) -> Result<()> {
        run_tool(Command::new("mount").args(["-o", "loop"]).arg(&self.image).arg(&self.mount))
    }

    /// Unmounts the disk, retrying until exiting processes have released it.
    fn unmount(&self) -> Result<()> {
        let wait = Wait::start();
        while let Err(error) = run_tool(Command::new("umount").arg(&self.mount)) {
            wait.try_block(error)?;
        }
        Ok(())
    }

    /// Waits until the kernel has detached the loop device. Mounting before that would still show the cached file
    /// system.
    fn await_detached(&self) -> Result<()> {
        let wait = Wait::start();
        while self.is_attached()? {
            wait.try_block(format!("{} stays mounted somewhere", self.mount.display()))?;
        }
        Ok(())
    }

    fn is_attached(&self) -> Result<bool> {
        let devices = std::fs::read_dir("/sys/block")?.flatten();
        let files = devices.filter_map(|device| {
            std::fs::read_to_string(device.path().join("loop/backing_file")).ok()
        });
        Ok(files.into_iter().any(|file| Path::new(file.trim_end()) == self.image))
    }

    /// Fills the disk up to `percent`; 100 writes until it is full. Returns whether a write failed for lack of space.
    pub(crate) fn fill(&self, percent: u64) -> Result<bool> {
        let usage = rustix::fs::statvfs(&self.mount)?;
        let block = usage.f_frsize;
        let wanted = usage.f_blocks * percent / 100;
        let left = wanted.saturating_sub(usage.f_blocks - usage.f_bfree) * block;
        let mut file =
            File::options().create(true).append(true).open(self.mount.join(FILLER_FILE))?;
        // Most of the space is only allocated, not written.
        let most = left / 16 * 15;
        rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::empty(), 0, most)?;
        file.seek(std::io::SeekFrom::End(0))?;
        let left = left - most;
        let left = if percent == 100 { u64::MAX } else { left };
        let written = std::io::copy(&mut std::io::repeat(0xA5).take(left), &mut file);
        match written {
            Err(error) if error.kind() == std::io::ErrorKind::StorageFull => Ok(true),
            written => Ok(written.map(|_| false)?),
        }
    }

    /// Removes what [`Disk::fill`] wrote.
    pub(crate) fn free(&self) -> Result<()> {
        Ok(std::fs::remove_file(self.mount.join(FILLER_FILE))?)
    }

    /// Blocks all writes to the disk. Returns a blocked write, as evidence.
    pub(crate) fn freeze(&self) -> Result<BlockedWrite> {
        run_tool(Command::new("fsfreeze").arg("-f").arg(&self.mount))?;
        let probe = self.mount.join(PROBE_FILE);
        let writes = std::thread::spawn(move || {
            let begun = Instant::now();
            let written = std::fs::write(&probe, b"w").and_then(|()| std::fs::remove_file(&probe));
            written.map(|()| begun.elapsed())
        });
        Ok(BlockedWrite(writes))
    }

    /// Unblocks writes.
    pub(crate) fn thaw(&self) -> Result<()> {
        run_tool(Command::new("fsfreeze").arg("-u").arg(&self.mount))
    }

    /// Cuts and restores the power, which loses unsynced data. Returns how many bytes of the `PROBE_FILE` file were
    /// lost. The disk must be unused: a concurrent sync could succeed without being durable.
    pub(crate) fn cut_power(&self) -> Result<u64> {
        let probe = self.mount.join(PROBE_FILE);
        let file = File::create(&probe)?;
        let writer = std::thread::spawn(move || write_while_possible(file));
        // Wait until there is data to lose.
        while std::fs::metadata(&probe)?.len() == 0 && !writer.is_finished() {
            std::thread::yield_now();
        }
        shut_down(&File::open(&self.mount)?).context("cannot cut the power")?;
        let written = writer.join().map_err(|_| anyhow!("the writer thread panicked"))?;
        self.unmount()?;
        self.await_detached()?;
        self.mount()?;
        let kept = std::fs::metadata(&probe).map_or(0, |metadata| metadata.len());
        let lost = written.saturating_sub(kept);
        ensure!(lost > 0, "the power of {} was not cut: nothing was lost", self.mount.display());
        if kept > 0 {
            std::fs::remove_file(&probe)?;
        }
        Ok(lost)
    }
}

/// A write to a frozen disk.
#[must_use]
pub struct BlockedWrite(std::thread::JoinHandle<std::io::Result<Duration>>);

impl BlockedWrite {
    /// Returns how long the write was blocked, which proves the freeze. Call it after thawing the disk.
    ///
    /// # Errors
    /// If the write failed.
    pub fn end(self) -> Result<Duration> {
        Ok(self.0.join().map_err(|_| anyhow!("the writer thread panicked"))??)
    }
}

/// Writes until the disk fails or a quarter of it is filled. Returns the bytes written.
fn write_while_possible(mut file: File) -> u64 {
    let chunk = [0xA5; 64 << 10];
    let mut written = 0;
    while written < DISK_BYTES / 4
        && let Ok(count) = file.write(&chunk)
    {
        written += count as u64;
    }
    written
}

impl Drop for Disk {
    fn drop(&mut self) {
        let _ = run_tool(Command::new("umount").arg(&self.mount));
    }
}

/// Shuts a file system down without flushing its journal.
#[allow(unsafe_code, reason = "the ioctl has no safe wrapper")]
fn shut_down(root: &File) -> Result<(), Errno> {
    const EXT4_IOC_SHUTDOWN: Opcode = opcode::read::<u32>(b'X', 125);
    const WITHOUT_JOURNAL: u32 = 2;
    // SAFETY: the kernel reads one u32 for this opcode, and the setter holds one.
    unsafe { ioctl(root, Setter::<EXT4_IOC_SHUTDOWN, u32>::new(WITHOUT_JOURNAL)) }
}

/// Runs a system tool.
pub(crate) fn run_tool(command: &mut Command) -> Result<()> {
    let command = command.env("PATH", programs::path());
    let output = command.stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("cannot run {command:?}"))?;
    if !output.status.success() {
        bail!("{command:?}: {}", String::from_utf8_lossy(&output.stderr).trim());
    }
    Ok(())
}
