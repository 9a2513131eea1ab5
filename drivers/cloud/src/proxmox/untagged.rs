//! Tracks untagged VMs with a VMID in the driver's range. Tagging is the last step of creation, so they are still being
//! created, or were abandoned after a crash.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

/// A VM counts as abandoned after this long without a create request. An active caller retries more often.
pub(super) const ABANDON_AFTER: Duration = Duration::from_secs(600);
/// A gap between listings that resets the timers, since another node may have driven the region meanwhile. The active
/// driver lists more often.
const LISTING_GAP_MAX: Duration = Duration::from_secs(300);

/// When each untagged VM was last requested, or else first seen.
#[derive(Default)]
pub(super) struct UntaggedVms(Mutex<Timers>);

#[derive(Default)]
struct Timers {
    since: BTreeMap<u64, Instant>,
    last_listing: Option<Instant>,
}

impl UntaggedVms {
    fn timers(&self) -> MutexGuard<'_, Timers> {
        self.0.lock()
    }

    /// Resets a VM's timer, because its creation is being retried.
    pub(super) fn touch(&self, vmid: u64) {
        self.timers().since.insert(vmid, Instant::now());
    }

    /// Returns the abandoned VMs among the untagged ones in `listed`.
    pub(super) fn abandoned(&self, listed: &BTreeSet<u64>) -> BTreeSet<u64> {
        let (mut timers, now) = (self.timers(), Instant::now());
        if timers.last_listing.replace(now).is_some_and(|last| now - last >= LISTING_GAP_MAX) {
            timers.since.clear();
        }
        timers.since.retain(|vmid, _| listed.contains(vmid));
        let is_old = |vmid: &u64| now - *timers.since.entry(*vmid).or_insert(now) >= ABANDON_AFTER;
        listed.iter().copied().filter(is_old).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn untagged_vm_that_is_not_requested_counts_as_abandoned() {
        let (untagged, minute) = (UntaggedVms::default(), Duration::from_secs(60));
        // The untagged VMs, the one requested beforehand, minutes until the next listing, and the abandoned VMs.
        for (listed, wanted, minutes, expected) in [
            (vec![1, 2, 4], None, 4, vec![]),
            (vec![1, 3, 4], Some(4), 4, vec![]),
            (vec![1, 2, 3, 4], None, 2, vec![]),
            (vec![1, 2, 3, 4], None, 4, vec![1]),
            (vec![2, 3, 4], None, 5, vec![3, 4]),
            (vec![2, 3, 4], None, 1, vec![]),
        ] {
            wanted.into_iter().for_each(|vmid| untagged.touch(vmid));
            let found = untagged.abandoned(&listed.iter().copied().collect());
            assert_eq!(found, expected.into_iter().collect(), "{listed:?}");
            tokio::time::advance(minutes * minute).await;
        }
    }
}
