//! Admission: every VM spec passes these checks before it becomes desired state. All problems are reported at once.

mod bounds;
mod demand;
mod expiry;
mod hardware;
mod image;
mod reference;

use crate::{
    State,
    id::ImageId,
    name::Name,
    project::Offers,
    rejected::Rejected,
    vm::{Vm, VmSpec},
};

/// Checks a spec for a VM of `project`, and returns the id of its image. `offers` limits the pools, bridges and host
/// labels that the caller may use; `None` means no limit. `old` is the existing VM, for an update: its unchanged
/// references are not checked again, so they cannot block an unrelated change.
///
/// # Errors
/// [`Reason::Invalid`](crate::rejected::Reason::Invalid) with every problem.
pub(crate) fn admit(
    state: &State,
    project: &Name,
    offers: Option<&Offers>,
    spec: &VmSpec,
    old: Option<&Vm>,
) -> Result<ImageId, Rejected> {
    let mut violations = Vec::new();
    bounds::check_ranges(spec, &mut violations);
    // A policy that was deleted since must not block an unrelated change.
    let is_replicated = spec.restarts_from_replica()
        && (state.would_replicate(project, spec)
            || old.is_some_and(|vm| {
                vm.spec.restarts_from_replica()
                    && (&vm.spec.labels, &vm.spec.rent) == (&spec.labels, &spec.rent)
            }));
    bounds::check_limits_and_conflicts(state, spec, is_replicated, &mut violations);
    hardware::check(spec, &mut violations);
    let old_spec = old.map(|vm| &*vm.spec);
    violations.extend(reference::check(state, project, offers, spec, old_spec));
    violations.extend(state.demand_violations(&spec.placement, "spec.placement."));
    violations.extend(expiry::check(state, spec, old_spec));
    // An existing VM keeps its image, even if its project has since got another image with the same name.
    let image = match old {
        Some(vm) => state.images.get(&vm.image),
        None => state.image_in(project, &spec.image),
    };
    if let Some(image) = image {
        image::check(image, spec, &mut violations);
        if old.is_none() {
            image::check_size(image, spec, &mut violations);
        }
    }
    Rejected::check_violations(violations)?;
    image.map(|image| image.id).ok_or_else(|| Rejected::not_found("image", &spec.image))
}
