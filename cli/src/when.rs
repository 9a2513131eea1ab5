//! Parses and formats times and durations.

use jiff::{Timestamp, ZonedDateTime, civil::DateTime};

/// Parses a duration into seconds: `90`, `90s`, `10m`, `6h`, `7d` or `2w`.
pub(crate) fn seconds(text: &str) -> Result<u32, String> {
    let unit = text.chars().last().unwrap_or_default();
    let unit_seconds = match unit {
        's' => 1,
        'm' => 60,
        'h' => 3_600,
        'd' => 86_400,
        'w' => 604_800,
        _ => return text.parse().map_err(|_| USAGE.to_owned()),
    };
    let number = text.strip_suffix(unit).and_then(|number| number.parse::<u32>().ok());
    number.and_then(|number| number.checked_mul(unit_seconds)).ok_or_else(|| USAGE.to_owned())
}

const USAGE: &str = "use a time such as 90s, 6h or 7d";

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

/// Formats an API timestamp in local time. Other text is returned unchanged.
pub(crate) fn local(text: &str) -> String {
    let Ok(time) = text.parse::<Timestamp>() else { return text.to_owned() };
    time.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime("%Y-%m-%d %H:%M:%S").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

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
