//! Prices and amounts. A price, `0.10/h` or `72/month`, is stored as whole millionths of the currency per hour, so
//! that limits are exact.

use domain::{
    cost::{HOURS_PER_MONTH, format_cents},
    rental::format_per_hour,
};
use serde_json::Value;

use crate::output::{at, number};

/// Parses a price in the cluster's currency. Returns millionths per hour, more than 0.
pub(crate) fn parse(text: &str) -> Result<u64, String> {
    let message = "use an amount per hour or month, such as 0.10/h or 72/month";
    let micros = parse_per_hour(text).filter(|micros| *micros > 0).ok_or(message)?;
    match text.split_once('/') {
        Some((amount, unit)) if unit.trim() == "month" => refuse_thousands(amount)?,
        Some(_) => {}
        None => eprintln!(
            "warning: the price {text} is read as {}; write {text}/h or {text}/month",
            per_hour_and_month(micros)
        ),
    }
    Ok(micros)
}

/// Refuses `4.000`, which is four thousand in many countries.
pub(crate) fn refuse_thousands(text: &str) -> Result<(), String> {
    let amount = text.split('/').next().unwrap_or_default().trim();
    match amount.split_once('.') {
        Some((whole, fraction))
            if fraction.len() == 3 && whole.len() <= 3 && !whole.starts_with('0') =>
        {
            Err(format!(
                "{amount} is ambiguous; write {whole}{fraction} for thousands, or {amount}0 for decimals"
            ))
        }
        Some(_) | None => Ok(()),
    }
}

/// Like [`parse`], but returns 0 for `none`.
pub(crate) fn parse_or_none(text: &str) -> Result<u64, String> {
    match text {
        "none" => Ok(0),
        text => parse(text).map_err(|message| format!("{message}, or `none`")),
    }
}

/// Parses the price of a US dollar. Returns millionths.
pub(crate) fn parse_rate(text: &str) -> Result<u64, String> {
    parse_micros(text).ok_or_else(|| "use an amount such as 0.92".to_owned())
}

/// Parses an amount that is paid once, or 0. Returns millionths.
pub(crate) fn parse_amount(text: &str) -> Result<u64, String> {
    let micros = parse_micros(text).ok_or("use an amount such as 14000 or 0.30")?;
    refuse_thousands(text).map(|()| micros)
}

/// Parses an amount for a month, or 0: `50` or `50/month`. Returns millionths.
pub(crate) fn parse_monthly(text: &str) -> Result<u64, String> {
    let micros = parse_per(text, "month").ok_or("use an amount for a month, such as 50")?;
    refuse_thousands(text).map(|()| micros)
}

/// Parses an amount that may be followed by its only possible unit: `0.30` or `0.30/kWh`. Returns millionths.
pub(crate) fn parse_per(text: &str, unit: &str) -> Option<u64> {
    let (amount, given) = text.split_once('/').unwrap_or((text, unit));
    parse_micros(amount).filter(|_| given.trim().eq_ignore_ascii_case(unit))
}

/// Parses an amount per hour or month, or 0. Returns millionths per hour.
pub(crate) fn parse_per_hour(text: &str) -> Option<u64> {
    let (text, unit) = text.split_once('/').unwrap_or((text, "h"));
    let hours = match unit.trim() {
        "h" | "hour" => 1,
        "month" => HOURS_PER_MONTH,
        _ => return None,
    };
    Some(parse_micros(text)? / hours)
}

/// Parses an amount with up to six decimals. Returns millionths.
fn parse_micros(text: &str) -> Option<u64> {
    let (whole, fraction) = text.trim().split_once('.').unwrap_or((text.trim(), "0"));
    // `str::parse` would accept a sign.
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    if !is_number(whole) || !is_number(fraction) || fraction.len() > 6 {
        return None;
    }
    let whole: u64 = whole.parse().ok()?;
    let fraction: u64 = format!("{fraction:0<6}").parse().ok()?;
    whole.checked_mul(1_000_000)?.checked_add(fraction)
}

/// Formats a price per hour and per month: `0.1008/h (73.58/month)`.
pub(crate) fn per_hour_and_month(micros: u64) -> String {
    format!("{} ({}/month)", format_per_hour(micros), per_month(micros))
}

/// Formats the price per month, rounded to cents.
pub(crate) fn per_month(micros: u64) -> String {
    format_cents(micros.saturating_mul(HOURS_PER_MONTH))
}

/// Formats the hourly price at a path of a row for a month; `-` for none.
pub(crate) fn per_month_at(row: &Value, path: &str) -> String {
    match number(row, path).parse() {
        Ok(0) | Err(_) => "-".to_owned(),
        Ok(micros) => per_month(micros),
    }
}

/// Formats the amount at a path of a row, rounded to cents; `None` if it is missing.
pub(crate) fn cents_at(row: &Value, path: &str) -> Option<String> {
    at(row, path).parse().ok().map(format_cents)
}

/// Formats the price at a path of a row; `-` for none.
pub(crate) fn format_at(row: &Value, path: &str) -> String {
    match number(row, path).parse() {
        Ok(0) | Err(_) => "-".to_owned(),
        Ok(micros) => format_per_hour(micros),
    }
}

/// Formats the savings of a row's spot machine over an on-demand one; `-` if there are none or they are unknown.
pub(crate) fn spot_savings(row: &Value) -> String {
    let price = |path| number(row, path).parse::<u64>().unwrap_or(0);
    let on_demand = price("rental.ordinaryPriceMicrosPerHour");
    match on_demand.checked_sub(price("rental.priceMicrosPerHour")) {
        Some(0) | None => "-".to_owned(),
        Some(micros) => format_per_hour(micros),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prices_are_read_exactly() {
        let table = [
            ("0.10/h", Some(100_000)),
            ("0.10", Some(100_000)),
            ("0.1 / hour", Some(100_000)),
            ("2/h", Some(2_000_000)),
            ("0.000001/h", Some(1)),
            ("73/month", Some(100_000)),
            // Rounded down, so that no machine costs more than the limit.
            ("72/month", Some(98_630)),
            ("0.0000001/h", None),
            ("0/h", None),
            ("-1/h", None),
            ("+1/h", None),
            ("1.+5/h", None),
            (".5/h", None),
            ("4.000/month", None),
            ("73.0000/month", Some(100_000)),
            ("0.730/month", Some(1_000)),
            ("1.250/h", Some(1_250_000)),
            ("1,50/h", None),
            ("1e3", None),
            ("0.10/day", None),
            ("99999999999999999999/h", None),
            ("99999999999999/h", None),
            ("none", None),
            ("", None),
        ];
        for (text, micros) in table {
            assert_eq!(parse(text).ok(), micros, "{text:?}");
        }
        assert_eq!(parse_rate("0.92"), Ok(920_000));
        assert!(parse_rate("0.92/h").unwrap_err().contains("0.92"));
        assert_eq!(parse_or_none("none"), Ok(0));
        assert!(parse_or_none("0").unwrap_err().contains("0.10/h"));
    }

    #[test]
    fn prices_are_shown_by_hour_and_month() {
        for (micros, shown) in [
            (100_800, "0.1008/h (73.58/month)"),
            (1_000_000, "1.00/h (730.00/month)"),
            (1, "0.000001/h (0.00/month)"),
        ] {
            assert_eq!(per_hour_and_month(micros), shown);
        }
    }
}
