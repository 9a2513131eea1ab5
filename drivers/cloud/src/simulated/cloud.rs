//! The [`Cloud`] implementation of the simulated cloud.

use std::collections::BTreeSet;

use async_trait::async_trait;
use domain::{host::Capability, region::Offer};
use drivers::{DriverError, ErrorKind};
use tokio::time::Instant;

use super::{
    Simulated,
    fault::{Fault, FaultPoint, lost_response_error, refusal_error},
    lock, machine_address,
    world::{Entry, World},
};
use crate::{Account, Adoption, Cause, Cloud, Key, Machine, MachineRequest, Reason, State};

/// The machine types: name, virtual CPUs, memory in MiB, price in millionths of a US dollar an hour, whether the CPUs
/// are shared.
const MACHINE_TYPES: [(&str, u32, u32, u64, bool); 5] = [
    ("shared-1", 1, 1_024, 5_000, true),
    ("small-1", 1, 2_048, 12_000, false),
    ("medium-2", 2, 4_096, 24_000, false),
    ("large-4", 4, 16_384, 60_000, false),
    ("huge-16", 16, 65_536, 240_000, false),
];

fn conflict(machine: &Machine, action: &str) -> DriverError {
    let message = format!("machine {} is {:?}: cannot {action} it", machine.id, machine.state);
    DriverError::new(ErrorKind::Conflict, message)
}

fn check_type(machine_type: &str) -> Result<(), DriverError> {
    let unknown =
        || DriverError::new(ErrorKind::Permanent, format!("no machine type {machine_type}"));
    MACHINE_TYPES.iter().any(|(name, ..)| *name == machine_type).then_some(()).ok_or_else(unknown)
}

impl Simulated {
    fn authorize(&self) -> Result<std::sync::MutexGuard<'_, World>, DriverError> {
        let world = lock(&self.world);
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

    pub(super) fn change_machine(
        &self,
        id: &str,
        effect: impl FnOnce(&mut Entry) -> Result<(), DriverError>,
    ) -> Result<(), DriverError> {
        self.apply_change(FaultPoint::Change, |world| effect(world.entry(id)?))
    }
}

#[async_trait]
impl Cloud for Simulated {
    async fn account(&self) -> Result<Account, DriverError> {
        let _world = self.authorize()?;
        Ok(Account { id: self.account.clone(), zones: self.zones.clone() })
    }

    async fn offers(&self) -> Result<Vec<Offer>, DriverError> {
        let _world = self.authorize()?;
        let offer =
            |(name, vcpus, memory_mib, price, shared_cpu): (&str, u32, u32, u64, bool)| Offer {
                price_micros_per_hour: price,
                machine_type: name.to_owned(),
                vcpus,
                memory_mib,
                shared_cpu,
                arm: false,
                // Types with shared CPUs have no spot price.
                spot_price_micros_per_hour: if shared_cpu { 0 } else { price / 3 },
                disk_mib: 0,
            };
        Ok(MACHINE_TYPES.map(offer).into())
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

    async fn create(&self, request: &MachineRequest) -> Result<Machine, DriverError> {
        check_type(&request.machine_type)?;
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
            entry.is_spot = request.spot_max_micros.is_some();
            entry.begin_transition(if launch_fails { State::Broken } else { State::Running })?;
            Ok(entry.machine.clone())
        })
    }

    fn is_idempotent(&self) -> bool {
        !lock(&self.world).not_idempotent
    }

    async fn start(&self, id: &str) -> Result<(), DriverError> {
        self.change_machine(id, |entry| match entry.machine.state {
            State::Running => Ok(()),
            State::Stopped => entry.begin_transition(State::Running),
            State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "start"))
            }
        })
    }

    async fn stop(&self, id: &str, _force: bool) -> Result<(), DriverError> {
        self.change_machine(id, |entry| match entry.machine.state {
            State::Stopped => Ok(()),
            State::Running => entry.begin_transition(State::Stopped),
            State::Changing | State::Broken | State::Ended => Err(conflict(&entry.machine, "stop")),
        })
    }

    async fn reboot(&self, id: &str) -> Result<(), DriverError> {
        self.change_machine(id, |entry| match entry.machine.state {
            State::Running => entry.begin_transition(State::Running),
            State::Stopped | State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "reboot"))
            }
        })
    }

    fn has_graceful_reboot(&self) -> bool {
        true
    }

    async fn resize(&self, id: &str, machine_type: &str) -> Result<(), DriverError> {
        check_type(machine_type)?;
        if let Some(kind) = self.authorize()?.refused_types.get(machine_type) {
            return Err(refusal_error(*kind));
        }
        self.change_machine(id, |entry| match entry.machine.state {
            State::Stopped => {
                entry.machine.machine_type = machine_type.to_owned();
                entry.begin_transition(State::Stopped)
            }
            State::Running | State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "resize"))
            }
        })
    }

    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        let Some(id) = id else {
            return self.apply_change(FaultPoint::Change, |world| {
                let has_key = |entry: &&mut Entry| {
                    entry.machine.key.as_ref() == Some(key) && entry.machine.state != State::Ended
                };
                world
                    .entries()
                    .filter(has_key)
                    .try_for_each(|entry| entry.begin_transition(State::Ended))
            });
        };
        self.apply_change(FaultPoint::Change, |world| {
            let entry = world.entry(id)?;
            if entry.machine.state == State::Ended {
                return Ok(());
            }
            entry.begin_transition(State::Ended)?;
            world.leave_leftover(id)
        })
    }

    async fn console_log(&self, id: &str) -> Result<Vec<u8>, DriverError> {
        Ok(self.authorize()?.entry(id)?.console.clone().into_bytes())
    }

    fn adoption(&self) -> Option<&dyn Adoption> {
        Some(self)
    }

    /// Lacks every optional capability, like a real cloud.
    fn lacks(&self) -> BTreeSet<Capability> {
        Capability::ALL.into()
    }
}
