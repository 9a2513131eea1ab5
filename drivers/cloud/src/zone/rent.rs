//! Rents each machine exactly once, and deletes it.

use std::time::Duration;

use domain::{Fence, id::VmId, rental::Rental};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use guard::InjectedBug;
use tokio::time::Instant;

use super::{
    ZoneDriver,
    cache::MachineStatus,
    lookup::{Lookup, unconfirmed_error},
};
use crate::{
    Cause, ImageFilter, Key, Machine, MachineRequest, State, adoption::is_adopted,
    region::ChangeGuard, user_data,
};

/// Timeout of a mutating request. Shorter than `LISTING_LAG_MAX`, after which an unlisted machine counts as absent.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(45);
/// Timeout for a machine to reach the expected state. The caller retries later.
const STATE_TIMEOUT: Duration = Duration::from_secs(60);
/// Initial and maximum interval for polling a machine.
const POLL_INTERVAL: (Duration, Duration) = (Duration::from_millis(250), Duration::from_secs(5));
/// The time that must remain on the zone's lease to send a mutating request. With less, another node may drive the zone
/// when the request arrives.
const LEASE_LEFT_MIN: Duration = Duration::from_secs(5);

pub(super) fn rental(launch: &LaunchSpec) -> Result<&Rental, DriverError> {
    let missing = || DriverError::new(ErrorKind::Permanent, "no machine was chosen for the VM");
    launch.rental.as_deref().ok_or_else(missing)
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

/// Whether a guest may have written to the machine's disks.
pub(super) fn has_data(launch: &LaunchSpec) -> bool {
    launch.disks_created || launch.disks.are_adopted_originals()
}

/// Whether a machine does not run only because the cloud had no capacity or quota for it.
pub(super) fn lacks_capacity(machine: &Machine) -> bool {
    let is_short = |cause| matches!(cause, Cause::Capacity | Cause::Quota);
    matches!(machine.state, State::Stopped | State::Broken)
        && machine.fault.as_ref().is_some_and(|fault| is_short(fault.cause))
}

fn reason(machine: &Machine) -> &str {
    machine.fault.as_ref().map_or("the cloud gives no reason", |reason| &reason.message)
}

/// Builds the error for a machine that the cloud accepted and could not launch. Only a lack of capacity or quota
/// affects other VMs.
pub(super) fn launch_error(machine: &Machine) -> DriverError {
    // The VM needs a new key. `Capacity` makes the cluster place it again, which gives it one.
    let is_gone = machine.is_leftover() || machine.preempted;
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
    /// Rents a machine for the VM, unless it has one.
    pub(super) async fn rent(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let rental = rental(launch)?;
        self.check_launch(launch, rental)?;
        let found = match InjectedBug::RetryWithoutLooking.is_active() {
            true => Lookup::Absent(None),
            false => self.lookup(launch.vm).await?,
        };
        let machine = match found {
            Lookup::Found(machine) => machine,
            // A new machine would not have the adopted disks.
            Lookup::Absent(Some(cause)) if launch.disks.are_adopted_originals() => {
                return Err(DriverError::new(ErrorKind::Permanent, cause.message));
            }
            Lookup::Absent(None) | Lookup::Unconfirmed if launch.disks.are_adopted_originals() => {
                self.adopt_machine(launch, rental).await?
            }
            Lookup::Absent(Some(cause)) => {
                return Err(self.delete_leftovers(launch, rental, cause).await?);
            }
            Lookup::Absent(None) => self.create(launch, rental).await?,
            // A retry returns the same machine, if it exists.
            Lookup::Unconfirmed if self.cloud().is_idempotent() => {
                self.create(launch, rental).await?
            }
            Lookup::Unconfirmed => return Err(unconfirmed_error(launch.vm)),
        };
        let machine = self.wait_until_stable(machine).await?;
        self.cache.with_entry(launch.vm, |entry| {
            entry.guest.sync_with(launch);
            entry.guest.update(machine.state);
        });
        match machine.state {
            State::Running | State::Changing => Ok(()),
            State::Stopped if has_data(launch) || !lacks_capacity(&machine) => Ok(()),
            State::Stopped | State::Broken | State::Ended => {
                Err(self.handle_failed_launch(launch, &machine).await?)
            }
        }
    }

    pub(super) fn check_launch(
        &self,
        launch: &LaunchSpec,
        rental: &Rental,
    ) -> Result<(), DriverError> {
        if self.cache.check_launch(launch, rental.since)? {
            // Invalidate the cached listing: it is from an earlier lease, and may lack another node's changes.
            drop(self.region.begin_change());
        }
        Ok(())
    }

    /// Returns the image for a new machine. A filter is resolved once for each key, so that this driver's retries are
    /// identical. Another node may find a newer image, but it looks the key up before it rents.
    async fn image(&self, vm: VmId, rental: &Rental) -> Result<String, DriverError> {
        let Some(filter) = ImageFilter::parse(&rental.image)? else {
            return Ok(rental.image.clone());
        };
        if let Some(image) = self.cache.with_entry(vm, |entry| entry.guest.image.clone()) {
            return Ok(image);
        }
        let image = self.cloud().newest_image(&filter).await?;
        self.cache.with_entry(vm, |entry| entry.guest.image = Some(image.clone()));
        Ok(image)
    }

    async fn create(&self, launch: &LaunchSpec, rental: &Rental) -> Result<Machine, DriverError> {
        let own_data = launch.spec.user_data.as_bytes();
        let (user_data, startup_script) = if self.cloud().runs_startup_scripts() {
            (own_data.to_vec(), launch.nic_script.clone())
        } else {
            (user_data::with_script(own_data, &launch.nic_script), String::new())
        };

        let request = MachineRequest {
            key: self.key(launch.vm, rental.since),
            name: launch.name.to_string(),
            zone: self.zone.clone(),
            machine_type: rental.machine_type.clone(),
            image: self.image(launch.vm, rental).await?,
            disk_mib: launch.spec.root_disk_mib,
            user_data,
            startup_script,
            labels: launch.spec.labels.iter().map(|(k, v)| (k.to_string(), v.clone())).collect(),
            spot_max_micros: rental.spot.map(|spot| spot.dollar_max_micros_per_hour),
            nested: launch.spec.rent.as_ref().is_some_and(|policy| policy.nested),
        };
        // Finding the image took time, so check the fence again.
        self.check_launch(launch, rental)?;
        let guard = self.begin_change()?;
        let set_status = |new_status| {
            self.cache
                .with_entry(launch.vm, |entry| std::mem::replace(&mut entry.status, new_status))
        };
        // If the call is cancelled from here on, the machine may or may not exist.
        let before = set_status(MachineStatus::Unconfirmed(None));
        let created = self.await_change(guard, self.cloud().create(&request)).await;
        match &created {
            Ok(machine) => {
                tracing::info!(
                    zone = self.zone,
                    machine = machine.id,
                    kind = machine.machine_type,
                    "rented a machine"
                );
                set_status(MachineStatus::Exists(machine.id.clone(), Instant::now()));
            }
            Err(error) => {
                let refused = matches!(error.kind, ErrorKind::Capacity | ErrorKind::Quota);
                set_status(match (may_have_happened(error.kind), before) {
                    (true, _) => MachineStatus::Unconfirmed(None),
                    (false, MachineStatus::Absent(_)) if refused => {
                        MachineStatus::Absent(Some(error.clone()))
                    }
                    (false, before) => before,
                });
            }
        }
        created
    }

    /// Deletes the leftovers of a machine that will never exist, such as its disk, and returns `cause`. Once that error
    /// is reported the VM gets a new key, and this one is never looked up again.
    async fn delete_leftovers(
        &self,
        launch: &LaunchSpec,
        rental: &Rental,
        cause: DriverError,
    ) -> Result<DriverError, DriverError> {
        // A preempted machine is listed, and deleted as an orphan. Disks that a guest has written to are kept: the user
        // who deleted the machine may want them.
        if launch.disks_created || self.cache.with_entry(launch.vm, |entry| entry.preempted) {
            return Ok(cause);
        }
        // The lookup took time, so check the fence again.
        self.check_launch(launch, rental)?;
        let key = self.key(launch.vm, rental.since);
        // Deletion takes several requests, and must end with the lease: afterwards another node may rent under this
        // key.
        let deleted = tokio::time::timeout((self.lease_left)(), self.delete(&key, None)).await;
        let timed_out = || DriverError::new(ErrorKind::Ambiguous, "the zone's lease has expired");
        if let Err(error) = deleted.unwrap_or_else(|_| Err(timed_out())) {
            // Keep the error retryable, or the VM would fail and the leftovers would leak.
            let is_final = error.kind == ErrorKind::Permanent;
            let kind = if is_final { ErrorKind::Transient } else { error.kind };
            let message = format!(
                "cannot delete the leftovers of a machine that failed to launch: {}",
                error.message
            );
            return Err(DriverError::new(kind, message));
        }
        self.cache.with_entry(launch.vm, |entry| {
            // An earlier listing may have shown the machine as existing. Record that this key has none, and never will.
            if entry.since == Some(rental.since)
                && matches!(entry.status, MachineStatus::Exists(..))
            {
                entry.status = MachineStatus::Absent(Some(cause.clone()));
            }
        });
        Ok(cause)
    }

    /// Deletes a machine that failed to launch, and returns the launch error. A machine that a guest has written to is
    /// kept, since the cloud's operator may restore it.
    pub(super) async fn handle_failed_launch(
        &self,
        launch: &LaunchSpec,
        machine: &Machine,
    ) -> Result<DriverError, DriverError> {
        if has_data(launch) {
            let message = format!("the cloud has lost machine {}: {}", machine.id, reason(machine));
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        let cause = launch_error(machine);
        let since = rental(launch)?.since;
        self.delete_and_wait(&self.key(launch.vm, since), &machine.id).await?;
        self.cache.with_entry(launch.vm, |entry| {
            entry.status = MachineStatus::Absent(Some(cause.clone()))
        });
        Ok(cause)
    }

    /// Deletes a VM's machine with its attached resources, then any leftovers that are still listed.
    pub(super) async fn release_machine(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        let found = self.lookup(vm).await?;
        let since = self.cache.with_entry(vm, |entry| entry.since).unwrap_or(fence);
        let key = self.key(vm, since);
        match found {
            Lookup::Found(machine) => {
                self.delete_and_wait(&key, &machine.id).await?;
                tracing::info!(zone = self.zone, machine = machine.id, "released a machine");
            }
            Lookup::Unconfirmed => return Err(unconfirmed_error(vm)),
            // An adopted machine has no leftovers: anything with its tags is a user's copy.
            Lookup::Absent(_) if is_adopted(vm) => {}
            Lookup::Absent(_) => self.delete(&key, None).await?,
        }
        let listing = self.region.machines().await?;
        for leftover in self.alive_with_key(&listing, &key) {
            self.delete_and_wait(&key, &leftover.id).await?;
        }
        self.cache.with_entry(vm, |entry| {
            entry.released_since = Some(since);
            entry.status = MachineStatus::Absent(None);
        });
        Ok(())
    }

    /// Deletes a machine, and waits until the cloud says that it has ended.
    pub(super) async fn delete_and_wait(&self, key: &Key, id: &str) -> Result<(), DriverError> {
        self.delete(key, Some(id)).await?;
        match self.wait_until(id, |it| it.state == State::Ended).await {
            Err(error) if error.kind != ErrorKind::NotFound => Err(error),
            Ok(_) | Err(_) => self.cloud().finish_delete(key).await,
        }
    }

    /// Requests deletion of a machine, or without `id` of everything under the key.
    pub(super) async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        match self.await_change(self.begin_change()?, self.cloud().delete(key, id)).await {
            Err(error) if error.kind != ErrorKind::NotFound => Err(error),
            Ok(()) | Err(_) => Ok(()),
        }
    }

    pub(super) async fn wait_until_stable(&self, machine: Machine) -> Result<Machine, DriverError> {
        match machine.state {
            State::Changing => self.wait_until(&machine.id, |it| it.state != State::Changing).await,
            State::Running | State::Stopped | State::Broken | State::Ended => Ok(machine),
        }
    }

    /// Polls a machine until the predicate holds, for at most `STATE_TIMEOUT`.
    pub(super) async fn wait_until(
        &self,
        id: &str,
        predicate: impl Fn(&Machine) -> bool,
    ) -> Result<Machine, DriverError> {
        let (until, mut interval) = (Instant::now() + STATE_TIMEOUT, POLL_INTERVAL.0);
        loop {
            let machine = self.cloud().machine(id).await?;
            if predicate(&machine) {
                return Ok(machine);
            }
            if Instant::now() >= until {
                let message = format!("machine {id} is still changing after {STATE_TIMEOUT:?}");
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            tokio::time::sleep(interval).await;
            interval = (interval * 2).min(POLL_INTERVAL.1);
        }
    }

    /// Returns the guard to hold during a mutating request, or fails if the zone's lease is about to expire.
    pub(super) fn begin_change(&self) -> Result<ChangeGuard<'_>, DriverError> {
        if (self.lease_left)() >= LEASE_LEFT_MIN {
            return Ok(self.region.begin_change());
        }
        let message = format!("this node's lease of {} is about to expire; retrying", self.zone);
        Err(DriverError::new(ErrorKind::Transient, message))
    }

    /// Awaits a mutating request, then drops its guard, which invalidates the cached listing. A timeout becomes
    /// `Ambiguous`.
    pub(super) async fn await_change<T>(
        &self,
        _change: ChangeGuard<'_>,
        request: impl Future<Output = Result<T, DriverError>>,
    ) -> Result<T, DriverError> {
        let timed_out =
            || DriverError::new(ErrorKind::Ambiguous, format!("no response in {CHANGE_TIMEOUT:?}"));
        tokio::time::timeout(CHANGE_TIMEOUT, request).await.unwrap_or_else(|_| Err(timed_out()))
    }

    pub(super) fn key(&self, vm: VmId, since: Fence) -> Key {
        Key { cluster: self.cluster, vm, since }
    }
}
