//! The host's shared state, and the implementation of `Driver`.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    net::IpAddr,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
    time::Duration,
};

use anyhow::{Context, Result};
use async_trait::async_trait;
use domain::{
    Fence,
    host::{Capability, Space},
    id::{PoolId, VmId},
    name::Name,
    vm::Cpus,
};
use drivers::{
    Adoptable, Aside, Console, Driver, DriverError, ErrorKind, Foreign, Halt, Inventory, Migration,
    Observation, Order, Orphan, Overview, Owner, Pause, Reconfigure, Screen, Usage,
};
use tokio::sync::broadcast;

pub(crate) use crate::calls::Inner;
use crate::{
    background::Chores,
    calls::{Kind, Places},
    disk::{
        commit::Commit,
        copy::{self, Copying},
        pool::Pools,
        user::User,
    },
    guest::firmware,
    instance_locks::Turns,
    libvirt::{
        connections::{Connections, unreachable},
        event::{self, Listener, News},
    },
    migration::Sending,
    record::{Idle, Records},
};

/// A host's libvirt and the driver's records.
#[derive(Clone)]
pub(crate) struct LibvirtHost {
    pub(crate) host: Arc<Host>,
}

/// State shared by all calls.
pub(crate) struct Host {
    pub(crate) virt_type: String,
    /// The URI at which other hosts reach this host's libvirt.
    pub(crate) migration_address: Option<String>,
    /// Where the host's guard listens, if it has one.
    pub(crate) guard: Option<PathBuf>,
    pub(crate) pools: Pools,
    pub(crate) connections: Connections,
    pub(crate) news: Arc<News>,
    listener: Mutex<Option<Listener>>,
    pub(crate) records: Records,
    pub(crate) idle: Mutex<Idle>,
    pub(crate) instances: PathBuf,
    pub(crate) places: Places,
    /// Serialises the changes to each instance.
    pub(crate) turns: Turns,
    /// Serialises the queries to each QEMU.
    pub(crate) questions: Turns,
    /// The user that QEMU runs as, cached on first use.
    pub(crate) user: OnceLock<Option<User>>,
    /// Held while a network is created or removed.
    pub(crate) networks: Mutex<()>,
    /// Outgoing migrations that this process started.
    sendings: Mutex<HashMap<VmId, Arc<Sending>>>,
    /// Background tasks.
    pub(crate) chores: Chores,
    /// Layer merges of stopped guests.
    pub(crate) commits: Mutex<HashMap<VmId, Arc<Commit>>>,
    /// Disk copies in progress.
    pub(crate) copies: Mutex<HashMap<copy::Key, Arc<Copying>>>,
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl LibvirtHost {
    pub(crate) fn open(
        uri: &str,
        state: &Path,
        virt_type: &str,
        migration_address: Option<String>,
        guard: Option<PathBuf>,
        pools: Pools,
    ) -> Result<LibvirtHost> {
        let instances = state.join("bodies");
        std::fs::create_dir_all(&instances)
            .with_context(|| format!("cannot create {}", instances.display()))?;
        let host = Host {
            virt_type: virt_type.to_owned(),
            migration_address,
            guard,
            pools,
            connections: Connections::to(uri),
            news: Arc::new(News::new()),
            listener: Mutex::default(),
            records: Records::open(state)?,
            idle: Mutex::default(),
            instances: instances.canonicalize()?,
            places: Places::new(),
            turns: Turns::default(),
            questions: Turns::default(),
            user: OnceLock::new(),
            networks: Mutex::default(),
            sendings: Mutex::default(),
            chores: Chores::default(),
            commits: Mutex::default(),
            copies: Mutex::default(),
        };
        Ok(LibvirtHost { host: Arc::new(host) })
    }

    /// Makes the first connection, so that a wrong URI fails at startup.
    pub(crate) fn listen(&self) -> Result<()> {
        self.host.listen().map_err(|error| anyhow::anyhow!("{error}"))
    }

    /// Refines a disk error to `Halt::NoSpace` if QEMU reports a full disk within 2 s.
    async fn explained(&self, seen: Observation) -> Observation {
        const PATIENCE: Duration = Duration::from_secs(2);
        if seen.halted != Some(Halt::DiskError) {
            return seen;
        }
        let vm = seen.vm;
        let asked = self.asking(vm, move |inner| inner.lacks_space(vm));
        match tokio::time::timeout(PATIENCE, asked).await {
            Ok(Ok(true)) => Observation { halted: Some(Halt::NoSpace), ..seen },
            Ok(Ok(false) | Err(_)) | Err(_) => seen,
        }
    }
}

impl Host {
    /// Subscribes to libvirt's events, unless the subscription is still connected.
    pub(crate) fn listen(&self) -> Result<(), DriverError> {
        let mut listener = lock(&self.listener);
        if !listener.as_ref().is_some_and(Listener::hears) {
            *listener = None;
            let listening = event::listen(self.connections.open()?, &self.news);
            *listener = Some(listening.map_err(|error| unreachable(&error))?);
        }
        Ok(())
    }

