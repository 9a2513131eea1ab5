//! Restores: no guest runs on half-written disks, and a VM's present disks are never lost.

use novacron_domain::{
    disk::DiskId,
    image::ImageCommand,
    network::{LinkCommand, NetworkCommand, NetworkSpec},
    operation::OperationCommand,
    restore::{RestoreCommand, RestoreRequest, RestoreTarget},
    vm::Phase as VmPhase,
};

use super::*;
use crate::{
    compute::{
        disks::{attach, detach, report, volume},
        duplicate::after_restore,
    },
    sample::networks::link,
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Mode {
    NewVm,
    InPlace,
    Attach,
}

/// The cluster with volume 1 attached to VM 1, and a backup of both.
fn with_backup() -> (World, BackupId) {
    let mut world = cluster();
    volume(&mut world, 1, None).unwrap();
    attach(&mut world, 1, 1).unwrap();
    run_hosts(&mut world);
    let backup = back_up(&mut world);
    (world, backup)
}

pub(crate) fn new_vm(project: &str, spec: VmSpec) -> RestoreTarget {
    let (project, name) = (name(project), name("copy"));
    RestoreTarget::NewVm { project, name, spec: spec.into(), start: true }
}

fn target(mode: Mode) -> RestoreTarget {
    match mode {
        Mode::NewVm => new_vm("default", vm_spec()),
        Mode::InPlace => RestoreTarget::InPlace,
        Mode::Attach => RestoreTarget::Attach { vm: id(1), disks: Vec::new(), writable: false },
    }
}

pub(crate) fn restore(backup: BackupId, target: RestoreTarget) -> Command {
    let request = RestoreRequest::new(backup, None, target, new_uuid);
    Command::Restore(RestoreCommand::Begin(Box::new(request)))
}

fn begin(world: &mut World, backup: BackupId, mode: Mode) -> (VmId, OperationId) {
    let outcome = send(world, restore(backup, target(mode))).unwrap();
    (outcome.object.parse().unwrap(), outcome.operation.unwrap())
}

/// The report that host 1 sends when its restore is done.
pub(super) fn done(world: &World) -> Command {
    let task = &world.state.restore_tasks(id(1))[0];
    let (vm, operation, fence) = (task.vm, task.restore.operation, task.fence);
    Command::Restore(RestoreCommand::Done { vm, operation, fence })
}

fn finish(world: &mut World) -> Vec<Action> {
    let done = done(world);
    send(world, done).unwrap();
    run_hosts(world)
}

fn phase(world: &World, vm: VmId) -> Option<VmPhase> {
    world.state.vms.get(&vm).map(|vm| world.state.phase(vm))
}

/// For each volume that the guest has, whether it is read-only.
fn guest_volumes(world: &World, vm: VmId) -> Vec<bool> {
    world.state.disks_of(&world.state.vms[&vm]).volumes.iter().map(|it| it.read_only).collect()
}

#[test]
fn guest_gets_the_disks_only_after_they_are_written() {
    use Action::{Kill, Prepare, Reconfigure, Start};
    // The hosts' actions before and after the disks are written, and the guest's volumes at both times.
    type Case = (Mode, &'static [Action], &'static [Action], &'static [bool], &'static [bool]);
    let cases: [Case; 3] = [
        (Mode::NewVm, &[Prepare], &[Start], &[], &[false]),
        (Mode::InPlace, &[Kill, Reconfigure], &[Start], &[false], &[false]),
        (Mode::Attach, &[], &[Reconfigure], &[false], &[false, true, true]),
    ];
    for (mode, before, after, volumes_before, volumes_after) in cases {
        let (mut world, backup) = with_backup();
        let (vm, operation) = begin(&mut world, backup, mode);
        assert_eq!(world.state.restore_tasks(id(1)).is_empty(), mode != Mode::Attach, "{mode:?}");
        assert_eq!(run_hosts(&mut world), before, "{mode:?}");
        assert_eq!(guest_volumes(&world, vm), volumes_before, "{mode:?}");
        let sources: Vec<_> =
            world.state.restore_tasks(id(1))[0].restore.disks.values().copied().collect();
        assert_eq!(sources, [DiskId::Data(0), DiskId::Volume(id(1))], "{mode:?}");
        let delete = Command::Backup(BackupCommand::Delete { backup });
        assert_eq!(send(&mut world, delete).unwrap_err().reason, Reason::BackupState);
        pass(&mut world, 11 * MINUTE_MS);
        assert_eq!(status_of(&world, operation), Status::Running, "{mode:?} has no deadline");

        let repeated = done(&world);
        assert_eq!(finish(&mut world), after, "{mode:?}");
        assert_eq!(status_of(&world, operation), Status::Done, "{mode:?}");
        assert_eq!(phase(&world, vm), Some(VmPhase::Running), "{mode:?}");
        assert_eq!(guest_volumes(&world, vm), volumes_after, "{mode:?}");
        assert_eq!(send(&mut world, repeated).unwrap_err().reason, Reason::Fenced);
        let kept =
            world.state.snapshots_of(vm).filter(|it| it.purpose.is_none() && it.until_ms == 0);
        assert_eq!(kept.count(), usize::from(mode == Mode::InPlace), "{mode:?}");
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Interruption {
    Fail,
    Cancel,
    Kill,
    Delete,
}

#[test]
fn interrupted_restore_is_undone() {
    use Interruption::{Cancel, Delete, Fail, Kill};
    let modes = [Mode::NewVm, Mode::InPlace, Mode::Attach];
    let cases =
        modes.into_iter().flat_map(|mode| [Fail, Cancel, Kill, Delete].map(|it| (mode, it)));
    for (case, is_writing) in cases.flat_map(|case| [(case, false), (case, true)]) {
        let ((mode, interruption), (mut world, backup)) = (case, with_backup());
        let (vm, operation) = begin(&mut world, backup, mode);
        let late = is_writing.then(|| (run_hosts(&mut world), done(&world)).1);
        let command = match interruption {
            Fail if mode == Mode::NewVm => {
                fail(&mut world, operation);
                Command::Operation(OperationCommand::Abandon { operation })
            }
            Fail => Command::Backup(BackupCommand::Failed { operation, message: String::new() }),
            Cancel => Command::Operation(OperationCommand::Cancel { operation }),
            Kill => kill_vm(vm),
            Delete => delete_vm(vm),
        };
        send(&mut world, command).unwrap();
        assert!(late.is_none_or(|late| send(&mut world, late).is_err()), "{case:?}");
        assert_eq!(status_of(&world, operation), Status::RolledBack, "{case:?}");
        assert_eq!(world.state.restores().count(), 0, "{case:?}");
        if mode == Mode::InPlace {
            let before = world.state.snapshots_of(vm).find(|row| row.purpose.is_none());
            let rollback = world.state.vms[&vm].rollback.map(|it| it.to);
            assert_eq!(rollback, before.map(|row| row.layer), "{case:?}");
            assert_eq!(rollback.is_some(), is_writing, "{case:?}");
        }
        run_hosts(&mut world);
        let expected = match case {
            (Mode::NewVm, _) | (_, Delete) => None,
            (_, Kill) => Some(VmPhase::Stopped),
            (_, Fail | Cancel) => Some(VmPhase::Running),
        };
        assert_eq!(phase(&world, vm), expected, "{case:?}, {is_writing}");
        let volumes = world.state.volumes.values().filter(|row| !row.deleting).map(|row| row.id);
        assert_eq!(volumes.collect::<Vec<_>>(), [id(1)], "{case:?}");
    }
}

#[test]
fn failed_new_vm_cannot_start_and_can_be_retried_even_after_a_kill() {
    for is_killed in [false, true] {
        let (mut world, backup) = with_backup();
        let (vm, operation) = begin(&mut world, backup, Mode::NewVm);
        run_hosts(&mut world);
        fail(&mut world, operation);
        pass(&mut world, 1);
        if is_killed {
            send(&mut world, kill_vm(vm)).unwrap();
        }
        assert_eq!((run_hosts(&mut world), world.state.restore_tasks(id(1))), (vec![], vec![]));
        let start = Command::Vm(VmCommand::Start { vm, operation: new_id() });
        assert_eq!(send(&mut world, start).unwrap_err().reason, Reason::VmBusy);
        send(&mut world, Command::Operation(OperationCommand::Retry { operation })).unwrap();
        run_hosts(&mut world);
        finish(&mut world);
        assert_eq!(status_of(&world, operation), Status::Done, "{is_killed}");
    }
}

#[test]
fn restore_is_held_after_the_cluster_was_restored() {
    // Whether the guest turns out to be running, and whether a retry is accepted.
    for (mode, is_running, can_retry) in [
        (Mode::NewVm, false, true),
        (Mode::NewVm, true, true),
        (Mode::InPlace, false, true),
        (Mode::InPlace, true, false),
        (Mode::Attach, false, true),
    ] {
        let (mut world, backup) = with_backup();
        let (vm, operation) = begin(&mut world, backup, mode);
        run_hosts(&mut world);
        let mut world = after_restore(world);
        if is_running {
            report(&mut world, vm, ObservedState::Running, 0);
        }
        let actions = run_hosts(&mut world);
        assert!(actions.iter().all(|it| *it == Action::Reconfigure), "{mode:?}: {actions:?}");
        assert_eq!(world.state.restore_tasks(id(1)), [], "{mode:?}");
        let retry = send(&mut world, Command::Operation(OperationCommand::Retry { operation }));
        assert_eq!(retry.is_ok(), can_retry, "{mode:?}");
        run_hosts(&mut world);
        assert_eq!(world.state.restore_tasks(id(1)).is_empty(), is_running, "{mode:?}");
    }
}

#[test]
fn abandoned_restore_keeps_the_disks_after_the_cluster_was_restored() {
    for mode in [Mode::NewVm, Mode::InPlace] {
        let (mut world, backup) = with_backup();
        let (vm, operation) = begin(&mut world, backup, mode);
        run_hosts(&mut world);
        let mut world = after_restore(world);
        send(&mut world, Command::Operation(OperationCommand::Abandon { operation })).unwrap();
        let vm = &world.state.vms[&vm];
        let seen = (vm.deleting, vm.rollback, vm.restore.is_some(), vm.desired);
        assert_eq!(seen, (false, None, false, novacron_domain::vm::Desired::Stopped), "{mode:?}");
    }
}

#[test]
fn restore_is_admitted_like_a_new_vm() {
    let spec = |change: fn(&mut VmSpec)| {
        let mut spec = vm_spec();
        change(&mut spec);
        new_vm("default", spec)
    };
    let bridged = || spec(|it| it.nics[0].network = Network::Bridge(name("br0").into()));
    let (none, disk) = (Quota::default, || Quota { disk_mib: Some(30), ..Quota::default() });
    let unknown_disk =
        RestoreTarget::Attach { vm: id(1), disks: vec![DiskId::Data(3)], writable: false };
    // The member's project, the target, the quota, and the refusal. VM 1 and its volume use 17 MiB.
    let cases = [
        ("default", target(Mode::NewVm), none(), None),
        (
            "default",
            target(Mode::NewVm),
            Quota { vms: Some(1), ..none() },
            Some(Reason::QuotaExceeded),
        ),
        ("default", target(Mode::NewVm), disk(), Some(Reason::QuotaExceeded)),
        ("default", target(Mode::Attach), disk(), Some(Reason::QuotaExceeded)),
        ("default", target(Mode::InPlace), disk(), None),
        ("default", bridged(), none(), Some(Reason::Invalid)),
        ("default", spec(|it| it.pool = Some(name("fast"))), none(), Some(Reason::Invalid)),
        ("default", spec(|it| it.disks[0].size_mib = 6), none(), Some(Reason::Invalid)),
        ("default", unknown_disk, none(), Some(Reason::Invalid)),
        ("default", new_vm("red", vm_spec()), none(), Some(Reason::NotFound)),
        ("red", new_vm("red", vm_spec()), none(), Some(Reason::NotFound)),
        ("red", target(Mode::InPlace), none(), Some(Reason::NotFound)),
    ];
    for (case, (project, target, quota, expected)) in cases.into_iter().enumerate() {
        let (mut world, backup) = with_backup();
        update_project(&mut world, Some(quota), Some(Offers::default()));
        let reply = send_as_member(&mut world, project, restore(backup, target));
        assert_eq!(reply.err(), expected, "case {case}");
    }
}

#[test]
fn restore_in_place_needs_an_intact_backup_and_all_its_volumes() {
    let (mut world, backup) = with_backup();
    detach(&mut world, 1).unwrap();
    run_hosts(&mut world);
    let refusal = send(&mut world, restore(backup, RestoreTarget::InPlace)).unwrap_err();
    assert!(refusal.message.contains("no longer has volume data1"), "{refusal}");
    mark_damaged(&mut world, backup);
    let refusal = send(&mut world, restore(backup, RestoreTarget::InPlace)).unwrap_err();
    assert_eq!(refusal.reason, Reason::BackupState);
}

#[test]
fn new_vm_gets_the_original_macs_only_if_they_are_free() {
    for is_deleted in [false, true] {
        let (mut world, backup) = with_backup();
        let macs = world.state.vms[&id(1)].nic_macs();
        if is_deleted {
            send(&mut world, delete_vm(id(1))).unwrap();
            run_hosts(&mut world);
        }
        let (vm, _) = begin(&mut world, backup, Mode::NewVm);
        assert_eq!(world.state.vms[&vm].nic_macs() == macs, is_deleted);
    }
}

#[test]
fn new_vm_gets_the_original_ip_address_where_it_is_free() {
    let on = |network| VmSpec { nics: vec![Nic::on(Network::Named(name(network)))], ..vm_spec() };
    for (network, is_deleted, is_kept) in
        [("lab", false, false), ("lab", true, true), ("rehearsal", false, true)]
    {
        let mut world = cluster_with(&[], &vm_spec());
        let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
        let has = [Capability::Backup, Capability::MigrateLayers, Capability::Networks].into();
        send(&mut world, Command::Host(HostCommand::OptIns { host, fence, has })).unwrap();
        let report = LinkCommand::Report { host, fence, report: link(1).into() };
        send(&mut world, Command::Link(report)).unwrap();
        for (own, private) in [("lab", false), ("rehearsal", true)] {
            let spec =
                NetworkSpec { private, prefix: "10.200.0.0/16".parse().ok(), ..Default::default() };
            let create = NetworkCommand::Create { network: (name("default"), name(own)), spec };
            send(&mut world, Command::Network(create)).unwrap();
        }
        let mut world = add_running_vms(world, &[(1, 1)], &on("lab"));
        let (backup, original) = (back_up(&mut world), world.state.vms[&id(1)].addresses[0].ipv4);
        if is_deleted {
            send(&mut world, delete_vm(id(1))).unwrap();
            run_hosts(&mut world);
        }
        let outcome = send(&mut world, restore(backup, new_vm("default", on(network)))).unwrap();
        let vm: VmId = outcome.object.parse().unwrap();
        assert_eq!(world.state.vms[&vm].addresses[0].ipv4 == original, is_kept, "{network}");
    }
}

#[test]
fn missing_image_comes_from_the_backup_before_the_vm_is_prepared() {
    let (mut world, backup) = with_backup();
    let files = world.state.images[&id(1)].files.clone();
    send(&mut world, delete_vm(id(1))).unwrap();
    run_hosts(&mut world);
    send(&mut world, Command::Image(ImageCommand::Delete { image: id(1) })).unwrap();
    let (vm, operation) = begin(&mut world, backup, Mode::NewVm);
    let image = world.state.vms[&vm].image;
    assert_eq!(world.state.images[&image].files, files);
    assert_eq!(run_hosts(&mut world), []);
    assert!(world.state.restore_tasks(id(1))[0].needs_image);
    let early = done(&world);
    assert_eq!(send(&mut world, early).unwrap_err().reason, Reason::Fenced);
    send(&mut world, Command::Image(ImageCommand::Held { image })).unwrap();
    assert_eq!(run_hosts(&mut world), [Action::Prepare]);
    finish(&mut world);
    assert_eq!(status_of(&world, operation), Status::Done);
}

#[test]
fn new_volumes_have_different_serial_numbers_in_ascending_order() {
    let request = RestoreRequest::new(id(1), None, RestoreTarget::InPlace, Uuid::nil);
    let ids = request.new_volumes.iter().map(|id| id.into_untyped_uuid());
    let serials: Vec<_> = ids.map(|id| id.as_bytes()[..10].to_vec()).collect();
    assert!(serials.len() > 1 && serials.is_sorted_by(|a, b| a < b), "{serials:?}");
}

#[test]
fn attached_disks_are_writable_on_request() {
    let (mut world, backup) = with_backup();
    let target = RestoreTarget::Attach { vm: id(1), disks: Vec::new(), writable: true };
    send(&mut world, restore(backup, target)).unwrap();
    assert_eq!(guest_volumes(&world, id(1)), [false]);

    finish(&mut world);
    assert_eq!(guest_volumes(&world, id(1)), [false; 3]);
}
