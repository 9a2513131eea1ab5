//! Turns: calls on one instance come one after the other.

use std::{collections::HashMap, sync::Arc, sync::Mutex};

use domain::id::VmId;

use crate::host::lock;

/// An instance's turn. It is held until its call has ended, also when nobody waits for that any more.
pub(crate) type Turn = tokio::sync::OwnedMutexGuard<()>;

/// Who has a turn, and who waits for one.
#[derive(Default)]
pub(crate) struct Turns(Mutex<HashMap<VmId, Arc<tokio::sync::Mutex<()>>>>);

impl Turns {
    /// Waits for the instance's turn. Whoever stops waiting takes none.
    pub(crate) async fn take(&self, id: VmId) -> Turn {
        self.of(id).lock_owned().await
    }

    /// The same for a thread that may block.
    pub(crate) fn take_blocking(&self, id: VmId) -> Turn {
        self.of(id).blocking_lock_owned()
    }

    /// The instance's turn, if nobody has it.
    pub(crate) fn try_take(&self, id: VmId) -> Option<Turn> {
        self.of(id).try_lock_owned().ok()
    }

    fn of(&self, id: VmId) -> Arc<tokio::sync::Mutex<()>> {
        let mut turns = lock(&self.0);
        // One that nobody has or waits for is as good as a new one.
        turns.retain(|_, turn| Arc::strong_count(turn) > 1);
        turns.entry(id).or_default().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_turn_is_kept_while_somebody_has_it() {
        let (turns, one, other) = (Turns::default(), VmId::from_u128(1), VmId::from_u128(2));
        let turn = turns.try_take(one).unwrap();
        assert!(turns.try_take(one).is_none());
        for n in 10..100 {
            turns.try_take(VmId::from_u128(n)).unwrap();
        }
        drop(turns.try_take(other).unwrap());
        assert!(turns.try_take(one).is_none(), "others took a turn meanwhile");
        drop(turn);
        turns.try_take(one).unwrap();
        assert_eq!(lock(&turns.0).len(), 1, "turns that are over are forgotten");
    }
}
