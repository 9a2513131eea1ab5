//! `cost list`: the costs of a month, grouped. Advice and commitments are in submodules.

mod focus;

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};
use client::v1::{self, costs_client::CostsClient};
use domain::{
    cost::{HOURS_PER_MONTH, Month, format_cents},
    rental::format_micros,
};
use serde_json::{Value, json};

use crate::{
    Session, call,
    output::{Column, Format, at, column, number, plain, wide},
    when,
};

/// Subcommands for costs.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Show the costs of a month, of own hosts and of rented machines.
    ///
    /// They are worked out from prices and times, and are not a provider's invoice; traffic is left out. The row
    /// `(unused)` is the part of own hosts that is not allocated to VMs. COMMITTED is what counts against a budget: rented
    /// machines until their VMs expire or the month ends.
    #[command(
        after_help = "Examples:\n  novacron cost list\n  novacron cost list --by label --project shop\n  novacron cost list --by region --month 2026-12 -o csv\n  novacron cost list --month 2026-12 -o focus > focus.csv"
    )]
    List(List),
}

/// The options of `cost list`.
#[derive(Args, Clone, Debug)]
pub struct List {
    /// The grouping of the rows. `-o focus` has a row for each project, label value, provider, region and day.
    #[arg(long, value_enum, default_value_t = Group::Project)]
    by: Group,
    /// A calendar month in UTC, such as 2026-12. Default: the current one. The last 13 are kept.
    #[arg(long, value_name = "MONTH")]
    month: Option<Month>,
    /// Only the costs of this project. Default: all that the credential may see.
    #[arg(short, long, env = "NOVACRON_PROJECT", value_name = "NAME")]
    project: Option<String>,
    /// How many VMs `--by vm` shows; at most 10000.
    #[arg(long, default_value_t = 100, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=10_000))]
    limit: u32,
}

/// A grouping of costs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Group {
    /// A project, with its budget.
    Project,
    /// A provider with its budget, or own hosts.
    Provider,
    /// A provider's region, or own hosts with the same label `region`.
    Region,
    /// A value of a cost label, over all projects; see `project update --cost-label`.
    Label,
    /// An existing VM with its current price, the most expensive first.
    Vm,
}

const UNUSED: &str = "(unused)";
const TOTAL: &str = "(total)";

impl Group {
    const fn as_str(self) -> &'static str {
        match self {
            Group::Project => "project",
            Group::Provider => "provider",
            Group::Region => "region",
            Group::Label => "label",
            Group::Vm => "vm",
        }
    }

    /// Returns the text of a row's first column.
    fn name(self, cost: &v1::Cost) -> String {
        match self {
            _ if cost.unused => UNUSED.to_owned(),
            Group::Project => project_name(cost),
            Group::Label if cost.label_key.is_empty() => "(no label)".to_owned(),
            Group::Label => cost.label_key.clone(),
            Group::Provider | Group::Region if cost.provider.is_empty() => "(own hosts)".to_owned(),
            Group::Provider | Group::Region => cost.provider.clone(),
            Group::Vm => cost.vm.clone(),
        }
    }

    /// Returns the columns. With `CSV`, amounts are exact and missing values are empty.
    fn columns<const CSV: bool>(self) -> Vec<Column> {
        let name = |header| column(header, |row| at(row, "name"));
        let own = column("OWN HOSTS", |row| amount::<CSV>(row, "ownMicros"));
        let rented = column("RENTED", |row| amount::<CSV>(row, "rentedMicros"));
        let taken = column("TAKEN", |row| match row["budget"].is_null() {
            true => missing::<CSV>(),
            false => amount::<CSV>(row, "budget.takenMicros"),
        })
        .titled("COMMITTED");
        let budget = column("BUDGET", |row| match at(row, "budget.budgetMicros").parse() {
            Ok(micros) => format_amount::<CSV>(micros),
            Err(_) => missing::<CSV>(),
        });
        let total = column("TOTAL", |row| format_amount::<CSV>(micros(row, "totalMicros")));
        let mut columns = match self {
            Group::Project => vec![name("PROJECT"), own, rented, taken, budget, total],
            Group::Provider => vec![name("PROVIDER"), own, rented, taken, budget, total],
            Group::Region => {
                let region = column("REGION", |row| text::<CSV>(row, "region"));
                vec![name("PROVIDER"), region, own, rented, total]
            }
            Group::Label => {
                let value = column("VALUE", |row| text::<CSV>(row, "labelValue"));
                vec![name("LABEL"), value, own, rented, total]
            }
            Group::Vm => vec![
                name("VM"),
                column("PROJECT", |row| text::<CSV>(row, "project")),
                column("AN HOUR", |row| format_micros(micros(row, "microsPerHour"))),
                column("A MONTH", |row| {
                    format_amount::<CSV>(
                        micros(row, "microsPerHour").saturating_mul(HOURS_PER_MONTH),
                    )
                }),
            ],
        };
        if self != Group::Vm {
            columns
                .push(wide("EXPECTED", |row| format_amount::<CSV>(micros(row, "expectedMicros"))));
        }
        columns.push(wide("MONTH", |row| at(row, "month")));
        columns.push(wide("CURRENCY", |row| at(row, "currency")));
        columns
    }
}

