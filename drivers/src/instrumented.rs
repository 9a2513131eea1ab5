//! Metrics and traces for driver calls.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    path::PathBuf,
    sync::Arc,
    time::Instant,
};

use async_trait::async_trait;
use domain::{
    Fence,
    disk::{CopyTask, DiskFiles, DiskId, DiskOwner, Layer},
    host::{Capability, DiskUsage},
    id::{DiskKeyId, PoolId, VmId, VolumeId},
    instance::{Awaited, MigrationEndpoint},
    name::Name,
    operation::Progress,
    orphan::FoundCopy,
    replica::Transfer,
    vm::{BridgeName, Cpus, RateLimits},
};
use telemetry::trace::{self, Span};
use tokio::sync::broadcast;

use crate::{
    Adoptable, Backup, Blocks, Console, Driver, DriverError, ForeignVm, HostObservation, Inventory,
    LaunchSpec, ListedCopy, Listing, Market, Migration, Observation, Orphan, OutgoingMigration,
    Owner, Part, Pause, Reconfigure, ReleaseRequest, RestoreFiles, Screen, SnapshotFiles,
    Transfers, Undelete, Usage,
    device::Device,
    guest_access::{AgentAction, AgentResult, GuestAccess, SshSocket},
    health::{CheckResult, HealthCheck},
    metrics,
    stream::Source,
};

/// Wraps a driver to count, time and trace its calls, without changing their behaviour.
pub struct InstrumentedDriver {
    kind: &'static str,
    driver: Arc<dyn Driver>,
}

impl InstrumentedDriver {
    /// Wraps `driver`. `kind` is its label in metrics and spans.
    #[must_use]
    pub fn new(kind: &'static str, driver: Arc<dyn Driver>) -> InstrumentedDriver {
        InstrumentedDriver { kind, driver }
    }

    async fn call<T>(
        &self,
        name: &'static str,
        call: impl Future<Output = Result<T, DriverError>>,
    ) -> Result<T, DriverError> {
        let started = Instant::now();
        let mut timer = CallTimer { driver: self.kind, name, started, outcome: "given_up" };
        let result = call.await;
        timer.outcome = result.as_ref().map_or_else(|error| error.kind.as_str(), |_| "ok");
        result
    }

    /// Like `call`, for calls that change something. Also adds a span to the current trace.
    async fn traced_call<T>(
        &self,
        name: &'static str,
        call: impl Future<Output = Result<T, DriverError>>,
    ) -> Result<T, DriverError> {
        let span =
            trace::current().and_then(|parent| Span::child_of(parent, format!("driver.{name}")));
        let Some(mut span) = span else { return self.call(name, call).await };
        span.set_attribute("novacron.driver", self.kind);
        // The driver's requests to a cloud become child spans.
        let result = trace::within(span.context(), self.call(name, call)).await;
        if let Err(error) = &result {
            span.fail(error.to_string());
        }
        result
    }
}

/// Records a call's metrics when dropped, so that cancelled calls are counted too.
struct CallTimer {
    driver: &'static str,
    name: &'static str,
    started: Instant,
    outcome: &'static str,
}

impl Drop for CallTimer {
    fn drop(&mut self) {
        let took = self.started.elapsed().as_secs_f64();
        metrics::CALLS.of([self.driver, self.name, self.outcome]).increment(1);
        metrics::CALL_SECONDS.of([self.driver, self.name]).record(took);
    }
}

/// Implements a trait of drivers. The closure finds it in the wrapped driver. Each line passes a method on through `call` or
/// `traced_call`, and can end with its name in metrics if that differs. A last block has the trait's other methods.
macro_rules! instrument {
    (
        $trait:ident, |$driver:ident| $inner:expr;
        $($how:ident $method:ident($($argument:ident: $type:ty),*) -> $result:ty $(, $name:literal)?;)+
        $({ $($other:item)+ })?
    ) => {
        #[async_trait]
        impl $trait for InstrumentedDriver {
            $(async fn $method(&self, $($argument: $type),*) -> Result<$result, DriverError> {
                let $driver = &self.driver;
                self.$how([$($name,)? stringify!($method)][0], $inner.$method($($argument),*)).await
            })+
            $($($other)+)?
        }
    };
}

