//! Rebuilds. VM 1 runs on host 1, from the disk image `old` (image 2, 100 MiB). `new` (3) has the same size, and `large`
//! (4) has 300 MiB. `tiny` is a kernel. Only another node has `remote` (5), which has 300 MiB.

use novacron_domain::{
    cluster::PROTOCOL_VERSION,
    envelope::Command,
    host::{Capability, HostCommand},
    id::{Digest, OperationId},
    image::{File, FileKind, ImageCommand},
    instance::{Action, EndReason, Failure, InstanceCommand, ObservedState, Report},
    limit,
    operation::{OperationCommand, Status},
    rejected::{Reason, Rejected},
    vm::{Desired, Failover, UserData, VmCommand, VmSpec},
};

use crate::{
    compute::{
        disks::{add_running_vms, next_action, report, roll_back},
        undelete::set_opt_ins,
    },
    protocol::join_node,
    world::{World, id, name},
};

fn cluster(change: impl FnOnce(&mut VmSpec)) -> World {
    let mut world = World::new();
    let other = join_node(&mut world, 2, PROTOCOL_VERSION).unwrap();
    for (n, image, disk_mib) in
        [(2, "old", 100), (3, "new", 100), (4, "large", 300), (5, "remote", 300)]
    {
        let sha256 = Digest::sha256(image.as_bytes());
        let create = ImageCommand::Create {
            image: id(n),
            name: name(image),
            project: None,
            files: vec![File { kind: FileKind::Qcow2, sha256, size_bytes: 1 }],
            disk_mib,
            origin: String::new(),
            holder: Some(if image == "remote" { other } else { 1 }),
            os: Default::default(),
        };
        world.apply_as_admin(Command::Image(create)).unwrap();
    }
    set_opt_ins(&mut world, 1, &[Capability::Rebuild]);
    let mut spec = VmSpec::new(name("old"), 1, 256);
    change(&mut spec);
    add_running_vms(world, &[(1, 1)], &spec)
}

fn rebuild(world: &mut World, image: &str) -> Result<OperationId, Rejected> {
    let (vm, operation) = (id(1), id(1_000 + u128::from(world.state.index)));
    let (image, user_data) = (Some(name(image)), Some(UserData::from("new".to_owned())));
    let command = VmCommand::Rebuild { vm, image, user_data, etag: None, operation };
    world.apply_as_admin(Command::Vm(command)).map(|_| operation)
}

/// Reports that the host has killed the guest, applied the pending change and started the guest.
fn finish(world: &mut World) {
    let changes = world.state.vms[&id(1)].changes;
    assert_eq!(next_action(world, 1), Action::Kill);
    report(world, id(1), ObservedState::Stopped(EndReason::Killed), changes - 1);
    assert_eq!(next_action(world, 1), Action::Start);
    report(world, id(1), ObservedState::Running, changes);
}

fn delete_image(world: &mut World, n: u128) -> Result<(), Reason> {
    let delete = Command::Image(ImageCommand::Delete { image: id(n) });
    world.apply_as_admin(delete).map(drop).map_err(|rejected| rejected.reason)
}

#[test]
fn rebuild_keeps_the_old_disks_for_a_day() {
    let mut world = cluster(|_| {});
    let before = world.state.vms[&id(1)].clone();
    let operation = rebuild(&mut world, "new").unwrap();
    let vm = world.state.vms[&id(1)].clone();
    let (disks, kept) = (world.state.disks_of(&vm), (id(1), name("replaced-1")));
    let rollback = disks.rollback.unwrap();
    assert_eq!((rollback.image, vec![rollback.to]), (Some(id(3)), disks.kept_layers));
    assert_eq!(world.state.rebuild_image(&vm).unwrap().name, name("new"));
    assert_eq!(world.state.snapshots[&kept].spec, before.spec);
    assert_eq!(delete_image(&mut world, 3), Err(Reason::ImageInUse));

    finish(&mut world);
    let vm = world.state.vms[&id(1)].clone();
    assert_eq!(world.state.operations[&operation].status, Status::Done);
    assert_eq!((vm.rollback, vm.desired, &vm.macs), (None, Desired::Running, &before.macs));
    assert_eq!((vm.spec.image.as_str(), vm.spec.user_data.as_bytes()), ("new", &b"new"[..]));
    assert_eq!(delete_image(&mut world, 2), Err(Reason::ImageInUse), "it backs the first layer");
    world.tick(limit::REPLACED_DISKS_RETENTION_MS - 1);
    assert!(world.state.snapshots.contains_key(&kept));
    world.tick(2);
    assert!(world.state.snapshots.is_empty());
}

