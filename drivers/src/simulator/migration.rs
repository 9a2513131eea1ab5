//! Migration between simulated hosts.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use async_trait::async_trait;
use domain::{
    Fence,
    id::{BootId, VmId},
    instance::{Ended, MigrationEndpoint, Observed},
    operation::Progress,
};
use tokio::sync::{broadcast, watch};

use super::{
    Call, Simulator,
    link::{Link, Links},
    lock,
    world::{Domain, HostState},
};
use crate::{DriverError, ErrorKind, LaunchSpec, Migration, OutgoingMigration};

/// The part of a host that other hosts access.
pub(super) struct Shared {
    pub(super) world: Mutex<HostState>,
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
pub(super) static HOSTS: Mutex<BTreeMap<String, Weak<Shared>>> = Mutex::new(BTreeMap::new());

impl Shared {
    /// Creates a host that is reachable at `address`, or without one, within this process and over [`Links`].
    pub(super) fn new(address: Option<String>, boot: BootId, world: HostState) -> Arc<Shared> {
        static COUNT: AtomicU64 = AtomicU64::new(1);
        let local_address =
            || format!("{LOCAL_PREFIX}{boot}/{}", COUNT.fetch_add(1, Ordering::Relaxed));
        let (changes, _) = broadcast::channel(1024);
        let is_local = address.is_none();
        let address = address.unwrap_or_else(local_address);
        let world = Mutex::new(HostState { changes: Some(changes.clone()), ..world });
        let shared = Arc::new(Shared { world, changes, address });
        if is_local {
            lock(&HOSTS).insert(shared.address.clone(), Arc::downgrade(&shared));
        }
        shared
    }

    pub(super) fn notify(&self, vm: VmId) {
        let _ = self.changes.send(vm);
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        lock(&HOSTS).remove(&self.address);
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
    fn can_send(&self, observed: Observed) -> bool {
        match observed {
            Observed::Running | Observed::Paused => !self.offline,
            Observed::Stopped(Ended::Migrated)
            | Observed::Absent
            | Observed::Incoming
            | Observed::Arrived => false,
            Observed::Ready | Observed::Stopped(_) => self.offline,
        }
    }

    async fn end(&self) -> Result<(), DriverError> {
        let mut ended = self.ended.subscribe();
        let result = ended.wait_for(Option::is_some).await.map(|ended| ended.clone());
        result.ok().flatten().unwrap_or_else(|| Err(transient("the migration was interrupted")))
    }
}

pub(super) fn transient(reason: &str) -> DriverError {
    DriverError::new(ErrorKind::Transient, reason)
}

/// Copies in rounds, and moves the guest at the end.
async fn run_migration(from: Arc<Shared>, params: MigrationParams) {
    let (vm, sending) = (params.vm, params.sending.clone());
    let result = copy_and_hand_over(&from, params).await;
    lock(&from.world).migrations.remove(&vm);
    from.notify(vm);
    sending.ended.send_replace(Some(result));
}

async fn copy_and_hand_over(from: &Shared, params: MigrationParams) -> Result<(), DriverError> {
    const ROUNDS: u32 = 4;
    let MigrationParams { vm, address, links, copy_ms, fence, sending } = params;
    let mut link = Link::open(links.as_deref(), &address, vm).await?;
    for round in 1..=ROUNDS {
        tokio::time::sleep(Duration::from_millis(copy_ms / u64::from(ROUNDS))).await;
        let mut progress = lock(&sending.progress);
        progress.rounds = round;
        progress.remaining_bytes = progress.total_bytes / u64::from(round + 1);
    }
    match from.begin_handover(vm, &sending) {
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
    links: Option<Arc<dyn Links>>,
    copy_ms: u64,
    fence: Fence,
    sending: Arc<MigrationJob>,
}

impl Shared {
    /// Pauses the guest for the handover and returns a copy of it.
    fn begin_handover(&self, vm: VmId, sending: &MigrationJob) -> Result<Domain, DriverError> {
        if sending.aborted.load(Ordering::SeqCst) {
            return Err(transient("the migration was aborted"));
        }
        let mut world = lock(&self.world);
        world.expire();
        let guest = world.domains.get_mut(&vm).filter(|guest| sending.can_send(guest.state));
        let Some(guest) = guest else { return Err(transient("the guest no longer exists")) };
        guest.leaving = true;
        let taken = guest.clone();
        world.persist(vm, None);
        Ok(taken)
    }

    /// Ends the handover. After a failure the guest resumes here, which is safe because a copy on the target stays
    /// paused.
    fn end_handover(&self, vm: VmId, fence: Fence, has_left: bool) {
        let mut world = lock(&self.world);
        world.expire();
        let Some(guest) = world.domains.get_mut(&vm).filter(|guest| guest.leaving) else { return };
        guest.leaving = false;
        if has_left {
            guest.state = Observed::Stopped(Ended::Migrated);
        }
        world.persist(vm, Some(fence));
    }
}

#[async_trait]
impl Migration for Simulator {
    async fn receive(&self, launch: &LaunchSpec) -> Result<MigrationEndpoint, DriverError> {
        let launch = launch.clone();
        self.call(Call::Receive, launch.vm, launch.fence, move |world| {
            world.check_not_released(launch.vm, launch.fence)?;
            world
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
        let address = outgoing.landing.address.clone();
        let (from, copy_ms) = (self.shared.clone(), self.options.copy_ms);
        let links = self.options.links.clone();
        let sending = self
            .call(Call::Send, vm, fence, move |world| {
                if let Some(sending) = world.migrations.get(&vm) {
                    return Ok(sending.clone());
                }
                let guest = world.domain(vm)?;
                let (observed, total_bytes) = (guest.state, guest.memory_mib << 20);
                let progress =
                    Progress { total_bytes, remaining_bytes: total_bytes, ..Progress::default() };
                let sending = Arc::new(MigrationJob {
                    offline,
                    aborted: AtomicBool::new(false),
                    progress: Mutex::new(progress),
                    ended: watch::Sender::new(None),
                });
                if !sending.can_send(observed) {
                    return Err(super::conflict(observed, "send"));
                }
                world.migrations.insert(vm, sending.clone());
                let sent = sending.clone();
                let params = MigrationParams { vm, address, links, copy_ms, fence, sending: sent };
                tokio::spawn(run_migration(from, params));
                Ok(sending)
            })
            .await?;
        sending.end().await
    }

    async fn abort(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        let sending = self
            .call(Call::Abort, vm, fence, move |world| Ok(world.migrations.get(&vm).cloned()))
            .await?;
        if let Some(sending) = sending {
            sending.aborted.store(true, Ordering::SeqCst);
            let _ = sending.end().await;
        }
        Ok(())
    }

    async fn progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        let sending = lock(&self.shared.world).migrations.get(&vm).cloned();
        Ok(sending.map(|sending| *lock(&sending.progress)))
    }

    async fn ping_agent(&self, _: VmId) -> Result<Option<bool>, DriverError> {
        Ok(None)
    }
}
