//! The .mf file beside an OVF file, with lines such as `SHA256(disk1.vmdk)= 9f86…`.

use std::io::{self, Read};

use anyhow::{Context, Result, bail, ensure};
use percent_encoding::percent_decode_str;
use sha2::digest::DynDigest;

use super::DiskFile;
use crate::{progress::TransferBar, text};

/// The checksums of an exported VM's files.
#[derive(Clone, Debug)]
pub(crate) struct Manifest {
    file: DiskFile,
    sums: Vec<Sum>,
}

#[derive(Clone, Debug)]
struct Sum {
    algorithm: String,
    name: String,
    hex: String,
}

impl Manifest {
    /// Reads the manifests beside an OVF file. They have its name, unless somebody has renamed it.
    pub(crate) fn of(descriptor: &DiskFile) -> Result<Vec<Manifest>> {
        let folder = &descriptor.folder;
        let stem = descriptor.name.rsplit_once('.').map_or(descriptor.name.as_str(), |it| it.0);
        if let Some(own) = folder.find(&format!("{stem}.mf")) {
            return Ok(vec![Manifest::read(own)?]);
        }

        let mut names = folder.names();
        names.retain(|name| name.to_lowercase().ends_with(".mf") && !name.starts_with("._"));
        let others = names.iter().filter_map(|name| folder.find(name)).map(Manifest::read);
        // In a directory, other programs have files with this extension too.
        others.filter(|manifest| manifest.is_ok() || folder.is_archive()).collect()
    }

    fn read(file: DiskFile) -> Result<Manifest> {
        let text = file.read_text_bytes().and_then(|bytes| text::decode(&bytes));
        let text = text.with_context(|| format!("cannot read {file}"))?;
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        let sums = lines.map(|line| {
            parse(line).with_context(|| {
                format!("{file} has a line that is no checksum; copy it again, or remove it")
            })
        });

        Ok(Manifest { sums: sums.collect::<Result<_>>()?, file })
    }

    /// Compares a file, or each of its pieces, with its checksum. Returns whether it has one.
    pub(crate) fn verify(
        &self,
        file: &DiskFile,
        check_cancelled: &dyn Fn() -> io::Result<()>,
    ) -> Result<bool> {
        let pieces = file.pieces().into_iter().filter(|name| *name != file.name);
        let files =
            pieces.map(|name| DiskFile { folder: file.folder.clone(), name }).chain([file.clone()]);

        let mut has_sum = false;
        for file in files {
            for sum in self.sums.iter().filter(|sum| self.is_for(sum, &file)) {
                let found = digest(&file, &sum.algorithm, check_cancelled)?;
                ensure!(
                    found == sum.hex,
                    "{file} does not match its checksum in {}; copy or export it again",
                    self.file.name
                );
                has_sum = true;
            }
        }
        Ok(has_sum)
    }

    /// Exporters write a name as it is, or as in a URL. If the folder has no such file, it is one that was moved.
    fn is_for(&self, sum: &Sum, file: &DiskFile) -> bool {
        let decoded = percent_decode_str(&sum.name).decode_utf8_lossy();
        let names = [sum.name.as_str(), &decoded];

        match names.iter().find_map(|name| self.file.folder.find(name)) {
            Some(named) => {
                named.identity() == file.identity() && named.pieces().len() == file.pieces().len()
            }
            None => names.iter().any(|name| name.eq_ignore_ascii_case(&file.name)),
        }
    }
}

fn parse(line: &str) -> Option<Sum> {
    let (algorithm, rest) = line.split_once('(')?;
    let (name, hex) = rest.rsplit_once(')')?;

    let algorithm = algorithm.trim().to_lowercase().replace("sha2-", "sha").replace('-', "");
    let hex = hex.trim().strip_prefix('=')?.trim().to_lowercase();

    let digits = match algorithm.as_str() {
        "sha1" => 40,
        "sha256" => 64,
        "sha512" => 128,
        _ => hex.len(),
    };
    (hex.len() == digits).then(|| Sum {
        algorithm,
        name: name.trim_start_matches("./").to_owned(),
        hex,
    })
}

fn digest(
    file: &DiskFile,
    algorithm: &str,
    check_cancelled: &dyn Fn() -> io::Result<()>,
) -> Result<String> {
    let mut hasher: Box<dyn DynDigest> = match algorithm {
        "sha1" => Box::new(sha1::Sha1::default()),
        "sha256" => Box::new(sha2::Sha256::default()),
        "sha512" => Box::new(sha2::Sha512::default()),
        _ => bail!(
            "the checksum of {file} is a {algorithm}, which is not supported; check it yourself, and remove its line"
        ),
    };

    let unreadable = || format!("cannot read {file}");
    let transfer = TransferBar::start(&format!("verifying {file}"), file.size_bytes().ok());
    let mut reader = file.reader().with_context(unreadable)?;
    let mut chunk = vec![0; 1 << 20];

    loop {
        check_cancelled()?;
        match reader.read(&mut chunk).with_context(unreadable)? {
            0 => return Ok(hex::encode(hasher.finalize())),
            count => {
                hasher.update(&chunk[..count]);
                transfer.advance(count as u64);
            }
        }
    }
}
