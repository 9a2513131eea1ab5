//! VMs migrate with their snapshots and the volumes on their host. A migrating volume has two copies. Only the copy
//! that is not current is removed, together with the instance on its host.
//!
//! VM 1 runs on host 1 with snapshot `s` and volume 1, which has 10 MiB. Hosts have 10,000 MiB of disk.

use std::assert_matches;

use novacron_domain::{
    disk::{DiskOwner, DiskPlace, disk_refusal},
    envelope::Command,
    host::{Capability, HostCommand},
    id::OperationId,
    instance::{
        Action, EndReason, InstanceCommand, Liveness, MigrationEndpoint, ObservedState,
        PlacementProposal, Report, StrayReport,
    },
    operation::{CopyOverrides, OperationCommand, Status},
    rejected::{Reason, Rejected},
    setting::Key,
    vm::{Disk, VmCommand, VmSpec},
};

use crate::{
    compute::{
        disks::{add_running_vms, next_action, place, report, snapshot},
        duplicate::after_restore,
        undelete::{
            add_volume, capable_cluster, complete_changes, on_host, removals, remove_files,
            set_opt_ins,
        },
    },
    world::{World, grant, id, name, spec},
};

fn with_layers() -> World {
    let mut world = add_running_vms(capable_cluster(), &[(1, 1)], &spec());
    add_volume(&mut world, 1, 1);
    snapshot(&mut world, 1, "s").unwrap();
    complete_changes(&mut world, 1);
    world
}

fn migrate(world: &mut World) -> Result<OperationId, Rejected> {
    let (operation, overrides) =
        (id(5_000 + u128::from(world.state.index)), CopyOverrides::default());
    let migrate = VmCommand::Migrate { vm: id(1), to: None, overrides, priority: 0, operation };
    world.apply_as_admin(Command::Vm(migrate)).map(|_| operation)
}

/// Proposes a target, and returns whether it was accepted.
fn reserve(world: &mut World, host: u128) -> bool {
    let instance = id(5_000 + u128::from(world.state.index));
    let target = vec![PlacementProposal { vm: id(1), instance, host: id(host) }];
    world.apply_as_node(Command::Instance(InstanceCommand::Reserve(target))).unwrap();
    world.state.secondary_of(id(1)).is_some()
}

