//! Every member has its group, so no VM is forgotten. No protected member can be removed, and each desired count is
//! within its bounds.

use crate::State;

pub(super) fn check(state: &State) -> Result<(), String> {
    for vm in state.vms.values().filter(|vm| !vm.deleting) {
        let Some(member) = &vm.group else { continue };
        let group = state.group_of(vm).filter(|group| group.project == vm.project);
        if group.is_none_or(|group| member.version > group.last_version) {
            return Err(format!("VM {} refers to a missing group or template", vm.name));
        }
        if member.protected && (member.leaves_at_ms.is_some() || member.hourly) {
            return Err(format!("VM {} is protected, but its group may remove it", vm.name));
        }
    }
    let mut groups = state.vm_groups.values();
    match groups.find(|group| !(group.rules.min..=group.rules.max).contains(&group.desired)) {
        Some(group) => Err(format!("the count of VM group {} is out of bounds", group.name)),
        None => Ok(()),
    }
}
