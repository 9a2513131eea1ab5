//! Units of time, and local times. No handler may use a time zone: the nodes' databases of zones can differ.

use jiff::{Timestamp, tz::TimeZone};

/// Milliseconds in an hour.
pub const HOUR_MS: u64 = 3_600_000;
/// Milliseconds in a day.
pub const DAY_MS: u64 = 24 * HOUR_MS;
/// Hours in the average month, for which monthly prices are quoted.
pub const HOURS_PER_MONTH: u64 = 730;
pub(crate) const HOUR_S: i64 = 3_600;
pub(crate) const DAY_S: i64 = 24 * HOUR_S;
/// 5 January 1970. Weeks are counted from it.
pub(crate) const FIRST_MONDAY_S: i64 = 4 * DAY_S;

pub(crate) fn timestamp(wall_ms: u64) -> Timestamp {
    let time = i64::try_from(wall_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    time.unwrap_or(Timestamp::MAX)
}

/// Converts Unix milliseconds to the seconds since 1970 that a clock in `zone` shows. Each of its days has [`DAY_S`].
pub(crate) fn local_s(zone: &TimeZone, wall_ms: u64) -> i64 {
    let time = timestamp(wall_ms);
    time.as_second() + i64::from(zone.to_offset(time).seconds())
}
