//! Runs one action on an instance, observes the result and reports it. A driver call may fail yet take effect, or
//! succeed without one, so reports always contain the observed state.

mod actor;

pub(super) use actor::InstanceActor;

use std::{sync::Arc, time::Duration};

use backon::{BackoffBuilder, ExponentialBuilder};
use domain::{
    Revision, State,
    id::VmId,
    image::Image,
    instance::{
        Action, Awaited, Instance, Liveness, MigrationEndpoint, ObservedState, Phase, Report,
    },
    limit,
    name::Name,
    operation::{Operation, Progress},
    provider::Provider,
    trace::Trace,
};
use drivers::{Driver, DriverError, ErrorKind, LaunchSpec, Observation, OutgoingMigration};
use raft_store::{Consistency, Store};
use telemetry::trace::Span;
use tokio::time::Instant;

use super::{LocalHost, launch, launch_spec, network_wait::needs_plan, rented, waiting::LongCalls};
use crate::{
    backup_program::Secrets,
    context::{AuthFailures, DiskAgents},
    files::ImageFiles,
    gate,
    problems::{Problems, Step},
    reporter::Reporter,
};

/// Exit reason: the action is done.
pub(super) const FINISHED: &str = "finished";
/// Exit reason: the guest was asked to shut down.
pub(super) const SHUTDOWN_REQUESTED: &str = "asked";
/// Exit reason: the provider is still working, so check again later.
pub(super) const PENDING: &str = "pending";
/// Exit reason: the action failed, and the failure has already been reported.
pub(super) const KNOWN_FAILURE: &str = "it failed with the same error as before";
/// Timeout of a driver call. A call that times out may still have taken effect.
pub(super) const CALL_TIMEOUT: Duration = Duration::from_millis(limit::DRIVER_CALL_MS_MAX);
/// Attempts before a transient failure is reported.
const ATTEMPTS: usize = 5;
/// No attempt begins later than this after the first. A driver forgets the fence of a removed instance after an hour.
const ATTEMPTS_TIME: Duration = Duration::from_secs(20 * 60);

/// The context that the actors of one host share.
#[derive(Clone)]
pub(super) struct HostContext {
    pub(super) store: Store,
    pub(super) host: Arc<LocalHost>,
    pub(super) reporter: Reporter,
    pub(super) images: Arc<ImageFiles>,
    /// For a zone: the provider row from which its driver was created.
    pub(super) provider: Option<Arc<Provider>>,
    pub(super) auth_failures: AuthFailures,
    pub(super) agents: Arc<DiskAgents>,
    pub(super) secrets: Arc<dyn Secrets>,
    pub(super) long_calls: LongCalls,
    pub(super) problems: Arc<Problems>,
}

impl HostContext {
    /// A background step for the host.
    pub(super) fn step(&self, activity: &str) -> Step<'_> {
        self.problems.host(&self.host, activity)
    }
}

/// The fields of a report besides the observation.
#[derive(Default, PartialEq, Eq)]
pub(super) struct ReportDetails {
    pub(super) endpoint: Option<MigrationEndpoint>,
    pub(super) progress: Option<Progress>,
    pub(super) send_aborted: bool,
    pub(super) agent_responded: bool,
    pub(super) liveness: Option<Liveness>,
    pub(super) released: bool,
    /// Forces a report even if nothing has changed.
    pub(super) force: bool,
}

/// An action on an instance, with its inputs.
pub(super) struct InstanceTask {
    pub(super) context: HostContext,
    pub(super) row: Instance,
    pub(super) launch_spec: LaunchSpec,
    /// Target and policy of an outgoing migration.
    pub(super) outgoing: Option<OutgoingMigration>,
    pub(super) action: Option<Action>,
    /// An image whose files must be fetched first.
    missing_image: Option<Arc<Image>>,
    /// The state whose network plan must be in effect first, if the action needs that.
    pub(super) plan_revision: Option<Revision>,
    /// Whether an operation is waiting, so that every failure is reported.
    pub(super) operation_waits: bool,
    /// Whether the VM is being deleted.
    pub(super) vm_is_deleting: bool,
    /// Whether the guest may run only with a deadline from its project's site lease.
    pub(super) needs_site_lease: bool,
    /// Whether a reboot is a hard reset.
    pub(super) is_hard_reset: bool,
    /// The trace context of the current step of the VM's operation.
    trace: Option<Trace>,
    /// The span that adds fields to all log lines of the action.
    span: tracing::Span,
}

fn is_release(action: Option<Action>) -> bool {
    matches!(action, Some(Action::Release | Action::ReleaseKeepingDisks | Action::ReleaseRetaining))
}

/// Creates the logging span of an action.
fn span(
    vm: VmId,
    action: Option<Action>,
    driver: &Name,
    operation: Option<&Operation>,
) -> tracing::Span {
    let is_source = is_release(action) || action == Some(Action::Send);
    let step = operation.and_then(|operation| operation.steps.last());
    // Use the error level, so that the span is enabled at every log level.
    tracing::error_span!(
        "instance",
        vm_id = %vm,
        source_provider = is_source.then_some(driver.as_str()),
        dest_provider = (!is_source).then_some(driver.as_str()),
        phase = step.map(|(step, _)| step.as_str()),
    )
}

