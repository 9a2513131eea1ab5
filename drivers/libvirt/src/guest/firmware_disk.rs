//! The firmware disk: a small disk beside a VM's own, which no guest sees. It has the state of the TPM, and the firmware's
//! state at each snapshot. See docs/adr/0072.
//!
//! It has two slots, which are written in turn. The valid one with the higher sequence number counts.

use std::{
    collections::BTreeMap,
    io::{self, Read},
    path::PathBuf,
};

use domain::{Fence, codec, disk::Layer, id::DiskKeyId};
use drivers::DriverError;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use twox_hash::XxHash3_64;

use crate::{
    libvirt::error::io,
    store::{
        DiskStore, Origin, State,
        disk::Disk,
        export::{Access, Export},
        path::DiskPath,
    },
};

/// The disk's name in the directory of the VM's disks.
pub(crate) const NAME: &str = "firmware";
const DISK: &str = "the VM's firmware disk";
const MAGIC: &[u8; 8] = b"NOVAFW01";
/// The magic, then a checksum of the rest, the sequence number and the length of the data.
const HEADER_BYTES: usize = 32;
/// A slot fits into one chunk of a replica.
const SLOT_BYTES: usize = 2 << 20;
const UNCOMPRESSED_BYTES_MAX: u64 = 256 << 20;

/// UEFI variables and the state of a TPM, by file name.
pub(crate) type Files = BTreeMap<String, ByteBuf>;

/// The content of a firmware disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Archive {
    /// The fence under which the host that writes it took it over.
    pub(crate) writer: Fence,
    pub(crate) tpm: Option<ByteBuf>,
    pub(crate) snapshots: BTreeMap<Layer, Files>,
    /// The layer of the latest rollback that has begun to replace the firmware's state.
    pub(crate) rolled_back: Layer,
}

impl Archive {
    /// Encodes a slot. A guest can fill its variables with noise, so the oldest snapshots may have to go.
    pub(crate) fn to_slot(&self, sequence: u64) -> Result<Vec<u8>, DriverError> {
        let mut archive = self.clone();
        loop {
            let data = zstd::encode_all(&codec::encode(&archive)[..], 0).map_err(io(DISK))?;
            if HEADER_BYTES + data.len() <= SLOT_BYTES {
                let rest = [&sequence.to_le_bytes()[..], &(data.len() as u64).to_le_bytes(), &data]
                    .concat();
                return Ok([&MAGIC[..], &XxHash3_64::oneshot(&rest).to_le_bytes(), &rest].concat());
            }
            let too_large = || io(DISK)(io::ErrorKind::FileTooLarge.into());
            let (layer, _) = archive.snapshots.pop_first().ok_or_else(too_large)?;
            tracing::warn!(
                layer = layer.as_u64(),
                "a firmware disk is full; the snapshot with this layer loses its firmware state"
            );
        }
    }

    /// Decodes a slot, with its sequence number. `None` if it is empty, torn, or something else.
    pub(crate) fn from_slot(slot: &[u8]) -> Option<(u64, Archive)> {
        let (checksum, sequence, length) = header(slot)?;
        let rest =
            slot.get(16..HEADER_BYTES + length).filter(|it| XxHash3_64::oneshot(it) == checksum)?;
        let mut data = Vec::new();
        zstd::Decoder::new(&rest[16..])
            .ok()?
            .take(UNCOMPRESSED_BYTES_MAX)
            .read_to_end(&mut data)
            .ok()?;
        Some((sequence, codec::decode(&data).ok()?))
    }
}

fn header(slot: &[u8]) -> Option<(u64, u64, usize)> {
    let [checksum, sequence, length, ..] = *slot.strip_prefix(MAGIC)?.as_chunks().0 else {
        return None;
    };
    let length = usize::try_from(u64::from_le_bytes(length)).ok()?.min(SLOT_BYTES - HEADER_BYTES);
    Some((u64::from_le_bytes(checksum), u64::from_le_bytes(sequence), length))
}

/// A VM's firmware disk, which may not exist yet.
pub(crate) struct FirmwareDisk {
    store: Box<dyn DiskStore>,
    disk: Disk,
    sockets: PathBuf,
}

impl FirmwareDisk {
    pub(crate) fn new(
        store: Box<dyn DiskStore>,
        directory: &DiskPath,
        sockets: PathBuf,
    ) -> FirmwareDisk {
        FirmwareDisk { store, disk: Disk::named(directory, NAME), sockets }
    }

    pub(crate) fn exists(&self) -> Result<bool, DriverError> {
        self.store.exists(&self.disk)
    }

