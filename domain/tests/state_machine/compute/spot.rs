//! Spot machines: prices and preemption.
//!
//! A spot machine is cheaper, but the provider may reclaim (preempt) it. Provider 1 offers `m1`, `m2` and `m4` in
//! `ZONE`, with 1, 2 and 4 CPUs, at 0.01, 0.03 and 0.05/h on demand. Prices are in micros: 10,000 is 0.01/h.
//! `spec(max)` asks for a spot machine and `rented_spec(max)` for one on demand. `machine` returns a VM's machine type
//! and price.

use novacron_domain::{
    envelope::Command,
    instance::{Action, InstanceCommand, ObservedState, Phase, Report},
    operation::{Kind, Status},
    provider::ProviderCommand,
    rejected::Rejected,
    rental::{RentalPolicy, SpotTerms},
    vm::{Failover, SpecPatch, VmCommand, VmSpec},
};

use crate::{
    compute::rental::{
        ZONE, create, grant_default_zone, machine, place, report_state, run_rented_vm,
        with_provider,
    },
    world::{World, id, name, rented_spec},
};

/// The spot price per CPU, micros per hour. The type with four CPUs has no spot price.
const SPOT_PRICE_PER_CPU: u64 = 4_000;

fn spec(price_max_micros_per_hour: u64) -> VmSpec {
    let rent = RentalPolicy { price_max_micros_per_hour, spot: true, ..RentalPolicy::default() };
    VmSpec { rent: Some(rent), ..rented_spec(1) }
}

/// A cluster whose provider offers spot machines.
fn with_spot_offers() -> World {
    let mut world = with_provider();
    let (provider, region) = (id(1), "north".to_owned());
    let mut offers = world.state.regions[&(provider, region.clone())].offers.clone();
    for offer in offers.iter_mut().filter(|offer| offer.vcpus < 4) {
        offer.spot_price_micros_per_hour = SPOT_PRICE_PER_CPU * u64::from(offer.vcpus);
    }
    let command = ProviderCommand::Offers {
        provider,
        region,
        offers,
        priced_wall_ms: 2,
        tariff: Default::default(),
    };
    world.apply_as_node(Command::Provider(command)).unwrap();
    grant_default_zone(&mut world);
    world
}

/// Reports that VM `n`'s machine was preempted. `operation` is the id for the failover, if one starts.
fn preempt(world: &mut World, n: u128, operation: u128) {
    let row = world.state.instance_of(id(n)).unwrap();
    let report = Report {
        preempted: Some(id(operation)),
        ..Report::new(row.id, row.fence, ObservedState::Absent)
    };
    let command = Command::Instance(InstanceCommand::Report(vec![report]));
    world.apply_as_node(command).unwrap();
}

#[test]
fn a_spot_machine_is_chosen_and_counted_by_its_own_price() {
    let sized = |vcpus| VmSpec { vcpus, ..spec(90_000) };
    // The VM's spec, and the machine that it gets or the reason why it gets none.
    for (spec, expected) in [
        (sized(1), Ok("m1 0.004/h")),
        (sized(2), Ok("m2 0.008/h")),
        (sized(4), Err("without a machine type of this size")),
        (spec(SPOT_PRICE_PER_CPU), Ok("m1 0.004/h")),
        (spec(SPOT_PRICE_PER_CPU - 1), Err("too expensive (m1 costs 0.004/h)")),
        (rented_spec(90_000), Ok("m1 0.01/h")),
    ] {
        let mut world = with_spot_offers();
        create(&mut world, 1, spec).unwrap();
        let found = world.state.rental(&world.state.vms[&id(1)], &world.state.hosts[&id(ZONE)]);
        place(&mut world, 1, ZONE);
        let placed = machine(&world.state, 1);
        assert_eq!(placed.as_deref(), expected.ok());
        assert_eq!(found.as_ref().err().map(String::as_str), expected.err());
        let counted = world.state.provider_spend(id(1)).price_micros_per_hour;
        assert_eq!(counted, found.map_or(0, |rental| rental.price_micros_per_hour));
    }
}

#[test]
fn maximum_spot_price_is_sent_in_dollars() {
    // The VM's maximum price, the admin's price adjustment in percent, and the maximum sent to the cloud. That is the
    // lower of the VM's maximum and the project's 30,000 per VM, with the adjustment undone.
    for (price_max, percent, expected) in
        [(20_000, 0, 20_000), (90_000, 0, 30_000), (20_000, -50, 40_000), (20_000, 100, 10_000)]
    {
        let mut world = with_spot_offers();
        let adjust = ProviderCommand::AdjustPrices { provider: id(1), percent };
        world.apply_as_admin(Command::Provider(adjust)).unwrap();
        create(&mut world, 1, spec(price_max)).unwrap();
        place(&mut world, 1, ZONE);
        let rental = world.state.instance_of(id(1)).unwrap().rental.clone().unwrap();
        let on_demand_micros_per_hour = 10_000 * u64::try_from(100 + percent).unwrap() / 100;
        let terms = SpotTerms { on_demand_micros_per_hour, dollar_max_micros_per_hour: expected };
        assert_eq!(rental.spot, Some(terms), "{price_max} {percent}");
    }
}

