//! An encrypted disk on Ceph is one qcow2 file with a LUKS header, inside an image. Its boundaries are still the image's
//! snapshots. QEMU's plain `luks` format would read every unwritten block as random bytes, which no copy could skip.

use std::{collections::BTreeMap, io, ops::Range, os::unix::fs::DirBuilderExt};

use domain::{disk::Layer, id::DiskKeyId, image::FileKind};
use drivers::{DriverError, pool::ceph::partial_name};

use super::{Rbd, image_name};
use crate::{
    disk::{self, encryption::json_name, qemu_img},
    libvirt::error::io,
    store::{
        ImageFile, Source,
        allocation::{L1_TABLE_OFFSET, OFFSET_MASK, UNIT, append},
        export::{Access, Export},
        path::DiskPath,
    },
};

/// The metadata that names an image's key; clones inherit it. The content cannot say, since a guest writes all of a
/// plain image.
const KEY_METADATA: &str = "novacron.key";
const IMAGE: &str = "an encrypted image";
/// The size of a cluster, as `qemu-img` creates them, and the entries of an L2 table.
const CLUSTER: u64 = UNIT as u64;
const ENTRIES: u64 = CLUSTER / 8;
const SIZE_OFFSET: u64 = 24;

/// The size of an image that has room for all clusters and tables. QEMU would grow it write by write.
const fn with_tables(bytes: u64) -> u64 {
    (bytes + bytes / 4_096 + (8 << 20)).next_multiple_of(1 << 20)
}

impl Rbd {
    pub(super) fn key_of(&self, image: &str) -> Result<Option<DiskKeyId>, DriverError> {
        let metadata: Option<BTreeMap<String, String>> =
            self.query(&["image-meta", "list"], image)?;
        let key = metadata.unwrap_or_default().remove(KEY_METADATA);
        key.map(|id| id.parse().map_err(|error| self.failed(&io::Error::other(error)))).transpose()
    }

    /// The key of the image at `path`. An image that is no disk, or does not exist yet, has none.
    pub(crate) fn key_at(&self, path: &DiskPath) -> Result<Option<DiskKeyId>, DriverError> {
        if self.has_file(path)? { self.key_of(image_name(path)) } else { Ok(None) }
    }

    /// The content that a guest sees.
    pub(super) fn content(
        &self,
        image: &str,
        snapshot: Option<u64>,
    ) -> Result<Source, DriverError> {
        Ok(match self.key_of(image)? {
            Some(key) => (json_name(self.options(image, snapshot), key, 0), FileKind::Qcow2),
            None => (self.for_qemu(image, snapshot), FileKind::Raw),
        })
    }

    /// The size that a guest sees.
    pub(super) fn content_bytes(
        &self,
        image: &str,
        snapshot: Option<u64>,
    ) -> Result<u64, DriverError> {
        if self.key_of(image)?.is_some() {
            return Ok(self.tables(image, snapshot).map_err(io(IMAGE))?.size);
        }
        Ok(self
            .info(&snapshot.map_or_else(|| image.to_owned(), |it| format!("{image}@{it}")))?
            .size)
    }

