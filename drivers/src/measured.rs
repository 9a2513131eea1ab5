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
    disk::{Errand, Files},
    host::{Capability, Space},
    id::{PoolId, VmId},
    instance::Landing,
    name::Name,
    operation::Progress,
    vm::Cpus,
};
use telemetry::trace::{self, Span};
use tokio::sync::broadcast;

use crate::{
    Adoptable, Aside, Console, Departure, Driver, DriverError, Foreign, Inventory, Market,
    Migration, Observation, Order, Orphan, Overview, Owner, Pause, Reconfigure, Screen, Usage,
    metrics,
};

/// Wraps a driver to count, time and trace its calls, without changing their behaviour.
pub struct Measured {
    kind: &'static str,
    driver: Arc<dyn Driver>,
}

impl Measured {
    /// Wraps `driver`. `kind` is its label in metrics and spans.
    #[must_use]
    pub fn new(kind: &'static str, driver: Arc<dyn Driver>) -> Measured {
        Measured { kind, driver }
    }

    async fn call<T>(
        &self,
        name: &'static str,
        call: impl Future<Output = Result<T, DriverError>>,
    ) -> Result<T, DriverError> {
        let begun = Instant::now();
        let mut under_way = UnderWay { driver: self.kind, name, begun, outcome: "given_up" };
        let answer = call.await;
        under_way.outcome = answer.as_ref().map_or_else(|error| error.kind.as_str(), |_| "ok");
        answer
    }

    /// Like `call`, for calls that change something. Also adds a span to the current trace.
    async fn act<T>(
        &self,
        name: &'static str,
        call: impl Future<Output = Result<T, DriverError>>,
    ) -> Result<T, DriverError> {
        let span = trace::current().and_then(|place| Span::below(place, format!("driver.{name}")));
        let Some(mut span) = span else { return self.call(name, call).await };
        span.say("novacron.driver", self.kind);
        // The driver's requests to a cloud become child spans.
        let answer = trace::within(span.place(), self.call(name, call)).await;
        if let Err(error) = &answer {
            span.fail(error.to_string());
        }
        answer
    }
}

/// Records a call's metrics when dropped, so that cancelled calls are counted too.
struct UnderWay {
    driver: &'static str,
    name: &'static str,
    begun: Instant,
    outcome: &'static str,
}

impl Drop for UnderWay {
    fn drop(&mut self) {
        let took = self.begun.elapsed().as_secs_f64();
        metrics::CALLS.of([self.driver, self.name, self.outcome]).increment(1);
        metrics::CALL_SECONDS.of([self.driver, self.name]).record(took);
    }
}

#[async_trait]
impl Driver for Measured {
    async fn inventory(&self) -> Result<Inventory, DriverError> {
        self.call("inventory", self.driver.inventory()).await
    }

    async fn observe(&self, vm: VmId) -> Result<Observation, DriverError> {
        self.call("observe", self.driver.observe(vm)).await
    }

    async fn observe_all(&self) -> Result<Overview, DriverError> {
        self.call("observe_all", self.driver.observe_all()).await
    }

    async fn prepare(&self, order: &Order) -> Result<(), DriverError> {
        self.act("prepare", self.driver.prepare(order)).await
    }

    async fn start(&self, order: &Order) -> Result<(), DriverError> {
        self.act("start", self.driver.start(order)).await
    }

    async fn shutdown(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.act("shutdown", self.driver.shutdown(vm, fence)).await
    }

    async fn kill(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.act("kill", self.driver.kill(vm, fence)).await
    }

    async fn reboot(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.act("reboot", self.driver.reboot(vm, fence)).await
    }

    async fn resume(&self, vm: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError> {
        self.act("resume", self.driver.resume(vm, fence, lease)).await
    }

    async fn release(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.act("release", self.driver.release(vm, fence)).await
    }

    async fn set_aside(&self, aside: &Aside, fence: Fence) -> Result<(), DriverError> {
        self.act("set_aside", self.driver.set_aside(aside, fence)).await
    }

    async fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError> {
        self.call("orphans", self.driver.orphans(placed)).await
    }

    async fn delete_orphan(&self, id: &str) -> Result<(), DriverError> {
        self.act("delete_orphan", self.driver.delete_orphan(id)).await
    }

    async fn own(&self, owner: &Owner) -> Result<(), DriverError> {
        self.call("own", self.driver.own(owner)).await
    }

    async fn pools(&self) -> Result<BTreeMap<Name, PoolId>, DriverError> {
        self.call("pools", self.driver.pools()).await
    }

    async fn space(&self) -> Result<Space, DriverError> {
        self.call("space", self.driver.space()).await
    }

    async fn discard(
        &self,
        vm: VmId,
        fence: Fence,
        pool: &Name,
        identity: PoolId,
    ) -> Result<(), DriverError> {
        self.act("discard", self.driver.discard(vm, fence, pool, identity)).await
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

    async fn foreign(&self) -> Result<Vec<Foreign>, DriverError> {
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

    fn market(&self) -> Option<&dyn Market> {
        self.driver.market()
    }

    async fn lacks(&self) -> Result<BTreeSet<Capability>, DriverError> {
        self.call("lacks", self.driver.lacks()).await
    }
}

#[async_trait]
impl Reconfigure for Measured {
    async fn reconfigure(&self, order: &Order) -> Result<(), DriverError> {
        self.act("reconfigure", self.driver.reconfiguring()?.reconfigure(order)).await
    }

    async fn remove_volume(&self, files: &Files) -> Result<(), DriverError> {
        self.act("remove_volume", self.driver.reconfiguring()?.remove_volume(files)).await
    }

    async fn copy_volume(
        &self,
        errand: &Errand,
        order: Option<&Order>,
    ) -> Result<Option<Progress>, DriverError> {
        self.act("copy_volume", self.driver.reconfiguring()?.copy_volume(errand, order)).await
    }
}

#[async_trait]
impl Pause for Measured {
    async fn pause(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.act("pause", self.driver.pausing()?.pause(vm, fence)).await
    }
}

#[async_trait]
impl Console for Measured {
    async fn console_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        self.call("console_socket", self.driver.console()?.console_socket(vm)).await
    }
}

#[async_trait]
impl Screen for Measured {
    async fn screen_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        self.call("screen_socket", self.driver.screen()?.screen_socket(vm)).await
    }

    async fn picture(&self, vm: VmId) -> Result<Vec<u8>, DriverError> {
        self.call("picture", self.driver.screen()?.picture(vm)).await
    }
}

#[async_trait]
impl Migration for Measured {
    async fn receive(&self, order: &Order) -> Result<Landing, DriverError> {
        self.act("receive", self.driver.migration()?.receive(order)).await
    }

    async fn send(&self, departure: &Departure) -> Result<(), DriverError> {
        self.act("send", self.driver.migration()?.send(departure)).await
    }

    async fn abort(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.act("abort", self.driver.migration()?.abort(vm, fence)).await
    }

    async fn progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        self.call("progress", self.driver.migration()?.progress(vm)).await
    }

    async fn answers(&self, vm: VmId) -> Result<Option<bool>, DriverError> {
        self.call("answers", self.driver.migration()?.answers(vm)).await
    }
}
