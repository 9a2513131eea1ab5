//! Chooses the sleeping hosts to wake. Hosts that are being woken count as available, so a VM wakes only one at a time.

use std::collections::BTreeSet;

use domain::{
    State,
    host::{Capacity, Host, Schedule},
    id::{HostId, VmId},
    instance::Instance,
    limit,
    operation::Class,
    vm::{Vm, ensure_migratable},
};

use super::{Candidate, PlacementRequest, failover, filter, score};

/// Returns the hosts to wake now, each with the reason.
#[must_use]
pub fn hosts_to_wake(state: &State) -> Vec<(HostId, String)> {
    let sleeping = || state.hosts_not_awake().filter(|host| can_be_woken(host));
    let Some(first) = sleeping().next() else { return Vec::new() };
    let mut plan = WakePlan { hosts: machines(state), placed: Vec::new(), woken: Vec::new() };
    for vm in failover::waiting(state) {
        let excluded_host = state.instance_of(vm.id).map(|instance| instance.host);
        let request =
            PlacementRequest { excluded_host, ..PlacementRequest::of(state, vm, &plan.placed) };
        plan.add(&request, "must fail over");
    }
    for vm in state.vms_awaiting_size() {
        let Some(instance) = state.instance_of(vm.id) else { continue };
        let request = PlacementRequest::of(state, &vm, &plan.placed).for_migration(state, instance);
        let allocation =
            Capacity { disk_mib: request.allocation.disk_mib, ..vm.required_capacity() };
        plan.add(&PlacementRequest { allocation, ..request }, "must get its size back");
    }
    let mut unplaceable = BTreeSet::new();
    for vm in state.unplaced() {
        if plan.is_full() {
            break;
        }
        let request =
            PlacementRequest::of(state, vm, &plan.placed).with_reserve(state, vm, &plan.hosts);
        let class = request.is_unconstrained().then(|| request.class());
        let is_known = class.is_some_and(|class| unplaceable.contains(&class));
        if !is_known && !plan.add(&request, "fits on no other host") {
            unplaceable.extend(class);
        }
    }
    for (instance, to) in leaving(state) {
        if let Some(request) = migration(state, instance, to, &plan.placed) {
            plan.add(&request, "must migrate");
        }
    }
    // A migrating guest is allocated on two hosts, which makes the reserve look smaller than it is.
    let is_steady = plan.woken.is_empty()
        && state.hosts_changing_power().next().is_none()
        && state.migrating_instances().next().is_none();
    if is_steady {
        let needed = sleeping().find(|host| state.reserve_needs_devices_of(host));
        let needed = needed.or_else(|| state.lacks_failover_reserve().then_some(first));
        plan.woken.extend(needed.map(|host| (host.id, "the failover reserve needs it".to_owned())));
    }
    plan.woken
}

/// Returns a sleeping host that could take a VM from a busy one. `None` while another is being woken.
#[must_use]
pub fn host_to_wake_for(state: &State, busy: HostId) -> Option<HostId> {
    if state.hosts_changing_power().any(Host::is_waking) {
        return None;
    }
    let sleeping = state.hosts_not_awake().filter(|host| can_be_woken(host));
    let sleeping: Vec<_> = sleeping.map(|host| Candidate::of(state, host)).collect();
    let mut empty = machines(state);
    empty.retain(|it| state.instances_on(it.host.id).next().is_none());
    movable(state, busy).find_map(|instance| {
        let request = migration(state, instance, None, &[])?;
        // If an empty host is on and did not get the VM, a further one would not either.
        if empty.iter().any(|host| filter::refusal(host, &request).is_none()) {
            return None;
        }
        Some(sleeping.iter().find(|host| fits_once_awake(host, &request))?.host.id)
    })
}

/// Whether a host would be woken for a VM that must leave its own and fits on no other.
#[must_use]
pub fn can_wake_for_migration(state: &State, vm: &Vm) -> bool {
    let may_wake = state.host_of(vm).is_some_and(|host| !host.is_emptying())
        && ensure_migratable(state, vm).is_ok();
    let instance = state.instance_of(vm.id).filter(|_| may_wake);
    instance.and_then(|instance| migration(state, instance, None, &[])).is_some_and(|request| {
        state.hosts_not_awake().any(|host| fits_once_awake(&Candidate::of(state, host), &request))
    })
}

