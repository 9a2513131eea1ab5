//! Planned absence: before a node stops, it extends its hosts' leases. If its machine is shutting down, it also shuts
//! their guests down.
//!
//! ```text
//! actors stopped ─▶ Away is committed ─▶ guards get the new deadline ─▶ guests shut down (machine only) ─▶ node exits
//! ```
//!
//! This order prevents an early failover: the lease is extended before the guard lets guests run for longer. If a step
//! fails, the guests keep their previous deadline.

use std::{sync::Arc, time::Duration};

use domain::{
    Feature, Fence, State,
    envelope::Command,
    host::{HostCommand, is_extended},
    id::{HostId, VmId},
    instance::Observed,
    limit,
    setting::Key,
};
use drivers::DriverError;
use guard::{Warrant, deadline, lease_for, since_boot};
use raft_store::Store;
use tokio::{sync::Semaphore, task::JoinSet, time::Instant};

use crate::{
    context::LocalHost,
    host::{guarding, within},
};

/// Why a node stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leave {
    /// Only the node stops. Guests keep running.
    Node,
    /// Its machine is shutting down.
    Machine,
}

impl Leave {
    const fn lasts(self) -> Key {
        match self {
            Leave::Node => Key::HostAwayMs,
            Leave::Machine => Key::HostRebootMs,
        }
    }
}

/// Timeout for committing the absence, which never succeeds without a quorum.
const DECIDES_WITHIN: Duration = Duration::from_secs(3);
/// Attempts to reach a guard.
const TRIES: usize = 3;
/// Limit of concurrent driver calls per host.
const PARALLEL: usize = 32;
/// Interval between shutdown requests to a guest.
const PAUSE: Duration = Duration::from_secs(1);

/// Announces the absence, and shuts guests down if the machine does. Call it after the actors have stopped: nothing
/// else on this node may renew a lease or act on a guest meanwhile.
pub async fn leave(store: &Store, hosts: &[Arc<LocalHost>], why: Leave) {
    let held = guarding::renewable(store, hosts);
    for rows in held.chunks(limit::BATCH_MAX) {
        announce(store, rows, why).await;
    }
    if why == Leave::Machine {
        let downs = held.iter().map(|(local, (_, lease))| {
            let (local, lease, view) = (local.clone(), *lease, store.view());
            async move { shut_down(&view.state, &local, lease).await }
        });
        downs.collect::<JoinSet<()>>().join_all().await;
    }
}

async fn announce(store: &Store, rows: &[(Arc<LocalHost>, (HostId, Fence))], why: Leave) {
    let (has_absences, lasts) = {
        let state = &store.view().state;
        (state.has(Feature::Absences), Duration::from_millis(state.setting(why.lasts())))
    };
    let ttl = lease_for(lasts);
    let away = HostCommand::Away {
        hosts: rows.iter().map(|(_, row)| *row).collect(),
        for_ms: u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX),
        with_guests: why == Leave::Machine,
    };
    let asked = since_boot();
    let decided = match has_absences {
        true => {
            let proposed = store.propose_as_node(Command::Host(away));
            match tokio::time::timeout(DECIDES_WITHIN, proposed).await {
                Ok(decided) => decided.map_err(|error| error.to_string()),
                Err(_) => Err(format!("the absence was not committed within {DECIDES_WITHIN:?}")),
            }
        }
        false => Err("the cluster's protocol does not support absences".to_owned()),
    };
    let mut told = JoinSet::new();
    for (local, (host, lease)) in rows {
        let is_extended = match &decided {
            Ok(answer) if is_extended(answer, *host) => Ok(()),
            Ok(_) => Err("this node does not hold the lease".to_owned()),
            Err(why) => Err(why.clone()),
        };
        let (local, warrant) = (local.clone(), Warrant { lease: lease.as_u64(), asked, ttl });
        told.spawn(async move {
            let left = match is_extended {
                Ok(()) => tell_guard(&local, warrant).await,
                Err(why) => Err(why),
            };
            match left {
                Ok(()) => {
                    let for_s = lasts.as_secs();
                    tracing::info!(host = %local.name, for_s, "the host's lease was extended for the time this node is stopped");
                }
                Err(why) => warn(&local, &why),
            }
        });
    }
    told.join_all().await;
}

