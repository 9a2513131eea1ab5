//! Protobuf conversions for lists of disks.

use domain::{
    disk::{DiskFiles, Layer},
    id::{Digest, PoolId},
    name::Name,
    orphan::{FoundCopy, FoundDisk},
    vm::Firmware,
};
use proto::driver as pb;

use super::{
    protocol_error,
    storage::{read_files, write_files},
};
use crate::{DriverError, ListedCopy};

pub(super) fn write_pool(pool: Option<&(Name, PoolId)>) -> pb::ListCopiesRequest {
    let request = pool.map(|(name, id)| pb::ListCopiesRequest {
        pool: name.to_string(),
        identity: id.to_string(),
    });
    request.unwrap_or_default()
}

pub(super) fn read_pool(
    request: &pb::ListCopiesRequest,
) -> Result<Option<(Name, PoolId)>, DriverError> {
    if request.pool.is_empty() {
        return Ok(None);
    }
    let name = Name::new(&request.pool).map_err(protocol_error)?;
    Ok(Some((name, request.identity.parse().map_err(protocol_error)?)))
}

pub(super) fn write_listed(copy: &ListedCopy) -> pb::ListedCopy {
    pb::ListedCopy {
        files: Some(write_files(&copy.files)),
        orphan: copy.set_aside.clone(),
        used_here: copy.was_used_here,
    }
}

pub(super) fn read_listed(copy: pb::ListedCopy) -> Result<ListedCopy, DriverError> {
    Ok(ListedCopy {
        files: read_files(&copy.files.unwrap_or_default())?,
        set_aside: copy.orphan,
        was_used_here: copy.used_here,
    })
}

pub(super) fn write_inspected(found: &FoundCopy) -> pb::InspectedCopy {
    let disk = |disk: &FoundDisk| pb::InspectedDisk {
        name: disk.id.to_string(),
        size_mib: disk.size_mib,
        complete: disk.is_complete,
    };

    pb::InspectedCopy {
        disks: found.disks.iter().map(disk).collect(),
        layers: found.layers.iter().map(|layer| layer.as_u64()).collect(),
        key: found.key.map(|key| key.to_string()),
        base: found.base.map(|base| base.to_string()),
        firmware: found.firmware.as_str().to_owned(),
        in_use: found.is_in_use,
    }
}

pub(super) fn read_inspected(
    files: DiskFiles,
    copy: pb::InspectedCopy,
) -> Result<FoundCopy, DriverError> {
    let disk = |disk: &pb::InspectedDisk| {
        Ok(FoundDisk {
            id: disk.name.parse().map_err(protocol_error)?,
            size_mib: disk.size_mib,
            is_complete: disk.complete,
        })
    };

    Ok(FoundCopy {
        files,
        disks: copy.disks.iter().map(disk).collect::<Result<_, DriverError>>()?,
        layers: copy.layers.into_iter().map(Layer::from_u64).collect(),
        key: copy.key.map(|key| key.parse().map_err(protocol_error)).transpose()?,
        base: copy.base.as_deref().and_then(Digest::from_hex),
        firmware: [Firmware::Uefi, Firmware::UefiSecure]
            .into_iter()
            .find(|firmware| firmware.as_str() == copy.firmware)
            .unwrap_or_default(),
        is_in_use: copy.in_use,
    })
}
