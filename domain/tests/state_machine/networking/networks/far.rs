//! Far nodes. In `with_far_host()`, the node `n2` is far and takes the default project. It drives host 4.

use novacron_domain::{
    host::Status,
    id::NodeId,
    network::{AddressCommand, AddressPoolCommand},
    node::{Far, NodeCommand},
    shutdown::ShutdownCommand,
    state::NewEpoch,
    vm::{awaits_failover, why_unknown},
};

use super::*;
use crate::{
    protocol::join_node,
    world::{default_fencing, health},
};

const FAR: u128 = 4;

fn far_node(world: &World) -> NodeId {
    world.state.node_named(&name("n2")).unwrap().id
}

fn as_far_node(world: &mut World, command: Command) {
    world.apply(Principal::Node(far_node(world)), None, command).reply.unwrap();
}

fn for_projects(projects: &[&str]) -> Option<Far> {
    Some(Far { projects: projects.iter().map(|it| name(it)).collect(), ..Far::default() })
}

fn set_far(world: &mut World, node: NodeId, far: Option<Far>) -> Reply {
    admin(world, Command::Node(NodeCommand::SetFar { node, far }))
}

/// Like `with_far_host`, but the node is still near, and has reported a guard.
fn with_second_node() -> World {
    let mut world = cluster();
    add_shop(&mut world);
    let protocol = world.state.protocol_version;
    join_node(&mut world, 2, protocol).unwrap();
    as_far_node(&mut world, Command::Host(HostCommand::Grant(Box::new(large_grant(FAR)))));

    let host = id(FAR);
    let fence = world.state.hosts[&host].fence;
    let report = Box::new(LinkReport {
        addresses: ["10.9.0.4".parse().unwrap()].into(),
        prefixes: [prefix("10.9.0.0/24"), prefix("192.0.2.0/24")].into(),
        ..link(FAR)
    });
    for command in [
        Command::Host(HostCommand::OptIns { host, fence, has: [Capability::Networks].into() }),
        Command::Link(LinkCommand::Report { host, fence, report }),
        guard_report(&world),
    ] {
        as_far_node(&mut world, command);
    }
    world
}

fn with_far_host() -> World {
    let mut world = with_second_node();
    let node = far_node(&world);
    set_far(&mut world, node, for_projects(&["default"])).unwrap();
    world
}

fn guard_report(world: &World) -> Command {
    let host = &world.state.hosts[&id(FAR)];
    Command::Host(HostCommand::Fencing {
        host: host.id,
        fence: host.fence,
        fencing: default_fencing(&world.state),
    })
}

fn run_far(world: &mut World, n: u128, text: &str) {
    admin(world, create(n, text)).unwrap();
    place(world, id(n), FAR);
    while let Some(report) = next_report(&world.state, world.state.instance_of(id(n)).unwrap()) {
        as_far_node(world, report);
    }
}

fn attach_address(world: &mut World, n: u128) -> Reply {
    let first = Ipv4Addr::new(203, 0, 113, 10);
    let pool =
        AddressPoolCommand::Set { name: name("public"), first, last: first, quotas: [].into() };
    admin(world, Command::AddressPool(pool)).unwrap();

    let create = AddressCommand::Create {
        address: key("front"),
        pool: name("public"),
        ip: None,
        vm: Some(id(n)),
    };
    admin(world, Command::Address(create))
}

#[test]
fn far_host_takes_only_vms_that_need_nothing_at_the_site() {
    let pinned = |spec| VmSpec { host: Some(name("h4")), ..spec };
    let cases = [
        ("default", vm_spec("lab"), None),
        ("shop", vm_spec(""), Some("far, and not for project shop")),
        ("default", vm_spec("bridge:br0"), Some("far from bridge br0")),
        ("default", pinned(vm_spec("bridge:br0")), None),
        ("default", VmSpec { pool: Some(name("fast")), ..vm_spec("") }, Some("far from pool fast")),
        ("default", vm_spec("lab has=address"), Some("far from external address front")),
    ];

    for (project, spec, expected) in cases {
        let mut world = with_far_host();
        let has_address = !spec.labels.is_empty();
        admin(&mut world, create_in(project, 1, spec)).unwrap();
        if has_address {
            attach_address(&mut world, 1).unwrap();
        }

        let state = &world.state;
        let refusal = state.far_refusal(&state.vms[&id(1)], &state.hosts[&id(FAR)]);
        assert_eq!(refusal.as_deref(), expected);
        place(&mut world, id(1), FAR);
        assert_eq!(world.state.instance_of(id(1)).is_some(), expected.is_none(), "{expected:?}");
    }
}

#[test]
fn vm_on_a_far_host_gets_no_tie_to_the_site() {
    let mut world = with_far_host();
    let node = far_node(&world);
    run_far(&mut world, 1, "lab");

    check_refused(
        admin(&mut world, update(1, "lab bridge:br0")),
        Reason::HostUnfit,
        "far from bridge br0",
    );
    check_refused(attach_address(&mut world, 1), Reason::Invalid, "is on a far host");
    check_refused(
        set_far(&mut world, node, for_projects(&["shop"])),
        Reason::HostInUse,
        "has VM default/vm1",
    );
}

