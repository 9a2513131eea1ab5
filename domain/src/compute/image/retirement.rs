//! Retired images.
//!
//! An image in use cannot be deleted. A retired one keeps its name and serves those that use it already, including
//! their clones, restores and new group members. Users cannot choose it, and it is deleted when nothing needs it.
//! A copy of a VM stays for at least a day, as a deleted VM does.

use std::sync::Arc;

use super::{Image, VM_ORIGIN, decide::remove};
use crate::{
    Draft, State,
    id::ImageId,
    limit,
    name::Name,
    rejected::{Reason, Rejected, Violation},
    table::Resource,
    vm::{Vm, VmSpec, medium_user},
};

/// The most images that one tick deletes. Each deletion reads all VMs.
const DELETIONS_PER_TICK_MAX: usize = 4;

impl State {
    /// Refuses a spec that names a retired image, unless one of the `earlier` specs names it too. `path` is the spec's
    /// field in the request.
    pub(crate) fn check_not_retired(
        &self,
        project: &Name,
        path: &str,
        spec: &VmSpec,
        earlier: &[&VmSpec],
    ) -> Result<(), Rejected> {
        let is_new = |name: &Name| {
            earlier
                .iter()
                .all(|old| old.image != *name && old.cdroms.iter().flatten().all(|cd| cd != name))
        };
        let cdroms = spec.cdroms.iter().flatten().map(|name| ("cdroms", name));

        let mut violations = Vec::new();
        for (field, name) in cdroms.chain([("image", &spec.image)]) {
            if self.image_in(project, name).is_some_and(|image| image.retired) && is_new(name) {
                let message = format!(
                    "image {name} is retired; choose another one from `novacron image list`"
                );
                violations.push(Violation::new(format!("{path}.{field}"), message));
            }
        }
        Rejected::check_violations(violations)
    }

    /// Names a VM or a group that uses the image.
    fn user_of_image(&self, image: &Image) -> Option<String> {
        let describe = |vm: &Arc<Vm>| format!("VM {}/{}", vm.project, vm.name);
        let means_it = |vm: &Vm| {
            self.image_in(&vm.project, &image.name).is_some_and(|found| found.id == image.id)
        };

        let owner = self.vms_of_image(image.id).find_map(|vm| self.vms.get(&vm));
        if let Some(vm) = owner.or_else(|| medium_user(self, &image.name, means_it)) {
            return Some(describe(vm));
        }
        if let Some(group) = self.group_using_image(image.id) {
            return Some(format!("VM group {}/{}", group.project, group.name));
        }

        // This reads all VMs, so it comes last.
        let awaits_it =
            |vm: &&Arc<Vm>| vm.waiting_rebuild().is_some_and(|rebuild| rebuild.image == image.id);
        self.vms.values().find(awaits_it).map(describe)
    }

    /// Whether the image stays so that it, or a deleted VM, can be undeleted.
    fn keeps_image(&self, image: &Image) -> bool {
        self.now_ms < image.kept_until_ms || self.is_image_of_deleted_vm(image.id)
    }

    fn needs_image(&self, image: &Image) -> bool {
        self.keeps_image(image) || self.user_of_image(image).is_some()
    }
}

/// Retires an image, or deletes it if nothing needs it.
pub(super) fn retire(draft: &mut Draft, id: ImageId) -> Result<(), Rejected> {
    let state = draft.state();
    let image = state.images.get(&id).ok_or_else(|| Rejected::not_found(Image::KIND, id))?.clone();

    let mut retired = Image { retired: true, ..Image::clone(&image) };
    if !image.retired && image.origin.starts_with(VM_ORIGIN) {
        retired.kept_until_ms = state.now_ms + limit::DELETED_VM_RETENTION_MS;
    }

    if !state.needs_image(&retired) {
        remove(draft, id);
    } else if !image.retired {
        draft.put(retired);
    }
    draft.reply_object(Image::KIND, id);
    Ok(())
}

/// Makes way for a new image that has the name of a retired one, and other files. Deleted VMs know their images by id,
/// so one that only they need gets another name.
pub(super) fn free_name(draft: &mut Draft, old: &Image) -> Result<(), Rejected> {
    let state = draft.state();
    if let Some(user) = state.user_of_image(old) {
        let message = format!(
            "the retired image {} has other content, and {user} still uses it; give the new image another name",
            old.name
        );
        return Err(Rejected::new(Reason::NameTaken, message));
    }

    let name = spare_name(state, old);
    draft.put(Image { name, ..old.clone() });
    Ok(())
}

/// Returns an unused name for a retired image whose own name another image needs.
fn spare_name(state: &State, old: &Image) -> Name {
    let is_taken = |name: &Name| match &old.project {
        Some(project) => state.image_in(project, name).is_some(),
        None => state.image_named(name).is_some(),
    };
    let wanted = format!("{}-retired", limit::truncate_to(old.name.as_str(), 48));
    Name::unused(&wanted, is_taken)
}

/// Deletes the retired images that nothing needs, a bounded number per call.
pub(crate) fn delete_retired(draft: &mut Draft) {
    let state = draft.state();
    let retired = state.indexes.retired_images.iter().filter_map(|id| state.images.get(id));
    let unused = retired.filter(|image| !state.needs_image(image)).take(DELETIONS_PER_TICK_MAX);

    for id in unused.map(|image| image.id).collect::<Vec<_>>() {
        remove(draft, id);
    }
}

/// Deletes the retired images of a deleted project. An image that is kept for an undelete moves to a
/// [`placeholder_project`] instead.
pub(crate) fn project_deleted(draft: &mut Draft, project: &Name) {
    let state = draft.state();
    let retired = state.indexes.retired_images.iter().filter_map(|id| state.images.get(id));
    let own = retired.filter(|image| image.project() == Some(project));

    for image in own.cloned().collect::<Vec<_>>() {
        if draft.state().keeps_image(&image) {
            let project = Some(placeholder_project(image.id));
            draft.put(Image { project, ..Image::clone(&image) });
        } else {
            remove(draft, image.id);
        }
    }
}

/// The owner of an image that has outlived its project. No such project exists. Without an owner the image would be
/// shared, and with the old one a new project of that name could read it.
fn placeholder_project(image: ImageId) -> Name {
    Name::unused(&format!("deleted-{image}"), |_| false)
}

/// Gives an image that has outlived its project to the project of an undeleted VM.
pub(crate) fn return_to_project(draft: &mut Draft, id: ImageId, project: &Name) {
    let state = draft.state();
    let Some(old) = state.images.get(&id).filter(|image| image.retired) else { return };
    if old.project != Some(placeholder_project(id)) {
        return;
    }

    let mut image = Image { project: Some(project.clone()), ..Image::clone(old) };
    if state.image_in(project, &image.name).is_some() {
        image.name = spare_name(state, &image);
    }
    draft.put(image);
}
