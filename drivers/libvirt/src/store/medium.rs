//! The ways in which layers in files differ from layers in logical volumes: how one is added, renamed and removed.

use std::{fs::File, io, path::Path};

use domain::{Fence, disk::Layer};
use drivers::DriverError;

use crate::{
    disk::{self, clone, layer::LayeredDisk, reconcile::sync, user::QemuUser, volume},
    libvirt::error::io,
};

/// Writes a new layer at a temporary path.
pub(crate) type Write<'a> = &'a dyn Fn(&Path) -> Result<(), DriverError>;

/// The space that a layer needs.
#[derive(Clone, Copy, Default)]
pub(crate) struct Room {
    /// The data that is about to be written to it.
    pub(crate) data_bytes: u64,
    /// The size of its disk.
    pub(crate) disk_bytes: u64,
}

impl Room {
    pub(crate) const fn full(disk_bytes: u64) -> Room {
        Room { data_bytes: disk_bytes, disk_bytes }
    }
}

/// All changes are durable when a call returns.
pub(crate) trait Medium {
    /// Adds a layer, which is either missing or complete. One that exists is kept.
    fn add(&self, file: &Path, room: Room, fence: Fence, write: Write) -> Result<(), DriverError>;

    /// Adds an entry whose content does not matter.
    fn add_marker(&self, file: &Path) -> Result<(), DriverError>;

    /// Adds a disk with the content below the boundary `to` of another. A layer that it gets on top has this number.
    fn add_clone(
        &self,
        of: &LayeredDisk,
        to: Layer,
        clone: (&LayeredDisk, Layer),
        fence: Fence,
    ) -> Result<(), DriverError>;

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;

    fn remove(&self, file: &Path) -> io::Result<()>;

    /// Fails if a guest has one of its layers open.
    fn remove_directory(&self, directory: &Path) -> Result<(), DriverError>;

    /// Files grow by themselves.
    fn make_room(&self, _file: &Path, _: Room) -> Result<(), DriverError> {
        Ok(())
    }
}

/// Files in a directory.
#[derive(Default)]
pub(crate) struct Files {
    /// The permanent owner of new files.
    pub(crate) owner: Option<QemuUser>,
}

fn directory_of(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

impl Files {
    fn hand_to_qemu(&self, file: &Path) -> Result<(), DriverError> {
        self.owner.map_or(Ok(()), |user| user.chown(&[file.to_owned()]))
    }
}

impl Medium for Files {
    fn add(&self, file: &Path, _: Room, fence: Fence, write: Write) -> Result<(), DriverError> {
        std::fs::create_dir_all(directory_of(file)).map_err(io("the directory of the disk"))?;
        let partial = disk::partial_path(fence, file);
        write(&partial).and_then(|()| disk::finalize(&partial, file)).inspect_err(|_| {
            let _ = std::fs::remove_file(&partial);
        })?;
        self.hand_to_qemu(file)
    }

    fn add_marker(&self, file: &Path) -> Result<(), DriverError> {
        let directory = directory_of(file);
        std::fs::create_dir_all(directory).map_err(io("the directory of a disk's copy"))?;
        File::create(file).map_err(io("the marker of a disk's copy"))?;
        sync(directory)?;
        directory.parent().map_or(Ok(()), sync)
    }

    fn add_clone(
        &self,
        of: &LayeredDisk,
        to: Layer,
        (disk, layer): (&LayeredDisk, Layer),
        fence: Fence,
    ) -> Result<(), DriverError> {
        std::fs::create_dir_all(directory_of(&disk.first))
            .map_err(io("the directory of the disk"))?;
        let shared = clone::create_top(of, to, &disk.file(layer), fence)?;
        self.hand_to_qemu(&disk.file(layer))?;
        clone::link_layers(of, disk, &shared)?;
        self.hand_to_qemu(&disk.first)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        std::fs::rename(from, to)
    }

    fn remove(&self, file: &Path) -> io::Result<()> {
        std::fs::remove_file(file)?;
        File::open(directory_of(file))?.sync_all()
    }

    fn remove_directory(&self, directory: &Path) -> Result<(), DriverError> {
        volume::remove_directory(directory)
    }
}
