//! Tracks which hosts and pools have been listed since a restore or recovery.
//!
//! A host waits for itself and for all its pools, because any of its VMs may have moved to any of them.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{FoundCopy, follow::follow, layers, users};
use crate::{
    Draft, Revision, State,
    disk::{Copies, DiskPlace},
    host::{Capability, Capacity, Host},
    id::HostId,
    reconcile::{Effect, reconcile},
    rejected::{Reason, Rejected},
    vm::Vm,
};

/// A host's part in the comparison.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Comparison {
    /// The last entry before the lost part of the log. Zero if it is unknown.
    pub known_until: Revision,
    /// The time of the restore: lease time, milliseconds. Every desired state from before it is older.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub began_ms: u64,
    /// The places that were compared in this epoch.
    pub done: BTreeSet<DiskPlace>,
    /// The places for which the host has waited ever since the restore, so that it has started no guest.
    pub awaited: BTreeSet<DiskPlace>,
}

impl Host {
    fn places(&self) -> impl Iterator<Item = DiskPlace> {
        let pools = self.pools().values().copied().map(DiskPlace::Pool);
        [DiskPlace::Host(self.id)].into_iter().chain(pools)
    }

    fn has_compared(&self, place: DiskPlace) -> bool {
        self.machine().is_some_and(|machine| machine.comparison.done.contains(&place))
    }
}

impl State {
    /// The places of a host that are yet to be compared. A cluster in its first epoch has none.
    pub fn uncompared_places(&self, host: HostId) -> impl Iterator<Item = DiskPlace> {
        let host = if self.epoch > 1 { self.hosts.get(&host) } else { None };
        let host = host.filter(|host| host.supports(Capability::ListDisks));

        host.into_iter()
            .flat_map(|host| host.places().filter(|place| !host.has_compared(*place)))
            .filter(|place| !self.hosts.values().any(|other| other.has_compared(*place)))
    }

    /// Whether a host must not open, change or remove disks yet.
    #[must_use]
    pub fn awaits_comparison(&self, host: HostId) -> bool {
        self.uncompared_places(host).next().is_some()
    }

    /// Refuses while a host that may return has not listed its disks. Until then, the state cannot tell that a disk is
    /// empty or unused.
    pub(crate) fn ensure_all_compared(&self) -> Result<(), Rejected> {
        let mut hosts = self.hosts.values().filter(|host| host.fencing_evidence().is_none());
        if !hosts.any(|host| self.awaits_comparison(host.id)) {
            return Ok(());
        }

        let message = "the cluster was recovered, and a host that has not listed its disks yet may have newer data; \
                       try again when the hosts that `novacron orphan list` names are back, or confirmed dead";
        Err(Rejected::new(Reason::VmBusy, message))
    }

    /// Refuses to purge a VM or a volume that may have been undeleted in the lost part of the log.
    pub(crate) fn ensure_purgeable(&self, copies: &Copies) -> Result<(), Rejected> {
        if !copies.has_unknown_user() {
            return self.ensure_all_compared();
        }

        let message = "the cluster was recovered, and a guest was found using these disks; undelete it, and delete it \
                       again if nobody needs it";
        Err(Rejected::new(Reason::VolumeInUse, message))
    }

    /// The host that may begin to list a place now. The hosts of a pool take turns, so one that fails blocks nothing.
    #[must_use]
    pub fn listing_host(&self, place: DiskPlace) -> Option<HostId> {
        const ROTATION_MS: u64 = 30_000;

        let hosts: Vec<_> = self
            .hosts
            .values()
            .filter(|host| host.is_reachable() && host.supports(Capability::ListDisks))
            .filter(|host| host.places().any(|other| other == place))
            .collect();
        let position = usize::try_from(self.now_ms / ROTATION_MS).ok()?.checked_rem(hosts.len())?;
        Some(hosts[position].id)
    }

    /// Explains why a host awaits the comparison. It names no host or pool, because members of projects read it.
    #[must_use]
    pub fn why_comparing(&self, host: HostId) -> Option<String> {
        self.awaits_comparison(host).then(|| {
            "the cluster was recovered, and disks are not used until the host and all its pools have been listed; if \
             that takes long, repair the pool that `novacron orphan list` names, or remove it from the host's \
             configuration"
                .to_owned()
        })
    }
}

/// Makes all hosts list their disks. `saved` is the state from which the cluster continues.
pub(crate) fn begin_comparison(draft: &mut Draft, saved: &State) {
    let known_until = draft.state().last_entry_of(saved);

    let mut has_begun = false;
    for id in saved.hosts.keys().copied() {
        let host = draft.state().hosts.get(&id);
        let Some(host) = host.filter(|host| {
            host.supports(Capability::ListDisks) || host.has_compared(DiskPlace::Host(id))
        }) else {
            continue;
        };

        has_begun = true;
        draft.put(host.with_machine(|machine| {
            machine.comparison.began_ms = saved.now_ms;
            machine.comparison.done.clear();
            machine.comparison.awaited = host.places().collect();
            // An unfinished comparison still has to cover the earlier gap in the log.
            if !saved.awaits_comparison(id) {
                machine.comparison.known_until = known_until;
            }
        }));
    }

    // The clock stands still until the next entry, so the last requests before the restore would look like new ones.
    for old in saved.vms.values().filter(|vm| has_begun && vm.desired_since_ms == saved.now_ms) {
        if let Some(vm) = draft.state().vms.get(&old.id) {
            draft.put(Vm { desired_since_ms: saved.now_ms.saturating_sub(1), ..Vm::clone(vm) });
        }
    }
}

/// Lists a host again, for a VM that the first lists could not match: it was deleted, or on another host.
pub(crate) fn compare_again(draft: &mut Draft, id: HostId, with_pools: bool) {
    let places = draft.state().hosts.get(&id).into_iter().flat_map(|host| host.places());
    let places: Vec<_> = places.filter(|place| with_pools || place.pool().is_none()).collect();

    let hosts = draft
        .state()
        .hosts
        .values()
        .filter(|host| places.iter().any(|place| host.has_compared(*place)));
    for host in hosts.cloned().collect::<Vec<_>>() {
        draft.put(host.with_machine(|machine| {
            machine.comparison.done.retain(|place| !places.contains(place))
        }));
    }
}

/// Applies a host's list, unless another host has listed the place first.
pub(super) fn compare(
    draft: &mut Draft,
    host: &Host,
    place: DiskPlace,
    copies: &[FoundCopy],
    is_last: bool,
) {
    let is_due = draft.state().uncompared_places(host.id).any(|other| other == place);
    let Some(machine) = host.machine().filter(|_| is_due) else { return };

    for found in copies {
        if follow(draft, host.id, found) {
            layers::keep_unknown(draft, found, machine.comparison.known_until);
            users::record_use(draft, found.files.owner, found.is_in_use);
        }
        users::record_use_of_deleted(draft, found);
        reconcile(draft);
    }

    // The disks exist, whether or not they fit.
    let allocated = draft.state().allocated_on(host.id);
    if !allocated.fits(host.allocatable(), Capacity::default()) {
        draft.add_effect(Effect::Overcommitted(host.id));
    }

    if is_last {
        let hosts = draft.state().hosts.values();
        let hosts = hosts.filter(|host| {
            host.supports(Capability::ListDisks) && host.places().any(|other| other == place)
        });
        for host in hosts.cloned().collect::<Vec<_>>() {
            draft.put(host.with_machine(|machine| {
                machine.comparison.done.insert(place);
                machine.comparison.awaited.remove(&place);
            }));
        }
    }
}
