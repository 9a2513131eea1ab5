//! The [`Cloud`] implementation of the simulated cloud.

use std::collections::BTreeSet;

use async_trait::async_trait;
use domain::{cost::Tariff, host::Capability, region::Offer};
use drivers::{
    DriverError, ErrorKind,
    health::{CheckResult, HealthCheck, SIMULATED_FAILURE, simulates_failure},
};
use tokio::time::Instant;

use super::{
    Change, Simulated,
    fault::{Fault, FaultPoint, lost_response_error, refusal_error},
    machine_address,
    world::{Entry, World},
};
use crate::{
    Account, Adoption, Cause, Cloud, Key, Machine, MachineRequest, Monitoring, Reason, State,
};

fn conflict(machine: &Machine, action: &str) -> DriverError {
    let message = format!("machine {} is {:?}: cannot {action} it", machine.id, machine.state);
    DriverError::new(ErrorKind::Conflict, message)
}

impl Simulated {
    pub(super) fn authorize(&self) -> Result<parking_lot::MutexGuard<'_, World>, DriverError> {
        let world = self.world.lock();
        let message = "the credentials have expired; replace them with `novacron provider update`";
        let expired = || DriverError::new(ErrorKind::Auth, message);
        if world.credentials_expired { Err(expired()) } else { Ok(world) }
    }

    /// Applies a change, with any fault that is due.
    fn apply_change<T>(
        &self,
        request: FaultPoint,
        effect: impl FnOnce(&mut World) -> Result<T, DriverError>,
    ) -> Result<T, DriverError> {
        let mut world = self.authorize()?;
        match world.fault(request) {
            Some(Fault::Refuse(kind)) => Err(refusal_error(kind)),
            Some(Fault::LoseResponse) => {
                // The client does not learn of an error either.
                let _ = effect(&mut world);
                Err(lost_response_error())
            }
            Some(Fault::FailLaunch | Fault::FailPage | Fault::TruncateListing) | None => {
                effect(&mut world)
            }
        }
    }

    /// Applies a change to one machine. `effect` returns the entry for the log, if there is one.
    pub(super) fn change_machine(
        &self,
        id: &str,
        effect: impl FnOnce(&mut Entry) -> Result<Option<Change>, DriverError>,
    ) -> Result<(), DriverError> {
        self.apply_change(FaultPoint::Change, |world| {
            if let Some(change) = effect(world.entry(id)?)? {
                world.record(change);
            }
            Ok(())
        })
    }
}

#[async_trait]
impl Cloud for Simulated {
    async fn account(&self) -> Result<Account, DriverError> {
        let _world = self.authorize()?;
        Ok(Account { id: self.account.clone(), zones: self.zones.clone() })
    }

    async fn offers(&self) -> Result<Vec<Offer>, DriverError> {
        Ok(self.authorize()?.prices.offers())
    }

    async fn tariff(&self) -> Result<Tariff, DriverError> {
        Ok(self.authorize()?.prices.tariff)
    }

    async fn machines(&self) -> Result<Vec<Machine>, DriverError> {
        let mut world = self.authorize()?;
        world.listing_count += 1;
        let fault = world.fault(FaultPoint::List);
        let is_visible = !world.hides_machines;
        let listed =
            world.entries().filter(|entry| is_visible && entry.listed_from <= Instant::now());
        let all: Vec<Machine> = listed.map(|entry| entry.machine.clone()).collect();
        match fault {
            Some(Fault::FailPage) => Err(refusal_error(ErrorKind::Transient)),
            Some(Fault::TruncateListing) => Ok(all[..all.len() / 2].to_vec()),
            Some(Fault::LoseResponse | Fault::Refuse(_) | Fault::FailLaunch) | None => Ok(all),
        }
    }

    async fn machine(&self, id: &str) -> Result<Machine, DriverError> {
        Ok(self.authorize()?.entry(id)?.machine.clone())
    }

    /// Only an image whose name ends with `-bios` or `-uefi` has a known firmware.
    async fn boots_by_uefi(&self, image: &str, _: &str) -> Result<Option<bool>, DriverError> {
        let is_uefi = image.ends_with("-uefi");
        Ok((is_uefi || image.ends_with("-bios")).then_some(is_uefi))
    }

