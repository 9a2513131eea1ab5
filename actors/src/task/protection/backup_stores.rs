//! Starts a worker for each backup store that has work. The workers are cancelled when the leader's term ends.

use std::time::Duration;

use domain::name::Name;
use tokio::time::Instant;

use crate::{
    backup::{JobContext, StoreWorker, has_work},
    context::NodeContext,
    periodic::{PeriodicTask, RunsOn},
    task_set::TaskSet,
};

#[derive(Default)]
pub(crate) struct BackupStores {
    /// The time of the first run in this term.
    leading_since: Option<Instant>,
    workers: TaskSet<Name, ()>,
}

impl PeriodicTask for BackupStores {
    const NAME: &str = "backup_stores";
    const EVERY: Duration = Duration::from_secs(1);
    const ON: RunsOn = RunsOn::Leader;
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let leading_since = *self.leading_since.get_or_insert_with(Instant::now);
        self.workers.finished().await;
        let view = context.store.view();
        for store in view.state.backup_stores.values().filter(|row| has_work(&view.state, row)) {
            let worker =
                StoreWorker::new(JobContext::of(context), store.name.clone(), leading_since);
            self.workers.spawn(store.name.clone(), worker.run());
        }
    }
}
