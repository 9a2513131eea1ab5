//! Where a VM's machine is, and what it does. That there is none is proven and never inferred from one listing: the cloud
//! says that it refused to make it or that it has ended, or two whole listings do not have it between which it would have
//! turned up. A machine whose id is known is also asked for by that id.
//!
//! A machine is a VM's by its key, wherever in the region it is: a cloud's operator may move it to another zone. The zone
//! only says where it is made, and who sees to it if no VM wants it.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    time::Duration,
};

use domain::{disk::Layer, id::VmId, instance::Observed, rental::MachineRecord};
use drivers::{
    DriverError, ErrorKind, ORPHANS_MAX, Observation, Orphan, Overview,
    owner::{NOT_PLACED, orphan_id},
};

use super::{
    ZoneDriver,
    memory::{Left, Place, Trace},
    rent::launch_error,
};
use crate::{Cause, Key, Machine, State, adopting::is_adopted, region::Listing};

/// After that a listing has each machine that was asked for before.
const LATE: Duration = Duration::from_secs(60);

/// What a look for a VM's machine has shown.
pub(super) enum Look {
    There(Machine),
    /// It was not found, and may turn up.
    Missing,
    /// There is none; and why there will be none under its key, if that is so.
    Gone(Option<DriverError>),
}

/// Nothing is known of a machine that may turn up.
pub(super) fn doubt(vm: VmId) -> DriverError {
    let message = format!("the machine of VM {vm} may still turn up; looking for it for {LATE:?}");
    DriverError::new(ErrorKind::Ambiguous, message)
}

impl ZoneDriver {
    /// Looks for a VM's machine: by the id that the cloud has given it, else in a listing.
    pub(super) async fn look(&self, vm: VmId) -> Result<Look, DriverError> {
        match self.memory.of(vm, |trace| trace.place.clone()) {
            Place::Gone(why) => Ok(Look::Gone(why)),
            Place::Doubt(_) => {
                let listing = self.region.machines().await?;
                let found = self.look_for_expected(&listing, vm).await?;
                Ok(found.unwrap_or_else(|| self.look_in(&listing, vm)))
            }
            Place::There(id, named) => match self.cloud().machine(&id).await {
                Ok(machine)
                    if !machine.is_lost()
                        && (self.is_still_its(vm, &machine) || named.elapsed() < LATE) =>
                {
                    Ok(Look::There(machine))
                }
                Err(error) if error.kind != ErrorKind::NotFound => Err(error),
                // A cloud may not know its own new machine yet.
                Err(_) if named.elapsed() < LATE => Ok(Look::Missing),
                answer => Ok(self.note_end(vm, &id, answer.ok().as_ref())),
            },
        }
    }

    /// Whether a machine that was adopted has its tags. People may have taken them away, or have given its id to another one.
    fn is_still_its(&self, vm: VmId, machine: &Machine) -> bool {
        let is_its = |key: Key| key.cluster == self.cluster && key.vm == vm;
        !is_adopted(vm) || machine.key.is_some_and(is_its)
    }

    fn look_in(&self, listing: &Listing, vm: VmId) -> Look {
        let (since, aside) = self.memory.of(vm, |trace| (trace.since, trace.aside));
        let fits = |machine: &&Machine| {
            machine.key.is_some_and(|key| {
                // What an earlier machine has left says nothing of the one that the VM has now.
                since.map_or(!machine.is_leftover(), |since| key.since == since)
                    && aside.is_none_or(|aside| key.since > aside)
            })
        };
        let all: Vec<_> = listing.of(self.cluster, vm).iter().filter(fits).collect();
        let newest = all.iter().filter_map(|machine| machine.key).max();
        // Of machines with one key the oldest is the VM's: whoever wants one looks first, so the others were never used.
        let all = all.into_iter().filter(|machine| machine.key == newest);
        let found = all.min_by_key(|machine| (machine.is_lost(), machine.is_leftover()));
        self.memory.of(vm, |trace| {
            let Place::Doubt(missing) = &mut trace.place else { return Look::Missing };
            let Some(machine) = found else {
                self.region.expect();
                let missing = *missing.get_or_insert(listing.asked);
                if listing.asked.duration_since(missing) < LATE {
                    return Look::Missing;
                }
                trace.place = Place::Gone(None);
                return Look::Gone(None);
            };
            trace.since = newest.map(|key| key.since);
            if machine.is_lost() {
                return trace.end(&machine.id, Some(machine));
            }
            trace.place = match machine.is_leftover() {
                // Its machine may be there all the same: clouds list machines and what belongs to them by themselves.
                true => Place::Doubt(None),
                false => Place::There(machine.id.clone(), listing.asked),
            };
            Look::There(machine.clone())
        })
    }

