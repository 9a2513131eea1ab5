//! Images: the disks or kernels that VMs boot from.

mod command;
pub mod content;
mod decide;
mod retirement;
mod size;

pub use command::ImageCommand;
pub(crate) use retirement::{delete_retired, project_deleted, return_to_project};
pub(crate) use size::allocate_image_disks;

use std::{collections::BTreeSet, sync::Arc};

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    id::{Digest, ImageId, NodeId},
    limit,
    name::Name,
    table::{Resource, identify, replace_name, shift},
    variants::variants,
    vm::Os,
};

/// The start of the origin of an image that was copied from a VM. Such an image cannot be made again.
pub const VM_ORIGIN: &str = "VM ";

/// The role and format of a file in an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum FileKind {
    /// A disk in qcow2 format.
    Qcow2,
    /// A disk in raw format.
    Raw,
    /// A Linux kernel.
    Kernel,
    /// The kernel's initial file system.
    Initrd,
    /// A CD or DVD.
    Iso,
}

variants!(FileKind: as_str, ALL);

impl FileKind {
    /// The inverse of `as_str`.
    #[must_use]
    pub fn from_name(name: &str) -> Option<FileKind> {
        FileKind::ALL.into_iter().find(|kind| kind.as_str() == name)
    }
}

/// A file of an image.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// The file's role and format.
    #[serde(rename = "part")]
    pub kind: FileKind,
    /// SHA-256 of its bytes; its name in every store.
    pub sha256: Digest,
    /// Its length, bytes.
    pub size_bytes: u64,
}

/// A disk or kernel that VMs boot from. Its files are immutable: different content needs a new image.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Image {
    /// The image's unique id.
    pub id: ImageId,
    /// Its name, unique in its project, or among the shared images.
    pub name: Name,
    /// The only project that may use it. `None`: it is shared with all projects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<Name>,
    /// One disk, one CD, a kernel with an initrd, or nothing: a simulated host needs no bytes.
    pub files: Vec<File>,
    /// The virtual size of its disk, MiB. 0 if it has no disk, or that has not been measured yet.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub disk_mib: u32,
    /// Where it came from: a file, a URL, or [`VM_ORIGIN`] and a name.
    pub origin: String,
    /// The nodes that hold a copy of every file.
    #[serde(default)]
    pub holders: BTreeSet<NodeId>,
    /// The operating system on it, which clients propose for its VMs.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub os: Os,
    /// Whether it stays only for those that use it already, and is deleted after the last of them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub retired: bool,
    /// A retired copy of a VM stays at least until then: lease time, ms. 0 for other images.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub kept_until_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Image {
    /// Creates a shared image without files.
    #[must_use]
    pub fn new(id: ImageId, name: Name) -> Image {
        Image {
            id,
            name,
            project: None,
            files: Vec::new(),
            disk_mib: 0,
            origin: String::new(),
            holders: BTreeSet::new(),
            os: Os::default(),
            retired: false,
            kept_until_ms: 0,
            revision: Revision::ZERO,
        }
    }

    /// Whether it is a CD.
    #[must_use]
    pub fn is_iso(&self) -> bool {
        self.files.iter().any(|file| file.kind == FileKind::Iso)
    }

    /// Whether it is booted as a kernel, and so takes a command line.
    #[must_use]
    pub fn is_kernel(&self) -> bool {
        self.files.iter().any(|file| file.kind == FileKind::Kernel)
    }

    /// Its disk file, if it has one.
    #[must_use]
    pub fn disk(&self) -> Option<&File> {
        self.files.iter().find(|file| matches!(file.kind, FileKind::Qcow2 | FileKind::Raw))
    }
}

impl Resource for Image {
    identify! { "image", |row| key: ImageId = row.id, name: row.name.as_str(), project: row.project.as_ref() }

    fn text_bytes(&self) -> usize {
        self.origin.len()
    }

    /// A retired image does not block the deletion of its project.
    fn rows_in<'a>(state: &'a State, project: &'a Name) -> impl Iterator<Item = &'a Arc<Image>> {
        state.images.values().filter(move |row| row.project() == Some(project) && !row.retired)
    }

    fn count_in(state: &State, project: &Name) -> usize {
        state.images.values().filter(|row| row.project() == Some(project)).count()
    }

    fn reindex(state: &mut State, old: Option<&Image>, new: Option<&Image>) {
        let name = |image: &Image| ((image.project.clone(), image.name.clone()), image.id);
        replace_name(&mut state.indexes.image_names, old.map(name), new.map(name));

        let retired = |image: &Image| image.retired.then_some(image.id);
        shift(&mut state.indexes.retired_images, old.and_then(retired), new.and_then(retired));
    }
}

impl State {
    /// The shared image called `name`.
    #[must_use]
    pub fn image_named(&self, name: &Name) -> Option<&Arc<Image>> {
        self.images.get(self.indexes.image_names.get(&(None, name.clone()))?)
    }

    /// Resolves `name` in a project: the project's own image, or else a shared one.
    #[must_use]
    pub fn image_in(&self, project: &Name, name: &Name) -> Option<&Arc<Image>> {
        let own = self.indexes.image_names.get(&(Some(project.clone()), name.clone()));
        own.and_then(|id| self.images.get(id)).or_else(|| self.image_named(name))
    }

    /// All images, sorted by project and then by name. Shared images come first.
    pub fn images_by_name(&self) -> impl Iterator<Item = &Arc<Image>> {
        self.indexes.image_names.values().filter_map(|id| self.images.get(id))
    }

    /// How many VMs use the image.
    #[must_use]
    pub fn vm_count_of_image(&self, image: ImageId) -> usize {
        self.vms_of_image(image).count()
    }
}

impl Image {
    /// Whether `node` must keep a copy even if its hosts do not need one, so that the image survives the loss of a
    /// node. Rendezvous hashing over `members` chooses [`limit::IMAGE_COPIES`] nodes for each image.
    #[must_use]
    pub fn is_kept_by(&self, node: NodeId, members: impl Iterator<Item = NodeId>) -> bool {
        let rank = |node: NodeId| {
            Digest::of(&[self.id.into_untyped_uuid().as_bytes(), &node.to_be_bytes()])
        };
        let node_rank = (rank(node), node);
        let before = members.filter(|other| (rank(*other), *other) < node_rank).count();
        before < limit::IMAGE_COPIES
    }
}

/// Drops a removed node from the holders of all images.
pub(crate) fn forget_holder(draft: &mut Draft, node: NodeId) {
    let held = draft.state().images.values().filter(|image| image.holders.contains(&node));
    let held: Vec<Image> = held.map(|image| Image::clone(image)).collect();
    for mut image in held {
        image.holders.remove(&node);
        draft.put(image);
    }
}
