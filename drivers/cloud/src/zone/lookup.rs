//! Finds a VM's machine and observes its state.
//!
//! Absence is never inferred from one listing. It needs proof: the cloud refused to create the machine or reports it as
//! ended, or two complete listings at least `LISTING_LAG_MAX` apart both lack it. A machine whose id is known is also
//! requested by id.
//!
//! The key ties a machine to its VM in any zone of the region, since a cloud's operator may move it. The zone only
//! decides where it is created, and which driver handles it as an orphan.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use domain::{disk::Layer, id::VmId, instance::ObservedState, rental::MachineRecord};
use drivers::{
    DriverError, ErrorKind, ExpectedMachine, HostObservation, ORPHANS_MAX, Observation, Orphan,
    owner::{NOT_PLACED, orphan_id},
};

use super::{
    ZoneDriver,
    cache::{Disposal, MachineStatus, VmEntry},
    rent::launch_error,
};
use crate::{Cause, Key, Machine, State, adoption::is_adopted, region::Listing};

/// The longest delay before a requested machine appears in listings.
const LISTING_LAG_MAX: Duration = Duration::from_secs(60);

/// The result of looking up a VM's machine.
pub(super) enum Lookup {
    Found(Machine),
    /// It was not found, but may still appear.
    Unconfirmed,
    /// It does not exist. The error, if any, says why no machine can be created under its key.
    Absent(Option<DriverError>),
}

/// Builds the error for a machine that may still appear.
pub(super) fn unconfirmed_error(vm: VmId) -> DriverError {
    let message = format!(
        "the machine of VM {vm} is not listed yet but may still appear; waiting up to {LISTING_LAG_MAX:?}"
    );
    DriverError::new(ErrorKind::Ambiguous, message)
}

impl ZoneDriver {
    /// Looks up a VM's machine. It is absent only once its addresses are deleted.
    pub(super) async fn lookup(&self, vm: VmId) -> Result<Lookup, DriverError> {
        let found = self.find(vm).await?;
        if matches!(found, Lookup::Absent(_)) {
            self.delete_addresses(vm).await?;
        }
        Ok(found)
    }

    /// Finds a VM's machine: by the cloud's id if known, else in a listing.
    async fn find(&self, vm: VmId) -> Result<Lookup, DriverError> {
        match self.cache.with_entry(vm, |entry| entry.status.clone()) {
            MachineStatus::Absent(cause) => Ok(Lookup::Absent(cause)),
            MachineStatus::Unconfirmed(_) => {
                let listing = self.region.machines().await?;
                let found = self.find_expected(&listing, vm).await?;
                Ok(found.unwrap_or_else(|| self.find_in_listing(&listing, vm)))
            }
            MachineStatus::Exists(id, learned_at) => match self.cloud().machine(&id).await {
                Ok(machine)
                    if !machine.is_gone()
                        && (self.is_still_tagged(vm, &machine)
                            || learned_at.elapsed() < LISTING_LAG_MAX) =>
                {
                    Ok(Lookup::Found(machine))
                }
                Err(error) if error.kind != ErrorKind::NotFound => Err(error),
                // A cloud may not know its own new machine yet.
                Err(_) if learned_at.elapsed() < LISTING_LAG_MAX => Ok(Lookup::Unconfirmed),
                response => Ok(self.record_end(vm, &id, response.ok().as_ref())),
            },
        }
    }

    /// Deletes the addresses of a machine that has ended. Its VM may get a new key, so nothing would find them later.
    async fn delete_addresses(&self, vm: VmId) -> Result<(), DriverError> {
        let pending = || self.cache.with_entry(vm, |entry| entry.ended.clone());
        if pending().is_none() {
            return Ok(());
        }
        let request = async {
            let _deleting = self.deleting_addresses.lock().await;
            let Some(ended) = pending() else { return Ok(()) };
            let key = self.key(vm, ended.since);
            match self.cloud().delete_addresses(&key, ended.id.as_deref()).await {
                Err(error) if error.kind != ErrorKind::NotFound => return Err(error),
                Ok(()) | Err(_) => {}
            }
            self.cache.with_entry(vm, |entry| entry.ended.take_if(|it| it.since == ended.since));
            Ok(())
        };
        // Deletion must end with the lease: afterwards another node may rent under this key.
        let deleted = tokio::time::timeout((self.lease_left)(), request).await;
        let timed_out = || DriverError::new(ErrorKind::Ambiguous, "the zone's lease has expired");
        match deleted.unwrap_or_else(|_| Err(timed_out())) {
            // Keep the error retryable, or the VM would fail and the addresses would leak.
            Err(error) if error.kind == ErrorKind::Permanent => {
                Err(DriverError::new(ErrorKind::Transient, error.message))
            }
            deleted => deleted,
        }
    }

