//! Planned absences. A node that stops for maintenance announces how long its hosts will be away, so that they are not
//! marked lost. The lease must outlast the deadline of the host's guard, the process that kills guests when the lease
//! is not renewed.
//!
//! `World::new()` has the hosts 1 to 3 with leases of 20 s, and `tick(ms)` advances the time. `grant(n)` gives host n a
//! new lease and a higher fence (the number that identifies a lease), in the boot with id n.

use novacron_domain::{
    Fence,
    cluster::PROTOCOL_OLDEST,
    envelope::{Command, Outcome},
    host::{Evidence, Fencing, HostCommand, Lease, Status, is_extended},
    id::HostId,
    instance::{Action, EndReason, InstanceCommand, ObservedState, PlacementProposal, Report},
    limit,
    rejected::Rejected,
    vm::{Failover, Phase, RunPolicy, VmCommand, VmSpec},
};
use proptest::prelude::*;

use crate::world::{World, grant, id, name, spec};

const SECOND: u64 = 1_000;

fn host_and_fence(world: &World, n: u128) -> (HostId, Fence) {
    let host = &world.state.hosts[&id(n)];
    (host.id, host.fence)
}

fn renew(world: &mut World, n: u128) -> Outcome {
    let rows = vec![host_and_fence(world, n)];
    world.apply_as_node(Command::Host(HostCommand::Renew(rows))).unwrap()
}

/// Announces that host `n` is away for `for_ms`. `with_guests`: its machine shuts down, and so do its guests.
fn announce_absence(
    world: &mut World,
    n: u128,
    for_ms: u64,
    with_guests: bool,
) -> Result<Outcome, Rejected> {
    let hosts = vec![host_and_fence(world, n)];
    world.apply_as_node(Command::Host(HostCommand::Away { hosts, for_ms, with_guests }))
}

fn lease(world: &World, n: u128) -> Lease {
    world.state.leases[&id(n)]
}

fn status(world: &World, n: u128) -> Status {
    world.state.hosts[&id(n)].status
}

#[test]
fn host_is_not_lost_until_its_absence_expires() {
    let mut world = World::new();
    let (host, fence) = host_and_fence(&world, 1);
    let guard = HostCommand::Fencing { host, fence, fencing: Fencing::Watchdog };
    world.apply_as_node(Command::Host(guard)).unwrap();
    announce_absence(&mut world, 1, 120 * SECOND, false).unwrap();
    // The other hosts stop renewing their leases without an announcement.
    world.tick(100 * SECOND);
    assert_eq!((status(&world, 1), status(&world, 2)), (Status::Ready, Status::Lost));
    assert_eq!(world.state.absence_left_ms(id(1)), Some(20 * SECOND));
    assert_eq!(world.state.absence_left_ms(id(2)), None);
    world.tick(21 * SECOND);
    assert_eq!(status(&world, 1), Status::Lost);
    // The evidence says why the host's guests are known to have ended.
    assert_eq!(world.state.hosts[&id(1)].fencing_evidence(), Some(Evidence::Guard));
}

#[test]
fn absent_host_can_be_confirmed_dead() {
    let mut world = World::new();
    let confirm = || Command::Host(HostCommand::ConfirmDead { host: id(1), boot: id(1) });
    assert!(world.apply_as_admin(confirm()).is_err(), "the host is reachable");
    announce_absence(&mut world, 1, 600 * SECOND, true).unwrap();
    world.apply_as_admin(confirm()).unwrap();
    assert_eq!(status(&world, 1), Status::Lost);
    assert_eq!(world.state.hosts[&id(1)].fencing_evidence(), Some(Evidence::Person));
}

#[test]
fn early_return_ends_the_absence_but_keeps_the_deadline() {
    let mut world = World::new();
    world.tick(0);
    announce_absence(&mut world, 1, 120 * SECOND, false).unwrap();
    let end = lease(&world, 1).expires_ms();
    // A renewal that was already in flight does not end the absence.
    world.tick(SECOND);
    renew(&mut world, 1);
    assert!(world.state.absence_left_ms(id(1)).is_some());
    world.tick(9 * SECOND);
    renew(&mut world, 1);
    assert_eq!(world.state.absence_left_ms(id(1)), None);
    assert_eq!(lease(&world, 1).expires_ms(), end);
    // Neither a shorter absence nor another grant in the same boot shortens the lease.
    announce_absence(&mut world, 1, 10 * SECOND, false).unwrap();
    assert_eq!(lease(&world, 1).expires_ms(), end);
    world.apply_as_node(grant(1)).unwrap();
    assert_eq!(lease(&world, 1).expires_ms(), end);
    // 119 s of the announced 120 s have then passed.
    world.tick(109 * SECOND);
    assert_eq!(status(&world, 1), Status::Ready);
    // After the announced time, a renewal removes the absence from the lease.
    renew(&mut world, 1);
    world.tick(2 * SECOND);
    renew(&mut world, 1);
    assert_eq!(lease(&world, 1).absence, None);
}

