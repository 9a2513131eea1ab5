//! Hosts: the encoding of their rows, expired leases, and capabilities.
//!
//! `World::new()` has node 1 and its physical hosts 1 to 3 (`h1` to `h3`). `grant(n)` gives host n a new lease, in the
//! boot with id n. `tick(3_600_000)` expires all leases. `make_zone(n)` turns host n into a cloud provider's zone,
//! where machines are rented. A migration's reserved target is the VM's secondary instance.

use std::fmt::Write as _;

use novacron_domain::{
    codec::{decode, encode},
    envelope::Command,
    host::{Capability, Capacity, Fencing, Grant, Host, HostCommand, Schedule, Status},
    instance::{Action, InstanceCommand, ObservedState, PlacementProposal, Report},
    node::{Node, NodeCommand},
    operation::CopyOverrides,
    principal::Principal,
    rejected::{Reason, Rejected},
    vm::{Cpus, Phase, VmCommand, VmSpec},
};

use crate::world::{World, grant, id, name, rented_spec, spec};

fn create(vm: u128) -> Command {
    create_with_spec(vm, spec())
}

fn create_with_spec(vm: u128, spec: VmSpec) -> Command {
    Command::Vm(VmCommand::Create {
        vm: id(vm),
        project: name("default"),
        name: name(&format!("vm{vm}")),
        spec: spec.into(),
        start: true,
        operation: id(100 + vm),
    })
}

fn place(vm: u128, host: u128) -> Command {
    let place = PlacementProposal { vm: id(vm), instance: id(200 + vm), host: id(host) };
    Command::Instance(InstanceCommand::Place(vec![place]))
}

/// The grant of a host that has rebooted with less memory than its VMs need.
fn smaller_grant(n: u128) -> Command {
    let Command::Host(HostCommand::Grant(original)) = grant(n) else { panic!("no grant") };
    let capacity = Capacity { memory_mib: 128, ..original.capacity };
    let reserved = Capacity { memory_mib: 64, ..Capacity::default() };
    let boot = id(n + 10);
    Command::Host(HostCommand::Grant(Box::new(Grant {
        capacity,
        reserved,
        boot,
        foreign: 3,
        ..*original
    })))
}

/// Golden encoding of a physical host's row. Older nodes read these bytes, and the hash by which nodes compare their
/// histories covers them.
#[test]
fn rows_of_machines_keep_their_bytes() {
    let mut world = World::at_protocol(5);
    let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
    let cpus = Cpus { own: "EPYC-1".into(), models: ["x86-64-v2".into()].into(), ..Cpus::UNKNOWN };
    let labels = [(name("rack").into(), Some("r1".to_owned()))].into();
    let pools = [(name("shared"), id(5))].into();
    let (drain, draining) = (Some(id(9)), Schedule::Draining);
    // The label in the snapshot, and the command after which the row is recorded.
    let steps = [
        ("labelled", Command::Host(HostCommand::Label { host, labels })),
        ("with pools", Command::Host(HostCommand::Pools { host, fence, pools })),
        ("with CPUs", Command::Host(HostCommand::Cpus { host, fence, cpus })),
        (
            "guarded",
            Command::Host(HostCommand::Fencing { host, fence, fencing: Fencing::Watchdog }),
        ),
        ("with a VM", create(1)),
        ("booked", place(1, 1)),
        (
            "drained",
            Command::Host(HostCommand::Schedule { host, schedule: draining, operation: drain }),
        ),
        ("smaller", smaller_grant(1)),
        // Boot 11 is that of `smaller_grant(1)`.
        ("off", Command::Host(HostCommand::ConfirmDead { host, boot: id(11) })),
    ];
    let mut golden = String::new();
    let mut record = |what: &str, world: &World| {
        let row = &world.state.hosts[&id(1)];
        let bytes = encode(&**row);
        assert_eq!(decode::<Host>(&bytes).unwrap(), **row, "{what}");
        let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        let _ = writeln!(golden, "{what}: {hex}");
    };
    record("granted", &world);
    for (what, command) in steps {
        if what == "off" {
            world.tick(3_600_000);
            record("lost", &world);
        }
        let by_node = matches!(
            command,
            Command::Instance(_)
                | Command::Host(
                    HostCommand::Grant(_)
                        | HostCommand::Pools { .. }
                        | HostCommand::Cpus { .. }
                        | HostCommand::Fencing { .. }
                )
        );
        let result =
            if by_node { world.apply_as_node(command) } else { world.apply_as_admin(command) };
        result.unwrap();
        record(what, &world);
    }
    insta::assert_snapshot!(golden);
}

