//! Adoption: existing guests become VMs without being changed.
//!
//! `World::new()` has the hosts 1 to 3 with 1,024 MiB each, and the image `tiny`. The tests add `adopted`, an image
//! without files, and adopt VM 7 on host 2 with operation 40. Host 99 does not exist. `add_provider` adds provider 1
//! with zone 11 and the types m1, m2 and m4 (1, 2 and 4 CPUs) at 10,000, 30,000 and 50,000 micros (millionths) per
//! hour. The project may spend 30,000 per VM.

use std::{collections::BTreeSet, sync::Arc};

use novacron_domain::{
    envelope::Command,
    host::{Capability, HostCommand},
    id::VmId,
    image::ImageCommand,
    instance::{Action, EndReason, InstanceCommand, ObservedState, Report},
    operation::{OperationCommand, Status},
    rejected::{Reason, Rejected},
    rental::RentalPolicy,
    vm::{Adoption, Desired, Failover, Mac, Network, Nic, SpecPatch, VmCommand, VmSpec},
};

use crate::{
    compute::rental::grant_lease,
    world::{World, id, name},
};

fn adoption(vm: VmId) -> Adoption {
    let spec = VmSpec {
        root_disk_mib: 100,
        nics: vec![Nic::on(Network::Nat)],
        ..VmSpec::new(name("adopted"), 1, 256)
    };
    Adoption {
        vm,
        project: name("default"),
        name: name("legacy"),
        spec: spec.into(),
        macs: vec!["52:54:00:00:00:01".parse().unwrap()],
        desired: Desired::Running,
        host: id(2),
        instance: id(30),
        operation: id(40),
    }
}

/// Adopts a guest in a new cluster, with `change` applied to the command. Returns the cluster and the reply.
fn adopt_with(change: impl FnOnce(&mut Adoption)) -> (World, Result<(), Rejected>) {
    let mut world = World::new();
    let image = ImageCommand::Create {
        image: id(9),
        name: name("adopted"),
        project: None,
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
        os: Default::default(),
    };
    world.apply_as_admin(Command::Image(image)).unwrap();
    let mut adoption = adoption(id(7));
    change(&mut adoption);
    let adopted = world.apply_as_admin(Command::Vm(VmCommand::Adopt(Box::new(adoption)))).map(drop);
    (world, adopted)
}

