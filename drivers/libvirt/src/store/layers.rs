//! Disks in a directory or on a SAN. Each boundary is a qcow2 layer that is backed by the content which it preserves.

use std::{collections::BTreeSet, fs::File, path::Path};

use domain::{Fence, disk::Layer, id::DiskKeyId, image::FileKind};
use drivers::{DriverError, ErrorKind, LaunchSpec, SnapshotFile};

use super::{
    Changes, DiskStore, ImageFile, Origin, Since, Source, State,
    allocation::{self, Allocation},
    marker,
    medium::{Files, Medium, Room},
};
use crate::{
    disk::{
        self,
        encryption::{key_of, qemu_name},
        in_use::lock_if_unused,
        layer::{self, LayerStack, LayeredDisk, missing_layer},
        qcow2, qemu_img, rebuild,
        reconcile::check_layer_limit,
    },
    libvirt::error::io,
    store::{disk::Disk, path::DiskPath},
};

const DISK: &str = "the VM's disk";

pub(crate) struct Layers {
    /// Whether other hosts see the directory.
    pub(crate) is_pooled: bool,
    pub(crate) medium: Box<dyn Medium>,
}

impl Default for Layers {
    fn default() -> Layers {
        Layers { is_pooled: false, medium: Box::new(Files::default()) }
    }
}

/// The files with a state's content, from the top down.
type Chain = Vec<Source>;

impl Layers {
    /// Creates `layer` on top of `backing`.
    pub(crate) fn create_layer(
        &self,
        disk: &LayeredDisk,
        layer: Layer,
        backing: Layer,
        fence: Fence,
    ) -> Result<(), DriverError> {
        let (name, disk_bytes) = (disk.name(backing), qcow2::size_of(&disk.file(backing))?);
        self.medium.add(&disk.file(layer), Room { data_bytes: 0, disk_bytes }, fence, &|partial| {
            qemu_img::create(partial, Some((name.as_ref(), FileKind::Qcow2)), None, None)
        })
    }

    /// Removes a layer, if it exists.
    pub(crate) fn remove_layer(&self, file: &Path) -> Result<(), DriverError> {
        match self.medium.remove(file) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(io("an unused layer")),
        }
    }

    /// Makes room in `base` for all that the layer `top` has.
    pub(crate) fn prepare_merge(&self, top: &Path, base: &Path) -> Result<(), DriverError> {
        let (data_bytes, disk_bytes) = (qcow2::stored_bytes(top)?, qcow2::size_of(top)?);
        self.medium.make_room(base, Room { data_bytes, disk_bytes })
    }

    fn create_from_image(
        &self,
        file: &Path,
        ((image, kind), bytes): (ImageFile, u64),
        is_copy: bool,
        key: Option<DiskKeyId>,
        fence: Fence,
    ) -> Result<(), DriverError> {
        let image_bytes = u64::from(disk::size_mib(image, kind)?) << 20;
        self.medium.add(file, Room::full(bytes.max(image_bytes)), fence, &|partial| {
            if !is_copy {
                let bytes = (bytes > image_bytes).then_some(bytes);
                return qemu_img::create(partial, Some((image, kind)), bytes, key);
            }
            qemu_img::create(partial, None, Some(bytes.max(image_bytes)), key)?;
            qemu_img::fill(&qemu_name(partial)?, (image, kind), true)
        })
    }
}

/// The layer that has a state's content.
fn layer_of(disk: &LayeredDisk, state: State) -> Result<Layer, DriverError> {
    match state {
        State::Below(layer) => {
            disk.stack()?.below(layer).ok_or_else(|| missing_layer(&disk.to_disk(), layer))
        }
        State::Written => Ok(layer::split_path(&disk.top_file()?).1),
    }
}

