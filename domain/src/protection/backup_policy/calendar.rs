//! A policy's times in its time zone. No handler may use the zone: the nodes' databases of zones can differ.

use std::{fmt, str::FromStr};

use jiff::{
    Timestamp,
    tz::{Offset, TimeZone},
};

use super::{Hours, Rules};
use crate::{
    time::{DAY_S, FIRST_MONDAY_S, HOUR_S, local_s},
    weekly::{EVERY_DAY, format_days, parse_day_list, parse_time},
};

const MINUTES_PER_DAY: u16 = 24 * 60;

/// The inverse of [`local_s`]. For a time that the zone skips or repeats, it returns the earlier candidate.
fn wall_ms(zone: &TimeZone, local_s: i64) -> u64 {
    let shown = Timestamp::from_second(local_s).map(|time| Offset::UTC.to_datetime(time));
    let time = shown.ok().and_then(|shown| zone.to_ambiguous_timestamp(shown).earlier().ok());
    time.and_then(|time| u64::try_from(time.as_millisecond()).ok()).unwrap_or(0)
}

impl Hours {
    fn start_s(self) -> i64 {
        i64::from(self.from) * 60
    }

    fn length_s(self) -> i64 {
        (i64::from(self.until) * 60 - self.start_s() - 1).rem_euclid(DAY_S) + 1
    }

    /// The number of days from the last window until this day, which counts from a Monday.
    fn days_since_window(self, day: i64) -> i64 {
        (0..7).find(|back| self.days & (1 << (day - back).rem_euclid(7)) != 0).unwrap_or(0)
    }

    /// The longest time between two windows, seconds.
    fn closed_s(self) -> i64 {
        let days = (0..7).map(|day| self.days_since_window(day)).max().unwrap_or(0);
        (days + 1) * DAY_S - self.length_s()
    }

    pub(super) fn is_valid(self) -> bool {
        let Hours { from, until, days } = self;
        (from != until || days > 0) && from.max(until) < MINUTES_PER_DAY && days < EVERY_DAY
    }
}

impl fmt::Display for Hours {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Hours { from, until, days } = *self;
        if days > 0 {
            write!(f, "{} ", format_days(days))?;
        }
        let until = if from == 0 && until == 0 { MINUTES_PER_DAY } else { until };
        write!(f, "{:02}:{:02}-{:02}:{:02}", from / 60, from % 60, until / 60, until % 60)
    }
}

impl FromStr for Hours {
    type Err = String;

    fn from_str(text: &str) -> Result<Hours, String> {
        let minutes = |time| parse_time(time).filter(|it| *it <= MINUTES_PER_DAY);
        let lower = text.trim().to_ascii_lowercase();
        let parse = || {
            let whole_days = parse_day_list(&lower).map(|_| (lower.as_str(), "0-24"));
            let (days, times) = whole_days.or(lower.rsplit_once(' ')).unwrap_or(("daily", &lower));
            let (from, until) = times.split_once('-')?;
            let [from, until] = [minutes(from)?, minutes(until)?].map(|it| it % MINUTES_PER_DAY);
            Some(Hours { from, until, days: parse_day_list(days)? % EVERY_DAY })
        };
        parse().filter(|hours| hours.is_valid()).ok_or_else(|| {
            format!(
                "{text:?} must be two different times of day, such as 22:00-06:00 or \"sat 2-5\""
            )
        })
    }
}

/// The latest period of a policy in which backups could begin. Each VM gets one backup in it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Period {
    /// Its start, Unix milliseconds.
    pub(super) start_wall_ms: u64,
    /// The start of the latest window, meaning the policy's hours on one day. Unix milliseconds.
    pub(super) opened_wall_ms: u64,
    /// The end of that window, if it has ended. Unix milliseconds.
    pub(super) closed_wall_ms: Option<u64>,
}

impl Rules {
    /// The default of [`Rules::max_age_s`]: twice the interval, plus the longest time outside `hours`.
    #[must_use]
    pub fn default_max_age_s(every_s: u32, hours: Option<Hours>) -> u32 {
        let closed_s = hours.and_then(|hours| u32::try_from(hours.closed_s()).ok());
        every_s.saturating_mul(2).saturating_add(closed_s.unwrap_or(0))
    }

    /// The time zone; UTC if none is set. `None` if this machine does not know it.
    #[must_use]
    pub fn zone(&self) -> Option<TimeZone> {
        match self.time_zone.as_str() {
            "" | "UTC" => Some(TimeZone::UTC),
            name => TimeZone::get(name).ok(),
        }
    }

    /// Returns the period at `now_ms`, Unix milliseconds. Periods are counted from the start of the hours, or from
    /// midnight: those shorter than a day on each day, longer ones from a Monday.
    pub(super) fn period(&self, zone: &TimeZone, now_ms: u64) -> Period {
        let (now, every) = (local_s(zone, now_ms), i64::from(self.every_s.max(1)));
        let (from, length) = self.hours.map_or((0, DAY_S), |it| (it.start_s(), it.length_s()));
        let day = (now - from - FIRST_MONDAY_S).div_euclid(DAY_S);
        let day = day - self.hours.map_or(0, |hours| hours.days_since_window(day));
        let opened = FIRST_MONDAY_S + day * DAY_S + from;
        let last_open = now.min(opened + length - 1);
        let origin = if every < DAY_S { opened } else { FIRST_MONDAY_S + from };
        let start = last_open - (last_open - origin).rem_euclid(every);
        // Short periods also recur in the hour that is repeated when summer time ends.
        let start_wall_ms = match every <= HOUR_S && last_open == now {
            true => (now_ms / 1_000).saturating_sub(now.abs_diff(start)) * 1_000,
            false => wall_ms(zone, start),
        };
        Period {
            start_wall_ms,
            opened_wall_ms: wall_ms(zone, opened),
            closed_wall_ms: (last_open < now).then(|| wall_ms(zone, opened + length)),
        }
    }
}
