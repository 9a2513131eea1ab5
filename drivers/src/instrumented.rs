//! Metrics and traces for driver calls.

mod transfer;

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
    disk::{CopyTask, DiskFiles, DiskId, Layer},
    host::{Capability, DiskUsage},
    id::{PoolId, VmId},
    instance::MigrationEndpoint,
    name::Name,
    operation::Progress,
    vm::{BridgeName, Cpus},
};
use telemetry::trace::{self, Span};
use tokio::sync::broadcast;

use crate::{
    Adoptable, Backup, Console, Driver, DriverError, ForeignVm, HostObservation, Inventory,
    LaunchSpec, Market, Migration, Observation, Orphan, OutgoingMigration, Owner, Pause,
    Reconfigure, ReleaseRequest, RestoreFiles, Screen, SnapshotFiles, Transfers, Undelete, Usage,
    guest_access::{AgentAction, AgentResult, GuestAccess, SshSocket},
    health::{CheckResult, HealthCheck},
    metrics,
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

#[async_trait]
impl Driver for InstrumentedDriver {
    async fn inventory(&self) -> Result<Inventory, DriverError> {
        self.call("inventory", self.driver.inventory()).await
    }

    async fn observe(&self, vm: VmId) -> Result<Observation, DriverError> {
        self.call("observe", self.driver.observe(vm)).await
    }

    async fn observe_all(&self) -> Result<HostObservation, DriverError> {
        self.call("observe_all", self.driver.observe_all()).await
    }

    async fn prepare(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.traced_call("prepare", self.driver.prepare(launch)).await
    }

    async fn start(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.traced_call("start", self.driver.start(launch)).await
    }

    async fn shutdown(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.traced_call("shutdown", self.driver.shutdown(vm, fence)).await
    }

    async fn kill(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.traced_call("kill", self.driver.kill(vm, fence)).await
    }

    async fn reboot(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.traced_call("reboot", self.driver.reboot(vm, fence)).await
    }

    async fn resume(&self, vm: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError> {
        self.traced_call("resume", self.driver.resume(vm, fence, lease)).await
    }

    async fn release(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.traced_call("release", self.driver.release(vm, fence)).await
    }

    async fn release_keep_disks(
        &self,
        request: &ReleaseRequest,
        fence: Fence,
    ) -> Result<(), DriverError> {
        self.traced_call("set_aside", self.driver.release_keep_disks(request, fence)).await
    }

    async fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError> {
        self.call("orphans", self.driver.orphans(placed)).await
    }

    async fn delete_orphan(&self, id: &str) -> Result<(), DriverError> {
        self.traced_call("delete_orphan", self.driver.delete_orphan(id)).await
    }

    async fn set_owner(&self, owner: &Owner) -> Result<(), DriverError> {
        self.call("own", self.driver.set_owner(owner)).await
    }

    async fn pools(&self) -> Result<BTreeMap<Name, PoolId>, DriverError> {
        self.call("pools", self.driver.pools()).await
    }

    async fn bridges(&self) -> Result<Option<BTreeSet<BridgeName>>, DriverError> {
        self.call("bridges", self.driver.bridges()).await
    }

    async fn space(&self) -> Result<DiskUsage, DriverError> {
        self.call("space", self.driver.space()).await
    }

    async fn discard(
        &self,
        vm: VmId,
        fence: Fence,
        pool: &Name,
        identity: PoolId,
    ) -> Result<(), DriverError> {
        self.traced_call("discard", self.driver.discard(vm, fence, pool, identity)).await
    }

    fn changes(&self) -> broadcast::Receiver<VmId> {
        self.driver.changes()
    }

    async fn console_log(
        &self,
        vm: VmId,
        offset: u64,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, u64), DriverError> {
        self.call("console_log", self.driver.console_log(vm, offset, bytes_max)).await
    }

    async fn usage(&self, vm: VmId) -> Result<Usage, DriverError> {
        self.call("usage", self.driver.usage(vm)).await
    }

    async fn cpus(&self) -> Result<Cpus, DriverError> {
        self.call("cpus", self.driver.cpus()).await
    }

    async fn addresses(&self, vm: VmId) -> Result<Vec<IpAddr>, DriverError> {
        self.call("addresses", self.driver.addresses(vm)).await
    }

    async fn check_health(
        &self,
        vm: VmId,
        check: &HealthCheck,
    ) -> Result<CheckResult, DriverError> {
        self.call("check_health", self.driver.check_health(vm, check)).await
    }

    async fn foreign(&self) -> Result<Vec<ForeignVm>, DriverError> {
        self.call("foreign", self.driver.foreign()).await
    }

    async fn adoptable(&self, domain: &str) -> Result<Adoptable, DriverError> {
        self.call("adoptable", self.driver.adoptable(domain)).await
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

    fn undelete(&self) -> Result<&dyn Undelete, DriverError> {
        self.driver.undelete().map(|_| self as &dyn Undelete)
    }

    fn market(&self) -> Option<&dyn Market> {
        self.driver.market()
    }

    async fn lacks(&self) -> Result<BTreeSet<Capability>, DriverError> {
        self.call("lacks", self.driver.lacks()).await
    }
}

#[async_trait]
impl Reconfigure for InstrumentedDriver {
    fn rebuilds(&self) -> bool {
        self.driver.reconfiguring().is_ok_and(Reconfigure::rebuilds)
    }

    async fn reconfigure(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        self.traced_call("reconfigure", self.driver.reconfiguring()?.reconfigure(launch)).await
    }

    async fn remove_volume(&self, files: &DiskFiles) -> Result<(), DriverError> {
        self.traced_call("remove_volume", self.driver.reconfiguring()?.remove_volume(files)).await
    }

    async fn copy_volume(
        &self,
        task: &CopyTask,
        launch: Option<&LaunchSpec>,
    ) -> Result<Option<Progress>, DriverError> {
        self.traced_call("copy_volume", self.driver.reconfiguring()?.copy_volume(task, launch))
            .await
    }
}

#[async_trait]
impl Pause for InstrumentedDriver {
    async fn pause(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.traced_call("pause", self.driver.pausing()?.pause(vm, fence)).await
    }
}

#[async_trait]
impl Console for InstrumentedDriver {
    async fn console_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        self.call("console_socket", self.driver.console()?.console_socket(vm)).await
    }
}

#[async_trait]
impl Screen for InstrumentedDriver {
    async fn screen_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        self.call("screen_socket", self.driver.screen()?.screen_socket(vm)).await
    }

    async fn screenshot(&self, vm: VmId) -> Result<Vec<u8>, DriverError> {
        self.call("picture", self.driver.screen()?.screenshot(vm)).await
    }
}

#[async_trait]
impl Migration for InstrumentedDriver {
    fn sends_layers(&self) -> bool {
        self.driver.migration().is_ok_and(Migration::sends_layers)
    }

    async fn receive(&self, launch: &LaunchSpec) -> Result<MigrationEndpoint, DriverError> {
        self.traced_call("receive", self.driver.migration()?.receive(launch)).await
    }

    async fn send(&self, outgoing: &OutgoingMigration) -> Result<(), DriverError> {
        self.traced_call("send", self.driver.migration()?.send(outgoing)).await
    }

    async fn abort(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.traced_call("abort", self.driver.migration()?.abort(vm, fence)).await
    }

    async fn progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        self.call("progress", self.driver.migration()?.progress(vm)).await
    }

    async fn ping_agent(&self, vm: VmId) -> Result<Option<bool>, DriverError> {
        self.call("answers", self.driver.migration()?.ping_agent(vm)).await
    }
}

