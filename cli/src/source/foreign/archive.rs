//! Archives in which other hypervisors export VMs: an .ova is a tar file with a description (.ovf) and the disks.

use std::{fs::File, io, path::Path};

use domain::image::content::Content;

use super::{extent::Extent, format::Format};

/// The most entries to read. A VM's archive has about five.
const MEMBERS_MAX: usize = 1_000;

/// Whether these are the first bytes of a tar file.
pub(crate) fn is_archive(head: &[u8]) -> bool {
    // The oldest format has no mark, only the first file's name and a checksum.
    let first_name = head.split(|byte| *byte == 0).next().unwrap_or_default();
    let has_checksum = head.get(148..154).is_some_and(|it| it.iter().all(u8::is_ascii_digit));

    head.get(257..).is_some_and(|rest| rest.starts_with(b"ustar"))
        || first_name.len() < 100 && first_name.ends_with(b".ovf") && has_checksum
}

/// The files in an archive, with their names.
pub(super) fn members(path: &Path) -> io::Result<Vec<(String, Extent)>> {
    // qemu-nbd runs in another directory.
    let path = &std::path::absolute(path)?;
    let mut members = Vec::new();
    let end = Extent::whole(path)?.size;
    let mut archive = tar::Archive::new(File::open(path)?);
    for (index, entry) in archive.entries_with_seek()?.enumerate() {
        if index == MEMBERS_MAX {
            return Err(io::Error::other(format!(
                "it has more than {MEMBERS_MAX} files; unpack it with `tar -xf`, and give its files"
            )));
        }

        let entry = entry?;
        let kind = entry.header().entry_type();
        if kind.is_gnu_sparse() || entry.path()?.to_string_lossy().contains("GNUSparseFile.") {
            return Err(io::Error::other(
                "it has a sparse file; unpack it with `tar -xf`, and give its files",
            ));
        }

        if kind.is_file() {
            let name = entry.path()?.to_string_lossy().trim_start_matches("./").to_owned();
            if entry.raw_file_position() + entry.size() > end {
                return Err(io::Error::other(format!(
                    "it ends in the middle of {name}; copy it again"
                )));
            }

            let offset = Some(entry.raw_file_position());
            members.push((name, Extent { path: path.clone(), offset, size: entry.size() }));
        }
    }
    Ok(members)
}

/// Whether a member may be a disk. A disk that cannot be converted counts, and is reported later.
fn is_disk(extent: &Extent) -> io::Result<bool> {
    let head = extent.head()?;
    let is_foreign = !matches!(Format::detect(&head, &extent.tail()?), Ok(None));
    let content = Content::of(&head);
    Ok(is_foreign || matches!(content, Content::Compressed(_)) || content.disk_format().is_ok())
}

/// Finds the only disk in an archive.
///
/// # Errors
/// If there is not exactly one. The message is meant to follow the archive's name, for which `FILE` is a placeholder.
pub(super) fn disk(archive: &Path) -> Result<(String, Extent), String> {
    let unreadable = |error: io::Error| format!("cannot be read: {error}");
    let mut disks = Vec::new();
    for (member, extent) in members(archive).map_err(unreadable)? {
        if is_disk(&extent).map_err(unreadable)? {
            disks.push((member, extent));
        }
    }

    if disks.len() > 1 {
        let names = disks.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
        return Err(format!(
            "has {} disks: {names}; unpack it with `tar -xf FILE` and give one of them",
            disks.len()
        ));
    }
    disks.pop().ok_or_else(|| "is an archive without a disk".to_owned())
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use tempfile::NamedTempFile;

    use super::*;

    fn archive(members: &[(&str, &[u8])]) -> NamedTempFile {
        let mut archive = tar::Builder::new(Vec::new());
        for (name, data) in members {
            let mut header = tar::Header::new_ustar();
            header.set_size(data.len() as u64);
            header.set_mode(0o644);
            archive.append_data(&mut header, name, *data).unwrap();
        }
        let mut file = NamedTempFile::new().unwrap();
        file.write_all(&archive.into_inner().unwrap()).unwrap();
        file
    }

    #[test]
    fn a_disk_is_found_in_its_archive() {
        let (ovf, iso) = (("web.ovf", b"<x/>" as &[u8]), {
            let mut iso = vec![0; 40_000];
            iso[32_769..32_774].copy_from_slice(b"CD001");
            iso
        });
        let one = ("web-disk1.vhdx", b"vhdxfile and more" as &[u8]);
        let two = ("web-disk2.vhdx.gz", b"\x1f\x8b\x08" as &[u8]);
        type Members<'a> = &'a [(&'a str, &'a [u8])];
        type Expected = Result<&'static str, &'static str>;
        let table: [(Members<'_>, Expected); 5] = [
            (&[ovf, one], Ok("web-disk1.vhdx")),
            (&[ovf, two, ("web.iso", &iso)], Ok("web-disk2.vhdx.gz")),
            (&[ovf, one, two], Err("has 2 disks: web-disk1.vhdx, web-disk2.vhdx.gz; unpack")),
            (&[ovf], Err("without a disk")),
            (&[], Err("without a disk")),
        ];
        for (members, expected) in table {
            let file = archive(members);
            match (disk(file.path()), expected) {
                (Ok((found, extent)), Ok(expected)) => {
                    assert_eq!(found, expected);
                    let data = members.iter().find(|(name, _)| *name == expected).unwrap().1;
                    assert_eq!(extent.head().unwrap(), data);
                }
                (Err(found), Err(expected)) => assert!(found.contains(expected), "{found}"),
                (found, expected) => panic!("{found:?}, not {expected:?}"),
            }
        }
    }
}
