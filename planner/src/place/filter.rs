//! Filters: the reasons why a host cannot take a VM.

use domain::{
    disk::{missing_disks, missing_pool},
    host::{Schedule, Status, missing_migration},
    vm::{missing_cpu, missing_label},
};

use super::{Candidate, Want};

type Filter = fn(&Candidate, &Want) -> Option<String>;

const FILTERS: &[Filter] = &[
    ready, open, elsewhere, able, pinned, labels, pool, disks, cpu, neighbours, capacity, reserve,
    rented,
];

/// Returns the first reason why `candidate` cannot take the VM, worded to follow a count of hosts.
pub(super) fn refusal(candidate: &Candidate, want: &Want) -> Option<String> {
    refusals(candidate, want).next()
}

/// Returns all reasons why `candidate` cannot take the VM.
pub(super) fn refusals(candidate: &Candidate, want: &Want) -> impl Iterator<Item = String> {
    FILTERS.iter().filter_map(|filter| filter(candidate, want))
}

fn ready(candidate: &Candidate, _: &Want) -> Option<String> {
    match candidate.host.status {
        Status::Lost => Some("unreachable".to_owned()),
        Status::Unattended => None,
        Status::Ready if candidate.is_away => Some("away for maintenance".to_owned()),
        Status::Ready => {
            // VMs in a zone wait for whichever node takes it over.
            let is_machine = candidate.host.machine().is_some();
            (is_machine && candidate.misses_renewals).then(|| "unreachable".to_owned())
        }
    }
}

fn open(candidate: &Candidate, _: &Want) -> Option<String> {
    match candidate.host.schedule {
        Schedule::Open => None,
        Schedule::Cordoned => Some("cordoned".to_owned()),
        Schedule::Draining => Some("being drained".to_owned()),
    }
}

fn elsewhere(candidate: &Candidate, want: &Want) -> Option<String> {
    (want.leaves == Some(candidate.host.id)).then(|| "its current host".to_owned())
}

fn able(candidate: &Candidate, want: &Want) -> Option<String> {
    missing_migration(want.from?, candidate.host)
}

fn pinned(candidate: &Candidate, want: &Want) -> Option<String> {
    let elsewhere = want.only.is_some_and(|name| *name != candidate.host.name);
    elsewhere.then(|| "not the requested host".to_owned())
}

fn labels(candidate: &Candidate, want: &Want) -> Option<String> {
    missing_label(&want.vm.spec.placement, candidate.host)
}

fn pool(candidate: &Candidate, want: &Want) -> Option<String> {
    missing_pool(want.vm, candidate.host)
}

fn disks(candidate: &Candidate, want: &Want) -> Option<String> {
    missing_disks(want.state, want.vm, candidate.host)
}

fn cpu(candidate: &Candidate, want: &Want) -> Option<String> {
    missing_cpu(want.spec, want.from, candidate.host)
}

fn neighbours(candidate: &Candidate, want: &Want) -> Option<String> {
    want.affinity.refusal(candidate.host)
}

fn capacity(candidate: &Candidate, want: &Want) -> Option<String> {
    let host = candidate.host;
    let is_there = || want.state.instance_of(want.vm.id).is_some_and(|it| it.host == host.id);
    let lacks_space = host.lacks_free_space(want.booked.disk_mib) && !is_there();
    let short = want.booked.shortage(host.allocatable(), candidate.used);
    let short = short.or(lacks_space.then_some("free disk space"))?;
    Some(format!("without enough {short}"))
}

fn reserve(candidate: &Candidate, want: &Want) -> Option<String> {
    let reserve = want.reserve.as_ref()?;
    let allowed = reserve.allows(candidate.host.id, want.booked, want.movable);
    (!allowed).then(|| "with no free capacity beyond the failover reserve".to_owned())
}

/// Runs last, because it searches all offers of a region.
fn rented(candidate: &Candidate, want: &Want) -> Option<String> {
    candidate.host.zone()?;
    want.state.rental(want.vm, candidate.host).err()
}
