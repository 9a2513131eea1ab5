//! Changes that take a VM's data out of its encryption, or out of the places that its rules allow.

use std::collections::BTreeSet;

use domain::{
    State,
    event::Change,
    image::VM_ORIGIN,
    name::Name,
    table::Row,
    vm::{Vm, VmSpec},
};

use crate::api::visible::{
    CallerView,
    effect::{Consequence, Effect, about},
};

impl CallerView {
    pub(super) fn leaks(&self, before: &State, change: &Change) -> Vec<Consequence> {
        if let Change::Volume(Row::Put(new)) = change
            && let Some(vm) = new.attached.and_then(|attachment| self.vm_by_id(attachment.vm))
            && vm.spec.encrypt
            && !new.encrypt
            // A restore or an undelete only brings back what the VM had.
            && before.vms.contains_key(&vm.id)
            && before.volumes.get(&new.id).is_some_and(|old| old.attached.is_none())
        {
            let message =
                format!("VM {} is encrypted, but its new volume {} is not", vm.name, new.name);
            return vec![about(vm, Effect::Unencrypted, message)];
        }

        if let Change::Image(Row::Put(new)) = change
            && !before.images.contains_key(&new.id)
            && let Some(name) = new.origin.strip_prefix(VM_ORIGIN)
            && let (Some(project), Ok(name)) = (&new.project, Name::new(name))
            && let Some(vm) = self.vm_named(project, &name)
        {
            return of_image(vm);
        }
        Vec::new()
    }
}

/// Returns the safeguards that the new spec of a VM or a group lacks, each with the sentence without its subject.
pub(super) fn weaker_spec(state: &State, old: &VmSpec, new: &VmSpec) -> Vec<(Effect, String)> {
    let mut lost = Vec::new();
    if old.encrypt && !new.encrypt {
        lost.push((Effect::Unencrypted, "is no longer encrypted".to_owned()));
    }

    let (old, new) = (&old.placement, &new.placement);
    if allows_more_countries(state, &old.countries, &new.countries) {
        let places = Vec::from_iter(old.countries.iter().map(String::as_str)).join(", ");
        lost.push((Effect::Misplaced, format!("may run outside {places}")));
    }
    for name in old.attested.difference(&new.attested) {
        lost.push((
            Effect::Misplaced,
            format!("may run on hosts that are not attested for {name}"),
        ));
    }
    lost
}

/// Compares two sets of countries and territories. An empty one allows all.
fn allows_more_countries(state: &State, old: &BTreeSet<String>, new: &BTreeSet<String>) -> bool {
    let was_allowed = |code: &String| old.iter().any(|place| state.includes_country(place, code));
    let is_within = |place: &String| {
        let territory = Name::new(place).ok().and_then(|name| state.territories.get(&name));
        territory.map_or_else(|| was_allowed(place), |row| row.countries.iter().all(was_allowed))
    };
    !old.is_empty() && old != new && (new.is_empty() || !new.iter().all(is_within))
}

fn has_rules_for_places(spec: &VmSpec) -> bool {
    !spec.placement.countries.is_empty() || !spec.placement.attested.is_empty()
}

/// Returns the losses of copying a VM's root disk into an image.
pub(in crate::api) fn of_image(vm: &Vm) -> Vec<Consequence> {
    let name = &vm.name;
    let mut found = Vec::new();

    if vm.spec.encrypt {
        let message = format!("VM {name} is encrypted, but an image of its disk is not");
        found.push(about(vm, Effect::Unencrypted, message));
    }
    if has_rules_for_places(&vm.spec) {
        let message = format!("any node may store the image, also where VM {name} must not be");
        found.push(about(vm, Effect::Misplaced, message));
    }
    found
}