/// Whether a host on standby could take the VM. If so, no machine is rented for it.
pub(super) fn fits_once_awake(candidate: &Candidate, request: &PlacementRequest) -> bool {
    candidate.host.is_on_standby() && filter::suits(candidate, request)
}

fn can_be_woken(host: &Host) -> bool {
    host.is_on_standby() && !host.is_waking()
}

fn machines(state: &State) -> Vec<Candidate<'_>> {
    let machines = state.hosts.values().filter(|host| state.is_at_site(host));
    machines.map(|host| Candidate::of(state, host)).collect()
}

fn movable(state: &State, host: HostId) -> impl Iterator<Item = &Instance> {
    state.instances_on(host).map(|instance| &**instance).filter(|instance| {
        state.vms.get(&instance.vm).is_some_and(|vm| ensure_migratable(state, vm).is_ok())
    })
}

/// Lists the instances that wait for a migration's target, each with the requested one. No host is woken so that
/// another can sleep.
fn leaving(state: &State) -> impl Iterator<Item = (&Instance, Option<HostId>)> {
    let queued = state.waiting(Class::Migrations).filter_map(|operation| {
        Some((&**state.instance_of(operation.vm()?)?, operation.migration.as_ref()?.to))
    });
    let draining = state.hosts.values().filter(|host| host.schedule == Schedule::Draining);
    let drained = draining.flat_map(|host| movable(state, host.id)).map(|it| (it, None));
    queued.chain(drained).filter(|(instance, _)| {
        state.hosts.get(&instance.host).is_some_and(|it| it.is_reachable() && !it.is_emptying())
    })
}

fn migration<'a>(
    state: &'a State,
    instance: &'a Instance,
    to: Option<HostId>,
    placed: &[(VmId, HostId)],
) -> Option<PlacementRequest<'a>> {
    let pinned_host = match to {
        Some(to) => Some(&state.hosts.get(&to)?.name),
        None => None,
    };
    let request = PlacementRequest::of(state, state.vms.get(&instance.vm)?, placed);
    Some(PlacementRequest { pinned_host, ..request.for_migration(state, instance) })
}

/// A trial placement on the site's machines.
struct WakePlan<'a> {
    hosts: Vec<Candidate<'a>>,
    placed: Vec<(VmId, HostId)>,
    woken: Vec<(HostId, String)>,
}

impl WakePlan<'_> {
    /// Whether it has as many VMs as one entry places. Later plans get to the others.
    fn is_full(&self) -> bool {
        self.placed.len() >= limit::BATCH_MAX
    }

    fn is_woken(&self, host: &Host) -> bool {
        host.is_waking() || self.woken.iter().any(|(id, _)| *id == host.id)
    }

    /// Allocates a VM, on a sleeping host if no other fits. Returns whether any host does.
    fn add(&mut self, request: &PlacementRequest, need: &str) -> bool {
        let Some(index) = self.choose(request) else { return false };
        let (host, vm) = (self.hosts[index].host, request.vm);
        self.hosts[index].allocate(request);
        self.placed.push((vm.id, host.id));
        if host.is_on_standby() && !self.is_woken(host) {
            self.woken.push((host.id, format!("VM {}/{} {need}", vm.project, vm.name)));
        }
        true
    }

    fn choose(&self, request: &PlacementRequest) -> Option<usize> {
        if self.is_full() {
            return None;
        }
        let hosts = || self.hosts.iter().enumerate();
        let awake = hosts().filter(|(_, host)| filter::refusal(host, request).is_none());
        if let Some((index, _)) = awake.max_by_key(|(_, host)| score::rank(host, request)) {
            return Some(index);
        }
        // If only the reserve keeps the VM off a host that is on, any further host helps.
        let needs_reserve = hosts().any(|(_, host)| filter::lacks_only_reserve(host, request));
        let helpful = hosts().filter(|(_, host)| {
            fits_once_awake(host, request) || (needs_reserve && host.host.is_on_standby())
        });
        // A host that is still on is available soonest.
        let best = helpful.min_by_key(|(_, it)| (!self.is_woken(it.host), it.host.is_asleep()));
        best.map(|(index, _)| index)
    }
}
