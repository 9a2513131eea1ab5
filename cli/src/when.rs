//! Parses and formats times and durations.

use std::time::Duration;

use client::v1::{self, clusters_client::ClustersClient};
use domain::{cost::DAY_MS, limit::EXPIRY_MS_MAX};
use jiff::{
    Timestamp, ZonedDateTime,
    civil::{Date, DateTime},
    fmt::rfc2822::DateTimeParser,
    tz::Offset,
};

use crate::{Session, unit::time_ms};

/// Returns the time by a node's clock, in whole seconds. This machine's may be off by hours.
pub(crate) async fn cluster_time(session: &Session) -> Result<Timestamp, client::Error> {
    let call = session.client.call(v1::GetVersionRequest {}, async |channel, request| {
        let response = ClustersClient::new(channel).get_version(request).await?;
        let date = response.metadata().get("date").and_then(|date| date.to_str().ok());
        let time = date.and_then(|date| DateTimeParser::new().parse_timestamp(date).ok());
        Ok(tonic::Response::new(time))
    });
    Ok(call.await?.unwrap_or_else(Timestamp::now))
}

/// Parses a duration such as `90`, `1.5s` or `10m`. A number without a unit is seconds.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    time_ms(text, 1_000).map(Duration::from_millis).ok_or_else(|| USAGE.to_owned())
}

/// Parses a duration into whole seconds: `90`, `90s`, `10m`, `6h`, `7d` or `2w`.
pub(crate) fn seconds(text: &str) -> Result<u32, String> {
    let ms = time_ms(text, 1_000).filter(|ms| ms.is_multiple_of(1_000));
    ms.and_then(|ms| u32::try_from(ms / 1_000).ok()).ok_or_else(|| USAGE.to_owned())
}

/// Parses a duration into milliseconds. A number without a unit is seconds.
pub(crate) fn seconds_as_ms(text: &str) -> Result<u64, String> {
    time_ms(text, 1_000).ok_or_else(|| USAGE.to_owned())
}

/// Parses a short duration into milliseconds. A number without a unit is milliseconds.
pub(crate) fn milliseconds(text: &str) -> Result<u32, String> {
    let ms = time_ms(text, 1).and_then(|ms| u32::try_from(ms).ok());
    ms.ok_or_else(|| "use a time such as 300ms or 2s".to_owned())
}

/// Formats seconds in the largest unit of [`seconds`] that divides them, up to days.
pub(crate) fn format_seconds(seconds: u32) -> String {
    let units = [(86_400, 'd'), (3_600, 'h'), (60, 'm')];
    let unit = units.into_iter().find(|(size, _)| seconds.is_multiple_of(*size));
    let (size, letter) = unit.unwrap_or((1, 's'));
    format!("{}{letter}", seconds / size)
}

const USAGE: &str = "use a time such as 90s, 6h or 7d";

/// Parses the end of a VM: a duration from now, a time as [`moment`] takes it, or `none`. Returns RFC 3339, or an
/// empty text for `none`.
pub(crate) fn until(text: &str) -> Result<String, String> {
    until_at(text.trim(), &ZonedDateTime::now())
}

fn until_at(text: &str, zoned_now: &ZonedDateTime) -> Result<String, String> {
    const DAYS_MAX: i64 = (EXPIRY_MS_MAX / DAY_MS).cast_signed();
    if text == "none" {
        return Ok(String::new());
    }
    // The VM is deleted at that time, so `8` is not taken for seconds.
    let duration = seconds(text).ok().filter(|_| text.ends_with(char::is_alphabetic));
    let now = zoned_now.timestamp();
    let end = match duration {
        Some(seconds) => Timestamp::from_second(now.as_second() + i64::from(seconds)).ok(),
        None => moment_at(text, zoned_now).ok().filter(|_| seconds(text).is_err()),
    };
    let end = end.ok_or("use a time such as 8h, 7d or 2026-12-31T18:00:00Z, or `none`")?;
    match end.as_second() - now.as_second() {
        ..=0 => Err("must be in the future".to_owned()),
        ahead if ahead > DAYS_MAX * 86_400 => Err(format!("must be at most {DAYS_MAX}d")),
        _ => Ok(end.to_string()),
    }
}

/// Parses a time to come: the next `22:00`, `"2026-12-31 22:00"` in local time, RFC 3339 or `2h`. Returns RFC 3339.
pub(crate) fn next(text: &str) -> Result<String, String> {
    next_at(text.trim(), &ZonedDateTime::now()).map(|time| time.to_string())
}