impl InstanceTask {
    /// Collects the inputs of an action. `None` if the VM, its host or its image no longer exists.
    pub(super) fn new(
        context: &HostContext,
        state: &State,
        instance: &Instance,
        action: Option<Action>,
    ) -> Option<InstanceTask> {
        let vm = state.vms.get(&instance.vm)?;
        let host = state.hosts.get(&instance.host)?;
        let mut launch_spec = launch_spec(state, instance)?;
        if action == Some(Action::Receive) {
            // An incoming guest has the spec with which it is running, not the VM's newest one.
            launch_spec.spec = instance.spec.clone();
            launch_spec.generation = instance.generation;
        }
        if action == Some(Action::Start) {
            // A start satisfies all earlier reboot requests.
            launch_spec.reboots = vm.reboots;
        }
        let endpoint = state.secondary_of(vm.id).and_then(|secondary| secondary.endpoint.clone());
        let policy = state.migration_of(vm.id).map(|(_, migration)| migration.options.copy);
        let outgoing = endpoint.zip(policy).map(|(endpoint, policy)| OutgoingMigration {
            vm: vm.id,
            fence: instance.fence,
            target: endpoint,
            policy,
            offline: instance.phase.is_powered_off(),
            pooled: vm.pool.is_some(),
            keys: launch_spec.disks.keys().collect(),
        });
        if matches!(action, Some(Action::Prepare | Action::Start)) {
            // A machine that was launched without its script would never get its NIC, or become a host.
            launch_spec.nic_script = crate::rented_host::launch_script(state, vm.id, &*context.secrets)
                .unwrap_or_else(|| gate::nic_script(state, instance, &*context.secrets))
                .inspect_err(|why| tracing::warn!(vm = %vm.id, why, "cannot write the script of a rented machine"))
                .ok()?;
        }
        launch::add_disk_agent(context, state, vm, &mut launch_spec);
        let missing_image = launch::add_image_paths(context, state, action, &mut launch_spec);
        let needs_plan =
            action.is_some_and(|action| needs_plan(action, instance, vm, &launch_spec));
        let (context, row, operation_waits) =
            (context.clone(), instance.clone(), vm.operation.is_some());
        let operation = vm.operation.and_then(|operation| state.operations.get(&operation));
        let trace = operation.map(|operation| {
            let place = operation.span_context();
            operation.steps.len().checked_sub(1).map_or(place, |step| place.step_context(step))
        });
        let span = span(vm.id, action, &host.driver, operation.map(|it| &**it));
        Some(InstanceTask {
            context,
            row,
            launch_spec,
            outgoing,
            action,
            missing_image,
            plan_revision: needs_plan.then(|| state.revision()),
            operation_waits,
            vm_is_deleting: vm.deleting,
            needs_site_lease: state.needs_site_lease(vm),
            is_hard_reset: vm.reset,
            trace,
            span,
        })
    }

    pub(super) fn driver(&self) -> &dyn Driver {
        &*self.context.host.driver
    }

    /// Runs the action and observes the result. Retries transient failures.
    async fn run(&self) -> Result<(), String> {
        if let Some(image) = &self.missing_image {
            return self.fetch_image(image).await;
        }
        if let Some(provider) = &self.context.provider {
            return self.run_at_provider(provider).await;
        }
        self.wait_for_plan().await?;
        match self.action {
            Some(Action::Send) => return self.send().await,
            Some(Action::Observe) => return self.observe_arrival().await,
            Some(Action::Validate) => return self.validate().await,
            Some(Action::FetchImage) => return self.fetch_rebuild_image().await,
            Some(_) | None => {}
        }
        let mut delays = ExponentialBuilder::default()
            .with_min_delay(Duration::from_millis(50))
            .with_max_delay(Duration::from_secs(2))
            .with_max_times(ATTEMPTS - 1)
            .with_jitter()
            .build();
        let begun = Instant::now();
        loop {
            let (details, failure) = match self.call_with_progress().await {
                Some(Ok(details)) => (details, None),
                Some(Err(error)) => (ReportDetails::default(), Some(error)),
                None => return Ok(()),
            };
            if let Some(error) = &failure {
                if error.kind == ErrorKind::Fenced {
                    return Err(format!("a newer owner has taken over: {error}"));
                }
                tracing::debug!(instance = %self.row.id, action = ?self.action, %error, "an action failed");
            }
            let seen = with_timeout(self.driver().observe(self.row.vm)).await;
            if let (Ok(seen), None) = (&seen, &failure)
                && let Some(reason) = self.still_paused_error(seen)
            {
                // Report every time, so that the delay before the next resume grows.
                return self
                    .report(seen, Some(reason), ReportDetails { force: true, ..details })
                    .await;
            }
            let delay = delays.next().filter(|_| begun.elapsed() < ATTEMPTS_TIME);
            match (seen, failure, delay) {
                // The action has taken effect anyway.
                (Ok(seen), Some(error), _)
                    if !error.kind.is_permanent() && self.is_progress(&seen) =>
                {
                    return self.report(&seen, None, details).await;
                }
                (Ok(_), Some(error), Some(delay)) if !error.kind.is_permanent() => {
                    tokio::time::sleep(delay).await;
                }
                (Ok(_), Some(error), None) if self.awaits_lock(&error) => {
                    self.report_wait(Awaited { reason: error.message, ..Awaited::default() }).await;
                    return Err(KNOWN_FAILURE.to_owned());
                }
                (Ok(seen), failure, _) => return self.report(&seen, failure, details).await,
                (Err(_), _, Some(delay)) => tokio::time::sleep(delay).await,
                (Err(error), _, None) => {
                    return Err(format!("cannot observe the instance: {error}"));
                }
            }
        }
    }

