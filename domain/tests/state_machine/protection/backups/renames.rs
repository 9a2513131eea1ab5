//! Backups of a VM that is renamed.

use novacron_domain::{envelope::Command, id::BackupId, vm::VmCommand};

use super::{back_up, cluster_with, pass, send, vm_spec};
use crate::world::{World, id, name};

fn named(world: &World, vm: &str) -> Vec<BackupId> {
    world.state.backups_named(&name("default"), &name(vm)).map(|row| row.id()).collect()
}

#[test]
fn backups_follow_their_vm_and_not_its_old_name() {
    let mut world = cluster_with(&[(1, 1), (2, 2)], &vm_spec());
    let before = back_up(&mut world);
    for (vm, new_name) in [(1, "old"), (2, "vm1")] {
        let rename = VmCommand::Rename { vm: id(vm), name: name(new_name) };
        send(&mut world, Command::Vm(rename)).unwrap();
    }
    pass(&mut world, 10_000);
    let after = back_up(&mut world);
    assert_eq!(named(&world, "old"), [before, after]);
    assert!(named(&world, "vm1").is_empty(), "a restore in place would overwrite VM old");
}
