//! Opens the disks of an imported VM, and gives the spec their sizes.

use std::{io, sync::Arc};

use anyhow::Result;
use client::v1;
use domain::vm::EMPTY_IMAGE;
use foreign::{Setting, System};

use super::{
    super::files::{self, Found},
    Configuration, Context, Plan, Problem, Way,
};
use crate::{
    source::foreign::{BLOCK_BYTES, Disk, DiskFile, Expected, Reader},
    unit::format_mib,
};

/// The size of the store of variables that the hosts' firmware has: OVMF with 4 MiB of flash.
const VARIABLES_BYTES: usize = 528 << 10;
const WITHOUT_VARIABLES: &str =
    "its UEFI variables stay behind, so it boots EFI/BOOT/BOOTX64.EFI or Windows' boot manager";

/// The facts that all disks of a plan are opened with.
struct Opener<'a> {
    configuration: &'a Configuration,
    context: &'a Context,
    reads_data: bool,
    check_cancelled: &'a dyn Fn() -> io::Result<()>,
}

impl Plan {
    pub(super) fn open_disks(
        &mut self,
        configuration: &Configuration,
        context: &Context,
        reads_data: bool,
        check_cancelled: &dyn Fn() -> io::Result<()>,
    ) {
        let import = &context.import;
        let has_image = self.spec.image != EMPTY_IMAGE;
        let mut all = self.foreign.disks.clone();
        if all.is_empty() && !has_image {
            return self.refuse(
                "the VM has no disk with data; create it with `novacron vm create` instead",
            );
        }
        if let Some(name) = configuration.sign_of_life() {
            let text = format!(
                "the VM runs in VMware, since its folder has {name}; shut it down, and leave it off"
            );
            self.problems.push((Problem::Running, text));
        }

        // The variables go last, and take no file that matches no disk.
        let count = if import.boot_disk_only { all.len().min(1) } else { all.len() };
        let needed: Vec<_> = (0..count).collect();
        all.extend(self.foreign.variables.clone());
        let mut found = match files::find(import, configuration, &all, &needed) {
            Ok(found) => found,
            Err(reason) => return self.refuse(reason),
        };

        let opener = Opener { configuration, context, reads_data, check_cancelled };
        if let Some((variables, file)) =
            self.foreign.variables.clone().and_then(|it| Some((it, found.pop()?)))
        {
            self.read_variables(&opener, &variables, file);
        }
        self.check_descriptor(&opener);

        let mut sizes = Vec::new();
        for (position, (disk, file)) in all.iter().zip(found).enumerate() {
            let key = &disk.key;
            let location = &disk.location;
            if position >= count {
                self.settings.push(Setting::lost(key, location, "the data stays where it is"));
            } else if position == 0 && has_image {
                self.settings.push(Setting::lost(key, location, "replaced by --image"));
                sizes.push(0);
            } else if context.way == Way::InPool {
                sizes.push(self.clone_in_pool(disk));
            } else {
                sizes.push(self.open_disk(&opener, position, disk, file));
            }
        }

        self.foreign.disks.truncate(count);
        self.set_sizes(&sizes, context.way);
    }

    fn set_sizes(&mut self, sizes: &[u32], way: Way) {
        let Some((root, others)) = sizes.split_first() else { return };
        let wanted = self.spec.root_disk_mib;

        if (1..*root).contains(&wanted) && way != Way::InPool {
            self.refuse(format!("--root-disk is {wanted} MiB, but the boot disk has {root} MiB; increase it, or leave it out"));
        }
        self.spec.root_disk_mib = wanted.max(*root);
        self.spec.disks.splice(..0, others.iter().map(|size_mib| v1::Disk { size_mib: *size_mib }));
    }

    /// Returns the disk's size, MiB.
    fn clone_in_pool(&mut self, disk: &foreign::Disk) -> u32 {
        let first = &self.foreign.disks[0];
        if disk.storage != first.storage {
            let text = format!(
                "the disks {} and {} are on different storages; move them to one, or leave out --in-pool",
                first.key, disk.key
            );
            self.refuse(text);
        }
        if disk.size_bytes.is_none() {
            self.refuse(format!(
                "the configuration lacks the size of {}; use `novacron vm create --import-disk`",
                disk.key
            ));
        }

        self.settings.push(Setting::kept(&disk.key, &disk.location, "a clone in the same pool"));
        to_mib(disk.size_bytes)
    }