/// Reports that the host's node has fetched `remote`.
fn fetch_remote(world: &mut World) {
    world.apply_as_node(Command::Image(ImageCommand::Held { image: id(5) })).unwrap();
    report(world, id(1), ObservedState::Running, 0);
}

fn fail_download(world: &mut World) {
    let row = world.state.instance_of(id(1)).unwrap();
    let failure = Failure { permanent: false, message: "no copy".to_owned(), refused: false };
    let report =
        Report { failure: Some(failure), ..Report::new(row.id, row.fence, ObservedState::Running) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

#[test]
fn guest_runs_until_its_host_has_the_image() {
    let mut world = cluster(|_| {});
    let before = world.state.disks_of(&world.state.vms[&id(1)]);
    let operation = rebuild(&mut world, "remote").unwrap();
    fail_download(&mut world);
    assert_eq!(next_action(&world, 1), Action::FetchImage);
    assert_eq!(world.state.operations[&operation].message, "no copy");
    assert_eq!(world.state.disks_of(&world.state.vms[&id(1)]), before);

    fetch_remote(&mut world);
    let cancel = Command::Operation(OperationCommand::Cancel { operation });
    assert_eq!(world.apply_as_admin(cancel).unwrap_err().reason, Reason::NotCancellable);
    finish(&mut world);
    let (vm, ended) = (&world.state.vms[&id(1)], &world.state.operations[&operation]);
    assert_eq!((ended.status, &vm.pending_rebuild), (Status::Done, &None));
    assert_eq!((vm.spec.image.as_str(), vm.spec.user_data.as_bytes()), ("remote", &b"new"[..]));
    assert_eq!(world.state.allocated_on(id(1)).disk_mib, 300);
}

#[test]
fn rebuild_that_ends_before_the_image_arrives_changes_nothing() {
    let check = |expected: &str, action: Action, end: &dyn Fn(&mut World, OperationId)| {
        let mut world = cluster(|_| {});
        let before = world.state.vms[&id(1)].spec.clone();
        let operation = rebuild(&mut world, "remote").unwrap();
        fail_download(&mut world);
        end(&mut world, operation);
        let ended = world.state.operations[&operation].clone();
        assert_eq!(ended.status, Status::RolledBack, "{expected}");
        assert!(ended.message.contains(expected), "{}", ended.message);
        assert_eq!(world.state.instance_of(id(1)).unwrap().failure, None, "{expected}");
        if world.state.images.contains_key(&id(5)) {
            fetch_remote(&mut world);
        }
        let vm = &world.state.vms[&id(1)];
        assert_eq!((&vm.spec, vm.changes, &vm.pending_rebuild), (&before, 0, &None), "{expected}");
        assert!(world.state.snapshots.is_empty(), "{expected}");
        assert_eq!(next_action(&world, 1), action, "{expected}");
    };
    check("unchanged: gave up after 11 failures: no copy", Action::Idle, &|world, _| {
        (0..10).for_each(|_| fail_download(world));
    });
    check("cancelled", Action::Idle, &|world, operation| {
        world.apply_as_admin(Command::Operation(OperationCommand::Cancel { operation })).unwrap();
    });
    check("unchanged: the image was deleted", Action::Idle, &|world, _| {
        delete_image(world, 5).unwrap();
        fail_download(world);
    });
    check("overtaken", Action::Kill, &|world, _| {
        let kill = VmCommand::Stop { vm: id(1), force: true, operation: id(900) };
        world.apply_as_admin(Command::Vm(kill)).unwrap();
    });
}

#[test]
fn rollback_undoes_a_rebuild() {
    let mut world = cluster(|_| {});
    let before = world.state.vms[&id(1)].spec.clone();
    rebuild(&mut world, "new").unwrap();
    finish(&mut world);
    let rebuilt = world.state.vms[&id(1)].spec.clone();
    // Each rollback keeps what it replaces, so the second one undoes the first.
    for (snapshot, spec, rebuilt_from) in
        [("replaced-1", before, None), ("replaced-2", rebuilt, Some(id(3)))]
    {
        roll_back(&mut world, 1, snapshot).unwrap();
        assert_eq!(world.state.rebuild_image(&world.state.vms[&id(1)]), None);
        finish(&mut world);
        let vm = &world.state.vms[&id(1)];
        assert_eq!((&vm.spec, vm.rebuilt_from), (&spec, rebuilt_from));
    }
}

#[test]
fn root_disk_grows_to_a_larger_image() {
    for (root_disk_mib, image, expected_mib) in
        [(0, "new", 100), (0, "large", 300), (200, "large", 300), (500, "large", 500)]
    {
        let mut world = cluster(|spec| spec.root_disk_mib = root_disk_mib);
        rebuild(&mut world, image).unwrap();
        assert_eq!(world.state.allocated_on(id(1)).disk_mib, expected_mib);
    }
}

#[test]
fn failover_recreates_the_disks_from_the_new_image() {
    let mut world = cluster(|spec| spec.failover = Failover::Rebuild);
    rebuild(&mut world, "new").unwrap();
    finish(&mut world);
    let fence = world.state.hosts[&id(1)].fence;
    let powered_off = HostCommand::PoweredOff { host: id(1), boot: id(1), fence };
    world.apply_as_node(Command::Host(powered_off)).unwrap();
    let fail_over = InstanceCommand::FailOver(vec![(id(1), id(900))]);
    world.apply_as_node(Command::Instance(fail_over)).unwrap();
    let vm = &world.state.vms[&id(1)];
    assert_eq!((vm.image, vm.rebuilt_from), (id(3), None));
    assert!(world.state.snapshots.is_empty(), "their layers were on the lost host");
    assert_eq!(delete_image(&mut world, 2), Ok(()));
}

#[test]
fn unsafe_rebuilds_are_refused() {
    let check = |mut world: World, image: &str, reason: Reason, text: &str| {
        let refused = rebuild(&mut world, image).unwrap_err();
        assert_eq!(refused.reason, reason, "{refused}");
        assert!(refused.to_string().contains(text), "{refused}");
    };
    let protected = cluster(|spec| spec.deletion_protection = true);
    check(protected, "new", Reason::DeletionProtected, "deletion protection");
    check(cluster(|_| {}), "none", Reason::NotFound, "image none");
    check(cluster(|_| {}), "tiny", Reason::Invalid, "image tiny has no disk");
    check(cluster(|spec| spec.image = name("tiny")), "new", Reason::Invalid, "boots a kernel");
    let mut incapable = cluster(|_| {});
    set_opt_ins(&mut incapable, 1, &[]);
    check(incapable, "new", Reason::HostUnfit, "cannot rebuild VMs");
    let mut busy = cluster(|_| {});
    rebuild(&mut busy, "new").unwrap();
    check(busy, "old", Reason::VmBusy, "is busy");
    let mut lost = cluster(|_| {});
    lost.tick(60_000);
    check(lost, "new", Reason::VmState, "it is unknown");
}
