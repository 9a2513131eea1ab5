//! Runs a job that has an operation: retries it, shows its progress, and reports its result.

use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBuilder};
use backup_job::{Failure, FailureKind};
use domain::{
    State,
    backup::BackupCommand,
    envelope::Command,
    id::{OperationId, VmId},
    instance::Awaited,
    limit,
    name::Name,
    operation::Progress,
    rejected::Rejected,
};
use drivers::DriverError;
use tokio::sync::watch;

use super::JobContext;
use crate::{
    backup_program::{permanent, transient},
    jitter::with_jitter,
    metrics,
};

/// The delays after transient failures: 3 to 6 minutes in all.
const DELAYS: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_secs(1))
    .with_max_delay(Duration::from_secs(60))
    .with_max_times(8)
    .with_jitter();
/// The least delay after [`Setback::Busy`], and after a refused report.
pub(super) const BUSY_DELAY: Duration = Duration::from_secs(2);
/// The least time between two reports of a job's progress. Each costs a log entry.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The reason why an attempt has no result.
#[derive(Debug)]
pub(super) enum Setback {
    /// The attempt failed.
    Failed(Failure),
    /// The job waits for something that has its own deadline, such as a migration. This uses up no attempt.
    Busy(String),
    /// The newest state no longer has the job.
    Obsolete,
}

impl From<Failure> for Setback {
    fn from(failure: Failure) -> Setback {
        Setback::Failed(failure)
    }
}

impl From<DriverError> for Setback {
    fn from(error: DriverError) -> Setback {
        let failure = if error.kind.is_permanent() { permanent } else { transient };
        Setback::Failed(failure(error.message))
    }
}

impl From<Rejected> for Setback {
    fn from(rejected: Rejected) -> Setback {
        Setback::Failed(permanent(rejected.message))
    }
}

/// The progress of a job, and the error of its last attempt.
#[derive(Default)]
pub(super) struct Tracker(watch::Sender<(Progress, String)>);

impl Tracker {
    pub(super) fn advance(&self, done_bytes: u64, total_bytes: u64) {
        let remaining_bytes = total_bytes.saturating_sub(done_bytes);
        let progress = Progress { total_bytes, remaining_bytes, ..Progress::default() };
        self.0.send_if_modified(|shown| {
            // Keep the last error until data has moved: opening the store reports progress too.
            let is_new = shown.0 != progress && done_bytes > 0;
            if is_new {
                *shown = (progress, String::new());
            }
            is_new
        });
    }

    pub(super) fn show_wait(&self, awaited: &Awaited) {
        self.show_error(&awaited.to_string());
    }

    fn show_error(&self, message: &str) {
        self.0.send_if_modified(|shown| std::mem::replace(&mut shown.1, message.into()) != message);
    }
}

impl JobContext {
    /// Runs attempts until one returns the job's report, and proposes that or the failure. `job` is the label in metrics.
    pub(super) async fn attend<F: Future<Output = Result<Command, Setback>>>(
        &self,
        job: &'static str,
        operation: OperationId,
        store: &Name,
        tracker: &Tracker,
        attempt: impl FnMut() -> F,
    ) {
        let progress = self.report_progress(operation, store, tracker.0.subscribe());
        let result = tokio::select! {
            result = retry(operation, tracker, attempt) => result,
            () = progress => return,
        };
        let Some(result) = result else { return };
        metrics::count_backup_job(job, result.is_ok());
        let report = result.unwrap_or_else(|Failure { message, .. }| {
            tracing::warn!(%operation, error = message, "a backup job has failed");
            Command::Backup(BackupCommand::Failed { operation, message: about(store, &message) })
        });
        if let Err(error) = self.report(report).await {
            tracing::debug!(%operation, %error, "the result of a backup job was refused");
            // The job is repeated if the state still has it.
            tokio::time::sleep(BUSY_DELAY).await;
        }
    }

