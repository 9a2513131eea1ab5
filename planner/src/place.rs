//! Placement: chooses a host for each VM.
//!
//! Filters exclude hosts and give the reason; scores rank the rest. Both include what the plan has placed so far, so a
//! plan for many VMs does not allocate the same capacity twice. The same state always gives the same plan.

mod failover;
mod filter;
mod score;
mod target;
mod verdict;

pub use failover::failover;
pub use target::{Fate, evacuation, leavers, targets};
pub use verdict::{Verdict, verdicts};

use std::{
    collections::{BTreeMap, BinaryHeap},
    sync::Arc,
};

use domain::{
    State,
    host::{Capacity, Host, Reserve, Share},
    id::{HostId, VmId},
    instance::Instance,
    limit::PLAN_NEIGHBOURS_MAX,
    name::Name,
    vm::{Affinity, Vm, VmSpec, is_failing_over, unplaceable_message},
};

/// A plan: a host for each VM that fits, and a reason for each that does not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// The chosen host of each VM.
    pub placed: Vec<(VmId, HostId)>,
    /// The VMs that fit on no host, each with the reason in a sentence.
    pub unplaceable: BTreeMap<VmId, Arc<str>>,
}

/// A host, with the capacity used on it including this plan's placements.
struct Candidate<'a> {
    host: &'a Host,
    used: Capacity,
    /// The capacity of this plan's placements here that can fail over.
    movable: Capacity,
    /// Whether its node has announced an absence.
    is_away: bool,
    /// Whether its node has stopped renewing the lease.
    misses_renewals: bool,
}

impl<'a> Candidate<'a> {
    fn of(state: &State, host: &'a Host) -> Candidate<'a> {
        Candidate {
            host,
            used: state.used_on(host.id),
            movable: Capacity::default(),
            is_away: state.away_for_ms(host.id).is_some(),
            misses_renewals: state.misses_renewals(host.id),
        }
    }

    fn take(&mut self, want: &Want) {
        self.used = self.used.plus(want.booked);
        if want.movable {
            self.movable = self.movable.plus(want.booked);
        }
    }

    fn share(&self, state: &State) -> Option<Share> {
        let share = Share::of(state, self.host, self.used)?;
        Some(Share { movable: share.movable.plus(self.movable), ..share })
    }
}

/// The requirements of a VM that is to be placed.
struct Want<'a> {
    state: &'a State,
    booked: Capacity,
    /// The only host that it may go to.
    only: Option<&'a Name>,
    /// The host it must leave.
    leaves: Option<HostId>,
    vm: &'a Vm,
    /// The spec that it will run with. A migrating guest keeps the spec that it was started with.
    spec: &'a VmSpec,
    /// The source host of a migration.
    from: Option<&'a Host>,
    affinity: Affinity,
    /// Whether it fails over when its host is lost.
    movable: bool,
    /// The failover reserve that the placement must keep, if any.
    reserve: Option<Reserve>,
}

impl<'a> Want<'a> {
    /// Collects a VM's requirements, given the placements `planned` so far.
    fn of(state: &'a State, vm: &'a Vm, planned: &[(VmId, HostId)]) -> Want<'a> {
        Want {
            state,
            booked: vm.needs(),
            only: vm.spec.host.as_ref(),
            leaves: None,
            vm,
            spec: &vm.spec,
            from: None,
            affinity: Affinity::of(state, vm, planned),
            movable: vm.spec.failover.goes_elsewhere(),
            reserve: None,
        }
    }

    /// Adapts the requirements for migrating `instance`.
    fn moving(self, state: &'a State, instance: &'a Instance) -> Want<'a> {
        let from = state.hosts.get(&instance.host).map(|host| &**host);
        Want {
            booked: instance.booked,
            leaves: Some(instance.host),
            spec: &instance.spec,
            from,
            ..self
        }
    }

    /// Adds the requirement to keep the failover reserve, unless the VM is failing over.
    fn beside(self, state: &State, vm: &Vm, hosts: &[Candidate]) -> Want<'a> {
        if is_failing_over(state, vm) {
            return self;
        }
        let reserve = Reserve::of(state, hosts.iter().filter_map(|host| host.share(state)));
        Want { reserve, ..self }
    }

    /// Whether only its size and pinned host decide where it fits.
    fn is_ordinary(&self) -> bool {
        let spec = &self.vm.spec;
        spec.placement.is_default()
            && spec.pool.is_none()
            && spec.cpu.is_empty()
            && spec.rent.is_none()
            && self.affinity.is_empty()
            && self.reserve.is_none()
    }
}

