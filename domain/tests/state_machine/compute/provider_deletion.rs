//! A provider is not deleted before its machines are released, unless an admin abandons them.
//!
//! Provider 1, `cloud`, rents a machine to VM 1 in `ZONE`. Operation 9 deletes the VM, and ends when a node reports the
//! machine as released. Abandoning drops the VM without that report.

use novacron_domain::{
    envelope::Command,
    instance::{Action, ObservedState},
    provider::ProviderCommand,
    rejected::Reason,
    vm::VmCommand,
};

use crate::{
    compute::rental::{ZONE, create, grant_default_zone, place, report_state},
    world::{World, id, rented_spec},
};

fn delete(abandon: bool) -> Command {
    Command::Provider(ProviderCommand::Delete { provider: id(1), abandon })
}

/// A VM that is deleted while its machine runs, or while the cloud has not answered the request for it.
fn with_deleting_vm(protocol: u32, is_running: bool) -> World {
    let mut world = World::at_protocol(protocol);
    world.add_provider();
    grant_default_zone(&mut world);
    create(&mut world, 1, rented_spec(90_000)).unwrap();
    place(&mut world, 1, ZONE);
    let instance = world.state.instance_of(id(1)).unwrap();
    assert_eq!(world.state.next_action(instance), Action::Prepare);
    if is_running {
        report_state(&mut world, 1, ObservedState::Running, None);
    }
    let in_use = world.apply_as_admin(delete(protocol >= 6)).unwrap_err();
    assert_eq!(in_use.reason, Reason::ProviderInUse, "only deleted VMs are abandoned");
    let delete = VmCommand::Delete { vm: id(1), etag: None, operation: id(9), now: false };
    world.apply_as_admin(Command::Vm(delete)).unwrap();
    world
}

#[test]
fn provider_stays_until_its_machines_are_released() {
    for is_running in [false, true] {
        let mut world = with_deleting_vm(6, is_running);
        let refused = world.apply_as_admin(delete(false)).unwrap_err();
        assert_eq!(refused.reason, Reason::ProviderInUse);
        for part in ["default/vm1 in ", "novacron provider delete cloud --abandon"] {
            assert!(refused.message.contains(part), "{}", refused.message);
        }
        // For a VM that is being deleted, this helper also reports the machine as released.
        report_state(&mut world, 1, ObservedState::Absent, None);
        world.apply_as_admin(delete(false)).unwrap();
    }
}

/// Machines of a closed account can never be released. Protocol 5 always abandons them.
#[test]
fn abandoned_vms_are_deleted_with_their_provider() {
    for (protocol, abandon) in [(6, true), (5, false)] {
        let mut world = with_deleting_vm(protocol, true);
        world.apply_as_admin(delete(abandon)).unwrap();
        assert!(world.state.vms.is_empty() && world.state.instances.is_empty());
        assert_eq!(world.state.operations[&id(9)].status.as_str(), "done");
    }
}