    /// The cloud says that a VM's machine has ended. It may still show the `machine`.
    fn note_end(&self, vm: VmId, id: &str, machine: Option<&Machine>) -> Look {
        self.memory.of(vm, |trace| {
            // Meanwhile there may be another one.
            let Place::There(there, _) = &trace.place else { return Look::Missing };
            if there != id {
                return Look::Missing;
            }
            trace.end(id, machine)
        })
    }

    /// The machines of our cluster in the region that have not ended.
    fn alive<'a>(&'a self, listing: &'a Listing) -> impl Iterator<Item = (Key, &'a Machine)> {
        let alive = listing.machines.iter().filter(|machine| machine.state != State::Ended);
        alive
            .filter_map(|machine| Some((machine.key?, machine)))
            .filter(|(key, _)| key.cluster == self.cluster)
    }

    /// Those that are in this zone.
    fn alive_here<'a>(&'a self, listing: &'a Listing) -> impl Iterator<Item = (Key, &'a Machine)> {
        self.alive(listing).filter(|(_, machine)| machine.zone == self.zone)
    }

    /// Those of a VM.
    fn alive_of<'a>(&self, listing: &'a Listing, vm: VmId) -> impl Iterator<Item = &'a Machine> {
        let all = listing.of(self.cluster, vm).iter();
        all.filter(|machine| machine.state != State::Ended)
    }

    /// Those with this key; at most one, if all is well.
    pub(super) fn alive_under<'a>(&self, listing: &'a Listing, key: &Key) -> Vec<&'a Machine> {
        let all = self.alive_of(listing, key.vm);
        all.filter(|machine| machine.key.as_ref() == Some(key)).collect()
    }

    pub(super) async fn seen(&self, vm: VmId) -> Result<Observation, DriverError> {
        match self.look(vm).await? {
            Look::There(machine) => self.observation(vm, Some(&machine)),
            Look::Missing => Err(doubt(vm)),
            Look::Gone(_) => self.observation(vm, None),
        }
    }

    fn observation(&self, vm: VmId, machine: Option<&Machine>) -> Result<Observation, DriverError> {
        let graceful_reboot = self.cloud().has_graceful_reboot();
        self.memory.of(vm, |trace| {
            // A leftover has no type, nor has a machine in the middle of a resize.
            let typed = machine.filter(|it| !it.machine.is_empty());
            if let (Some(it), Some(since)) = (typed, trace.since) {
                let (id, machine, disk_mib) = (it.id.clone(), it.machine.clone(), it.disk_mib);
                trace.record =
                    Some(MachineRecord { id, since, machine, disk_mib, graceful_reboot });
            }
            let observed = match machine {
                Some(machine) => trace.guest.observe(machine),
                None => trace.guest.see(State::Ended),
            };
            let observed = observed.ok_or_else(|| {
                let message = format!("the machine of VM {vm} is being made or changed");
                DriverError::new(ErrorKind::Transient, message)
            })?;
            let (fence, guest) = (trace.fence, &trace.guest);
            let (generation, reboots, starts) = (guest.generation, guest.reboots, guest.starts);
            Ok(Observation {
                vm,
                fence,
                observed,
                generation,
                reboots,
                starts,
                changes: 0,
                frozen: Layer::FIRST,
                halted: None,
            })
        })
    }

    /// What there is of all VMs. One that a listing lacks is asked for by itself.
    pub(super) async fn overview(&self) -> Result<Overview, DriverError> {
        let listing = self.region.machines().await?;
        self.end_unwanted(&listing).await;
        let there = self.alive(&listing);
        let there = there.filter(|(_, machine)| !machine.is_lost() && !machine.is_leftover());
        there.for_each(|(key, it)| self.memory.turned_up(&key, it, listing.asked));
        let listed: BTreeSet<VmId> = self.alive_here(&listing).map(|(key, _)| key.vm).collect();
        let mut all = Overview::default();
        for vm in listed.iter().copied().chain(self.memory.expected(&listed)) {
            let id = self.memory.id(vm);
            let its = |machine: &&Machine| Some(&machine.id) == id.as_ref() && !machine.is_lost();
            let found = self.alive_of(&listing, vm).find(its);
            let seen = match found {
                Some(machine) => self.observation(vm, Some(machine)),
                None => self.seen(vm).await,
            };
            match seen {
                Ok(seen) if seen.observed == Observed::Absent => {}
                Ok(seen) => all.instances.push(seen),
                Err(error) => drop(all.unseen.insert(vm, error)),
            }
        }
        self.memory.forget(&listed);
        Ok(all)
    }

    /// Deletes what was rented twice under one key, and what has turned up after it was released.
    async fn end_unwanted(&self, listing: &Listing) {
        let mut by_key: BTreeMap<Key, Vec<&Machine>> = BTreeMap::new();
        // Nobody rents a second one for an adopted machine, and whatever has become of its VM, it has a person's data.
        for (key, machine) in self.alive_here(listing).filter(|(key, _)| !is_adopted(key.vm)) {
            by_key.entry(key).or_default().push(machine);
        }
        for (key, mut twins) in by_key {
            let kept = match self.memory.left(&key) {
                Some(Left::Aside) => continue,
                Some(Left::Released) => None,
                None => {
                    // The one that was worked with has what the guest wrote.
                    let known = self.memory.id(key.vm);
                    let known = twins.iter().position(|it| Some(&it.id) == known.as_ref());
                    // Else the oldest is the VM's, as for everybody who looks.
                    Some(twins.remove(known.unwrap_or(0)))
                }
            };
            for twin in twins {
                if let Some(kept) = kept {
                    tracing::error!(vm = %key.vm, zone = self.zone, kept = kept.id, machine = twin.id, "two machines were rented for one VM; deleting the second");
                }
                if let Err(error) = self.delete(&key, Some(&twin.id)).await {
                    tracing::warn!(machine = twin.id, %error, "cannot delete a machine that no VM wants; retrying");
                }
            }
        }
    }

    /// Machines of ours in this zone that belong to none of the VMs that are `placed`, here or elsewhere in the region.
    pub(super) async fn unplaced(
        &self,
        placed: &BTreeSet<VmId>,
    ) -> Result<Vec<Orphan>, DriverError> {
        let listing = self.region.machines().await?;
        let newest = |vm| self.alive_of(&listing, vm).filter_map(|machine| machine.key).max();
        let is_placed = |key: &Key| {
            placed.contains(&key.vm)
                && newest(key.vm) == Some(*key)
                && self.memory.left(key).is_none()
        };
        // What is left of a machine that was taken back is of no use to its VM.
        let is_unwanted = |key: &Key, machine: &Machine| machine.is_lost() || !is_placed(key);
        let orphans = self.alive_here(&listing).filter(|(key, machine)| is_unwanted(key, machine));
        let orphans = orphans.map(|(key, machine)| Orphan {
            id: id_of_orphan(&key, machine),
            vm: key.vm.to_string(),
            name: machine.name.clone(),
            why: format!("{NOT_PLACED}; machine {} ({}) costs money", machine.id, machine.machine),
            running: matches!(machine.state, State::Running | State::Changing),
            ..Orphan::default()
        });
        Ok(orphans.take(ORPHANS_MAX).collect())
    }

    /// Deletes the machines that an orphan is.
    pub(super) async fn end_orphan(&self, id: &str) -> Result<(), DriverError> {
        let listing = self.region.machines().await?;
        let found = self.alive(&listing).find(|(key, machine)| id_of_orphan(key, machine) == id);
        let Some((key, _)) = found else { return Ok(()) };
        for machine in self.alive_under(&listing, &key) {
            self.end(&key, &machine.id).await?;
        }
        Ok(())
    }

    /// Where a VM's guest is reached, as far as it was listed.
    pub(super) async fn reached(&self, vm: VmId) -> Result<Vec<IpAddr>, DriverError> {
        let listing = self.region.machines().await?;
        let newest = self.alive_of(&listing, vm).max_by_key(|machine| machine.key);
        Ok(newest.map(|machine| machine.addresses.clone()).unwrap_or_default())
    }
}

/// By what an orphan is deleted. The cluster deletes those that name a key by itself, and an adopted machine only if a person
/// says so.
fn id_of_orphan(key: &Key, machine: &Machine) -> String {
    if is_adopted(key.vm) { machine.id.clone() } else { orphan_id(key.vm, key.since) }
}

impl Trace {
    /// Records that the VM's machine has ended. Clouds rent no other one under its key, so the VM is placed again, unless
    /// the machine failed for a reason of its own.
    pub(super) fn end(&mut self, id: &str, machine: Option<&Machine>) -> Look {
        let has_failed =
            |it: &&Machine| it.fault.as_ref().is_some_and(|it| it.cause != Cause::User);
        let why = machine.filter(has_failed).map_or_else(
            || {
                DriverError::new(
                    ErrorKind::Capacity,
                    format!("machine {id} has ended at the cloud"),
                )
            },
            launch_error,
        );
        self.taken_back = machine.is_some_and(|it| it.taken_back);
        self.place = Place::Gone(Some(why.clone()));
        Look::Gone(Some(why))
    }
}
