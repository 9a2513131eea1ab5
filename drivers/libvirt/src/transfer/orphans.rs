//! The orphaned disks that a failover has left: the source of a rescue, and of most blocks of the next replica.
//!
//! They are only read. The receiver takes a range from them if its SHA-256 is that of the sender's, so the replica is
//! right whatever they hold, and needs them no longer once it is complete.

use std::path::{Path, PathBuf};

use domain::{
    disk::{DiskFiles, DiskOwner},
    id::{Digest, VolumeId},
    replica::Transfer,
};
use drivers::{DriverError, ErrorKind, LaunchSpec, ReleaseRequest, volume_orphan_id};

use super::{
    disks_in,
    export::Export,
    message::{Chunk, Extent, malformed},
};
use crate::{
    disk::{
        in_use::lock_if_unused,
        layer::LayeredDisk,
        reconcile::sync,
        storage::{rename_durably, write_description},
        volume,
    },
    host::CallContext,
    libvirt::error::io,
    store::allocation::UNIT,
};

const ORPHANS: &str = "the orphaned disks";

impl CallContext {
    pub(super) fn release_volume(
        &self,
        request: &ReleaseRequest,
        (volume, copy): (VolumeId, u64),
        keep: bool,
    ) -> Result<(), DriverError> {
        self.transfers.end((request.vm, Some(volume), copy));
        let files = DiskFiles { owner: DiskOwner::Volume(volume), copy, pool: None };
        let directory = self.stores().files_directory(&files)?.require_path()?.to_owned();
        let disk = volume::disk_in(&directory);
        let Some(top) = disk.stack()?.top().filter(|_| keep) else {
            return self.disks().remove_copy(&files);
        };
        let _lock = lock_if_unused(&disk.file(top))?;
        let orphan =
            self.files().orphans_directory().join(volume_orphan_id(request.vm, (volume, copy)));
        std::fs::create_dir_all(&orphan).map_err(io(ORPHANS))?;
        write_description(request, None, &orphan, &orphan).map_err(io(ORPHANS))?;
        orphan.ancestors().skip(1).take(2).try_for_each(sync)?;
        rename_durably(&directory, &orphan.join(volume.to_string())).map_err(io(ORPHANS))
    }

    /// The VM's newest orphaned disks that have the checkpoint of a rescue.
    pub(super) fn disks_to_rescue(
        &self,
        launch: &LaunchSpec,
        transfer: Transfer,
    ) -> Result<Vec<LayeredDisk>, DriverError> {
        // A VM that has migrated back since has the layer of the rescue too.
        let is_old = |disk: &LayeredDisk| {
            disk.file(transfer.since).exists() && !disk.file(transfer.until).exists()
        };
        if newest(launch, transfer, vec![self.files().directory(launch.vm)], is_old)?.is_some() {
            return Err(DriverError::new(ErrorKind::Conflict, "the disks are not orphaned yet"));
        }
        let found = newest(
            launch,
            transfer,
            orphans_of(launch, &self.files().orphans_directory())?,
            is_old,
        )?;
        found
            .ok_or_else(|| DriverError::new(ErrorKind::NotFound, "the orphaned disks were deleted"))
    }
}

fn orphans_of(launch: &LaunchSpec, orphans: &Path) -> Result<Vec<PathBuf>, DriverError> {
    let (mut all, prefix) = (subdirectories(orphans)?, format!("{}.", launch.vm));
    all.retain(|path| path.file_name().is_some_and(|it| it.to_string_lossy().starts_with(&prefix)));
    Ok(all)
}

/// The copy of a transfer's disks that has the highest layer, among those in `directories` that `fits` accepts.
fn newest(
    launch: &LaunchSpec,
    transfer: Transfer,
    directories: Vec<PathBuf>,
    fits: impl Fn(&LayeredDisk) -> bool,
) -> Result<Option<Vec<LayeredDisk>>, DriverError> {
    let mut found = Vec::new();
    for directory in directories {
        // Disks that were moved are in a numbered subdirectory, and volumes in one with their id.
        let copies = match transfer.volume {
            Some(id) => vec![directory.join(id.to_string())],
            None => [subdirectories(&directory)?, vec![directory]].concat(),
        };
        for copy in copies {
            let disks = disks_in(launch, transfer.volume, &copy)?;
            if let Some(first) = disks.first().filter(|_| disks.iter().all(&fits)) {
                found.push(((first.stack()?.top(), copy.as_os_str().len(), copy), disks));
            }
        }
    }
    Ok(found.into_iter().max_by(|one, other| one.0.cmp(&other.0)).map(|(_, disks)| disks))
}

fn subdirectories(directory: &Path) -> Result<Vec<PathBuf>, DriverError> {
    let entries = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.and_then(Iterator::collect::<std::io::Result<Vec<_>>>),
    };
    let paths = entries.map_err(io(ORPHANS))?.into_iter().map(|entry| entry.path());
    Ok(paths.filter(|path| path.is_dir()).collect())
}

/// The orphaned file that is most like the content that a transfer brings to the disk at this position.
pub(super) fn similar_file(
    launch: &LaunchSpec,
    transfer: Transfer,
    position: usize,
    orphans: &Path,
) -> Option<PathBuf> {
    let all = transfer.reuse.then(|| orphans_of(launch, orphans))?.ok()?;
    let disks = newest(launch, transfer, all, |disk| disk.top_file().is_ok()).ok()??;
    let disk = disks.get(position)?;
    let stack = disk.stack().ok()?;
    Some(disk.file(stack.below(transfer.until).or(stack.top())?))
}

/// Splits the chunk's data into units, and returns the data of those at the offsets in `wanted`. The others get a digest.
pub(super) fn replace_with_digests(chunk: &mut Chunk, mut data: &[u8], wanted: &[u64]) -> Vec<u8> {
    let mut sent = Vec::new();
    for extent @ Extent(start, length, is_zero) in std::mem::take(&mut chunk.extents) {
        if is_zero {
            chunk.extents.push(extent);
            continue;
        }
        let units = data.split_off(..length).unwrap_or_default().chunks(UNIT);
        for (offset, unit) in (start..).step_by(UNIT).zip(units) {
            chunk.extents.push(Extent(offset, unit.len(), false));
            if wanted.contains(&offset) {
                sent.extend_from_slice(unit);
            } else {
                chunk.digests.insert(offset, Digest::sha256(unit).to_string());
            }
        }
    }
    sent
}

/// Returns all data of a chunk, or else the offsets of the extents that `orphan` lacks. Closes an unreadable orphan.
pub(super) fn complete_data(
    chunk: &Chunk,
    mut sent: &[u8],
    orphan: &mut Option<Export>,
) -> Result<Result<Vec<u8>, Vec<u64>>, DriverError> {
    let (mut data, mut wanted, mut is_complete) = (Vec::new(), Vec::new(), true);
    for Extent(offset, length, _) in chunk.extents.iter().copied().filter(|it| !it.2) {
        let Some(digest) = chunk.digests.get(&offset) else {
            let unit = sent.split_off(..length).ok_or_else(|| malformed("data is missing"))?;
            data.extend_from_slice(unit);
            wanted.push(offset);
            continue;
        };
        let unit = orphan.as_mut().and_then(|it| it.read(offset, length.min(UNIT)).ok());
        orphan.take_if(|_| unit.is_none());
        if let Some(unit) = unit.filter(|it| Digest::sha256(it).to_string() == *digest) {
            data.extend(unit);
        } else {
            wanted.push(offset);
            is_complete = false;
        }
    }
    Ok(if is_complete { Ok(data) } else { Err(wanted) })
}
