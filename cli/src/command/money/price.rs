//! Prices: those of own hosts, corrections of providers' list prices, and comparisons.

mod compare;
mod host;

use anyhow::Result;
use clap::Subcommand;
use client::v1::{self, providers_client::ProvidersClient};
use domain::rental::{format_micros, format_per_hour};

use crate::{
    Session, call, change,
    confirm::{Confirm, Question},
    output::{Column, at, column, number},
    price::{parse_or_none, parse_per, parse_per_hour, parse_rate},
};

/// Subcommands for prices.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Compare the price of a VM on own hosts and in all regions of all providers, the cheapest first.
    #[command(
        after_help = "Examples:\n  novacron price compare --vcpus 4 --memory 16G --where eu\n  novacron price compare --vcpus 2 --memory 4G --disk 100G --egress 500 -o wide"
    )]
    Compare(compare::CompareFlags),
    /// List the prices of own hosts, or change them from now on. Options that are not given keep their values.
    ///
    /// VMs pay for their share: half of a host's price goes by CPU, and half by memory. Budgets do not count it.
    #[command(
        after_help = "Examples:\n  novacron price host\n  novacron price host -l model=r760 --purchase 14000 --years 5 --watts 350 --monthly 50\n  novacron price host h1 h2 --remove"
    )]
    Host(host::HostFlags),
    /// Show the price of electricity for own hosts, or set it from now on.
    #[command(after_help = "Example:\n  novacron price power 0.30")]
    Power {
        /// The price of one kWh, with its cooling; `none` to remove it.
        #[arg(value_name = "AMOUNT", value_parser = parse_power)]
        price: Option<u64>,
    },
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
    /// It applies until you restore the list price, whatever prices are read later. Running machines are billed at it
    /// too, unless it changes their price more than a hundredfold; a price below 0.001/h may rise to 100 US dollars an
    /// hour. On a terminal the command asks before it changes a price more than twentyfold.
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
        #[command(flatten)]
        confirm: Confirm,
    },
    /// Set the price of disks in all regions of a provider.
    #[command(after_help = "Example:\n  novacron price disk aws 0.08")]
    Disk {
        /// The name or id of the provider.
        provider: String,
        /// The price of one GiB for a month; 0 for free, `none` to restore the list prices.
        #[arg(value_name = "AMOUNT", value_parser = ExtraPrice::disk)]
        price: ExtraPrice,
    },
    /// Set the price of public addresses in all regions of a provider.
    #[command(after_help = "Example:\n  novacron price address aws 0.005/h")]
    Address {
        /// The name or id of the provider.
        provider: String,
        /// The price of one address: `0.005/h` or `3.65/month`; 0 for free, `none` to restore the list prices.
        #[arg(value_name = "AMOUNT", value_parser = ExtraPrice::address)]
        price: ExtraPrice,
    },
    /// Set the price of traffic to the internet in all regions of a provider.
    ///
    /// Only `price compare` uses it. Bills and budgets leave traffic out.
    #[command(after_help = "Example:\n  novacron price egress aws 0")]
    Egress {
        /// The name or id of the provider.
        provider: String,
        /// The price of one GiB; 0 for free, `none` to restore the list prices.
        #[arg(value_name = "AMOUNT", value_parser = ExtraPrice::egress)]
        price: ExtraPrice,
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
    column("SINCE", |row| at(row, "ratedAt")),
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

fn parse_power(text: &str) -> Result<u64, String> {
    let micros = if text == "none" { Some(0) } else { parse_per(text, "kWh") };
    micros.ok_or_else(|| "use an amount for one kWh, such as 0.30, or `none`".to_owned())
}

/// A provider's price for disks, addresses or egress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExtraPrice {
    /// The API's name for what is priced.
    extra: &'static str,
    /// The words that follow an amount in messages.
    unit: &'static str,
    /// `None` restores the list prices.
    micros: Option<u64>,
}

impl ExtraPrice {
    fn disk(text: &str) -> Result<ExtraPrice, String> {
        ExtraPrice::new("disk", "a GiB and month", text, parse_per(text, "month"))
    }

    fn address(text: &str) -> Result<ExtraPrice, String> {
        ExtraPrice::new("address", "an hour", text, parse_per_hour(text))
    }

    fn egress(text: &str) -> Result<ExtraPrice, String> {
        ExtraPrice::new("egress", "a GiB", text, parse_per(text, "GiB"))
    }

    fn new(
        extra: &'static str,
        unit: &'static str,
        text: &str,
        micros: Option<u64>,
    ) -> Result<ExtraPrice, String> {
        match micros.is_some() || text == "none" {
            true => Ok(ExtraPrice { extra, unit, micros }),
            false => Err(format!("use an amount for {unit}, such as 0.05, or `none`")),
        }
    }
}

/// Whether a price differs so much from the present one that it is probably a typing error. 0 stands for no price.
fn is_unlikely(present: u64, new: u64) -> bool {
    const FACTOR: u64 = 20;
    let (low, high) = (present.min(new), present.max(new));
    low > 0 && high > low.saturating_mul(FACTOR)
}

/// Warns of an unlikely price. Returns the question that the change needs.
async fn check_price(session: &Session, of: &Machine, new: u64) -> Question<'static> {
    let (provider, region) = (of.provider.clone(), of.region.clone());
    let request = v1::ListOffersRequest { provider, region, ..Default::default() };
    // If a name is wrong, setting the price gives the better error.
    let offers = call!(session, ProvidersClient, list_offers, request).await.unwrap_or_default();
    let offer = offers.offers.into_iter().find(|offer| offer.machine == of.machine);
    let present = offer.map_or(0, |offer| offer.price_micros_per_hour);
    if !is_unlikely(present, new) {
        return Question::IfLosses;
    }
    let factor = if new > present { "more than 20 times" } else { "less than a twentieth of" };
    let [new, present] = [new, present].map(format_per_hour);
    eprintln!(
        "warning: {new} is {factor} the present price, {present}; it applies to new machines, and to running ones unless it changes a price of at least 0.001/h more than a hundredfold"
    );
    Question::Continue
}