/// Creates a VM, places it on the host and reports it as running.
fn run_vm(world: &mut World, vm: u128, host: u128) {
    world.apply_as_admin(create(vm)).unwrap();
    world.apply_as_node(place(vm, host)).unwrap();
    for observed in [ObservedState::Ready, ObservedState::Running] {
        let row = world.state.instance_of(id(vm)).unwrap();
        let report = Report { generation: Some(1), ..Report::new(row.id, row.fence, observed) };
        world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    }
}

#[test]
fn expired_lease_makes_a_physical_host_lost_and_a_zone_unmanaged() {
    // Whether host 1 is a zone. Then, after its lease has expired: its status, its VM's phase, and whether it accepts
    // new VMs.
    let cases = [
        (false, Status::Lost, Phase::Unknown, false),
        (true, Status::Unattended, Phase::Running, true),
    ];
    for (is_rented, status, phase, accepts_vms) in cases {
        let mut world = World::new();
        run_vm(&mut world, 1, 1);
        if is_rented {
            world.make_zone(1);
        }
        let row = Host::clone(&world.state.hosts[&id(1)]);
        assert_eq!(decode::<Host>(&encode(&row)).unwrap(), row);
        world.tick(3_600_000);
        assert_eq!(world.state.hosts[&id(1)].status, status);
        assert_eq!(world.state.phase(&world.state.vms[&id(1)]), phase);
        let next = world.state.next_action(world.state.instance_of(id(1)).unwrap());
        assert_eq!(next, Action::Idle, "no node drives the host");
        world.apply_as_admin(create_with_spec(2, rented_spec(10_000))).unwrap();
        world.apply_as_node(place(2, 1)).unwrap();
        assert_eq!(world.state.instance_of(id(2)).is_some(), accepts_vms);
        // A grant to another node does not change the host's kind.
        let second = Node { id: 2, name: name("n2"), ..Node::clone(&world.state.nodes[&1]) };
        world.state.nodes.insert(2, second.into());
        world.apply(Principal::Node(2), None, grant(1)).reply.unwrap();
        let host = &world.state.hosts[&id(1)];
        assert_eq!(
            (host.node, host.status, host.machine().is_some()),
            (2, Status::Ready, !is_rented)
        );
        assert_eq!(world.state.phase(&world.state.vms[&id(1)]), Phase::Running);
    }
}

/// A provider's zones are stored as hosts, but are not tied to a node. Another node takes them over once no call of the
/// removed node can still take effect.
#[test]
fn node_that_drives_only_zones_can_be_removed() {
    for is_rented in [false, true] {
        let mut world = World::new();
        run_vm(&mut world, 1, 1);
        if is_rented {
            world.make_zone(1);
        }
        // Adds node 2 and gives it host 1.
        let second = Node { id: 2, name: name("n2"), ..Node::clone(&world.state.nodes[&1]) };
        world.state.nodes.insert(2, second.into());
        let host = Host { node: 2, ..Host::clone(&world.state.hosts[&id(1)]) };
        world.state.hosts.insert(host.id, host.into());
        let removed = world.apply_as_admin(Command::Node(NodeCommand::Remove { node: 2 }));
        assert_eq!(removed.is_ok(), is_rented, "{removed:?}");
        if !is_rented {
            continue;
        }
        // Node 1 gets the zone only after the removed node's lease has expired.
        assert_eq!(world.apply_as_node(grant(1)).unwrap_err().reason, Reason::Fenced);
        world.tick(3_600_000);
        world.apply_as_node(grant(1)).unwrap();
        assert_eq!(world.state.hosts[&id(1)].node, 1);
    }
}

#[test]
fn node_with_vms_can_be_removed_once_its_host_is_confirmed_dead() {
    let check = |protocol: u32, is_confirmed: bool, refusal: Option<&str>| {
        let mut world = World::at_protocol(protocol);
        run_vm(&mut world, 1, 1);
        let second = Node { id: 2, name: name("n2"), ..Node::clone(&world.state.nodes[&1]) };
        world.state.nodes.insert(2, second.into());
        let host = Host { node: 2, ..Host::clone(&world.state.hosts[&id(1)]) };
        world.state.hosts.insert(host.id, host.into());

        world.tick(3_600_000);
        if is_confirmed {
            let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
            world.apply_as_admin(Command::Host(confirm)).unwrap();
        }
        let removed = world.apply_as_admin(Command::Node(NodeCommand::Remove { node: 2 }));

        match refusal {
            Some(end) => assert!(removed.unwrap_err().message.ends_with(end), "{end}"),
            None => assert!(removed.is_ok(), "{removed:?}"),
        }
        assert_eq!(world.state.instances_on(id(1)).count(), 1);

        // The clean-up needs no node.
        if refusal.is_none() {
            let delete =
                VmCommand::Delete { vm: id(1), operation: id(7_000), etag: None, now: true };
            world.apply_as_admin(Command::Vm(delete)).unwrap();
            world.tick(1);
            world.apply_as_admin(Command::Host(HostCommand::Remove { host: id(1) })).unwrap();
        }
    };

    check(8, true, None);
    check(8, false, Some("which deletes no VM"));
    check(7, true, Some("remove it with that release"));
}

