//! A disk is a stack of layers, each a qcow2 file that rests on an earlier one. **The highest layer that there is, is the
//! one that is written**: no list says so, so nothing can disagree with the files.
//!
//! A layer that was begun and not written yet shows what lies below it. So whatever was interrupted, a guest that starts
//! with the highest one finds what was written last.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use domain::disk::Layer;
use drivers::{DriverError, ErrorKind};
use serde::{Deserialize, Serialize};

use crate::{disk::qcow2, libvirt::error::io};

/// A disk of a VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Disk {
    /// The file that it was made with: `root.qcow2`. Its layer 4 is `root.4.qcow2` beside it.
    pub(crate) first: PathBuf,
    /// The VM's snapshots after this layer have the disk.
    pub(crate) since: Layer,
    /// So do the snapshots with these older layers, perhaps of other VMs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) earlier: Vec<Layer>,
}

const SUFFIX: &str = ".qcow2";

/// The first file of the disk that a file is a layer of, and which. A file of any other name is a disk by itself.
pub(crate) fn of(file: &Path) -> (PathBuf, Layer) {
    let name = file.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let parts = name.strip_suffix(SUFFIX).and_then(|name| name.rsplit_once('.'));
    let numbered = parts.and_then(|(stem, number)| {
        let number: u64 = number.parse().ok().filter(|it: &u64| it.to_string() == number)?;
        (number > 0).then(|| (file.with_file_name(format!("{stem}{SUFFIX}")), number))
    });
    numbered.map_or_else(
        || (file.to_owned(), Layer::FIRST),
        |(first, number)| (first, Layer::from_u64(number)),
    )
}

impl Disk {
    /// One that a VM was made with.
    pub(crate) fn own(first: PathBuf) -> Disk {
        Disk { first, since: Layer::FIRST, earlier: Vec::new() }
    }

    /// The same disk in another directory.
    pub(crate) fn within(&self, directory: &Path) -> Disk {
        let first = directory.join(self.first.file_name().unwrap_or_default());
        Disk { first, ..self.clone() }
    }

    /// The file of a layer.
    pub(crate) fn file(&self, layer: Layer) -> PathBuf {
        if layer == Layer::FIRST {
            return self.first.clone();
        }
        self.first.with_extension(format!("{}{SUFFIX}", layer.as_u64()))
    }

    /// What a file rests on is said by its name alone, so that a directory is whole wherever it lies.
    pub(crate) fn name(&self, layer: Layer) -> String {
        self.file(layer).file_name().unwrap_or_default().to_string_lossy().into_owned()
    }

    /// Whether the snapshot with this layer has the disk.
    pub(crate) fn is_in(&self, snapshot: Layer) -> bool {
        snapshot > self.since || self.earlier.contains(&snapshot)
    }

    /// The layers that must not be merged, given those of the VM's snapshots.
    pub(crate) fn kept(&self, snapshots: &[Layer]) -> Vec<Layer> {
        let newer = snapshots.iter().filter(|layer| **layer > self.since);
        self.earlier.iter().chain(newer).copied().collect()
    }

    /// The layers that there are.
    pub(crate) fn stack(&self) -> Result<Stack, DriverError> {
        let mut layers = BTreeMap::new();
        let directory = self.first.parent().unwrap_or(&self.first);
        let files = match std::fs::read_dir(directory) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                return Ok(Stack::default());
            }
            files => files.map_err(io("the VM's disks"))?,
        };
        for file in files {
            let path = file.map_err(io("the VM's disks"))?.path();
            let (first, layer) = of(&path);
            if first == self.first {
                layers.insert(layer, self.below(&path)?);
            }
        }
        Ok(Stack(layers))
    }

    /// The layer of this disk on which a file rests. The lowest rests on an image, or on nothing.
    fn below(&self, file: &Path) -> Result<Option<Layer>, DriverError> {
        let opened = std::fs::File::open(file).map_err(io("the VM's disk"))?;
        let below = qcow2::backing(&opened).map_err(io("the VM's disk"))?;
        let Some(below) = below.filter(|below| below.is_relative()) else { return Ok(None) };
        match of(&self.first.with_file_name(&below)) {
            (first, layer) if first == self.first => Ok(Some(layer)),
            _ => {
                let message =
                    format!("{} rests on {}, which is unknown", file.display(), below.display());
                Err(DriverError::new(ErrorKind::Permanent, message))
            }
        }
    }

    /// The file that is written. Of a disk that lacks any part of it nobody may make do with the rest.
    pub(crate) fn written(&self) -> Result<PathBuf, DriverError> {
        let stack = self.stack()?;
        match stack.top() {
            Some(top) if stack.is_whole() => Ok(self.file(top)),
            Some(_) | None => Err(missing(&self.first)),
        }
    }
}

