//! Weekly schedules, for the counts of VM groups and for VMs that are off at certain times.
//!
//! Nodes' databases of time zones can differ, so no handler evaluates a schedule: the leader proposes the result.

mod calendar;
mod text;

pub use calendar::Edge;
pub(crate) use text::{format_days, parse_day_list, parse_time};

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::limit;

const DAY_MINUTES: u16 = 24 * 60;
const WEEK_MINUTES: u16 = 7 * DAY_MINUTES;
pub(crate) const EVERY_DAY: u8 = 0x7f;

/// Times of the week, written as `mon-fri 7-20; sat,sun 9:30-14`. For a group each has a count: `mon-fri 7-20=4`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Schedule {
    /// Windows may overlap only if they have the same count.
    pub windows: Vec<Window>,
    /// The IANA time zone. Empty: UTC.
    pub time_zone: String,
}

/// A time of day on some days of the week.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Window {
    /// The days on which it begins, as bits. The lowest is Monday.
    pub days: u8,
    /// The start, minutes since midnight.
    pub from: u16,
    /// The end, up to 1,440. It is on the next day if it is before `from`.
    pub until: u16,
    /// The group's lowest count. `None` in the schedule of a VM.
    pub count: Option<u32>,
}

impl Window {
    const fn is_valid(self) -> bool {
        matches!(self.days, 1..=EVERY_DAY)
            && self.from < DAY_MINUTES
            && self.until <= DAY_MINUTES
            && self.from != self.until
    }

    /// Its times in minutes since Monday began. The last one can reach into the next week.
    fn spans(self) -> impl Iterator<Item = Range<u16>> {
        let until = if self.until < self.from { self.until + DAY_MINUTES } else { self.until };
        let days = (0..7_u16).filter(move |day| self.days & (1 << day) != 0);
        days.map(move |day| day * DAY_MINUTES + self.from..day * DAY_MINUTES + until)
    }

    /// Whether it has this minute of the week.
    fn contains(self, minute: u16) -> bool {
        self.spans().any(|span| span.contains(&minute) || span.contains(&(minute + WEEK_MINUTES)))
    }
}

impl Schedule {
    fn window_at(&self, minute: u16) -> Option<&Window> {
        self.windows.iter().find(|window| window.contains(minute))
    }

    /// The minutes of the week at which a window begins or ends, unless another one with its count continues it.
    fn changes(&self) -> impl Iterator<Item = u16> {
        let spans = self.windows.iter().flat_map(|window| window.spans());
        let count = move |minute: u16| self.window_at(minute % WEEK_MINUTES).map(|it| it.count);
        let ends = spans.flat_map(|span| [span.start, span.end % WEEK_MINUTES]);
        ends.filter(move |minute| count(*minute) != count(minute + WEEK_MINUTES - 1))
    }

    /// Returns what is wrong regardless of the time zone. `has_counts` is true for a group.
    pub(crate) fn problem(&self, has_counts: bool) -> Option<String> {
        let (windows, max) = (&self.windows, limit::SCHEDULE_WINDOWS_MAX);
        if !(1..=max).contains(&windows.len()) || !windows.iter().all(|it| it.is_valid()) {
            return Some(format!("must have 1 to {max} entries such as \"mon-fri 7-20\""));
        }
        if self.time_zone.len() > limit::LABEL_VALUE_BYTES_MAX {
            return Some("needs a time zone such as Europe/Berlin".to_owned());
        }
        if let Some(window) = windows.iter().find(|it| it.count.is_some() != has_counts) {
            return Some(match has_counts {
                true => format!("\"{window}\" has no number of VMs; write \"{window}=4\""),
                false => format!("\"{window}\" has a number of VMs; leave it out for a single VM"),
            });
        }
        let mut pairs = windows.iter().flat_map(|a| windows.iter().map(move |b| (a, b)));
        let (a, b) =
            pairs.find(|(a, b)| a.count != b.count && b.spans().any(|it| a.contains(it.start)))?;
        Some(format!("\"{a}\" contradicts \"{b}\"; change the times so that they do not overlap"))
    }
}
