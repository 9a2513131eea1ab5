//! Images: shared ones, and those of one project.

use domain::{
    id::{Digest, ImageId},
    image::Image,
    name::Name,
    principal::Principal,
    rejected::{Reason, Rejected},
};
use proto::{convert, v1};

use super::CallerView;
use crate::api::{change::not_found, errors::Refused, find_by_id_or_name};

impl CallerView {
    fn sees_image(&self, row: &Image) -> bool {
        row.project.as_ref().is_none_or(|project| self.sees_project(project))
    }

    /// Finds an image by id, or by name as a project resolves it. Without a project, a name means a shared image.
    pub(in crate::api) fn image(&self, project: &str, text: &str) -> Result<&Image, Refused> {
        let (state, project) = (self.state(), self.owner(project)?);
        let named = |name: Name| match &project {
            Some(project) => state.image_in(project, &name),
            None => state.image_named(&name),
        };
        let found =
            find_by_id_or_name(text, |id: ImageId| state.images.get(&id), named).map(|row| &**row);
        let found = found.filter(|row| self.sees_image(row));
        found.ok_or_else(|| not_found("image", text).into())
    }

    /// Like [`CallerView::image`], but a named project does not fall back to the shared images.
    pub(in crate::api) fn image_to_delete(
        &self,
        project: &str,
        text: &str,
    ) -> Result<&Image, Refused> {
        let image = self.image(project, text)?;

        // The state machine refuses a shared image to a project's caller.
        let named = self.owner(project)?.filter(|_| self.caller_project().is_none());
        let Some(project) = named.filter(|named| image.project.as_ref() != Some(named)) else {
            return Ok(image);
        };

        let mut message = format!("project {project} has no image {}", image.name);
        if image.project.is_none() {
            message += "; to delete the one that all projects share, use -p -";
        }
        Err(Rejected::new(Reason::NotFound, message).into())
    }

    /// Shared images first, ordered by name; then those of each project.
    pub(in crate::api) fn images(&self) -> impl Iterator<Item = &Image> {
        let rows = self.state().images_by_name().map(|row| &**row);
        rows.filter(|row| self.sees_image(row))
    }

    /// Returns the name of an upload receipt: a marker file that proves that this caller uploaded the file to a node.
    /// Without receipts, knowing a file's SHA-256 would give access to another project's upload. `None` if no receipt
    /// is needed: for cluster roles, and for files of images that the caller may use.
    pub(in crate::api) fn upload_receipt(&self, file: Digest) -> Option<Digest> {
        let (Some(_), Principal::Credential(caller)) =
            (self.caller_project(), &self.caller.principal)
        else {
            return None;
        };
        if self.images().flat_map(|image| &image.files).any(|known| known.sha256 == file) {
            return None;
        }
        let name = Digest::of(&[caller.to_string().as_bytes(), file.as_bytes()]);
        // Receipts are stored among files named by SHA-256. Inverting the bits prevents a caller from forging a receipt
        // by uploading a file with this hash.
        Some(Digest::from_bytes(name.as_bytes().map(|byte| !byte)))
    }

    /// Converts an image. A project sees only the number of its own VMs that use it.
    pub(in crate::api) fn show_image(&self, row: &Image) -> v1::Image {
        let mut image = convert::image::image(self.state(), row);
        self.redact_image(&mut image);
        image
    }

    pub(super) fn redact_image(&self, image: &mut v1::Image) {
        if let Some(own) = self.caller_project() {
            let id = image.id.parse::<ImageId>().ok();
            let users = self.state().vms_in(own).filter(|vm| Some(vm.image) == id);
            image.vms = u32::try_from(users.count()).unwrap_or(u32::MAX);
        }
    }
}