/// Reports that the host's guard has taken its deadline from the lease with this fence.
fn report_guard(world: &mut World, (host, fence): (HostId, Fence)) -> Result<Outcome, Rejected> {
    world.apply_as_node(Command::Host(HostCommand::Fencing {
        host,
        fence,
        fencing: Fencing::Watchdog,
    }))
}

#[test]
fn absence_ends_when_the_guard_has_the_deadline_of_a_new_lease() {
    // The protocol, the steps after the announcement, and whether the host is lost when it then dies for 21 s.
    for (protocol, steps, is_lost) in [
        // "leave" announces another absence. "old-guard" reports the guard with the first lease's fence.
        (6, "grant guard", true),
        (6, "renew", false),
        (6, "guard", false),
        (6, "grant", false),
        (6, "grant old-guard", false),
        (6, "grant leave guard", false),
        (5, "grant guard", false),
    ] {
        let mut world = World::at_protocol(protocol);
        let old = host_and_fence(&world, 1);
        announce_absence(&mut world, 1, 120 * SECOND, false).unwrap();
        world.tick(9 * SECOND);
        for step in steps.split(' ') {
            let current = host_and_fence(&world, 1);
            match step {
                "grant" => drop(world.apply_as_node(grant(1)).unwrap()),
                "renew" => drop(renew(&mut world, 1)),
                "leave" => drop(announce_absence(&mut world, 1, 120 * SECOND, false).unwrap()),
                "guard" => drop(report_guard(&mut world, current).unwrap()),
                _ => drop(report_guard(&mut world, old).unwrap_err()),
            }
        }
        world.tick(21 * SECOND);
        let ended = world.state.hosts[&id(1)].fencing_evidence();
        assert_eq!(status(&world, 1) == Status::Lost, is_lost, "{protocol}: {steps}");
        assert_eq!(ended, is_lost.then_some(Evidence::Guard), "{protocol}: {steps}");
    }
}

#[test]
fn reply_lists_hosts_with_a_stale_fence() {
    let mut world = World::new();
    // This fence is older than that of host 2's lease.
    let stale = (id(2), Fence::new(1, 1));
    let hosts = vec![host_and_fence(&world, 1), stale];
    let away = HostCommand::Away { hosts: hosts.clone(), for_ms: SECOND, with_guests: true };
    for command in [HostCommand::Renew(hosts), away] {
        let outcome = world.apply_as_node(Command::Host(command)).unwrap();
        assert!(is_extended(&outcome, id(1)));
        assert!(!is_extended(&outcome, id(2)));
    }
    assert!(is_extended(&renew(&mut world, 3), id(3)));
    // Replies are part of the history that nodes compare. In protocol 4 this reply is empty.
    let mut before = World::at_protocol(PROTOCOL_OLDEST);
    let outcome = before.apply_as_node(Command::Host(HostCommand::Renew(vec![stale]))).unwrap();
    assert_eq!((outcome.kind.as_str(), outcome.object.as_str()), ("", ""));
    let refused = announce_absence(&mut world, 1, limit::ABSENCE_MS_MAX + 1, false).unwrap_err();
    assert_eq!(refused.violations[0].field, "for_ms");
}

