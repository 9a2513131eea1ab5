//! Rents each machine exactly once, and deletes it.

use std::time::Duration;

use domain::{Fence, id::VmId, rental::Rental};
use drivers::{DriverError, ErrorKind, Order};
use guard::InjectedBug;
use tokio::time::Instant;

use super::{
    ZoneDriver,
    look::{Look, doubt},
    memory::Place,
};
use crate::{Cause, Key, Machine, State, Wanted, adopting::is_adopted, region::Change};

/// Timeout of a change. Shorter than the time for which an unlisted machine is looked for.
const ANSWERS: Duration = Duration::from_secs(45);
/// Timeout for a machine to reach the expected state. The caller retries later.
const SETTLES: Duration = Duration::from_secs(60);
/// Initial and maximum interval for polling a machine.
const PAUSE: (Duration, Duration) = (Duration::from_millis(250), Duration::from_secs(5));
/// The lease time that must remain for a change. With less, another node may drive the zone when the request arrives.
const LEASE_LEFT: Duration = Duration::from_secs(5);

pub(super) fn rental(order: &Order) -> Result<&Rental, DriverError> {
    let missing = || DriverError::new(ErrorKind::Permanent, "no machine was chosen for the VM");
    order.rental.as_deref().ok_or_else(missing)
}

/// Whether a request that failed in this way may have been carried out.
pub(super) fn may_have_happened(kind: ErrorKind) -> bool {
    match kind {
        // A conflict means that the key is taken, and only we use this key.
        ErrorKind::Ambiguous | ErrorKind::Protocol | ErrorKind::Conflict => true,
        ErrorKind::Transient
        | ErrorKind::Permanent
        | ErrorKind::NotFound
        | ErrorKind::Quota
        | ErrorKind::Capacity
        | ErrorKind::Throttled
        | ErrorKind::Locked
        | ErrorKind::Auth
        | ErrorKind::Fenced => false,
    }
}

fn reason(machine: &Machine) -> &str {
    machine.fault.as_ref().map_or("the cloud gives no reason", |reason| &reason.message)
}

/// The error for a machine that the cloud accepted and could not launch. Only a lack of capacity or quota affects other VMs.
pub(super) fn launch_error(machine: &Machine) -> DriverError {
    // The VM needs another key, and gets one by being placed again.
    let is_gone = machine.is_leftover() || machine.taken_back;
    let kind = match machine.fault.as_ref().map(|reason| reason.cause) {
        _ if is_gone => ErrorKind::Capacity,
        Some(Cause::Capacity) => ErrorKind::Capacity,
        Some(Cause::Quota) => ErrorKind::Quota,
        None if machine.state == State::Ended => ErrorKind::Capacity,
        Some(Cause::User | Cause::Other) | None => ErrorKind::Permanent,
    };
    let (id, zone) = (&machine.id, &machine.zone);
    DriverError::new(kind, format!("machine {id} cannot run in {zone}: {}", reason(machine)))
}

impl ZoneDriver {
    /// Rents a machine for the order's VM, unless it has one.
    pub(super) async fn rent(&self, order: &Order) -> Result<(), DriverError> {
        let rental = rental(order)?;
        self.expect(order, rental)?;
        let found = match InjectedBug::RetryWithoutLooking.is_active() {
            true => Look::Gone(None),
            false => self.look(order.vm).await?,
        };
        let machine = match found {
            Look::There(machine) => machine,
            // A new machine would not have the adopted disks.
            Look::Gone(Some(why)) if order.disks.are_taken_over() => {
                return Err(DriverError::new(ErrorKind::Permanent, why.message));
            }
            Look::Gone(None) | Look::Missing if order.disks.are_taken_over() => {
                self.claim(order, rental).await?
            }
            Look::Gone(Some(why)) => return Err(self.clear(order, rental, why).await?),
            Look::Gone(None) => self.create(order, rental).await?,
            // A retry returns the same machine, if it exists.
            Look::Missing if self.cloud().keeps_keys() => self.create(order, rental).await?,
            Look::Missing => return Err(doubt(order.vm)),
        };
        let machine = self.settled(machine).await?;
        self.memory.of(order.vm, |trace| {
            trace.guest.expect(order);
            trace.guest.see(machine.state);
        });
        match machine.state {
            State::Running | State::Stopped | State::Changing => Ok(()),
            State::Broken | State::Ended => Err(self.give_up(order, &machine).await?),
        }
    }

