//! Migration actions: sending a guest, observing its arrival and validating it.

use std::time::Duration;

use domain::{
    State,
    instance::{Action, EndReason, Liveness, ObservedState},
};
use drivers::{DriverError, ErrorKind, Migration};
use tokio::time::{Instant, MissedTickBehavior, interval, timeout};

use super::instance::{InstanceTask, ReportDetails, with_timeout};

/// Interval between progress reports.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(3);
/// Polling interval for a guest that is arriving or being validated.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Total timeout for a response from the guest agent.
const AGENT_TIMEOUT: Duration = Duration::from_secs(10);
/// Time in which a migrated guest must show a sign of life.
const LIVENESS_TIMEOUT: Duration = Duration::from_secs(30);

impl InstanceTask {
    /// Sends the guest and reports progress. Has no timeout, since the operation has a deadline. Returns as soon as the
    /// next action is no longer `Send`, leaving the transfer to that action.
    pub(super) async fn send(&self) -> Result<(), String> {
        let Some(outgoing) = &self.outgoing else { return Ok(()) };
        let migration = match self.driver().migration() {
            Ok(migration) => migration,
            Err(error) => return self.report_transfer(Err(error), false).await,
        };
        let mut views = self.context.store.views();
        let is_still_wanted = |state: &State| {
            let row = state.instances.get(&self.row.id);
            row.is_some_and(|row| {
                row.fence == self.row.fence && state.next_action(row) == Action::Send
            })
        };
        let agent = !outgoing.offline && self.agent_responds(migration).await == Some(true);
        if !is_still_wanted(&self.context.store.view().state) {
            return Ok(());
        }
        let mut sending = migration.send(outgoing);
        let mut ticker = interval(PROGRESS_INTERVAL);
        ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
        ticker.tick().await;
        loop {
            tokio::select! {
                sent = &mut sending => return self.report_transfer(sent, agent).await,
                _ = views.changed() => {
                    let state = views.borrow_and_update().state.clone();
                    if !is_still_wanted(&state) {
                        return Ok(());
                    }
                }
                _ = ticker.tick() => self.report_progress(migration).await,
            }
        }
    }

    /// Reports the result of the transfer. After an ambiguous result it is requested again, and the driver then waits
    /// for the transfer in progress.
    async fn report_transfer(
        &self,
        sent: Result<(), DriverError>,
        agent: bool,
    ) -> Result<(), String> {
        let failure = sent.err();
        if let Some(error) = &failure
            && matches!(error.kind, ErrorKind::Ambiguous | ErrorKind::Fenced)
        {
            return Err(error.to_string());
        }
        let seen = with_timeout(self.driver().observe(self.row.vm)).await;
        let seen = seen.map_err(|error| format!("cannot observe the instance: {error}"))?;
        let was_powered_off = self.row.phase.is_powered_off();
        let has_left = match seen.observed {
            ObservedState::Stopped(EndReason::Migrated) | ObservedState::Absent => true,
            ObservedState::Stopped(_) => !was_powered_off,
            ObservedState::Ready
            | ObservedState::Running
            | ObservedState::Paused
            | ObservedState::Incoming
            | ObservedState::Arrived => false,
        };
        let details =
            ReportDetails { agent_responded: agent && has_left, ..ReportDetails::default() };
        self.report(&seen, failure.filter(|_| !has_left), details).await
    }

    async fn report_progress(&self, migration: &dyn Migration) {
        let vm = self.row.vm;
        let Ok(Some(progress)) = with_timeout(migration.progress(vm)).await else { return };
        let Ok(seen) = with_timeout(self.driver().observe(vm)).await else { return };
        if self.row.phase.next(seen.observed) == self.row.phase {
            let details = ReportDetails { progress: Some(progress), ..ReportDetails::default() };
            if let Err(reason) = self.report(&seen, None, details).await {
                tracing::debug!(%vm, why = reason, "cannot report the progress of a migration");
            }
        }
    }

    /// Observes whether the guest has arrived, after its source has ended. Reports any state except `Incoming`.
    pub(super) async fn observe_arrival(&self) -> Result<(), String> {
        let seen = with_timeout(self.driver().observe(self.row.vm)).await;
        let seen = seen.map_err(|error| format!("cannot observe the instance: {error}"))?;
        if seen.observed == ObservedState::Incoming {
            tokio::time::sleep(POLL_INTERVAL).await;
            return Ok(());
        }
        self.report(&seen, None, ReportDetails { force: true, ..ReportDetails::default() }).await
    }

    /// Waits for a sign of life: growing CPU time, and a response from the guest agent if that responded before the
    /// migration.
    pub(super) async fn validate(&self) -> Result<(), String> {
        let (vm, begun) = (self.row.vm, Instant::now());
        let migration = self.driver().migration().map_err(|error| error.to_string())?;
        let state = self.context.store.view().state.clone();
        let agent = state.migration_of(vm).is_some_and(|(_, migration)| migration.agent_responded);
        let (mut first_cpu_ns, mut has_sampled) = (None, false);
        let is_still_wanted = || {
            let state = self.context.store.view().state.clone();
            let row = state.instances.get(&self.row.id);
            row.is_some_and(|row| state.next_action(row) == Action::Validate)
        };
        while begun.elapsed() < LIVENESS_TIMEOUT {
            if !is_still_wanted() {
                return Ok(());
            }
            let cpu_ns = with_timeout(self.driver().usage(vm)).await.ok().map(|usage| usage.cpu_ns);
            if let (Some(first_cpu_ns), Some(cpu_ns)) = (first_cpu_ns, cpu_ns)
                && cpu_ns > first_cpu_ns
                && (!agent || self.agent_responds(migration).await == Some(true))
            {
                let seen = with_timeout(self.driver().observe(vm)).await;
                let seen = seen.map_err(|error| format!("cannot observe the instance: {error}"))?;
                let details =
                    ReportDetails { liveness: Some(Liveness::Alive), ..ReportDetails::default() };
                return self.report(&seen, None, details).await;
            }
            has_sampled |= first_cpu_ns.is_some() && cpu_ns.is_some();
            first_cpu_ns = first_cpu_ns.or(cpu_ns);
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        if !has_sampled {
            return Err("cannot check the guest for a sign of life".to_owned());
        }
        let reason =
            format!("the guest has shown no sign of life for {} s", LIVENESS_TIMEOUT.as_secs());
        let seen = with_timeout(self.driver().observe(vm)).await;
        let seen = seen.map_err(|error| format!("cannot observe the instance: {error}"))?;
        let details =
            ReportDetails { liveness: Some(Liveness::TimedOut), ..ReportDetails::default() };
        self.report(&seen, Some(DriverError::new(ErrorKind::Transient, reason)), details).await
    }

    /// Whether the guest agent responds. `None` if there is no agent, or the driver call fails.
    async fn agent_responds(&self, migration: &dyn Migration) -> Option<bool> {
        let response = timeout(AGENT_TIMEOUT, migration.ping_agent(self.row.vm)).await.ok()?;
        response.ok().flatten()
    }
}
