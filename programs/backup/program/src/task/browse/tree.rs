//! The guest's tree of files: its file systems, mounted as its own `fstab` says.

use backup_job::files::{File, Filesystem};

use super::guestfish::{Error, Guestfish};

/// The types that guestfish recognises and cannot read.
const UNREADABLE: [(&str, &str); 5] = [
    ("crypto_LUKS", "it is encrypted in the guest"),
    ("BitLocker", "it is encrypted in the guest"),
    ("zfs_member", "it is ZFS"),
    ("ReFS", "it is ReFS"),
    ("unknown", "it has no known file system"),
];
const ATTACH_REMEDY: &str = "use `novacron backup restore --attach-to VM`";
const FILESYSTEMS_MAX: usize = 256;
const STDOUT: &[u8] = b"/dev/stdout";

pub struct Tree {
    guestfish: Guestfish,
    filesystems: Vec<Filesystem>,
    /// The mount points and devices of the guest's own tree, parents first. Empty if that is unknown.
    own_mounts: Vec<(String, String)>,
    ignores_case: bool,
    /// The `filesystem` of the request whose tree is mounted.
    mounted: Option<String>,
}

impl Tree {
    pub fn inspect(mut guestfish: Guestfish) -> Result<Tree, Error> {
        let listed = guestfish.text("list-filesystems", &[])?;
        let listed = listed.lines().filter_map(|line| line.rsplit_once(": "));
        let listed = listed.filter(|(_, kind)| *kind != "swap").take(FILESYSTEMS_MAX);
        let filesystems: Vec<_> = listed.map(|(device, kind)| filesystem(device, kind)).collect();

        let mut own_mounts = unless_refused(system_mounts(&mut guestfish))?.unwrap_or_default();
        let readable: Vec<_> = filesystems.iter().filter(|it| it.problem.is_empty()).collect();
        if let ([], [only]) = (&own_mounts[..], &readable[..]) {
            own_mounts.push(("/".to_owned(), only.device.clone()));
        }
        Ok(Tree { guestfish, filesystems, own_mounts, ignores_case: false, mounted: None })
    }

    pub fn filesystems(&self) -> Vec<Filesystem> {
        self.filesystems.clone()
    }

    /// Returns a path as its file system spells it, and the file that it leads to.
    pub fn find(&mut self, filesystem: &str, path: &str) -> Result<(Vec<u8>, File), Error> {
        self.mount(filesystem)?;

        let mut exact = path.as_bytes().to_vec();
        if self.ignores_case
            && let Some(found) =
                unless_refused(self.guestfish.bytes("case-sensitive-path", &[&exact]))?
        {
            exact = found.strip_suffix(b"\n").unwrap_or(&found).to_vec();
        }

        let status =
            self.guestfish.text("statns", &[&exact]).map_err(|error| self.explain(path, error))?;
        let name = path.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
        Ok((exact, read_status(name, &status)))
    }

    /// The names in a directory, sorted.
    pub fn names(&mut self, directory: &[u8]) -> Result<Vec<Vec<u8>>, Error> {
        let listed = self.guestfish.bytes("ls0", &[directory, STDOUT])?;
        let names = listed.split(|byte| *byte == 0).filter(|name| !name.is_empty());

        let mut names: Vec<_> = names.map(<[u8]>::to_vec).collect();
        names.sort_unstable();
        Ok(names)
    }

    /// An entry of a directory. One that cannot be examined has only its name.
    pub fn entry(&mut self, directory: &[u8], name: &[u8]) -> Result<File, Error> {
        let path = [directory, b"/", name].concat();
        let status = unless_refused(self.guestfish.text("lstatns", &[&path]))?;
        let mut file = read_status(&String::from_utf8_lossy(name), &status.unwrap_or_default());

        if file.kind() == "link" {
            let target =
                unless_refused(self.guestfish.text("readlink", &[&path]))?.unwrap_or_default();
            target.strip_suffix('\n').unwrap_or(&target).clone_into(&mut file.target);
        }
        Ok(file)
    }

    /// Passes on the content of a file, or a directory as a tar archive.
    pub fn download(
        &mut self,
        path: &[u8],
        kind: &str,
        take: &mut dyn FnMut(&[u8]) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let (command, options) = match kind {
            "file" => ("download", ""),
            "directory" => ("tar-out", "numericowner:true xattrs:true acls:true"),
            _ => {
                return Err(Error::Refused(
                    "it is a device, a pipe or a socket, and has no content".to_owned(),
                ));
            }
        };
        self.guestfish.run((command, &[path, STDOUT], options), take)
    }

    /// Mounts one file system, or the guest's own tree.
    fn mount(&mut self, wanted: &str) -> Result<(), Error> {
        if self.mounted.as_deref() == Some(wanted) {
            return Ok(());
        }
        let mounts = self.mounts_for(wanted)?;

        self.mounted = None;
        self.guestfish.text("umount-all", &[])?;
        self.filesystems.iter_mut().for_each(|it| it.mount_point.clear());

        for (mount_point, device) in mounts {
            let mounted =
                self.guestfish.text("mount-ro", &[device.as_bytes(), mount_point.as_bytes()]);
            let row = self.row(&device);
            match mounted {
                Ok(_) => {}
                Err(Error::Refused(_)) if !row.problem.is_empty() => {}
                Err(Error::Refused(reason)) => {
                    row.problem = format!("it cannot be mounted ({reason}); {ATTACH_REMEDY}")
                }
                Err(error) => return Err(error),
            }

            row.mount_point = mount_point;
            if row.mount_point == "/" {
                if !row.problem.is_empty() {
                    return Err(Error::Refused(format!(
                        "{device} cannot be read: {}",
                        row.problem
                    )));
                }
                self.ignores_case = row.kind == "ntfs";
            }
        }
        self.mounted = Some(wanted.to_owned());
        Ok(())
    }

