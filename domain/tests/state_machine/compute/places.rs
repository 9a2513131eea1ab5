//! Rules for places: the countries, agreements and round trips that a VM demands, and the territories and locations
//! that they name.
//!
//! Rules are written as words: `eu` or `DE` is a country, `+hipaa` an agreement, and `office=30` a round trip. The date
//! is 14 November 2023. The cluster has the hosts 1 to 3; the provider's zones are the hosts 11 and 12.

use novacron_domain::{
    Revision,
    credential::CredentialCommand,
    envelope::Command,
    host::HostCommand,
    id::Digest,
    image::ImageCommand,
    instance::{InstanceCommand, ObservedState, PlacementProposal},
    limit,
    location::{LocationCommand, Origin, Position},
    operation::CopyOverrides,
    patch::Patch,
    principal::{Principal, Role},
    project::ProjectCommand,
    provider::ProviderCommand,
    rejected::{Reason, Rejected},
    scope::Scope,
    snapshot::SnapshotCommand,
    territory::{TerritoryCommand, country_code},
    vm::{
        Adoption, Desired, PlacementRules, SpecPatch, VmCommand, VmSpec, demand_refusal,
        vm_demand_refusal,
    },
    volume::VolumeCommand,
};

use crate::{
    compute::disks::{add_running_vms, attach, create, place, report, volume},
    money::cost_steps::update,
    world::{World, id, name, rented_spec, spec},
};

/// The lease time at which 15 November begins in UTC.
const MIDNIGHT_MS: u64 = 6_400_000;

fn rules(words: &str) -> PlacementRules {
    let mut rules = PlacementRules::default();
    for word in words.split_whitespace() {
        match (word.strip_prefix('+'), word.split_once('=')) {
            (Some(agreement), _) => drop(rules.attested.insert(name(agreement))),
            (_, Some((to, ms))) => drop(rules.latency_ms.insert(name(to), ms.parse().unwrap())),
            _ => drop(rules.countries.insert(word.to_owned())),
        }
    }
    rules
}

fn demanding(words: &str) -> VmSpec {
    VmSpec { placement: rules(words), ..spec() }
}

fn pooled(words: &str) -> VmSpec {
    VmSpec { pool: Some(name("fast")), ..demanding(words) }
}

/// Sets labels, written `KEY=VALUE`. A key without a value is removed.
pub(crate) fn label(world: &mut World, host: u128, labels: &str) {
    let labels = labels.split_whitespace().map(|word| match word.split_once('=') {
        Some((key, value)) => (name(key).into(), Some(value.to_owned())),
        None => (name(word).into(), None),
    });
    let command = HostCommand::Label { host: id(host), labels: labels.collect() };
    world.apply_as_admin(Command::Host(command)).unwrap();
}

/// A cluster whose hosts have these labels. Those in `with_pool` have the pool `fast`.
fn cluster(labels: [&str; 3], with_pool: &[u128]) -> World {
    let mut world = World::new();
    (1..).zip(labels).for_each(|(host, labels)| label(&mut world, host, labels));
    with_pool.iter().for_each(|host| report_pools(&mut world, *host, true));
    world
}

fn report_pools(world: &mut World, host: u128, has_pool: bool) {
    let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
    let pools = has_pool.then(|| (name("fast"), id(7))).into_iter().collect();
    world.apply_as_node(Command::Host(HostCommand::Pools { host, fence, pools })).unwrap();
}

fn creation(project: &str, spec: VmSpec) -> Command {
    let (vm, project, name, operation) = (id(1), name(project), name("vm1"), id(101));
    Command::Vm(VmCommand::Create { vm, project, name, spec: spec.into(), start: true, operation })
}

fn set_rules(world: &mut World, words: &str) {
    let spec = VmSpec { placement: rules(words), ..VmSpec::clone(&world.state.vms[&id(1)].spec) };
    let patch = Box::new(SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() });
    world.apply_as_admin(Command::Vm(VmCommand::Update { vm: id(1), patch, etag: None })).unwrap();
}

fn set_territory(world: &mut World, it: &str, add: &str, remove: &str) -> Result<(), Rejected> {
    let [add, remove] =
        [add, remove].map(|codes| codes.split_whitespace().map(str::to_owned).collect());
    let set = TerritoryCommand::Set { name: name(it), add, remove };
    world.apply_as_admin(Command::Territory(set)).map(drop)
}

