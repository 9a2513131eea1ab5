//! Renaming a VM. Rows refer to VMs by id, apart from `failover_after`. Drivers keep getting the first name: see
//! [`Vm::launch_name`].

use std::sync::Arc;

use super::find_vm;
use crate::{
    Draft,
    conflicts::Act,
    id::VmId,
    name::Name,
    rejected::Rejected,
    vm::{Vm, VmSpec},
};

pub(super) fn rename(draft: &mut Draft, id: VmId, name: Name) -> Result<(), Rejected> {
    let vm = find_vm(draft, id, None)?;
    draft.reply_object("vm", id);
    if vm.name == name {
        return Ok(());
    }
    // An operation stores the name of its VM.
    draft.state().ensure_allowed(&vm, Act::Rename)?;
    if draft.state().vm_named(&vm.project, &name).is_some() {
        return Err(Rejected::name_taken_in(&vm.project, "VM", &name));
    }
    let first_name = Some(vm.launch_name().clone()).filter(|first| *first != name);
    draft.put(Vm { name: name.clone(), first_name, ..vm.clone() });

    let waits_for_it = |other: &&Arc<Vm>| other.spec.failover_after.contains(&vm.name);
    let waiting: Vec<_> = draft.state().vms_in(&vm.project).filter(waits_for_it).cloned().collect();
    for other in waiting {
        let renamed = |it: &Name| if *it == vm.name { name.clone() } else { it.clone() };
        let failover_after = other.spec.failover_after.iter().map(renamed).collect();
        let spec = Arc::new(VmSpec { failover_after, ..VmSpec::clone(&other.spec) });
        draft.put(Vm { spec, ..Vm::clone(&other) });
    }
    Ok(())
}

impl Vm {
    /// The name that drivers get: the one that the VM had before any rename. The guest's host name, its name in the
    /// hypervisor and the name of a rented machine are derived from it, and must not change.
    #[must_use]
    pub fn launch_name(&self) -> &Name {
        self.first_name.as_ref().unwrap_or(&self.name)
    }
}
