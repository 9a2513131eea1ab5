//! Checks that the objects a spec refers to exist, and that the caller may use them.

use crate::{
    State,
    name::Name,
    project::Offers,
    rejected::Violation,
    vm::{Reference, VmSpec},
};

/// Returns the violations among the references that `spec` has and `old` did not. An object that the caller may not see
/// gets the same error whether or not it exists.
pub(super) fn check(
    state: &State,
    project: &Name,
    offers: Option<&Offers>,
    spec: &VmSpec,
    old: Option<&VmSpec>,
) -> Vec<Violation> {
    let is_unchanged = |new: &Reference<'_>| {
        old.is_some_and(|old| old.references().any(|(_, reference)| reference == *new))
    };
    let new = spec.references().filter(|(_, reference)| !is_unchanged(reference));
    let violations = new.filter_map(|(field, reference)| {
        let message = match (reference, offers) {
            (Reference::Image(name), _) if state.image_in(project, name).is_none() => {
                format!("there is no image {name}; create it with `novacron image create`")
            }
            (Reference::Pool(name), Some(offers)) if !offers.pools.contains(name) => {
                format!(
                    "pool {name} is not offered to project {project}; ask an admin of the cluster"
                )
            }
            (Reference::Bridge(name), Some(offers)) if !offers.bridges.contains(name) => {
                format!(
                    "bridge {name} is not offered to project {project}; ask an admin of the cluster"
                )
            }
            (Reference::HostLabel(key, _), Some(offers)) if !offers.host_labels.contains(key) => {
                format!(
                    "host label {key} is not offered to project {project}; ask an admin of the cluster"
                )
            }
            (Reference::Host(_), Some(_)) => {
                "needs a role in the cluster; leave it out, and a host is chosen".to_owned()
            }
            (Reference::Host(name), None) if state.host_named(name).is_none() => {
                format!("there is no host {name}")
            }
            // The project pays for rented machines, so this applies to every caller, including admins.
            (Reference::Provider(name), _) if !may_rent_from(state, project, name) => {
                format!(
                    "provider {name} is not offered to project {project}; ask an admin of the cluster"
                )
            }
            (Reference::Provider(name), _) if lacks_spot(state, name, spec) => {
                format!("provider {name} has no spot machines; name another one, or leave out spot")
            }
            (
                Reference::Image(_)
                | Reference::Pool(_)
                | Reference::Bridge(_)
                | Reference::Host(_)
                | Reference::HostLabel(..)
                | Reference::Provider(_),
                _,
            ) => return None,
        };
        Some(Violation::new(field, message))
    });
    violations.collect()
}

/// Whether the spec wants a spot machine from a provider that has none. False until the provider's prices have been
/// read.
fn lacks_spot(state: &State, provider: &Name, spec: &VmSpec) -> bool {
    let wants_spot = spec.rent.as_ref().is_some_and(|rent| rent.spot);
    let Some(provider) = state.provider_named(provider).filter(|_| wants_spot) else {
        return false;
    };
    let mut regions = state.regions.values().filter(|it| it.provider == provider.id).peekable();
    regions.peek().is_some() && !regions.any(|region| region.has_spot())
}

fn may_rent_from(state: &State, project: &Name, provider: &Name) -> bool {
    let offers = state.projects.get(project).map(|project| &project.offers);
    offers.is_some_and(|offers| offers.providers.contains_key(provider))
}
