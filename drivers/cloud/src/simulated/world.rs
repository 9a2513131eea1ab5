//! The machines of a simulated cloud, and their state transitions.

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use drivers::{DriverError, ErrorKind};
use tokio::time::Instant;

use super::fault::{Chance, Fault, Request};
use crate::{Cause, Key, Machine, Reason, State};

/// Duration of every state transition.
const MOMENT: Duration = Duration::from_millis(500);
/// How long a deleted machine is still listed and its key remembered.
const SHOWN: Duration = Duration::from_secs(3_600);

/// A machine and its pending transition.
pub(super) struct Entry {
    pub(super) machine: Machine,
    /// The target state, and when it is reached.
    next: Option<(State, Instant)>,
    /// When it first appears in listings.
    pub(super) listed: Instant,
    /// When it ended.
    ended: Option<Instant>,
    /// Whether it is a leftover resource, not a machine.
    is_part: bool,
    pub(super) is_spot: bool,
    pub(super) console: String,
}

#[derive(Default)]
pub(super) struct World {
    entries: BTreeMap<u64, Entry>,
    made: u64,
    pub(super) faults: VecDeque<Fault>,
    pub(super) chance: Option<Chance>,
    pub(super) forgets_keys: bool,
    pub(super) late: Duration,
    pub(super) leaves_parts: bool,
    pub(super) expired: bool,
    /// Whether listings are empty.
    pub(super) hides_machines: bool,
    /// Machine types that no machine can be resized to, and the error.
    pub(super) refused_types: BTreeMap<String, ErrorKind>,
    pub(super) listings: u64,
    /// Machines rented while a live machine had the same key.
    pub(super) doubled: u64,
}

impl Entry {
    fn settle(&mut self) {
        if let Some((state, at)) = self.next
            && at <= Instant::now()
        {
            self.next = None;
            self.become_so(state, at);
        }
    }

    fn become_so(&mut self, state: State, at: Instant) {
        self.machine.state = state;
        match state {
            State::Running => self.console += &format!("GUEST-UP id={}\n", self.machine.name),
            State::Ended => self.ended = Some(at),
            State::Changing | State::Stopped | State::Broken => {}
        }
    }

    /// Begins a transition to `next`. Never fails.
    pub(super) fn change(&mut self, next: State) -> Result<(), DriverError> {
        self.machine.state = State::Changing;
        self.next = Some((next, Instant::now() + MOMENT));
        Ok(())
    }
}

impl World {
    /// Takes the first queued fault that applies to a request, or else draws a random one.
    pub(super) fn fault(&mut self, request: Request) -> Option<Fault> {
        let planted = self.faults.iter().position(|fault| fault.fits(request));
        match planted {
            Some(index) => self.faults.remove(index),
            None => self.chance.as_mut()?.draw(request),
        }
    }

    fn settle(&mut self) {
        self.entries.values_mut().for_each(Entry::settle);
        self.entries.retain(|_, entry| entry.ended.is_none_or(|ended| ended.elapsed() < SHOWN));
    }

    pub(super) fn entries(&mut self) -> impl Iterator<Item = &mut Entry> {
        self.settle();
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
    pub(super) fn known(&mut self, key: &Key) -> Option<Machine> {
        let keeps = !self.forgets_keys;
        let is_its = |entry: &&mut Entry| !entry.is_part && entry.machine.key.as_ref() == Some(key);
        self.entries().find(is_its).filter(|_| keeps).map(|entry| entry.machine.clone())
    }

    /// The number of the next machine.
    pub(super) fn number(&self) -> u64 {
        self.made + 1
    }

    pub(super) fn add(&mut self, machine: Machine) -> &mut Entry {
        let is_twin = |other: &mut Entry| {
            let its = &other.machine;
            its.key == machine.key && its.state != State::Ended && !other.is_part
        };
        let doubled = machine.key.is_some() && self.entries().any(is_twin);
        self.doubled += u64::from(doubled);
        let listed = Instant::now() + self.late;
        self.insert(machine, listed, false)
    }

    fn insert(&mut self, machine: Machine, listed: Instant, is_part: bool) -> &mut Entry {
        self.made += 1;
        let (next, ended, console) = (None, None, String::new());
        let is_spot = false;
        let entry = Entry { machine, next, listed, ended, is_part, is_spot, console };
        self.entries.entry(self.made).insert_entry(entry).into_mut()
    }

    /// Leaves a resource behind for a deleted machine, if enabled, as some clouds do with a NIC, address or disk. It
    /// has the machine's key, and is billed until it is deleted too.
    pub(super) fn leave_part(&mut self, id: &str) -> Result<(), DriverError> {
        // It is listed once its machine has ended.
        let (leaves, listed) = (self.leaves_parts, Instant::now() + MOMENT + self.late);
        let entry = self.entry(id)?;
        if leaves && !entry.is_part {
            let part = Machine {
                id: format!("part-of-{id}"),
                machine: String::new(),
                state: State::Broken,
                fault: Some(Reason::new(Cause::Other, format!("it was left of {id}"))),
                addresses: Vec::new(),
                ..entry.machine.clone()
            };
            self.insert(part, listed, true);
        }
        Ok(())
    }

    pub(super) fn befall(&mut self, id: &str, state: State) {
        if let Ok(entry) = self.entry(id) {
            entry.become_so(state, Instant::now());
        }
    }
}
