//! Pools that an admin has added to the cluster. Nodes pass them to their hosts' drivers, like those in `cluster.toml`.
//!
//! A definition only asks hosts for a pool. Placement goes by the pools that hosts report.

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    disk::{DiskPlace, OwnsDisks},
    host::Host,
    id::PoolId,
    limit,
    name::Name,
    rejected::{Reason, Rejected, Violation},
    resource::{Facts, ResourceCommand},
    table::{Resource, identify},
    vm::Vm,
};

/// Where a pool is, and which hosts should have it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PoolDefinition {
    /// Unique among the definitions; also the key.
    pub name: Name,
    /// The id in the marker that the pool had when it was added.
    pub id: PoolId,
    /// A directory, `rbd:POOL` or `lvm:GROUP`. The node that proposes the row has parsed it.
    pub location: String,
    /// Names, so that a reinstalled host gets the pool again. Empty: all hosts at the site, also future ones.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub only_hosts: BTreeSet<Name>,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// A command for pools.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum PoolCommand {
    /// Adds a pool.
    Create(Box<PoolDefinition>),
    /// Replaces the hosts that should have a pool.
    SetHosts {
        /// The pool's name.
        name: Name,
        /// See [`PoolDefinition::only_hosts`].
        only_hosts: BTreeSet<Name>,
        /// The command is refused if the row has another revision.
        etag: Option<Revision>,
    },
    /// Takes a pool without disks from its hosts. Nothing is deleted on its storage.
    Delete {
        /// The pool's name.
        name: Name,
    },
}

impl Resource for PoolDefinition {
    identify! { "pool", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        self.location.len() + self.only_hosts.iter().map(|host| host.as_str().len()).sum::<usize>()
    }
}

impl PoolDefinition {
    /// Whether a host should have the pool. A third party's driver may not know pools, so its host must be named.
    #[must_use]
    pub fn selects(&self, state: &State, host: &Host) -> bool {
        if self.only_hosts.is_empty() {
            state.is_at_site(host) && matches!(host.driver.as_str(), "libvirt" | "simulator")
        } else {
            host.machine().is_some() && self.only_hosts.contains(&host.name)
        }
    }

    /// The hosts that should have the pool.
    pub fn hosts<'a>(&'a self, state: &'a State) -> impl Iterator<Item = &'a Arc<Host>> {
        state.hosts.values().filter(|host| self.selects(state, host))
    }

    /// Whether a host has reported this pool under its name.
    #[must_use]
    pub fn is_seen_by(&self, host: &Host) -> bool {
        host.pools().get(&self.name) == Some(&self.id)
    }
}

impl ResourceCommand for PoolCommand {
    fn facts(&self) -> Facts {
        // No command is marked with `grows`: more storage may be the remedy for a full disk.
        Facts::ADMIN
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            PoolCommand::Create(new) => create(draft, *new),
            PoolCommand::SetHosts { name, only_hosts, etag } => {
                set_hosts(draft, &name, only_hosts, etag)
            }
            PoolCommand::Delete { name } => delete(draft, name),
        }
    }
}

fn create(draft: &mut Draft, new: PoolDefinition) -> Result<(), Rejected> {
    let state = draft.state();
    if state.pool_definitions.contains_key(&new.name) {
        return Err(Rejected::name_taken(PoolDefinition::KIND, &new.name));
    }
    draft.ensure_below_limit("pools", state.pool_definitions.len(), limit::POOLS_MAX)?;

    let mut violations = unknown_hosts(state, new.only_hosts.iter());
    if !(1..=limit::POOL_LOCATION_BYTES_MAX).contains(&new.location.len()) {
        let message = format!("must have 1 to {} bytes", limit::POOL_LOCATION_BYTES_MAX);
        violations.push(Violation::new("location", message));
    }
    let is_same = |other: &&Arc<PoolDefinition>| other.id == new.id;
    if let Some(other) = state.pool_definitions.values().find(is_same) {
        let message = format!("is pool {} already; use that pool", other.name);
        violations.push(Violation::new("location", message));
    }
    let has_namesake =
        |host: &&Arc<Host>| host.pools().get(&new.name).is_some_and(|id| *id != new.id);
    if let Some(host) = state.hosts.values().find(has_namesake) {
        let message = format!("host {} has another pool of this name; choose another", host.name);
        violations.push(Violation::new("name", message));
    }
    Rejected::check_violations(violations)?;

    draft.reply_object(PoolDefinition::KIND, &new.name);
    draft.put(new);
    Ok(())
}

