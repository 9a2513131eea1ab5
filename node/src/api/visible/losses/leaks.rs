//! Changes that take a VM's data out of its encryption, or out of the places that its rules allow.

use domain::{
    State,
    event::Change,
    image::VM_ORIGIN,
    name::Name,
    table::Row,
    vm::{Vm, VmSpec},
    vm_group::VmGroup,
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

/// Describes a group whose new template is not encrypted, although its old one was.
pub(super) fn plain_members(old: &VmGroup, new: &VmGroup) -> Option<String> {
    (old.template.spec.encrypt && !new.template.spec.encrypt)
        .then(|| "no longer encrypts its VMs".to_owned())
}

/// Describes a group whose new template has no rules for places, although its old one had.
pub(super) fn unbound_members(old: &VmGroup, new: &VmGroup) -> Option<String> {
    (has_rules_for_places(&old.template.spec) && !has_rules_for_places(&new.template.spec))
        .then(|| "loses its rules for places, so its new VMs may run anywhere".to_owned())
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
