//! The image must suit the rest of the spec.

use crate::{
    State,
    image::Image,
    name::Name,
    rejected::Violation,
    vm::{Firmware, VmSpec},
};

pub(super) fn check(image: &Image, spec: &VmSpec, violations: &mut Vec<Violation>) {
    if image.is_iso() {
        let message = format!(
            "{} is a CD; put it into a drive with --cdrom, and give --root-disk",
            image.name
        );
        return violations.push(Violation::new("spec.image", message));
    }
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

/// Refuses an image in a CD drive that is no CD.
pub(super) fn check_cdroms(
    state: &State,
    project: &Name,
    spec: &VmSpec,
    violations: &mut Vec<Violation>,
) {
    let images = spec.cdroms.iter().flatten().filter_map(|name| state.image_in(project, name));
    for image in images.filter(|image| !image.is_iso()) {
        let message =
            format!("image {} is no CD; create one with `novacron image create --iso`", image.name);
        violations.push(Violation::new("spec.cdroms", message));
    }
}
