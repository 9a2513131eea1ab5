//! Finds the blocks in which two frozen states of a disk differ.
//!
//! Only the layers that the two chains do not share can differ, also after a rollback. Their clusters are compared block
//! by block, because a write of 4 KiB allocates a cluster of 64 KiB.

use std::{
    fs::File,
    path::{Path, PathBuf},
};

use domain::{disk::Layer, image::FileKind, replica::Transfer};
use drivers::{DriverError, ErrorKind, LaunchSpec};

use super::{
    allocation::{Allocation, Content, UNIT},
    export::{Access, Export},
    image_of,
    message::{self, Chunk, Cursor, Extent},
    missing_layer,
};
use crate::{
    disk::{self, layer::Disk, qcow2},
    libvirt::error::io,
};

const BLOCK: usize = 4 << 10;
static ZERO_BLOCK: [u8; BLOCK] = [0; BLOCK];
/// A chunk ends once it has this much data, or this much was compared for it.
const DATA_BYTES: usize = 2 << 20;
const COMPARED_BYTES: usize = 64 << 20;
/// The units that are mapped at once, and that are read at once.
const MAP_UNITS: usize = 512;
const READ_UNITS: usize = 8;

/// Two open states of one disk.
pub(super) struct Differences {
    transfer: Transfer,
    position: usize,
    new: Export,
    /// `None`: an empty disk.
    old: Option<Export>,
    unshared: Vec<Allocation>,
    shared: Vec<Allocation>,
}

/// The files with a state's content, from the top down.
type Chain = Vec<(PathBuf, FileKind)>;

