//! Stops and reboots rented machines.

use std::time::Duration;

use domain::{
    id::VmId,
    instance::{EndReason, ObservedState},
};
use drivers::{DriverError, ErrorKind};
use tokio::time::Instant;

use super::{
    ZoneDriver,
    lookup::{Lookup, unconfirmed_error},
    rent::may_have_happened,
};
use crate::{Machine, State};

impl ZoneDriver {
    /// Requests a graceful shutdown, or for `Ended::Killed` powers the machine off and waits until it has stopped.
    pub(super) async fn stop(&self, vm: VmId, stop_kind: EndReason) -> Result<(), DriverError> {
        /// Interval at which a shutdown request is repeated.
        const RESEND_INTERVAL: Duration = Duration::from_secs(10);
        let (machine, force) = (self.machine_of(vm).await?, stop_kind == EndReason::Killed);
        let changing = machine.state == State::Changing;
        match machine.state {
            State::Stopped | State::Broken | State::Ended => return Ok(()),
            State::Changing if !force => return Ok(()),
            State::Running | State::Changing => {}
        }
        let recently_asked = self.cache.with_entry(vm, |entry| {
            entry.guest.update(machine.state);
            entry
                .guest
                .stop_request
                .is_some_and(|(last, at)| last == stop_kind && at.elapsed() < RESEND_INTERVAL)
        });
        if recently_asked && !force {
            return Ok(());
        }
        let response =
            self.await_change(self.begin_change()?, self.cloud().stop(&machine.id, force)).await;
        if response.as_ref().err().is_none_or(|error| may_have_happened(error.kind)) {
            self.cache.with_entry(vm, |entry| {
                entry.guest.stop_request = Some((stop_kind, Instant::now()))
            });
        }
        if response.is_ok() {
            tracing::info!(zone = self.zone, machine = machine.id, force, "stopping a machine");
        }
        match response {
            // A conflict is ignored if the machine is already changing state.
            Err(error) if !changing || error.kind != ErrorKind::Conflict => return Err(error),
            Ok(()) | Err(_) => {}
        }
        if force {
            let ended = |it: &Machine| !matches!(it.state, State::Running | State::Changing);
            self.wait_until(&machine.id, ended).await?;
        }
        Ok(())
    }

    /// Reboots a guest. It is reported as running throughout.
    pub(super) async fn restart(&self, vm: VmId, force: bool) -> Result<(), DriverError> {
        let machine = self.running_machine(vm).await?;
        let request = match force {
            true => self.cloud().reboot(&machine.id),
            false => self.cloud().reboot_gracefully(&machine.id),
        };
        self.await_change(self.begin_change()?, request).await?;
        self.cache.with_entry(vm, |entry| {
            entry.guest.reboots += 1;
            // A graceful reboot is chosen only when no resize is pending.
            entry.guest.resize_refusal.take_if(|_| !force);
        });
        Ok(())
    }

    /// Returns a VM's machine. Fails unless its guest is running.
    pub(super) async fn running_machine(&self, vm: VmId) -> Result<Machine, DriverError> {
        let machine = self.machine_of(vm).await?;
        let seen = self.cache.with_entry(vm, |entry| entry.guest.update(machine.state));
        if seen == Some(ObservedState::Running) {
            return Ok(machine);
        }
        Err(DriverError::new(ErrorKind::Conflict, format!("the guest of VM {vm} does not run")))
    }

    /// Returns a VM's machine. Fails if none is found.
    pub(super) async fn machine_of(&self, vm: VmId) -> Result<Machine, DriverError> {
        match self.lookup(vm).await? {
            Lookup::Found(machine) => Ok(machine),
            Lookup::Unconfirmed => Err(unconfirmed_error(vm)),
            Lookup::Absent(_) => {
                let message = format!("VM {vm} has no machine in {}", self.zone);
                Err(DriverError::new(ErrorKind::NotFound, message))
            }
        }
    }
}
