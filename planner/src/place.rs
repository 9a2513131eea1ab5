//! Placement: chooses a host for each VM.
//!
//! Filters exclude hosts and give the reason; scores rank the rest. Both include what the plan has placed so far, so a
//! plan for many VMs does not allocate the same capacity twice. The same state always gives the same plan.

mod failover;
mod filter;
mod host_fit;
pub(crate) mod moves;
mod replica;
mod score;
mod target;
mod wake;

pub use failover::failover;
pub use host_fit::{HostFit, host_fits};
pub use replica::replica_host;
pub use target::{DrainOutcome, next_evacuations, plan_drain, plan_migration_targets, plan_return};
pub use wake::{can_wake_for_migration, host_to_wake_for, hosts_to_wake};

use std::{
    collections::{BTreeMap, BTreeSet, BinaryHeap},
    sync::Arc,
};

use domain::{
    State,
    host::{Capacity, FailoverReserve, Host, ReserveShare},
    id::{HostId, VmId},
    instance::Instance,
    limit::PLAN_RELATED_VMS_MAX,
    name::Name,
    vm::{
        Affinity, CPU_BASELINE, Crowding, Firmware, Nic, Vm, VmSpec, is_failing_over,
        unplaceable_message,
    },
};

/// A plan: a host for each VM that fits, and a reason for each that does not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// The chosen host of each VM.
    pub placed: Vec<(VmId, HostId)>,
    /// The VMs that fit on no host, each with the reason in a sentence.
    pub unplaceable: BTreeMap<VmId, Arc<str>>,
}

/// A host, with the capacity used on it including this plan's placements. Cloud providers' zones are hosts too.
struct Candidate<'a> {
    host: &'a Host,
    used: Capacity,
    /// The memory that its hypervisor needs for the guests that `used` counts, MiB.
    overhead_mib: u64,
    /// The capacity of this plan's placements here that can fail over.
    failover_load: Capacity,
    /// Whether it is a machine of a far node.
    is_far: bool,
    /// Whether its node was stopped for maintenance and is due back.
    is_away: bool,
    /// Whether its node has stopped renewing the lease.
    misses_renewals: bool,
    /// Whether it has a free PCI device, which is of no use without memory.
    has_free_devices: bool,
}

impl<'a> Candidate<'a> {
    fn of(state: &State, host: &'a Host) -> Candidate<'a> {
        Candidate {
            host,
            used: state.allocated_on(host.id),
            overhead_mib: u64::from(host.cpus().overhead_mib) * state.instance_count_on(host.id),
            failover_load: Capacity::default(),
            is_far: state.far_of(host).is_some(),
            is_away: state.absence_left_ms(host.id).is_some(),
            misses_renewals: state.misses_renewals(host.id),
            has_free_devices: state.has_free_devices(host),
        }
    }

    /// The capacity that is used, with the overhead of the guests. The host's own reserve covers that of one more.
    fn booked(&self) -> Capacity {
        self.used.plus(Capacity { memory_mib: self.overhead_mib, ..Capacity::default() })
    }

    fn allocate(&mut self, request: &PlacementRequest) {
        self.used = self.used.plus(request.allocation);
        self.overhead_mib += u64::from(self.host.cpus().overhead_mib);
        if request.fails_over {
            self.failover_load = self.failover_load.plus(request.allocation);
        }
    }

    fn reserve_share(&self, state: &State) -> Option<ReserveShare> {
        let reserve_share = ReserveShare::of(state, self.host, self.used)?;
        Some(ReserveShare {
            failover_demand: reserve_share.failover_demand.plus(self.failover_load),
            ..reserve_share
        })
    }
}

/// The requirements that a host must meet for a VM.
struct PlacementRequest<'a> {
    state: &'a State,
    allocation: Capacity,
    /// The only host that it may go to.
    pinned_host: Option<&'a Name>,
    /// The host it must leave.
    excluded_host: Option<HostId>,
    vm: &'a Vm,
    /// The spec that it will run with. A migrating guest keeps the spec that it was started with.
    spec: &'a VmSpec,
    /// The source host of a migration.
    source_host: Option<&'a Host>,
    affinity: Affinity,
    crowding: Crowding,
    /// The plan's placements so far, if the VM asks for devices.
    planned: Vec<(VmId, HostId)>,
    /// Whether it fails over when its host is lost.
    fails_over: bool,
    /// The failover reserve that the placement must keep, if any: spare capacity for the VMs of a lost host.
    reserve: Option<FailoverReserve>,
    /// Whether it must leave the overhead of other guests free. Only new VMs must, so that a cluster that was filled
    /// without an overhead can still restore, migrate and fail over its VMs.
    is_new: bool,
}

