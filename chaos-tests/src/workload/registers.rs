//! The register workload: read, write and compare-and-swap on a label of a VM that never starts. Values are unique.
//! Each register is replaced after a while, so that the linearizability search stays feasible. Clients also list all
//! registers, and repeat requests that were acknowledged long ago.

use std::sync::{
    Arc, Mutex, MutexGuard, PoisonError,
    atomic::{AtomicBool, AtomicU64, Ordering},
};

use client::{
    Client, Error,
    v1::{self, images_client::ImagesClient},
};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::{
    Load, Transport, think,
    vms::{IMAGE, create, get, list, spec, update, value},
};
use crate::history::Process;

pub(crate) const MODEL: &str = "register";
/// The refusal of a failed compare-and-swap.
pub(crate) const ETAG_MISMATCH: &str = "ETAG_MISMATCH";

/// The number of registers in use at a time.
const IN_USE: usize = 8;
/// A register is replaced after this many operations, or this many indeterminate ones.
const STEPS_MAX: usize = 400;
const UNKNOWN_MAX: usize = 16;

/// The shares of operations that list all registers, and that repeat an old request.
const LISTS_PERCENT: u8 = 3;
const REPEATS_PERCENT: u8 = 3;
/// Matches the names of all registers, and of no other VM.
const FILTER: &str = "name:r";
/// The page size, small enough that lists soon have several pages.
const PAGE_SIZE: u32 = 20;
/// How many acknowledged requests are kept to be repeated.
const RESERVOIR_SIZE: usize = 64;

/// A register in use.
struct Register {
    name: String,
    /// The newest value that a client has seen, and its etag.
    seen: Mutex<(u64, u64)>,
    /// The numbers of all operations and of the indeterminate ones.
    steps: Mutex<(usize, usize)>,
    /// Whether a client is creating its replacement.
    replacing: AtomicBool,
}

/// An acknowledged write and its revision.
#[derive(Clone)]
struct AckedWrite {
    request: v1::UpdateVmRequest,
    etag: u64,
}

/// A reservoir sample of all acknowledged writes, so that old ones are included.
#[derive(Default)]
struct Reservoir {
    offered: usize,
    changes: Vec<AckedWrite>,
}

/// All registers, in use and retired.
pub(crate) struct Registers {
    in_use: Mutex<Vec<Arc<Register>>>,
    retired: Mutex<Vec<Arc<Register>>>,
    reservoir: Mutex<Reservoir>,
    created: AtomicU64,
    next_value: AtomicU64,
}

impl Registers {
    /// Creates the first registers.
    ///
    /// # Errors
    /// If a request fails.
    pub(crate) async fn set_up(load: &Load) -> Result<Arc<Registers>, Error> {
        let image = v1::CreateImageRequest {
            mutation: load.long_wait_client.new_mutation().await?,
            name: IMAGE.to_owned(),
            ..Default::default()
        };
        let created = load.long_wait_client.call(image, async |channel, request| {
            ImagesClient::new(channel).create_image(request).await
        });
        load.long_wait_client.record_revision(created.await?.revision);
        let registers = Arc::new(Registers {
            in_use: Mutex::default(),
            retired: Mutex::default(),
            reservoir: Mutex::default(),
            created: AtomicU64::new(0),
            next_value: AtomicU64::new(1),
        });
        let mut process = load.history.process(MODEL);
        for _ in 0..IN_USE {
            let register = registers.create(load, &mut process).await?;
            registers.in_use().push(register);
        }
        Ok(registers)
    }

    /// Starts clients that use the registers until the load stops.
    pub(crate) fn spawn_clients(
        self: &Arc<Registers>,
        load: &Load,
        clients: u64,
        seed: u64,
    ) -> JoinSet<()> {
        let mut all = JoinSet::new();
        for number in 0..clients {
            let (registers, load) = (self.clone(), load.clone());
            let mut random = fastrand::Rng::with_seed(seed ^ (number << 40));
            all.spawn(async move {
                let mut process = load.history.process(MODEL);
                while !load.is_stopped() {
                    registers.step(&load, &mut process, &mut random).await;
                    think(&mut random, 5..40).await;
                }
            });
        }
        all
    }

    /// Reads all registers, including retired ones, through one node, and records the reads in the history.
    ///
    /// # Errors
    /// If a read fails. It stops there and returns that register's name.
    pub(crate) async fn read_all(&self, load: &Load, node: usize) -> Result<(), String> {
        let mut process = load.history.process(MODEL);
        let client = load.node(node).clone().with_timeout(super::LONG_DEADLINE);
        let all: Vec<_> =
            [&self.in_use, &self.retired].iter().flat_map(|all| lock(all).clone()).collect();
        for register in all {
            if !read(&client, &mut process, &register, "read", None).await {
                return Err(register.name.clone());
            }
        }
        Ok(())
    }

