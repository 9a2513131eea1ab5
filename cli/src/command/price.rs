//! Corrections of providers' list prices: discounts, contracts, machine types without a price.

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, providers_client::ProvidersClient};
use domain::rental::{format_micros, format_per_hour};

use crate::{
    Session, call,
    output::{Column, at, column, number},
    price::{parse_or_none, parse_rate},
    when,
};

/// Subcommands for the prices of providers.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Correct all list prices of a provider by a percentage, such as a discount.
    ///
    /// List prices that are read later are corrected too. Prices from `price set` are not.
    #[command(
        after_help = "Examples:\n  novacron price adjust aws --percent -12\n  novacron price adjust aws --percent 0     # back to list prices"
    )]
    Adjust {
        /// The name or id of the provider.
        provider: String,
        /// The change to the list prices, in percent: negative for a discount, 0 to restore the list prices.
        #[arg(long, value_name = "N", allow_negative_numbers = true)]
        percent: i32,
    },
    /// Set the price of a machine type in a region.
    ///
    /// It applies until you restore the list price, whatever prices are read later.
    #[command(
        after_help = "Examples:\n  novacron price set aws/eu-central-1/m6a.large 0.09/h\n  novacron price set aws/eu-central-1/m6a.large none     # back to the list price"
    )]
    Set {
        /// The machine type, as `provider offers` lists it.
        #[arg(value_name = "PROVIDER/REGION/MACHINE", value_parser = Machine::parse)]
        machine: Machine,
        /// Its price: `0.17/h` or `124/month`; `none` to restore the list price.
        #[arg(value_parser = parse_or_none)]
        price: u64,
    },
    /// Show the currency of all prices and limits, or choose it.
    ///
    /// Choose it before you create the first provider. The list prices of providers are in US dollars, and are
    /// converted at the rate that you enter. Enter a new rate at any time.
    #[command(
        after_help = "Examples:\n  novacron price currency\n  novacron price currency EUR --dollar 0.92"
    )]
    Currency {
        /// Its code, such as EUR.
        #[arg(requires = "dollar")]
        code: Option<String>,
        /// The price of one US dollar in this currency.
        #[arg(long, value_name = "AMOUNT", value_parser = parse_rate, requires = "code")]
        dollar: Option<u64>,
    },
}

const COLUMNS: &[Column] = &[
    column("CURRENCY", |row| at(row, "code")),
    column("US DOLLAR", |row| format_micros(number(row, "dollarMicros").parse().unwrap_or(0))),
    column("SINCE", |row| when::local(&at(row, "ratedAt"))),
];

/// A machine type of a region: `aws/eu-central-1/m6a.large`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine {
    provider: String,
    region: String,
    machine: String,
}

impl Machine {
    /// Only the machine type may contain a `/`.
    fn parse(text: &str) -> Result<Machine, String> {
        let parts: Vec<&str> = text.splitn(3, '/').filter(|part| !part.is_empty()).collect();
        let [provider, region, machine] = parts[..] else {
            let message = "use PROVIDER/REGION/MACHINE, as in aws/eu-central-1/m6a.large";
            return Err(message.to_owned());
        };
        let [provider, region, machine] = [provider, region, machine].map(str::to_owned);
        Ok(Machine { provider, region, machine })
    }
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    let mutation = session.client.new_mutation().await?;
    let (what, outcome) = match verb {
        Verb::Adjust { provider, percent } => {
            let what = match percent {
                0 => format!("prices of provider {provider} are its list prices"),
                _ => format!("prices of provider {provider} are its list prices {percent:+} %"),
            };
            let request = v1::AdjustPricesRequest { mutation, provider, percent };
            (what, call!(session, ProvidersClient<_>, adjust_prices, request).await?)
        }
        Verb::Set { machine: Machine { provider, region, machine }, price } => {
            let what = match price {
                0 => format!("{machine} in {region} costs its list price"),
                _ => format!("{machine} in {region} costs {}", format_per_hour(price)),
            };
            let price_micros_per_hour = price;
            let request =
                v1::SetPriceRequest { mutation, provider, region, machine, price_micros_per_hour };
            (what, call!(session, ProvidersClient<_>, set_price, request).await?)
        }
        Verb::Currency { code, dollar } => {
            let Some((code, dollar_micros)) = code.zip(dollar) else {
                let request = v1::GetCurrencyRequest::default();
                let currency = call!(session, ProvidersClient<_>, get_currency, request).await?;
                return session.output.row(&currency, COLUMNS);
            };
            let what = format!("a US dollar costs {} {code}", format_micros(dollar_micros));
            let request = v1::SetCurrencyRequest { mutation, code, dollar_micros };
            (what, call!(session, ProvidersClient<_>, set_currency, request).await?)
        }
    };
    session.finish(&what, Some(outcome)).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn machine_types_are_named_with_their_region() {
        let check = |text: &str, expected: Option<[&str; 3]>| {
            let found = Machine::parse(text).ok();
            let found = found.map(|it| [it.provider, it.region, it.machine]);
            assert_eq!(found, expected.map(|parts| parts.map(str::to_owned)), "{text:?}");
        };
        check("aws/eu-central-1/m6a.large", Some(["aws", "eu-central-1", "m6a.large"]));
        check("lab/RegionOne/gpu/a100", Some(["lab", "RegionOne", "gpu/a100"]));
        for message in ["", "aws", "aws/m6a.large", "aws//m6a.large", "/eu/m", "aws/eu/"] {
            check(message, None);
        }
    }
}
