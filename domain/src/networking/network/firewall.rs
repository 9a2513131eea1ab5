//! Firewalls. A VM that no firewall selects accepts everything that reaches it. A selected one accepts only what one of
//! its firewalls lists, also at its published ports and its external address.

use std::{collections::BTreeSet, net::IpAddr, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Ports, Prefix, ProjectKey, find, rows_of_project};
use crate::{
    Draft, Revision, State,
    label::{self, Labels},
    limit,
    name::Name,
    project,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::{Resource, RowId, identify},
    vm::Vm,
};

/// A rule for the connections that VMs of a project accept.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Firewall {
    /// The project whose VMs it selects.
    pub project: Name,
    /// Unique in the project.
    pub name: Name,
    /// Its destinations, sources and ports.
    pub spec: FirewallSpec,
    /// The entry that changed it last.
    pub revision: Revision,
}

/// The connections that a firewall accepts. Without `from` and `from_prefixes` it accepts every source.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FirewallSpec {
    /// It selects the project's VMs that have all of these labels; without any, all of them.
    pub to: Labels,
    /// It accepts the project's VMs that have all of these labels; without any, all of them.
    pub from: Option<Labels>,
    /// It accepts these addresses, of guests or of the outside.
    pub from_prefixes: BTreeSet<Prefix>,
    /// The guest's ports. Empty: all protocols and ports.
    pub ports: BTreeSet<Ports>,
}

impl Firewall {
    /// Whether it protects this VM.
    #[must_use]
    pub fn selects(&self, vm: &Vm) -> bool {
        vm.project == self.project && label::has_all(&vm.spec.labels, &self.spec.to)
    }

    /// Whether it accepts this source address. `vm` is the VM that has it, if any.
    pub(super) fn accepts_source(&self, vm: Option<&Vm>, address: IpAddr) -> bool {
        let FirewallSpec { from, from_prefixes, .. } = &self.spec;
        let has_labels = from.as_ref().zip(vm).is_some_and(|(from, vm)| {
            vm.project == self.project && label::has_all(&vm.spec.labels, from)
        });
        has_labels
            || from_prefixes.iter().any(|prefix| prefix.contains(address))
            || (from.is_none() && from_prefixes.is_empty())
    }

    pub(super) fn accepts_port(&self, port: Ports) -> bool {
        self.spec.ports.is_empty() || self.spec.ports.iter().any(|ports| ports.contains(port))
    }
}

impl Resource for Firewall {
    identify! {
        "firewall", |row| key: ProjectKey = (row.project.clone(), row.name.clone()),
        name: row.name.as_str(), project: Some(&row.project)
    }

    fn text_bytes(&self) -> usize {
        let FirewallSpec { to, from, from_prefixes, ports } = &self.spec;
        let labels = from.iter().chain([to]).flatten();
        labels.map(|(key, value)| key.as_str().len() + value.len()).sum::<usize>()
            + (from_prefixes.len() + ports.len()) * size_of::<Prefix>()
    }
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<Firewall>> {
        state.firewalls_in(project)
    }

    fn reindex(state: &mut State, old: Option<&Firewall>, new: Option<&Firewall>) {
        let entries =
            [old, new].map(|row| row.map(|it| (&it.project, &it.spec.to, it.name.clone())));
        state.indexes.networks.firewalls.shift(entries);
    }
}

impl State {
    /// The firewalls of a project, by name.
    pub fn firewalls_in<'a>(
        &'a self,
        project: &'a Name,
    ) -> impl Iterator<Item = &'a Arc<Firewall>> {
        rows_of_project(&self.firewalls, project)
    }

    /// The VMs of a project that have all of these labels, by name.
    #[must_use]
    pub fn vms_labelled(&self, project: &Name, labels: &Labels) -> Vec<&Vm> {
        if labels.is_empty() {
            return self.vms_in(project).map(|vm| &**vm).collect();
        }
        let candidates = self.indexes.vm_labels.candidates(project, labels);
        let vms = candidates.iter().filter_map(|id| self.vms.get(id)).map(|vm| &**vm);
        let mut vms: Vec<&Vm> = vms.filter(|vm| label::has_all(&vm.spec.labels, labels)).collect();
        vms.sort_unstable_by_key(|vm| &vm.name);
        vms
    }

    /// The firewalls that protect a VM's NICs on networks that span hosts, by name.
    pub fn firewalls_of<'a>(&'a self, vm: &'a Vm) -> impl Iterator<Item = &'a Arc<Firewall>> {
        let mut names = self.indexes.networks.firewalls.matching(&vm.project, &vm.spec.labels);
        names.sort_unstable();
        names.into_iter().filter_map(|name| self.firewalls.get(&(vm.project.clone(), name)))
    }
}