    /// Asks the guard whether a guest may execute under this lease. Call it while the guest exists and is paused, so
    /// that the guard can find the guest from then on.
    pub(crate) fn admit(&self, id: VmId, lease: Fence) -> Result<(), DriverError> {
        let Some(guard) = &self.guard else { return Ok(()) };
        if guard::InjectedBug::IgnoresFence.is_active() {
            return Ok(());
        }
        let asked = guard::ask(guard, &guard::Request::May(lease.as_u64(), id.to_string()));
        asked.map(drop).map_err(|error| DriverError::new(ErrorKind::Transient, error.to_string()))
    }

    pub(crate) fn sendings(&self) -> MutexGuard<'_, HashMap<VmId, Arc<Sending>>> {
        lock(&self.sendings)
    }
}

#[async_trait]
impl Driver for LibvirtHost {
    async fn inventory(&self) -> Result<Inventory, DriverError> {
        self.blocking(Inner::inventory).await
    }

    async fn observe(&self, vm: VmId) -> Result<Observation, DriverError> {
        let seen = self.on_instance(vm, move |inner| inner.observation(vm)).await?;
        Ok(self.explained(seen).await)
    }

    async fn observe_all(&self) -> Result<Overview, DriverError> {
        let (mut all, standing) = self.blocking(Inner::observe_all).await?;
        for vm in standing {
            // End the leftover QEMU in the background.
            let host = self.clone();
            tokio::spawn(
                async move { host.on_instance(vm, move |inner| inner.observation(vm)).await },
            );
        }
        let instances =
            std::mem::take(&mut all.instances).into_iter().map(|seen| self.explained(seen));
        all.instances = futures_util::future::join_all(instances).await;
        Ok(all)
    }

    async fn prepare(&self, order: &Order) -> Result<(), DriverError> {
        let order = order.clone();
        self.on_instance(order.vm, move |inner| inner.prepare(&order)).await
    }

    async fn start(&self, order: &Order) -> Result<(), DriverError> {
        let order = order.clone();
        self.on_instance(order.vm, move |inner| inner.start(&order)).await
    }

    async fn shutdown(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.on_instance(vm, move |inner| inner.shutdown(vm, fence)).await
    }

    async fn kill(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.on_doomed_instance(vm, fence, move |inner| inner.kill(vm, fence)).await
    }

    async fn reboot(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.on_instance(vm, move |inner| inner.reboot(vm, fence)).await
    }

