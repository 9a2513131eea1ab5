//! An unreachable provider does not delay operations on other hosts.
//!
//! An operation on a physical host needs one of a limited number of workers; one on a rented machine does not. VM n is
//! created by operation 100 + n. `rented_spec(price)` is a VM that may rent a machine up to that price.

use novacron_domain::{
    envelope::Command,
    host::{Grant, HostCommand},
    instance::{Failure, InstanceCommand, ObservedState, PlacementProposal, Report},
    operation::{Class, Status},
    setting::{Key, SettingCommand},
    vm::{VmCommand, VmSpec},
};

use crate::world::{World, id, name, rented_spec, spec};

const ZONE: u128 = 11;
const LOCAL_HOST: u128 = 1;

/// A cluster with one worker for VM operations, and a provider's zone (stored as a host) whose lease a node holds.
fn world_with_zone() -> World {
    let mut world = World::new();
    world.add_provider();
    for key in [Key::VmOperationsWorkers, Key::VmOperationsWorkersMax] {
        world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value: 1 })).unwrap();
    }
    let zone = &world.state.hosts[&id(ZONE)];
    let grant = Grant {
        host: zone.id,
        name: zone.name.clone(),
        driver: zone.driver.clone(),
        capacity: Default::default(),
        reserved: Default::default(),
        boot: id(77),
        foreign: 0,
    };
    world.apply_as_node(Command::Host(HostCommand::Grant(Box::new(grant)))).unwrap();
    world
}

fn create(world: &mut World, n: u128, spec: VmSpec, host: u128) {
    let (vm, project, name) = (id(n), name("default"), name(&format!("vm{n}")));
    let operation = id(100 + n);
    let create = VmCommand::Create { vm, project, name, spec: spec.into(), start: true, operation };
    world.apply_as_admin(Command::Vm(create)).unwrap();
    place(world, n, host);
}

fn place(world: &mut World, n: u128, host: u128) {
    let instance = id(200 + u128::from(world.state.index));
    let place = PlacementProposal { vm: id(n), instance, host: id(host) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
}

fn report_state(world: &mut World, n: u128, observed: ObservedState, failure: Option<Failure>) {
    let row = world.state.instance_of(id(n)).unwrap();
    let report = Report { failure, ..Report::new(row.id, row.fence, observed) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

/// Checks the number of busy workers and the status of each operation.
/// `expected` has (operation id, status).
#[track_caller]
fn assert_workers(world: &World, busy: u64, expected: &[(u128, Status)]) {
    let state = &world.state;
    let found = expected.iter().map(|(n, _)| (*n, state.operations[&id(*n)].status));
    assert_eq!(found.collect::<Vec<_>>(), expected);
    assert_eq!(state.busy_workers(Class::VmOperations), busy);
}

#[test]
fn operations_on_rented_machines_need_no_worker() {
    use Status::{Done, Queued, Running};
    let mut world = world_with_zone();
    (1..=3).for_each(|n| create(&mut world, n, rented_spec(10_000), ZONE));
    assert_workers(&world, 0, &[(101, Running), (102, Running), (103, Running)]);
    (4..=5).for_each(|n| create(&mut world, n, spec(), LOCAL_HOST));
    assert_workers(&world, 1, &[(104, Running), (105, Queued)]);

    // A VM that the provider refuses, and that is then placed on a local host, queues for a worker.
    let message = "InsufficientInstanceCapacity".to_owned();
    let refused = Failure { permanent: false, message, refused: true };
    report_state(&mut world, 3, ObservedState::Absent, Some(refused));
    place(&mut world, 3, LOCAL_HOST);
    assert_workers(&world, 1, &[(103, Queued), (104, Running), (105, Queued)]);

    // The shutdown timeout starts when the guest is asked to stop.
    report_state(&mut world, 1, ObservedState::Running, None);
    world.tick(5_000);
    let stop = VmCommand::Stop { vm: id(1), force: false, operation: id(301) };
    world.apply_as_admin(Command::Vm(stop)).unwrap();
    assert_workers(&world, 1, &[(101, Done), (301, Running)]);
    assert_eq!(world.state.vms[&id(1)].stopping_since_ms, world.state.now_ms);

    // Operations on hosts without a lease return to the queue.
    world.tick(60_000);
    assert_workers(&world, 0, &[(102, Queued), (104, Queued), (301, Queued)]);
}
