//! Actions that wait for an image, for disks or for a lock. They report the wait, which is not a failure.

use std::sync::Arc;

use domain::{
    image::Image,
    instance::{Action, Awaited, ObservedState, Report},
};
use drivers::{DriverError, ErrorKind};
use tokio::sync::watch;

use super::{
    instance::{InstanceTask, ReportDetails, with_timeout},
    while_advancing,
};
use crate::files::Fetch;

/// Exit reason: the action waits for a download.
pub(super) const AWAITS_IMAGE: &str = "the image has not arrived";

/// Counts a host's actions that wait for disks. They leave room for others, which could otherwise wait for hours.
#[derive(Clone, Default)]
pub(super) struct LongCalls(Arc<watch::Sender<()>>);

impl LongCalls {
    pub(super) fn count(&self) -> usize {
        self.0.receiver_count()
    }

    /// Counts an action until the result is dropped.
    fn enter(&self) -> watch::Receiver<()> {
        self.0.subscribe()
    }
}

impl InstanceTask {
    /// Fetches the image's files. That may leave this task stale, so the action is not run afterwards; the instance is
    /// rechecked instead.
    pub(super) async fn fetch_image(&self, image: &Image) -> Result<(), String> {
        match self.context.images.fetch_missing(&self.context.store, image, Some(self.row.vm)).await
        {
            Ok(Fetch::Complete) => Ok(()),
            Ok(Fetch::Waiting(awaited)) => self.wait_for_image(awaited).await,
            Err(error) => self.observe_and_report(Some(error)).await,
        }
    }

    /// Fetches the image of a pending rebuild. The report that follows lets the rebuild continue.
    pub(super) async fn fetch_rebuild_image(&self) -> Result<(), String> {
        let store = &self.context.store;
        let pending = || Some(store.view().state.vms.get(&self.row.vm)?.waiting_rebuild()?.image);
        let image = pending().and_then(|image| store.view().state.images.get(&image).cloned());
        let fetched = match image {
            Some(image) => {
                self.context.images.fetch_missing(store, &image, Some(self.row.vm)).await
            }
            None => Ok(Fetch::Complete),
        };
        if pending().is_none() {
            return Ok(());
        }

        match fetched {
            Ok(Fetch::Complete) => self.observe_and_report(None).await,
            Ok(Fetch::Waiting(awaited)) => self.wait_for_image(awaited).await,
            // No error may mark the instance as failed.
            Err(error) => {
                self.observe_and_report(Some(DriverError { kind: ErrorKind::Transient, ..error }))
                    .await
            }
        }
    }

    /// Ends the task, so that the host's sweeps see the guest during the download.
    async fn wait_for_image(&self, awaited: Awaited) -> Result<(), String> {
        self.report_wait(awaited).await;
        Err(AWAITS_IMAGE.to_owned())
    }

    async fn observe_and_report(&self, failure: Option<DriverError>) -> Result<(), String> {
        let seen = with_timeout(self.driver().observe(self.row.vm)).await;
        let seen = seen.map_err(|error| format!("cannot observe the instance: {error}"))?;

        let details = ReportDetails { force: failure.is_none(), ..ReportDetails::default() };
        self.report(&seen, failure, details).await
    }

    /// Calls the driver, and reports the progress of a long call. `None` if such a call is no longer needed. The driver
    /// may still finish it, as after a timeout.
    pub(super) async fn call_with_progress(&self) -> Option<Result<ReportDetails, DriverError>> {
        let (sender, mut readings) = watch::channel(Awaited::default());
        let show = |awaited: &Awaited| drop(sender.send_replace(awaited.clone()));
        let report_while_needed = async {
            let mut counted = None;
            while readings.changed().await.is_ok() && self.is_needed() {
                counted.get_or_insert_with(|| self.context.long_calls.enter());
                let awaited = readings.borrow_and_update().clone();
                self.report_wait(awaited).await;
            }
        };

        tokio::select! {
            biased;
            result = while_advancing(self.driver(), self.row.vm, self.call_driver(), show) => Some(result),
            () = report_while_needed => None,
        }
    }

    fn is_needed(&self) -> bool {
        let state = &self.context.store.view().state;
        let row = state.instances.get(&self.row.id).filter(|row| row.fence == self.row.fence);
        let next = row.map(|row| state.next_action(row));

        // The host's own timer turns a shutdown into a kill.
        next == self.action
            || matches!((self.action, next), (Some(Action::Kill), Some(Action::Shutdown { .. })))
    }

    /// Whether an error only means that a new guest must wait for a lock.
    pub(super) fn awaits_lock(&self, error: &DriverError) -> bool {
        error.kind == ErrorKind::Locked
            && matches!(self.action, Some(Action::Prepare | Action::Start | Action::Receive))
    }

    /// Whether the state shows a wait, which the next report ends.
    pub(super) fn shows_wait(&self) -> bool {
        let view = self.context.store.view();
        view.state.instances.get(&self.row.id).is_some_and(|row| row.wait.is_some())
    }

    /// Reports a wait if it is new or has advanced. The next poll repeats a report that is lost.
    pub(super) async fn report_wait(&self, awaited: Awaited) {
        let view = self.context.store.view();
        let Some(row) = view.state.instances.get(&self.row.id) else { return };
        if !view.state.is_wait_report_due(row, &awaited) {
            return;
        }

        let report = Report {
            awaited: Some(Arc::new(awaited)),
            unobserved: true,
            ..Report::new(self.row.id, self.row.fence, ObservedState::Absent)
        };
        if let Err(error) = self.send_report(report).await {
            tracing::debug!(%error, "cannot report a wait");
        }
    }
}
