//! Chooses which VMs of lost hosts fail over now, and to which hosts.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

use domain::{
    Feature, Revision, State,
    id::VmId,
    name::Name,
    setting::Key,
    table::Resource,
    vm::{Vm, awaits_failover, failovers},
};

use super::{Candidate, Placement, Want, explain, target::best};

/// Plans failovers for the VMs whose guests are known to have ended with their hosts, up to the limit of parallel
/// failovers. Projects take turns. Within a project, VMs go by priority and then by age, but never before the VMs in
/// their `failover_after`. An unplaceable VM keeps its instance on the lost host, and does not block others.
#[must_use]
pub fn failover(state: &State) -> Placement {
    let mut placement = Placement::default();
    let waiting = waiting(state);
    if waiting.is_empty() {
        return placement;
    }
    let mut lines = lines(state, waiting);
    let on_their_way: u64 = lines.values().map(|line| line.on_their_way).sum();
    let room = state.setting(Key::FailoversParallel).saturating_sub(on_their_way);
    let mut hosts: Vec<Candidate> =
        state.hosts.values().map(|host| Candidate::of(state, host)).collect();
    while (placement.placed.len() as u64) < room {
        let turns = lines.values_mut().filter_map(|line| Some((line.turn()?, line)));
        let Some((_, line)) = turns.min_by_key(|(turn, _)| *turn) else { break };
        let Some(vm) = line.next().pop_front() else { break };
        let Some(instance) = state.instance_of(vm.id) else { continue };
        let want = Want { leaves: Some(instance.host), ..Want::of(state, vm, &placement.placed) };
        match best(&hosts, &want, |_| true) {
            Some(found) => {
                hosts[found].take(&want);
                placement.placed.push((vm.id, hosts[found].host.id));
                line.on_their_way += 1;
            }
            None => drop(placement.unplaceable.insert(vm.id, explain(&hosts, &want).into())),
        }
    }
    placement
}

/// The failover queue of one project.
#[derive(Default)]
struct Line<'a> {
    on_their_way: u64,
    /// The revision at which the project's latest failover was accepted.
    latest: Revision,
    ready: VecDeque<&'a Vm>,
    /// VMs that wait for others in their `failover_after`.
    later: VecDeque<&'a Vm>,
}

/// Orders projects, lowest first: by failovers in progress, then by the revision of their latest failover.
type Turn = (u64, Revision, VmId);

impl<'a> Line<'a> {
    fn turn(&mut self) -> Option<Turn> {
        let first = self.next().front()?.id;
        Some((self.on_their_way, self.latest, first))
    }

    /// Returns the queue whose first VM is next. VMs that wait for each other would deadlock, so they go once no other
    /// VM of the project is ready or failing over.
    fn next(&mut self) -> &mut VecDeque<&'a Vm> {
        let nobody_else = self.ready.is_empty() && self.on_their_way == 0;
        if nobody_else { &mut self.later } else { &mut self.ready }
    }
}

/// Builds a queue of waiting VMs for each project. Before protocol 5 all projects share one.
fn lines<'a>(
    state: &'a State,
    mut waiting: Vec<&'a Arc<Vm>>,
) -> BTreeMap<Option<&'a Name>, Line<'a>> {
    let takes_turns = state.has(Feature::FairQueues);
    let mut lines: BTreeMap<_, Line> = BTreeMap::new();
    let mut pending: BTreeSet<VmId> = waiting.iter().map(|vm| vm.id).collect();
    for failover in failovers(state) {
        let line = lines.entry(failover.project().filter(|_| takes_turns)).or_default();
        line.latest = line.latest.max(failover.accepted);
        if !failover.status.is_final() {
            line.on_their_way += 1;
            pending.extend(failover.vm());
        }
    }
    waiting.sort_by_key(|vm| (Reverse(vm.spec.failover_priority), vm.id));
    for vm in waiting {
        let line = lines.entry(takes_turns.then_some(&vm.project)).or_default();
        match waits_for_another(state, vm, &pending) {
            true => line.later.push_back(vm),
            false => line.ready.push_back(vm),
        }
    }
    lines
}

fn waiting(state: &State) -> Vec<&Arc<Vm>> {
    let ended = state.hosts.values().filter(|host| host.ended().is_some());
    let instances = ended.flat_map(|host| state.instances_on(host.id));
    let vms = instances.filter_map(|instance| Some((instance, state.vms.get(&instance.vm)?)));
    vms.filter(|(instance, vm)| {
        state.instance_of(vm.id).is_some_and(|active| active.id == instance.id)
            && awaits_failover(state, vm)
    })
    .map(|(_, vm)| vm)
    .collect()
}

fn waits_for_another(state: &State, vm: &Vm, pending: &BTreeSet<VmId>) -> bool {
    let before = vm.spec.failover_after.iter();
    before
        .filter_map(|name| state.vm_named(&vm.project, name))
        .any(|other| other.id != vm.id && pending.contains(&other.id))
}
