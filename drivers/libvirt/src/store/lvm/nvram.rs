//! A store of UEFI variables in a volume. QEMU needs its exact size, and a volume has whole extents. So the host maps only
//! the volume's beginning.
//!
//! The guest can write every byte of the store. So its size is in a tag of the volume, and the rest of the volume is zeroed.

use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    os::unix::fs::FileExt,
    path::Path,
};

use drivers::{
    DriverError, ErrorKind,
    pool::lvm::{CONTENT_TAG, Metadata, Volume},
};

use super::{Folder, Volumes, devices::size_bytes, entry, session::Session};
use crate::{guest::firmware::nvram_template, libvirt::error::io, transfer::write_durably};

const NVRAM: &str = "the VM's UEFI variables";
/// The stores of OVMF's builds for 2 MiB and for 4 MiB of flash.
const SMALL_BYTES: u64 = 128 << 10;
const USUAL_BYTES: u64 = 528 << 10;
const BYTES_MAX: u64 = 4 << 20;

pub(super) fn is_nvram(entry: &str) -> bool {
    Path::new(entry).extension().is_some_and(|extension| extension == "nvram")
}

/// The size of the store in a volume. Release 0.1.0 wrote no tag; its stores are copies of the firmware's template.
pub(super) fn store_bytes(entry: &str, volume: &Volume, device: &Path) -> u64 {
    let untagged = || {
        let template = nvram_template(entry).and_then(|file| file.metadata().ok());
        let bytes = template.map_or(USUAL_BYTES, |template| template.len());

        // A restored store may be of the smaller build. A guest that pretends so only gets less.
        if claims_to_be_small(device) { bytes.min(SMALL_BYTES) } else { bytes }
    };
    volume.content_bytes.unwrap_or_else(untagged).min(volume.bytes)
}

fn claims_to_be_small(device: &Path) -> bool {
    const LENGTH_OFFSET: u64 = 32;
    let mut length = [0; 8];
    let read = File::open(device).and_then(|file| file.read_exact_at(&mut length, LENGTH_OFFSET));
    read.is_ok() && u64::from_le_bytes(length) == SMALL_BYTES
}

/// Writes `content` at an offset, and zeros from there to the device's end.
fn overwrite(device: &Path, offset: u64, content: &[u8]) -> io::Result<()> {
    let mut file = File::options().write(true).open(device)?;
    file.seek(SeekFrom::Start(offset))?;

    let length = size_bytes(device)?.saturating_sub(offset);
    io::copy(&mut content.chain(io::repeat(0)).take(length), &mut file)?;
    file.sync_all()
}

/// Cuts a table of device-mapper down to this many sectors.
fn shortened(table: &str, sectors: u64) -> Option<String> {
    let ["0", length, "linear", device, offset] =
        table.lines().next()?.split_whitespace().collect::<Vec<_>>()[..]
    else {
        return None;
    };
    (1..=length.parse().ok()?)
        .contains(&sectors)
        .then(|| format!("0 {sectors} linear {device} {offset}"))
}

