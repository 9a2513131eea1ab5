//! Volumes.

use domain::{State, deleted_vm::Stage, disk::DiskPlace, volume::Volume};

use super::format_time;
use crate::v1;

/// A volume as the API shows it.
#[must_use]
pub fn volume(state: &State, volume: &Volume) -> v1::Volume {
    let host = match volume.place {
        Some(DiskPlace::Host(host)) => state.hosts.get(&host).map(|host| host.name.to_string()),
        Some(DiskPlace::Pool(_)) | None => None,
    };
    let vm = volume.attached.and_then(|attached| state.vms.get(&attached.vm));
    v1::Volume {
        id: volume.id.to_string(),
        project: volume.project.to_string(),
        name: volume.name.to_string(),
        size_mib: volume.size_mib,
        pool: volume.pool.as_ref().map(ToString::to_string).unwrap_or_default(),
        host: host.unwrap_or_default(),
        vm: vm.map(|vm| vm.name.to_string()).unwrap_or_default(),
        vm_id: vm.map(|vm| vm.id.to_string()).unwrap_or_default(),
        state: status(state, volume).to_owned(),
        delete_with_vm: volume.delete_with_vm,
        encrypt: volume.encrypt,
        read_only: volume.read_only,
        memory_of: (state.snapshot_with_memory_in(volume))
            .map_or_else(String::new, |(vm, snapshot)| format!("{}/{}", vm.name, snapshot.name)),
        serial: volume.serial(),
        created_at: format_time(volume.created_wall_ms),
        etag: volume.revision.as_u64(),
    }
}

/// A volume that can be undeleted, as the API shows it.
#[must_use]
pub fn deleted_volume(state: &State, volume: &Volume) -> v1::DeletedVolume {
    let expiring = volume.retention.filter(|retention| retention.stage == Stage::Retained);
    let left_ms = expiring.map_or(0, |retention| retention.until_ms.saturating_sub(state.now_ms));
    let deleted_at = volume.retention.map(|retention| format_time(retention.deleted_wall_ms));

    v1::DeletedVolume {
        id: volume.id.to_string(),
        project: volume.project.to_string(),
        name: volume.name.to_string(),
        deleted_at: deleted_at.unwrap_or_default(),
        expires_in_seconds: left_ms.div_ceil(1_000),
        size_mib: volume.size_mib,
        pool: volume.pool.as_ref().map(ToString::to_string).unwrap_or_default(),
        on_hold: volume.stage() == Some(Stage::OnHold),
    }
}

fn status(state: &State, volume: &Volume) -> &'static str {
    let Some(attached) = volume.attached else {
        return match (volume.deleting, &volume.copies.moving) {
            (true, _) => "deleting",
            (false, Some(_)) => "moving",
            (false, None) if volume.memory_of.is_some() => "memory",
            (false, None) => "available",
        };
    };
    let changes_applied = state.instance_of(attached.vm).map_or(0, |instance| instance.changes);
    match attached.detach_change {
        Some(_) => "detaching",
        None if attached.awaits_restore() => "restoring",
        None if volume.copies.moving.is_some() => "moving",
        None if attached.change > changes_applied => "attaching",
        None => "attached",
    }
}
