//! The rules that ended with protocol 6, and the conversion of its rows.

use std::sync::Arc;

use crate::{
    Draft,
    backup::Manifest,
    cost,
    deleted_vm::DeletedVm,
    vm::{HardwareVersion, Os, Vm},
    vm_group,
};

/// Gives failover `stay` to the VMs that were kept from groups. Only their names show that they were members.
pub(super) fn convert_kept_vms(draft: &mut Draft) {
    let state = draft.state().clone();
    let was_kept = |vm: &Vm| {
        let suffix = vm_group::name_suffix(vm.id);
        let has_suffix = vm.launch_name().as_str().split('-').any(|part| part == suffix);
        vm.group.is_none() && vm.keeps_no_data(&state) && has_suffix
    };

    for vm in state.vms.values().filter(|vm| was_kept(vm)) {
        vm_group::keep(draft, vm);
    }
    for row in state.deleted_vms.values().filter(|row| was_kept(&row.vm)) {
        let vm = Arc::new(vm_group::with_failover_stay(Vm::clone(&row.vm)));
        draft.put(DeletedVm { vm, ..DeletedVm::clone(row) });
    }
}

/// Brings charges and the prices of sleeping hosts to protocol 7.
pub(super) fn convert_costs(draft: &mut Draft) {
    cost::recheck_charges(draft, None);
    for host in draft.state().host_prices.clone().keys() {
        cost::host_changed(draft, *host);
    }
}

/// Clears the fields that came with protocol 7.
pub(super) fn clear_newer_fields(manifest: &mut Manifest) {
    manifest.first_id = None;
    manifest.first_name = None;
    manifest.rebuilt_from = None;
    manifest.owner = None;
    manifest.schedule = None;
    manifest.external_address = None;

    for volume in &mut manifest.volumes {
        volume.first_id = None;
        volume.encrypt = false;
    }

    let spec = Arc::make_mut(&mut manifest.spec);
    spec.encrypt = false;
    spec.hardware_version = HardwareVersion::V1;
    spec.machine_type.clear();
    spec.cdroms.clear();
    spec.os = Os::Linux;
    spec.time_zone.clear();
    spec.unattend.clear();
    spec.devices.clear();
}
