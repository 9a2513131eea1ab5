//! A simulated watchdog for one host. The guard opens a file like the real device, and the host's power is cut if it is
//! not written in time. The file is a FUSE mount (see linux/fuse.h), so this process gets all operations on it,
//! including ioctls.

use std::{
    fs::{File, OpenOptions},
    io::{Read, Write},
    os::fd::AsRawFd,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use rustix::{
    io::Errno,
    ioctl::{Opcode, opcode},
    mount::{MountFlags, UnmountFlags, mount, unmount},
};

use crate::power;

const WDIOC_SETTIMEOUT: Opcode = opcode::read_write::<i32>(b'W', 6);
/// Reads `struct watchdog_info`, which has ten words.
const WDIOC_GETSUPPORT: Opcode = opcode::read::<[u32; 10]>(b'W', 0);
/// `WDIOF_MAGICCLOSE`: the timer keeps running if the device is closed without the magic character.
const MAGIC_CLOSE: u32 = 0x0100;

/// The state of the device.
#[derive(Default)]
struct Timer {
    timeout: Duration,
    /// The time of the last keepalive; `None` while the timer is stopped.
    last_keepalive: Option<Instant>,
    /// Whether the last write had the magic character, so that closing stops the timer.
    got_magic_close: bool,
    /// How often it has cut the host's power.
    resets: usize,
    /// Whether any close stops the timer, as on some real devices.
    stops_on_close: bool,
    /// Whether it is Intel's, which takes twice its timeout. Otherwise it is the kernel's `softdog`.
    is_itco: bool,
}

/// A watchdog device; removed when dropped.
pub struct Watchdog {
    path: PathBuf,
    timer: Arc<Mutex<Timer>>,
    dropped: Arc<AtomicBool>,
}

impl Watchdog {
    /// Whether this machine has FUSE.
    #[must_use]
    pub fn is_possible() -> bool {
        Path::new("/dev/fuse").exists()
    }

    /// Creates the device of the host in the directory `host`.
    ///
    /// # Errors
    /// If it cannot be mounted.
    pub fn create(host: &Path) -> Result<Watchdog> {
        Watchdog::with_timer(host, Timer::default())
    }

    /// Creates a device whose timer stops on any close, even when the process that opened it dies.
    ///
    /// # Errors
    /// As [`Watchdog::create`].
    pub fn without_magic_close(host: &Path) -> Result<Watchdog> {
        Watchdog::with_timer(host, Timer { stops_on_close: true, ..Timer::default() })
    }

    /// Creates a device that behaves like Intel's `iTCO_wdt`.
    ///
    /// # Errors
    /// As [`Watchdog::create`].
    pub fn itco(host: &Path) -> Result<Watchdog> {
        Watchdog::with_timer(host, Timer { is_itco: true, ..Timer::default() })
    }

    fn with_timer(host: &Path, timer: Timer) -> Result<Watchdog> {
        let path = host.join("watchdog");
        std::fs::write(&path, "")?;
        let fuse_device = OpenOptions::new().read(true).write(true).open("/dev/fuse")?;
        let options =
            format!("fd={},rootmode=100600,user_id=0,group_id=0", fuse_device.as_raw_fd());
        let options = std::ffi::CString::new(options)?;
        mount("watchdog", &path, "fuse", MountFlags::NOSUID | MountFlags::NODEV, &*options)
            .with_context(|| format!("cannot mount on {}", path.display()))?;
        let timer = Arc::new(Mutex::new(timer));
        let dropped = Arc::new(AtomicBool::new(false));
        let served = timer.clone();
        std::thread::spawn(move || serve(fuse_device, &served));
        let (watched, ended, host) = (timer.clone(), dropped.clone(), host.to_owned());
        std::thread::spawn(move || {
            while !ended.load(Ordering::Relaxed) {
                std::thread::sleep(Duration::from_millis(20));
                if lock(&watched).fires() {
                    let _ = power::cut(&host);
                }
            }
        });
        Ok(Watchdog { path, timer, dropped })
    }

    /// Returns the device's path.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Whether the timer is running.
    #[must_use]
    pub fn is_armed(&self) -> bool {
        lock(&self.timer).last_keepalive.is_some()
    }

    /// How often it has cut the host's power.
    #[must_use]
    pub fn resets(&self) -> usize {
        lock(&self.timer).resets
    }

    /// Stops the timer after a power cut, until the device is opened again.
    pub(crate) fn power_off(&self) {
        lock(&self.timer).last_keepalive = None;
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        self.dropped.store(true, Ordering::Relaxed);
        // A process that still has it open gets errors.
        let _ = unmount(&self.path, UnmountFlags::DETACH);
    }
}

fn lock(timer: &Mutex<Timer>) -> MutexGuard<'_, Timer> {
    timer.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Timer {
    /// Whether the timer has expired. Returns true only once for each expiry.
    fn fires(&mut self) -> bool {
        let fires = self.last_keepalive.is_some_and(|last_keepalive| {
            last_keepalive.elapsed() > self.timeout * (1 + u32::from(self.is_itco))
        });
        if fires {
            self.last_keepalive = None;
            self.resets += 1;
        }
        fires
    }

    fn keepalive(&mut self, bytes: &[u8]) {
        self.last_keepalive = Some(Instant::now());
        self.got_magic_close = bytes.contains(&b'V');
    }

    fn handle(&mut self, call: &FuseRequest<'_>) -> Result<Vec<u8>, Errno> {
        const GETATTR: u32 = 3;
        const SETATTR: u32 = 4;
        const OPEN: u32 = 14;
        const WRITE: u32 = 16;
        const RELEASE: u32 = 18;
        const FLUSH: u32 = 25;
        const INIT: u32 = 26;
        const IOCTL: u32 = 39;
        match call.operation {
            // Protocol 7.31 without optional features, 64 bytes in all.
            INIT => Ok(words(&[7, 31, 0, 0, 0, 4_096, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0])),
            GETATTR | SETATTR => Ok(attributes()),
            OPEN => {
                const DIRECT: u32 = 1;
                self.keepalive(&[]);
                self.timeout = Duration::from_secs(60);
                Ok(words(&[0, 0, DIRECT, 0]))
            }
            WRITE => {
                let bytes = call.body.get(40..).ok_or(Errno::INVAL)?;
                self.keepalive(bytes);
                Ok(words(&[u32::try_from(bytes.len()).map_err(|_| Errno::INVAL)?, 0]))
            }
            IOCTL => {
                if call.word(12)? == WDIOC_GETSUPPORT {
                    let options = if self.stops_on_close { 0 } else { MAGIC_CLOSE };
                    let identity = if self.is_itco { "iTCO_wdt" } else { "Software Watchdog" };
                    let info = format!("{identity:\0<32}");
                    return Ok([&words(&[0, 0, 0, 0, options, 0]), info.as_bytes()].concat());
                }
                if call.word(12)? != WDIOC_SETTIMEOUT {
                    return Err(Errno::NOTTY);
                }
                let timeout_s = call.word(32)?;
                self.timeout = Duration::from_secs(u64::from(timeout_s));
                self.keepalive(&[]);
                Ok(words(&[0, 0, 0, 0, timeout_s]))
            }
            RELEASE => {
                if self.got_magic_close || self.stops_on_close {
                    self.last_keepalive = None;
                }
                Ok(Vec::new())
            }
            FLUSH => Ok(Vec::new()),
            _ => Err(Errno::NOSYS),
        }
    }
}

/// A FUSE request: `fuse_in_header` and its body.
struct FuseRequest<'a> {
    operation: u32,
    unique: [u8; 8],
    body: &'a [u8],
}