    /// Returns the names of all registers, including retired ones.
    pub(crate) fn names(&self) -> Vec<String> {
        let all = [&self.in_use, &self.retired];
        all.iter().flat_map(|all| lock(all).clone()).map(|register| register.name.clone()).collect()
    }

    /// Reads a register's value and etag without recording the read.
    ///
    /// # Errors
    /// If the request fails.
    pub(crate) async fn read_unrecorded(
        &self,
        client: &Client,
        name: &str,
    ) -> Result<(u64, u64), Error> {
        let request = v1::GetVmRequest { vm: name.to_owned(), ..Default::default() };
        let vm = get(client, request).await?;
        Ok((value(&vm), vm.etag))
    }

    /// Writes to a register, and returns the revision.
    ///
    /// # Errors
    /// If the request fails.
    pub(crate) async fn write_one(&self, load: &Load) -> Result<u64, Error> {
        let register = self.in_use()[0].clone();
        let mut process = load.history.process(MODEL);
        let value = self.value();
        let call = process.invoke("write", &register.name, json!({ "value": value }));
        let response = change(Transport::Call(&load.long_wait_client), &register, value, 0)
            .await
            .map(|(outcome, _)| outcome);
        call.record_write(&response, |outcome| json!({ "etag": outcome.revision }));
        Ok(response?.revision)
    }

    async fn create(&self, load: &Load, process: &mut Process) -> Result<Arc<Register>, Error> {
        let name = format!("r{}", self.created.fetch_add(1, Ordering::Relaxed));
        let call = process.invoke("create", &name, json!({}));
        let created = create(&load.long_wait_client, &name).await;
        call.record_write(&created, |created| json!({ "id": created.id, "etag": created.etag }));
        let seen = Mutex::new((0, created?.etag));
        let (steps, replacing) = (Mutex::default(), AtomicBool::new(false));
        Ok(Arc::new(Register { name, seen, steps, replacing }))
    }

    async fn step(&self, load: &Load, process: &mut Process, random: &mut fastrand::Rng) {
        let roll = random.u8(..100);
        if roll < LISTS_PERCENT {
            return self.list(load.read_client(random), process).await;
        }
        if roll < LISTS_PERCENT + REPEATS_PERCENT
            && let Some(acked) = self.sample_reservoir(random)
        {
            return repeat(load.transport(random), process, acked).await;
        }
        let index = random.usize(..IN_USE);
        let register = self.in_use()[index].clone();
        if register.is_exhausted() {
            // Only one client creates the replacement.
            if !register.replacing.swap(true, Ordering::Relaxed) {
                match self.create(load, process).await {
                    Ok(new) => {
                        lock(&self.retired).push(std::mem::replace(&mut self.in_use()[index], new));
                    }
                    Err(_) => register.replacing.store(false, Ordering::Relaxed),
                }
            }
            return;
        }
        let client = load.read_client(random);
        let (seen, etag) = *lock(&register.seen);
        let is_definite = match random.u8(..100) {
            0..35 => read(client, process, &register, "read", None).await,
            35..40 => {
                let stale = v1::Freshness { stale: true, ..Default::default() };
                read(client, process, &register, "read-any", Some(stale)).await
            }
            40..45 => {
                let since = v1::Freshness { min_revision: etag, ..Default::default() };
                read(client, process, &register, "read-since", Some(since)).await
            }
            45..50 => {
                let aged = v1::Freshness { max_age_ms: 500, ..Default::default() };
                read(client, process, &register, "read-aged", Some(aged)).await
            }
            50..75 => self.change(load, process, &register, None, random).await,
            _ => self.change(load, process, &register, Some((seen, etag)), random).await,
        };
        register.count_step(is_definite);
    }

    /// Lists all registers, and records the values of those in use.
    async fn list(&self, client: &Client, process: &mut Process) {
        let used: Vec<String> =
            self.in_use().iter().map(|register| register.name.clone()).collect();
        let call = process.invoke("list", "all", json!({ "registers": used }));
        let response = list(client, PAGE_SIZE, FILTER).await;
        call.record_read(&response, |vms| {
            let vms = vms.iter().filter(|vm| used.contains(&vm.name));
            let rows =
                vms.map(|vm| (vm.name.clone(), json!({ "value": value(vm), "etag": vm.etag })));
            Value::Object(rows.collect())
        });
    }

