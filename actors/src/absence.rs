//! Planned absence (maintenance): before a node stops, it extends its hosts' leases, so that their VMs do not fail
//! over. If its machine is shutting down, it also shuts their guests down.
//!
//! ```text
//! actors stopped ─▶ Away is committed ─▶ guards get the new deadline ─▶ guests shut down (machine only) ─▶ node exits
//! ```
//!
//! A guard is the process that kills a host's guests when its lease expires. The lease is extended first, so that the
//! cluster cannot fail a VM over while the guard still lets it run. If a step fails, the guests keep their previous
//! deadline. The announcement is repeated for as long as guests shut down.

use std::{sync::Arc, time::Duration};

use domain::{
    Fence, State,
    envelope::Command,
    host::{HostCommand, is_extended},
    id::{HostId, VmId},
    instance::ObservedState,
    limit,
    setting::Key,
};
use drivers::DriverError;
use futures_util::future::join_all;
use guard::{Renewal, deadline, since_boot, ttl_for};
use raft_store::Store;
use tokio::{sync::Semaphore, task::JoinSet, time::Instant};

use crate::{
    context::{LocalHost, LocalNetwork},
    host::{host_guard, with_timeout},
    jitter::with_jitter,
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

/// Longest wait for the announcement, which never succeeds without a quorum, before the stop continues.
const ANNOUNCE_TIMEOUT: Duration = Duration::from_secs(5);
/// Delay before a failed announcement is repeated.
const RETRY_DELAY: Duration = Duration::from_millis(300);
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
    let mut batches: Vec<_> = held_leases.chunks(limit::BATCH_MAX).map(Announcement::of).collect();

    // Announce first: the same entry marks the VMs to be started again.
    let mut announcing = join_all(batches.iter_mut().map(|batch| batch.repeat(store, reason)));
    let is_done = tokio::time::timeout(ANNOUNCE_TIMEOUT, &mut announcing).await.is_ok();

    if reason == StopReason::Machine {
        let view = store.view();
        // Guests with `stay` also run on a host whose lease has expired.
        let shutdowns = hosts.iter().filter(|local| !local.is_suspended()).map(|local| {
            let row = host_guard::host_if_leased(store, &view.state, local);
            shut_down(&view.state, local, row.map(|row| row.fence))
        });
        let mut shutdowns = join_all(shutdowns);
        tokio::select! {
            _ = &mut shutdowns => {}
            _ = &mut announcing, if !is_done => drop(shutdowns.await),
        }
    }

    drop(announcing);
    for batch in &batches {
        for (local, _) in &batch.pending {
            warn_not_extended(local, &batch.failure);
        }
    }
}

type HeldLease = (Arc<LocalHost>, (HostId, Fence));

/// The announcement for as many hosts as fit into one command.
struct Announcement {
    /// The hosts whose guards do not have the new deadline yet.
    pending: Vec<HeldLease>,
    /// The reason of the last failure.
    failure: String,
}

impl Announcement {
    fn of(leases: &[HeldLease]) -> Announcement {
        let failure = "the cluster or the guard did not confirm the absence in time".to_owned();
        Announcement { pending: leases.to_vec(), failure }
    }

    /// Announces until no host is pending. The caller limits the time. A repetition can only extend a lease.
    async fn repeat(&mut self, store: &Store, reason: StopReason) {
        while let Err(failure) = self.attempt(store, reason).await {
            self.failure = failure;
            tokio::time::sleep(with_jitter(RETRY_DELAY)).await;
        }
    }

    async fn attempt(&mut self, store: &Store, reason: StopReason) -> Result<(), String> {
        let duration = Duration::from_millis(store.view().state.setting(reason.absence_setting()));
        let ttl = ttl_for(duration);
        let away = HostCommand::Away {
            hosts: self.pending.iter().map(|(_, row)| *row).collect(),
            for_ms: u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX),
            with_guests: reason == StopReason::Machine,
        };

        // Take the time first: a guard must not count from a later time than the cluster does.
        let requested_at = since_boot();
        let outcome = store.propose_as_node(Command::Host(away)).await;
        let outcome = outcome.map_err(|error| error.to_string())?;

        let mut guards = Vec::new();
        for (local, (host, lease)) in std::mem::take(&mut self.pending) {
            if !is_extended(&outcome, host) {
                warn_not_extended(&local, "this node does not hold the lease");
                continue;
            }
            self.pending.push((local.clone(), (host, lease)));
            let renewal = Renewal { lease: lease.as_u64(), requested_at, ttl };
            guards.push(async move {
                let (sent, ()) =
                    tokio::join!(send_to_guard(&local, renewal), extend_tunnels(&local, renewal));
                sent.map(|()| local)
            });
        }

        let mut result = Ok(());
        for sent in join_all(guards).await {
            match sent {
                Ok(local) => {
                    let for_s = duration.as_secs();
                    tracing::info!(host = %local.name, for_s, "the host's lease was extended for the time this node is stopped");
                    self.pending.retain(|(other, _)| other.id != local.id);
                }
                Err(failure) => result = Err(failure),
            }
        }
        result
    }
}

/// Keeps the tunnels to rented machines open while the node is stopped.
async fn extend_tunnels(local: &LocalHost, renewal: Renewal) {
    let Some(LocalNetwork::Process(handle)) = &local.network else { return };
    let until = deadline(renewal.requested_at, renewal.ttl);

    if let Err(error) = handle.extend_dialling(until).await {
        tracing::warn!(host = %local.name, %error, "the tunnels to rented machines close while this node is stopped");
    }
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
async fn shut_down(state: &State, local: &Arc<LocalHost>, lease: Option<Fence>) {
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
    /// `None` if the host's lease has expired.
    lease: Option<Fence>,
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
            // A paused guest cannot react. Resume it so that it can shut down cleanly, if the lease allows it.
            ObservedState::Paused => match self.lease {
                Some(lease) => with_timeout(driver.resume(vm, fence, lease)).await?,
                None => with_timeout(driver.kill(vm, fence)).await?,
            },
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