    /// Returns the reason if a guest is still paused after it was resumed.
    fn still_paused_error(&self, seen: &Observation) -> Option<DriverError> {
        let is_still_paused =
            self.action == Some(Action::Resume) && seen.observed == ObservedState::Paused;
        is_still_paused.then(|| {
            let reason = seen.halt_message();
            let reason = reason
                .unwrap_or_else(|| "the guest is still paused after it was resumed".to_owned());
            DriverError::new(ErrorKind::Transient, reason)
        })
    }

    /// Whether the observation shows a change from the instance's row.
    pub(super) fn is_progress(&self, seen: &Observation) -> bool {
        self.row.phase.next(seen.observed) != self.row.phase
            || seen.reboots > self.row.reboots
            || seen.starts > self.row.starts
            || seen.applied_changes > self.row.changes
    }

    /// Whether a failure is reported only once and then waited out: a lock held by another process, or a provider's
    /// transient error.
    fn is_waited_out(&self, kind: ErrorKind) -> bool {
        match self.context.provider {
            Some(_) => rented::is_retryable(kind),
            None => kind == ErrorKind::Locked,
        }
    }

    pub(super) async fn report(
        &self,
        seen: &Observation,
        failure: Option<DriverError>,
        details: ReportDetails,
    ) -> Result<(), String> {
        let is_waited_out = failure.as_ref().is_some_and(|error| self.is_waited_out(error.kind));
        let is_rented = self.context.provider.is_some();
        let shortage = failure.as_ref().and_then(|error| self.shortage(error));
        let failure = failure.map(|error| rented::to_failure(&error, is_rented));
        let failed = failure.is_some();
        let is_same_failure =
            failure.as_ref().map(|failure| &failure.message) == self.row.failure.as_ref();
        // A provider words the same error differently each time.
        let is_known_failure = is_same_failure
            || (is_waited_out && self.context.provider.is_some() && self.row.failure.is_some());
        // Only a report frees the volumes of a failed instance.
        let detaches = self.action == Some(Action::Reconfigure) && self.row.phase == Phase::Failed;
        let must_report = failed && (self.operation_waits || detaches) && !is_waited_out;
        if !self.is_progress(seen)
            && is_known_failure
            && !is_release(self.action)
            && !must_report
            && !self.shows_wait()
            && details == ReportDetails::default()
        {
            // Nothing to report. The desired state remains, and the instance is rechecked.
            return if failed { Err("it keeps failing".to_owned()) } else { Ok(()) };
        }
        let report = Report {
            generation: seen.generation,
            reboots: seen.reboots,
            starts: seen.starts,
            changes: seen.applied_changes,
            frozen: seen.frozen_layer,
            endpoint: details.endpoint,
            progress: details.progress,
            send_aborted: details.send_aborted,
            agent_responded: details.agent_responded,
            liveness: details.liveness,
            released: details.released,
            failure,
            preempted: rented::operation_if_preempted(self.driver(), &self.row, seen.observed),
            shortage,
            ..Report::new(self.row.id, self.row.fence, seen.observed)
        };
        self.send_report(self.with_machine(report)).await?;
        if failed { Err("it keeps failing".to_owned()) } else { Ok(()) }
    }

    pub(super) async fn send_report(&self, report: Report) -> Result<(), String> {
        let span = self.trace.and_then(|trace| Span::child_of(trace, "report"));
        let revision =
            self.context.reporter.report(report).await.map_err(|error| error.to_string())?;
        drop(span);
        // Wait until the report is applied here, so that the next pass does not see the old row.
        let read = self.context.store.read(Consistency::AtLeast(revision)).await;
        read.map(drop).map_err(|error| error.to_string())
    }
}

/// Limits a driver call to `CALL_TIMEOUT`. A timeout is `Ambiguous`: the call may have taken effect.
pub(crate) async fn with_timeout<T>(
    call: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, DriverError> {
    tokio::time::timeout(CALL_TIMEOUT, call).await.unwrap_or_else(|_| Err(timed_out()))
}

pub(super) fn timed_out() -> DriverError {
    DriverError::new(ErrorKind::Ambiguous, format!("no answer in {CALL_TIMEOUT:?}"))
}

pub(super) const NAME: &str = "instance";
