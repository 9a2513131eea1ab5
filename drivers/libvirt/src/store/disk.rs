//! A disk on any kind of storage, and the snapshots that include it.

use std::path::{Path, PathBuf};

use domain::disk::Layer;
use drivers::DriverError;
use serde::{Deserialize, Serialize};

use super::{
    path::{DiskPath, Kind},
    rbd,
};
use crate::disk::layer::{LayeredDisk, SUFFIX};

/// A disk of a VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Disk<Location = DiskPath> {
    /// The file of the disk's first (lowest) layer, such as `root.qcow2`. Layer 4 is then `root.4.qcow2` in the same
    /// directory. On Ceph it is the name of an image, without the suffix.
    pub(crate) first: Location,
    /// The disk is in every snapshot of the VM with a higher layer number than this. `Layer::FIRST` for a VM's own
    /// disks.
    pub(crate) since: Layer,
    /// Layers of older snapshots that also include the disk, possibly snapshots of other VMs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) earlier: Vec<Layer>,
}

/// A directory of disks. Those in a [`Path`] are known to be layered.
pub(crate) trait Directory {
    type Entry;

    /// The first layer of the disk with this name.
    fn first_layer(self, name: &str) -> Self::Entry;
}

impl<P: AsRef<Path> + ?Sized> Directory for &P {
    type Entry = PathBuf;

    fn first_layer(self, name: &str) -> PathBuf {
        self.as_ref().join(format!("{name}{SUFFIX}"))
    }
}

impl Directory for &DiskPath {
    type Entry = DiskPath;

    fn first_layer(self, name: &str) -> DiskPath {
        match &self.0 {
            Kind::File(path) | Kind::Lvm(path) => path.first_layer(name).into(),
            Kind::Rbd(_) => self.join(name),
        }
    }
}

impl<Location> Disk<Location> {
    /// A disk that the VM was created with, and that is therefore in all its snapshots.
    pub(crate) fn from_first_file(first: Location) -> Self {
        Disk { first, since: Layer::FIRST, earlier: Vec::new() }
    }

    /// Like `from_first_file`, for the disk with this name in a directory.
    pub(crate) fn named(directory: impl Directory<Entry = Location>, name: &str) -> Self {
        Disk::from_first_file(directory.first_layer(name))
    }

    fn at<Other>(&self, first: Other) -> Disk<Other> {
        Disk { first, since: self.since, earlier: self.earlier.clone() }
    }

    /// Whether the snapshot with this layer includes the disk.
    pub(crate) fn is_in_snapshot(&self, snapshot: Layer) -> bool {
        snapshot > self.since || self.earlier.contains(&snapshot)
    }

    /// The layers of this disk that snapshots need, and that must not be merged. `snapshots` has the layer of each
    /// snapshot of the VM.
    pub(crate) fn kept_layers(&self, snapshots: &[Layer]) -> Vec<Layer> {
        let newer = snapshots.iter().filter(|layer| **layer > self.since);
        self.earlier.iter().chain(newer).copied().collect()
    }
}

impl Disk {
    /// The same disk in another directory.
    pub(crate) fn in_directory(&self, directory: &DiskPath) -> Disk {
        self.at(directory.first_layer(self.first.name().trim_end_matches(SUFFIX)))
    }

    /// The location of a layer.
    pub(crate) fn path(&self, layer: Layer) -> DiskPath {
        match &self.first.0 {
            Kind::File(first) | Kind::Lvm(first) => self.at(first.clone()).file(layer).into(),
            Kind::Rbd(_) if layer == Layer::FIRST => self.first.clone(),
            Kind::Rbd(spec) => rbd::path(&format!("{spec}.{}", layer.as_u64())),
        }
    }

    /// The disk's qcow2 layers. `None` if the storage keeps snapshots itself, so that QEMU has no layers to switch or merge.
    pub(crate) fn layered(&self) -> Option<LayeredDisk> {
        self.require_layered().ok()
    }

    /// Like `layered`, for work that is impossible without layers.
    pub(crate) fn require_layered(&self) -> Result<LayeredDisk, DriverError> {
        Ok(self.at(self.first.require_path()?.to_owned()))
    }
}

impl LayeredDisk {
    pub(crate) fn to_disk(&self) -> Disk {
        self.at(self.first.clone().into())
    }
}
