//! Protobuf conversions for the files of backups and restores.

use domain::disk::DiskId;
use proto::driver as pb;

use super::{path_text, protocol_error};
use crate::{DriverError, RestoreFiles, SnapshotFile, SnapshotFiles};

pub(super) fn parse_disk(name: &str) -> Result<DiskId, DriverError> {
    name.parse().map_err(protocol_error)
}

pub(super) fn write_snapshot_files(files: &SnapshotFiles) -> pb::SnapshotFiles {
    let disks = files.disks.iter().map(|(disk, SnapshotFile { file, changed_from, changed })| {
        let (file, changed_from) = (path_text(file), changed_from.as_deref().map(path_text));
        let changed = changed.as_ref().map(|ranges| pb::ByteRanges {
            ranges: ranges
                .iter()
                .map(|it| pb::ByteRange { start: it.start, end: it.end })
                .collect(),
        });
        (disk.to_string(), pb::SnapshotFile { file, changed_from, changed })
    });
    let firmware = files.firmware.iter().map(|(name, path)| (name.clone(), path_text(path)));
    pb::SnapshotFiles { disks: disks.collect(), firmware: firmware.collect() }
}

pub(super) fn read_snapshot_files(files: pb::SnapshotFiles) -> Result<SnapshotFiles, DriverError> {
    let disks =
        files.disks.into_iter().map(|(disk, pb::SnapshotFile { file, changed_from, changed })| {
            let (file, changed_from) = (file.into(), changed_from.map(Into::into));
            let changed = changed.map(|all| all.ranges.iter().map(|it| it.start..it.end).collect());
            Ok((parse_disk(&disk)?, SnapshotFile { file, changed_from, changed }))
        });
    Ok(SnapshotFiles {
        disks: disks.collect::<Result<_, DriverError>>()?,
        firmware: files.firmware.into_iter().map(|(name, path)| (name, path.into())).collect(),
    })
}

pub(super) fn write_restore_files(files: &RestoreFiles) -> pb::RestoreFiles {
    pb::RestoreFiles {
        disks: files.disks.iter().map(|(disk, path)| (disk.to_string(), path_text(path))).collect(),
        firmware_directory: files.firmware_directory.as_deref().map(path_text),
    }
}

pub(super) fn read_restore_files(files: pb::RestoreFiles) -> Result<RestoreFiles, DriverError> {
    let disks = files.disks.into_iter().map(|(disk, path)| Ok((parse_disk(&disk)?, path.into())));
    Ok(RestoreFiles {
        disks: disks.collect::<Result<_, DriverError>>()?,
        firmware_directory: files.firmware_directory.map(Into::into),
    })
}

#[cfg(test)]
mod tests {
    use domain::id::VolumeId;
    use newtype_uuid::GenericUuid;

    use super::*;

    #[test]
    fn files_survive_the_protocol() {
        let volume = DiskId::Volume(VolumeId::from_untyped_uuid(uuid::Uuid::from_u128(7)));
        let file = |path: &str, from: Option<&str>| SnapshotFile {
            file: path.into(),
            changed_from: from.map(Into::into),
            changed: from.is_none().then(|| vec![0..512, 4_096..8_192]),
        };
        let snapshot = SnapshotFiles {
            disks: [(DiskId::Root, file("/a", Some("/b"))), (volume, file("/c", None))].into(),
            firmware: [("tpm/state".to_owned(), "/d".into())].into(),
        };
        assert_eq!(read_snapshot_files(write_snapshot_files(&snapshot)).unwrap(), snapshot);
        for firmware_directory in [None, Some("/f".into())] {
            let disks = [(DiskId::Data(3), "/e".into())].into();
            let restore = RestoreFiles { disks, firmware_directory };
            assert_eq!(read_restore_files(write_restore_files(&restore)).unwrap(), restore);
        }
    }
}
