//! Encrypted disks: who may have them, which key a driver is told, and that the secret behind their keys is never lost.

use novacron_domain::{
    data_key::{DataKeyCommand, Resealed},
    disk::{CopyReport, DiskOwner},
    envelope::Command,
    host::{Capability, HostCommand},
    instance::ObservedState,
    operation::Progress,
    project::ProjectCommand,
    rejected::Rejected,
    sealed::Sealed,
    snapshot::SnapshotCommand,
    vm::{SpecPatch, VmCommand, VmSpec},
    volume::VolumeCommand,
};

use crate::{
    compute::disks::{add_running_vms, create, place, report},
    world::{World, id, name, rented_spec, spec},
};

fn encrypted() -> VmSpec {
    VmSpec { encrypt: true, ..spec() }
}

fn new_key(version: u32, resealed: Option<Resealed>) -> Command {
    Command::DataKey(DataKeyCommand::Create {
        version,
        by_authority: vec![1],
        by_recovery: vec![2],
        resealed,
    })
}

/// A cluster with a data key, in which only host 1 can encrypt.
fn world() -> World {
    let mut world = World::new();
    world.apply_as_admin(new_key(1, None)).unwrap();
    let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
    let has = [Capability::Encryption].into();
    world.apply_as_node(Command::Host(HostCommand::OptIns { host, fence, has })).unwrap();
    world
}

fn new_vm(spec: VmSpec) -> Command {
    let (project, name) = (name("default"), name("new"));
    Command::Vm(VmCommand::Create {
        vm: id(9),
        project,
        name,
        spec: spec.into(),
        start: true,
        operation: id(90),
    })
}

fn new_volume(encrypt: bool) -> Command {
    let (project, name) = (name("default"), name("new"));
    Command::Volume(VolumeCommand::Create {
        volume: id(9),
        project,
        name,
        size_mib: 1,
        pool: None,
        delete_with_vm: false,
        encrypt,
    })
}

fn encrypt_vm() -> Command {
    Command::Vm(VmCommand::MoveDisks { vm: id(1), pool: None, encrypt: true, operation: id(50) })
}

/// An empty `expected` means that the command is accepted.
#[track_caller]
fn check(world: &World, command: Command, expected: &str) {
    let refusal = world
        .clone()
        .apply_as_admin(command)
        .err()
        .map(|it: Rejected| it.message)
        .unwrap_or_default();
    assert!(refusal.contains(expected) && refusal.is_empty() == expected.is_empty(), "{refusal}");
}

#[test]
fn new_disks_need_a_data_key_and_follow_their_project() {
    let mut strict = world();
    let require = ProjectCommand::Update {
        name: name("default"),
        quota: None,
        offers: None,
        isolated: None,
        etag: None,
        budget_micros: Default::default(),
        cost_label: Default::default(),
        description: None,
        advice: None,
        requires_encryption: Some(true),
        device_quota: Default::default(),
        disk_limits: None,
    };
    strict.apply_as_admin(Command::Project(require)).unwrap();
    for (world, encrypt, expected) in [
        (&World::new(), true, "novacron secret init"),
        (&world(), true, ""),
        (&world(), false, ""),
        (&strict, true, ""),
        (&strict, false, "add --encrypt"),
    ] {
        check(world, new_vm(VmSpec { encrypt, ..spec() }), expected);
        check(world, new_volume(encrypt), expected);
    }
    check(
        &world(),
        new_vm(VmSpec { encrypt: true, ..rented_spec(1) }),
        "encrypted disks cannot be rented",
    );
}

#[test]
fn encrypted_vm_needs_an_able_host_and_its_clone_keeps_its_key() {
    let mut world = world();
    create(&mut world, 2, encrypted());
    place(&mut world, id(2), 2);
    assert!(world.state.instance_of(id(2)).is_none());

    let mut world = add_running_vms(world, &[(1, 1)], &encrypted());
    let take = SnapshotCommand::Create {
        vm: id(1),
        name: name("s"),
        must_freeze: false,
        operation: id(60),
    };
    world.apply_as_admin(Command::Snapshot(take)).unwrap();
    report(&mut world, id(1), ObservedState::Running, 1);
    let (snapshot, project, name) = ((id(1), name("s")), name("default"), name("copy"));
    let clone = VmCommand::Clone {
        vm: id(3),
        snapshot,
        project,
        name,
        spec: spec().into(),
        start: true,
        operation: id(61),
    };
    world.apply_as_admin(Command::Vm(clone)).unwrap();
    let keys = [1, 2, 3].map(|vm| world.state.disks_of(&world.state.vms[&id(vm)]).key);
    assert_eq!(keys, [1, 2, 1].map(|key| Some(id(key))));
}

#[test]
fn move_encrypts_in_place_and_names_the_key_once_the_guest_may_pivot() {
    check(&add_running_vms(world(), &[(1, 2)], &spec()), encrypt_vm(), "cannot encrypt disks");
    let mut world = add_running_vms(world(), &[(1, 1)], &spec());
    let update = |encrypt, keep_omitted| {
        let patch = SpecPatch {
            full_spec: Some(VmSpec { encrypt, ..spec() }.into()),
            keep_omitted,
            ..Default::default()
        };
        Command::Vm(VmCommand::Update { vm: id(1), patch: patch.into(), etag: None })
    };
    check(&world, update(true, false), "move-disks --encrypt");
    world.apply_as_admin(encrypt_vm()).unwrap();
    check(&world, new_key(2, None), "could never be read again");
    let task = world.state.files_to_copy(id(1)).next().unwrap();
    assert_eq!(task.key, Some(id(1)));
    for (copied, had_key) in
        [(CopyReport::InProgress(Progress::default()), false), (CopyReport::Complete, true)]
    {
        assert_eq!(world.state.disks_of(&world.state.vms[&id(1)]).key.is_some(), had_key);
        let copied =
            VolumeCommand::Copied { owner: DiskOwner::Vm(id(1)), copy: task.to.copy, copied };
        world.apply_as_node(Command::Volume(copied)).unwrap();
        let changes = world.state.vms[&id(1)].changes;
        report(&mut world, id(1), ObservedState::Running, changes);
    }
    assert_eq!(world.state.vms[&id(1)].disk_key(), Some(id(1)));
    assert_eq!(world.state.files_to_remove(id(1)).map(|files| files.copy).collect::<Vec<_>>(), [0]);
    check(&world, update(false, false), "cannot be changed");
    check(&world, update(false, true), "");
}

#[test]
fn new_data_key_must_keep_the_secret_of_encrypted_disks() {
    let mut world = world();
    check(&world, new_key(2, None), "");
    world.apply_as_admin(new_volume(true)).unwrap();
    let (providers, issuers, stores) = Default::default();
    let lacking = Resealed {
        seen: world.state.revision(),
        providers,
        issuers,
        stores,
        ..Resealed::default()
    };
    for resealed in [None, Some(lacking.clone())] {
        check(&world, new_key(2, resealed), "volume default/new is encrypted");
    }
    let disk_secret = Some(Sealed { key: 2, bytes: vec![3] });
    world
        .apply_as_admin(new_key(2, Some(Resealed { disk_secret: disk_secret.clone(), ..lacking })))
        .unwrap();
    assert_eq!(world.state.data_key().unwrap().disk_secret, disk_secret);
}
