//! A disk is a stack of layers, each a qcow2 file backed by an earlier one. **The guest writes to the highest layer
//! that exists.** This is recorded nowhere else, so nothing can disagree with the files.
//!
//! A new, unwritten layer shows the content of the layers below it. So after any interruption, a guest that starts from
//! the highest layer sees its latest writes.

use std::{
    collections::BTreeMap,
    fs::File,
    path::{Path, PathBuf},
};

use domain::disk::Layer;
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Serialize};

use crate::{
    disk::qcow2,
    libvirt::error::io,
    store::{lvm, rbd},
};

/// A disk of a VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Disk {
    /// The file of the disk's first (lowest) layer, such as `root.qcow2`. Layer 4 is then `root.4.qcow2` in the same
    /// directory. On Ceph it is the name of an image, without the suffix.
    pub(crate) first: PathBuf,
    /// The disk is in every snapshot of the VM with a higher layer number than this. `Layer::FIRST` for a VM's own
    /// disks.
    pub(crate) since: Layer,
    /// Layers of older snapshots that also include the disk, possibly snapshots of other VMs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) earlier: Vec<Layer>,
}

const SUFFIX: &str = ".qcow2";

fn suffix(path: &Path) -> &'static str {
    if rbd::is_rbd(path) { "" } else { SUFFIX }
}

/// Splits a layer's path into the disk's first file and the layer. A file without a layer number is its own first
/// layer.
pub(crate) fn split_path(file: &Path) -> (PathBuf, Layer) {
    let (name, suffix) =
        (file.file_name().and_then(|name| name.to_str()).unwrap_or_default(), suffix(file));
    let parts = name.strip_suffix(suffix).and_then(|name| name.rsplit_once('.'));
    let numbered = parts.and_then(|(stem, number)| {
        let number: u64 = number.parse().ok().filter(|it: &u64| it.to_string() == number)?;
        (number > 0).then(|| (file.with_file_name(format!("{stem}{suffix}")), number))
    });
    numbered.map_or_else(
        || (file.to_owned(), Layer::FIRST),
        |(first, number)| (first, Layer::from_u64(number)),
    )
}

/// The path of an entry in a directory of any store.
pub(crate) fn join(directory: &Path, name: &str) -> PathBuf {
    if rbd::is_rbd(directory) { rbd::join(directory, name) } else { directory.join(name) }
}

/// The name that [`join`] was given.
pub(crate) fn entry_name(path: &Path) -> &str {
    rbd::name_in_directory(path).or_else(|| path.file_name()?.to_str()).unwrap_or_default()
}

impl Disk {
    /// A disk that the VM was created with, and that is therefore in all its snapshots.
    pub(crate) fn from_first_file(first: PathBuf) -> Disk {
        Disk { first, since: Layer::FIRST, earlier: Vec::new() }
    }

    /// Like `from_first_file`, for the disk with this name in a directory.
    pub(crate) fn named(directory: &Path, name: &str) -> Disk {
        Disk::from_first_file(join(directory, &format!("{name}{}", suffix(directory))))
    }

    /// The same disk in another directory.
    pub(crate) fn in_directory(&self, directory: &Path) -> Disk {
        let name = entry_name(&self.first).trim_end_matches(SUFFIX);
        Disk { first: Disk::named(directory, name).first, ..self.clone() }
    }

    /// Whether it is a stack of files. The methods that read its layers need that.
    pub(crate) fn is_layered(&self) -> bool {
        !rbd::is_rbd(&self.first)
    }

    /// The file of a layer.
    pub(crate) fn file(&self, layer: Layer) -> PathBuf {
        if layer == Layer::FIRST {
            return self.first.clone();
        }
        match self.is_layered() {
            true => self.first.with_extension(format!("{}{SUFFIX}", layer.as_u64())),
            false => format!("{}.{}", self.first.display(), layer.as_u64()).into(),
        }
    }

    /// A layer's file name. Backing paths are only file names, so that a directory of layers can be moved.
    pub(crate) fn name(&self, layer: Layer) -> String {
        self.file(layer).file_name().unwrap_or_default().to_string_lossy().into_owned()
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

    /// Reads the existing layers from the directory.
    pub(crate) fn stack(&self) -> Result<LayerStack, DriverError> {
        let mut layers = BTreeMap::new();
        let directory = self.first.parent().unwrap_or(&self.first);
        let files = match std::fs::read_dir(directory) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                return Ok(LayerStack::default());
            }
            files => files.map_err(io("the VM's disks"))?,
        };
        for file in files {
            let path = file.map_err(io("the VM's disks"))?.path();
            let (first, layer) = split_path(&path);
            if first == self.first {
                layers.insert(layer, self.below(&path)?);
            }
        }
        Ok(LayerStack(layers))
    }

    /// The layer that backs `file`. `None` for the lowest layer, which is backed by an image or by nothing.
    fn below(&self, file: &Path) -> Result<Option<Layer>, DriverError> {
        let opened = File::open(file).map_err(io("the VM's disk"))?;
        let below = qcow2::backing_file(&opened).map_err(io("the VM's disk"))?;
        let Some(below) = below.filter(|below| below.is_relative()) else { return Ok(None) };
        match split_path(&self.first.with_file_name(&below)) {
            (first, layer) if first == self.first => Ok(Some(layer)),
            _ => {
                let message =
                    format!("{} has the unknown backing file {}", file.display(), below.display());
                Err(DriverError::new(ErrorKind::Permanent, message))
            }
        }
    }

    /// Returns the lowest layer in the chain of `layer` that has the same content and size. It passes only layers that
    /// were never written, and that are not in `kept`.
    pub(crate) fn lowest_equal(
        &self,
        mut layer: Layer,
        kept: &[Layer],
    ) -> Result<Layer, DriverError> {
        let adds_nothing = |layer, below| {
            let (upper, lower) = (File::open(self.file(layer))?, File::open(self.file(below))?);
            Ok(qcow2::is_blank(&upper)? && qcow2::size_bytes(&upper)? == qcow2::size_bytes(&lower)?)
        };
        while let Some(below) = self.below(&self.file(layer))?
            && !kept.contains(&layer)
            && adds_nothing(layer, below).map_err(io("a layer of the disk"))?
        {
            layer = below;
        }
        Ok(layer)
    }

    /// The file of the top layer. Fails if any layer is missing: an incomplete disk must never be used.
    pub(crate) fn top_file(&self) -> Result<PathBuf, DriverError> {
        let stack = self.stack()?;
        match stack.top() {
            Some(top) if stack.is_complete() => Ok(self.file(top)),
            Some(_) | None => Err(missing_disk_error(&self.first)),
        }
    }
}