fn next_at(text: &str, now: &ZonedDateTime) -> Result<Timestamp, String> {
    let local =
        |time: DateTime| Some(time.to_zoned_datetime(now.time_zone().clone()).ok()?.timestamp());
    let today_or_tomorrow = || {
        let time = format!("{text:0>5}").parse().ok().filter(|_| text.contains(':'))?;
        let days = [now.date(), now.date().tomorrow().ok()?];
        days.into_iter()
            .filter_map(|day| local(day.to_datetime(time)))
            .find(|it| *it > now.timestamp())
    };
    let later = || until_at(text, now).ok()?.parse().ok();
    let time = text
        .parse()
        .ok()
        .or_else(|| local(text.parse().ok()?))
        .or_else(today_or_tomorrow)
        .or_else(later);
    let time = time.ok_or("use a time such as 22:00, \"2026-12-31 22:00\" or 2h")?;
    if time > now.timestamp() { Ok(time) } else { Err("must be in the future".to_owned()) }
}

/// Parses a day in UTC, or RFC 3339. Returns RFC 3339.
pub(crate) fn date(text: &str) -> Result<String, String> {
    let midnight = |_| Offset::UTC.to_timestamp(text.parse::<Date>()?.at(0, 0, 0, 0));
    let time = text.parse::<Timestamp>().or_else(midnight);
    time.map(|time| time.to_string()).map_err(|_| "use a date such as 2025-03-01".to_owned())
}

/// The start of a range of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Since {
    /// After this revision.
    Revision(u64),
    /// At or after this time.
    Time(Timestamp),
}

/// Reads `24h`, `2026-12-19`, `"2026-12-19 14:00"` in local time, RFC 3339, or a revision.
pub(crate) fn since(text: &str) -> Result<Since, String> {
    since_at(text.trim(), &ZonedDateTime::now())
}

fn since_at(text: &str, now: &ZonedDateTime) -> Result<Since, String> {
    if let Ok(revision) = text.parse() {
        return Ok(Since::Revision(revision));
    }
    if let Ok(seconds) = seconds(text) {
        let back = jiff::SignedDuration::from_secs(seconds.into());
        return now.timestamp().checked_sub(back).map(Since::Time).map_err(|it| it.to_string());
    }
    if let Ok(time) = text.parse() {
        return Ok(Since::Time(time));
    }
    let local =
        text.parse::<DateTime>().and_then(|time| time.to_zoned_datetime(now.time_zone().clone()));
    local.map(|time| Since::Time(time.timestamp())).map_err(|_| {
        "use a time such as 24h, 2026-12-19 or \"2026-12-19 14:00\", or a revision".to_owned()
    })
}

/// Parses a time in the past as [`since`] does, but a day alone means its end.
///
/// # Errors
/// If the text is not a time.
pub fn moment(text: &str) -> Result<Timestamp, String> {
    moment_at(text.trim(), &ZonedDateTime::now())
}

fn moment_at(text: &str, now: &ZonedDateTime) -> Result<Timestamp, String> {
    let is_day = text.parse::<Date>().is_ok_and(|day| day.to_string() == text);
    let text = if is_day { format!("{text} 23:59:59") } else { text.to_owned() };
    match since_at(&text, now) {
        Ok(Since::Time(time)) => Ok(time),
        Ok(Since::Revision(_)) | Err(_) => {
            Err("use a time such as 3d, 2026-12-19 or \"2026-12-19 14:00\"".to_owned())
        }
    }
}

/// Formats an API timestamp in local time, with its offset. Other text is returned unchanged.
pub(crate) fn local(text: &str) -> String {
    format_local(text, "%Y-%m-%d %H:%M:%S%:z")
}

/// Like [`local`], but without the offset.
pub(crate) fn local_without_offset(text: &str) -> String {
    format_local(text, "%Y-%m-%d %H:%M:%S")
}