instrument! {
    Driver, |driver| driver;
    call inventory() -> Inventory;
    call observe(vm: VmId) -> Observation;
    call awaited(vm: VmId) -> Option<Awaited>;
    call observe_all() -> HostObservation;
    traced_call prepare(launch: &LaunchSpec) -> ();
    traced_call start(launch: &LaunchSpec) -> ();
    traced_call shutdown(vm: VmId, fence: Fence) -> ();
    traced_call kill(vm: VmId, fence: Fence) -> ();
    traced_call reboot(vm: VmId, fence: Fence) -> ();
    traced_call resume(vm: VmId, fence: Fence, lease: Fence) -> ();
    traced_call release(vm: VmId, fence: Fence) -> ();
    traced_call release_keep_disks(request: &ReleaseRequest, fence: Fence) -> (), "set_aside";
    call orphans(placed: &BTreeSet<VmId>) -> Vec<Orphan>;
    traced_call delete_orphan(id: &str) -> ();
    call set_owner(owner: &Owner) -> (), "own";
    call pools() -> BTreeMap<Name, PoolId>;
    call bridges() -> Option<BTreeSet<BridgeName>>;
    call space() -> DiskUsage;
    traced_call discard(vm: VmId, fence: Fence, pool: &Name, identity: PoolId) -> ();
    call console_log(vm: VmId, offset: u64, bytes_max: usize) -> (Vec<u8>, u64);
    call usage(vm: VmId) -> Usage;
    call layers(vm: VmId) -> u32;
    call cpus() -> Cpus;
    call addresses(vm: VmId) -> Vec<IpAddr>;
    call check_health(vm: VmId, check: &HealthCheck) -> CheckResult;
    call foreign() -> Vec<ForeignVm>;
    call adoptable(domain: &str) -> Adoptable;
    call lacks() -> BTreeSet<Capability>;
    call devices(all: bool) -> Vec<Device>;
    traced_call mark_cleaned(address: &str) -> ();
    call set_rate_limits(vm: VmId, fence: Fence, limits: &RateLimits) -> ();
    call send_keys(ids: Vec<DiskKeyId>) -> ();
    {
        fn changes(&self) -> broadcast::Receiver<VmId> {
            self.driver.changes()
        }

        fn migration(&self) -> Result<&dyn Migration, DriverError> {
            self.driver.migration().map(|_| self as &dyn Migration)
        }

        fn pausing(&self) -> Result<&dyn Pause, DriverError> {
            self.driver.pausing().map(|_| self as &dyn Pause)
        }

        fn console(&self) -> Result<&dyn Console, DriverError> {
            self.driver.console().map(|_| self as &dyn Console)
        }

        fn reconfiguring(&self) -> Result<&dyn Reconfigure, DriverError> {
            self.driver.reconfiguring().map(|_| self as &dyn Reconfigure)
        }

        fn screen(&self) -> Result<&dyn Screen, DriverError> {
            self.driver.screen().map(|_| self as &dyn Screen)
        }

        fn backup(&self) -> Result<&dyn Backup, DriverError> {
            self.driver.backup().map(|_| self as &dyn Backup)
        }

        fn guest_access(&self) -> Result<&dyn GuestAccess, DriverError> {
            self.driver.guest_access().map(|_| self as &dyn GuestAccess)
        }

        fn transfers(&self) -> Result<&dyn Transfers, DriverError> {
            self.driver.transfers().map(|_| self as &dyn Transfers)
        }

        fn listing(&self) -> Result<&dyn Listing, DriverError> {
            self.driver.listing().map(|_| self as &dyn Listing)
        }

        fn undelete(&self) -> Result<&dyn Undelete, DriverError> {
            self.driver.undelete().map(|_| self as &dyn Undelete)
        }

        fn encryption(&self) -> Result<&dyn crate::Encryption, DriverError> {
            self.driver.encryption()
        }

        fn set_key_source(&self, source: crate::KeySource) {
            self.driver.set_key_source(source);
        }

        fn market(&self) -> Option<&dyn Market> {
            self.driver.market()
        }
    }
}

