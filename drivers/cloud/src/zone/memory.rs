//! A zone driver's cache about its VMs. The cloud and the cluster's state are authoritative: a driver with an empty
//! cache does the same, only later.
//!
//! | cached | why |
//! |---|---|
//! | the highest fence, and that of the last release | a stale call in this process must do nothing |
//! | the machine's status | listings lack a new machine for a while, which a new driver has to wait out |
//! | the machine ids from the cluster's state | a listing may be incomplete, so a missing machine is requested by id |
//! | why there is no machine | the key of a refused or ended machine is not used again |
//! | generation, starts, reboots, the last stop request | the cluster compares them with its own; clouds do not track them |

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use domain::{
    Fence,
    id::VmId,
    instance::{Ended, Observed},
    rental::MachineRecord,
};
use drivers::{DriverError, ErrorKind, ExpectedMachine, Order};
use tokio::time::Instant;

use super::start::Delay;
use crate::{Cause, Key, Machine, State};

/// Lifetime of an entry that is neither used nor listed. Longer than any call takes.
const KEPT: Duration = Duration::from_secs(600);

/// Whether a VM's machine is known to exist.
#[derive(Clone, Debug)]
pub(super) enum Place {
    /// It may have been requested. Holds the time of the first listing that lacked it.
    Doubt(Option<Instant>),
    /// It exists: the cloud's id, and when it was learned.
    There(String, Instant),
    /// It certainly does not exist. With an error, none can be created under this key, for that reason.
    Gone(Option<DriverError>),
}

/// How a machine was given up when its VM left the zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Left {
    Released,
    Aside,
}

/// The cache entry of a VM.
#[derive(Clone, Debug)]
pub(super) struct Trace {
    pub(super) fence: Fence,
    /// The fence under which its machine was released or set aside last.
    left: Option<Fence>,
    /// The log entry in its machine's key.
    pub(super) since: Option<Fence>,
    pub(super) place: Place,
    /// Whether its machine was preempted.
    pub(super) taken_back: bool,
    /// Machines with this log entry in their key, or an older one, are kept as orphans.
    pub(super) aside: Option<Fence>,
    /// Machines with this log entry in their key are to be deleted.
    pub(super) released: Option<Fence>,
    /// Its machine as it was observed last.
    pub(super) record: Option<MachineRecord>,
    pub(super) guest: Guest,
    touched: Instant,
}

/// The cached state of a guest.
#[derive(Clone, Debug, Default)]
pub(super) struct Guest {
    pub(super) generation: Option<u32>,
    pub(super) reboots: u32,
    pub(super) starts: u32,
    /// Whether it was seen running, and not stopped since.
    pub(super) up: bool,
    /// The kind and time of the last stop request.
    pub(super) asked: Option<(Ended, Instant)>,
    /// Why the cloud stopped its machine, if this driver did not ask for that.
    pub(super) stop_reason: Option<String>,
    /// Why it was started on its old machine type.
    pub(super) resize_refusal: Option<String>,
    /// Failed attempts to resize its machine since its last start: how many, and the last error.
    pub(super) resize_failures: Option<(u32, DriverError)>,
    /// The delay after the cloud had no capacity to start it.
    pub(super) delay: Option<Delay>,
}

impl Guest {
    /// Takes the generation and reboot count from an order.
    pub(super) fn expect(&mut self, order: &Order) {
        self.generation = Some(order.generation);
        self.reboots = self.reboots.max(order.reboots);
    }

    /// Like [`Guest::see`], with the cloud's reason for a stop that this driver did not ask for.
    pub(super) fn observe(&mut self, machine: &Machine) -> Option<Observed> {
        let observed = self.see(machine.state)?;
        let is_unasked = machine.state == State::Stopped && self.asked.is_none();
        let reason = machine.fault.as_ref().filter(|_| is_unasked);
        self.stop_reason = reason
            .map(|reason| format!("the machine was stopped at the provider: {}", reason.message));
        Some(reason.map_or(observed, |reason| match reason.cause {
            Cause::User => Observed::Stopped(Ended::Killed),
            Cause::Capacity | Cause::Quota | Cause::Other => Observed::Stopped(Ended::Crashed),
        }))
    }

    /// Updates the guest from its machine's state. Returns none if the machine is changing and the guest was not
    /// running.
    pub(super) fn see(&mut self, state: State) -> Option<Observed> {
        let up = match state {
            State::Running => true,
            // A guest that was running may still be running.
            State::Changing => return self.up.then_some(Observed::Running),
            State::Stopped | State::Broken | State::Ended => false,
        };
        if up && !self.up {
            self.starts += 1;
            self.asked = None;
        }
        self.up = up;
        // Most clouds do not say how a guest has ended.
        let ended = self.asked.map_or(Ended::Shutdown, |(how, _)| how);
        Some(match state {
            State::Running | State::Changing => Observed::Running,
            State::Stopped => Observed::Stopped(ended),
            State::Broken => Observed::Stopped(Ended::Crashed),
            State::Ended => Observed::Absent,
        })
    }
}

impl Trace {
    fn new() -> Trace {
        Trace {
            fence: Fence::ZERO,
            left: None,
            since: None,
            place: Place::Doubt(None),
            taken_back: false,
            aside: None,
            released: None,
            record: None,
            guest: Guest::default(),
            touched: Instant::now(),
        }
    }
}

#[derive(Default)]
pub(super) struct Memory(Mutex<Traces>);

