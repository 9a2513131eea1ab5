//! A driver that wraps the simulator and injects scripted faults into the calls for one VM or one host: errors, lost
//! responses, duplicate calls, panics and hangs.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use actors::LocalHost;
use domain::{
    Fence,
    disk::{Errand, Files, Whose},
    host::Space,
    id::{PoolId, VmId},
    instance::{Landing, Observed},
    name::Name,
    operation::Progress,
};
use drivers::{
    Aside, Console, Departure, Driver, DriverError, ErrorKind, Foreign, Inventory, Migration,
    Observation, Order, Orphan, Overview, Owner, Pause, Reconfigure, Screen, Usage,
    simulator::Call,
};
use tokio::sync::{broadcast, watch};

/// The fault to inject into a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// The call runs normally.
    None,
    /// The call fails with a transient error and has no effect.
    Fails,
    /// The call takes effect, but its response is lost.
    AnswerLost,
    /// This call and all later ones run twice.
    Twice,
    /// The calling task panics.
    Panics,
    /// The call blocks from [`Script::hold`] until [`Script::release`].
    Holds,
}

/// The faults for the calls of one VM, or for the inventory calls of one host.
struct Plan {
    /// The index of the call that gets `fault`, from 0.
    at: usize,
    fault: Fault,
    /// The fault for all earlier calls.
    before: Fault,
    /// The index and fault of one more call.
    next: Option<(usize, Fault)>,
    /// The names of the calls so far.
    calls: Vec<String>,
}

/// The fault plans, shared by the drivers of all hosts.
pub struct Script {
    plans: Mutex<BTreeMap<String, Plan>>,
    names: Mutex<BTreeMap<VmId, String>>,
    /// The wrapped drivers, by host. A restarted host has a new one.
    below: Mutex<BTreeMap<String, Arc<dyn Driver>>>,
    open: watch::Sender<bool>,
    /// The directory of the sockets `VM.console` and `VM.screen`, if guests have them.
    sockets: Option<PathBuf>,
    /// Whether the drivers list `disks` in `lacks`.
    pub lacks_disks: AtomicBool,
}

impl Script {
    pub fn new() -> Arc<Script> {
        Script::with_sockets(None)
    }

    pub fn with_sockets(sockets: Option<&Path>) -> Arc<Script> {
        Arc::new(Script {
            sockets: sockets.map(Path::to_owned),
            lacks_disks: AtomicBool::new(false),
            plans: Mutex::default(),
            names: Mutex::default(),
            below: Mutex::default(),
            open: watch::channel(true).0,
        })
    }

    /// Wraps the host's driver in a scripted one.
    pub fn wrap(self: &Arc<Script>, host: &mut LocalHost) {
        let below = host.driver.clone();
        self.below.lock().unwrap().insert(host.name.to_string(), below.clone());
        let name = host.name.to_string();
        host.driver = Arc::new(Scripted { script: self.clone(), host: name, below });
    }

    /// Starts counting the VM's calls, and injects the fault into call `at`.
    pub fn arm(&self, vm: &str, at: usize, fault: Fault) {
        self.arm_after(vm, at, fault, Fault::None);
    }

    /// Like `arm`, for a VM or a host, and injects `before` into all earlier calls.
    pub fn arm_after(&self, whose: &str, at: usize, fault: Fault, before: Fault) {
        let plan = Plan { at, fault, before, next: None, calls: Vec::new() };
        self.plans.lock().unwrap().insert(whose.to_owned(), plan);
    }

    /// Also injects this fault into the next call of an armed VM.
    pub fn add(&self, vm: &str, fault: Fault) {
        if let Some(plan) = self.plans.lock().unwrap().get_mut(vm) {
            plan.next = Some((plan.calls.len(), fault));
        }
    }

    /// The VM's calls since it was armed.
    pub fn calls(&self, vm: &str) -> Vec<String> {
        self.plans.lock().unwrap().get(vm).map(|plan| plan.calls.clone()).unwrap_or_default()
    }

    /// The name of the call that got the fault; `None` until it is made.
    pub fn struck(&self, vm: &str) -> Option<String> {
        self.plans.lock().unwrap().get(vm).and_then(|plan| plan.calls.get(plan.at).cloned())
    }

    /// Blocks calls with [`Fault::Holds`] until [`Script::release`].
    pub fn hold(&self) {
        self.open.send_replace(false);
    }

    async fn wait(&self) {
        let mut open = self.open.subscribe();
        open.wait_for(|open| *open).await.unwrap();
    }

    pub fn release(&self) {
        self.open.send_replace(true);
    }

    /// Marks a host as powered off, so that `instances` ignores it.
    pub fn forget(&self, host: &str) {
        self.below.lock().unwrap().remove(host);
    }

