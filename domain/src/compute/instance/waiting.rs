//! Waits of an action for an image, for disks or for a lock.
//!
//! A wait is not a failure: it uses up no retry, and rolls nothing back. Each report of progress restarts the deadline
//! of the VM's operation, so only work that has stalled misses it.

use std::{fmt, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Action, Instance};
use crate::{Draft, State, id::VmId, limit, reconcile::Effect};

/// The least time between two reports of progress, milliseconds. Each costs a log entry.
const REPORT_INTERVAL_MS: u64 = 3_000;
/// Work counts as advancing for this long after its last progress, milliseconds.
const ADVANCING_MS: u64 = 30_000;

/// The work or event that an action waits for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Awaited {
    /// A clause for the VM's users, such as "its disks are being written".
    pub reason: String,
    /// The data processed so far. Any change to a value above 0 is progress, since work can start over.
    pub done_bytes: u64,
    /// The data to process in all. 0: unknown.
    pub total_bytes: u64,
}

impl Awaited {
    /// Whether the work has made progress since an earlier reading.
    #[must_use]
    pub fn has_advanced(&self, earlier: Option<&Awaited>) -> bool {
        self.done_bytes > 0 && earlier.is_none_or(|earlier| earlier.done_bytes != self.done_bytes)
    }
}

impl fmt::Display for Awaited {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reason = &self.reason;
        match (self.done_bytes >> 20, self.total_bytes.div_ceil(1 << 20)) {
            (0, 0) => f.write_str(reason),
            (done, 0) => write!(f, "{reason}, {done} MiB so far"),
            (done, total) => write!(f, "{reason}, {done} of {total} MiB"),
        }
    }
}

/// The wait of an instance. It ends with the next observation, or when the host has nothing left to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Waiting {
    /// The host's last report.
    pub awaited: Awaited,
    /// The last progress: lease time, milliseconds. 0: there was none.
    pub advanced_ms: u64,
    /// Whether only waits have been reported since the instance was placed.
    pub since_placement: bool,
}

impl Instance {
    /// The last progress of the work that it waits for: lease time, milliseconds.
    pub(crate) fn advanced_ms(&self) -> Option<u64> {
        Some(self.wait.as_ref()?.advanced_ms).filter(|advanced_ms| *advanced_ms > 0)
    }

    /// Whether the row is as it was when it got its fence, apart from a wait.
    pub(super) fn is_as_placed(&self) -> bool {
        self.revision == self.fence || self.wait.as_ref().is_some_and(|wait| wait.since_placement)
    }
}

impl State {
    /// Returns the work or event that one of the VM's instances waits for on a reachable host.
    #[must_use]
    pub fn awaited(&self, vm: VmId) -> Option<&Awaited> {
        let instances = self.instance_of(vm).into_iter().chain(self.secondary_of(vm));
        let mut waiting = instances.filter(|instance| instance.wait.is_some());
        let instance = waiting.find(|instance| self.is_reachable(instance))?;
        Some(&instance.wait.as_ref()?.awaited)
    }

    /// Whether the VM's active instance waits for work that has made progress recently.
    #[must_use]
    pub fn is_advancing(&self, vm: VmId) -> bool {
        let advanced_ms = self.instance_of(vm).and_then(|instance| instance.advanced_ms());
        advanced_ms.is_some_and(|advanced_ms| self.now_ms <= advanced_ms + ADVANCING_MS)
    }

    /// Whether a host should report this wait now.
    #[must_use]
    pub fn is_wait_report_due(&self, instance: &Instance, awaited: &Awaited) -> bool {
        let Some(wait) = &instance.wait else { return true };
        let is_due = self.now_ms >= wait.advanced_ms + REPORT_INTERVAL_MS;

        wait.awaited.reason != limit::truncate(&awaited.reason)
            || (is_due && awaited.has_advanced(Some(&wait.awaited)))
    }
}

pub(super) fn record(draft: &mut Draft, old: &Instance, awaited: &Awaited) {
    let has_advanced = awaited.has_advanced(old.wait.as_ref().map(|wait| &wait.awaited));
    let wait = Waiting {
        awaited: Awaited { reason: limit::truncate(&awaited.reason), ..*awaited },
        advanced_ms: if has_advanced {
            draft.state().now_ms
        } else {
            old.advanced_ms().unwrap_or(0)
        },
        since_placement: old.is_as_placed(),
    };

    if old.wait.as_deref() != Some(&wait) {
        draft.put(Instance { wait: Some(Arc::new(wait)), ..old.clone() });
    }
    if has_advanced {
        draft.add_effect(Effect::WaitAdvanced(old.vm));
    }
}

/// Ends the instance's wait, if it has one. Returns the row as it is afterwards.
pub(super) fn end(draft: &mut Draft, old: Arc<Instance>) -> Arc<Instance> {
    if old.wait.is_none() {
        return old;
    }

    draft.put(Instance { wait: None, ..Instance::clone(&old) });
    draft.state().instances.get(&old.id).cloned().unwrap_or(old)
}

/// Ends a wait whose action is no longer needed, as after a cancel. No report would follow.
pub(crate) fn end_obsolete_wait(draft: &mut Draft, vm: VmId) {
    let state = draft.state();
    let Some(instance) = state.instance_of(vm).filter(|row| row.wait.is_some()) else { return };

    if state.is_reachable(instance)
        && matches!(state.next_action(instance), Action::Idle | Action::Wait(_))
    {
        let instance = instance.clone();
        end(draft, instance);
    }
}
