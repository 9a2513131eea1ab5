//! Machines rented from cloud providers: choice of the machine type, prices, limits and lifecycle. A provider's zone is
//! stored as a host, and a VM that is placed there gets its own machine.
//!
//! `with_provider` has provider 1, `cloud`, with zones 11 (`ZONE`) and 12 in region `north`. Its types `m1`, `m2` and
//! `m4` have 1, 2 and 4 CPUs with 512 MiB each, and cost 0.01, 0.03 and 0.05/h. The project may spend 0.03/h per VM and
//! 0.10/h in total. Prices are in micros: `rented_spec(90_000)` is a VM with 1 CPU that pays up to 0.09/h.

use novacron_domain::{
    State,
    envelope::Command,
    host::{Capability, Grant, HostCommand, Status},
    instance::{Action, Failure, InstanceCommand, ObservedState, Phase, PlacementProposal, Report},
    provider::ProviderCommand,
    region::Offer,
    rejected::{Reason, Rejected},
    rental::{Allowance, RentalPolicy, Spend, format_per_hour},
    state::NewEpoch,
    vm::{Failover, SpecPatch, VmCommand, VmSpec},
};

use crate::world::{World, create_provider, id, name, rented_spec, spec};

pub const ZONE: u128 = 11;

/// Creates VM `n` by operation 100 + `n`.
pub fn create(world: &mut World, n: u128, spec: VmSpec) -> Result<(), Rejected> {
    let (vm, project, name) = (id(n), name("default"), name(&format!("vm{n}")));
    let operation = id(100 + n);
    let create = VmCommand::Create { vm, project, name, spec: spec.into(), start: true, operation };
    world.apply_as_admin(Command::Vm(create)).map(drop)
}

/// Proposes to place VM `n`. If the host or zone does not suit it, the VM stays unplaced without an error.
pub fn place(world: &mut World, n: u128, host: u128) {
    let instance = id(200 + u128::from(world.state.index));
    let place = PlacementProposal { vm: id(n), instance, host: id(host) };
    world.apply_as_node(Command::Instance(InstanceCommand::Place(vec![place]))).unwrap();
}

pub fn grant_default_zone(world: &mut World) {
    grant_lease(world, ZONE);
}

/// Gives node 1 the zone's lease. The node reports two foreign machines there.
pub fn grant_lease(world: &mut World, zone: u128) {
    let host = &world.state.hosts[&id(zone)];
    let grant = Grant {
        host: host.id,
        name: host.name.clone(),
        driver: host.driver.clone(),
        capacity: Default::default(),
        reserved: Default::default(),
        boot: id(66 + zone),
        foreign: 2,
    };
    world.apply_as_node(Command::Host(HostCommand::Grant(Box::new(grant)))).unwrap();
}

/// Reports VM `n`'s observed state. If the VM is being deleted, it also reports the machine as released.
pub fn report_state(world: &mut World, n: u128, observed: ObservedState, failure: Option<Failure>) {
    let row = world.state.instance_of(id(n)).unwrap();
    let released = world.state.vms[&id(n)].deleting;
    let report = Report { failure, released, ..Report::new(row.id, row.fence, observed) };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
}

/// Creates a VM, places it in the zone and reports it as running.
pub fn run_rented_vm(world: &mut World, n: u128, spec: VmSpec) {
    create(world, n, spec).unwrap();
    place(world, n, ZONE);
    report_state(world, n, ObservedState::Running, None);
}

/// The type and price of VM `n`'s machine, such as `m1 0.01/h`.
pub fn machine(state: &State, n: u128) -> Option<String> {
    let rental = state.instance_of(id(n))?.rental.as_ref()?;
    Some(format!("{} {}", rental.machine_type, format_per_hour(rental.price_micros_per_hour)))
}

/// Checks the machine type that a VM gets, or the reason why it gets none. The placement must agree with
/// `State::rental`.
fn assert_rental(mut world: World, spec: VmSpec, expected: &str) {
    create(&mut world, 1, spec).unwrap();
    let found = world.state.rental(&world.state.vms[&id(1)], &world.state.hosts[&id(ZONE)]);
    place(&mut world, 1, ZONE);
    let placed = machine(&world.state, 1);
    match found {
        Ok(_) => assert_eq!(placed.as_deref(), Some(expected)),
        Err(reason) => assert_eq!((reason.as_str(), placed), (expected, None)),
    }
}

