//! Rented hosts. The machine of `cloud-1` is VM 50, and its node drives host 4.

use std::net::Ipv4Addr;

use novacron_domain::{
    alert::AlertState,
    cluster::PROTOCOL_VERSION,
    disk::disk_refusal,
    envelope::{Command, Outcome},
    host::{Capacity, Evidence, Grant, HostCommand, Schedule},
    id::NodeId,
    image::ImageCommand,
    instance::{AddressReport, EndReason, InstanceCommand, ObservedState, Report},
    node::{Join, NodeCommand},
    principal::Principal,
    provider::ProviderCommand,
    rejected::Rejected,
    rented_host::{LineKey, NewRentedHost, RentedHost, RentedHostCommand, Step},
    vm::{Desired, Failover, VmCommand, VmSpec, awaits_failover},
};

use crate::{
    compute::rental::{ZONE, create, grant_default_zone, place, report_state, with_provider},
    sample::rented_hosts::new_host,
    world::{FIRST_WALL_MS, World, id, join, name, spec},
};

const MACHINE: u128 = 50;
const HOST: u128 = 4;
const MINUTE_MS: u64 = 60_000;
const STOPPED: ObservedState = ObservedState::Stopped(EndReason::Shutdown);

fn trusted() -> World {
    let mut world = with_provider();
    grant_default_zone(&mut world);

    let image = ImageCommand::Create {
        image: id(2),
        name: new_host().image,
        project: None,
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
        os: Default::default(),
    };
    world.apply_as_admin(Command::Image(image)).unwrap();

    let trust = ProviderCommand::TrustHosts { provider: id(1), trusts_hosts: true };
    world.apply_as_admin(Command::Provider(trust)).unwrap();
    world
}

fn admin(world: &mut World, command: RentedHostCommand) -> Result<Outcome, Rejected> {
    world.apply_as_admin(Command::RentedHost(command))
}

fn row(world: &World) -> &RentedHost {
    &world.state.rented_hosts[&id(MACHINE)]
}

fn message(world: &World) -> String {
    world.state.rented_host_message(row(world))
}

fn node(world: &World) -> NodeId {
    row(world).node.unwrap()
}

fn as_its_node(world: &mut World, command: Command) -> Result<Outcome, Rejected> {
    world.apply(Principal::Node(node(world)), None, command).reply
}

/// Takes the leader's steps that are due.
fn advance(world: &mut World) {
    for _ in 0..10 {
        if !world.state.can_advance(row(world)) {
            return;
        }
        let operation = id(1_000 + u128::from(world.state.index));
        let advance = RentedHostCommand::Advance { vm: id(MACHINE), operation };
        world.apply_as_node(Command::RentedHost(advance)).unwrap();
    }
    panic!("the steps do not end: {:?}", row(world));
}

/// Lets time pass, in which all leases are renewed but that of `silent`.
fn pass(world: &mut World, ms: u64, silent: Option<u128>) {
    for _ in 0..ms.div_ceil(10_000) {
        let renewed = world
            .state
            .hosts
            .values()
            .filter(|it| it.is_reachable() && Some(it.id) != silent.map(id));
        for host in renewed.cloned().collect::<Vec<_>>() {
            let renew = Command::Host(HostCommand::Renew(vec![(host.id, host.fence)]));
            world.apply(Principal::Node(host.node), None, renew).reply.unwrap();
        }
        world.tick(10_000);
        advance(world);
    }
}

/// The machine runs, and has not joined.
fn installing(new: NewRentedHost) -> World {
    let mut world = trusted();
    admin(&mut world, RentedHostCommand::Rent(Box::new(new))).unwrap();
    place(&mut world, MACHINE, ZONE);
    report_state(&mut world, MACHINE, ObservedState::Running, None);
    world
}

/// The machine joins without `--far`.
fn join_machine(world: &mut World) -> Result<Outcome, Rejected> {
    let join =
        Join { name: name("cloud-1"), ..join(2, new_host().secret_sha256, PROTOCOL_VERSION) };
    world.apply(Principal::Joiner, None, Command::Node(NodeCommand::Join(Box::new(join)))).reply
}

