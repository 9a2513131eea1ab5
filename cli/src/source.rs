//! Files of images as people have them: here or on the web, packed or not, and not always what they are said to be.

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
    Part,
    content::{self, Content},
};
use tempfile::NamedTempFile;

use crate::progress::Transfer;
use checksum::{Hashers, Kind, Sum, WrongSum, last_step};

/// A file that is to be part of an image.
pub(crate) struct Source {
    /// What it is; none for a disk in whichever format.
    pub(crate) part: Option<Part>,
    /// Where it is: a path or an address.
    pub(crate) from: String,
    /// Which disk, of an archive with several.
    pub(crate) member: Option<String>,
    /// Whether a raw disk is made qcow2 if that can be done here: what is zero in it need not travel.
    pub(crate) shrink: bool,
}

/// The same, on this machine and looked at.
pub(crate) struct Local {
    pub(crate) part: Part,
    pub(crate) upload: Upload,
    /// What was downloaded, unpacked or converted goes when this does.
    _made: Option<NamedTempFile>,
}

pub(crate) fn is_address(from: &str) -> bool {
    from.starts_with("http://") || from.starts_with("https://")
}

impl Source {
    /// A file that is taken as it is, if nodes take it.
    pub(crate) const fn new(part: Option<Part>, from: String) -> Source {
        Source { part, from, member: None, shrink: false }
    }

    /// Brings it here, proves that it is what was published, unpacks it and looks whether it is what it is said to be.
    pub(crate) async fn get(self, sum: Option<Sum>) -> Result<Local> {
        let download =
            if is_address(&self.from) { Some(download::to_file(&self.from).await?) } else { None };
        // After Ctrl-C it is gone. Then the work ends, so that its temporary files go too.
        let caller = Arc::new(());
        let waits = Arc::downgrade(&caller);
        let local =
            tokio::task::spawn_blocking(move || self.inspect(download, sum, &waits)).await?;
        drop(caller);
        local
    }

    fn inspect(
        self,
        mut made: Option<NamedTempFile>,
        sum: Option<Sum>,
        waits: &Weak<()>,
    ) -> Result<Local> {
        let from = &self.from;
        let path = made.as_ref().map_or(Path::new(from), |file| file.path());
        let mut path: PathBuf =
            path.canonicalize().with_context(|| format!("cannot find {}", path.display()))?;
        let unreadable = || format!("cannot read {from}");
        let mut file = File::open(&path).with_context(unreadable)?;
        let head = head(&mut file).with_context(unreadable)?;
        let mut hashers = None;
        if let Some(sum) = sum {
            let found =
                hash(&mut file, sum.kind == Kind::Sha512, waits).with_context(unreadable)?;
            sum.found_by(&found).map_err(|why| WrongSum(format!("{from} {why}")))?;
            file.rewind().with_context(unreadable)?;
            hashers = Some(found);
        }
        let is_disk = !matches!(self.part, Some(Part::Kernel | Part::Initrd));
        if let (Content::Packed(packing), true) = (Content::of(&head), is_disk) {
            let transfer = Transfer::start(&format!("unpacking {from}"), None);
            let mut unpacked = NamedTempFile::new().context("cannot create a temporary file")?;
            let to = unpacked.as_file_mut();
            let advance = |more| {
                transfer.advance(more);
                expect_caller(waits)
            };
            let unpacking = crate::source::unpack::unpack(packing, file, to, advance);
            hashers = Some(unpacking.with_context(|| {
                format!(
                    "cannot unpack {from}; check that it is complete and that TMPDIR has free space"
                )
            })?);
            path = unpacked.path().to_owned();
            made = Some(unpacked);
        }
        let expect_caller = || expect_caller(waits);
        if self.part.is_none()
            && let Some(disk) = foreign::to_qcow2(&self, &path, &expect_caller)?
        {
            path = disk.path().to_owned();
            (made, hashers) = (Some(disk), None);
        }
        let mut file = File::open(&path).with_context(unreadable)?;
        let head = self::head(&mut file).with_context(unreadable)?;
        let hashers = match hashers {
            Some(hashers) => hashers,
            None => hash(&mut file, false, waits).with_context(unreadable)?,
        };
        let part = self.part.map_or_else(|| Content::of(&head).disk(), Ok);
        let checked =
            part.and_then(|part| content::check(part, &head, hashers.size_bytes).map(|_| part));
        let part = match checked {
            Ok(part) => part,
            Err(why) => bail!("{from} {}", why.replace("FILE", last_step(from))),
        };
        let upload = Upload { path, sha256: hashers.sha256(), size_bytes: hashers.size_bytes };
        Ok(Local { part, upload, _made: made })
    }
}

/// An error once nobody waits for the work any more.
fn expect_caller(waits: &Weak<()>) -> std::io::Result<()> {
    match waits.strong_count() {
        0 => Err(std::io::Error::other("nobody waits for it any more")),
        _ => Ok(()),
    }
}

fn hash(file: &mut File, wants_sha512: bool, waits: &Weak<()>) -> std::io::Result<Hashers> {
    let (mut hashers, mut piece) = (Hashers::default(), vec![0; 1 << 20]);
    hashers.wants_sha512 = wants_sha512;
    loop {
        expect_caller(waits)?;
        match file.read(&mut piece)? {
            0 => return Ok(hashers),
            count => hashers.update(&piece[..count]),
        }
    }
}

/// How a file begins; it is read from its beginning afterwards.
fn head(file: &mut File) -> std::io::Result<Vec<u8>> {
    let mut head = Vec::new();
    file.rewind()?;
    file.by_ref().take(content::HEAD_BYTES as u64).read_to_end(&mut head)?;
    file.rewind()?;
    Ok(head)
}