async fn tell_guard(local: &LocalHost, warrant: Warrant) -> Result<(), String> {
    let Some(guard) = &local.guard else { return Ok(()) };
    let mut failure = String::new();
    for _ in 0..TRIES {
        match guard.hold(warrant).await {
            Ok(_) => {
                local.note_held(Some(deadline(warrant.asked, warrant.ttl)));
                return Ok(());
            }
            Err(error) => failure = error.to_string(),
        }
    }
    Err(failure)
}

/// Warns that a host's lease was not extended, with the time left until its guard ends the guests.
fn warn(local: &LocalHost, why: &str) {
    match local.held_for() {
        Some(left) => tracing::warn!(
            host = %local.name, why = why, left_s = left.as_secs(),
            "cannot extend the host's lease for the time this node is stopped; its guard ends guests that may start elsewhere, unless the node returns in time"
        ),
        None => {
            tracing::warn!(host = %local.name, why = why, "cannot extend the host's lease for the time this node is stopped")
        }
    }
}

/// Shuts down all guests of a host concurrently, and powers off those that exceed the grace period. Reports nothing:
/// the cluster knows that they shut down with their machine.
async fn shut_down(state: &State, local: &Arc<LocalHost>, lease: Fence) {
    let grace = Duration::from_millis(state.setting(Key::StopGraceMs));
    let room = Arc::new(Semaphore::new(PARALLEL));
    let instances: Vec<_> =
        state.instances_on(local.id).map(|instance| (instance.vm, instance.fence)).collect();
    tracing::info!(host = %local.name, guests = instances.len(), "the machine is shutting down; shutting down its guests");
    let guests = instances.into_iter().map(|(vm, fence)| {
        let guest = Guest { local: local.clone(), vm, fence, lease, room: room.clone() };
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
    room: Arc<Semaphore>,
}

impl Guest {
    /// Shuts the guest down. Returns whether it had to be powered off.
    async fn shut_down(&self, grace: Duration) -> bool {
        let mut until = None;
        loop {
            let asked = {
                let _room = self.room.acquire().await;
                self.ask().await
            };
            // The grace period starts after the first request.
            let until = *until.get_or_insert_with(|| Instant::now() + grace);
            match asked {
                Ok(true) => return false,
                Ok(false) => {}
                Err(error) => tracing::debug!(vm = %self.vm, %error, "cannot shut down a guest"),
            }
            if Instant::now() >= until {
                break;
            }
            tokio::time::sleep_until(until.min(Instant::now() + PAUSE)).await;
        }
        let _room = self.room.acquire().await;
        if let Err(error) = within(self.local.driver.kill(self.vm, self.fence)).await {
            tracing::warn!(vm = %self.vm, %error, "cannot power off a guest that did not shut down; it ends with the machine");
        }
        true
    }

    /// Asks the guest to shut down. Returns whether there is nothing left to shut down.
    async fn ask(&self) -> Result<bool, DriverError> {
        let (driver, vm, fence) = (&self.local.driver, self.vm, self.fence);
        match within(driver.observe(vm)).await?.observed {
            Observed::Running => within(driver.shutdown(vm, fence)).await?,
            // A paused guest cannot react. Resume it so that it can shut down cleanly.
            Observed::Paused => within(driver.resume(vm, fence, self.lease)).await?,
            // A guest that is migrating in must not run before the switch is committed.
            Observed::Absent
            | Observed::Ready
            | Observed::Stopped(_)
            | Observed::Incoming
            | Observed::Arrived => {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
