//! Volumes: disks that exist independently of VMs. The guest and the driver identify a volume by its serial number,
//! because the guest chooses its own device names.

use std::path::{Path, PathBuf};

use domain::{
    disk::{AttachedVolume, DiskFiles, DiskOwner},
    id::VmId,
};
use drivers::{
    DriverError, ErrorKind, LaunchSpec,
    pool::{vm_directory, volume_directory},
};
use serde::Serialize;

use crate::{
    disk::{
        self, in_use,
        layer::{self, Disk},
        reconcile::remove_synced,
    },
    host::CallContext,
    libvirt::error::io,
};

/// File name of a volume's first layer.
pub(crate) const FIRST_FILE: &str = "disk.qcow2";

/// A volume's `<disk>` element, for a definition or for hotplug.
#[derive(Clone, Debug, Serialize)]
#[serde(rename = "disk")]
pub(crate) struct DiskDevice {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@device")]
    device: &'static str,
    driver: Driver,
    source: Source,
    target: Target,
    serial: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    readonly: Option<ReadOnly>,
}

#[derive(Clone, Debug, Serialize)]
struct ReadOnly {}

#[derive(Clone, Debug, Serialize)]
struct Driver {
    #[serde(rename = "@name")]
    name: &'static str,
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@cache", skip_serializing_if = "Option::is_none")]
    cache: Option<&'static str>,
    #[serde(rename = "@discard")]
    discard: &'static str,
}

/// A disk's file, and whether libvirt must leave its owner unchanged.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Source {
    #[serde(rename = "@file")]
    file: PathBuf,
    #[serde(skip_serializing_if = "Option::is_none")]
    seclabel: Option<Label>,
}

#[derive(Clone, Debug, Serialize)]
struct Label {
    #[serde(rename = "@model")]
    model: &'static str,
    #[serde(rename = "@relabel")]
    relabel: &'static str,
}

#[derive(Clone, Debug, Serialize)]
struct Target {
    #[serde(rename = "@dev")]
    device: String,
    #[serde(rename = "@bus")]
    bus: &'static str,
}

impl Source {
    pub(crate) fn new(file: PathBuf, keeps_owner: bool) -> Source {
        let seclabel = keeps_owner.then_some(Label { model: "dac", relabel: "no" });
        Source { file, seclabel }
    }
}

/// Whether a file belongs to a volume, and not to a disk that was attached outside NovaCron.
pub(crate) fn is_volume(file: &Path) -> bool {
    let parent = file.parent().and_then(Path::parent).and_then(Path::file_name);
    parent.is_some_and(|name| name == "volumes")
}

/// Target names for volumes. They sort after those of the other disks, of which there are fewer than 26.
pub(crate) fn target_names() -> impl Iterator<Item = String> {
    ('a'..='z').map(|letter| format!("vda{letter}"))
}

impl DiskDevice {
    /// `is_pooled` turns off the host's page cache, because several hosts access the file.
    pub(crate) fn new(
        serial: String,
        target: String,
        source: Source,
        is_pooled: bool,
    ) -> DiskDevice {
        DiskDevice {
            kind: "file",
            device: "disk",
            driver: Driver {
                name: "qemu",
                kind: "qcow2",
                cache: is_pooled.then_some("none"),
                discard: "unmap",
            },
            source,
            target: Target { device: target, bus: "virtio" },
            serial,
            readonly: None,
        }
    }

    /// Sets whether the guest can only read the disk.
    pub(crate) fn read_only(self, is_read_only: bool) -> DiskDevice {
        DiskDevice { readonly: is_read_only.then_some(ReadOnly {}), ..self }
    }

    /// The top layer.
    pub(crate) fn file(&self) -> &PathBuf {
        &self.source.file
    }

    /// Serialises the element to XML.
    pub(crate) fn to_xml(&self) -> Result<String, DriverError> {
        quick_xml::se::to_string(self)
            .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))
    }
}

impl CallContext {
    /// The directory of one copy of a volume or of a VM's disks.
    pub(crate) fn files_directory(&self, files: &DiskFiles) -> Result<PathBuf, DriverError> {
        let pool = files.pool.as_ref().map(|(name, id)| self.pools.mounted(name, *id));
        Ok(match (files.owner, pool.transpose()?) {
            (DiskOwner::Volume(id), mount) => {
                volume_directory(mount.unwrap_or_else(|| self.state_directory()), id, files.copy)
            }
            (DiskOwner::Vm(id), Some(pool)) => vm_directory(pool, id, files.copy),
            (DiskOwner::Vm(id), None) => self.own_directory(id, files.copy),
        })
    }

    /// The directory on this host of one copy of a VM's own disks.
    pub(crate) fn own_directory(&self, vm: VmId, copy: u64) -> PathBuf {
        copy_directory(&self.directory(vm), copy)
    }

    pub(crate) fn volume(
        &self,
        launch: &LaunchSpec,
        attachment: &AttachedVolume,
    ) -> Result<Disk, DriverError> {
        let directory = self.files_directory(&attachment.files())?;
        let (since, earlier) = (attachment.since, attachment.earlier_layers.clone());
        let disk = Disk { first: directory.join(FIRST_FILE), since, earlier };
        self.current_copy(launch, disk, attachment.pivot_target.as_ref())
    }

