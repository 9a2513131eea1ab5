//! Guests that start after other VMs.

use novacron_domain::{
    alert::{RuleCondition, Signal, Subject},
    envelope::Command,
    instance::{Action, ObservedState},
    limit,
    vm::{VmCommand, VmSpec},
};

use crate::{
    compute::disks::{create, next_action, place, report},
    monitoring::alert,
    world::{World, id, name, spec},
};

/// Both VMs are prepared, and should run. `vm2` starts 3 s after `vm1`.
fn prepared(first_starts_after: &[&str]) -> World {
    let after = |names: &[&str]| VmSpec {
        failover_after: names.iter().map(|it| name(it)).collect(),
        start_delay_s: if names.is_empty() { 0 } else { 3 },
        ..spec()
    };

    let mut world = World::new();
    for (vm, spec) in [(1, after(first_starts_after)), (2, after(&["vm1"]))] {
        create(&mut world, vm, spec);
        place(&mut world, id(vm), vm);
        report(&mut world, id(vm), ObservedState::Ready, 0);
    }
    world
}

fn waits(world: &World) -> bool {
    world.state.starts_after(&world.state.vms[&id(2)]).is_some()
}

#[test]
fn guest_starts_once_the_other_has_run_for_its_delay() {
    let mut world = prepared(&[]);
    assert_eq!(next_action(&world, 1), Action::Start);
    assert_ne!(next_action(&world, 2), Action::Start);

    report(&mut world, id(1), ObservedState::Running, 0);
    world.tick(2_000);
    assert_ne!(next_action(&world, 2), Action::Start);
    world.tick(1_000);
    assert_eq!(next_action(&world, 2), Action::Start);
}

#[test]
fn wait_ends_if_the_other_is_stopped_or_never_comes_up() {
    let mut stopped = prepared(&[]);
    stopped
        .apply_as_admin(Command::Vm(VmCommand::Stop { vm: id(1), force: true, operation: id(900) }))
        .unwrap();
    assert!(waits(&stopped), "the other may be started in the next request");
    stopped.tick(limit::START_TOGETHER_MS);
    assert!(!waits(&stopped));

    for mut world in [prepared(&[]), prepared(&["vm2"])] {
        world.tick(limit::START_ORDER_WAIT_MS - 1_000);
        assert!(waits(&world));
        world.tick(1_000);
        assert!(!waits(&world));
    }
}

#[test]
fn waiting_vm_is_not_down() {
    let mut world = prepared(&[]);
    alert::set(&mut world, alert::rule("down", Signal::VmDown, RuleCondition::Above(0), 0))
        .unwrap();
    world.tick(5_000);

    let rule = name("down");
    let down: Vec<_> = world.state.alerts_of(&rule).map(|alert| alert.subject.clone()).collect();
    assert_eq!(down, [Subject::Vm(id(1))]);
}