pub fn with_provider() -> World {
    let mut world = World::new();
    world.add_provider();
    world
}

#[test]
fn unknown_provider_cannot_be_offered() {
    let allowance = Allowance { vm_price_micros_per_hour: 1, price_micros_per_hour: 1 };
    let refused = with_provider().offer("cluod", allowance).unwrap_err();
    assert_eq!(refused.message, "there is no provider cluod");
}

#[test]
fn the_cheapest_machine_that_is_allowed_is_rented() {
    let sized = |vcpus, memory_mib| VmSpec { vcpus, memory_mib, ..rented_spec(90_000) };
    let with_policy = |rent: RentalPolicy| VmSpec {
        rent: Some(RentalPolicy { price_max_micros_per_hour: 90_000, ..rent }),
        ..spec()
    };
    let text = |text: &str| Some(text.to_owned());
    // The VM's spec, and the machine that it gets or the reason why the zone is unsuitable.
    let cases = [
        (spec(), "rented, which the VM does not allow (see --rent)"),
        (sized(1, 256), "m1 0.01/h"),
        (sized(1, 600), "m2 0.03/h"),
        (sized(4, 256), "too expensive (m4 costs 0.05/h)"),
        (sized(8, 256), "without a machine type of this size"),
        (rented_spec(9_999), "too expensive (m1 costs 0.01/h)"),
        (
            with_policy(RentalPolicy { machine_type: text("m2"), ..RentalPolicy::default() }),
            "m2 0.03/h",
        ),
        (
            with_policy(RentalPolicy { machine_type: text("x9"), ..RentalPolicy::default() }),
            "without machine type x9 in this size",
        ),
        (
            with_policy(RentalPolicy { region: text("south"), ..RentalPolicy::default() }),
            "not the requested provider, region or zone",
        ),
        (
            with_policy(RentalPolicy { zone: text("north-11"), ..RentalPolicy::default() }),
            "m1 0.01/h",
        ),
    ];
    for (spec, expected) in cases {
        assert_rental(with_provider(), spec, expected);
    }
    let mut unpriced = World::new();
    unpriced.apply_as_admin(Command::Provider(create_provider(1, "cloud", &[ZONE]))).unwrap();
    unpriced.set_spend_limits(90_000, 90_000);
    assert_rental(unpriced, rented_spec(90_000), "without known prices");
    let mut refused = with_provider();
    let reason = Some("expired".to_owned());
    refused
        .apply_as_node(Command::Provider(ProviderCommand::Refused { provider: id(1), reason }))
        .unwrap();
    assert_rental(
        refused,
        rented_spec(90_000),
        "at a provider that refuses its credentials (expired)",
    );
}

fn set_price(region: &str, machine_type: &str, price: Option<u64>) -> ProviderCommand {
    let (region, machine_type) = (region.to_owned(), machine_type.to_owned());
    ProviderCommand::SetPrice {
        provider: id(1),
        region,
        machine_type,
        price_micros_per_hour: price,
    }
}

fn adjust(percent: i32) -> ProviderCommand {
    ProviderCommand::AdjustPrices { provider: id(1), percent }
}

