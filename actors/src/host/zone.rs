//! The parts of a sweep that are specific to a provider's zone. Listings may be stale or truncated, so a machine's
//! absence from one proves nothing. A machine without a VM costs money until it is deleted.

use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
    time::Duration,
};

use domain::{Fence, State, id::VmId, instance::Instance};
use drivers::{DriverError, ErrorKind, Observation, Orphan};
use futures_util::{StreamExt, stream};
use raft_store::Consistency;
use tokio::time::Instant;

use super::{HostState, SWEEP_INTERVAL, instance::within, sweep::difference};

/// Sweep interval for a zone with nothing in progress.
const CALM_INTERVAL: Duration = Duration::from_secs(60);
/// How long every sweep must have found a machine without a VM before it is deleted.
const UNWANTED_FOR: Duration = Duration::from_secs(600);
/// Most missing machines that one sweep looks up. The rest wait for the next.
const ASKED_MAX: usize = 64;

/// The decision about a machine without a VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fate {
    /// Keep it for now: a listing may have been wrong.
    Waits,
    /// Delete it.
    Goes,
    /// Keep it: it is from another epoch, so another cluster may still use it.
    Stays,
}

/// [`UNWANTED_FOR`], or what a test sets in `NOVACRON_TEST_UNWANTED_S`, which a release ignores.
fn unwanted_for() -> Duration {
    static SECONDS: OnceLock<Option<u64>> = OnceLock::new();
    let told = || std::env::var("NOVACRON_TEST_UNWANTED_S").ok()?.parse().ok();
    let told = *SECONDS.get_or_init(|| told().filter(|_| cfg!(debug_assertions)));
    told.map_or(UNWANTED_FOR, Duration::from_secs)
}

/// Decides about a machine that was rented in the epoch `rented`, and has had no VM for `found_for`.
fn fate(rented: u16, now: u16, found_for: Duration) -> Fate {
    if rented != now {
        Fate::Stays
    } else if found_for < unwanted_for() {
        Fate::Waits
    } else {
        Fate::Goes
    }
}

/// Parses the VM and the rental's fence from an orphan id; see [`drivers::owner::orphan_id`].
fn key(id: &str) -> Option<(VmId, Fence)> {
    let (vm, since) = id.split_once('.')?;
    Some((vm.parse().ok()?, Fence::from_u64(since.parse().ok()?)))
}

/// Whether an instance's VM is being deleted. Then only the release reports on its machine.
pub(super) fn goes(state: &State, instance: &Instance) -> bool {
    state.vms.get(&instance.vm).is_some_and(|vm| vm.deleting)
}

impl HostState {
    /// Returns the interval until the next sweep. It is longer in an idle zone, since providers limit requests.
    pub(super) fn sweep_interval(&self, state: &State) -> Duration {
        let changes = |instance: &Arc<Instance>| {
            state.vms.get(&instance.vm).is_some_and(|vm| vm.operation.is_some())
        };
        let is_calm = self.tools.provider.is_some()
            && self.working.is_empty()
            && !state.instances_on(self.tools.host.id).any(changes);
        if is_calm { CALM_INTERVAL } else { SWEEP_INTERVAL }
    }

    /// Records that a provider failed to list its machines. If that persists, another node takes over the zone, since
    /// it may be able to reach the provider.
    pub(super) fn note_silence(&self, error: &DriverError) {
        let Some(provider) = &self.tools.provider else { return };
        // Throttling shows that the provider is reachable, and would affect another node too.
        if error.kind != ErrorKind::Throttled {
            self.tools.host.note_refusal(Some(error.to_string()));
        }
        self.tools.refusals.note(provider, error);
    }

    /// Looks up each machine that the listing should have contained. If a lookup fails, the machine's state is unknown,
    /// not absent.
    pub(super) async fn look_for_missing(
        &self,
        state: &State,
        observed: &mut BTreeMap<VmId, Observation>,
        unseen: &mut BTreeMap<VmId, DriverError>,
    ) {
        /// Concurrent lookups.
        const PARALLEL: usize = 8;
        /// Timeout of a lookup.
        const PATIENCE: Duration = Duration::from_secs(10);
        let here = state.instances_on(self.tools.host.id);
        let missing = here.filter(|instance| {
            let is_listed =
                observed.contains_key(&instance.vm) || unseen.contains_key(&instance.vm);
            !is_listed && !goes(state, instance) && difference(instance, None).is_some()
        });
        let missing: Vec<VmId> = missing.map(|instance| instance.vm).collect();
        let later = || DriverError::new(ErrorKind::Throttled, "the lookup is deferred to the next sweep");
        unseen.extend(missing.iter().skip(ASKED_MAX).map(|vm| (*vm, later())));
        let driver = &self.tools.host.driver;
        let asked = stream::iter(missing.into_iter().take(ASKED_MAX)).map(|vm| async move {
            let late = |_| Err(DriverError::new(ErrorKind::Ambiguous, "no answer"));
            (vm, tokio::time::timeout(PATIENCE, driver.observe(vm)).await.unwrap_or_else(late))
        });
        let mut answers = asked.buffer_unordered(PARALLEL);
        while let Some((vm, answer)) = answers.next().await {
            match answer {
                Ok(seen) => drop(observed.insert(vm, seen)),
                Err(error) => {
                    tracing::debug!(%vm, %error, "cannot look up a rented machine that was not listed");
                    unseen.insert(vm, error);
                }
            }
        }
    }

