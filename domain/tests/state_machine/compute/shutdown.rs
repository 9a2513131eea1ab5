//! A shutdown of the whole cluster. VM 1 runs on host 1, and VM 2 on host 3.

use std::assert_matches;

use novacron_domain::{
    envelope::Command,
    host::HostCommand,
    instance::{Action, EndReason, ObservedState},
    rejected::Reason,
    resting::Automation,
    shutdown::{Shutdown, ShutdownCommand, Step},
    vm::{BatchAction, Desired, VmCommand},
};

use crate::{
    compute::disks::{add_running_vms, report, with_running_vms},
    world::{World, grant, id, name, spec},
};

const WITHIN_MS: u64 = 1_200_000;
const VMS: [(u128, u128); 2] = [(1, 1), (2, 3)];

fn begin(world: &mut World) {
    let command = ShutdownCommand::Begin { operation: id(5_000), within_ms: WITHIN_MS };
    world.apply_as_admin(Command::Shutdown(command)).unwrap();
}

fn row(world: &World) -> &Shutdown {
    world.state.shutdown().unwrap()
}

/// Lets time pass in steps of 5 s, in which these hosts renew their leases.
fn pass(world: &mut World, seconds: u64, hosts: &[u128]) {
    for _ in 0..seconds / 5 {
        let leases = hosts.iter().map(|host| (id(*host), world.state.hosts[&id(*host)].fence));
        world.apply_as_node(Command::Host(HostCommand::Renew(leases.collect()))).unwrap();
        world.tick(5_000);
    }
}

fn reboot(world: &mut World, host: u128) {
    let Command::Host(HostCommand::Grant(mut request)) = grant(host) else { unreachable!() };
    request.boot = id(100 + host);
    world.apply_as_node(Command::Host(HostCommand::Grant(request))).unwrap();
}

fn end_guest(world: &mut World, vm: u128) {
    report(world, id(vm), ObservedState::Stopped(EndReason::Shutdown), 0);
}

fn shut_down(mut world: World) -> World {
    begin(&mut world);
    pass(&mut world, 5, &[1, 2, 3]);
    end_guest(&mut world, 1);
    end_guest(&mut world, 2);
    pass(&mut world, 5, &[1, 2, 3]);

    assert_eq!(row(&world).step, Step::Off);
    world
}

/// A cluster that has lost host 3, and has then shut down.
fn shut_down_without_a_host() -> World {
    let mut world = with_running_vms(&VMS);
    pass(&mut world, 30, &[1, 2]);
    begin(&mut world);
    pass(&mut world, 5, &[1, 2]);
    end_guest(&mut world, 1);
    pass(&mut world, 5, &[1, 2]);

    assert_eq!(row(&world).step, Step::Off);
    world
}

fn action(world: &World, vm: u128) -> Action {
    world.state.next_action(world.state.instance_of(id(vm)).unwrap())
}

#[test]
fn power_cut_before_the_first_tick_counts_as_the_reboot() {
    let mut world = World::new();
    begin(&mut world);
    for host in 1..=3 {
        reboot(&mut world, host);
    }
    assert!(row(&world).has_power_returned(&world.state));

    pass(&mut world, 15, &[1, 2, 3]);
    assert_eq!(world.state.shutdown(), None);
}

#[test]
fn second_request_changes_nothing_unless_the_power_has_failed_again() {
    let mut world = shut_down(with_running_vms(&VMS));
    let before = row(&world).clone();
    begin(&mut world);
    assert_eq!(*row(&world), before);

    reboot(&mut world, 2);
    begin(&mut world);
    assert_eq!(row(&world).step, Step::Stopping);
    assert_eq!(row(&world).boots[&id(2)], id(102));
    assert_eq!(row(&world).stopped, before.stopped);
}

#[test]
fn guest_of_a_lost_host_is_not_reported_as_ended() {
    let world = shut_down_without_a_host();
    let guests: Vec<_> = world.state.guests_on_machines().map(|(vm, _)| vm.id).collect();

    assert_eq!(guests, [id(2)]);
    assert!(world.state.operations[&id(5_000)].message.contains("may still run"));
}

#[test]
fn late_host_powers_off_only_while_the_others_are_still_on() {
    for (renewing, expected) in [(&[1, 2, 3][..], true), (&[1, 3], false), (&[3], false)] {
        let mut world = shut_down_without_a_host();
        reboot(&mut world, 3);
        pass(&mut world, 10, renewing);
        assert_eq!(row(&world).boots.contains_key(&id(3)), expected, "{renewing:?}");
    }
}

#[test]
fn users_cannot_start_guests_until_the_cluster_starts() {
    let create = |start| VmCommand::Create {
        vm: id(9),
        project: name("default"),
        name: name("new"),
        spec: spec().into(),
        start,
        operation: id(5_001),
    };
    let start = VmCommand::Start { vm: id(1), operation: id(5_001) };

    for (command, protocol, expected) in [
        (start.clone(), 8, Some(Reason::ClusterBusy)),
        (create(true), 8, Some(Reason::ClusterBusy)),
        (create(false), 8, None),
        (start, 7, None),
    ] {
        let mut world = shut_down(add_running_vms(World::at_protocol(protocol), &VMS, &spec()));
        let refusal = world.apply_as_admin(Command::Vm(command)).err();
        assert_eq!(refusal.map(|refusal| refusal.reason), expected);
    }
}

