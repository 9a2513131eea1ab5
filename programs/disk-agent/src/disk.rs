//! Reads and writes the machine's disk.

use std::{
    fs::File,
    io::{Error, Result, Seek, SeekFrom},
    os::unix::fs::{FileExt, FileTypeExt},
    path::Path,
};

use rustix::fs::{FallocateFlags, OFlags, fallocate, fcntl_setfl};
use twox_hash::XxHash3_128;

use crate::{BATCH_BYTES, Block, Fingerprint, SEGMENT_BYTES, Segments};

/// The size of the disk's two ends, which have the boot sector and both copies of the partition table.
const END_BYTES: usize = 1 << 20;
/// The alignment of buffers for direct I/O.
const ALIGNMENT: usize = 4_096;
static ZEROS: [u8; SEGMENT_BYTES] = [0; SEGMENT_BYTES];

pub(crate) struct Disk {
    file: File,
    pub(crate) size: u64,
    /// The content of both ends. It stays in memory until the commit, so a machine that is reset cannot boot the copy.
    ends: Option<[Vec<u8>; 2]>,
    pub(crate) is_committed: bool,
}

fn small(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

impl Disk {
    pub(crate) fn open(path: &Path, is_writable: bool) -> Result<Disk> {
        let mut file = File::options().read(true).write(is_writable).open(path)?;
        // The device's page cache does not follow the writes of its file systems.
        if !is_writable && file.metadata()?.file_type().is_block_device() {
            fcntl_setfl(&file, OFlags::DIRECT)?;
        }
        let size = file.seek(SeekFrom::End(0))?;
        if small(size) < 2 * END_BYTES {
            return Err(Error::other("the disk is too small"));
        }
        Ok(Disk { file, size, ends: None, is_committed: false })
    }

    pub(crate) fn read(&self, start: u64, known: &[Fingerprint]) -> Result<Segments> {
        let mut buffer = vec![0; SEGMENT_BYTES + ALIGNMENT];
        let padding = buffer.as_ptr().align_offset(ALIGNMENT);
        let (mut result, mut bytes) = (Segments::default(), 0);
        for (offset, known) in (start..self.size).step_by(SEGMENT_BYTES).zip(known) {
            let segment = &mut buffer[padding..][..small(self.size - offset).min(SEGMENT_BYTES)];
            self.file.read_exact_at(segment, offset)?;
            let data = if ZEROS.starts_with(segment) { &[] } else { &*segment };
            let fingerprint = XxHash3_128::oneshot(data).max(1);
            result.fingerprints.push(fingerprint);
            if fingerprint != *known {
                let length = u32::try_from(segment.len()).map_err(Error::other)?;
                result.blocks.push(Block { offset, length, data: data.to_vec() });
                bytes += data.len();
            }
            if bytes >= BATCH_BYTES {
                break;
            }
        }
        Ok(result)
    }

    const fn end_offsets(&self) -> [u64; 2] {
        [0, self.size - END_BYTES as u64]
    }

    pub(crate) fn write(&mut self, blocks: &[Block]) -> Result<()> {
        if self.is_committed {
            return Err(Error::other("the disk is complete"));
        }
        if self.ends.is_none() {
            let empty = [vec![0; END_BYTES], vec![0; END_BYTES]];
            self.write_ends(&empty)?;
            self.ends = Some(empty);
        }
        blocks.iter().try_for_each(|block| self.write_block(block))?;
        self.file.sync_data()
    }

    fn write_block(&mut self, Block { offset, length, data }: &Block) -> Result<()> {
        let end = offset.saturating_add((*length).into());
        if end > self.size || ![0, *length as usize].contains(&data.len()) {
            return Err(Error::other("a block is malformed, or beyond the disk's end"));
        }
        // The block's part in a range, with its data unless that is zeros.
        let within = |from: u64, to: u64| {
            let (from, to) = (from.max(*offset), to.min(end));
            (from < to)
                .then(|| (from, to - from, data.get(small(from - offset)..small(to - offset))))
        };
        let offsets = self.end_offsets();
        for (start, held) in offsets.into_iter().zip(self.ends.iter_mut().flatten()) {
            let Some((at, length, data)) = within(start, start + END_BYTES as u64) else {
                continue;
            };
            let part = &mut held[small(at - start)..][..small(length)];
            match data {
                Some(data) => part.copy_from_slice(data),
                None => part.fill(0),
            }
        }
        match within(END_BYTES as u64, offsets[1]) {
            Some((at, _, Some(data))) => self.file.write_all_at(data, at),
            Some((at, length, None)) => self.write_zeros(at, length),
            None => Ok(()),
        }
    }

    fn write_zeros(&self, at: u64, length: u64) -> Result<()> {
        let with = |mode| fallocate(&self.file, mode | FallocateFlags::KEEP_SIZE, at, length);
        // A device refuses the first unless it can guarantee zeros without writing them.
        Ok(with(FallocateFlags::PUNCH_HOLE).or_else(|_| with(FallocateFlags::ZERO_RANGE))?)
    }

    fn write_ends(&self, ends: &[Vec<u8>; 2]) -> Result<()> {
        ends.iter()
            .zip(self.end_offsets())
            .try_for_each(|(data, at)| self.file.write_all_at(data, at))?;
        self.file.sync_data()
    }

    pub(crate) fn commit(&mut self) -> Result<()> {
        self.write_ends(self.ends.as_ref().ok_or_else(|| Error::other("nothing was written"))?)?;
        self.is_committed = true;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copy_has_no_partition_table_until_its_commit() {
        const SIZE: usize = 3 * END_BYTES + 512;
        let directory = tempfile::tempdir().unwrap();
        let [from, to] = ["from", "to"].map(|name| directory.path().join(name));
        let mut content = vec![7; SIZE];
        std::fs::write(&to, vec![9; SIZE]).unwrap();
        let (mut target, mut known) = (Disk::open(&to, true).unwrap(), vec![0; 13]);
        // The changed range, its new byte, and the number of segments that then differ.
        for (range, byte, expected) in [
            (0..1, 1, 13),
            (0..0, 0, 0),
            (END_BYTES / 2..SIZE - 600, 0, 10),
            (SIZE - 1..SIZE, 3, 1),
        ] {
            content[range].fill(byte);
            std::fs::write(&from, &content).unwrap();
            let read = Disk::open(&from, false).unwrap().read(0, &known).unwrap();
            assert_eq!(read.blocks.len(), expected);
            target.write(&read.blocks).unwrap();
            known = read.fingerprints;
            let written = std::fs::read(&to).unwrap();
            assert!(written.starts_with(&ZEROS) && written.ends_with(&ZEROS));
        }
        assert!(
            target.write(&[Block { offset: SIZE as u64, length: 1, data: Vec::new() }]).is_err()
        );
        target.commit().unwrap();
        assert!(std::fs::read(&to).unwrap() == content && target.write(&[]).is_err());
    }
}
