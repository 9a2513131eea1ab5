//! Panics that tests inject, to show that supervisors restart actors. Only in debug builds.

use std::{
    path::PathBuf,
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

/// The panic message. The lab searches logs for it.
const MESSAGE: &str = "a test planted this panic";
/// Number of panics per trigger.
const PANICS_PER_TRIGGER: usize = 5;
/// Polling interval for the trigger file.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

static PENDING: AtomicUsize = AtomicUsize::new(0);

/// Watches the file named by `NOVACRON_TEST_PANICS`. Whenever it appears, removes it and makes the next few active
/// actors panic.
pub fn watch() {
    let Some(file) = std::env::var_os("NOVACRON_TEST_PANICS").map(PathBuf::from) else { return };
    if !cfg!(debug_assertions) {
        return;
    }
    std::thread::spawn(move || {
        loop {
            if std::fs::remove_file(&file).is_ok() {
                PENDING.store(PANICS_PER_TRIGGER, Ordering::Relaxed);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    });
}

/// Panics if an injected panic is pending.
pub(crate) fn may_panic() {
    let one_less = |due: usize| due.checked_sub(1);
    if PENDING.try_update(Ordering::Relaxed, Ordering::Relaxed, one_less).is_ok() {
        #[allow(clippy::panic, reason = "a test injects this panic")]
        {
            panic!("{MESSAGE}");
        }
    }
}
