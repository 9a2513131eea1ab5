//! Migration between simulated hosts.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use async_trait::async_trait;
use domain::{
    Fence,
    id::{BootId, VmId},
    instance::{EndReason, MigrationEndpoint, ObservedState},
    operation::Progress,
};
use parking_lot::Mutex;
use tokio::sync::{broadcast, watch};

use super::{
    Call, Simulator,
    link::{PeerConnector, TargetConnection},
    world::{Domain, HostState},
};
use crate::{DriverError, ErrorKind, LaunchSpec, Migration, OutgoingMigration};

/// The part of a host that other hosts access.
pub(super) struct SharedHost {
    pub(super) state: Mutex<HostState>,
    pub(super) changes: broadcast::Sender<VmId>,
    pub(super) address: String,
}

/// Prefix of generated host addresses. It is followed by the boot id, by which other processes find the host, and by a
/// counter for hosts with the same boot id.
const LOCAL_PREFIX: &str = "simulator:";

/// Extracts the boot id from a generated address.
pub(super) fn boot_of(address: &str) -> Option<BootId> {
    address.strip_prefix(LOCAL_PREFIX)?.split_once('/')?.0.parse().ok()
}

/// The simulated hosts of this process, by address.
pub(super) static HOSTS: Mutex<BTreeMap<String, Weak<SharedHost>>> = Mutex::new(BTreeMap::new());

impl SharedHost {
    /// Creates a host that is reachable at `address`, or without one, within this process and over [`PeerConnector`].
    pub(super) fn new(address: Option<String>, boot: BootId, state: HostState) -> Arc<SharedHost> {
        static COUNT: AtomicU64 = AtomicU64::new(1);
        let local_address =
            || format!("{LOCAL_PREFIX}{boot}/{}", COUNT.fetch_add(1, Ordering::Relaxed));
        let (changes, _) = broadcast::channel(1024);
        let is_local = address.is_none();
        let address = address.unwrap_or_else(local_address);
        let state = Mutex::new(HostState { changes: Some(changes.clone()), ..state });
        let shared = Arc::new(SharedHost { state, changes, address });
        if is_local {
            HOSTS.lock().insert(shared.address.clone(), Arc::downgrade(&shared));
        }
        shared
    }

    pub(super) fn notify(&self, vm: VmId) {
        let _ = self.changes.send(vm);
    }
}

impl Drop for SharedHost {
    fn drop(&mut self) {
        HOSTS.lock().remove(&self.address);
    }
}

/// An outgoing migration. As with a hypervisor, it continues if the caller stops waiting.
#[derive(Debug)]
pub(super) struct MigrationJob {
    offline: bool,
    aborted: AtomicBool,
    progress: Mutex<Progress>,
    ended: watch::Sender<Option<Result<(), DriverError>>>,
}

impl MigrationJob {
    /// Whether an instance in this state can be sent.
    fn can_send(&self, observed: ObservedState) -> bool {
        match observed {
            ObservedState::Running | ObservedState::Paused => !self.offline,
            ObservedState::Stopped(EndReason::Migrated)
            | ObservedState::Absent
            | ObservedState::Incoming
            | ObservedState::Arrived => false,
            ObservedState::Ready | ObservedState::Stopped(_) => self.offline,
        }
    }

    async fn wait_for_end(&self) -> Result<(), DriverError> {
        let mut ended = self.ended.subscribe();
        let result = ended.wait_for(Option::is_some).await.map(|ended| ended.clone());
        result.ok().flatten().unwrap_or_else(|| Err(transient("the migration was interrupted")))
    }
}

pub(super) fn transient(reason: &str) -> DriverError {
    DriverError::new(ErrorKind::Transient, reason)
}

/// Copies in rounds, and moves the guest at the end.
async fn run_migration(from: Arc<SharedHost>, params: MigrationParams) {
    let (vm, job) = (params.vm, params.job.clone());
    let result = copy_and_hand_over(&from, params).await;
    from.state.lock().migrations.remove(&vm);
    from.notify(vm);
    job.ended.send_replace(Some(result));
}

async fn copy_and_hand_over(from: &SharedHost, params: MigrationParams) -> Result<(), DriverError> {
    const ROUNDS: u32 = 4;
    let MigrationParams { vm, address, connector, migration_ms, fence, job } = params;
    let mut link = TargetConnection::open(connector.as_deref(), &address, vm).await?;
    for round in 1..=ROUNDS {
        tokio::time::sleep(Duration::from_millis(migration_ms / u64::from(ROUNDS))).await;
        let mut progress = job.progress.lock();
        progress.rounds = round;
        progress.remaining_bytes = progress.total_bytes / u64::from(round + 1);
    }
    match from.begin_handover(vm, &job) {
        Ok(guest) => {
            let handed_over = link.hand_over(vm, guest).await;
            from.end_handover(vm, fence, handed_over.is_ok());
            handed_over
        }
        Err(error) => {
            link.close(vm);
            Err(error)
        }
    }
}