impl<'a> PlacementRequest<'a> {
    /// Collects a VM's requirements, given the placements `planned` so far.
    fn of(state: &'a State, vm: &'a Vm, planned: &[(VmId, HostId)]) -> PlacementRequest<'a> {
        PlacementRequest {
            state,
            allocation: vm.required_capacity(),
            pinned_host: vm.spec.host.as_ref(),
            excluded_host: None,
            vm,
            spec: &vm.spec,
            source_host: None,
            affinity: Affinity::of(state, vm, planned),
            crowding: Crowding::of(state, vm, planned),
            planned: if vm.spec.devices.is_empty() { Vec::new() } else { planned.to_vec() },
            fails_over: vm.spec.failover.is_enabled(),
            reserve: None,
            is_new: false,
        }
    }

    /// Adapts the requirements for migrating `instance`.
    fn for_migration(self, state: &'a State, instance: &'a Instance) -> PlacementRequest<'a> {
        let source_host = state.hosts.get(&instance.host).map(|host| &**host);
        PlacementRequest {
            allocation: state.migration_capacity(instance),
            excluded_host: Some(instance.host),
            spec: &instance.spec,
            source_host,
            ..self
        }
    }

    /// Adds the requirements to keep the failover reserve and the guests' overhead, unless the VM is failing over.
    fn with_reserve(self, state: &State, vm: &Vm, hosts: &[Candidate]) -> PlacementRequest<'a> {
        if is_failing_over(state, vm) {
            return self;
        }
        let reserve =
            FailoverReserve::of(state, hosts.iter().filter_map(|host| host.reserve_share(state)));
        let has_existed = vm.restarts.started_ms > 0
            || vm.disks_created
            || vm.restore.is_some()
            || vm.remote.is_some();
        PlacementRequest { reserve, is_new: !has_existed, ..self }
    }

    fn class(&self) -> PlacementClass<'a> {
        let vm = self.vm;
        (
            self.allocation,
            self.pinned_host,
            vm.spec.nics.as_slice(),
            &vm.project,
            vm.addresses.len(),
            [self.is_new, vm.spec.needs_new_hardware(), vm.spec.cpu.is_empty()],
        )
    }

    /// Whether only its size, pinned host and NICs decide where it fits.
    fn is_unconstrained(&self) -> bool {
        let spec = &self.vm.spec;
        spec.placement.is_default()
            && spec.pool.is_none()
            // Clones, restores and volumes need certain hosts.
            && self.vm.origin.is_none()
            && self.vm.restore.is_none()
            && self.vm.changes == 0
            && (spec.cpu.is_empty() || spec.cpu == CPU_BASELINE)
            && spec.machine_type.is_empty()
            && spec.devices.is_empty()
            && spec.firmware == Firmware::default()
            && !spec.tpm
            && !spec.encrypt
            && spec.disk_limits.is_unlimited()
            && spec.rent.is_none()
            && self.affinity.is_empty()
            && self.reserve.is_none()
    }
}

/// The size, pinned host and NICs of a VM without other constraints, and whether it is new, needs new hardware and has the default CPU. VMs with equal values fit on
/// the same hosts. The project gives the names of networks their meaning, and the number of addresses says which `nat` is
/// meant.
type PlacementClass<'a> = (Capacity, Option<&'a Name>, &'a [Nic], &'a Name, usize, [bool; 3]);