/// Creates or changes the location `office`.
fn set_office(
    world: &mut World,
    at: Patch<Position>,
    address: Patch<String>,
    ms: &[(Origin, Option<u32>)],
) -> Result<(), Rejected> {
    let set = LocationCommand::Set { name: name("office"), at, address, ms: ms.to_vec() };
    world.apply_as_admin(Command::Location(set)).map(drop)
}

fn override_ms(world: &mut World, ms: &[(Origin, Option<u32>)]) -> Result<(), Rejected> {
    set_office(world, Patch::Keep, Patch::Keep, ms)
}

fn host(n: u128) -> Origin {
    Origin::Host(id(n))
}

fn north() -> Origin {
    Origin::Region(id(1), "north".to_owned())
}

/// The misplacement of VM 1; empty if there is none.
fn misplacement(world: &World) -> String {
    world.state.misplacement(&world.state.vms[&id(1)]).unwrap_or_default()
}

#[track_caller]
fn check_refused<T: std::fmt::Debug>(result: Result<T, Rejected>, reason: Reason, text: &str) {
    let refused = result.unwrap_err();
    assert_eq!(refused.reason, reason, "{refused}");
    assert!(refused.message.contains(text), "{refused}");
}

/// Checks why host 1, with these labels and 20 ms from `office`, refuses the rules, and that `Place` agrees.
#[track_caller]
fn check(labels: &str, words: &str, expected: &str) {
    let mut world = cluster([labels, "", ""], &[]);
    override_ms(&mut world, &[(host(1), Some(20))]).unwrap();
    let refusal = demand_refusal(&world.state, &rules(words), &world.state.hosts[&id(1)]);
    assert_eq!(refusal.unwrap_or_default(), expected);
    create(&mut world, 1, demanding(words));
    place(&mut world, id(1), 1);
    assert_eq!(world.state.instance_of(id(1)).is_some(), expected.is_empty());
}

#[test]
fn country_is_the_label_of_the_host() {
    check("country=DE", "DE", "");
    check("country=de", "eu", "");
    check("country=NO", "eu", "in NO instead of eu");
    check("country=NO", "eea", "");
    check("country=CH", "CH eu", "");
    check("country=GB", "CH eea", "in GB instead of CH or eea");
    check("country=BR", "adequate", "");
    check("country=IS", "adequate", "");
    check("country=US", "adequate", "in US instead of adequate");
    for labels in ["", "country=Germany", "country=eu"] {
        check(labels, "eu", "without a country code in label country");
    }
    // Whether a transfer is lawful is not checked: any named country passes, and the label is believed.
    check("country=KP", "KP eu", "");
    check("country=DE region=us-east-1", "eu", "");
}

#[test]
fn agreement_is_a_date_that_has_not_passed() {
    check("hipaa=2027-12-31", "+hipaa", "");
    check("hipaa=2023-11-14", "+hipaa", "");
    check("hipaa=2023-11-13", "+hipaa", "without agreement hipaa after 2023-11-13");
    check("hipaa=2027-12-31", "+hipaa +soc2", "without agreement soc2");
    for value in ["", "true", "2027-02-30", "31.12.2027", "2027-12-31T00:00"] {
        let expected = "without a date such as 2027-12-31 in label hipaa";
        check(&format!("hipaa={value}"), "+hipaa", expected);
    }
    // An agreement's content is not checked, so any name is accepted.
    check("handshake=2027-12-31", "+handshake", "");
}

#[test]
fn round_trip_is_the_number_in_the_location() {
    check("", "office=20", "");
    check("", "office=19", "more than 19 ms from office");
    let mut world = World::new();
    override_ms(&mut world, &[(host(1), Some(20))]).unwrap();
    let refusal = demand_refusal(&world.state, &rules("office=99"), &world.state.hosts[&id(2)]);
    assert_eq!(refusal.unwrap(), "without a known round trip to office");
    // The guest's own network is not checked: this one has no NIC.
    let world = add_running_vms(world, &[(1, 1)], &demanding("office=20"));
    assert!(world.state.vms[&id(1)].spec.nics.is_empty());
    assert_eq!(misplacement(&world), "");
}

