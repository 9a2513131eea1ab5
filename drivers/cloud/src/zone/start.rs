//! Starts a stopped machine, after resizing it to the machine type that its VM needs. If the cloud refuses that type,
//! the guest starts on the old one.

use std::time::Duration;

use domain::id::VmId;
use drivers::{DriverError, ErrorKind, LaunchSpec};
use tokio::time::Instant;

use super::{
    ZoneDriver,
    rent::{has_data, lacks_capacity, launch_error, rental},
};
use crate::{Machine, State};

/// Failed attempts to resize a machine before its guest starts on the old type, if no error is a clear refusal.
const RESIZE_ATTEMPTS: u32 = 3;
/// How long a cloud may show the old type after it has accepted a resize.
const TYPE_UPDATE_LAG: Duration = Duration::from_secs(5);
/// The first backoff after the cloud had no capacity for a start. It doubles up to three times.
const INITIAL_BACKOFF: Duration = Duration::from_secs(60);

/// The backoff before the next attempt to start a machine.
#[derive(Clone, Debug)]
pub(super) struct StartBackoff {
    /// The machine type that was refused. A start with another type is not delayed.
    machine_type: String,
    refusals: u32,
    until: Instant,
    message: String,
}

/// Whether the cloud has refused definitely, so that an early retry is useless.
const fn is_refusal(error: &DriverError) -> bool {
    matches!(error.kind, ErrorKind::Permanent | ErrorKind::Capacity | ErrorKind::Quota)
}

impl ZoneDriver {
    pub(super) async fn start_machine(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        let (vm, rental) = (launch.vm, rental(launch)?);
        let wanted_type = rental.machine_type.as_str();
        self.check_launch(launch, rental)?;
        let machine = self.wait_until_stable(self.machine_of(vm).await?).await?;
        self.cache.with_entry(vm, |entry| entry.guest.update(machine.state));
        match machine.state {
            State::Running | State::Changing => return Ok(()),
            // A machine with data waits for capacity. Without data, its VM is placed again.
            State::Stopped if has_data(launch) || !lacks_capacity(&machine) => {}
            State::Broken if has_data(launch) && lacks_capacity(&machine) => {}
            State::Stopped | State::Broken | State::Ended => {
                return Err(self.handle_failed_launch(launch, &machine).await?);
            }
        }
        self.check_backoff(vm, wanted_type)?;
        let started = self.resize_and_start(launch, &machine, wanted_type).await;
        started.inspect_err(|error| self.update_backoff(vm, wanted_type, Some(error)))?;
        tracing::info!(zone = self.zone, machine = machine.id, "starting a machine");
        // Some clouds accept a start, and find no capacity for it afterwards.
        let has_settled = |it: &Machine| {
            !matches!(it.state, State::Changing | State::Stopped) || lacks_capacity(it)
        };
        let machine = self.wait_until(&machine.id, has_settled).await?;
        self.cache.with_entry(vm, |entry| entry.guest.update(machine.state));
        let refusal = lacks_capacity(&machine).then(|| launch_error(&machine));
        self.update_backoff(vm, wanted_type, refusal.as_ref());
        refusal.map_or(Ok(()), Err)
    }

    async fn resize_and_start(
        &self,
        launch: &LaunchSpec,
        machine: &Machine,
        wanted_type: &str,
    ) -> Result<(), DriverError> {
        let (id, old_type) = (machine.id.as_str(), machine.machine_type.as_str());
        if old_type == wanted_type {
            return self.power_on(launch, id, None).await;
        }
        let refusal_message = |cause: &DriverError| {
            let cause = &cause.message;
            Some(format!(
                "the VM still runs on machine type {old_type}, because the provider refused {wanted_type}: {cause}; choose another size with `novacron vm update`, or reboot to try again"
            ))
        };
        if let Some(cause) = self.try_resize(launch.vm, machine, wanted_type).await? {
            return self.power_on(launch, id, refusal_message(&cause)).await;
        }
        match self.power_on(launch, id, None).await {
            // Some clouds accept any type for a stopped machine, and look for capacity only when it starts.
            Err(cause) if is_refusal(&cause) && !old_type.is_empty() => {
                self.resize(id, old_type).await?;
                self.power_on(launch, id, refusal_message(&cause)).await
            }
            started => started,
        }
    }

