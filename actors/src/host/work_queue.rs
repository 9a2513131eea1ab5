//! The queue of instances that wait for an action.

use std::collections::{BTreeSet, VecDeque};

use domain::id::InstanceId;

/// A FIFO queue without duplicates.
#[derive(Debug, Default)]
pub(super) struct WorkQueue {
    order: VecDeque<InstanceId>,
    queued: BTreeSet<InstanceId>,
}

impl WorkQueue {
    pub(super) fn push(&mut self, instance: InstanceId) {
        if self.queued.insert(instance) {
            self.order.push_back(instance);
        }
    }

    pub(super) fn pop(&mut self) -> Option<InstanceId> {
        let next = self.order.pop_front()?;
        self.queued.remove(&next);
        Some(next)
    }

    pub(super) fn remove(&mut self, instance: InstanceId) {
        if self.queued.remove(&instance) {
            self.order.retain(|waiting| *waiting != instance);
        }
    }
}

#[cfg(test)]
mod tests {
    use newtype_uuid::GenericUuid;

    use super::*;

    fn instance(n: u128) -> InstanceId {
        InstanceId::from_untyped_uuid(uuid::Uuid::from_u128(n))
    }

    #[test]
    fn queue_is_fifo_without_duplicates() {
        let mut queue = WorkQueue::default();
        for n in [3, 1, 3, 2] {
            queue.push(instance(n));
        }
        assert_eq!(queue.pop(), Some(instance(3)));
        // A requeued instance goes to the back.
        queue.push(instance(3));
        queue.remove(instance(1));
        let rest: Vec<_> = std::iter::from_fn(|| queue.pop()).collect();
        assert_eq!(rest, [instance(2), instance(3)]);
    }
}