    /// Returns the disk's size, MiB. If it cannot be opened, that is the size in the configuration.
    fn open_disk(
        &mut self,
        opener: &Opener<'_>,
        position: usize,
        disk: &foreign::Disk,
        file: Found,
    ) -> u32 {
        let role = match (position, opener.context.way) {
            (0, Way::Images) => format!("image {}, from which the VM boots", self.name),
            (0, _) => "the root disk, from which the VM boots".to_owned(),
            _ => format!("a copy as further disk {position}"),
        };

        self.files.extend(file.clone());
        let opened = file.map_err(|reason| (Problem::MissingDisk, reason)).and_then(|file| {
            let damaged = |error| (Problem::Damaged, damage(disk, &error));
            let has_checksum = opener.verify(&file).map_err(damaged)?;
            Ok((opener.open(disk, &file, position == 0).map_err(damaged)?, file, has_checksum))
        });
        let (opened, file, has_checksum) = match opened {
            Ok(opened) => opened,
            Err(problem) => {
                self.settings.push(Setting::lost(
                    &disk.key,
                    &disk.location,
                    format!("{role}, once it has a sound file"),
                ));
                self.problems.push(problem);
                return to_mib(disk.size_bytes);
            }
        };

        let size_mib = to_mib(Some(opened.size_bytes));
        let note = if opened.is_unpacked() { ", unpacked in TMPDIR" } else { "" };
        let checksum = match has_checksum {
            Some(true) => ", which matches its checksum",
            Some(false) => ", which has no checksum",
            None => "",
        };
        let becomes =
            format!("{role}: {} from {file}{checksum}{note}", format_mib(size_mib.into()));
        self.settings.push(Setting::kept(&disk.key, &disk.location, becomes));
        self.compare_sizes(disk, &opened, &file);
        self.settings.extend(opener.doubt(disk, &file));
        if opened.has_snapshots() {
            let key = format!("{} snapshots", disk.key);
            self.settings.push(Setting::lost(&key, "", "only the current state is taken over"));
        }

        if position == 0 && opener.context.way == Way::Images && self.spec.encrypt {
            self.settings.push(Setting::lost(
                "--encrypt",
                "true",
                "the image with the boot disk is not encrypted; leave out --direct=false",
            ));
        }
        self.problems.extend(
            opened.ensure_unused().err().map(|error| (Problem::Running, error.to_string())),
        );
        self.disks.push((position, Arc::new(opened)));
        size_mib
    }

    /// Sound exports have wrong sizes of files, and LVM rounds a disk up.
    fn compare_sizes(&mut self, disk: &foreign::Disk, opened: &Disk, file: &DiskFile) {
        let key = format!("{} size", disk.key);

        if let Some(bytes) =
            disk.size_bytes.filter(|it| to_mib(Some(*it)) != to_mib(Some(opened.size_bytes)))
        {
            let reason =
                "its file has a disk of another size, which counts; check that it is the right one";
            self.settings.push(Setting::lost(&key, &format_mib(bytes.div_ceil(1 << 20)), reason));
        } else if let Some(bytes) = disk
            .file_bytes
            .filter(|it| file.name == disk.path && file.size_bytes().ok() != Some(*it))
        {
            let reason = "its file has another length than when it was exported; check that it is the right one";
            self.settings.push(Setting::lost(&key, &bytes.to_string(), reason));
        }
    }

    /// People edit an OVF file, so its own checksum only warns.
    fn check_descriptor(&mut self, opener: &Opener<'_>) {
        let Configuration { file, manifests, .. } = opener.configuration;
        if manifests.iter().any(|it| it.verify(file, opener.check_cancelled).is_err()) {
            self.settings.push(Setting::lost(
                "checksum",
                &file.name,
                "the file has changed since the export",
            ));
        }
    }

    fn read_variables(&mut self, opener: &Opener<'_>, disk: &foreign::Disk, file: Found) {
        let key = &disk.key;
        // Unless the configuration leaves it open, variables fit only the firmware that they were made for.
        let is_open = self.foreign.settings.iter().any(|it| it.key == "Secure Boot")
            && self.spec.firmware.starts_with("uefi");
        let read = match file {
            _ if self.spec.firmware != self.foreign.spec.firmware.as_str() && !is_open => {
                Err("they are for its old firmware".to_owned())
            }
            _ if opener.context.way == Way::InPool => Err("only a copy brings them".to_owned()),
            _ if opener.context.way == Way::Images => {
                Err("only a direct import brings them".to_owned())
            }
            Err(_) => Err(format!("give their file as {key}=FILE")),
            Ok(file) => opener.read_variables(disk, &file).map_err(|error| format!("{error:#}")),
        };

        match read {
            Ok(variables) => {
                self.variables = variables;
                self.settings.push(Setting::kept(
                    key,
                    &disk.location,
                    "its UEFI variables, with boot entries and certificates",
                ));
            }
            Err(reason) => self.settings.push(Setting::lost(
                key,
                &disk.location,
                format!("{WITHOUT_VARIABLES}; {reason}"),
            )),
        }
    }
}

