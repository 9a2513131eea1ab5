//! Canaries, the short-lived VMs that test each host in turn: which host gets the next one, and how failures are
//! counted.
//!
//! `World::new()` has the hosts 1 to 3 (`h1` to `h3`). A canary's VM is named after its host. It is created, deleted
//! once it runs or has timed out after 300 s, and then its result is final. Each of these steps takes one
//! `advance_canary`.

use novacron_domain::{
    alert::{AlertState, Subject},
    canary::{self, CanaryCommand},
    envelope::{Command, Outcome},
    host::HostCommand,
    id::{HostId, VmId},
    image::ImageCommand,
    instance::{Failure, InstanceCommand, ObservedState, PlacementProposal, Report},
    rejected::{Reason, Rejected},
    setting::{Key, SettingCommand},
    vm::{SpecPatch, VmCommand},
};

use crate::world::{World, id, name};

const MINUTE: u64 = 60_000;

/// A cluster with reachable hosts and the canary image, in which a canary is due. The interval is ten minutes.
fn world() -> World {
    let mut world = World::new();
    let image = ImageCommand::Create {
        image: id(9),
        name: canary::canary_name(),
        project: None,
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
        os: Default::default(),
    };
    world.apply_as_admin(Command::Image(image)).unwrap();
    world.tick(10 * MINUTE);
    renew_leases(&mut world);
    world
}

/// Renews the leases of all hosts, or grants new ones if a host is lost.
fn renew_leases(world: &mut World) {
    let hosts: Vec<_> = world.state.hosts.values().map(|host| (host.id, host.fence)).collect();
    let lost = hosts
        .iter()
        .any(|(host, _)| world.state.hosts[host].status != novacron_domain::host::Status::Ready);
    if lost {
        for n in 1..=3 {
            world.apply_as_node(crate::world::grant(n)).unwrap();
        }
    } else {
        world.apply_as_node(Command::Host(HostCommand::Renew(hosts))).unwrap();
    }
}

/// Takes the next canary step on the host that is due. `n` only gives unused ids: VM 100 + n, operation 200 + n.
fn advance_canary(world: &mut World, n: u128) -> Result<Outcome, Rejected> {
    let host = world.state.host_with_canary_due().unwrap_or(id(1));
    let advance_canary = CanaryCommand::Turn { host, vm: id(100 + n), operation: id(200 + n) };
    world.apply_as_node(Command::Canary(advance_canary))
}

