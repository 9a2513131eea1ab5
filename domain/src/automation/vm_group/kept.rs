//! Members that outlive their group. A user keeps them for their disks, so they lose the group's failover `rebuild`.

use std::sync::Arc;

use super::template::name_suffix;
use crate::{
    Draft, Feature,
    deleted_vm::DeletedVm,
    reconcile::Effect,
    vm::{Failover, Vm, VmSpec},
};

/// Stores a member as a single VM.
pub(super) fn keep(draft: &mut Draft, vm: &Vm) {
    let vm = Vm { group: None, ..vm.clone() };
    if vm.keeps_no_data(draft.state()) && draft.state().has(Feature::DataConsent) {
        draft.add_effect(Effect::SpecChanged(vm.id));
        draft.put(with_failover_stay(vm));
    } else {
        draft.put(vm);
    }
}

/// Does the same for the VMs that were kept before protocol 7. Only their names show that they were members.
pub(crate) fn upgrade_kept(draft: &mut Draft) {
    let state = draft.state().clone();
    let was_kept = |vm: &Vm| {
        let has_suffix = || vm.launch_name().as_str().split('-').any(|it| it == name_suffix(vm.id));
        vm.group.is_none() && vm.keeps_no_data(&state) && has_suffix()
    };
    state.vms.values().filter(|vm| was_kept(vm)).for_each(|vm| keep(draft, vm));
    for row in state.deleted_vms.values().filter(|row| was_kept(&row.vm)) {
        let vm = Arc::new(with_failover_stay(Vm::clone(&row.vm)));
        draft.put(DeletedVm { vm, ..DeletedVm::clone(row) });
    }
}

fn with_failover_stay(vm: Vm) -> Vm {
    let spec = Arc::new(VmSpec { failover: Failover::Stay, ..VmSpec::clone(&vm.spec) });
    Vm { spec, generation: vm.generation + 1, ..vm }
}
