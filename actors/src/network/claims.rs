//! Limits the claims of addresses. Guests cause them, and each one costs a log entry.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    time::Duration,
};

use domain::vm::Mac;
use tokio::time::Instant;

/// Least time between two proposals of one claim.
const MIN_INTERVAL: Duration = Duration::from_secs(2);
/// Claims of one NIC for each status, which is read once a second.
const PER_NIC_MAX: usize = 4;
/// Claims of all NICs for each status.
const PER_HOST_MAX: usize = 16;

type Claim = (Mac, IpAddr);

/// The time at which each open claim was last proposed.
#[derive(Default)]
pub(super) struct ClaimLimiter(BTreeMap<Claim, Instant>);

impl ClaimLimiter {
    /// Returns the claims to propose now. New ones come first, then those that have waited longest.
    pub(super) fn admit(&mut self, open: &BTreeSet<Claim>, now: Instant) -> Vec<Claim> {
        self.0.retain(|claim, then| open.contains(claim) || now - *then < MIN_INTERVAL);
        let mut due: Vec<_> =
            open.iter().map(|claim| (self.0.get(claim).copied(), *claim)).collect();
        due.retain(|(then, _)| then.is_none_or(|then| now - then >= MIN_INTERVAL));
        due.sort_unstable();
        let mut per_nic = BTreeMap::<Mac, usize>::new();
        let has_room = |(mac, _): &Claim| {
            let count = per_nic.entry(*mac).or_default();
            *count += 1;
            *count <= PER_NIC_MAX
        };
        let due = due.into_iter().map(|(_, claim)| claim);
        let admitted: Vec<_> = due.filter(has_room).take(PER_HOST_MAX).collect();
        self.0.extend(admitted.iter().map(|claim| (*claim, now)));
        admitted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn noisy_guest_is_limited_and_does_not_delay_another() {
        let claim =
            |nic, last| (Mac::from_bytes([2, 0, 0, 0, 0, nic]), IpAddr::from([10, 0, 0, last]));
        let open = (1..=6).map(|last| claim(1, last)).chain([claim(2, 9)]).collect();
        let (mut limiter, begun) = (ClaimLimiter::default(), Instant::now());
        let rounds: [&[(u8, u8)]; 3] = [
            &[(1, 1), (1, 2), (1, 3), (1, 4), (2, 9)],
            &[(1, 5), (1, 6)],
            &[(1, 1), (1, 2), (1, 3), (1, 4), (2, 9)],
        ];
        for (second, expected) in (0..).zip(rounds) {
            let expected: Vec<_> = expected.iter().map(|(nic, last)| claim(*nic, *last)).collect();
            assert_eq!(limiter.admit(&open, begun + Duration::from_secs(second)), expected);
        }
        let many = (1..=40).map(|nic| claim(nic, 200)).collect();
        assert_eq!(limiter.admit(&many, begun + Duration::from_secs(3)).len(), PER_HOST_MAX);
    }
}