/// Parameters of an outgoing migration.
struct MigrationParams {
    vm: VmId,
    address: String,
    connector: Option<Arc<dyn PeerConnector>>,
    migration_ms: u64,
    fence: Fence,
    job: Arc<MigrationJob>,
}

impl SharedHost {
    /// Pauses the guest for the handover and returns a copy of it.
    fn begin_handover(&self, vm: VmId, job: &MigrationJob) -> Result<Domain, DriverError> {
        if job.aborted.load(Ordering::SeqCst) {
            return Err(transient("the migration was aborted"));
        }
        let mut state = self.state.lock();
        state.enforce_deadline();
        let guest = state.domains.get_mut(&vm).filter(|guest| job.can_send(guest.state));
        let Some(guest) = guest else { return Err(transient("the guest no longer exists")) };
        guest.leaving = true;
        let guest_copy = guest.clone();
        state.persist(vm, None);
        Ok(guest_copy)
    }

    /// Ends the handover. After a failure the guest resumes here, which is safe because a copy on the target stays
    /// paused.
    fn end_handover(&self, vm: VmId, fence: Fence, has_left: bool) {
        let mut state = self.state.lock();
        state.enforce_deadline();
        let Some(guest) = state.domains.get_mut(&vm).filter(|guest| guest.leaving) else { return };
        guest.leaving = false;
        if has_left {
            guest.state = ObservedState::Stopped(EndReason::Migrated);
        }
        state.persist(vm, Some(fence));
    }
}

#[async_trait]
impl Migration for Simulator {
    fn sends_layers(&self) -> bool {
        true
    }

    async fn receive(&self, launch: &LaunchSpec) -> Result<MigrationEndpoint, DriverError> {
        let launch = launch.clone();
        self.call(Call::Receive, launch.vm, launch.fence, move |state| {
            state.check_not_released(launch.vm, launch.fence)?;
            state
                .domains
                .entry(launch.vm)
                .or_insert_with(|| Domain { reboots: launch.reboots, ..Domain::new(&launch) });
            Ok(())
        })
        .await?;
        Ok(MigrationEndpoint { address: self.shared.address.clone(), definition: String::new() })
    }

    async fn send(&self, outgoing: &OutgoingMigration) -> Result<(), DriverError> {
        let OutgoingMigration { vm, fence, offline, .. } = *outgoing;
        let address = outgoing.target.address.clone();
        let (from, migration_ms) = (self.shared.clone(), self.options.migration_ms);
        let connector = self.options.connector.clone();
        let job = self
            .call(Call::Send, vm, fence, move |state| {
                if let Some(job) = state.migrations.get(&vm) {
                    return Ok(job.clone());
                }
                let guest = state.domain(vm)?;
                let (observed, total_bytes) = (guest.state, guest.memory_mib << 20);
                let progress =
                    Progress { total_bytes, remaining_bytes: total_bytes, ..Progress::default() };
                let job = Arc::new(MigrationJob {
                    offline,
                    aborted: AtomicBool::new(false),
                    progress: Mutex::new(progress),
                    ended: watch::Sender::new(None),
                });
                if !job.can_send(observed) {
                    return Err(super::conflict(observed, "send"));
                }
                state.migrations.insert(vm, job.clone());
                let task_job = job.clone();
                let params =
                    MigrationParams { vm, address, connector, migration_ms, fence, job: task_job };
                tokio::spawn(run_migration(from, params));
                Ok(job)
            })
            .await?;
        job.wait_for_end().await
    }

    async fn abort(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        let job = self
            .call(Call::Abort, vm, fence, move |state| Ok(state.migrations.get(&vm).cloned()))
            .await?;
        if let Some(job) = job {
            job.aborted.store(true, Ordering::SeqCst);
            let _ = job.wait_for_end().await;
        }
        Ok(())
    }

    async fn progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        let job = self.shared.state.lock().migrations.get(&vm).cloned();
        Ok(job.map(|job| *job.progress.lock()))
    }

    async fn ping_agent(&self, _: VmId) -> Result<Option<bool>, DriverError> {
        Ok(None)
    }
}
