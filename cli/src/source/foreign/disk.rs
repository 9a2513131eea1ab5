//! Opens another hypervisor's disk, and checks it against all evidence that comes with it.

use std::{
    io::{self, Read},
    ops::Range,
    os::unix::fs::FileTypeExt,
};

use anyhow::{Context, Result, bail, ensure};
use domain::image::content::{self, Content};
use tempfile::NamedTempFile;

use super::{
    BLOCK_BYTES, DiskFile, Reader, descriptor,
    extent::Extent,
    file_error,
    format::Format,
    lock::{IN_USE, Lock},
    native_format, partition_table,
    qemu_img::{self, PartSize},
};
use crate::{
    progress::TransferBar,
    source::{Source, unpack},
};

/// The extensions of disk formats other than raw.
const CONTAINERS: [&str; 5] = ["qcow2", "vmdk", "vhd", "vhdx", "vdi"];
const COMPRESSIONS: [&str; 3] = ["gz", "xz", "zst"];
/// The bytes that a stamp covers. They include the first partition's superblock, which records each mount.
const STAMP_BYTES: u64 = 4 << 20;
/// Some formats round their size. Only a raw disk gets smaller when its file is cut.
const SIZE_TOLERANCE_BYTES: u64 = 1 << 20;

/// The facts that a configuration has about a disk.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Expected {
    pub(crate) is_raw: bool,
    /// Whether it names this file, and a format other than raw.
    pub(crate) is_container: bool,
    pub(crate) size_bytes: Option<u64>,
    /// Whether a raw disk must have a partition table, unless its size shows that it is the right file.
    pub(crate) boots: bool,
    /// Whether it may be smaller than the configuration or its partition table says.
    pub(crate) may_be_smaller: bool,
}

/// A sound disk. No QEMU can open it for writing while this exists.
pub(crate) struct Disk {
    /// Its file, for messages.
    pub(crate) name: String,
    /// Its size for the guest.
    pub(crate) size_bytes: u64,
    pub(super) extent: Extent,
    pub(super) format: Format,
    /// The ranges that are not known to be zero. `None` for a raw disk, whose file system reports its holes.
    pub(super) data: Option<Vec<Range<u64>>>,
    is_compressed: bool,
    /// The files that its descriptor names.
    parts: Vec<PartSize>,
    locks: Vec<Lock>,
    /// Its data, if that was compressed or in pieces.
    unpacked: Option<NamedTempFile>,
}

impl Disk {
    /// A disk that is in use gets only its size; see [`Disk::ensure_unused`].
    pub(crate) fn open(
        file: &DiskFile,
        expected: Expected,
        check_cancelled: &dyn Fn() -> io::Result<()>,
    ) -> Result<Disk> {
        let name = file.to_string();
        let unreadable = || format!("cannot read {name}");
        let pieces = file.pieces();
        let extent = file.folder.extent(&pieces[0]).with_context(unreadable)?;

        // The numbers of VMware's snapshots look like those of pieces, but each snapshot has a header.
        if let [_, .., last] = &pieces[..] {
            ensure!(
                !file.folder.extent(last)?.head()?.starts_with(b"KDMV"),
                "{name} has snapshots; delete them in VMware, and export the VM again"
            );
        }

        let locks = vec![Lock::take(&extent.path).with_context(unreadable)?];
        let mut disk = Disk {
            size_bytes: extent.size,
            extent,
            format: Format::Raw,
            data: None,
            is_compressed: false,
            parts: Vec::new(),
            locks,
            unpacked: None,
            name: name.clone(),
        };

        if pieces.len() > 1 || !disk.is_known_raw(file, expected)? {
            disk.unpack(file, check_cancelled)?;
            disk.detect_format(file, expected)?;
        }

        if disk.format != Format::Raw && disk.is_in_use() {
            disk.size_bytes = qemu_img::size_bytes(&name, &disk.extent, disk.format)?;
        } else if disk.format != Format::Raw {
            let layout = qemu_img::inspect(&name, &disk.extent, disk.format, &disk.parts)?;
            disk.size_bytes = layout.size_bytes;
            disk.data = Some(layout.data);
            disk.is_compressed = layout.is_compressed;
        }

        disk.check_size(expected)?;
        Ok(disk)
    }