impl Session<'_> {
    /// Zeroes and tags the folder's stores that have no tag. The host must be its only holder.
    pub(super) fn upgrade_stores(&self, metadata: &Metadata, folder: &Folder) -> io::Result<()> {
        for entry in self.san.links(folder)?.iter().filter(|entry| is_nvram(entry)) {
            let volume = metadata.volumes.get(&folder.volume(entry));
            let Some(volume) = volume.filter(|volume| volume.content_bytes.is_none()) else {
                continue;
            };

            // The store may come from a host with a larger template than this one's.
            let device = self.san.device(folder, entry);
            let bytes = store_bytes(entry, volume, &device);
            let is_doubtful = bytes < USUAL_BYTES && !claims_to_be_small(&device);
            if is_doubtful || self.active()?.is_open(folder) {
                continue;
            }

            self.locked(&|| {
                self.check_held(folder)?;

                // This maps the whole volume. The tag comes last, so that a crash repeats all steps.
                self.lvm("lvchange", &["--refresh", &self.path_of(folder, entry)])?;
                overwrite(&device, bytes.max(USUAL_BYTES), &[])?;
                self.shorten(&device, bytes)?;
                self.record_size(folder, entry, bytes)
            })?;
        }
        Ok(())
    }

    fn record_size(&self, folder: &Folder, entry: &str, bytes: u64) -> io::Result<()> {
        let tag = format!("--addtag={CONTENT_TAG}{bytes}");
        self.lvm("lvchange", &[&tag, &self.path_of(folder, entry)])
    }

    /// Gives a device the size of its store.
    pub(super) fn shorten(&self, device: &Path, bytes: u64) -> io::Result<()> {
        if bytes >= size_bytes(device)? {
            return Ok(());
        }
        let name = entry(device);
        let table = shortened(&self.run("dmsetup", &["table", name])?, bytes / 512);
        let Some(table) = table else { return Ok(()) };
        self.run("dmsetup", &["load", name, "--table", &table])?;
        self.run("dmsetup", &["resume", name]).map(drop)
    }
}

impl Volumes {
    /// Replaces a store of UEFI variables with the content of a file.
    pub(crate) fn write_file(&self, from: &Path, to: &Path) -> Result<(), DriverError> {
        let content = std::fs::read(from).map_err(io(NVRAM))?;
        let bytes = (content.len() as u64).next_multiple_of(512);
        if !(1..=BYTES_MAX).contains(&bytes) {
            let message = format!(
                "{NVRAM} have {bytes} bytes, which fits no firmware; restore another backup"
            );
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }

        let failed = |error| self.san.failed(&error);
        let write = |partial: &Path| {
            overwrite(partial, 0, &content).map_err(io(NVRAM))?;
            self.change(&|session| session.record_size(&self.folder, entry(partial), bytes))
                .map_err(failed)
        };
        self.add_volume(to, bytes, &write, true)?;

        let device = self.san.device(&self.folder, entry(to));
        self.san.session().and_then(|session| session.shorten(&device, bytes)).map_err(failed)
    }

    /// Replaces a file with a store of UEFI variables.
    pub(crate) fn read_file(&self, from: &Path, to: &Path) -> Result<(), DriverError> {
        let metadata = self.san.group.read().map_err(|error| self.san.failed(&error))?;
        let read = || {
            let volume = metadata.volumes.get(&self.folder.volume(entry(from)));
            let bytes = store_bytes(entry(from), volume.ok_or(io::ErrorKind::NotFound)?, from);

            let mut content = vec![0; usize::try_from(bytes).map_err(io::Error::other)?];
            File::open(from)?.read_exact_at(&mut content, 0).map(|()| content)
        };
        write_durably(to, &read().map_err(io(NVRAM))?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_header_enlarges_a_store() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let size = |content_bytes| {
            let volume = Volume { bytes: BYTES_MAX, uuid: String::new(), content_bytes };
            store_bytes("uefi.nvram", &volume, file.path())
        };
        let of_template = size(None);

        for claimed in [0, 512, SMALL_BYTES, USUAL_BYTES + 512, BYTES_MAX, u64::MAX] {
            let header = [&[0; 32][..], &claimed.to_le_bytes(), b"_FVH"].concat();
            std::fs::write(file.path(), header).unwrap();

            assert_eq!(size(Some(USUAL_BYTES)), USUAL_BYTES);
            assert_eq!(size(None), if claimed == SMALL_BYTES { claimed } else { of_template });
        }
    }

    #[test]
    fn shorter_table_stays_within_its_first_segment() {
        let table = "0 8192 linear 253:0 2048\n8192 8192 linear 253:0 90112\n";
        assert_eq!(shortened(table, 1_056).unwrap(), "0 1056 linear 253:0 2048");
        for (table, sectors) in [(table, 0), (table, 8_193), ("0 8192 error", 1_056), ("", 1_056)] {
            assert_eq!(shortened(table, sectors), None, "{table} {sectors}");
        }
    }
}
