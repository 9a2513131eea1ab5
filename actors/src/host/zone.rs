//! The parts of a sweep that apply only if the host is a cloud provider's zone. Listings may be stale or truncated, so
//! a machine's absence from one proves nothing. A machine without a VM costs money until it is deleted.

use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
    time::Duration,
};

use domain::{
    Fence, State,
    id::VmId,
    instance::{EndReason, Instance, ObservedState, Phase},
};
use drivers::{DriverError, ErrorKind, Observation, Orphan};
use futures_util::{StreamExt, stream};
use raft_store::Consistency;
use tokio::time::Instant;

use super::{HostState, SWEEP_INTERVAL, instance::with_timeout, sweep::report_if_changed};

/// Sweep interval for a zone with nothing in progress.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);
/// How long every sweep must have found a machine without a VM before it is deleted.
const ORPHAN_GC_AFTER: Duration = Duration::from_secs(600);
/// Most missing machines that one sweep looks up. The rest wait for the next.
const LOOKUPS_MAX: usize = 64;

/// The decision about a machine without a VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum GcDecision {
    /// Keep it for now: a listing may have been wrong.
    Wait,
    Delete,
    /// Keep it: it is from another epoch, so another cluster may still use it.
    Keep,
}

/// Returns [`ORPHAN_GC_AFTER`]. In debug builds, tests can override it with `NOVACRON_TEST_UNWANTED_S`.
fn orphan_gc_after() -> Duration {
    static SECONDS: OnceLock<Option<u64>> = OnceLock::new();
    let from_env = || std::env::var("NOVACRON_TEST_UNWANTED_S").ok()?.parse().ok();
    let from_env = *SECONDS.get_or_init(|| from_env().filter(|_| cfg!(debug_assertions)));
    from_env.map_or(ORPHAN_GC_AFTER, Duration::from_secs)
}

/// Decides whether to delete a machine without a VM, by the epoch of its rental and how long it has been orphaned.
fn gc_decision(rented_epoch: u16, current_epoch: u16, orphaned_for: Duration) -> GcDecision {
    if rented_epoch != current_epoch {
        GcDecision::Keep
    } else if orphaned_for < orphan_gc_after() {
        GcDecision::Wait
    } else {
        GcDecision::Delete
    }
}

/// Parses the VM and the rental's fence from an orphan id; see [`drivers::owner::orphan_id`].
fn key(id: &str) -> Option<(VmId, Fence)> {
    let (vm, since) = id.split_once('.')?;
    Some((vm.parse().ok()?, Fence::from_u64(since.parse().ok()?)))
}

/// Whether an instance's VM is being deleted. Then only the release reports on its machine.
pub(super) fn is_deleting(state: &State, instance: &Instance) -> bool {
    state.vms.get(&instance.vm).is_some_and(|vm| vm.deleting)
}

/// Whether a new machine has crashed before its first report. `Prepare` deletes it, and the VM is placed again. A report
/// would make it count as rented, and its deletion as a loss.
pub(super) fn is_failed_launch(instance: &Instance, seen: Option<&Observation>) -> bool {
    instance.phase == Phase::Reserved
        && seen.is_some_and(|seen| seen.observed == ObservedState::Stopped(EndReason::Crashed))
}

impl HostState {
    /// Returns the interval until the next sweep. It is longer in an idle zone, since providers limit requests.
    pub(super) fn sweep_interval(&self, state: &State) -> Duration {
        let has_operation = |instance: &Arc<Instance>| {
            state.vms.get(&instance.vm).is_some_and(|vm| vm.operation.is_some())
        };
        let is_idle = self.context.provider.is_some()
            && self.running_actions.is_empty()
            && !state.instances_on(self.context.host.id).any(has_operation);
        if is_idle { IDLE_INTERVAL } else { SWEEP_INTERVAL }
    }

    /// Records that a provider failed to list its machines. If that persists, another node takes over the zone, since
    /// it may be able to reach the provider.
    pub(super) fn record_list_failure(&self, error: &DriverError) {
        let Some(provider) = &self.context.provider else { return };
        // Throttling shows that the provider is reachable, and would affect another node too.
        if error.kind != ErrorKind::Throttled {
            self.context.host.set_drive_failure(Some(error.to_string()));
        }
        self.context.auth_failures.record(provider, error);
    }

    /// Looks up each machine that the listing should have contained. If a lookup fails, the machine's state is unknown,
    /// not absent.
    pub(super) async fn look_up_missing(
        &self,
        state: &State,
        observed: &mut BTreeMap<VmId, Observation>,
        inspect_errors: &mut BTreeMap<VmId, DriverError>,
    ) {
        /// Concurrent lookups.
        const PARALLEL: usize = 8;
        /// Timeout of a lookup.
        const TIMEOUT: Duration = Duration::from_secs(10);
        let here = state.instances_on(self.context.host.id);
        let missing = here.filter(|instance| {
            let is_listed =
                observed.contains_key(&instance.vm) || inspect_errors.contains_key(&instance.vm);
            !is_listed
                && !is_deleting(state, instance)
                && report_if_changed(instance, None).is_some()
        });
        let missing: Vec<VmId> = missing.map(|instance| instance.vm).collect();
        let deferred_error =
            || DriverError::new(ErrorKind::Throttled, "the lookup is deferred to the next sweep");
        inspect_errors.extend(missing.iter().skip(LOOKUPS_MAX).map(|vm| (*vm, deferred_error())));
        let driver = &self.context.host.driver;
        let lookups = stream::iter(missing.into_iter().take(LOOKUPS_MAX)).map(|vm| async move {
            let timed_out = |_| Err(DriverError::new(ErrorKind::Ambiguous, "no answer"));
            (vm, tokio::time::timeout(TIMEOUT, driver.observe(vm)).await.unwrap_or_else(timed_out))
        });
        let mut responses = lookups.buffer_unordered(PARALLEL);
        while let Some((vm, response)) = responses.next().await {
            match response {
                Ok(seen) => drop(observed.insert(vm, seen)),
                Err(error) => {
                    tracing::debug!(%vm, %error, "cannot look up a rented machine that was not listed");
                    inspect_errors.insert(vm, error);
                }
            }
        }
    }

