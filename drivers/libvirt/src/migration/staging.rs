//! Stores incoming layers on the target, and puts them in place when all are complete.
//!
//! Staged files outlive a failed migration, so that the next one need not send them again. A session trusts none of
//! their bytes before it has compared them with the source's.

use std::{
    fs::{File, OpenOptions},
    io::ErrorKind as Io,
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
};

use domain::{disk::Layer, image::FileKind};
use drivers::DriverError;
use serde::{Deserialize, Serialize};

use super::message::{
    CHUNK_BYTES, Call, Chunk, DiskLayout, Reply, Request, TopLayer, ZERO_BLOCK, checksum, transient,
};
use crate::{
    disk::{
        self,
        disk_space::file_system_space,
        in_use::lock_if_unused,
        layer::{self, LayeredDisk},
        qemu_img,
        reconcile::{remove_synced, sync},
    },
    libvirt::error::io,
    store::{ImageFile, disk::Disk},
};

const STAGED: &str = "an incoming layer";

/// The disks that an incoming VM has on this host. Paths of disks are relative to the state directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ExpectedDisks {
    pub(super) fence: u64,
    /// The first file of each disk.
    pub(super) all: Vec<PathBuf>,
    /// The volumes that may hold data. The source must send these.
    pub(super) required: Vec<PathBuf>,
    pub(super) image: Option<BackingFile>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BackingFile {
    pub(super) path: PathBuf,
    /// `qcow2` or `raw`.
    pub(super) format: String,
}

impl BackingFile {
    fn as_file(&self) -> ImageFile<'_> {
        (&self.path, if self.format == "raw" { FileKind::Raw } else { FileKind::Qcow2 })
    }
}

/// Where a VM's incoming layers go.
pub(super) struct Staging {
    /// The driver's state directory.
    pub(super) root: PathBuf,
    /// The directory of the staged files.
    pub(super) directory: PathBuf,
    pub(super) expected: ExpectedDisks,
}

/// One attempt of a source to send all layers.
pub(super) struct Session {
    id: u64,
    disks: Vec<DiskLayout>,
    files: Vec<StagedFile>,
}

struct StagedFile {
    path: PathBuf,
    file_bytes: u64,
    /// The length of the start that is known to equal the source's.
    verified_bytes: u64,
}

impl Staging {
    /// Executes a request. Every error ends the session. No guest of the VM may exist on this host.
    pub(super) fn execute(
        &self,
        session: &mut Option<Session>,
        request: Request,
        read_payload: impl FnOnce(&mut [u8]) -> std::io::Result<()>,
    ) -> Result<Reply, DriverError> {
        let current = session.take().filter(|session| session.id == request.id.session);
        if request.fence != self.expected.fence {
            return Err(transient("the host expects another migration of the VM"));
        }
        let (current, reply) = match (request.call, current) {
            (Call::Begin(disks), _) => self.begin(request.id.session, disks)?,
            (_, None) => return Err(transient("the transfer was interrupted; migrate again")),
            (Call::Compare(chunk), Some(mut current)) => {
                let reply = current.compare(&chunk)?;
                (current, reply)
            }
            (Call::Write { chunk, payload_bytes }, Some(mut current)) => {
                let mut data = vec![0; chunk.length.min(CHUNK_BYTES)];
                let payload_bytes = payload_bytes.min(data.len());
                if read_payload(&mut data[..payload_bytes]).is_err()
                    || checksum(current.id, &data) != chunk.checksum
                {
                    return Err(transient("data arrived damaged; check the host's free space"));
                }
                current.write(&chunk, &data)?;
                (current, Reply::Done)
            }
            (Call::Finish, Some(current)) => return self.finish(&current).map(|()| Reply::Done),
        };
        *session = Some(current);
        Ok(reply)
    }

    fn disk(&self, layout: &DiskLayout) -> LayeredDisk {
        Disk::from_first_file(self.root.join(&layout.first))
    }

    fn staged_path(&self, layout: &DiskLayout, layer: Layer) -> PathBuf {
        let file = Disk::from_first_file(layout.first.clone()).file(layer);
        self.directory.join(file.to_string_lossy().replace('/', "_"))
    }

