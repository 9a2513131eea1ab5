//! Capacity shortages at a provider: which machine types they make unavailable (closed) in a zone, and for how long.
//!
//! VM 1 asks for type `m1` in `ZONE`, a zone of provider 1, and is refused with the message `why`. `m2` is the next
//! larger type. The zone backs off from a closed type: it does not request it.

use novacron_domain::{
    envelope::Command,
    host::{Shortage, Zone},
    instance::{Failure, InstanceCommand, ObservedState, Phase, Report},
    provider::ProviderCommand,
    vm::Vm,
};

use crate::{
    compute::rental::{ZONE, create, grant_default_zone, place, with_provider},
    world::{World, id, rented_spec},
};

/// A cluster whose provider has refused an `m1`.
fn refused(protocol: u32, shortage: Option<Shortage>) -> World {
    let mut world = World::at_protocol(protocol);
    world.add_provider();
    grant_default_zone(&mut world);
    create(&mut world, 1, rented_spec(90_000)).unwrap();
    place(&mut world, 1, ZONE);
    let row = world.state.instance_of(id(1)).unwrap();
    let failure = Some(Failure { permanent: false, message: "why".to_owned(), refused: true });
    let report =
        Report { failure, shortage, ..Report::new(row.id, row.fence, ObservedState::Absent) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
    world
}

fn zone(world: &World) -> &Zone {
    world.state.hosts[&id(ZONE)].zone().unwrap()
}

#[test]
fn kind_of_shortage_decides_scope_and_duration_of_the_closure() {
    // The kind of shortage (`None`: of this type only), whether `m2` is closed too, and for how many minutes.
    for (shortage, closes_others, minutes) in
        [(None, false, 10), (Some(Shortage::Quota), false, 2), (Some(Shortage::Zone), true, 2)]
    {
        let world = refused(6, shortage);
        let (zone, end_ms) = (zone(&world), world.state.now_ms + minutes * 60_000);
        let closed = |at_ms| ["m1", "m2"].map(|machine| zone.is_backing_off(machine, at_ms));
        // `[m1, m2]` just before the end, and at the end.
        assert_eq!([closed(end_ms - 1), closed(end_ms)], [[true, closes_others], [false; 2]]);
        assert_eq!([zone.refusal(end_ms - 1), zone.refusal(end_ms)], [Some("why"), None]);
    }
}

#[test]
fn an_update_of_the_provider_reopens_its_zones() {
    // Only protocol 6 stores the refusal's message and reopens the zone.
    for protocol in [5, 6] {
        let mut world = refused(protocol, None);
        assert_eq!(zone(&world).refusal(world.state.now_ms).is_some(), protocol == 6);
        let update = ProviderCommand::Update {
            provider: id(1),
            credentials: None,
            limit: None,
            etag: None,
            budget_micros: Default::default(),
            options: None,
            regions: None,
        };
        world.apply_as_admin(Command::Provider(update)).unwrap();
        assert_eq!(zone(&world).is_backing_off("m1", world.state.now_ms), protocol == 5);
    }
}

#[test]
fn a_failure_to_read_machine_types_is_kept_until_they_are_read() {
    let (mut world, key) = (with_provider(), (id(1), "north".to_owned()));
    let offers = world.state.regions[&key].offers.clone();
    let (provider, region) = key.clone();
    let reason = "denied".to_owned();
    // In sequence: a report, and the failure stored afterwards. The known machine types stay throughout.
    for (command, failure) in [
        (
            ProviderCommand::OffersFailed { provider, region: region.clone(), reason },
            Some("denied"),
        ),
        (
            ProviderCommand::Offers {
                provider,
                region,
                offers: offers.clone(),
                priced_wall_ms: 1,
                tariff: Default::default(),
            },
            None,
        ),
    ] {
        world.apply_as_node(Command::Provider(command)).unwrap();
        let row = &world.state.regions[&key];
        assert_eq!((row.failure.as_deref(), &row.offers), (failure, &offers));
    }
}

#[test]
fn providers_refusal_is_part_of_the_reason_why_a_vm_is_not_placed() {
    for (protocol, end) in [(5, "type m1"), (6, "type m1: why")] {
        let state = refused(protocol, None).state;
        let mut vm = Vm::clone(&state.vms[&id(1)]);
        let mut spec = rented_spec(90_000);
        spec.rent.iter_mut().for_each(|rent| rent.machine_type = Some("m1".to_owned()));
        vm.spec = spec.into();
        let reason = state.rental(&vm, &state.hosts[&id(ZONE)]).unwrap_err();
        assert!(reason.ends_with(end), "{reason}");
    }
}

#[test]
fn reason_for_a_retry_changes_only_the_message() {
    let mut world = World::at_protocol(6);
    world.add_provider();
    grant_default_zone(&mut world);
    create(&mut world, 1, rented_spec(90_000)).unwrap();
    place(&mut world, 1, ZONE);
    let row = world.state.instance_of(id(1)).unwrap().clone();
    let mut report = |report| {
        world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
        let row = world.state.instance_of(id(1)).unwrap();
        (row.phase, row.failure.clone())
    };
    report(Report::new(row.id, row.fence, ObservedState::Running));
    // As an observation, this would mean that the machine has ended.
    let failure = Some(Failure { permanent: false, message: "why".to_owned(), refused: false });
    let absent = Report::new(row.id, row.fence, ObservedState::Absent);
    let after = report(Report { failure, unobserved: true, ..absent });
    assert_eq!(after, (Phase::Running, Some("why".to_owned())));
}
