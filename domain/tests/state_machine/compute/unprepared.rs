//! A VM is placed again after its host was lost only if it never ran there and cannot start there later.
//!
//! VM 1, created by operation 101, is placed on host 1 as instance 10. A tick of 21 s lets the hosts' leases expire,
//! and `grant` gives a host a new one. An instance is prepared once its host has reported its disks (`Ready`).

use novacron_domain::{
    envelope::Command,
    host::{Capability, HostCommand},
    instance::{InstanceCommand, ObservedState, PlacementProposal, Report},
    operation::Status,
    vm::{Phase, VmSpec},
};

use crate::{
    compute::{
        disks::{create, report},
        duplicate::after_restore,
    },
    world::{World, grant, id, name, spec},
};

fn place(world: &mut World, instance: u128, host: u128) {
    let place = PlacementProposal { vm: id(1), instance: id(instance), host: id(host) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
}

fn phase(world: &World) -> Phase {
    world.state.phase(&world.state.vms[&id(1)])
}

#[test]
fn only_a_vm_that_was_never_reported_leaves_its_lost_host() {
    let pooled = VmSpec { pool: Some(name("fast")), ..spec() };
    let pinned = VmSpec { host: Some(name("h1")), ..spec() };
    // The case, the protocol, the spec, the host's reports before it is lost, and the VM's phase afterwards. `Pending`:
    // it waits for another host. `Unknown`: it stays on the lost one.
    let cases: [(&str, u32, VmSpec, &[ObservedState], Phase); 7] = [
        ("unreported", 6, spec(), &[], Phase::Pending),
        ("protocol 5", 5, spec(), &[], Phase::Unknown),
        ("prepared", 6, spec(), &[ObservedState::Ready], Phase::Unknown),
        (
            "prepared, then missing",
            6,
            spec(),
            &[ObservedState::Ready, ObservedState::Absent],
            Phase::Unknown,
        ),
        ("running", 6, spec(), &[ObservedState::Running], Phase::Unknown),
        ("in a pool", 6, pooled, &[], Phase::Unknown),
        ("pinned", 6, pinned, &[], Phase::Unknown),
    ];
    for (case, protocol, spec, reports, expected) in cases {
        let mut world = World::at_protocol(protocol);
        let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
        let pools = [(name("fast"), id(7))].into();
        world.apply_as_node(Command::Host(HostCommand::Pools { host, fence, pools })).unwrap();
        create(&mut world, 1, spec);
        place(&mut world, 10, 1);
        reports.iter().for_each(|observed| report(&mut world, id(1), *observed, 0));
        world.tick(21_000);
        assert_eq!(phase(&world), expected, "{case}");

        // A VM that stayed continues on its host, and its operation gets a worker again.
        world.apply_as_node(grant(1)).unwrap();
        let status = world.state.operations[&id(101)].status;
        assert_eq!(status == Status::Queued, expected == Phase::Pending, "{case}");
    }
}

/// The VM may have started after the backup was taken, so placing it again could run it twice.
#[test]
fn a_restore_leaves_unreported_instances_on_their_hosts() {
    let mut world = World::new();
    // On a host without this capability, a restore does not renumber the disk changes.
    let (host, fence) = (id(1), world.state.hosts[&id(1)].fence);
    let lacks = [Capability::Disks].into();
    world.apply_as_node(Command::Host(HostCommand::Capabilities { host, fence, lacks })).unwrap();
    create(&mut world, 1, spec());
    place(&mut world, 10, 1);
    // `Creating` means that it is still placed; otherwise it would be `Pending`.
    assert_eq!(phase(&after_restore(world)), Phase::Creating);
}

#[test]
fn late_report_of_the_lost_host_starts_nothing() {
    let mut world = World::new();
    create(&mut world, 1, spec());
    place(&mut world, 10, 1);
    let late = Report::new(id(10), world.state.instances[&id(10)].fence, ObservedState::Ready);
    world.tick(21_000);
    world.apply_as_node(grant(1)).unwrap();
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![late]))).unwrap();
    // The instance was dropped with the lease, and the late report has not brought it back.
    assert!(world.state.instances.is_empty());

    world.apply_as_node(grant(2)).unwrap();
    place(&mut world, 11, 2);
    report(&mut world, id(1), ObservedState::Ready, 0);
    report(&mut world, id(1), ObservedState::Running, 0);
    assert_eq!(world.state.operations[&id(101)].status, Status::Done);
}
