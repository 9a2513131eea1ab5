//! Simulated clients. Each calls the store of its own node, records its operations, and crashes with the node.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    rc::Rc,
    time::Duration,
};

use domain::{
    envelope::{Command, Outcome, Request},
    id::{CredentialId, Digest, TicketId},
    lock::{LockCommand, LockKey},
    migration_policy::MigrationPolicyCommand,
    name::Name,
    operation::MigrationOptions,
    principal::Principal,
    rejected::{Reason, Rejected},
};
use raft_store::{Consistency, ProposeError, Store, View};
use serde_json::{Value, json};

use super::node::{SharedContext, id, name};
use crate::{
    history::{Call, Process},
    workload::{locks, registers},
};

/// The numbers of register clients and lock clients on each node.
const REGISTER_CLIENTS: u64 = 2;
const LOCK_CLIENTS: u64 = 2;
/// The number of registers in use at a time. Each is replaced after about `STEPS_MAX` operations, to keep the
/// linearizability search small.
const REGISTERS: u64 = 3;
const STEPS_MAX: u64 = 150;
const LOCKS: u64 = 2;
/// How many acknowledged requests are kept, to be repeated at the end.
const SAVED_WRITES_MAX: usize = 32;

pub(super) fn admin() -> CredentialId {
    id(1)
}

/// State that all clients share, outside the system under test.
#[derive(Default)]
pub(super) struct SharedState {
    /// The highest fence that each lock's resource has seen.
    fences: RefCell<BTreeMap<String, u64>>,
    /// The last value written. Values are unique.
    last_value: Cell<u64>,
    /// The number of register operations so far.
    steps: Cell<u64>,
    /// The number of running clients.
    running_clients: Cell<usize>,
    /// The earliest acknowledged writes.
    saved_writes: RefCell<Vec<AckedWrite>>,
}

/// An acknowledged write and its revision.
#[derive(Clone)]
struct AckedWrite {
    key: String,
    etag: u64,
    request: Request,
    command: Command,
}

impl SharedState {
    /// Whether all clients have stopped.
    pub(super) fn is_idle(&self) -> bool {
        self.running_clients.get() == 0
    }

    fn save_write(&self, acked: AckedWrite) {
        let mut saved_writes = self.saved_writes.borrow_mut();
        if saved_writes.len() < SAVED_WRITES_MAX {
            saved_writes.push(acked);
        }
    }

    fn pop_saved_write(&self) -> Option<AckedWrite> {
        self.saved_writes.borrow_mut().pop()
    }

    fn write(&self, lock: &str, fence: u64) -> Result<(), String> {
        let mut fences = self.fences.borrow_mut();
        let highest = fences.entry(lock.to_owned()).or_default();
        if fence < *highest {
            return Err(format!("the resource has seen fence {highest}"));
        }
        *highest = fence;
        Ok(())
    }

    fn pick_register(&self, random: &mut fastrand::Rng) -> String {
        let step = self.steps.replace(self.steps.get() + 1);
        format!("r{}", step / (REGISTERS * STEPS_MAX) * REGISTERS + random.u64(..REGISTERS))
    }
}

fn increment(counter: &Cell<u64>) -> u64 {
    counter.set(counter.get() + 1);
    counter.get()
}

/// A client of one node.
struct Client {
    store: Store,
    common: Rc<SharedContext>,
    random: fastrand::Rng,
}

/// Counts a client as running until it ends or its node crashes.
struct RunningGuard(Rc<SharedContext>);

impl RunningGuard {
    fn new(common: &Rc<SharedContext>) -> RunningGuard {
        common.shared.running_clients.set(common.shared.running_clients.get() + 1);
        RunningGuard(common.clone())
    }
}

impl Drop for RunningGuard {
    fn drop(&mut self) {
        self.0.shared.running_clients.set(self.0.shared.running_clients.get() - 1);
    }
}

