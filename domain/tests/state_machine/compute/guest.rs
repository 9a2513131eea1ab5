//! A guest's CPU model, MAC addresses, cloud-init seed and IP addresses.
//!
//! `World::new()` has the hosts 1 to 3 (`h1` to `h3`) and the image `tiny`, which is only a kernel. `spec()` is a small
//! VM with that image. The protocol is the version of commands and rows that all nodes understand; the oldest is 4.

use std::net::IpAddr;

use novacron_domain::{
    Fence,
    cluster::{PROTOCOL_OLDEST, PROTOCOL_VERSION},
    envelope::Command,
    host::{Capability, HostCommand},
    id::{HostId, VmId},
    instance::{AddressReport, InstanceCommand, ObservedState, PlacementProposal, Report},
    limit,
    operation::CopyOverrides,
    rejected::{Reason, Rejected},
    vm::{
        Cpus, Disk, DiskBus, Failover, Firmware, Mac, Network, Nic, SpecPatch, UserData, Vm,
        VmCommand, VmSpec,
    },
};

use crate::world::{World, id, name, rented_spec, spec};

fn create(world: &mut World, n: u128, spec: VmSpec) -> Result<(), Rejected> {
    let (project, vm_name) = (name("default"), name(&format!("vm{n}")));
    let (vm, operation) = (id(n), id(n));
    let create =
        VmCommand::Create { vm, project, name: vm_name, spec: spec.into(), start: true, operation };
    world.apply_as_admin(Command::Vm(create)).map(drop)
}

fn replace_spec(world: &mut World, n: u128, spec: VmSpec) -> Result<(), Rejected> {
    let patch = SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() };
    let update = VmCommand::Update { vm: id(n), patch: Box::new(patch), etag: None };
    world.apply_as_admin(Command::Vm(update)).map(drop)
}

fn vm(world: &World, n: u128) -> &Vm {
    &world.state.vms[&id(n)]
}

/// Reports host `n`'s own CPU, and the CPU models that it can give to guests.
fn report_cpus(
    world: &mut World,
    n: u128,
    host_cpu: &str,
    models: &[&str],
) -> Result<(), Rejected> {
    let models = models.iter().map(|model| (*model).to_owned()).collect();
    report_found(world, n, Cpus { own: host_cpu.to_owned(), models, ..Cpus::UNKNOWN })
}

/// Reports what host `n`'s driver has found, as its node does.
fn report_found(world: &mut World, n: u128, found: Cpus) -> Result<(), Rejected> {
    let report = world.state.hosts[&id(n)].cpu_report(found).unwrap();
    world.apply_as_node(Command::Host(report)).map(drop)
}

/// Proposes a placement and returns whether it was accepted.
fn place(world: &mut World, vm: VmId, host: HostId) -> bool {
    let place = PlacementProposal { vm, instance: id(300 + u128::from(world.state.index)), host };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
    world.state.instance_of(vm).is_some()
}