/// Reports the state of VM 7. `generation`: the version of the spec that the node started it with, if the node did.
fn report(world: &mut World, observed: ObservedState, generation: Option<u32>) {
    let row = world.state.instance_of(id(7)).unwrap();
    let released = world.state.vms[&id(7)].deleting;
    let report = Report { generation, released, ..Report::new(row.id, row.fence, observed) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

fn next_action(world: &World) -> Action {
    world.state.next_action(world.state.instance_of(id(7)).unwrap())
}

#[test]
fn adoption_creates_the_vm_on_the_host_of_its_guest() {
    let (mut world, adopted) = adopt_with(|_| {});
    adopted.unwrap();
    let vm = world.state.vms[&id(7)].clone();
    assert_eq!(world.state.host_of(&vm).unwrap().id, id(2));
    assert_eq!(world.state.allocated_on(id(2)), vm.required_capacity());
    assert_eq!(vm.nic_macs(), adoption(vm.id).macs);
    // It keeps its own disks, and gets no cloud-init seed, which would set the guest up again.
    assert!(world.state.disks_of(&vm).are_adopted_originals() && !vm.seeded);
    assert_eq!(next_action(&world), Action::Prepare);
    report(&mut world, ObservedState::Running, None);
    assert_eq!(world.state.operations[&id(40)].status, Status::Done);
    assert_eq!(next_action(&world), Action::Idle);

    // The VM can be neither migrated nor rebuilt from an image until the cluster has started it once.
    let (vm, to, operation) = (id(7), None, id(41));
    let migrate =
        VmCommand::Migrate { vm, to, overrides: Default::default(), priority: 0, operation };
    let refused = world.apply_as_admin(Command::Vm(migrate.clone())).unwrap_err();
    assert!(refused.message.contains("since it was adopted"), "{}", refused.message);
    let failover = Some(Failover::Rebuild);
    let patch = Box::new(SpecPatch { failover, ..SpecPatch::default() });
    let update = Command::Vm(VmCommand::Update { vm, patch, etag: None });
    assert_eq!(world.apply_as_admin(update).unwrap_err().reason, Reason::VmState);
    report(&mut world, ObservedState::Running, Some(1));
    world.apply_as_admin(Command::Vm(migrate)).unwrap();
}

/// Adoption never starts or stops a guest, even if its power state changed after it was inspected.
#[test]
fn adoption_keeps_the_power_state() {
    // The desired state in the command, the state that the host then finds, and the resulting desired state.
    for (desired, observed, expected) in [
        (Desired::Running, ObservedState::Running, Desired::Running),
        (Desired::Running, ObservedState::Ready, Desired::Stopped),
        (Desired::Running, ObservedState::Stopped(EndReason::Crashed), Desired::Stopped),
        (Desired::Stopped, ObservedState::Running, Desired::Running),
        (Desired::Stopped, ObservedState::Paused, Desired::Paused),
        (Desired::Paused, ObservedState::Running, Desired::Running),
    ] {
        let (mut world, adopted) = adopt_with(|adoption| adoption.desired = desired);
        adopted.unwrap();
        report(&mut world, ObservedState::Absent, None);
        assert_eq!(next_action(&world), Action::Prepare, "the guest is not adopted yet");
        report(&mut world, observed, None);
        assert_eq!(world.state.vms[&id(7)].desired, expected, "{desired:?}, {observed:?}");
        assert_eq!(next_action(&world), Action::Idle, "{desired:?}, {observed:?}");
        assert_eq!(world.state.operations[&id(40)].status, Status::Done);
    }
}

#[test]
fn cancelled_adoption_leaves_the_guest_running() {
    let (mut world, adopted) = adopt_with(|_| {});
    adopted.unwrap();
    world
        .apply_as_admin(Command::Operation(OperationCommand::Cancel { operation: id(40) }))
        .unwrap();
    assert!(!world.state.vms[&id(7)].deleting);
    report(&mut world, ObservedState::Running, None);
    assert_eq!(next_action(&world), Action::Idle);
}

#[test]
fn invalid_adoption_is_refused_and_creates_nothing() {
    type Change = fn(&mut Adoption);
    // The change to a valid adoption, the reason for the refusal, and a part of its message.
    let cases: [(Change, Reason, &str); 8] = [
        (|it| it.host = id(99), Reason::NotFound, "there is no host"),
        (
            |it| it.spec = VmSpec { memory_mib: 9_000, ..VmSpec::clone(&it.spec) }.into(),
            Reason::HostUnfit,
            "without enough memory",
        ),
        (
            |it| it.spec = VmSpec { image: name("tiny"), ..VmSpec::clone(&it.spec) }.into(),
            Reason::Invalid,
            "has files",
        ),
        (
            |it| it.spec = VmSpec { root_disk_mib: 0, ..VmSpec::clone(&it.spec) }.into(),
            Reason::Invalid,
            "the size of its disk",
        ),
        (
            |it| it.spec = VmSpec { failover: Failover::Rebuild, ..VmSpec::clone(&it.spec) }.into(),
            Reason::Invalid,
            "must be stay",
        ),
        (|it| it.macs.clear(), Reason::Invalid, "one for each network card"),
        (|it| it.project = name("none"), Reason::NotFound, "project"),
        (|it| it.macs.push(Mac::legacy(id(1), 0)), Reason::Invalid, "one for each network card"),
    ];
    for (change, reason, message) in cases {
        let (world, adopted) = adopt_with(change);
        let refused = adopted.unwrap_err();
        assert!(refused.reason == reason && refused.message.contains(message), "{refused:?}");
        assert!(world.state.vms.is_empty() && world.state.instances.is_empty());
    }
    let (mut world, adopted) = adopt_with(|_| {});
    adopted.unwrap();
    let variant = |vm, vm_name| Adoption { name: name(vm_name), instance: id(31), ..adoption(vm) };
    // A second adoption and the reason for its refusal. It repeats the VM's id, its MAC address, or only its name.
    for (request, reason) in [
        (variant(id(7), "other"), Reason::NameTaken),
        (variant(id(8), "legacy"), Reason::Invalid),
        (
            Adoption { macs: vec![Mac::legacy(id(8), 0)], ..variant(id(8), "legacy") },
            Reason::NameTaken,
        ),
    ] {
        let refused =
            world.apply_as_admin(Command::Vm(VmCommand::Adopt(Box::new(request)))).unwrap_err();
        assert_eq!(refused.reason, reason, "{refused:?}");
    }
}

/// The adoption of a rented machine of this type and size. `price_max` is in micros per hour.
fn rented_adoption(
    machine_type: &str,
    (vcpus, memory_mib): (u32, u32),
    price_max: u64,
) -> Adoption {
    let machine_type = Some(machine_type.to_owned());
    let rent = RentalPolicy {
        price_max_micros_per_hour: price_max,
        machine_type,
        ..RentalPolicy::default()
    };
    let nics = vec![Nic::on(Network::Nat)];
    let spec = VmSpec { rent: Some(rent), nics, ..VmSpec::new(name("adopted"), vcpus, memory_mib) };
    Adoption { spec: spec.into(), macs: Vec::new(), host: id(11), ..adoption(id(7)) }
}

/// Like `adopt_with`, but in a cluster with a cloud provider whose zone (host 11) supports adoption.
fn adopt_rented(has_custom_sizes: bool, request: Adoption) -> (World, Result<(), Rejected>) {
    // This adoption fails on purpose: only the cluster and its image are needed.
    let (mut world, _) = adopt_with(|adoption| adoption.host = id(99));
    world.add_provider();
    for key in world.state.regions.clone().keys() {
        let region = Arc::make_mut(world.state.regions.get_mut(key).unwrap());
        for offer in region.offers.iter_mut().filter(|_| has_custom_sizes) {
            offer.machine_type = format!("{}x{}", offer.vcpus, offer.memory_mib);
        }
    }
    grant_lease(&mut world, 11);
    let (host, fence) = (id(11), world.state.hosts[&id(11)].fence);
    let lacks = BTreeSet::from([Capability::Disks]);
    world.apply_as_node(Command::Host(HostCommand::Capabilities { host, fence, lacks })).unwrap();
    let adopted = world.apply_as_admin(Command::Vm(VmCommand::Adopt(Box::new(request)))).map(drop);
    (world, adopted)
}

#[test]
fn adopted_cloud_machine_counts_towards_spending() {
    // Whether types are named by size, the machine's type, its (CPUs, MiB), and its price or a part of the refusal.
    for (has_custom_sizes, machine, size, expected) in [
        (false, "m2", (2, 1_024), Ok(30_000)),
        (false, "m2", (1, 512), Ok(30_000)),
        // If the provider has custom sizes, a machine has the price of the next larger offer.
        (true, "2x700", (2, 700), Ok(30_000)),
        (false, "2x700", (2, 700), Err("without a price for 2x700")),
        (true, "99x700", (99, 700), Err("without a price for 99x700")),
        (false, "m4", (4, 2_048), Err("too expensive (m4 costs 0.05/h)")),
    ] {
        let (world, adopted) =
            adopt_rented(has_custom_sizes, rented_adoption(machine, size, 50_000));
        let spent = world.state.provider_spend(id(1)).price_micros_per_hour;
        match (adopted, expected) {
            (Ok(()), Ok(price)) => {
                let rental = world.state.instance_of(id(7)).unwrap().rental.clone().unwrap();
                assert_eq!((rental.machine_type.as_str(), rental.vcpus), (machine, size.0));
                assert_eq!((rental.price_micros_per_hour, spent), (price, price));
                assert_eq!(next_action(&world), Action::Prepare);
            }
            (Err(refused), Err(expected_text)) => {
                assert!(refused.message.contains(expected_text), "{refused:?}");
                assert!(world.state.vms.is_empty() && spent == 0);
            }
            (adopted, expected) => panic!("{machine}: {adopted:?}, not {expected:?}"),
        }
    }
}

#[test]
fn spending_limit_applies_to_adopted_machines() {
    let request = || rented_adoption("m1", (1, 512), 10_000);
    let (mut world, adopted) = adopt_rented(false, request());
    adopted.unwrap();
    let variant = |n| Adoption {
        vm: id(n),
        name: name(&format!("vm{n}")),
        instance: id(n + 100),
        operation: id(n + 200),
        ..request()
    };
    // The limits per VM and in total. Two m1 machines cost 20,000.
    world.set_spend_limits(10_000, 19_999);
    let command = |n| Command::Vm(VmCommand::Adopt(Box::new(variant(n))));
    let refused = world.apply_as_admin(command(8)).unwrap_err();
    assert!(refused.message.contains("the project's limit is reached"), "{refused:?}");
    world.set_spend_limits(10_000, 20_000);
    world.apply_as_admin(command(8)).unwrap();

    // Adoption is refused in a zone whose driver does not support it.
    let lacks = Capability::ALL.into();
    let (host, fence) = (id(11), world.state.hosts[&id(11)].fence);
    world.apply_as_node(Command::Host(HostCommand::Capabilities { host, fence, lacks })).unwrap();
    assert!(world.apply_as_admin(command(9)).unwrap_err().message.contains("cannot adopt VMs"));
}

#[test]
fn an_adopted_machine_is_resized_and_never_replaced() {
    let (mut world, adopted) = adopt_rented(false, rented_adoption("m1", (1, 512), 30_000));
    adopted.unwrap();
    report(&mut world, ObservedState::Running, Some(1));
    assert_eq!(
        (world.state.operations[&id(40)].status, next_action(&world)),
        (Status::Done, Action::Idle)
    );
    let patch = Box::new(SpecPatch { vcpus: Some(2), ..SpecPatch::default() });
    let vm = id(7);
    world.apply_as_admin(Command::Vm(VmCommand::Update { vm, patch, etag: None })).unwrap();
    let machine = |world: &World| {
        let row = world.state.instance_of(vm).unwrap();
        row.rental.as_ref().map(|rental| rental.machine_type.clone())
    };
    assert_eq!(machine(&world).as_deref(), Some("m2"));
    report(&mut world, ObservedState::Absent, None);
    // The machine is missing, and no other one is rented.
    assert_eq!((machine(&world), next_action(&world)), (None, Action::Idle));
    let start = Command::Vm(VmCommand::Start { vm, operation: id(41) });
    let refused = world.apply_as_admin(start).unwrap_err();
    assert!(refused.message.contains("no image has its disks; delete it"), "{refused:?}");
    world
        .apply_as_admin(Command::Vm(VmCommand::Delete {
            vm,
            etag: None,
            operation: id(42),
            now: false,
        }))
        .unwrap();
    report(&mut world, ObservedState::Absent, None);
    assert!(world.state.vms.is_empty());
}
