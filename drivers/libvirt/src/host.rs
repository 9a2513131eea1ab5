//! The host's shared state, and the implementation of `Driver`.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    net::IpAddr,
    path::PathBuf,
    sync::{Arc, OnceLock},
};

use anyhow::{Context, Result};
use async_trait::async_trait;
use domain::{
    Fence,
    host::{Capability, DiskUsage},
    id::{PoolId, VmId},
    instance::Awaited,
    name::Name,
    vm::{BridgeName, Cpus, RateLimits},
};
use drivers::{
    Adoptable, Backup, Console, Driver, DriverError, ErrorKind, ForeignVm, HostObservation,
    Inventory, LaunchSpec, Migration, Observation, Orphan, Owner, Pause, Reconfigure,
    ReleaseRequest, Screen, Transfers, Undelete, Usage,
    device::Device,
    guest_access::GuestAccess,
    health::{CheckResult, HealthCheck},
};
use parking_lot::Mutex;
use tokio::sync::broadcast;

pub(crate) use crate::context::CallContext;
use crate::{
    Options,
    background::BackgroundTasks,
    calls::{CallKind, CallLimits},
    context::Guard,
    disk::{
        commit::OfflineMerge,
        copy::{self, CopyJob},
        removals::Removals,
        user::QemuUser,
    },
    guest::{
        cpu, devices::HostDevices, file_systems::FileSystems, firmware, firmware_state, hotplug,
    },
    instance_locks::InstanceLocks,
    libvirt::{
        connections::{Connections, unreachable},
        event::{self, EventHandler, Listener},
    },
    migration::MigrationJob,
    network::{bridges, taps::NetProcess},
    problems::{self, Step},
    progress::OpenCalls,
    record::{IdleRecords, Records},
    store::pools::Pools,
    transfer::OpenTransfers,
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
    /// The socket of the host's guard, if any: the process that kills guests when the host's lease expires.
    pub(crate) guard_socket: Option<PathBuf>,
    pub(crate) net: Option<NetProcess>,
    pub(crate) pools: Pools,
    pub(crate) devices: HostDevices,
    /// The directory in which libvirt keeps the state of TPMs.
    pub(crate) tpm_state_dir: PathBuf,
    pub(crate) domain_logs_dir: PathBuf,
    pub(crate) connections: Connections,
    pub(crate) events: Arc<EventHandler>,
    listener: Mutex<Option<Listener>>,
    pub(crate) records: Records,
    pub(crate) idle_records: Mutex<IdleRecords>,
    pub(crate) instances_dir: PathBuf,
    pub(crate) limits: CallLimits,
    pub(crate) open_calls: OpenCalls,
    /// Serialises the changes to each instance.
    pub(crate) locks: InstanceLocks,
    /// Serialises the queries to each QEMU.
    pub(crate) query_locks: InstanceLocks,
    /// Serialises users' requests to each guest's agent.
    pub(crate) agent_locks: InstanceLocks,
    pub(crate) file_systems: FileSystems,
    /// The user that QEMU runs as, cached on first use.
    pub(crate) qemu_user_cache: OnceLock<Option<QemuUser>>,
    /// Held while a network is created or removed.
    pub(crate) network_lock: Mutex<()>,
    /// Outgoing migrations that this process started.
    pub(crate) migrations: Mutex<HashMap<VmId, Arc<MigrationJob>>>,
    /// The queue of VMs with layers to merge or a guest to resume.
    pub(crate) background: BackgroundTasks,
    /// Layer merges of stopped guests.
    pub(crate) offline_merges: Mutex<HashMap<VmId, Arc<OfflineMerge>>>,
    /// Disk copies in progress.
    pub(crate) copy_jobs: Mutex<HashMap<copy::CopyKey, Arc<CopyJob>>>,
    pub(crate) removals: Removals,
    pub(crate) transfers: OpenTransfers,
}

impl LibvirtHost {
    pub(crate) fn open(options: &Options) -> Result<LibvirtHost> {
        let Options { uri, state, .. } = options;
        let instances = state.join("bodies");
        std::fs::create_dir_all(&instances)
            .with_context(|| format!("cannot create {}", instances.display()))?;
        let host = Host {
            virt_type: options.virt_type.clone(),
            migration_address: options.migration_uri.clone(),
            guard_socket: options.guard.clone(),
            net: options.network_socket.clone().map(NetProcess::new),
            pools: Pools::new(&options.pools, state)?,
            devices: HostDevices::open(&options.devices, state)?,
            tpm_state_dir: (options.tpm_state.clone())
                .unwrap_or_else(|| firmware_state::default_tpm_state_dir(uri)),
            domain_logs_dir: options.domain_logs.clone(),
            connections: Connections::new(uri),
            events: Arc::new(EventHandler::new()),
            listener: Mutex::default(),
            records: Records::open(state)?,
            idle_records: Mutex::default(),
            instances_dir: instances.canonicalize()?,
            limits: CallLimits::new(options.pools.len()),
            open_calls: OpenCalls::default(),
            locks: InstanceLocks::default(),
            query_locks: InstanceLocks::default(),
            file_systems: FileSystems::default(),
            agent_locks: InstanceLocks::default(),
            qemu_user_cache: OnceLock::new(),
            network_lock: Mutex::default(),
            migrations: Mutex::default(),
            background: BackgroundTasks::default(),
            offline_merges: Mutex::default(),
            copy_jobs: Mutex::default(),
            removals: Removals::default(),
            transfers: OpenTransfers::default(),
        };
        Ok(LibvirtHost { host: Arc::new(host) })
    }

