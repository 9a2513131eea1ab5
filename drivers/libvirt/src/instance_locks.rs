//! Locks that serialise the calls on each instance.

use std::{collections::HashMap, sync::Arc};

use domain::id::VmId;
use parking_lot::Mutex;

/// A held instance lock. A call keeps it until it ends, even if its caller has stopped waiting.
pub(crate) type InstanceLock = tokio::sync::OwnedMutexGuard<VmId>;

/// The locks that are held or waited for.
#[derive(Default)]
pub(crate) struct InstanceLocks(Mutex<HashMap<VmId, Arc<tokio::sync::Mutex<VmId>>>>);

impl InstanceLocks {
    /// Waits for an instance's lock. Dropping the future gives up the wait.
    pub(crate) async fn take(&self, id: VmId) -> InstanceLock {
        self.mutex(id).lock_owned().await
    }

    /// Like `take`, for a blocking thread.
    pub(crate) fn take_blocking(&self, id: VmId) -> InstanceLock {
        self.mutex(id).blocking_lock_owned()
    }

    /// Takes an instance's lock if it is free.
    pub(crate) fn try_take(&self, id: VmId) -> Option<InstanceLock> {
        self.mutex(id).try_lock_owned().ok()
    }

    fn mutex(&self, id: VmId) -> Arc<tokio::sync::Mutex<VmId>> {
        let mut locks = self.0.lock();
        // Drop locks that are neither held nor waited for.
        locks.retain(|_, held| Arc::strong_count(held) > 1);
        locks.entry(id).or_insert_with(|| Arc::new(id.into())).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn held_lock_is_kept_and_unused_locks_are_dropped() {
        let (locks, one, other) =
            (InstanceLocks::default(), VmId::from_u128(1), VmId::from_u128(2));
        let held = locks.try_take(one).unwrap();
        assert!(locks.try_take(one).is_none());
        for n in 10..100 {
            locks.try_take(VmId::from_u128(n)).unwrap();
        }
        drop(locks.try_take(other).unwrap());
        assert!(locks.try_take(one).is_none(), "the lock is still held");
        drop(held);
        locks.try_take(one).unwrap();
        assert_eq!(locks.0.lock().len(), 1, "unused locks are dropped");
    }
}