/// A command about a firewall. `etag`, if given, must be the firewall's revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum FirewallCommand {
    /// Creates a firewall.
    Create {
        /// The project, and a name that is unused in it.
        firewall: ProjectKey,
        /// Its destinations, sources and ports.
        spec: FirewallSpec,
    },
    /// Replaces its spec.
    Update {
        /// The firewall.
        firewall: ProjectKey,
        /// The new spec.
        spec: FirewallSpec,
        /// The revision that the change is based on.
        etag: Option<Revision>,
    },
    /// Deletes it. The VMs that no other firewall selects are open afterwards.
    Delete {
        /// The firewall.
        firewall: ProjectKey,
        /// The revision that the decision is based on.
        etag: Option<Revision>,
    },
}

impl ResourceCommand for FirewallCommand {
    fn facts(&self) -> Facts {
        match self {
            FirewallCommand::Create { .. } => Facts::OPERATOR.grows(),
            FirewallCommand::Update { .. } | FirewallCommand::Delete { .. } => Facts::OPERATOR,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            FirewallCommand::Create { firewall, .. } => CommandScope::project(&firewall.0),
            FirewallCommand::Update { firewall, .. } | FirewallCommand::Delete { firewall, .. } => {
                let project = state.firewalls.get(firewall).map(|row| &row.project);
                CommandScope::object(Firewall::KIND, &firewall.1, project)
            }
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        let firewalls = &draft.state().firewalls;
        match self {
            FirewallCommand::Create { firewall, spec } => {
                let (project, name) = &firewall;
                project::offers_for_caller(draft, project)?;
                if firewalls.contains_key(&firewall) {
                    return Err(Rejected::name_taken_in(project, Firewall::KIND, name));
                }
                let max = limit::FIREWALLS_MAX;
                project::check_row_limit::<Firewall>(draft, Some(project), "firewalls", max)?;
                put(draft, firewall, spec)
            }
            FirewallCommand::Update { firewall, spec, etag } => {
                find(firewalls, &firewall, |row: &Firewall| row.revision, etag)?;
                put(draft, firewall, spec)
            }
            FirewallCommand::Delete { firewall, etag } => {
                find(firewalls, &firewall, |row: &Firewall| row.revision, etag)?;
                draft.reply_object(Firewall::KIND, firewall.text());
                draft.delete::<Firewall>(firewall);
                Ok(())
            }
        }
    }
}

fn put(draft: &mut Draft, key: ProjectKey, spec: FirewallSpec) -> Result<(), Rejected> {
    let mut violations = label::violations("spec.to", &spec.to);
    violations.extend(spec.from.iter().flat_map(|from| label::violations("spec.from", from)));
    for (field, count) in
        [("spec.from_prefixes", spec.from_prefixes.len()), ("spec.ports", spec.ports.len())]
    {
        violations.extend(Violation::check_range(field, count, 0..=limit::FIREWALL_ITEMS_MAX));
    }
    if spec.ports.iter().any(|ports| !ports.is_valid()) {
        let message = "must be from 1 to 65535, the lower one first; ICMP has no ports";
        violations.push(Violation::new("spec.ports", message));
    }
    Rejected::check_violations(violations)?;
    draft.reply_object(Firewall::KIND, key.text());
    draft.put(Firewall { project: key.0, name: key.1, spec, revision: Revision::ZERO });
    Ok(())
}
