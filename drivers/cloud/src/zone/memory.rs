//! What a zone's driver remembers of its VMs, and why. The truth is at the cloud and in the cluster's state: a driver that
//! remembers nothing does the same, only later.
//!
//! | what | why |
//! |---|---|
//! | the highest fence, and that under which the machine went | a call that was under way for long in this process does nothing |
//! | where the machine is | listings lack a new machine for a while; a new driver waits until they would have it |
//! | the ids that the cluster's state has | a listing may be incomplete, so a missing machine is asked for by its id |
//! | why there is none | under the key of a machine that was refused or has ended no other is rented |
//! | generation, starts, reboots, what the guest was asked | the cluster compares them with its own; clouds count none |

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

/// How long a VM is remembered that nobody asks for and no listing has: longer than any call is under way.
const KEPT: Duration = Duration::from_secs(600);

/// Where a VM's machine is.
#[derive(Clone, Debug)]
pub(super) enum Place {
    /// Somebody may have asked for it. Since when no listing has it, if that is so.
    Doubt(Option<Instant>),
    /// The cloud has named it, and when.
    There(String, Instant),
    /// There is certainly none. Why there will be none under this key, if that is so.
    Gone(Option<DriverError>),
}

/// What has become of a machine whose VM is not here any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Left {
    Released,
    Aside,
}

/// What is remembered of a VM.
#[derive(Clone, Debug)]
pub(super) struct Trace {
    pub(super) fence: Fence,
    /// The fence under which its machine was released or set aside last.
    left: Option<Fence>,
    /// The entry that is in the key of its machine.
    pub(super) since: Option<Fence>,
    pub(super) place: Place,
    /// Whether its machine is gone because the cloud took it back.
    pub(super) taken_back: bool,
    /// Machines with this entry in their key, or an older one, are set aside.
    pub(super) aside: Option<Fence>,
    /// Those with this one are to be deleted.
    pub(super) released: Option<Fence>,
    /// Its machine as it was observed last.
    pub(super) record: Option<MachineRecord>,
    pub(super) guest: Guest,
    touched: Instant,
}

/// What is remembered of a guest.
#[derive(Clone, Debug, Default)]
pub(super) struct Guest {
    pub(super) generation: Option<u32>,
    pub(super) reboots: u32,
    pub(super) starts: u32,
    /// Whether it was seen to execute, and not to have ended since.
    pub(super) up: bool,
    /// How it will have ended, and when it was asked to.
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
    /// It is to execute as this order says.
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

    /// What a machine in this state means for it; nothing while that cannot be told.
    pub(super) fn see(&mut self, state: State) -> Option<Observed> {
        let up = match state {
            State::Running => true,
            // Whatever changes, a guest that executed may still do so.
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
    /// The newest lease under which something was ordered.
    lease: Fence,
    all: BTreeMap<VmId, Trace>,
    /// The machines that the cluster's state has.
    expected: BTreeMap<VmId, ExpectedMachine>,
}

impl Memory {
    fn lock(&self) -> MutexGuard<'_, Traces> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Looks at what is known of a VM, and may change it.
    pub(super) fn of<T>(&self, vm: VmId, look: impl FnOnce(&mut Trace) -> T) -> T {
        let mut traces = self.lock();
        let trace = traces.all.entry(vm).or_insert_with(Trace::new);
        trace.touched = Instant::now();
        look(trace)
    }

    /// Something is to be done under this fence.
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

    /// Its machine is to go, and none is made under this fence any more.
    pub(super) fn leave(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.claim(vm, fence)?;
        self.of(vm, |trace| trace.left = Some(fence));
        Ok(())
    }

    /// A machine is to be there as this order says. What is known of one with another key does not count. The answer is
    /// whether the zone was taken up anew, so that others may have changed what was known.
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
                return Err(fenced("its machine was given up under this fence".to_owned()));
            }
            if trace.since != Some(since) {
                trace.since = Some(since);
                trace.guest = Guest::default();
                trace.taken_back = false;
                // Who placed it under this lease has told nobody else.
                let known = since >= order.lease;
                trace.place = if known { Place::Gone(None) } else { Place::Doubt(None) };
            }
            Ok(anew)
        })
    }

    /// The machine that a VM has, by the cloud's id.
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

    /// Whether a machine that was listed is set aside, or is to be deleted.
    pub(super) fn left(&self, key: &Key) -> Option<Left> {
        let traces = self.lock();
        let trace = traces.all.get(&key.vm)?;
        if trace.released == Some(key.since) {
            return Some(Left::Released);
        }
        trace.aside.filter(|aside| key.since <= *aside).map(|_| Left::Aside)
    }

    /// A machine is listed. If there was none under its key, and it is not to go, there is one after all.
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
                // The next look chooses among the VM's machines.
                None => trace.place = Place::Doubt(None),
            }
        }
    }

    /// The VMs of which machines may be there, but for those that were `listed`.
    pub(super) fn expected(&self, listed: &BTreeSet<VmId>) -> Vec<VmId> {
        let traces = self.lock();
        let is_expected = |vm: &VmId, trace: &Trace| {
            !listed.contains(vm) && !matches!(trace.place, Place::Gone(_))
        };
        let expected = traces.all.iter().filter(|(vm, trace)| is_expected(vm, trace));
        expected.map(|(vm, _)| *vm).collect()
    }

    /// Forgets VMs that have not mattered for long and were not `listed`.
    pub(super) fn forget(&self, listed: &BTreeSet<VmId>) {
        let matters =
            |vm: &VmId, trace: &Trace| trace.touched.elapsed() < KEPT || listed.contains(vm);
        self.lock().all.retain(|vm, trace| matters(vm, trace));
    }
}

fn fenced(message: String) -> DriverError {
    DriverError::new(ErrorKind::Fenced, message)
}