#[test]
fn unknown_places_and_excessive_rules_are_refused() {
    let many: String = (0..=limit::DEMANDS_MAX).map(|n| format!("+a{n} ")).collect();
    for (words, expected) in [
        ("uk", "spec.placement.countries: there is no country uk; did you mean GB?"),
        ("emea", "there is no country emea; use a code by ISO 3166-1"),
        ("de", "write de as DE"),
        ("paris=20", "there is no location paris; create it with `novacron location set`"),
        ("office=0", "latency_ms.office: is 0; it must be 1 to 10000"),
        (&many, "spec.placement.attested: has 33 entries; at most 32"),
    ] {
        let mut world = World::new();
        override_ms(&mut world, &[]).unwrap();
        let result = world.apply_as_admin(creation("default", demanding(words)));
        check_refused(result, Reason::Invalid, expected);
    }
    let resolved = ["de", "Eu"].map(|text| World::new().state.resolve_country(text).unwrap());
    assert_eq!(resolved, ["DE", "eu"]);
}

#[test]
fn members_of_a_project_need_no_offered_labels() {
    let mut world = World::new();
    world.apply_as_admin(Command::Project(ProjectCommand::Create { name: name("red") })).unwrap();
    let member = CredentialCommand::Create {
        credential: id(9),
        name: name("member"),
        role: Role::Operator,
        scope: Scope::Project(name("red")),
        secret_sha256: Digest::sha256(b"member"),
        expires_wall_ms: 0,
        only: None,
        is_invitation: false,
    };
    world.apply_as_admin(Command::Credential(member)).unwrap();
    override_ms(&mut world, &[]).unwrap();
    let create = creation("red", demanding("eu +hipaa office=30"));
    world.apply(Principal::Credential(id(9)), None, create).reply.unwrap();
    assert_eq!(world.state.vms_with_demands().count(), 1);
}

#[test]
fn vm_stays_and_is_misplaced_when_its_host_no_longer_fits() {
    let check = |change: fn(&mut World), expected: &str| {
        let mut world = cluster(["country=DE hipaa=2023-11-14", "", ""], &[]);
        override_ms(&mut world, &[(host(1), Some(20))]).unwrap();
        let mut world = add_running_vms(world, &[(1, 1)], &demanding("eu +hipaa office=30"));
        change(&mut world);
        assert_eq!(misplacement(&world), expected);
        assert_eq!(world.state.instance_of(id(1)).unwrap().host, id(1));
    };
    check(|world| world.tick(MIDNIGHT_MS - 1 - world.now_ms), "");
    check(
        |world| world.tick(MIDNIGHT_MS - world.now_ms),
        "its host is without agreement hipaa after 2023-11-14",
    );
    check(|world| label(world, 1, "country=US"), "its host is in US instead of eu");
    check(|world| set_territory(world, "eu", "", "DE").unwrap(), "its host is in DE instead of eu");
    check(|world| set_rules(world, "FR"), "its host is in DE instead of FR");
    check(
        |world| override_ms(world, &[(host(1), Some(31))]).unwrap(),
        "its host is more than 30 ms from office",
    );
}

#[test]
fn migration_follows_the_current_rules() {
    let world = cluster(["country=DE", "country=US", "country=FR"], &[]);
    let mut world = add_running_vms(world, &[(1, 1)], &demanding("US eu"));
    // The instance keeps the spec that it was started with.
    set_rules(&mut world, "eu");
    let migrate = |to| {
        let (vm, overrides, operation) = (id(1), CopyOverrides::default(), id(50));
        Command::Vm(VmCommand::Migrate { vm, to, overrides, priority: 0, operation })
    };
    let expected = "host h2 cannot run VM vm1: it is in US instead of eu";
    check_refused(world.apply_as_admin(migrate(Some(id(2)))), Reason::HostUnfit, expected);
    world.apply_as_admin(migrate(None)).unwrap();
    for (target, is_reserved) in [(2, false), (3, true)] {
        let proposal = PlacementProposal { vm: id(1), instance: id(60), host: id(target) };
        world.apply_as_node(Command::Instance(InstanceCommand::Reserve(vec![proposal]))).unwrap();
        assert_eq!(world.state.secondary_of(id(1)).is_some(), is_reserved);
    }
    // The target would not meet a rule that is added now.
    let stricter = update(1, demanding("DE"));
    check_refused(world.apply_as_admin(stricter), Reason::VmBusy, "is busy with operation");
}

