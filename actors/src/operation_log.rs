//! Emits log lines, metrics and spans for the steps and results of operations. It runs on every node, but only the
//! leader that committed a change emits it, so each appears once. If that leader dies first, the change is not logged.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{
    Revision, State,
    event::Change,
    id::{HostId, OperationId, VmId},
    name::Name,
    operation::{Class, Kind, Operation, Status, Subject},
    table::Row,
};
use ractor::ActorProcessingErr;
use raft_store::{Store, View};
use telemetry::trace::Span;

use crate::{metrics, stepper::Stepper};

/// Least time between two passes, so that changes are batched.
const MIN_INTERVAL: Duration = Duration::from_millis(50);

pub(crate) struct OperationLog {
    store: Store,
    /// The view up to which events have been processed.
    last_view: Arc<View>,
    /// The logged state of each unfinished operation. `None` while another node is logging.
    logged: Option<BTreeMap<OperationId, LoggedState>>,
}

/// The last logged state of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
struct LoggedState {
    status: Status,
    steps: usize,
    /// The driver kind of the VM's original host.
    source: Option<Name>,
}

impl Stepper for OperationLog {
    const NAME: &str = "chronicle";

    async fn step(&mut self) -> Result<Duration, ActorProcessingErr> {
        let mut views = self.store.views();
        let view = views.borrow_and_update().clone();
        let seen = view.change_marker();
        self.log_events_up_to(view);
        let _ = views.wait_for(|view| view.change_marker() != seen).await;
        Ok(MIN_INTERVAL)
    }
}

fn unfinished(state: &State) -> BTreeMap<OperationId, LoggedState> {
    let logged = |operation: &Arc<Operation>| {
        let source = operation.vm().and_then(|vm| provider(state, vm));
        (
            operation.id,
            LoggedState { status: operation.status, steps: operation.steps.len(), source },
        )
    };
    let stuck = state.operations.values().filter(|operation| operation.status == Status::Stuck);
    state.unfinished_operations().chain(stuck).map(logged).collect()
}

/// Returns the driver kind of a VM's current host.
fn provider(state: &State, vm: VmId) -> Option<Name> {
    host_driver(state, state.instance_of(vm)?.host)
}

fn host_driver(state: &State, host: HostId) -> Option<Name> {
    Some(state.hosts.get(&host)?.driver.clone())
}

impl OperationLog {
    pub(crate) fn new(store: Store) -> OperationLog {
        OperationLog { last_view: store.view(), store, logged: None }
    }

    fn log_events_up_to(&mut self, view: Arc<View>) {
        let (from, upto): (Revision, Revision) = (self.last_view.revision(), view.revision());
        if from == upto {
            return;
        }
        // Use the last entry's leader, not the current one: a former leader must still log its own entries.
        let me = self.store.node();
        if view.last_applied.is_none_or(|at| at.node != me) {
            self.logged = None;
            self.last_view = view;
            return;
        }
        let mut logged = self.logged.take().unwrap_or_else(|| unfinished(&self.last_view.state));
        match view.state.events.after(from) {
            Ok(events) if from.epoch() == upto.epoch() => {
                // Hosts of the instances created since the last pass.
                let mut instances = BTreeMap::new();
                for change in events.flat_map(|event| &event.changes) {
                    if let Change::Instance(Row::Put(instance)) = change {
                        instances.entry(instance.vm).or_insert(instance.host);
                    }
                    if let Change::Operation(Row::Delete(operation)) = change {
                        logged.remove(operation);
                    }
                    if let Change::Operation(Row::Put(operation)) = change {
                        let before = logged.get(&operation.id).cloned();
                        let before = before.unwrap_or_else(|| LoggedState {
                            status: Status::Queued,
                            steps: 0,
                            source: operation.vm().and_then(|vm| {
                                let known = provider(&self.last_view.state, vm);
                                known.or_else(|| host_driver(&view.state, *instances.get(&vm)?))
                            }),
                        });
                        let now = log_change(&view.state, operation, before);
                        match operation.status {
                            Status::Done | Status::RolledBack => drop(logged.remove(&operation.id)),
                            // An admin can resume a stuck operation.
                            Status::Queued
                            | Status::Running
                            | Status::RollingBack
                            | Status::Stuck => drop(logged.insert(operation.id, now)),
                        }
                    }
                }
            }
            // Events were missed, or a new epoch has begun.
            Ok(_) | Err(_) => logged = unfinished(&view.state),
        }
        self.logged = Some(logged);
        self.last_view = view;
    }
}

/// Logs and counts an operation's changes since `logged`. Returns its new logged state.
fn log_change(state: &State, operation: &Operation, logged: LoggedState) -> LoggedState {
    let (status, steps) = (operation.status, operation.steps.len());
    let now = LoggedState { status, steps, source: logged.source.clone() };
    if now != logged {
        record_metrics(state, operation, &logged);
        log_line(state, operation, &logged);
        // A stuck operation was traced when it got stuck, so skip it when it is abandoned.
        if operation.status.is_final() && logged.status != Status::Stuck {
            emit_spans(state, operation, &logged);
        }
    }
    now
}

fn seconds_between(from_ms: u64, to_ms: u64) -> f64 {
    Duration::from_millis(to_ms.saturating_sub(from_ms)).as_secs_f64()
}

