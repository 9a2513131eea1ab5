//! The checks at the end of a run. Each adds its violations to the run's record.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    process::Command,
};

use anyhow::{Context, Result};
use client::v1;
use cloud::{Change, LogEntry};

use super::{
    Occurrence, Run,
    bills::{Amounts, UNUSED, host_bill, host_cost, region_bill},
    clock::{self, MONTHS},
    sites::{DOLLAR, OWN_HOSTS, PROJECTS, PROVIDERS, Provider, REGIONS, site_of},
};

/// Two amounts are equal if they differ by less than this, millionths of a dollar.
const CENT: f64 = 10_000.0;
const GROUPINGS: [&str; 5] = ["account", "project", "provider", "region", "label"];
const FOCUS_CHECK: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/focus-check");

/// An amount, with everything by which it can be grouped.
struct Item {
    /// [`UNUSED`] for the unused part of own hosts.
    project: String,
    /// Empty for own hosts.
    provider: String,
    region: String,
    label: String,
    micros: f64,
}

impl Item {
    fn of(row: &v1::Cost) -> Item {
        Item {
            project: if row.unused { UNUSED.to_owned() } else { row.project.clone() },
            provider: row.provider.clone(),
            region: row.region.clone(),
            label: row.label_value.clone(),
            micros: row.total_micros as f64,
        }
    }

    /// Names the row that has this amount in a grouping.
    fn group(&self, by: &str) -> String {
        let Item { project, provider, region, label, .. } = self;
        match by {
            "account" => format!("{project}, {provider}/{region}, label {label:?}"),
            _ if project == UNUSED => project.clone(),
            "project" => project.clone(),
            "provider" => provider.clone(),
            "region" => format!("{provider}/{region}"),
            _ => label.clone(),
        }
    }
}

fn sums(items: &[Item], by: &str) -> BTreeMap<String, f64> {
    let mut sums = BTreeMap::new();
    items.iter().for_each(|item| *sums.entry(item.group(by)).or_default() += item.micros);
    sums
}

fn dollars(micros: f64) -> String {
    format!("{:.4}", micros / DOLLAR as f64)
}