#[async_trait]
impl Backup for InstrumentedDriver {
    async fn snapshot_files(
        &self,
        launch: &LaunchSpec,
        snapshot: Layer,
        since: Option<Layer>,
    ) -> Result<SnapshotFiles, DriverError> {
        let call = self.driver.backup()?.snapshot_files(launch, snapshot, since);
        self.traced_call("snapshot_files", call).await
    }

    async fn restore_files(
        &self,
        launch: &LaunchSpec,
        disks: &[DiskId],
    ) -> Result<RestoreFiles, DriverError> {
        self.traced_call("restore_files", self.driver.backup()?.restore_files(launch, disks)).await
    }
}

#[async_trait]
impl Undelete for InstrumentedDriver {
    async fn release_retaining(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        let call = self.driver.undelete()?.release_retaining(vm, fence);
        self.traced_call("release_retaining", call).await
    }
}

#[async_trait]
impl GuestAccess for InstrumentedDriver {
    async fn ssh_socket(&self, vm: VmId) -> Result<SshSocket, DriverError> {
        self.call("ssh_socket", self.driver.guest_access()?.ssh_socket(vm)).await
    }

    async fn call_agent(&self, vm: VmId, action: AgentAction) -> Result<AgentResult, DriverError> {
        self.call("call_agent", self.driver.guest_access()?.call_agent(vm, action)).await
    }
}
