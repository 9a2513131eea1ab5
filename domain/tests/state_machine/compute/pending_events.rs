//! Events for VMs whose host becomes unreachable or reachable again.
//!
//! Such a VM's row does not change, but its phase does, so watchers need an event. From protocol 5 on, these events are
//! kept as pending and sent in portions. The VMs have ids from 100 and run on host 1. A tick of 100 s lets the host's
//! lease expire, and a grant gives it a new one.

use std::collections::BTreeSet;

use novacron_domain::{
    envelope::Command,
    event::{Change, RowKey},
    host::{Capacity, HostCommand},
    id::VmId,
    instance::{InstanceCommand, ObservedState, PlacementProposal, Report},
    limit,
    table::Row,
    vm::{Phase, VmCommand, VmSpec},
};

use crate::world::{World, grant, id, name, spec};

const SECOND: u64 = 1_000;

/// A grant that gives host 1 enough capacity for all VMs.
fn large_grant() -> Command {
    let Command::Host(HostCommand::Grant(mut grant)) = grant(1) else { panic!("expected a grant") };
    grant.capacity =
        Capacity { cpu_millicores: 1_000_000, memory_mib: 1_000_000, disk_mib: 1_000_000 };
    Command::Host(HostCommand::Grant(grant))
}

/// A cluster with `vms` running VMs on host 1, each with this user data.
fn world_with(protocol: u32, vms: u128, user_data: &str) -> World {
    let mut world = World::at_protocol(protocol);
    world.apply_as_node(large_grant()).unwrap();
    for n in 0..vms {
        let spec = VmSpec { memory_mib: 16, user_data: user_data.to_owned().into(), ..spec() };
        let create = VmCommand::Create {
            vm: id(100 + n),
            project: name("default"),
            name: name(&format!("v{n}")),
            spec: spec.into(),
            start: true,
            operation: id(10_000 + n),
        };
        world.apply_as_admin(Command::Vm(create)).unwrap();
        let place =
            vec![PlacementProposal { vm: id(100 + n), instance: id(1_000 + n), host: id(1) }];
        world.apply_as_node(Command::Instance(InstanceCommand::Place(place))).unwrap();
        let row = world.state.instance_of(id(100 + n)).unwrap();
        let seen =
            Report { starts: row.starts, ..Report::new(row.id, row.fence, ObservedState::Running) };
        world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![seen]))).unwrap();
    }
    assert!(world.state.allocated_on(id(1)) != Capacity::default());
    world
}

/// The VMs in each event after this log index.
fn vm_events(world: &World, after: u64) -> Vec<BTreeSet<VmId>> {
    let events = world.state.events.iter().filter(|event| event.revision.index() > after);
    let vm_events = events.map(|event| {
        let vms = event.changes.iter().filter_map(|change| match (change, change.key()) {
            (Change::Vm(Row::Put(row)), RowKey::Vm(id)) if row.id == id => Some(id),
            _ => None,
        });
        vms.collect::<BTreeSet<_>>()
    });
    vm_events.filter(|vms| !vms.is_empty()).collect()
}

#[test]
fn vms_of_a_lost_host_get_events_on_loss_and_return() {
    for (protocol, has_event) in [(4, false), (5, true)] {
        let mut world = world_with(protocol, 1, "");
        let etag = world.state.vms[&id(100)].revision;
        let start_index = world.state.index;
        world.tick(100 * SECOND);
        assert_eq!(world.state.phase(&world.state.vms[&id(100)]), Phase::Unknown);
        assert_eq!(!vm_events(&world, start_index).is_empty(), has_event, "protocol {protocol}");
        let lost = world.state.index;
        world.apply_as_node(large_grant()).unwrap();
        world.tick(SECOND);
        assert_ne!(world.state.phase(&world.state.vms[&id(100)]), Phase::Unknown);
        assert_eq!(!vm_events(&world, lost).is_empty(), has_event, "protocol {protocol}");
        // The VM's etag is unchanged.
        assert_eq!(world.state.vms[&id(100)].revision, etag);
    }
}

#[test]
fn events_stay_below_the_message_size_limit() {
    const VMS: u128 = 200;
    const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;
    let user_data = "x".repeat(limit::USER_DATA_BYTES_MAX);
    let mut world = world_with(5, VMS, &user_data);
    let start_index = world.state.index;
    // The host is lost at the first tick. The others send the remaining pending events.
    (0..20).for_each(|_| world.tick(100 * SECOND));
    let vm_events = vm_events(&world, start_index);
    let all: BTreeSet<VmId> = vm_events.iter().flatten().copied().collect();
    assert_eq!(all.len(), usize::try_from(VMS).unwrap());
    // The most VMs in one event. Their user data must fill less than half of a message.
    let largest_event = vm_events.iter().map(BTreeSet::len).max().unwrap();
    assert!(
        largest_event * user_data.len() < MESSAGE_BYTES_MAX / 2,
        "{largest_event} in one message"
    );
}

#[test]
fn deleted_vm_has_no_pending_event() {
    let mut world = world_with(5, 1, "");
    let confirm = HostCommand::ConfirmDead { host: id(1), boot: id(1) };
    world.tick(100 * SECOND);
    world.apply_as_node(large_grant()).unwrap();
    let delete = VmCommand::Delete { vm: id(100), operation: id(50), etag: None, now: false };
    world.apply_as_admin(Command::Vm(delete)).unwrap();
    world.tick(100 * SECOND);
    world.apply_as_admin(Command::Host(confirm)).unwrap();
    assert!(world.state.vms.is_empty());
    world.tick(SECOND);
    assert!(world.state.pending_vm_events.is_empty());
}