    /// Deletes this cluster's machines that certainly belong to no VM.
    pub(super) async fn collect_garbage(&mut self, state: &State) {
        let host = self.context.host.clone();
        let found = with_timeout(host.driver.orphans(&state.vms_in_region(host.id))).await;
        let step = self.context.step("list the machines that belong to no VM");
        let Some(found) = step.report(found) else { return };
        if found.is_empty() {
            self.orphaned_since.clear();
            self.orphans_kept = 0;
            return;
        }
        // Every listed machine was placed before the listing, so a linearizable read after it includes its instance.
        let Ok(view) = self.context.store.read(Consistency::Linearizable).await else { return };
        let before = std::mem::take(&mut self.orphaned_since);
        let mut kept = 0;
        for orphan in found {
            let key = key(&orphan.id);
            if key.is_some_and(|(vm, rental_fence)| view.state.has_machine(vm, rental_fence)) {
                continue;
            }
            let since = before.get(&orphan.id).copied().unwrap_or_else(Instant::now);
            let gc_decision = key.map_or(GcDecision::Keep, |(_, rental_fence)| {
                gc_decision(rental_fence.epoch(), view.state.epoch, since.elapsed())
            });
            match gc_decision {
                GcDecision::Wait => {}
                GcDecision::Keep => {
                    kept += 1;
                    self.stop_duplicate(&view.state, &orphan).await;
                }
                GcDecision::Delete => {
                    let source = self.context.provider.as_ref().map(|it| it.kind.as_str());
                    tracing::warn!(host = %host.name, source_provider = source, machine = orphan.id, vm = orphan.name, "deleting a rented machine that belongs to no VM");
                    let deleted = with_timeout(host.driver.delete_orphan(&orphan.id)).await;
                    let activity = format!("delete machine {}, which belongs to no VM", orphan.id);
                    self.context.step(&activity).report(deleted);
                }
            }
            self.orphaned_since.insert(orphan.id, since);
        }
        if kept > self.orphans_kept {
            tracing::warn!(host = %host.name, count = kept, "found machines that were rented before the cluster was recovered or restored; leaving them as they are, see `novacron host orphans`");
        }
        self.orphans_kept = kept;
        self.stopped_orphans.retain(|machine| self.orphaned_since.contains_key(machine));
    }

    /// Shuts down a machine from before a restore if its VM continues elsewhere, since the guest would run twice.
    /// Afterwards users can start it again to save its data.
    async fn stop_duplicate(&mut self, state: &State, orphan: &Orphan) {
        let host = &self.context.host;
        if !orphan.running {
            self.stopped_orphans.insert(orphan.id.clone());
            return;
        }
        let (Some((vm, _)), Some(row)) = (key(&orphan.id), state.hosts.get(&host.id)) else {
            return;
        };
        if self.stopped_orphans.contains(&orphan.id) || !state.is_duplicate(vm, host.id) {
            return;
        }
        tracing::warn!(host = %host.name, machine = orphan.id, vm = orphan.name, "shutting down a machine that was rented before the restore: its VM runs elsewhere");
        let result = with_timeout(host.driver.shutdown(vm, row.fence)).await;
        let activity = format!("shut down machine {}, whose VM runs elsewhere", orphan.id);
        self.context.step(&activity).report(result);
    }
}

#[cfg(test)]
mod tests {
    use drivers::owner::orphan_id;
    use newtype_uuid::GenericUuid;

    use super::*;

    #[test]
    fn only_old_orphans_of_the_current_epoch_are_deleted() {
        let (short, long) = (ORPHAN_GC_AFTER - Duration::from_secs(1), ORPHAN_GC_AFTER);
        for (rented, now, orphaned_for, expected) in [
            (2, 2, Duration::ZERO, GcDecision::Wait),
            (2, 2, short, GcDecision::Wait),
            (2, 2, long, GcDecision::Delete),
            (1, 2, long, GcDecision::Keep),
            // A restored cluster may find machines from a later epoch of the original cluster.
            (3, 2, long, GcDecision::Keep),
        ] {
            let found = gc_decision(rented, now, orphaned_for);
            assert_eq!(found, expected, "of epoch {rented} in {now}, found for {orphaned_for:?}");
        }
    }

    #[test]
    fn key_is_parsed_from_the_orphan_id() {
        let (vm, since) = (VmId::from_untyped_uuid(uuid::Uuid::from_u128(7)), Fence::new(2, 3));
        assert_eq!(key(&orphan_id(vm, since)), Some((vm, since)));
        for other in ["i-0abc", "", &vm.to_string(), &format!("{vm}.x")] {
            assert_eq!(key(other), None, "{other}");
        }
    }
}
