//! The description from which a VM is restored: its backup, updated with what the cluster has learned since.

use std::sync::Arc;

use crate::{
    Revision, State,
    backup::{Backup, Manifest},
    disk::DiskId,
    name::Name,
    restore,
    vm::{Desired, Vm, VmSpec},
};

/// A VM as it was last known.
pub(super) struct Source {
    pub(super) manifest: Manifest,
    /// Whether its guest was meant to run. A backup does not say, so one without a VM does.
    pub(super) starts: bool,
}

impl Source {
    pub(super) fn of(state: &State, backup: &Backup) -> Source {
        let mut manifest = Manifest::clone(&backup.manifest);
        let Some(vm) = state.vms.get(&manifest.vm) else {
            return Source { manifest, starts: true };
        };

        if !is_newer_than_state(state, backup) {
            update(state, &mut manifest, vm);
        }
        Source { manifest, starts: matches!(vm.desired, Desired::Running | Desired::Paused) }
    }
}

fn update(state: &State, manifest: &mut Manifest, vm: &Vm) {
    let spec =
        VmSpec { image: manifest.spec.image.clone(), ..VmSpec::clone(&vm.spec_for_copy(state)) };
    if restore::fits_disks(manifest, &spec) {
        manifest.spec = Arc::new(spec);
        manifest.macs = vm.nic_macs();
        manifest.addresses = vm.addresses.iter().map(|address| address.ipv4).collect();
    }

    // The guest keeps the host name that it had.
    manifest.first_name.get_or_insert_with(|| manifest.name.clone());
    manifest.name = vm.name.clone();

    for volume in &mut manifest.volumes {
        if let Some(row) = state.volumes_of(vm.id).find(|row| row.id == volume.id) {
            volume.name = row.name.clone();
            volume.delete_with_vm = row.delete_with_vm;
        }
    }
}

/// Whether a backup was made after the cluster's own, from which this state was restored.
pub(super) fn is_newer_than_state(state: &State, backup: &Backup) -> bool {
    let taken = backup.manifest.layer.revision();
    if taken.epoch() >= state.epoch {
        return false;
    }

    let machines = state.hosts.values().filter_map(|host| host.machine());
    match machines.map(|it| it.comparison.known_until).max().filter(|it| *it != Revision::ZERO) {
        Some(known_until) => taken > known_until,
        // A state of protocol 7 does not record its end. Only a scan leaves such a row.
        None => {
            backup.revision.epoch() == state.epoch
                && backup.read_bytes == 0
                && backup.manifest.policy.is_none()
        }
    }
}

/// Names the disks and volumes of a VM whose data its backup lacks.
pub(super) fn missing_disks(state: &State, manifest: &Manifest) -> Vec<String> {
    let is_saved = |id| manifest.disks().contains_key(&DiskId::Volume(id));
    let volumes = state.volumes_of(manifest.vm).filter(|row| !is_saved(row.id) && !row.read_only);
    let detached = |name: &Name| format!("its volume {name} is not in the backup, and is detached");

    let skipped = manifest.skipped.iter();
    let skipped =
        skipped.map(|disk| format!("its disk {disk} is not in the backup, and is as new"));
    skipped.chain(volumes.map(|row| detached(&row.name))).collect()
}
