//! Scores: rank the hosts that have passed the filters.

use std::{cmp::Reverse, collections::BTreeMap};

use domain::{
    State,
    advice::CommitmentKey,
    host::{Host, Kind},
    vm::{Scoring, Vm},
};

use super::{Candidate, PlacementRequest};

/// A host's score. The highest is chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Score {
    /// A cloud provider's zone, by the price of machine, disks and address. It ranks below every machine, because the
    /// cluster's own machines cost nothing extra.
    Price(Reverse<u64>),
    /// A machine whose free devices a later VM may need, by its free share.
    BesideDevices(u64),
    /// A machine, by its free share, in parts per million.
    FreeShare(u64),
}

/// The kinds of hosts. A VM goes to a lower one only if no host of a higher one fits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tier {
    Rented,
    Far,
    Site,
}

pub(super) const fn tier(candidate: &Candidate) -> Tier {
    match candidate.host.kind {
        Kind::Zone(_) => Tier::Rented,
        Kind::Machine(_) if candidate.is_far => Tier::Far,
        Kind::Machine(_) => Tier::Site,
    }
}

/// Ranks a host for a VM; the highest is chosen. The tier comes first, so `prefer_apart_from` never causes a machine
/// to be rented. Then come the hosts with the fewest VMs that this rule names, then those where the VM blocks no
/// other VM's replica, and then the score decides. The members of a VM group spread over zones of equal price.
pub(super) fn rank(
    candidate: &Candidate,
    request: &PlacementRequest,
) -> (Tier, Reverse<usize>, bool, Score, Reverse<usize>) {
    let (host, crowding) = (candidate.host, &request.crowding);
    let (before, after) = (crowding.before_score(host), crowding.at(host));
    let spares_replicas = !request.affinity.blocks_replica(host);
    (tier(candidate), Reverse(before), spares_replicas, score(candidate, request), Reverse(after))
}

fn score(candidate: &Candidate, request: &PlacementRequest) -> Score {
    match (request.vm.spec.placement.scoring, spread_score(candidate)) {
        (_, Score::Price(_)) => {
            let price = added_price(candidate, request);
            Score::Price(Reverse(price.unwrap_or(u64::MAX)))
        }
        (Scoring::Spread, score) => score,
        (Scoring::Pack, Score::FreeShare(free)) => Score::FreeShare(FULL_PPM - free),
        (Scoring::Pack, Score::BesideDevices(free)) => Score::BesideDevices(FULL_PPM - free),
    }
}

/// The hourly price that a VM adds in a zone. A machine that a commitment pays for adds none.
fn added_price(candidate: &Candidate, request: &PlacementRequest) -> Option<u64> {
    let (state, vm, zone) = (request.state, request.vm, candidate.host.zone()?);
    let rental = state.rental(vm, candidate.host).ok()?;
    let is_paid = state.is_committed(vm, zone, &rental.machine_type, rental.vcpus);
    let machine = if is_paid { 0 } else { rental.price_micros_per_hour };
    Some(machine.saturating_add(state.extra_prices(vm, zone).total()))
}

/// The vCPUs that one plan has taken of each commitment. Scores only know those in the state.
#[derive(Default)]
pub(super) struct CommittedVcpus<'a>(BTreeMap<&'a CommitmentKey, u32>);

impl<'a> CommittedVcpus<'a> {
    /// Counts a placement. Returns false if its score relied on vCPUs that the plan has already taken.
    pub(super) fn take(&mut self, state: &'a State, vm: &Vm, host: &Host) -> bool {
        if let Some(zone) = host.zone().filter(|_| !state.commitments.is_empty())
            && let Ok(rental) = state.rental(vm, host)
            && let Some(commitment) = state.commitment_for(zone, &rental.machine_type)
            && state.is_committed(vm, zone, &rental.machine_type, rental.vcpus)
        {
            let taken = self.0.entry(&commitment.key).or_default();
            *taken += rental.vcpus;
            return state.is_committed(vm, zone, &rental.machine_type, *taken);
        }
        true
    }
}

/// Scores a host for the default strategy: the emptiest machine wins, so that losing one affects the fewest VMs.
pub(super) fn spread_score(candidate: &Candidate) -> Score {
    match &candidate.host.kind {
        Kind::Machine(_) if candidate.has_free_devices => Score::BesideDevices(free(candidate)),
        Kind::Machine(_) => Score::FreeShare(free(candidate)),
        // The price depends on the VM.
        Kind::Zone(_) => Score::Price(Reverse(u64::MAX)),
    }
}

/// 100 %, in parts per million.
const FULL_PPM: u64 = 1_000_000;

/// The free share of the scarcer of CPU and memory, in parts per million.
pub(super) fn free(candidate: &Candidate) -> u64 {
    // Renting a machine does not reduce a zone's capacity.
    if candidate.host.zone().is_some() {
        return FULL_PPM;
    }
    let total = candidate.host.allocatable();
    let free = total.minus(candidate.used);
    let share = |free: u64, total: u64| free.saturating_mul(FULL_PPM) / total.max(1);
    share(free.cpu_millicores, total.cpu_millicores).min(share(free.memory_mib, total.memory_mib))
}
