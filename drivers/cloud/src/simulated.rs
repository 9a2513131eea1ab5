//! A simulated cloud, in memory, for `novacron dev` and for tests with injected faults.
//!
//! If the endpoint is a URL, the cloud runs in another process. If that URL ends with `/keeps-keys`, the driver relies
//! on creation being idempotent by key.

mod adoption;
mod cloud;
mod fault;
mod log;
mod monitoring;
mod prices;
mod remote;
mod server;
mod wire;
mod world;

use std::{collections::BTreeMap, net::IpAddr, sync::Arc, time::Duration};

use drivers::{DriverError, ErrorKind};
use parking_lot::Mutex;

use crate::{Cloud, Credentials, InputError, Machine, Secret, State};
pub use fault::Fault;
use fault::RandomFaults;
use log::Log;
pub use log::{Change, LogEntry};
pub use prices::SimulatedPrices;
use remote::Remote;
use world::{Entry, World};

/// A region of a simulated cloud.
pub struct Simulated {
    account: String,
    zones: Vec<String>,
    world: Mutex<World>,
}

/// The simulated clouds of this process, by endpoint and region.
static REGIONS: Mutex<BTreeMap<(String, String), Arc<Simulated>>> = Mutex::new(BTreeMap::new());

impl Simulated {
    /// Creates a region with three zones, not shared with the rest of the process.
    #[must_use]
    pub fn new(account: &str, region: &str) -> Simulated {
        let zones = ["a", "b", "c"].map(|zone| format!("{region}{zone}")).into();
        Simulated { account: account.to_owned(), zones, world: Mutex::default() }
    }

    /// Returns the process-wide region for this endpoint and name, creating it if needed.
    #[must_use]
    pub fn shared(endpoint: &str, region: &str) -> Arc<Simulated> {
        let account = if endpoint.is_empty() { "simulated" } else { endpoint };
        let key = (account.to_owned(), region.to_owned());
        let new = || Arc::new(Simulated::new(account, region));
        REGIONS.lock().entry(key).or_insert_with(new).clone()
    }

    /// Queues a fault, to be injected after those queued earlier.
    pub fn inject(&self, fault: Fault) {
        self.world.lock().faults.push_back(fault);
    }

    /// Injects random faults, in addition to queued ones. A fault is drawn for `percent` of the requests, and occurs if
    /// it applies to the request.
    pub fn inject_randomly(&self, percent: u8, seed: u64) {
        self.world.lock().random_faults = Some(RandomFaults::new(percent, seed));
    }

    /// Clears queued faults and stops random ones.
    pub fn clear_faults(&self) {
        let mut world = self.world.lock();
        world.faults.clear();
        world.random_faults = None;
    }

    /// Sets whether creation is idempotent by key. The default is true.
    pub fn set_idempotent(&self, idempotent: bool) {
        self.world.lock().not_idempotent = !idempotent;
    }

    /// Removes the delay with which machines start, stop and change their size.
    pub fn skip_transitions(&self) {
        self.world.lock().is_instant = true;
    }

    /// Delays the appearance of new machines in listings.
    pub fn delay_listing(&self, by: Duration) {
        self.world.lock().listing_delay = by;
    }

    /// Makes listings empty, or complete again. Each machine can still be fetched by its id.
    pub fn hide_machines(&self, hides: bool) {
        self.world.lock().hides_machines = hides;
    }

    /// Refuses every resize to this machine type.
    pub fn refuse_resize(&self, machine_type: &str, kind: ErrorKind) {
        self.world.lock().refused_types.insert(machine_type.to_owned(), kind);
    }

    /// Sets whether deleting a machine leaves a resource behind that is billed until it is deleted too.
    pub fn leave_leftovers(&self, leaves: bool) {
        self.world.lock().leaves_leftovers = leaves;
    }

    /// The queued faults that have not occurred yet.
    #[must_use]
    pub fn pending_faults(&self) -> Vec<Fault> {
        self.world.lock().faults.iter().copied().collect()
    }

    /// Sets whether the credentials are refused as expired.
    pub fn set_credentials_expired(&self, expired: bool) {
        self.world.lock().credentials_expired = expired;
    }

