//! Calendar months, in UTC.

use std::{fmt, str::FromStr};

use jiff::{Timestamp, civil::Date, tz::Offset};
use serde::{Deserialize, Serialize};

use super::DAY_MS;

/// A calendar month in UTC, written `2026-12`. It is stored as the number of months since January 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Month(u16);

/// The text is not a valid [`Month`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("there is no month {0:?}; write year and month, such as 2026-12")]
pub struct InvalidMonth(String);

const FIRST_YEAR: u16 = 1970;
#[rustfmt::skip]
const NAMES: [&str; 12] = [
    "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November", "December",
];

impl Month {
    /// The last month, in the year 7431. It also stands for "never".
    pub const LAST: Month = Month(u16::MAX);

    /// The month of a time in Unix milliseconds.
    #[must_use]
    pub fn of(wall_ms: u64) -> Month {
        let time = i64::try_from(wall_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let date = time.map(|time| Offset::UTC.to_datetime(time));
        date.and_then(|date| Month::new(date.year().unsigned_abs(), date.month().unsigned_abs()))
            .unwrap_or(Month::LAST)
    }

    fn new(year: u16, month: u8) -> Option<Month> {
        let in_year = u16::from(month.checked_sub(1).filter(|month| *month < 12)?);
        year.checked_sub(FIRST_YEAR)?.checked_mul(12)?.checked_add(in_year).map(Month)
    }

    /// Its first moment, Unix milliseconds.
    #[must_use]
    pub fn start_wall_ms(self) -> u64 {
        let (year, month) = self.year_and_month();
        let date = Date::new(year.cast_signed(), month.cast_signed(), 1);
        let start = date.and_then(|date| Offset::UTC.to_timestamp(date.at(0, 0, 0, 0)));
        start.expect("every month up to the last is a date").as_millisecond().unsigned_abs()
    }

    /// The first moment of the next month, Unix milliseconds.
    #[must_use]
    pub fn end_wall_ms(self) -> u64 {
        self.next().start_wall_ms()
    }

    /// The number of its days.
    #[must_use]
    pub fn days(self) -> usize {
        usize::try_from((self.end_wall_ms() - self.start_wall_ms()) / DAY_MS).unwrap_or_default()
    }

    /// The following month.
    #[must_use]
    pub const fn next(self) -> Month {
        Month(self.0.saturating_add(1))
    }

    /// The month `count` months earlier.
    #[must_use]
    pub const fn minus(self, count: u16) -> Month {
        Month(self.0.saturating_sub(count))
    }

    /// Its English name: `January`.
    #[must_use]
    pub fn name(self) -> &'static str {
        NAMES[usize::from(self.0 % 12)]
    }

    const fn year_and_month(self) -> (u16, u8) {
        (FIRST_YEAR + self.0 / 12, (self.0 % 12) as u8 + 1)
    }
}

impl fmt::Display for Month {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (year, month) = self.year_and_month();
        write!(formatter, "{year}-{month:02}")
    }
}

impl FromStr for Month {
    type Err = InvalidMonth;

    fn from_str(text: &str) -> Result<Month, InvalidMonth> {
        let parts = text.trim().split_once('-');
        parts
            .and_then(|(year, month)| Month::new(year.parse().ok()?, month.parse().ok()?))
            .ok_or_else(|| InvalidMonth(text.chars().take(32).collect()))
    }
}
