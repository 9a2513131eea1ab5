//! Operations.

use domain::{
    State,
    name::Name,
    operation::{Class, Kind, Operation, Progress, Status, Subject},
    rejected::Rejected,
};

use super::{format_time, vm::problem};
use crate::v1;

/// An operation as the API shows it.
#[must_use]
pub fn operation(operation: &Operation) -> v1::Operation {
    let migration = operation.migration.as_deref();
    let empty = v1::Operation::default;
    let subject_fields = match &operation.subject {
        Subject::Vm { project, name, .. } => {
            v1::Operation { project: project.to_string(), vm: name.to_string(), ..empty() }
        }
        Subject::Volume { project, name, .. } => {
            v1::Operation { project: project.to_string(), volume: name.to_string(), ..empty() }
        }
        Subject::Backup { id, project, name } => {
            let (project, vm) = (project.to_string(), name.to_string());
            v1::Operation { project, vm, backup: id.to_string(), ..empty() }
        }
        Subject::Store { name } => v1::Operation { store: name.to_string(), ..empty() },
        Subject::Host { name, .. } => v1::Operation { host: name.to_string(), ..empty() },
        Subject::Vms { project } => {
            let project = project.as_ref().map(ToString::to_string);
            v1::Operation { project: project.unwrap_or_default(), ..empty() }
        }
        Subject::Cluster | Subject::Alerts { .. } => empty(),
    };
    let copy_progress = migration.and_then(|migration| migration.progress).or(operation.progress);
    let steps = &operation.steps;
    v1::Operation {
        id: operation.id.to_string(),
        kind: operation.kind.as_str().to_owned(),
        class: operation.class.as_str().to_owned(),
        parent: operation.parent.map(|parent| parent.to_string()).unwrap_or_default(),
        failures: operation.failures,
        // In the API, `ready` means that it is queued and lacks only a free worker.
        ready: operation.is_waiting(),
        trace_id: operation.span_context().id.to_string(),
        status: operation.status.as_str().to_owned(),
        done: operation.status.is_final(),
        message: operation.message.clone(),
        created_at: format_time(operation.created_wall_ms),
        ended_at: format_time(operation.ended_wall_ms),
        etag: operation.revision.as_u64(),
        step: steps.last().map(|(step, _)| step.as_str().to_owned()).unwrap_or_default(),
        steps: steps
            .iter()
            .map(|(step, wall_ms)| v1::OperationStep {
                name: step.as_str().to_owned(),
                begun_at: format_time(*wall_ms),
            })
            .collect(),
        migration_policy: migration
            .and_then(|migration| migration.policy.as_ref())
            .map(ToString::to_string)
            .unwrap_or_default(),
        progress: copy_progress.map(progress),
        priority: u32::from(operation.priority),
        ..subject_fields
    }
}

fn progress(progress: Progress) -> v1::CopyProgress {
    v1::CopyProgress {
        total_bytes: progress.total_bytes,
        remaining_bytes: progress.remaining_bytes,
        dirty_bytes_per_second: progress.dirty_bytes_s,
        rounds: progress.rounds,
        expected_downtime_ms: progress.downtime_ms,
        allowed_downtime_ms: progress.downtime_max_ms,
    }
}

/// Like [`operation`], but an unfinished operation's message says what it is waiting for.
#[must_use]
pub fn operation_with_reason(state: &State, row: &Operation) -> v1::Operation {
    let unmanaged_reason = || {
        let provider = unmanaged_provider(state, row)?;
        Some(format!("no node drives its zone; `novacron provider get {provider}` says why"))
    };
    with_reason(state, row, || {
        queue_position(state, row).or_else(|| drain_failure(state, row)).or_else(unmanaged_reason)
    })
}

/// Like [`operation_with_reason`], for project members, who must not see queue lengths or provider names.
#[must_use]
pub fn operation_for_project(state: &State, row: &Operation) -> v1::Operation {
    with_reason(state, row, || {
        let waits_for = match (waits_for_worker(row), unmanaged_provider(state, row)) {
            (true, _) => "its turn",
            (false, Some(_)) => "its provider",
            (false, None) => return None,
        };
        Some(format!("waits for {waits_for}"))
    })
}

