//! `price compare`: the price of one VM on own hosts and in all regions.

use std::collections::BTreeMap;

use anyhow::Result;
use clap::Args;
use client::v1::{self, costs_client::CostsClient};

use crate::{
    Session, call,
    output::{Column, at, column, list, mib, plain, wide},
    price,
    spec::{parse_mib, place::PlaceFlags},
    unit::parse_gib,
};

/// The options of `price compare`.
#[derive(Args, Clone, Debug)]
pub struct CompareFlags {
    /// At least this number of virtual CPUs.
    #[arg(long, value_name = "N", default_value_t = 1)]
    vcpus: u32,
    /// At least this much memory: MiB, or with a unit as in 16G.
    #[arg(long, value_name = "MIB", default_value = "256", value_parser = parse_mib)]
    memory: u32,
    /// The size of the disk: MiB, or with a unit as in 20G. Default: what is usual at each provider.
    #[arg(long, visible_alias = "root-disk", value_name = "MIB", value_parser = parse_mib)]
    disk: Option<u32>,
    /// Add the price of this much traffic to the internet in a month: GiB, or with a unit as in 2T.
    #[arg(long, value_name = "GIB", default_value_t = 0, value_parser = parse_gib)]
    egress: u32,
    #[command(flatten)]
    place: PlaceFlags,
    /// Also machine types whose CPUs are shared with other customers.
    #[arg(long)]
    shared_cpus: bool,
    /// Compare spot machines instead of ordinary ones.
    #[arg(long)]
    spot: bool,
}

const COLUMNS: &[Column] = &[
    column("PROVIDER", |row| row["provider"].as_str().unwrap_or("(own hosts)").to_owned()),
    column("REGION", |row| at(row, "region")),
    column("COUNTRY", |row| at(row, "country")),
    column("MACHINE", |row| at(row, "machine")),
    column("VCPUS", |row| at(row, "vcpus")),
    column("MEMORY", |row| mib(row, "memoryMib")),
    column("PRICE", |row| price::format_at(row, "microsPerHour")),
    column("A MONTH", |row| price::per_month_at(row, "microsPerHour")),
    wide("COMPUTE", |row| price::format_at(row, "machineMicrosPerHour")),
    wide("DISK", |row| price::format_at(row, "diskMicrosPerHour")),
    wide("ADDRESS", |row| price::format_at(row, "addressMicrosPerHour")),
    wide("EGRESS", |row| price::format_at(row, "egressMicrosPerHour")),
    wide("HOSTS", |row| list(row, "hosts")),
];

pub(super) async fn run(session: &Session, flags: CompareFlags) -> Result<()> {
    let mut rules = v1::PlacementRules::default();
    flags.place.apply_to(&mut rules);
    let request = v1::ComparePricesRequest {
        vcpus: flags.vcpus,
        memory_mib: flags.memory,
        disk_mib: flags.disk.unwrap_or_default(),
        countries: rules.countries,
        attested: rules.attested,
        latency: rules.latency_ms.iter().map(|(location, ms)| format!("{location}={ms}")).collect(),
        shared_cpus: flags.shared_cpus,
        spot: flags.spot,
        egress_gib: flags.egress,
        freshness: session.freshness(),
    };
    let response = call!(session, CostsClient, compare_prices, request).await?;
    session.output.rows(&response.quotes, COLUMNS)?;
    if session.output.is_table() && !response.quotes.is_empty() {
        eprintln!("prices in {}, with disk and public address", plain(&response.currency));
    }
    for line in summarize(&response.omitted) {
        eprintln!("left out: {}", plain(&line));
    }
    Ok(())
}

/// Joins the places that were left out for the same reason. Each has the form `PLACE: REASON`.
fn summarize(omitted: &[String]) -> Vec<String> {
    const NAMED_MAX: usize = 3;
    let mut by_reason: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (place, reason) in omitted.iter().filter_map(|text| text.split_once(": ")) {
        by_reason.entry(reason).or_default().push(place);
    }
    let line = |(reason, places): (&str, Vec<&str>)| match places.split_at_checked(NAMED_MAX) {
        Some((named, rest @ [_, ..])) => {
            format!("{} and {} more: {reason}", named.join(", "), rest.len())
        }
        _ => format!("{}: {reason}", places.join(", ")),
    };
    by_reason.into_iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn places_with_the_same_reason_share_a_line() {
        let omitted = ["a: small", "b: far", "c: small", "d: small", "e: small", "f: far"];
        let lines = super::summarize(&omitted.map(String::from));
        assert_eq!(lines, ["b, f: far", "a, c, d and 1 more: small"]);
    }
}
