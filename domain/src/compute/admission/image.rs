//! The image must suit the rest of the spec.

use crate::{
    image::Image,
    rejected::Violation,
    vm::{Firmware, VmSpec},
};

pub(super) fn check(image: &Image, spec: &VmSpec, violations: &mut Vec<Violation>) {
    if !spec.cmdline.is_empty() && !image.is_kernel() {
        let message = format!(
            "image {} is a disk, which has its own kernel command line; remove cmdline",
            image.name
        );
        violations.push(Violation::new("spec.cmdline", message));
    }
    if spec.firmware == Firmware::UefiSecure && image.is_kernel() {
        let message = format!(
            "image {} is a kernel, which its host starts without a check of signatures; use uefi or bios",
            image.name
        );
        violations.push(Violation::new("spec.firmware", message));
    }
    if spec.root_disk_mib > 0 && image.disk().is_none() && !image.files.is_empty() {
        let message = format!("image {} has no disk; use spec.disks", image.name);
        violations.push(Violation::new("spec.root_disk_mib", message));
    }
}

/// Refuses a root disk that is smaller than the image's disk, because it would be truncated.
pub(super) fn check_size(image: &Image, spec: &VmSpec, violations: &mut Vec<Violation>) {
    if spec.root_disk_mib > 0 && spec.root_disk_mib < image.disk_mib {
        let message = format!(
            "is {} MiB, but the disk of image {} has {} MiB; increase it to at least that, or leave it out",
            spec.root_disk_mib, image.name, image.disk_mib
        );
        violations.push(Violation::new("spec.root_disk_mib", message));
    }
}