#[test]
fn full_disk_of_a_far_node_closes_only_its_own_hosts() {
    let mut world = with_far_host();

    as_far_node(&mut world, Command::Node(NodeCommand::Report(Box::new(health(99)))));
    admin(&mut world, create(1, "")).unwrap();

    let state = &world.state;
    let refusal = state.far_refusal(&state.vms[&id(1)], &state.hosts[&id(FAR)]);
    assert_eq!(refusal.as_deref(), Some("far, with a full data disk"));
}

#[test]
fn expired_lease_of_a_far_host_proves_nothing() {
    for is_far in [false, true] {
        let mut world = if is_far { with_far_host() } else { with_second_node() };
        run_far(&mut world, 1, "failover:rebuild");
        // The node has not learned yet that it is far.
        let report = guard_report(&world);
        as_far_node(&mut world, report);

        world.tick(60_000);

        let vm = world.state.vms[&id(1)].clone();
        assert_eq!(awaits_failover(&world.state, &vm), !is_far);
        assert_eq!(why_unknown(&world.state, &vm).unwrap().contains("it is far"), is_far);

        let confirm = HostCommand::ConfirmDead { host: id(FAR), boot: id(FAR) };
        admin(&mut world, Command::Host(confirm)).unwrap();
        assert!(awaits_failover(&world.state, &vm));
    }
}

#[test]
fn shutdown_leaves_far_guests_running() {
    let mut world = with_far_host();
    run(&mut world, 1, 1, "");
    run_far(&mut world, 2, "");

    let begin = ShutdownCommand::Begin { operation: id(9), within_ms: 60_000 };
    admin(&mut world, Command::Shutdown(begin)).unwrap();
    world.tick(1_000);

    let shutdown = world.state.shutdown().unwrap();
    assert_eq!(shutdown.stopped, [id(1)].into());
    assert!(!shutdown.boots.contains_key(&id(FAR)), "it would wait for the far machine's reboot");
}

#[test]
fn host_that_is_near_again_needs_a_new_lease() {
    let mut world = with_far_host();
    let node = far_node(&world);

    set_far(&mut world, node, None).unwrap();

    let host = &world.state.hosts[&id(FAR)];
    assert_eq!((host.status, host.fencing_evidence()), (Status::Lost, None));
}

#[test]
fn one_node_can_always_vote() {
    let mut world = with_far_host();
    let remove = Command::Node(NodeCommand::Remove { node: 1 });

    check_refused(set_far(&mut world, 1, for_projects(&[])), Reason::LastVoter, "the only one");
    check_refused(admin(&mut world, remove), Reason::LastVoter, "the only one");

    let node = (*world.state.nodes[&far_node(&world)]).clone();
    let epoch = NewEpoch { node, epoch: 2, credentials: Vec::new(), tokens: Vec::new() };
    assert_eq!(world.state.with_single_member(epoch, 0).near_node_count(), 1);
}

#[test]
fn far_node_takes_only_projects_that_exist() {
    let mut world = with_far_host();
    let node = far_node(&world);
    check_refused(
        set_far(&mut world, node, for_projects(&["blog"])),
        Reason::Invalid,
        "no project blog",
    );

    admin(&mut world, Command::Project(ProjectCommand::Create { name: name("blog") })).unwrap();
    set_far(&mut world, node, for_projects(&["blog", "shop"])).unwrap();
    admin(&mut world, Command::Project(ProjectCommand::Delete { name: name("blog") })).unwrap();

    assert_eq!(world.state.nodes[&node].far, for_projects(&["shop"]));
}

#[test]
fn far_host_leads_the_sites_addresses_to_a_gate_and_opens_no_ports() {
    let mut world = with_far_host();
    let node = far_node(&world);
    run_far(&mut world, 1, "lab publish:8080:80");
    let text = |prefixes: &std::collections::BTreeSet<Prefix>| {
        prefixes.iter().map(Prefix::to_string).collect::<Vec<_>>().join(" ")
    };

    let plan = plan_of(&world, FAR);
    let site = plan.site.unwrap();
    assert_eq!((site.gate, plan.published.len(), plan.admitted.len()), (1, 0, 1));
    assert_eq!(text(&site.prefixes), "10.0.0.0/8 172.16.0.0/12 192.0.2.0/24 192.168.0.0/16");
    assert_eq!(text(&site.except), "10.9.0.0/24");
    assert_eq!((plan_of(&world, 1).site, plan_of(&world, 1).published.len()), (None, 1));

    let schedule = novacron_domain::host::Schedule::Cordoned;
    admin(
        &mut world,
        Command::Host(HostCommand::Schedule { host: id(1), schedule, operation: None }),
    )
    .unwrap();
    let far = for_projects(&["default"]).map(|far| Far { publishes_ports: true, ..far });
    set_far(&mut world, node, far).unwrap();

    let plan = plan_of(&world, FAR);
    assert_eq!((plan.site.unwrap().gate, plan.published.len()), (2, 1));
}
