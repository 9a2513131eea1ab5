//! The files of an export. They are made in a hidden directory beside their target, and appear only when all are complete.

use std::{
    fmt::Write as _,
    fs::{self, File, Permissions},
    io::{self, BufWriter, Read},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    sync::Weak,
};

use anyhow::{Context, Result, ensure};
use foreign::ApplianceDisk;
use tempfile::{NamedTempFile, TempDir};

use crate::{
    exit::Exit,
    partial_file::{PREFIX, directory_of},
    progress::Spinner,
    source::{
        check_cancelled,
        foreign::{ensure_qemu_img, export_disk},
        run_blocking, sha256,
    },
};

pub(super) struct Package {
    target: PathBuf,
    vm: String,
    is_archive: bool,
    work: TempDir,
    disks: Vec<ApplianceDisk>,
}

impl Package {
    /// Refuses a target that has data, since an export never replaces anything.
    pub(super) fn begin(target: &Path, vm: &str) -> Result<Package> {
        let shown = target.display();
        let extension =
            target.extension().and_then(|it| it.to_str()).unwrap_or_default().to_lowercase();
        let is_archive = extension == "ova";

        let is_other_file = ["ovf", "qcow2", "vmdk", "raw", "img", "tar", "zip", "gz"]
            .contains(&extension.as_str());
        let text = format!("an export is a directory or an .ova file, which {shown} does not name");
        ensure!(!is_other_file || target.is_dir(), Exit::Usage(text));

        let is_empty =
            !is_archive && target.read_dir().is_ok_and(|mut entries| entries.next().is_none());
        let text = format!(
            "{shown} exists already; name a new file or an empty directory, such as {}",
            target.join(vm).display()
        );
        let text = if target.is_dir() {
            text
        } else {
            format!("{shown} exists already; remove it, or choose another name")
        };
        ensure!(is_empty || target.symlink_metadata().is_err(), Exit::Usage(text));
        ensure_qemu_img()?;

        // A rename cannot cross file systems, and an empty target can be a mount point.
        let parent = if is_empty { target } else { directory_of(target) };
        ensure!(
            parent.is_dir(),
            Exit::Usage(format!("{} is not a directory; create it first", parent.display()))
        );
        let work = tempfile::Builder::new()
            .prefix(PREFIX)
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(parent);
        let work = work.with_context(|| format!("cannot write to {}", parent.display()))?;
        Ok(Package {
            target: target.to_owned(),
            vm: vm.to_owned(),
            is_archive,
            work,
            disks: Vec::new(),
        })
    }

    pub(super) const fn is_archive(&self) -> bool {
        self.is_archive
    }

    pub(super) fn disks(&self) -> &[ApplianceDisk] {
        &self.disks
    }

    pub(super) fn temporary_file(&self) -> Result<NamedTempFile> {
        NamedTempFile::new_in(&self.work).context("cannot create a temporary file")
    }

    pub(super) async fn add_disk(
        &mut self,
        name: String,
        raw: NamedTempFile,
        size_bytes: u64,
    ) -> Result<()> {
        let extension = if self.is_archive { "vmdk" } else { "qcow2" };
        let file = format!("{}-disk{}.{extension}", self.vm, self.disks.len() + 1);
        let path = self.work.path().join(&file);

        let _spinner = Spinner::start(&format!("converting {name}"));
        let file_bytes = run_blocking(move |alive| {
            export_disk(raw.path(), &path, extension, &|| check_cancelled(alive))?;
            Ok(path.metadata()?.len())
        });

        self.disks.push(ApplianceDisk { name, file, file_bytes: file_bytes.await?, size_bytes });
        Ok(())
    }

    /// Adds the checksums, and gives the files their names. Returns these.
    pub(super) async fn finish(self, descriptor: String, settings: String) -> Result<Vec<PathBuf>> {
        let unwritable = format!("cannot write {}", self.target.display());
        let _spinner = Spinner::start("writing checksums");

        let finished = run_blocking(move |alive| {
            let names = self.describe(&descriptor, alive)?;
            if self.is_archive { self.pack(&names, alive) } else { self.move_out(names, &settings) }
        });
        finished.await.context(unwritable)
    }

    /// Writes the OVF file and its manifest. Returns all names in the order that an archive must have.
    fn describe(&self, descriptor: &str, alive: &Weak<()>) -> Result<Vec<String>> {
        let work = self.work.path();
        let (ovf, manifest) = (format!("{}.ovf", self.vm), format!("{}.mf", self.vm));
        fs::write(work.join(&ovf), descriptor)?;

        let mut names: Vec<_> =
            [ovf].into_iter().chain(self.disks.iter().map(|it| it.file.clone())).collect();
        let mut sums = String::new();
        for name in &names {
            _ = writeln!(sums, "SHA256({name})= {}", sha256(&work.join(name), alive)?);
        }

        fs::write(work.join(&manifest), sums)?;
        names.insert(1, manifest);
        Ok(names)
    }

    fn pack(&self, names: &[String], alive: &Weak<()>) -> Result<Vec<PathBuf>> {
        let archive = self.temporary_file()?;
        let mut builder = tar::Builder::new(BufWriter::with_capacity(1 << 20, archive.as_file()));

        for name in names {
            let path = self.work.path().join(name);
            let file = File::open(&path)?;

            let mut header = tar::Header::new_ustar();
            header.set_metadata_in_mode(&file.metadata()?, tar::HeaderMode::Deterministic);
            builder.append_data(&mut header, name, Cancellable { file, alive })?;
            fs::remove_file(path)?;
        }

        builder.into_inner()?.into_inner().map_err(io::IntoInnerError::into_error)?.sync_all()?;
        archive.persist_noclobber(&self.target)?;
        Ok(vec![self.target.clone()])
    }

    fn move_out(&self, mut names: Vec<String>, settings: &str) -> Result<Vec<PathBuf>> {
        let yaml = format!("{}.yaml", self.vm);
        fs::write(self.work.path().join(&yaml), settings)?;
        names.push(yaml);
        fs::create_dir_all(&self.target)?;

        // The OVF file comes last, so that a directory which has it is complete.
        for name in names.iter().rev() {
            let path = self.work.path().join(name);
            let file = File::open(&path)?;

            // Some file systems, such as FAT, have no permissions.
            _ = file.set_permissions(Permissions::from_mode(0o600));
            file.sync_all()?;
            fs::rename(path, self.target.join(name))?;
        }

        File::open(&self.target)?.sync_all()?;
        Ok(names.iter().map(|name| self.target.join(name)).collect())
    }
}

/// A file that ends with an error once the command is cancelled.
struct Cancellable<'a> {
    file: File,
    alive: &'a Weak<()>,
}

impl Read for Cancellable<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        check_cancelled(self.alive)?;
        self.file.read(buffer)
    }
}
