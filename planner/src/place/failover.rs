//! Chooses which VMs of lost hosts fail over now, and to which hosts.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

use domain::{
    Revision, State,
    id::VmId,
    name::Name,
    setting::Key,
    table::Resource,
    vm::{Vm, awaits_failover, failovers},
};

use super::{Candidate, Placement, PlacementRequest, explain, target::best};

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
    let mut project_queues = project_queues(state, waiting);
    let in_progress: u64 = project_queues.values().map(|queue| queue.in_progress).sum();
    let free_slots = state.setting(Key::FailoversParallel).saturating_sub(in_progress);
    let mut hosts: Vec<Candidate> =
        state.hosts.values().map(|host| Candidate::of(state, host)).collect();
    while (placement.placed.len() as u64) < free_slots {
        let ranks = project_queues.values_mut().filter_map(|queue| Some((queue.rank()?, queue)));
        let Some((_, queue)) = ranks.min_by_key(|(rank, _)| *rank) else { break };
        let Some(vm) = queue.next_queue().pop_front() else { break };
        let Some(instance) = state.instance_of(vm.id) else { continue };
        let request = PlacementRequest {
            excluded_host: Some(instance.host),
            ..PlacementRequest::of(state, vm, &placement.placed)
        };
        match best(&hosts, &request, |_| true) {
            Some(found) => {
                hosts[found].allocate(&request);
                placement.placed.push((vm.id, hosts[found].host.id));
                queue.in_progress += 1;
            }
            None => drop(placement.unplaceable.insert(vm.id, explain(&hosts, &request).into())),
        }
    }
    placement
}

/// The failover queue of one project.
#[derive(Default)]
struct ProjectQueue<'a> {
    in_progress: u64,
    /// The revision at which the project's latest failover was accepted.
    last_failover: Revision,
    ready: VecDeque<&'a Vm>,
    /// VMs that wait for others in their `failover_after`.
    blocked: VecDeque<&'a Vm>,
}

/// Orders projects, lowest first: by failovers in progress, then by the revision of their latest failover.
type Rank = (u64, Revision, VmId);

impl<'a> ProjectQueue<'a> {
    fn rank(&mut self) -> Option<Rank> {
        let first = self.next_queue().front()?.id;
        Some((self.in_progress, self.last_failover, first))
    }

    /// Returns the queue whose first VM is next. VMs that wait for each other would deadlock, so they go once no other
    /// VM of the project is ready or failing over.
    fn next_queue(&mut self) -> &mut VecDeque<&'a Vm> {
        let is_idle = self.ready.is_empty() && self.in_progress == 0;
        if is_idle { &mut self.blocked } else { &mut self.ready }
    }
}

/// Builds a queue of waiting VMs for each project.
fn project_queues<'a>(
    state: &'a State,
    mut waiting: Vec<&'a Arc<Vm>>,
) -> BTreeMap<Option<&'a Name>, ProjectQueue<'a>> {
    let mut project_queues: BTreeMap<_, ProjectQueue> = BTreeMap::new();
    let mut pending: BTreeSet<VmId> = waiting.iter().map(|vm| vm.id).collect();
    for failover in failovers(state) {
        let queue = project_queues.entry(failover.project()).or_default();
        queue.last_failover = queue.last_failover.max(failover.accepted_revision);
        if !failover.status.is_final() {
            queue.in_progress += 1;
            pending.extend(failover.vm());
        }
    }
    waiting.sort_by_key(|vm| (Reverse(vm.spec.failover_priority), vm.id));
    for vm in waiting {
        let queue = project_queues.entry(Some(&vm.project)).or_default();
        match waits_for_another(state, vm, &pending) {
            true => queue.blocked.push_back(vm),
            false => queue.ready.push_back(vm),
        }
    }
    project_queues
}

pub(super) fn waiting(state: &State) -> Vec<&Arc<Vm>> {
    let ended = state.hosts.values().filter(|host| host.fencing_evidence().is_some());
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