    /// Reads a compressed disk once, as an import would.
    pub(crate) fn check_compressed(
        &self,
        check_cancelled: &dyn Fn() -> io::Result<()>,
    ) -> Result<()> {
        if !self.is_compressed {
            return Ok(());
        }

        let transfer = TransferBar::start(&format!("checking {}", self.name), None);
        let mut reader = Reader::open(self)?;
        while let Some((_, data)) =
            reader.next(16 * BLOCK_BYTES).with_context(|| self.unreadable())?
        {
            transfer.advance(data.len() as u64);
            check_cancelled()?;
        }
        Ok(())
    }

    /// The message for an error while its data is read.
    pub(crate) fn unreadable(&self) -> String {
        match self.is_compressed {
            true => {
                format!("{} is damaged, and cannot be unpacked; copy or export it again", self.name)
            }
            false => format!("cannot read {}", self.name),
        }
    }

    /// Returns what changes when its data does: the sizes and times of its files, and their first bytes, since a block
    /// device has no such time.
    pub(crate) fn stamp(&self) -> io::Result<Vec<u8>> {
        let mut stamp = Vec::new();
        for lock in &self.locks {
            stamp.extend(lock.stamp());
        }
        self.extent.reader()?.take(STAMP_BYTES).read_to_end(&mut stamp)?;
        Ok(stamp)
    }

    pub(crate) fn is_in_use(&self) -> bool {
        self.locks.iter().any(|lock| lock.is_in_use)
    }

    pub(crate) fn ensure_unused(&self) -> Result<()> {
        ensure!(!self.is_in_use(), "{} {IN_USE}", self.name);
        Ok(())
    }

    /// Fails if something has written it since it was opened.
    pub(crate) fn ensure_unchanged(&self) -> Result<()> {
        for lock in &self.locks {
            ensure!(
                lock.is_unchanged()?,
                "{} has changed meanwhile; make sure that its VM is off, and import it again",
                self.name
            );
        }
        Ok(())
    }

    /// Whether it takes space in TMPDIR.
    pub(crate) const fn is_unpacked(&self) -> bool {
        self.unpacked.is_some()
    }

    /// Returns it as the source of an image. A converted file must stay until that is uploaded.
    pub(crate) fn to_source(
        &self,
        is_data: bool,
        check_cancelled: &dyn Fn() -> io::Result<()>,
    ) -> Result<(Source, Option<NamedTempFile>)> {
        let is_whole =
            self.extent.offset.is_none() && matches!(self.format, Format::Raw | Format::Qcow2);

        // The content of a raw disk may look like another format.
        let is_plain = self.format == Format::Qcow2
            || matches!(Content::of(&self.extent.head()?), Content::Disk | Content::Unknown);
        let needs_conversion =
            !is_whole || !is_plain || self.format == Format::Raw && qemu_img::is_installed();
        let converted = needs_conversion
            .then(|| qemu_img::convert(&self.name, &self.extent, self.format, check_cancelled))
            .transpose()?;

        let path = converted.as_ref().map_or(self.extent.path.as_path(), NamedTempFile::path);
        Ok((Source { is_data, ..Source::new(None, path.display().to_string()) }, converted))
    }

