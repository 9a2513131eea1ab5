//! Renaming VMs. VMs 1 and 2 are named `vm1` and `vm2`, and both name `vm1` in their `failover_after`.

use novacron_domain::{
    envelope::Command,
    instance::ObservedState,
    rejected::Reason,
    vm::{VmCommand, VmSpec},
};

use crate::{
    compute::disks::{report, snapshot, with_running_spec},
    world::{World, id, name, spec},
};

fn rename(world: &mut World, to: &str) -> Result<(), Reason> {
    let command = Command::Vm(VmCommand::Rename { vm: id(1), name: name(to) });
    world.apply_as_admin(command).map(drop).map_err(|rejected| rejected.reason)
}

#[test]
fn references_follow_a_rename_and_drivers_see_none() {
    let spec = VmSpec { failover_after: vec![name("vm1")], ..spec() };
    let mut world = with_running_spec(&[(1, 1), (2, 1)], &spec);
    assert_eq!(rename(&mut world, "vm2"), Err(Reason::NameTaken));
    snapshot(&mut world, 1, "before").unwrap();
    assert_eq!(rename(&mut world, "shop"), Err(Reason::VmBusy));
    report(&mut world, id(1), ObservedState::Running, 1);

    let instance = world.state.instance_of(id(1)).cloned();
    let mut old = "vm1";
    for new in ["shop", "store", "vm1"] {
        rename(&mut world, new).unwrap();
        let (state, project) = (&world.state, name("default"));
        let vm = state.vm_named(&project, &name(new)).unwrap();
        assert_eq!((vm.id, vm.launch_name().as_str()), (id(1), "vm1"));
        assert!(state.vm_named(&project, &name(old)).is_none());
        assert!(state.vms.values().all(|vm| vm.spec.failover_after == [name(new)]));
        assert_eq!(state.snapshots_of(vm.id).count(), 1);
        assert_eq!(state.instance_of(id(1)), instance.as_ref(), "its host has nothing to do");
        old = new;
    }
}