/// Starts the clients of a node.
pub(super) fn start(store: &Store, common: &Rc<SharedContext>, seed: u64) {
    for number in 0..REGISTER_CLIENTS + LOCK_CLIENTS {
        let random = fastrand::Rng::with_seed(seed.wrapping_add(number));
        let client = Client { store: store.clone(), common: common.clone(), random };
        let busy = RunningGuard::new(common);
        if number < REGISTER_CLIENTS {
            tokio::task::spawn_local(async move { client.use_registers(busy).await });
        } else {
            tokio::task::spawn_local(async move { client.use_locks(busy).await });
        }
    }
}

impl Client {
    async fn use_registers(mut self, _busy: RunningGuard) {
        let mut process = self.common.history.process(registers::MODEL);
        while !self.common.is_over.get() {
            let key = self.common.shared.pick_register(&mut self.random);
            match self.random.u8(..10) {
                0..5 => self.read(&mut process, &key).await,
                5..9 => self.write(&mut process, &key).await,
                _ => self.read_stale(&mut process, &key).await,
            }
            self.think(0..60).await;
        }
        while let Some(acked) = self.common.shared.pop_saved_write() {
            self.repeat(&mut process, acked).await;
        }
    }

    async fn read(&mut self, process: &mut Process, key: &str) {
        let call = process.invoke("read", key, Value::Null);
        match self.store.read(Consistency::Linearizable).await {
            Ok(view) => call.ok(register_value(&view, key)),
            Err(error) => call.fail(error.to_string()),
        }
    }

    async fn read_stale(&mut self, process: &mut Process, key: &str) {
        const AGE_MS: u64 = 500;
        if self.random.bool() {
            let call = process.invoke("read-any", key, Value::Null);
            return call.ok(register_value(&self.store.view(), key));
        }
        let call = process.invoke("read-aged", key, json!({ "age_ms": AGE_MS }));
        match self.store.read(Consistency::MaxAge(Duration::from_millis(AGE_MS))).await {
            Ok(view) => call.ok(register_value(&view, key)),
            Err(error) => call.fail(error.to_string()),
        }
    }

    async fn write(&mut self, process: &mut Process, key: &str) {
        let value = increment(&self.common.shared.last_value);
        let command = Command::MigrationPolicy(MigrationPolicyCommand::Set {
            name: name(key),
            project: None,
            labels: [(name("value").into(), value.to_string())].into(),
            options: MigrationOptions::default(),
        });
        let request = self.request(&value.to_string());
        let call = process.invoke("write", key, json!({ "value": value }));
        let response = self.propose(Some(request.clone()), command.clone()).await;
        record_result(call, &response, |outcome| json!({ "etag": outcome.revision.as_u64() }));
        let Ok(done) = response else { return };
        let acked =
            AckedWrite { key: key.to_owned(), etag: done.revision.as_u64(), request, command };
        if self.random.u8(..100) < 20 {
            self.repeat(process, acked.clone()).await;
        }
        self.common.shared.save_write(acked);
    }

    /// Repeats an acknowledged request.
    async fn repeat(&self, process: &mut Process, acked: AckedWrite) {
        let AckedWrite { key, etag, request, command } = acked;
        let call = process.invoke("again", &key, json!({ "etag": etag }));
        let repeat = self.propose(Some(request), command).await;
        match &repeat {
            // This is not a refusal, so it must not count as a `fail`.
            Err(ProposeError::Unavailable(reason)) => call.info(reason.clone()),
            repeat => {
                record_result(call, repeat, |outcome| json!({ "etag": outcome.revision.as_u64() }))
            }
        }
    }

    async fn use_locks(mut self, _busy: RunningGuard) {
        let mut process = self.common.history.process(locks::MODEL);
        while !self.common.is_over.get() {
            let lock = format!("lock-{}", self.random.u64(..LOCKS));
            self.hold_lock(&mut process, &lock).await;
            self.think(50..400).await;
        }
    }