    /// Makes the first connection, so that a wrong URI fails at startup.
    pub(crate) fn listen(&self) -> Result<()> {
        self.host.listen().map_err(|error| anyhow::anyhow!("{error}"))
    }
}

impl Host {
    /// Subscribes to libvirt's events, unless the subscription is still connected.
    pub(crate) fn listen(&self) -> Result<(), DriverError> {
        let mut listener = self.listener.lock();
        if !listener.as_ref().is_some_and(Listener::is_connected) {
            *listener = None;
            let listening = event::listen(self.connections.open()?, &self.events);
            *listener = Some(listening.map_err(|error| unreachable(&error))?);
            if self.net.is_some() {
                // libvirt may have restored a guest meanwhile, whose taps must be connected.
                self.records.ids().into_iter().for_each(|vm| drop(self.events.changes.send(vm)));
            }
        }
        Ok(())
    }
}

#[async_trait]
impl Driver for LibvirtHost {
    async fn inventory(&self) -> Result<Inventory, DriverError> {
        self.run_read_only(CallContext::inventory).await
    }

    async fn observe(&self, vm: VmId) -> Result<Observation, DriverError> {
        if let Some(departure) = self.host.departure(vm) {
            return Ok(departure);
        }
        let observation = self.with_lock(vm, move |ctx| ctx.observation(vm)).await?;
        Ok(self.with_halt_reason(observation).await)
    }

    async fn observe_all(&self) -> Result<HostObservation, DriverError> {
        let (mut all, needy) = self.run_read_only(CallContext::observe_all).await?;
        for vm in needy {
            let host = self.clone();
            tokio::spawn(async move {
                let inspected = host.with_lock(vm, move |ctx| ctx.observation(vm)).await;
                Step::of_vm(vm, "end or wake the VM's QEMU").report(inspected);
            });
        }
        all.problems = problems::lasting();

        let instances = std::mem::take(&mut all.instances)
            .into_iter()
            .map(|observation| self.with_halt_reason(observation));
        all.instances = futures_util::future::join_all(instances).await;
        Ok(all)
    }

    async fn prepare(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.with_disks(launch, CallContext::prepare).await
    }

    async fn start(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.with_disks(launch, CallContext::start).await
    }

    async fn awaited(&self, vm: VmId) -> Result<Option<Awaited>, DriverError> {
        Ok(self.host.open_calls.awaited(vm))
    }

    async fn shutdown(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.with_lock(vm, move |ctx| ctx.shutdown(vm, fence)).await
    }

    async fn kill(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.with_lock_or_kill(vm, fence, move |ctx| ctx.kill(vm, fence)).await
    }

    async fn reboot(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.with_lock(vm, move |ctx| ctx.reboot(vm, fence)).await
    }

