//! What a sweep does otherwise in a zone of a provider. A listing may be late or cut there, so nothing follows from what it
//! lacks; and a machine that no VM wants costs money until it is deleted.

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

/// Between two looks at all machines of a zone in which nothing is under way.
const CALM_INTERVAL: Duration = Duration::from_secs(60);
/// How long a machine must have been found unwanted, by each look, before it is deleted.
const UNWANTED_FOR: Duration = Duration::from_secs(600);
/// Missing machines that are asked for in one sweep; the others wait for the next.
const ASKED_MAX: usize = 64;

/// What becomes of a machine that no VM wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fate {
    /// It may be that a look was wrong.
    Waits,
    /// It is deleted.
    Goes,
    /// It is from before a recovery: another cluster may have it in its rows.
    Stays,
}

/// [`UNWANTED_FOR`], or what a test sets in `NOVACRON_TEST_UNWANTED_S`, which a release ignores.
fn unwanted_for() -> Duration {
    static SECONDS: OnceLock<Option<u64>> = OnceLock::new();
    let told = || std::env::var("NOVACRON_TEST_UNWANTED_S").ok()?.parse().ok();
    let told = *SECONDS.get_or_init(|| told().filter(|_| cfg!(debug_assertions)));
    told.map_or(UNWANTED_FOR, Duration::from_secs)
}

/// The fate of a machine that was rented in one epoch and is found in another, for so long.
fn fate(rented: u16, now: u16, found_for: Duration) -> Fate {
    if rented != now {
        Fate::Stays
    } else if found_for < unwanted_for() {
        Fate::Waits
    } else {
        Fate::Goes
    }
}

/// Under what a machine was rented, by what it is deleted by: see [`drivers::owner::orphan_id`].
fn key(id: &str) -> Option<(VmId, Fence)> {
    let (vm, since) = id.split_once('.')?;
    Some((vm.parse().ok()?, Fence::from_u64(since.parse().ok()?)))
}

/// Whether the VM of an instance is being deleted. Of what is rented for it only the release tells anything new.
pub(super) fn goes(state: &State, instance: &Instance) -> bool {
    state.vms.get(&instance.vm).is_some_and(|vm| vm.deleting)
}

impl HostState {
    /// How long after this sweep the next one comes. Providers count what they are asked.
    pub(super) fn sweep_interval(&self, state: &State) -> Duration {
        let changes = |instance: &Arc<Instance>| {
            state.vms.get(&instance.vm).is_some_and(|vm| vm.operation.is_some())
        };
        let is_calm = self.tools.provider.is_some()
            && self.working.is_empty()
            && !state.instances_on(self.tools.host.id).any(changes);
        if is_calm { CALM_INTERVAL } else { SWEEP_INTERVAL }
    }

    /// A provider did not list its machines. If that goes on, another node gets the zone: it may reach the provider.
    pub(super) fn note_silence(&self, error: &DriverError) {
        let Some(provider) = &self.tools.provider else { return };
        // Who is throttled was heard; another node would be as well.
        if error.kind != ErrorKind::Throttled {
            self.tools.host.note_refusal(Some(error.to_string()));
        }
        self.tools.refusals.note(provider, error);
    }

    /// Asks for each machine that should have been listed. Of one that the provider does not call absent then nothing is
    /// known.
    pub(super) async fn look_for_missing(
        &self,
        state: &State,
        observed: &mut BTreeMap<VmId, Observation>,
        unseen: &mut BTreeMap<VmId, DriverError>,
    ) {
        /// Questions at one time.
        const PARALLEL: usize = 8;
        /// How long an answer may take.
        const PATIENCE: Duration = Duration::from_secs(10);
        let here = state.instances_on(self.tools.host.id);
        let missing = here.filter(|instance| {
            let is_listed =
                observed.contains_key(&instance.vm) || unseen.contains_key(&instance.vm);
            !is_listed && !goes(state, instance) && difference(instance, None).is_some()
        });
        let missing: Vec<VmId> = missing.map(|instance| instance.vm).collect();
        let later = || DriverError::new(ErrorKind::Throttled, "it is asked for later");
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
                    tracing::debug!(%vm, %error, "a rented machine was not listed, and may be there");
                    unseen.insert(vm, error);
                }
            }
        }
    }

    /// Deletes machines of ours that no VM wants, once that is certain.
    pub(super) async fn settle_unwanted(&mut self, state: &State) {
        let host = self.tools.host.clone();
        let found = match within(host.driver.orphans(&state.vms_around(host.id))).await {
            Ok(found) => found,
            Err(error) => {
                tracing::debug!(host = %host.name, %error, "machines that no VM wants were not listed");
                return;
            }
        };
        if found.is_empty() {
            self.unwanted.clear();
            self.staying = 0;
            return;
        }
        // What was there when it was listed was placed before: the newest state knows of it.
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

    /// Has the guest of a machine from before a restore end, if its VM goes on elsewhere: it would run twice. Once it has
    /// ended, people can start it again and save what is in it.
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
    fn only_what_is_ours_alone_and_long_unwanted_is_deleted() {
        let (short, long) = (UNWANTED_FOR - Duration::from_secs(1), UNWANTED_FOR);
        for (rented, now, found_for, expected) in [
            (2, 2, Duration::ZERO, Fate::Waits),
            (2, 2, short, Fate::Waits),
            (2, 2, long, Fate::Goes),
            (1, 2, long, Fate::Stays),
            // A restored cluster may meet machines of the one that went on.
            (3, 2, long, Fate::Stays),
        ] {
            let found = fate(rented, now, found_for);
            assert_eq!(found, expected, "of epoch {rented} in {now}, found for {found_for:?}");
        }
    }

    #[test]
    fn the_key_is_read_from_what_a_machine_is_deleted_by() {
        let (vm, since) = (VmId::from_untyped_uuid(uuid::Uuid::from_u128(7)), Fence::new(2, 3));
        assert_eq!(key(&orphan_id(vm, since)), Some((vm, since)));
        for other in ["i-0abc", "", &vm.to_string(), &format!("{vm}.x")] {
            assert_eq!(key(other), None, "{other}");
        }
    }
}
