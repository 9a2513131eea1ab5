//! A deleted VM comes back for a day with its disks, snapshots, volumes and MAC addresses, and uses no quota.
//!
//! The hosts 1 to 3 have 10,000 MiB of disk each, and the pool `fast`. Volume n has 10 MiB and is named `data{n}`; those
//! above 5 are deleted with their VM.

use std::assert_matches;

use novacron_domain::{
    deleted_vm::{DeletedVmCommand, Stage},
    disk::{DiskFiles, DiskOwner},
    envelope::Command,
    host::{Capability, DiskUsage, FileSystemUsage, HostCommand, Schedule},
    id::OperationId,
    image::ImageCommand,
    instance::{Action, EndReason, InstanceCommand, ObservedState, Report, StrayAction},
    limit::DELETED_VM_RETENTION_MS,
    operation::{OperationCommand, Status},
    pool::{PoolKind, PoolState},
    project::{ProjectCommand, Quota},
    rejected::{Reason, Rejected},
    snapshot::RollbackCoverage,
    table::Resource,
    vm::{Desired, Disk, Failover, Network, Nic, Phase, VmCommand, VmSpec, awaits_failover},
    volume::VolumeCommand,
};

use crate::{
    compute::{
        disks::{
            add_running_vms, attach, create, detach, next_action, place, report, snapshot, volume,
        },
        duplicate::after_restore,
    },
    world::{World, grant, id, name, spec},
};

/// A cluster whose hosts have the pool and all capabilities.
pub fn capable_cluster() -> World {
    let mut world = World::new();
    for host in 1..=3 {
        set_opt_ins(&mut world, host, &[Capability::Undelete, Capability::MigrateLayers]);
        let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
        let pools = [(name("fast"), id(7))].into();
        world.apply_as_node(Command::Host(HostCommand::Pools { host, fence, pools })).unwrap();
    }
    world
}

pub fn set_opt_ins(world: &mut World, host: u128, has: &[Capability]) {
    let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
    let has = has.iter().copied().collect();
    world.apply_as_node(Command::Host(HostCommand::OptIns { host, fence, has })).unwrap();
}

/// The VM's host reports that it runs, and that all changes of its disks are done.
pub fn complete_changes(world: &mut World, vm: u128) {
    let changes = world.state.vms[&id(vm)].changes;
    report(world, id(vm), ObservedState::Running, changes);
}

/// Creates a volume and attaches it.
pub fn add_volume(world: &mut World, n: u128, vm: u128) {
    volume(world, n, None).unwrap();
    attach(world, n, vm).unwrap();
    complete_changes(world, vm);
}

/// The files that a host is to remove.
pub fn removals(world: &World, host: u128) -> Vec<DiskFiles> {
    world.state.files_to_remove(id(host)).collect()
}

/// Each host removes its files and reports that. Returns them, sorted.
pub fn remove_files(world: &mut World) -> Vec<DiskFiles> {
    let mut all = Vec::new();
    for host in 1..=3 {
        let files = removals(world, host);
        if files.is_empty() {
            continue;
        }
        all.extend(files.clone());
        let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
        let removed = VolumeCommand::FilesRemoved { host, fence, files };
        world.apply_as_node(Command::Volume(removed)).unwrap();
    }
    all.sort();
    all
}

pub fn on_host(owner: DiskOwner) -> DiskFiles {
    DiskFiles { owner, copy: 0, pool: None }
}

fn with_disk(size_mib: u32) -> VmSpec {
    VmSpec { disks: vec![Disk { size_mib }], nics: vec![Nic::on(Network::Nat)], ..spec() }
}

/// VM 1 runs on host 1.
fn with_vm(spec: &VmSpec) -> World {
    add_running_vms(capable_cluster(), &[(1, 1)], spec)
}

fn new_operation(world: &World) -> OperationId {
    id(5_000 + u128::from(world.state.index))
}

