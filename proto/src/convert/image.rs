//! Images.

use domain::{
    State,
    id::Digest,
    image::{File, FileKind, Image},
    rejected::Rejected,
};

use super::invalid;
use crate::v1;

/// An image as the API shows it.
#[must_use]
pub fn image(state: &State, image: &Image) -> v1::Image {
    let names = image.holders.iter().filter_map(|node| state.nodes.get(node));
    v1::Image {
        id: image.id.to_string(),
        name: image.name.to_string(),
        files: image.files.iter().map(file).collect(),
        disk_mib: image.disk_mib,
        origin: image.origin.clone(),
        vms: u32::try_from(state.vm_count_of_image(image.id)).unwrap_or(u32::MAX),
        etag: image.revision.as_u64(),
        holders: names.map(|node| node.name.to_string()).collect(),
        project: image.project.as_ref().map(ToString::to_string).unwrap_or_default(),
        os: image.os.as_str().to_owned(),
        retired: image.retired,
    }
}

fn file(file: &File) -> v1::ImageFile {
    v1::ImageFile {
        part: file.kind.as_str().to_owned(),
        sha256: file.sha256.to_string(),
        size_bytes: file.size_bytes,
    }
}

/// Reads a file of an image.
///
/// # Errors
/// If its part or its SHA-256 is invalid.
pub fn read_file(file: &v1::ImageFile) -> Result<File, Rejected> {
    let kind = FileKind::from_name(&file.part)
        .ok_or_else(|| invalid("files.part", "use qcow2, raw, kernel, initrd or iso"))?;
    let sha256 = Digest::from_hex(&file.sha256)
        .ok_or_else(|| invalid("files.sha256", "must be 64 hexadecimal digits"))?;
    Ok(File { kind, sha256, size_bytes: file.size_bytes })
}