    fn offer_to_reservoir(&self, acked: AckedWrite, random: &mut fastrand::Rng) {
        let mut reservoir = lock(&self.reservoir);
        reservoir.offered += 1;
        let index = random.usize(..reservoir.offered);
        if reservoir.changes.len() < RESERVOIR_SIZE {
            reservoir.changes.push(acked);
        } else if let Some(other) = reservoir.changes.get_mut(index) {
            *other = acked;
        }
    }

    fn sample_reservoir(&self, random: &mut fastrand::Rng) -> Option<AckedWrite> {
        let reservoir = lock(&self.reservoir);
        random.choice(&reservoir.changes).cloned()
    }

    /// Writes a new value, as a compare-and-swap if `expected` is given. Sometimes repeats the acknowledged request.
    /// Returns whether the result is definite.
    async fn change(
        &self,
        load: &Load,
        process: &mut Process,
        register: &Register,
        expected: Option<(u64, u64)>,
        random: &mut fastrand::Rng,
    ) -> bool {
        let (value, transport) = (self.value(), load.transport(random));
        let call = match expected {
            None => process.invoke("write", &register.name, json!({ "value": value })),
            Some((from, _)) => {
                let arguments = json!({ "from": from, "value": value });
                process.invoke("swap", &register.name, arguments)
            }
        };
        let etag = expected.map_or(0, |(_, etag)| etag);
        let response = change(transport, register, value, etag).await;
        call.record_write(&response, |(outcome, _)| json!({ "etag": outcome.revision }));
        match response {
            Ok((outcome, request)) => {
                transport.client().record_revision(outcome.revision);
                register.observe(value, outcome.revision);
                let acked = AckedWrite { request, etag: outcome.revision };
                if random.u8(..100) < 20 {
                    repeat(load.transport(random), process, acked.clone()).await;
                }
                self.offer_to_reservoir(acked, random);
                true
            }
            Err(error) => error.reason() == ETAG_MISMATCH,
        }
    }

    fn value(&self) -> u64 {
        self.next_value.fetch_add(1, Ordering::Relaxed)
    }

    fn in_use(&self) -> MutexGuard<'_, Vec<Arc<Register>>> {
        lock(&self.in_use)
    }
}

impl Register {
    fn is_exhausted(&self) -> bool {
        let (steps, unknown) = *lock(&self.steps);
        steps >= STEPS_MAX || unknown >= UNKNOWN_MAX
    }

    fn count_step(&self, is_definite: bool) {
        let mut steps = lock(&self.steps);
        steps.0 += 1;
        steps.1 += usize::from(!is_definite);
    }

    fn observe(&self, value: u64, etag: u64) {
        let mut seen = lock(&self.seen);
        if etag > seen.1 {
            *seen = (value, etag);
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Reads a register. Returns whether that succeeded.
async fn read(
    client: &Client,
    process: &mut Process,
    register: &Register,
    f: &'static str,
    freshness: Option<v1::Freshness>,
) -> bool {
    let arguments = freshness.as_ref().map_or(
        json!({}),
        |freshness| json!({ "since": freshness.min_revision, "age_ms": freshness.max_age_ms }),
    );
    let call = process.invoke(f, &register.name, arguments);
    let request = v1::GetVmRequest { vm: register.name.clone(), freshness, ..Default::default() };
    let response = get(client, request).await;
    call.record_read(&response, |vm| json!({ "value": value(vm), "etag": vm.etag }));
    if let Ok(vm) = &response {
        register.observe(value(vm), vm.etag);
    }
    response.is_ok()
}

async fn change(
    transport: Transport<'_>,
    register: &Register,
    value: u64,
    etag: u64,
) -> Result<(v1::Outcome, v1::UpdateVmRequest), Error> {
    let request = v1::UpdateVmRequest {
        mutation: transport.client().new_mutation().await?,
        vm: register.name.clone(),
        spec: Some(spec(value)),
        etag,
        ..Default::default()
    };
    Ok((update(transport, request.clone()).await?, request))
}

/// Repeats an acknowledged request.
async fn repeat(transport: Transport<'_>, process: &mut Process, acked: AckedWrite) {
    let AckedWrite { request, etag } = acked;
    let call = process.invoke("again", &request.vm, json!({ "etag": etag }));
    let response = update(transport, request).await;
    call.record_write(&response, |repeat| json!({ "etag": repeat.revision }));
}
