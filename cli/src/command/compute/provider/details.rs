//! `provider get`: a provider with its budget, prices and zones.

use anyhow::Result;
use client::v1;
use domain::rental::{format_micros, format_per_hour};

use crate::{
    Session, budget,
    output::{Column, always_local_time, at, column, list, number, plain},
    price,
};

const ZONE_COLUMNS: &[Column] = &[
    column("HOST", |row| at(row, "host")),
    column("REGION", |row| at(row, "region")),
    column("ZONE", |row| at(row, "zone")),
    column("STATUS", |row| at(row, "status")),
    column("MACHINE TYPES", |row| number(row, "machineTypes")),
    column("SPOT TYPES", |row| number(row, "spotTypes")),
    column("PRICES OF", |row| at(row, "pricedAt").chars().take(10).collect()),
    column("SOLD OUT", |row| list(row, "closed")),
    column("CANNOT", |row| list(row, "lacks")),
];

/// Prints a provider with its zones below it. Formats other than tables get a single row.
pub(super) fn show(session: &Session, provider: &v1::Provider) -> Result<()> {
    if !session.output.is_table() {
        return session.output.row(provider, &super::columns());
    }
    println!(
        "provider   {} ({}, account {})",
        provider.name,
        provider.kind,
        plain(&provider.account)
    );
    println!("access     credentials entered {}", always_local_time(&provider.credentials_at));
    for (key, value) in &provider.options {
        println!("option     {}={}", plain(key), plain(value));
    }
    println!("status     {}", provider.status);
    if !provider.message.is_empty() {
        println!("           {}", plain(&provider.message));
    }
    println!(
        "machines   {}, with {} of {} vCPUs",
        provider.machines, provider.vcpus, provider.vcpus_max
    );
    let (cost, limit) = (provider.price_micros_per_hour, provider.price_max_micros_per_hour);
    println!(
        "cost       {} of {}, in {}",
        price::per_hour_and_month(cost),
        price::per_hour_and_month(limit),
        plain(&provider.currency)
    );
    if let Some(used) = provider.budget.as_ref().filter(|used| budget::is_used(used)) {
        let none = if used.budget_micros.is_none() { "none; " } else { "" };
        println!("budget     {none}{}", budget::describe(used));
    }
    if provider.trusts_hosts {
        println!("hosts      may be rented there");
    }
    show_prices(provider);
    println!("foreign    {}, which NovaCron never changes", provider.foreign);
    for image in &provider.images {
        println!(
            "image      {} is {} in {}",
            image.image,
            plain(&image.called),
            plain(&image.region)
        );
    }
    let mut failures: Vec<_> =
        provider.zones.iter().map(|it| (&it.region, &it.offers_failure)).collect();
    failures.sort_unstable();
    failures.dedup();
    for (region, reason) in failures.into_iter().filter(|(_, reason)| !reason.is_empty()) {
        println!("types      in {}: {}", plain(region), plain(reason));
    }
    for zone in provider.zones.iter().filter(|zone| !zone.refusal.is_empty()) {
        println!("sold out   in {}: {}", plain(&zone.zone), plain(&zone.refusal));
    }
    println!();
    session.output.rows(&provider.zones, ZONE_COLUMNS)
}

fn show_prices(provider: &v1::Provider) {
    if provider.price_percent != 0 {
        println!("prices     list prices {:+} %", provider.price_percent);
    }
    for price in &provider.prices {
        println!(
            "price      {} in {} costs {}",
            plain(&price.machine),
            plain(&price.region),
            price::per_hour_and_month(price.price_micros_per_hour)
        );
    }
    for tariff in &provider.tariffs {
        let region = plain(&tariff.region);
        println!("tariff     in {region}: {}", describe_tariff(tariff));
        if !tariff.doubt.is_empty() {
            println!("held back  in {region}: {}", plain(&tariff.doubt));
            println!(
                "           `novacron provider update {}` accepts the new prices",
                provider.name
            );
        }
    }
}

/// Describes a region's prices besides those of machines, and its rules for billing.
fn describe_tariff(tariff: &v1::Tariff) -> String {
    let prices = [
        ("disk", format!("{}/month a GiB", format_micros(tariff.disk_micros_per_gib_month))),
        ("address", format_per_hour(tariff.address_micros_per_hour)),
        ("egress", format!("{} a GiB", format_micros(tariff.egress_micros_per_gib))),
    ];
    let prices = prices.map(|(extra, price)| {
        let is_corrected = tariff.corrected.iter().any(|corrected| corrected == extra);
        format!("{extra} {price}{}", if is_corrected { " (set)" } else { "" })
    });
    let stopped = match tariff.stopped.as_str() {
        "free" => "cost only disk and address",
        "free_after_stop" => "cost only disk and address after `vm stop`",
        _ => "cost the full price",
    };
    let kept = if tariff.keeps_price { "; machines keep their price until resized" } else { "" };
    format!("{}; stopped machines {stopped}{kept}", prices.join(", "))
}
