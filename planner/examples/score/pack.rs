//! Translates a case of hosts and VMs for the packing optimiser.

use std::collections::{BTreeMap, BTreeSet};

use novacron_planner::{
    improve::STEPS,
    solve::pack::{Bin, Item, Packing, Problem, Rules, solve},
};
use serde::Deserialize;

use super::{above, micros};

pub(super) const HEADER: &str =
    "hosts in use | VMs | above NovaCron's bound | above the given bound";

#[derive(Deserialize)]
pub(super) struct Case {
    name: String,
    bound: Option<f64>,
    /// CPUs, memory and cost.
    hosts: Vec<(f64, f64, f64)>,
    /// CPUs, memory and anti-affinity group; -1 for none.
    vms: Vec<(f64, f64, i64)>,
    #[serde(default)]
    on: Vec<usize>,
    #[serde(default)]
    moves_max: usize,
    #[serde(skip)]
    groups: BTreeMap<i64, Vec<usize>>,
}

impl Rules for Case {
    fn allows(&self, item: usize, bin: usize, packing: &Packing) -> bool {
        let mut members = self.groups.get(&self.vms[item].2).into_iter().flatten();
        members.all(|other| packing.bins[*other] != Some(bin))
    }
}

pub(super) fn row(mut case: Case) -> Result<String, String> {
    if case.on.iter().any(|host| *host >= case.hosts.len()) {
        return Err("`on` names a host that does not exist".to_owned());
    }
    let size = |cpus, memory| [micros(cpus), micros(memory), 0, 0];
    let mut problem = Problem { moves_max: case.moves_max, ..Problem::default() };
    for &(cpus, memory, cost) in &case.hosts {
        problem.bins.push(Bin { capacity: size(cpus, memory), cost: micros(cost) });
    }
    for (index, &(cpus, memory, group)) in case.vms.iter().enumerate() {
        problem.items.push(Item { size: size(cpus, memory), bin: case.on.get(index).copied() });
        if group >= 0 {
            case.groups.entry(group).or_default().push(index);
        }
    }
    let packing = solve(&problem, &case, STEPS).ok_or("the VMs do not fit")?;
    let used: BTreeSet<_> = packing.bins.into_iter().flatten().collect();
    let cost = used.into_iter().map(|bin| problem.bins[bin].cost).sum();
    let [own, given] = [Some(problem.bound()), case.bound.map(micros)].map(|it| above(cost, it));
    Ok(format!("{} | {} | {own} | {given}", case.name, case.vms.len()))
}
