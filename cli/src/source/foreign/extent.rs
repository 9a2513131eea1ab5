//! Byte ranges of files, so that a disk can be read inside its archive.

use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
};

use domain::image::content;

/// The size of a fixed VHD's footer.
const TAIL_BYTES: u64 = 512;

/// A byte range of a file.
#[derive(Clone, Debug)]
pub(super) struct Extent {
    pub(super) path: PathBuf,
    /// The offset; `None` for a whole file.
    pub(super) offset: Option<u64>,
    pub(super) size: u64,
}

impl Extent {
    /// Returns the range of a whole file.
    pub(super) fn whole(path: &Path) -> io::Result<Extent> {
        // Seeking to the end also gives the size of a block device.
        let size = File::open(path)?.seek(SeekFrom::End(0))?;
        Ok(Extent { path: path.to_owned(), offset: None, size })
    }

    fn reader_at(&self, offset: u64, bytes: u64) -> io::Result<impl Read + use<>> {
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(self.offset.unwrap_or(0) + offset))?;
        Ok(file.take(bytes.min(self.size - offset)))
    }

    pub(super) fn reader(&self) -> io::Result<impl Read + use<>> {
        self.reader_at(0, self.size)
    }

    /// Reads the first bytes.
    pub(super) fn head(&self) -> io::Result<Vec<u8>> {
        let mut head = Vec::new();
        self.reader_at(0, content::HEAD_BYTES as u64)?.read_to_end(&mut head)?;
        Ok(head)
    }

    /// Reads the last 512 bytes.
    pub(super) fn tail(&self) -> io::Result<Vec<u8>> {
        let mut tail = Vec::new();
        self.reader_at(self.size.saturating_sub(TAIL_BYTES), TAIL_BYTES)?.read_to_end(&mut tail)?;
        Ok(tail)
    }
}