#[test]
fn price_corrections_apply_and_survive_a_refresh() {
    let set = |machine, price| set_price("north", machine, price);
    // An admin's corrections, and the machine that a VM then gets. `adjust` changes list prices by a percentage and
    // replaces the previous adjustment. `set` fixes one type's price, which is then not adjusted.
    let cases = [
        (vec![], "m1 0.01/h"),
        (vec![adjust(-12)], "m1 0.0088/h"),
        (vec![adjust(-12), adjust(0)], "m1 0.01/h"),
        (vec![adjust(900)], "too expensive (m1 costs 0.10/h)"),
        // Another type becomes the cheapest.
        (vec![set("m1", Some(40_000))], "m2 0.03/h"),
        (vec![set("m1", Some(40_000)), adjust(-50)], "m2 0.015/h"),
        (vec![adjust(50), set("m4", Some(9_000))], "m4 0.009/h"),
        (vec![set("m4", Some(9_000)), set("m4", None)], "m1 0.01/h"),
        // `m0` has no list price, so it is chosen only after one is set.
        (vec![set("m0", Some(1))], "m0 0.000001/h"),
    ];
    for (corrections, expected) in cases {
        let mut world = with_provider();
        let refresh_offers = |world: &mut World, priced_wall_ms| {
            let (provider, region) = (id(1), "north".to_owned());
            let mut offers = world.state.regions[&(provider, region.clone())].offers.clone();
            let unpriced = Offer {
                price_micros_per_hour: 0,
                machine_type: "m0".to_owned(),
                ..offers[0].clone()
            };
            offers.retain(|offer| offer.machine_type != "m0");
            offers.push(unpriced);
            let command = ProviderCommand::Offers {
                provider,
                region,
                offers,
                priced_wall_ms,
                tariff: Default::default(),
            };
            world.apply_as_node(Command::Provider(command)).unwrap();
        };
        refresh_offers(&mut world, 2);
        for correction in corrections {
            world.apply_as_admin(Command::Provider(correction)).unwrap();
        }
        refresh_offers(&mut world, 3);
        assert_rental(world, rented_spec(90_000), expected);
    }
    // An invalid correction, and the field that the error names.
    for (invalid, field) in [
        (adjust(-100), "percent"),
        (set_price("south", "m1", Some(1)), "region"),
        (set_price("north", "x9", Some(1)), "machine"),
        (set_price("north", "m1", Some(0)), "price_micros_per_hour"),
    ] {
        let refused = with_provider().apply_as_admin(Command::Provider(invalid)).unwrap_err();
        assert_eq!(refused.violations[0].field, field, "{refused:?}");
    }
}

#[test]
fn prices_are_in_the_currency_that_was_chosen() {
    let set = |code: &str, dollar_micros| {
        let code = code.to_owned();
        Command::Provider(ProviderCommand::SetCurrency { code, dollar_micros })
    };
    let mut world = World::new();
    // The currency, the price of a dollar in millionths of it, and the field that is refused.
    for (code, dollar_micros, field) in [
        ("eur", 920_000, "code"),
        ("EURO", 920_000, "code"),
        ("EUR", 0, "dollar_micros"),
        ("USD", 920_000, "dollar_micros"),
    ] {
        let refused = world.apply_as_admin(set(code, dollar_micros)).unwrap_err();
        assert_eq!(refused.violations[0].field, field, "{refused:?}");
    }
    for code in ["JPY", "EUR"] {
        world.apply_as_admin(set(code, 920_000)).unwrap();
        assert_eq!(world.state.currencies.keys().collect::<Vec<_>>(), [code]);
    }
    world.add_provider();
    create(&mut world, 1, rented_spec(90_000)).unwrap();
    place(&mut world, 1, ZONE);
    // Another currency would change the value of the prices and limits that admins have entered.
    let refused = world.apply_as_admin(set("USD", 1_000_000)).unwrap_err();
    let reason = "provider cloud has prices or limits in EUR; remove them first";
    assert_eq!((refused.reason, &*refused.message), (Reason::CurrencyInUse, reason));
    world.apply_as_admin(set("EUR", 950_001)).unwrap();
    create(&mut world, 2, rented_spec(90_000)).unwrap();
    place(&mut world, 2, ZONE);
    let machines = [1, 2].map(|n| machine(&world.state, n).unwrap());
    // The list price of 0.01 dollars at the newest rate, rounded up.
    assert_eq!(machines, ["m1 0.009501/h", "m1 0.009501/h"]);
}

