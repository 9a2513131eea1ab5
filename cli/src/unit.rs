//! Parses numbers with units, and formats them as they are typed.

/// Units with their sizes, the largest first.
type Units = [(&'static str, u64)];

/// Units of time, in milliseconds.
const TIME: &Units = &[
    ("w", 604_800_000),
    ("d", 86_400_000),
    ("h", 3_600_000),
    ("m", 60_000),
    ("s", 1_000),
    ("ms", 1),
];
/// Units of size, in MiB.
const SIZE: &Units = &[("T", 1 << 20), ("G", 1 << 10), ("M", 1)];

/// Parses a decimal number and multiplies it by `factor`; `None` if the product is not whole. A sign is refused, since
/// other tools read `+10` as "10 more".
pub(crate) fn whole(text: &str, factor: u64) -> Option<u64> {
    let (integer, fraction) = text.split_once('.').unwrap_or((text, ""));
    let digits = format!("{integer}{fraction}");
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let scale = 10_u128.checked_pow(u32::try_from(fraction.len()).ok()?)?;
    let product = digits.parse::<u128>().ok()?.checked_mul(factor.into())?;
    u64::try_from(product / scale).ok().filter(|_| product.is_multiple_of(scale))
}

/// Splits `10ms` into `10` and `ms`.
fn split(text: &str) -> (&str, &str) {
    text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()))
}

/// Parses a duration such as `90m` or `1h30m` into milliseconds. A number alone counts `bare_ms` each.
pub(crate) fn time_ms(text: &str, bare_ms: u64) -> Option<u64> {
    if let (number, "") = split(text) {
        return whole(number, bare_ms);
    }
    let (mut rest, mut sum) = (text, 0_u64);
    while !rest.is_empty() {
        let (number, after) = split(rest);
        let unit;
        (unit, rest) =
            after.split_at(after.find(|it: char| !it.is_alphabetic()).unwrap_or(after.len()));
        let unit = if unit == "min" { "m" } else { unit };
        sum = sum.checked_add(whole(number, TIME.iter().find(|(name, _)| *name == unit)?.1)?)?;
    }
    Some(sum)
}

/// Parses a size into MiB. A number without a unit counts `bare_mib` each.
fn size_mib(text: &str, bare_mib: u64) -> Option<u32> {
    let text = text.trim().to_uppercase();
    let (number, unit) = split(text.trim_end_matches('B').trim_end_matches('I'));
    let factor = match unit {
        "" => bare_mib,
        unit => SIZE.iter().find(|(name, _)| *name == unit)?.1,
    };
    u32::try_from(whole(number.trim(), factor)?).ok()
}

/// Parses `512`, `512M`, `1.5G`, `2GiB` or `1T` into MiB.
pub(crate) fn parse_mib(text: &str) -> Result<u32, String> {
    size_mib(text, 1).ok_or_else(|| match text.trim().starts_with(['+', '-']) {
        true => "use the new size without a sign, as in 20G".to_owned(),
        false => "use a whole number of MiB, or 2G".to_owned(),
    })
}

/// Parses `500`, `500G` or `2T` into GiB.
pub(crate) fn parse_gib(text: &str) -> Result<u32, String> {
    let mib = size_mib(text, 1 << 10).filter(|mib| mib.is_multiple_of(1 << 10));
    mib.map(|mib| mib >> 10).ok_or_else(|| "use a whole number of GiB, or 2T".to_owned())
}

/// Parses `100`, `100M/s` or `1G` into MiB per second. `1Gb` is refused, since it usually means bits.
pub(crate) fn parse_bandwidth(text: &str) -> Result<u32, String> {
    let size = text.strip_suffix("/s").unwrap_or(text);
    let mib = size_mib(size, 1).filter(|_| !size.ends_with('b'));
    mib.ok_or_else(|| "use bytes per second, not bits: a whole number of MiB, or 1G".to_owned())
}

/// Parses `100mbit` or `1.5gbit` into Mbit/s. A bare number is refused, since other options count bytes.
pub(crate) fn parse_mbit(text: &str) -> Result<u32, String> {
    let text = text.to_lowercase();
    let mbit = match split(text.strip_suffix("/s").unwrap_or(&text)) {
        (number, "mbit") => whole(number, 1),
        (number, "gbit") => whole(number, 1_000),
        _ => None,
    };
    let mbit = mbit.and_then(|mbit| u32::try_from(mbit).ok()).filter(|mbit| *mbit > 0);
    mbit.ok_or_else(|| {
        "a bandwidth is a whole number of Mbit/s above 0, such as 100mbit or 2.5gbit".to_owned()
    })
}

/// Formats an amount in the largest unit that divides it.
fn format(amount: u64, units: &Units) -> String {
    match units.iter().find(|(_, size)| amount > 0 && amount.is_multiple_of(*size)) {
        Some((name, size)) => format!("{}{name}", amount / size),
        None => amount.to_string(),
    }
}

/// Formats milliseconds, in units up to days.
pub(crate) fn format_ms(ms: u64) -> String {
    format(ms, &TIME[1..])
}

pub(crate) fn format_mib(mib: u64) -> String {
    format(mib, SIZE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_parsed_with_and_without_units() {
        let table = [
            ("512", Some(512)),
            ("512M", Some(512)),
            ("2G", Some(2048)),
            ("2 GiB", Some(2048)),
            ("2Gi", Some(2048)),
            ("1.5g", Some(1536)),
            (".5G", Some(512)),
            ("1T", Some(1_048_576)),
            ("2048.0", Some(2048)),
            ("0", Some(0)),
        ];
        for (text, mib) in table {
            assert_eq!(parse_mib(text).ok(), mib, "{text}");
        }
        for wrong in ["0.3G", "-1", "+10G", "1e3", "5000T", "2X", "G", "", ".", "inf", "1.2.3"] {
            assert!(parse_mib(wrong).is_err(), "{wrong}");
        }
        assert!(parse_mib("+64").unwrap_err().contains("without a sign"));
    }

    #[test]
    fn bare_numbers_have_the_unit_of_their_option() {
        assert_eq!(
            ["500", "2T", "1M"].map(|text| parse_gib(text).ok()),
            [Some(500), Some(2048), None]
        );
        assert_eq!(
            ["100", "1G/s", "100MiB/s", "1Gb/s", "1Gbit"].map(|text| parse_bandwidth(text).ok()),
            [Some(100), Some(1024), Some(100), None, None]
        );
        assert_eq!(
            ["30", "30ms", "1.5s", "2m", "+60", "2M"].map(|text| time_ms(text, 1_000)),
            [Some(30_000), Some(30), Some(1_500), Some(120_000), None, None]
        );
    }

    #[test]
    fn amounts_are_formatted_as_they_are_typed() {
        for text in ["0", "1500ms", "90s", "2m", "7d"] {
            assert_eq!(format_ms(time_ms(text, 1).unwrap()), text);
        }
        for text in ["128M", "64G"] {
            assert_eq!(format_mib(parse_mib(text).unwrap().into()), text);
        }
    }
}