#[derive(Default)]
struct Traces {
    /// The newest lease seen in an order.
    lease: Fence,
    all: BTreeMap<VmId, Trace>,
    /// The machines recorded in the cluster's state.
    expected: BTreeMap<VmId, ExpectedMachine>,
}

impl Memory {
    fn lock(&self) -> MutexGuard<'_, Traces> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Calls `look` with a VM's entry, creating it if needed.
    pub(super) fn of<T>(&self, vm: VmId, look: impl FnOnce(&mut Trace) -> T) -> T {
        let mut traces = self.lock();
        let trace = traces.all.entry(vm).or_insert_with(Trace::new);
        trace.touched = Instant::now();
        look(trace)
    }

    /// Raises the VM's fence, or fails if `fence` is stale.
    pub(super) fn claim(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.of(vm, |trace| {
            if fence < trace.fence {
                let seen = trace.fence;
                return Err(fenced(format!("fence {fence} is lower than {seen}, which was seen")));
            }
            trace.fence = fence;
            Ok(())
        })
    }

    /// Records that the VM's machine is being given up. No machine is created under this fence afterwards.
    pub(super) fn leave(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.claim(vm, fence)?;
        self.of(vm, |trace| trace.left = Some(fence));
        Ok(())
    }

    /// Checks an order's fence, and resets the VM's entry if its key has changed. Returns whether the zone's lease is
    /// new, in which case other nodes may have made changes.
    pub(super) fn expect(&self, order: &Order, since: Fence) -> Result<bool, DriverError> {
        self.claim(order.vm, order.fence)?;
        let anew = {
            let mut traces = self.lock();
            let anew = order.lease > traces.lease;
            if anew {
                traces.lease = order.lease;
                traces.all.values_mut().for_each(|trace| trace.place = Place::Doubt(None));
            }
            anew
        };
        self.of(order.vm, |trace| {
            if trace.left.is_some_and(|left| order.fence <= left) {
                return Err(fenced("the VM's machine was released or orphaned under this fence".to_owned()));
            }
            if trace.since != Some(since) {
                trace.since = Some(since);
                trace.guest = Guest::default();
                trace.taken_back = false;
                // If the VM was placed under this lease, no other driver can have requested its machine.
                let known = since >= order.lease;
                trace.place = if known { Place::Gone(None) } else { Place::Doubt(None) };
            }
            Ok(anew)
        })
    }

    /// Returns the cloud's id of a VM's machine, if known.
    pub(super) fn id(&self, vm: VmId) -> Option<String> {
        match &self.lock().all.get(&vm)?.place {
            Place::There(id, _) => Some(id.clone()),
            Place::Doubt(_) | Place::Gone(_) => None,
        }
    }

    pub(super) fn expect_machines(&self, machines: BTreeMap<VmId, ExpectedMachine>) {
        self.lock().expected = machines;
    }

    /// The machine that a VM should have, by this driver's own observation or else by the cluster's state.
    pub(super) fn expected_machine(&self, vm: VmId) -> Option<ExpectedMachine> {
        let traces = self.lock();
        let trace = traces.all.get(&vm)?;
        let seen = trace.record.as_ref().filter(|record| Some(record.since) == trace.since);
        let seen = seen.map(|it| ExpectedMachine { since: it.since, id: Some(it.id.clone()) });
        seen.or_else(|| traces.expected.get(&vm).cloned()).filter(|machine| {
            trace.since.is_none_or(|since| since == machine.since)
                && trace.aside.is_none_or(|aside| machine.since > aside)
        })
    }

    /// Returns whether a listed machine was released or kept as an orphan.
    pub(super) fn left(&self, key: &Key) -> Option<Left> {
        let traces = self.lock();
        let trace = traces.all.get(&key.vm)?;
        if trace.released == Some(key.since) {
            return Some(Left::Released);
        }
        trace.aside.filter(|aside| key.since <= *aside).map(|_| Left::Aside)
    }

    /// Records a listed machine that was believed not to exist, unless it was released or set aside.
    pub(super) fn turned_up(&self, key: &Key, machine: &Machine, at: Instant) {
        if self.left(key).is_some() {
            return;
        }
        if let Some(trace) = self.lock().all.get_mut(&key.vm)
            && matches!(trace.place, Place::Gone(_))
        {
            match trace.since {
                Some(since) if since == key.since => {
                    trace.place = Place::There(machine.id.clone(), at);
                }
                Some(_) => {}
                // The next lookup chooses among the VM's machines.
                None => trace.place = Place::Doubt(None),
            }
        }
    }

    /// Returns the VMs that may have a machine but are not in `listed`.
    pub(super) fn expected(&self, listed: &BTreeSet<VmId>) -> Vec<VmId> {
        let traces = self.lock();
        let is_expected = |vm: &VmId, trace: &Trace| {
            !listed.contains(vm) && !matches!(trace.place, Place::Gone(_))
        };
        let expected = traces.all.iter().filter(|(vm, trace)| is_expected(vm, trace));
        expected.map(|(vm, _)| *vm).collect()
    }

    /// Evicts entries that were unused for `KEPT` and are not in `listed`.
    pub(super) fn forget(&self, listed: &BTreeSet<VmId>) {
        let matters =
            |vm: &VmId, trace: &Trace| trace.touched.elapsed() < KEPT || listed.contains(vm);
        self.lock().all.retain(|vm, trace| matters(vm, trace));
    }
}

fn fenced(message: String) -> DriverError {
    DriverError::new(ErrorKind::Fenced, message)
}
