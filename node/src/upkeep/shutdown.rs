//! Powers this node's machine off at the end of the cluster's shutdown.

use std::time::Duration;

use domain::{
    State,
    id::OperationId,
    shutdown::{KILL_MS, Shutdown, Step},
};
use drivers::Retry;
use rustix::time::{ClockId, clock_gettime};
use tokio::time::{Instant, sleep, timeout};

use super::{Upkeep, next_second};
use crate::{clock::wall_ms, power_off};

/// The time in which all nodes learn that the guests have ended, before the quorum goes.
const DELAY: Duration = Duration::from_secs(3);
/// The longest wait for the cluster's present state.
const READ_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) async fn follow(node: &Upkeep) {
    let program = &node.options.programs.power_off;
    if program.is_empty() {
        return;
    }

    loop {
        let request = await_end_of_guests(node).await;
        let is_wanted = || Request::pending(node, &node.store.view().state) == Some(request);

        sleep(DELAY).await;
        if is_wanted() {
            tracing::info!("the cluster is shut down; powering the machine off");
        }
        let result = power_off::run(program, Some(&node.directory), is_wanted).await;
        let step = node.problems.task("machine", "power the machine off");
        if let Err(error) = result {
            tracing::error!(%error, "cannot power the machine off");
            step.record_failure(&error.to_string(), Retry::Never);
        }

        // Each request runs the program once. A failure is shown for as long as the request stands.
        while is_wanted() {
            next_second().await;
        }
        step.succeeded();
    }
}

/// Identifies a request to power off. A second power cut continues the operation, but has another time.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Request {
    operation: OperationId,
    wall_ms: Option<u64>,
}

impl Request {
    /// The request that applies to this boot of the machine.
    fn pending(node: &Upkeep, state: &State) -> Option<Request> {
        let is_at_site = !state.is_far(node.store.node());
        let row = state.shutdown().filter(|row| is_at_site && row.step != Step::Starting)?;
        let request = Request { operation: row.operation, wall_ms: row.requested_wall_ms };
        (is_same_boot(node, state, row) && !row.has_power_returned(state)).then_some(request)
    }
}

/// Waits until the guests of a shutdown have ended, or until their time is over and the quorum is lost.
async fn await_end_of_guests(node: &Upkeep) -> Request {
    // The last request that a quorum has confirmed, and the end of its guests' time.
    let mut confirmed: Option<(Request, Instant)> = None;

    loop {
        next_second().await;
        if Request::pending(node, &node.store.view().state).is_none() {
            continue;
        }

        // After a restart, the local state repeats shutdowns that have long ended.
        let present = timeout(READ_TIMEOUT, node.present()).await.ok().and_then(Result::ok);
        if let Some(view) = &present {
            confirmed = Request::pending(node, &view.state).zip(deadline(&view.state));
        }

        let view = node.store.view();
        let Some((earlier, deadline)) = confirmed else { continue };
        let Some(request) = Request::pending(node, &view.state) else { continue };
        let has_ended = view.state.shutdown().is_some_and(|row| row.step == Step::Off);
        let is_overdue = present.is_none() && Instant::now() >= deadline;
        if request.operation == earlier.operation && (has_ended || is_overdue) {
            return request;
        }
    }
}

/// The time by which a cluster with a quorum has ended all guests.
fn deadline(state: &State) -> Option<Instant> {
    let row = state.shutdown()?;
    let end_ms = row.since_ms.saturating_add(row.within_ms).saturating_add(KILL_MS);
    Instant::now().checked_add(Duration::from_millis(end_ms.saturating_sub(state.now_ms)))
}

/// Whether the machine has not booted since the request.
fn is_same_boot(node: &Upkeep, state: &State, row: &Shutdown) -> bool {
    for host in &node.hosts {
        if let Some(boot) = row.boots.get(&host.id) {
            return *boot == host.boot;
        }
    }

    // The node has no host, or only lost ones, so its clock must tell.
    let created_ms = state.operations.get(&row.operation).map(|row| row.created_wall_ms);
    let requested_ms = row.requested_wall_ms.or(created_ms);
    let age_ms = requested_ms.and_then(|requested_ms| wall_ms().checked_sub(requested_ms));

    // A request from the future means that the clock has lost its time with the power.
    let was_on = age_ms.is_some_and(|age_ms| Duration::from_millis(age_ms) < uptime());
    was_on && row.reboots(state) == 0
}

fn uptime() -> Duration {
    Duration::from_secs(clock_gettime(ClockId::Boottime).tv_sec.unsigned_abs())
}