    /// Sends the start request. With a `resize_refusal` the guest does not get the new spec, so its generation is not
    /// reported and the update stays pending.
    async fn power_on(
        &self,
        launch: &LaunchSpec,
        id: &str,
        resize_refusal: Option<String>,
    ) -> Result<(), DriverError> {
        if let Some(why) = &resize_refusal {
            tracing::warn!(
                zone = self.zone,
                machine = id,
                why,
                "starting a machine with its old type"
            );
        }
        self.cache.with_entry(launch.vm, |entry| {
            let guest = &mut entry.guest;
            guest.sync_with(launch);
            guest.generation.take_if(|_| resize_refusal.is_some());
            guest.resize_refusal = resize_refusal;
        });
        self.await_change(self.begin_change()?, self.cloud().start(id)).await?;
        self.cache.with_entry(launch.vm, |entry| entry.guest.resize_failures = None);
        Ok(())
    }

    /// Resizes a machine. Returns the reason if it keeps its old type, and an error if another attempt is to follow.
    async fn try_resize(
        &self,
        vm: VmId,
        machine: &Machine,
        wanted_type: &str,
    ) -> Result<Option<DriverError>, DriverError> {
        // A machine that shows no type has an unconfirmed resize (OpenStack), and cannot start.
        let can_start = !machine.machine_type.is_empty();
        let failures = self.cache.with_entry(vm, |entry| entry.guest.resize_failures.clone());
        let attempts = match failures {
            Some((attempts, last)) if attempts >= RESIZE_ATTEMPTS && can_start => {
                return Ok(Some(last));
            }
            failures => failures.map_or(0, |(attempts, _)| attempts),
        };
        let Err(error) = self.resize(&machine.id, wanted_type).await else { return Ok(None) };
        if is_refusal(&error) && can_start {
            // A resize may take several requests, and the first one may have changed the type.
            let has_type = self.cloud().machine(&machine.id).await?.machine_type == wanted_type;
            return if has_type { Err(error) } else { Ok(Some(error)) };
        }
        self.cache.with_entry(vm, |entry| {
            entry.guest.resize_failures = Some((attempts + 1, error.clone()))
        });
        Err(error)
    }

    /// Changes a machine's type. Some clouds need a second request as confirmation.
    async fn resize(&self, id: &str, machine_type: &str) -> Result<(), DriverError> {
        let is_stable = |it: &Machine| it.state != State::Changing;
        for _ in 0..2 {
            self.await_change(self.begin_change()?, self.cloud().resize(id, machine_type)).await?;
            if self.wait_until(id, is_stable).await?.machine_type == machine_type {
                return Ok(());
            }
        }
        let has_type = |it: &Machine| is_stable(it) && !it.machine_type.is_empty();
        for delay in [Duration::ZERO, TYPE_UPDATE_LAG] {
            tokio::time::sleep(delay).await;
            if self.wait_until(id, has_type).await?.machine_type == machine_type {
                return Ok(());
            }
        }
        // nova does this if the new disk would be smaller, or no host has capacity.
        let message = "the cloud accepted the resize and then undid it";
        Err(DriverError::new(ErrorKind::Permanent, message))
    }

    fn check_backoff(&self, vm: VmId, wanted_type: &str) -> Result<(), DriverError> {
        let delay = self.cache.with_entry(vm, |entry| entry.guest.start_backoff.clone());
        match delay
            .filter(|delay| delay.machine_type == wanted_type && Instant::now() < delay.until)
        {
            Some(delay) => Err(DriverError::new(ErrorKind::Transient, delay.message)),
            None => Ok(()),
        }
    }

    fn update_backoff(&self, vm: VmId, wanted_type: &str, failure: Option<&DriverError>) {
        self.cache.with_entry(vm, |entry| {
            let delay = &mut entry.guest.start_backoff;
            match failure {
                None => *delay = None,
                Some(error) if matches!(error.kind, ErrorKind::Capacity | ErrorKind::Quota) => {
                    let before = delay.as_ref().map_or(0, |delay| delay.refusals);
                    let jitter = 1.0 + fastrand::f64() / 4.0;
                    let until =
                        Instant::now() + (INITIAL_BACKOFF * (1 << before.min(3))).mul_f64(jitter);
                    let (machine_type, message) = (wanted_type.to_owned(), error.message.clone());
                    *delay = Some(StartBackoff {
                        machine_type,
                        refusals: before.saturating_add(1),
                        until,
                        message,
                    });
                }
                Some(_) => {}
            }
        });
    }
}