fn chain(disk: &LayeredDisk, state: State, image: Option<ImageFile>) -> Result<Chain, DriverError> {
    let top = layer_of(disk, state)?;
    let mut files: Chain =
        disk.stack()?.chain(top).map(|it| (disk.file(it), FileKind::Qcow2)).collect();
    let backing = File::open(&disk.first).and_then(|file| qcow2::backing_file(&file));
    match (backing.map_err(io(DISK))?, image) {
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

/// Returns the layer that holds a snapshot's content, and `since` if it is in that layer's chain. `None` if the
/// snapshot's layer is missing.
///
/// A merge only moves data down into the next layer, and never out of a layer that a snapshot keeps. So the layers from
/// `since` upwards hold every change, if its snapshot still exists.
fn snapshot_layers(
    stack: &LayerStack,
    snapshot: Layer,
    since: Option<Layer>,
) -> Option<(Layer, Option<Layer>)> {
    let content = stack.below(snapshot)?;
    Some((content, stack.chain(content).find(|layer| Some(*layer) == since)))
}

impl DiskStore for Layers {
    fn exists(&self, disk: &Disk) -> Result<bool, DriverError> {
        disk.first.require_path()?.try_exists().map_err(io(DISK))
    }

    fn written(&self, disk: &Disk) -> Result<DiskPath, DriverError> {
        Ok(disk.require_layered()?.top_file()?.into())
    }

    fn boundaries(&self, disk: &Disk) -> Result<BTreeSet<Layer>, DriverError> {
        let stack = disk.require_layered()?.stack()?;
        Ok(stack.layers().filter(|layer| stack.below(*layer).is_some()).collect())
    }

    fn top(&self, disk: &Disk) -> Result<Layer, DriverError> {
        disk.require_layered()?.stack()?.top().ok_or_else(|| disk.first.missing_error())
    }

    fn size(&self, disk: &Disk) -> Result<u64, DriverError> {
        qcow2::size_of(&disk.require_layered()?.top_file()?)
    }

    fn key(&self, disk: &Disk) -> Result<Option<DiskKeyId>, DriverError> {
        let disk = &disk.require_layered()?;
        let keys = disk
            .stack()?
            .layers()
            .map(|layer| key_of(&disk.file(layer)))
            .collect::<Result<BTreeSet<_>, _>>()?;
        Ok(keys.first().copied().filter(|_| keys.len() == 1).flatten())
    }

    fn check_unused(&self, disk: &Disk) -> Result<(), DriverError> {
        lock_if_unused(&disk.require_layered()?.top_file()?)
            .map(drop)
            .map_err(|_| layer::disk_in_use_error(disk))
    }

    fn create(
        &self,
        disk: &Disk,
        origin: Origin,
        key: Option<DiskKeyId>,
        fence: Fence,
    ) -> Result<(), DriverError> {
        let disk = &disk.require_layered()?;
        match origin {
            Origin::Empty(bytes) => {
                self.medium.add(&disk.first, Room::full(bytes), fence, &|partial| {
                    qemu_img::create(partial, None, Some(bytes), key)
                })
            }
            Origin::Image(image, bytes) | Origin::Copy(image, bytes) => {
                // Other hosts cannot read this host's image file.
                let is_copy = self.is_pooled || matches!(origin, Origin::Copy(..));
                self.create_from_image(&disk.first, (image, bytes), is_copy, key, fence)
            }
            Origin::Clone { of, to, layer } => {
                self.medium.add_clone(&of.require_layered()?, to, (disk, layer), fence)
            }
        }?;
        if let Err(error) = disk::link_base_image(disk.first.parent().unwrap_or(&disk.first)) {
            tracing::debug!(disk = %disk.first.display(), %error, "cannot hard-link the backing image");
        }
        Ok(())
    }

    fn check_can_cut(&self, disk: &Disk, kept: &[Layer]) -> Result<(), DriverError> {
        let layered = disk.require_layered()?;
        check_layer_limit(&layered, layered.lowest_equal(self.top(disk)?, kept)?)
    }

    fn cut(
        &self,
        disk: &Disk,
        layer: Layer,
        kept: &[Layer],
        fence: Fence,
    ) -> Result<(), DriverError> {
        let top = self.top(disk)?;
        let disk = &disk.require_layered()?;
        let backing = disk.lowest_equal(top, kept)?;
        self.create_layer(disk, layer, backing, fence)?;
        if backing == top { Ok(()) } else { self.remove_layer(&disk.file(top)) }
    }

    fn branch(
        &self,
        disk: &Disk,
        (layer, to): (Layer, Layer),
        image: Option<ImageFile>,
        launch: &LaunchSpec,
    ) -> Result<(), DriverError> {
        let disk = &disk.require_layered()?;
        let backing = layer_of(disk, State::Below(to))?;
        let Some(image) = image else {
            return self.create_layer(disk, layer, backing, launch.fence);
        };
        rebuild::create_layer(&*self.medium, launch, image, &disk.file(backing), &disk.file(layer))
    }

    fn resize(&self, disk: &Disk, bytes: u64) -> Result<(), DriverError> {
        qemu_img::resize(
            &qemu_name(&disk.require_layered()?.top_file()?)?,
            bytes,
            self.size(disk)? > bytes,
        )
    }

    fn reserve(&self, disk: &Disk, data_bytes: u64) -> Result<(), DriverError> {
        self.medium
            .make_room(&disk.require_layered()?.top_file()?, Room { data_bytes, disk_bytes: 0 })
    }

    fn locate(&self, disk: &Disk, state: State) -> Result<Source, DriverError> {
        let disk = &disk.require_layered()?;
        Ok((qemu_name(&disk.file(layer_of(disk, state)?))?, FileKind::Qcow2))
    }

    /// Only the layers that the two chains do not share can differ, also after a rollback.
    fn changes(
        &self,
        disk: &Disk,
        (since, state): (Since, State),
        image: Option<ImageFile>,
    ) -> Result<Changes, DriverError> {
        let disk = &disk.require_layered()?;
        let new = chain(disk, state, image)?;
        let old = match since {
            Since::Empty => Chain::new(),
            Since::Image => image.map(|(path, kind)| (path.to_owned(), kind)).into_iter().collect(),
            Since::Below(layer) => chain(disk, State::Below(layer), image)?,
        };
        let map = |(file, kind): &Source| {
            Allocation::open(file, *kind).map_err(io("the VM's frozen layers"))
        };
        let is_shared = |file: &&Source| new.contains(file) && old.contains(file);
        let unshared = new.iter().chain(&old).filter(|file| !is_shared(file));
        Ok(Changes {
            unshared: unshared.map(map).collect::<Result<_, _>>()?,
            shared: new.iter().filter(is_shared).map(map).collect::<Result<_, _>>()?,
        })
    }

    fn for_backup(
        &self,
        disk: &Disk,
        layer: Layer,
        since: Option<Layer>,
    ) -> Result<SnapshotFile, DriverError> {
        let disk = &disk.require_layered()?;
        let stack = disk.stack()?;
        let (content, since) = snapshot_layers(&stack, layer, since)
            .ok_or_else(|| missing_layer(&disk.to_disk(), layer))?;
        let file = qemu_name(&disk.file(content))?;
        let Some(since) = since.filter(|_| file != disk.file(content)) else {
            return Ok(SnapshotFile {
                file,
                changed_from: since.map(|it| disk.file(it)),
                changed: None,
            });
        };
        // `qemu-img` cannot list the chain of an encrypted file, but its tables are plain text.
        let changed = || {
            let layers = stack.chain(content).take_while(|layer| *layer >= since);
            let maps = layers.map(|layer| Allocation::open(&disk.file(layer), FileKind::Qcow2));
            let size = qcow2::size_bytes(&File::open(disk.file(content))?)?;
            allocation::ranges(&maps.collect::<Result<Vec<_>, _>>()?, size)
        };
        let changed = allocation::coarsen(changed().map_err(io(DISK))?, allocation::RANGES_MAX);
        Ok(SnapshotFile { file, changed_from: None, changed: Some(changed) })
    }

    fn begin_copy(&self, copy: &Disk, fence: Fence) -> Result<(), DriverError> {
        const EARLIER: &str = "the files of an earlier copy";
        let copy = &copy.require_layered()?;
        marker::mark_behind(&*self.medium, copy, fence)?;
        for file in
            std::fs::read_dir(copy.first.parent().unwrap_or(&copy.first)).map_err(io(EARLIER))?
        {
            let path = file.map_err(io(EARLIER))?.path();
            if layer::split_path(&path).0 == copy.first {
                self.remove_layer(&path)?;
            }
        }
        Ok(())
    }

    fn is_current(&self, copy: &Disk, fence: Fence) -> Result<bool, DriverError> {
        marker::is_current(&*self.medium, &copy.require_layered()?, fence)
    }

    fn make_current(&self, copy: &Disk, fence: Fence) -> Result<(), DriverError> {
        marker::make_current(&*self.medium, &copy.require_layered()?, fence)
    }

    fn remove(&self, directory: &DiskPath) -> Result<(), DriverError> {
        self.medium.remove_directory(directory.require_path()?)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;

    use super::*;

    /// `layers` has each layer above the first with its backing layer.
    #[track_caller]
    fn check(layers: &[(u64, u64)], snapshot: u64, since: u64, expected: Option<(u64, bool)>) {
        let directory = tempfile::tempdir().unwrap();
        let disk = Disk::from_first_file(directory.path().join("root.qcow2"));
        std::fs::write(&disk.first, [0; 104]).unwrap();
        for (layer, below) in layers {
            let file = std::fs::File::create(disk.file(Layer::from_u64(*layer))).unwrap();
            let name = disk.name(Layer::from_u64(*below));
            file.write_all_at(&200_u64.to_be_bytes(), 8).unwrap();
            file.write_all_at(&u32::try_from(name.len()).unwrap().to_be_bytes(), 16).unwrap();
            file.write_all_at(name.as_bytes(), 200).unwrap();
        }
        let since = Layer::from_u64(since);
        let found = snapshot_layers(&disk.stack().unwrap(), Layer::from_u64(snapshot), Some(since));
        let expected = expected.map(|(content, is_incremental)| {
            (Layer::from_u64(content), is_incremental.then_some(since))
        });
        assert_eq!(found, expected);
    }

    #[test]
    fn changes_are_known_only_if_the_snapshot_builds_on_the_earlier_one() {
        check(&[(4, 0), (8, 4)], 8, 4, Some((4, true)));
        check(&[(4, 0), (6, 4), (8, 6), (10, 8)], 8, 4, Some((6, true)));
        // The other snapshot is the same one, a later one, or merged.
        check(&[(4, 0)], 4, 4, Some((0, false)));
        check(&[(4, 0), (8, 4)], 4, 8, Some((0, false)));
        check(&[(8, 0)], 8, 4, Some((0, false)));
        // Layer 9 is a rollback: to snapshot 2, to 4, and to 6.
        check(&[(2, 0), (4, 2), (8, 4), (9, 0), (12, 9)], 12, 4, Some((9, false)));
        check(&[(4, 0), (8, 4), (9, 0), (12, 9)], 12, 4, Some((9, false)));
        check(&[(4, 0), (6, 4), (8, 6), (9, 4), (12, 9)], 12, 4, Some((9, true)));
        // The snapshot was not taken yet.
        check(&[(4, 0)], 8, 4, None);
    }
}