#[test]
fn disks_enter_a_pool_only_if_all_its_hosts_fit() {
    let own = "country=DE hipaa=2027-12-31";
    for (other, expected) in [
        ("country=FR hipaa=2024-01-01", ""),
        ("country=US hipaa=2024-01-01", "in US instead of eu"),
        ("hipaa=2024-01-01", "without a country code in label country"),
        ("country=FR", "without agreement hipaa"),
        ("country=FR hipaa=2023-11-13", "without agreement hipaa after 2023-11-13"),
    ] {
        // Round trips do not apply to pools, and host 3 does not have the pool.
        let words = "eu +hipaa office=30";
        let cluster = || {
            let mut world = cluster([own, other, "country=CN"], &[1, 2]);
            override_ms(&mut world, &[(host(1), Some(20))]).unwrap();
            world
        };
        let mut world = cluster();
        create(&mut world, 1, pooled(words));
        place(&mut world, id(1), 1);
        assert_eq!(world.state.instance_of(id(1)).is_some(), expected.is_empty(), "{other}");

        for change in [move_disks, attach_pooled_volume, move_attached_volume] {
            let result = change(&mut add_running_vms(cluster(), &[(1, 1)], &demanding(words)));
            let text = format!("pool fast is shared with a host {expected};");
            match expected {
                "" => result.unwrap(),
                _ => check_refused(result, Reason::HostUnfit, &text),
            }
        }
    }
}

fn move_disks(world: &mut World) -> Result<(), Rejected> {
    let command = VmCommand::MoveDisks {
        vm: id(1),
        pool: Some(name("fast")),
        operation: id(50),
        encrypt: false,
    };
    world.apply_as_admin(Command::Vm(command)).map(drop)
}

fn attach_pooled_volume(world: &mut World) -> Result<(), Rejected> {
    volume(world, 1, Some("fast")).unwrap();
    attach(world, 1, 1).map(drop)
}

fn move_attached_volume(world: &mut World) -> Result<(), Rejected> {
    volume(world, 1, None).unwrap();
    attach(world, 1, 1).unwrap();
    report(world, id(1), ObservedState::Running, 1);
    let command = VolumeCommand::Move {
        volume: id(1),
        pool: Some(name("fast")),
        operation: id(50),
        encrypt: false,
    };
    world.apply_as_admin(Command::Volume(command)).map(drop)
}

#[test]
fn disks_stay_and_are_misplaced_while_an_unfit_host_has_their_pool() {
    let cluster = || cluster(["country=DE", "country=FR", "country=US"], &[1, 2]);
    let mut with_volume = add_running_vms(cluster(), &[(1, 1)], &demanding("eu"));
    attach_pooled_volume(&mut with_volume).unwrap();
    for mut world in [add_running_vms(cluster(), &[(1, 1)], &pooled("eu")), with_volume] {
        report_pools(&mut world, 3, true);
        assert_eq!(misplacement(&world), "pool fast is shared with a host in US instead of eu");
        // The VM can still migrate or fail over: that moves no disk.
        let (state, vm) = (&world.state, &world.state.vms[&id(1)]);
        assert_eq!(vm_demand_refusal(state, vm, &state.hosts[&id(2)]), None);
        report_pools(&mut world, 3, false);
        assert_eq!(misplacement(&world), "");
    }
}

fn cloning(spec: VmSpec) -> Command {
    Command::Vm(VmCommand::Clone {
        vm: id(2),
        snapshot: (id(1), name("gold")),
        project: name("default"),
        name: name("copy"),
        spec: spec.into(),
        start: true,
        operation: id(51),
    })
}

#[test]
fn clone_is_refused_if_its_rules_exclude_the_place_of_the_snapshot() {
    for (pool, words, expected) in [
        (None, "FR", "its host is in DE instead of FR"),
        (Some("fast"), "DE", "pool fast is shared with a host in FR instead of DE"),
    ] {
        let spec = |words: &str| VmSpec { pool: pool.map(name), ..demanding(words) };
        let world = cluster(["country=DE", "country=FR", ""], &[1, 2]);
        let mut world = add_running_vms(world, &[(1, 1)], &spec(""));
        let (vm, name, operation) = (id(1), name("gold"), id(50));
        let snapshot = SnapshotCommand::Create { vm, name, must_freeze: false, operation };
        world.apply_as_admin(Command::Snapshot(snapshot)).unwrap();
        report(&mut world, id(1), ObservedState::Running, 1);
        check_refused(world.apply_as_admin(cloning(spec(words))), Reason::HostUnfit, expected);
        world.apply_as_admin(cloning(spec("eu"))).unwrap();
    }
}