impl Opener<'_> {
    /// Compares a file with its checksums, and returns whether it has one. `None` if none was looked for.
    fn verify(&self, file: &DiskFile) -> Result<Option<bool>> {
        if !self.reads_data || self.configuration.vm.system != System::Ovf {
            return Ok(None);
        }

        let mut has_checksum = false;
        for manifest in &self.configuration.manifests {
            has_checksum |= manifest.verify(file, self.check_cancelled)?;
        }
        Ok(Some(has_checksum))
    }

    /// Returns a reason to doubt that a file which the user has given is this disk.
    fn doubt(&self, disk: &foreign::Disk, file: &DiskFile) -> Option<Setting> {
        let mut settings = self.configuration.vm.settings.iter();
        let reason = if self.context.import.files.is_empty() {
            return None;
        } else if !has_name_of(file, disk) {
            "its file has another name; check that it has this disk's newest data, and not that before a snapshot".to_owned()
        } else {
            let twin =
                settings.find(|it| it.value.rsplit(['/', ':']).next() == Some(disk.file_name()))?;
            format!("{} has a file of the same name; check that this is not that one", twin.key)
        };
        Some(Setting::lost(&format!("{} file", disk.key), &file.name, reason))
    }

    fn open(&self, disk: &foreign::Disk, file: &DiskFile, boots: bool) -> Result<Disk> {
        let expected = Expected {
            is_raw: disk.format.as_deref() == Some("raw"),
            is_container: disk.format.as_deref().is_some_and(|it| it != "raw")
                && has_name_of(file, disk),
            size_bytes: disk.size_bytes,
            boots,
            may_be_smaller: self.context.import.ignore_sizes,
        };
        let opened = Disk::open(file, expected, self.check_cancelled)?;

        // The import itself reads it anyway.
        if self.context.import.dry_run {
            opened.check_compressed(self.check_cancelled)?;
        }
        Ok(opened)
    }

    fn read_variables(&self, disk: &foreign::Disk, file: &DiskFile) -> Result<Vec<u8>> {
        // Storages round its size up, and a copy may not.
        let opened = self.open(&foreign::Disk { size_bytes: None, ..disk.clone() }, file, false)?;
        opened.ensure_unused()?;

        let mut reader = Reader::open(&opened)?;
        let mut variables = vec![0; VARIABLES_BYTES];
        while let Some((offset, data)) = reader.next(BLOCK_BYTES)? {
            let Some(rest) = variables.get_mut(usize::try_from(offset)?..) else { break };
            let length = data.len().min(rest.len());
            rest[..length].copy_from_slice(&data[..length]);
        }

        // The header of a firmware volume has its length, and then its mark.
        let header = [&(VARIABLES_BYTES as u64).to_le_bytes()[..], b"_FVH"].concat();
        let is_whole = opened.size_bytes >= VARIABLES_BYTES as u64;
        anyhow::ensure!(
            is_whole && variables[32..].starts_with(&header),
            "{file} is not from OVMF with 4 MiB of flash"
        );
        Ok(variables)
    }
}

fn has_name_of(file: &DiskFile, disk: &foreign::Disk) -> bool {
    let name = file.name.rsplit('/').next().unwrap_or_default();
    [disk.file_name()]
        .into_iter()
        .chain(disk.backup_name.as_deref())
        .any(|it| it.eq_ignore_ascii_case(name))
}

/// A disk of unknown size counts as 1 MiB.
fn to_mib(bytes: Option<u64>) -> u32 {
    u32::try_from(bytes.unwrap_or(1).div_ceil(1 << 20).max(1)).unwrap_or(u32::MAX)
}

/// Describes a file that cannot be taken. The configuration does not name the file that a conversion makes.
fn damage(disk: &foreign::Disk, error: &anyhow::Error) -> String {
    let key = &disk.key;
    let text = format!("the disk {key}: {error:#}");
    if text.contains("name it .raw") {
        format!("{text}, and give it as '{key}=FILE'")
    } else if text.contains("`qemu-img convert") {
        format!("{text} in its directory, and give the result as '{key}=FILE'")
    } else {
        text
    }
}
