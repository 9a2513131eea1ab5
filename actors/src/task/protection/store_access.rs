//! On a far node: finds out which backup stores it can open, since a VM goes to its hosts only with its store.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use domain::{backup_store::BackupStore, envelope::Command, name::Name, node::NodeCommand};

use crate::{
    backup::JobContext, context::NodeContext, jitter::with_jitter, periodic::PeriodicTask,
};

/// The time until a store is tried again, after a success and after a failure.
const CONFIRM_AFTER: Duration = Duration::from_secs(600);
const RETRY_AFTER: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(crate) struct StoreAccess {
    attempts: BTreeMap<Name, Attempt>,
}

/// The last attempt to open a store.
struct Attempt {
    url: String,
    repository: String,
    has_succeeded: bool,
    repeat_at: Instant,
}

impl Attempt {
    fn is_current(&self, store: &BackupStore) -> bool {
        self.url == store.url
            && self.repository == store.repository
            && Instant::now() < self.repeat_at
    }
}

impl PeriodicTask for StoreAccess {
    const NAME: &str = "store_access";
    const EVERY: Duration = Duration::from_secs(2);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let view = context.store.view();
        let state = &view.state;
        let Some(node) = state.nodes.get(&context.store.node()).filter(|it| it.far.is_some())
        else {
            return self.attempts.clear();
        };

        // One store a run, the new ones first, so that an unreachable one delays no report about the others.
        self.attempts.retain(|name, _| state.backup_stores.contains_key(name));
        let last = |store: &BackupStore| self.attempts.get(&store.name);
        let due = state
            .backup_stores
            .values()
            .filter(|it| !last(it).is_some_and(|last| last.is_current(it)));
        if let Some(store) = due.min_by_key(|it| last(it).map(|last| last.repeat_at)) {
            let opened = JobContext::of(context).open(state, &store.name).await;
            self.record(store, opened);
        }

        // After a restart, a store keeps its last result until it has been tried.
        let is_reached = |name: &&Name| match self.attempts.get(*name) {
            Some(attempt) => attempt.has_succeeded,
            None => node.reached_stores.contains(*name),
        };
        let reached: BTreeSet<_> = state.backup_stores.keys().filter(is_reached).cloned().collect();
        if reached != node.reached_stores {
            let report = Command::Node(NodeCommand::ReachedStores(reached));
            if let Err(error) = context.store.propose_as_node(report).await {
                tracing::debug!(%error, "cannot report the stores that this node can open");
            }
        }
    }
}

impl StoreAccess {
    fn record(&mut self, store: &BackupStore, opened: Result<(), String>) {
        let has_failed_before = self.attempts.get(&store.name).is_some_and(|it| !it.has_succeeded);
        if let Some(why) = opened.as_ref().err().filter(|_| !has_failed_before) {
            tracing::warn!(store = %store.name, why, "this far node cannot open a store, so the VMs that need it stay at the site");
        }

        let delay = if opened.is_ok() { CONFIRM_AFTER } else { RETRY_AFTER };
        let attempt = Attempt {
            url: store.url.clone(),
            repository: store.repository.clone(),
            has_succeeded: opened.is_ok(),
            repeat_at: Instant::now() + with_jitter(delay),
        };
        self.attempts.insert(store.name.clone(), attempt);
    }
}
