//! CPU overcommit, and the defaults for new VMs. Each host has 4 CPUs.

use novacron_domain::{
    envelope::Command,
    host::Capacity,
    setting::{Key, SettingCommand},
    vm::{Failover, VmSpec},
};

use crate::{
    compute::{
        descriptions::update,
        disks::{create, place},
    },
    world::{World, grant, id, name},
};

fn set(world: &mut World, key: Key, value: u64) {
    world.apply_as_admin(Command::Setting(SettingCommand::Set { key, value })).unwrap();
}

fn sized(vcpus: u32) -> VmSpec {
    VmSpec::new(name("tiny"), vcpus, 16)
}

/// Creates VM `n`, and returns whether host 1 takes it.
fn is_placed(world: &mut World, n: u128, spec: VmSpec) -> bool {
    create(world, n, spec);
    place(world, id(n), 1);
    world.state.instance_of(id(n)).is_some()
}

#[test]
fn hosts_take_more_vcpus_but_no_larger_vms() {
    let check = |percent, vcpus: &[u32], expected: &[bool]| {
        let mut world = World::new();
        set(&mut world, Key::CpuOvercommitPercent, percent);
        // A new lease keeps the value.
        world.apply_as_node(grant(1)).unwrap();
        let placed = (1..).zip(vcpus).map(|(n, vcpus)| is_placed(&mut world, n, sized(*vcpus)));
        assert_eq!(placed.collect::<Vec<_>>(), expected, "{percent}");
    };
    check(100, &[4, 1], &[true, false]);
    check(150, &[4, 2, 1], &[true, true, false]);
    check(400, &[5, 4, 4, 4, 4, 1], &[false, true, true, true, true, false]);
}

#[test]
fn lowering_moves_nothing_and_allows_no_growth() {
    let mut world = World::new();
    set(&mut world, Key::CpuOvercommitPercent, 400);
    assert!(is_placed(&mut world, 1, sized(2)) && is_placed(&mut world, 2, sized(4)));
    let refused = world.apply_as_admin(update(sized(5), false)).unwrap_err();
    assert_eq!(refused.message, "the VM is on host h1, which is too small for 5 vCPUs in one VM");
    world.apply_as_admin(update(sized(3), false)).unwrap();

    let instances = world.state.instances.clone();
    let reset = SettingCommand::Reset { key: Key::CpuOvercommitPercent };
    world.apply_as_admin(Command::Setting(reset)).unwrap();
    assert_eq!(world.state.instances, instances);
    assert!(world.state.hosts[&id(1)].is_overcommitted());
    assert!(!is_placed(&mut world, 3, sized(1)));
    assert!(world.apply_as_admin(update(sized(4), false)).is_err());
    world.apply_as_admin(update(sized(1), false)).unwrap();
    set(&mut world, Key::CpuOvercommitPercent, 400);
    assert!(!world.state.hosts[&id(1)].is_overcommitted());
}

#[test]
fn only_the_cpus_of_own_hosts_are_multiplied() {
    let mut world = World::new();
    world.add_provider();
    let zone = world.state.hosts[&id(11)].clone();
    set(&mut world, Key::CpuOvercommitPercent, 250);
    let expected = Capacity { cpu_millicores: 10_000, memory_mib: 1_024, disk_mib: 10_000 };
    assert_eq!(world.state.hosts[&id(1)].allocatable(), expected);
    assert_eq!(world.state.hosts[&id(11)], zone);
}

#[test]
fn failover_reserve_counts_overcommitted_vcpus() {
    // The other two hosts must be able to take what can fail over: 2 × 4 CPUs × the percentage.
    let mut world = World::new();
    set(&mut world, Key::CpuOvercommitPercent, 300);
    set(&mut world, Key::FailoverReserve, 1);
    for n in 1..=3 {
        assert!(is_placed(&mut world, n, VmSpec { failover: Failover::Rebuild, ..sized(4) }));
    }
}

#[test]
fn setting_chooses_the_default_failover() {
    let mut world = World::new();
    for (value, expected) in [(0, Failover::Stay), (1, Failover::Restart)] {
        set(&mut world, Key::FailoverByDefault, value);
        assert_eq!(world.state.vm_defaults(&name("default")).failover_in_pool, expected);
    }
}