fn record_metrics(state: &State, operation: &Operation, logged: &LoggedState) {
    let kind = operation.kind.definition().name;
    if logged.status == Status::Queued
        && operation.status == Status::Running
        && let Some((_, begun_ms)) = operation.steps.last()
    {
        let waited = seconds_between(operation.created_wall_ms, *begun_ms);
        metrics::QUEUE_WAIT.of([operation.class.as_str()]).record(waited);
    }
    let ends = operation.status.is_final();
    let after = operation.steps.iter().skip(1).map(|(_, begun_ms)| *begun_ms);
    let after = after.chain(ends.then_some(operation.ended_wall_ms));
    // Earlier steps were counted when their successors began.
    let steps = operation.steps.iter().zip(after).skip(logged.steps.saturating_sub(1));
    for ((step, begun_ms), ended_ms) in steps {
        metrics::STEP_DURATION
            .of([kind, step.as_str()])
            .record(seconds_between(*begun_ms, ended_ms));
    }
    if !ends {
        return;
    }
    let (class, status) = (operation.class.as_str(), operation.status.as_str());
    metrics::OPERATIONS.of([class, kind, status]).increment(1);
    if let Subject::Vm { id, project, .. } = &operation.subject
        && *project == domain::canary::canary_name()
        && operation.status == Status::Done
        // A created canary has a host by now. A deleted one has none, so use its original host.
        && let Some(provider) = provider(state, *id).or_else(|| logged.source.clone())
    {
        let took = seconds_between(operation.created_wall_ms, operation.ended_wall_ms);
        metrics::CANARY_DURATION.of([provider.to_string(), kind.to_owned()]).record(took);
    }
    if operation.kind == Kind::Migrate
        && operation.status == Status::Done
        && let (Some(source), Some(vm)) = (&logged.source, operation.vm())
        && let Some(target) = provider(state, vm)
    {
        let took = seconds_between(operation.created_wall_ms, operation.ended_wall_ms);
        metrics::MIGRATION_DURATION.of([source.to_string(), target.to_string()]).record(took);
    }
}

/// Returns the driver kinds of the VM's source host, if it is leaving or has left, and of its current host.
fn source_and_target(
    state: &State,
    operation: &Operation,
    logged: &LoggedState,
) -> (Option<Name>, Option<Name>) {
    let target = operation.vm().and_then(|vm| provider(state, vm));
    let has_source = target.is_none() || matches!(operation.kind, Kind::Migrate | Kind::Failover);
    (logged.source.clone().filter(|_| has_source), target)
}

/// Emits the spans of a finished operation and of its steps.
fn emit_spans(state: &State, operation: &Operation, logged: &LoggedState) {
    let kind = operation.kind.definition().name;
    let parent = operation.trace.map_or(0, |parent| parent.span);
    let context = operation.span_context();
    let Some(span) = Span::at(context, parent, format!("operation {kind}")) else { return };
    let mut span = span.between(operation.created_wall_ms, operation.ended_wall_ms);
    span.set_attribute("novacron.operation_id", operation.id.to_string());
    span.set_attribute("novacron.status", operation.status.as_str());
    let mut set = |name, value: Option<String>| {
        value.into_iter().for_each(|value| span.set_attribute(name, value))
    };
    set("novacron.vm_id", operation.vm().map(|vm| vm.to_string()));
    let (source, target) = source_and_target(state, operation, logged);
    set("novacron.source_provider", source.map(|name| name.to_string()));
    set("novacron.dest_provider", target.map(|name| name.to_string()));
    match operation.status {
        Status::Stuck | Status::RolledBack => span.fail(operation.message.clone()),
        Status::Queued | Status::Running | Status::RollingBack | Status::Done => {}
    }
    let ends = operation.steps.iter().skip(1).map(|(_, begun_ms)| *begun_ms);
    let ends = ends.chain([operation.ended_wall_ms]);
    for (number, ((step, begun_ms), ended_ms)) in operation.steps.iter().zip(ends).enumerate() {
        let step =
            Span::at(context.step_context(number), context.span, format!("step {}", step.as_str()));
        drop(step.map(|step| step.between(*begun_ms, ended_ms)));
    }
}

fn log_line(state: &State, operation: &Operation, logged: &LoggedState) {
    let step = operation.steps.last();
    let now_ms = match (operation.status.is_final(), step) {
        (true, _) => operation.ended_wall_ms,
        (false, Some((_, begun_ms))) => *begun_ms,
        (false, None) => operation.created_wall_ms,
    };
    let (source, target) = source_and_target(state, operation, logged);
    let message = Some(operation.message.as_str()).filter(|message| !message.is_empty());
    let failed = matches!(operation.status, Status::Stuck | Status::RolledBack);
    macro_rules! line {
        ($level:ident) => {
            tracing::$level!(
                service = operation.class.as_str(),
                operation = operation.kind.definition().name,
                operation_id = %operation.id,
                vm_id = operation.vm().map(tracing::field::display),
                source_provider = source.as_ref().map(Name::as_str),
                dest_provider = target.as_ref().map(Name::as_str),
                phase = step.map(|(step, _)| step.as_str()),
                status = operation.status.as_str(),
                duration_ms = now_ms.saturating_sub(operation.created_wall_ms),
                trace_id = %operation.span_context().id,
                error = message.filter(|_| failed),
                detail = message.filter(|_| !failed),
                "operation"
            )
        };
    }
    match operation.status {
        Status::Stuck => line!(warn),
        Status::Done | Status::RolledBack => line!(info),
        // Only migrations log their progress at the info level.
        Status::Queued | Status::Running | Status::RollingBack
            if operation.class == Class::Migrations =>
        {
            line!(info);
        }
        Status::Queued | Status::Running | Status::RollingBack => line!(debug),
    }
}
