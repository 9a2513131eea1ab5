//! Times out VMs that the other cluster cannot place. It would keep trying, but our cluster should try elsewhere.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use client::v1;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

const PLACEMENT_TIMEOUT: Duration = Duration::from_secs(60);

/// When each VM was first seen without a host. The VM's own timestamp is not used, since the clusters' clocks may
/// differ. A restarted driver starts counting again.
#[derive(Default)]
pub(super) struct PendingVms(Mutex<BTreeMap<String, Instant>>);

impl PendingVms {
    fn since(&self) -> MutexGuard<'_, BTreeMap<String, Instant>> {
        self.0.lock()
    }

    /// Whether the VM has been without a host for too long. Time counts only while the other cluster reports why it
    /// cannot place the VM.
    pub(super) fn has_timed_out(&self, vm: &v1::Vm) -> bool {
        let mut since = self.since();
        if vm.phase != "pending" || vm.message.is_empty() {
            since.remove(&vm.id);
            return false;
        }
        since.entry(vm.id.clone()).or_insert_with(Instant::now).elapsed() >= PLACEMENT_TIMEOUT
    }

    /// Forgets VMs that are missing from this complete listing.
    pub(super) fn retain_listed(&self, vms: &[v1::Vm]) {
        let listed: BTreeSet<&str> = vms.iter().map(|vm| vm.id.as_str()).collect();
        self.since().retain(|vm, _| listed.contains(vm.as_str()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_vm_without_a_host_is_given_up_after_a_minute() {
        let waiting = PendingVms::default();
        let check = |phase: &str, message: &str, expected: bool| {
            let (phase, message) = (phase.to_owned(), message.to_owned());
            let vm = v1::Vm { id: "a".to_owned(), phase, message, ..Default::default() };
            assert_eq!(waiting.has_timed_out(&vm), expected, "{vm:?}");
        };
        let later = tokio::time::advance;
        check("pending", "", false);
        later(PLACEMENT_TIMEOUT).await;
        // The timer starts only now: without a message, placement had not been tried.
        check("pending", "full", false);
        later(PLACEMENT_TIMEOUT - Duration::from_secs(1)).await;
        check("pending", "full", false);
        later(Duration::from_secs(1)).await;
        check("pending", "full", true);
        check("running", "", false);
        check("pending", "full", false);
        later(PLACEMENT_TIMEOUT).await;
        waiting.retain_listed(&[]);
        check("pending", "full", false);
    }
}