    /// False if an adopted machine no longer has the VM's tags: a user may have removed them, or reused its id.
    fn is_still_tagged(&self, vm: VmId, machine: &Machine) -> bool {
        let is_own = |key: Key| key.cluster == self.cluster && key.vm == vm;
        !is_adopted(vm) || machine.key.is_some_and(is_own)
    }

    fn find_in_listing(&self, listing: &Listing, vm: VmId) -> Lookup {
        let (since, orphaned) =
            self.cache.with_entry(vm, |entry| (entry.since, entry.orphaned_up_to));
        let fits = |machine: &&Machine| {
            machine.key.is_some_and(|key| {
                // Leftovers of an earlier machine say nothing about the current one.
                since.map_or(!machine.is_leftover(), |since| key.since == since)
                    && orphaned.is_none_or(|orphaned| key.since > orphaned)
            })
        };
        let all: Vec<_> = listing.for_vm(self.cluster, vm).iter().filter(fits).collect();
        let newest = all.iter().filter_map(|machine| machine.key).max();
        // Of machines with one key, the oldest is the VM's. Drivers look a machine up before they rent one, so the
        // others were never used.
        let all = all.into_iter().filter(|machine| machine.key == newest);
        let found = all.min_by_key(|machine| (machine.is_gone(), machine.is_leftover()));
        let expected = since.or_else(|| Some(self.cache.expected_machine(vm)?.since));
        self.cache.with_entry(vm, |entry| {
            let MachineStatus::Unconfirmed(missing) = &mut entry.status else {
                return Lookup::Unconfirmed;
            };
            let Some(machine) = found else {
                self.region.mark_busy();
                let missing = *missing.get_or_insert(listing.requested_at);
                if listing.requested_at.duration_since(missing) < LISTING_LAG_MAX {
                    return Lookup::Unconfirmed;
                }
                entry.ended = expected.map(|since| ExpectedMachine { since, id: None });
                entry.status = MachineStatus::Absent(None);
                return Lookup::Absent(None);
            };
            entry.since = newest.map(|key| key.since);
            if machine.is_gone() {
                return entry.mark_ended(&machine.id, Some(machine));
            }
            entry.status = match machine.is_leftover() {
                // The machine may still exist: clouds list machines and their resources separately.
                true => MachineStatus::Unconfirmed(None),
                false => MachineStatus::Exists(machine.id.clone(), listing.requested_at),
            };
            Lookup::Found(machine.clone())
        })
    }

    /// Records that the cloud reports a VM's machine as ended. `machine` is set if the cloud still shows it.
    fn record_end(&self, vm: VmId, id: &str, machine: Option<&Machine>) -> Lookup {
        self.cache.with_entry(vm, |entry| {
            // The VM may have another machine by now.
            let MachineStatus::Exists(current, _) = &entry.status else {
                return Lookup::Unconfirmed;
            };
            if current != id {
                return Lookup::Unconfirmed;
            }
            entry.mark_ended(id, machine)
        })
    }

