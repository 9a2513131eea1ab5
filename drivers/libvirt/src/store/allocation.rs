//! The parts of a disk that one file or image has. For a file, its tables are read: `qemu-img map` would read those of
//! the whole chain for every update.

use std::{fs::File, io, ops::Range, os::unix::fs::FileExt, path::Path};

use domain::image::FileKind;

use crate::disk::qcow2::{read_u64, size_bytes};

/// The resolution of a map, bytes.
pub(crate) const UNIT: usize = 64 << 10;

/// More ranges would not fit into a message to the node.
pub(crate) const RANGES_MAX: usize = 8_192;

const CLUSTER_BITS_OFFSET: u64 = 16;
pub(super) const L1_TABLE_OFFSET: u64 = 40;
const INCOMPATIBLE_FEATURES_OFFSET: u64 = 72;
/// The features "dirty" and "compression type", which do not change the meaning of the tables.
const KNOWN_FEATURES: u64 = 0b1001;
pub(super) const OFFSET_MASK: u64 = 0x00ff_ffff_ffff_fe00;
/// An L2 entry that reads as zeros and has no data.
const ZERO_ENTRY: u64 = 1;

/// The most that a file has in one unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Content {
    Nothing,
    Zeros,
    Data,
}

pub(crate) enum Allocation {
    /// Ranges of data, in order and without overlaps.
    Ranges(Vec<Range<u64>>),
    Qcow2(Tables),
}

pub(crate) struct Tables {
    file: File,
    size: u64,
    cluster_bytes: u64,
    /// The offset of the L1 table.
    l1_table: u64,
}

impl Allocation {
    pub(crate) fn open(path: &Path, kind: FileKind) -> io::Result<Allocation> {
        let file = File::open(path)?;
        let all_data = |size| Allocation::Ranges(std::iter::once(0..size).collect());
        if kind == FileKind::Raw {
            return Ok(all_data(file.metadata()?.len()));
        }
        let low_half = |offset| read_u64(&file, offset).map(|word| word & 0xffff_ffff);
        let (version, cluster_bits) = (low_half(0)?, low_half(CLUSTER_BITS_OFFSET)?);
        let features = if version < 3 { 0 } else { read_u64(&file, INCOMPATIBLE_FEATURES_OFFSET)? };
        let (size, l1_table) = (size_bytes(&file)?, read_u64(&file, L1_TABLE_OFFSET)?);
        if features & !KNOWN_FEATURES != 0 || !(9..=21).contains(&cluster_bits) {
            return Ok(all_data(size));
        }
        Ok(Allocation::Qcow2(Tables { file, size, cluster_bytes: 1 << cluster_bits, l1_table }))
    }

    /// Raises each unit of `map`, which begins at `start`, to the content there. Returns whether it has any.
    pub(crate) fn add_to(&self, start: u64, map: &mut [Content]) -> io::Result<bool> {
        let end = start + (map.len() * UNIT) as u64;
        let mut has_content = false;
        let mut mark = |range: &Range<u64>, content: Content| {
            let index = |at: u64| usize::try_from(at.min(end).saturating_sub(start)).unwrap_or(0);
            for unit in &mut map[index(range.start) / UNIT..index(range.end).div_ceil(UNIT)] {
                (*unit, has_content) = (content.max(*unit), true);
            }
        };
        match self {
            Allocation::Ranges(ranges) => {
                let from = &ranges[ranges.partition_point(|range| range.end <= start)..];
                from.iter()
                    .take_while(|range| range.start < end)
                    .for_each(|it| mark(it, Content::Data));
            }
            Allocation::Qcow2(tables) => tables.visit(start..end.min(tables.size), &mut mark)?,
        }
        Ok(has_content)
    }
}

impl Tables {
    /// Calls `mark` for each allocated cluster in a range.
    fn visit(
        &self,
        Range { start, end }: Range<u64>,
        mark: &mut dyn FnMut(&Range<u64>, Content),
    ) -> io::Result<()> {
        let Tables { file, cluster_bytes, l1_table, .. } = self;
        let (per_table, mut cluster) = (cluster_bytes / 8, start / cluster_bytes);
        while start < end && cluster * cluster_bytes < end {
            let count =
                (per_table - cluster % per_table).min(end.div_ceil(*cluster_bytes) - cluster);
            let table = read_u64(file, l1_table + cluster / per_table * 8)? & OFFSET_MASK;
            if table != 0 {
                let mut entries = vec![0; usize::try_from(count * 8).map_err(io::Error::other)?];
                file.read_exact_at(&mut entries, table + cluster % per_table * 8)?;
                for (number, entry) in (cluster..).zip(entries.as_chunks::<8>().0) {
                    let content = match u64::from_be_bytes(*entry) {
                        0 => continue,
                        ZERO_ENTRY => Content::Zeros,
                        _ => Content::Data,
                    };
                    mark(&(number * cluster_bytes..end.min((number + 1) * cluster_bytes)), content);
                }
            }
            cluster += count;
        }
        Ok(())
    }
}

/// Adds a range to ranges that are in order. It must not begin before the last one.
pub(crate) fn append(ranges: &mut Vec<Range<u64>>, range: Range<u64>) {
    match ranges.last_mut() {
        Some(last) if last.end >= range.start => last.end = last.end.max(range.end),
        Some(_) | None => ranges.push(range),
    }
}

/// The ranges of a disk of `size` bytes in which any of these has content.
pub(crate) fn ranges(all: &[Allocation], size: u64) -> io::Result<Vec<Range<u64>>> {
    const UNITS: usize = 8_192;
    let mut ranges = Vec::new();
    for start in (0..size).step_by(UNITS * UNIT) {
        let mut map = [Content::Nothing; UNITS];
        all.iter().try_for_each(|it| it.add_to(start, &mut map).map(drop))?;
        for (at, _) in (start..size).step_by(UNIT).zip(map).filter(|it| it.1 > Content::Nothing) {
            append(&mut ranges, at..size.min(at + UNIT as u64));
        }
    }
    Ok(ranges)
}

/// Joins the ranges with the smallest gaps between them, until at most `count_max` are left.
pub(crate) fn coarsen(mut ranges: Vec<Range<u64>>, count_max: usize) -> Vec<Range<u64>> {
    let mut gap = 1;
    while ranges.len() > count_max {
        gap *= 2;
        ranges.dedup_by(|next, last| {
            let is_near = next.start - last.end < gap;
            last.end = if is_near { next.end } else { last.end };
            is_near
        });
    }
    ranges
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn coarser_ranges_cover_the_finer_ones() {
        let ranges = vec![0..1, 2..3, 50..51, 55..60, 900..901];
        assert_eq!(coarsen(ranges.clone(), 5), ranges);
        assert_eq!(coarsen(ranges.clone(), 3), [0..3, 50..60, 900..901]);
        assert_eq!(coarsen(ranges, 2), [0..60, 900..901]);
    }
}
