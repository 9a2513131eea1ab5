//! Indexes the VMs and instances that have devices, so that counts need no full scan.

use imbl::OrdSet;

use crate::{
    State,
    id::{HostId, InstanceId, VmId},
    instance::Instance,
    table::shift,
    vm::Vm,
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DeviceIndex {
    /// The VMs whose spec has devices.
    pub(super) vms: OrdSet<VmId>,
    /// The instances of those VMs, and the instances whose own spec has devices.
    pub(super) holders: OrdSet<(HostId, InstanceId)>,
}

impl DeviceIndex {
    /// Follows a change of a VM's row.
    pub(crate) fn update_vm(state: &mut State, old: Option<&Vm>, new: Option<&Vm>) {
        let entry = |vm: &Vm| (!vm.spec.devices.is_empty()).then_some(vm.id);
        let (old, new) = (old.and_then(entry), new.and_then(entry));
        let Some(vm) = old.xor(new) else { return };
        shift(&mut state.indexes.devices.vms, old, new);
        let instances = [state.instance_of(vm).cloned(), state.secondary_of(vm).cloned()];
        for instance in instances.iter().map(Option::as_deref) {
            state.indexes.devices.update_instance(instance, instance);
        }
    }

    /// Follows a change of an instance's row.
    pub(crate) fn update_instance(&mut self, old: Option<&Instance>, new: Option<&Instance>) {
        let entry = |instance: &Instance| (instance.host, instance.id);
        let old = old.map(entry).filter(|old| self.holders.contains(old));
        let new = new.filter(|it| !it.spec.devices.is_empty() || self.vms.contains(&it.vm));
        shift(&mut self.holders, old, new.map(entry));
    }
}