    fn mounts_for(&self, wanted: &str) -> Result<Vec<(String, String)>, Error> {
        let is_wanted =
            |it: &&Filesystem| [wanted.to_owned(), format!("/dev/{wanted}")].contains(&it.device);
        let problem = match self.filesystems.iter().find(is_wanted) {
            Some(found) => return Ok(vec![("/".to_owned(), found.device.clone())]),
            None if !wanted.is_empty() => format!("the backup has no file system {wanted}"),
            None if !self.own_mounts.is_empty() => return Ok(self.own_mounts.clone()),
            None => "the backup has no single operating system that can be read".to_owned(),
        };

        let describe = |it: &Filesystem| format!("{} ({})", it.device, it.kind);
        let readable: Vec<_> =
            self.filesystems.iter().filter(|it| it.problem.is_empty()).map(describe).collect();
        let all: Vec<_> = self.filesystems.iter().map(describe).collect();
        Err(Error::Refused(match (readable.is_empty(), all.is_empty()) {
            (false, _) => {
                format!("{problem}; choose one with --filesystem: {}", readable.join(", "))
            }
            (true, false) => format!(
                "none of the backup's file systems can be read: {}; {ATTACH_REMEDY}",
                all.join(", ")
            ),
            (true, true) => format!("the backup's disks have no file system; {ATTACH_REMEDY}"),
        }))
    }

    /// The row of a device. `fstab` may name one that the disks do not have.
    fn row(&mut self, device: &str) -> &mut Filesystem {
        let at = self.filesystems.iter().position(|it| it.device == device).unwrap_or_else(|| {
            let problem =
                format!("it is encrypted, or on a disk that the backup lacks; {ATTACH_REMEDY}");
            self.filesystems.push(Filesystem {
                device: device.to_owned(),
                problem,
                ..Filesystem::default()
            });
            self.filesystems.len() - 1
        });
        &mut self.filesystems[at]
    }

    /// A file on a file system that cannot be read must not count as missing.
    fn explain(&self, path: &str, error: Error) -> Error {
        let has_path = |it: &&Filesystem| {
            !it.mount_point.is_empty() && path.starts_with(&format!("{}/", it.mount_point))
        };
        match (self.filesystems.iter().filter(has_path).find(|it| !it.problem.is_empty()), error) {
            (Some(it), Error::Refused(_)) => Error::Refused(format!(
                "{} is on {}, which cannot be read: {}",
                it.mount_point, it.device, it.problem
            )),
            (_, error) => error,
        }
    }
}

fn filesystem(device: &str, kind: &str) -> Filesystem {
    let reason = UNREADABLE.iter().find(|(name, _)| *name == kind);
    let problem =
        reason.map(|(_, reason)| format!("{reason}; {ATTACH_REMEDY}")).unwrap_or_default();
    Filesystem {
        device: device.to_owned(),
        kind: kind.to_owned(),
        mount_point: String::new(),
        problem,
    }
}

/// The mount points and devices of the only operating system, parents first.
fn system_mounts(guestfish: &mut Guestfish) -> Result<Vec<(String, String)>, Error> {
    let roots = guestfish.text("inspect-os", &[])?;
    let [root] = roots.lines().collect::<Vec<_>>()[..] else { return Ok(Vec::new()) };

    let listed = guestfish.text("inspect-get-mountpoints", &[root.as_bytes()])?;
    let pairs = listed
        .lines()
        .filter_map(|line| line.rsplit_once(": "))
        .filter(|(path, _)| path.starts_with('/'));
    let mut mounts: Vec<_> = pairs
        .take(FILESYSTEMS_MAX)
        .map(|(path, device)| (path.to_owned(), device.to_owned()))
        .collect();

    // `fstab` may lack the root, or name it in a way that only the guest understands.
    mounts.retain(|(path, _)| path != "/");
    mounts.push(("/".to_owned(), root.to_owned()));
    mounts.sort();
    Ok(mounts)
}

/// Reads lines such as `st_size: 3`.
fn read_status(name: &str, status: &str) -> File {
    fn field<T: std::str::FromStr + Default>(status: &str, name: &str) -> T {
        let value = status.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        value.and_then(|value| value.parse().ok()).unwrap_or_default()
    }

    File {
        name: name.to_owned(),
        mode: field(status, "st_mode"),
        size_bytes: field(status, "st_size"),
        uid: field(status, "st_uid"),
        gid: field(status, "st_gid"),
        modified_s: field(status, "st_mtime_sec"),
        target: String::new(),
    }
}

fn unless_refused<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(Error::Refused(_)) => Ok(None),
        Err(error) => Err(error),
    }
}