    async fn resume(&self, vm: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError> {
        self.with_lock(vm, move |ctx| ctx.resume(vm, fence, lease)).await
    }

    async fn release(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.with_lock_or_kill(vm, fence, move |ctx| ctx.release(vm, fence)).await
    }

    async fn release_keep_disks(
        &self,
        request: &ReleaseRequest,
        fence: Fence,
    ) -> Result<(), DriverError> {
        let request = request.clone();
        self.with_lock_or_kill(request.vm, fence, move |ctx| {
            ctx.release_keep_disks(&request, fence)
        })
        .await
    }

    async fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError> {
        let placed = placed.clone();
        self.run_read_only(move |ctx| ctx.orphans(&placed)).await
    }

    async fn delete_orphan(&self, id: &str) -> Result<(), DriverError> {
        let id = id.to_owned();
        self.run_read_only(move |ctx| ctx.delete_orphan(&id)).await
    }

    async fn set_owner(&self, owner: &Owner) -> Result<(), DriverError> {
        let owner = *owner;
        self.run_read_only(move |ctx| ctx.files().set_owner(&owner)).await
    }

    async fn pools(&self) -> Result<BTreeMap<Name, PoolId>, DriverError> {
        self.run_read_only(|ctx| ctx.pools.ids()).await
    }

    async fn bridges(&self) -> Result<Option<BTreeSet<BridgeName>>, DriverError> {
        self.run_read_only(|_| Ok(bridges::list())).await
    }

    async fn space(&self) -> Result<DiskUsage, DriverError> {
        self.run_read_only(CallContext::disk_usage).await
    }

    fn changes(&self) -> broadcast::Receiver<VmId> {
        self.host.events.changes.subscribe()
    }

    async fn console_log(
        &self,
        vm: VmId,
        offset: u64,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, u64), DriverError> {
        self.run_read_only(move |ctx| ctx.read_console_log(vm, offset, bytes_max)).await
    }

    async fn usage(&self, vm: VmId) -> Result<Usage, DriverError> {
        // Do not queue behind a pending query: that would use up the permits of other guests.
        let pending = || {
            DriverError::new(
                ErrorKind::Transient,
                "libvirt has not answered the previous query yet",
            )
        };
        let query_lock = self.host.query_locks.try_take(vm).ok_or_else(pending)?;
        self.call(CallKind::Query, Some(query_lock), move |ctx| ctx.usage(vm)).await
    }

    async fn layers(&self, vm: VmId) -> Result<u32, DriverError> {
        self.with_lock(vm, move |ctx| ctx.count_layers(vm)).await
    }

    async fn cpus(&self) -> Result<Cpus, DriverError> {
        self.run_read_only(CallContext::cpus).await
    }

    async fn devices(&self, all: bool) -> Result<Vec<Device>, DriverError> {
        self.run_read_only(move |ctx| Ok(ctx.devices.list(all))).await
    }

    async fn set_rate_limits(
        &self,
        vm: VmId,
        fence: Fence,
        limits: &RateLimits,
    ) -> Result<(), DriverError> {
        let limits = limits.clone();
        self.with_lock(vm, move |ctx| ctx.set_rate_limits(vm, fence, &limits)).await
    }

    async fn mark_cleaned(&self, address: &str) -> Result<(), DriverError> {
        let address = address.to_owned();
        self.run_read_only(move |ctx| ctx.devices.mark_cleaned(&address)).await
    }

    async fn lacks(&self) -> Result<BTreeSet<Capability>, DriverError> {
        let mut lacks = self.run_read_only(|_| Ok(firmware::missing_capabilities())).await?;
        lacks.extend((!self.sends_layers()).then_some(Capability::MigrateLayers));
        lacks.extend((!self.has_networks()).then_some(Capability::Networks));
        let address_bits = self.run_read_only(|_| Ok(cpu::host_address_bits())).await?;
        if address_bits.is_some_and(|bits| bits < hotplug::ADDRESS_BITS_MIN) {
            lacks.insert(Capability::Hotplug);
        }
        Ok(lacks)
    }

    fn encryption(&self) -> Result<&dyn drivers::Encryption, DriverError> {
        Ok(self)
    }

    fn saves_memory(&self) -> bool {
        true
    }

    fn has_networks(&self) -> bool {
        self.host.net.is_some()
    }

    async fn addresses(&self, vm: VmId) -> Result<Vec<IpAddr>, DriverError> {
        self.query_qemu(vm, move |ctx| ctx.addresses(vm)).await
    }

    async fn check_health(
        &self,
        vm: VmId,
        check: &HealthCheck,
    ) -> Result<CheckResult, DriverError> {
        self.run_health_check(vm, check).await
    }

    async fn foreign(&self) -> Result<Vec<ForeignVm>, DriverError> {
        self.run_read_only(CallContext::foreign).await
    }

    async fn adoptable(&self, domain: &str) -> Result<Adoptable, DriverError> {
        let domain = domain.to_owned();
        self.run_read_only(move |ctx| ctx.adoptable(&domain)).await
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

    fn backup(&self) -> Result<&dyn Backup, DriverError> {
        Ok(self)
    }

    fn guest_access(&self) -> Result<&dyn GuestAccess, DriverError> {
        Ok(self)
    }

    fn transfers(&self) -> Result<&dyn Transfers, DriverError> {
        Ok(self)
    }

    fn listing(&self) -> Result<&dyn drivers::Listing, DriverError> {
        Ok(self)
    }

    fn undelete(&self) -> Result<&dyn Undelete, DriverError> {
        Ok(self)
    }
}

impl Guard<'_> {
    /// Asks the guard whether a guest may run under this host lease. Call it while the guest exists and is paused, so
    /// that the guard can find and kill it if the lease expires.
    pub(crate) fn check_guard_allows(&self, id: VmId, lease: Fence) -> Result<(), DriverError> {
        self.ask(id, lease)
            .map_err(|error| DriverError::new(ErrorKind::Transient, error.to_string()))
    }

    /// Like `check_guard_allows`, for a VM whose guest may not exist yet.
    pub(crate) fn check_lease_holds(&self, id: VmId, lease: Fence) -> Result<(), DriverError> {
        match self.ask(id, lease) {
            Err(guard::Error::Refused(reason)) if reason == guard::NO_GUEST => Ok(()),
            answer => {
                answer.map_err(|error| DriverError::new(ErrorKind::Transient, error.to_string()))
            }
        }
    }

    fn ask(&self, id: VmId, lease: Fence) -> Result<(), guard::Error> {
        let Some(guard_socket) = &self.guard_socket else { return Ok(()) };
        if guard::InjectedBug::IgnoresFence.is_active() {
            return Ok(());
        }

        guard::send(guard_socket, &guard::Request::MayExecute(lease.as_u64(), id.to_string()))
            .map(drop)
    }
}
