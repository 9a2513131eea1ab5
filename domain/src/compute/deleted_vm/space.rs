//! The space that deleted VMs and volumes hold. Admission counts it as free, and the oldest are purged when it is needed.
//!
//! Only the size to which a disk can grow is known, not how much of it was written. Purging may therefore free less
//! than expected, and then continues after the host's next report.

use super::{first_owner, purge::purge};
use crate::{
    Draft, Revision, State,
    disk::{DiskOwner, DiskPlace},
    host::{FileSystemUsage, Host},
    limit, volume,
};

/// How long purged disks count as free space, milliseconds. Until its host reports the new usage, the old report would
/// purge one VM after another.
const USAGE_REPORT_DELAY_MS: u64 = 120_000;

/// The most rows that one entry purges in one place.
const PURGES_PER_PLACE_MAX: usize = 16;

impl State {
    /// Like [`Host::lacks_free_space`], but counts the space of deleted VMs as free.
    #[must_use]
    pub fn lacks_free_space(&self, host: &Host, extra_mib: u64) -> bool {
        if !host.lacks_free_space(extra_mib) {
            return false;
        }
        let place = DiskPlace::Host(host.id);
        let usage = self.usage_in(place).map(|usage| self.usage_without_deleted_vms(place, usage));
        host.with_machine(|machine| machine.space.disk = usage).lacks_free_space(extra_mib)
    }

    /// The most favourable usage of a place after all its deleted VMs were purged.
    pub(crate) fn usage_without_deleted_vms(
        &self,
        place: DiskPlace,
        usage: FileSystemUsage,
    ) -> FileSystemUsage {
        let index = &self.indexes.deleted_vms;
        let held_mib = index.retained_mib.of(&place) + index.purged_mib.of(&place);
        let used_mib = usage.size_mib.saturating_sub(usage.free_mib);
        FileSystemUsage { free_mib: usage.free_mib + held_mib.min(used_mib), ..usage }
    }

    fn usage_in(&self, place: DiskPlace) -> Option<FileSystemUsage> {
        match place {
            DiskPlace::Host(id) => self.hosts.get(&id)?.space()?.disk,
            DiskPlace::Pool(id) => self.pool_usage(id),
        }
    }

    /// The disk capacity of a place that is not allocated, MiB. `None` if it is unknown.
    fn unallocated_mib(&self, place: DiskPlace) -> Option<u64> {
        match place {
            DiskPlace::Host(id) => {
                Some(self.hosts.get(&id)?.allocatable().minus(self.allocated_on(id)).disk_mib)
            }
            DiskPlace::Pool(id) => self.unallocated_in_pool(id, self.name_of_pool(id)?),
        }
    }

    /// Whether a place needs the space of its deleted VMs, if `incoming_mib` are about to be written there.
    fn needs_space(&self, place: DiskPlace, incoming_mib: u64) -> bool {
        let index = &self.indexes.deleted_vms;
        let is_low = |usage: FileSystemUsage| {
            let reserve_mib = usage.size_mib / 100 * limit::DELETED_VMS_FREE_PERCENT_MIN;
            usage.free_mib.saturating_add(index.purged_mib.of(&place)) < reserve_mib + incoming_mib
        };
        self.unallocated_mib(place).is_some_and(|mib| mib < index.retained_mib.of(&place))
            || self.usage_in(place).is_some_and(is_low)
    }
}

/// Purges the oldest deleted VMs and volumes in each place that needs their space.
pub(crate) fn reclaim_space(draft: &mut Draft) {
    let state = draft.state();
    let places = state.indexes.deleted_vms.retained_mib.keys().copied();
    let places = places.filter(|place| state.needs_space(*place, 0));
    for place in places.take(limit::BATCH_MAX / PURGES_PER_PLACE_MAX).collect::<Vec<_>>() {
        make_room(draft, place, 0);
    }
}

/// Purges the oldest deleted VMs and volumes in a place until `incoming_mib` fit there.
pub(crate) fn make_room(draft: &mut Draft, place: DiskPlace, incoming_mib: u64) {
    for _ in 0..PURGES_PER_PLACE_MAX {
        let state = draft.state();
        let mut rows =
            state.indexes.deleted_vms.by_place.range((place, Revision::ZERO, first_owner())..);
        let oldest = rows.next().filter(|(at, ..)| *at == place);
        let oldest = oldest.filter(|_| state.needs_space(place, incoming_mib));
        let Some(&(.., owner)) = oldest else { return };

        let until_ms = state.now_ms + USAGE_REPORT_DELAY_MS;
        match owner {
            DiskOwner::Volume(id) => volume::purge(draft, id, until_ms),
            DiskOwner::Vm(id) => {
                let Some(row) = state.deleted_vms.get(&id).cloned() else { return };
                purge(draft, &row, until_ms);
            }
        }
    }
}