fn with_reason(
    state: &State,
    row: &Operation,
    fallback: impl FnOnce() -> Option<String>,
) -> v1::Operation {
    let mut converted = operation(row);
    // A wait is newer than the stored message, which may be that of an earlier failure.
    let waits =
        row.status == Status::Running && row.vm().is_some_and(|vm| state.awaited(vm).is_some());
    if waits || (!converted.done && converted.message.is_empty()) {
        let vm = row.vm().and_then(|vm| state.vms.get(&vm));
        let problem = vm.and_then(|vm| problem(state, vm));
        converted.message = problem.or_else(fallback).unwrap_or_default();
    }
    if row.is_rollback_overdue() {
        converted.message += "; the rollback does not end: check the VM's host, or end the guest with `novacron vm stop \
                              --force`";
    }
    converted
}

/// Parses the name of a class.
///
/// # Errors
/// If no class has that name.
pub fn class(text: &str) -> Result<Class, Rejected> {
    let found = Class::ALL.into_iter().find(|class| class.as_str() == text);
    found.ok_or_else(|| {
        let known = Class::ALL.map(Class::as_str).join(", ");
        super::invalid("class", format!("must be one of {known}"))
    })
}

/// The queue and workers of a class of operations, as the API shows them.
#[must_use]
pub fn queue(state: &State, class: Class) -> v1::Queue {
    let next = state.waiting(class).next();
    v1::Queue {
        class: class.as_str().to_owned(),
        urgency: class.urgency().to_owned(),
        workers: state.workers(class),
        workers_min: state.setting(class.workers_key()),
        workers_max: state.setting(class.workers_max_key()),
        running: state.busy_workers(class),
        waiting: state.waiting_count(class) as u64,
        next_waited_ms: next.map_or(0, |next| state.now_ms.saturating_sub(next.accepted_ms)),
        next: next.map(|next| next.id.to_string()).unwrap_or_default(),
    }
}

/// Returns the name of the cloud provider if the operation's VM is in one of its zones and no node drives that zone,
/// which blocks the operation. A zone is stored as a host, and is unreachable while no node drives it.
fn unmanaged_provider<'a>(state: &'a State, row: &Operation) -> Option<&'a Name> {
    let host = state.host_of(state.vms.get(&row.vm()?)?)?;
    let zone = host.zone().filter(|_| !host.is_reachable())?;
    state.providers.get(&zone.provider).map(|provider| &provider.name)
}

/// Returns why a drain has not finished: the error of its most recently failed migration.
fn drain_failure(state: &State, row: &Operation) -> Option<String> {
    if row.kind != Kind::Drain {
        return None;
    }
    let failed = state.failed_children(row.id).next()?;
    let Subject::Vm { name, .. } = &failed.subject else { return None };
    Some(format!("{name} has not left yet: {}", failed.message))
}

fn waits_for_worker(row: &Operation) -> bool {
    row.status == Status::Queued && row.ready
}

/// Describes the operation's position in the queue, if it is waiting for a worker.
fn queue_position(state: &State, row: &Operation) -> Option<String> {
    if !waits_for_worker(row) {
        return None;
    }
    // Bound the cost of counting a long queue for a message.
    const COUNTED_MAX: usize = 1_000;
    let class = row.class;
    let ahead = state.waiting(class).take(COUNTED_MAX).position(|other| other.id == row.id);
    let workers = state.workers(class);
    let ahead = ahead.map_or_else(|| format!("over {COUNTED_MAX}"), |n| n.to_string());
    Some(match workers {
        0 => format!(
            "{} are stopped: {} is 0",
            class.as_str(),
            class.workers_key().definition().name
        ),
        n => format!("waits for one of {n} workers of {}; {ahead} before it", class.as_str()),
    })
}