    /// Creates a disk of at least `bytes`. It copies its VM image, because the pool's shared base is plain text.
    pub(super) fn create_encrypted(
        &self,
        name: &str,
        image: Option<ImageFile>,
        bytes: u64,
        key: DiskKeyId,
    ) -> Result<(), DriverError> {
        let image_mib = image.map_or(Ok(0), |(file, kind)| disk::size_mib(file, kind))?;
        let bytes = bytes.max(u64::from(image_mib) << 20);
        std::fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&self.sockets)
            .map_err(io(IMAGE))?;
        self.create_image(name, |partial| {
            let header = self.sockets.join(partial_name());
            let imported = qemu_img::create(&header, None, Some(bytes), Some(key))
                .and_then(|()| self.import(partial, (&header, FileKind::Raw), with_tables(bytes)));
            _ = std::fs::remove_file(header);
            imported?;
            self.change(&[
                "image-meta",
                "set",
                &self.ceph().spec(partial),
                KEY_METADATA,
                &key.to_string(),
            ])?;
            let content = json_name(self.options(partial, None), key, 0);
            image.map_or(Ok(()), |image| qemu_img::fill(&content, image, true))
        })
    }

    /// Grows an image so that content of this size fits into it.
    pub(super) fn make_room(&self, image: &str, bytes: u64) -> Result<(), DriverError> {
        if self.info(image)?.size < with_tables(bytes) {
            self.resize_image(image, with_tables(bytes), None)?;
        }
        Ok(())
    }

    pub(super) fn resize_encrypted(&self, image: &str, bytes: u64) -> Result<(), DriverError> {
        self.make_room(image, bytes)?;
        let resized = qemu_img::resize(
            &self.content(image, None)?.0,
            bytes,
            self.content_bytes(image, None)? > bytes,
        );
        self.forget_answers();
        resized
    }

    fn tables(&self, image: &str, snapshot: Option<u64>) -> io::Result<Tables> {
        let name = self.for_qemu(image, snapshot);
        let mut export = Export::open((&name, FileKind::Raw), Access::Read, &self.sockets)?;
        let (size, l1_table) =
            (words(&mut export, SIZE_OFFSET, 1)?[0], words(&mut export, L1_TABLE_OFFSET, 1)?[0]);
        let l1 = words(&mut export, l1_table, size.div_ceil(ENTRIES * CLUSTER))?;
        Ok(Tables { export, size, l1 })
    }

    /// The guest's ranges that have data. With an earlier snapshot and the image's ranges that were written since: those
    /// that have changed.
    pub(super) fn clusters(
        &self,
        image: &str,
        snapshot: Option<u64>,
        since: Option<(Layer, Vec<Range<u64>>)>,
    ) -> Result<Vec<Range<u64>>, DriverError> {
        let read = || {
            let mut new = self.tables(image, snapshot)?;
            let old = since.as_ref().map(|(layer, _)| self.tables(image, Some(layer.as_u64())));
            let (mut old, written) = (old.transpose()?, since.as_ref().map_or(&[][..], |it| &it.1));
            let is_written = |at: u64| {
                let next = written.get(written.partition_point(|range| range.end <= at));
                at != 0 && next.is_some_and(|range| range.start < at + CLUSTER)
            };
            let mut ranges = Vec::new();
            for (table, start) in (0..new.size).step_by(UNIT * UNIT / 8).enumerate() {
                let before = old.as_mut().map_or(Ok(Vec::new()), |old| old.l2(table))?;
                let after = new.l2(table)?;
                for (index, at) in
                    (start..new.size).step_by(UNIT).take(after.len().max(before.len())).enumerate()
                {
                    let [before, after] =
                        [&before, &after].map(|it| it.get(index).copied().unwrap_or(0));
                    if before != after || is_written(after & OFFSET_MASK) {
                        append(&mut ranges, at..new.size.min(at + CLUSTER));
                    }
                }
            }
            Ok(ranges)
        };
        read().map_err(io(IMAGE))
    }
}

/// The qcow2 tables of an image, which are not encrypted.
struct Tables {
    export: Export,
    /// The size that a guest sees, bytes.
    size: u64,
    l1: Vec<u64>,
}

impl Tables {
    /// The entries of an L2 table. Empty if the table does not exist.
    fn l2(&mut self, table: usize) -> io::Result<Vec<u64>> {
        match self.l1.get(table).map_or(0, |entry| entry & OFFSET_MASK) {
            0 => Ok(Vec::new()),
            offset => words(&mut self.export, offset, ENTRIES),
        }
    }
}

fn words(export: &mut Export, offset: u64, count: u64) -> io::Result<Vec<u64>> {
    // QEMU limits the L1 table to 32 MiB.
    let bytes = usize::try_from(count.min(4 << 20) * 8).map_err(io::Error::other)?;
    Ok(export.read(offset, bytes)?.as_chunks().0.iter().copied().map(u64::from_be_bytes).collect())
}
