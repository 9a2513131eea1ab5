//! The copy of the state on which a plan's calls run. A store that has one never proposes.

use std::sync::Arc;

use domain::Revision;
use parking_lot::{Mutex, MutexGuard};

use super::CallerStore;
use crate::api::visible::CallerView;

/// The state after a plan's calls so far.
pub(super) struct StateCopy {
    pub(super) view: CallerView,
    /// The revision after the previous call.
    finished: Revision,
}

impl CallerStore {
    /// Returns a store that reads this view, and keeps the effects of dry runs in it.
    pub(in crate::api) fn with_copy(&self, mut view: CallerView) -> CallerStore {
        view.skip_automatic_snapshots();

        let copy = StateCopy { finished: Revision::from_u64(view.revision()), view };
        CallerStore { store: self.store.clone(), copy: Some(Arc::new(Mutex::new(copy))) }
    }

    pub(super) fn copy(&self) -> Option<MutexGuard<'_, StateCopy>> {
        self.copy.as_ref().map(|copy| copy.lock())
    }

    /// Keeps the state after a dry run for the plan's next call. Outside of a plan it does nothing.
    pub(in crate::api) fn keep_dry_run(&self, after: CallerView) {
        if let Some(mut copy) = self.copy() {
            copy.view = after;
        }
    }

    /// Ends the operations of the last call as far as that can be foreseen. Returns whether one is left.
    pub(in crate::api) fn finish_operations(&self) -> bool {
        let Some(mut copy) = self.copy() else { return false };
        let since = copy.finished;

        let is_unfinished = copy.view.finish_operations(since);
        copy.finished = Revision::from_u64(copy.view.revision());
        is_unfinished
    }
}