    /// Acquires a lock if it is free, and writes to the resource that it protects.
    async fn hold_lock(&mut self, process: &mut Process, lock: &str) {
        let (key, ttl_ms) = (lock_key(lock), self.random.u64(1_000..3_000));
        let number = self.random.u128(..);
        // A new owner name for each attempt, so that a refusal identifies the grant.
        let (ticket, owner): (TicketId, _) = (id(number), format!("{:08x}", number >> 96));
        let arguments = json!({ "owner": owner, "ttl_ms": ttl_ms, "wait_ms": 0 });
        let call = process.invoke("acquire", lock, arguments);
        let acquire = LockCommand::Acquire { lock: key.clone(), ticket, owner, ttl_ms, wait_ms: 0 };
        let request = self.request(&ticket.to_string());
        let response = self.propose(Some(request), Command::Lock(acquire)).await;
        // The fence is the revision of the granting entry.
        record_result(call, &response, |outcome| json!({ "fence": outcome.revision.as_u64() }));
        let Ok(fence) = response.map(|outcome| outcome.revision) else { return };
        let arguments = json!({ "fence": fence.as_u64() });
        for _ in 0..self.random.u8(1..4) {
            let call = process.invoke("write", lock, arguments.clone());
            match self.common.shared.write(lock, fence.as_u64()) {
                Ok(()) => call.ok(json!({})),
                Err(reason) => return call.fail(reason),
            }
            if self.random.u8(..100) < 30 {
                let renew = LockCommand::Renew { lock: key.clone(), fence };
                let arguments = json!({ "fence": fence.as_u64(), "ttl_ms": ttl_ms });
                let call = process.invoke("renew", lock, arguments);
                let response = self.propose(None, Command::Lock(renew)).await;
                record_result(call, &response, |_| json!({}));
            }
            self.think(20..ttl_ms / 2).await;
        }
        if self.random.u8(..100) < 80 {
            let release = LockCommand::Release { lock: key, fence };
            let call = process.invoke("release", lock, arguments);
            let response = self.propose(None, Command::Lock(release)).await;
            record_result(call, &response, |_| json!({}));
        }
    }

    async fn propose(
        &self,
        request: Option<Request>,
        command: Command,
    ) -> Result<Outcome, ProposeError> {
        self.store.propose(Principal::Credential(admin()), request, command).await
    }

    /// Returns a new request id with the digest of `what`.
    fn request(&mut self, what: &str) -> Request {
        Request {
            id: id(self.random.u128(..)),
            digest: Digest::sha256(what.as_bytes()),
            since: Some(self.store.view().revision()),
        }
    }

    async fn think(&mut self, ms: std::ops::Range<u64>) {
        tokio::time::sleep(Duration::from_millis(self.random.u64(ms))).await;
    }
}

fn lock_key(lock: &str) -> LockKey {
    (Name::default_project(), name(lock))
}

/// Reads a register's value and etag from a view. A register is stored as a label of a migration policy.
fn register_value(view: &View, key: &str) -> Value {
    let row = view.state.migration_policies.get(&name(key));
    let value = row.and_then(|row| row.labels.get(&name("value").into())?.parse::<u64>().ok());
    let etag = row.map(|row| row.revision.as_u64());
    json!({ "value": value.unwrap_or_default(), "etag": etag.unwrap_or_default() })
}

/// Records a result. A refusal is a `fail` unless an earlier attempt may have taken effect.
fn record_result(
    call: Call<'_>,
    response: &Result<Outcome, ProposeError>,
    value: impl Fn(&Outcome) -> Value,
) {
    match response {
        Ok(outcome) => call.ok(value(outcome)),
        Err(ProposeError::Rejected(refused)) if is_definite(refused.reason) => {
            call.fail(reason_or_message(refused));
        }
        Err(ProposeError::Unavailable(reason)) => call.fail(reason.clone()),
        Err(error) => call.info(error.to_string()),
    }
}

fn is_definite(reason: Reason) -> bool {
    matches!(reason, Reason::LockHeld | Reason::Fenced | Reason::NotFound | Reason::RequestTooOld)
}

/// Returns a refusal's stable reason or, for a held lock, its message, which names the holder.
fn reason_or_message(refused: &Rejected) -> String {
    if refused.reason == Reason::LockHeld {
        return refused.message.clone();
    }
    refused.reason.code().to_owned()
}