    /// A guest can write anything to a raw disk, also the header of another format.
    fn is_known_raw(&self, file: &DiskFile, expected: Expected) -> Result<bool> {
        let extension = file.name.rsplit_once('.').unwrap_or_default().1.to_lowercase();
        let is_named_otherwise = CONTAINERS.iter().chain(&COMPRESSIONS).any(|it| *it == extension);
        if !expected.is_raw
            || is_named_otherwise
            || expected.size_bytes.is_some_and(|it| self.extent.size < it)
        {
            return Ok(false);
        }

        let head = self.extent.head()?;
        let is_device = self.extent.path.metadata()?.file_type().is_block_device();
        let is_certain = is_device
            || expected.size_bytes.map_or(extension == "raw", |it| it == self.extent.size);
        let is_other = Content::of(&head) == Content::Qcow2
            || matches!(Content::of(&head), Content::Compressed(_))
                && expected.size_bytes.is_some()
            || !matches!(Format::detect(&head, &[]), Ok(None));
        ensure!(
            is_certain || !is_other,
            "{} is raw by the configuration, but looks like another format; give it the right extension, such as .qcow2 or .gz",
            self.name
        );
        Ok(is_certain || expected.size_bytes.is_some())
    }

    /// QEMU needs one file in which it can seek.
    fn unpack(
        &mut self,
        file: &DiskFile,
        check_cancelled: &dyn Fn() -> io::Result<()>,
    ) -> Result<()> {
        let content = Content::of(&self.extent.head()?);
        let compression = if let Content::Compressed(it) = content { Some(it) } else { None };
        if compression.is_none() && file.pieces().len() == 1 {
            return Ok(());
        }

        let transfer = TransferBar::start(&format!("unpacking {}", self.name), None);
        let advance = |more| {
            transfer.advance(more);
            check_cancelled()
        };
        let mut temporary = NamedTempFile::new().context("cannot create a temporary file")?;
        let unpacked = file.reader().and_then(|from| match compression {
            Some(compression) => {
                unpack::unpack(compression, from, temporary.as_file_mut(), advance)
            }
            None => unpack::copy_sparse(from, temporary.as_file_mut(), advance),
        });
        unpacked.with_context(|| {
            format!(
                "cannot unpack {}; check that it is complete and that TMPDIR has free space",
                self.name
            )
        })?;

        self.extent = Extent::whole(temporary.path())?;
        self.size_bytes = self.extent.size;
        self.unpacked = Some(temporary);
        Ok(())
    }

    fn detect_format(&mut self, file: &DiskFile, expected: Expected) -> Result<()> {
        let head = self.extent.head()?;
        if let Some(parts) = descriptor::parse(&head) {
            return self
                .follow_descriptor(file, &parts.map_err(|reason| file_error(&self.name, reason))?);
        }

        let is_sized = expected.size_bytes.is_some_and(|it| self.extent.size >= it);
        let is_data = Content::of(&head) == Content::Unknown
            && (!expected.boots || is_sized || expected.may_be_smaller);
        let format = Format::detect(&head, &self.extent.tail()?).and_then(|format| match format {
            Some(format) => Ok(format),
            None if Content::of(&head) == Content::Unknown && (expected.is_container || is_named_container(&file.name) && !expected.is_raw) => {
                Err("is damaged: it lacks the header of its format; copy it again, or if it is a raw disk, name it .raw".to_owned())
            }
            None if is_data => Ok(Format::Raw),
            None if Content::of(&head) == Content::Unknown => {
                Err("has no partition table; name the boot disk with --boot-disk, or if this is it, add --ignore-sizes".to_owned())
            }
            None => native_format(&head, self.extent.size),
        });

        self.format = format.map_err(|reason| file_error(&self.name, &reason))?;
        Ok(())
    }

