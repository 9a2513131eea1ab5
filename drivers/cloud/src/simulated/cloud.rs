//! The [`Cloud`] implementation of the simulated cloud.

use std::collections::BTreeSet;

use async_trait::async_trait;
use domain::{host::Capability, region::Offer};
use drivers::{DriverError, ErrorKind};
use tokio::time::Instant;

use super::{
    Simulated, address,
    fault::{Fault, Request, lost, refusal},
    lock,
    world::{Entry, World},
};
use crate::{Account, Adoption, Cause, Cloud, Key, Machine, MachineRequest, Reason, State};

/// The machine types: name, virtual CPUs, memory in MiB, price in millionths of a US dollar an hour, whether the CPUs
/// are shared.
const TYPES: [(&str, u32, u32, u64, bool); 5] = [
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

fn check_type(machine: &str) -> Result<(), DriverError> {
    let unknown = || DriverError::new(ErrorKind::Permanent, format!("no machine type {machine}"));
    TYPES.iter().any(|(name, ..)| *name == machine).then_some(()).ok_or_else(unknown)
}

impl Simulated {
    fn authorize(&self) -> Result<std::sync::MutexGuard<'_, World>, DriverError> {
        let world = lock(&self.world);
        let message = "the credentials have expired; replace them with `novacron provider update`";
        let expired = || DriverError::new(ErrorKind::Auth, message);
        if world.expired { Err(expired()) } else { Ok(world) }
    }

    /// Applies a change, with any fault that is due.
    fn change<T>(
        &self,
        request: Request,
        effect: impl FnOnce(&mut World) -> Result<T, DriverError>,
    ) -> Result<T, DriverError> {
        let mut world = self.authorize()?;
        match world.fault(request) {
            Some(Fault::Refuse(kind)) => Err(refusal(kind)),
            Some(Fault::LoseResponse) => {
                // The client does not learn of an error either.
                let _ = effect(&mut world);
                Err(lost())
            }
            Some(Fault::FailLaunch | Fault::FailPage | Fault::TruncateListing) | None => {
                effect(&mut world)
            }
        }
    }

    pub(super) fn change_one(
        &self,
        id: &str,
        effect: impl FnOnce(&mut Entry) -> Result<(), DriverError>,
    ) -> Result<(), DriverError> {
        self.change(Request::Change, |world| effect(world.entry(id)?))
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
        let offer = |(name, vcpus, memory_mib, price, shared): (&str, u32, u32, u64, bool)| Offer {
            price_micros_per_hour: price,
            machine: name.to_owned(),
            vcpus,
            memory_mib,
            shared,
            arm: false,
            // Types with shared CPUs have no spot price.
            spot_price_micros_per_hour: if shared { 0 } else { price / 3 },
            disk_mib: 0,
        };
        Ok(TYPES.map(offer).into())
    }

    async fn machines(&self) -> Result<Vec<Machine>, DriverError> {
        let mut world = self.authorize()?;
        world.listings += 1;
        let fault = world.fault(Request::List);
        let shows = !world.hides_machines;
        let listed = world.entries().filter(|entry| shows && entry.listed <= Instant::now());
        let all: Vec<Machine> = listed.map(|entry| entry.machine.clone()).collect();
        match fault {
            Some(Fault::FailPage) => Err(refusal(ErrorKind::Transient)),
            Some(Fault::TruncateListing) => Ok(all[..all.len() / 2].to_vec()),
            Some(Fault::LoseResponse | Fault::Refuse(_) | Fault::FailLaunch) | None => Ok(all),
        }
    }

    async fn machine(&self, id: &str) -> Result<Machine, DriverError> {
        Ok(self.authorize()?.entry(id)?.machine.clone())
    }

    async fn create(&self, wanted: &MachineRequest) -> Result<Machine, DriverError> {
        check_type(&wanted.machine)?;
        if !self.zones.contains(&wanted.zone) {
            let message = format!("there is no zone {}", wanted.zone);
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        self.change(Request::Create, |world| {
            if let Some(machine) = world.find_by_key(&wanted.key) {
                return Ok(machine);
            }
            let breaks = world.fault(Request::Launch).is_some();
            let number = world.next_number();
            let entry = world.add(Machine {
                fault: breaks.then(|| Reason::new(Cause::Capacity, "no machine has room for it")),
                addresses: vec![address(number)],
                ..Machine::requested(wanted, format!("m-{number:08}"))
            });
            entry.is_spot = wanted.spot_max.is_some();
            entry.change(if breaks { State::Broken } else { State::Running })?;
            Ok(entry.machine.clone())
        })
    }

    fn is_idempotent(&self) -> bool {
        !lock(&self.world).not_idempotent
    }

    async fn start(&self, id: &str) -> Result<(), DriverError> {
        self.change_one(id, |entry| match entry.machine.state {
            State::Running => Ok(()),
            State::Stopped => entry.change(State::Running),
            State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "start"))
            }
        })
    }

    async fn stop(&self, id: &str, _force: bool) -> Result<(), DriverError> {
        self.change_one(id, |entry| match entry.machine.state {
            State::Stopped => Ok(()),
            State::Running => entry.change(State::Stopped),
            State::Changing | State::Broken | State::Ended => Err(conflict(&entry.machine, "stop")),
        })
    }

    async fn reboot(&self, id: &str) -> Result<(), DriverError> {
        self.change_one(id, |entry| match entry.machine.state {
            State::Running => entry.change(State::Running),
            State::Stopped | State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "reboot"))
            }
        })
    }

    fn has_graceful_reboot(&self) -> bool {
        true
    }

    async fn resize(&self, id: &str, machine: &str) -> Result<(), DriverError> {
        check_type(machine)?;
        if let Some(kind) = self.authorize()?.refused_types.get(machine) {
            return Err(refusal(*kind));
        }
        self.change_one(id, |entry| match entry.machine.state {
            State::Stopped => {
                entry.machine.machine = machine.to_owned();
                entry.change(State::Stopped)
            }
            State::Running | State::Changing | State::Broken | State::Ended => {
                Err(conflict(&entry.machine, "resize"))
            }
        })
    }

    async fn delete(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        let Some(id) = id else {
            return self.change(Request::Change, |world| {
                let has_key = |entry: &&mut Entry| {
                    entry.machine.key.as_ref() == Some(key) && entry.machine.state != State::Ended
                };
                world.entries().filter(has_key).try_for_each(|entry| entry.change(State::Ended))
            });
        };
        self.change(Request::Change, |world| {
            let entry = world.entry(id)?;
            if entry.machine.state == State::Ended {
                return Ok(());
            }
            entry.change(State::Ended)?;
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
