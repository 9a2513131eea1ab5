//! Prepares an image's files for upload: downloads, verifies, unpacks and converts them.

pub(crate) mod canary;
pub(crate) mod catalogue;
pub(crate) mod checksum;
pub(crate) mod download;
pub(crate) mod foreign;
mod unpack;

use std::{
    fs::File,
    io::{Read, Seek},
    path::{Path, PathBuf},
    sync::{Arc, Weak},
};

use anyhow::{Context, Result, bail};
use client::Upload;
use domain::image::{
    FileKind,
    content::{self, Content},
};
use tempfile::NamedTempFile;

use crate::progress::TransferBar;
use checksum::{Algorithm, Checksum, ChecksumMismatch, Hashers, file_name};

/// The source of one file of an image.
pub(crate) struct Source {
    /// Its role in the image; `None` for a disk in any format.
    pub(crate) part: Option<FileKind>,
    /// A path or URL.
    pub(crate) from: String,

    /// Whether it is a disk that need not boot, so that any bytes are a raw disk.
    pub(crate) is_data: bool,
}

/// A checked local file, ready for upload.
pub(crate) struct LocalFile {
    pub(crate) part: FileKind,
    pub(crate) upload: Upload,
    /// The downloaded, unpacked or converted file, which is deleted on drop.
    _temporary: Option<NamedTempFile>,
}

pub(crate) fn is_url(from: &str) -> bool {
    from.starts_with("http://") || from.starts_with("https://")
}

impl Source {
    /// Returns a source that is converted only if nodes do not accept its format.
    pub(crate) const fn new(part: Option<FileKind>, from: String) -> Source {
        Source { part, from, is_data: false }
    }

    fn format_of(&self, head: &[u8]) -> Result<FileKind, String> {
        let content = Content::of(head);
        if self.is_data && matches!(content, Content::Unknown) {
            return Ok(FileKind::Raw);
        }
        content.disk_format()
    }

    /// Downloads the file if necessary, verifies its checksum, unpacks it, and checks its format.
    pub(crate) async fn fetch(self, sum: Option<Checksum>) -> Result<LocalFile> {
        let download =
            if is_url(&self.from) { Some(download::to_file(&self.from).await?) } else { None };
        run_blocking(move |alive| self.prepare(download, sum, alive)).await
    }

    fn prepare(
        self,
        mut temporary: Option<NamedTempFile>,
        sum: Option<Checksum>,
        alive: &Weak<()>,
    ) -> Result<LocalFile> {
        let from = &self.from;
        let path = temporary.as_ref().map_or(Path::new(from), |file| file.path());
        let mut path: PathBuf =
            path.canonicalize().with_context(|| format!("cannot find {}", path.display()))?;
        let unreadable = || format!("cannot read {from}");
        let mut file = File::open(&path).with_context(unreadable)?;
        let head = head(&mut file).with_context(unreadable)?;
        let mut hashers = None;
        if let Some(sum) = sum {
            let found = hash(&mut file, sum.algorithm == Algorithm::Sha512, alive)
                .with_context(unreadable)?;
            sum.verify(&found).map_err(|reason| ChecksumMismatch(format!("{from} {reason}")))?;
            file.rewind().with_context(unreadable)?;
            hashers = Some(found);
        }
        let is_disk = !matches!(self.part, Some(FileKind::Kernel | FileKind::Initrd));
        if let (Content::Compressed(compression), true) = (Content::of(&head), is_disk) {
            let transfer = TransferBar::start(&format!("unpacking {from}"), None);
            let mut unpacked = NamedTempFile::new().context("cannot create a temporary file")?;
            let to = unpacked.as_file_mut();
            let advance = |more| {
                transfer.advance(more);
                check_cancelled(alive)
            };
            let unpacking = crate::source::unpack::unpack(compression, file, to, advance);
            hashers = Some(unpacking.with_context(|| {
                format!(
                    "cannot unpack {from}; check that it is complete and that TMPDIR has free space"
                )
            })?);
            path = unpacked.path().to_owned();
            temporary = Some(unpacked);
        }
        let check_cancelled = || check_cancelled(alive);
        if self.part.is_none()
            && let Some(disk) = foreign::to_qcow2(&self, &path, &check_cancelled)?
        {
            path = disk.path().to_owned();
            (temporary, hashers) = (Some(disk), None);
        }
        let mut file = File::open(&path).with_context(unreadable)?;
        let head = self::head(&mut file).with_context(unreadable)?;
        let hashers = match hashers {
            Some(hashers) => hashers,
            None => hash(&mut file, false, alive).with_context(unreadable)?,
        };
        let part = self.part.map_or_else(|| self.format_of(&head), Ok);
        let checked =
            part.and_then(|part| content::check(part, &head, hashers.size_bytes).map(|_| part));
        let part = match checked {
            Ok(part) => part,
            Err(reason) => bail!("{from} {}", reason.replace("FILE", file_name(from))),
        };
        let upload = Upload { path, sha256: hashers.sha256(), size_bytes: hashers.size_bytes };
        Ok(LocalFile { part, upload, _temporary: temporary })
    }
}

/// Runs long work on a thread. Ctrl-C drops this future; the work notices that through [`check_cancelled`], stops, and
/// deletes its temporary files.
pub(crate) async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce(&Weak<()>) -> Result<T> + Send + 'static,
) -> Result<T> {
    let caller = Arc::new(());
    let alive = Arc::downgrade(&caller);

    let result = tokio::task::spawn_blocking(move || work(&alive)).await?;
    drop(caller);
    result
}

/// Fails once the caller has been cancelled.
pub(crate) fn check_cancelled(alive: &Weak<()>) -> std::io::Result<()> {
    match alive.strong_count() {
        0 => Err(std::io::Error::other("the command was cancelled")),
        _ => Ok(()),
    }
}

/// The SHA-256 of a file, in hexadecimal.
pub(crate) fn sha256(path: &Path, alive: &Weak<()>) -> std::io::Result<String> {
    Ok(hash(&mut File::open(path)?, false, alive)?.sha256())
}

fn hash(file: &mut File, wants_sha512: bool, alive: &Weak<()>) -> std::io::Result<Hashers> {
    let (mut hashers, mut chunk) = (Hashers::default(), vec![0; 1 << 20]);
    hashers.wants_sha512 = wants_sha512;
    loop {
        check_cancelled(alive)?;
        match file.read(&mut chunk)? {
            0 => return Ok(hashers),
            count => hashers.update(&chunk[..count]),
        }
    }
}

/// Reads the start of a file, and rewinds it.
fn head(file: &mut File) -> std::io::Result<Vec<u8>> {
    let mut head = Vec::new();
    file.rewind()?;
    file.by_ref().take(content::HEAD_BYTES as u64).read_to_end(&mut head)?;
    file.rewind()?;
    Ok(head)
}
