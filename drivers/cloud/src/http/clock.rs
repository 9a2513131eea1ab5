//! Tracks the cloud's time. A signature is valid for a few minutes, and the local clock may be off by more.

use std::{
    sync::atomic::{AtomicI64, Ordering},
    time::{Duration, SystemTime},
};

use http::{
    HeaderMap,
    header::{DATE, HeaderName},
};
use jiff::{Timestamp, fmt::rfc2822::DateTimeParser};

/// Clock skew above which errors mention it, seconds. Clouds permit 5 min or more.
const SKEW_S_MAX: u64 = 60;

/// How far the cloud's clock is ahead of this machine's.
#[derive(Default)]
pub(super) struct Clock {
    ahead_s: AtomicI64,
}

impl Clock {
    /// Updates the offset from a response's `Date`.
    pub(super) fn update(&self, headers: &HeaderMap) {
        if let Some(ahead_s) = ahead_s(headers) {
            self.ahead_s.store(ahead_s, Ordering::Relaxed);
        }
    }

    /// In seconds; 0 before the first response.
    pub(super) fn ahead_s(&self) -> i64 {
        self.ahead_s.load(Ordering::Relaxed)
    }

    /// The cloud's time.
    pub(super) fn now(&self) -> SystemTime {
        let (local, ahead_s) = (SystemTime::now(), self.ahead_s());
        let skew = Duration::from_secs(ahead_s.unsigned_abs());
        let remote = if ahead_s < 0 { local.checked_sub(skew) } else { local.checked_add(skew) };
        remote.unwrap_or(local)
    }
}

/// Returns how far a response's `Date` is ahead of the local clock, seconds.
pub(super) fn ahead_s(headers: &HeaderMap) -> Option<i64> {
    Some(header_unix_s(headers, &DATE)? - Timestamp::now().as_second())
}

/// The date in a header, Unix seconds.
pub(super) fn header_unix_s(headers: &HeaderMap, name: &HeaderName) -> Option<i64> {
    let date = DateTimeParser::new().parse_timestamp(headers.get(name)?).ok()?;
    Some(date.as_second())
}

/// Returns a message if the skew exceeds `SKEW_S_MAX`.
pub(super) fn skew_message(ahead_s: i64) -> Option<String> {
    let skew_s = ahead_s.unsigned_abs();
    let side = if ahead_s > 0 { "behind" } else { "ahead of" };
    (skew_s > SKEW_S_MAX).then(|| {
        format!("this node's clock is {skew_s} s {side} the cloud's: correct it, and keep it in sync with NTP")
    })
}

/// Returns a message if clock skew, not the credentials, may explain a refusal: the response showed that the signing
/// time was wrong by `corrected_s`. The next request uses the corrected time.
pub(super) fn skew_refusal(status: u16, corrected_s: i64) -> Option<String> {
    let skew_message = skew_message(corrected_s).filter(|_| matches!(status, 400 | 401 | 403))?;
    Some(format!("the cloud returned {status}; {skew_message}"))
}
