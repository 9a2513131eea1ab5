//! `price host` and `price power`: the prices of the cluster's own hosts.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use clap::Args;
use client::v1::{self, costs_client::CostsClient};
use domain::rental::{format_micros, format_per_hour};
use serde_json::json;

use crate::{
    Exit, Session, call, change,
    command::compute::host::selection,
    output::{Column, at, column, number, wide},
    price::{self, cents_at},
    when,
};

/// The options of `price host`.
#[derive(Args, Clone, Debug)]
pub struct HostFlags {
    /// Names or ids of own hosts.
    #[arg(value_name = "HOST")]
    names: Vec<String>,
    #[arg(short = 'l', long, conflicts_with = "names", help = selection::HELP)]
    selector: Option<String>,
    /// The purchase price of one host. It is spread evenly over --years, and costs nothing afterwards.
    #[arg(long, value_name = "AMOUNT", value_parser = price::parse_amount)]
    purchase: Option<u64>,
    /// The years over which the purchase is written off. Default: 5.
    #[arg(long, value_name = "N")]
    years: Option<u32>,
    /// When these years began, such as 2025-03-01. Default: now.
    #[arg(long, value_name = "DATE", value_parser = when::date)]
    bought: Option<String>,
    /// The average power draw of one host. It is priced by `price power`.
    #[arg(long, value_name = "N")]
    watts: Option<u32>,
    /// All other costs of one host for a month, such as rack space or a lease.
    #[arg(long, value_name = "AMOUNT", value_parser = price::parse_monthly)]
    monthly: Option<u64>,
    /// Remove the prices of the hosts. Past bills stay.
    #[arg(long, conflicts_with_all = ["purchase", "years", "bought", "watts", "monthly"])]
    remove: bool,
}

impl HostFlags {
    /// Returns the request without its hosts; `None` if no option changes a price.
    fn request(&self) -> Option<v1::SetHostPricesRequest> {
        let request = v1::SetHostPricesRequest {
            purchase_micros: self.purchase,
            years: self.years,
            bought_at: self.bought.clone().unwrap_or_default(),
            watts: self.watts,
            monthly_micros: self.monthly,
            remove: self.remove,
            ..Default::default()
        };
        (request != v1::SetHostPricesRequest::default()).then_some(request)
    }
}

const COLUMNS: &[Column] = &[
    column("HOST", |row| at(row, "host")),
    column("PURCHASE", |row| cents_at(row, "purchaseMicros").unwrap_or("-".into())),
    column("YEARS", |row| at(row, "years")),
    column("BOUGHT", |row| at(row, "boughtAt").chars().take(10).collect()),
    column("WATTS", |row| at(row, "watts")),
    column("MONTHLY", |row| cents_at(row, "monthlyMicros").unwrap_or("-".into())),
    column("PRICE", |row| price::format_at(row, "microsPerHour")),
    column("A MONTH", |row| price::per_month_at(row, "microsPerHour")),
    wide("POWER", |row| price::format_at(row, "powerMicrosPerHour")),
    wide("4 CPUS AND 16 GIB", |row| price::format_at(row, "exampleMicrosPerHour")),
];

const POWER_COLUMNS: &[Column] = &[
    column("A KWH", |row| format_micros(number(row, "microsPerKwh").parse().unwrap_or(0))),
    column("CURRENCY", |row| at(row, "currency")),
];

async fn list(
    session: &Session,
    freshness: Option<v1::Freshness>,
) -> Result<v1::ListHostPricesResponse> {
    let request = v1::ListHostPricesRequest { freshness };
    Ok(call!(session, CostsClient, list_host_prices, request).await?)
}

/// Shows the price of electricity, or sets it.
pub(super) async fn power(session: &Session, price: Option<u64>) -> Result<()> {
    let Some(micros_per_kwh) = price else {
        let prices = list(session, session.freshness()).await?;
        let micros = prices.power_micros_per_kwh.to_string();
        let row = json!({ "microsPerKwh": micros, "currency": prices.currency });
        return session.output.row(&row, POWER_COLUMNS);
    };

    let old = format_micros(list(session, None).await?.power_micros_per_kwh);
    let request = v1::SetPowerPriceRequest { mutation: None, micros_per_kwh };
    let outcome = change!(session, CostsClient, set_power_price, request).await?;
    let what = match micros_per_kwh {
        0 => "power has no price".to_owned(),
        micros => format!("a kWh costs {}", format_micros(micros)),
    };
    session.finish(&what, Some(outcome)).await?;
    session.print_difference("a kWh", &old, &format_micros(micros_per_kwh));
    Ok(())
}

