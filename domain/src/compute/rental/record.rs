//! The record of a rented machine in its instance's row.

use serde::{Deserialize, Serialize};

use super::Rental;
use crate::{Fence, State, host::Host, instance::Instance, vm::Vm};

/// A rented machine as its driver saw it last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MachineRecord {
    /// The provider's id for the machine. A driver looks it up before it reports the machine as missing, because
    /// listings can be incomplete.
    pub id: String,
    /// The revision in the machine's idempotency key, as in [`Rental::since`].
    pub since: Fence,
    /// The machine's current type. It differs from [`Rental::machine`] while a resize is pending.
    #[serde(rename = "machine")]
    pub machine_type: String,
    /// The size of the disk that came with its type, MiB. Another type needs one as large. 0: the disk is independent
    /// of the type.
    pub disk_mib: u32,
    /// Whether the provider can reboot it in place: it asks the guest first, and resets the machine after a timeout.
    pub graceful_reboot: bool,
}

impl Instance {
    /// Whether the provider's own reboot does all that a stop and a start would do.
    #[must_use]
    pub fn reboots_at_provider(&self) -> bool {
        let record_and_rental = self.machine.as_ref().zip(self.rental.as_ref());
        record_and_rental.is_some_and(|(record, rental)| {
            record.graceful_reboot && record.machine_type == rental.machine_type
        })
    }

    /// The rental with the type and price that the machine has now, whatever it gets with its next start.
    #[must_use]
    pub fn current_rental(&self) -> Option<Rental> {
        let rental = Rental::clone(self.rental.as_ref()?);
        let resizing =
            self.machine.as_ref().filter(|record| record.machine_type != rental.machine_type);
        let Some(record) = resizing else { return Some(rental) };
        let spend = rental.current_spend();
        Some(Rental {
            machine_type: record.machine_type.clone(),
            vcpus: spend.vcpus,
            price_micros_per_hour: spend.price_micros_per_hour,
            ..rental
        })
    }
}

impl State {
    /// Builds the rental of a machine whose row has none, at today's price. No limit applies: the machine exists.
    pub(crate) fn rental_from_record(
        &self,
        vm: &Vm,
        host: &Host,
        record: &MachineRecord,
    ) -> Option<Rental> {
        let offer = self.matching_offer(host, &record.machine_type);
        Some(Rental {
            provider: host.zone()?.provider,
            project: vm.project.clone(),
            since: record.since,
            machine_type: record.machine_type.clone(),
            image: vm.spec.image.to_string(),
            vcpus: offer.map_or(vm.spec.vcpus, |(_, offer)| offer.vcpus),
            price_micros_per_hour: offer.map_or(0, |(price, _)| price),
            spot: None,
            spend_until_start: None,
        })
    }
}
