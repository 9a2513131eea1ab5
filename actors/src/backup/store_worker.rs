//! The leader's work in one store, one thing at a time: the store's job if it has one, else removals and copies.

use std::{collections::BTreeSet, time::Duration};

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use backup_job::{HEARTBEAT_TIMEOUT, Task};
use domain::{
    State,
    backup::{BackupCommand, CopyState},
    backup_store::{BackupStore, Job, PendingJob, Report, StoreCommand},
    envelope::Command,
    id::BackupId,
    limit,
    name::Name,
};
use raft_store::{Consistency, Store};
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::{
    JobContext,
    attempts::{BUSY_DELAY, Setback, Tracker},
    store_job,
};
use crate::{backup_program::permanent, metrics};

/// A worker stops this long after the last proof that its node leads. A leader that is cut off gets no other notice.
const LEADERSHIP_TIMEOUT: Duration = Duration::from_secs(10);
/// The time after an election in which a program of the former leader may still run, with a margin for its end.
const TAKEOVER: Duration =
    LEADERSHIP_TIMEOUT.saturating_add(HEARTBEAT_TIMEOUT).saturating_add(Duration::from_secs(5));
/// The delays after removals or copies have failed. They are repeated for as long as the catalogue wants them.
const DELAYS: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_secs(2))
    .with_max_delay(Duration::from_secs(150))
    .without_max_times()
    .with_jitter();

/// A change that makes the store match the catalogue. It has no operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Update {
    /// Remove a batch of deleted backups.
    Remove,
    Copy(BackupId),
}

impl Update {
    fn pending<'a>(state: &'a State, store: &'a Name) -> impl Iterator<Item = Update> {
        let copies = state.backups_at(store, CopyState::Copying).map(|row| Update::Copy(row.id()));
        Update::Remove.is_pending(state, store).then_some(Update::Remove).into_iter().chain(copies)
    }

    fn is_pending(self, state: &State, store: &Name) -> bool {
        match self {
            Update::Remove => {
                deleted(state, store).next().is_some() && state.ensure_store_deletes(store).is_ok()
            }
            Update::Copy(id) => {
                state.backups.get(&id).and_then(|row| row.copies.get(store))
                    == Some(&CopyState::Copying)
            }
        }
    }
}

/// The deleted backups of clusters and of VMs that a store still has.
fn deleted<'a>(state: &'a State, store: &'a Name) -> impl Iterator<Item = BackupId> {
    let of_clusters = state.backup_stores.get(store).into_iter();
    let of_clusters = of_clusters.flat_map(|row| row.cluster_backups_in(CopyState::Deleting));
    of_clusters.chain(state.backups_at(store, CopyState::Deleting).map(|row| row.id()))
}

/// Whether a store needs a worker.
pub(crate) fn has_work(state: &State, store: &BackupStore) -> bool {
    !store.deleting
        && (state.runnable_job(store).is_some()
            || store.failure.is_some()
            || Update::pending(state, &store.name).next().is_some())
}

fn runnable_job(state: &State, store: &Name) -> Option<PendingJob> {
    state.runnable_job(state.backup_stores.get(store)?)
}

pub(crate) struct StoreWorker {
    context: JobContext,
    store: Name,
    /// A time at which this node led already in its present term.
    leading_since: Instant,
    /// The pending updates that have failed, with their errors, in the order of their last attempts.
    failed: Vec<(Update, String)>,
    delays: ExponentialBackoff,
    /// No update begins before this time.
    retry_at: Instant,
}

impl StoreWorker {
    pub(crate) fn new(context: JobContext, store: Name, leading_since: Instant) -> StoreWorker {
        let (failed, delays, retry_at) = (Vec::new(), DELAYS.build(), Instant::now());
        StoreWorker { context, store, leading_since, failed, delays, retry_at }
    }

    /// Works until the store has no more work, or this node may have stopped leading.
    pub(crate) async fn run(mut self) {
        let store = self.context.store.clone();
        let Some(deadline) = prove_leadership(&store, Instant::now() + LEADERSHIP_TIMEOUT).await
        else {
            return;
        };
        tokio::select! {
            biased;
            () = keep_leadership(&store, deadline) => {}
            () = self.work() => {}
        }
    }

    async fn work(&mut self) {
        while let Ok(view) = self.context.newest().await {
            let state = &view.state;
            let row = state.backup_stores.get(&self.store).filter(|row| has_work(state, row));
            let Some(row) = row else { return };
            let (job, update) = (state.runnable_job(row), self.next_update(state));
            let writes = job.is_none_or(|it| matches!(it.job, Job::Prune | Job::ClusterBackup));
            if writes && self.may_meet_former_leader(state, row) {
                sleep(BUSY_DELAY).await;
            } else if let Some(job) = job {
                self.run_job(job).await;
            } else if update.is_some() && Instant::now() < self.retry_at {
                tokio::select! {
                    () = sleep_until(self.retry_at) => {}
                    () = self.until(|state| runnable_job(state, &self.store).is_some()) => {}
                    () = self.until(|state| Update::pending(state, &self.store).next().is_none()) => {}
                }
            } else {
                if let Some(update) = update {
                    self.run_update(state, update).await;
                }
                self.report_failure(row).await;
            }
        }
    }

    /// Whether a write could overlap with one of the former leader, while either of them is a prune.
    fn may_meet_former_leader(&self, state: &State, row: &BackupStore) -> bool {
        let is_pending = row.job.is_some_and(|pending| pending.job == Job::Prune);
        let was_cut_short = row.results.get(&Job::Prune).is_some_and(|it| it.failure.is_some());
        // The programs of a cluster's only node have ended with its last run.
        (is_pending || was_cut_short)
            && state.nodes.len() > 1
            && self.leading_since.elapsed() < TAKEOVER
    }