/// The error for a missing disk that has been written to.
pub(crate) fn missing_disk_error(disk: &Path) -> DriverError {
    let remedy = match disk {
        _ if rbd::is_rbd(disk) => "restore its image",
        _ if lvm::is_lvm(disk) => "restore its logical volume",
        _ => "mount its file system",
    };
    let message = format!(
        "the VM's disk {} is missing: {remedy} and start the VM again; if the disk is lost for good, delete the VM",
        disk.display()
    );
    DriverError::new(ErrorKind::Permanent, message)
}

pub(crate) fn missing_layer(disk: &Disk, layer: Layer) -> DriverError {
    DriverError::new(ErrorKind::NotFound, format!("the layer {} is missing", disk.name(layer)))
}

pub(crate) fn disk_in_use_error(disk: &Disk) -> DriverError {
    let message =
        format!("the disk {} is in use; stop the guest that has it", disk.first.display());
    DriverError::new(ErrorKind::Conflict, message)
}

/// The layers of a disk, each with its backing layer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LayerStack(BTreeMap<Layer, Option<Layer>>);

/// A step that removes a layer without changing the content of any disk or snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LayerCleanup {
    /// The layer is unused.
    Remove(Layer),
    /// Commits `top` into its backing layer `base`, rebases `above` onto `base`, and removes `top`.
    Merge { top: Layer, base: Layer, above: Option<Layer> },
}

impl LayerStack {
    /// The highest layer, which the guest writes.
    pub(crate) fn top(&self) -> Option<Layer> {
        self.0.last_key_value().map(|(layer, _)| *layer)
    }

    pub(crate) fn layers(&self) -> impl Iterator<Item = Layer> {
        self.0.keys().copied()
    }

    /// The backing layer of `layer`.
    pub(crate) fn below(&self, layer: Layer) -> Option<Layer> {
        self.0.get(&layer).copied().flatten()
    }

    pub(crate) fn higher_than(&self, layer: Layer) -> impl Iterator<Item = Layer> {
        self.0.keys().copied().filter(move |other| *other > layer)
    }

    /// A layer and its backing chain, from the top down.
    pub(crate) fn chain(&self, layer: Layer) -> impl Iterator<Item = Layer> {
        std::iter::successors(Some(layer), move |layer| self.below(*layer))
    }

    /// Whether the first layer and every backing layer exist.
    fn is_complete(&self) -> bool {
        self.0.contains_key(&Layer::FIRST)
            && self.0.values().flatten().all(|below| self.0.contains_key(below))
    }

    fn above(&self, layer: Layer) -> impl Iterator<Item = Layer> {
        self.0.iter().filter(move |(_, below)| **below == Some(layer)).map(|(above, _)| *above)
    }

    /// Lists the possible cleanup steps. Keeps the snapshots' layers in `kept`, and never merges into a layer that is
    /// shared with another disk.
    pub(crate) fn cleanup_steps(
        &self,
        kept: &[Layer],
        is_shared: impl Fn(Layer) -> bool,
    ) -> Vec<LayerCleanup> {
        let top = self.top();
        let step = |layer: Layer| {
            let mut above = self.above(layer);
            let (above, others) = (above.next(), above.next());
            if kept.contains(&layer) || others.is_some() {
                return None;
            }
            if above.is_none() && top != Some(layer) {
                return Some(LayerCleanup::Remove(layer));
            }
            let base = self.below(layer)?;
            // If the top layer is merged, its base must become the highest layer.
            let base_becomes_top = top != Some(layer)
                || self.0.keys().rev().nth(1).is_some_and(|highest| *highest == base);
            let can_write_base = self.above(base).count() == 1 && !is_shared(base);
            (can_write_base && base_becomes_top).then_some(LayerCleanup::Merge {
                top: layer,
                base,
                above,
            })
        };
        self.0.keys().filter_map(|layer| step(*layer)).collect()
    }
}

#[cfg(test)]
mod tests;