fn begin_deletion(world: &mut World, vm: u128, now: bool) -> OperationId {
    let operation = new_operation(world);
    let delete = VmCommand::Delete { vm: id(vm), etag: None, operation, now };
    world.apply_as_admin(Command::Vm(delete)).unwrap();
    operation
}

/// Deletes a VM, and returns the action with which its host has released it.
pub fn delete(world: &mut World, vm: u128, now: bool) -> Action {
    begin_deletion(world, vm, now);
    let (action, row) = (next_action(world, vm), world.state.instance_of(id(vm)).unwrap());
    let report = Report { released: true, ..Report::new(row.id, row.fence, ObservedState::Absent) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    action
}

pub fn undelete(world: &mut World, new_name: Option<&str>) -> Result<OperationId, Rejected> {
    let (operation, instance) = (new_operation(world), id(5_000 + u128::from(world.state.index)));
    let name = new_name.map(name);
    let undelete =
        DeletedVmCommand::Undelete { vm: id(1), name, stopped: false, operation, instance };
    world.apply_as_admin(Command::DeletedVm(undelete)).map(|_| operation)
}

pub fn purge(world: &mut World) {
    world.apply_as_admin(Command::DeletedVm(DeletedVmCommand::Purge { vm: id(1) })).unwrap();
}

/// The names of the default project's VMs that can be undeleted.
fn listed(world: &World) -> Vec<String> {
    world.state.deleted_vms_in(&name("default")).map(|row| row.vm.name.to_string()).collect()
}

/// Advances the clock. The hosts then get new leases.
pub fn wait(world: &mut World, ms: u64) {
    world.tick(ms);
    (1..=3).for_each(|host| drop(world.apply_as_node(grant(host)).unwrap()));
}

pub fn report_free_space(world: &mut World, free_mib: u64) {
    let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
    let disk = Some(FileSystemUsage { size_mib: 10_000, free_mib });
    let space = DiskUsage { disk, ..DiskUsage::default() };
    world.apply_as_node(Command::Host(HostCommand::Space { host, fence, space })).unwrap();
}

fn confirm_dead(world: &mut World) {
    world.tick(60_000);
    let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
    world.apply_as_admin(Command::Host(confirm)).unwrap();
}

#[test]
fn deleted_vm_uses_nothing_and_comes_back_with_everything() {
    for pool in [None, Some(name("fast"))] {
        let mut world = with_vm(&VmSpec { pool, ..with_disk(100) });
        add_volume(&mut world, 1, 1);
        add_volume(&mut world, 6, 1);
        snapshot(&mut world, 1, "s").unwrap();
        complete_changes(&mut world, 1);
        let (before, usage) =
            (world.state.vms[&id(1)].clone(), world.state.usage_of(&name("default")));
        let disks = world.state.disks_of(&before);

        assert_eq!(delete(&mut world, 1, false), Action::ReleaseRetaining);
        assert!(world.state.vms.is_empty() && world.state.snapshots.is_empty());
        assert!(world.state.operations.values().all(|row| row.status == Status::Done));
        // Only volume 1 is left.
        assert_eq!(world.state.usage_of(&name("default")).disk_mib, 10);
        assert_eq!(world.state.allocated_on(id(1)).disk_mib, 10);
        assert_eq!(world.state.pools()[0].allocated_mib, 0);
        assert_eq!(world.state.deleted_vms[&id(1)].size_mib(), 110);
        assert_eq!(remove_files(&mut world), []);

        let operation = undelete(&mut world, None).unwrap();
        assert_eq!(next_action(&world, 1), Action::Prepare);
        complete_changes(&mut world, 1);
        let after = &world.state.vms[&id(1)];
        assert_eq!(world.state.operations[&operation].status, Status::Done);
        assert_eq!(world.state.host_of(after).unwrap().id, id(1));
        assert_eq!(
            (&after.macs, after.pool, after.disks_created),
            (&before.macs, before.pool, true)
        );
        let restored = world.state.disks_of(after);
        assert_eq!((restored.volumes, restored.kept_layers), (disks.volumes, disks.kept_layers));
        assert_eq!(world.state.usage_of(&name("default")), usage);
        assert!(world.state.deleted_vms.is_empty());
    }
}

#[test]
fn some_vms_are_not_retained() {
    #[track_caller]
    fn check(now: bool, arrange: fn(&mut World)) {
        let mut world = capable_cluster();
        create(&mut world, 1, spec());
        place(&mut world, id(1), 1);
        arrange(&mut world);
        assert_eq!(delete(&mut world, 1, now), Action::Release);
        assert!(world.state.vms.is_empty() && world.state.deleted_vms.is_empty());
    }
    check(true, |world| complete_changes(world, 1));
    // It never had disks.
    check(false, |_| {});
    check(false, |world| {
        complete_changes(world, 1);
        set_opt_ins(world, 1, &[]);
    });
}

#[test]
fn vm_is_not_retained_if_its_host_turns_out_to_be_off() {
    let mut world = with_vm(&spec());
    begin_deletion(&mut world, 1, false);
    confirm_dead(&mut world);
    assert!(world.state.vms.is_empty() && world.state.deleted_vms.is_empty());
}

#[test]
fn deletion_waits_until_the_files_are_retained() {
    let mut world = with_vm(&spec());
    begin_deletion(&mut world, 1, false);
    report(&mut world, id(1), ObservedState::Absent, 0);
    assert_eq!(next_action(&world, 1), Action::ReleaseRetaining);
}

#[test]
fn purging_removes_all_files_and_then_the_row() {
    #[track_caller]
    fn check(cause: fn(&mut World)) {
        let mut world = with_vm(&VmSpec { pool: Some(name("fast")), ..with_disk(100) });
        add_volume(&mut world, 1, 1);
        add_volume(&mut world, 6, 1);
        delete(&mut world, 1, false);
        wait(&mut world, DELETED_VM_RETENTION_MS - 1);
        assert_eq!(listed(&world), ["vm1"]);
        cause(&mut world);
        assert!(listed(&world).is_empty());
        assert_eq!(undelete(&mut world, None).unwrap_err().reason, Reason::NotFound);
        let own = on_host(DiskOwner::Vm(id(1)));
        let in_pool = DiskFiles { pool: Some((name("fast"), id(7))), ..own.clone() };
        assert_eq!(remove_files(&mut world), [on_host(DiskOwner::Volume(id(6))), own, in_pool]);
        assert!(world.state.deleted_vms.is_empty());
    }
    check(purge);
    check(|world| world.tick(1));
    check(|world| {
        world.apply_as_admin(Command::Image(ImageCommand::Delete { image: id(1) })).unwrap();
    });
}

#[test]
fn removing_its_host_leaves_only_the_files_in_pools_to_remove() {
    let mut world = with_vm(&VmSpec { pool: Some(name("fast")), ..spec() });
    add_volume(&mut world, 6, 1);
    delete(&mut world, 1, false);
    world.tick(60_000);
    world.apply_as_admin(Command::Host(HostCommand::Remove { host: id(1) })).unwrap();
    world.apply_as_node(grant(2)).unwrap();
    let pool = Some((name("fast"), id(7)));
    assert_eq!(remove_files(&mut world), [DiskFiles { pool, ..on_host(DiskOwner::Vm(id(1))) }]);
    assert!(world.state.deleted_vms.is_empty());
}

#[test]
fn new_project_does_not_see_the_deleted_vms_of_an_old_one() {
    let (mut world, red) = (capable_cluster(), || name("red"));
    world.apply_as_admin(Command::Project(ProjectCommand::Create { name: red() })).unwrap();
    let (vm, spec, operation) = (id(1), spec().into(), id(101));
    let create =
        VmCommand::Create { vm, project: red(), name: red(), spec, start: true, operation };
    world.apply_as_admin(Command::Vm(create)).unwrap();
    place(&mut world, vm, 1);
    complete_changes(&mut world, 1);
    delete(&mut world, 1, false);
    assert_eq!(world.state.deleted_vms_in(&red()).count(), 1);
    world.apply_as_admin(Command::Project(ProjectCommand::Delete { name: red() })).unwrap();
    world.apply_as_admin(Command::Project(ProjectCommand::Create { name: red() })).unwrap();
    assert_eq!(world.state.deleted_vms[&vm].project(), None);
    assert_eq!(remove_files(&mut world), []);

    wait(&mut world, DELETED_VM_RETENTION_MS);
    assert_eq!(remove_files(&mut world), [on_host(DiskOwner::Vm(vm))]);
}

#[test]
fn oldest_deleted_vms_are_purged_when_their_space_is_needed() {
    // A new VM's disk and the reported free space, MiB, and the VMs that can still be undeleted.
    let cases: [(u32, u64, &[&str]); 5] = [
        (4_000, 5_000, &["vm1", "vm2"]),
        (4_001, 5_000, &["vm1", "vm2"]),
        (7_001, 5_000, &["vm1", "vm2"]),
        (1, 1_000, &["vm1", "vm2"]),
        (1, 999, &["vm1"]),
    ];
    for (disk_mib, free_mib, expected) in cases {
        let mut world = add_running_vms(capable_cluster(), &[(1, 1), (2, 1)], &with_disk(3_000));
        delete(&mut world, 2, false);
        delete(&mut world, 1, false);
        report_free_space(&mut world, free_mib);
        let mut world = add_running_vms(world, &[(3, 1)], &with_disk(disk_mib));
        for _ in 0..3 {
            world.tick(1_000);
            remove_files(&mut world);
        }
        assert_eq!(listed(&world), expected, "{disk_mib} {free_mib}");
    }
}

#[test]
fn only_a_thick_pool_purges_for_the_size_of_a_new_disk_and_that_is_foreseen() {
    let in_pool = |size_mib| VmSpec { pool: Some(name("fast")), ..with_disk(size_mib) };
    for (kind, disk_mib, is_purged) in [
        (PoolKind::Ceph, 9_000, false),
        (PoolKind::Lvm, 6_000, false),
        (PoolKind::Lvm, 6_001, true),
    ] {
        let mut world = with_vm(&in_pool(3_000));
        delete(&mut world, 1, false);
        let space = DiskUsage {
            pools: [(id(7), FileSystemUsage { size_mib: 10_000, free_mib: 7_000 })].into(),
            states: [(id(7), PoolState { kind, ..PoolState::default() })].into(),
            ..DiskUsage::default()
        };
        let fence = world.state.hosts[&id(1)].fence;
        world
            .apply_as_node(Command::Host(HostCommand::Space { host: id(1), fence, space }))
            .unwrap();

        create(&mut world, 2, in_pool(disk_mib));
        let expected = Vec::from_iter(is_purged.then_some(DiskOwner::Vm(id(1))));
        assert_eq!(world.state.purges_for_space(), expected, "{kind:?} {disk_mib}");

        world.tick(1_000);
        assert_eq!(listed(&world).is_empty(), is_purged, "{kind:?} {disk_mib}");
    }
}

#[test]
fn space_of_deleted_vms_counts_as_free() {
    for (size_mib, fits) in [(5_010, true), (5_011, false)] {
        let mut world = add_running_vms(with_vm(&with_disk(3_000)), &[(2, 1)], &spec());
        add_volume(&mut world, 1, 2);
        delete(&mut world, 1, false);
        report_free_space(&mut world, 2_000);
        let size_mib = Some(size_mib);
        let grow =
            VolumeCommand::Update { volume: id(1), size_mib, delete_with_vm: None, etag: None };
        assert_eq!(world.apply_as_admin(Command::Volume(grow)).is_ok(), fits);
    }
}

#[test]
fn undelete_is_admitted_like_a_new_vm() {
    #[track_caller]
    fn check(expected: Reason, arrange: fn(&mut World)) {
        let mut world = with_vm(&with_disk(100));
        add_volume(&mut world, 6, 1);
        delete(&mut world, 1, false);
        arrange(&mut world);
        assert_eq!(undelete(&mut world, Some("vm2")).unwrap_err().reason, expected);
        assert_eq!(listed(&world), ["vm1"]);
    }
    check(Reason::NameTaken, |world| create(world, 2, spec()));
    check(Reason::HostUnfit, |world| world.tick(60_000));
    check(Reason::HostUnfit, |world| {
        create(world, 3, VmSpec { memory_mib: 1_000, ..spec() });
        place(world, id(3), 1);
    });
    check(Reason::HostUnfit, |world| {
        let cordon =
            HostCommand::Schedule { host: id(1), schedule: Schedule::Cordoned, operation: None };
        world.apply_as_admin(Command::Host(cordon)).unwrap();
    });
    // The VM fits, but not with its volume.
    check(Reason::QuotaExceeded, |world| {
        let update = ProjectCommand::Update {
            name: name("default"),
            quota: Some(Quota { disk_mib: Some(109), ..Quota::default() }),
            offers: None,
            isolated: None,
            etag: None,
            budget_micros: Default::default(),
            cost_label: Default::default(),
            description: None,
            advice: None,
            requires_encryption: None,
            device_quota: Default::default(),
            disk_limits: None,
        };
        world.apply_as_admin(Command::Project(update)).unwrap();
    });
}

#[test]
fn undelete_drops_reused_volumes_from_snapshots() {
    #[track_caller]
    fn check(expected: &[RollbackCoverage], meanwhile: fn(&mut World)) {
        let mut world = add_running_vms(with_vm(&spec()), &[(2, 1)], &spec());
        add_volume(&mut world, 1, 1);
        snapshot(&mut world, 1, "s").unwrap();
        complete_changes(&mut world, 1);
        delete(&mut world, 1, false);
        meanwhile(&mut world);
        undelete(&mut world, None).unwrap();
        let row = &world.state.snapshots[&(id(1), name("s"))];
        let coverage: Vec<_> = world.state.coverage(row).into_iter().map(|(_, it)| it).collect();
        assert_eq!(coverage, expected);
        // The driver rolls back the same volumes.
        let volumes = world.state.disks_of(&world.state.vms[&id(1)]).volumes;
        let is_included =
            volumes.iter().any(|it| it.since < row.layer || it.earlier_layers.contains(&row.layer));
        assert_eq!(is_included, expected == [RollbackCoverage::Restored]);
    }
    fn attach_elsewhere(world: &mut World) {
        attach(world, 1, 2).unwrap();
        complete_changes(world, 2);
    }
    check(&[RollbackCoverage::Restored], |_| {});
    check(&[], attach_elsewhere);
    check(&[RollbackCoverage::AttachedLater], |world| {
        attach_elsewhere(world);
        detach(world, 1).unwrap();
        complete_changes(world, 2);
    });
    check(&[RollbackCoverage::Deleted], |world| {
        let delete = VolumeCommand::Delete { volume: id(1), etag: None };
        world.apply_as_admin(Command::Volume(delete)).unwrap();
    });
}

#[test]
fn volume_whose_name_was_taken_gets_a_numbered_one() {
    let mut world = with_vm(&spec());
    add_volume(&mut world, 6, 1);
    delete(&mut world, 1, false);
    let (volume, project) = (id(9), name("default"));
    let (name, delete_with_vm) = (name("data6"), false);
    let create = VolumeCommand::Create {
        volume,
        project,
        name,
        size_mib: 1,
        pool: None,
        delete_with_vm,
        encrypt: false,
    };
    world.apply_as_admin(Command::Volume(create)).unwrap();
    undelete(&mut world, None).unwrap();
    assert_eq!(world.state.volumes[&id(6)].name.as_str(), "data6-2");
}

#[test]
fn cancelled_undelete_leaves_the_vm_stopped() {
    let mut world = with_vm(&spec());
    delete(&mut world, 1, false);
    let operation = undelete(&mut world, None).unwrap();
    world.apply_as_admin(Command::Operation(OperationCommand::Cancel { operation })).unwrap();
    report(&mut world, id(1), ObservedState::Ready, 0);
    let vm = &world.state.vms[&id(1)];
    assert_eq!((vm.desired, world.state.phase(vm)), (Desired::Stopped, Phase::Stopped));
    assert_eq!(world.state.operations[&operation].status, Status::RolledBack);
}

#[test]
fn undeleted_vm_waits_for_the_host_that_has_its_disks() {
    let mut world = with_vm(&VmSpec { failover: Failover::Rebuild, ..spec() });
    delete(&mut world, 1, false);
    undelete(&mut world, None).unwrap();
    confirm_dead(&mut world);
    let vm = &world.state.vms[&id(1)];
    assert_eq!(world.state.host_of(vm).unwrap().id, id(1));
    assert!(!awaits_failover(&world.state, vm));
    // The host still has the files from the first deletion.
    begin_deletion(&mut world, 1, false);
    assert_eq!(listed(&world), ["vm1"]);
}

#[test]
fn deleting_now_before_the_undelete_is_prepared_removes_the_retained_files() {
    let mut world = with_vm(&spec());
    delete(&mut world, 1, false);
    undelete(&mut world, None).unwrap();
    assert_eq!(delete(&mut world, 1, true), Action::Release);
    assert_eq!(remove_files(&mut world), [on_host(DiskOwner::Vm(id(1)))]);
    assert!(world.state.deleted_vms.is_empty());
}

#[test]
fn after_a_restore_only_a_user_purges() {
    for is_released_before in [true, false] {
        let mut world = with_vm(&with_disk(100));
        match is_released_before {
            true => drop(delete(&mut world, 1, false)),
            false => drop(begin_deletion(&mut world, 1, false)),
        }
        let mut world = after_restore(world);
        if let Some(row) = world.state.instance_of(id(1)) {
            let absent = Report::new(row.id, row.fence, ObservedState::Absent);
            let report = vec![Report { released: true, ..absent }];
            world.apply_as_node(Command::Instance(InstanceCommand::Report(report))).unwrap();
        }
        report_free_space(&mut world, 0);
        wait(&mut world, 2 * DELETED_VM_RETENTION_MS);
        assert_eq!(world.state.deleted_vms[&id(1)].stage, Stage::OnHold);
        assert_eq!(remove_files(&mut world), []);

        // Its guest may be running on another host.
        let mut undeleted = World { state: world.state.clone(), ..world };
        undelete(&mut undeleted, None).unwrap();
        assert_matches!(next_action(&undeleted, 1), Action::Wait(_));

        let mut without_image = World { state: world.state.clone(), ..world };
        without_image
            .apply_as_admin(Command::Image(ImageCommand::Delete { image: id(1) }))
            .unwrap();
        assert_eq!(remove_files(&mut without_image), []);

        purge(&mut world);
        assert_eq!(remove_files(&mut world), [on_host(DiskOwner::Vm(id(1)))]);
    }
}

#[test]
fn files_of_a_deleted_vm_on_hold_are_not_orphaned() {
    let mut world = with_vm(&with_disk(100));
    delete(&mut world, 1, false);
    let check = |world: &World, expected| {
        for stray in [ObservedState::Ready, ObservedState::Stopped(EndReason::Shutdown)] {
            assert_eq!(world.state.stray_action(id(1), stray), expected, "{stray:?}");
        }
    };
    check(&world, StrayAction::ReleaseKeepingDisks);
    let mut world = after_restore(world);
    check(&world, StrayAction::Keep);
    purge(&mut world);
    check(&world, StrayAction::ReleaseKeepingDisks);
}
