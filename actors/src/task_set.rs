//! Concurrent tasks for several hosts or regions, so that an unresponsive one does not delay the others.

use std::{collections::BTreeMap, mem};

use tokio::task::JoinHandle;

/// Running tasks, at most one per key. They are aborted on drop.
pub(crate) struct TaskSet<K, T>(BTreeMap<K, JoinHandle<T>>);

impl<K, T> Default for TaskSet<K, T> {
    fn default() -> TaskSet<K, T> {
        TaskSet(BTreeMap::new())
    }
}

impl<K, T> Drop for TaskSet<K, T> {
    fn drop(&mut self) {
        self.0.values().for_each(JoinHandle::abort);
    }
}

impl<K: Ord, T: Send + 'static> TaskSet<K, T> {
    /// Starts a task, unless one with this key is running or has not been collected yet.
    pub(crate) fn spawn(&mut self, key: K, task: impl Future<Output = T> + Send + 'static) {
        self.0.entry(key).or_insert_with(|| tokio::spawn(task));
    }

    /// Aborts the tasks whose keys are not wanted.
    pub(crate) fn retain(&mut self, is_wanted: impl Fn(&K) -> bool) {
        self.0.extract_if(.., |key, _| !is_wanted(key)).for_each(|(_, task)| task.abort());
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &K> {
        self.0.keys()
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Collects the results of the tasks that have ended since the last call.
    pub(crate) async fn finished(&mut self) -> Vec<(K, T)> {
        let all = mem::take(&mut self.0).into_iter();
        let (finished, others): (BTreeMap<_, _>, _) = all.partition(|(_, task)| task.is_finished());
        self.0 = others;
        let mut results = Vec::new();
        for (key, task) in finished {
            match task.await {
                Ok(result) => results.push((key, result)),
                Err(error) => tracing::error!(%error, "a task failed; restarting it"),
            }
        }
        results
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    #[tokio::test]
    async fn hanging_task_does_not_delay_others() {
        let mut tasks = TaskSet::default();
        tasks.spawn("hangs", pending());
        for round in 0..3 {
            tasks.spawn("hangs", ready(round));
            tasks.spawn("answers", ready(round));
            tokio::task::yield_now().await;
            assert_eq!(tasks.finished().await, [("answers", round)]);
        }
    }
}
