//! Commands for images.

use serde::{Deserialize, Serialize};

use super::{File, Image, decide};
use crate::{
    Draft, State,
    id::{ImageId, NodeId},
    name::Name,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
    vm::Os,
};

/// A command for images.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ImageCommand {
    /// Registers an image.
    Create {
        /// The new image's id.
        image: ImageId,
        /// The new image's name.
        name: Name,
        /// See [`Image::project`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        project: Option<Name>,
        /// The files that make up the image.
        files: Vec<File>,
        /// See [`Image::disk_mib`].
        #[serde(default, skip_serializing_if = "crate::state::is_zero")]
        disk_mib: u32,
        /// Where it came from.
        origin: String,
        /// The node that holds the files; needed when there are any.
        holder: Option<NodeId>,
        /// See [`Image::os`].
        #[serde(default, skip_serializing_if = "crate::state::is_zero")]
        os: Os,
    },
    /// Reports that the proposing node has a copy of the files.
    Held {
        /// The image.
        image: ImageId,
    },
    /// Reports the disk size of an image that has none yet, as measured by a node that has the file.
    Measured {
        /// The image.
        image: ImageId,
        /// See [`Image::disk_mib`].
        disk_mib: u32,
    },
    /// Deletes an image that no VM uses.
    Delete {
        /// The image.
        image: ImageId,
    },
    /// Deletes an image once nothing needs it. Until then it is retired.
    Retire {
        /// The image.
        image: ImageId,
    },
}

impl ResourceCommand for ImageCommand {
    fn facts(&self) -> Facts {
        match self {
            ImageCommand::Create { .. } => Facts::OPERATOR.grows(),
            ImageCommand::Delete { .. } | ImageCommand::Retire { .. } => Facts::OPERATOR,
            ImageCommand::Held { .. } | ImageCommand::Measured { .. } => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            ImageCommand::Create { project: Some(project), .. } => CommandScope::project(project),
            ImageCommand::Delete { image } | ImageCommand::Retire { image } => match state
                .images
                .get(image)
            {
                // Every project can see a shared image, so the error need not hide that it exists.
                Some(row) if row.project.is_none() => CommandScope::Cluster,
                row => CommandScope::object(Image::KIND, image, row.and_then(|row| row.project())),
            },
            ImageCommand::Create { project: None, .. }
            | ImageCommand::Held { .. }
            | ImageCommand::Measured { .. } => CommandScope::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
