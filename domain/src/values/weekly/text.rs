//! The text form of schedules.

use std::fmt;

use super::{EVERY_DAY, Schedule, Window};
use crate::limit;

const DAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

impl Schedule {
    /// Reads a schedule, and checks it for the year after `wall_ms`. An empty `time_zone` means UTC.
    ///
    /// # Errors
    /// If the text is malformed or contradicts itself, this machine does not know the zone, or the zone skips one of
    /// the times.
    pub fn parse(text: &str, time_zone: &str, wall_ms: u64) -> Result<Schedule, String> {
        let entries = text.split(';').map(str::trim).filter(|entry| !entry.is_empty());
        let windows = entries.take(limit::SCHEDULE_WINDOWS_MAX + 1).map(|entry| {
            parse_window(&entry.to_ascii_lowercase()).ok_or_else(|| {
                let entry = limit::truncate_to(entry, 64);
                format!("{entry:?} must be days and two different times, such as \"mon-fri 7-20\"")
            })
        });
        let windows: Vec<Window> = windows.collect::<Result<_, _>>()?;
        let has_counts = windows.iter().any(|window| window.count.is_some());
        let schedule = Schedule { windows, time_zone: time_zone.to_owned() };
        let problem = schedule.problem(has_counts).or_else(|| schedule.zone_problem(wall_ms));
        problem.map_or(Ok(schedule), Err)
    }
}

fn parse_window(text: &str) -> Option<Window> {
    let (text, count) = match text.split_once('=') {
        Some((text, count)) => (text.trim(), Some(count.trim().parse().ok()?)),
        None => (text, None),
    };
    let (days, times) = text.rsplit_once(' ').unwrap_or(("daily", text));
    let days = parse_day_list(days)?;
    let (from, until) = times.split_once('-')?;
    let window = Window { days, from: parse_time(from)?, until: parse_time(until)?, count };
    window.is_valid().then_some(window)
}

/// Reads days in lower case, such as `mon-wed,sat`.
pub(crate) fn parse_day_list(text: &str) -> Option<u8> {
    text.split(',').try_fold(0, |all, part| Some(all | parse_days(part.trim())?))
}

/// Reads `daily`, `mon`, or a range such as `fri-mon`.
fn parse_days(text: &str) -> Option<u8> {
    if text == "daily" {
        return Some(EVERY_DAY);
    }
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let position = |name: &str| DAYS.iter().position(|day| *day == name);
    let (first, last) = (position(first)?, position(last)?);
    let last = if last < first { last + 7 } else { last };
    Some((first..=last).fold(0, |days, day| days | (1 << (day % 7))))
}

pub(crate) fn parse_time(text: &str) -> Option<u16> {
    let (hour, digits) = text.split_once(':').unwrap_or((text, "00"));
    let (hour, minute) = (hour.parse::<u16>().ok()?, digits.parse::<u16>().ok()?);
    (hour <= 24 && minute < 60 && digits.len() == 2).then(|| hour * 60 + minute)
}

pub(crate) fn format_days(days: u8) -> String {
    if days == EVERY_DAY {
        return "daily".to_owned();
    }
    let numbers: Vec<usize> = (0..7).filter(|day| days & (1 << day) != 0).collect();
    let runs = numbers.chunk_by(|a, b| a + 1 == *b).flat_map(|run| match run {
        [first, _, .., last] => vec![format!("{}-{}", DAYS[*first], DAYS[*last])],
        short => short.iter().map(|day| DAYS[*day].to_owned()).collect(),
    });
    runs.collect::<Vec<_>>().join(",")
}

impl fmt::Display for Window {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [from, until] = [self.from, self.until].map(|time| match (time / 60, time % 60) {
            (hour, 0) => hour.to_string(),
            (hour, minute) => format!("{hour}:{minute:02}"),
        });
        write!(f, "{} {from}-{until}", format_days(self.days))?;
        self.count.map_or(Ok(()), |count| write!(f, "={count}"))
    }
}

/// Writes the windows, without the time zone.
impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.windows.iter().map(Window::to_string).collect::<Vec<_>>().join("; "))
    }
}