fn set_hosts(
    draft: &mut Draft,
    name: &Name,
    only_hosts: BTreeSet<Name>,
    etag: Option<Revision>,
) -> Result<(), Rejected> {
    let state = draft.state();
    let old = find(state, name)?;
    Rejected::check_etag(PoolDefinition::KIND, name, old.revision, etag)?;
    // A host that has left the cluster may stay in the list.
    Rejected::check_violations(unknown_hosts(state, only_hosts.difference(&old.only_hosts)))?;

    let new = PoolDefinition { only_hosts, ..PoolDefinition::clone(old) };
    for host in old.hosts(state).filter(|host| !new.selects(state, host)) {
        let mut vms = state.instances_on(host.id).filter_map(|it| state.vms.get(&it.vm));
        if let Some(vm) = vms.find(|vm| uses(state, vm, old.id)) {
            let message = format!(
                "VM {}/{} on host {} uses pool {name}; migrate it to another of the pool's hosts first",
                vm.project, vm.name, host.name
            );
            return Err(Rejected::new(Reason::PoolInUse, message));
        }
    }

    draft.reply_object(PoolDefinition::KIND, name);
    draft.put(new);
    Ok(())
}

fn delete(draft: &mut Draft, name: Name) -> Result<(), Rejected> {
    let state = draft.state();
    let id = find(state, &name)?.id;
    if state.allocated_in(id, &name) > 0 || state.vms.values().any(|vm| uses(state, vm, id)) {
        let message = format!(
            "pool {name} has disks of VMs or volumes; move them with `novacron vm move-disks` and `novacron volume \
             move`, or delete them"
        );
        return Err(Rejected::new(Reason::PoolInUse, message));
    }
    if state.has_deleted_disks_in(DiskPlace::Pool(id)) {
        let message = format!(
            "pool {name} has disks of deleted VMs or volumes; wait until they expire, or remove them with `novacron vm purge` and `novacron volume purge`"
        );
        return Err(Rejected::new(Reason::PoolInUse, message));
    }

    draft.reply_object(PoolDefinition::KIND, &name);
    draft.delete::<PoolDefinition>(name);
    Ok(())
}

fn find<'a>(state: &'a State, name: &Name) -> Result<&'a Arc<PoolDefinition>, Rejected> {
    if let Some(row) = state.pool_definitions.get(name) {
        return Ok(row);
    }
    let Some(host) = state.hosts.values().find(|host| host.pools().contains_key(name)) else {
        return Err(Rejected::not_found(PoolDefinition::KIND, name));
    };
    let message = format!(
        "pool {name} is in the cluster.toml of host {}; change it there, or add it with `novacron pool create`",
        host.name
    );
    Err(Rejected::new(Reason::NotFound, message))
}

fn unknown_hosts<'a>(state: &State, names: impl Iterator<Item = &'a Name>) -> Vec<Violation> {
    let is_known =
        |name: &Name| state.hosts.values().any(|it| it.name == *name && it.machine().is_some());
    let message = |name| format!("there is no host {name}; see `novacron host list`");
    names
        .filter(|name| !is_known(name))
        .map(|name| Violation::new("only_hosts", message(name)))
        .collect()
}

/// Whether a VM has a disk or a volume in a pool, or moves its disks there.
fn uses(state: &State, vm: &Vm, pool: PoolId) -> bool {
    let place = DiskPlace::Pool(pool);
    vm.pool == Some(pool)
        || vm.copies().moving.as_ref().is_some_and(|moving| moving.to.place == place)
        || state.volumes_of(vm.id).any(|volume| {
            volume.place == Some(place)
                || volume.copies().moving.as_ref().is_some_and(|moving| moving.to.place == place)
        })
}
