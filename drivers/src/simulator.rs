//! A simulated host. It has the lifecycle and fences of a real one, latencies, and injectable failures of every kind.
//! It is deterministic for a given seed.
//!
//! Its state is in memory, or in files. With files, instances survive the process, as guests survive a driver.

mod driver;
mod faults;
mod foreign;
mod guard;
mod link;
mod migration;
mod random;
mod record;
mod storage;
mod world;

pub use faults::{Call, Faults};
pub use link::{Links, Wire, receive_guest};
pub use record::{Execution, Record, StateDirectories, lose_power, records};

use std::{
    collections::BTreeMap,
    io,
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use domain::{
    Fence,
    host::Capacity,
    id::{BootId, PoolId, VmId},
    instance::{Ended, Observed},
    name::Name,
};
use newtype_uuid::GenericUuid;
use tokio::net::TcpListener;

use crate::{DriverError, ErrorKind};
use guard::GuardLease;
use migration::Shared;
use random::Random;
use record::{LoadedState, Records};
use world::{Domain, HostState};

/// The configuration of a simulated host.
#[derive(Clone, Debug)]
pub struct Options {
    /// The seed for all randomness.
    pub seed: u64,
    /// The host's capacity.
    pub capacity: Capacity,
    /// Least time a call takes, milliseconds.
    pub latency_ms_min: u64,
    /// Most time a call takes, milliseconds.
    pub latency_ms_max: u64,
    /// Duration of a migration, milliseconds.
    pub copy_ms: u64,
    /// The host's pools, by name. Disks in them behave like local ones.
    pub pools: BTreeMap<Name, PoolId>,
    /// Calls that fail, out of a thousand; the kind of failure is random too.
    pub failures_per_mille: u64,
    /// Calls that take seconds, out of a thousand.
    pub slow_per_mille: u64,
    /// The address at which other hosts' drivers reach this one. `None` for hosts that are reached within this process
    /// or through `links`.
    pub address: Option<String>,
    /// Connects to hosts in other processes that have no address.
    pub links: Option<Arc<dyn Links>>,
    /// The socket of an external guard process, which the driver reports in its inventory.
    pub guard: Option<PathBuf>,
    /// Whether a foreign guest runs on the host.
    pub foreign: bool,
}

/// Latency range of a slow call, milliseconds.
const SLOW_MS: (u64, u64) = (2_000, 12_000);

impl Default for Options {
    fn default() -> Options {
        Options {
            seed: 0,
            capacity: Capacity { cpu_millicores: 256_000, memory_mib: 1 << 20, disk_mib: 1 << 30 },
            latency_ms_min: 1,
            latency_ms_max: 5,
            copy_ms: 100,
            pools: BTreeMap::new(),
            failures_per_mille: 0,
            slow_per_mille: 0,
            address: None,
            links: None,
            guard: None,
            foreign: false,
        }
    }
}

/// A simulated host.
pub struct Simulator {
    options: Options,
    boot: BootId,
    shared: Arc<Shared>,
    faults: Mutex<Faults>,
    random: Mutex<Random>,
    booted: Instant,
}

impl Simulator {
    /// A host that has just booted.
    #[must_use]
    pub fn new(options: Options, boot: BootId) -> Simulator {
        Simulator::with(options, boot, HostState::default())
    }

    /// Opens a host from its records.
    ///
    /// # Errors
    /// If the records cannot be read.
    pub fn open(
        options: Options,
        boot: BootId,
        directories: StateDirectories,
    ) -> io::Result<Simulator> {
        let LoadedState { records, domains, fences, held, orphans } = Records::open(directories)?;
        let records = Some(records);
        // An external guard admits no guest before it has received a lease.
        let held = held.or_else(|| options.guard.as_ref().map(|_| GuardLease::default()));
        let mut world =
            HostState { domains, fences, held, orphans, records, ..HostState::default() };
        world.expire();
        Ok(Simulator::with(options, boot, world))
    }

    fn with(options: Options, boot: BootId, world: HostState) -> Simulator {
        // The foreign guest's id differs for each boot.
        let foreign = options.foreign.then(|| VmId::from_untyped_uuid(boot.into_untyped_uuid()));
        let world = HostState { foreign, ..world };
        let random = Mutex::new(Random::new(options.seed));
        let booted = Instant::now();
        let shared = Shared::new(options.address.clone(), boot, world);
        Simulator { options, boot, shared, faults: Mutex::default(), random, booted }
    }

    /// Receives guests from the drivers of other hosts, until the process ends.
    ///
    /// # Errors
    /// If accepting a connection fails.
    pub fn receive_guests(
        &self,
        listener: TcpListener,
    ) -> impl Future<Output = io::Result<()>> + Send + use<> {
        link::serve(self.shared.clone(), listener)
    }

    /// Ends the guests if the guard's deadline has passed, as a real guard does on its own.
    pub fn check_deadline(&self) {
        lock(&self.shared.world).expire();
    }

    /// Checks that a guest may begin to run under this lease.
    ///
    /// # Errors
    /// If the host's guard refuses.
    pub fn admits(&self, lease: Fence) -> Result<(), DriverError> {
        let mut world = lock(&self.shared.world);
        world.expire();
        world.admit(lease)
    }

    /// The failures that are planned; see [`Faults`].
    pub fn faults(&self) -> MutexGuard<'_, Faults> {
        lock(&self.faults)
    }

    /// Changes a guest's state without a call, as a crash or a shutdown from inside does.
    pub fn force_state(&self, vm: VmId, observed: Observed) {
        {
            let mut world = lock(&self.shared.world);
            if let Some(domain) = world.domains.get_mut(&vm) {
                domain.state = observed;
            }
            world.persist(vm, None);
        }
        let _ = self.shared.changes.send(vm);
    }

    /// Crashes all running guests and returns their number.
    pub fn crash_all(&self) -> usize {
        let mut world = lock(&self.shared.world);
        world.expire();
        let runs = |domain: &&Domain| domain.executes();
        let crashed = world.domains.iter().filter(|(_, domain)| runs(domain)).map(|(vm, _)| *vm);
        let crashed: Vec<VmId> = crashed.collect();
        for vm in &crashed {
            if let Some(domain) = world.domains.get_mut(vm) {
                domain.state = Observed::Stopped(Ended::Crashed);
            }
            world.persist(*vm, None);
        }
        drop(world);
        crashed.iter().for_each(|vm| drop(self.shared.changes.send(*vm)));
        crashed.len()
    }

    /// Removes a domain without a call, as an admin with a shell on the host could.
    pub fn remove_domain(&self, vm: VmId) {
        {
            let mut world = lock(&self.shared.world);
            world.domains.remove(&vm);
            world.persist(vm, None);
        }
        let _ = self.shared.changes.send(vm);
    }

    /// Runs one call: waits for its latency, checks the fence, and may fail before or after the effect. As with a
    /// hypervisor, the call completes even if the caller has stopped waiting.
    async fn call<T: Send + 'static>(
        &self,
        call: Call,
        vm: VmId,
        fence: Fence,
        effect: impl FnOnce(&mut HostState) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let latency = Duration::from_millis(self.latency_ms());
        let fault = self.faults().take(call).or_else(|| self.random_fault());
        let shared = self.shared.clone();
        let task = tokio::spawn(async move {
            tokio::time::sleep(latency).await;
            if let Some(kind) = fault
                && kind != ErrorKind::Ambiguous
            {
                return Err(DriverError::new(kind, format!("injected into {call:?}")));
            }
            let mut world = lock(&shared.world);
            // Claim before checking the deadline: writing the fence to disk may be slow.
            world.claim(vm, fence)?;
            world.expire();
            let result = effect(&mut world);
            world.persist(vm, Some(fence));
            match fault {
                Some(kind) => {
                    Err(DriverError::new(kind, format!("the response to {call:?} was lost")))
                }
                None => result,
            }
        });
        task.await.unwrap_or_else(|error| {
            Err(DriverError::new(
                ErrorKind::Ambiguous,
                format!("{call:?} was interrupted: {error}"),
            ))
        })
    }

    fn latency_ms(&self) -> u64 {
        let mut random = lock(&self.random);
        let Options { latency_ms_min, latency_ms_max, slow_per_mille, .. } = self.options;
        let is_slow = slow_per_mille > 0 && random.between(0, 999) < slow_per_mille;
        let (min, max) = if is_slow { SLOW_MS } else { (latency_ms_min, latency_ms_max) };
        random.between(min, max)
    }

    /// Draws a random failure. Permanent kinds come only from [`Faults`]: at random they would fail VMs permanently and
    /// test nothing.
    fn random_fault(&self) -> Option<ErrorKind> {
        const KINDS: [ErrorKind; 4] =
            [ErrorKind::Transient, ErrorKind::Throttled, ErrorKind::Conflict, ErrorKind::Ambiguous];
        let mut random = lock(&self.random);
        let fails = random.between(0, 999) < self.options.failures_per_mille;
        fails.then(|| KINDS[usize::try_from(random.between(0, 3)).unwrap_or(0)])
    }
}

/// Locks a mutex and ignores poisoning. A panic in another thread leaves the host's state consistent, because effects
/// are single assignments.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn conflict(observed: Observed, verb: &str) -> DriverError {
    DriverError::new(ErrorKind::Conflict, format!("cannot {verb} an instance that is {observed:?}"))
}