/// An unrelated command must not accept a large price change, which the admin has not reviewed.
#[test]
fn only_a_provider_update_accepts_changed_prices() {
    let (provider, region) = (id(1), "north".to_owned());
    // A command, and whether it advances `updated`, the revision at which an admin last accepted the prices.
    for (command, accepts) in [
        (
            ProviderCommand::Update {
                provider,
                credentials: None,
                limit: None,
                etag: None,
                budget_micros: Default::default(),
                options: None,
                regions: None,
            },
            true,
        ),
        (
            ProviderCommand::MapImage { provider, region, image: id(1), provider_image_id: None },
            false,
        ),
        (adjust(-12), false),
        (set_price("north", "m1", Some(1)), false),
    ] {
        let (mut world, what) = (with_provider(), format!("{command:?}"));
        let before = world.state.providers[&provider].updated;
        world.apply_as_admin(Command::Provider(command)).unwrap();
        assert_eq!(world.state.providers[&provider].updated > before, accepts, "{what}");
    }
}

#[test]
fn placements_in_one_entry_respect_the_spending_limits() {
    // The project's limit, the provider's limit, and how many VMs at 0.01/h get a machine.
    let cases = [
        (100_000, Spend { vcpus: 16, price_micros_per_hour: 200_000 }, 5),
        (20_000, Spend { vcpus: 16, price_micros_per_hour: 200_000 }, 2),
        (100_000, Spend { vcpus: 3, price_micros_per_hour: 200_000 }, 3),
        (100_000, Spend { vcpus: 16, price_micros_per_hour: 19_999 }, 1),
    ];
    for (project, limit, expected) in cases {
        let mut world = with_provider();
        world.set_spend_limits(10_000, project);
        let update = ProviderCommand::Update {
            provider: id(1),
            credentials: None,
            limit: Some(limit),
            etag: None,
            budget_micros: Default::default(),
            options: None,
            regions: None,
        };
        world.apply_as_admin(Command::Provider(update)).unwrap();
        for n in 1..=5 {
            create(&mut world, n, rented_spec(10_000)).unwrap();
        }
        // One entry proposes all five placements. Each would fit by itself.
        let rows =
            (1..=5).map(|n| PlacementProposal { vm: id(n), instance: id(200 + n), host: id(ZONE) });
        world.apply_as_node(Command::Instance(InstanceCommand::Place(rows.collect()))).unwrap();
        assert_eq!(world.state.instances_on(id(ZONE)).count(), expected, "{project} {limit:?}");
        let rented = world.state.provider_spend(id(1));
        assert_eq!(rented.price_micros_per_hour, 10_000 * expected as u64);
    }
}

#[test]
fn refused_machine_is_replaced_by_another_type_or_zone() {
    let mut world = with_provider();
    grant_default_zone(&mut world);
    create(&mut world, 1, rented_spec(90_000)).unwrap();
    place(&mut world, 1, ZONE);
    // A rental's `since` is part of the idempotency key for the cloud, so another machine needs a newer one.
    let first = world.state.instance_of(id(1)).unwrap().rental.clone().unwrap();
    let message = "InsufficientInstanceCapacity".to_owned();
    let failure = Failure { permanent: false, message, refused: true };
    report_state(&mut world, 1, ObservedState::Absent, Some(failure));
    assert_eq!(machine(&world.state, 1), None);
    assert_eq!(world.state.provider_spend(id(1)), Spend::default());
    // This zone now uses the next type, and the other zone still uses the first.
    place(&mut world, 1, ZONE);
    let second = world.state.instance_of(id(1)).unwrap().rental.clone().unwrap();
    assert_eq!((&*second.machine_type, second.since > first.since), ("m2", true), "the key is new");
    create(&mut world, 2, rented_spec(90_000)).unwrap();
    place(&mut world, 2, 12);
    assert_eq!(machine(&world.state, 2).as_deref(), Some("m1 0.01/h"));
    // The refused type is tried again later.
    world.tick(600_000);
    create(&mut world, 3, rented_spec(90_000)).unwrap();
    place(&mut world, 3, ZONE);
    assert_eq!(machine(&world.state, 3).as_deref(), Some("m1 0.01/h"));
}

