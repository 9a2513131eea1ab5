//! An image: what VMs boot from.

mod command;
pub mod content;
mod decide;
mod size;

pub use command::ImageCommand;
pub(crate) use size::count;

use std::{collections::BTreeSet, sync::Arc};

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State,
    id::{Digest, ImageId, NodeId},
    limit,
    name::Name,
    table::{Resource, rename},
    variants::variants,
};

/// What a file of an image is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Part {
    /// A disk in qcow2 format.
    Qcow2,
    /// A disk in raw format.
    Raw,
    /// A Linux kernel.
    Kernel,
    /// The kernel's initial file system.
    Initrd,
}

variants!(Part: as_str, ALL);

impl Part {
    /// The part of that name.
    #[must_use]
    pub fn named(name: &str) -> Option<Part> {
        Part::ALL.into_iter().find(|part| part.as_str() == name)
    }
}

/// A file of an image.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// What it is.
    pub part: Part,
    /// SHA-256 of its bytes; its name in every store.
    pub sha256: Digest,
    /// Its length, bytes.
    pub size_bytes: u64,
}

/// An image. Its files never change: another content is another image.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Image {
    /// Its identity.
    pub id: ImageId,
    /// Its name, unique in its project, or among those of none.
    pub name: Name,
    /// The one project that may use it; every project when none is named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<Name>,
    /// One disk, or a kernel with an initrd, or neither: a simulated host needs no bytes.
    pub files: Vec<File>,
    /// The size of the disk that it brings, MiB; 0 when it brings none, or none has measured it.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub disk_mib: u32,
    /// Where it came from, for people.
    pub origin: String,
    /// The nodes that hold a copy of every file.
    #[serde(default)]
    pub holders: BTreeSet<NodeId>,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Image {
    /// Whether it is booted as a kernel, and so takes a command line.
    #[must_use]
    pub fn is_kernel(&self) -> bool {
        self.files.iter().any(|file| file.part == Part::Kernel)
    }

    /// The disk it brings, if any.
    #[must_use]
    pub fn disk(&self) -> Option<&File> {
        self.files.iter().find(|file| matches!(file.part, Part::Qcow2 | Part::Raw))
    }
}

impl Resource for Image {
    type Key = ImageId;
    const KIND: &'static str = "image";

    fn key(&self) -> ImageId {
        self.id
    }
    fn name(&self) -> &str {
        self.name.as_str()
    }
    fn project(&self) -> Option<&Name> {
        self.project.as_ref()
    }
    fn text_bytes(&self) -> usize {
        self.origin.len()
    }

    fn reindex(state: &mut State, old: Option<&Image>, new: Option<&Image>) {
        let name = |image: &Image| ((image.project.clone(), image.name.clone()), image.id);
        rename(&mut state.indexes.image_names, old.map(name), new.map(name));
    }
}

impl State {
    /// The image called `name` that every project may use.
    #[must_use]
    pub fn image_named(&self, name: &Name) -> Option<&Arc<Image>> {
        self.images.get(self.indexes.image_names.get(&(None, name.clone()))?)
    }

    /// The image that `name` means in a project: its own, or else one that every project may use.
    #[must_use]
    pub fn image_in(&self, project: &Name, name: &Name) -> Option<&Arc<Image>> {
        let own = self.indexes.image_names.get(&(Some(project.clone()), name.clone()));
        own.and_then(|id| self.images.get(id)).or_else(|| self.image_named(name))
    }

    /// All images: first those that every project may use, then those of one project after the other; by name.
    pub fn images_by_name(&self) -> impl Iterator<Item = &Arc<Image>> {
        self.indexes.image_names.values().filter_map(|id| self.images.get(id))
    }

    /// How many VMs use the image.
    #[must_use]
    pub fn users_of(&self, image: ImageId) -> usize {
        self.vms_of(image).count()
    }
}

impl Image {
    /// Whether `node` is one of those that keep a copy, needed there or not, so that a node may be
    /// lost. Which ones they are follows from the members alone: as many as there are copies, and
    /// others for each image.
    #[must_use]
    pub fn is_kept_by(&self, node: NodeId, members: impl Iterator<Item = NodeId>) -> bool {
        let rank = |node: NodeId| {
            Digest::of(&[self.id.into_untyped_uuid().as_bytes(), &node.to_be_bytes()])
        };
        let mine = (rank(node), node);
        let before = members.filter(|other| (rank(*other), *other) < mine).count();
        before < limit::IMAGE_COPIES
    }
}

/// Takes a removed node from the holders of all images.
pub(crate) fn forget_holder(draft: &mut Draft, node: NodeId) {
    let held = draft.state().images.values().filter(|image| image.holders.contains(&node));
    let held: Vec<Image> = held.map(|image| Image::clone(image)).collect();
    for mut image in held {
        image.holders.remove(&node);
        draft.put(image);
    }
}
