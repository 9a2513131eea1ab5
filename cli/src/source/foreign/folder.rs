//! The places of an exported VM's files: a directory, or an .ova archive.

use std::{
    fmt,
    io::{self, Read},
    os::unix::fs::MetadataExt,
    path::{Component, Path, PathBuf},
    sync::Arc,
};

use encoding_rs::UTF_8;

use super::{archive, extent::Extent};

/// The largest configuration or manifest, MiB.
const TEXT_MIB_MAX: usize = 4;

/// A directory, or a directory in an archive.
#[derive(Clone, Debug)]
pub(crate) struct Folder {
    /// The directory, or the archive.
    path: PathBuf,
    /// The archive's files, by their paths from the directory of its .ovf file.
    members: Option<Arc<[(String, Extent)]>>,
}

/// A file in a folder. It may be in pieces: `NAME.000000000` and so on.
#[derive(Clone, Debug)]
pub(crate) struct DiskFile {
    pub(crate) folder: Folder,
    pub(crate) name: String,
}

impl Folder {
    pub(crate) fn directory(path: &Path) -> Folder {
        Folder { path: path.to_owned(), members: None }
    }

    /// Returns the .ovf file in an archive. `None` if it has none.
    pub(crate) fn descriptor_in(archive: &Path) -> io::Result<Option<DiskFile>> {
        let members = archive::members(archive)?;

        // macOS adds a file `._NAME` with each file's attributes.
        let is_ovf = |name: &&String| {
            name.to_lowercase().ends_with(".ovf") && !last_part(name).starts_with("._")
        };
        let mut descriptors = members.iter().map(|(name, _)| name).filter(is_ovf);
        let Some(path) = descriptors.next().cloned() else { return Ok(None) };
        if let Some(other) = descriptors.find(|other| **other != path) {
            let message = format!(
                "it has both {path} and {other}; unpack it with `tar -xf`, and import each"
            );
            return Err(io::Error::other(message));
        }

        let name = last_part(&path);
        let directory = &path[..path.len() - name.len()];
        let members = members
            .into_iter()
            .filter_map(|(name, extent)| Some((name.strip_prefix(directory)?.to_owned(), extent)));
        let folder = Folder { path: archive.to_owned(), members: Some(members.collect()) };
        Ok(Some(DiskFile { folder, name: name.to_owned() }))
    }

    pub(crate) const fn is_archive(&self) -> bool {
        self.members.is_some()
    }

    /// The names of the files at its top.
    pub(crate) fn names(&self) -> Vec<String> {
        match &self.members {
            Some(members) => members.iter().map(|(name, _)| name.clone()).collect(),
            None => {
                let entries = self.path.join(".").read_dir().into_iter().flatten().flatten();
                entries.map(|it| it.file_name().to_string_lossy().into_owned()).collect()
            }
        }
    }

    /// Finds a file by a path that a configuration has. That path cannot leave the folder.
    pub(crate) fn find(&self, name: &str) -> Option<DiskFile> {
        let is_inside = Path::new(name)
            .components()
            .all(|it| matches!(it, Component::Normal(_) | Component::CurDir));
        let existing =
            |name: String| Some(DiskFile { folder: self.clone(), name }).filter(DiskFile::exists);
        if !is_inside || name.is_empty() {
            return None;
        }

        // Windows and macOS ignore letter case.
        existing(name.to_owned()).or_else(|| {
            let mut similar =
                self.names().into_iter().filter(|it| it.to_lowercase() == name.to_lowercase());
            similar.next().filter(|_| similar.next().is_none()).and_then(existing)
        })
    }

    fn has(&self, name: &str) -> bool {
        match &self.members {
            Some(members) => members.iter().any(|(it, _)| it == name),
            None => self.path.join(name).metadata().is_ok_and(|it| !it.is_dir()),
        }
    }

    pub(super) fn extent(&self, name: &str) -> io::Result<Extent> {
        match &self.members {
            Some(members) => members
                .iter()
                .rfind(|(it, _)| it == name)
                .map(|it| it.1.clone())
                .ok_or(io::ErrorKind::NotFound.into()),
            None => Extent::whole(&std::path::absolute(self.path.join(name))?),
        }
    }
}

fn last_part(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

impl DiskFile {
    pub(crate) fn at(path: &Path) -> DiskFile {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        DiskFile { folder: Folder::directory(path.parent().unwrap_or(Path::new(""))), name }
    }

    /// A file in the same directory.
    pub(super) fn sibling(&self, name: &str) -> DiskFile {
        let directory = &self.name[..self.name.len() - last_part(&self.name).len()];
        DiskFile { folder: self.folder.clone(), name: format!("{directory}{name}") }
    }

    fn exists(&self) -> bool {
        self.pieces().iter().all(|name| self.folder.has(name))
    }

    /// The names of its pieces, or else its own.
    pub(super) fn pieces(&self) -> Vec<String> {
        let numbered = (0..).map(|number| format!("{}.{number:09}", self.name));
        let pieces: Vec<_> = numbered.take_while(|name| self.folder.has(name)).collect();
        if pieces.is_empty() || self.folder.has(&self.name) {
            vec![self.name.clone()]
        } else {
            pieces
        }
    }

    /// Reads all its pieces, one after the other.
    pub(super) fn reader(&self) -> io::Result<Box<dyn Read>> {
        let mut all: Box<dyn Read> = Box::new(io::empty());
        for name in self.pieces() {
            all = Box::new(all.chain(self.folder.extent(&name)?.reader()?));
        }
        Ok(all)
    }

    pub(crate) fn size_bytes(&self) -> io::Result<u64> {
        self.pieces().iter().map(|name| Ok(self.folder.extent(name)?.size)).sum()
    }

    /// Reads a file that should be a text. Of a larger file that is none, it returns the beginning, which tells what it is.
    pub(crate) fn read_text_bytes(&self) -> io::Result<Vec<u8>> {
        const BYTES_MAX: usize = TEXT_MIB_MAX << 20;
        let limit = BYTES_MAX as u64 + 1;

        let mut bytes = Vec::new();
        match self.folder.members {
            Some(_) => self.reader()?.take(limit).read_to_end(&mut bytes)?,
            // It may be a pipe.
            None => std::fs::File::open(self.folder.path.join(&self.name))?
                .take(limit)
                .read_to_end(&mut bytes)?,
        };

        if bytes.len() > BYTES_MAX && !UTF_8.decode(&bytes).0.contains('\0') {
            let problem =
                format!("it is larger than {TEXT_MIB_MAX} MiB; remove its comments and notes");
            return Err(io::Error::other(problem));
        }
        Ok(bytes)
    }

    /// A value that is equal for all names of one file.
    pub(crate) fn identity(&self) -> Option<(u64, u64, Option<u64>)> {
        let extent = self.folder.extent(self.pieces().first()?).ok()?;
        let metadata = extent.path.metadata().ok()?;
        Some((metadata.dev(), metadata.ino(), extent.offset))
    }
}

impl fmt::Display for DiskFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.folder.members {
            Some(_) => write!(f, "{} in {}", self.name, self.folder.path.display()),
            None => self.folder.path.join(&self.name).display().fmt(f),
        }
    }
}
