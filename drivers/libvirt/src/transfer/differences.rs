//! Finds the blocks in which two frozen states of a disk differ.
//!
//! Only the layers that the two chains do not share can differ, also after a rollback. Their clusters are compared block
//! by block, because a write of 4 KiB allocates a cluster of 64 KiB.

use std::{
    fs::File,
    path::{Path, PathBuf},
};

use domain::{
    disk::{DiskId, Layer},
    image::FileKind,
    replica::Transfer,
};
use drivers::{DriverError, ErrorKind, LaunchSpec};

use super::{
    allocation::{Allocation, Content, UNIT},
    export::{Access, Export},
    image_of,
    message::Extent,
    missing_layer,
};
use crate::{
    disk::{layer::Disk, qcow2},
    libvirt::error::io,
};

const BLOCK: usize = 4 << 10;
static ZERO_BLOCK: [u8; BLOCK] = [0; BLOCK];
/// An extent ends at this length.
const EXTENT_BYTES: usize = 2 << 20;
/// A range ends once this much was compared for it.
const COMPARED_BYTES: usize = 64 << 20;
/// The units that are mapped at once, and that are read at once.
const MAP_UNITS: usize = 512;
const READ_UNITS: usize = 8;

/// The two states of a disk that are compared.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct States {
    pub(super) disk: DiskId,
    pub(super) old: Old,
    pub(super) new: New,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Old {
    Empty,
    /// The content below this layer. Below the first layer is the image, if the disk has one.
    Below(Layer),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum New {
    /// The content below this layer.
    Below(Layer),
    /// The top layer of the orphaned disks that this transfer rescues.
    Orphan(Transfer),
}

/// The differences in a range of a disk.
pub(super) struct Range {
    pub(super) extents: Vec<Extent>,
    /// The content of the extents that are not zeros.
    pub(super) data: Vec<u8>,
    pub(super) end: u64,
    /// The disk's size, bytes.
    pub(super) size: u64,
}

/// Two open states of one disk.
pub(super) struct Differences {
    pub(super) states: States,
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
    pub(super) fn open(
        launch: &LaunchSpec,
        disk: &Disk,
        sockets: &Path,
        states: States,
    ) -> Result<Differences, DriverError> {
        disk.top_file()?;
        let (stack, image) =
            (disk.stack()?, image_of(launch, usize::from(states.disk != DiskId::Root))?);
        let below = |layer| stack.below(layer).ok_or_else(|| missing_layer(disk, layer));
        let top = match states.new {
            New::Below(layer) => below(layer)?,
            New::Orphan(_) => stack.top().unwrap_or_default(),
        };
        let new = chain(disk, top, image)?;
        let old = match states.old {
            Old::Empty => Chain::new(),
            Old::Below(Layer::FIRST) => {
                image.map(|(path, kind)| (path.to_owned(), kind)).into_iter().collect()
            }
            Old::Below(layer) => chain(disk, below(layer)?, image)?,
        };
        let open = || {
            let export =
                |(file, kind): &(PathBuf, _)| Export::open((file, *kind), Access::Read, sockets);
            let map = |(file, kind): &(PathBuf, _)| Allocation::open(file, *kind);
            let is_shared = |file: &&(PathBuf, _)| new.contains(file) && old.contains(file);
            let unshared = new.iter().chain(&old).filter(|file| !is_shared(file));
            Ok(Differences {
                states,
                new: export(&new[0])?,
                old: old.first().map(export).transpose()?,
                unshared: unshared.map(map).collect::<std::io::Result<_>>()?,
                shared: new.iter().filter(is_shared).map(map).collect::<std::io::Result<_>>()?,
            })
        };
        open().map_err(io("the VM's frozen layers"))
    }

    /// Returns the range that begins at `offset`. Its data is less than `data_bytes` plus 512 KiB.
    pub(super) fn read(&mut self, offset: u64, data_bytes: usize) -> Result<Range, DriverError> {
        let size = self.new.connection.size;
        let mut range = Range { extents: Vec::new(), data: Vec::new(), end: offset, size };
        self.fill(&mut range, data_bytes).map_err(io("the VM's frozen layers"))?;
        Ok(range)
    }

    fn fill(&mut self, range: &mut Range, data_bytes: usize) -> std::io::Result<()> {
        let mut compared = 0;
        while range.end < range.size {
            let start = range.end;
            let units = self.units_to_compare(start)?;
            for run in units.chunk_by(|a, b| a + 1 == *b).flat_map(|run| run.chunks(READ_UNITS)) {
                let offset = range.size.min(start + (run[0] * UNIT) as u64);
                let rest = usize::try_from(range.size - offset).unwrap_or(usize::MAX);
                let length = rest.min(run.len() * UNIT);
                self.compare(offset, length, &mut range.extents, &mut range.data)?;
                compared += length;
                if range.data.len() >= data_bytes || compared >= COMPARED_BYTES {
                    range.end = offset + length as u64;
                    return Ok(());
                }
            }
            range.end = range.size.min(start + (MAP_UNITS * UNIT) as u64);
        }
        Ok(())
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
                    if *start + *bytes as u64 == at
                        && *zero == is_zero
                        && *bytes < EXTENT_BYTES =>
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
