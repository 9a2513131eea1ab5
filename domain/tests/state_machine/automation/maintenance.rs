//! The turn of one machine in a maintenance. Node 1 has all hosts, and VM 1 runs on the first.

use novacron_domain::{
    envelope::Command,
    host::{HostCommand, Schedule},
    id::NodeId,
    instance::{EndReason, ObservedState},
    maintenance::{MaintenanceCommand, Next, Options, Problems, Step, Turn},
    operation::{OperationCommand, Status},
    rejected::Reason,
    shutdown::ShutdownCommand,
    vm::{Desired, VmCommand, VmSpec},
};

use crate::{
    compute::disks::{report, with_running_spec},
    world::{World, id, name, spec},
};

const OPERATION: u128 = 50;

fn begin(operation: u128, nodes: &[NodeId]) -> Command {
    let options =
        Options { manual: true, stop_pinned: true, step_timeout_ms: 60_000, ..Options::default() };
    Command::Maintenance(MaintenanceCommand::Begin {
        operation: id(operation),
        options: options.into(),
        nodes: nodes.to_vec(),
    })
}

fn turn(world: &World) -> &Turn {
    &world.state.last_maintenance().unwrap().turns[0]
}

fn status(world: &World) -> Status {
    world.state.last_maintenance().unwrap().status
}

fn advance(world: &mut World, next: Next) -> Result<(), Reason> {
    let command = Command::Maintenance(turn(world).command(next));
    world.apply_as_node(command).map(drop).map_err(|refusal| refusal.reason)
}

/// Returns a cluster whose turn has just entered a step.
fn world_at(step: Step) -> World {
    let mut world = with_running_spec(&[(1, 1)], &VmSpec { host: Some(name("h1")), ..spec() });
    world.apply_as_admin(begin(OPERATION, &[1])).unwrap();
    continue_to(world, step)
}

fn continue_to(mut world: World, step: Step) -> World {
    while turn(&world).step != step {
        match turn(&world).step {
            Step::Pending => {
                advance(&mut world, Next::Begin(Problems::new())).unwrap();
                continue;
            }
            Step::Draining => {
                advance(&mut world, Next::Stop(vec![id(1)])).unwrap();
                report(&mut world, id(1), ObservedState::Stopped(EndReason::Shutdown), 0);
            }
            Step::Returning => advance(&mut world, Next::Return(Vec::new())).unwrap(),
            _ => {}
        }
        advance(&mut world, Next::Continue).unwrap();
    }
    world
}

#[test]
fn pinned_vm_is_stopped_only_for_the_turn() {
    for (step, desired, schedule, expected) in [
        (Step::Running, Desired::Stopped, Schedule::Cordoned, Status::Running),
        (Step::Done, Desired::Running, Schedule::Open, Status::Done),
    ] {
        let world = world_at(step);
        assert_eq!(world.state.vms[&id(1)].desired, desired);
        assert_eq!(world.state.hosts[&id(1)].schedule, schedule);
        assert_eq!(status(&world), expected);
    }
}

#[test]
fn vm_that_its_user_stops_during_the_turn_stays_stopped() {
    let mut world = world_at(Step::Running);
    let stop = VmCommand::Stop { vm: id(1), force: false, operation: id(900) };
    world.apply_as_admin(Command::Vm(stop)).unwrap();

    let world = continue_to(world, Step::Done);
    assert_eq!(world.state.vms[&id(1)].desired, Desired::Stopped);
}

#[test]
fn step_out_of_order_is_fenced() {
    for (step, next) in [
        (Step::Pending, Next::Continue),
        (Step::Waking, Next::Begin(Problems::new())),
        (Step::Inspecting, Next::Stop(vec![id(1)])),
        // The guest still runs.
        (Step::Draining, Next::Continue),
        (Step::Running, Next::Return(vec![id(1)])),
        (Step::Done, Next::Continue),
    ] {
        assert_eq!(advance(&mut world_at(step), next), Err(Reason::Fenced), "{step:?}");
    }
}

#[test]
fn maintenance_needs_existing_machines() {
    let mut world = World::new();
    assert!(
        world.apply_as_admin(begin(OPERATION, &[])).unwrap_err().message.contains("no machine")
    );
    assert_eq!(world.apply_as_admin(begin(OPERATION, &[9])).unwrap_err().reason, Reason::NotFound);
}

#[test]
fn running_turn_refuses_an_admins_interference() {
    let mut world = world_at(Step::Draining);
    let uncordon = HostCommand::Schedule { host: id(1), schedule: Schedule::Open, operation: None };

    for (command, expected) in [
        (begin(51, &[1]), Reason::ClusterBusy),
        (Command::Host(uncordon), Reason::ClusterBusy),
        (
            Command::Operation(OperationCommand::Retry { operation: id(OPERATION) }),
            Reason::NotStuck,
        ),
    ] {
        assert_eq!(world.apply_as_admin(command).unwrap_err().reason, expected);
    }
}

#[test]
fn shutdown_suspends_the_turn() {
    let mut world = world_at(Step::Inspecting);
    let shutdown = ShutdownCommand::Begin { operation: id(51), within_ms: 10_000 };
    world.apply_as_admin(Command::Shutdown(shutdown)).unwrap();

    assert_eq!(advance(&mut world, Next::Continue), Err(Reason::Fenced));
}

#[test]
fn resume_skips_a_manual_reboot() {
    let mut world = world_at(Step::Running);
    advance(&mut world, Next::Wait("reboot the machine".to_owned())).unwrap();

    let resume = OperationCommand::Resume { operation: id(OPERATION) };
    world.apply_as_admin(Command::Operation(resume)).unwrap();
    assert_eq!(turn(&world).step, Step::Checking);
}

#[test]
fn failed_turn_can_be_retried_resumed_or_cancelled() {
    let operation = id(OPERATION);
    for (failed, retried, resumed) in [
        (Step::Waking, Step::Waking, Step::Waking),
        (Step::Draining, Step::Inspecting, Step::Draining),
        (Step::Running, Step::Inspecting, Step::Checking),
        (Step::Returning, Step::Inspecting, Step::Returning),
    ] {
        let mut stuck = world_at(failed);
        advance(&mut stuck, Next::Fail("timed out".to_owned())).unwrap();
        assert_eq!(status(&stuck), Status::Stuck);

        for (command, step, expected) in [
            (OperationCommand::Retry { operation }, retried, Status::Running),
            (OperationCommand::Resume { operation }, resumed, Status::Running),
            (OperationCommand::Cancel { operation }, failed, Status::RolledBack),
        ] {
            let mut world = stuck.clone();
            world.apply_as_admin(Command::Operation(command)).unwrap();
            assert_eq!(turn(&world).step, step, "{failed:?}");
            assert_eq!(status(&world), expected, "{failed:?}");
        }
    }
}