/// The size and pinned host of an ordinary VM. VMs with equal values fit on the same hosts.
type Same<'a> = (Capacity, Option<&'a Name>);

/// Plans hosts for the VMs that have no instance, until `limit` are placed or their affinity rules cover
/// [`PLAN_NEIGHBOURS_MAX`] VMs. Unplaceable VMs do not block others.
#[must_use]
pub fn place(state: &State, limit: usize) -> Placement {
    let mut hosts: Vec<Candidate> =
        state.hosts.values().map(|host| Candidate::of(state, host)).collect();
    let mut placement = Placement::default();
    // The emptiest host is on top. A host is pushed again whenever its score changes.
    let mut ranking: BinaryHeap<(score::Score, std::cmp::Reverse<usize>)> = hosts
        .iter()
        .enumerate()
        .map(|(index, candidate)| (score::spread(candidate), std::cmp::Reverse(index)))
        .collect();
    // A plan only adds to hosts, so a size that is unplaceable once stays so for the rest of the plan.
    let mut hopeless: BTreeMap<Same, Arc<str>> = BTreeMap::new();
    let mut neighbours = 0;
    for vm in state.unplaced() {
        if placement.placed.len() >= limit || neighbours >= PLAN_NEIGHBOURS_MAX {
            break;
        }
        let want = Want::of(state, vm, &placement.placed).beside(state, vm, &hosts);
        let (same, ordinary) = ((want.booked, want.only), want.is_ordinary());
        if ordinary && let Some(reason) = hopeless.get(&same) {
            placement.unplaceable.insert(vm.id, reason.clone());
            continue;
        }
        let found = match ordinary {
            true => best(&hosts, &mut ranking, &want),
            false => target::best(&hosts, &want, |_| true),
        };
        match found {
            Some(index) => {
                let candidate = &mut hosts[index];
                candidate.take(&want);
                neighbours += want.affinity.cost();
                placement.placed.push((vm.id, candidate.host.id));
                ranking.push((score::spread(candidate), std::cmp::Reverse(index)));
            }
            None => {
                let reason: Arc<str> = explain(&hosts, &want).into();
                placement.unplaceable.insert(vm.id, reason.clone());
                if ordinary {
                    hopeless.insert(same, reason);
                }
            }
        }
    }
    placement
}

/// Pops the best host that passes every filter off the ranking.
fn best(
    hosts: &[Candidate],
    ranking: &mut BinaryHeap<(score::Score, std::cmp::Reverse<usize>)>,
    want: &Want,
) -> Option<usize> {
    let mut passed_over = Vec::new();
    let mut found = None;
    while let Some(entry) = ranking.pop() {
        let index = entry.1.0;
        // Skip an outdated entry: the plan has placed a VM on this host since, and pushed a new one.
        if entry.0 != score::spread(&hosts[index]) {
            continue;
        }
        if filter::refusal(&hosts[index], want).is_none() {
            found = Some(index);
            break;
        }
        passed_over.push(entry);
    }
    ranking.extend(passed_over);
    found
}

/// Explains why no host can take the VM, with the number of hosts for each reason.
fn explain(hosts: &[Candidate], want: &Want) -> String {
    if hosts.is_empty() {
        return "the cluster has no hosts yet".to_owned();
    }
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for refusal in hosts.iter().filter_map(|host| filter::refusal(host, want)) {
        *counts.entry(refusal).or_default() += 1;
    }
    // Each host may have a different reason, so limit them to keep the message readable.
    const REASONS_MAX: usize = 8;
    let others: usize = counts.values().skip(REASONS_MAX).sum();
    let told = counts.into_iter().take(REASONS_MAX);
    let mut parts: Vec<String> =
        told.map(|(refusal, count)| format!("{count} {refusal}")).collect();
    if others > 0 {
        parts.push(format!("{others} for other reasons"));
    }
    unplaceable_message(hosts.len(), &parts.join(", "))
}
