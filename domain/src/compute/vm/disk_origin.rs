//! The origin of a VM's disks. Released protocols store it as the flags `adopted` and `restored`, which only this file
//! interprets.

use super::{Restored, Vm};

/// The source of the first content of a VM's disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskOrigin {
    /// The VM's image.
    Image,
    /// A snapshot of a VM whose disks are from an image.
    Cloned,
    /// A backup, another cluster or a cloud, of a VM whose disks are from an image.
    Restored,
    /// A guest that existed on its host, and was adopted with its disks.
    Adopted,
    /// A snapshot of a VM whose disks are from no image.
    ClonedWithoutImage,
    /// The driver created them without an image: empty for an installation from a CD, for an import, or for the restore
    /// of a VM whose disks are from no image. The stored flags are the same for all three.
    CreatedWithoutImage,
}

impl DiskOrigin {
    /// Whether the root disk began as the VM's image, so that the image can replace it.
    #[must_use]
    pub const fn has_image(self) -> bool {
        match self {
            DiskOrigin::Image | DiskOrigin::Cloned | DiskOrigin::Restored => true,
            DiskOrigin::Adopted
            | DiskOrigin::ClonedWithoutImage
            | DiskOrigin::CreatedWithoutImage => false,
        }
    }
}

impl Vm {
    /// The source of its disks' first content. A rebuild does not change it.
    #[must_use]
    pub const fn disk_origin(&self) -> DiskOrigin {
        let is_restored = !matches!(self.restored, Restored::Flag(false));
        let is_clone = self.origin.is_some();

        match (self.adopted, is_restored, is_clone) {
            (false, false, false) => DiskOrigin::Image,
            (false, false, true) => DiskOrigin::Cloned,
            (false, true, _) => DiskOrigin::Restored,
            (true, false, false) => DiskOrigin::Adopted,
            (true, false, true) => DiskOrigin::ClonedWithoutImage,
            (true, true, _) => DiskOrigin::CreatedWithoutImage,
        }
    }
}