fn boot(world: &mut World, boot: u128) {
    let grant = Grant {
        host: id(HOST),
        name: name("cloud-1"),
        driver: name("simulator"),
        capacity: Capacity { cpu_millicores: 4_000, memory_mib: 1_024, disk_mib: 10_000 },
        reserved: Capacity::default(),
        boot: id(boot),
        foreign: 0,
    };
    as_its_node(world, Command::Host(HostCommand::Grant(Box::new(grant)))).unwrap();
    advance(world);
}

fn ready(new: NewRentedHost) -> World {
    let mut world = installing(new);
    join_machine(&mut world).unwrap();
    boot(&mut world, 1);
    assert_eq!(row(&world).step, Step::Ready);
    world
}

/// VM 1 runs on the host, and fails over.
fn busy(new: NewRentedHost) -> World {
    let mut world = ready(new);
    create(&mut world, 1, VmSpec { failover: Failover::Rebuild, ..spec() }).unwrap();
    place(&mut world, 1, HOST);

    let instance = world.state.instance_of(id(1)).unwrap();
    let report = Report::new(instance.id, instance.fence, ObservedState::Running);
    as_its_node(&mut world, Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    advance(&mut world);
    world
}

fn inspect(world: &mut World, leftovers: u32) -> Result<Outcome, Rejected> {
    let inspected =
        RentedHostCommand::Inspected { vm: id(MACHINE), etag: row(world).revision, leftovers };
    as_its_node(world, Command::RentedHost(inspected))
}

fn give_back(world: &mut World, discards_disks: bool) -> Result<Outcome, Rejected> {
    let reply = admin(world, RentedHostCommand::Return { vm: id(MACHINE), discards_disks });
    advance(world);
    reply
}

fn power_off(world: &mut World) -> Result<Outcome, Rejected> {
    let fence = world.state.hosts[&id(HOST)].fence;
    world.apply_as_node(Command::RentedHost(RentedHostCommand::PowerOff { vm: id(MACHINE), fence }))
}

/// The provider deletes the machine. Nothing of the host may be left then.
fn check_end(mut world: World, cause: &str) {
    assert_eq!(row(&world).step, Step::Deleting);
    if world.state.instance_of(id(MACHINE)).is_some() {
        report_state(&mut world, MACHINE, ObservedState::Absent, None);
    }
    advance(&mut world);

    let state = &world.state;
    assert_eq!(row(&world).step, Step::Ended);
    assert!(message(&world).contains(cause), "{}", message(&world));
    assert_eq!((state.nodes.len(), state.tokens.len(), state.charges.len()), (1, 0, 0));
    assert!(state.host_named(&name("cloud-1")).is_none() && !state.vms.contains_key(&id(MACHINE)));
}

#[test]
fn bad_requests_are_refused() {
    let new = new_host;
    let cases = [
        (with_provider(), new(), "--trust-hosts"),
        (trusted(), NewRentedHost { name: name("h1"), ..new() }, "a node or a host is named h1"),
        (trusted(), NewRentedHost { name: name("cloud"), ..new() }, "a provider is named cloud"),
        (trusted(), NewRentedHost { memory_mib: 512, ..new() }, "at least 2 GiB"),
        (
            trusted(),
            NewRentedHost { image: name("debian-12"), ..new() },
            "there is no image debian-12",
        ),
        (
            trusted(),
            NewRentedHost { region: Some("south".into()), ..new() },
            "a region of provider cloud: north",
        ),
        (trusted(), NewRentedHost { until_wall_ms: Some(1), ..new() }, "has passed"),
        (trusted(), NewRentedHost { vcpus: 8, ..new() }, "of this size that can run guests"),
        (
            trusted(),
            NewRentedHost { price_max_micros_per_hour: Some(1), ..new() },
            "m4 costs 0.05/h",
        ),
    ];

    for (mut world, new, expected) in cases {
        let refusal = admin(&mut world, RentedHostCommand::Rent(Box::new(new))).unwrap_err();
        assert!(refusal.message.contains(expected), "{refusal}");
    }
}

#[test]
fn machine_stays_in_a_zone_and_below_its_price() {
    let mut world = trusted();
    admin(&mut world, RentedHostCommand::Rent(Box::new(new_host()))).unwrap();

    let vm = world.state.vms[&id(MACHINE)].clone();
    assert_eq!(vm.spec.rent.as_ref().unwrap().price_max_micros_per_hour, 62_500);
    let refusal = disk_refusal(&world.state, &vm, &world.state.hosts[&id(1)]);
    assert_eq!(refusal.as_deref(), Some("not a zone of a provider"));
}

#[test]
fn only_its_return_changes_the_machine() {
    let mut world = ready(new_host());
    let vm = id(MACHINE);
    let operation = id(9);
    assert_eq!(world.state.nodes[&node(&world)].far, Some(new_host().far));
    assert_eq!(world.state.hosts[&id(HOST)].label("provider"), Some("cloud"));

    for command in [
        VmCommand::Stop { vm, force: false, operation },
        VmCommand::Stop { vm, force: true, operation },
        VmCommand::Delete { vm, etag: None, operation, now: true },
        VmCommand::Rename { vm, name: name("other") },
        VmCommand::Update { vm, patch: Box::default(), etag: None },
    ] {
        let refusal = world.apply_as_admin(Command::Vm(command)).unwrap_err();
        assert!(refusal.message.contains("host return cloud-1"), "{refusal}");
    }
    let remove = Command::Node(NodeCommand::Remove { node: node(&world) });
    assert!(world.apply_as_admin(remove).unwrap_err().message.contains("host return cloud-1"));
    let near = NodeCommand::SetFar { node: node(&world), far: None };
    assert!(world.apply_as_admin(Command::Node(near)).unwrap_err().message.contains("stays far"));
}

#[test]
fn failed_setup_deletes_the_machine() {
    let mut late = installing(new_host());
    pass(&mut late, 19 * MINUTE_MS, None);
    assert_eq!(row(&late).step, Step::Installing);
    pass(&mut late, 3 * MINUTE_MS, None);
    assert!(join_machine(&mut late).is_err());
    check_end(late, "not ready after 1200 s, while its machine installs");

    let mut off = installing(new_host());
    report_state(&mut off, MACHINE, STOPPED, None);
    advance(&mut off);
    let failed =
        RentedHostCommand::SetupFailed { vm: id(MACHINE), message: "no /dev/kvm".to_owned() };
    off.apply_as_node(Command::RentedHost(failed)).unwrap();
    check_end(off, "powered off. Its last message was: no /dev/kvm");
}

#[test]
fn empty_host_is_returned_only_without_leftovers() {
    let mut world = ready(new_host());
    pass(&mut world, 29 * MINUTE_MS, None);
    assert!(inspect(&mut world, 0).is_err());
    pass(&mut world, 2 * MINUTE_MS, None);

    inspect(&mut world, 1).unwrap();
    assert!(message(&world).contains("host orphans cloud-1"), "{}", message(&world));
    inspect(&mut world, 0).unwrap();
    check_end(world, "it has stayed empty");
}

#[test]
fn end_deletes_nothing_while_a_vm_cannot_leave() {
    let mut world =
        busy(NewRentedHost { until_wall_ms: Some(FIRST_WALL_MS + MINUTE_MS), ..new_host() });
    pass(&mut world, 13 * MINUTE_MS, None);

    assert_eq!(world.state.hosts[&id(HOST)].schedule, Schedule::Draining);
    assert!(inspect(&mut world, 0).is_err() && give_back(&mut world, true).is_err());
    let rule = name("host-not-returned");
    let alert = world.state.alerts_of(&rule).find(|it| it.state == AlertState::Firing).unwrap();
    let summary = world.state.alert_summary(alert);
    assert!(summary.contains("its end has come, but it has VM default/vm1"), "{summary}");

    let uncordon =
        HostCommand::Schedule { host: id(HOST), schedule: Schedule::Open, operation: None };
    assert!(
        world.apply_as_admin(Command::Host(uncordon)).unwrap_err().message.contains("host keep")
    );
    admin(&mut world, RentedHostCommand::Keep { vm: id(MACHINE), until_wall_ms: None }).unwrap();
    pass(&mut world, 40 * MINUTE_MS, None);
    assert_eq!(
        (row(&world).step, world.state.hosts[&id(HOST)].schedule),
        (Step::Ready, Schedule::Open)
    );
}

#[test]
fn lost_host_is_returned_only_by_discarding_its_disks() {
    let mut world = ready(new_host());
    pass(&mut world, MINUTE_MS, Some(HOST));
    give_back(&mut world, false).unwrap();
    pass(&mut world, MINUTE_MS, None);
    assert!(
        message(&world).contains("it is lost, so nobody can list its disks"),
        "{}",
        message(&world)
    );

    give_back(&mut world, true).unwrap();
    check_end(world, "an admin has returned it");
}

#[test]
fn vm_fails_over_only_after_the_provider_has_stopped_the_machine() {
    let mut world = busy(new_host());
    let may_fail_over = |world: &World| awaits_failover(&world.state, &world.state.vms[&id(1)]);
    let desired = |world: &World| world.state.vms[&id(MACHINE)].desired;
    assert!(power_off(&mut world).is_err());

    pass(&mut world, 2 * MINUTE_MS, Some(HOST));
    power_off(&mut world).unwrap();
    pass(&mut world, 10 * MINUTE_MS, None);
    assert_eq!((may_fail_over(&world), desired(&world)), (false, Desired::Killed));

    // The line is back before the provider has responded.
    let mut spared = world.clone();
    boot(&mut spared, 1);
    assert_eq!(desired(&spared), Desired::Running);

    report_state(&mut world, MACHINE, ObservedState::Stopped(EndReason::Killed), None);
    advance(&mut world);
    assert_eq!(world.state.hosts[&id(HOST)].fencing_evidence(), Some(Evidence::Agent));
    assert_eq!((may_fail_over(&world), desired(&world)), (true, Desired::Running));
}

#[test]
fn old_word_of_the_provider_proves_nothing() {
    let mut world = busy(new_host());
    report_state(&mut world, MACHINE, STOPPED, None);
    advance(&mut world);

    // Somebody starts the machine while the provider's API is unreachable.
    boot(&mut world, 2);
    pass(&mut world, 5 * MINUTE_MS, Some(HOST));

    assert_eq!(world.state.hosts[&id(HOST)].fencing_evidence(), None);
}

#[test]
fn machine_that_has_ended_is_not_rented_again() {
    let mut world = ready(new_host());
    report_state(&mut world, MACHINE, ObservedState::Absent, None);
    advance(&mut world);
    assert_eq!(row(&world).step, Step::Ready, "the host still responds");

    pass(&mut world, MINUTE_MS, Some(HOST));
    check_end(world, "its machine was ended at the provider");
}

#[test]
fn site_dials_the_setup_key_only_until_the_join() {
    let mut world = installing(new_host());
    let instance = world.state.instance_of(id(MACHINE)).unwrap();
    let addresses = vec![Ipv4Addr::new(203, 0, 113, 7).into()];
    let report = AddressReport { instance: instance.id, fence: instance.fence, addresses };
    world.apply_as_node(Command::Instance(InstanceCommand::Addresses(vec![report]))).unwrap();

    let dialled = |world: &World| {
        let mut site = (*world.state.nodes[&1]).clone();
        assert_eq!(world.state.line_of(&site), None, "it is on loopback");
        "10.0.0.1:7401".clone_into(&mut site.peer_address);
        let peers = world.state.line_of(&site)?.peers;
        Some(peers.iter().map(|peer| peer.key).collect::<Vec<_>>())
    };
    let lasting = LineKey::Machine(id(MACHINE));

    assert_eq!(dialled(&world), Some(vec![lasting, LineKey::Setup(id(MACHINE))]));
    join_machine(&mut world).unwrap();
    assert_eq!(dialled(&world), Some(vec![lasting]));
    give_back(&mut world, false).unwrap();
    assert_eq!(dialled(&world), None);
}
