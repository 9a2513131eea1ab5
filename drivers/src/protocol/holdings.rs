//! Protobuf conversions for owners, orphans, free space and disk copies.

use domain::{
    Fence,
    disk::{Errand, Files, Whose},
    host::{Room, Space},
    name::Name,
    operation::Progress,
};
use proto::driver as pb;

use super::protocol;
use crate::{DriverError, Orphan, Owner};

pub(super) fn write_owner(owner: &Owner) -> pb::Owner {
    pb::Owner { cluster: owner.cluster.to_string(), host: owner.host.to_string() }
}

pub(super) fn read_owner(owner: &pb::Owner) -> Result<Owner, DriverError> {
    Ok(Owner {
        cluster: owner.cluster.parse().map_err(protocol)?,
        host: owner.host.parse().map_err(protocol)?,
    })
}

pub(super) fn write_orphan(orphan: Orphan) -> pb::Orphan {
    let Orphan { id, vm, project, name, size_bytes, since_wall_ms, why, running } = orphan;
    pb::Orphan { id, vm, project, name, size_bytes, since_wall_ms, why, running }
}

pub(super) fn read_orphan(orphan: pb::Orphan) -> Orphan {
    let pb::Orphan { id, vm, project, name, size_bytes, since_wall_ms, why, running } = orphan;
    Orphan { id, vm, project, name, size_bytes, since_wall_ms, why, running }
}

pub(super) fn write_space(space: &Space) -> pb::Space {
    let room = |room: &Room| pb::Room { size_mib: room.size_mib, free_mib: room.free_mib };
    let pools = space.pools.iter().map(|(pool, there)| (pool.to_string(), room(there)));
    pb::Space { disk: space.disk.as_ref().map(room), pools: pools.collect() }
}

pub(super) fn read_space(space: pb::Space) -> Result<Space, DriverError> {
    let room = |room: pb::Room| Room { size_mib: room.size_mib, free_mib: room.free_mib };
    let pools = space.pools.into_iter();
    let pools = pools.map(|(pool, there)| Ok((pool.parse().map_err(protocol)?, room(there))));
    Ok(Space { disk: space.disk.map(room), pools: pools.collect::<Result<_, DriverError>>()? })
}

pub(super) fn write_files(files: &Files) -> pb::VolumeFiles {
    let pool = files.pool.as_ref().map(|(name, id)| (name.to_string(), id.to_string()));
    let (pool, identity) = pool.unwrap_or_default();
    let (volume, vm) = match files.of {
        Whose::Volume(volume) => (volume.to_string(), String::new()),
        Whose::Vm(vm) => (String::new(), vm.to_string()),
    };
    pb::VolumeFiles { volume, vm, pool, identity, copy: files.copy }
}

pub(super) fn read_files(files: &pb::VolumeFiles) -> Result<Files, DriverError> {
    let pool = match files.pool.as_str() {
        "" => None,
        pool => {
            Some((Name::new(pool).map_err(protocol)?, files.identity.parse().map_err(protocol)?))
        }
    };
    let of = match files.vm.as_str() {
        "" => Whose::Volume(files.volume.parse().map_err(protocol)?),
        vm => Whose::Vm(vm.parse().map_err(protocol)?),
    };
    Ok(Files { of, copy: files.copy, pool })
}

pub(super) fn write_errand(errand: &Errand) -> pb::CopyVolumeRequest {
    let (from, to) = (Some(write_files(&errand.from)), Some(write_files(&errand.to)));
    let (made, pivots, fence) = (errand.made, errand.pivots, errand.fence.as_u64());
    pb::CopyVolumeRequest { from, to, made, pivots, fence, order: None }
}

pub(super) fn read_errand(request: &pb::CopyVolumeRequest) -> Result<Errand, DriverError> {
    let files = |files: &Option<pb::VolumeFiles>| read_files(&files.clone().unwrap_or_default());
    let vm = request.order.as_ref().map(|order| order.vm.parse().map_err(protocol));
    Ok(Errand {
        from: files(&request.from)?,
        to: files(&request.to)?,
        made: request.made,
        fence: Fence::from_u64(request.fence),
        vm: vm.transpose()?,
        pivots: request.pivots,
    })
}

/// `None` is encoded as `sending: false`.
pub(super) fn write_progress(progress: Option<Progress>) -> pb::Progress {
    progress.map_or_else(pb::Progress::default, |seen| pb::Progress {
        sending: true,
        total_bytes: seen.total_bytes,
        remaining_bytes: seen.remaining_bytes,
        dirty_bytes_s: seen.dirty_bytes_s,
        rounds: seen.rounds,
        downtime_ms: seen.downtime_ms,
        downtime_max_ms: seen.downtime_max_ms,
    })
}

pub(super) fn read_progress(seen: &pb::Progress) -> Option<Progress> {
    seen.sending.then_some(Progress {
        total_bytes: seen.total_bytes,
        remaining_bytes: seen.remaining_bytes,
        dirty_bytes_s: seen.dirty_bytes_s,
        rounds: seen.rounds,
        downtime_ms: seen.downtime_ms,
        downtime_max_ms: seen.downtime_max_ms,
    })
}
