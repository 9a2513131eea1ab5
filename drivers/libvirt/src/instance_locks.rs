//! Locks that serialise the calls on each instance.

use std::{collections::HashMap, sync::Arc, sync::Mutex};

use domain::id::VmId;

use crate::host::lock;

/// A held instance lock. A call keeps it until it ends, even if its caller has stopped waiting.
pub(crate) type Turn = tokio::sync::OwnedMutexGuard<()>;

/// The locks that are held or waited for.
#[derive(Default)]
pub(crate) struct Turns(Mutex<HashMap<VmId, Arc<tokio::sync::Mutex<()>>>>);

impl Turns {
    /// Waits for an instance's lock. Dropping the future gives up the wait.
    pub(crate) async fn take(&self, id: VmId) -> Turn {
        self.of(id).lock_owned().await
    }

    /// Like `take`, for a blocking thread.
    pub(crate) fn take_blocking(&self, id: VmId) -> Turn {
        self.of(id).blocking_lock_owned()
    }

    /// Takes an instance's lock if it is free.
    pub(crate) fn try_take(&self, id: VmId) -> Option<Turn> {
        self.of(id).try_lock_owned().ok()
    }

    fn of(&self, id: VmId) -> Arc<tokio::sync::Mutex<()>> {
        let mut turns = lock(&self.0);
        // Drop locks that are neither held nor waited for.
        turns.retain(|_, turn| Arc::strong_count(turn) > 1);
        turns.entry(id).or_default().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn held_lock_is_kept_and_unused_locks_are_dropped() {
        let (turns, one, other) = (Turns::default(), VmId::from_u128(1), VmId::from_u128(2));
        let turn = turns.try_take(one).unwrap();
        assert!(turns.try_take(one).is_none());
        for n in 10..100 {
            turns.try_take(VmId::from_u128(n)).unwrap();
        }
        drop(turns.try_take(other).unwrap());
        assert!(turns.try_take(one).is_none(), "the lock is still held");
        drop(turn);
        turns.try_take(one).unwrap();
        assert_eq!(lock(&turns.0).len(), 1, "unused locks are dropped");
    }
}
