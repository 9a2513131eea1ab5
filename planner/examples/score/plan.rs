//! Translates a case of services and regions for the assignment optimiser. Each service is one item.

use std::collections::BTreeMap;

use novacron_planner::{
    improve::{STEPS, threshold},
    solve::assign::{Choice, Problem, solve},
};
use serde::Deserialize;

use super::{above, micros};

pub(super) const HEADER: &str =
    "machines and regions | saved | above NovaCron's bound | above the given bound";

#[derive(Deserialize)]
pub(super) struct Case {
    name: String,
    bound: Option<f64>,
    hours: f64,
    disturb_usd: f64,
    regions: Vec<Region>,
    provider_cpus_max: BTreeMap<String, u64>,
    /// Region, name, CPUs, memory, hourly price, and 1 for ARM.
    offers: Vec<(usize, String, f64, f64, f64, u8)>,
    apps: Vec<Service>,
}

#[derive(Deserialize)]
struct Region {
    provider: String,
    zone: String,
    cpus_max: u64,
    egress_usd_gib: f64,
}

#[derive(Deserialize)]
struct Service {
    zones: Vec<String>,
    on: usize,
    disk_gib: f64,
    /// A service that must be in another region, or -1.
    apart: i64,
    vms: Vec<Vm>,
}

#[derive(Deserialize)]
struct Vm {
    cpus: u64,
    memory_gib: f64,
    allows_arm: u8,
    offer: usize,
}

pub(super) fn row(case: &Case) -> Result<String, String> {
    if !case.has_valid_indices() {
        return Err("it names a region, an offer or an app that does not exist".to_owned());
    }
    let mut catalogues = vec![Vec::new(); case.regions.len()];
    case.offers.iter().enumerate().for_each(|(index, offer)| catalogues[offer.0].push(index));
    let mut limits: Vec<_> = case.regions.iter().map(|region| region.cpus_max).collect();
    limits.extend(case.provider_cpus_max.values());
    // For each service, the first limit of each pair that it belongs to.
    let mut pairs = vec![Vec::new(); case.apps.len()];
    for (index, service) in case.apps.iter().enumerate() {
        let Ok(other) = usize::try_from(service.apart) else { continue };
        pairs[index].push(limits.len());
        pairs[other].push(limits.len());
        limits.extend(case.regions.iter().map(|_| 1));
    }
    let variants: Vec<_> = case.apps.iter().map(|it| case.variants(it, &catalogues)).collect();
    let items = case.apps.iter().zip(&variants).zip(&pairs).map(|((service, variants), pairs)| {
        variants.iter().map(|offers| case.choice(service, offers, pairs)).collect::<Vec<_>>()
    });
    let items: Vec<_> = items.collect();
    let solution = solve(Problem { items: items.clone(), limits }, STEPS);
    let present: u64 = items.iter().map(|choices| choices[0].cost).sum();
    let cost = items.iter().zip(solution.chosen).map(|(choices, it)| choices[it].cost).sum();
    let saved = 100.0 * (1.0 - cost as f64 / present as f64);
    let [own, given] = [Some(solution.bound), case.bound.map(micros)].map(|it| above(cost, it));
    Ok(format!("{} | {saved:.1} % | {own} | {given}", case.name))
}

impl Case {
    fn has_valid_indices(&self) -> bool {
        self.offers.iter().all(|offer| offer.0 < self.regions.len())
            && self.apps.iter().all(|service| {
                service.on < self.regions.len()
                    && usize::try_from(service.apart).ok().is_none_or(|it| it < self.apps.len())
                    && service.vms.iter().all(|vm| vm.offer < self.offers.len())
            })
    }

    fn cost(&self, vm: &Vm, offer: usize) -> u64 {
        let change = if offer == vm.offer { 0.0 } else { self.disturb_usd };
        micros(self.offers[offer].4 * self.hours + change)
    }

    fn threshold(&self, vm: &Vm, offer: usize) -> u64 {
        if offer == vm.offer { 0 } else { threshold(self.cost(vm, vm.offer)) }
    }

    /// Lists offers for a service's VMs: the present ones, those that are worth a restart, and each region's cheapest.
    fn variants(&self, service: &Service, catalogues: &[Vec<usize>]) -> Vec<Vec<usize>> {
        let cheapest = |region: usize, cost: &dyn Fn(&Vm, usize) -> u64| -> Option<Vec<usize>> {
            let offers = service.vms.iter().map(|vm| {
                let fitting = catalogues[region].iter().copied().filter(|offer| {
                    let (_, _, cpus, memory_gib, _, arm) = self.offers[*offer];
                    cpus >= vm.cpus as f64 && memory_gib >= vm.memory_gib && arm <= vm.allows_arm
                });
                fitting.min_by_key(|offer| cost(vm, *offer))
            });
            offers.collect()
        };
        let mut variants = vec![service.vms.iter().map(|vm| vm.offer).collect()];
        variants.extend(cheapest(service.on, &|vm, it| self.cost(vm, it) + self.threshold(vm, it)));
        variants.dedup();
        for (index, region) in self.regions.iter().enumerate() {
            if service.zones.contains(&region.zone) {
                let offers = cheapest(index, &|vm, it| self.cost(vm, it));
                variants.extend(offers.filter(|offers| !variants.contains(offers)));
            }
        }
        variants
    }

    fn choice(&self, service: &Service, offers: &[usize], pairs: &[usize]) -> Choice {
        let region = offers.first().map_or(service.on, |offer| self.offers[*offer].0);
        let cpus = service.vms.iter().map(|vm| vm.cpus).sum();
        let mut choice = Choice { uses: vec![(region, cpus)], ..Choice::default() };
        let provider =
            self.provider_cpus_max.keys().position(|it| *it == self.regions[region].provider);
        choice.uses.extend(provider.map(|index| (self.regions.len() + index, cpus)));
        choice.uses.extend(pairs.iter().map(|first| (first + region, 1)));
        if region != service.on {
            choice.cost = micros(self.regions[service.on].egress_usd_gib * service.disk_gib);
        }
        for (vm, offer) in service.vms.iter().zip(offers) {
            choice.cost += self.cost(vm, *offer);
            choice.threshold += self.threshold(vm, *offer);
        }
        choice
    }
}
