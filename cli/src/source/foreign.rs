//! Disks in the formats of other hypervisors, and in their archives. Nodes take qcow2 and raw disks only, so `qemu-img`
//! makes the others qcow2 on this machine.

mod archive;
mod extent;
mod format;
mod qemu_img;

use std::{io, path::Path};

use anyhow::{Context, Result, anyhow};
use domain::image::{
    Part,
    content::{self, Content},
};
use tempfile::NamedTempFile;

use super::{Source, checksum::last_step, unpack};
use crate::progress::Transfer;
pub(crate) use archive::{description, is_archive};
use extent::Extent;
use format::Format;

/// The disk of a file as qcow2; nothing if nodes take the file as it is. `expect_caller` is asked all the time, and an
/// error of it ends the work.
pub(crate) fn to_qcow2(
    source: &Source,
    path: &Path,
    expect_caller: &dyn Fn() -> io::Result<()>,
) -> Result<Option<NamedTempFile>> {
    let from = &source.from;
    let unreadable = || format!("cannot read {from}");
    let file = Extent::whole(path).with_context(unreadable)?;
    let head = file.head().with_context(unreadable)?;
    if is_archive(&head) {
        let disk = archive::disk(path, source.member.as_deref());
        let (name, disk) = disk.map_err(|why| refused(from, &why))?;
        return of_archive(&format!("{name} in {from}"), disk, expect_caller).map(Some);
    }
    let format = Format::of(&head, &file.tail().with_context(unreadable)?);
    let format = match format.map_err(|why| refused(from, &why))? {
        // Without qemu-img it is taken as it is: a raw disk, and a header behind it that does no harm.
        Some(Format::FixedVhd) if !qemu_img::is_installed() => return Ok(None),
        Some(format) => format,
        None if source.shrink
            && Content::of(&head) == Content::Disk
            && qemu_img::is_installed() =>
        {
            Format::Raw
        }
        None => return Ok(None),
    };
    qemu_img::convert(from, &file, format, expect_caller).map(Some)
}

/// An error that begins with the file's name; `FILE` stands for it in what is said.
fn refused(from: &str, why: &str) -> anyhow::Error {
    anyhow!("{from} {}", why.replace("FILE", last_step(from)))
}

/// A disk where it lies in its archive. If it is packed there, it is unpacked first.
fn of_archive(
    name: &str,
    mut disk: Extent,
    expect_caller: &dyn Fn() -> io::Result<()>,
) -> Result<NamedTempFile> {
    let unreadable = || format!("cannot read {name}");
    let mut head = disk.head().with_context(unreadable)?;
    let mut unpacked = None;
    if let Content::Packed(packing) = Content::of(&head) {
        let transfer = Transfer::start(&format!("unpacking {name}"), None);
        let mut made = NamedTempFile::new().context("cannot create a temporary file")?;
        let advance = |more| {
            transfer.advance(more);
            expect_caller()
        };
        let packed = disk.reader().with_context(unreadable)?;
        unpack::unpack(packing, packed, made.as_file_mut(), advance).with_context(|| {
            format!(
                "cannot unpack {name}; check that it is complete and that TMPDIR has free space"
            )
        })?;
        disk = Extent::whole(made.path()).with_context(unreadable)?;
        head = disk.head().with_context(unreadable)?;
        unpacked = Some(made);
    }
    let tail = disk.tail().with_context(unreadable)?;
    let format = Format::of(&head, &tail).and_then(|format| match format {
        Some(format) => Ok(format),
        None => plain(&head, disk.size),
    });
    let converted =
        qemu_img::convert(name, &disk, format.map_err(|why| refused(name, &why))?, expect_caller);
    drop(unpacked);
    converted
}

/// The format of a disk that nodes would take by itself.
fn plain(head: &[u8], size: u64) -> Result<Format, String> {
    let part = Content::of(head).disk()?;
    content::check(part, head, size)?;
    match part {
        Part::Qcow2 => Ok(Format::Qcow2),
        Part::Raw | Part::Kernel | Part::Initrd => Ok(Format::Raw),
    }
}

#[cfg(test)]
mod tests;
