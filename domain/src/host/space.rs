//! How full the file systems are on which disks lie, as hosts see them.
//!
//! A host tells what is news, and in steps, so that a cluster in which nothing is written writes nothing either. A pool is
//! seen by many hosts: the one that has told of it last has the word, and the others keep quiet while they see the same.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::Host;
use crate::{
    Draft, State,
    id::PoolId,
    limit,
    rejected::{Reason, Rejected},
};

/// A file system.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Room {
    /// Its size, MiB.
    pub size_mib: u64,
    /// What is free of it, MiB.
    pub free_mib: u64,
}

impl Room {
    /// How much of it is used, percent.
    #[must_use]
    pub fn used_percent(self) -> u64 {
        let used_mib = self.size_mib.saturating_sub(self.free_mib);
        used_mib.saturating_mul(100).checked_div(self.size_mib).unwrap_or_default()
    }

    /// Whether it differs from what is known by a step or more.
    fn is_news(self, known: Option<Room>) -> bool {
        /// In which a file system fills.
        const STEPS: u64 = 50;
        known.is_none_or(|known| {
            let moved_mib = self.free_mib.abs_diff(known.free_mib);
            known.size_mib != self.size_mib
                || moved_mib > 0 && moved_mib.saturating_mul(STEPS) >= self.size_mib
        })
    }
}

/// What a host tells of file systems.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Space {
    /// The one with the disks that lie on the host itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk: Option<Room>,
    /// The pools that it sees.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub pools: BTreeMap<PoolId, Room>,
}

impl Space {
    /// Whether it says nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Space::default()
    }
}

impl Host {
    /// What it has told of file systems.
    #[must_use]
    pub fn space(&self) -> Option<&Space> {
        self.machine().map(|machine| &machine.space)
    }

    /// Whether a new disk of this size, or this much growth, exceeds the free space that the host has reported. A host that
    /// is configured to offer more than its file system's size overcommits the free space by the same factor.
    #[must_use]
    pub fn lacks_free_space(&self, more_mib: u64) -> bool {
        let Some(machine) = self.machine() else { return false };
        machine.space.disk.is_some_and(|disk| {
            let offered_mib = machine.capacity.disk_mib.max(disk.size_mib);
            u128::from(more_mib) * u128::from(disk.size_mib)
                > u128::from(disk.free_mib) * u128::from(offered_mib)
        })
    }
}

impl State {
    /// How full a pool is, as the host says that has told of it last.
    #[must_use]
    pub fn room_in(&self, pool: PoolId) -> Option<Room> {
        self.hosts.values().find_map(|host| host.space()?.pools.get(&pool).copied())
    }

    /// What is news of what a host sees.
    #[must_use]
    pub fn news_of_space(&self, host: &Host, seen: Space) -> Space {
        let known = host.space().and_then(|space| space.disk);
        let pools = seen.pools.into_iter().filter(|(pool, room)| room.is_news(self.room_in(*pool)));
        Space { disk: seen.disk.filter(|disk| disk.is_news(known)), pools: pools.collect() }
    }
}

/// A host has told of these file systems.
pub(super) fn note(draft: &mut Draft, host: Host, told: Space) -> Result<(), Rejected> {
    if told.pools.len() > limit::HOST_POOLS_MAX {
        let message = format!("a host can have at most {} pools", limit::HOST_POOLS_MAX);
        return Err(Rejected::new(Reason::TooLarge, message));
    }
    let spoke = |other: &&Arc<Host>| {
        let pools = other.space().filter(|_| other.id != host.id).map(|space| &space.pools);
        pools.is_some_and(|pools| pools.keys().any(|pool| told.pools.contains_key(pool)))
    };
    for other in draft.state().hosts.values().filter(spoke).cloned().collect::<Vec<_>>() {
        draft.put(other.with(|machine| {
            machine.space.pools.retain(|pool, _| !told.pools.contains_key(pool));
        }));
    }
    draft.put(host.with(|machine| {
        machine.space.disk = told.disk.or(machine.space.disk);
        machine.space.pools.extend(told.pools);
    }));
    Ok(())
}
