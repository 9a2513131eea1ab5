//! An unfinished operation and its VM refer to each other, so no client waits for an operation that will never be
//! worked on.

use crate::State;

pub(super) fn check(state: &State) -> Result<(), String> {
    for operation in state.operations.values().filter(|operation| !operation.status.is_final()) {
        let Some(vm) = operation.vm() else { continue };
        let vm = state.vms.get(&vm);
        if vm.and_then(|vm| vm.operation) != Some(operation.id) {
            return Err(format!(
                "operation {} is unfinished, but its VM does not refer to it",
                operation.id
            ));
        }
    }
    for vm in state.vms.values() {
        let Some(id) = vm.operation else { continue };
        if state.operations.get(&id).is_none_or(|operation| operation.status.is_final()) {
            return Err(format!("VM {} is busy with operation {id}, which has ended", vm.name));
        }
    }
    Ok(())
}
