//! The machine types, VMs and loads of a run. The data files name their sources.

use std::{collections::BTreeMap, sync::Arc};

use anyhow::{Context, Result};

use super::{DAY_S, HOUR_S, START_S, WINDOW_HOURS};

/// The region of the own hosts.
pub(super) const HOME: &str = "home";
/// Each region with its provider.
pub(super) const REGIONS: [(&str, &str); 3] =
    [("westeurope", "azure"), ("europe-west1", "google"), ("europe-west4", "google")];
/// The time for which a value of a load lasts, seconds.
pub(super) const VALUE_S: u64 = 300;
/// The start of the loads, a week before the run: Unix seconds.
pub(super) const HISTORY_S: u64 = START_S - 7 * DAY_S;
/// The VMs whose load trebles an hour after the first window has opened: a rented one, and one on an own host.
pub(super) const TREBLING: [&str; 2] = ["trebles-rented", "trebles-own"];
/// The VM that a user resizes while its advice is being applied.
pub(super) const RESIZED: &str = "resized";
/// The VM whose new machine type is sold out.
pub(super) const SOLD_OUT: &str = "sold-out";
/// The highest load of those four VMs before it trebles, thousandths of their CPUs.
const STEADY_PERMILLE_MAX: u32 = 180;

#[derive(Clone, Copy)]
pub(super) struct MachineType {
    pub(super) vcpus: u32,
    pub(super) memory_mib: u32,
    pub(super) micros_per_hour: u64,
}

/// A VM as it is created, in both projects.
#[derive(Clone)]
pub(super) struct FleetVm {
    pub(super) region: &'static str,
    pub(super) machine_type: &'static str,
    pub(super) vcpus: u32,
    pub(super) memory_gib: u32,
    /// Whether it may move to another region.
    pub(super) rebuilds: bool,
    trebles: bool,
    permille: Arc<[u32]>,
}

impl FleetVm {
    /// The memory that the guest reports as needed, MiB. The real loads have no such values, so only one VM does.
    pub(super) fn needed_mib(&self) -> Option<u32> {
        (self.trebles && self.region == HOME).then_some(3_000)
    }

    /// Returns the CPU that the guest wants at a time, millicores. The load repeats after its two weeks.
    pub(super) fn demand(&self, at_s: u64) -> u32 {
        let index = usize::try_from(at_s.saturating_sub(HISTORY_S) / VALUE_S).unwrap_or(0);
        // A simulated guest has one value for ten minutes, so it gets the higher one.
        let index = if self.region == HOME { index - index % 2 } else { index };
        let is_trebled = self.trebles && at_s >= START_S + (WINDOW_HOURS.start + 1) * HOUR_S;
        self.permille[index % self.permille.len()] * self.vcpus * if is_trebled { 3 } else { 1 }
    }
}

pub(super) struct Fleet {
    /// By region and name.
    pub(super) types: BTreeMap<(&'static str, &'static str), MachineType>,
    /// By name.
    pub(super) vms: BTreeMap<String, FleetVm>,
}

fn rows(text: &'static str) -> impl Iterator<Item = Vec<&'static str>> {
    text.lines().filter(|line| !line.starts_with('#')).map(|line| line.split(',').collect())
}

impl Fleet {
    /// Draws services until there are `count` VMs, and adds the four VMs of the faults.
    pub(super) fn draw(count: usize, random: &mut fastrand::Rng) -> Result<Fleet> {
        let (mut types, mut loads, mut vms) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        for row in rows(include_str!("types.csv")) {
            let (vcpus, memory_mib, micros_per_hour) =
                (row[2].parse()?, row[3].parse()?, row[4].parse()?);
            types.insert((row[0], row[1]), MachineType { vcpus, memory_mib, micros_per_hour });
        }
        for row in rows(include_str!("loads.csv")) {
            let values: Result<Arc<[u32]>, _> = row[1..].iter().map(|it| it.parse()).collect();
            loads.insert(row[0], values?);
        }
        let mut services: Vec<_> = rows(include_str!("services.csv")).collect();
        random.shuffle(&mut services);
        for (service, row) in services.iter().enumerate() {
            let (machines, _) = row[1..].as_chunks::<3>();
            for (number, columns) in machines.iter().take(count - vms.len()).enumerate() {
                let vm = FleetVm {
                    region: row[0],
                    machine_type: columns[2],
                    vcpus: columns[0].parse()?,
                    memory_gib: columns[1].parse()?,
                    rebuilds: service % 2 == 0 && row[0] != HOME,
                    trebles: false,
                    permille: random.choice(loads.values()).context("there are no loads")?.clone(),
                };
                vms.insert(format!("s{service}-{number}"), vm);
            }
        }
        for (name, region, machine_type, vcpus, memory_gib) in [
            (TREBLING[0], "europe-west1", "n2-standard-8", 8, 2),
            (TREBLING[1], HOME, "own-8-16", 8, 16),
            (RESIZED, "europe-west4", "n2-standard-4", 4, 8),
            (SOLD_OUT, "westeurope", "Standard_D8s_v5", 8, 32),
        ] {
            // This database has a steady load of about a sixth of its CPUs. Its one spike would prevent a smaller size.
            let load = loads["rds_cpu_utilization_e47b3b"].iter();
            let permille = load.map(|it| STEADY_PERMILLE_MAX.min(*it)).collect();
            let trebles = TREBLING.contains(&name);
            let vm = FleetVm {
                region,
                machine_type,
                vcpus,
                memory_gib,
                rebuilds: false,
                trebles,
                permille,
            };
            vms.insert(name.to_owned(), vm);
        }
        Ok(Fleet { types, vms })
    }

    pub(super) fn vcpus_of(&self, machine_type: &str) -> Option<u32> {
        REGIONS.iter().find_map(|(region, _)| Some(self.types.get(&(*region, machine_type))?.vcpus))
    }
}