fn format_local(text: &str, format: &str) -> String {
    let Ok(time) = text.parse::<Timestamp>() else { return text.to_owned() };
    let time = time.to_zoned_datetime(jiff::tz::TimeZone::system());
    time.strftime(format).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_of_day_is_the_next_one() {
        let now = "2026-12-19T14:00+01:00[+01:00]".parse().unwrap();
        for (text, expected) in [
            ("22:00", "2026-12-19T21:00:00Z"),
            ("3:30", "2026-12-20T02:30:00Z"),
            ("2026-12-21 08:00", "2026-12-21T07:00:00Z"),
            ("2026-12-21T08:00:00Z", "2026-12-21T08:00:00Z"),
            ("2h", "2026-12-19T15:00:00Z"),
            ("2026-12-18 22:00", "refused"),
            ("22", "refused"),
            ("none", "refused"),
        ] {
            assert_eq!(next_at(text, &now).ok(), expected.parse().ok(), "{text}");
        }
    }

    #[test]
    fn times_are_parsed_in_common_formats() {
        let now: ZonedDateTime = "2026-12-20T12:00:00+02:00[+02:00]".parse().unwrap();
        let check = |text: &str, expected: Option<&str>| {
            let expected = expected.map(|time| Since::Time(time.parse().unwrap()));
            assert_eq!(since_at(text, &now).ok(), expected, "{text:?}");
        };
        check("24h", Some("2026-12-19T10:00:00Z"));
        check("7d", Some("2026-12-13T10:00:00Z"));
        check("90s", Some("2026-12-20T09:58:30Z"));
        check("2026-12-19", Some("2026-12-18T22:00:00Z"));
        check("2026-12-19 14:00", Some("2026-12-19T12:00:00Z"));
        check("2026-12-19T14:00:30", Some("2026-12-19T12:00:30Z"));
        check("2026-12-19T14:00:00Z", Some("2026-12-19T14:00:00Z"));
        for wrong in ["", "h", "-5h", "yesterday", "2026-13-01", "99999999w", "5 h"] {
            check(wrong, None);
        }
        assert_eq!(since_at("281474976710700", &now), Ok(Since::Revision(281_474_976_710_700)));
    }

    #[test]
    fn a_day_as_a_moment_is_its_end() {
        let now: ZonedDateTime = "2026-12-20T12:00:00+02:00[+02:00]".parse().unwrap();
        for (text, expected) in [
            ("2026-12-19", Some("2026-12-19T21:59:59Z")),
            ("2026-12-19 14:00", Some("2026-12-19T12:00:00Z")),
            ("3d", Some("2026-12-17T10:00:00Z")),
            ("20261219", None),
            ("yesterday", None),
        ] {
            let found = moment_at(text, &now).ok().map(|time| time.to_string());
            assert_eq!(found.as_deref(), expected, "{text:?}");
        }
    }

    #[test]
    fn durations_are_formatted_as_they_are_typed() {
        for text in ["90s", "10m", "36h", "14d"] {
            assert_eq!(format_seconds(seconds(text).unwrap()), text);
        }
    }

    #[test]
    fn ends_are_durations_or_times_within_28_days() {
        let now = "2026-12-20T13:00:00.7+01:00[+01:00]".parse().unwrap();
        let usage = "use a time such as 8h, 7d or 2026-12-31T18:00:00Z, or `none`";
        for (text, expected) in [
            ("8h", Ok("2026-12-20T20:00:00Z")),
            ("28d", Ok("2027-01-17T12:00:00Z")),
            ("2026-12-31T19:00:00+01:00", Ok("2026-12-31T18:00:00Z")),
            ("none", Ok("")),
            ("60d", Err("must be at most 28d")),
            ("2027-06-01T00:00:00Z", Err("must be at most 28d")),
            ("0s", Err("must be in the future")),
            ("2026-12-19T00:00:00Z", Err("must be in the future")),
            ("8", Err(usage)),
            ("8.0", Err(usage)),
            ("1h30m", Ok("2026-12-20T13:30:00Z")),
            ("90min", Ok("2026-12-20T13:30:00Z")),
            ("1h30", Err(usage)),
            ("2026-12-31", Ok("2026-12-31T22:59:59Z")),
            ("2026-12-31 18:00", Ok("2026-12-31T17:00:00Z")),
            ("", Err(usage)),
        ] {
            let expected = expected.map(str::to_owned).map_err(str::to_owned);
            assert_eq!(until_at(text, &now), expected, "{text:?}");
        }
    }

    #[test]
    fn dates_begin_at_midnight_in_utc() {
        for (text, expected) in [
            ("2025-03-01", Some("2025-03-01T00:00:00Z")),
            ("2025-03-01T09:00:00+01:00", Some("2025-03-01T08:00:00Z")),
            ("2025-02-30", None),
            ("2025", None),
        ] {
            assert_eq!(date(text).ok().as_deref(), expected, "{text:?}");
        }
    }

    #[test]
    fn durations_take_a_unit_or_default_to_seconds() {
        let check = |text: &str, expected: Option<u32>| {
            assert_eq!(seconds(text).ok(), expected, "{text:?}");
        };
        check("0", Some(0));
        check("60", Some(60));
        check("1m", Some(60));
        check("90d", Some(90 * 86_400));
        check("2w", Some(14 * 86_400));
        check("90 d", None);
        check("d", None);
        check("ü", None);
        check("99999999d", None);
    }
}
