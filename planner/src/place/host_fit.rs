//! Explains placement to users: the result of the filters and the score of each host, for one VM.

use std::cmp::Reverse;

use domain::{State, id::HostId, rental::Rental, setting::Key, vm::Vm};

use super::{Candidate, PlacementRequest, filter, score};

/// The result of evaluating one host for a VM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostFit {
    /// The host.
    pub host: HostId,
    /// Whether the VM's instance is on it.
    pub is_current: bool,
    /// Every reason why it cannot take the VM; empty if it can.
    pub refusals: Vec<String>,
    /// The free share of the scarcer of its CPU and memory, parts per million. Placement takes the suitable machine
    /// with the highest free share, or the lowest when it packs VMs.
    pub free_ppm: u64,
    /// The machine that is or would be rented there for the VM, if any.
    pub rental: Option<Rental>,
    /// The VM's price there, millionths of the cluster's currency per hour: a rented machine with disks and address, or a
    /// share of an own host. `None` if nothing can be rented, or the host has no price.
    pub cost_micros_per_hour: Option<u64>,
}

/// Evaluates every host as if the VM were placed now, and returns the results in order of preference, suitable hosts
/// first. The VM's own allocation counts as free on its current host.
#[must_use]
pub fn host_fits(state: &State, vm: &Vm) -> Vec<HostFit> {
    let instance = state.instance_of(vm.id);
    let all: Vec<_> = state.hosts.values().map(|host| Candidate::of(state, host)).collect();
    let request = PlacementRequest::of(state, vm, &[]);
    // A VM that is already placed need not keep the failover reserve.
    let request = if instance.is_some() { request } else { request.with_reserve(state, vm, &all) };
    let mut host_fits: Vec<_> = state
        .hosts
        .values()
        .enumerate()
        .map(|(index, host)| {
            let is_current = instance.filter(|instance| instance.host == host.id);
            let used = state.allocated_on(host.id);
            let used = is_current.map_or(used, |instance| used.minus(instance.allocated));
            let candidate = Candidate { used, ..Candidate::of(state, host) };
            let fit = HostFit {
                host: host.id,
                is_current: is_current.is_some(),
                refusals: filter::refusals(&candidate, &request)
                    .map(|refusal| with_detail(refusal, &candidate))
                    .collect(),
                free_ppm: score::free(&candidate),
                rental: match is_current {
                    Some(instance) => instance.rental.as_deref().cloned(),
                    None => state.rental(vm, host).ok(),
                },
                cost_micros_per_hour: match is_current {
                    Some(_) => state.vm_micros_per_hour(vm),
                    None => state.planned_micros_per_hour(vm, host),
                },
            };
            let rank = (fit.refusals.len(), Reverse(score::rank(&candidate, &request)), index);
            (rank, fit)
        })
        .collect();
    host_fits.sort_by_key(|(rank, _)| *rank);
    host_fits.into_iter().map(|(_, fit)| fit).collect()
}

/// Adds what differs from host to host, and is therefore not in a summary of many hosts.
fn with_detail(refusal: String, candidate: &Candidate) -> String {
    if refusal != "without enough cpu" {
        return refusal;
    }
    let total = candidate.host.allocatable();
    let [free, total] = [total.minus(candidate.used), total].map(|it| it.cpu_millicores / 1_000);
    let setting = Key::CpuOvercommitPercent.definition().name;
    format!("{refusal} ({free} of {total} vCPUs are free; see the setting {setting})")
}
