//! Identifies one of a VM's disks.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::id::VolumeId;

/// One of a VM's disks. Its text form names the disk in backups and in the driver protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DiskId {
    /// `root`: the disk that came from the image or from adoption.
    Root,
    /// `disk-0`: the disk at this position in the spec.
    Data(u8),
    /// `volume-ID`: an attached volume.
    Volume(VolumeId),
}

impl fmt::Display for DiskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DiskId::Root => f.write_str("root"),
            DiskId::Data(position) => write!(f, "disk-{position}"),
            DiskId::Volume(id) => write!(f, "volume-{id}"),
        }
    }
}

impl FromStr for DiskId {
    type Err = String;

    fn from_str(text: &str) -> Result<DiskId, String> {
        let disk = match text.split_once('-') {
            None => (text == "root").then_some(DiskId::Root),
            Some(("disk", position)) => position.parse().ok().map(DiskId::Data),
            Some(("volume", id)) => id.parse().ok().map(DiskId::Volume),
            Some(_) => None,
        };
        disk.ok_or_else(|| format!("{text:?} is not the name of a disk"))
    }
}