fn chain(disk: &Disk, top: Layer, image: Option<(&Path, FileKind)>) -> Result<Chain, DriverError> {
    let mut files: Chain =
        disk.stack()?.chain(top).map(|it| (disk.file(it), FileKind::Qcow2)).collect();
    let backing = File::open(&disk.first).and_then(|file| qcow2::backing_file(&file));
    match (backing.map_err(io("the VM's disk"))?, image) {
        (None, _) => {}
        (Some(backing), Some((image, kind))) if backing.file_name() == image.file_name() => {
            files.push((image.to_owned(), kind));
        }
        (Some(backing), _) => {
            let message = format!("the disk has the unknown backing file {}", backing.display());
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
    }
    Ok(files)
}

impl Differences {
    /// Opens the disk at `position` in `directory`. A rescue reads the disk's top layer.
    pub(super) fn open(
        launch: &LaunchSpec,
        directory: &Path,
        sockets: &Path,
        transfer: Transfer,
        position: usize,
    ) -> Result<Differences, DriverError> {
        let disk = disk::own_disks(launch, directory).into_iter().nth(position);
        let disk = disk.ok_or_else(|| message::malformed("no such disk"))?;
        Differences::of_disk(launch, &disk, sockets, transfer, position)
    }

    /// Opens any disk of the VM. Its own disks come before its volumes in `position`.
    pub(super) fn of_disk(
        launch: &LaunchSpec,
        disk: &Disk,
        sockets: &Path,
        transfer: Transfer,
        position: usize,
    ) -> Result<Differences, DriverError> {
        disk.top_file()?;
        let (stack, image) = (disk.stack()?, image_of(launch, position)?);
        let below = |layer| stack.below(layer).ok_or_else(|| missing_layer(disk, layer));
        let top = match transfer.replica {
            Some(_) => below(transfer.until)?,
            None => stack.top().unwrap_or_default(),
        };
        let new = chain(disk, top, image)?;
        let old = match transfer.since {
            Layer::FIRST => image.map(|(path, kind)| (path.to_owned(), kind)).into_iter().collect(),
            since if since == transfer.until && transfer.replica == Some(0) => Chain::new(),
            since => chain(disk, below(since)?, image)?,
        };
        let open = || {
            let export =
                |(file, kind): &(PathBuf, _)| Export::open((file, *kind), Access::Read, sockets);
            let map = |(file, kind): &(PathBuf, _)| Allocation::open(file, *kind);
            let is_shared = |file: &&(PathBuf, _)| new.contains(file) && old.contains(file);
            let unshared = new.iter().chain(&old).filter(|file| !is_shared(file));
            Ok(Differences {
                transfer,
                position,
                new: export(&new[0])?,
                old: old.first().map(export).transpose()?,
                unshared: unshared.map(map).collect::<std::io::Result<_>>()?,
                shared: new.iter().filter(is_shared).map(map).collect::<std::io::Result<_>>()?,
            })
        };
        open().map_err(io("the VM's frozen layers"))
    }

    pub(super) fn is_for(&self, transfer: Transfer, position: usize) -> bool {
        (self.transfer, self.position) == (transfer, position)
    }

    /// Returns the chunk that begins at `offset`, and whether it reaches the disk's end.
    pub(super) fn read(&mut self, offset: u64) -> Result<(Vec<u8>, bool), DriverError> {
        let (chunk, data) = self.read_chunk(offset, DATA_BYTES)?;
        Ok((message::encode(&chunk, &data)?, chunk.end >= chunk.size))
    }

    /// Returns the chunk that begins at `offset`, and its data: less than `data_bytes` plus 512 KiB.
    pub(super) fn read_chunk(
        &mut self,
        offset: u64,
        data_bytes: usize,
    ) -> Result<(Chunk, Vec<u8>), DriverError> {
        let (transfer, disk, size) = (self.transfer, self.position, self.new.connection.size);
        let mut chunk = Chunk { transfer, disk, offset, end: offset, size, extents: Vec::new() };
        let data = self.fill(&mut chunk, data_bytes).map_err(io("the VM's frozen layers"))?;
        Ok((chunk, data))
    }

    fn fill(&mut self, chunk: &mut Chunk, data_bytes: usize) -> std::io::Result<Vec<u8>> {
        let (mut data, mut compared) = (Vec::new(), 0);
        while chunk.end < chunk.size {
            let start = chunk.end;
            let units = self.units_to_compare(start)?;
            for run in units.chunk_by(|a, b| a + 1 == *b).flat_map(|run| run.chunks(READ_UNITS)) {
                let offset = chunk.size.min(start + (run[0] * UNIT) as u64);
                let rest = usize::try_from(chunk.size - offset).unwrap_or(usize::MAX);
                let length = rest.min(run.len() * UNIT);
                self.compare(offset, length, &mut chunk.extents, &mut data)?;
                compared += length;
                if data.len() >= data_bytes || compared >= COMPARED_BYTES {
                    chunk.end = offset + length as u64;
                    return Ok(data);
                }
            }
            chunk.end = chunk.size.min(start + (MAP_UNITS * UNIT) as u64);
        }
        Ok(data)
    }

    /// The units from `start` that an unshared layer has, except those in which no layer has data.
    fn units_to_compare(&self, start: u64) -> std::io::Result<Vec<usize>> {
        let (mut changed, mut has_changes) = ([Content::Nothing; MAP_UNITS], false);
        for file in &self.unshared {
            has_changes |= file.add_to(start, &mut changed)?;
        }
        if !has_changes {
            return Ok(Vec::new());
        }
        let mut all = changed;
        if changed.contains(&Content::Zeros) {
            self.shared.iter().try_for_each(|file| file.add_to(start, &mut all).map(drop))?;
        }
        Ok((0..MAP_UNITS)
            .filter(|it| changed[*it] > Content::Nothing && all[*it] == Content::Data)
            .collect())
    }

    fn compare(
        &mut self,
        offset: u64,
        length: usize,
        extents: &mut Vec<Extent>,
        data: &mut Vec<u8>,
    ) -> std::io::Result<()> {
        let new = self.new.read(offset, length)?;
        let old =
            self.old.as_mut().map_or_else(|| Ok(vec![0; length]), |it| it.read(offset, length))?;
        let blocks = (offset..).step_by(BLOCK).zip(new.chunks(BLOCK).zip(old.chunks(BLOCK)));
        for (at, (block, _)) in blocks.filter(|(_, (new, old))| new != old) {
            let is_zero = ZERO_BLOCK.starts_with(block);
            match extents.last_mut() {
                Some(Extent(start, bytes, zero))
                    if *start + *bytes as u64 == at && *zero == is_zero && *bytes < DATA_BYTES =>
                {
                    *bytes += block.len();
                }
                Some(_) | None => extents.push(Extent(at, block.len(), is_zero)),
            }
            if !is_zero {
                data.extend_from_slice(block);
            }
        }
        Ok(())
    }
}

/// The last chunk of a transfer. It has the UEFI variables in `file`, unless the receiver has the same.
pub(super) fn firmware_chunk(
    file: Option<&Path>,
    transfer: Transfer,
    cursor: Cursor,
) -> Result<Vec<u8>, DriverError> {
    let data = file.map(std::fs::read).transpose().map_err(io("the VM's UEFI variables"))?;
    let data =
        data.filter(|data| Some(message::checksum(data)) != cursor.firmware).unwrap_or_default();
    let size = data.len() as u64;
    let chunk =
        Chunk { transfer, disk: cursor.disk, offset: 0, end: size, size, extents: Vec::new() };
    message::encode(&chunk, &data)
}
