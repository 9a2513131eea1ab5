//! Built-in price lists, for clouds without a pricing call. Each section has a line with region and date, then a line
//! for each machine type with its price. An empty line ends it.

use std::collections::BTreeMap;

use jiff::Timestamp;

/// The prices of one region.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Prices {
    /// The day on which they were read, Unix milliseconds.
    pub date_ms: u64,
    /// Millionths of a US dollar an hour, by machine type.
    pub micros_per_hour: BTreeMap<&'static str, u64>,
}

impl Prices {
    /// Returns a region's prices; none if the list lacks the region.
    pub(crate) fn find(list: &'static str, region: &str) -> Option<Prices> {
        let lines = list.lines().map(|line| line.split_once(' '));
        let mut lines = lines.skip_while(|words| words.is_none_or(|(name, _)| name != region));
        let (_, date) = lines.next()??;
        let read: Timestamp = format!("{date}T00:00:00Z").parse().ok()?;
        let types = lines.map_while(|words| {
            let (name, price) = words?;
            Some((name, price.parse().ok()?))
        });
        let date_ms = read.as_millisecond().try_into().ok()?;
        Some(Prices { date_ms, micros_per_hour: types.collect() })
    }

    /// The regions of a list.
    #[cfg(test)]
    pub(crate) fn regions(list: &'static str) -> Vec<&'static str> {
        let regions = list.split("\n\n").skip(1);
        regions.filter_map(|section| section.split(' ').next()).collect()
    }
}

/// Parses a decimal number into millionths, rounded down.
pub(crate) fn parse_micros(text: &str) -> Option<u64> {
    let (whole, part) = text.split_once('.').unwrap_or((text, ""));
    let part: String = part.chars().chain("000000".chars()).take(6).collect();
    whole.parse::<u64>().ok()?.checked_mul(1_000_000)?.checked_add(part.parse().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_exactly() {
        for (text, expected) in [
            ("0.0104000000000000", Some(10_400)),
            ("12", Some(12_000_000)),
            ("1.5", Some(1_500_000)),
            ("0.0000019", Some(1)),
            ("", None),
            ("-1", None),
            ("1.x", None),
            ("99999999999999999999", None),
        ] {
            assert_eq!(parse_micros(text), expected, "{text}");
        }
    }
}
