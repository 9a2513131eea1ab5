//! Operations whose image or disks take hours: a wait is not a failure, and only stalled work misses its deadline.
//!
//! VM 1 is placed on host 1, and migrates to host 2.

use novacron_domain::{
    envelope::Command,
    host::HostCommand,
    id::OperationId,
    instance::{Awaited, InstanceCommand, ObservedState, PlacementProposal, Report},
    operation::{OperationCommand, Status},
    vm::{Phase, VmCommand},
};

use crate::{
    compute::disks::{create, report},
    world::{World, id, spec},
};

/// Each function begins an operation on VM 1.
type Begin = fn(&mut World);

/// The operations, with their status after a missed deadline.
const OPERATIONS: [(&str, Begin, Status); 4] = [
    ("create", place, Status::Stuck),
    ("start", start, Status::Stuck),
    ("live migration", migrate_live, Status::RollingBack),
    ("cold migration", migrate_cold, Status::RollingBack),
];

fn place(world: &mut World) {
    create(world, 1, spec());
    let place = PlacementProposal { vm: id(1), instance: id(10), host: id(1) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
}

fn run(world: &mut World) {
    place(world);
    report(world, id(1), ObservedState::Running, 0);
}

fn run_and_stop(world: &mut World) {
    run(world);
    let stop = VmCommand::Stop { vm: id(1), force: true, operation: id(200) };
    world.apply_as_admin(Command::Vm(stop)).unwrap();
    report(world, id(1), ObservedState::Ready, 0);
}

fn start(world: &mut World) {
    run_and_stop(world);
    world.apply_as_admin(Command::Vm(VmCommand::Start { vm: id(1), operation: id(201) })).unwrap();
}

fn migrate_live(world: &mut World) {
    run(world);
    migrate(world);
}

fn migrate_cold(world: &mut World) {
    run_and_stop(world);
    migrate(world);
}

fn migrate(world: &mut World) {
    let migrate = VmCommand::Migrate {
        vm: id(1),
        to: None,
        overrides: Default::default(),
        priority: Default::default(),
        operation: id(201),
    };
    world.apply_as_admin(Command::Vm(migrate)).unwrap();

    let target = PlacementProposal { vm: id(1), instance: id(11), host: id(2) };
    world.apply_as_node(Command::Instance(InstanceCommand::Reserve(vec![target]))).unwrap();
}

fn begun(begin: Begin) -> (World, OperationId) {
    let mut world = World::new();
    begin(&mut world);
    let operation = world.state.vms[&id(1)].operation.unwrap();
    (world, operation)
}

/// The report that VM 1 has this much of its image.
pub(crate) fn wait(world: &World, done_mib: u64) -> Command {
    let row = world.state.secondary_of(id(1)).or(world.state.instance_of(id(1))).unwrap();
    let awaited = Awaited {
        reason: "the image is being copied".to_owned(),
        done_bytes: done_mib << 20,
        total_bytes: 100 << 20,
    };
    let report = Report {
        awaited: Some(awaited.into()),
        ..Report::new(row.id, row.fence, ObservedState::Absent)
    };
    Command::Instance(InstanceCommand::Report(vec![report]))
}

/// Advances the clock while the hosts keep their leases.
fn pass(world: &mut World, ms: u64) {
    world.now_ms += ms;
    let leases = world.state.hosts.values().map(|host| (host.id, host.fence)).collect();
    world.apply_as_node(Command::Host(HostCommand::Renew(leases))).unwrap();
    world.tick(0);
}

#[test]
fn operation_lasts_until_its_work_has_stalled_for_its_full_time() {
    for (case, begin, late_status) in OPERATIONS {
        let (mut world, operation) = begun(begin);
        let full_ms = world.state.operations[&operation].deadline_ms - world.state.now_ms;

        // The download starts over once. The last report has no progress.
        for done_mib in (1..=15).chain(1..=5).chain([5]) {
            pass(&mut world, full_ms - 1);
            world.apply_as_node(wait(&world, done_mib)).unwrap();
            let row = &world.state.operations[&operation];
            assert_eq!((row.status, row.failures), (Status::Running, 0), "{case}: {done_mib}");
        }

        pass(&mut world, 1);
        let row = &world.state.operations[&operation];
        assert_eq!(row.status, late_status, "{case}");
        assert_eq!(row.message, "the deadline passed: the image is being copied, 5 of 100 MiB");
    }
}

#[test]
fn observation_or_cancel_ends_a_wait() {
    for (cancels, status) in [(false, Status::Done), (true, Status::RolledBack)] {
        let (mut world, operation) = begun(start);
        world.apply_as_node(wait(&world, 1)).unwrap();
        assert!(world.state.awaited(id(1)).is_some());

        if cancels {
            let cancel = OperationCommand::Cancel { operation };
            world.apply_as_admin(Command::Operation(cancel)).unwrap();
        } else {
            report(&mut world, id(1), ObservedState::Running, 0);
        }
        assert_eq!(world.state.awaited(id(1)), None);
        assert_eq!(world.state.operations[&operation].status, status);
    }
}

#[test]
fn vm_that_has_only_waited_leaves_its_lost_host() {
    let once_prepared = [ObservedState::Ready, ObservedState::Absent];
    for (reports, expected) in [(&[][..], Phase::Pending), (&once_prepared[..], Phase::Unknown)] {
        let (mut world, _) = begun(place);
        world.apply_as_node(wait(&world, 1)).unwrap();
        for observed in reports {
            report(&mut world, id(1), *observed, 0);
        }
        world.apply_as_node(wait(&world, 2)).unwrap();

        world.tick(21_000);
        assert_eq!(world.state.phase(&world.state.vms[&id(1)]), expected);
    }
}