fn adoption(spec: VmSpec) -> Command {
    Command::Vm(VmCommand::Adopt(Box::new(Adoption {
        vm: id(1),
        project: name("default"),
        name: name("vm1"),
        spec: VmSpec { image: name("none"), root_disk_mib: 100, ..spec }.into(),
        macs: Vec::new(),
        desired: Desired::Running,
        host: id(1),
        instance: id(60),
        operation: id(50),
    })))
}

#[test]
fn adoption_is_refused_on_a_host_that_does_not_fit() {
    let mut world = cluster(["country=US", "", ""], &[]);
    let image = ImageCommand::Create {
        image: id(2),
        name: name("none"),
        project: None,
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
        os: Default::default(),
    };
    world.apply_as_admin(Command::Image(image)).unwrap();
    let result = world.apply_as_admin(adoption(demanding("eu")));
    check_refused(result, Reason::HostUnfit, "it is in US instead of eu");
    world.apply_as_admin(adoption(demanding("US"))).unwrap();
}

#[test]
fn first_territories_come_with_protocol_6() {
    let mut raised = World::at_protocol(5);
    assert!(raised.state.territories.is_empty());
    raised.raise_protocol(6);
    for world in [raised, World::new()] {
        let rows = || world.state.territories.values();
        let sizes: Vec<_> = rows().map(|row| (row.name.as_str(), row.countries.len())).collect();
        assert_eq!(sizes, [("adequate", 45), ("eea", 30), ("eu", 27)]);
        assert!(rows().flat_map(|row| &row.countries).all(|it| country_code(it) == Some(it)));
    }
}

#[test]
fn territories_hold_only_countries() {
    let mut world = World::new();
    for (territory, add, remove, expected) in [
        ("de", "DE", "", "is the code of country DE"),
        ("isles", "IE uk", "", "add: there is no country uk; did you mean GB?"),
        ("wider", "eu", "", "there is no country eu"),
        ("dach", "", "", "would have no country"),
        ("eu", "CH", "ch", "CH is also to be added"),
    ] {
        check_refused(set_territory(&mut world, territory, add, remove), Reason::Invalid, expected);
    }
    set_territory(&mut world, "dach", "de AT li", "").unwrap();
    set_territory(&mut world, "dach", "ch", "LI").unwrap();
    assert!(world.state.territories[&name("dach")].countries.iter().eq(["AT", "CH", "DE"]));
}

#[test]
fn territories_and_locations_are_limited() {
    let mut world = World::new();
    let mut territories = (0..).map(|n| set_territory(&mut world, &format!("t{n}"), "DE", ""));
    check_refused(
        territories.find(Result::is_err).unwrap(),
        Reason::LimitReached,
        "100 territories",
    );
    let mut locations = (0..).map(|n| {
        let (name, at, address) = (name(&format!("l{n}")), Patch::Keep, Patch::Keep);
        world.apply_as_admin(Command::Location(LocationCommand::Set {
            name,
            at,
            address,
            ms: vec![],
        }))
    });
    check_refused(locations.find(Result::is_err).unwrap(), Reason::LimitReached, "100 locations");
}

#[test]
fn places_that_a_vm_names_cannot_be_deleted() {
    for delete in [
        Command::Territory(TerritoryCommand::Delete { name: name("eu") }),
        Command::Location(LocationCommand::Delete { name: name("office") }),
    ] {
        let mut world = World::new();
        override_ms(&mut world, &[]).unwrap();
        create(&mut world, 1, demanding("eu office=30"));
        let expected = "is in the rules of VM default/vm1;";
        check_refused(world.apply_as_admin(delete.clone()), Reason::PlaceInUse, expected);
        set_rules(&mut world, "eea");
        world.apply_as_admin(delete.clone()).unwrap();
        check_refused(world.apply_as_admin(delete), Reason::NotFound, "there is no");
    }
}

