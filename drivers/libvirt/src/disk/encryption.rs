//! Encrypted layers: qcow2 files with a LUKS header.
//!
//! **A layer names its own key**: the header's UUID is the key's id. So a new layer takes the key of the one below, and
//! no caller has to know that a disk is encrypted. The node sends the keys; they stay in this process's memory.

use std::{
    collections::BTreeMap,
    fs::File,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    process::Command,
};

use backup_job::disk_key;
use domain::id::DiskKeyId;
use drivers::{DiskKey, DriverError, Encryption, ErrorKind, LaunchSpec};
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::qcow2;
use crate::{
    context::{Libvirt, Stores},
    host::LibvirtHost,
    libvirt::error::io,
    store::{disk::Disk, path::qemu_options},
};

const LAYER: &str = "a layer of the disk";
/// The place of the UUID in a LUKS header, where it is text.
const UUID_OFFSET: u64 = 168;
const UUID_BYTES: usize = 36;

static KEYS: Mutex<BTreeMap<DiskKeyId, DiskKey>> = Mutex::new(BTreeMap::new());

impl Encryption for LibvirtHost {
    fn add_key(&self, id: DiskKeyId, key: DiskKey) {
        add_key(id, key);
    }
}

pub(crate) fn add_key(id: DiskKeyId, key: DiskKey) {
    KEYS.lock().insert(id, key);
}

/// The passphrase, unless the node has not sent it to this process.
fn passphrase(id: DiskKeyId) -> Option<String> {
    KEYS.lock().get(&id).cloned().map(DiskKey::into_text)
}

/// Gives a tool of QEMU a key.
pub(crate) fn give_key(command: &mut Command, id: DiskKeyId) -> std::io::Result<()> {
    let missing = || std::io::Error::other(format!("the node has not sent the disk's key {id}"));
    disk_key::give(command, &id.to_string(), &passphrase(id).ok_or_else(missing)?)
}

/// Gives a tool of QEMU the key that the disk with this name needs, if any.
pub(crate) fn unlock(command: &mut Command, name: &Path) -> std::io::Result<()> {
    let Some(id) = disk_key::id_in(name) else { return Ok(()) };
    give_key(command, id.parse().map_err(std::io::Error::other)?)
}

/// The key of a qcow2 file. `None` if it is not encrypted.
pub(crate) fn key_of(file: &Path) -> Result<Option<DiskKeyId>, DriverError> {
    let read = || {
        let opened = File::open(file)?;
        let Some(header) = qcow2::luks_header(&opened)? else { return Ok(None) };
        let mut id = [0; UUID_BYTES];
        opened.read_exact_at(&mut id, header + UUID_OFFSET)?;
        String::from_utf8_lossy(&id).parse().map(Some).map_err(std::io::Error::other)
    };
    read().map_err(io(LAYER))
}

/// Writes the key's id into a new encrypted file.
pub(super) fn label(file: &Path, id: DiskKeyId) -> Result<(), DriverError> {
    let write = || {
        let opened = File::options().read(true).write(true).open(file)?;
        let header = qcow2::luks_header(&opened)?.ok_or(std::io::ErrorKind::InvalidData)?;
        opened.write_all_at(id.to_string().as_bytes(), header + UUID_OFFSET)?;
        opened.sync_data()
    };
    write().map_err(io(LAYER))
}

/// The layers that back a file and are encrypted if it is, from the top down. Only an image may follow them.
pub(crate) fn layers_below(file: &Path) -> Result<Vec<PathBuf>, DriverError> {
    let is_encrypted = key_of(file)?.is_some();
    let mut layers: Vec<PathBuf> = Vec::new();
    loop {
        let upper = layers.last().map_or(file, PathBuf::as_path);
        let backing =
            File::open(upper).and_then(|it| qcow2::backing_file(&it)).map_err(io(LAYER))?;
        match backing.map(|name| upper.with_file_name("").join(name)) {
            Some(lower)
                if is_layer(&lower)
                    && !layers.contains(&lower)
                    && key_of(&lower)?.is_some() == is_encrypted =>
            {
                layers.push(lower)
            }
            Some(_) | None => return Ok(layers),
        }
    }
}

/// Whether a path is that of a layer. The files of images have no extension.
pub(crate) fn is_layer(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "qcow2")
}

/// The name by which QEMU's tools open a qcow2 file with its backing chain. Each encrypted layer needs the key.
pub(crate) fn qemu_name(file: &Path) -> Result<PathBuf, DriverError> {
    let Some(key) = key_of(file)? else { return Ok(file.to_owned()) };
    Ok(json_name(qemu_options(file), key, layers_below(file)?.len()))
}

/// Like `qemu_name`, for a tool that does not open the backing chain.
pub(super) fn qemu_name_without_backing(file: &Path) -> Result<PathBuf, DriverError> {
    Ok(key_of(file)?.map_or_else(|| file.to_owned(), |key| json_name(qemu_options(file), key, 0)))
}

/// QEMU's name for encrypted qcow2 content in `storage`, with this many encrypted layers below it.
pub(crate) fn json_name(storage: Value, key: DiskKeyId, depth: usize) -> PathBuf {
    let layer = || json!({ disk_key::OPTION: disk_key::object(&key.to_string()) });
    let mut options = (0..depth).fold(layer(), |below, _| {
        let mut upper = layer();
        upper["backing"] = below;
        upper
    });
    (options["driver"], options["file"]) = ("qcow2".into(), storage);
    format!("json:{options}").into()
}

/// The file that QEMU opens first for a name. `None` if the disk is no file.
pub(crate) fn file_in(name: &Path) -> Option<PathBuf> {
    let Some(options) = name.to_str().and_then(|name| name.strip_prefix("json:")) else {
        return Some(name.to_owned());
    };
    serde_json::from_str::<Value>(options).ok()?["file"]["filename"].as_str().map(Into::into)
}

impl Libvirt<'_> {
    /// Gives libvirt a key under its id, if this process has it. libvirt keeps it only in memory, and never returns it.
    pub(crate) fn define_key(&self, id: DiskKeyId) -> Result<(), DriverError> {
        let Some(passphrase) = passphrase(id) else { return Ok(()) };
        let xml = format!("<secret ephemeral='yes' private='yes'><uuid>{id}</uuid></secret>");
        let secret = self.connect()?.define_secret_xml(&xml, 0);
        secret
            .and_then(|it| it.set_value(passphrase.as_bytes(), 0))
            .map_err(|error| self.failed(&error))
    }
}

impl Stores<'_> {
    /// Checks the encryption of all the VM's disks. Until a move has ended, some may have only their plain original.
    pub(crate) fn check_encrypted(&self, launch: &LaunchSpec) -> Result<(), DriverError> {
        if launch.disks.keys().next().is_none() || launch.disks.may_have_pivoted() {
            return Ok(());
        }
        self.desired_disks(launch)?.iter().try_for_each(|it| self.check_key(&it.disk, it.key))
    }

    /// Fails if a disk that must have this key has plain text, or another key.
    pub(crate) fn check_key(&self, disk: &Disk, key: Option<DiskKeyId>) -> Result<(), DriverError> {
        if key.is_none() || self.store(disk)?.key(disk)? == key {
            return Ok(());
        }
        let message = format!(
            "the disk {} has a layer that is not encrypted with its key; restore it from a backup",
            disk.first
        );
        Err(DriverError::new(ErrorKind::Permanent, message))
    }
}

#[cfg(test)]
mod tests;
