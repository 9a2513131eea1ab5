//! Planned absence (maintenance): before a node stops, it extends its hosts' leases, so that their VMs do not fail
//! over. If its machine is shutting down, it also shuts their guests down.
//!
//! ```text
//! actors stopped ─▶ Away is committed ─▶ guards get the new deadline ─▶ guests shut down (machine only) ─▶ node exits
//! ```
//!
//! A guard is the process that kills a host's guests when its lease expires. The lease is extended first, so that the
//! cluster cannot fail a VM over while the guard still lets it run. If a step fails, the guests keep their previous
//! deadline.

use std::{sync::Arc, time::Duration};

use domain::{
    Feature, Fence, State,
    envelope::Command,
    host::{HostCommand, is_extended},
    id::{HostId, VmId},
    instance::ObservedState,
    limit,
    setting::Key,
};
use drivers::DriverError;
use guard::{Renewal, deadline, since_boot, ttl_for};
use raft_store::Store;
use tokio::{sync::Semaphore, task::JoinSet, time::Instant};

use crate::{
    context::LocalHost,
    host::{host_guard, with_timeout},
};

/// Why a node stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopReason {
    /// Only the node stops. Guests keep running.
    Node,
    /// Its machine is shutting down.
    Machine,
}

impl StopReason {
    const fn absence_setting(self) -> Key {
        match self {
            StopReason::Node => Key::HostAwayMs,
            StopReason::Machine => Key::HostRebootMs,
        }
    }
}

/// Timeout for committing the absence, which never succeeds without a quorum.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(3);
/// Attempts to reach a guard.
const ATTEMPTS: usize = 3;
/// Limit of concurrent driver calls per host.
const PARALLEL: usize = 32;
/// Interval between shutdown requests to a guest.
const SHUTDOWN_INTERVAL: Duration = Duration::from_secs(1);

/// Announces the absence, and shuts guests down if the machine does. Call it after the actors have stopped: nothing
/// else on this node may renew a lease or act on a guest meanwhile.
pub async fn announce_absence(store: &Store, hosts: &[Arc<LocalHost>], reason: StopReason) {
    let held_leases = host_guard::renewable_leases(store, hosts);
    for leases in held_leases.chunks(limit::BATCH_MAX) {
        announce(store, leases, reason).await;
    }
    if reason == StopReason::Machine {
        let shutdowns = held_leases.iter().map(|(local, (_, lease))| {
            let (local, lease, view) = (local.clone(), *lease, store.view());
            async move { shut_down(&view.state, &local, lease).await }
        });
        shutdowns.collect::<JoinSet<()>>().join_all().await;
    }
}

async fn announce(store: &Store, leases: &[(Arc<LocalHost>, (HostId, Fence))], reason: StopReason) {
    let (has_absences, duration) = {
        let state = &store.view().state;
        (
            state.has(Feature::Absences),
            Duration::from_millis(state.setting(reason.absence_setting())),
        )
    };
    let ttl = ttl_for(duration);
    let away = HostCommand::Away {
        hosts: leases.iter().map(|(_, row)| *row).collect(),
        for_ms: u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX),
        with_guests: reason == StopReason::Machine,
    };
    let requested_at = since_boot();
    let result = match has_absences {
        true => {
            let proposed = store.propose_as_node(Command::Host(away));
            match tokio::time::timeout(COMMIT_TIMEOUT, proposed).await {
                Ok(result) => result.map_err(|error| error.to_string()),
                Err(_) => Err(format!("the absence was not committed within {COMMIT_TIMEOUT:?}")),
            }
        }
        false => Err("the cluster's protocol does not support absences".to_owned()),
    };
    let mut tasks = JoinSet::new();
    for (local, (host, lease)) in leases {
        let is_extended = match &result {
            Ok(outcome) if is_extended(outcome, *host) => Ok(()),
            Ok(_) => Err("this node does not hold the lease".to_owned()),
            Err(reason) => Err(reason.clone()),
        };
        let (local, renewal) =
            (local.clone(), Renewal { lease: lease.as_u64(), requested_at, ttl });
        tasks.spawn(async move {
            let extended = match is_extended {
                Ok(()) => send_to_guard(&local, renewal).await,
                Err(reason) => Err(reason),
            };
            match extended {
                Ok(()) => {
                    let for_s = duration.as_secs();
                    tracing::info!(host = %local.name, for_s, "the host's lease was extended for the time this node is stopped");
                }
                Err(reason) => warn_not_extended(&local, &reason),
            }
        });
    }
    tasks.join_all().await;
}

