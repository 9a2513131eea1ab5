//! The volumes that are active on this host, and the links to them.

use std::{
    collections::BTreeSet,
    fs::File,
    io::{Error, ErrorKind, Result},
    os::unix::fs::{MetadataExt, symlink},
    path::{Path, PathBuf},
};

use drivers::pool::lvm::{Metadata, Volume};
use plumbing::{Durability, Replacement};
use rustix::fs::{Advice, fadvise, major, minor};

use super::{
    Folder, San,
    nvram::{is_nvram, store_bytes},
    session::Session,
};

/// The directories that have folders.
const KINDS: [&str; 2] = ["vms", "volumes"];

/// Reads one of the kernel's attributes of a block device.
pub(super) fn attribute(device: &Path, name: &str) -> Result<String> {
    let number = device.metadata()?.rdev();
    let path = format!("/sys/dev/block/{}:{}/{name}", major(number), minor(number));
    Ok(std::fs::read_to_string(path)?.trim().to_owned())
}

pub(super) fn size_bytes(device: &Path) -> Result<u64> {
    attribute(device, "size")?.parse().map(|sectors: u64| sectors * 512).map_err(Error::other)
}

/// The volume that a device maps. Another host may have extended or removed it since.
fn mapped(device: &Path) -> Result<Volume> {
    // `LVM-`, and the UUIDs of the group and of the volume.
    let uuid = attribute(device, "dm/uuid")?.get(36..).unwrap_or_default().to_owned();
    Ok(Volume { bytes: size_bytes(device)?, uuid, content_bytes: None })
}

fn names_in(directory: &Path) -> Result<Vec<String>> {
    match directory.read_dir() {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?.map(|it| Ok(it?.file_name().to_string_lossy().into_owned())).collect(),
    }
}

impl San {
    /// device-mapper's name for a volume.
    fn mapper_name(&self, volume: &str) -> String {
        [&self.group.name, volume].map(|name| name.replace('-', "--")).join("-")
    }

    /// Keeps udev from examining the pool's volumes. It would act on a label, a RAID or a volume group that a guest has
    /// written to its flash, or that a deleted disk has left in the space.
    pub(super) fn hide_from_udev(&self) -> Result<()> {
        let names = KINDS.map(|kind| self.mapper_name(&Folder(kind.to_owned()).volume("*")));
        let rule = [
            &format!(r#"SUBSYSTEM=="block", ENV{{DM_NAME}}=="{}""#, names.join("|")),
            r#"ENV{DM_UDEV_DISABLE_DISK_RULES_FLAG}="1""#,
            r#"ENV{DM_UDEV_DISABLE_OTHER_RULES_FLAG}="1""#,
            "OPTIONS:=\"nowatch\"\n",
        ];

        // In Debian's order, device-mapper's rules set the name at 55, and examine the content at 60.
        let directory = Path::new("/run/udev/rules.d");
        let file = directory.join(format!("57-novacron-{}.rules", self.group.name));
        std::fs::create_dir_all(directory)?;
        Replacement::new(&file, Durability::Volatile).write(rule.join(", ").as_bytes())?;
        drivers::pool::lvm::run("udevadm", &["control", "--reload"], None).map(drop)
    }

    pub(super) fn device(&self, folder: &Folder, entry: &str) -> PathBuf {
        Path::new("/dev/mapper").join(self.mapper_name(&folder.volume(entry)))
    }

    /// The entries of a folder on this host.
    pub(super) fn links(&self, folder: &Folder) -> Result<Vec<String>> {
        let directory = self.directory(folder);
        Ok(names_in(&directory)?.into_iter().filter(|it| directory.join(it).is_symlink()).collect())
    }

    /// These entries' volumes as this host maps them, with their names.
    pub(super) fn mapped_volumes(
        &self,
        folder: &Folder,
        entries: &[String],
    ) -> Result<Vec<(String, Volume)>> {
        entries
            .iter()
            .map(|entry| Ok((folder.volume(entry), mapped(&self.device(folder, entry))?)))
            .collect()
    }
}

/// The host's active volumes in a pool: device-mapper's name, and whether a process has it open.
pub(super) struct Active<'a>(&'a San, Vec<(String, bool)>);

impl Active<'_> {
    fn of(&self, folder: &Folder) -> impl Iterator<Item = &(String, bool)> {
        let prefix = self.0.mapper_name(&folder.volume(""));
        self.1.iter().filter(move |(name, _)| name.starts_with(&prefix))
    }

    pub(super) fn is_open(&self, folder: &Folder) -> bool {
        self.of(folder).any(|(_, is_open)| *is_open)
    }
}