    /// The VM's actual state on each host that has it.
    pub async fn instances(&self, vm: &str) -> BTreeMap<String, Observed> {
        let names = self.names.lock().unwrap().clone();
        let ids = names.into_iter().filter(|(_, name)| name == vm).map(|(id, _)| id);
        let below = self.below.lock().unwrap().clone();
        let mut instances = BTreeMap::new();
        for id in ids {
            for (host, driver) in &below {
                let seen = driver.observe(id).await.unwrap().observed;
                if seen != Observed::Absent {
                    instances.insert(host.clone(), seen);
                }
            }
        }
        instances
    }

    /// Records a VM's call and returns the fault to inject.
    fn strike(&self, vm: VmId, call: Call) -> Fault {
        let name = self.names.lock().unwrap().get(&vm).cloned();
        let call = format!("{call:?}").to_lowercase();
        name.map_or(Fault::None, |name| self.strike_what(&name, call))
    }

    fn strike_what(&self, whose: &str, call: String) -> Fault {
        let mut plans = self.plans.lock().unwrap();
        let Some(plan) = plans.get_mut(whose) else { return Fault::None };
        let number = plan.calls.len();
        plan.calls.push(call);
        if number < plan.at {
            return plan.before;
        }
        let strikes =
            |at: usize, fault: Fault| number == at || (fault == Fault::Twice && number > at);
        if strikes(plan.at, plan.fault) {
            return plan.fault;
        }
        match plan.next {
            Some((at, fault)) if strikes(at, fault) => fault,
            Some(_) | None => Fault::None,
        }
    }

    fn meet(&self, order: &Order) {
        self.names.lock().unwrap().insert(order.vm, order.name.to_string());
    }
}

struct Scripted {
    script: Arc<Script>,
    host: String,
    below: Arc<dyn Driver>,
}

impl Scripted {
    fn moves(&self) -> &dyn Migration {
        self.below.migration().unwrap()
    }

    fn socket(&self, vm: VmId, of: &str) -> PathBuf {
        self.script.sockets.as_ref().unwrap().join(format!("{vm}.{of}"))
    }
}

/// Makes a VM's call with the scripted fault.
macro_rules! call {
    ($self:ident, $vm:expr, $call:expr, $make:expr) => {
        become_of!($self, $self.script.strike($vm, $call), $call, $make)
    };
}

macro_rules! become_of {
    ($self:ident, $fault:expr, $call:expr, $make:expr) => {
        match $fault {
            Fault::None => $make.await,
            Fault::Fails => {
                Err(DriverError::new(ErrorKind::Transient, format!("{:?} fails", $call)))
            }
            Fault::AnswerLost => {
                let _ = $make.await;
                Err(DriverError::new(ErrorKind::Ambiguous, format!("answer of {:?} lost", $call)))
            }
            Fault::Twice => {
                let _ = $make.await;
                $make.await
            }
            // Unlike `panic!`, this prints no backtrace. A test has about a hundred of these.
            Fault::Panics => std::panic::resume_unwind(Box::new("injected panic")),
            Fault::Holds => {
                $self.script.wait().await;
                $make.await
            }
        }
    };
}