async fn send_to_guard(local: &LocalHost, renewal: Renewal) -> Result<(), String> {
    let Some(guard) = &local.guard else { return Ok(()) };
    let mut failure = String::new();
    for _ in 0..ATTEMPTS {
        match guard.renew(renewal).await {
            Ok(_) => {
                local.set_guard_deadline(Some(deadline(renewal.requested_at, renewal.ttl)));
                return Ok(());
            }
            Err(error) => failure = error.to_string(),
        }
    }
    Err(failure)
}

/// Warns that a host's lease was not extended, with the time left until its guard ends the guests.
fn warn_not_extended(local: &LocalHost, reason: &str) {
    match local.guard_time_left() {
        Some(left) => tracing::warn!(
            host = %local.name, why = reason, left_s = left.as_secs(),
            "cannot extend the host's lease for the time this node is stopped; its guard ends guests that may start elsewhere, unless the node returns in time"
        ),
        None => {
            tracing::warn!(host = %local.name, why = reason, "cannot extend the host's lease for the time this node is stopped")
        }
    }
}

/// Shuts down all guests of a host concurrently, and powers off those that exceed the grace period. Reports nothing:
/// the cluster knows that they shut down with their machine.
async fn shut_down(state: &State, local: &Arc<LocalHost>, lease: Fence) {
    let grace = Duration::from_millis(state.setting(Key::StopGraceMs));
    let permits = Arc::new(Semaphore::new(PARALLEL));
    let instances: Vec<_> =
        state.instances_on(local.id).map(|instance| (instance.vm, instance.fence)).collect();
    tracing::info!(host = %local.name, guests = instances.len(), "the machine is shutting down; shutting down its guests");
    let guests = instances.into_iter().map(|(vm, fence)| {
        let guest = Guest { local: local.clone(), vm, fence, lease, permits: permits.clone() };
        async move { guest.shut_down(grace).await }
    });
    let killed = guests.collect::<JoinSet<bool>>().join_all().await;
    let killed = killed.into_iter().filter(|killed| *killed).count();
    tracing::info!(host = %local.name, killed, "all guests were shut down or powered off");
}

/// A guest whose machine is shutting down.
struct Guest {
    local: Arc<LocalHost>,
    vm: VmId,
    fence: Fence,
    lease: Fence,
    permits: Arc<Semaphore>,
}

impl Guest {
    /// Shuts the guest down. Returns whether it had to be powered off.
    async fn shut_down(&self, grace: Duration) -> bool {
        let mut until = None;
        loop {
            let is_stopped = {
                let _permit = self.permits.acquire().await;
                self.request_shutdown().await
            };
            // The grace period starts after the first request.
            let until = *until.get_or_insert_with(|| Instant::now() + grace);
            match is_stopped {
                Ok(true) => return false,
                Ok(false) => {}
                Err(error) => tracing::debug!(vm = %self.vm, %error, "cannot shut down a guest"),
            }
            if Instant::now() >= until {
                break;
            }
            tokio::time::sleep_until(until.min(Instant::now() + SHUTDOWN_INTERVAL)).await;
        }
        let _permit = self.permits.acquire().await;
        if let Err(error) = with_timeout(self.local.driver.kill(self.vm, self.fence)).await {
            tracing::warn!(vm = %self.vm, %error, "cannot power off a guest that did not shut down; it ends with the machine");
        }
        true
    }

    /// Asks the guest to shut down. Returns whether there is nothing left to shut down.
    async fn request_shutdown(&self) -> Result<bool, DriverError> {
        let (driver, vm, fence) = (&self.local.driver, self.vm, self.fence);
        match with_timeout(driver.observe(vm)).await?.observed {
            ObservedState::Running => with_timeout(driver.shutdown(vm, fence)).await?,
            // A paused guest cannot react. Resume it so that it can shut down cleanly.
            ObservedState::Paused => with_timeout(driver.resume(vm, fence, self.lease)).await?,
            // A guest that is migrating in must not run before the switch is committed.
            ObservedState::Absent
            | ObservedState::Ready
            | ObservedState::Stopped(_)
            | ObservedState::Incoming
            | ObservedState::Arrived => {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