    /// The machines of our cluster in the region that have not ended.
    fn alive<'a>(&'a self, listing: &'a Listing) -> impl Iterator<Item = (Key, &'a Machine)> {
        let alive = listing.machines.iter().filter(|machine| machine.state != State::Ended);
        alive
            .filter_map(|machine| Some((machine.key?, machine)))
            .filter(|(key, _)| key.cluster == self.cluster)
    }

    /// Like `alive`, limited to this zone.
    fn alive_in_zone<'a>(
        &'a self,
        listing: &'a Listing,
    ) -> impl Iterator<Item = (Key, &'a Machine)> {
        self.alive(listing).filter(|(_, machine)| machine.zone == self.zone)
    }

    /// Like `alive`, limited to one VM.
    fn alive_for_vm<'a>(
        &self,
        listing: &'a Listing,
        vm: VmId,
    ) -> impl Iterator<Item = &'a Machine> {
        let all = listing.for_vm(self.cluster, vm).iter();
        all.filter(|machine| machine.state != State::Ended)
    }

    /// Like `alive`, limited to one key. Normally there is at most one.
    pub(super) fn alive_with_key<'a>(&self, listing: &'a Listing, key: &Key) -> Vec<&'a Machine> {
        let all = self.alive_for_vm(listing, key.vm);
        all.filter(|machine| machine.key.as_ref() == Some(key)).collect()
    }

    pub(super) async fn seen(&self, vm: VmId) -> Result<Observation, DriverError> {
        match self.lookup(vm).await? {
            Lookup::Found(machine) => self.observe_machine(vm, &machine).await,
            Lookup::Unconfirmed => Err(unconfirmed_error(vm)),
            Lookup::Absent(_) => self.observation(vm, None),
        }
    }

    /// Reports a guest's own shutdown only once its machine is no longer billed, so that no start races with that call.
    async fn observe_machine(
        &self,
        vm: VmId,
        machine: &Machine,
    ) -> Result<Observation, DriverError> {
        let is_due = machine.state == State::Stopped
            && self.cache.with_entry(vm, |entry| {
                entry.guest.stop_request.is_none() && !entry.guest.is_billing_ended
            });

        if is_due && self.cloud().bills_after_shutdown() {
            self.await_change(self.begin_change()?, self.cloud().end_billing(&machine.id)).await?;
            self.cache.with_entry(vm, |entry| entry.guest.is_billing_ended = true);
        }
        self.observation(vm, Some(machine))
    }

    fn observation(
        &self,
        vm: VmId,
        machine_type: Option<&Machine>,
    ) -> Result<Observation, DriverError> {
        let graceful_reboot = self.cloud().has_graceful_reboot();
        self.cache.with_entry(vm, |entry| {
            // The machine type is empty for a leftover resource, and in the middle of a resize.
            let with_type = machine_type.filter(|it| !it.machine_type.is_empty());
            if let (Some(it), Some(since)) = (with_type, entry.since) {
                let (id, machine_type, disk_mib) =
                    (it.id.clone(), it.machine_type.clone(), it.disk_mib);
                entry.record =
                    Some(MachineRecord { id, since, machine_type, disk_mib, graceful_reboot });
            }
            let observed = match machine_type {
                Some(machine_type) => entry.guest.observe(machine_type),
                None => entry.guest.update(State::Ended),
            };
            let observed = observed.ok_or_else(|| {
                let message = format!("the machine of VM {vm} is being created or changed");
                DriverError::new(ErrorKind::Transient, message)
            })?;
            let (fence, guest) = (entry.fence, &entry.guest);
            let (generation, reboots, starts) = (guest.generation, guest.reboots, guest.starts);
            Ok(Observation {
                vm,
                fence,
                observed,
                generation,
                reboots,
                starts,
                applied_changes: 0,
                frozen_layer: Layer::FIRST,
                halt_reason: None,
            })
        })
    }

    /// Observes all VMs. Machines that the listing lacks are looked up individually.
    pub(super) async fn observe_zone(&self) -> Result<HostObservation, DriverError> {
        let listing = self.region.machines().await?;
        self.delete_unwanted(&listing).await;
        let current = self.alive(&listing);
        let current = current.filter(|(_, machine)| !machine.is_gone() && !machine.is_leftover());
        current.for_each(|(key, it)| self.cache.record_found(&key, it, listing.requested_at));
        let listed: BTreeSet<VmId> = self.alive_in_zone(&listing).map(|(key, _)| key.vm).collect();
        let mut all = HostObservation::default();
        for vm in listed.iter().copied().chain(self.cache.expected(&listed)) {
            let id = self.cache.id(vm);
            let is_own =
                |machine: &&Machine| Some(&machine.id) == id.as_ref() && !machine.is_gone();
            let found = self.alive_for_vm(&listing, vm).find(is_own);
            let seen = match found {
                Some(machine) => self.observe_machine(vm, machine).await,
                None => self.seen(vm).await,
            };
            match seen {
                Ok(seen) if seen.observed == ObservedState::Absent => {}
                Ok(seen) => all.instances.push(seen),
                Err(error) => drop(all.errors.insert(vm, error)),
            }
        }
        self.cache.evict(&listed);
        Ok(all)
    }

    /// Deletes duplicates under one key, and machines that appeared after their release.
    async fn delete_unwanted(&self, listing: &Listing) {
        let mut by_key: BTreeMap<Key, Vec<&Machine>> = BTreeMap::new();
        // Skip adopted machines: they have no duplicates, and hold a user's data whatever became of their VM.
        for (key, machine) in self.alive_in_zone(listing).filter(|(key, _)| !is_adopted(key.vm)) {
            by_key.entry(key).or_default().push(machine);
        }
        for (key, mut duplicates) in by_key {
            let kept = match self.cache.disposal(&key) {
                Some(Disposal::Orphaned) => continue,
                Some(Disposal::Released) => None,
                None => {
                    // Keep the one in use: it has the guest's data.
                    let known = self.cache.id(key.vm);
                    let known = duplicates.iter().position(|it| Some(&it.id) == known.as_ref());
                    // Otherwise keep the oldest, which every lookup chooses.
                    Some(duplicates.remove(known.unwrap_or(0)))
                }
            };
            for duplicate in duplicates {
                if let Some(kept) = kept {
                    tracing::error!(vm = %key.vm, zone = self.zone, kept = kept.id, machine = duplicate.id, "two machines were rented for one VM; deleting the second");
                }
                if let Err(error) = self.delete(&key, Some(&duplicate.id)).await {
                    tracing::warn!(machine = duplicate.id, %error, "cannot delete an unwanted machine; retrying");
                }
            }
        }
    }

    /// Lists our machines in this zone that belong to no VM in `placed`, which covers the whole region.
    pub(super) async fn list_orphans(
        &self,
        placed: &BTreeSet<VmId>,
    ) -> Result<Vec<Orphan>, DriverError> {
        let listing = self.region.machines().await?;
        let newest = |vm| self.alive_for_vm(&listing, vm).filter_map(|machine| machine.key).max();
        let is_placed = |key: &Key| {
            placed.contains(&key.vm)
                && newest(key.vm) == Some(*key)
                && self.cache.disposal(key).is_none()
        };
        // A preempted machine is of no use to its VM.
        let is_unwanted = |key: &Key, machine: &Machine| machine.is_gone() || !is_placed(key);
        let orphans =
            self.alive_in_zone(&listing).filter(|(key, machine)| is_unwanted(key, machine));
        let orphans = orphans.map(|(key, machine)| Orphan {
            id: id_of_orphan(&key, machine),
            vm: key.vm.to_string(),
            name: machine.name.clone(),
            reason: format!(
                "{NOT_PLACED}; machine {} ({}) costs money",
                machine.id, machine.machine_type
            ),
            running: matches!(machine.state, State::Running | State::Changing),
            ..Orphan::default()
        });
        Ok(orphans.take(ORPHANS_MAX).collect())
    }

    /// Deletes all machines under an orphan's key.
    pub(super) async fn delete_orphan_machines(&self, id: &str) -> Result<(), DriverError> {
        let listing = self.region.machines().await?;
        let found = self.alive(&listing).find(|(key, machine)| id_of_orphan(key, machine) == id);
        let Some((key, _)) = found else { return Ok(()) };
        for machine in self.alive_with_key(&listing, &key) {
            self.delete_and_wait(&key, &machine.id).await?;
        }
        Ok(())
    }

    /// Returns a VM's newest machine in the listing.
    pub(super) async fn listed_machine(&self, vm: VmId) -> Result<Option<Machine>, DriverError> {
        let listing = self.region.machines().await?;
        let newest = self.alive_for_vm(&listing, vm).max_by_key(|machine| machine.key);
        Ok(newest.cloned())
    }
}