/// A report that the machine is absent may predate the deletion, so only a confirmed release ends the rental.
#[test]
fn only_a_release_ends_a_rental() {
    let permanent_failure =
        || Failure { permanent: true, message: "no image".to_owned(), refused: false };
    let full = || Failure { refused: true, ..permanent_failure() };
    let locked = || Failure { permanent: false, ..permanent_failure() };
    // Each report says that the machine is absent. Columns: the case, the reported failure, whether the release is
    // confirmed, whether the VM is then deleted, and how many failures count against the deletion (operation 900).
    for (what, failure, released, is_deleted, failures) in [
        ("it cannot be made", Some(permanent_failure()), false, false, 1),
        ("it is refused", Some(full()), false, false, 1),
        ("it is locked", Some(locked()), false, false, 0),
        ("it is not listed", None, false, false, 0),
        ("it is released", None, true, true, 0),
    ] {
        let mut world = with_provider();
        grant_default_zone(&mut world);
        create(&mut world, 1, rented_spec(90_000)).unwrap();
        place(&mut world, 1, ZONE);
        let delete = VmCommand::Delete { vm: id(1), operation: id(900), etag: None, now: false };
        world.apply_as_admin(Command::Vm(delete)).unwrap();
        let row = world.state.instance_of(id(1)).unwrap().clone();
        let reason = failure.as_ref().map(|failure| failure.message.clone());
        let report =
            Report { failure, released, ..Report::new(row.id, row.fence, ObservedState::Absent) };
        world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![report]))).unwrap();
        assert_eq!(world.state.vms.get(&id(1)).is_none(), is_deleted, "{what}");
        assert_eq!(world.state.operations[&id(900)].failures, failures, "{what}");
        if !is_deleted {
            assert_eq!(world.state.next_action(&row), Action::Release, "{what}");
            assert_eq!(world.state.instance_of(id(1)).unwrap().failure, reason, "{what}");
        }
    }
}

#[test]
fn machine_terminated_externally_is_replaced_only_on_request() {
    // The failover policy, and the instance's phase afterwards. `None`: it is dropped, so the VM is placed again.
    for (failover, expected) in [(Failover::Stay, Some(Phase::Failed)), (Failover::Rebuild, None)] {
        let mut world = with_provider();
        grant_default_zone(&mut world);
        run_rented_vm(&mut world, 1, VmSpec { failover, ..rented_spec(90_000) });
        let before = world.state.instance_of(id(1)).unwrap().rental.clone().unwrap();
        assert!(world.state.has_machine(id(1), before.since));
        report_state(&mut world, 1, ObservedState::Absent, None);
        assert!(!world.state.has_machine(id(1), before.since));
        let row = world.state.instance_of(id(1)).cloned();
        assert_eq!(row.as_ref().map(|row| row.phase), expected, "{failover:?}");
        let Some(row) = row else { continue };
        assert_eq!(world.state.next_action(&row), Action::Idle);
        assert_eq!(
            world.state.provider_spend(id(1)),
            Spend::default(),
            "the machine is no longer counted"
        );
        // A start rents another machine, if the limits still allow it.
        world
            .apply_as_admin(Command::Vm(VmCommand::Start { vm: id(1), operation: id(900) }))
            .unwrap();
        // The project's limit per VM, and the machine that the VM gets.
        for (vm_price_max, expected) in [(9_999, None), (10_000, Some("m1 0.01/h"))] {
            world.set_spend_limits(vm_price_max, 100_000);
            place(&mut world, 1, ZONE);
            assert_eq!(machine(&world.state, 1).as_deref(), expected, "for {vm_price_max}");
        }
        let row = world.state.instance_of(id(1)).unwrap();
        assert_eq!(world.state.next_action(row), Action::Prepare);
        assert!(row.rental.as_ref().unwrap().since > before.since, "the key is new");
    }
}

