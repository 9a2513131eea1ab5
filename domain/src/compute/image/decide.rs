//! Handlers of the image commands.

use super::{FileKind, Image, ImageCommand, retirement, size};
use crate::{
    Draft,
    id::{ImageId, NodeId},
    limit,
    principal::Principal,
    project::{self, Project},
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    table::Resource,
    vm::{Vm, medium_user},
};

pub(super) fn decide(draft: &mut Draft, command: ImageCommand) -> Result<(), Rejected> {
    match command {
        ImageCommand::Create { image, name, project, files, disk_mib, origin, holder, os } => {
            let holders = holder.into_iter().collect();
            let empty = Image::new(image, name);
            create(draft, Image { project, files, disk_mib, origin, holders, os, ..empty })
        }
        ImageCommand::Held { image } => add_holder(draft, image),
        ImageCommand::Measured { image, disk_mib } => {
            size::record_disk_size(draft, image, disk_mib)
        }
        ImageCommand::Delete { image } => delete(draft, image),
        ImageCommand::Retire { image } => retirement::retire(draft, image),
    }
}

fn create(draft: &mut Draft, image: Image) -> Result<(), Rejected> {
    let state = draft.state();
    if let Some(project) = image.project.as_ref().filter(|name| !state.projects.contains_key(*name))
    {
        return Err(Rejected::not_found(Project::KIND, project));
    }

    let namesake = state.indexes.image_names.get(&(image.project.clone(), image.name.clone()));
    if let Some(old) = namesake.and_then(|id| state.images.get(id)).cloned() {
        if !old.retired {
            return Err(Rejected::name_taken(Image::KIND, &image.name));
        }
        if old.files == image.files {
            let origin = limit::truncate(&image.origin);
            let in_use = Image { retired: false, kept_until_ms: 0, ..Image::clone(&old) };
            draft.put(Image { origin, os: image.os, ..in_use });
            draft.reply_object(Image::KIND, old.id);
            return Ok(());
        }
        retirement::free_name(draft, &old)?;
    }

    let state = draft.state();
    // A project's image takes precedence, so it would change the template without a rollout.
    let user = image.project.as_ref().and_then(|project| {
        let mut groups = state.vm_groups_in(project);
        groups
            .find(|group| group.templates().flat_map(|it| it.images()).any(|it| *it == image.name))
    });
    if let Some(group) = user {
        let (group, name) = (&group.name, &image.name);
        let message =
            format!("VM group {group} uses the cluster's image {name}; choose another name");
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    if let Some(vm) =
        medium_user(state, &image.name, |vm| Some(&vm.project) == image.project.as_ref())
    {
        let (vm, name) = (&vm.name, &image.name);
        let message = format!("VM {vm} uses the cluster's image {name}; choose another name");
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    project::check_row_limit::<Image>(draft, image.project.as_ref(), "images", limit::IMAGES_MAX)?;
    let mut kinds: Vec<FileKind> = image.files.iter().map(|file| file.kind).collect();
    kinds.sort_unstable();
    match kinds.as_slice() {
        []
        | [FileKind::Qcow2 | FileKind::Raw | FileKind::Iso]
        | [FileKind::Kernel]
        | [FileKind::Kernel, FileKind::Initrd] => {}
        _ => {
            let message = "must be one disk, one CD, or a kernel with an optional initrd";
            return Rejected::check_violations(vec![Violation::new("files", message)]);
        }
    }
    let is_member = |node: &NodeId| state.nodes.contains_key(node);
    if !image.files.is_empty() && !image.holders.iter().any(is_member) {
        let message = "must be a node of the cluster that holds the files; upload them first";
        return Rejected::check_violations(vec![Violation::new("holder", message)]);
    }
    draft.reply_object(Image::KIND, image.id);
    draft.put(Image { origin: limit::truncate(&image.origin), ..image });
    Ok(())
}

fn add_holder(draft: &mut Draft, id: ImageId) -> Result<(), Rejected> {
    let Principal::Node(node) = *draft.principal() else {
        return Err(Rejected::new(
            Reason::PermissionDenied,
            "only nodes can hold copies of images",
        ));
    };
    let image =
        draft.state().images.get(&id).ok_or_else(|| Rejected::not_found(Image::KIND, id))?;
    if !image.holders.contains(&node) {
        let mut image = Image::clone(image);
        image.holders.insert(node);
        draft.put(image);
    }
    Ok(())
}

fn delete(draft: &mut Draft, id: ImageId) -> Result<(), Rejected> {
    let state = draft.state();
    let image = state.images.get(&id).ok_or_else(|| Rejected::not_found(Image::KIND, id))?;
    let refuse = |mut message: String| {
        if !image.retired {
            message.push_str(". `novacron image retire` deletes it once nothing needs it");
        }
        Err(Rejected::new(Reason::ImageInUse, message))
    };

    let vm_count = state.vm_count_of_image(id);
    if vm_count > 0 {
        return refuse(format!(
            "image {} is used by {vm_count} VMs; delete them first",
            image.name
        ));
    }
    let uses_it = |vm: &Vm| state.image_in(&vm.project, &image.name).is_some_and(|it| it.id == id);
    if let Some(Vm { name, project, .. }) = medium_user(state, &image.name, uses_it).map(|vm| &**vm)
    {
        let remedy = match image.is_iso() {
            true => "eject it with `novacron vm update --cdrom none`",
            false => "wait until the VM is created",
        };
        let message = format!("image {} is used by VM {project}/{name}; {remedy}", image.name);
        return refuse(message);
    }
    if let Some(group) = state.group_using_image(id) {
        let message = format!(
            "image {} is in the current or the last healthy template of VM group {} in project {}; delete the \
             group, or wait until another template has passed its trial",
            image.name, group.name, group.project
        );
        return refuse(message);
    }

    remove(draft, id);
    draft.reply_object(Image::KIND, id);
    Ok(())
}

/// Deletes an image that no VM or group uses.
pub(super) fn remove(draft: &mut Draft, id: ImageId) {
    draft.delete::<Image>(id);
    draft.add_effect(Effect::ImageDeleted(id));
}