#[test]
fn preempted_vm_is_rebuilt_or_fails_with_a_reason() {
    let mut world = with_spot_offers();
    run_rented_vm(&mut world, 1, VmSpec { failover: Failover::Rebuild, ..spec(90_000) });
    let before = world.state.instance_of(id(1)).unwrap().rental.clone().unwrap();
    preempt(&mut world, 1, 900);
    assert_eq!(machine(&world.state, 1), None, "the machine is no longer counted");
    let operation = &world.state.operations[&id(900)];
    let reason =
        "provider cloud took its spot machine back; its disks are recreated from the image";
    assert_eq!((operation.kind, operation.message.as_str()), (Kind::Failover, reason));
    // After a preemption this machine type is not rented as spot for a while, but still on demand.
    place(&mut world, 1, ZONE);
    assert_eq!(machine(&world.state, 1).as_deref(), Some("m2 0.008/h"));
    // A newer `since` gives the request a new idempotency key at the cloud.
    assert!(world.state.instance_of(id(1)).unwrap().rental.as_ref().unwrap().since > before.since);
    create(&mut world, 2, rented_spec(90_000)).unwrap();
    place(&mut world, 2, ZONE);
    assert_eq!(machine(&world.state, 2).as_deref(), Some("m1 0.01/h"));
    report_state(&mut world, 1, ObservedState::Running, None);
    assert_eq!(world.state.operations[&id(900)].status, Status::Done);

    // Without `Failover::Rebuild`, the VM fails and waits for a user to start it.
    let mut world = with_spot_offers();
    run_rented_vm(&mut world, 1, spec(90_000));
    preempt(&mut world, 1, 900);
    let row = world.state.instance_of(id(1)).unwrap();
    let reason = "provider cloud took its spot machine back, and its disks with it; `novacron vm start` rents a new one";
    assert_eq!((row.phase, row.failure.as_deref()), (Phase::Failed, Some(reason)));
    assert!(!world.state.operations.contains_key(&id(900)));
    assert_eq!(world.state.provider_spend(id(1)).price_micros_per_hour, 0);
    world.apply_as_admin(Command::Vm(VmCommand::Start { vm: id(1), operation: id(901) })).unwrap();
    place(&mut world, 1, ZONE);
    assert_eq!(machine(&world.state, 1).as_deref(), Some("m1 0.004/h"));
}

/// At some clouds a spot machine ends when its guest shuts down, and the guest may have finished its work.
#[test]
fn spot_machine_that_ends_without_preemption_is_not_replaced() {
    let mut world = with_spot_offers();
    run_rented_vm(&mut world, 1, VmSpec { failover: Failover::Rebuild, ..spec(90_000) });
    report_state(&mut world, 1, ObservedState::Absent, None);
    let row = world.state.instance_of(id(1)).unwrap();
    assert_eq!((row.phase, row.rental.is_none()), (Phase::Failed, true));
}

#[test]
fn a_spot_machine_is_rebooted_in_place() {
    for (wanted, is_spot) in [(spec(90_000), true), (rented_spec(90_000), false)] {
        let mut world = with_spot_offers();
        run_rented_vm(&mut world, 1, wanted);
        let reboot = VmCommand::Reboot { vm: id(1), force: false, operation: id(900) };
        world.apply_as_admin(Command::Vm(reboot)).unwrap();
        let next = world.state.next_action(world.state.instance_of(id(1)).unwrap());
        assert_eq!(next == Action::Reboot, is_spot, "{next:?}");
    }
}

#[test]
fn unsupported_commands_on_spot_machines_are_refused() {
    type Attempt = fn(&mut World) -> Result<(), Rejected>;
    let update = |world: &mut World, spec: VmSpec| {
        let patch = Box::new(SpecPatch { full_spec: Some(spec.into()), ..SpecPatch::default() });
        world
            .apply_as_admin(Command::Vm(VmCommand::Update { vm: id(1), patch, etag: None }))
            .map(drop)
    };
    let stop: Attempt = |world| {
        let stop = VmCommand::Stop { vm: id(1), force: false, operation: id(900) };
        world.apply_as_admin(Command::Vm(stop)).map(drop)
    };
    let mut world = with_spot_offers();
    run_rented_vm(&mut world, 1, spec(90_000));
    let check = |result: Result<(), Rejected>, part: &str| {
        let refused = result.unwrap_err();
        let text = format!("{refused:?}");
        assert!(text.contains(part), "{text}");
    };
    check(
        stop(&mut world),
        "VM vm1 has a spot machine, which is lost with its disks when it stops",
    );
    let larger = VmSpec { vcpus: 2, ..spec(90_000) };
    check(update(&mut world, larger), "a spot machine cannot be changed; create a new VM");
    check(update(&mut world, rented_spec(90_000)), "a spot machine cannot be changed");

    let (vm, operation) = (id(2), id(902));
    let (project, vm_spec) = (name("default"), spec(90_000).into());
    let create_stopped = VmCommand::Create {
        vm,
        project,
        name: name("vm2"),
        spec: vm_spec,
        start: false,
        operation,
    };
    check(world.apply_as_admin(Command::Vm(create_stopped)).map(drop), "spec.rent.spot");

    // This provider has no spot prices.
    let mut no_spot_world = with_provider();
    let rent = RentalPolicy { provider: Some(name("cloud")), ..spec(90_000).rent.unwrap() };
    let named = VmSpec { rent: Some(rent), ..spec(90_000) };
    check(create(&mut no_spot_world, 1, named), "provider cloud has no spot machines");
    create(&mut no_spot_world, 1, spec(90_000)).unwrap();
    let found = no_spot_world
        .state
        .rental(&no_spot_world.state.vms[&id(1)], &no_spot_world.state.hosts[&id(ZONE)]);
    assert_eq!(found.unwrap_err(), "at provider cloud, which has no spot machines there");
}
