//! Reference bills, computed without code of the state machine. A cloud's bill follows from its log of calls. An own
//! host's bill follows from the VMs on that host.
//!
//! Amounts are millionths of a dollar. As in the cluster, an hourly price is a whole number of them.

use std::{collections::BTreeMap, ops::Range};

use client::v1;
use cloud::{Change, LogEntry, SimulatedPrices};

use super::{
    clock::HOUR_MS,
    sites::{MICROS_PER_KWH, OwnHost, Provider},
};

/// The hours in a month for which monthly prices are quoted.
const HOURS_PER_MONTH: u64 = 730;

/// Amounts by VM id.
pub(super) type Amounts = BTreeMap<String, f64>;

/// The key in [`Amounts`] for the unused part of an own host.
pub(super) const UNUSED: &str = "(unused)";

fn overlap(one: &Range<i64>, other: &Range<i64>) -> Range<i64> {
    one.start.max(other.start)..one.end.min(other.end)
}

fn add(amounts: &mut Amounts, vm: &str, hourly_price: u64, period: &Range<i64>) {
    if !period.is_empty() {
        let hours = (period.end - period.start) as f64 / HOUR_MS as f64;
        *amounts.entry(vm.to_owned()).or_default() += hourly_price as f64 * hours;
    }
}

/// A machine at a cloud.
struct Machine {
    vm: String,
    machine_type: String,
    /// The list price of its type when it was rented or last resized.
    agreed_price: u64,
    /// 0: the size of the image.
    disk_mib: u64,
    is_spot: bool,
    is_stopped: bool,
}

impl Machine {
    fn hourly_price(&self, provider: &Provider, prices: &SimulatedPrices) -> u64 {
        let list_price = match provider.keeps_price {
            true => self.agreed_price,
            false => prices.machines[&self.machine_type],
        };
        let machine = if self.is_spot { list_price / 3 } else { list_price };
        let is_billed = !self.is_stopped || provider.bills_stopped;
        let tariff = &prices.tariff;
        let disk_mib =
            if self.disk_mib == 0 { tariff.image_disk_mib.into() } else { self.disk_mib };
        let disk = disk_mib.div_ceil(1_024) * tariff.disk_micros_per_gib_month / HOURS_PER_MONTH;
        disk + tariff.address_micros_per_hour + if is_billed { machine } else { 0 }
    }
}

/// A region's machines and prices at one position of its log.
#[derive(Default)]
struct Region {
    prices: SimulatedPrices,
    /// By the cloud's id.
    machines: BTreeMap<String, Machine>,
}

impl Region {
    fn apply(&mut self, change: &Change) {
        match change {
            Change::Priced(prices) => self.prices = prices.clone(),
            Change::Created { id, request, .. } => {
                let machine = Machine {
                    vm: request.key.vm.to_string(),
                    machine_type: request.machine_type.clone(),
                    agreed_price: self.prices.machines[&request.machine_type],
                    disk_mib: request.disk_mib.into(),
                    is_spot: request.spot_max_micros.is_some(),
                    is_stopped: false,
                };
                self.machines.insert(id.clone(), machine);
            }
            Change::Started(id) | Change::Stopped(id) => {
                if let Some(machine) = self.machines.get_mut(id) {
                    machine.is_stopped = matches!(change, Change::Stopped(_));
                }
            }
            Change::Resized { id, machine_type } => {
                if let Some(machine) = self.machines.get_mut(id) {
                    machine.machine_type.clone_from(machine_type);
                    machine.agreed_price = self.prices.machines[machine_type];
                }
            }
            Change::Deleted(id) | Change::Preempted(id) => drop(self.machines.remove(id)),
            // This test never sets a state.
            Change::StateSet(..) => {}
        }
    }
}

/// Returns what a region with this log bills for `period`.
pub(super) fn region_bill(provider: &Provider, log: &[LogEntry], period: &Range<i64>) -> Amounts {
    let (mut region, mut amounts) = (Region::default(), Amounts::new());
    let ends = log.iter().skip(1).map(|entry| entry.wall_ms.cast_signed()).chain([i64::MAX]);
    for (entry, end_ms) in log.iter().zip(ends) {
        region.apply(&entry.change);
        let part = overlap(&(entry.wall_ms.cast_signed()..end_ms), period);
        for machine in region.machines.values() {
            add(&mut amounts, &machine.vm, machine.hourly_price(provider, &region.prices), &part);
        }
    }
    amounts
}

/// The VMs on hosts, from a full hour until the next occupancy begins.
pub(super) struct Occupancy {
    pub(super) since_ms: i64,
    vms: Vec<v1::Vm>,
}

impl Occupancy {
    pub(super) fn of(since_ms: i64, vms: &[v1::Vm]) -> Occupancy {
        Occupancy { since_ms, vms: vms.to_vec() }
    }
}

/// Returns the hourly prices of an own host before and after it is written off, each with its part of `period`.
fn host_prices(host: &OwnHost, period: &Range<i64>) -> [(u64, Range<i64>); 2] {
    let running = u64::from(host.watts) * MICROS_PER_KWH / 1_000 + host.monthly / HOURS_PER_MONTH;
    let purchase = host.purchase / (u64::from(host.years) * 365 * 24);
    [
        (running + purchase, overlap(period, &(0..host.written_off_ms))),
        (running, overlap(period, &(host.written_off_ms..i64::MAX))),
    ]
}

/// Returns the whole cost of an own host in `period`.
pub(super) fn host_cost(host: &OwnHost, period: &Range<i64>) -> f64 {
    let mut amounts = Amounts::new();
    host_prices(host, period).iter().for_each(|(price, part)| add(&mut amounts, "", *price, part));
    amounts.values().sum()
}

/// Divides the cost of an own host in `period` among its VMs: one half by CPU, the other by memory. `capacity` is the
/// host as the API shows it.
pub(super) fn host_bill(
    (host, capacity): (&OwnHost, &v1::Host),
    occupancies: &[Occupancy],
    period: &Range<i64>,
) -> Amounts {
    let mut amounts = Amounts::new();
    let ends = occupancies.iter().skip(1).map(|next| next.since_ms).chain([i64::MAX]);
    for (occupancy, end_ms) in occupancies.iter().zip(ends) {
        for (price, part) in host_prices(host, &overlap(&(occupancy.since_ms..end_ms), period)) {
            let mut unused = price;
            for vm in occupancy.vms.iter().filter(|vm| vm.host == host.site.name) {
                let Some(spec) = &vm.spec else { continue };
                let share = price * u64::from(spec.vcpus) * 1_000 / (2 * capacity.cpu_millicores)
                    + price * u64::from(spec.memory_mib) / (2 * capacity.memory_mib);
                add(&mut amounts, &vm.id, share, &part);
                unused = unused.saturating_sub(share);
            }
            add(&mut amounts, UNUSED, unused, &part);
        }
    }
    amounts
}
