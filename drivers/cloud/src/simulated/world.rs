//! The machines of a simulated cloud, and their state transitions.

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use drivers::{DriverError, ErrorKind};
use tokio::time::Instant;

use super::{
    SimulatedPrices,
    fault::{Fault, FaultPoint, RandomFaults},
    log::{Change, Log, LogEntry},
    monitoring::Monitor,
};
use crate::{Cause, Key, Machine, Reason, State};

/// Duration of every state transition.
const TRANSITION_TIME: Duration = Duration::from_millis(500);
/// How long a deleted machine is still listed and its key remembered.
const DELETED_TTL: Duration = Duration::from_secs(3_600);

/// A machine and its pending transition.
pub(super) struct Entry {
    pub(super) machine: Machine,
    /// The target state, and when it is reached.
    next: Option<(State, Instant)>,
    /// When it first appears in listings.
    pub(super) listed_from: Instant,
    /// When it ended.
    ended_at: Option<Instant>,
    /// Whether it is a leftover resource, not a machine.
    is_leftover: bool,
    pub(super) is_spot: bool,
    pub(super) console: String,
}

#[derive(Default)]
pub(super) struct World {
    entries: BTreeMap<u64, Entry>,
    created_count: u64,
    pub(super) faults: VecDeque<Fault>,
    pub(super) random_faults: Option<RandomFaults>,
    pub(super) not_idempotent: bool,
    /// Whether transitions take no time.
    pub(super) is_instant: bool,
    pub(super) listing_delay: Duration,
    pub(super) leaves_leftovers: bool,
    pub(super) credentials_expired: bool,
    /// Whether listings are empty.
    pub(super) hides_machines: bool,
    /// Machine types that no machine can be resized to, and the error.
    pub(super) refused_types: BTreeMap<String, ErrorKind>,
    pub(super) listing_count: u64,
    /// Machines rented while a live machine had the same key.
    pub(super) duplicate_count: u64,
    pub(super) prices: SimulatedPrices,
    pub(super) log: Option<Log>,
    pub(super) monitor: Monitor,
}

impl Entry {
    fn advance(&mut self, is_instant: bool) {
        if let Some((state, at)) = self.next
            && (is_instant || at <= Instant::now())
        {
            self.next = None;
            self.enter_state(state, at);
        }
    }

    fn enter_state(&mut self, state: State, at: Instant) {
        self.machine.state = state;
        match state {
            State::Running => self.console += &format!("GUEST-UP id={}\n", self.machine.name),
            State::Ended => self.ended_at = Some(at),
            State::Changing | State::Stopped | State::Broken => {}
        }
    }

    /// Begins a transition to `next`. Never fails.
    pub(super) fn begin_transition(&mut self, next: State) -> Result<(), DriverError> {
        self.machine.state = State::Changing;
        self.next = Some((next, Instant::now() + TRANSITION_TIME));
        Ok(())
    }
}

impl World {
    /// Takes the first queued fault that applies to a request, or else draws a random one.
    pub(super) fn fault(&mut self, request: FaultPoint) -> Option<Fault> {
        let queued = self.faults.iter().position(|fault| fault.applies_to(request));
        match queued {
            Some(index) => self.faults.remove(index),
            None => self.random_faults.as_mut()?.draw(request),
        }
    }

    fn advance(&mut self) {
        self.entries.values_mut().for_each(|entry| entry.advance(self.is_instant));
        self.entries.retain(|_, entry| {
            entry.ended_at.is_none_or(|ended_at| ended_at.elapsed() < DELETED_TTL)
        });
    }

    pub(super) fn entries(&mut self) -> impl Iterator<Item = &mut Entry> {
        self.advance();
        self.entries.values_mut()
    }

    /// All machines, the oldest first.
    pub(super) fn machines(&mut self) -> impl Iterator<Item = &Machine> {
        self.entries().map(|entry| &entry.machine)
    }

    pub(super) fn entry(&mut self, id: &str) -> Result<&mut Entry, DriverError> {
        let missing = || DriverError::new(ErrorKind::NotFound, format!("there is no machine {id}"));
        self.entries().find(|entry| entry.machine.id == id).ok_or_else(missing)
    }

    /// Returns the machine rented under a key, if creation is idempotent.
    pub(super) fn find_by_key(&mut self, key: &Key) -> Option<Machine> {
        let is_idempotent = !self.not_idempotent;
        let has_key =
            |entry: &&mut Entry| !entry.is_leftover && entry.machine.key.as_ref() == Some(key);
        self.entries().find(has_key).filter(|_| is_idempotent).map(|entry| entry.machine.clone())
    }

    /// The number of the next machine.
    pub(super) fn next_number(&self) -> u64 {
        self.created_count + 1
    }

    pub(super) fn add(&mut self, machine: Machine) -> &mut Entry {
        let is_duplicate = |other: &mut Entry| {
            let existing = &other.machine;
            existing.key == machine.key && existing.state != State::Ended && !other.is_leftover
        };
        let has_duplicate = machine.key.is_some() && self.entries().any(is_duplicate);
        self.duplicate_count += u64::from(has_duplicate);
        let listed_from = Instant::now() + self.listing_delay;
        self.insert(machine, listed_from, false)
    }

    fn insert(&mut self, machine: Machine, listed_from: Instant, is_leftover: bool) -> &mut Entry {
        self.created_count += 1;
        let (next, ended_at, console) = (None, None, String::new());
        let is_spot = false;
        let entry = Entry { machine, next, listed_from, ended_at, is_leftover, is_spot, console };
        self.entries.entry(self.created_count).insert_entry(entry).into_mut()
    }

    /// Leaves a resource behind for a deleted machine, if enabled, as some clouds do with a NIC, address or disk. It
    /// has the machine's key, and is billed until it is deleted too.
    pub(super) fn leave_leftover(&mut self, id: &str) -> Result<(), DriverError> {
        // It is listed once its machine has ended.
        let (leaves, listed_from) =
            (self.leaves_leftovers, Instant::now() + TRANSITION_TIME + self.listing_delay);
        let entry = self.entry(id)?;
        if leaves && !entry.is_leftover {
            let leftover = Machine {
                id: format!("part-of-{id}"),
                machine_type: String::new(),
                state: State::Broken,
                fault: Some(Reason::new(Cause::Other, format!("it was left of {id}"))),
                addresses: Vec::new(),
                ..entry.machine.clone()
            };
            self.insert(leftover, listed_from, true);
        }
        Ok(())
    }

    pub(super) fn set_state(&mut self, id: &str, state: State) -> Result<&mut Entry, DriverError> {
        let entry = self.entry(id)?;
        entry.enter_state(state, Instant::now());
        Ok(entry)
    }

    /// Begins to delete a machine. Returns false if it has ended, or is being deleted already.
    pub(super) fn delete(&mut self, id: &str) -> Result<bool, DriverError> {
        let entry = self.entry(id)?;
        if entry.machine.state == State::Ended {
            return Ok(false);
        }
        let is_repeated = matches!(entry.next, Some((State::Ended, _)));
        entry.begin_transition(State::Ended)?;
        if !is_repeated {
            self.record(Change::Deleted(id.to_owned()));
        }
        Ok(!is_repeated)
    }

    /// Appends a change to the log, if one is kept.
    pub(super) fn record(&mut self, change: Change) {
        if let Some(log) = &mut self.log {
            log.entries.push(LogEntry { wall_ms: (log.clock)(), change });
        }
    }
}