#[test]
fn start_that_was_accepted_waits_for_the_cluster() {
    let mut world = shut_down(add_running_vms(World::at_protocol(7), &VMS, &spec()));
    world
        .apply_as_admin(Command::Vm(VmCommand::Start { vm: id(1), operation: id(5_001) }))
        .unwrap();
    world.raise_protocol(8);
    assert_matches!(action(&world, 1), Action::Wait(_));

    world.apply_as_admin(Command::Shutdown(ShutdownCommand::Start)).unwrap();
    assert_eq!(action(&world, 1), Action::Start);
}

#[test]
fn vm_that_its_user_stops_stays_stopped() {
    let operation = id(5_001);
    let vms = vec![(id(1), id(5_002))];

    for stop in [
        VmCommand::Stop { vm: id(1), force: false, operation },
        VmCommand::Stop { vm: id(1), force: true, operation },
        VmCommand::Batch { operation, project: None, action: BatchAction::Stop, vms },
    ] {
        let mut world = shut_down(with_running_vms(&VMS));
        world.apply_as_admin(Command::Vm(stop)).unwrap();
        world.apply_as_admin(Command::Shutdown(ShutdownCommand::Start)).unwrap();
        pass(&mut world, 5, &[1, 2, 3]);

        assert_ne!(world.state.vms[&id(1)].desired, Desired::Running);
        assert_eq!(world.state.vms[&id(2)].desired, Desired::Running);
    }
}

#[test]
fn guest_has_the_whole_time_of_the_shutdown() {
    let mut world = with_running_vms(&VMS);
    begin(&mut world);
    pass(&mut world, WITHIN_MS / 1_000 - 5, &[1, 2, 3]);
    assert_matches!(action(&world, 1), Action::Shutdown { grace_ms: WITHIN_MS, .. });
    assert!(world.state.vms[&id(1)].operation.is_some(), "its stop is not stuck");

    pass(&mut world, 5, &[1, 2, 3]);
    assert_eq!(action(&world, 1), Action::Kill);
}

#[test]
fn automation_rests_until_the_cluster_has_started() {
    let mut world = World::new();
    begin(&mut world);
    assert!(world.state.rests(Automation::VmGroups));
    assert!(!world.state.rests(Automation::Joins));

    world.apply_as_admin(Command::Shutdown(ShutdownCommand::Start)).unwrap();
    world.tick(1);
    assert!(Automation::ALL.iter().all(|automation| !world.state.rests(*automation)));
}

#[test]
fn guest_that_was_restarting_is_awaited_or_killed() {
    let check = |renewing: &[u128], expected: Step| {
        let mut world = with_running_vms(&[(1, 1)]);
        report(&mut world, id(1), ObservedState::Stopped(EndReason::Crashed), 0);
        begin(&mut world);
        pass(&mut world, 30, renewing);

        assert_eq!(row(&world).step, expected);
        assert_eq!(world.state.guests_on_machines().count(), 1);
        world
    };

    let mut world = check(&[1, 2, 3], Step::Stopping);
    report(&mut world, id(1), ObservedState::Stopped(EndReason::Crashed), 1);
    pass(&mut world, 5, &[1, 2, 3]);
    assert_eq!(row(&world).step, Step::Off);

    let mut world = check(&[2, 3], Step::Off);
    world.apply_as_node(grant(1)).unwrap();
    report(&mut world, id(1), ObservedState::Running, 0);
    pass(&mut world, 5, &[1, 2, 3]);
    assert_eq!(action(&world, 1), Action::Kill);
}

#[test]
fn request_that_is_applied_after_the_power_cut_is_dropped() {
    let check = |age_ms: u64, has_rebooted: bool, running_s: u64, expected: Step| {
        let mut world = with_running_vms(&VMS);
        begin(&mut world);
        pass(&mut world, running_s, &[1, 2, 3]);

        // Only the wall time passes without a quorum.
        let mut waiting = row(&world).clone();
        waiting.requested_wall_ms = waiting.requested_wall_ms.map(|wall_ms| wall_ms - age_ms);
        world.state.shutdowns.insert(0, waiting.into());
        if has_rebooted {
            reboot(&mut world, 2);
        }

        world.tick(1_000);
        assert_eq!(row(&world).step, expected, "{age_ms} {has_rebooted} {running_s}");
        assert_eq!(row(&world).stopped.is_empty(), expected == Step::Starting);
    };

    check(2 * WITHIN_MS, true, 0, Step::Starting);
    check(WITHIN_MS / 2, true, 0, Step::Stopping);
    check(2 * WITHIN_MS, false, 0, Step::Stopping);
    check(2 * WITHIN_MS, true, 5, Step::Stopping);
}