/// The failure of whoever needs a disk that was written to and is not there.
pub(crate) fn missing(disk: &Path) -> DriverError {
    let message = format!(
        "the VM's disk {} is missing: mount its file system and start the VM again; if the disk is lost for good, \
         delete the VM",
        disk.display()
    );
    DriverError::new(ErrorKind::Permanent, message)
}

/// The layers of a disk, and the one on which each rests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stack(BTreeMap<Layer, Option<Layer>>);

/// What makes a stack smaller and changes nothing for anybody.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tidy {
    /// Nobody needs the layer.
    Remove(Layer),
    /// What `top` holds goes into `base`, on which it rests; `above` then rests on `base`, and `top` goes.
    Merge { top: Layer, base: Layer, above: Option<Layer> },
}

impl Stack {
    /// The highest, which is written.
    pub(crate) fn top(&self) -> Option<Layer> {
        self.0.last_key_value().map(|(layer, _)| *layer)
    }

    /// All of them.
    pub(crate) fn layers(&self) -> impl Iterator<Item = Layer> {
        self.0.keys().copied()
    }

    /// The one on which a layer rests.
    pub(crate) fn below(&self, layer: Layer) -> Option<Layer> {
        self.0.get(&layer).copied().flatten()
    }

    /// Those that are higher than a layer.
    pub(crate) fn higher_than(&self, layer: Layer) -> impl Iterator<Item = Layer> {
        self.0.keys().copied().filter(move |other| *other > layer)
    }

    /// A layer and all that lies below it.
    pub(crate) fn chain(&self, layer: Layer) -> impl Iterator<Item = Layer> {
        std::iter::successors(Some(layer), move |layer| self.below(*layer))
    }

    /// Whether it has what each layer rests on, and what the disk was made with.
    fn is_whole(&self) -> bool {
        self.0.contains_key(&Layer::FIRST)
            && self.0.values().flatten().all(|below| self.0.contains_key(below))
    }

    fn above(&self, layer: Layer) -> impl Iterator<Item = Layer> {
        self.0.iter().filter(move |(_, below)| **below == Some(layer)).map(|(above, _)| *above)
    }

    /// What can be tidied up. Into a layer that another disk rests on, too, nothing is written.
    pub(crate) fn tidy(&self, kept: &[Layer], is_shared: impl Fn(Layer) -> bool) -> Vec<Tidy> {
        let top = self.top();
        let step = |layer: Layer| {
            let mut above = self.above(layer);
            let (above, others) = (above.next(), above.next());
            if kept.contains(&layer) || others.is_some() {
                return None;
            }
            if above.is_none() && top != Some(layer) {
                return Some(Tidy::Remove(layer));
            }
            let base = self.below(layer)?;
            // What was the highest is not there afterwards, and the one below must be it.
            let would_be_written = top != Some(layer)
                || self.0.keys().rev().nth(1).is_some_and(|highest| *highest == base);
            let is_free = self.above(base).count() == 1 && !is_shared(base);
            (is_free && would_be_written).then_some(Tidy::Merge { top: layer, base, above })
        };
        self.0.keys().filter_map(|layer| step(*layer)).collect()
    }
}

#[cfg(test)]
mod tests;