fn report_on(world: &mut World, host: u128, observed: ObservedState, change: fn(&mut Report)) {
    let row = world.state.instance_on(id(1), id(host)).unwrap();
    let mut report = Report::new(row.id, row.fence, observed);
    change(&mut report);
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

/// Takes a migration from its reservation to the switch.
fn copy(world: &mut World, from: u128, to: u128) {
    report_on(world, to, ObservedState::Ready, |report| {
        report.endpoint =
            Some(MigrationEndpoint { address: "a:1".into(), definition: "<x/>".into() });
    });
    report_on(world, from, ObservedState::Stopped(EndReason::Migrated), |_| {});
    report_on(world, to, ObservedState::Arrived, |_| {});
}

fn validate(world: &mut World, to: u128) {
    report_on(world, to, ObservedState::Running, |_| {});
    report_on(world, to, ObservedState::Running, |report| report.liveness = Some(Liveness::Alive));
}

/// Takes a migration from the switch to the release of the source.
fn validate_and_retire(world: &mut World, from: u128, to: u128) {
    validate(world, to);
    report_on(world, from, ObservedState::Absent, |_| {});
}

/// The volume's host, and the disk capacity that is allocated on the hosts 1 and 2.
#[track_caller]
fn check_volume(world: &World, host: u128, allocated_mib: [u64; 2]) {
    assert_eq!(world.state.volumes[&id(1)].place, Some(DiskPlace::Host(id(host))));
    assert_eq!([1, 2].map(|host| world.state.allocated_on(id(host)).disk_mib), allocated_mib);
}

/// The VM has migrated to host 2, and host 1 has yet to remove its copy of the volume.
fn after_migration() -> World {
    let mut world = with_layers();
    migrate(&mut world).unwrap();
    assert!(reserve(&mut world, 2));
    copy(&mut world, 1, 2);
    validate_and_retire(&mut world, 1, 2);
    complete_changes(&mut world, 1);
    world
}

#[test]
fn volume_moves_at_the_switch_and_old_copy_is_removed_after_validation() {
    let mut world = with_layers();
    let disks = world.state.disks_of(&world.state.vms[&id(1)]);
    let operation = migrate(&mut world).unwrap();
    assert!(reserve(&mut world, 2));
    check_volume(&world, 1, [10, 10]);
    copy(&mut world, 1, 2);
    check_volume(&world, 2, [10, 10]);
    assert_eq!(remove_files(&mut world), []);
    validate_and_retire(&mut world, 1, 2);
    check_volume(&world, 2, [0, 10]);
    assert_eq!(removals(&world, 1), [on_host(DiskOwner::Volume(id(1)))]);
    assert_eq!(world.state.disks_of(&world.state.vms[&id(1)]), disks);

    let status = |world: &World| world.state.operations[&operation].status;
    assert_eq!((next_action(&world, 1), status(&world)), (Action::Reconfigure, Status::Running));
    complete_changes(&mut world, 1);
    assert_eq!(status(&world), Status::Done);
}

#[test]
fn copy_on_an_abandoned_target_is_removed_after_its_instance() {
    for is_cancelled in [true, false] {
        let mut world = with_layers();
        let operation = migrate(&mut world).unwrap();
        assert!(reserve(&mut world, 2));
        let command = match is_cancelled {
            true => Command::Operation(OperationCommand::Cancel { operation }),
            false => Command::Vm(VmCommand::Stop { vm: id(1), force: true, operation: id(9) }),
        };
        world.apply_as_admin(command).unwrap();
        assert_eq!(remove_files(&mut world), []);
        report_on(&mut world, 2, ObservedState::Absent, |_| {});
        check_volume(&world, 1, [10, 0]);
        let expected = vec![on_host(DiskOwner::Volume(id(1)))];
        assert_eq!([1, 2].map(|host| removals(&world, host)), [vec![], expected]);
    }
}

/// Advances the time until host 2 is lost. Host 1 renews its lease.
fn lose_new_host(world: &mut World) {
    while world.state.hosts[&id(2)].is_guest_state_known() {
        let renew = HostCommand::Renew(vec![(id(1), world.state.hosts[&id(1)].fence)]);
        world.apply_as_node(Command::Host(renew)).unwrap();
        world.tick(5_000);
    }
}

#[test]
fn old_copy_is_kept_if_the_new_host_is_lost_before_the_source_is_released() {
    let mut world = with_layers();
    migrate(&mut world).unwrap();
    assert!(reserve(&mut world, 2));
    copy(&mut world, 1, 2);
    validate(&mut world, 2);
    lose_new_host(&mut world);
    let source = world.state.secondary_of(id(1)).unwrap();
    assert_matches!(world.state.next_action(source), Action::Wait(_));

    // The release had begun before the loss.
    report_on(&mut world, 1, ObservedState::Absent, |_| {});
    check_volume(&world, 2, [0, 10]);
    assert_eq!(world.state.volumes[&id(1)].copies.unused.len(), 0);
}

#[test]
fn removal_of_the_old_copy_waits_while_the_new_host_is_lost() {
    let mut world = after_migration();
    lose_new_host(&mut world);
    assert_eq!(removals(&world, 1), []);
    world.apply_as_node(grant(2)).unwrap();
    assert_eq!(removals(&world, 1), [on_host(DiskOwner::Volume(id(1)))]);
}

#[test]
fn migrating_back_waits_until_the_old_copy_is_removed() {
    let mut world = after_migration();
    migrate(&mut world).unwrap();
    assert!(!reserve(&mut world, 1));
    let refusal =
        |host| disk_refusal(&world.state, &world.state.vms[&id(1)], &world.state.hosts[&id(host)]);
    assert_eq!(refusal(1).unwrap(), "waiting until an old copy of volume data1 is removed");
    assert_eq!(refusal(3), None);
    remove_files(&mut world);
    assert!(reserve(&mut world, 1));
}

#[test]
fn both_hosts_need_the_capability_and_the_target_needs_capacity() {
    let mut world = with_layers();
    set_opt_ins(&mut world, 1, &[Capability::Undelete]);
    assert_eq!(migrate(&mut world).unwrap_err().reason, Reason::VmState);

    // The capabilities of host 2, the disk of another VM there, and whether it can be the target.
    let capable = &[Capability::MigrateLayers][..];
    for (has, size_mib, expected) in
        [(capable, 9_990, true), (capable, 9_991, false), (&[], 1, false)]
    {
        let other = VmSpec { disks: vec![Disk { size_mib }], ..spec() };
        let mut world = add_running_vms(with_layers(), &[(2, 2)], &other);
        set_opt_ins(&mut world, 2, has);
        migrate(&mut world).unwrap();
        assert_eq!(reserve(&mut world, 2), expected, "{has:?} {size_mib}");
    }
}

#[test]
fn volumes_count_in_the_deadline() {
    // With exactly 1 GiB of memory, the volume begins another GiB.
    let deadlines = [false, true].map(|has_volume| {
        let spec = VmSpec { memory_mib: 1_024, ..spec() };
        let mut world = add_running_vms(capable_cluster(), &[(1, 1)], &spec);
        if has_volume {
            add_volume(&mut world, 1, 1);
        }
        let operation = migrate(&mut world).unwrap();
        assert!(reserve(&mut world, 2));
        world.state.operations[&operation].deadline_ms
    });
    assert_eq!(
        deadlines[1] - deadlines[0],
        World::new().state.setting(Key::MigrationDeadlineMsPerGib)
    );
}

fn clone_vm(world: &mut World) {
    let clone = VmCommand::Clone {
        vm: id(2),
        snapshot: (id(1), name("s")),
        project: name("default"),
        name: name("clone"),
        spec: spec().into(),
        start: true,
        operation: id(102),
    };
    world.apply_as_admin(Command::Vm(clone)).unwrap();
}

#[test]
fn origin_waits_for_a_clone_that_is_being_created() {
    let mut world = with_layers();
    clone_vm(&mut world);
    place(&mut world, id(2), 1);
    assert_eq!(migrate(&mut world).unwrap_err().reason, Reason::VmBusy);
    report(&mut world, id(2), ObservedState::Ready, 0);
    migrate(&mut world).unwrap();

    let mut world = with_layers();
    migrate(&mut world).unwrap();
    clone_vm(&mut world);
    place(&mut world, id(2), 1);
    assert!(!reserve(&mut world, 2));
    report(&mut world, id(2), ObservedState::Ready, 0);
    assert!(reserve(&mut world, 2));
}

#[test]
fn clone_without_a_host_follows_its_origin() {
    let mut world = with_layers();
    clone_vm(&mut world);
    migrate(&mut world).unwrap();
    assert!(reserve(&mut world, 2));
    [1, 2].into_iter().for_each(|host| place(&mut world, id(2), host));
    assert!(world.state.instance_of(id(2)).is_none());
    copy(&mut world, 1, 2);
    [1, 2].into_iter().for_each(|host| place(&mut world, id(2), host));
    assert_eq!(world.state.instance_of(id(2)).unwrap().host, id(2));
}

#[test]
fn after_a_restore_the_volume_follows_a_vm_that_has_migrated_back() {
    let mut world = after_restore(after_migration());
    assert_eq!(remove_files(&mut world), []);
    report(&mut world, id(1), ObservedState::Absent, 0);
    let (host, fence, observed) = (id(1), world.state.hosts[&id(1)].fence, ObservedState::Running);
    let found = StrayReport { vm: id(1), instance: id(900), host, fence, observed, starts: 1 };
    world.apply_as_node(Command::Instance(InstanceCommand::ClaimStrays(vec![found]))).unwrap();
    check_volume(&world, 1, [10, 0]);
    assert_eq!(remove_files(&mut world), []);
}

#[test]
fn target_from_before_a_restore_keeps_its_disks_and_volumes() {
    let mut world = with_layers();
    migrate(&mut world).unwrap();
    assert!(reserve(&mut world, 2));
    let mut world = after_restore(world);
    let target = world.state.secondary_of(id(1)).unwrap();
    assert_eq!(world.state.next_action(target), Action::ReleaseKeepingDisks);
    report_on(&mut world, 2, ObservedState::Absent, |_| {});
    assert!(world.state.secondary_of(id(1)).is_none());
    assert_eq!(removals(&world, 2), []);
}
