//! Compares builds of NovaCron by turns, with the loads of rows 1, 3, 4, 5, 8 and 13.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Result;
use futures_util::future::try_join_all;

use crate::{
    book::{median, tell},
    field::Extent,
    load::{Asker, Askers, drive, pace},
    ours::Ours,
    row::{
        idle::{Idle, SETTLE},
        lists, mixed,
        reads::{GetLock, KEY},
        writes::{self, Lock, Maker},
    },
};

/// Results in the order of measurement: a name, and each build's values.
#[derive(Default)]
struct Table(Vec<(String, Vec<Vec<f64>>)>);

impl Table {
    fn add(&mut self, name: String, build: usize, values: impl IntoIterator<Item = f64>) {
        let row = self.0.iter().position(|(known, _)| *known == name).unwrap_or(self.0.len());
        if row == self.0.len() {
            self.0.push((name, Vec::new()));
        }
        let builds = &mut self.0[row].1;
        builds.resize(builds.len().max(build + 1), Vec::new());
        builds[build].extend(values);
    }

    /// Prints medians with their ranges, and their ratios to those of the first build.
    fn print(&self, builds: &[PathBuf]) {
        let names: Vec<_> = builds.iter().map(|build| build.display().to_string()).collect();
        println!("| | {} |\n|---|{}", names.join(" | "), "---:|".repeat(names.len()));
        for (name, builds) in &self.0 {
            let cell = |values: &Vec<f64>| {
                let ratio = median(values).zip(median(&builds[0])).map_or(f64::NAN, |(a, b)| a / b);
                format!("{}, {ratio:.2}", tell(values))
            };
            println!("| {name} | {} |", builds.iter().map(cell).collect::<Vec<_>>().join(" | "));
        }
    }
}

/// Measures each build `rounds` times. A build is a directory with the programs.
pub(crate) async fn compare(builds: &[PathBuf], extent: &Extent, with_idle: bool) -> Result<()> {
    let mut table = Table::default();
    // Each round begins with another build, so that none profits from its position.
    let order = |round| builds.iter().enumerate().cycle().skip(round).take(builds.len());
    let turns = || (0..extent.rounds).flat_map(order);
    for (build, programs) in turns() {
        let ours = with_vms(programs, extent).await?;
        for (name, value) in loads(&ours, extent).await? {
            table.add(name, build, [value]);
        }
        ours.shut_down().await?;
    }
    if with_idle {
        // Idle clusters hardly disturb each other, so all rounds run at once.
        let mut clusters = Vec::new();
        for (build, programs) in turns() {
            let ours = with_vms(programs, extent).await?;
            clusters.push((build, ours.pids()?, ours));
        }
        tokio::time::sleep(SETTLE.min(extent.idle * 2)).await;
        let watches = clusters.iter().map(|(_, pids, _)| Idle::watch(pids, extent.idle));
        for ((build, ..), idle) in clusters.iter().zip(try_join_all(watches).await?) {
            table.add("idle: % of a core, busiest node".into(), *build, idle.busiest_percent());
            table.add("idle: MiB, largest node".into(), *build, idle.memory_mib());
        }
    }
    table.print(builds);
    Ok(())
}

async fn with_vms(programs: &Path, extent: &Extent) -> Result<Ours> {
    let ours = Ours::start(std::path::absolute(programs)?).await?;
    lists::make(&ours.many_clients(lists::MAKERS).await?, 0..extent.vms, true).await?;
    ours.settled(lists::PATIENCE).await?;
    Ok(ours)
}

/// Runs each load once. Creating VMs comes last, because it leaves work behind.
async fn loads(ours: &Ours, extent: &Extent) -> Result<Vec<(String, f64)>> {
    let lasting = extent.lasting.divided(2);
    // The list's filter needs the labels that the mixed load changes.
    let (_, whole) = lists::times(ours, extent.vms, 3).await?;
    let askers = mixed::askers(ours, extent.vms).await?;
    let seen = pace(askers, mixed::PER_S, extent.mixed.min(Duration::from_secs(8))).await?;
    let case = format!("{} requests a second", mixed::PER_S);
    let mut figures = vec![
        (format!("{case}: µs"), seen.processors_us),
        (format!("{case}: p95, ms"), seen.p95_ms),
    ];
    figures.extend(median(&whole).map(|ms| ("list of all VMs: ms".to_owned(), ms)));
    Lock::named(Maker::calls(ours.clients(1).await?.remove(0)), KEY).ask().await?;
    for kind in ["stale read", "read", "lock", "label", "create"] {
        for count in &extent.clients {
            let clients = ours.many_clients(*count).await?.into_iter();
            let askers: Askers = if kind.ends_with("read") {
                clients.map(|client| Box::new(GetLock::new(client, kind != "read")) as _).collect()
            } else {
                writes::askers(kind, &format!("{kind}-{count}"), clients.map(Maker::calls)).await?
            };
            let seen = drive(askers, lasting).await?;
            figures.push((format!("{kind}, {count} clients: µs"), seen.processors_us));
        }
    }
    Ok(figures)
}
