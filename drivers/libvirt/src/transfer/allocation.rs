//! Reads which clusters one file of a chain allocates. `qemu-img map` would read the tables of the whole chain for every
//! update.

use std::{fs::File, io, os::unix::fs::FileExt, path::Path};

use domain::image::FileKind;

use crate::disk::qcow2::{read_u64, size_bytes};

/// The resolution of a map, bytes.
pub(super) const UNIT: usize = 64 << 10;

const CLUSTER_BITS_OFFSET: u64 = 16;
const L1_TABLE_OFFSET: u64 = 40;
const INCOMPATIBLE_FEATURES_OFFSET: u64 = 72;
/// The features "dirty" and "compression type", which do not change the meaning of the tables.
const KNOWN_FEATURES: u64 = 0b1001;
const OFFSET_MASK: u64 = 0x00ff_ffff_ffff_fe00;
/// An L2 entry that reads as zeros and has no data.
const ZERO_ENTRY: u64 = 1;

/// The most that a file has in one unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Content {
    Nothing,
    Zeros,
    Data,
}

pub(super) struct Allocation {
    file: File,
    size: u64,
    /// The size of a cluster and the offset of the L1 table. Without them, everything counts as data.
    tables: Option<(u64, u64)>,
}

impl Allocation {
    pub(super) fn open(path: &Path, kind: FileKind) -> io::Result<Allocation> {
        let file = File::open(path)?;
        if kind == FileKind::Raw {
            return Ok(Allocation { size: file.metadata()?.len(), file, tables: None });
        }
        let low_half = |offset| read_u64(&file, offset).map(|word| word & 0xffff_ffff);
        let (version, cluster_bits) = (low_half(0)?, low_half(CLUSTER_BITS_OFFSET)?);
        let features = if version < 3 { 0 } else { read_u64(&file, INCOMPATIBLE_FEATURES_OFFSET)? };
        let is_known = features & !KNOWN_FEATURES == 0 && (9..=21).contains(&cluster_bits);
        let l1_table = read_u64(&file, L1_TABLE_OFFSET)?;
        let tables = is_known.then(|| (1 << cluster_bits, l1_table));
        Ok(Allocation { size: size_bytes(&file)?, file, tables })
    }

    /// Raises each unit of `map`, which begins at `start`, to this file's content there. Returns whether it has any.
    pub(super) fn add_to(&self, start: u64, map: &mut [Content]) -> io::Result<bool> {
        let end = self.size.min(start + (map.len() * UNIT) as u64);
        let mut has_content = false;
        let mut mark = |from: u64, to: u64, content: Content| {
            let index = |at: u64| usize::try_from(at.min(end).saturating_sub(start)).unwrap_or(0);
            for unit in &mut map[index(from) / UNIT..index(to).div_ceil(UNIT)] {
                (*unit, has_content) = (content.max(*unit), true);
            }
        };
        let Some((cluster_bytes, l1_table)) = self.tables else {
            mark(start, end, Content::Data);
            return Ok(has_content);
        };
        let (per_table, mut cluster) = (cluster_bytes / 8, start / cluster_bytes);
        while start < end && cluster * cluster_bytes < end {
            let count =
                (per_table - cluster % per_table).min(end.div_ceil(cluster_bytes) - cluster);
            let table = read_u64(&self.file, l1_table + cluster / per_table * 8)? & OFFSET_MASK;
            if table != 0 {
                let mut entries = vec![0; usize::try_from(count * 8).map_err(io::Error::other)?];
                self.file.read_exact_at(&mut entries, table + cluster % per_table * 8)?;
                for (number, entry) in (cluster..).zip(entries.as_chunks::<8>().0) {
                    let content = match u64::from_be_bytes(*entry) {
                        0 => continue,
                        ZERO_ENTRY => Content::Zeros,
                        _ => Content::Data,
                    };
                    mark(number * cluster_bytes, (number + 1) * cluster_bytes, content);
                }
            }
            cluster += count;
        }
        Ok(has_content)
    }
}