    /// Returns the next update. Those that have failed come last, so that they block no other.
    fn next_update(&mut self, state: &State) -> Option<Update> {
        self.failed.retain(|(update, _)| update.is_pending(state, &self.store));
        let failed: BTreeSet<_> = self.failed.iter().map(|(update, _)| *update).collect();
        let untried = Update::pending(state, &self.store).find(|it| !failed.contains(it));
        untried.or_else(|| self.failed.first().map(|(update, _)| *update))
    }

    /// Waits until this node's state meets a condition.
    async fn until(&self, condition: impl Fn(&State) -> bool) {
        let _ = self.context.store.views().wait_for(|view| condition(&view.state)).await;
    }

    async fn run_job(&self, job: PendingJob) {
        let tracker = Tracker::default();
        let attempt = || store_job::attempt(&self.context, &self.store, job, &tracker);
        tokio::select! {
            () = self.context.attend(job.job.as_str(), job.operation, &self.store, &tracker, attempt) => {}
            () = self.until(|state| runnable_job(state, &self.store) != Some(job)) => {}
        }
    }

    async fn run_update(&mut self, state: &State, update: Update) {
        let result = tokio::select! {
            result = self.apply(state, update) => result,
            () = self.until(|state| !update.is_pending(state, &self.store)) => Err(Setback::Obsolete),
        };
        let result = match result {
            Ok(report) => self.context.report(Command::Backup(report)).await.map_err(Setback::from),
            Err(setback) => Err(setback),
        };
        self.failed.retain(|(failed, _)| *failed != update);
        let (job, action) = match update {
            Update::Remove => ("remove", "remove backups".to_owned()),
            Update::Copy(backup) => ("copy", format!("copy backup {backup}")),
        };
        match result {
            Ok(()) => {
                metrics::count_backup_job(job, true);
                self.delays = DELAYS.build();
            }
            Err(Setback::Failed(failure)) => {
                metrics::count_backup_job(job, false);
                let error = limit::truncate(&format!("cannot {action}: {}", failure.message));
                tracing::warn!(store = %self.store, error, "cannot update a backup store; retrying");
                self.failed.push((update, error));
                self.retry_at = Instant::now() + self.delays.next().unwrap_or(BUSY_DELAY);
            }
            Err(Setback::Busy(_) | Setback::Obsolete) => {}
        }
    }

    /// Changes the store, and returns the report.
    async fn apply(&self, state: &State, update: Update) -> Result<BackupCommand, Setback> {
        let store = self.store.clone();
        let (task, bandwidth_mib_s, report) = match update {
            Update::Remove => {
                let backups: Vec<_> = deleted(state, &self.store).take(limit::BATCH_MAX).collect();
                let task = Task::Forget(backups.iter().map(ToString::to_string).collect());
                (task, 0, BackupCommand::Absent { store, seen: state.revision(), backups })
            }
            Update::Copy(backup) => {
                let row = state.backups.get(&backup).ok_or(Setback::Obsolete)?;
                let source = row.stores(CopyState::Complete).next().ok_or_else(|| {
                    permanent("no store has it intact; repair it with restic, or delete it")
                })?;
                let from = Box::new(super::access(&*self.context.secrets, state, source)?);
                let policy =
                    row.manifest.policy.as_ref().and_then(|it| state.backup_policies.get(it));
                let bandwidth_mib_s = policy.map_or(0, |policy| policy.rules.bandwidth_mib_s);
                let task = Task::Copy { backup: backup.to_string(), from };
                (task, bandwidth_mib_s, BackupCommand::Copied { backup, store })
            }
        };
        self.context.run(state, &self.store, task, bandwidth_mib_s, &Tracker::default()).await?;
        let of_clusters =
            deleted(state, &self.store).take_while(|id| !state.backups.contains_key(id));
        let removed: BTreeSet<_> = of_clusters.filter(|_| update == Update::Remove).collect();
        if !removed.is_empty() {
            self.context.record(&self.store, Report::RemovedClusterBackups(removed)).await;
        }
        Ok(report)
    }

    async fn report_failure(&self, row: &BackupStore) {
        let failure = self.failed.last().map(|(_, error)| error.clone());
        if failure == row.failure {
            return;
        }
        let command = StoreCommand::SetFailure { store: self.store.clone(), failure };
        if let Err(error) = self.context.report(Command::BackupStore(command)).await {
            tracing::debug!(store = %self.store, %error, "cannot report the state of a backup store");
            sleep(BUSY_DELAY).await;
        }
    }
}

/// Proves before `deadline` that this node leads, and returns the next deadline.
async fn prove_leadership(store: &Store, deadline: Instant) -> Option<Instant> {
    // Any other leader is elected after this time.
    let asked_at = Instant::now();
    let view = timeout_at(deadline, store.read(Consistency::Linearizable)).await.ok()?.ok()?;
    let leads = view.last_applied?.node == store.node() && Instant::now() < deadline;
    leads.then_some(asked_at + LEADERSHIP_TIMEOUT)
}

/// Returns when this node can no longer prove that it leads.
async fn keep_leadership(store: &Store, mut deadline: Instant) {
    loop {
        sleep(Duration::from_secs(1)).await;
        match prove_leadership(store, deadline).await {
            Some(next) => deadline = next,
            None => return,
        }
    }
}