/// An instance keeps the image name that it was placed with, so it would otherwise fail for ever.
#[test]
fn start_chooses_a_new_machine_after_a_permanent_failure() {
    let mut world = with_provider();
    grant_default_zone(&mut world);
    create(&mut world, 1, rented_spec(90_000)).unwrap();
    place(&mut world, 1, ZONE);
    let message = "there is no image tiny".to_owned();
    let failure = Failure { permanent: true, message, refused: false };
    report_state(&mut world, 1, ObservedState::Absent, Some(failure));
    assert_eq!(world.state.instance_of(id(1)).map(|row| row.phase), Some(Phase::Failed));
    assert_eq!(world.state.provider_spend(id(1)), Spend::default());
    let (region, image_name) = ("north".to_owned(), Some("img-1".to_owned()));
    let map = ProviderCommand::MapImage {
        provider: id(1),
        region,
        image: id(1),
        provider_image_id: image_name,
    };
    world.apply_as_admin(Command::Provider(map)).unwrap();
    world.apply_as_admin(Command::Vm(VmCommand::Start { vm: id(1), operation: id(900) })).unwrap();
    place(&mut world, 1, ZONE);
    let rental = world.state.instance_of(id(1)).unwrap().rental.clone();
    assert_eq!(rental.map(|rental| rental.image.clone()).as_deref(), Some("img-1"));
}

/// Sets the number of CPUs in VM 1's spec.
pub fn resize(world: &mut World, vcpus: u32) -> Result<(), Rejected> {
    let patch = Box::new(SpecPatch { vcpus: Some(vcpus), ..SpecPatch::default() });
    world.apply_as_admin(Command::Vm(VmCommand::Update { vm: id(1), patch, etag: None })).map(drop)
}

/// Otherwise a project could exceed its limit by shrinking the specs of running VMs.
#[test]
fn shrunk_vm_keeps_its_price_until_it_restarts() {
    let mut world = with_provider();
    grant_default_zone(&mut world);
    run_rented_vm(&mut world, 1, VmSpec { vcpus: 2, ..rented_spec(90_000) });
    let assert_spend = |world: &World, vcpus, price_micros_per_hour, when: &str| {
        let expected = Spend { vcpus, price_micros_per_hour };
        assert_eq!(world.state.provider_spend(id(1)), expected, "{when}");
    };
    for vcpus in [1, 2, 1] {
        resize(&mut world, vcpus).unwrap();
        assert_spend(&world, 2, 30_000, "before the start");
    }
    let (row, vm) = (world.state.instance_of(id(1)).unwrap(), &world.state.vms[&id(1)]);
    let seen = Report::new(row.id, row.fence, ObservedState::Running);
    // Reporting the spec's current generation means that the guest has restarted in the new size.
    let started = Report { generation: Some(vm.generation), ..seen };
    world.apply_as_node(Command::Instance(InstanceCommand::Report(vec![started]))).unwrap();
    assert_spend(&world, 1, 10_000, "after the start");
    resize(&mut world, 2).unwrap();
    assert_spend(&world, 2, 30_000, "larger");
    resize(&mut world, 1).unwrap();
    assert_spend(&world, 1, 10_000, "as before");
}

#[test]
fn resizing_a_rented_vm_changes_its_machine_type() {
    let mut world = with_provider();
    grant_default_zone(&mut world);
    run_rented_vm(&mut world, 1, rented_spec(90_000));
    resize(&mut world, 2).unwrap();
    assert_eq!(machine(&world.state, 1).as_deref(), Some("m2 0.03/h"));
    let refused = resize(&mut world, 4).unwrap_err();
    let reason = "host z11 cannot run the VM in this size: it is too expensive (m4 costs 0.05/h)";
    assert_eq!((refused.reason, &*refused.message), (Reason::HostUnfit, reason));
    // Undoing the resize before the next start restores the old price.
    resize(&mut world, 1).unwrap();
    assert_eq!(machine(&world.state, 1).as_deref(), Some("m1 0.01/h"));
}