/// Reports the state of VM 7, the VM of `reboot_host`.
fn report_observed(world: &mut World, observed: ObservedState) {
    let instance = world.state.instance_of(id(7)).unwrap();
    let report =
        Report { starts: instance.starts, ..Report::new(instance.id, instance.fence, observed) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

/// Reboots the machine of a running VM. Returns the VM's phases (before, during the absence, after the new grant, after
/// the first report) and the next action.
fn reboot_host(run_policy: RunPolicy) -> (World, [Phase; 4], Action) {
    let mut world = World::new();
    let spec = VmSpec { run_policy, failover: Failover::Stay, ..spec() };
    let (vm, operation) = (id(7), id(8));
    let create = VmCommand::Create {
        vm,
        project: name("default"),
        name: name("web"),
        spec: spec.into(),
        start: true,
        operation,
    };
    world.apply_as_admin(Command::Vm(create)).unwrap();
    let place = vec![PlacementProposal { vm, instance: id(9), host: id(1) }];
    world.apply_as_node(Command::Instance(InstanceCommand::Place(place))).unwrap();
    report_observed(&mut world, ObservedState::Running);
    let phase = |world: &World| world.state.phase(&world.state.vms[&id(7)]);
    let before = phase(&world);
    announce_absence(&mut world, 1, 600 * SECOND, true).unwrap();
    world.tick(300 * SECOND);
    let absent_phase = phase(&world);
    world.apply_as_node(grant_of_another_boot()).unwrap();
    let regranted_phase = phase(&world);
    report_observed(&mut world, ObservedState::Stopped(EndReason::Shutdown));
    world.tick(2 * SECOND);
    let next = world.state.next_action(world.state.instance_of(id(7)).unwrap());
    let phases = [before, absent_phase, regranted_phase, phase(&world)];
    (world, phases, next)
}

fn grant_of_another_boot() -> Command {
    let Command::Host(HostCommand::Grant(mut grant)) = grant(1) else { panic!("expected a grant") };
    grant.boot = id(77);
    Command::Host(HostCommand::Grant(grant))
}

#[test]
fn guests_that_went_down_with_their_machine_are_started_again() {
    use Phase::{Restarting, Running, Starting, Stopped, Stopping};
    let (_, phases, next) = reboot_host(RunPolicy::Manual);
    assert_eq!((phases, next), ([Running, Stopping, Stopping, Stopped], Action::Idle));
    let (mut world, phases, next) = reboot_host(RunPolicy::OnFailure);
    assert_eq!((phases, next), ([Running, Restarting, Restarting, Starting], Action::Start));
    // A later shutdown counts as the guest's own again.
    report_observed(&mut world, ObservedState::Running);
    report_observed(&mut world, ObservedState::Stopped(EndReason::Shutdown));
    world.tick(60 * SECOND);
    let next = world.state.next_action(world.state.instance_of(id(7)).unwrap());
    assert_eq!(next, Action::Idle);
}

#[derive(Clone, Debug)]
enum Step {
    Tick(u64),
    Renew,
    AnnounceAbsence(u64),
    Grant,
    /// The guard takes its deadline from the current lease, and the node reports that.
    Guard,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        4 => (0..30_000_u64).prop_map(Step::Tick),
        4 => Just(Step::Renew),
        2 => (0..200_000_u64).prop_map(Step::AnnounceAbsence),
        1 => Just(Step::Grant),
        2 => Just(Step::Guard),
    ]
}

proptest! {
    #![proptest_config(crate::cases::config(256))]

    /// A guard kills its guests at its deadline and a failover starts when the lease ends. So the lease must last until
    /// every deadline that the guard was given, or a guest could run twice.
    #[test]
    fn a_lease_never_ends_before_the_deadline_of_its_guard(steps in prop::collection::vec(step(), 1..40)) {
        let mut world = World::new();
        let (mut deadline_ms, mut guard_fence) = (0, host_and_fence(&world, 1).1);
        for step in steps {
            match step {
                Step::Tick(ms) => world.tick(ms),
                Step::Renew => drop(renew(&mut world, 1)),
                Step::AnnounceAbsence(for_ms) => {
                    let outcome = announce_absence(&mut world, 1, for_ms, false).unwrap();
                    if is_extended(&outcome, id(1)) {
                        deadline_ms = deadline_ms.max(world.state.now_ms + for_ms);
                        guard_fence = host_and_fence(&world, 1).1;
                    }
                }
                Step::Grant => drop(world.apply_as_node(grant(1)).unwrap()),
                Step::Guard => {
                    let current = host_and_fence(&world, 1);
                    // A guard replaces its deadline only for a higher fence.
                    if let Some(lease) = world.state.leases.get(&id(1)) && current.1 > guard_fence {
                        (deadline_ms, guard_fence) = (lease.at_ms + lease.ttl_ms, current.1);
                    }
                    report_guard(&mut world, current).unwrap();
                }
            }
            match world.state.leases.get(&id(1)) {
                Some(lease) => prop_assert!(lease.expires_ms() >= deadline_ms, "{lease:?}, {deadline_ms}"),
                None => prop_assert!(world.state.now_ms > deadline_ms, "the lease expired early"),
            }
        }
    }
}
