//! A store of UEFI variables in a volume. QEMU needs its exact size, and a volume has whole extents. So the host maps only
//! the volume's beginning.

use std::{fs::File, io, os::unix::fs::FileExt, path::Path};

use drivers::DriverError;

use super::{Volumes, devices::size_bytes, session::Session};
use crate::{libvirt::error::io, transfer::write_durably};

const NVRAM: &str = "the VM's UEFI variables";

pub(super) fn is_nvram(entry: &str) -> bool {
    Path::new(entry).extension().is_some_and(|extension| extension == "nvram")
}

/// The size that a store's header names.
fn store_bytes(file: &Path) -> io::Result<u64> {
    const LENGTH_OFFSET: u64 = 32;
    const BYTES_MAX: u64 = 4 << 20;
    let mut header = [0; 12];
    File::open(file)?.read_exact_at(&mut header, LENGTH_OFFSET)?;
    match header.split_first_chunk() {
        Some((length, b"_FVH")) if u64::from_le_bytes(*length) <= BYTES_MAX => {
            Ok(u64::from_le_bytes(*length))
        }
        Some(_) | None => {
            Err(io::Error::new(io::ErrorKind::InvalidData, "they have no valid header"))
        }
    }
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
    /// Gives a device the size of its store. A store that its guest has damaged must not block the VM's disks.
    pub(super) fn shorten(&self, device: &Path) -> io::Result<()> {
        let bytes = match store_bytes(device) {
            Err(error) if error.kind() == io::ErrorKind::InvalidData => return Ok(()),
            bytes => bytes?,
        };
        if bytes >= size_bytes(device)? {
            return Ok(());
        }
        let name = super::entry(device);
        let table = shortened(&self.run("dmsetup", &["table", name])?, bytes / 512);
        let Some(table) = table else { return Ok(()) };
        self.run("dmsetup", &["load", name, "--table", &table])?;
        self.run("dmsetup", &["resume", name]).map(drop)
    }
}

impl Volumes {
    /// Replaces a store of UEFI variables with the content of a file.
    pub(crate) fn write_file(&self, from: &Path, to: &Path) -> Result<(), DriverError> {
        let content = store_bytes(from).and_then(|_| std::fs::read(from)).map_err(io(NVRAM))?;
        let write = |partial: &Path| {
            File::options()
                .write(true)
                .open(partial)
                .and_then(|it| it.write_all_at(&content, 0))
                .map_err(io(NVRAM))
        };
        self.add_volume(to, content.len() as u64, &write, true)
    }

    /// Replaces a file with a store of UEFI variables.
    pub(crate) fn read_file(from: &Path, to: &Path) -> Result<(), DriverError> {
        let read = || {
            let mut content =
                vec![0; usize::try_from(store_bytes(from)?).map_err(io::Error::other)?];
            File::open(from)?.read_exact_at(&mut content, 0).map(|()| content)
        };
        write_durably(to, &read().map_err(io(NVRAM))?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shorter_table_stays_within_its_first_segment() {
        let table = "0 8192 linear 253:0 2048\n8192 8192 linear 253:0 90112\n";
        assert_eq!(shortened(table, 1_056).unwrap(), "0 1056 linear 253:0 2048");
        for (table, sectors) in [(table, 0), (table, 8_193), ("0 8192 error", 1_056), ("", 1_056)] {
            assert_eq!(shortened(table, sectors), None, "{table} {sectors}");
        }
    }
}