/// Returns the project's name. A deleted project is marked, because a later one may have the same name.
fn project_name(cost: &v1::Cost) -> String {
    if cost.deleted { format!("{} (deleted)", cost.project) } else { cost.project.clone() }
}

fn micros(row: &Value, path: &str) -> u64 {
    number(row, path).parse().unwrap_or(0)
}

fn format_amount<const CSV: bool>(micros: u64) -> String {
    if CSV { format_micros(micros) } else { format_cents(micros) }
}

fn missing<const CSV: bool>() -> String {
    if CSV { "" } else { "-" }.to_owned()
}

/// Formats an amount. Tables show `-` for 0.
fn amount<const CSV: bool>(row: &Value, path: &str) -> String {
    match micros(row, path) {
        0 if !CSV => "-".to_owned(),
        micros => format_amount::<CSV>(micros),
    }
}

fn text<const CSV: bool>(row: &Value, path: &str) -> String {
    row[path].as_str().map_or_else(missing::<CSV>, plain)
}

pub(crate) async fn run(session: &Session, Verb::List(list): Verb) -> Result<()> {
    let output = &session.output;
    let is_focus = output.format == Format::Focus;
    let request = v1::ListCostsRequest {
        project: list.project.unwrap_or_default(),
        month: list.month.map(|month| month.to_string()).unwrap_or_default(),
        by: if is_focus { "account" } else { list.by.as_str() }.to_owned(),
        days: is_focus,
        limit: list.limit,
        freshness: session.freshness(),
    };
    let bill = call!(session, CostsClient, list_costs, request).await?;
    if is_focus {
        print!("{}", focus::write(&bill)?);
    } else if output.is_table() {
        output.rows(&rows(&bill, list.by, list.by != Group::Vm)?, &list.by.columns::<false>())?;
        output.remark(&footer(&bill, list.by));
    } else {
        output.rows(&rows(&bill, list.by, false)?, &list.by.columns::<true>())?;
    }
    if bill.unpriced_hosts > 0 && !output.is_structured() {
        let count = bill.unpriced_hosts;
        output.remark(&format!(
            "own hosts without a price are left out: {count}; see `novacron price host`"
        ));
    }
    Ok(())
}

/// Returns the API's rows, each with its name, month and currency.
fn rows(bill: &v1::ListCostsResponse, by: Group, with_total: bool) -> Result<Vec<Value>> {
    let sum = |amount: fn(&v1::Cost) -> u64| bill.costs.iter().map(amount).sum::<u64>();
    let total = v1::Cost {
        own_micros: sum(|cost| cost.own_micros),
        rented_micros: sum(|cost| cost.rented_micros),
        total_micros: sum(|cost| cost.total_micros),
        expected_micros: sum(|cost| cost.expected_micros),
        ..Default::default()
    };
    let total = (with_total && !bill.costs.is_empty()).then(|| (TOTAL.to_owned(), &total));
    let named = bill.costs.iter().map(|cost| (by.name(cost), cost)).chain(total);
    let row = |(name, cost): (String, &v1::Cost)| {
        let mut row = serde_json::to_value(cost)?;
        (row["name"], row["month"], row["currency"]) =
            (json!(name), json!(bill.month), json!(bill.currency));
        Ok(row)
    };
    named.map(row).collect()
}

/// Names the currency and the time of a table's amounts.
fn footer(bill: &v1::ListCostsResponse, by: Group) -> String {
    let (currency, as_of) = (plain(&bill.currency), when::local(&bill.as_of));
    if by == Group::Vm {
        return format!("prices in {currency}, as of {as_of}; a month has {HOURS_PER_MONTH} hours");
    }
    format!(
        "{} in {currency}, as of {as_of}; each amount is rounded by itself, and -o csv has the exact ones",
        bill.month
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_round_to_cents_and_csv_is_exact() {
        let bill: v1::ListCostsResponse = serde_json::from_value(json!({
            "month": "2026-12", "currency": "EUR",
            "costs": [
                {"project": "shop", "ownMicros": 1_004_000, "rentedMicros": 2_000_000, "totalMicros": 3_004_000,
                 "budget": {"budgetMicros": 0, "takenMicros": 9_000_000}},
                {"project": "shop", "deleted": true, "rentedMicros": 4_000, "totalMicros": 4_000},
                {"unused": true, "ownMicros": 500_000, "totalMicros": 500_000},
            ],
        }))
        .unwrap();
        let check = |columns: Vec<Column>, with_total: bool, expected: &[&str]| {
            let lines = rows(&bill, Group::Project, with_total).unwrap().into_iter().map(|row| {
                let cells = columns.iter().filter(|it| !it.wide).map(|it| (it.cell)(&row));
                cells.collect::<Vec<_>>().join("|")
            });
            assert_eq!(lines.collect::<Vec<_>>(), expected);
        };
        let table = [
            "shop|1.00|2.00|9.00|0.00|3.00",
            "shop (deleted)|-|0.00|-|-|0.00",
            "(unused)|0.50|-|-|-|0.50",
            "(total)|1.50|2.00|-|-|3.51",
        ];
        check(Group::Project.columns::<false>(), true, &table);
        let csv = [
            "shop|1.004|2.00|9.00|0.00|3.004",
            "shop (deleted)|0.00|0.004|||0.004",
            "(unused)|0.50|0.00|||0.50",
        ];
        check(Group::Project.columns::<true>(), false, &csv);
    }
}
