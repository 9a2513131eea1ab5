//! Protobuf conversions for owners, orphans, free space and disk copies.

use domain::{
    Fence,
    disk::{CopyTask, DiskFiles, DiskOwner},
    host::{DiskUsage, FileSystemUsage},
    name::Name,
    operation::Progress,
    pool::{PoolKind, PoolState},
};
use proto::driver as pb;

use super::protocol_error;
use crate::{DriverError, Orphan, Owner};

pub(super) fn write_owner(owner: &Owner) -> pb::Owner {
    pb::Owner { cluster: owner.cluster.to_string(), host: owner.host.to_string() }
}

pub(super) fn read_owner(owner: &pb::Owner) -> Result<Owner, DriverError> {
    Ok(Owner {
        cluster: owner.cluster.parse().map_err(protocol_error)?,
        host: owner.host.parse().map_err(protocol_error)?,
    })
}

pub(super) fn write_orphan(orphan: Orphan) -> pb::Orphan {
    let Orphan { id, vm, project, name, size_bytes, since_wall_ms, reason, running } = orphan;
    pb::Orphan { id, vm, project, name, size_bytes, since_wall_ms, why: reason, running }
}

pub(super) fn read_orphan(orphan: pb::Orphan) -> Orphan {
    let pb::Orphan { id, vm, project, name, size_bytes, since_wall_ms, why: reason, running } =
        orphan;
    Orphan { id, vm, project, name, size_bytes, since_wall_ms, reason, running }
}

pub(super) fn write_space(space: &DiskUsage) -> pb::Space {
    let size =
        |size: &FileSystemUsage| pb::Room { size_mib: size.size_mib, free_mib: size.free_mib };
    let pools = space.pools.iter().map(|(pool, free)| (pool.to_string(), size(free)));
    let state =
        |it: &PoolState| pb::PoolState { kind: it.kind.as_str().to_owned(), silent: it.is_silent };
    let states = space.states.iter().map(|(pool, it)| (pool.to_string(), state(it))).collect();
    pb::Space { disk: space.disk.as_ref().map(size), pools: pools.collect(), states }
}

pub(super) fn read_space(space: pb::Space) -> Result<DiskUsage, DriverError> {
    let size =
        |size: pb::Room| FileSystemUsage { size_mib: size.size_mib, free_mib: size.free_mib };
    let pools = space.pools.into_iter();
    let pools = pools.map(|(pool, free)| Ok((pool.parse().map_err(protocol_error)?, size(free))));
    let state = |(pool, it): (&String, &pb::PoolState)| {
        let kind =
            PoolKind::ALL.into_iter().find(|kind| kind.as_str() == it.kind).unwrap_or_default();
        Ok((pool.parse().map_err(protocol_error)?, PoolState { kind, is_silent: it.silent }))
    };
    Ok(DiskUsage {
        disk: space.disk.map(size),
        pools: pools.collect::<Result<_, DriverError>>()?,
        states: space.states.iter().map(state).collect::<Result<_, DriverError>>()?,
    })
}

pub(super) fn write_files(files: &DiskFiles) -> pb::VolumeFiles {
    let pool = files.pool.as_ref().map(|(name, id)| (name.to_string(), id.to_string()));
    let (pool, identity) = pool.unwrap_or_default();
    let (volume, vm) = match files.owner {
        DiskOwner::Volume(volume) => (volume.to_string(), String::new()),
        DiskOwner::Vm(vm) => (String::new(), vm.to_string()),
    };
    pb::VolumeFiles { volume, vm, pool, identity, copy: files.copy }
}

pub(super) fn read_files(files: &pb::VolumeFiles) -> Result<DiskFiles, DriverError> {
    let pool = match files.pool.as_str() {
        "" => None,
        pool => Some((
            Name::new(pool).map_err(protocol_error)?,
            files.identity.parse().map_err(protocol_error)?,
        )),
    };
    let owner = match files.vm.as_str() {
        "" => DiskOwner::Volume(files.volume.parse().map_err(protocol_error)?),
        vm => DiskOwner::Vm(vm.parse().map_err(protocol_error)?),
    };
    Ok(DiskFiles { owner, copy: files.copy, pool })
}

pub(super) fn write_copy_task(task: &CopyTask) -> pb::CopyVolumeRequest {
    let (from, to) = (Some(write_files(&task.from)), Some(write_files(&task.to)));
    let (made, pivots, fence) = (task.created, task.may_pivot, task.fence.as_u64());
    let key = task.key.map(|id| id.to_string());
    pb::CopyVolumeRequest { from, to, made, pivots, fence, key, order: None }
}

pub(super) fn read_copy_task(request: &pb::CopyVolumeRequest) -> Result<CopyTask, DriverError> {
    let files = |files: &Option<pb::VolumeFiles>| read_files(&files.clone().unwrap_or_default());
    let vm = request.order.as_ref().map(|order| order.vm.parse().map_err(protocol_error));
    Ok(CopyTask {
        from: files(&request.from)?,
        to: files(&request.to)?,
        created: request.made,
        fence: Fence::from_u64(request.fence),
        vm: vm.transpose()?,
        may_pivot: request.pivots,
        key: request.key.as_ref().map(|id| id.parse().map_err(protocol_error)).transpose()?,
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

pub(super) fn read_progress(progress: &pb::Progress) -> Option<Progress> {
    progress.sending.then_some(Progress {
        total_bytes: progress.total_bytes,
        remaining_bytes: progress.remaining_bytes,
        dirty_bytes_s: progress.dirty_bytes_s,
        rounds: progress.rounds,
        downtime_ms: progress.downtime_ms,
        downtime_max_ms: progress.downtime_max_ms,
    })
}
