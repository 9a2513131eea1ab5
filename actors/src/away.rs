//! A node that is to stop says for how long its hosts are to be left alone. If its machine goes down, their guests are
//! shut down before.
//!
//! ```text
//! the staff has ended ─▶ Away, in the log ─▶ the guards are told ─▶ guests shut down, with their machine ─▶ the node ends
//! ```
//!
//! In this order nothing is done about a host too early: its lease is extended before its guard lets guests live for
//! longer. What is lost in between leaves guests with the time that they had.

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
    /// Somebody wants it to: guests run on.
    Node,
    /// Its machine goes down.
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

/// How long the cluster may take to decide: without a majority it does not.
const DECIDES_WITHIN: Duration = Duration::from_secs(3);
/// How often a guard that does not answer is asked.
const TRIES: usize = 3;
/// Guests of one host that are acted on at one time.
const PARALLEL: usize = 32;
/// Between two requests to a guest that does not shut down.
const PAUSE: Duration = Duration::from_secs(1);

/// Takes leave, after the node's staff has ended: nobody else may renew a lease or act on a guest here meanwhile.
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
                Err(_) => Err(format!("nothing was decided in {DECIDES_WITHIN:?}")),
            }
        }
        false => Err("the cluster speaks a protocol that knows no absences".to_owned()),
    };
    let mut told = JoinSet::new();
    for (local, (host, lease)) in rows {
        let is_extended = match &decided {
            Ok(answer) if is_extended(answer, *host) => Ok(()),
            Ok(_) => Err("this node does not hold it".to_owned()),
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

/// Says how long the guests of a host have that could not be announced to be away.
fn warn(local: &LocalHost, why: &str) {
    match local.held_for() {
        Some(left) => tracing::warn!(
            host = %local.name, why, left_s = left.as_secs(),
            "cannot extend the host's lease for the time this node is stopped; its guard ends guests that may start elsewhere, unless the node returns in time"
        ),
        None => {
            tracing::warn!(host = %local.name, why, "cannot extend the host's lease for the time this node is stopped")
        }
    }
}

/// Has all guests of a host shut down, each asked at once and given its grace, and cuts the power of those that do not.
/// What is seen is not reported: the cluster knows that they go down with their machine.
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

/// A guest whose machine goes down.
struct Guest {
    local: Arc<LocalHost>,
    vm: VmId,
    fence: Fence,
    lease: Fence,
    room: Arc<Semaphore>,
}

impl Guest {
    /// Whether its power had to be cut.
    async fn shut_down(&self, grace: Duration) -> bool {
        let mut until = None;
        loop {
            let asked = {
                let _room = self.room.acquire().await;
                self.ask().await
            };
            // The grace begins when it has been asked.
            let until = *until.get_or_insert_with(|| Instant::now() + grace);
            match asked {
                Ok(true) => return false,
                Ok(false) => {}
                Err(error) => tracing::debug!(vm = %self.vm, %error, "a guest was not shut down"),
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

    /// Asks it to shut down; whether it is at rest.
    async fn ask(&self) -> Result<bool, DriverError> {
        let (driver, vm, fence) = (&self.local.driver, self.vm, self.fence);
        match within(driver.observe(vm)).await?.observed {
            Observed::Running => within(driver.shutdown(vm, fence)).await?,
            // It cannot answer; it is resumed so that it may shut down in order.
            Observed::Paused => within(driver.resume(vm, fence, self.lease)).await?,
            // One that has just come may not execute before the cluster says so.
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
