//! The infrastructure that a project's members may use in their VM specs.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use super::Project;
use crate::{
    Draft, label::LabelKey, name::Name, principal::Principal, rejected::Rejected,
    rental::Allowance, table::Resource, vm::BridgeName,
};

/// The infrastructure that callers with only a project role may name in a spec. Callers with a cluster role may name
/// anything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Offers {
    /// Bridges of hosts.
    pub bridges: BTreeSet<BridgeName>,
    /// Storage pools.
    pub pools: BTreeSet<Name>,
    /// Keys of hosts' labels, which may have any value.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub host_labels: BTreeSet<LabelKey>,
    /// Providers that machines may be rented from, and for how much.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub providers: BTreeMap<Name, Allowance>,
}

impl Offers {
    /// Whether nothing is offered.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        let Offers { bridges, pools, host_labels, providers } = self;
        bridges.is_empty() && pools.is_empty() && host_labels.is_empty() && providers.is_empty()
    }
}

/// The infrastructure that is offered to `project`, if the command's author is restricted to it. `None`: unrestricted.
pub(crate) fn offers_for_caller<'a>(
    draft: &'a Draft,
    project: &Name,
) -> Result<Option<&'a Offers>, Rejected> {
    let state = draft.state();
    let row = state.projects.get(project);
    let row = row.ok_or_else(|| Rejected::not_found(Project::KIND, project))?;
    Ok(is_project_scoped(draft).then_some(&row.offers))
}

/// Removes a deleted provider from all offers, so that a later one with the same name is not offered by accident.
pub(crate) fn forget_provider(draft: &mut Draft, provider: &Name) {
    let has_provider = |project: &&Arc<Project>| project.offers.providers.contains_key(provider);
    let projects: Vec<_> = draft.state().projects.values().filter(has_provider).cloned().collect();
    for project in projects {
        let mut project = Project::clone(&project);
        project.offers.providers.remove(provider);
        draft.put(project);
    }
}

/// Whether the command's author has a role in one project only.
pub(crate) fn is_project_scoped(draft: &Draft) -> bool {
    match draft.principal() {
        Principal::Credential(id) => {
            let author = draft.state().credentials.get(id);
            author.is_none_or(|author| !author.scope.is_cluster())
        }
        Principal::Node(_) | Principal::Joiner | Principal::Founder => false,
    }
}