pub(crate) async fn run(session: &Session, verb: Verb) -> Result<()> {
    let (what, outcome) = match verb {
        Verb::Compare(flags) => return compare::run(session, flags).await,
        Verb::Host(flags) => return host::run(session, flags).await,
        Verb::Power { price } => return host::power(session, price).await,
        Verb::Disk { provider, price }
        | Verb::Address { provider, price }
        | Verb::Egress { provider, price } => return set_extra(session, provider, price).await,
        Verb::Adjust { provider, percent } => {
            let what = match percent {
                0 => format!("prices of provider {provider} are its list prices"),
                _ => format!("prices of provider {provider} are its list prices {percent:+} %"),
            };
            session.track("provider", &[("name", &provider)]).await;
            let request = v1::AdjustPricesRequest { mutation: None, provider, percent };
            (what, change!(session, ProvidersClient, adjust_prices, request).await?)
        }
        Verb::Set { machine, price, .. } => {
            let question = check_price(session, &machine, price).await;
            let Machine { provider, region, machine } = machine;
            let what = match price {
                0 => format!("{machine} in {region} costs its list price"),
                _ => format!("{machine} in {region} costs {}", format_per_hour(price)),
            };
            let price_micros_per_hour = price;
            session.track("provider", &[("name", &provider)]).await;
            let request = v1::SetPriceRequest {
                mutation: None,
                provider,
                region,
                machine,
                price_micros_per_hour,
            };
            (what, change!(session, ProvidersClient, set_price, request, question).await?)
        }
        Verb::Currency { code, dollar } => return currency(session, code.zip(dollar)).await,
    };
    session.finish(&what, Some(outcome)).await
}

async fn set_extra(session: &Session, provider: String, price: ExtraPrice) -> Result<()> {
    let ExtraPrice { extra, unit, micros } = price;
    let price = micros.map(|micros| format!("{} for {unit}", format_micros(micros)));
    let price = price.unwrap_or_else(|| "its list price".to_owned());
    let what = format!("{extra} at provider {provider} costs {price}");

    let before = tariffs(session, &provider).await;
    let request = v1::SetExtraPriceRequest {
        mutation: None,
        provider: provider.clone(),
        extra: extra.to_owned(),
        micros,
    };
    let outcome = change!(session, ProvidersClient, set_extra_price, request).await?;
    session.finish(&what, Some(outcome)).await?;

    let amounts = |tariff: &v1::Tariff| {
        [
            tariff.disk_micros_per_gib_month,
            tariff.address_micros_per_hour,
            tariff.egress_micros_per_gib,
        ]
        .map(format_micros)
    };
    for new in tariffs(session, &provider).await {
        let Some(old) = before.iter().find(|old| old.region == new.region) else { continue };
        for (from, to) in amounts(old).iter().zip(&amounts(&new)) {
            session.print_difference(&new.region, from, to);
        }
    }
    Ok(())
}

/// Ignores errors: the change itself reports a wrong name, and must not fail for the sake of its report.
async fn tariffs(session: &Session, provider: &str) -> Vec<v1::Tariff> {
    let request = v1::GetProviderRequest { provider: provider.to_owned(), ..Default::default() };
    call!(session, ProvidersClient, get_provider, request).await.unwrap_or_default().tariffs
}

/// Shows the currency, or sets its code and the price of a dollar.
async fn currency(session: &Session, wanted: Option<(String, u64)>) -> Result<()> {
    let request = v1::GetCurrencyRequest::default();
    let old = call!(session, ProvidersClient, get_currency, request).await?;
    let Some((code, dollar_micros)) = wanted else { return session.output.row(&old, COLUMNS) };

    let rate = format!("{} {code}", format_micros(dollar_micros));
    let request = v1::SetCurrencyRequest { mutation: None, code, dollar_micros };
    let outcome = change!(session, ProvidersClient, set_currency, request).await?;
    session.finish(&format!("a US dollar costs {rate}"), Some(outcome)).await?;

    let old_rate = format!("{} {}", format_micros(old.dollar_micros), old.code);
    session.print_difference("a US dollar", &old_rate, &rate.to_ascii_uppercase());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_than_twentyfold_changes_are_unlikely() {
        for (present, new, expected) in [
            (100, 2_000, false),
            (100, 2_001, true),
            (100, 5, false),
            (100, 4, true),
            (0, 1_000_000, false),
            (100, 0, false),
        ] {
            assert_eq!(is_unlikely(present, new), expected, "{present} to {new}");
        }
    }

    #[test]
    fn extra_prices_take_only_their_own_unit() {
        for (found, expected) in [
            (ExtraPrice::disk("0.08"), Some(Some(80_000))),
            (ExtraPrice::disk("0.08/month"), Some(Some(80_000))),
            (ExtraPrice::disk("0.08/h"), None),
            (ExtraPrice::address("0.005"), Some(Some(5_000))),
            (ExtraPrice::address("3.65/month"), Some(Some(5_000))),
            (ExtraPrice::egress("0"), Some(Some(0))),
            (ExtraPrice::egress("none"), Some(None)),
            (ExtraPrice::egress("0.09/month"), None),
        ] {
            assert_eq!(found.as_ref().ok().map(|price| price.micros), expected, "{found:?}");
        }
    }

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
