//! Adoption of a zone's foreign machines as VMs.
//!
//! A machine stays foreign until it is tagged with the VM's key, whatever happens to the VM. From then on it is treated
//! like a rented one, except that it is deleted with its VM but never automatically as an orphan.

use std::time::Duration;

use domain::{
    id::VmId,
    name::Name,
    rental::{Rental, RentalPolicy},
    vm::{Desired, Network, Nic, VmSpec},
};
use drivers::{ADOPTED_IMAGE, Adoptable, DriverError, ErrorKind, LaunchSpec};
use tokio::time::Instant;

use super::{ZoneDriver, cache::MachineStatus, rent::may_have_happened};
use crate::{
    Adoption, Key, Machine, State,
    adoption::{already_owned_message, is_adopted_from, new_adopted_id},
    size::Size,
};

/// Delay before reading the tags back. Another cluster that adopts the machine concurrently may still overwrite them.
const READ_BACK_DELAY: Duration = Duration::from_secs(5);

fn permanent(message: String) -> DriverError {
    DriverError::new(ErrorKind::Permanent, message)
}

impl ZoneDriver {
    fn adoption(&self) -> Result<&dyn Adoption, DriverError> {
        let message =
            "NovaCron cannot adopt machines of this provider; create a new VM, and copy the data";
        self.cloud().adoption().ok_or_else(|| permanent(message.to_owned()))
    }

    /// Describes the VM that a foreign machine would become.
    pub(super) async fn preview_adoption(&self, selector: &str) -> Result<Adoptable, DriverError> {
        let adoption = self.adoption()?;
        let vm = selector.parse::<VmId>().ok();
        let listed = select_machine(self.foreign_machines().await?, selector, vm)?;
        let info = adoption.inspect(&listed.id).await?;
        let mut obstacles = info.obstacles;
        let machine = match obstacles.is_empty() {
            true => self.cloud().machine(&listed.id).await?,
            false => listed,
        };
        obstacles.extend(machine.key.map(|key| already_owned_message(&machine.name, &key)));
        let desired = match machine.state {
            State::Running => Desired::Running,
            State::Stopped => Desired::Stopped,
            State::Changing | State::Broken | State::Ended => {
                let reason = machine
                    .fault
                    .as_ref()
                    .map_or("it is being changed, or its host is off", |it| &it.message);
                obstacles.push(format!("{reason}; adopt it when it runs or is stopped"));
                Desired::Stopped
            }
        };
        let (size, allow_shared_cpu) = self.size_of(&machine.machine_type, &mut obstacles).await?;
        let image = Name::new(ADOPTED_IMAGE).expect("the literal is a name");
        let rent = RentalPolicy {
            machine_type: Some(machine.machine_type),
            allow_shared_cpu,
            ..RentalPolicy::default()
        };
        Ok(Adoptable {
            vm: vm
                .filter(|vm| is_adopted_from(*vm, &machine.id))
                .unwrap_or_else(|| new_adopted_id(&machine.id)),
            name: machine.name,
            desired,
            spec: VmSpec {
                root_disk_mib: info.disk_mib,
                nics: vec![Nic::on(Network::Nat)],
                deletion_protection: info.protected,
                rent: Some(rent),
                ..VmSpec::new(image, size.vcpus, size.memory_mib)
            },
            macs: Vec::new(),
            disk_paths: Vec::new(),
            lost_settings: info.lost_features,
            obstacles,
        })
    }

    /// Returns the size of a machine type, and whether its CPUs are shared.
    async fn size_of(
        &self,
        machine_type: &str,
        obstacles: &mut Vec<String>,
    ) -> Result<(Size, bool), DriverError> {
        if let Some(size) = Size::parse(machine_type) {
            return Ok((size, false));
        }
        let offers = self.cloud().offers().await?;
        let Some(offer) = offers.iter().find(|offer| offer.machine_type == machine_type) else {
            obstacles.push(format!(
                "NovaCron knows no price for machine type {machine_type} in this region; give it another type first"
            ));
            return Ok((Size { vcpus: 1, memory_mib: 1 }, false));
        };
        if offer.arm {
            obstacles
                .push(format!("machine type {machine_type} has ARM CPUs, which VMs cannot have"));
        }
        Ok((Size { vcpus: offer.vcpus, memory_mib: offer.memory_mib }, offer.shared_cpu))
    }

    /// Tags the machine that the VM adopts, unless it is tagged already. Its power state does not change.
    pub(super) async fn adopt_machine(
        &self,
        launch: &LaunchSpec,
        rental: &Rental,
    ) -> Result<Machine, DriverError> {
        let set_status = |new_status| {
            self.cache
                .with_entry(launch.vm, |entry| std::mem::replace(&mut entry.status, new_status))
        };
        // If the call is cancelled from here on, the machine may or may not be tagged.
        let before = set_status(MachineStatus::Unconfirmed(None));
        let tagged = self.tag_and_verify(launch, self.key(launch.vm, rental.since)).await;
        set_status(match &tagged {
            Ok(machine) => MachineStatus::Exists(machine.id.clone(), Instant::now()),
            Err(error) if may_have_happened(error.kind) => MachineStatus::Unconfirmed(None),
            Err(_) => before,
        });
        tagged
    }

    async fn tag_and_verify(&self, launch: &LaunchSpec, key: Key) -> Result<Machine, DriverError> {
        let adoption = self.adoption()?;
        let listing = self.region.machines().await?;
        let is_match =
            |it: &&Machine| it.state != State::Ended && is_adopted_from(launch.vm, &it.id);
        let found = listing.machines.iter().find(is_match);
        let gone =
            || permanent("the machine no longer exists at the provider; delete the VM".to_owned());
        let id = &found.ok_or_else(gone)?.id;
        self.await_change(self.begin_change()?, adoption.tag_machine(id, &key)).await?;
        tokio::time::sleep(READ_BACK_DELAY).await;
        let machine = self.cloud().machine(id).await?;
        match machine.key {
            Some(existing) if existing == key => {
                tracing::info!(zone = self.zone, machine = id, vm = %key.vm, "adopted a machine");
                Ok(machine)
            }
            Some(existing) => Err(permanent(already_owned_message(&machine.name, &existing))),
            None => {
                let message = format!("machine {id} does not show its new tags yet; retrying");
                Err(DriverError::new(ErrorKind::Ambiguous, message))
            }
        }
    }
}

/// Selects a machine by its id, by the id of the VM that it would become, or by its name.
fn select_machine(
    candidates: Vec<Machine>,
    selector: &str,
    vm: Option<VmId>,
) -> Result<Machine, DriverError> {
    let is_match =
        |it: &Machine| it.id == selector || vm.is_some_and(|vm| is_adopted_from(vm, &it.id));
    let by_id = candidates.iter().any(is_match);
    let fits = |it: &Machine| if by_id { is_match(it) } else { it.name == selector };
    let mut found: Vec<Machine> = candidates.into_iter().filter(fits).collect();
    if found.len() > 1 {
        let ids: Vec<_> = found.into_iter().map(|machine| machine.id).collect();
        let message =
            format!("several machines are called {selector}; use an id: {}", ids.join(", "));
        return Err(permanent(message));
    }
    let missing = || {
        DriverError::new(ErrorKind::NotFound, format!("there is no machine {selector} to adopt"))
    };
    found.pop().ok_or_else(missing)
}
