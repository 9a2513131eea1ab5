//! A cloud that rents nothing: machines in the memory of this process, for `novacron dev` and for tests, which plant faults.
//! If its endpoint is a URL, another process has it. One that ends with `/keeps-keys` is of a cloud that answers a second
//! request with one key with the same machine.

mod adopting;
mod cloud;
mod fault;
mod remote;
mod server;
mod wire;
mod world;

use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use drivers::{DriverError, ErrorKind};

use crate::{Cloud, Credentials, Machine, Problem, Secret, State};
use fault::Chance;
pub use fault::Fault;
use remote::Remote;
use world::{Entry, World};

/// A region of a simulated cloud.
pub struct Simulated {
    account: String,
    zones: Vec<String>,
    world: Mutex<World>,
}

/// The simulated clouds of this process, by endpoint and region.
static OPENED: Mutex<BTreeMap<(String, String), Arc<Simulated>>> = Mutex::new(BTreeMap::new());

/// A panic in another thread leaves a simulated cloud consistent: effects are single assignments.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Simulated {
    /// A region with three zones that nobody else in this process knows.
    #[must_use]
    pub fn new(account: &str, region: &str) -> Simulated {
        let zones = ["a", "b", "c"].map(|zone| format!("{region}{zone}")).into();
        Simulated { account: account.to_owned(), zones, world: Mutex::default() }
    }

    /// The region of that name at the cloud with that endpoint: the same for everybody in this process.
    #[must_use]
    pub fn at(endpoint: &str, region: &str) -> Arc<Simulated> {
        let account = if endpoint.is_empty() { "simulated" } else { endpoint };
        let key = (account.to_owned(), region.to_owned());
        let new = || Arc::new(Simulated::new(account, region));
        lock(&OPENED).entry(key).or_insert_with(new).clone()
    }

    /// Has a fault occur, after those that were planted before.
    pub fn plant(&self, fault: Fault) {
        lock(&self.world).faults.push_back(fault);
    }

    /// Has faults occur by chance, besides those that are planted: one is drawn for so many of a hundred requests, and occurs
    /// if it can.
    pub fn misbehave(&self, percent: u8, seed: u64) {
        lock(&self.world).chance = Some(Chance::new(percent, seed));
    }

    /// Forgets the faults that have not occurred, and has no more occur by chance.
    pub fn calm(&self) {
        let mut world = lock(&self.world);
        world.faults.clear();
        world.chance = None;
    }

    /// Whether a second request with one key is answered with the same machine; so it is unless somebody says otherwise.
    pub fn keep_keys(&self, keeps: bool) {
        lock(&self.world).forgets_keys = !keeps;
    }

    /// Has listings lack each new machine for so long.
    pub fn list_late(&self, by: Duration) {
        lock(&self.world).late = by;
    }

    /// Makes listings empty, or complete again. Each machine can still be asked for by its id.
    pub fn hide_machines(&self, hides: bool) {
        lock(&self.world).hides_machines = hides;
    }

    /// Refuses every resize to this machine type.
    pub fn refuse_resize(&self, machine: &str, kind: ErrorKind) {
        lock(&self.world).refused_types.insert(machine.to_owned(), kind);
    }

    /// Has something left of each machine that is deleted, which costs money until it is deleted too.
    pub fn leave_parts(&self, leaves: bool) {
        lock(&self.world).leaves_parts = leaves;
    }

    /// The faults that were planted and have not occurred.
    #[must_use]
    pub fn planted(&self) -> Vec<Fault> {
        lock(&self.world).faults.iter().copied().collect()
    }

    /// Has the credentials refused, or accepted again.
    pub fn expire(&self, expired: bool) {
        lock(&self.world).expired = expired;
    }

    /// Something happens to a machine without anybody asking: its guest ends, or somebody deletes it.
    pub fn befall(&self, id: &str, state: State) {
        lock(&self.world).befall(id, state);
    }

    /// The cloud takes a machine back, as it may do with spot machines.
    pub fn take_back(&self, id: &str) {
        let mut world = lock(&self.world);
        world.befall(id, State::Ended);
        if let Ok(entry) = world.entry(id) {
            entry.machine.taken_back = true;
        }
    }

    /// The spot machines in which guests execute.
    #[must_use]
    pub fn spot(&self) -> Vec<String> {
        let mut world = lock(&self.world);
        let running = |entry: &&mut Entry| entry.is_spot && entry.machine.state == State::Running;
        world.entries().filter(running).map(|entry| entry.machine.id.clone()).collect()
    }

    /// The cloud's operator moves a machine to another zone.
    pub fn relocate(&self, id: &str, zone: &str) {
        if let Ok(entry) = lock(&self.world).entry(id) {
            zone.clone_into(&mut entry.machine.zone);
        }
    }

    /// Somebody else rents a machine.
    pub fn rent_elsewhere(&self, machine: Machine) {
        lock(&self.world).add(machine);
    }

    /// The machines that cost money, in the order in which they were rented.
    #[must_use]
    pub fn billed(&self) -> Vec<Machine> {
        let mut world = lock(&self.world);
        world.machines().filter(|machine| machine.state != State::Ended).cloned().collect()
    }

    /// How many machines were rented under the key of one that had not ended.
    #[must_use]
    pub fn doubled(&self) -> u64 {
        lock(&self.world).doubled
    }

    /// How many requests to list machines there were.
    #[must_use]
    pub fn listings(&self) -> u64 {
        lock(&self.world).listings
    }
}

/// The address of the machine with that number.
fn address(number: u64) -> IpAddr {
    let [.., a, b, c] = number.to_be_bytes();
    IpAddr::from([10, a, b, c])
}

/// Any text is a credential.
pub(crate) fn read(text: &str, _profile: &str) -> Result<Credentials, Problem> {
    let token = text.trim();
    if token.is_empty() {
        let message = "the file with the credentials is empty; any text will do for the simulator";
        return Err(Problem(message.to_owned()));
    }
    let fields = [("token".to_owned(), Secret::new(token))].into();
    Ok(Credentials { fields, ..Credentials::default() })
}

pub(crate) fn open(
    _credentials: &Credentials,
    endpoint: &str,
    region: &str,
) -> Result<Arc<dyn Cloud>, DriverError> {
    if Remote::is_at(endpoint) {
        return Ok(Arc::new(Remote::open(endpoint, region)?));
    }
    Ok(Simulated::at(endpoint, region))
}
