//! Storage pools: which hosts see each, how full it is, and how much of it is allocated.
//!
//! Disks are thin-provisioned: they occupy only what was written, up to their size. So a setting allows overcommitting
//! a pool. Allocations are never revoked, even if the setting or the pool shrinks.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    State,
    disk::OwnsDisks,
    host::Room,
    id::{HostId, PoolId},
    name::Name,
    rejected::{Reason, Rejected},
    setting::Key,
    table::Sums,
    vm::Vm,
};

/// The pool that an allocation counts against.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Account {
    /// A known pool.
    Of(PoolId),
    /// The pool with this name on the owner's first host, which is not known yet.
    Named(Name),
}

/// Allocated space by pool, MiB.
pub(crate) type Booked = Sums<Account, u64>;

/// A pool under one of its names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pool {
    /// The name that hosts use for it.
    pub name: Name,
    /// The same on all hosts, whatever name they use.
    pub id: PoolId,
    /// The hosts that see it under that name.
    pub hosts: BTreeSet<HostId>,
    /// Its size and free space, once a host has reported them.
    pub room: Option<Room>,
    /// The total size of its disks, MiB.
    pub booked_mib: u64,
    /// The most that can be allocated, MiB.
    pub bookable_mib: u64,
    /// Other pools that hosts have under the same name.
    pub namesakes: BTreeSet<PoolId>,
}

impl Vm {
    /// The space that its disks allocate in its pool, MiB.
    #[must_use]
    pub fn pooled_mib(&self) -> u64 {
        if self.spec.pool.is_some() { self.size_mib() } else { 0 }
    }
}

/// Counts the disks of a row that has changed: in their pool, and in the pool to which they are being moved.
pub(crate) fn reindex<R: OwnsDisks>(booked: &mut Booked, old: Option<&R>, new: Option<&R>) {
    let current = |row: &R| match row.pool()? {
        (_, Some(id)) => Some((Account::Of(id), row.size_mib())),
        (name, None) => {
            (!row.is_deleting()).then(|| (Account::Named(name.clone()), row.size_mib()))
        }
    };
    booked.shift(old.and_then(current), new.and_then(current));
    let coming = |row: &R| {
        let pool = row.copies().moving.as_ref()?.to.place.pool()?;
        Some((Account::Of(pool), row.size_mib()))
    };
    booked.shift(old.and_then(coming), new.and_then(coming));
}

impl State {
    /// Every pool that a host sees, sorted by name. A pool with two names appears twice.
    #[must_use]
    pub fn pools(&self) -> Vec<Pool> {
        let mut seen: BTreeMap<Name, BTreeMap<PoolId, BTreeSet<HostId>>> = BTreeMap::new();
        for host in self.hosts.values() {
            for (name, id) in host.pools() {
                let pools = seen.entry(name.clone()).or_default();
                pools.entry(*id).or_default().insert(host.id);
            }
        }
        let mut all = Vec::new();
        for (name, pools) in seen {
            let ids: BTreeSet<PoolId> = pools.keys().copied().collect();
            all.extend(pools.into_iter().map(|(id, hosts)| {
                let room = self.room_in(id);
                let bookable_mib = room.map_or(0, |room| self.overcommitted(room.size_mib));
                let booked_mib = self.booked_in(id, &name);
                let namesakes = ids.iter().copied().filter(|other| *other != id).collect();
                Pool { name: name.clone(), id, hosts, room, booked_mib, bookable_mib, namesakes }
            }));
        }
        all
    }

    /// The name that hosts use for a pool; the first in order if it has several.
    #[must_use]
    pub fn name_of_pool(&self, id: PoolId) -> Option<&Name> {
        let pools = self.hosts.values().flat_map(|host| host.pools());
        pools.filter(|(_, there)| **there == id).map(|(name, _)| name).min()
    }

    /// The space allocated in a pool, including allocations that only name it so far, MiB.
    fn booked_in(&self, id: PoolId, name: &Name) -> u64 {
        let booked = |account| self.indexes.pooled.of(&account);
        booked(Account::Of(id)) + booked(Account::Named(name.clone()))
    }

    /// Applies the overcommit setting to `mib`.
    fn overcommitted(&self, mib: u64) -> u64 {
        mib.saturating_mul(self.setting(Key::PoolOvercommitPercent)) / 100
    }

    /// How much more can be allocated in a pool, MiB; `None` until a host has reported its usage. The actual free space
    /// also limits this, since other programs may write there.
    fn left_in_pool(&self, id: PoolId, name: &Name) -> Option<u64> {
        let room = self.room_in(id)?;
        let left = self.overcommitted(room.size_mib).saturating_sub(self.booked_in(id, name));
        Some(left.min(self.overcommitted(room.free_mib)))
    }
}

/// Refuses disks that do not fit in the pool. If several pools have that name, one with enough space suffices.
pub(crate) fn expect_room(
    state: &State,
    name: &Name,
    id: Option<PoolId>,
    more_mib: u64,
) -> Result<(), Rejected> {
    let pools: BTreeSet<PoolId> = match id {
        Some(id) => [id].into(),
        None => state.hosts.values().filter_map(|host| host.pools().get(name)).copied().collect(),
    };
    let mut most_mib = None;
    for pool in pools {
        let Some(left_mib) = state.left_in_pool(pool, name) else { return Ok(()) };
        most_mib = most_mib.max(Some(left_mib));
    }
    match most_mib {
        Some(most_mib) if more_mib > most_mib => {
            let message = format!(
                "pool {name} has room for {most_mib} MiB more, and this needs {more_mib} MiB; use another pool, or delete \
                 disks there"
            );
            Err(Rejected::new(Reason::PoolFull, message))
        }
        Some(_) | None => Ok(()),
    }
}

/// Refuses a new or changed VM if its pool lacks the additional space.
pub(crate) fn expect_room_for_vm(state: &State, vm: &Vm) -> Result<(), Rejected> {
    let Some(name) = &vm.spec.pool else { return Ok(()) };
    let old_mib = state.vms.get(&vm.id).map_or(0, |old| old.pooled_mib());
    match vm.pooled_mib().saturating_sub(old_mib) {
        0 => Ok(()),
        more_mib => expect_room(state, name, vm.pool, more_mib),
    }
}