#[tonic::async_trait]
impl Driver for Scripted {
    async fn inventory(&self) -> Result<Inventory, DriverError> {
        let fault = self.script.strike_what(&self.host, "inventory".to_owned());
        become_of!(self, fault, "inventory", self.below.inventory())
    }
    async fn observe(&self, vm: VmId) -> Result<Observation, DriverError> {
        self.below.observe(vm).await
    }
    async fn observe_all(&self) -> Result<Overview, DriverError> {
        self.below.observe_all().await
    }
    async fn prepare(&self, order: &Order) -> Result<(), DriverError> {
        self.script.meet(order);
        call!(self, order.vm, Call::Prepare, self.below.prepare(order))
    }
    async fn start(&self, order: &Order) -> Result<(), DriverError> {
        call!(self, order.vm, Call::Start, self.below.start(order))
    }
    async fn shutdown(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self, vm, Call::Shutdown, self.below.shutdown(vm, fence))
    }
    async fn kill(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self, vm, Call::Kill, self.below.kill(vm, fence))
    }
    async fn reboot(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self, vm, Call::Reboot, self.below.reboot(vm, fence))
    }
    async fn resume(&self, vm: VmId, fence: Fence, lease: Fence) -> Result<(), DriverError> {
        call!(self, vm, Call::Resume, self.below.resume(vm, fence, lease))
    }
    async fn release(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self, vm, Call::Release, self.below.release(vm, fence))
    }
    async fn set_aside(&self, aside: &Aside, fence: Fence) -> Result<(), DriverError> {
        call!(self, aside.vm, Call::SetAside, self.below.set_aside(aside, fence))
    }
    async fn orphans(&self, placed: &BTreeSet<VmId>) -> Result<Vec<Orphan>, DriverError> {
        self.below.orphans(placed).await
    }
    async fn delete_orphan(&self, id: &str) -> Result<(), DriverError> {
        self.below.delete_orphan(id).await
    }
    async fn own(&self, owner: &Owner) -> Result<(), DriverError> {
        self.below.own(owner).await
    }
    async fn pools(&self) -> Result<BTreeMap<Name, PoolId>, DriverError> {
        self.below.pools().await
    }
    async fn space(&self) -> Result<Space, DriverError> {
        self.below.space().await
    }
    async fn discard(
        &self,
        vm: VmId,
        fence: Fence,
        pool: &Name,
        identity: PoolId,
    ) -> Result<(), DriverError> {
        call!(self, vm, Call::Discard, self.below.discard(vm, fence, pool, identity))
    }
    fn changes(&self) -> broadcast::Receiver<VmId> {
        self.below.changes()
    }
    async fn console_log(
        &self,
        vm: VmId,
        offset: u64,
        bytes_max: usize,
    ) -> Result<(Vec<u8>, u64), DriverError> {
        self.below.console_log(vm, offset, bytes_max).await
    }
    async fn usage(&self, vm: VmId) -> Result<Usage, DriverError> {
        self.below.usage(vm).await
    }
    async fn foreign(&self) -> Result<Vec<Foreign>, DriverError> {
        self.below.foreign().await
    }
    fn migration(&self) -> Result<&dyn Migration, DriverError> {
        Ok(self)
    }
    fn pausing(&self) -> Result<&dyn Pause, DriverError> {
        Ok(self)
    }
    fn reconfiguring(&self) -> Result<&dyn Reconfigure, DriverError> {
        match self.script.lacks_disks.load(Ordering::Relaxed) {
            true => Err(DriverError::new(ErrorKind::Permanent, "the driver lacks disks")),
            false => Ok(self),
        }
    }
    fn console(&self) -> Result<&dyn Console, DriverError> {
        if self.script.sockets.is_some() { Ok(self) } else { self.below.console() }
    }
    fn screen(&self) -> Result<&dyn Screen, DriverError> {
        if self.script.sockets.is_some() { Ok(self) } else { self.below.screen() }
    }
}

#[tonic::async_trait]
impl Reconfigure for Scripted {
    async fn reconfigure(&self, order: &Order) -> Result<(), DriverError> {
        call!(self, order.vm, Call::Reconfigure, self.below.reconfiguring()?.reconfigure(order))
    }
    async fn remove_volume(&self, files: &Files) -> Result<(), DriverError> {
        let below = self.below.reconfiguring()?;
        match files.of {
            Whose::Vm(vm) => call!(self, vm, Call::RemoveVolume, below.remove_volume(files)),
            Whose::Volume(_) => below.remove_volume(files).await,
        }
    }
    async fn copy_volume(
        &self,
        errand: &Errand,
        order: Option<&Order>,
    ) -> Result<Option<Progress>, DriverError> {
        self.below.reconfiguring()?.copy_volume(errand, order).await
    }
}

#[tonic::async_trait]
impl Console for Scripted {
    async fn console_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        Ok(self.socket(vm, "console"))
    }
}

#[tonic::async_trait]
impl Screen for Scripted {
    async fn screen_socket(&self, vm: VmId) -> Result<PathBuf, DriverError> {
        Ok(self.socket(vm, "screen"))
    }
    async fn picture(&self, vm: VmId) -> Result<Vec<u8>, DriverError> {
        Ok(format!("picture of {vm}").into_bytes())
    }
}

#[tonic::async_trait]
impl Pause for Scripted {
    async fn pause(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self, vm, Call::Pause, self.below.pausing()?.pause(vm, fence))
    }
}

#[tonic::async_trait]
impl Migration for Scripted {
    async fn receive(&self, order: &Order) -> Result<Landing, DriverError> {
        self.script.meet(order);
        call!(self, order.vm, Call::Receive, self.moves().receive(order))
    }
    async fn send(&self, departure: &Departure) -> Result<(), DriverError> {
        call!(self, departure.vm, Call::Send, self.moves().send(departure))
    }
    async fn abort(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        call!(self, vm, Call::Abort, self.moves().abort(vm, fence))
    }
    async fn progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        self.moves().progress(vm).await
    }
    async fn answers(&self, vm: VmId) -> Result<Option<bool>, DriverError> {
        self.moves().answers(vm).await
    }
}

/// Polls until the condition holds. Panics after 90 s.
pub async fn until(what: &str, mut is_so: impl AsyncFnMut() -> bool) {
    const PATIENCE: Duration = Duration::from_secs(90);
    let begun = Instant::now();
    while !is_so().await {
        assert!(begun.elapsed() < PATIENCE, "timed out waiting for: {what}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
