//! The sizes of volumes. A disk's first layer has room for the whole disk; higher ones are extended as they fill. A guest
//! that outruns this pauses until its layer has grown.

use std::{
    fs::File,
    io::{Error, Result},
    os::unix::fs::{FileExt, OpenOptionsExt},
    path::Path,
};

use super::{Folder, devices::size_bytes, session::Session};
use crate::store::medium::Room;

const MIB: u64 = 1 << 20;

/// A qcow2 layer as it is on its volume.
struct Usage {
    /// The end of its last cluster.
    used_bytes: u64,
    disk_bytes: u64,
}

/// Reads past the host's cache.
fn read(file: &File, offset: u64, length: u64) -> Result<Vec<u8>> {
    const ALIGNMENT: usize = 4_096;
    let length = usize::try_from(length).map_err(Error::other)?;
    let mut buffer = vec![0; length + ALIGNMENT];
    let start = buffer.as_ptr().align_offset(ALIGNMENT);
    file.read_exact_at(&mut buffer[start..start + length], offset)?;
    Ok(buffer[start..start + length].to_vec())
}

impl Usage {
    fn of(layer: &Path) -> Result<Usage> {
        Usage::read(&File::options().read(true).custom_flags(libc::O_DIRECT).open(layer)?)
    }

    /// Finds the last cluster that has a reference count. QEMU writes the counts when the guest flushes or pauses.
    fn read(file: &File) -> Result<Usage> {
        // The driver creates all layers with QEMU's defaults.
        const CLUSTER: u64 = 64 << 10;
        const COUNT_BYTES: u64 = 2;
        const TABLE_CLUSTERS_MAX: u64 = 128;
        let header = read(file, 0, 4_096)?;
        let words = |bytes: &[u8]| {
            bytes.as_chunks().0.iter().copied().map(u64::from_be_bytes).collect::<Vec<_>>()
        };
        let [_, _, cluster_bits, disk_bytes, _, _, table, table_clusters, ..] = words(&header)[..]
        else {
            return Err(Error::other("the header is incomplete"));
        };
        if !header.starts_with(b"QFI\xfb")
            || cluster_bits & 0xffff_ffff != u64::from(CLUSTER.ilog2())
        {
            return Err(Error::other("it is no layer of the driver's"));
        }
        let blocks =
            words(&read(file, table, (table_clusters >> 32).min(TABLE_CLUSTERS_MAX) * CLUSTER)?);
        for (number, block) in blocks.into_iter().enumerate().rev().filter(|(_, block)| *block != 0)
        {
            if let Some(last) = read(file, block, CLUSTER)?.iter().rposition(|byte| *byte != 0) {
                let clusters = (number as u64 * CLUSTER + last as u64) / COUNT_BYTES + 1;
                return Ok(Usage { used_bytes: clusters * CLUSTER, disk_bytes });
            }
        }
        Err(Error::other("it has no reference counts"))
    }

    /// The sizes below which a volume is extended, and to which it is, if this much is going to be written.
    fn limits(&self, room: Room) -> (u64, u64) {
        let disk_bytes = self.disk_bytes.max(room.disk_bytes);
        // qcow2's tables, and the header of LUKS.
        let tables = disk_bytes / 2_048 + 8 * MIB;
        // Clusters that leak in a crash can make a layer larger than its disk.
        let most = (disk_bytes + tables).max(self.used_bytes + 4 * MIB);
        let needed =
            self.used_bytes + room.data_bytes + if room.data_bytes > 0 { tables } else { 0 };
        let spare = (disk_bytes / 16).clamp(16 * MIB, 4_096 * MIB);
        (most.min(needed + spare / 2), most.min(needed + spare))
    }
}

/// The size of a new layer's volume.
pub(super) fn first_size(room: Room) -> u64 {
    Usage { used_bytes: 0, disk_bytes: 0 }.limits(room).1
}

/// Whether a layer still waits to be extended.
pub(crate) fn is_nearly_full(layer: &Path) -> bool {
    let low = Usage::of(layer).map(|usage| usage.limits(Room::default()).0);
    low.is_ok_and(|low| size_bytes(layer).is_ok_and(|size| size < low))
}

impl Session<'_> {
    /// Extends a layer's volume unless it has this room, and some to spare.
    pub(super) fn make_room(&self, folder: &Folder, entry: &str, room: Room) -> Result<()> {
        let layer = self.san.directory(folder).join(entry);
        let (low, wanted) = Usage::of(&layer)?.limits(room);
        if size_bytes(&layer)? >= low {
            return Ok(());
        }
        self.locked(&|| {
            self.check_held(folder)?;
            // The other host of a migration may have extended it.
            self.connect(&self.read()?, folder, false)?;
            if size_bytes(&layer)? >= low {
                return Ok(());
            }
            self.lvm(
                "lvextend",
                &[&format!("--size={}m", wanted.div_ceil(MIB)), &self.path_of(folder, entry)],
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn volume_has_room_for_its_data_and_never_much_more_than_its_disk() {
        // All in MiB: the disk, what is used, what is to be written, and the limits.
        for (disk, used, data, expected) in [
            (65_536, 0, 0, (2_048, 4_096)),
            (65_536, 10_000, 0, (12_048, 14_096)),
            (65_536, 0, 65_536, (65_576, 65_576)),
            (65_536, 100, 1_000, (3_188, 5_236)),
            (65_536, 65_000, 0, (65_576, 65_576)),
            (65_536, 65_575, 0, (65_579, 65_579)),
            (64, 1, 0, (9, 17)),
            (1 << 20, 0, 0, (2_048, 4_096)),
        ] {
            let usage = Usage { used_bytes: used * MIB, disk_bytes: disk * MIB };
            let (low, wanted) = usage.limits(Room { data_bytes: data * MIB, disk_bytes: 0 });
            assert_eq!((low / MIB, wanted / MIB), expected, "{disk} {used} {data}");
        }
    }

    #[test]
    fn used_bytes_end_where_a_file_would() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("layer");
        // With its tables allocated, the second has more than one block of counts.
        for options in ["size=1G", "size=3G,preallocation=metadata"] {
            let created = Command::new("qemu-img")
                .args(["create", "-qf", "qcow2", "-o", options])
                .arg(&file)
                .status();
            let Ok(created) = created else { return };
            assert!(created.success());
            let (opened, bytes) = (
                File::options().read(true).write(true).open(&file).unwrap(),
                file.metadata().unwrap().len(),
            );
            opened.set_len(4 << 30).unwrap();
            assert_eq!(
                Usage::read(&opened).unwrap().used_bytes,
                bytes.next_multiple_of(64 << 10),
                "{options}"
            );
        }
    }
}