    /// The image that backs a disk's first layer on this host.
    fn image(&self, layout: &DiskLayout) -> Result<Option<&BackingFile>, DriverError> {
        let Some(name) = &layout.image else { return Ok(None) };
        let image = self.expected.image.as_ref().filter(|image| image.path.ends_with(name));
        image.map(Some).ok_or_else(|| {
            transient(format!(
                "the disk {} is backed by {}, which is not the VM's image; move the VM's disks to a pool",
                layout.first.display(),
                name.display()
            ))
        })
    }

    fn begin(&self, id: u64, disks: Vec<DiskLayout>) -> Result<(Session, Reply), DriverError> {
        let is_sent = |first: &&PathBuf| disks.iter().any(|layout| layout.first == **first);
        if let Some(missing) = self.expected.required.iter().find(|first| !is_sent(first)) {
            let missing = missing.display();
            return Err(transient(format!("the source host lacks the volume {missing}")));
        }
        let mut files = Vec::new();
        for layout in &disks {
            if !self.expected.all.contains(&layout.first) {
                return Err(transient(format!("the VM has no disk {}", layout.first.display())));
            }
            self.image(layout)?;
            files.extend(layout.frozen.iter().map(|frozen| StagedFile {
                path: self.staged_path(layout, frozen.layer),
                file_bytes: frozen.file_bytes,
                verified_bytes: 0,
            }));
        }
        disks.iter().try_for_each(|layout| remove_layers(&self.disk(layout)))?;
        let kept_bytes = self.remove_unusable_files(&files).map_err(io(STAGED))?;
        let frozen = disks.iter().flat_map(|layout| &layout.frozen);
        let allocated_bytes: u64 = frozen.map(|frozen| frozen.allocated_bytes).sum();
        let needed_mib = allocated_bytes.saturating_sub(kept_bytes) >> 20;
        let free_mib = file_system_space(&self.directory)?.free_mib;
        if needed_mib > free_mib {
            return Err(transient(format!(
                "the VM's snapshots and volumes need {needed_mib} MiB, and {free_mib} MiB are free; delete \
                 snapshots, or choose another host"
            )));
        }
        let staged_bytes = files.iter().map(StagedFile::create).collect::<Result<_, _>>();
        let reply = Reply::Begun(staged_bytes.map_err(io(STAGED))?);
        Ok((Session { id, disks, files }, reply))
    }

    /// Removes staged files that the source no longer has, and those with another hard link, which must not be written.
    /// Returns the allocated bytes of the rest.
    fn remove_unusable_files(&self, files: &[StagedFile]) -> std::io::Result<u64> {
        std::fs::create_dir_all(&self.directory)?;
        let mut kept_bytes = 0;
        for entry in std::fs::read_dir(&self.directory)? {
            let path = entry?.path();
            let metadata = path.metadata()?;
            if metadata.nlink() == 1 && files.iter().any(|file| file.path == path) {
                kept_bytes += metadata.blocks() * 512;
            } else {
                std::fs::remove_file(path)?;
            }
        }
        Ok(kept_bytes)
    }

    fn finish(&self, session: &Session) -> Result<(), DriverError> {
        if session.files.iter().any(|file| file.verified_bytes != file.file_bytes) {
            return Err(transient("the source host has not sent all of the VM's layers"));
        }
        session.disks.iter().try_for_each(|layout| self.install(layout))
    }

    /// Replaces a disk's files with the staged ones. The top layer comes last, because libvirt receives the guest only
    /// if it exists.
    fn install(&self, layout: &DiskLayout) -> Result<(), DriverError> {
        let (disk, image) = (self.disk(layout), self.image(layout)?);
        let directory = disk.first.parent().unwrap_or(&self.root);
        std::fs::create_dir_all(directory).map_err(io("the directory of a disk"))?;
        remove_layers(&disk)?;
        for frozen in &layout.frozen {
            let staged = self.staged_path(layout, frozen.layer);
            if let Some(image) = image.filter(|_| frozen.layer == Layer::FIRST) {
                qemu_img::set_backing(&staged, image.as_file())?;
            }
            sync(&staged)?;
            std::fs::hard_link(&staged, disk.file(frozen.layer)).map_err(io(STAGED))?;
        }
        if let Some(top) = &layout.top {
            create_top_layer(&disk, top, image)?;
        }
        disk.top_file()?;
        if let Err(error) = disk::link_base_image(directory) {
            tracing::debug!(%error, "cannot hard-link the backing image");
        }
        directory.ancestors().take_while(|path| path.starts_with(&self.root)).try_for_each(sync)
    }
}