fn report(world: &mut World, vm: VmId, observed: ObservedState) {
    let row = world.state.instance_of(vm).unwrap().clone();
    let starts = u32::from(observed == ObservedState::Running);
    let report = Report { generation: Some(1), starts, ..Report::new(row.id, row.fence, observed) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

#[test]
fn mac_addresses_are_unique_and_survive_an_upgrade() {
    let nic = || Nic::on(Network::Nat);
    let with = |count| VmSpec { nics: vec![nic(); count], ..spec() };
    let mut world = World::at_protocol(PROTOCOL_OLDEST);
    create(&mut world, 1, with(1)).unwrap();
    // In protocol 4, a MAC address is derived from the VM's id and the NIC's index, and is not stored. `seeded` means
    // that the guest always gets a cloud-init seed.
    let old = vec![Mac::legacy(id(1), 0)];
    assert_eq!((vm(&world, 1).nic_macs(), vm(&world, 1).seeded), (old.clone(), false));
    assert!(vm(&world, 1).macs.is_empty(), "an older node does not know the field");
    world.state.protocol_version = PROTOCOL_VERSION;
    create(&mut world, 2, with(2)).unwrap();
    assert!(vm(&world, 2).seeded);
    replace_spec(&mut world, 1, with(3)).unwrap();
    let (first, second) = (vm(&world, 1).nic_macs(), vm(&world, 2).nic_macs());
    assert_eq!((first.len(), &first[..1]), (3, &old[..]), "a NIC keeps its MAC address");
    let mut all = [first, second].concat();
    all.sort();
    all.dedup();
    assert_eq!(all.len(), 5, "MAC addresses are unique: {all:?}");
    // An unrelated update keeps the MAC addresses.
    let before = vm(&world, 2).macs.clone();
    replace_spec(&mut world, 2, VmSpec { memory_mib: 300, ..with(2) }).unwrap();
    assert_eq!(vm(&world, 2).macs, before);
}

#[test]
fn placement_requires_the_cpu_model() {
    let with = |cpu: &str| VmSpec { cpu: cpu.to_owned(), ..spec() };
    let mut world = World::new();
    create(&mut world, 1, spec()).unwrap();
    assert!(place(&mut world, id(1), id(1)), "a host that reported no CPUs is eligible");
    report_cpus(&mut world, 1, "a", &["x86-64-v2", "Nehalem"]).unwrap();
    report_cpus(&mut world, 2, "b", &["x86-64-v2", "x86-64-v3"]).unwrap();
    report_cpus(&mut world, 3, "a", &[]).unwrap();
    // The VM's id, its CPU model (empty: the default; `host`: the host's own), and whether hosts 1 to 3 accept it.
    for (n, cpu, hosts) in [
        (2, "", [true, true, false]),
        (3, "x86-64-v3", [false, true, false]),
        (4, "Nehalem", [true, false, false]),
        (5, "host", [true, true, true]),
    ] {
        for (host, is_allowed) in (1..).zip(hosts) {
            let mut world = World { state: world.state.clone(), now_ms: world.now_ms };
            create(&mut world, n, with(cpu)).unwrap();
            assert_eq!(place(&mut world, id(n), id(host)), is_allowed, "{cpu:?} on {host}");
        }
    }
    // An update to a CPU model that the host lacks is refused.
    let refused = replace_spec(&mut world, 1, with("x86-64-v3")).unwrap_err();
    assert_eq!(refused.reason, Reason::HostUnfit);
    assert!(refused.message.contains("h1, which is without CPU x86-64-v3"), "{refused}");
    replace_spec(&mut world, 1, with("Nehalem")).unwrap();
    let refused = create(&mut world, 9, with("x86 64")).unwrap_err();
    assert!(refused.to_string().contains("spec.cpu"), "{refused}");
}

#[test]
fn placement_requires_the_firmware_and_tpm() {
    let mut world = World::new();
    for (n, lacks) in [(1, Capability::Uefi), (2, Capability::Tpm)] {
        let (host, fence) = (id(n), world.state.hosts[&id(n)].fence);
        let lacks = [lacks].into();
        world
            .apply_as_node(Command::Host(HostCommand::Capabilities { host, fence, lacks }))
            .unwrap();
    }
    let uefi = VmSpec { firmware: Firmware::Uefi, ..spec() };
    let tpm = VmSpec { tpm: true, ..spec() };
    // The spec, and whether hosts 1 to 3 accept it.
    for (wanted, hosts) in [(&uefi, [false, true, true]), (&tpm, [true, false, true])] {
        for (host, is_allowed) in (1..).zip(hosts) {
            let mut world = World { state: world.state.clone(), now_ms: world.now_ms };
            create(&mut world, 1, wanted.clone()).unwrap();
            assert_eq!(place(&mut world, id(1), id(host)), is_allowed, "{wanted:?} on {host}");
        }
    }
}

#[test]
fn incompatible_hardware_options_are_refused() {
    let disks = |count| vec![Disk { size_mib: 1 }; count];
    let sata = |count| VmSpec { disk_bus: DiskBus::Sata, disks: disks(count), ..spec() };
    let pool = Some(name("shared"));
    // The spec, and a part of the refusal. Empty: the spec is accepted.
    for (wanted, field) in [
        (VmSpec { firmware: Firmware::Uefi, tpm: true, ..spec() }, ""),
        (
            VmSpec { firmware: Firmware::UefiSecure, ..spec() },
            "spec.firmware: image tiny is a kernel",
        ),
        (sata(16), ""),
        (VmSpec { tpm: true, failover: Failover::Rebuild, ..spec() }, ""),
        (VmSpec { tpm: true, failover: Failover::Restart, pool, ..spec() }, "spec.tpm"),
        (VmSpec { tpm: true, ..rented_spec(1) }, "spec.rent: a VM with a TPM"),
    ] {
        let refused = create(&mut World::new(), 1, wanted.clone()).err();
        let message = refused.map(|refused| refused.to_string()).unwrap_or_default();
        assert!(
            message.contains(field) && message.is_empty() == field.is_empty(),
            "{wanted:?}: {message}"
        );
    }

    for (count, is_accepted) in [(4, true), (5, false)] {
        assert_eq!(create(&mut World::at_protocol(7), 1, sata(count)).is_ok(), is_accepted);
    }
}

#[test]
fn guest_with_host_cpu_migrates_only_to_a_cpu_with_all_its_features() {
    // The protocol, the CPUs of source and target, and whether the target can be reserved. A CPU is its id, followed by
    // its features. Older drivers report none.
    for (protocol, source, target, is_allowed) in [
        (7, "a aes", "a aes", true),
        (7, "a aes", "b aes md-clear", true),
        (7, "b aes md-clear", "a aes", false),
        (7, "a aes pku", "b aes md-clear", false),
        (7, "a", "a aes", true),
        (7, "a aes", "a", true),
        (7, "a", "b aes md-clear", false),
        (7, "a aes", "b", false),
        (6, "a", "a", true),
        (6, "a", "b", false),
    ] {
        let mut world = World::at_protocol(protocol);
        for (n, cpu) in [(1, source), (2, target)] {
            let mut words = cpu.split(' ').map(str::to_owned);
            let (own, features) = (words.next().unwrap(), words.collect());
            report_found(&mut world, n, Cpus { own, features, ..Cpus::UNKNOWN }).unwrap();
        }
        create(&mut world, 1, VmSpec { cpu: "host".to_owned(), ..spec() }).unwrap();
        assert!(place(&mut world, id(1), id(1)));
        report(&mut world, id(1), ObservedState::Ready);
        report(&mut world, id(1), ObservedState::Running);
        let overrides = CopyOverrides::default();
        let migrate =
            VmCommand::Migrate { vm: id(1), to: None, overrides, priority: 0, operation: id(7) };
        world.apply_as_admin(Command::Vm(migrate)).unwrap();
        let place = PlacementProposal { vm: id(1), instance: id(900), host: id(2) };
        world.apply_as_node(Command::Instance(InstanceCommand::Reserve(vec![place]))).unwrap();
        let is_reserved = world.state.secondary_of(id(1)).is_some();
        assert_eq!(is_reserved, is_allowed, "{protocol}: {source} to {target}");
    }
}

#[test]
fn hosts_report_features_and_limits() {
    let plain = Cpus { own: "a".to_owned(), ..Cpus::UNKNOWN };
    let mut world = World::new();
    for found in [
        Cpus { features: ["aes".to_owned()].into(), ..plain.clone() },
        Cpus { vcpus_max: 255, ..plain.clone() },
        Cpus { overhead_mib: 64, ..plain.clone() },
    ] {
        report_found(&mut world, 1, found.clone()).unwrap();
        assert_eq!(world.state.hosts[&id(1)].cpus(), &found);
    }

    let features = (0..=limit::HOST_CPU_FEATURES_MAX).map(|n| n.to_string()).collect();
    report_found(&mut world, 1, Cpus { features, ..plain.clone() }).unwrap();
    assert_eq!(world.state.hosts[&id(1)].cpus(), &plain, "too many features count as unknown");
}

#[test]
fn vm_gets_no_more_vcpus_than_the_hypervisor_allows() {
    let mut world = World::new();
    let models = ["x86-64-v2".to_owned()].into();
    report_found(&mut world, 1, Cpus { models, vcpus_max: 2, ..Cpus::UNKNOWN }).unwrap();
    // The VM's id, its vCPUs, the host, and whether that takes it. Host 2 has reported no limit.
    for (n, vcpus, host, is_allowed) in [(1, 2, 1, true), (2, 3, 1, false), (3, 3, 2, true)] {
        create(&mut world, n, VmSpec { vcpus, ..spec() }).unwrap();
        assert_eq!(place(&mut world, id(n), id(host)), is_allowed, "{vcpus} on {host}");
    }
    let refused = replace_spec(&mut world, 1, VmSpec { vcpus: 3, ..spec() }).unwrap_err();
    assert_eq!(refused.message, "the VM is on host h1, which is limited to 2 vCPUs in one VM");
}

#[test]
fn ip_addresses_are_kept_only_while_the_guest_runs() {
    let mut world = World::new();
    create(&mut world, 1, spec()).unwrap();
    place(&mut world, id(1), id(1));
    let ip = |n: u8| vec![IpAddr::from([10, 0, 0, n])];
    // Reports addresses under this fence (`None`: the current one), and returns those that are then stored.
    let report_addresses = |world: &mut World, fence: Option<Fence>, addresses: Vec<IpAddr>| {
        let instance = world.state.instance_of(id(1)).unwrap().clone();
        let row = AddressReport {
            instance: instance.id,
            fence: fence.unwrap_or(instance.fence),
            addresses,
        };
        world.apply_as_node(Command::Instance(InstanceCommand::Addresses(vec![row]))).unwrap();
        world.state.instance_of(id(1)).unwrap().addresses.clone()
    };
    assert!(report_addresses(&mut world, None, ip(1)).is_empty(), "there is no guest yet");
    report(&mut world, id(1), ObservedState::Ready);
    report(&mut world, id(1), ObservedState::Running);
    assert_eq!(report_addresses(&mut world, None, ip(2)), ip(2));
    assert_eq!(
        report_addresses(&mut world, Some(Fence::new(1, 1)), ip(3)),
        ip(2),
        "the fence is stale"
    );
    let many = (0..99).flat_map(ip).collect();
    assert_eq!(report_addresses(&mut world, None, many).len(), limit::ADDRESSES_MAX);
    report(
        &mut world,
        id(1),
        ObservedState::Stopped(novacron_domain::instance::EndReason::Shutdown),
    );
    assert!(world.state.instance_of(id(1)).unwrap().addresses.is_empty());
}

#[test]
fn only_protocol_4_refuses_nul_in_user_data() {
    let nul = || VmSpec { user_data: UserData::from(&b"a\0"[..]), ..spec() };
    let mut old = World::at_protocol(PROTOCOL_OLDEST);
    assert_eq!(create(&mut old, 1, nul()).unwrap_err().reason, Reason::Invalid);
    create(&mut World::new(), 1, nul()).unwrap();
}
