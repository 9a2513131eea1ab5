//! Watchdog devices, which reset the machine unless the guard keeps resetting their timers. They cover a guard that
//! hangs and a guest that cannot be killed.
//!
//! Only the kernel's `softdog` counts as proof, since hardware need not keep the time that it reports: Intel's `iTCO_wdt`
//! takes twice as long on many boards. Such a device is fed too, and resets a machine whose kernel hangs.

use std::{
    fs::{File, OpenOptions},
    io::{self, Write},
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, ensure};
use guard::{SOFTDOG_IDENTITY, WATCHDOG_TIMEOUT};
use rustix::{
    io::Errno,
    ioctl::{Getter, Opcode, Updater, ioctl, opcode},
};

/// An armed watchdog device.
pub(crate) struct Watchdog {
    device: File,
    is_proof: bool,
}

/// The device of the kernel's `softdog`, if that module is loaded. /dev/watchdog may be the hardware's.
pub(crate) fn find_softdog() -> Option<PathBuf> {
    let mut devices = std::fs::read_dir("/sys/class/watchdog").ok()?.flatten();
    let softdog = devices.find(|device| {
        let identity = std::fs::read_to_string(device.path().join("identity"));
        identity.is_ok_and(|identity| identity.trim_end() == SOFTDOG_IDENTITY)
    })?;
    Some(Path::new("/dev").join(softdog.file_name()))
}

impl Watchdog {
    /// Opens the device, which arms it, and sets and verifies its timeout.
    pub(crate) fn open(path: &Path) -> Result<Watchdog> {
        let opened = OpenOptions::new().write(true).open(path);
        let device = opened.with_context(|| format!("cannot open {}", path.display()))?;

        // Without magic close, a device disarms when the kernel closes it for a guard that was killed.
        let is_proof = describe(&device).is_ok_and(|info| {
            info.options & MAGIC_CLOSE != 0 && info.identity() == SOFTDOG_IDENTITY.as_bytes()
        });
        let watchdog = Watchdog { device, is_proof };

        let configured = watchdog.configure();
        if configured.is_err() {
            // An unusable watchdog must not reset the machine.
            let _ = watchdog.disarm();
        }
        configured.with_context(|| format!("{} cannot be used as the watchdog", path.display()))?;
        Ok(watchdog)
    }

    fn configure(&self) -> Result<()> {
        let wanted_s = i32::try_from(WATCHDOG_TIMEOUT.as_secs())?;
        let timeout_s = set_timeout(&self.device, wanted_s).context("its timeout cannot be set")?;
        ensure!(timeout_s == wanted_s, "its timeout is {timeout_s} s instead of {wanted_s} s");
        Ok(self.pet()?)
    }

    /// Whether the watchdog is known to fire in time, also if this process is killed.
    pub(crate) const fn is_proof(&self) -> bool {
        self.is_proof
    }

    /// Resets the watchdog's timer.
    pub(crate) fn pet(&self) -> io::Result<()> {
        (&self.device).write_all(b"\0")
    }

    /// Makes the watchdog disarm when it is closed.
    pub(crate) fn disarm(&self) -> io::Result<()> {
        (&self.device).write_all(b"V")
    }
}

/// `WDIOF_MAGICCLOSE`: closing the device disarms it only after `V` was written.
const MAGIC_CLOSE: u32 = 0x0100;

/// `struct watchdog_info`.
#[repr(C)]
struct WatchdogInfo {
    /// The `WDIOF_*` flags.
    options: u32,
    firmware_version: u32,
    identity: [u8; 32],
}

impl WatchdogInfo {
    fn identity(&self) -> &[u8] {
        self.identity.split(|byte| *byte == 0).next().unwrap_or_default()
    }
}

#[allow(unsafe_code, reason = "the ioctl has no safe wrapper")]
fn describe(device: &File) -> Result<WatchdogInfo, Errno> {
    const WDIOC_GETSUPPORT: Opcode = opcode::read::<WatchdogInfo>(b'W', 0);
    // SAFETY: for this opcode the kernel writes one `struct watchdog_info`, which has the size of `WatchdogInfo` and may
    // hold any bytes.
    unsafe { ioctl(device, Getter::<WDIOC_GETSUPPORT, WatchdogInfo>::new()) }
}

/// Returns the timeout that the device actually set, seconds.
#[allow(unsafe_code, reason = "the ioctl has no safe wrapper")]
fn set_timeout(device: &File, mut timeout_s: i32) -> Result<i32, Errno> {
    const WDIOC_SETTIMEOUT: Opcode = opcode::read_write::<i32>(b'W', 6);
    // SAFETY: for this opcode the kernel reads and writes one int, and the updater holds one.
    unsafe { ioctl(device, Updater::<WDIOC_SETTIMEOUT, i32>::new(&mut timeout_s))? };
    Ok(timeout_s)
}