    fn follow_descriptor(
        &mut self,
        descriptor: &DiskFile,
        parts: &[descriptor::Part],
    ) -> Result<()> {
        // QEMU reads all of it, and would open what a later line names.
        ensure!(
            self.extent.size <= content::HEAD_BYTES as u64,
            "{} has too many parts; export the VM as .ova",
            self.name
        );

        if let Some(next) = parts.last().and_then(descriptor::next_file) {
            let next = descriptor.sibling(&next);
            ensure!(
                next.folder.extent(&next.name).is_err(),
                "{} is incomplete: it does not name {next}; copy it again",
                self.name
            );
        }

        for part in parts {
            let file = descriptor.sibling(&part.file);
            let extent = file.folder.extent(&file.name);
            let extent = extent.with_context(|| {
                format!("cannot read {file}, which has the data of {}", self.name)
            })?;
            self.locks.push(Lock::take(&extent.path)?);
            let guest_start = self.parts.last().map_or(0, |last| last.guest_end);
            self.parts.push(PartSize {
                guest_end: guest_start.saturating_add(part.size_bytes),
                file_bytes: extent.size,
            });

            if !part.is_flat {
                ensure!(
                    extent.head()?.starts_with(b"KDMV"),
                    "{file} is damaged: it has no header; copy it again"
                );
                continue;
            }
            let is_whole = extent.size >= part.offset_bytes.saturating_add(part.size_bytes);
            ensure!(
                is_whole,
                "{file} is damaged: it is shorter than {} says; copy it again",
                descriptor.name
            );

            if parts.len() == 1 {
                let offset = Some(extent.offset.unwrap_or(0) + part.offset_bytes);
                self.extent = Extent { offset, size: part.size_bytes, ..extent };
                self.size_bytes = part.size_bytes;
                return Ok(());
            }
        }

        if descriptor.folder.is_archive() || self.is_unpacked() {
            bail!(
                "{} is a VMware disk in several files; unpack them into one folder, and import that",
                self.name
            );
        }
        self.format = Format::VmdkParts;
        Ok(())
    }

    fn check_size(&self, expected: Expected) -> Result<()> {
        const REMEDY: &str =
            "its copy may be incomplete, or it is another disk. If it is right, add --ignore-sizes";

        ensure!(self.size_bytes > 0, "{} is empty; copy it again", self.name);
        if expected.may_be_smaller {
            return Ok(());
        }

        let claims = [
            ("the configuration", expected.size_bytes),
            ("its partition table", self.size_by_partition_table()?),
        ];
        let tolerance_bytes = if self.format == Format::Raw { 0 } else { SIZE_TOLERANCE_BYTES };
        for (source, size_bytes) in claims {
            if let Some(size_bytes) =
                size_bytes.filter(|it| *it > self.size_bytes + tolerance_bytes)
            {
                let (unit, shift) =
                    if size_bytes - self.size_bytes < 1 << 20 { ("bytes", 0) } else { ("MiB", 20) };
                let [found, wanted] =
                    [self.size_bytes, size_bytes].map(|it| it.div_ceil(1 << shift));
                bail!(
                    "{} has {found} {unit}, but {source} says {wanted} {unit}; {REMEDY}",
                    self.name
                );
            }
        }
        Ok(())
    }

    fn size_by_partition_table(&self) -> io::Result<Option<u64>> {
        let mut head = Vec::new();
        if self.format == Format::Raw {
            self.extent.reader()?.take(1_024).read_to_end(&mut head)?;
        }
        Ok(partition_table::sectors(&head).map(|it| it.saturating_mul(512)))
    }

    /// Whether its file has snapshots inside.
    pub(crate) fn has_snapshots(&self) -> bool {
        let count = |head: Vec<u8>| head.get(60..64).is_some_and(|count| count != [0; 4]);
        self.format == Format::Qcow2 && self.extent.head().is_ok_and(count)
    }
}

/// VMware's flat files are raw disks.
fn is_named_container(name: &str) -> bool {
    let name = name.to_lowercase();
    let mut extensions = name.rsplit('.').skip_while(|it| COMPRESSIONS.contains(it));
    name.contains('.')
        && !name.contains("-flat.vmdk")
        && extensions.next().is_some_and(|it| CONTAINERS.contains(&it))
}
