//! A restored guest recognises its machine and its volumes.

use novacron_domain::{
    backup::Manifest,
    codec::{decode, encode},
    remote::Destination,
    restore::{RestoreCommand, RestoreTarget},
    vm::Vm,
    volume::VolumeCommand,
};

use super::{restores::restore, *};
use crate::compute::disks::{attach, volume};

/// The instance id, the host name and the serial numbers that a guest sees.
fn identity(world: &World, vm: VmId) -> (VmId, String, Vec<String>) {
    let row = &world.state.vms[&vm];
    let serials = world.state.disks_of(row).volumes.iter().map(|it| it.serial()).collect();
    (row.first_id().unwrap_or(vm), row.launch_name().to_string(), serials)
}

fn restore_as(world: &mut World, backup: BackupId, new: &str) -> VmId {
    let (project, name, spec) = (name("default"), name(new), vm_spec().into());
    let target = RestoreTarget::NewVm { project, name, spec, start: true };
    let outcome = send(world, restore(backup, target)).unwrap();
    let (vm, operation) = (outcome.object.parse().unwrap(), outcome.operation.unwrap());
    run_hosts(world);
    let fence = world.state.instance_of(vm).unwrap().fence;
    send(world, Command::Restore(RestoreCommand::Done { vm, operation, fence })).unwrap();
    run_hosts(world);
    vm
}

/// Volume 1 is attached to VM 1.
fn with_volume() -> World {
    let mut world = cluster();
    volume(&mut world, 1, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    run_hosts(&mut world);
    world
}

#[test]
fn identity_survives_renames_and_restores_of_restores() {
    let mut world = with_volume();
    let original = identity(&world, id(1));
    send(&mut world, Command::Vm(VmCommand::Rename { vm: id(1), name: name("shop") })).unwrap();
    let mut vm = id(1);
    for new in ["second", "third"] {
        let (backup, operations) = (new_id(), [new_id(), new_id()]);
        let create =
            BackupCommand::Create { backup, vm, store: None, must_freeze: false, operations };
        send(&mut world, Command::Backup(create)).unwrap();
        run_hosts(&mut world);
        report_upload(&mut world, backup);
        vm = restore_as(&mut world, backup, new);
        assert_eq!(identity(&world, vm), original, "{new}");
    }
    let row = &world.state.vms[&vm];
    assert_eq!(decode::<Vm>(&encode(&**row)).unwrap().first_id(), Some(id(1)));
    let to: Destination = crate::sample::remote::destination();
    let offer = world.state.offer(row, &to, name("tiny"));
    assert_eq!((offer.first_id, offer.volumes[0].first_id), (Some(id(1)), Some(id(1))));
}

#[test]
fn backup_of_protocol_6_keeps_the_identity_too() {
    let mut world = with_volume();
    let backup = back_up(&mut world);
    let new = Manifest::clone(&world.state.backups[&backup].manifest);
    let mut old = Manifest {
        id: new_id(),
        first_id: None,
        first_name: None,
        owner: None,
        was_on: None,
        ..new
    };
    for volume in &mut old.volumes {
        volume.first_id = None;
    }

    let (backup, backups) = (old.id, vec![(old, 5)]);
    let found = Command::Backup(BackupCommand::Found { store: name("vault"), backups });
    send(&mut world, found).unwrap();
    let vm = restore_as(&mut world, backup, "copy");
    assert_eq!(identity(&world, vm), identity(&world, id(1)));
}

#[test]
fn volume_has_another_serial_number_only_beside_its_original() {
    let mut world = with_volume();
    let backup = back_up(&mut world);
    let copy = restore_as(&mut world, backup, "copy");
    let (volume, serial) =
        (world.state.volumes_of(copy).next().unwrap().id, identity(&world, copy).2);
    for (vm, is_kept) in [(id(1), false), (copy, true)] {
        let detach = VolumeCommand::Detach { volume, operation: new_id() };
        for command in [detach, VolumeCommand::Attach { volume, vm, operation: new_id() }] {
            send(&mut world, Command::Volume(command)).unwrap();
            run_hosts(&mut world);
        }
        assert_eq!(world.state.volumes[&volume].serial() == serial[0], is_kept);
    }
}
