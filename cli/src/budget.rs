//! Monthly budgets of projects and providers: their option, and how their use is shown.

use client::v1;
use domain::cost::{Month, format_cents};
use serde_json::Value;

use crate::{
    output::{Column, at, plain, wide},
    price::{self, cents_at},
    when,
};

/// The columns of a row that has a `budget`.
pub(crate) const COLUMNS: &[Column] = &[
    wide("BUDGET", |row| cents_at(row, "budget.budgetMicros").unwrap_or("-".into())),
    wide("SPENT", |row| amount(row, "budget.spentMicros")),
    wide("TAKEN", |row| amount(row, "budget.takenMicros")).titled("COMMITTED"),
    wide("UNTIL", |row| at(row, "budget.endsAt")),
    wide("NEXT MONTH", |row| amount(row, "budget.takenNextMonthMicros")),
];

/// Formats an amount. JSON omits zeros, and a grant gets no `budget` at all.
fn amount(row: &Value, path: &str) -> String {
    let missing = if row["budget"].is_null() { "-" } else { "0.00" };
    cents_at(row, path).unwrap_or_else(|| missing.to_owned())
}

/// Parses a project's budget: `4000`, `4000/month` or `none`.
pub(crate) fn parse_for_project(text: &str) -> Result<v1::BudgetChange, String> {
    parse(text, "--rent")
}

/// Parses a provider's budget likewise.
pub(crate) fn parse_for_provider(text: &str) -> Result<v1::BudgetChange, String> {
    parse(text, "--price-max")
}

fn parse(text: &str, hourly_option: &str) -> Result<v1::BudgetChange, String> {
    if text.split_once('/').is_some_and(|(_, unit)| unit.trim() != "month") {
        return Err(format!(
            "a budget is for a month; limit what runs at one time with {hourly_option}"
        ));
    }
    let budget_micros = match text {
        "none" => None,
        text => {
            let micros =
                price::parse_per(text, "month").ok_or("use an amount such as 4000, or `none`")?;
            price::refuse_thousands(text)?;
            Some(micros)
        }
    };
    Ok(v1::BudgetChange { budget_micros })
}

/// Whether there is a limit, or anything that would count against one.
pub(crate) fn is_used(budget: &v1::Budget) -> bool {
    budget.budget_micros.is_some() || budget.taken_micros > 0
}

/// Returns `project shop` or `provider aws`.
pub(crate) fn owner(budget: &v1::Budget) -> String {
    match budget.project.as_str() {
        "" => format!("provider {}", budget.provider),
        project => format!("project {project}"),
    }
}

/// Describes what is taken, and until when.
pub(crate) fn describe(budget: &v1::Budget) -> String {
    let [spent, taken, next] =
        [budget.spent_micros, budget.taken_micros, budget.taken_next_month_micros]
            .map(format_cents);
    let limit = budget.budget_micros.map(|limit| format!(" of {}", format_cents(limit)));
    format!(
        "{taken}{} {} are committed until {} ({spent} are spent), and {next} in {}",
        limit.unwrap_or_default(),
        plain(&budget.currency),
        when::local(&budget.ends_at),
        next_month(budget),
    )
}

fn next_month(budget: &v1::Budget) -> &'static str {
    budget.month.parse::<Month>().map_or("the next month", |month| month.next().name())
}

/// Prints a budget that was just set, and warns if more is taken than it allows.
pub(crate) fn report(session: &crate::Session, budget: Option<v1::Budget>) {
    if let Some(v1::Budget { budget_micros: Some(micros), currency, .. }) = &budget {
        session.hint(&format!(
            "its budget is {} {} a month",
            format_cents(*micros),
            plain(currency)
        ));
    }
    if let Some(text) = budget.as_ref().and_then(excess) {
        eprintln!("warning: {text}");
    }
}

fn excess(budget: &v1::Budget) -> Option<String> {
    let limit = budget.budget_micros?;
    let months = [
        (budget.taken_micros, "this month", "nothing more is rented"),
        (budget.taken_next_month_micros, next_month(budget), "only VMs that end before are rented"),
    ];
    let (taken, month, result) = months.into_iter().find(|(taken, ..)| *taken > limit)?;
    Some(format!(
        "the budget of {} is below the {} that are committed in {month}; no VM is stopped, but {result}",
        owner(budget),
        format_cents(taken)
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_unknown_without_a_budget_in_the_row() {
        for (row, expected) in [("{}", "-"), (r#"{"budget": {}}"#, "0.00")] {
            let row: Value = serde_json::from_str(row).unwrap();
            assert_eq!(amount(&row, "budget.spentMicros"), expected, "{row}");
        }
    }

    #[test]
    fn budgets_are_amounts_for_a_month() {
        let hourly = "a budget is for a month; limit what runs at one time with --rent";
        let usage = "use an amount such as 4000, or `none`";
        for (text, expected) in [
            ("4000", Ok(Some(4_000_000_000))),
            ("4000/month", Ok(Some(4_000_000_000))),
            ("0.5", Ok(Some(500_000))),
            ("0", Ok(Some(0))),
            ("none", Ok(None)),
            ("4000/h", Err(hourly)),
            ("4000/year", Err(hourly)),
            ("4,000", Err(usage)),
            ("-1", Err(usage)),
            ("", Err(usage)),
        ] {
            let found = parse_for_project(text).map(|change| change.budget_micros);
            assert_eq!(found, expected.map_err(str::to_owned), "{text:?}");
        }
    }

    #[test]
    fn budget_below_what_is_taken_gets_a_warning() {
        for (limit, expected) in [
            (None, None),
            (Some(30), None),
            (Some(29), Some("below the 30.00 that are committed in January")),
            (Some(9), Some("below the 10.00 that are committed in this month")),
        ] {
            let found = excess(&v1::Budget {
                project: "shop".to_owned(),
                month: "2026-12".to_owned(),
                budget_micros: limit.map(|limit: u64| limit * 1_000_000),
                taken_micros: 10_000_000,
                taken_next_month_micros: 30_000_000,
                ..Default::default()
            });
            assert_eq!(found.is_some(), expected.is_some(), "{limit:?}");
            assert!(found.unwrap_or_default().contains(expected.unwrap_or_default()), "{limit:?}");
        }
    }
}
