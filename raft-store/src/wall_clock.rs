//! The wall clock of all nodes in this process: for timestamps, bills and the expiry of credentials. Leases never use it.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, UNIX_EPOCH},
};

static LAG_MS: AtomicU64 = AtomicU64::new(0);

/// Unix milliseconds.
#[must_use]
pub fn wall_ms() -> u64 {
    millis(UNIX_EPOCH.elapsed().unwrap_or_default()).saturating_sub(LAG_MS.load(Ordering::Relaxed))
}

/// Sets how far this clock is behind the machine's. Only `novacron dev --sample` does that; see docs/adr/0061.
pub fn set_lag(lag: Duration) {
    LAG_MS.store(millis(lag), Ordering::Relaxed);
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
