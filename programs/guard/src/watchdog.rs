//! The watchdog device, which resets the machine unless the guard keeps resetting its timer. It covers a guard that
//! hangs and a guest that cannot be killed.

use std::{
    fs::{File, OpenOptions},
    io::{self, Write},
    path::Path,
};

use anyhow::{Context, Result, ensure};
use guard::WATCHDOG_TIMEOUT;
use rustix::{
    io::Errno,
    ioctl::{Getter, Opcode, Updater, ioctl, opcode},
};

/// An armed watchdog device.
pub(crate) struct Watchdog {
    device: File,
    /// Whether it stays armed when this process is killed.
    survives_kill: bool,
}

impl Watchdog {
    /// Opens the device, which arms it, and sets and verifies its timeout.
    pub(crate) fn open(path: &Path) -> Result<Watchdog> {
        let opened = OpenOptions::new().write(true).open(path);
        let device = opened.with_context(|| format!("cannot open {}", path.display()))?;
        // A device that does not report its options is not relied on.
        let survives_kill = options(&device).is_ok_and(|options| options & MAGIC_CLOSE != 0);
        let watchdog = Watchdog { device, survives_kill };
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

    /// Whether the watchdog still fires if this process is killed. Some devices disarm on any close, including the
    /// kernel's at process exit.
    pub(crate) fn survives_kill(&self) -> bool {
        self.survives_kill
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

/// `struct watchdog_info`: options, firmware version, and a name of 32 bytes.
type WatchdogInfo = [u32; 10];

/// Reads the device's `WDIOF_*` flags.
#[allow(unsafe_code, reason = "the ioctl has no safe wrapper")]
fn options(device: &File) -> Result<u32, Errno> {
    const WDIOC_GETSUPPORT: Opcode = opcode::read::<WatchdogInfo>(b'W', 0);
    // SAFETY: for this opcode the kernel writes one `struct watchdog_info`, which has the size of `WatchdogInfo` and may
    // hold any bytes.
    let support: WatchdogInfo =
        unsafe { ioctl(device, Getter::<WDIOC_GETSUPPORT, WatchdogInfo>::new())? };
    Ok(support[0])
}

/// Returns the timeout that the device actually set, seconds.
#[allow(unsafe_code, reason = "the ioctl has no safe wrapper")]
fn set_timeout(device: &File, mut timeout_s: i32) -> Result<i32, Errno> {
    const WDIOC_SETTIMEOUT: Opcode = opcode::read_write::<i32>(b'W', 6);
    // SAFETY: for this opcode the kernel reads and writes one int, and the updater holds one.
    unsafe { ioctl(device, Updater::<WDIOC_SETTIMEOUT, i32>::new(&mut timeout_s))? };
    Ok(timeout_s)
}
