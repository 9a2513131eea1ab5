//! Snapshots with memory, and suspended guests. Old memory must never meet newer disks.

use novacron_domain::{
    disk::MemoryUse,
    envelope::Command,
    host::{Capability, HostCommand},
    id::OperationId,
    instance::{Action, EndReason, InstanceCommand, ObservedState, Report},
    operation::Status,
    rejected::Rejected,
    snapshot::SnapshotCommand,
    vm::{SpecPatch, VmCommand, VmSpec},
};

use crate::{
    compute::{
        disks::{add_running_vms, attach, next_action, report, roll_back, snapshot, volume},
        undelete::{complete_changes, set_opt_ins},
    },
    world::{World, id, name, spec},
};

const KILLED: ObservedState = ObservedState::Stopped(EndReason::Killed);

fn running() -> World {
    let mut world = World::new();
    set_opt_ins(&mut world, 1, &[Capability::SavedMemory]);
    add_running_vms(world, &[(1, 1)], &spec())
}

fn new_operation(world: &World) -> OperationId {
    id(1_000 + u128::from(world.state.index))
}

fn send(
    world: &mut World,
    command: impl FnOnce(OperationId) -> Command,
) -> Result<OperationId, Rejected> {
    let operation = new_operation(world);
    world.apply_as_admin(command(operation)).map(|_| operation)
}

fn purpose(world: &World) -> Option<MemoryUse> {
    world.state.disks_of(&world.state.vms[&id(1)]).memory.map(|task| task.purpose)
}

/// The host reports that it has written the memory, and that the guest is in this state.
fn report_saved(world: &mut World, observed: ObservedState) {
    let (vm, row) = (&world.state.vms[&id(1)], world.state.instance_of(id(1)).unwrap());
    let frozen = world.state.disks_of(vm).memory.unwrap().layer;
    let saved = Report {
        starts: row.starts,
        changes: vm.changes,
        frozen,
        ..Report::new(row.id, row.fence, observed)
    };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![saved]))).unwrap();
}

fn report_done(world: &mut World, observed: ObservedState) {
    let changes = world.state.vms[&id(1)].changes;
    report(world, id(1), observed, changes);
}

fn begin_snapshot(world: &mut World) -> OperationId {
    let create = |operation| SnapshotCommand::CreateWithMemory {
        vm: id(1),
        name: name("live"),
        volume: id(9),
        operation,
    };
    send(world, |operation| Command::Snapshot(create(operation))).unwrap()
}

fn with_snapshot() -> World {
    let mut world = running();
    let operation = begin_snapshot(&mut world);
    assert_eq!(purpose(&world), Some(MemoryUse::Save));

    report_saved(&mut world, ObservedState::Running);
    assert_eq!(world.state.operations[&operation].status, Status::Done);
    world
}

fn suspended() -> World {
    let mut world = running();
    let suspend = |operation| {
        Command::Snapshot(SnapshotCommand::Suspend { vm: id(1), volume: id(9), operation })
    };
    let operation = send(&mut world, suspend).unwrap();

    report_saved(&mut world, ObservedState::Paused);
    assert_eq!(next_action(&world, 1), Action::Kill);
    report_done(&mut world, KILLED);
    assert_eq!(world.state.operations[&operation].status, Status::Done);
    world
}

fn start(world: &mut World) -> Result<OperationId, Rejected> {
    send(world, |operation| Command::Vm(VmCommand::Start { vm: id(1), operation }))
}

fn resize(world: &mut World) -> Result<OperationId, Rejected> {
    let patch =
        SpecPatch { full_spec: Some(VmSpec { vcpus: 2, ..spec() }.into()), ..SpecPatch::default() };
    send(world, |_| Command::Vm(VmCommand::Update { vm: id(1), patch: patch.into(), etag: None }))
}

/// Whether a snapshot has memory, and is not about to be deleted.
fn has_memory(world: &World) -> bool {
    let state = &world.state;
    state.snapshots_of(id(1)).any(|row| row.until_ms == 0 && state.memory_of(row).is_some())
}

#[test]
fn suspended_guest_continues_once_and_its_memory_is_then_deleted() {
    let mut world = suspended();
    start(&mut world).unwrap();
    assert_eq!((next_action(&world, 1), purpose(&world)), (Action::Start, Some(MemoryUse::Wake)));

    report_done(&mut world, ObservedState::Running);
    assert_eq!((purpose(&world), has_memory(&world)), (None, false));
}

