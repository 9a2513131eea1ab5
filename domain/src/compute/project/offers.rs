//! The infrastructure that a project's members may use in their VM specs.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use super::Project;
use crate::{
    Draft, Feature, State,
    label::LabelKey,
    name::Name,
    port::Ports,
    principal::Principal,
    provider::Provider,
    rejected::{Rejected, Violation},
    rental::Allowance,
    table::Resource,
    vm::BridgeName,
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
    /// The regions to which some of these providers are limited; see [`State::is_region_offered`].
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub regions: BTreeMap<Name, BTreeSet<String>>,
    /// The only ports of the hosts that may be published. `None`: any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ports: Option<BTreeSet<Ports>>,
}

impl Offers {
    /// Whether it has no entry.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        let Offers { bridges, pools, host_labels, providers, regions: _, ports } = self;
        ports.is_none()
            && bridges.is_empty()
            && pools.is_empty()
            && host_labels.is_empty()
            && providers.is_empty()
    }

    /// Refuses regions that are not those of an offered provider.
    pub(super) fn check_regions(&self, state: &State) -> Result<(), Rejected> {
        let violations = self.regions.iter().filter_map(|(name, regions)| {
            let provider = state.provider_named(name).filter(|_| self.providers.contains_key(name));
            let known: BTreeSet<_> =
                provider.into_iter().flat_map(|it| state.zone_regions(it)).collect();
            let is_valid =
                !regions.is_empty() && regions.iter().all(|it| known.contains(it.as_str()));
            let known = Vec::from_iter(known).join(", ");
            let message = format!("must be regions of provider {name}; it has {known}");
            (!is_valid).then(|| Violation::new("offers.providers.regions", message))
        });
        Rejected::check_violations(violations.collect())
    }
}

impl State {
    /// Whether an offer of the provider to the project includes this region. An offer that names no regions includes
    /// all of a cloud. The regions of another cluster are its projects, which one credential may open for several of
    /// ours. There it includes only the provider's single project, or else the one with the same name.
    #[must_use]
    pub fn is_region_offered(&self, project: &Name, provider: &Provider, region: &str) -> bool {
        let named = self.projects.get(project).and_then(|it| it.offers.regions.get(&provider.name));
        let is_default = || {
            !self.has(Feature::PeerRights)
                || provider.kind.as_str() != "novacron"
                || region == project.as_str()
                || self.zone_regions(provider).all(|it| it == region)
        };
        named.map_or_else(is_default, |regions| regions.contains(region))
    }

    /// The region of each of a provider's zones.
    fn zone_regions(&self, provider: &Provider) -> impl Iterator<Item = &str> {
        self.zones_of(provider.id).filter_map(|host| Some(host.zone()?.region.as_str()))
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
        project.offers.regions.remove(provider);
        draft.put(project);
    }
}

/// Whether the command's author has a role in one project only, or is another cluster.
pub(crate) fn is_project_scoped(draft: &Draft) -> bool {
    match draft.principal() {
        Principal::Credential(id) => {
            let author = draft.state().credentials.get(id);
            draft.is_restricted() || author.is_none_or(|author| !author.scope.is_cluster())
        }
        Principal::Node(_) | Principal::Joiner | Principal::Founder => false,
    }
}