    async fn resume(&self, vm: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError> {
        self.on_instance(vm, move |inner| inner.resume(vm, fence, lease)).await
    }

    async fn release(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.on_doomed_instance(vm, fence, move |inner| inner.release(vm, fence)).await
    }

    async fn set_aside(&self, aside: &Aside, fence: Fence) -> Result<(), DriverError> {
        let aside = aside.clone();
        self.on_doomed_instance(aside.vm, fence, move |inner| inner.set_aside(&aside, fence)).await
    }

    async fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError> {
        let placed = placed.clone();
        self.blocking(move |inner| inner.orphans(&placed)).await
    }

    async fn delete_orphan(&self, id: &str) -> Result<(), DriverError> {
        let id = id.to_owned();
        self.blocking(move |inner| inner.delete_orphan(&id)).await
    }

    async fn own(&self, owner: &Owner) -> Result<(), DriverError> {
        let owner = *owner;
        self.blocking(move |inner| inner.own(&owner)).await
    }

    async fn pools(&self) -> Result<BTreeMap<Name, PoolId>, DriverError> {
        self.blocking(|inner| inner.pools.identities()).await
    }

    async fn space(&self) -> Result<Space, DriverError> {
        self.blocking(Inner::space).await
    }

    async fn discard(
        &self,
        vm: VmId,
        fence: Fence,
        pool: &Name,
        identity: PoolId,
    ) -> Result<(), DriverError> {
        let pool = pool.clone();
        self.on_instance(vm, move |inner| {
            inner.records.claim(vm, fence)?;
            inner.pools.discard(&pool, identity, vm)
        })
        .await
    }

    fn changes(&self) -> broadcast::Receiver<VmId> {
        self.host.news.changes.subscribe()
    }

    async fn console_log(
        &self,
        vm: VmId,
        offset: u64,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, u64), DriverError> {
        self.blocking(move |inner| inner.console(vm, offset, bytes_max)).await
    }

    async fn usage(&self, vm: VmId) -> Result<Usage, DriverError> {
        // Do not queue behind a pending query: that would use up the permits of other guests.
        let unanswered = || {
            DriverError::new(
                ErrorKind::Transient,
                "libvirt has not answered the previous query yet",
            )
        };
        let turn = self.host.questions.try_take(vm).ok_or_else(unanswered)?;
        self.call(Kind::Ask, Some(turn), move |inner| inner.usage(vm)).await
    }

    async fn cpus(&self) -> Result<Cpus, DriverError> {
        self.blocking(Inner::cpus).await
    }

    async fn lacks(&self) -> Result<BTreeSet<Capability>, DriverError> {
        self.blocking(|_| Ok(firmware::missing())).await
    }

    async fn addresses(&self, vm: VmId) -> Result<Vec<IpAddr>, DriverError> {
        self.asking(vm, move |inner| inner.addresses(vm)).await
    }

    async fn foreign(&self) -> Result<Vec<Foreign>, DriverError> {
        self.blocking(Inner::foreign).await
    }

    async fn adoptable(&self, domain: &str) -> Result<Adoptable, DriverError> {
        let domain = domain.to_owned();
        self.blocking(move |inner| inner.adoptable(&domain)).await
    }

    fn migration(&self) -> Result<&dyn Migration, DriverError> {
        Ok(self)
    }

    fn pausing(&self) -> Result<&dyn Pause, DriverError> {
        Ok(self)
    }

    fn console(&self) -> Result<&dyn Console, DriverError> {
        Ok(self)
    }

    fn screen(&self) -> Result<&dyn Screen, DriverError> {
        Ok(self)
    }

    fn reconfiguring(&self) -> Result<&dyn Reconfigure, DriverError> {
        Ok(self)
    }
}

#[async_trait]
impl Pause for LibvirtHost {
    async fn pause(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.on_instance(vm, move |inner| inner.pause(vm, fence)).await
    }
}

#[async_trait]
impl Console for LibvirtHost {
    async fn console_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        self.blocking(move |inner| inner.console_socket(vm)).await
    }
}

#[async_trait]
impl Screen for LibvirtHost {
    async fn screen_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        self.blocking(move |inner| inner.screen_socket(vm)).await
    }

    async fn picture(&self, vm: VmId) -> Result<Vec<u8>, DriverError> {
        self.asking(vm, move |inner| inner.picture(vm)).await
    }
}
