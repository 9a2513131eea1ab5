//! The calls of [`DiskStore`] on Ceph.

use std::{
    collections::BTreeSet,
    ops::Range,
    path::{Path, PathBuf},
};

use domain::{Fence, disk::Layer, image::FileKind};
use drivers::{DriverError, LaunchSpec, SnapshotFile};

use super::{Rbd, image_name};
use crate::{
    disk::layer::{self, Disk},
    libvirt::error::io,
    store::{Changes, DiskStore, ImageFile, Origin, Since, Source, State, allocation::Allocation},
};

impl DiskStore for Rbd {
    fn exists(&self, disk: &Disk) -> Result<bool, DriverError> {
        Ok(!self.images(disk)?.is_empty())
    }

    fn written(&self, disk: &Disk) -> Result<PathBuf, DriverError> {
        Ok(disk.file(self.written_image(disk)?.0))
    }

    fn boundaries(&self, disk: &Disk) -> Result<BTreeSet<Layer>, DriverError> {
        let mut all = BTreeSet::new();
        for image in self.images(disk)?.values() {
            all.extend(self.snapshots(image)?);
        }
        Ok(all)
    }

    fn top(&self, disk: &Disk) -> Result<Layer, DriverError> {
        let (layer, image) = self.written_image(disk)?;
        // Most calls need the size too, so this saves a process.
        if self.info(&image)?.snapshot_count == 0 {
            return Ok(layer);
        }
        Ok(self.snapshots(&image)?.into_iter().fold(layer, Layer::max))
    }

    fn size(&self, disk: &Disk) -> Result<u64, DriverError> {
        Ok(self.info(&self.written_image(disk)?.1)?.size)
    }

    fn check_unused(&self, disk: &Disk) -> Result<(), DriverError> {
        match self.watchers(&self.written_image(disk)?.1)?.is_empty() {
            true => Ok(()),
            false => Err(layer::disk_in_use_error(disk)),
        }
    }

    fn create(&self, disk: &Disk, origin: Origin, _: Fence) -> Result<(), DriverError> {
        let name = image_name(&disk.first);
        match origin {
            Origin::Empty(bytes) => {
                self.create_image(name, |partial| self.create_empty(partial, bytes))
            }
            Origin::Image(image, bytes) => self.create_from_image(name, image, bytes),
            Origin::Clone { of, to, .. } => {
                let parent = self.name(of, State::Below(to))?;
                self.create_image(name, |partial| self.clone_image(&parent, partial))
            }
        }
    }

    fn cut(&self, disk: &Disk, layer: Layer, _: &[Layer], _: Fence) -> Result<(), DriverError> {
        self.snapshot(&self.written_image(disk)?.1, layer)
    }

    fn branch(
        &self,
        disk: &Disk,
        (layer, to): (Layer, Layer),
        image: Option<ImageFile>,
        _: &LaunchSpec,
    ) -> Result<(), DriverError> {
        let (branch, parent) = (disk.file(layer), self.name(disk, State::Below(to))?);
        match image {
            Some(image) => {
                self.create_from_image(image_name(&branch), image, self.info(&parent)?.size)
            }
            None => {
                self.create_image(image_name(&branch), |partial| self.clone_image(&parent, partial))
            }
        }
    }

    fn resize(&self, disk: &Disk, bytes: u64) -> Result<(), DriverError> {
        let image = self.written_image(disk)?.1;
        // Without the flag, a request that arrives late cannot shrink a disk that has grown since.
        let shrinks = self.info(&image)?.size > bytes;
        self.resize_image(&image, bytes, shrinks.then_some("--allow-shrink"))
    }

    fn locate(&self, disk: &Disk, state: State) -> Result<Source, DriverError> {
        let (image, snapshot) = self.find(disk, state)?;
        Ok((self.for_qemu(&image, snapshot), FileKind::Raw))
    }

    /// Across a rollback, and against the image, every object counts as changed.
    fn changes(
        &self,
        disk: &Disk,
        (since, state): (Since, State),
        image: Option<ImageFile>,
    ) -> Result<Changes, DriverError> {
        let all = |state| self.objects(&self.name(disk, state)?, None).map(Allocation::Ranges);
        let old = match (since, image) {
            (Since::Empty, _) | (Since::Image, None) => None,
            (Since::Image, Some((file, kind))) => {
                Some(Allocation::open(file, kind).map_err(io("the image"))?)
            }
            (Since::Below(layer), _) => match self.objects_since(disk, layer, state)? {
                Some(ranges) => {
                    return Ok(Changes {
                        unshared: vec![Allocation::Ranges(ranges)],
                        shared: Vec::new(),
                    });
                }
                None => Some(all(State::Below(layer))?),
            },
        };
        Ok(Changes { unshared: old.into_iter().chain([all(state)?]).collect(), shared: Vec::new() })
    }

    fn for_backup(
        &self,
        disk: &Disk,
        layer: Layer,
        since: Option<Layer>,
    ) -> Result<SnapshotFile, DriverError> {
        /// More would not fit into a message to the node.
        const RANGES_MAX: usize = 8_192;
        let state = State::Below(layer);
        let changed = since.map_or(Ok(None), |since| self.objects_since(disk, since, state))?;
        let changed = changed.map(|ranges| coarsen(ranges, RANGES_MAX));
        Ok(SnapshotFile { file: self.locate(disk, state)?.0, changed_from: None, changed })
    }

    fn begin_copy(&self, copy: &Disk, fence: Fence) -> Result<(), DriverError> {
        self.mark_behind(copy, fence)?;
        self.images(copy)?.values().rev().try_for_each(|image| self.remove_image(image))
    }

    fn is_current(&self, copy: &Disk, fence: Fence) -> Result<bool, DriverError> {
        self.take_over_marker(copy, fence)
    }

    fn make_current(&self, copy: &Disk, fence: Fence) -> Result<(), DriverError> {
        self.mark_current(copy, fence)
    }

    fn remove(&self, directory: &Path) -> Result<(), DriverError> {
        self.remove_directory(directory)
    }

    fn exclude(
        &self,
        disk: &Disk,
        may_exclude: &dyn Fn() -> Result<(), DriverError>,
    ) -> Result<(), DriverError> {
        self.blocklist_clients(disk, may_exclude)
    }
}

/// Joins the ranges with the smallest gaps between them, until at most `count_max` are left.
fn coarsen(mut ranges: Vec<Range<u64>>, count_max: usize) -> Vec<Range<u64>> {
    let mut gap = 1;
    while ranges.len() > count_max {
        gap *= 2;
        ranges.dedup_by(|next, last| {
            let is_near = next.start - last.end < gap;
            last.end = if is_near { next.end } else { last.end };
            is_near
        });
    }
    ranges
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn coarser_ranges_cover_the_finer_ones() {
        let ranges = vec![0..1, 2..3, 50..51, 55..60, 900..901];
        assert_eq!(coarsen(ranges.clone(), 5), ranges);
        assert_eq!(coarsen(ranges.clone(), 3), [0..3, 50..60, 900..901]);
        assert_eq!(coarsen(ranges, 2), [0..60, 900..901]);
    }
}
