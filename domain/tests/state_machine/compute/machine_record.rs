//! A driver's report about a rented machine (`MachineRecord`) determines its price, how it reboots, and the machine
//! types that it can change to.
//!
//! VM 1 is rented from provider 1. Its types m1, m2 and m4 have 1, 2 and 4 CPUs, and cost 10,000, 30,000 and 50,000
//! micros per hour (0.01/h to 0.05/h). `resize` sets VM 1's CPU count. Machine records need protocol 6.

use std::sync::Arc;

use novacron_domain::{
    envelope::Command,
    instance::{Action, Failure, InstanceCommand, ObservedState, Phase, Report},
    provider::ProviderCommand,
    rental::MachineRecord,
    vm::{VmCommand, VmSpec},
};

use crate::{
    compute::rental::{
        grant_default_zone, machine, report_state, resize, run_rented_vm, with_provider,
    },
    world::{World, id, rented_spec},
};

fn with_rented_vm(mut world: World, vcpus: u32) -> World {
    grant_default_zone(&mut world);
    run_rented_vm(&mut world, 1, VmSpec { vcpus, ..rented_spec(90_000) });
    world
}

/// A record of VM 1's machine with this type. `since` identifies the rental that it belongs to.
fn machine_record(world: &World, machine_type: &str) -> MachineRecord {
    let since = world.state.instance_of(id(1)).unwrap().rental.as_ref().unwrap().since;
    let (id, machine_type) = ("i-1".to_owned(), machine_type.to_owned());
    MachineRecord { id, since, machine_type, disk_mib: 0, graceful_reboot: true }
}

fn report(
    world: &mut World,
    observed: ObservedState,
    machine: MachineRecord,
    failure: Option<Failure>,
) {
    let row = world.state.instance_of(id(1)).unwrap();
    let machine = Some(Arc::new(machine));
    let report = Report { machine, failure, ..Report::new(row.id, row.fence, observed) };
    let command = Command::Instance(InstanceCommand::Report(vec![report]));
    world.apply_as_node(command).unwrap();
}

fn hourly_spend(world: &World) -> u64 {
    world.state.provider_spend(id(1)).price_micros_per_hour
}

#[test]
fn missing_machine_that_reappears_is_counted_again() {
    use novacron_domain::instance::EndReason::Crashed;
    // The protocol when the machine went missing, its observed state and phase when it is found, and its price after
    // the list price has doubled.
    for (protocol, observed, phase, price) in [
        (6, ObservedState::Running, Phase::Running, 10_000),
        (6, ObservedState::Stopped(Crashed), Phase::Stopped, 10_000),
        (5, ObservedState::Running, Phase::Running, 20_000),
    ] {
        let mut world = World::at_protocol(protocol);
        world.add_provider();
        let mut world = with_rented_vm(world, 1);
        let seen = machine_record(&world, "m1");
        report_state(&mut world, 1, ObservedState::Absent, None);
        assert_eq!(hourly_spend(&world), 0);
        // Only protocol 6 remembers the rental of a missing machine, and with it the old price.
        let lost = &world.state.instance_of(id(1)).unwrap().lost_rental;
        assert_eq!(lost.is_some(), protocol == 6);
        world.state.protocol_version = 6;
        let adjust = ProviderCommand::AdjustPrices { provider: id(1), percent: 100 };
        world.apply_as_admin(Command::Provider(adjust)).unwrap();
        report(&mut world, observed, seen.clone(), None);
        let row = world.state.instance_of(id(1)).unwrap();
        assert_eq!((row.phase, hourly_spend(&world)), (phase, price), "{protocol} {observed:?}");
        assert!(world.state.has_machine(id(1), seen.since));
        assert_eq!(row.machine.as_deref(), Some(&seen));
    }
}

#[test]
fn a_reboot_stops_the_machine_only_if_the_provider_cannot_do_it() {
    // Whether the provider can reboot it, the CPUs after a resize from 1, and whether it reboots without a stop.
    for (graceful_reboot, vcpus, in_place) in [(true, 1, true), (true, 2, false), (false, 1, false)]
    {
        let mut world = with_rented_vm(with_provider(), 1);
        let seen = MachineRecord { graceful_reboot, ..machine_record(&world, "m1") };
        report(&mut world, ObservedState::Running, seen, None);
        resize(&mut world, vcpus).unwrap();
        let reboot = VmCommand::Reboot { vm: id(1), force: false, operation: id(900) };
        world.apply_as_admin(Command::Vm(reboot)).unwrap();
        let next = world.state.next_action(world.state.instance_of(id(1)).unwrap());
        assert_eq!(next == Action::Reboot, in_place, "{graceful_reboot} {vcpus}: {next:?}");
    }
}

#[test]
fn a_new_type_must_hold_the_machines_disk() {
    // The types' disk size per CPU, the machine's disk size, and the type after a resize from 2 CPUs to 1.
    for (per_cpu_mib, disk_mib, expected) in [
        // `None`: the resize is refused. A size of 0 imposes no limit.
        (100, 0, Some("m1 0.01/h")),
        (100, 100, Some("m1 0.01/h")),
        (100, 200, Some("m2 0.03/h")),
        (100, 500, None),
        (0, 200, Some("m1 0.01/h")),
    ] {
        let mut world = with_rented_vm(with_provider(), 2);
        let (provider, region) = (id(1), "north".to_owned());
        let mut offers = world.state.regions[&(provider, region.clone())].offers.clone();
        offers.iter_mut().for_each(|offer| offer.disk_mib = offer.vcpus * per_cpu_mib);
        let set_offers = ProviderCommand::Offers {
            provider,
            region,
            offers,
            priced_wall_ms: 2,
            tariff: Default::default(),
        };
        let set_offers = Command::Provider(set_offers);
        world.apply_as_node(set_offers).unwrap();
        let seen = MachineRecord { disk_mib, ..machine_record(&world, "m2") };
        report(&mut world, ObservedState::Running, seen, None);
        match resize(&mut world, 1) {
            Ok(()) => assert_eq!(machine(&world.state, 1).as_deref(), expected, "{disk_mib}"),
            Err(refused) => {
                let has_reason = refused.message.contains("a disk of at least 500 MiB");
                assert!(has_reason && expected.is_none(), "{refused:?}");
            }
        }
    }
}

#[test]
fn a_refused_resize_keeps_the_old_price() {
    let mut world = with_rented_vm(with_provider(), 2);
    resize(&mut world, 1).unwrap();
    let failure = Failure { permanent: false, message: "refused".to_owned(), refused: false };
    let seen = machine_record(&world, "m2");
    report(&mut world, ObservedState::Running, seen, Some(failure));
    let row = world.state.instance_of(id(1)).unwrap();
    let current = row.current_rental().unwrap();
    assert_eq!((&*current.machine_type, current.price_micros_per_hour), ("m2", 30_000));
    assert_eq!((hourly_spend(&world), row.failure.as_deref()), (30_000, Some("refused")));
    assert_eq!(world.state.next_action(row), Action::Idle);
    resize(&mut world, 2).unwrap();
    assert_eq!(world.state.instance_of(id(1)).unwrap().failure, None);
}