    /// Deletes this cluster's machines that certainly belong to no VM.
    pub(super) async fn settle_unwanted(&mut self, state: &State) {
        let host = self.tools.host.clone();
        let found = match within(host.driver.orphans(&state.vms_around(host.id))).await {
            Ok(found) => found,
            Err(error) => {
                tracing::debug!(host = %host.name, %error, "cannot list the machines that belong to no VM");
                return;
            }
        };
        if found.is_empty() {
            self.unwanted.clear();
            self.staying = 0;
            return;
        }
        // Every listed machine was placed before the listing, so a linearizable read after it includes its instance.
        let Ok(view) = self.tools.store.read(Consistency::Linearizable).await else { return };
        let before = std::mem::take(&mut self.unwanted);
        let mut staying = 0;
        for orphan in found {
            let key = key(&orphan.id);
            if key.is_some_and(|(vm, rented)| view.state.has_machine(vm, rented)) {
                continue;
            }
            let since = before.get(&orphan.id).copied().unwrap_or_else(Instant::now);
            let fate = key.map_or(Fate::Stays, |(_, rented)| {
                fate(rented.epoch(), view.state.epoch, since.elapsed())
            });
            match fate {
                Fate::Waits => {}
                Fate::Stays => {
                    staying += 1;
                    self.end_twin(&view.state, &orphan).await;
                }
                Fate::Goes => {
                    let source = self.tools.provider.as_ref().map(|it| it.kind.as_str());
                    tracing::warn!(host = %host.name, source_provider = source, machine = orphan.id, vm = orphan.name, "deleting a rented machine that belongs to no VM");
                    if let Err(error) = within(host.driver.delete_orphan(&orphan.id)).await {
                        tracing::warn!(host = %host.name, machine = orphan.id, %error, "cannot delete a rented machine that belongs to no VM; retrying");
                    }
                }
            }
            self.unwanted.insert(orphan.id, since);
        }
        if staying > self.staying {
            tracing::warn!(host = %host.name, count = staying, "found machines that were rented before the cluster was recovered or restored; leaving them as they are, see `novacron host orphans`");
        }
        self.staying = staying;
        self.ended.retain(|machine| self.unwanted.contains_key(machine));
    }

    /// Shuts down a machine from before a restore if its VM continues elsewhere, since the guest would run twice.
    /// Afterwards users can start it again to save its data.
    async fn end_twin(&mut self, state: &State, orphan: &Orphan) {
        let host = &self.tools.host;
        if !orphan.running {
            self.ended.insert(orphan.id.clone());
            return;
        }
        let (Some((vm, _)), Some(row)) = (key(&orphan.id), state.hosts.get(&host.id)) else {
            return;
        };
        if self.ended.contains(&orphan.id) || !state.is_twin(vm, host.id) {
            return;
        }
        tracing::warn!(host = %host.name, machine = orphan.id, vm = orphan.name, "shutting down a machine that was rented before the restore: its VM runs elsewhere");
        if let Err(error) = within(host.driver.shutdown(vm, row.fence)).await {
            tracing::warn!(host = %host.name, machine = orphan.id, %error, "cannot shut down a machine whose VM runs elsewhere; retrying");
        }
    }
}

#[cfg(test)]
mod tests {
    use drivers::owner::orphan_id;
    use newtype_uuid::GenericUuid;

    use super::*;

    #[test]
    fn only_long_unwanted_machines_of_this_epoch_are_deleted() {
        let (short, long) = (UNWANTED_FOR - Duration::from_secs(1), UNWANTED_FOR);
        for (rented, now, found_for, expected) in [
            (2, 2, Duration::ZERO, Fate::Waits),
            (2, 2, short, Fate::Waits),
            (2, 2, long, Fate::Goes),
            (1, 2, long, Fate::Stays),
            // A restored cluster may find machines from a later epoch of the original cluster.
            (3, 2, long, Fate::Stays),
        ] {
            let found = fate(rented, now, found_for);
            assert_eq!(found, expected, "of epoch {rented} in {now}, found for {found_for:?}");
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