impl FuseRequest<'_> {
    const HEADER_BYTES: usize = 40;

    fn read(bytes: &[u8]) -> Option<FuseRequest<'_>> {
        let operation = u32::from_ne_bytes(bytes.get(4..8)?.try_into().ok()?);
        let unique = bytes.get(8..16)?.try_into().ok()?;
        Some(FuseRequest { operation, unique, body: bytes.get(FuseRequest::HEADER_BYTES..)? })
    }

    fn word(&self, at: usize) -> Result<u32, Errno> {
        let bytes = self.body.get(at..at + 4).and_then(|bytes| bytes.try_into().ok());
        bytes.map(u32::from_ne_bytes).ok_or(Errno::INVAL)
    }
}

/// Serves FUSE requests until the file is unmounted.
fn serve(mut fuse_device: File, timer: &Mutex<Timer>) {
    let mut buffer = vec![0; 1 << 16];
    // `read` retries after an interruption.
    while let Some(bytes) = read(&mut fuse_device, &mut buffer) {
        let Some(call) = FuseRequest::read(bytes) else { return };
        if needs_no_reply(call.operation) {
            continue;
        }
        let (error, reply) = match lock(timer).handle(&call) {
            Ok(reply) => (0, reply),
            Err(error) => (-error.raw_os_error(), Vec::new()),
        };
        let length = u32::try_from(16 + reply.len()).unwrap_or(u32::MAX);
        let head = [length.to_ne_bytes(), error.to_ne_bytes()].concat();
        // This fails if the request was aborted, which is harmless.
        let _ = fuse_device.write_all(&[&*head, &call.unique, &reply].concat());
    }
}

fn read<'a>(fuse_device: &mut File, buffer: &'a mut [u8]) -> Option<&'a [u8]> {
    loop {
        match fuse_device.read(buffer) {
            Ok(count) => return buffer.get(..count),
            Err(error) if Errno::from_io_error(&error) == Some(Errno::NODEV) => return None,
            Err(error) if Errno::from_io_error(&error) == Some(Errno::BADF) => return None,
            Err(_) => {}
        }
    }
}

/// Whether a request needs no reply: `FORGET`, `INTERRUPT` and `BATCH_FORGET`.
fn needs_no_reply(operation: u32) -> bool {
    matches!(operation, 2 | 36 | 42)
}

fn words(words: &[u32]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_ne_bytes()).collect()
}

/// Returns `fuse_attr_out` for an empty file that only root may use.
fn attributes() -> Vec<u8> {
    const MODE: usize = 4 + 15;
    const LINKS: usize = MODE + 1;
    let mut out = vec![0; 26];
    out[4] = 1;
    (out[MODE], out[LINKS]) = (0o100_600, 1);
    words(&out)
}