    async fn create(&self, request: &MachineRequest) -> Result<Machine, DriverError> {
        self.world.lock().prices.check_type(&request.machine_type)?;
        if !self.zones.contains(&request.zone) {
            let message = format!("there is no zone {}", request.zone);
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        self.apply_change(FaultPoint::Create, |world| {
            if let Some(machine) = world.find_by_key(&request.key) {
                return Ok(machine);
            }
            let launch_fails = world.fault(FaultPoint::Launch).is_some();
            let number = world.next_number();
            let entry = world.add(Machine {
                fault: launch_fails
                    .then(|| Reason::new(Cause::Capacity, "no machine has room for it")),
                addresses: vec![machine_address(number)],
                ..Machine::requested(request, format!("m-{number:08}"))
            });
            if simulates_failure(&request.user_data) {
                entry.console = format!("{SIMULATED_FAILURE}\n");
            }
            entry.is_spot = request.spot_max_micros.is_some();
            entry.begin_transition(if launch_fails { State::Broken } else { State::Running })?;
            let machine = entry.machine.clone();
            let (id, request) = (machine.id.clone(), Box::new(request.clone()));
            world.record(Change::Created { id, request, is_broken: launch_fails });
            Ok(machine)
        })
    }

    fn is_idempotent(&self) -> bool {
        !self.world.lock().not_idempotent
    }

    async fn start(&self, id: &str) -> Result<(), DriverError> {
        self.change_machine(id, |entry| match entry.machine.state {
            State::Running => Ok(None),
            State::Stopped => {
                entry.begin_transition(State::Running)?;
                Ok(Some(Change::Started(id.to_owned())))
            }
            State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "start"))
            }
        })
    }

    async fn stop(&self, id: &str, _force: bool) -> Result<(), DriverError> {
        self.change_machine(id, |entry| match entry.machine.state {
            State::Stopped => Ok(None),
            State::Running => {
                entry.begin_transition(State::Stopped)?;
                Ok(Some(Change::Stopped(id.to_owned())))
            }
            State::Changing | State::Broken | State::Ended => Err(conflict(&entry.machine, "stop")),
        })
    }

    async fn reboot(&self, id: &str) -> Result<(), DriverError> {
        self.change_machine(id, |entry| match entry.machine.state {
            State::Running => entry.begin_transition(State::Running).map(|()| None),
            State::Stopped | State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "reboot"))
            }
        })
    }

    fn has_graceful_reboot(&self) -> bool {
        true
    }

    async fn resize(&self, id: &str, machine_type: &str) -> Result<(), DriverError> {
        self.world.lock().prices.check_type(machine_type)?;
        if let Some(kind) = self.authorize()?.refused_types.get(machine_type) {
            return Err(refusal_error(*kind));
        }
        self.change_machine(id, |entry| match entry.machine.state {
            State::Stopped => {
                entry.machine.machine_type = machine_type.to_owned();
                entry.begin_transition(State::Stopped)?;
                let (id, machine_type) = (id.to_owned(), machine_type.to_owned());
                Ok(Some(Change::Resized { id, machine_type }))
            }
            State::Running | State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "resize"))
            }
        })
    }

    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        self.apply_change(FaultPoint::Change, |world| match id {
            Some(id) if world.delete(id)? => world.leave_leftover(id),
            Some(_) => Ok(()),
            None => {
                let with_key = world.machines().filter(|machine| machine.key.as_ref() == Some(key));
                let ids: Vec<_> = with_key.map(|machine| machine.id.clone()).collect();
                ids.iter().try_for_each(|id| world.delete(id).map(drop))
            }
        })
    }

    async fn check_health(
        &self,
        machine: &Machine,
        _: &HealthCheck,
    ) -> Result<CheckResult, DriverError> {
        Ok(CheckResult::simulated(!simulates_failure(&self.console_log(&machine.id).await?)))
    }

    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError> {
        Ok(self.authorize()?.entry(id)?.console.clone().into_bytes())
    }

    fn monitoring(&self) -> Option<&dyn Monitoring> {
        Some(self)
    }

    fn adoption(&self) -> Option<&dyn Adoption> {
        Some(self)
    }

    /// Lacks every optional capability, like a real cloud.
    fn lacks(&self) -> BTreeSet<Capability> {
        Capability::ALL.into()
    }
}
