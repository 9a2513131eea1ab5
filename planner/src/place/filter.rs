//! Filters: the reasons why a host cannot take a VM.

use domain::{
    device::{device_refusal, keeps_device_reserve},
    disk::{disk_refusal, pool_refusal},
    host::{Schedule, Status, migration_refusal},
    network::network_refusal,
    vm::{hardware_refusal, label_refusal, platform_refusal, vm_demand_refusal},
};

use super::{Candidate, PlacementRequest};

type Filter = fn(&Candidate, &PlacementRequest) -> Option<String>;

/// The filters that a host on standby passes once it is awake.
const AVAILABILITY: &[Filter] = &[ready, schedulable];

/// The filters that depend neither on whether the host is on nor on the capacity of others.
const SUITABILITY: &[Filter] = &[
    elsewhere,
    can_migrate,
    pinned,
    labels,
    demands,
    far,
    pool,
    disks,
    rate_limits,
    cpu,
    devices,
    networks,
    affinity,
    capacity,
];

const LIMITS: &[Filter] = &[reserve, rented];

/// Returns the first reason why `candidate` cannot take the VM, worded to follow a count of hosts.
pub(super) fn refusal(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    refusals(candidate, request).next()
}

/// Returns all reasons why `candidate` cannot take the VM.
pub(super) fn refusals(
    candidate: &Candidate,
    request: &PlacementRequest,
) -> impl Iterator<Item = String> {
    let filters = AVAILABILITY.iter().chain(SUITABILITY).chain(LIMITS);
    filters.filter_map(|filter| filter(candidate, request))
}

/// Whether a host takes VMs now.
pub(super) fn is_available(candidate: &Candidate, request: &PlacementRequest) -> bool {
    AVAILABILITY.iter().all(|filter| filter(candidate, request).is_none())
}

/// Whether a machine could take the VM if it were available, apart from the failover reserve.
pub(super) fn suits(candidate: &Candidate, request: &PlacementRequest) -> bool {
    SUITABILITY.iter().all(|filter| filter(candidate, request).is_none())
}

/// Whether the failover reserve is the only reason why `candidate` cannot take the VM.
pub(super) fn lacks_only_reserve(candidate: &Candidate, request: &PlacementRequest) -> bool {
    reserve(candidate, request).is_some() && refusals(candidate, request).count() == 1
}

fn ready(candidate: &Candidate, _: &PlacementRequest) -> Option<String> {
    match candidate.host.status {
        Status::Lost => Some("unreachable".to_owned()),
        Status::Unattended => None,
        Status::Asleep if candidate.host.is_waking() => Some("being woken".to_owned()),
        Status::Asleep if candidate.host.power().failure.is_some() => {
            Some("unable to wake".to_owned())
        }
        Status::Asleep => Some("asleep".to_owned()),
        Status::Ready if candidate.is_away => Some("away for maintenance".to_owned()),
        Status::Ready => {
            // A provider's zone stays usable: another node takes it over, and its VMs wait for that.
            let is_machine = candidate.host.machine().is_some();
            (is_machine && candidate.misses_renewals).then(|| "unreachable".to_owned())
        }
    }
}

fn schedulable(candidate: &Candidate, _: &PlacementRequest) -> Option<String> {
    match candidate.host.schedule {
        Schedule::Open => None,
        Schedule::Cordoned => Some("cordoned".to_owned()),
        Schedule::Draining => Some("being drained".to_owned()),
    }
}

fn elsewhere(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    (request.excluded_host == Some(candidate.host.id)).then(|| "its current host".to_owned())
}

fn can_migrate(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    migration_refusal(request.source_host?, candidate.host)
}

fn pinned(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    let elsewhere = request.pinned_host.is_some_and(|name| *name != candidate.host.name);
    elsewhere.then(|| "not the requested host".to_owned())
}

fn labels(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    label_refusal(&request.vm.spec.placement, candidate.host)
}

fn demands(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    vm_demand_refusal(request.state, request.vm, candidate.host)
}

fn far(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    candidate.is_far.then(|| request.state.far_refusal(request.vm, candidate.host)).flatten()
}

fn pool(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    pool_refusal(request.vm, candidate.host)
}

fn disks(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    disk_refusal(request.state, request.vm, candidate.host)
}

fn rate_limits(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    request.state.rate_limit_refusal(request.vm, candidate.host)
}

fn cpu(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    hardware_refusal(request.spec, request.source_host, candidate.host)
        .or_else(|| platform_refusal(request.state, request.vm, candidate.host))
}

fn devices(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    device_refusal(request.state, request.vm, candidate.host, &request.planned)
}

fn networks(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    network_refusal(request.state, request.vm, candidate.host)
}

fn affinity(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    request.affinity.refusal(candidate.host)
}

fn capacity(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    let host = candidate.host;
    let is_on_host =
        || request.state.instance_of(request.vm.id).is_some_and(|it| it.host == host.id);
    let lacks_space =
        request.state.lacks_free_space(host, request.allocation.disk_mib) && !is_on_host();
    let short = request.allocation.shortage(host.allocatable(), candidate.used);
    let lacks_overhead =
        request.is_new && !request.allocation.fits(host.allocatable(), candidate.booked());
    let short = short
        .or(lacks_space.then_some("free disk space"))
        .or(lacks_overhead.then_some("memory beside the overhead of its guests"))?;
    Some(format!("without enough {short}"))
}

fn reserve(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    let reserve = request.reserve.as_ref()?;
    let allowed = reserve.allows(candidate.host.id, request.allocation, request.fails_over)
        && keeps_device_reserve(request.state, request.vm, candidate.host, &request.planned);
    (!allowed).then(|| "with no free capacity beyond the failover reserve".to_owned())
}

/// Runs last, because it searches all offers of a region.
fn rented(candidate: &Candidate, request: &PlacementRequest) -> Option<String> {
    candidate.host.zone()?;
    request.state.rental(request.vm, candidate.host).err()
}
