//! Members that outlive their group. A user keeps them for their disks, so they lose the group's failover `rebuild`.

use std::sync::Arc;

use crate::{
    Draft, Feature,
    reconcile::Effect,
    vm::{Failover, Vm, VmSpec},
};

/// Stores a member as a single VM.
pub(crate) fn keep(draft: &mut Draft, vm: &Vm) {
    let vm = Vm { group: None, ..vm.clone() };
    if vm.keeps_no_data(draft.state()) && draft.state().has(Feature::DataConsent) {
        draft.add_effect(Effect::SpecChanged(vm.id));
        draft.put(with_failover_stay(vm));
    } else {
        draft.put(vm);
    }
}

/// Returns the VM with failover `stay`, in its next generation.
pub(crate) fn with_failover_stay(vm: Vm) -> Vm {
    let spec = Arc::new(VmSpec { failover: Failover::Stay, ..VmSpec::clone(&vm.spec) });
    Vm { spec, generation: vm.generation + 1, ..vm }
}