#[test]
fn suspend_ends_with_a_host_that_dies_after_it_has_saved_the_memory() {
    let mut world = running();
    let suspend = |operation| {
        Command::Snapshot(SnapshotCommand::Suspend { vm: id(1), volume: id(9), operation })
    };
    let operation = send(&mut world, suspend).unwrap();
    report_saved(&mut world, ObservedState::Paused);

    (0..3).for_each(|_| world.tick(60_000));
    assert!(!world.state.operations[&operation].status.is_final());
    world
        .apply_as_admin(Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) }))
        .unwrap();
    assert_eq!(world.state.operations[&operation].status, Status::Done);

    start(&mut world).unwrap();
    assert_eq!(purpose(&world), Some(MemoryUse::Wake));
}

#[test]
fn guest_that_ran_between_two_reports_is_not_woken_again() {
    let mut world = suspended();
    start(&mut world).unwrap();

    let (changes, row) = (world.state.vms[&id(1)].changes, world.state.instance_of(id(1)).unwrap());
    let crashed = Report::new(row.id, row.fence, ObservedState::Stopped(EndReason::Crashed));
    let crashed = Report { starts: row.starts + 1, changes, ..crashed };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![crashed]))).unwrap();
    assert_eq!(purpose(&world), None);
}

#[test]
fn suspended_vm_keeps_its_disks_and_hardware_until_its_memory_is_discarded() {
    type Change = fn(&mut World) -> Result<OperationId, Rejected>;
    let changes: [Change; 2] = [resize, |world| attach(world, 1, 1)];

    for change in changes {
        let mut world = suspended();
        volume(&mut world, 1, None).unwrap();
        let refusal = change(&mut world).unwrap_err();
        assert!(refusal.message.contains("--discard-memory"), "{refusal}");

        send(&mut world, |_| Command::Snapshot(SnapshotCommand::DiscardMemory { vm: id(1) }))
            .unwrap();
        assert_eq!((purpose(&world), has_memory(&world)), (None, false));
        report_done(&mut world, KILLED);
        change(&mut world).unwrap();
    }
}

#[test]
fn only_a_rollback_to_the_same_hardware_continues_the_guest() {
    let mut world = with_snapshot();
    snapshot(&mut world, 1, "cold").unwrap();
    complete_changes(&mut world, 1);

    let mut to_cold = world.clone();
    roll_back(&mut to_cold, 1, "cold").unwrap();
    assert_eq!(purpose(&to_cold), None);

    let mut to_live = world.clone();
    roll_back(&mut to_live, 1, "live").unwrap();
    report_done(&mut to_live, KILLED);
    assert_eq!(purpose(&to_live), Some(MemoryUse::Wake));
    report_done(&mut to_live, ObservedState::Running);
    assert_eq!((purpose(&to_live), has_memory(&to_live)), (None, true));

    resize(&mut world).unwrap();
    let refusal = roll_back(&mut world, 1, "live").unwrap_err();
    assert!(refusal.message.contains("its vcpus changed since"), "{refusal}");

    let disks_only =
        |operation| SnapshotCommand::RollBackDisks { vm: id(1), name: name("live"), operation };
    send(&mut world, |operation| Command::Snapshot(disks_only(operation))).unwrap();
    assert_eq!(purpose(&world), None);
}

#[test]
fn snapshot_whose_memory_was_not_saved_is_given_up() {
    let mut world = running();
    let operation = begin_snapshot(&mut world);

    complete_changes(&mut world, 1);
    assert_eq!(world.state.operations[&operation].status, Status::RolledBack);
    assert_eq!((world.state.snapshots_of(id(1)).count(), has_memory(&world)), (0, false));
}

#[test]
fn memory_is_attached_to_no_vm_and_goes_with_its_snapshot() {
    let mut world = with_snapshot();
    assert!(attach(&mut world, 9, 1).is_err());

    send(&mut world, |_| {
        Command::Snapshot(SnapshotCommand::Delete { vm: id(1), name: name("live") })
    })
    .unwrap();
    assert!(world.state.volumes.get(&id(9)).is_none_or(|volume| volume.deleting));
}
