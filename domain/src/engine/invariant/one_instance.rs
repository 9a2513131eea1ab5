//! A VM has at most one active instance and at most one other, on different hosts that exist. Only a VM that is
//! migrating has an incoming instance.

use std::collections::BTreeMap;

use crate::{State, instance::Role, operation::Kind};

pub(super) fn check(state: &State) -> Result<(), String> {
    let mut instances = BTreeMap::new();
    for instance in state.instances.values() {
        let (Some(vm), true) =
            (state.vms.get(&instance.vm), state.hosts.contains_key(&instance.host))
        else {
            return Err(format!("instance {} refers to a missing VM or host", instance.id));
        };
        if let Some(other) =
            instances.insert((instance.vm, instance.role == Role::Active), instance.id)
        {
            return Err(format!("VM {} has instances {other} and {}", instance.vm, instance.id));
        }
        let other = match instance.role {
            Role::Active => state.secondary_of(instance.vm),
            Role::Incoming | Role::Retiring => state.instance_of(instance.vm),
        };
        if other.is_some_and(|other| other.host == instance.host) {
            return Err(format!("VM {} has two instances on host {}", instance.vm, instance.host));
        }
        let operation = vm.operation.and_then(|id| state.operations.get(&id));
        let migrates = operation.is_some_and(|operation| operation.kind == Kind::Migrate);
        if instance.role == Role::Incoming && !migrates {
            return Err(format!(
                "instance {} is incoming, but its VM is not migrating",
                instance.id
            ));
        }
    }
    Ok(())
}
