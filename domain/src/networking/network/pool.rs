//! Address pools: ranges of the existing network from which projects get external addresses.

use std::{collections::BTreeMap, net::Ipv4Addr, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Prefix, draw};
use crate::{
    Draft, Revision, State, limit,
    name::Name,
    project::Project,
    rejected::{Reason, Rejected, Violation},
    resource::{Facts, ResourceCommand},
    table::{Resource, identify},
};

/// A range of IPv4 addresses that nothing else in the existing network uses, and that every host can announce.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AddressPool {
    /// Unique in the cluster.
    pub name: Name,
    /// The lowest address.
    pub first: Ipv4Addr,
    /// The highest address.
    pub last: Ipv4Addr,
    /// The projects that it is offered to, with the most addresses that each may have. Callers with a role in the
    /// cluster are not limited.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub quotas: BTreeMap<Name, u32>,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl AddressPool {
    /// Whether the address is in its range.
    #[must_use]
    pub fn contains(&self, ip: Ipv4Addr) -> bool {
        (self.first..=self.last).contains(&ip)
    }

    pub(super) fn overlaps(&self, prefix: Prefix) -> bool {
        prefix.first() <= self.last && prefix.last() >= self.first
    }
}

impl Resource for AddressPool {
    identify! { "address pool", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        self.quotas.len() * size_of::<(Name, u32)>()
    }
}

/// A command about an address pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum AddressPoolCommand {
    /// Creates a pool, or replaces its range and quotas. The range must keep the addresses that are in use.
    Set {
        /// The pool's name.
        name: Name,
        /// See [`AddressPool::first`].
        first: Ipv4Addr,
        /// See [`AddressPool::last`].
        last: Ipv4Addr,
        /// See [`AddressPool::quotas`]. A lower quota takes no address away.
        quotas: BTreeMap<Name, u32>,
    },
    /// Deletes a pool of which no address is in use.
    Delete {
        /// The pool's name.
        name: Name,
    },
}

impl ResourceCommand for AddressPoolCommand {
    fn facts(&self) -> Facts {
        match self {
            AddressPoolCommand::Set { .. } => Facts::ADMIN.grows(),
            AddressPoolCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            AddressPoolCommand::Set { name, first, last, quotas } => {
                set(draft, AddressPool { name, first, last, quotas, revision: Revision::ZERO })
            }
            AddressPoolCommand::Delete { name } => {
                if !draft.state().address_pools.contains_key(&name) {
                    return Err(Rejected::not_found(AddressPool::KIND, name));
                }
                ensure_addresses_stay(draft.state(), &name, |_| false)?;
                draft.reply_object(AddressPool::KIND, &name);
                draft.delete::<AddressPool>(name);
                Ok(())
            }
        }
    }
}

fn set(draft: &mut Draft, pool: AddressPool) -> Result<(), Rejected> {
    let state = draft.state();
    if !state.address_pools.contains_key(&pool.name) {
        let count = state.address_pools.len();
        draft.ensure_below_limit("address pools", count, limit::ADDRESS_POOLS_MAX)?;
    }
    if let Some(unknown) = pool.quotas.keys().find(|name| !state.projects.contains_key(*name)) {
        return Err(Rejected::not_found(Project::KIND, unknown));
    }
    if let Some(problem) = range_problem(state, &pool) {
        let message = format!("{} to {} {problem}", pool.first, pool.last);
        return Rejected::check_violations(vec![Violation::new("range", message)]);
    }
    ensure_addresses_stay(state, &pool.name, |ip| pool.contains(ip))?;
    draft.reply_object(AddressPool::KIND, &pool.name);
    draft.put(pool);
    Ok(())
}

fn range_problem(state: &State, pool: &AddressPool) -> Option<String> {
    let span = pool.last.to_bits().checked_sub(pool.first.to_bits());
    if span.is_none_or(|span| span >= 65_536) {
        return Some("must have 1 to 65536 addresses, the lower one first".to_owned());
    }
    if draw::is_special(pool.first.into()) || draw::is_special(pool.last.into()) {
        return Some("has addresses with a special meaning; choose others".to_owned());
    }
    let mut others = state.address_pools.values().filter(|other| other.name != pool.name);
    if let Some(other) = others.find(|it| it.first <= pool.last && it.last >= pool.first) {
        return Some(format!("overlaps address pool {}; choose another range", other.name));
    }
    let mut shared = state.indexes.networks.shared.keys();
    let prefix = shared.find(|prefix| pool.overlaps(**prefix))?;
    Some(format!("overlaps {prefix}, which a network has; choose another range"))
}

fn ensure_addresses_stay(
    state: &State,
    pool: &Name,
    stays: impl Fn(Ipv4Addr) -> bool,
) -> Result<(), Rejected> {
    let lost = state.addresses.values().find(|it| it.pool == *pool && !stays(it.ip));
    let Some(lost) = lost else { return Ok(()) };
    let message = format!(
        "address {} of project {} has {} from pool {pool}; delete it first",
        lost.name, lost.project, lost.ip
    );
    Err(Rejected::new(Reason::NetworkInUse, message))
}

/// Withdraws the offers to a deleted project, so that a later one with the same name does not inherit them.
pub(super) fn forget_project(draft: &mut Draft, project: &Name) {
    let is_offered = |pool: &&Arc<AddressPool>| pool.quotas.contains_key(project);
    let pools: Vec<_> = draft.state().address_pools.values().filter(is_offered).cloned().collect();
    for pool in pools {
        let mut pool = AddressPool::clone(&pool);
        pool.quotas.remove(project);
        draft.put(pool);
    }
}