    /// Creates it if it is missing.
    pub(crate) fn create(&self, key: Option<DiskKeyId>, fence: Fence) -> Result<(), DriverError> {
        if self.exists()? {
            return Ok(());
        }
        self.store.create(&self.disk, Origin::Empty(2 * SLOT_BYTES as u64), key, fence)
    }

    /// An empty archive if the disk is missing.
    pub(crate) fn read(&self) -> Result<Archive, DriverError> {
        if !self.exists()? {
            return Ok(Archive::default());
        }
        Ok(newest(&mut self.open(Access::Read)?).map_err(io(DISK))?.1)
    }

    /// Changes the archive durably. QEMU's lock keeps other writers out meanwhile.
    pub(crate) fn update<T>(
        &self,
        change: impl FnOnce(&mut Archive) -> Result<T, DriverError>,
    ) -> Result<T, DriverError> {
        let mut export = self.open(Access::Write)?;
        let (sequence, old) = newest(&mut export).map_err(io(DISK))?;
        let mut new = old.clone();
        let result = change(&mut new)?;
        if new != old {
            let (offset, slot) = (sequence % 2 * SLOT_BYTES as u64, new.to_slot(sequence + 1)?);
            let connection = &mut export.connection;
            connection.write(offset, &slot).and_then(|()| connection.flush()).map_err(io(DISK))?;
        }
        Ok(result)
    }

    /// Makes it a copy of another one.
    pub(crate) fn replace(
        &self,
        archive: Archive,
        key: Option<DiskKeyId>,
        fence: Fence,
    ) -> Result<(), DriverError> {
        self.create(key, fence)?;
        self.update(|old| {
            *old = archive;
            Ok(())
        })
    }

    fn open(&self, access: Access) -> Result<Export, DriverError> {
        let (file, kind) = self.store.locate(&self.disk, State::Written)?;
        Export::open((&file, kind), access, &self.sockets).map_err(io(DISK))
    }
}

/// The second slot is empty until the first one has been complete.
fn newest(export: &mut Export) -> io::Result<(u64, Archive)> {
    let mut read = |offset| {
        let length = header(&export.read(offset, HEADER_BYTES)?).map_or(0, |(.., length)| length);
        export.read(offset, HEADER_BYTES + length)
    };
    let slots = [read(0)?, read(SLOT_BYTES as u64)?];
    let valid = slots.iter().filter_map(|slot| Archive::from_slot(slot));
    match valid.max_by_key(|(sequence, _)| *sequence) {
        Some(newest) => Ok(newest),
        None if slots[1].iter().all(|byte| *byte == 0) => Ok((0, Archive::default())),
        None => Err(io::Error::other("it is damaged; restore a backup as a new VM")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::layers::Layers;

    #[test]
    fn torn_write_leaves_the_archive_before_it() {
        let directory = tempfile::tempdir().unwrap();
        let sockets = directory.path().join("nbd");
        let disk =
            FirmwareDisk::new(Box::new(Layers::default()), &directory.path().into(), sockets);
        let archive =
            |state: &str| Archive { tpm: Some(ByteBuf::from(state)), ..Archive::default() };
        let tear = |slot: usize| {
            let mut export = disk.open(Access::Write).unwrap();
            export.connection.write((slot * SLOT_BYTES + HEADER_BYTES) as u64, b"torn").unwrap();
            export.connection.flush().unwrap();
        };
        assert_eq!(disk.read().unwrap(), Archive::default());
        for state in ["first", "second", "third"] {
            disk.replace(archive(state), None, Fence::ZERO).unwrap();
            assert_eq!(disk.read().unwrap(), archive(state));
        }
        tear(0);
        assert_eq!(disk.read().unwrap(), archive("second"));
        tear(1);
        assert!(disk.read().unwrap_err().message.contains("damaged"));
    }

    #[test]
    fn full_archive_drops_its_oldest_snapshots() {
        let mut random = fastrand::Rng::with_seed(1);
        let mut noise = || ByteBuf::from(Vec::from_iter((0..800_000).map(|_| random.u8(..))));
        let snapshots =
            [4, 8, 12].map(|it| (Layer::from_u64(it), [("a".to_owned(), noise())].into()));
        let slot =
            Archive { snapshots: snapshots.into(), ..Archive::default() }.to_slot(1).unwrap();
        let kept = Archive::from_slot(&slot).unwrap().1.snapshots.into_keys();
        assert!(kept.map(Layer::as_u64).eq([8, 12]));
    }
}
