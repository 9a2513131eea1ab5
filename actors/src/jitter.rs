//! Keeps the retries of many nodes and jobs from coming all at once.

use std::time::Duration;

/// Returns a random delay within a quarter of this one.
pub(crate) fn with_jitter(delay: Duration) -> Duration {
    delay.mul_f64(0.75 + fastrand::f64() / 2.0)
}
