//! Converts disks from other hypervisors' formats and archives. Nodes accept only qcow2 and raw disks, so `qemu-img`
//! converts the others on this machine.

mod archive;
mod descriptor;
mod disk;
mod extent;
mod folder;
mod format;
mod lock;
mod manifest;
mod partition_table;
mod qemu_img;
mod reader;

use std::{io, path::Path};

use anyhow::{Context, Result, anyhow, ensure};
use domain::image::{
    FileKind,
    content::{self, Content},
};
use tempfile::NamedTempFile;

use super::{Source, checksum::file_name, unpack};
use crate::progress::TransferBar;
pub(crate) use archive::is_archive;
pub(crate) use disk::{Disk, Expected};
use extent::Extent;
pub(crate) use folder::{DiskFile, Folder};
use format::Format;
pub(crate) use manifest::Manifest;
pub(crate) use qemu_img::{ensure_qemu_img, export_disk};
pub(crate) use reader::{BLOCK_BYTES, Reader};

/// Converts a disk to qcow2; `None` if nodes accept the file unchanged. `check_cancelled` is polled, and its error
/// cancels the work.
pub(crate) fn to_qcow2(
    source: &Source,
    path: &Path,
    check_cancelled: &dyn Fn() -> io::Result<()>,
) -> Result<Option<NamedTempFile>> {
    let from = &source.from;
    let unreadable = || format!("cannot read {from}");
    let file = Extent::whole(path).with_context(unreadable)?;
    let head = file.head().with_context(unreadable)?;
    ensure!(!lock::Lock::take(path).with_context(unreadable)?.is_in_use, "{from} {}", lock::IN_USE);

    if is_archive(&head) {
        let disk = archive::disk(path);
        let (name, disk) = disk.map_err(|reason| file_error(from, &reason))?;
        return convert_member(&format!("{name} in {from}"), disk, check_cancelled).map(Some);
    }
    let format = Format::detect(&head, &file.tail().with_context(unreadable)?);
    let format = match format.map_err(|reason| file_error(from, &reason))? {
        // Without qemu-img, upload it unchanged: it is a raw disk with a harmless footer.
        Some(Format::FixedVhd) if !qemu_img::is_installed() => return Ok(None),
        Some(format) => format,
        None if Content::of(&head) == Content::Qcow2 => {
            return check_qcow2(from, &file).map(|()| None);
        }
        None => return Ok(None),
    };
    qemu_img::convert(from, &file, format, check_cancelled).map(Some)
}

/// Converts a raw disk to qcow2, so that its zeros are not uploaded; `None` without `qemu-img`. The format is not
/// detected, since a guest can write any header into its disk.
pub(crate) fn shrink(
    name: &str,
    raw: &Path,
    check_cancelled: &dyn Fn() -> io::Result<()>,
) -> Result<Option<NamedTempFile>> {
    if !qemu_img::is_installed() {
        return Ok(None);
    }

    let file = Extent::whole(raw).with_context(|| format!("cannot read {name}"))?;
    qemu_img::convert(name, &file, Format::Raw, check_cancelled).map(Some)
}

/// Checks the tables of a qcow2 disk that is uploaded as it is.
fn check_qcow2(from: &str, file: &Extent) -> Result<()> {
    native_format(&file.head()?, file.size).map_err(|reason| file_error(from, &reason))?;

    if qemu_img::is_installed() {
        return qemu_img::inspect(from, file, Format::Qcow2, &[]).map(drop);
    }
    eprintln!(
        "warning: only the header of {from} is checked, since qemu-img is not installed here"
    );
    Ok(())
}

/// Returns an error that begins with the file's name. `FILE` in `reason` is replaced with that name.
fn file_error(from: &str, reason: &str) -> anyhow::Error {
    anyhow!("{from} {}", reason.replace("FILE", file_name(from)))
}

/// Converts a disk without extracting it from its archive, unless it has to be decompressed first.
fn convert_member(
    name: &str,
    mut disk: Extent,
    check_cancelled: &dyn Fn() -> io::Result<()>,
) -> Result<NamedTempFile> {
    let unreadable = || format!("cannot read {name}");
    let mut head = disk.head().with_context(unreadable)?;
    let mut unpacked = None;
    if let Content::Compressed(compression) = Content::of(&head) {
        let transfer = TransferBar::start(&format!("unpacking {name}"), None);
        let mut temporary = NamedTempFile::new().context("cannot create a temporary file")?;
        let advance = |more| {
            transfer.advance(more);
            check_cancelled()
        };
        let compressed = disk.reader().with_context(unreadable)?;
        unpack::unpack(compression, compressed, temporary.as_file_mut(), advance).with_context(
            || {
                format!(
                    "cannot unpack {name}; check that it is complete and that TMPDIR has free space"
                )
            },
        )?;
        disk = Extent::whole(temporary.path()).with_context(unreadable)?;
        head = disk.head().with_context(unreadable)?;
        unpacked = Some(temporary);
    }
    let tail = disk.tail().with_context(unreadable)?;
    let format = Format::detect(&head, &tail).and_then(|format| match format {
        Some(format) => Ok(format),
        None => native_format(&head, disk.size),
    });
    let converted = qemu_img::convert(
        name,
        &disk,
        format.map_err(|reason| file_error(name, &reason))?,
        check_cancelled,
    );
    drop(unpacked);
    converted
}

/// Checks a qcow2 or raw disk, and returns its format.
fn native_format(head: &[u8], size: u64) -> Result<Format, String> {
    let part = Content::of(head).disk_format()?;
    content::check(part, head, size)?;
    match part {
        FileKind::Qcow2 => Ok(Format::Qcow2),
        FileKind::Raw | FileKind::Kernel | FileKind::Initrd | FileKind::Iso => Ok(Format::Raw),
    }
}

#[cfg(test)]
mod tests;