impl Session {
    /// The file that `chunk` continues.
    fn file_of(&mut self, chunk: &Chunk) -> Result<&mut StagedFile, DriverError> {
        let file = self.files.get_mut(chunk.file).filter(|file| {
            chunk.offset == file.verified_bytes
                && chunk.length <= CHUNK_BYTES
                && chunk.offset + chunk.length as u64 <= file.file_bytes
        });
        file.ok_or_else(|| transient("a part of a layer arrived out of order"))
    }

    fn compare(&mut self, chunk: &Chunk) -> Result<Reply, DriverError> {
        let id = self.id;
        let file = self.file_of(chunk)?;
        let mut data = vec![0; chunk.length];
        let read = File::open(&file.path).and_then(|it| it.read_exact_at(&mut data, chunk.offset));
        if read.is_err() || checksum(id, &data) != chunk.checksum {
            return Ok(Reply::Differs);
        }
        file.verified_bytes += chunk.length as u64;
        Ok(Reply::Done)
    }

    fn write(&mut self, chunk: &Chunk, data: &[u8]) -> Result<(), DriverError> {
        let file = self.file_of(chunk)?;
        if let Err(error) = file.write(chunk.offset, data) {
            // The disk may be full, which pauses other guests. And after a failed sync, reads may show lost data.
            let _ = std::fs::remove_file(&file.path);
            return Err(io(STAGED)(error));
        }
        file.verified_bytes += chunk.length as u64;
        Ok(())
    }
}

impl StagedFile {
    /// Creates the file, or cuts an existing one to the layer's length. Returns its length.
    fn create(&self) -> std::io::Result<u64> {
        let file = OpenOptions::new().write(true).create(true).truncate(false).open(&self.path)?;
        let length = file.metadata()?.len().min(self.file_bytes);
        file.set_len(length)?;
        Ok(length)
    }

    /// Writes and syncs data. Zeros beyond the file's old end become holes.
    fn write(&self, offset: u64, data: &[u8]) -> std::io::Result<()> {
        let file = OpenOptions::new().write(true).open(&self.path)?;
        let old_length = file.metadata()?.len();
        let mut position = offset;
        for block in data.chunks(ZERO_BLOCK.len()) {
            if position < old_length || !ZERO_BLOCK.starts_with(block) {
                file.write_all_at(block, position)?;
            }
            position += block.len() as u64;
        }
        file.set_len(position.max(old_length))?;
        file.sync_data()
    }
}

/// Creates the empty layer into which QEMU copies the source's top layer.
fn create_top_layer(
    disk: &LayeredDisk,
    top: &TopLayer,
    image: Option<&BackingFile>,
) -> Result<(), DriverError> {
    let backing = match top.below {
        Some(below) => Some(BackingFile { path: disk.name(below).into(), format: "qcow2".into() }),
        None => image.cloned(),
    };
    let path = disk.file(top.layer);
    let partial_path = path.with_extension("partial");
    remove_synced(&partial_path)?;
    qemu_img::create(
        &partial_path,
        backing.as_ref().map(BackingFile::as_file),
        Some(top.virtual_bytes),
        top.key,
    )?;
    disk::finalize(&partial_path, &path)
}

/// Removes all layers of a disk, since a leftover higher one would become the top. Removes none if a QEMU has locked one.
pub(super) fn remove_layers(disk: &LayeredDisk) -> Result<(), DriverError> {
    let directory = disk.first.parent().unwrap_or(Path::new("/"));
    let entries = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == Io::NotFound => return Ok(()),
        entries => entries.map_err(io("the files of an earlier disk"))?,
    };
    let mut locked = Vec::new();
    for entry in entries {
        let path = entry.map_err(io("the files of an earlier disk"))?.path();
        if layer::split_path(&path).0 == disk.first {
            locked.push((lock_if_unused(&path)?, path));
        }
    }
    locked.iter().try_for_each(|(_, path)| remove_synced(path))
}

#[cfg(test)]
mod tests;
