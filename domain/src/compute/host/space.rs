//! The usage of the file systems that hold disks, as hosts report it.
//!
//! A host reports only changes of at least one step, 2 % of the size, so an idle cluster writes nothing to the log.
//! Many hosts see the same pool. The latest report counts, and the other hosts do not report while they see the same
//! usage.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::Host;
use crate::{
    Draft, State,
    id::PoolId,
    limit,
    pool::PoolState,
    rejected::{Reason, Rejected},
};

/// The size and free space of a file system.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FileSystemUsage {
    /// Its size, MiB.
    pub size_mib: u64,
    /// Its free space, MiB.
    pub free_mib: u64,
}

impl FileSystemUsage {
    /// How much of it is used, percent.
    #[must_use]
    pub fn used_percent(self) -> u64 {
        let used_mib = self.size_mib.saturating_sub(self.free_mib);
        used_mib.saturating_mul(100).checked_div(self.size_mib).unwrap_or_default()
    }

    /// Whether it has no free space. A size of 0 is an unknown one.
    #[must_use]
    pub const fn is_full(self) -> bool {
        self.size_mib > 0 && self.free_mib == 0
    }

    /// Whether the size has changed from `known`, or the free space by at least one step, or from or to nothing.
    fn differs_enough(self, known: Option<FileSystemUsage>) -> bool {
        /// One step is the file system's size divided by this.
        const STEPS: u64 = 50;
        known.is_none_or(|known| {
            let delta_mib = self.free_mib.abs_diff(known.free_mib);
            known.size_mib != self.size_mib
                || known.is_full() != self.is_full()
                || delta_mib > 0 && delta_mib.saturating_mul(STEPS) >= self.size_mib
        })
    }
}

/// A host's report about its file systems.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[serde(rename = "Space")]
pub struct DiskUsage {
    /// The file system that holds the host's local disks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk: Option<FileSystemUsage>,
    /// The file systems of its pools.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub pools: BTreeMap<PoolId, FileSystemUsage>,
    /// Its pools as this host sees them. A missing one is a directory that responds.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub states: BTreeMap<PoolId, PoolState>,
}

impl DiskUsage {
    /// Whether it lists no file system.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == DiskUsage::default()
    }
}

impl Host {
    /// The host's reported file systems. `None` for a zone.
    #[must_use]
    pub fn space(&self) -> Option<&DiskUsage> {
        self.machine().map(|machine| &machine.space)
    }

    /// One of its pools, as it has last reported it.
    #[must_use]
    pub fn pool_state(&self, pool: PoolId) -> PoolState {
        self.space().and_then(|space| space.states.get(&pool)).copied().unwrap_or_default()
    }

    /// Whether a new disk of this size, or this much growth, exceeds the free space that the host has reported. A host
    /// that is configured to offer more than its file system's size overcommits the free space by the same factor.
    #[must_use]
    pub fn lacks_free_space(&self, extra_mib: u64) -> bool {
        let Some(machine) = self.machine() else { return false };
        machine.space.disk.is_some_and(|disk| {
            let offered_mib = machine.capacity.disk_mib.max(disk.size_mib);
            u128::from(extra_mib) * u128::from(disk.size_mib)
                > u128::from(disk.free_mib) * u128::from(offered_mib)
        })
    }
}

impl State {
    /// A pool's size and free space, from the latest report of any host.
    #[must_use]
    pub fn pool_usage(&self, pool: PoolId) -> Option<FileSystemUsage> {
        self.hosts.values().find_map(|host| host.space()?.pools.get(&pool).copied())
    }

    /// Returns the part of `observed` that differs enough from the state to be reported.
    #[must_use]
    pub fn usage_to_report(&self, host: &Host, observed: DiskUsage) -> DiskUsage {
        let known = host.space().and_then(|space| space.disk);
        let pools = observed
            .pools
            .into_iter()
            .filter(|(pool, usage)| usage.differs_enough(self.pool_usage(*pool)));
        let is_news = |(pool, state): &(PoolId, PoolState)| {
            host.pools().values().any(|id| id == pool) && *state != host.pool_state(*pool)
        };
        DiskUsage {
            states: observed.states.into_iter().filter(is_news).collect(),
            disk: observed.disk.filter(|disk| disk.differs_enough(known)),
            pools: pools.collect(),
        }
    }
}

/// Records a host's report. It replaces other hosts' reports about the same pools.
pub(super) fn record(draft: &mut Draft, host: Host, report: DiskUsage) -> Result<(), Rejected> {
    if report.pools.len().max(report.states.len()) > limit::HOST_POOLS_MAX {
        let message = format!("a host can have at most {} pools", limit::HOST_POOLS_MAX);
        return Err(Rejected::new(Reason::TooLarge, message));
    }
    let reported_same_pool = |other: &&Arc<Host>| {
        let pools = other.space().filter(|_| other.id != host.id).map(|space| &space.pools);
        pools.is_some_and(|pools| pools.keys().any(|pool| report.pools.contains_key(pool)))
    };
    for other in
        draft.state().hosts.values().filter(reported_same_pool).cloned().collect::<Vec<_>>()
    {
        draft.put(other.with_machine(|machine| {
            machine.space.pools.retain(|pool, _| !report.pools.contains_key(pool));
        }));
    }
    let pools: Vec<PoolId> = host.pools().values().copied().collect();
    draft.put(host.with_machine(|machine| {
        machine.space.states.extend(report.states);
        machine
            .space
            .states
            .retain(|pool, state| pools.contains(pool) && *state != PoolState::default());
        machine.space.disk = report.disk.or(machine.space.disk);
        machine.space.pools.extend(report.pools);
    }));
    Ok(())
}