/// Plans hosts for the VMs that have no instance, until `limit` are placed or their affinity rules cover
/// [`PLAN_RELATED_VMS_MAX`] VMs. Unplaceable VMs do not block others.
#[must_use]
pub fn place(state: &State, limit: usize) -> Placement {
    let mut hosts: Vec<Candidate> =
        state.hosts.values().map(|host| Candidate::of(state, host)).collect();
    let mut placement = Placement::default();
    // The emptiest host is on top. A host is pushed again whenever its score changes.
    let mut ranking: BinaryHeap<(score::Score, std::cmp::Reverse<usize>)> = hosts
        .iter()
        .enumerate()
        .map(|(index, candidate)| (score::spread_score(candidate), std::cmp::Reverse(index)))
        .collect();
    // A plan only adds to hosts, so a size that is unplaceable once stays so for the rest of the plan.
    let mut unplaceable: BTreeMap<PlacementClass, Arc<str>> = BTreeMap::new();
    let far_projects = far_projects(state);
    let mut related_vms = 0;
    let mut committed = score::CommittedVcpus::default();
    for vm in state.unplaced() {
        if placement.placed.len() >= limit || related_vms >= PLAN_RELATED_VMS_MAX {
            break;
        }
        let request =
            PlacementRequest::of(state, vm, &placement.placed).with_reserve(state, vm, &hosts);
        let class = request.class();
        let is_unconstrained = request.is_unconstrained() && !far_projects.contains(&vm.project);
        if is_unconstrained && let Some(reason) = unplaceable.get(&class) {
            placement.unplaceable.insert(vm.id, reason.clone());
            continue;
        }
        let found = match is_unconstrained {
            true => pop_best(&hosts, &mut ranking, &request),
            false => target::best(&hosts, &request, |_| true),
        };
        match found {
            Some(index) => {
                if !committed.take(state, vm, hosts[index].host) {
                    // The next plan sees that the commitment is used up.
                    break;
                }
                let candidate = &mut hosts[index];
                candidate.allocate(&request);
                related_vms += request.affinity.vms_read() + request.crowding.vms_read();
                placement.placed.push((vm.id, candidate.host.id));
                ranking.push((score::spread_score(candidate), std::cmp::Reverse(index)));
            }
            None => {
                let reason: Arc<str> = explain(&hosts, &request).into();
                placement.unplaceable.insert(vm.id, reason.clone());
                if is_unconstrained {
                    unplaceable.insert(class, reason);
                }
            }
        }
    }
    placement
}

/// The projects whose VMs may go to far hosts. More than its [`PlacementClass`] decides whether one of them does.
fn far_projects(state: &State) -> BTreeSet<&Name> {
    state
        .nodes
        .values()
        .filter_map(|node| node.far.as_ref())
        .flat_map(|far| &far.projects)
        .collect()
}

/// Pops the best host that passes every filter off the ranking.
fn pop_best(
    hosts: &[Candidate],
    ranking: &mut BinaryHeap<(score::Score, std::cmp::Reverse<usize>)>,
    request: &PlacementRequest,
) -> Option<usize> {
    let mut skipped = Vec::new();
    let mut found = None;
    while let Some(entry) = ranking.pop() {
        let index = entry.1.0;
        // Skip an outdated entry: the plan has placed a VM on this host since, and pushed a new one.
        if entry.0 != score::spread_score(&hosts[index]) {
            continue;
        }
        if filter::refusal(&hosts[index], request).is_none() {
            found = Some(index);
            break;
        }
        skipped.push(entry);
    }
    ranking.extend(skipped);
    found
}

/// Explains why no host can take the VM, with the number of hosts for each reason.
fn explain(hosts: &[Candidate], request: &PlacementRequest) -> String {
    if hosts.is_empty() {
        return "the cluster has no hosts yet".to_owned();
    }
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    // For each anti-affinity rule, the refusals that name a VM, one for each host.
    let mut by_rule: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for candidate in hosts {
        let Some(refusal) = filter::refusal(candidate, request) else { continue };
        let (affinity, host) = (&request.affinity, candidate.host);
        let rule = affinity.rule_refusal(request.state, request.vm, host);
        match rule.filter(|_| affinity.refusal(host).as_ref() == Some(&refusal)) {
            Some(rule) => by_rule.entry(rule).or_default().push(refusal),
            None => *counts.entry(refusal).or_default() += 1,
        }
    }
    for (rule, refusals) in by_rule {
        let only = refusals.first().filter(|first| refusals.iter().all(|it| it == *first));
        *counts.entry(only.cloned().unwrap_or(rule)).or_default() += refusals.len();
    }
    // Each host may have a different reason, so limit them to keep the message readable.
    const REASONS_MAX: usize = 8;
    let others: usize = counts.values().skip(REASONS_MAX).sum();
    let listed = counts.into_iter().take(REASONS_MAX);
    let mut parts: Vec<String> =
        listed.map(|(refusal, count)| format!("{count} {refusal}")).collect();
    if others > 0 {
        parts.push(format!("{others} for other reasons"));
    }
    unplaceable_message(hosts.len(), &parts.join(", "))
}