impl Run<'_> {
    /// Runs all checks. Returns the violations of the whole run.
    pub(super) async fn check(&mut self) -> Result<Vec<String>> {
        let hosts = self.api.hosts().await?;
        let mut violations = std::mem::take(&mut self.record.violations);
        for (month, period) in &MONTHS {
            violations.extend(self.check_bills((month, period), &hosts).await?);
            violations.extend(self.check_budgets(month, period));
            violations.extend(self.check_export(month)?);
        }
        violations.extend(self.check_placements());
        if self.cloud.duplicates() > 0 {
            violations.push(format!("{} machines were rented twice", self.cloud.duplicates()));
        }
        let counts = &self.record.counts;
        (self.plan.report)(&format!("{counts:?}"));
        let missing = Occurrence::ALL.iter().filter(|it| !counts.contains_key(it));
        violations.extend(missing.map(|it| format!("the run is inconclusive: no {it:?}")));
        Ok(violations)
    }

    /// Assigns the amounts of VMs to their projects and labels.
    fn items(&self, (provider, region): (&str, &str), amounts: Amounts) -> Vec<Item> {
        let item = |(vm, micros): (String, f64)| {
            let order = self.record.orders.get(&vm);
            let label = order.and_then(|order| {
                let project = PROJECTS.iter().find(|project| project.name == order.project)?;
                order.spec.labels.get(project.cost_label).cloned()
            });
            Item {
                project: order.map_or(vm, |order| order.project.to_owned()),
                provider: provider.to_owned(),
                region: region.to_owned(),
                label: label.unwrap_or_default(),
                micros,
            }
        };
        amounts.into_iter().map(item).collect()
    }

    /// Returns the clouds' bills. Without `with_rise`, they are at the prices with which the run began.
    fn rented_items(&self, period: &Range<i64>, with_rise: bool) -> Vec<Item> {
        let mut items = Vec::new();
        for provider in &PROVIDERS {
            for site in provider.regions() {
                let mut log = self.cloud.regions()[site.region].log();
                let later = log.split_off(1);
                let is_kept = |it: &LogEntry| with_rise || !matches!(it.change, Change::Priced(_));
                log.extend(later.into_iter().filter(is_kept));
                items.extend(
                    self.items((site.name, site.region), region_bill(provider, &log, period)),
                );
            }
        }
        items
    }

    fn own_items(&self, period: &Range<i64>, hosts: &[v1::Host]) -> Result<Vec<Item>> {
        let mut items = Vec::new();
        for host in &OWN_HOSTS {
            let row =
                hosts.iter().find(|row| row.name == host.site.name).context("a host is gone")?;
            let amounts = host_bill((host, row), &self.record.occupancies, period);
            items.extend(self.items(("", host.site.region), amounts));
        }
        Ok(items)
    }

    /// Compares each row of each grouping with the independent bills, and the rows of each own host with its price.
    async fn check_bills(
        &self,
        (month, period): (&str, &Range<i64>),
        hosts: &[v1::Host],
    ) -> Result<Vec<String>> {
        let priced_ms = self.record.occupancies.first().context("there was no step")?.since_ms;
        // Each amount with its name, as the cluster has it and as it should be.
        let mut pairs: Vec<(String, f64, f64)> = Vec::new();
        for by in GROUPINGS {
            let response = self.api.costs(month, by).await?;
            let period =
                period.start.max(priced_ms)..period.end.min(clock::parse(&response.as_of)?);
            let mut expected = self.rented_items(&period, true);
            expected.extend(self.own_items(&period, hosts)?);
            let total = expected.iter().map(|item| item.micros).sum();
            pairs.push((format!("the total by {by}"), response.total_micros as f64, total));
            let rows: Vec<Item> = response.costs.iter().map(Item::of).collect();
            let (billed, expected) = (sums(&rows, by), sums(&expected, by));
            for group in billed.keys().chain(expected.keys()).collect::<BTreeSet<_>>() {
                let amount = |sums: &BTreeMap<String, f64>| sums.get(group).copied().unwrap_or(0.0);
                pairs.push((format!("{by} [{group}]"), amount(&billed), amount(&expected)));
            }
            for host in OWN_HOSTS.iter().filter(|_| by == "account") {
                let rows = response.costs.iter().filter(|row| row.region == host.site.region);
                let sum = rows.map(|row| row.own_micros as f64).sum();
                pairs.push((
                    format!("all rows of {}", host.site.name),
                    sum,
                    host_cost(host, &period),
                ));
            }
        }
        let largest = pairs.iter().map(|(_, one, other)| (one - other).abs()).fold(0.0, f64::max);
        let (count, total, largest) = (pairs.len(), dollars(pairs[0].1), dollars(largest));
        let line = format!("{month}: {total} in all; {count} amounts differ by at most {largest}");
        (self.plan.report)(&line);
        pairs.retain(|(_, billed, expected)| (billed - expected).abs() >= CENT);
        let describe = |(name, billed, expected): (String, f64, f64)| {
            format!("{month}, {name}: {} instead of {}", dollars(billed), dollars(expected))
        };
        Ok(pairs.into_iter().map(describe).collect())
    }

    /// Checks the clouds' bills against the budgets. A bill may exceed its budget only by what the price rise added.
    fn check_budgets(&self, month: &str, period: &Range<i64>) -> Vec<String> {
        let period = period.start..period.end.min(clock::now_ms());
        let projects = PROJECTS.iter().map(|project| ("project", project.name, project.budget));
        let budget_of = |provider: &Provider| Some(("provider", provider.name, provider.budget?));
        let mut violations = Vec::new();
        for (by, name, budget) in projects.chain(PROVIDERS.iter().filter_map(budget_of)) {
            let [billed, without_rise] = [true, false].map(|with_rise| {
                sums(&self.rented_items(&period, with_rise), by).remove(name).unwrap_or(0.0)
            });
            let [billed, without, limit] = [billed, without_rise, budget as f64].map(dollars);
            let line = format!(
                "{month}, {by} {name}: {billed} of {limit}, {without} without the price rise"
            );
            (self.plan.report)(&line);
            if without_rise >= budget as f64 + CENT {
                violations.push(format!("a budget is exceeded: {line}"));
            }
        }
        violations
    }

    /// Checks the rules of each VM against each host on which it was seen, and each region that created a machine.
    fn check_placements(&self) -> Vec<String> {
        let mut placements = Vec::new();
        for ((vm, host), time_ms) in &self.record.placements {
            let Some(site) = site_of(host) else {
                return vec![format!("VM {vm} was on {host}, whose place the test does not know")];
            };
            placements.push((vm.clone(), site, *time_ms));
        }
        for site in &REGIONS {
            for LogEntry { wall_ms, change } in self.cloud.regions()[site.region].log() {
                if let Change::Created { request, .. } = change {
                    placements.push((request.key.vm.to_string(), site, wall_ms.cast_signed()));
                }
            }
        }
        let violations = placements.into_iter().filter_map(|(vm, site, time_ms)| {
            let order = self.record.orders.get(&vm)?;
            let rule = site.broken_rule(order.spec.placement.as_ref()?, time_ms)?;
            let (name, region, time) = (&order.name, site.region, clock::format(time_ms));
            Some(format!("VM {name} was placed in {region} at {time}, although {rule}"))
        });
        violations.collect()
    }

    /// Exports a month with the CLI, and lets the FOCUS validator check the file.
    fn check_export(&self, month: &str) -> Result<Option<String>> {
        let csv = self.cluster.novacron(0, &["cost", "list", "--month", month, "-o", "focus"])?;
        let file = self.plan.out.join(format!("focus-{month}.csv"));
        std::fs::write(&file, csv)?;
        // The script may install the validator, for which it needs the real time.
        let output = Command::new(FOCUS_CHECK).arg(&file).env_remove("LD_PRELOAD").output();
        let output = output.with_context(|| format!("cannot run {FOCUS_CHECK}"))?;
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        let line = format!("{}: {}", file.display(), text.trim());
        if output.status.success() {
            (self.plan.report)(&line);
            return Ok(None);
        }
        Ok(Some(format!("the export is not valid FOCUS: {line}")))
    }
}