    /// Creates a volume on first use. A volume that was created before may hold data, and is never recreated.
    pub(crate) fn ensure_volume(
        &self,
        launch: &LaunchSpec,
        attachment: &AttachedVolume,
    ) -> Result<Disk, DriverError> {
        let disk = self.volume(launch, attachment)?;
        if disk.first.try_exists().map_err(io("the volume"))? {
            return Ok(disk);
        }
        if attachment.created {
            return Err(layer::missing_disk_error(&disk.first));
        }
        let directory = disk.first.parent().unwrap_or(&disk.first);
        std::fs::create_dir_all(directory).map_err(io("the volume's directory"))?;
        disk::create_empty(launch, &disk.first, attachment.size_mib)?;
        self.chown_if_pooled(&disk.first)?;
        Ok(disk)
    }

    /// Deletes one copy of a volume or of a VM's disks.
    pub(crate) fn remove_copy(&self, files: &DiskFiles) -> Result<(), DriverError> {
        self.cancel_copy((files.owner, files.copy))?;
        let directory = self.files_directory(files)?;
        if let (DiskOwner::Vm(vm), 0, None) = (files.owner, files.copy, &files.pool) {
            self.remove_original_paths(vm)?;
            return remove_own_disks(&directory);
        }
        remove_directory(&directory)
    }

    /// Whether a file is in a pool, where other hosts can access it.
    pub(crate) fn is_pooled(&self, file: &Path) -> bool {
        !file.starts_with(self.state_directory())
    }

    /// Makes QEMU's user the permanent owner of a file if it is in a pool.
    pub(crate) fn chown_if_pooled(&self, file: &Path) -> Result<(), DriverError> {
        if self.is_pooled(file) { self.chown_to_qemu(file) } else { Ok(()) }
    }

    /// Makes QEMU's user the owner of a file.
    pub(crate) fn chown_to_qemu(&self, file: &Path) -> Result<(), DriverError> {
        match self.qemu_user()? {
            Some(user) => user.chown(&[file.to_owned()]),
            None => Ok(()),
        }
    }

    /// Builds the `<source>` element for a file.
    pub(crate) fn source(&self, file: PathBuf) -> Result<Source, DriverError> {
        let keeps_owner = self.is_pooled(&file) && self.qemu_user()?.is_some();
        Ok(Source::new(file, keeps_owner))
    }
}

/// The directory of one copy of a VM's own disks, given that of its instance.
pub(super) fn copy_directory(instance: &Path, copy: u64) -> PathBuf {
    match copy {
        0 => instance.to_owned(),
        copy => instance.join(format!("disks.{copy}")),
    }
}

/// Removes a directory of disks. Fails if a guest has one open: a cluster that was restored from a backup may not know
/// that the disk is in use.
pub(super) fn remove_directory(directory: &Path) -> Result<(), DriverError> {
    let files = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        files => files.map_err(io("the disk's files"))?,
    };
    let mut locked = Vec::new();
    for file in files {
        let file = file.map_err(io("the disk's files"))?;
        if file.file_type().map_err(io("the disk's files"))?.is_file() {
            let path = file.path();
            locked.push((in_use::lock_if_unused(&path)?, path));
        }
    }
    for (_, file) in &locked {
        remove_synced(file)?;
    }
    // An NFS client keeps a removed file in its directory until it is closed.
    drop(locked);
    std::fs::remove_dir_all(directory).map_err(io("the disk's files"))
}

/// Removes the VM's own disks from a directory, and leaves the other files. Fails if a guest has one open.
pub(super) fn remove_own_disks(directory: &Path) -> Result<(), DriverError> {
    let files = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        files => files.map_err(io("the VM's directory"))?,
    };
    let mut locked = Vec::new();
    for file in files {
        let path = file.map_err(io("the VM's directory"))?.path();
        if disk::is_own_disk(&path) {
            let is_layer = path.extension().is_some_and(|extension| extension == "qcow2");
            locked.push((is_layer.then(|| in_use::lock_if_unused(&path)).transpose()?, path));
        }
    }
    locked.iter().try_for_each(|(_, path)| std::fs::remove_file(path).map_err(io("the VM's disk")))
}

/// The error for a guest that does not release a device.
pub(crate) fn not_released_error(what: &str) -> DriverError {
    let message = format!(
        "the guest has not released {what}; stop using it in the guest (unmount a disk), or stop the VM"
    );
    DriverError::new(ErrorKind::Transient, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn volume_xml_has_a_serial_number() {
        let source = Source::new("/pool/disk.4.qcow2".into(), true);
        let device = DiskDevice::new(
            "0199aabbccdd7eef8011".into(),
            target_names().nth(1).unwrap(),
            source,
            true,
        );
        assert_eq!(
            quick_xml::se::to_string(&device).unwrap(),
            "<disk type=\"file\" device=\"disk\">\
             <driver name=\"qemu\" type=\"qcow2\" cache=\"none\" discard=\"unmap\"/>\
             <source file=\"/pool/disk.4.qcow2\"><seclabel model=\"dac\" relabel=\"no\"/></source>\
             <target dev=\"vdab\" bus=\"virtio\"/><serial>0199aabbccdd7eef8011</serial></disk>"
        );
        assert!(device.read_only(true).to_xml().unwrap().ends_with("</serial><readonly/></disk>"));
    }
}
