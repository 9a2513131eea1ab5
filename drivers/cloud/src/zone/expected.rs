//! Finds a VM's machine that a listing lacks. Listings can be incomplete without saying so, and ended machines lose their tags.

use domain::id::VmId;
use drivers::{DriverError, ErrorKind};

use super::{ZoneDriver, look::Look, memory::Place};
use crate::{Machine, region::Listing};

impl ZoneDriver {
    /// Looks for the machine that the VM should have, by its id or its client token. None: the listing decides.
    pub(super) async fn look_for_expected(
        &self,
        listing: &Listing,
        vm: VmId,
    ) -> Result<Option<Look>, DriverError> {
        let Some(expected) = self.memory.expected_machine(vm) else { return Ok(None) };
        let key = self.key(vm, expected.since);
        let is_listed = |it: &Machine| it.key == Some(key) && !it.is_leftover();
        if listing.of(self.cluster, vm).iter().any(is_listed) {
            return Ok(None);
        }
        let found = match &expected.id {
            Some(id) => match self.cloud().machine(id).await {
                // The id may belong to another machine by now.
                Ok(machine) => Some(machine).filter(|it| it.is_under(&key)),
                Err(error) if error.kind == ErrorKind::NotFound => None,
                Err(error) => return Err(error),
            },
            None => {
                let mut ended = listing.machines.iter().filter(|it| it.is_lost());
                ended.find(|it| it.key.is_none() && it.is_under(&key)).cloned()
            }
        };
        Ok(found.map(|machine| {
            self.memory.of(vm, |trace| {
                // Another call may have found or replaced the machine meanwhile.
                let is_other = trace.since.is_some_and(|since| since != key.since);
                if is_other || !matches!(trace.place, Place::Doubt(_)) {
                    return Look::Missing;
                }
                trace.since = Some(key.since);
                if machine.is_lost() {
                    return trace.end(&machine.id, Some(&machine));
                }
                trace.place = Place::There(machine.id.clone(), listing.asked);
                Look::There(machine)
            })
        }))
    }
}