/// Lists the prices of own hosts, or changes them.
pub(super) async fn run(session: &Session, flags: HostFlags) -> Result<()> {
    let freshness = if flags.request().is_none() { session.freshness() } else { None };
    let mut rows = list(session, freshness).await?.hosts;
    let is_selected = !flags.names.is_empty() || flags.selector.is_some();
    if is_selected {
        let names = selected(session, &flags, &rows).await?;
        rows.retain(|row| names.contains(&row.host));
    }
    let Some(request) = flags.request() else { return session.output.rows(&rows, COLUMNS) };
    if !is_selected {
        let text = "name the hosts, or select them with -l; `novacron price host` lists them";
        return Err(Exit::Usage(text.to_owned()).into());
    }
    let hosts: Vec<String> = rows.iter().map(|row| row.host.clone()).collect();
    let request = v1::SetHostPricesRequest { mutation: None, hosts: hosts.clone(), ..request };
    let outcome = change!(session, CostsClient, set_host_prices, request).await?;
    let mut prices = list(session, None).await?;
    prices.hosts.retain(|row| hosts.contains(&row.host));
    if prices.power_micros_per_kwh == 0 && prices.hosts.iter().any(|row| row.watts > 0) {
        eprintln!("warning: power has no price yet; set it with `novacron price power`");
    }
    session.finish(&describe(&prices.hosts), Some(outcome)).await?;

    let hourly = |row: &v1::HostPrice| format_per_hour(four_decimals(row.micros_per_hour));
    for old in rows.iter().filter(|old| old.priced) {
        if let Some(new) = prices.hosts.iter().find(|new| new.host == old.host) {
            session.print_difference(&old.host, &hourly(old), &hourly(new));
        }
    }
    Ok(())
}

/// Returns the names of the own hosts that the flags select. A selector skips the zones of providers.
async fn selected(
    session: &Session,
    flags: &HostFlags,
    own: &[v1::HostPrice],
) -> Result<BTreeSet<String>> {
    let hosts = match &flags.selector {
        Some(selector) => selection::matching(session, selector).await?,
        None => selection::named(session, &flags.names).await?,
    };
    let (names, zones): (BTreeSet<_>, BTreeSet<_>) = hosts
        .into_iter()
        .map(|host| host.name)
        .partition(|name| own.iter().any(|row| row.host == *name));
    match zones.first().filter(|_| flags.selector.is_none() || names.is_empty()) {
        None => Ok(names),
        Some(zone) => Err(Exit::Usage(format!(
            "host {zone} is a zone of a provider; correct its prices with `novacron price set`"
        ))
        .into()),
    }
}

/// Describes the prices of hosts, with one line for all that cost the same.
fn describe(hosts: &[v1::HostPrice]) -> String {
    let mut groups: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for row in hosts {
        let prices = row.priced.then_some((row.micros_per_hour, row.example_micros_per_hour));
        groups.entry(prices).or_default().push(&row.host);
    }
    let lines = groups.into_iter().map(|(prices, names)| {
        let (subject, has, costs, each) = match names[..] {
            [name] => (format!("host {name}"), "has", "costs", ""),
            _ => (format!("{} hosts", names.len()), "have", "cost", " each"),
        };
        let Some((host, vm)) = prices else { return format!("{subject} {has} no price") };
        let [hourly, vm] = [host, vm].map(|micros| format_per_hour(four_decimals(micros)));
        let monthly = price::per_month(host);
        format!(
            "{subject} {costs} {hourly} ({monthly}/month){each}; a VM with 4 CPUs and 16 GiB {vm}"
        )
    });
    lines.collect::<Vec<_>>().join("\n")
}

fn four_decimals(micros: u64) -> u64 {
    micros.saturating_add(50) / 100 * 100
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_with_the_same_price_share_a_line() {
        let host = |name: &str, micros_per_hour: u64| v1::HostPrice {
            host: name.to_owned(),
            priced: micros_per_hour > 0,
            micros_per_hour,
            example_micros_per_hour: 23_115,
            ..Default::default()
        };
        let hosts = [host("a", 493_127), host("b", 100_000), host("c", 493_127), host("d", 0)];
        let expected = [
            "host d has no price",
            "host b costs 0.10/h (73.00/month); a VM with 4 CPUs and 16 GiB 0.0231/h",
            "2 hosts cost 0.4931/h (359.98/month) each; a VM with 4 CPUs and 16 GiB 0.0231/h",
        ];
        assert_eq!(describe(&hosts), expected.join("\n"));
    }
}