#[test]
fn zone_cannot_be_confirmed_dead() {
    let mut world = World::new();
    world.make_zone(1);
    world.tick(3_600_000);
    let confirm = |n| Command::Host(HostCommand::ConfirmDead { host: id(n), boot: id(n) });
    let refused = world.apply_as_admin(confirm(1)).unwrap_err();
    assert_eq!(refused.message, "host h1 is rented; its VMs run even if no node drives it");
    world.apply_as_admin(confirm(2)).unwrap();
}

/// Requests a migration of VM 1 to host `to`, or to any host.
fn migrate(world: &mut World, to: Option<u128>) -> Result<(), Rejected> {
    let (vm, to, overrides) = (id(1), to.map(id), CopyOverrides::default());
    let migrate = VmCommand::Migrate { vm, to, overrides, priority: 100, operation: id(900) };
    world.apply_as_admin(Command::Vm(migrate)).map(drop)
}

/// Hosts 1 and 3 run the simulator, and host 2 runs libvirt. A VM runs on host 1.
fn with_mixed_drivers(protocol: u32) -> World {
    let mut world = World::at_protocol(protocol);
    let Command::Host(HostCommand::Grant(second)) = grant(2) else { panic!("no grant") };
    let second = Grant { driver: name("libvirt"), ..*second };
    world.apply_as_node(Command::Host(HostCommand::Grant(Box::new(second)))).unwrap();
    run_vm(&mut world, 1, 1);
    world
}

#[test]
fn migration_requires_the_same_driver() {
    // Protocol 4 accepted another driver, and must keep doing so.
    for (protocol, accepts_libvirt) in [(4, true), (5, false)] {
        let mut world = with_mixed_drivers(protocol);
        match migrate(&mut world, Some(2)) {
            Ok(()) => assert!(accepts_libvirt),
            Err(refused) => {
                let expected = "host h2 cannot run VM vm1: with another hypervisor (libvirt)";
                assert_eq!((accepts_libvirt, &*refused.message), (false, expected));
                migrate(&mut world, None).unwrap();
            }
        }
        let reserve = |host| {
            let place = PlacementProposal { vm: id(1), instance: id(300), host: id(host) };
            Command::Instance(InstanceCommand::Reserve(vec![place]))
        };
        world.apply_as_node(reserve(2)).unwrap();
        assert_eq!(
            world.state.secondary_of(id(1)).is_some(),
            accepts_libvirt,
            "protocol {protocol}"
        );
        world.apply_as_node(reserve(3)).unwrap();
        assert!(world.state.secondary_of(id(1)).is_some());
    }
}

#[test]
fn command_that_needs_a_missing_capability_is_refused() {
    let no_pause = "the driver of host h1 (simulator) cannot pause VMs; stop the VM instead";
    let no_migration =
        "the driver of host h1 (simulator) cannot migrate VMs; recreate the VM on another host";
    let no_target = "host h3 cannot run VM vm1: unable to migrate VMs";
    // The host, the capabilities that it lacks, and the errors for a pause and for a migration to host 3.
    let cases = [
        (1, vec![], "", ""),
        (1, vec![Capability::Pause], no_pause, ""),
        (1, vec![Capability::Migrate], "", no_migration),
        (3, Capability::ALL.to_vec(), "", no_target),
    ];
    for (n, lacks, pause_error, migrate_error) in cases {
        let error_of = |what: fn(&mut World) -> Result<(), Rejected>| {
            let mut world = with_mixed_drivers(5);
            let (host, fence) = (id(n), world.state.hosts[&id(n)].fence);
            let lacks = lacks.iter().copied().collect();
            world
                .apply_as_node(Command::Host(HostCommand::Capabilities { host, fence, lacks }))
                .unwrap();
            what(&mut world).err().map(|refused| refused.message).unwrap_or_default()
        };
        let pause = |world: &mut World| {
            let pause = VmCommand::Pause { vm: id(1), operation: id(900) };
            world.apply_as_admin(Command::Vm(pause)).map(drop)
        };
        assert_eq!(error_of(pause), pause_error);
        assert_eq!(error_of(|world| migrate(world, Some(3))), migrate_error);
    }
}
