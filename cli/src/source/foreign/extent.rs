//! A file, or a part of one: a disk is read where it lies in its archive.

use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
};

use domain::image::content;

/// Bytes at the end in which a fixed vhd has its header.
const TAIL_BYTES: u64 = 512;

/// Bytes in a row of a file.
#[derive(Clone, Debug)]
pub(super) struct Extent {
    pub(super) path: PathBuf,
    /// Where it begins; none for a whole file.
    pub(super) at: Option<u64>,
    pub(super) size: u64,
}

impl Extent {
    /// All of a file.
    pub(super) fn whole(path: &Path) -> io::Result<Extent> {
        // The end of a block device is known by going there.
        let size = File::open(path)?.seek(SeekFrom::End(0))?;
        Ok(Extent { path: path.to_owned(), at: None, size })
    }

    fn read(&self, at: u64, bytes: u64) -> io::Result<impl Read + use<>> {
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(self.at.unwrap_or(0) + at))?;
        Ok(file.take(bytes.min(self.size - at)))
    }

    pub(super) fn reader(&self) -> io::Result<impl Read + use<>> {
        self.read(0, self.size)
    }

    /// How it begins.
    pub(super) fn head(&self) -> io::Result<Vec<u8>> {
        let mut head = Vec::new();
        self.read(0, content::HEAD_BYTES as u64)?.read_to_end(&mut head)?;
        Ok(head)
    }

    /// How it ends.
    pub(super) fn tail(&self) -> io::Result<Vec<u8>> {
        let mut tail = Vec::new();
        self.read(self.size.saturating_sub(TAIL_BYTES), TAIL_BYTES)?.read_to_end(&mut tail)?;
        Ok(tail)
    }
}
