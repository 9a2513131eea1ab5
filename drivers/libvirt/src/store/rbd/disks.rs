//! The calls of [`DiskStore`] on Ceph.

use std::collections::BTreeSet;

use domain::{Fence, disk::Layer, id::DiskKeyId};
use drivers::{DriverError, LaunchSpec, SnapshotFile};

use super::{Rbd, image_name};
use crate::{
    background::Recheck,
    libvirt::error::io,
    store::{
        Changes, DiskStore, ImageFile, Import, Origin, Since, Source, State,
        allocation::{Allocation, RANGES_MAX, coarsen},
        disk::Disk,
        path::DiskPath,
    },
};

impl DiskStore for Rbd {
    fn exists(&self, disk: &Disk) -> Result<bool, DriverError> {
        Ok(!self.images(disk)?.is_empty())
    }

    fn written(&self, disk: &Disk) -> Result<DiskPath, DriverError> {
        Ok(disk.path(self.written_image(disk)?.0))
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
        self.content_bytes(&self.written_image(disk)?.1, None)
    }

    fn key(&self, disk: &Disk) -> Result<Option<DiskKeyId>, DriverError> {
        self.key_of(&self.written_image(disk)?.1)
    }

    fn check_unused(&self, disk: &Disk) -> Result<(), DriverError> {
        self.check_no_guest(&self.written(disk)?)
    }

    fn create(
        &self,
        disk: &Disk,
        origin: Origin,
        key: Option<DiskKeyId>,
        _: Fence,
    ) -> Result<(), DriverError> {
        let name = image_name(&disk.first);
        match (origin, key) {
            (Origin::Empty(bytes), None) => {
                self.create_image(name, |partial| self.create_empty(partial, bytes))
            }
            (Origin::Image(image, bytes) | Origin::Copy(image, bytes), None) => {
                self.create_from_image(name, image, bytes)
            }
            (Origin::Empty(bytes), Some(key)) => self.create_encrypted(name, None, bytes, key),
            (Origin::Image(image, bytes) | Origin::Copy(image, bytes), Some(key)) => {
                self.create_encrypted(name, Some(image), bytes, key)
            }
            (Origin::Clone { of, to, .. }, _) => {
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
        launch: &LaunchSpec,
    ) -> Result<(), DriverError> {
        let (branch, parent) = (disk.path(layer), self.name(disk, State::Below(to))?);
        match image {
            Some(image) => {
                let (old, snapshot) = self.find(disk, State::Below(to))?;
                let origin = Origin::Image(image, self.content_bytes(&old, snapshot)?);
                self.create(
                    &Disk::from_first_file(branch),
                    origin,
                    self.key_of(&old)?,
                    launch.fence,
                )
            }
            None => {
                self.create_image(image_name(&branch), |partial| self.clone_image(&parent, partial))
            }
        }
    }

    fn resize(&self, disk: &Disk, bytes: u64) -> Result<(), DriverError> {
        let image = self.written_image(disk)?.1;
        if self.key_of(&image)?.is_some() {
            return self.resize_encrypted(&image, bytes);
        }
        // Without the flag, a request that arrives late cannot shrink a disk that has grown since.
        let shrinks = self.info(&image)?.size > bytes;
        self.resize_image(&image, bytes, shrinks.then_some("--allow-shrink"))
    }

    fn reserve(&self, disk: &Disk, _: u64) -> Result<(), DriverError> {
        self.expect_writer(&disk.first)
    }

    fn locate(&self, disk: &Disk, state: State) -> Result<Source, DriverError> {
        let (image, snapshot) = self.find(disk, state)?;
        self.content(&image, snapshot)
    }

    /// Across a rollback, and against the image, every object counts as changed.
    fn changes(
        &self,
        disk: &Disk,
        (since, state): (Since, State),
        image: Option<ImageFile>,
    ) -> Result<Changes, DriverError> {
        let all = |state| self.data(disk, state, None).map(Allocation::Ranges);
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

    fn remove(&self, directory: &DiskPath) -> Result<(), DriverError> {
        self.remove_directory(directory)
    }

    fn import_disks(&self, imports: &[Import]) -> Result<(), DriverError> {
        self.import_missing(imports)
    }

    fn tidy(&self, disk: &Disk, kept: &[Layer], horizon: Layer) -> Result<Recheck, DriverError> {
        self.remove_unused(disk, kept, horizon)
    }

    fn grow(&self, disk: &Disk, size_mib: u32) -> Result<(), DriverError> {
        let bytes = u64::from(size_mib) << 20;
        if self.size(disk)? < bytes {
            return self.resize(disk, bytes);
        }

        // A running QEMU grows only the content. It remembers the image's size, and would undo a change of it.
        let image = self.written_image(disk)?.1;
        if self.key_of(&image)?.is_some() { self.make_room(&image, bytes) } else { Ok(()) }
    }
}