/// After a recovery the old cluster may still run and claim the same machines. Clouds do not check fencing tokens.
#[test]
fn after_a_recovery_nothing_is_rented_until_an_admin_confirms() {
    let mut world = with_provider();
    grant_default_zone(&mut world);
    run_rented_vm(&mut world, 1, rented_spec(90_000));
    let recovery = NewEpoch {
        node: (*world.state.nodes[&1]).clone(),
        epoch: 2,
        credentials: Vec::new(),
        tokens: Vec::new(),
    };
    world.state = world.state.with_single_member(recovery, 1);
    assert_eq!(world.state.hosts[&id(ZONE)].status, Status::Unattended);
    let host = world.state.hosts[&id(ZONE)].clone();
    let grant = |world: &mut World| {
        let (capacity, reserved) = Default::default();
        let (name, driver) = (host.name.clone(), host.driver.clone());
        let (boot, foreign) = (id(77), 0);
        let grant = Grant { host: host.id, name, driver, capacity, reserved, boot, foreign };
        world.apply_as_node(Command::Host(HostCommand::Grant(Box::new(grant)))).map(drop)
    };
    let refused = grant(&mut world).unwrap_err().message;
    assert!(refused.ends_with("run `novacron provider confirm cloud`"), "{refused}");
    create(&mut world, 2, rented_spec(90_000)).unwrap();
    place(&mut world, 2, ZONE);
    assert_eq!(machine(&world.state, 2), None);
    world.apply_as_admin(Command::Provider(ProviderCommand::Confirm { provider: id(1) })).unwrap();
    grant(&mut world).unwrap();
    place(&mut world, 2, ZONE);
    assert_eq!(machine(&world.state, 2).as_deref(), Some("m1 0.01/h"));
}

/// Several requests may be refused at once, each with a different message.
#[test]
fn the_first_refusal_of_credentials_is_kept() {
    let mut world = with_provider();
    // In sequence: the reported refusal (`None`: the credentials work again), and the one that is stored.
    for (reason, expected) in [
        (Some("at 12:01"), Some("at 12:01")),
        (Some("at 12:02"), Some("at 12:01")),
        (None, None),
        (Some("at 12:03"), Some("at 12:03")),
    ] {
        let reason = reason.map(str::to_owned);
        world
            .apply_as_node(Command::Provider(ProviderCommand::Refused { provider: id(1), reason }))
            .unwrap();
        assert_eq!(world.state.providers[&id(1)].refusal.as_deref(), expected);
    }
}

#[test]
fn account_is_unique_and_can_be_deleted_only_when_empty() {
    let mut world = with_provider();
    let reason = "region north of account 1234 belongs to provider cloud already; use that one";
    for url in ["", "https://another.name/"] {
        let mut again = create_provider(2, "again", &[21]);
        if let ProviderCommand::Create { endpoint, .. } = &mut again {
            *endpoint = url.to_owned();
        }
        let twice = world.apply_as_admin(Command::Provider(again)).unwrap_err();
        assert_eq!((twice.reason, &*twice.message), (Reason::NameTaken, reason), "{url}");
    }
    let zone = &world.state.hosts[&id(ZONE)];
    assert!(
        !zone.supports(Capability::Migrate),
        "a zone cannot migrate before its driver has reported"
    );
    // A zone cannot be removed without its provider.
    let alone =
        world.apply_as_admin(Command::Host(HostCommand::Remove { host: id(ZONE) })).unwrap_err();
    assert_eq!(alone.reason, Reason::HostInUse);
    grant_default_zone(&mut world);
    assert_eq!(world.state.hosts[&id(ZONE)].zone().unwrap().foreign, 2);
    run_rented_vm(&mut world, 1, rented_spec(90_000));
    let delete = || Command::Provider(ProviderCommand::Delete { provider: id(1), abandon: false });
    let used = world.apply_as_admin(delete()).unwrap_err();
    assert_eq!(used.message, "1 VMs run at provider cloud; delete them first");
    world
        .apply_as_admin(Command::Vm(VmCommand::Delete {
            vm: id(1),
            etag: None,
            operation: id(9),
            now: false,
        }))
        .unwrap();
    report_state(&mut world, 1, ObservedState::Absent, None);
    world.apply_as_admin(delete()).unwrap();
    let left = (world.state.hosts.contains_key(&id(ZONE)), world.state.regions.len());
    assert_eq!(left, (false, 0));
    let offers = &world.state.projects[&name("default")].offers;
    assert!(offers.providers.is_empty(), "a new provider with this name must not be offered");
}
