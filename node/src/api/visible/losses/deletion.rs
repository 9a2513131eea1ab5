//! The objects that a deletion takes along.

use domain::{
    State,
    backup_store::BackupStore,
    event::Change,
    host::{Capability, Host},
    network::Address,
    provider::Provider,
    snapshot::{Purpose, Snapshot},
    table::{Resource, Row},
    vm::Vm,
    volume::Volume,
};

use crate::api::visible::{
    CallerView,
    effect::{Consequence, Effect, about},
};

impl CallerView {
    /// Returns the losses of the objects that go with a changed row. `kind` is that of the object which the call names.
    pub(super) fn taken_along(
        &self,
        before: &State,
        change: &Change,
        kind: &str,
    ) -> Vec<Consequence> {
        if let Change::Vm(row) = change {
            let is_deleted = match row {
                Row::Put(new) => new.deleting,
                Row::Delete(_) => true,
            };
            let old = before.vms.get(&super::key(row));
            if let Some(old) = old.filter(|old| old.deleting && self.sees_row(&***old)) {
                return Vec::from_iter(
                    lost_retention(self.state(), old).filter(|_| kind == Host::KIND),
                );
            }

            let old = old.filter(|old| is_deleted && !old.deleting && self.sees_row(&***old));
            return old.map(|old| with_vm(before, old)).unwrap_or_default();
        }

        // The cluster's own snapshots, for backups and transfers, are no loss.
        if let Change::Snapshot(Row::Delete(key)) = change
            && kind != Snapshot::KIND
            && let Some(old) = before.snapshots.get(key).filter(|old| old.taken)
            && !matches!(old.purpose, Some(Purpose::Backup(_) | Purpose::Checkpoint))
            && let Some(vm) = self.vm_by_id(old.vm)
        {
            let message = format!("VM {} loses its snapshot {} for good", vm.name, old.name);
            return vec![about(vm, Effect::DeletedSnapshot, message)];
        }

        if let Change::BackupStore(Row::Put(new)) = change {
            let old = before.backup_stores.get(&new.name);
            let old = old.filter(|old| new.deleting && !old.deleting && self.sees_row(&***old));
            return old.and_then(|old| with_store(before, old)).into_iter().collect();
        }

        if let Change::Provider(Row::Delete(id)) = change {
            return before
                .providers
                .get(id)
                .and_then(|old| with_provider(old))
                .into_iter()
                .collect();
        }
        Vec::new()
    }
}

/// Describes a VM whose deletion was to keep its disks, and no longer does.
fn lost_retention(after: &State, old: &Vm) -> Option<Consequence> {
    let is_kept = after.vms.get(&old.id).is_some_and(|vm| vm.retention.is_some())
        || after.deleted_vms.get(&old.id).is_some_and(|row| row.can_be_undeleted());

    let message = format!(
        "VM {} is being deleted, and now loses its disks for good, also those in a pool",
        old.name
    );
    (old.retention.is_some() && !is_kept).then(|| about(old, Effect::Purged, message))
}

fn with_vm(state: &State, vm: &Vm) -> Vec<Consequence> {
    let is_staying = |volume: &Volume| {
        volume.attached.is_some_and(|attachment| attachment.detach_change.is_none())
    };
    let volumes = state.volumes_of(vm.id).filter(|volume| is_staying(volume));
    let mut losses: Vec<_> = volumes.map(|volume| of_volume(state, volume, vm)).collect();

    losses.extend(state.external_address_of(vm.id).map(|address| of_address(address, vm)));

    // Everybody expects this of a rented machine, or of a driver that never keeps disks.
    let dead_host = state
        .host_of(vm)
        .filter(|host| host.fencing_evidence().is_some() && host.supports(Capability::Undelete));
    if let Some(host) = dead_host.filter(|_| state.is_deletion_final(vm)) {
        let message = format!(
            "VM {} loses its disks for good, and cannot be undeleted, since its host {} is off",
            vm.name, host.name
        );
        losses.push(about(vm, Effect::Purged, message));
    }
    if state.snapshots_of(vm.id).any(|row| state.memory_of(row).is_some()) {
        losses.push(about(
            vm,
            Effect::DeletedSnapshot,
            format!("VM {} loses its saved memory for good", vm.name),
        ));
    }
    losses
}

fn of_volume(state: &State, volume: &Volume, vm: &Vm) -> Consequence {
    if volume.delete_with_vm {
        let message = format!("volume {} is deleted with VM {}", volume.name, vm.name);
        return about(volume, Effect::DeletedVolume, message);
    }

    let mut message = format!("volume {} is detached from VM {}", volume.name, vm.name);
    if let Some(host) = state.host_of(vm).filter(|_| volume.pool.is_none()) {
        message += &format!(", and stays on host {}", host.name);
    }
    about(volume, Effect::Detached, message)
}

fn of_address(address: &Address, vm: &Vm) -> Consequence {
    let message = format!("address {} no longer leads to VM {}", address.name, vm.name);
    about(address, Effect::Detached, message)
}

fn with_store(state: &State, store: &BackupStore) -> Option<Consequence> {
    let name = &store.name;
    let backups = || state.backups.values().filter(|backup| backup.copies.contains_key(name));
    let count = backups().count();
    let mut message = format!(
        "the backups in store {name} ({count}) cannot be restored from it until it is added again"
    );

    // Only the catalogue records a protection, and it drops a backup with its last copy.
    let unprotected = backups().filter(|it| it.protected && it.copies.len() == 1).count();
    if unprotected > 0 {
        message += &format!(", and the protected ones ({unprotected}) lose their protection");
    }
    (count > 0).then(|| about(store, Effect::NoBackups, message))
}

fn with_provider(provider: &Provider) -> Option<Consequence> {
    let count: usize = provider.images.values().map(|images| images.len()).sum();
    let message = format!("provider {} loses its mapped images ({count})", provider.name);
    (count > 0).then(|| about(provider, Effect::MappedImages, message))
}