fn report(world: &mut World, vm: VmId, observed: ObservedState) {
    let row = world.state.instance_of(vm).unwrap().clone();
    let report = Report {
        generation: Some(1),
        starts: u32::from(observed == ObservedState::Running),
        ..Report::new(row.id, row.fence, observed)
    };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

fn place(world: &mut World, vm: VmId, host: HostId) {
    let place = PlacementProposal { vm, instance: id(300 + u128::from(world.state.index)), host };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
}

/// The host and VM of the canary in progress.
fn current_canary(world: &World) -> Option<(HostId, VmId)> {
    let mut canaries = world.state.canaries.iter();
    canaries.find_map(|(host, it)| Some((*host, it.vm.filter(|_| it.failure.is_none())?)))
}

/// Runs one canary from creation to deletion, and checks that it is on the `expected` host.
/// It uses the numbers `n` to `n + 3` for ids.
fn run_canary(world: &mut World, n: u128, expected: u128) {
    advance_canary(world, n).unwrap();
    let (host, vm) = current_canary(world).unwrap();
    assert_eq!((host, vm), (id(expected), id(100 + n)));
    assert_eq!(world.state.vms[&vm].project, canary::canary_name());
    let again = CanaryCommand::Turn { host, vm: id(100 + n + 1), operation: id(200 + n + 1) };
    let refused = world.apply_as_node(Command::Canary(again)).unwrap_err();
    assert_eq!(refused.reason, Reason::Fenced, "a canary is in progress");
    place(world, vm, host);
    report(world, vm, ObservedState::Ready);
    report(world, vm, ObservedState::Running);
    advance_canary(world, n + 2).unwrap();
    assert!(world.state.vms[&vm].deleting);
    report(world, vm, ObservedState::Absent);
    assert!(!world.state.vms.contains_key(&vm));
    advance_canary(world, n + 3).unwrap();
    assert_eq!(current_canary(world), None);
}

#[test]
fn hosts_get_a_canary_in_rotation() {
    let mut world = world();
    for (round, host) in [1, 2, 3, 1].into_iter().enumerate() {
        run_canary(&mut world, 10 * round as u128, host);
        assert!(world.state.host_with_canary_due().is_none(), "the interval has not passed");
        for _ in 0..60 {
            world.tick(10_000);
            renew_leases(&mut world);
        }
    }
    assert!(world.state.canaries.values().all(|canary| canary.failures == 0));
    let disable = SettingCommand::Set { key: Key::CanaryIntervalMs, value: 0 };
    world.apply_as_admin(Command::Setting(disable)).unwrap();
    assert!(world.state.host_with_canary_due().is_none());
}

/// A provider's zone is stored as a host, but each canary there would rent a machine and cost money.
#[test]
fn zones_get_no_canary() {
    let mut world = world();
    (1..=2).for_each(|n| world.make_zone(n));
    assert_eq!(world.state.host_with_canary_due(), Some(id(3)));
    world.make_zone(3);
    assert_eq!(world.state.host_with_canary_due(), None);
}

/// Advances the time by ten minutes while all hosts renew their leases.
fn wait_interval(world: &mut World) {
    for _ in 0..60 {
        world.tick(10_000);
        renew_leases(world);
    }
}

/// The subject and state of each `canary-failing` alert.
fn alerts(world: &World) -> Vec<(Subject, AlertState)> {
    world
        .state
        .alerts_of(&name("canary-failing"))
        .map(|it| (it.subject.clone(), it.state))
        .collect()
}

/// The host's count of failed canaries. A successful one resets it.
fn failures(world: &World, host: u128) -> u32 {
    world.state.canaries[&id(host)].failures
}

fn delete(world: &mut World, vm: VmId) {
    let delete = VmCommand::Delete { vm, etag: None, operation: id(900), now: false };
    world.apply_as_admin(Command::Vm(delete)).unwrap();
}

#[test]
fn canary_that_does_not_start_fails_and_is_deleted() {
    let mut world = world();
    advance_canary(&mut world, 1).unwrap();
    let (host, vm) = current_canary(&world).unwrap();
    place(&mut world, vm, host);
    // 310 s: longer than the timeout.
    for _ in 0..31 {
        world.tick(10_000);
        renew_leases(&mut world);
    }
    advance_canary(&mut world, 2).unwrap();
    assert_eq!(world.state.canaries[&host].failure.as_deref(), Some("it did not run after 300 s"));
    world.tick(5_000);
    assert_eq!(alerts(&world), [(Subject::Host(host), AlertState::Firing)]);
    report(&mut world, vm, ObservedState::Absent);
    assert!(!world.state.vms.contains_key(&vm));
    advance_canary(&mut world, 3).unwrap();
    assert_eq!((failures(&world, 1), current_canary(&world)), (1, None));

    // After the interval, the failed host is retried in addition to the next host.
    wait_interval(&mut world);
    run_canary(&mut world, 10, 2);
    run_canary(&mut world, 20, 1);
    assert_eq!(failures(&world, 1), 0);
    assert!(world.state.projects.contains_key(&name("canary")));
}

/// A canary that was never placed, or that a user deletes, says nothing about the host.
#[test]
fn unplaced_or_deleted_canary_is_not_a_failure() {
    let mut world = world();
    advance_canary(&mut world, 1).unwrap();
    let (host, vm) = current_canary(&world).unwrap();
    for _ in 0..31 {
        world.tick(10_000);
        renew_leases(&mut world);
    }
    advance_canary(&mut world, 2).unwrap();
    assert!(!world.state.vms.contains_key(&vm), "an unplaced VM is deleted at once");
    advance_canary(&mut world, 3).unwrap();
    assert_eq!((host, failures(&world, 1), current_canary(&world)), (id(1), 0, None));

    // One canary fails, and a user deletes the next one on that host.
    wait_interval(&mut world);
    advance_canary(&mut world, 10).unwrap();
    let (host, vm) = current_canary(&world).unwrap();
    place(&mut world, vm, host);
    let row = world.state.instance_of(vm).unwrap().clone();
    let failure = Some(Failure { permanent: true, message: "no".to_owned(), refused: false });
    let failed = Report { failure, ..Report::new(row.id, row.fence, ObservedState::Absent) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![failed]))).unwrap();
    advance_canary(&mut world, 11).unwrap();
    report(&mut world, vm, ObservedState::Absent);
    advance_canary(&mut world, 12).unwrap();
    assert_eq!((host, failures(&world, 2)), (id(2), 1));
    wait_interval(&mut world);
    run_canary(&mut world, 20, 3);
    advance_canary(&mut world, 30).unwrap();
    let (host, vm) = current_canary(&world).unwrap();
    assert_eq!(host, id(2));
    delete(&mut world, vm);
    advance_canary(&mut world, 31).unwrap();
    assert_eq!(failures(&world, 2), 1, "the deletion is not a failure");
    assert_eq!(alerts(&world), [(Subject::Host(host), AlertState::Firing)]);
    // Disabling canaries resolves the alert.
    let disable = SettingCommand::Set { key: Key::CanaryIntervalMs, value: 0 };
    world.apply_as_admin(Command::Setting(disable)).unwrap();
    world.tick(5_000);
    assert_eq!(alerts(&world), [(Subject::Host(host), AlertState::Resolved)]);
}