instrument! {
    Reconfigure, |driver| driver.reconfiguring()?;
    traced_call reconfigure(launch: &LaunchSpec) -> ();
    traced_call remove_volume(files: &DiskFiles) -> ();
    traced_call copy_volume(task: &CopyTask, launch: Option<&LaunchSpec>) -> Option<Progress>;
    {
        fn rebuilds(&self) -> bool {
            self.driver.reconfiguring().is_ok_and(Reconfigure::rebuilds)
        }
    }
}

instrument! {
    Pause, |driver| driver.pausing()?;
    traced_call pause(vm: VmId, fence: Fence) -> ();
}

instrument! {
    Console, |driver| driver.console()?;
    call console_socket(vm: VmId) -> PathBuf;
}

instrument! {
    Screen, |driver| driver.screen()?;
    call screen_socket(vm: VmId) -> PathBuf;
    call screenshot(vm: VmId) -> Vec<u8>, "picture";
}

instrument! {
    Migration, |driver| driver.migration()?;
    traced_call receive(launch: &LaunchSpec) -> MigrationEndpoint;
    traced_call send(outgoing: &OutgoingMigration) -> ();
    traced_call abort(vm: VmId, fence: Fence) -> ();
    call progress(vm: VmId) -> Option<Progress>;
    call ping_agent(vm: VmId) -> Option<bool>, "answers";
    {
        fn sends_layers(&self) -> bool {
            self.driver.migration().is_ok_and(Migration::sends_layers)
        }
    }
}

instrument! {
    Backup, |driver| driver.backup()?;
    traced_call snapshot_files(launch: &LaunchSpec, snapshot: Layer, since: Option<Layer>) -> SnapshotFiles;
    traced_call restore_files(launch: &LaunchSpec, disks: &[DiskId]) -> RestoreFiles;
}

instrument! {
    Listing, |driver| driver.listing()?;
    call list_copies(pool: Option<&(Name, PoolId)>) -> Vec<ListedCopy>;
    call inspect_copy(copy: &ListedCopy) -> FoundCopy;
    traced_call assign_copy(copy: &ListedCopy, owner: DiskOwner) -> ();
}

instrument! {
    Undelete, |driver| driver.undelete()?;
    traced_call release_retaining(vm: VmId, fence: Fence) -> ();
}

instrument! {
    GuestAccess, |driver| driver.guest_access()?;
    call ssh_socket(vm: VmId) -> SshSocket;
    call call_agent(vm: VmId, action: AgentAction) -> AgentResult;
}

instrument! {
    Transfers, |driver| driver.transfers()?;
    call check_layers(launch: &LaunchSpec) -> ();
    call read_changes(launch: &LaunchSpec, transfer: Transfer, cursor: Vec<u8>) -> bytes::Bytes;
    call write_changes(launch: &LaunchSpec, transfer: Transfer, chunk: bytes::Bytes) -> Option<Vec<u8>>;
    call read_blocks(launch: &LaunchSpec, part: Part, layers: (Layer, Layer), offset: u64) -> Blocks;
    call write_blocks(launch: &LaunchSpec, part: Part, blocks: Blocks) -> ();
    call open_stream(launch: &LaunchSpec, source: Option<Source>) -> PathBuf;
    call remove_replica(vm: VmId, number: u64) -> ();
    call release_volume(request: &ReleaseRequest, copy: (VolumeId, u64), keep: bool) -> ();
}
