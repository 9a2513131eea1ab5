//! A schedule's times in its time zone. No handler may call these functions.

use jiff::{
    Timestamp,
    tz::{AmbiguousOffset, AmbiguousTimestamp, Offset, TimeZone},
};
use serde::{Deserialize, Serialize};

use super::{DAY_MINUTES, Schedule};
use crate::time::{DAY_S, FIRST_MONDAY_S, local_s};

const WEEK_S: i64 = 7 * DAY_S;

/// A moment at which a schedule changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Edge {
    /// Unix milliseconds.
    pub wall_ms: u64,
    /// Whether a window applies from then on.
    pub on: bool,
}

impl Schedule {
    /// The time zone. `None` if this machine does not know it.
    #[must_use]
    pub fn zone(&self) -> Option<TimeZone> {
        match self.time_zone.as_str() {
            "" | "UTC" => Some(TimeZone::UTC),
            name => TimeZone::get(name).ok(),
        }
    }

    /// The count at this time. `None` outside all windows, or if the zone is unknown.
    #[must_use]
    pub fn count_at(&self, wall_ms: u64) -> Option<u32> {
        let last = self.changes_around(wall_ms)?.filter(|(at, _)| *at <= wall_ms).max();
        // A schedule without changes has the same count all week.
        self.window_at(last.map_or(0, |(_, minute)| minute))?.count
    }

    /// The latest edge up to this time. `None` if the schedule never changes, or if the zone is unknown.
    #[must_use]
    pub fn last_edge(&self, wall_ms: u64) -> Option<Edge> {
        let last = self.changes_around(wall_ms)?.filter(|(at, _)| *at <= wall_ms).max();
        last.map(|change| self.edge(change))
    }

    /// The first edge after this time.
    #[must_use]
    pub fn next_edge(&self, wall_ms: u64) -> Option<Edge> {
        let next = self.changes_around(wall_ms)?.filter(|(at, _)| *at > wall_ms).min();
        next.map(|change| self.edge(change))
    }

    fn edge(&self, (wall_ms, minute): (u64, u16)) -> Edge {
        Edge { wall_ms, on: self.window_at(minute).is_some() }
    }

    /// The changes of the last, this and the next week: Unix milliseconds, and the minute of the week. A time that the
    /// zone repeats counts once, and one that it skips comes as much later.
    fn changes_around(&self, wall_ms: u64) -> Option<impl Iterator<Item = (u64, u16)>> {
        let zone = self.zone()?;
        let monday_s = monday_s(&zone, wall_ms);
        let all = self.changes().flat_map(|minute| (-1..=1).map(move |week| (week, minute)));
        Some(all.filter_map(move |(week, minute)| {
            let time = resolve(&zone, monday_s + week * WEEK_S, minute)?.compatible().ok()?;
            Some((u64::try_from(time.as_millisecond()).ok()?, minute))
        }))
    }

    /// Returns a message if the zone is unknown, or skips a change within a year.
    pub(super) fn zone_problem(&self, wall_ms: u64) -> Option<String> {
        let name = &self.time_zone;
        let Some(zone) = self.zone() else {
            return Some(format!("there is no time zone {name:?}; name one such as Europe/Berlin"));
        };
        let monday_s = monday_s(&zone, wall_ms);
        // Some zones skip midnight, but the beginning of a day is never ambiguous.
        let changes = self.changes().filter(|minute| minute % DAY_MINUTES != 0);
        let all = changes.flat_map(|minute| (0..=53).map(move |week| (week, minute)));
        let skipped = all
            .filter_map(|(week, minute)| resolve(&zone, monday_s + week * WEEK_S, minute))
            .find(|time| matches!(time.offset(), AmbiguousOffset::Gap { .. }))?;
        let time = skipped.datetime().strftime("%H:%M on %Y-%m-%d");
        Some(format!("summer time in {name} skips {time}; choose another time, or the zone UTC"))
    }
}

/// The beginning of the week, as [`local_s`] counts.
fn monday_s(zone: &TimeZone, wall_ms: u64) -> i64 {
    let now_s = local_s(zone, wall_ms);
    now_s - (now_s - FIRST_MONDAY_S).rem_euclid(WEEK_S)
}

fn resolve(zone: &TimeZone, monday_s: i64, minute: u16) -> Option<AmbiguousTimestamp> {
    let shown = Timestamp::from_second(monday_s + i64::from(minute) * 60).ok()?;
    Some(zone.to_ambiguous_timestamp(Offset::UTC.to_datetime(shown)))
}