/// A canary that cannot be created or deleted does not block other hosts, and is not retried at once.
#[test]
fn broken_host_does_not_block_the_others() {
    let mut world = world();
    // The canary is placed and times out, and its host does not delete it.
    advance_canary(&mut world, 1).unwrap();
    let (host, vm) = current_canary(&world).unwrap();
    place(&mut world, vm, host);
    wait_interval(&mut world);
    advance_canary(&mut world, 2).unwrap();
    assert!(world.state.vms[&vm].deleting);
    run_canary(&mut world, 10, 2);
    wait_interval(&mut world);
    // A user's VM has the name that the next canary needs. Then a user protects a running canary from deletion.
    let taken = VmCommand::Create {
        vm: id(800),
        project: canary::canary_name(),
        name: name("h3"),
        spec: crate::world::spec().into(),
        start: false,
        operation: id(801),
    };
    world.apply_as_admin(Command::Vm(taken)).unwrap();
    advance_canary(&mut world, 20).unwrap();
    let failure_text = world.state.canaries[&id(3)].failure.clone().unwrap();
    assert!(failure_text.contains("exists already"), "{failure_text}");
    advance_canary(&mut world, 21).unwrap();
    let (host, vm) = current_canary(&world).unwrap();
    assert_eq!(host, id(2), "the next host gets the canary");
    place(&mut world, vm, host);
    report(&mut world, vm, ObservedState::Ready);
    report(&mut world, vm, ObservedState::Running);
    let protect = SpecPatch { deletion_protection: Some(true), ..SpecPatch::default() };
    world
        .apply_as_admin(Command::Vm(VmCommand::Update { vm, patch: Box::new(protect), etag: None }))
        .unwrap();
    advance_canary(&mut world, 22).unwrap();
    assert_eq!(failures(&world, 2), 1);
    assert!(!world.state.vms[&vm].deleting);
    assert_eq!(world.state.host_with_canary_due(), None, "an admin must delete the protected VM");
    // The third host is retried although the canaries of the first two still exist.
    delete(&mut world, id(800));
    wait_interval(&mut world);
    run_canary(&mut world, 30, 3);
    assert_eq!(failures(&world, 3), 0);
}

#[test]
fn canary_of_a_removed_host_is_deleted() {
    let mut world = world();
    advance_canary(&mut world, 1).unwrap();
    let (host, vm) = current_canary(&world).unwrap();
    // The host is lost before the canary is placed.
    for _ in 0..6 {
        world.tick(10_000);
    }
    world.apply_as_admin(Command::Host(HostCommand::Remove { host })).unwrap();
    advance_canary(&mut world, 2).unwrap();
    assert!(!world.state.vms.contains_key(&vm));
    advance_canary(&mut world, 3).unwrap();
    assert!(!world.state.canaries.contains_key(&host));
}