    /// Sets a machine's state directly, as if its guest shut down or a user deleted it.
    pub fn set_state(&self, id: &str, state: State) {
        let mut world = self.world.lock();
        if world.set_state(id, state).is_ok() {
            world.record(Change::StateSet(id.to_owned(), state));
        }
    }

    /// Preempts a machine.
    pub fn preempt(&self, id: &str) {
        let mut world = self.world.lock();
        if let Ok(entry) = world.set_state(id, State::Ended) {
            entry.machine.preempted = true;
            world.record(Change::Preempted(id.to_owned()));
        }
    }

    /// The current prices.
    #[must_use]
    pub fn prices(&self) -> SimulatedPrices {
        self.world.lock().prices.clone()
    }

    /// Replaces the prices. A cluster learns of them at its next reading.
    pub fn set_prices(&self, prices: SimulatedPrices) {
        let mut world = self.world.lock();
        world.prices = prices.clone();
        world.record(Change::Priced(prices));
    }

    /// Starts a new log, whose first entry has the current prices. `clock` returns Unix milliseconds, and must not call
    /// this cloud. No log is kept until this is called.
    pub fn start_log(&self, clock: impl Fn() -> u64 + Send + 'static) {
        let mut world = self.world.lock();
        world.log = Some(Log { clock: Box::new(clock), entries: Vec::new() });
        let prices = world.prices.clone();
        world.record(Change::Priced(prices));
    }

    /// The changes since [`Simulated::start_log`], the oldest first.
    #[must_use]
    pub fn log(&self) -> Vec<LogEntry> {
        self.world.lock().log.as_ref().map(|log| log.entries.clone()).unwrap_or_default()
    }

    /// The ids of the running spot machines.
    #[must_use]
    pub fn running_spot_ids(&self) -> Vec<String> {
        let mut world = self.world.lock();
        let running = |entry: &&mut Entry| entry.is_spot && entry.machine.state == State::Running;
        world.entries().filter(running).map(|entry| entry.machine.id.clone()).collect()
    }

    /// Moves a machine to another zone, as a cloud's operator might.
    pub fn relocate(&self, id: &str, zone: &str) {
        if let Ok(entry) = self.world.lock().entry(id) {
            zone.clone_into(&mut entry.machine.zone);
        }
    }

    /// Adds a machine, as if another client had rented it.
    pub fn add_machine(&self, machine: Machine) {
        self.world.lock().add(machine);
    }

    /// The machines that cost money, in the order in which they were rented.
    #[must_use]
    pub fn billed_machines(&self) -> Vec<Machine> {
        let mut world = self.world.lock();
        world.machines().filter(|machine| machine.state != State::Ended).cloned().collect()
    }

    /// How many machines were rented while a live machine had the same key.
    #[must_use]
    pub fn duplicate_count(&self) -> u64 {
        self.world.lock().duplicate_count
    }

    /// How many requests to list machines there were.
    #[must_use]
    pub fn listing_count(&self) -> u64 {
        self.world.lock().listing_count
    }
}

/// Returns an address in 198.19.0.0/16, which is reserved for benchmarks. Simulated hosts have 198.18.0.0/16.
fn machine_address(number: u64) -> IpAddr {
    let [.., high, low] = number.to_be_bytes();
    IpAddr::from([198, 19, high, low])
}

/// Accepts any non-empty text as credentials.
pub(crate) fn read(text: &str, _profile: &str) -> Result<Credentials, InputError> {
    let token = text.trim();
    if token.is_empty() {
        let message = "the file with the credentials is empty; any text will do for the simulator";
        return Err(InputError(message.to_owned()));
    }
    let fields = [("token".to_owned(), Secret::new(token))].into();
    Ok(Credentials { fields, ..Credentials::default() })
}

pub(crate) fn open(
    _credentials: &Credentials,
    endpoint: &str,
    region: &str,
) -> Result<Arc<dyn Cloud>, DriverError> {
    if Remote::is_url(endpoint) {
        return Ok(Arc::new(Remote::open(endpoint, region)?));
    }
    Ok(Simulated::shared(endpoint, region))
}