#[test]
fn location_needs_a_valid_position_address_and_origin() {
    let mut world = World::new();
    world.add_provider();
    let mut set_address =
        |text: &str| set_office(&mut world, Patch::Keep, Patch::Set(text.to_owned()), &[]);
    for good in ["192.0.2.7:443", "[2001:db8::7]:443", "example.org:22"] {
        set_address(good).unwrap();
    }
    for bad in ["", "example.org", ":443", "example.org:0", "a b:1", "https://example.org:443"] {
        check_refused(set_address(bad), Reason::Invalid, "must be HOST:PORT");
    }
    let at = Position { latitude_microdegrees: 90_000_001, longitude_microdegrees: 0 };
    let result = set_office(&mut world, Patch::Set(at), Patch::Keep, &[]);
    check_refused(result, Reason::Invalid, "latitude of -90 to 90");
    for (origin, ms, expected) in [
        (host(1), 10_001, "it must be 0 to 10000"),
        (host(9), 1, "there is no host"),
        (host(11), 1, "z11 is a zone"),
        (Origin::Region(id(1), "south".to_owned()), 1, "no region south"),
    ] {
        check_refused(override_ms(&mut world, &[(origin, Some(ms))]), Reason::Invalid, expected);
    }
}

#[test]
fn reports_replace_no_override_and_follow_the_definition() {
    let mut world = World::new();
    world.add_provider();
    override_ms(&mut world, &[(host(2), Some(2))]).unwrap();
    let report = |world: &mut World, basis: Revision, ms: Option<u32>| {
        let round_trips = [host(1), host(2), host(9), north()].map(|it| (it, ms)).to_vec();
        let report = LocationCommand::Report { name: name("office"), basis, round_trips };
        world.apply_as_node(Command::Location(report)).unwrap();
    };
    let defined = |world: &World| world.state.locations[&name("office")].defined;
    let check = |world: &World, expected: &[&str]| {
        let known = world.state.locations[&name("office")].round_trips.values();
        let known: Vec<_> = known.map(|it| format!("{} {}", it.source.as_str(), it.ms)).collect();
        assert_eq!(known, expected);
    };
    let first = defined(&world);
    report(&mut world, first, Some(9));
    check(&world, &["measured 9", "set 2", "estimated 9"]);
    assert_eq!(world.state.round_trip_ms(&name("office"), &world.state.hosts[&id(12)]), Some(9));

    set_office(&mut world, Patch::Keep, Patch::Set("192.0.2.7:443".to_owned()), &[]).unwrap();
    report(&mut world, first, Some(5));
    check(&world, &["set 2", "estimated 9"]);
    let at = Position { latitude_microdegrees: 50_100_000, longitude_microdegrees: 8_700_000 };
    set_office(&mut world, Patch::Set(at), Patch::Keep, &[]).unwrap();
    check(&world, &["set 2"]);

    let last = defined(&world);
    report(&mut world, last, Some(5));
    override_ms(&mut world, &[(host(1), None), (host(2), None)]).unwrap();
    check(&world, &["measured 5", "estimated 5"]);
    report(&mut world, last, None);
    check(&world, &[]);
}

#[test]
fn round_trips_go_with_their_host_or_provider() {
    let mut world = World::new();
    world.add_provider();
    override_ms(&mut world, &[(host(1), Some(1)), (host(2), Some(2)), (north(), Some(3))]).unwrap();
    world.tick(3_600_000);
    for (command, left) in [
        (Command::Host(HostCommand::Remove { host: id(1) }), vec![host(2), north()]),
        (
            Command::Provider(ProviderCommand::Delete { provider: id(1), abandon: true }),
            vec![host(2)],
        ),
    ] {
        world.apply_as_admin(command).unwrap();
        assert!(world.state.locations[&name("office")].round_trips.keys().eq(&left));
    }
}

#[test]
fn zones_get_a_country_unless_they_have_one() {
    let mut world = World::new();
    world.add_provider();
    label(&mut world, 12, "country=US");
    let countries = [1, 11, 12, 99].map(|host| (id(host), "FI".to_owned())).to_vec();
    world.apply_as_node(Command::Host(HostCommand::ZoneCountries(countries))).unwrap();
    let labels = [1, 11, 12].map(|host| world.state.hosts[&id(host)].label("country"));
    assert_eq!(labels, [None, Some("FI"), Some("US")]);
    create(&mut world, 1, VmSpec { placement: rules("eu"), ..rented_spec(30_000) });
    for (zone, is_rented) in [(12, false), (11, true)] {
        place(&mut world, id(1), zone);
        assert_eq!(world.state.instance_of(id(1)).is_some(), is_rented);
    }
}
