//! Scores: rank the hosts that have passed the filters.

use std::cmp::Reverse;

use domain::{host::Kind, vm::Scoring};

use super::{Candidate, PlacementRequest};

/// A host's score. The highest is chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Score {
    /// A cloud provider's zone, by the price of machine, disks and address. It ranks below every machine, because the
    /// cluster's own machines cost nothing extra.
    Price(Reverse<u64>),
    /// A machine, by its free share, in parts per million.
    FreeShare(u64),
}

/// Ranks a host for a VM; the highest is chosen. Machines come before zones, so `prefer_apart_from` never causes a machine
/// to be rented. Then come the hosts with the fewest VMs that this rule names, and then the score decides.
pub(super) fn rank(
    candidate: &Candidate,
    request: &PlacementRequest,
) -> (bool, Reverse<usize>, Score) {
    let host = candidate.host;
    (host.machine().is_some(), Reverse(request.crowding.at(host)), score(candidate, request))
}

fn score(candidate: &Candidate, request: &PlacementRequest) -> Score {
    match (request.vm.spec.placement.scoring, spread_score(candidate)) {
        (_, Score::Price(_)) => {
            let price = request.state.planned_micros_per_hour(request.vm, candidate.host);
            Score::Price(Reverse(price.unwrap_or(u64::MAX)))
        }
        (Scoring::Spread, score) => score,
        (Scoring::Pack, Score::FreeShare(free)) => Score::FreeShare(FULL_PPM - free),
    }
}

/// Scores a host for the default strategy: the emptiest machine wins, so that losing one affects the fewest VMs.
pub(super) fn spread_score(candidate: &Candidate) -> Score {
    match &candidate.host.kind {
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