/// Returns the id by which an orphan is deleted. The cluster automatically deletes orphans whose id is a key. An
/// adopted machine keeps the cloud's id, so only a user can delete it.
fn id_of_orphan(key: &Key, machine: &Machine) -> String {
    if is_adopted(key.vm) { machine.id.clone() } else { orphan_id(key.vm, key.since) }
}

impl VmEntry {
    /// Records that the VM's machine was deleted or preempted. Clouds create no second machine under one key, so the
    /// error is `Capacity`, which makes the cluster place the VM again under a new key. A machine that failed for a
    /// reason of its own gets its launch error instead.
    pub(super) fn mark_ended(&mut self, id: &str, machine: Option<&Machine>) -> Lookup {
        let has_failed =
            |it: &&Machine| it.fault.as_ref().is_some_and(|it| it.cause != Cause::User);
        let cause = machine.filter(has_failed).map_or_else(
            || {
                DriverError::new(
                    ErrorKind::Capacity,
                    format!("machine {id} has ended at the cloud"),
                )
            },
            launch_error,
        );
        self.ended = self.since.map(|since| ExpectedMachine { since, id: Some(id.to_owned()) });
        self.preempted = machine.is_some_and(|it| it.preempted);
        self.status = MachineStatus::Absent(Some(cause.clone()));
        Lookup::Absent(Some(cause))
    }
}
