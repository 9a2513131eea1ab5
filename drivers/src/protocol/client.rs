//! The gRPC client of the driver protocol, used by the node.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    path::Path,
    time::Duration,
};

use async_trait::async_trait;
use domain::{
    Fence,
    host::{Capability, DiskUsage},
    id::{DiskKeyId, PoolId, VmId},
    instance::Awaited,
    limit::ADDRESSES_MAX,
    name::Name,
    vm::{BridgeName, Cpus, RateLimits},
};
use proto::driver::{self as pb, driver_client::DriverClient};
use tokio::{
    net::UnixStream,
    sync::{broadcast, watch},
};
use tonic::transport::{Channel, Endpoint};

use super::{
    PROTOCOL,
    foreign::read_adoptable,
    from_status,
    hardware::{read_cpus, read_devices},
    host::{read_bridges, read_inventory, read_lacks, read_usage},
    parse_kind, parse_vm, protocol_error, read_observation,
    storage::{read_orphan, read_space, write_owner},
    write_launch,
};
use crate::{
    Adoptable, Backup, Console, Driver, DriverError, ErrorKind, FOREIGN_MAX, ForeignVm,
    HostObservation, Inventory, KeySource, LaunchSpec, Migration, ORPHANS_MAX, Observation, Orphan,
    Owner, Pause, Reconfigure, ReleaseRequest, SCREENSHOT_BYTES_MAX, Screen, Transfers, Undelete,
    Usage,
    device::Device,
    guest_access::GuestAccess,
    health::{CheckResult, HealthCheck},
};

/// A driver in another process. Connects on first use, and reconnects after the driver restarts.
pub struct RemoteDriver {
    client: DriverClient<Channel>,
    changes: broadcast::Sender<VmId>,
    listener: tokio::task::JoinHandle<()>,
    key_source: watch::Sender<Option<KeySource>>,
}

/// Changes buffered for a slow subscriber. After an overflow it must observe all instances.
const CHANGES_MAX: usize = 1_024;

impl RemoteDriver {
    /// Creates a client for `socket`, which need not exist yet.
    #[must_use]
    pub fn new(socket: &Path) -> RemoteDriver {
        let socket = socket.to_owned();
        let connector = tower::service_fn(move |_: tonic::transport::Uri| {
            let socket = socket.clone();
            async move {
                let stream = UnixStream::connect(socket).await?;
                Ok::<_, std::io::Error>(hyper_util::rt::TokioIo::new(stream))
            }
        });
        // With the default of 16 KiB, a disk's chunk takes over a hundred frames.
        let endpoint = Endpoint::from_static("http://driver").max_frame_size(1 << 20);
        let channel = endpoint.connect_with_connector_lazy(connector);
        // Screenshots are the largest responses.
        let client = DriverClient::new(channel).max_decoding_message_size(2 * SCREENSHOT_BYTES_MAX);
        let (changes, _) = broadcast::channel(CHANGES_MAX);
        let listener = tokio::spawn(listen(client.clone(), changes.clone()));
        RemoteDriver { client, changes, listener, key_source: watch::Sender::new(None) }
    }

    fn call(vm: VmId, fence: Fence) -> pb::Call {
        pb::Call { vm: vm.to_string(), fence: fence.as_u64() }
    }
}

impl Drop for RemoteDriver {
    fn drop(&mut self) {
        self.listener.abort();
    }
}