    pub(super) fn expect(&self, order: &Order, rental: &Rental) -> Result<(), DriverError> {
        if self.memory.expect(order, rental.since)? {
            // A listing from an earlier lease may lack another node's changes.
            drop(self.region.change());
        }
        Ok(())
    }

    async fn create(&self, order: &Order, rental: &Rental) -> Result<Machine, DriverError> {
        let wanted = Wanted {
            key: self.key(order.vm, rental.since),
            name: order.name.to_string(),
            zone: self.zone.clone(),
            machine: rental.machine.clone(),
            image: rental.image.clone(),
            disk_mib: order.spec.root_disk_mib,
            user_data: order.spec.user_data.as_bytes().to_vec(),
            labels: order.spec.labels.iter().map(|(k, v)| (k.to_string(), v.clone())).collect(),
            spot_max: rental.spot.map(|spot| spot.dollar_max_micros_per_hour),
        };
        let change = self.change()?;
        let place =
            |place| self.memory.of(order.vm, |trace| std::mem::replace(&mut trace.place, place));
        // If the call is cancelled from here on, the machine may or may not exist.
        let before = place(Place::Doubt(None));
        let answer = self.answer(change, self.cloud().create(&wanted)).await;
        match &answer {
            Ok(machine) => {
                tracing::info!(
                    zone = self.zone,
                    machine = machine.id,
                    kind = machine.machine,
                    "rented a machine"
                );
                place(Place::There(machine.id.clone(), Instant::now()));
            }
            Err(error) => {
                let refused = matches!(error.kind, ErrorKind::Capacity | ErrorKind::Quota);
                place(match (may_have_happened(error.kind), before) {
                    (true, _) => Place::Doubt(None),
                    (false, Place::Gone(_)) if refused => Place::Gone(Some(error.clone())),
                    (false, before) => before,
                });
            }
        }
        answer
    }

    /// Deletes the leftovers of a machine that will never exist, such as its disk, and returns `why`. Once that error
    /// is reported the VM gets a new key, and this one is never looked up again.
    async fn clear(
        &self,
        order: &Order,
        rental: &Rental,
        why: DriverError,
    ) -> Result<DriverError, DriverError> {
        // A preempted machine is listed, and deleted as an orphan. Disks that a guest has written to are kept: the user
        // who deleted the machine may want them.
        if order.disks_made || self.memory.of(order.vm, |trace| trace.taken_back) {
            return Ok(why);
        }
        // The lookup took time, so check the fence again.
        self.expect(order, rental)?;
        let key = self.key(order.vm, rental.since);
        // Deletion takes several requests, and must end with the lease: afterwards another node may rent under this
        // key.
        let deleted = tokio::time::timeout((self.left)(), self.delete(&key, None)).await;
        let late = || DriverError::new(ErrorKind::Ambiguous, "the zone's lease has expired");
        if let Err(error) = deleted.unwrap_or_else(|_| Err(late())) {
            // Keep the error retryable, or the VM would fail and the leftovers would leak.
            let is_final = error.kind == ErrorKind::Permanent;
            let kind = if is_final { ErrorKind::Transient } else { error.kind };
            let message = format!(
                "cannot delete the leftovers of a machine that failed to launch: {}",
                error.message
            );
            return Err(DriverError::new(kind, message));
        }
        self.memory.of(order.vm, |trace| {
            // An earlier listing may have shown the machine. This key gets no other.
            if trace.since == Some(rental.since) && matches!(trace.place, Place::There(..)) {
                trace.place = Place::Gone(Some(why.clone()));
            }
        });
        Ok(why)
    }

