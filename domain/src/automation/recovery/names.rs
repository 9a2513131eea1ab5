//! The names of VMs that were renamed or replaced after the cluster's backup.
//!
//! If a newer VM has the name of a known one, that was probably deleted. It may also have been renamed, and then its
//! data are wanted. So it comes back too, but stopped and without a network.

use std::sync::Arc;

use super::{Progress, Recovery, RecoveryVm};
use crate::{
    Draft, State,
    name::Name,
    network,
    vm::{Desired, Vm, VmSpec},
};

/// Gives another name to each VM whose name a newer one has.
pub(super) fn plan(state: &State, vms: &mut [RecoveryVm]) {
    let is_new =
        |vm: &&RecoveryVm| !state.vms.contains_key(&vm.id) && vm.progress == Progress::Waiting;
    let taken: Vec<_> =
        vms.iter().filter(is_new).map(|vm| (vm.project.clone(), vm.name.clone())).collect();

    for vm in vms.iter_mut().filter(|vm| is_on_dead_host(state, vm)) {
        if !taken.iter().any(|(project, name)| (project, name) == (&vm.project, &vm.name)) {
            continue;
        }

        let is_taken = |name: &Name| state.vm_named(&vm.project, name).is_some();
        let old = Name::unused(&format!("{}-old", vm.name), is_taken);
        vm.former_name = Some(std::mem::replace(&mut vm.name, old));
        if vm.backup.is_none() {
            vm.progress =
                Progress::Skipped("it was probably deleted, and has no backup".to_owned());
        }
    }
}

fn is_on_dead_host(state: &State, vm: &RecoveryVm) -> bool {
    let host = state.instance_of(vm.id).and_then(|it| state.hosts.get(&it.host));
    host.is_some_and(|host| host.is_confirmed_dead() || state.was_at_lost_site(host))
}

/// Renames the rows as planned, so that each name is free when its VM's turn comes.
pub(super) fn apply(draft: &mut Draft, row: &Recovery) {
    // Two VMs may have swapped their names, so all give up theirs first.
    for entry in &row.vms {
        let state = draft.state();
        let Some(old) = state.vms.get(&entry.id).filter(|vm| vm.name != entry.name) else {
            continue;
        };

        let is_taken = |name: &Name| {
            state.vm_named(&old.project, name).is_some()
                || row.vms.iter().any(|it| it.name == *name)
        };
        let name = Name::unused(&format!("{}-old", old.name), is_taken);
        draft.put(renamed(old, name));
    }

    for entry in &row.vms {
        let state = draft.state();
        let is_free = state.vm_named(&entry.project, &entry.name).is_none();
        let Some(old) = state.vms.get(&entry.id).filter(|_| is_free).cloned() else { continue };

        let renamed = renamed(&old, entry.name.clone());
        if entry.former_name.is_none() {
            draft.put(renamed);
            continue;
        }

        network::vm_deleted(draft, old.id);
        draft.put(Vm {
            spec: Arc::new(disconnected(&old.spec)),
            macs: Vec::new(),
            addresses: Vec::new(),
            desired: Desired::Stopped,
            schedule: None,
            ..renamed
        });
    }
}

fn renamed(old: &Vm, name: Name) -> Vm {
    let first_name = Some(old.launch_name().clone()).filter(|first| *first != name);
    Vm { name, first_name, ..old.clone() }
}

pub(super) fn disconnected(spec: &VmSpec) -> VmSpec {
    VmSpec { nics: Vec::new(), publish: [].into(), network_config: String::new(), ..spec.clone() }
}