/// Forwards the driver's change events, and reconnects after it restarts.
async fn listen(mut client: DriverClient<Channel>, changes: broadcast::Sender<VmId>) {
    const RETRY_DELAY: Duration = Duration::from_millis(500);
    loop {
        if let Ok(stream) = client.changes(pb::ChangesRequest {}).await {
            let mut stream = stream.into_inner();
            while let Ok(Some(change)) = stream.message().await {
                if let Ok(vm) = change.vm.parse() {
                    let _ = changes.send(vm);
                }
            }
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Makes a call, and converts a failure to a `DriverError`.
macro_rules! call {
    ($self:ident.$method:ident($message:expr)) => {
        $self
            .client
            .clone()
            .$method($message)
            .await
            .map(tonic::Response::into_inner)
            .map_err(|status| from_status(&status))
    };
}

// Declared here, because they use `call!`.
mod capabilities;
mod listing;

impl RemoteDriver {
    /// Sends the keys that a call with `launch` needs, and encodes it.
    async fn order(&self, launch: &LaunchSpec) -> Result<pb::Order, DriverError> {
        self.send_keys(launch.disks.keys().collect()).await?;
        Ok(write_launch(launch))
    }
}

#[async_trait]
impl Driver for RemoteDriver {
    async fn inventory(&self) -> Result<Inventory, DriverError> {
        let handshake = call!(self.handshake(pb::HandshakeRequest { protocol: PROTOCOL }))?;
        if handshake.protocol != PROTOCOL {
            let message =
                format!("the driver speaks protocol {}, not {PROTOCOL}", handshake.protocol);
            return Err(DriverError::new(ErrorKind::Protocol, message));
        }
        read_inventory(call!(self.get_inventory(pb::InventoryRequest {}))?)
    }

    async fn observe(&self, vm: VmId) -> Result<Observation, DriverError> {
        let request = pb::ObserveRequest { vm: vm.to_string() };
        read_observation(&call!(self.observe(request))?)
    }

    async fn observe_all(&self) -> Result<HostObservation, DriverError> {
        let seen = call!(self.observe_all(pb::ObserveAllRequest { knows_unseen: true }))?;
        let unseen = |unseen: pb::Unseen| {
            Ok((parse_vm(&unseen.vm)?, DriverError::new(parse_kind(&unseen.kind), unseen.message)))
        };
        let problem = |problem: pb::Problem| {
            let vm = (!problem.vm.is_empty()).then(|| parse_vm(&problem.vm)).transpose()?;
            Ok(crate::DriverProblem { vm, activity: problem.activity, error: problem.error })
        };
        Ok(HostObservation {
            problems: seen.problems.into_iter().map(problem).collect::<Result<_, DriverError>>()?,
            instances: seen.bodies.iter().map(read_observation).collect::<Result<_, _>>()?,
            errors: seen.unseen.into_iter().map(unseen).collect::<Result<_, DriverError>>()?,
        })
    }

    async fn prepare(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        call!(self.prepare(self.order(launch).await?)).map(drop)
    }

    async fn start(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        call!(self.start(self.order(launch).await?)).map(drop)
    }

    async fn awaited(&self, vm: VmId) -> Result<Option<Awaited>, DriverError> {
        match self.client.clone().get_awaited(pb::AwaitedRequest { vm: vm.to_string() }).await {
            Ok(response) => {
                let pb::Awaited { reason, done_bytes, total_bytes } = response.into_inner();
                Ok((!reason.is_empty()).then_some(Awaited { reason, done_bytes, total_bytes }))
            }
            Err(status) if status.code() == tonic::Code::Unimplemented => Ok(None),
            Err(status) => Err(from_status(&status)),
        }
    }

    async fn shutdown(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self.shutdown(RemoteDriver::call(vm, fence))).map(drop)
    }

    async fn kill(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self.kill(RemoteDriver::call(vm, fence))).map(drop)
    }

    async fn reboot(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self.reboot(RemoteDriver::call(vm, fence))).map(drop)
    }

    async fn resume(&self, vm: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError> {
        let call =
            pb::Resumption { vm: vm.to_string(), fence: fence.as_u64(), lease: lease.as_u64() };
        call!(self.resume(call)).map(drop)
    }

    async fn release(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self.release(RemoteDriver::call(vm, fence))).map(drop)
    }

    async fn release_keep_disks(
        &self,
        request: &ReleaseRequest,
        fence: Fence,
    ) -> Result<(), DriverError> {
        let ReleaseRequest { vm, project, name, reason } = request.clone();
        let (vm, fence) = (vm.to_string(), fence.as_u64());
        call!(self.set_aside(pb::Aside { vm, fence, project, name, why: reason })).map(drop)
    }

    async fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError> {
        let placed = placed.iter().map(ToString::to_string).collect();
        let orphans = call!(self.list_orphans(pb::OrphansRequest { placed }))?.orphans;
        Ok(orphans.into_iter().take(ORPHANS_MAX).map(read_orphan).collect())
    }

    async fn delete_orphan(&self, id: &str) -> Result<(), DriverError> {
        call!(self.delete_orphan(pb::DeleteOrphanRequest { id: id.to_owned() })).map(drop)
    }

    async fn set_owner(&self, owner: &Owner) -> Result<(), DriverError> {
        call!(self.own(write_owner(owner))).map(drop)
    }

    async fn pools(&self) -> Result<BTreeMap<Name, PoolId>, DriverError> {
        let pools = call!(self.get_pools(pb::PoolsRequest {}))?.pools;
        let read = |(name, id): (String, String)| {
            Ok((Name::new(&name).map_err(protocol_error)?, id.parse().map_err(protocol_error)?))
        };
        pools.into_iter().map(read).collect()
    }

    async fn bridges(&self) -> Result<Option<BTreeSet<BridgeName>>, DriverError> {
        match self.client.clone().get_bridges(pb::BridgesRequest {}).await {
            Ok(bridges) => Ok(read_bridges(bridges.get_ref())),
            Err(status) if status.code() == tonic::Code::Unimplemented => Ok(None),
            Err(status) => Err(from_status(&status)),
        }
    }

    async fn space(&self) -> Result<DiskUsage, DriverError> {
        read_space(call!(self.get_space(pb::SpaceRequest {}))?)
    }

    async fn discard(
        &self,
        vm: VmId,
        fence: Fence,
        pool: &Name,
        identity: PoolId,
    ) -> Result<(), DriverError> {
        let (vm, fence) = (vm.to_string(), fence.as_u64());
        let (pool, identity) = (pool.to_string(), identity.to_string());
        call!(self.discard(pb::DiscardRequest { vm, fence, pool, identity })).map(drop)
    }

    fn changes(&self) -> broadcast::Receiver<VmId> {
        self.changes.subscribe()
    }

    async fn console_log(
        &self,
        vm: VmId,
        offset: u64,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, u64), DriverError> {
        let bytes_max = u32::try_from(bytes_max).unwrap_or(u32::MAX);
        let request = pb::ConsoleLogRequest { vm: vm.to_string(), offset, bytes_max };
        let log = call!(self.get_console_log(request))?;
        Ok((log.data.to_vec(), log.next_offset))
    }

    async fn usage(&self, vm: VmId) -> Result<Usage, DriverError> {
        let usage = call!(self.get_usage(pb::UsageRequest { vm: vm.to_string() }))?;
        Ok(read_usage(&usage))
    }

    async fn cpus(&self) -> Result<Cpus, DriverError> {
        call!(self.get_cpus(pb::CpusRequest {})).map(read_cpus)
    }

    async fn devices(&self, all: bool) -> Result<Vec<Device>, DriverError> {
        call!(self.list_devices(pb::DevicesRequest { all })).map(read_devices)
    }

    async fn set_rate_limits(
        &self,
        vm: VmId,
        fence: Fence,
        limits: &RateLimits,
    ) -> Result<(), DriverError> {
        let request = pb::RateLimitsRequest {
            vm: vm.to_string(),
            fence: fence.as_u64(),
            disk_iops: limits.disks.iops,
            disk_mib_per_second: limits.disks.bandwidth_mib_s,
            nics_mbit: limits
                .nics_mbit
                .iter()
                .map(|(mac, mbit)| (mac.to_string(), *mbit))
                .collect(),
        };
        call!(self.set_rate_limits(request)).map(drop)
    }

    async fn layers(&self, vm: VmId) -> Result<u32, DriverError> {
        Ok(call!(self.count_layers(pb::ObserveRequest { vm: vm.to_string() }))?.layers)
    }

    async fn mark_cleaned(&self, address: &str) -> Result<(), DriverError> {
        call!(self.mark_cleaned(pb::MarkCleanedRequest { address: address.to_owned() })).map(drop)
    }

    async fn addresses(&self, vm: VmId) -> Result<Vec<IpAddr>, DriverError> {
        let found = call!(self.get_addresses(pb::AddressesRequest { vm: vm.to_string() }))?;
        let found = found.addresses.iter().take(ADDRESSES_MAX);
        found.map(|address| address.parse().map_err(protocol_error)).collect()
    }

    async fn check_health(
        &self,
        vm: VmId,
        check: &HealthCheck,
    ) -> Result<CheckResult, DriverError> {
        let request = pb::HealthRequest { vm: vm.to_string(), check: check.to_string() };
        let pb::HealthResult { passed, problem } = call!(self.check_health(request))?;
        Ok(CheckResult::passed_if(passed, &problem))
    }

    async fn foreign(&self) -> Result<Vec<ForeignVm>, DriverError> {
        let foreign = call!(self.list_foreign(pb::ForeignRequest {}))?.domains.into_iter();
        let foreign = foreign.map(|pb::Foreign { name, uuid, running }| ForeignVm {
            name,
            uuid,
            running,
            ..ForeignVm::default()
        });
        Ok(foreign.take(FOREIGN_MAX).collect())
    }

    async fn adoptable(&self, domain: &str) -> Result<Adoptable, DriverError> {
        let request = pb::AdoptableRequest { domain: domain.to_owned() };
        read_adoptable(call!(self.get_adoptable(request))?)
    }

    // The remote driver refuses unsupported calls itself.
    fn migration(&self) -> Result<&dyn Migration, DriverError> {
        Ok(self)
    }

    fn pausing(&self) -> Result<&dyn Pause, DriverError> {
        Ok(self)
    }

    fn console(&self) -> Result<&dyn Console, DriverError> {
        Ok(self)
    }

    fn reconfiguring(&self) -> Result<&dyn Reconfigure, DriverError> {
        Ok(self)
    }

    fn screen(&self) -> Result<&dyn Screen, DriverError> {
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

    fn listing(&self) -> Result<&dyn crate::Listing, DriverError> {
        Ok(self)
    }

    fn undelete(&self) -> Result<&dyn Undelete, DriverError> {
        Ok(self)
    }

    async fn send_keys(&self, ids: Vec<DiskKeyId>) -> Result<(), DriverError> {
        let source = self.key_source.borrow().clone();
        for id in ids {
            let key =
                source.as_ref().map_or(Err("the node is starting".to_owned()), |source| source(id));
            let key = key.map_err(|reason| {
                DriverError::new(
                    ErrorKind::Transient,
                    format!("cannot open an encrypted disk: {reason}"),
                )
            })?;
            call!(self.add_key(pb::DiskKey { id: id.to_string(), key: key.into_text() }))?;
        }
        Ok(())
    }

    fn set_key_source(&self, source: KeySource) {
        self.key_source.send_replace(Some(source));
    }

    async fn lacks(&self) -> Result<BTreeSet<Capability>, DriverError> {
        Ok(read_lacks(&call!(self.get_inventory(pb::InventoryRequest {}))?))
    }
}