impl Session<'_> {
    /// The folders that this host has a directory for.
    pub(super) fn folders(&self) -> Result<BTreeSet<Folder>> {
        let mut folders = BTreeSet::new();
        for kind in KINDS {
            let names = names_in(&self.san.root().join(kind))?;
            folders.extend(names.iter().map(|name| Folder(Folder(kind.to_owned()).volume(name))));
        }
        Ok(folders)
    }

    pub(super) fn active(&self) -> Result<Active<'_>> {
        let table = self
            .run("dmsetup", &["info", "-c", "--noheadings", "--separator=/", "-o", "name,open"])?;
        let prefixes = KINDS.map(|kind| self.san.mapper_name(&Folder(kind.to_owned()).volume("")));
        let rows = table.lines().filter_map(|line| line.trim().split_once('/'));
        let rows = rows.filter(|(name, _)| prefixes.iter().any(|prefix| name.starts_with(prefix)));
        Ok(Active(self.san, rows.map(|(name, open)| (name.to_owned(), open != "0")).collect()))
    }

    fn dmsetup<'a>(&self, command: &[&'a str], names: impl Iterator<Item = &'a str>) -> Result<()> {
        let arguments: Vec<&str> = command.iter().copied().chain(names).collect();
        if arguments.len() == command.len() {
            Ok(())
        } else {
            self.run("dmsetup", &arguments).map(drop)
        }
    }

    fn change_all(&self, command: &[&str]) -> Result<()> {
        let Active(_, all) = self.active()?;
        self.dmsetup(command, all.iter().map(|(name, _)| &**name))
    }

    /// Makes all reads and writes of the host's volumes fail, also for processes that have them open, and those that
    /// `suspend_all` has delayed.
    pub(super) fn disconnect_all(&self) -> Result<()> {
        self.change_all(&["wipe_table", "--force", "--noflush", "--nolockfs"])
    }

    /// Waits for the requests that are under way, and delays all further ones.
    pub(super) fn suspend_all(&self) -> Result<()> {
        self.change_all(&["suspend", "--noflush", "--nolockfs"])
    }

    pub(super) fn resume_all(&self) -> Result<()> {
        self.change_all(&["resume", "--noudevsync"])
    }

    pub(super) fn link(&self, folder: &Folder, entry: &str) -> Result<()> {
        let link = self.san.directory(folder).join(entry);
        if link.is_symlink() { Ok(()) } else { symlink(self.san.device(folder, entry), link) }
    }

    /// Makes a folder's devices and links match the metadata. `was_disconnected`: no device matches it.
    pub(super) fn connect(
        &self,
        metadata: &Metadata,
        folder: &Folder,
        was_disconnected: bool,
    ) -> Result<()> {
        let (directory, prefix) = (self.san.directory(folder), folder.volume(""));
        std::fs::create_dir_all(&directory)?;
        for entry in self.san.links(folder)? {
            let (name, device) = (folder.volume(&entry), mapped(&directory.join(&entry)).ok());
            // A driver that died after it had removed or renamed a volume has left its link.
            let both = metadata.volumes.get(&name).zip(device.as_ref());
            if both.is_none_or(|(volume, device)| volume.uuid != device.uuid) {
                let stale = device.map(|_| self.san.mapper_name(&name));
                self.dmsetup(&["remove", "--retry"], stale.as_deref().into_iter())?;
                std::fs::remove_file(directory.join(entry))?;
            }
        }
        let volumes = || {
            metadata.volumes.iter().filter_map(|(name, it)| Some((name.strip_prefix(&prefix)?, it)))
        };
        let (mut inactive, mut outdated) = (Vec::new(), Vec::new());
        for (entry, volume) in volumes() {
            let path = self.san.device(folder, entry);
            let bytes =
                || if is_nvram(entry) { store_bytes(entry, volume, &path) } else { volume.bytes };
            match mapped(&path) {
                Err(_) => inactive.push(self.path_of(folder, entry)),
                Ok(device)
                    if was_disconnected || device.uuid != volume.uuid || device.bytes < bytes() =>
                {
                    outdated.push(self.path_of(folder, entry))
                }
                Ok(_) => {}
            }
        }
        for (option, paths) in [("--activate=y", inactive), ("--refresh", outdated)] {
            let arguments: Vec<&str> =
                [option].into_iter().chain(paths.iter().map(String::as_str)).collect();
            if !paths.is_empty() {
                self.lvm("lvchange", &arguments)?;
            }
        }
        for (entry, volume) in volumes() {
            self.link(folder, entry)?;
            // This host's cache may have what another host has overwritten.
            fadvise(File::open(directory.join(entry))?, 0, None, Advice::DontNeed)?;

            if is_nvram(entry) {
                let device = self.san.device(folder, entry);
                self.shorten(&device, store_bytes(entry, volume, &device))?;
            }
        }
        Ok(())
    }

    /// Removes a folder's devices and its directory. Fails if a device is open.
    pub(super) fn disconnect(&self, folder: &Folder) -> Result<()> {
        let active = self.active()?;
        if active.is_open(folder) {
            let message =
                format!("{} is still in use on this host", self.san.directory(folder).display());
            return Err(Error::new(ErrorKind::ResourceBusy, message));
        }
        self.remove_devices(&active, folder, "--retry")
    }

    /// Like `disconnect`, for devices that `disconnect_all` has made harmless. An open one goes when it is closed.
    pub(super) fn abandon(&self, folder: &Folder) -> Result<()> {
        self.remove_devices(&self.active()?, folder, "--deferred")
    }

    fn remove_devices(&self, active: &Active, folder: &Folder, option: &str) -> Result<()> {
        self.dmsetup(&["remove", option], active.of(folder).map(|(name, _)| &**name))?;
        match std::fs::remove_dir_all(self.san.directory(folder)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }
}
