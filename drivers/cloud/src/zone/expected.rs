//! Finds a VM's machine that a listing lacks. Listings can be silently incomplete, and deleted machines lose their
//! tags.

use domain::id::VmId;
use drivers::{DriverError, ErrorKind};

use super::{ZoneDriver, cache::MachineStatus, lookup::Lookup};
use crate::{Machine, region::Listing};

impl ZoneDriver {
    /// Looks for the machine that the VM should have, by its id or its client token. With `None`, the caller searches
    /// the listing by key.
    pub(super) async fn find_expected(
        &self,
        listing: &Listing,
        vm: VmId,
    ) -> Result<Option<Lookup>, DriverError> {
        let Some(expected) = self.cache.expected_machine(vm) else { return Ok(None) };
        let key = self.key(vm, expected.since);
        let is_listed = |it: &Machine| it.key == Some(key) && !it.is_leftover();
        if listing.for_vm(self.cluster, vm).iter().any(is_listed) {
            return Ok(None);
        }
        let found = match &expected.id {
            Some(id) => match self.cloud().machine(id).await {
                // The id may belong to another machine by now.
                Ok(machine) => Some(machine).filter(|it| it.was_rented_under(&key)),
                Err(error) if error.kind == ErrorKind::NotFound => None,
                Err(error) => return Err(error),
            },
            None => {
                let is_candidate = |it: &&Machine| it.is_gone() || it.client_token.is_some();
                let mut candidates = listing.machines.iter().filter(is_candidate);
                candidates.find(|it| it.key.is_none() && it.was_rented_under(&key)).cloned()
            }
        };
        Ok(found.map(|machine| {
            self.cache.with_entry(vm, |entry| {
                // Another call may have found or replaced the machine meanwhile.
                let is_other = entry.since.is_some_and(|since| since != key.since);
                if is_other || !matches!(entry.status, MachineStatus::Unconfirmed(_)) {
                    return Lookup::Unconfirmed;
                }
                entry.since = Some(key.since);
                if machine.is_gone() {
                    return entry.mark_ended(&machine.id, Some(&machine));
                }
                entry.status = MachineStatus::Exists(machine.id.clone(), listing.requested_at);
                Lookup::Found(machine)
            })
        }))
    }
}