    /// Deletes a machine that failed to launch, and returns the launch error. A machine that a guest has written to is
    /// kept, since the cloud's operator may restore it.
    pub(super) async fn give_up(
        &self,
        order: &Order,
        machine: &Machine,
    ) -> Result<DriverError, DriverError> {
        if order.disks_made || order.disks.are_taken_over() {
            let message = format!("the cloud has lost machine {}: {}", machine.id, reason(machine));
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        let why = launch_error(machine);
        let since = rental(order)?.since;
        self.end(&self.key(order.vm, since), &machine.id).await?;
        self.memory.of(order.vm, |trace| trace.place = Place::Gone(Some(why.clone())));
        Ok(why)
    }

    /// Deletes a VM's machine with its attached resources, then any leftovers that are still listed.
    pub(super) async fn release_machine(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        let found = self.look(vm).await?;
        let since = self.memory.of(vm, |trace| trace.since).unwrap_or(fence);
        let key = self.key(vm, since);
        match found {
            Look::There(machine) => {
                self.end(&key, &machine.id).await?;
                tracing::info!(zone = self.zone, machine = machine.id, "released a machine");
            }
            Look::Missing => return Err(doubt(vm)),
            // An adopted machine has no leftovers: anything with its tags is a user's copy.
            Look::Gone(_) if is_adopted(vm) => {}
            Look::Gone(_) => self.delete(&key, None).await?,
        }
        let listing = self.region.machines().await?;
        for left in self.alive_under(&listing, &key) {
            self.end(&key, &left.id).await?;
        }
        self.memory.of(vm, |trace| {
            trace.released = Some(since);
            trace.place = Place::Gone(None);
        });
        Ok(())
    }

    /// Deletes a machine, and waits until the cloud says that it has ended.
    pub(super) async fn end(&self, key: &Key, id: &str) -> Result<(), DriverError> {
        self.delete(key, Some(id)).await?;
        match self.wait(id, |it| it.state == State::Ended).await {
            Err(error) if error.kind != ErrorKind::NotFound => Err(error),
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// Requests deletion of a machine, or without `id` of everything under the key.
    pub(super) async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        match self.answer(self.change()?, self.cloud().delete(key, id)).await {
            Err(error) if error.kind != ErrorKind::NotFound => Err(error),
            Ok(()) | Err(_) => Ok(()),
        }
    }

    pub(super) async fn settled(&self, machine: Machine) -> Result<Machine, DriverError> {
        match machine.state {
            State::Changing => self.wait(&machine.id, |it| it.state != State::Changing).await,
            State::Running | State::Stopped | State::Broken | State::Ended => Ok(machine),
        }
    }

    /// Polls a machine until the predicate holds, for at most `SETTLES`.
    pub(super) async fn wait(
        &self,
        id: &str,
        is_so: impl Fn(&Machine) -> bool,
    ) -> Result<Machine, DriverError> {
        let (until, mut pause) = (Instant::now() + SETTLES, PAUSE.0);
        loop {
            let machine = self.cloud().machine(id).await?;
            if is_so(&machine) {
                return Ok(machine);
            }
            if Instant::now() >= until {
                let message = format!("machine {id} is still changing after {SETTLES:?}");
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(PAUSE.1);
        }
    }

    /// Returns the guard for a change, or fails if the zone's lease is about to expire.
    pub(super) fn change(&self) -> Result<Change<'_>, DriverError> {
        if (self.left)() >= LEASE_LEFT {
            return Ok(self.region.change());
        }
        let message = format!("this node's lease of {} is about to expire; retrying", self.zone);
        Err(DriverError::new(ErrorKind::Transient, message))
    }

    /// Awaits a change. A timeout becomes `Ambiguous`.
    pub(super) async fn answer<T>(
        &self,
        _change: Change<'_>,
        request: impl Future<Output = Result<T, DriverError>>,
    ) -> Result<T, DriverError> {
        let late = || DriverError::new(ErrorKind::Ambiguous, format!("no response in {ANSWERS:?}"));
        tokio::time::timeout(ANSWERS, request).await.unwrap_or_else(|_| Err(late()))
    }

    pub(super) fn key(&self, vm: VmId, since: Fence) -> Key {
        Key { cluster: self.cluster, vm, since }
    }
}