    async fn report_progress(
        &self,
        operation: OperationId,
        store: &Name,
        mut updates: watch::Receiver<(Progress, String)>,
    ) {
        while updates.changed().await.is_ok() {
            let (progress, message) = updates.borrow_and_update().clone();
            let message = if message.is_empty() { message } else { about(store, &message) };
            let command = Command::Backup(BackupCommand::Progress { operation, progress, message });
            if let Err(error) = self.store.propose_as_node(command).await {
                tracing::debug!(%operation, %error, "cannot report the progress of a backup job");
                updates.mark_changed();
            }
            tokio::time::sleep(PROGRESS_INTERVAL).await;
        }
    }

    /// Classifies the error of a driver call that was made in the state `before`.
    pub(super) fn driver_setback(&self, before: &State, vm: VmId, error: DriverError) -> Setback {
        if is_moving(before, vm) || is_moving(&self.store.view().state, vm) {
            Setback::Busy(format!("waiting while the VM or its disks move: {}", error.message))
        } else {
            error.into()
        }
    }
}

/// Formats an error for an operation's message. The API hides the text after this prefix from members of a project,
/// since it may have addresses and paths.
fn about(store: &Name, error: &str) -> String {
    limit::truncate(&format!("store {store}: {error}"))
}

fn is_moving(state: &State, vm: VmId) -> bool {
    state.migration_of(vm).is_some()
        || state.vms.get(&vm).is_some_and(|vm| vm.copies.moving.is_some())
        || state.volumes_of(vm).any(|volume| volume.copies.moving.is_some())
}

/// Repeats `attempt` after transient failures. `None` if the job is obsolete.
async fn retry<T, F: Future<Output = Result<T, Setback>>>(
    operation: OperationId,
    tracker: &Tracker,
    mut attempt: impl FnMut() -> F,
) -> Option<Result<T, Failure>> {
    let mut delays = DELAYS.build();
    loop {
        let (message, delay) = match attempt().await {
            Ok(result) => return Some(Ok(result)),
            Err(Setback::Obsolete) => return None,
            Err(Setback::Busy(message)) => (message, with_jitter(BUSY_DELAY * 3 / 2)),
            Err(Setback::Failed(failure)) => {
                let delay = delays.next().filter(|_| failure.kind == FailureKind::Transient);
                let Some(delay) = delay else { return Some(Err(failure)) };
                tracing::warn!(%operation, error = failure.message, "a backup job has failed; retrying");
                (failure.message, delay)
            }
        };
        tracker.show_error(&message);
        tokio::time::sleep(delay).await;
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    /// `script` has a letter for each attempt that must be made: transient, permanent, busy, obsolete or success.
    async fn check(script: &str, expected: Option<Result<(), &str>>, shown: &str) {
        let (tracker, mut letters) = (Tracker::default(), script.chars());
        let attempt = || {
            ready(match letters.next().expect("too many attempts") {
                't' => Err(transient("t").into()),
                'p' => Err(permanent("p").into()),
                'b' => Err(Setback::Busy("b".into())),
                'o' => Err(Setback::Obsolete),
                _ => Ok(()),
            })
        };
        let result = retry(OperationId::nil(), &tracker, attempt).await;
        let result = result.map(|result| result.map_err(|failure| failure.message));
        assert_eq!(result, expected.map(|it| it.map_err(String::from)), "{script}");
        assert_eq!((letters.as_str(), tracker.0.borrow().1.as_str()), ("", shown), "{script}");
    }

    #[tokio::test(start_paused = true)]
    async fn only_transient_failures_use_up_attempts() {
        check("s", Some(Ok(())), "").await;
        check("p", Some(Err("p")), "").await;
        check("tto", None, "t").await;
        check("ttttttttt", Some(Err("t")), "t").await;
        check("ttttbbbbbbbbbbbbttttbs", Some(Ok(())), "b").await;
    }
}
