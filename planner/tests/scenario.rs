//! Placement scenarios: a list of hosts, a list of VMs, and the expected hosts of the VMs.
//!
//! The planner proposes hosts; the state machine (`decide`) must accept each proposal. Hosts and VMs are written as
//! `cpus/memory_mib`, and are named by position: `h1`, `h2`, … and `vm1`, `vm2`, …, with ids 1, 2, …. A zone is a cloud
//! location that rents out machines; `$30` is its price. An expected line has a VM's host, or why no host suits it.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

#[path = "scenario/advice.rs"]
mod advice;
#[path = "scenario/balancing.rs"]
mod balancing;
#[path = "scenario/explanations.rs"]
mod explanations;
#[path = "scenario/fleet.rs"]
mod fleet;
#[path = "scenario/forecasts.rs"]
mod forecasts;
#[path = "scenario/optimisers.rs"]
mod optimisers;
#[path = "scenario/overhead.rs"]
mod overhead;
#[path = "scenario/replicas.rs"]
mod replicas;
#[path = "scenario/scores.rs"]
mod scores;
#[path = "scenario/vm_groups.rs"]
mod vm_groups;
#[path = "scenario/wake.rs"]
mod wake;

use std::fmt::Write as _;

use domain::{
    State,
    cluster::{Cluster, ClusterCommand, ClusterInit, PROTOCOL_VERSION},
    cost::{CostCommand, HostPricePatch, Tariff},
    envelope::{Command, Envelope},
    host::{Capability, Capacity, Grant, HostCommand},
    id::{Digest, HostId, VmId},
    image::ImageCommand,
    instance::{InstanceCommand, ObservedState, PlacementProposal, Report},
    label::LabelKey,
    name::Name,
    network::{LinkCommand, LinkReport, PublicKey},
    operation::CopyOverrides,
    principal::Principal,
    project::{Offers, ProjectCommand},
    provider::{NewZone, ProviderCommand},
    region::Offer,
    rental::{Allowance, RentalPolicy, Spend},
    sealed::Sealed,
    setting::{Key, SettingCommand},
    vm::{Cpus, Failover, Network, Nic, Scoring, SpecPatch, VmCommand, VmSpec},
};
use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};
use novacron_planner::{
    compare::{Comparison, Query, compare},
    place::{
        DrainOutcome, Placement, failover, host_fits, place, plan_drain, plan_migration_targets,
    },
};
use uuid::Uuid;

fn id<K: TypedUuidKind>(n: u64) -> TypedUuid<K> {
    TypedUuid::from_untyped_uuid(Uuid::from_u128(u128::from(n)))
}

fn name(text: &str) -> Name {
    Name::new(text).unwrap()
}

/// Splits a VM's description into its project and the rest.
fn split_project(vm: &str) -> (&str, &str) {
    vm.split_once(':').unwrap_or(("default", vm))
}

/// Builds a state. A host is `cpus/memory_mib`, optionally followed by `:driver`, or by `$price` for a zone. A VM is
/// `[project:]cpus/memory_mib[@host]`.
fn build_state(hosts: &[&str], vms: &[&str]) -> State {
    let mut state = State::default();
    let found = ClusterInit {
        cluster: Cluster { id: id(1), name: name("test") },
        protocol_version: PROTOCOL_VERSION,
        node: 1,
        node_name: name("n1"),
        peer_address: String::new(),
        api_address: String::new(),
        store: id(1),
        key_sha256: Digest::ZERO,
        admin: id(1),
        admin_sha256: Digest::ZERO,
        tokens: Vec::new(),
    };
    apply(
        &mut state,
        Principal::Founder,
        Command::Cluster(ClusterCommand::Create(Box::new(found))),
    );
    let mut zones = Vec::new();
    for (n, host) in (1..).zip(hosts) {
        let (host, price) = host.split_once('$').unwrap_or((host, ""));
        let (host, driver) = host.split_once(':').unwrap_or((host, "simulator"));
        let (cpus, memory) = host.split_once('/').unwrap();
        if let Ok(price_micros_per_hour) = price.parse() {
            let (vcpus, memory_mib) = (cpus.parse().unwrap(), memory.parse().unwrap());
            let (machine_type, shared_cpu, arm) = ("m".to_owned(), false, false);
            zones.push((
                n,
                Offer {
                    price_micros_per_hour,
                    machine_type,
                    vcpus,
                    memory_mib,
                    shared_cpu,
                    arm,
                    spot_price_micros_per_hour: 0,
                    disk_mib: 0,
                },
            ));
            continue;
        }
        let grant = Grant {
            host: id(n),
            name: name(&format!("h{n}")),
            driver: name(driver),
            capacity: Capacity {
                cpu_millicores: cpus.parse::<u64>().unwrap() * 1000,
                memory_mib: memory.parse().unwrap(),
                disk_mib: 1 << 30,
            },
            reserved: Capacity::default(),
            boot: id(n),
            foreign: 0,
        };
        apply(&mut state, Principal::Node(1), Command::Host(HostCommand::Grant(Box::new(grant))));
    }
    open_zones(&mut state, &zones);
    let image = ImageCommand::Create {
        image: id(1),
        name: name("none"),
        project: None,
        files: Vec::new(),
        disk_mib: 0,
        origin: String::new(),
        holder: None,
        os: Default::default(),
    };
    apply(&mut state, Principal::Credential(id(1)), Command::Image(image));
    for (n, vm) in (1..).zip(vms) {
        let (project, vm) = split_project(vm);
        let project = name(project);
        if !state.projects.contains_key(&project) {
            let create = ProjectCommand::Create { name: project.clone() };
            apply(&mut state, Principal::Credential(id(1)), Command::Project(create));
        }
        let (size, host) = vm.split_once('@').map_or((vm, None), |(s, h)| (s, Some(name(h))));
        let (cpus, memory) = size.split_once('/').unwrap();
        let (vcpus, memory_mib) = (cpus.parse().unwrap(), memory.parse().unwrap());
        let rent = RentalPolicy { price_max_micros_per_hour: 1_000, ..RentalPolicy::default() };
        let rent = (!zones.is_empty()).then_some(rent);
        let spec = VmSpec { host, rent, ..VmSpec::new(name("none"), vcpus, memory_mib) };
        let create = VmCommand::Create {
            vm: id(n),
            project,
            name: name(&format!("vm{n}")),
            spec: spec.into(),
            start: true,
            operation: id(n),
        };
        apply(&mut state, Principal::Credential(id(1)), Command::Vm(create));
    }
    state
}

/// Creates zones of one provider, each in its own region with one machine type.
fn open_zones(state: &mut State, zones: &[(u64, Offer)]) {
    if zones.is_empty() {
        return;
    }
    let region = |n: &u64| format!("r{n}");
    let zone = |(n, _): &(u64, Offer)| NewZone {
        host: id(*n),
        name: name(&format!("h{n}")),
        region: region(n),
        zone: region(n),
    };
    let create = ProviderCommand::Create {
        provider: id(1),
        name: name("cloud"),
        kind: name("simulator"),
        endpoint: String::new(),
        account: String::new(),
        credentials: Sealed { key: 1, bytes: Vec::new() },
        limit: Spend { vcpus: 10_000, price_micros_per_hour: 10_000 },
        zones: zones.iter().map(zone).collect(),
        options: Default::default(),
    };
    apply(state, Principal::Credential(id(1)), Command::Provider(create));
    for (n, offer) in zones {
        let (provider, offers, priced_wall_ms) = (id(1), vec![offer.clone()], 1);
        let region = region(n);
        let tariff = Tariff::default();
        let offers = ProviderCommand::Offers { provider, region, offers, priced_wall_ms, tariff };
        apply(state, Principal::Node(1), Command::Provider(offers));
    }
    let allowance = Allowance { vm_price_micros_per_hour: 1_000, price_micros_per_hour: 10_000 };
    let offers = Offers { providers: [(name("cloud"), allowance)].into(), ..Offers::default() };
    let update = ProjectCommand::Update {
        name: name("default"),
        quota: None,
        offers: Some(offers.into()),
        isolated: None,
        budget_micros: Default::default(),
        cost_label: Default::default(),
        etag: None,
        description: None,
        advice: None,
        requires_encryption: None,
        device_quota: Default::default(),
        disk_limits: None,
    };
    apply(state, Principal::Credential(id(1)), Command::Project(update));
}

fn apply(state: &mut State, principal: Principal, command: Command) {
    let envelope = Envelope {
        at_ms: 1,
        wall_ms: 1,
        principal,
        request: None,
        origin: None,
        trace: None,
        command,
    };
    let applied = state.apply(state.index + 1, envelope);
    // Admission refuses a VM that is pinned to a missing host, so scenarios must not have one.
    applied.reply.unwrap();
    *state = applied.state;
}

/// Compares the plan with `expected`, and checks that the state machine accepts every placement.
fn check(hosts: &[&str], vms: &[&str], expected: &[&str]) {
    let mut state = build_state(hosts, vms);
    // A plan places at most 1,000 VMs.
    let plan = place(&state, 1000);
    assert_eq!(plan, place(&state, 1000), "the same state gives the same plan");
    let mut lines = Vec::new();
    for vm in state.vms.values() {
        let mut line = format!("{}: ", vm.name);
        match plan.placed.iter().find(|(id, _)| *id == vm.id) {
            Some((_, host)) => write!(line, "{}", state.hosts[host].name).unwrap(),
            None => line.push_str(&plan.unplaceable[&vm.id]),
        }
        lines.push(line);
    }
    assert_eq!(lines, expected);

    let rows = plan.placed.iter().map(|(vm, host)| {
        let instance = TypedUuid::from_untyped_uuid(vm.into_untyped_uuid());
        PlacementProposal { vm: *vm, instance, host: *host }
    });
    let command = Command::Instance(InstanceCommand::Place(rows.collect()));
    apply(&mut state, Principal::Node(1), command);
    assert_eq!(state.instances.len(), plan.placed.len(), "decide accepts what the planner plans");
}

#[test]
fn scenarios() {
    check(&[], &["1/64"], &["vm1: the cluster has no hosts yet"]);
    // Spread: the emptiest host first, and in turn.
    check(
        &["4/1000", "4/1000"],
        &["1/100", "1/100", "1/100", "1/100"],
        &["vm1: h1", "vm2: h2", "vm3: h1", "vm4: h2"],
    );
    // A bigger host takes more.
    check(&["2/1000", "8/4000"], &["1/500", "1/500", "1/500"], &["vm1: h1", "vm2: h2", "vm3: h2"]);
    // One plan does not allocate the same capacity twice. Each reason has its number of hosts.
    check(
        &["2/1000", "1/4000"],
        &["1/900", "1/900", "1/900", "2/100"],
        &[
            "vm1: h1",
            "vm2: h2",
            "vm3: no host of 2 can run it: 1 without enough cpu, 1 without enough memory",
            "vm4: no host of 2 can run it: 2 without enough cpu",
        ],
    );
    // Unplaceable VMs do not block others, even if there are more of them than the limit.
    let mut vms = vec!["99/100"; 1_100];
    vms.push("1/100");
    let state = build_state(&["4/1000"], &vms);
    let plan = place(&state, 1_000);
    assert_eq!((plan.placed.len(), plan.unplaceable.len()), (1, 1_100));
    // The other filters also apply to a pinned VM.
    check(
        &["1/100", "4/1000"],
        &["1/500@h1", "1/500@h2"],
        &[
            "vm1: no host of 2 can run it: 1 not the requested host, 1 without enough memory",
            "vm2: h2",
        ],
    );
}

/// Places VMs of size `1/100` with labels and rules, and checks that `decide` accepts every placement. A VM is
/// described by words: `app=web` is its label, `+app=web` affinity, `-app=web` anti-affinity, `@disk=ssd` a host label,
/// `%rack` the domain, `pack` the scoring, and `*model` the CPU. `~app=web` is soft anti-affinity, and `&br0` a NIC. A
/// host has labels, `*model` for each CPU that it offers, and `&br0` for each bridge.
fn check_rules(hosts: &[&str], vms: &[&str], expected: &[&str]) {
    let sizes = (vec!["8/8000"; hosts.len()], vec!["1/100"; vms.len()]);
    let mut state = build_state(&sizes.0, &sizes.1);
    let pair = |text: &str| {
        let (label, value) = text.split_once('=').unwrap();
        (LabelKey::from(name(label)), value.to_owned())
    };
    let admin = Principal::Credential(id(1));
    for (n, text) in (1..).zip(hosts) {
        let (cpus, labels): (Vec<_>, Vec<_>) =
            text.split_whitespace().partition(|word| word.starts_with('*'));
        if !cpus.is_empty() {
            let models = cpus.iter().map(|cpu| cpu[1..].to_owned()).collect();
            let cpus = Cpus { own: "cpu".to_owned(), models, ..Cpus::UNKNOWN };
            let (host, fence) = (id(n), state.hosts[&id(n)].fence);
            let cpus = Command::Host(HostCommand::Cpus { host, fence, cpus });
            apply(&mut state, Principal::Node(1), cpus);
        }
        let (bridges, labels): (Vec<_>, Vec<_>) =
            labels.into_iter().partition(|word| word.starts_with('&'));
        if !bridges.is_empty() {
            let bridges = Some(bridges.iter().map(|word| word[1..].parse().unwrap()).collect());
            let (host, fence) = (id(n), state.hosts[&id(n)].fence);
            let bridges = Command::Host(HostCommand::Bridges { host, fence, bridges });
            apply(&mut state, Principal::Node(1), bridges);
        }
        let labels = labels.into_iter().map(pair).map(|(label, value)| (label, Some(value)));
        let label = HostCommand::Label { host: id(n), labels: labels.collect() };
        apply(&mut state, admin.clone(), Command::Host(label));
    }
    for (n, text) in (1..).zip(vms) {
        let mut spec = VmSpec::clone(&state.vms[&id(n)].spec);
        for word in text.split_whitespace() {
            let rules = &mut spec.placement;
            match word.split_at(1) {
                ("+", rest) => rules.near.extend([pair(rest)]),
                ("-", rest) => rules.apart_from.extend([pair(rest)]),
                ("~", rest) => rules.prefer_apart_from.extend([pair(rest)]),
                ("&", rest) => spec.nics.push(Nic::on(Network::Bridge(rest.parse().unwrap()))),
                ("@", rest) => rules.host_labels.extend([pair(rest)]),
                ("%", rest) => rules.domain = Some(name(rest).into()),
                ("*", rest) => rest.clone_into(&mut spec.cpu),
                _ if word == "pack" => rules.scoring = Scoring::Pack,
                _ => spec.labels.extend([pair(word)]),
            }
        }
        let patch = Box::new(SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() });
        let update = VmCommand::Update { vm: id(n), patch, etag: None };
        apply(&mut state, admin.clone(), Command::Vm(update));
    }
    let plan = place(&state, 1000);
    let mut lines = Vec::new();
    for (vm, text) in state.vms.values().zip(vms) {
        let place = plan.placed.iter().find(|(id, _)| *id == vm.id);
        let place = place.map(|(_, host)| state.hosts[host].name.to_string());
        let place = place.unwrap_or_else(|| plan.unplaceable[&vm.id].to_string());
        lines.push(format!("{text}: {place}"));
    }
    assert_eq!(lines, expected);
    for (n, (vm, host)) in (1_000..).zip(&plan.placed) {
        let place = PlacementProposal { vm: *vm, instance: id(n), host: *host };
        let command = Command::Instance(InstanceCommand::Place(vec![place]));
        apply(&mut state, Principal::Node(1), command);
    }
    assert_eq!(state.instances.len(), plan.placed.len(), "decide accepts what the planner plans");
    // The state machine must also refuse every host for a VM that the planner could not place.
    for vm in state.vms.values().filter(|vm| state.instance_of(vm.id).is_none()) {
        for host in state.hosts.values() {
            let place = PlacementProposal { vm: vm.id, instance: id(9_999), host: host.id };
            let mut other = state.clone();
            let command = Command::Instance(InstanceCommand::Place(vec![place]));
            apply(&mut other, Principal::Node(1), command);
            assert_eq!(
                other.instances.len(),
                state.instances.len(),
                "{} on {}",
                vm.name,
                host.name
            );
        }
    }
}

/// Places VMs of the given memory with the failover reserve enabled: if any one host is lost, its VMs that can fail
/// over must fit on the others. `!` marks such a VM.
fn check_reserve(hosts: &[&str], vms: &[&str], expected: &[&str]) {
    let sizes: Vec<_> = vms.iter().map(|vm| format!("1/{}", vm.trim_end_matches('!'))).collect();
    let mut state = build_state(hosts, &sizes.iter().map(String::as_str).collect::<Vec<_>>());
    let admin = Principal::Credential(id(1));
    let setting = SettingCommand::Set { key: Key::FailoverReserve, value: 1 };
    apply(&mut state, admin.clone(), Command::Setting(setting));
    for (n, _) in (1..).zip(vms).filter(|(_, vm)| vm.ends_with('!')) {
        let patch = SpecPatch { failover: Some(Failover::Rebuild), ..SpecPatch::default() };
        let update = VmCommand::Update { vm: id(n), patch: Box::new(patch), etag: None };
        apply(&mut state, admin.clone(), Command::Vm(update));
    }
    let plan = place(&state, 1000);
    let lines = state.vms.values().map(|vm| {
        let place = plan.placed.iter().find(|(id, _)| *id == vm.id);
        let place = place.map(|(_, host)| state.hosts[host].name.to_string());
        place.unwrap_or_else(|| plan.unplaceable[&vm.id].to_string())
    });
    assert_eq!(lines.collect::<Vec<_>>(), expected);
    let rows = (1_000..).zip(&plan.placed);
    let rows =
        rows.map(|(n, (vm, host))| PlacementProposal { vm: *vm, instance: id(n), host: *host });
    let command = Command::Instance(InstanceCommand::Place(rows.collect()));
    apply(&mut state, Principal::Node(1), command);
    assert_eq!(state.instances.len(), plan.placed.len(), "decide accepts what the planner plans");
}

#[test]
fn failover_reserve_is_kept_free() {
    // With two hosts of 1,000 MiB, the failover VMs of each must fit into the free memory of the other.
    let full = "no host of 2 can run it: 2 with no free capacity beyond the failover reserve";
    check_reserve(&["8/1000", "8/1000"], &["500!", "500!", "100!"], &["h1", "h2", full]);
    // A VM that does not fail over needs no reserve, but still uses capacity.
    check_reserve(
        &["8/1000", "8/1000"],
        &["600", "600", "300!", "200!"],
        &[
            "h1",
            "h2",
            "h1",
            "no host of 2 can run it: 1 with no free capacity beyond the failover reserve, 1 without enough memory",
        ],
    );
    check_reserve(
        &["8/1000", "8/1000"],
        &["500!", "600"],
        &[
            "h1",
            "no host of 2 can run it: 1 with no free capacity beyond the failover reserve, 1 without enough memory",
        ],
    );
    // Three hosts hold more.
    check_reserve(
        &["8/900", "8/900", "8/900"],
        &["300!", "300!", "300!", "300!", "300!", "300!", "300!"],
        &[
            "h1",
            "h2",
            "h3",
            "h1",
            "h2",
            "h3",
            "no host of 3 can run it: 3 with no free capacity beyond the failover reserve",
        ],
    );
}

/// Own machines come before any zone, however large. Among zones the cheapest wins.
#[test]
fn a_zone_is_ranked_by_its_price() {
    check(
        &["99/99999$30", "2/1000", "99/99999$20"],
        &["1/500", "1/500", "1/500"],
        &["vm1: h2", "vm2: h2", "vm3: h3"],
    );
    check_host_fits(
        &["99/99999$30", "4/1000", "99/99999$20"],
        &["1/500"],
        None,
        &["h2 100 %: ", "h3 100 %: ", "h1 100 %: "],
    );
    // Zones do not count towards the reserve, and VMs placed there do not reduce it.
    check_reserve(
        &["8/1000", "8/1000", "99/99999$1"],
        &["500!", "500!", "100!"],
        &["h1", "h2", "h3"],
    );
}

/// Checks the target for migrating a VM off the first host.
fn check_target(hosts: &[&str], expected: &str) {
    let mut state = build_state(hosts, &["1/100"]);
    place_and_start(&mut state, id(1), id(1));
    let overrides = CopyOverrides::default();
    let migrate =
        VmCommand::Migrate { vm: id(1), to: None, overrides, priority: 100, operation: id(9) };
    apply(&mut state, Principal::Credential(id(1)), Command::Vm(migrate));
    let plan = plan_migration_targets(&state);
    let found = plan.placed.first().map(|(_, host)| state.hosts[host].name.to_string());
    assert_eq!(found.unwrap_or_else(|| plan.unplaceable[&id(1)].to_string()), expected);
}

#[test]
fn vm_migrates_only_between_hosts_with_the_same_driver() {
    check_target(&["4/1000", "9/9000:libvirt", "1/500"], "h3");
    check_target(
        &["4/1000", "9/9000:libvirt"],
        "no host of 2 can run it: 1 its current host, 1 with another hypervisor (libvirt)",
    );
}

#[test]
fn placement_respects_labels_cpus_and_affinity() {
    // Labels of hosts.
    check_rules(
        &["disk=hdd", "disk=ssd", ""],
        &["@disk=ssd", "@disk=ssd", "@disk=nvme"],
        &[
            "@disk=ssd: h2",
            "@disk=ssd: h2",
            "@disk=nvme: no host of 3 can run it: 3 without label disk=nvme",
        ],
    );
    // CPU models. A host that has not reported its models offers none.
    check_rules(
        &["*x86-64-v2", "*x86-64-v2 *x86-64-v3", ""],
        &["*x86-64-v3", "*x86-64-v4", "*host", "app=any"],
        &[
            "*x86-64-v3: h2",
            "*x86-64-v4: no host of 3 can run it: 3 without CPU x86-64-v4",
            "*host: h1",
            "app=any: h3",
        ],
    );
    // Anti-affinity within one plan. It also binds a matching VM that has no such rule itself.
    check_rules(
        &["", ""],
        &["app=web -app=web", "app=web -app=web", "app=web -app=web", "app=web", ""],
        &[
            "app=web -app=web: h1",
            "app=web -app=web: h2",
            "app=web -app=web: no host of 2 can run it: 2 excluded by anti-affinity to VMs with app=web",
            "app=web: no host of 2 can run it: 2 excluded by the anti-affinity of other VMs to app=web",
            ": h1",
        ],
    );
    // By rack. A host without the label is in no rack.
    check_rules(
        &["rack=a", "rack=a", "rack=b", ""],
        &["app=db -app=db %rack", "app=db -app=db %rack", "app=db -app=db %rack"],
        &["app=db -app=db %rack: h1", "app=db -app=db %rack: h3", "app=db -app=db %rack: h4"],
    );
    // Affinity, by rack and by host. Without a matching VM, any host will do.
    check_rules(
        &["rack=a", "rack=b", "rack=b"],
        &["app=db @rack=b", "+app=db %rack", "+app=db", "+app=none"],
        &["app=db @rack=b: h2", "+app=db %rack: h3", "+app=db: h2", "+app=none: h1"],
    );
    // Affinity and anti-affinity to the same VM conflict.
    check_rules(
        &["", ""],
        &["app=a tier=x", "+app=a -tier=x"],
        &[
            "app=a tier=x: h1",
            "+app=a -tier=x: no host of 2 can run it: 1 excluded by affinity to VM vm1, which is elsewhere, 1 excluded \
             by anti-affinity to VM vm1, which is there",
        ],
    );
    // Packing: the fullest host that fits.
    check_rules(
        &["", "", ""],
        &["", "pack", "pack", ""],
        &[": h1", "pack: h1", "pack: h1", ": h2"],
    );
}

#[test]
fn soft_anti_affinity_ranks_hosts_and_excludes_none() {
    let check = |hosts: &[&str], vm: &str, expected: &[&str]| {
        let lines: Vec<_> = expected.iter().map(|host| format!("{vm}: {host}")).collect();
        let lines: Vec<_> = lines.iter().map(String::as_str).collect();
        check_rules(hosts, &vec![vm; expected.len()], &lines);
    };
    // Packing alone would put all on one host.
    check(&["", ""], "app=web ~app=web pack", &["h1", "h2", "h1", "h2", "h1"]);
    check(&["rack=a", "rack=a", "rack=b"], "app=db ~app=db %rack", &["h1", "h3", "h2", "h3"]);
}

#[test]
fn soft_anti_affinity_reads_a_bounded_number_of_vms() {
    let count = 2 * domain::limit::PREFER_APART_VMS_MAX;
    let mut state = build_state(&["999/99999"; 3], &vec!["1/100"; count]);
    for vm in state.vms.values().cloned().collect::<Vec<_>>() {
        let mut spec = VmSpec::clone(&vm.spec);
        spec.labels = [(name("app").into(), "web".to_owned())].into();
        spec.placement.prefer_apart_from = spec.labels.clone();
        spec.placement.scoring = Scoring::Pack;
        let patch = Box::new(SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() });
        let update = VmCommand::Update { vm: vm.id, patch, etag: None };
        apply(&mut state, Principal::Credential(id(1)), Command::Vm(update));
    }
    for vm in state.vms.values() {
        assert_eq!(domain::vm::Crowding::of(&state, vm, &[]).vms_read(), count / 2);
    }
    let plan = place(&state, 150);
    let on = |host| plan.placed.iter().filter(|(_, placed)| *placed == id(host)).count();
    assert_eq!([on(1), on(2), on(3)], [50; 3]);
}

#[test]
fn vms_go_to_hosts_with_their_bridges() {
    // An unplaceable VM does not block one of the same size on another bridge.
    check_rules(
        &["&br0", "&br0 &br_lan"],
        &["&br9", "&br_lan", "&br_lan", "&br0"],
        &[
            "&br9: no host of 2 can run it: 2 without bridge br9",
            "&br_lan: h2",
            "&br_lan: h2",
            "&br0: h1",
        ],
    );
    // A host that does not report its bridges may have any.
    check_rules(&["&br0", ""], &["&br9"], &["&br9: h2"]);
}

#[test]
fn vms_on_networks_go_to_hosts_that_can_connect_them() {
    // VM 3 got its NIC while no host could connect networks, so it is on its host's NAT.
    let mut state = build_state(&["8/8000", "1/100"], &["1/100", "1/100", "1/100"]);
    let add_nic = |state: &mut State, n| {
        let patch = SpecPatch { nics: Some(vec![Nic::on(Network::Nat)]), ..SpecPatch::default() };
        let update = VmCommand::Update { vm: id(n), patch: Box::new(patch), etag: None };
        apply(state, Principal::Credential(id(1)), Command::Vm(update));
    };
    add_nic(&mut state, 3);
    let (host, fence) = (id(2), state.hosts[&id(2)].fence);
    let (addresses, prefixes, ports) = Default::default();
    let report = LinkReport {
        key: PublicKey([2; 32]),
        endpoint: None,
        mtu: 1_500,
        addresses,
        prefixes,
        ports,
        dials: false,
    };
    for command in [
        Command::Host(HostCommand::OptIns { host, fence, has: [Capability::Networks].into() }),
        Command::Link(LinkCommand::Report { host, fence, report: Box::new(report) }),
    ] {
        apply(&mut state, Principal::Node(1), command);
    }
    (1..=2).for_each(|n| add_nic(&mut state, n));
    let placement = place(&state, 10);
    assert_eq!(placement.placed, [(id(1), id(2)), (id(3), id(1))]);
    let reason = &placement.unplaceable[&id(2)];
    assert!(reason.contains("1 with a driver that has no networks across hosts"), "{reason}");
}

/// Checks the result of each host for the first VM, which runs on host `on` if that is given. An expected line has the
/// host, `here` if the VM is on it, its free share, and the reasons against it, if any.
fn check_host_fits(hosts: &[&str], vms: &[&str], on: Option<u64>, expected: &[&str]) {
    let mut state = build_state(hosts, vms);
    let ids: Vec<VmId> = state.vms.keys().copied().collect();
    if let Some(host) = on {
        place_and_start(&mut state, ids[0], id(host));
    }
    let verdicts = host_fits(&state, &state.vms[&ids[0]]).into_iter().map(|fit| {
        let host = &state.hosts[&fit.host].name;
        let here = if fit.is_current { " here" } else { "" };
        format!("{host}{here} {} %: {}", fit.free_ppm / 10_000, fit.refusals.join(", "))
    });
    assert_eq!(verdicts.collect::<Vec<_>>(), expected);
}

#[test]
fn explanation_covers_every_host() {
    // The preferred host comes first, and every reason is listed.
    check_host_fits(&["2/1000", "8/4000"], &["1/500"], None, &["h1 100 %: ", "h2 100 %: "]);
    check_host_fits(
        &["1/100", "4/1000", "1/1000"],
        &["2/500@h2"],
        None,
        &[
            "h2 100 %: ",
            "h1 100 %: not the requested host, without enough cpu (1 of 1 vCPUs are free; see the setting \
             cpu-overcommit-percent)",
            "h3 100 %: not the requested host, without enough cpu (1 of 1 vCPUs are free; see the setting \
             cpu-overcommit-percent)",
        ],
    );
    // The VM's own allocation counts as free.
    check_host_fits(
        &["2/1000", "8/4000"],
        &["2/1000"],
        Some(1),
        &["h1 here 100 %: ", "h2 100 %: "],
    );
}

/// Puts all VMs on the first host, powers it off, and checks the waves of at most `parallel` failovers. A VM is
/// `[project:]priority[>vm,vm]`, where the list is its `failover_after`.
fn check_failover(hosts: &[&str], vms: &[&str], parallel: u64, expected: &[&str]) {
    let sizes: Vec<_> = vms.iter().map(|vm| format!("{}:1/100", split_project(vm).0)).collect();
    let mut state = build_state(hosts, &sizes.iter().map(String::as_str).collect::<Vec<_>>());
    let ids: Vec<_> = state.vms.keys().copied().collect();
    let (node, admin) = (Principal::Node(1), Principal::Credential(id(1)));
    let setting = SettingCommand::Set { key: Key::FailoversParallel, value: parallel };
    apply(&mut state, admin.clone(), Command::Setting(setting));
    for (vm, (_, text)) in ids.iter().zip(vms.iter().map(|vm| split_project(vm))) {
        let (priority, after) = text.split_once('>').unwrap_or((text, ""));
        let patch = SpecPatch {
            failover: Some(Failover::Rebuild),
            failover_priority: Some(priority.parse().unwrap()),
            failover_after: Some(after.split(',').filter(|vm| !vm.is_empty()).map(name).collect()),
            ..SpecPatch::default()
        };
        let update = VmCommand::Update { vm: *vm, patch: Box::new(patch), etag: None };
        apply(&mut state, admin.clone(), Command::Vm(update));
        place_and_start(&mut state, *vm, id(1));
    }
    let host = state.hosts[&id(1)].clone();
    let off =
        HostCommand::PoweredOff { host: host.id, boot: host.boot().unwrap(), fence: host.fence };
    apply(&mut state, node.clone(), Command::Host(off));
    let mut waves = Vec::new();
    loop {
        let plan = failover(&state);
        let names = |ids: Vec<VmId>| {
            let names = ids.iter().map(|id| state.vms[id].name.to_string());
            names.collect::<Vec<_>>().join(" ")
        };
        if plan.placed.is_empty() {
            if let Some(reason) = plan.unplaceable.values().next() {
                let left = names(plan.unplaceable.keys().copied().collect());
                waves.push(format!("{left}: {reason}"));
            }
            break;
        }
        let placed: Vec<_> = plan.placed.iter().map(|(vm, _)| *vm).collect();
        waves.push(names(placed.clone()));
        let rows = (10_000 + state.index..).zip(placed).map(|(n, vm)| (vm, id(n)));
        let relocate = InstanceCommand::FailOver(rows.collect());
        apply(&mut state, node.clone(), Command::Instance(relocate));
        for (vm, host) in plan.placed {
            assert!(state.instance_of(vm).is_none(), "decide accepts what the planner plans");
            place_and_start(&mut state, vm, host);
        }
    }
    assert_eq!(waves, expected);
}

/// VMs with affinity to each other fail over together.
#[test]
fn affinity_to_vms_on_a_lost_host_does_not_block_failover() {
    let mut state = build_state(&["8/8000", "8/8000", "8/8000"], &["1/100", "1/100"]);
    let ids: Vec<_> = state.vms.keys().copied().collect();
    let (node, admin) = (Principal::Node(1), Principal::Credential(id(1)));
    for vm in &ids {
        let mut spec = VmSpec::clone(&state.vms[vm].spec);
        spec.labels.insert(name("app").into(), "web".to_owned());
        spec.placement.near.insert(name("app").into(), "web".to_owned());
        spec.failover = Failover::Rebuild;
        let patch = Box::new(SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() });
        let update = VmCommand::Update { vm: *vm, patch, etag: None };
        apply(&mut state, admin.clone(), Command::Vm(update));
        place_and_start(&mut state, *vm, id(1));
    }
    let host = state.hosts[&id(1)].clone();
    let off =
        HostCommand::PoweredOff { host: host.id, boot: host.boot().unwrap(), fence: host.fence };
    apply(&mut state, node, Command::Host(off));
    let plan = failover(&state);
    assert_eq!(plan.placed, [(ids[0], id(2)), (ids[1], id(2))], "{plan:?}");
}

/// Places a VM, and has its host report that it runs.
fn place_and_start(state: &mut State, vm: VmId, host: HostId) {
    let node = Principal::Node(1);
    let place = PlacementProposal { vm, instance: id(100_000 + state.index), host };
    apply(state, node.clone(), Command::Instance(InstanceCommand::Place(vec![place])));
    let instance = state.instance_of(vm).unwrap().clone();
    let generation = Some(state.vms[&vm].generation);
    let report =
        Report { generation, ..Report::new(instance.id, instance.fence, ObservedState::Running) };
    apply(state, node, Command::Instance(InstanceCommand::Report(vec![report])));
}

#[test]
fn failovers() {
    let large_hosts = &["9/9000", "9/9000"];
    // Each expected string is one wave. By priority (highest first), then by age, up to the parallel limit.
    check_failover(large_hosts, &["50", "90", "50"], 1, &["vm2", "vm1", "vm3"]);
    check_failover(large_hosts, &["50", "90", "50"], 2, &["vm2 vm1", "vm3"]);
    // `failover_after` overrides priority. A name that is not among the lost VMs causes no wait.
    check_failover(large_hosts, &["90>vm2", "10", "50>nobody"], 9, &["vm3 vm2", "vm1"]);
    check_failover(large_hosts, &["90>vm2", "80>vm3", "10"], 9, &["vm3", "vm2", "vm1"]);
    // A cycle is broken at the highest priority.
    check_failover(large_hosts, &["10>vm2", "20>vm1"], 9, &["vm2", "vm1"]);
    check_failover(large_hosts, &["50>vm1"], 9, &["vm1"]);
    // An unplaceable VM keeps its instance, and does not block others.
    check_failover(
        &["9/9000", "1/9000"],
        &["50", "90"],
        9,
        &["vm2", "vm1: no host of 2 can run it: 1 unreachable, 1 without enough cpu"],
    );
    check_failover(&["9/9000"], &["50"], 9, &["vm1: no host of 1 can run it: 1 unreachable"]);
}

#[test]
fn failovers_alternate_between_projects() {
    let large_hosts = &["9/9000", "9/9000"];
    // Priority applies within a project.
    let vms = &["red:100", "red:100", "red:100", "blue:10", "blue:20"];
    check_failover(large_hosts, vms, 1, &["vm1", "vm5", "vm2", "vm4", "vm3"]);
    check_failover(large_hosts, vms, 2, &["vm1 vm5", "vm2 vm4", "vm3"]);
    check_failover(large_hosts, vms, 9, &["vm1 vm5 vm2 vm4 vm3"]);
    // A VM that waits for another yields its position to the next VM of its project.
    let vms = &["red:90>vm2", "red:10", "blue:50", "blue:50"];
    check_failover(large_hosts, vms, 2, &["vm2 vm3", "vm1 vm4"]);
    // A cycle is broken even while other projects have failovers in progress.
    let vms = &["red:10>vm2", "red:20>vm1", "blue:50", "blue:50"];
    check_failover(large_hosts, vms, 2, &["vm2 vm3", "vm1 vm4"]);
    // An unplaceable VM does not use up its project's turn.
    let (hosts, reason) =
        (&["9/9000", "2/9000"], "no host of 2 can run it: 1 unreachable, 1 without enough cpu");
    let vms = &["red:100", "blue:90", "blue:80"];
    check_failover(hosts, vms, 9, &["vm1 vm2", &format!("vm3: {reason}")]);
}

#[test]
fn host_that_misses_renewals_gets_no_vms() {
    // The age of the lease of h1, the larger host, and the expected host of the first VM.
    for (age_ms, expected) in [(2_000, 1), (6_000, 2)] {
        let mut state = build_state(&["8/8000", "2/1000"], &["1/100", "1/100"]);
        state.now_ms += age_ms;
        state.leases[&id(2)].at_ms = state.now_ms;
        let hosts: Vec<HostId> = place(&state, 10).placed.iter().map(|(_, host)| *host).collect();
        // Only h2's lease is fresh. The second VM goes there in both cases.
        assert_eq!(hosts, [id(expected), id(2)], "{age_ms} ms");
    }
}

/// Builds two hosts, and VM 1 on host 1 with a local volume of 200 MiB. The arguments describe host 2.
fn with_local_volume(can_receive: bool, free_mib: u64) -> State {
    use domain::{
        host::{DiskUsage, FileSystemUsage},
        volume::VolumeCommand,
    };
    let mut state = build_state(&["4/1000", "4/1000"], &["1/100"]);
    let node = Principal::Node(1);
    for host in [id(1), id(2)] {
        let fence = state.hosts[&host].fence;
        let has = (can_receive || host == id(1)).then_some(Capability::MigrateLayers);
        let opt_ins = HostCommand::OptIns { host, fence, has: has.into_iter().collect() };
        apply(&mut state, node.clone(), Command::Host(opt_ins));
    }

    let disk = Some(FileSystemUsage { size_mib: 1 << 30, free_mib });
    let space = DiskUsage { disk, ..Default::default() };
    let space = HostCommand::Space { host: id(2), fence: state.hosts[&id(2)].fence, space };
    apply(&mut state, node.clone(), Command::Host(space));

    place_and_start(&mut state, id(1), id(1));
    for command in [
        VolumeCommand::Create {
            volume: id(1),
            project: name("default"),
            name: name("data"),
            size_mib: 200,
            pool: None,
            delete_with_vm: false,
            encrypt: false,
        },
        VolumeCommand::Attach { volume: id(1), vm: id(1), operation: id(9) },
    ] {
        apply(&mut state, Principal::Credential(id(1)), Command::Volume(command));
    }

    let row = state.instance_of(id(1)).unwrap();
    let done = Report { changes: 1, ..Report::new(row.id, row.fence, ObservedState::Running) };
    apply(&mut state, node, Command::Instance(InstanceCommand::Report(vec![done])));
    state
}

#[test]
fn drain_plans_for_the_volumes_on_the_host() {
    let stays = |reason| DrainOutcome::Stays(format!("no host of 2 can run it: {reason}"));
    // Whether host 2 can receive volumes, its free space, and the outcome for a VM with a volume of 200 MiB.
    for (can_receive, free_mib, expected) in [
        (true, 200, DrainOutcome::MigratesTo(id(2))),
        (true, 199, stays("1 its current host, 1 without enough free disk space")),
        (false, 200, stays("1 its current host, 1 unable to receive snapshots and volumes")),
    ] {
        let state = with_local_volume(can_receive, free_mib);
        assert_eq!(plan_drain(&state, id(1)), [(id(1), expected)]);
    }
}

#[test]
fn wait_for_a_volume_hides_no_lasting_reason() {
    use std::sync::Arc;

    let mut state = with_local_volume(true, 200);
    let copy = domain::volume::SecondCopy { vm: id(1), host: id(2), copy: 1, size_mib: 200 };
    Arc::make_mut(&mut state.volumes[&id(1)]).second_copy = Some(copy);
    let mut vm = Arc::unwrap_or_clone(state.vms[&id(1)].clone());
    Arc::make_mut(&mut vm.spec).disk_limits.iops = 100;

    let fit = host_fits(&state, &vm).into_iter().find(|fit| fit.host == id(2)).unwrap();
    let expected = [
        "waiting until an old copy of volume data is removed",
        "unable to limit the rates of disks and NICs",
    ];
    assert_eq!(fit.refusals, expected);
}

#[test]
fn disks_must_fit_into_the_reported_free_space() {
    use domain::host::{DiskUsage, FileSystemUsage};
    // The host offers 2^30 MiB. Each case: file system size, free space, and whether a disk of 200 MiB fits. A host
    // that offers twice the size of its file system overcommits, so its free space counts double.
    for (size_mib, free_mib, fits) in
        [(1 << 30, 200, true), (1 << 30, 199, false), (1 << 29, 100, true), (1 << 31, 199, false)]
    {
        let mut state = build_state(&["4/1000"], &[]);
        let (host, fence) = (id(1), state.hosts[&id(1)].fence);
        let space = DiskUsage {
            disk: Some(FileSystemUsage { size_mib, free_mib }),
            ..DiskUsage::default()
        };
        let report = Command::Host(HostCommand::Space { host, fence, space });
        apply(&mut state, Principal::Node(1), report);
        let disks = vec![domain::vm::Disk { size_mib: 200 }];
        let create = VmCommand::Create {
            vm: id(1),
            project: name("default"),
            name: name("big"),
            spec: VmSpec { disks, ..VmSpec::new(name("none"), 1, 100) }.into(),
            start: true,
            operation: id(1),
        };
        apply(&mut state, Principal::Credential(id(1)), Command::Vm(create));
        let plan = place(&state, 10);
        let expected = "no host of 1 can run it: 1 without enough free disk space";
        let reason = plan.unplaceable.get(&id(1)).map(|reason| &**reason);
        assert_eq!(reason, (!fits).then_some(expected), "{free_mib} of {size_mib}");
    }
}

/// Builds a state whose hosts are followed by their labels: `4/1000 country=DE`. Its VM of size `1/100` must be in `eu`.
fn state_with_countries(hosts: &[&str]) -> State {
    let sizes: Vec<_> = hosts.iter().map(|host| host.split(' ').next().unwrap()).collect();
    let mut state = build_state(&sizes, &["1/100"]);
    for (n, host) in (1..).zip(hosts) {
        let labels = host.split(' ').filter_map(|word| word.split_once('='));
        let labels = labels.map(|(key, value)| (name(key).into(), Some(value.to_owned())));
        let label = HostCommand::Label { host: id(n), labels: labels.collect() };
        apply(&mut state, Principal::Credential(id(1)), Command::Host(label));
    }
    change_spec(&mut state, |spec| spec.placement.countries = ["eu".to_owned()].into());
    state
}

fn change_spec(state: &mut State, change: impl FnOnce(&mut VmSpec)) {
    let mut spec = VmSpec::clone(&state.vms[&id(1)].spec);
    change(&mut spec);
    let patch = Box::new(SpecPatch { full_spec: Some(Box::new(spec)), ..SpecPatch::default() });
    let update = VmCommand::Update { vm: id(1), patch, etag: None };
    apply(state, Principal::Credential(id(1)), Command::Vm(update));
}

/// The host that a plan has for VM 1, or why it has none.
fn outcome(state: &State, plan: &Placement) -> String {
    let host = plan.placed.iter().find(|(vm, _)| *vm == id(1));
    let host = host.map(|(_, host)| state.hosts[host].name.to_string());
    host.unwrap_or_else(|| plan.unplaceable[&id(1)].to_string())
}

#[test]
fn own_hosts_come_first_and_then_the_cheapest_zone_that_meets_the_rules() {
    let check = |hosts: &[&str], expected: &str| {
        let state = state_with_countries(hosts);
        assert_eq!(outcome(&state, &place(&state, 10)), expected);
    };
    check(&["9/9000 country=US", "9/9000$1 country=FI", "1/100 country=DE"], "h3");
    check(&["9/9000$1 country=US", "9/9000$30 country=DE", "9/9000$20 country=FI"], "h3");
    check(
        &["9/9000 country=US", "9/9000$1 country=US", "9/9000"],
        "no host of 3 can run it: 2 in US instead of eu, 1 without a country code in label country",
    );
}

#[test]
fn vm_that_rules_keep_out_does_not_block_others_of_its_size() {
    let mut state = build_state(&["4/1000"], &["1/100", "1/100"]);
    change_spec(&mut state, |spec| spec.placement.attested = [name("hipaa")].into());
    let plan = place(&state, 10);
    assert_eq!(outcome(&state, &plan), "no host of 1 can run it: 1 without agreement hipaa");
    assert_eq!(plan.placed, [(id(2), id(1))]);
}

#[test]
fn migrations_drains_and_failovers_meet_the_rules() {
    let mut state =
        state_with_countries(&["2/1000 country=DE", "9/9000 country=US", "2/1000 country=FR"]);
    change_spec(&mut state, |spec| spec.failover = Failover::Rebuild);
    place_and_start(&mut state, id(1), id(1));
    assert_eq!(plan_drain(&state, id(1)), [(id(1), DrainOutcome::MigratesTo(id(3)))]);

    let (mut migrating, overrides) = (state.clone(), CopyOverrides::default());
    let migrate =
        VmCommand::Migrate { vm: id(1), to: None, overrides, priority: 100, operation: id(9) };
    apply(&mut migrating, Principal::Credential(id(1)), Command::Vm(migrate));
    assert_eq!(outcome(&migrating, &plan_migration_targets(&migrating)), "h3");

    let host = state.hosts[&id(1)].clone();
    let off =
        HostCommand::PoweredOff { host: host.id, boot: host.boot().unwrap(), fence: host.fence };
    apply(&mut state, Principal::Node(1), Command::Host(off));
    assert_eq!(outcome(&state, &failover(&state)), "h3");
    change_spec(&mut state, |spec| spec.placement.countries = ["DE".to_owned()].into());
    assert_eq!(
        outcome(&state, &failover(&state)),
        "no host of 3 can run it: 1 in FR instead of DE, 1 in US instead of DE, 1 unreachable"
    );
}

/// A cluster with prices. Own hosts other than h4 cost 8,000 an hour. The machine in r5 is the cheapest, but its disk of
/// 10 GiB costs 10 an hour, its address 5, and a GiB of egress 73.
fn priced_state() -> State {
    let mut state = state_with_countries(&[
        "4/400 country=DE",
        "4/400 country=DE",
        "2/200 country=FR",
        "4/400 country=DE",
        "2/400$20 country=FI",
        "8/800$30 country=IE",
        "8/800$0 country=SE",
        "8/800$40 country=US",
    ]);
    let patch = HostPricePatch { monthly_micros: Some(730 * 8_000), ..HostPricePatch::default() };
    let prices = CostCommand::SetHostPrices { hosts: [1, 2, 3].map(id).into(), patch: Some(patch) };
    apply(&mut state, Principal::Credential(id(1)), Command::Cost(prices));
    let tariff = Tariff {
        disk_micros_per_gib_month: 730,
        address_micros_per_hour: 5,
        egress_micros_per_gib: 73,
        image_disk_mib: 10 * 1024,
        ..Tariff::default()
    };
    let (provider, region) = (id(1), "r5".to_owned());
    let offers = state.regions[&(provider, region.clone())].offers.clone();
    let offers = ProviderCommand::Offers { provider, region, offers, priced_wall_ms: 2, tariff };
    apply(&mut state, Principal::Node(1), Command::Provider(offers));
    state
}

#[test]
fn zones_are_ranked_by_machine_disk_and_address() {
    let check = |state: &State, expected: &[(u64, Option<u64>)]| {
        let fits = host_fits(state, &state.vms[&id(1)]);
        let suitable = fits.iter().filter(|fit| fit.refusals.is_empty());
        let costs: Vec<_> = suitable.map(|fit| (fit.host, fit.cost_micros_per_hour)).collect();
        let expected: Vec<_> = expected.iter().map(|(host, cost)| (id(*host), *cost)).collect();
        assert_eq!(costs, expected);
    };
    let expected = [
        (1, Some(2_000)),
        (2, Some(2_000)),
        (3, Some(4_000)),
        (4, None),
        (6, Some(30)),
        (5, Some(35)),
    ];
    let mut state = priced_state();
    check(&state, &expected);
    place_and_start(&mut state, id(1), id(1));
    check(&state, &expected);
}

#[test]
fn comparison_lists_the_cheapest_first_and_explains_the_rest() {
    let state = priced_state();
    let check = |query: Query, expected: &[&str]| {
        let Comparison { quotes, omitted } = compare(&state, &query);
        let quotes = quotes.iter().map(|it| {
            let parts = [
                it.machine_micros_per_hour,
                it.disk_micros_per_hour,
                it.address_micros_per_hour,
                it.egress_micros_per_hour,
            ];
            format!(
                "{}{} {} {parts:?} {}",
                it.region,
                it.hosts.join(","),
                it.country,
                it.micros_per_hour
            )
        });
        assert_eq!(quotes.chain(omitted).collect::<Vec<_>>(), expected);
    };
    let small = Query { vcpus: 1, memory_mib: 100, ..Query::default() };
    let unpriced = "h4: without a price (see `novacron price host`)";
    check(
        Query { disk_mib: 1_025, egress_gib: 10, ..small.clone() },
        &[
            "r5 FI [20, 2, 5, 1] 28",
            "r6 IE [30, 0, 0, 0] 30",
            "r8 US [40, 0, 0, 0] 40",
            "h1,h2 DE [2000, 0, 0, 0] 2000",
            "h3 FR [4000, 0, 0, 0] 4000",
            "cloud/r7: without known prices",
            unpriced,
        ],
    );
    check(
        Query { vcpus: 4, rules: state.vms[&id(1)].spec.placement.clone(), ..small.clone() },
        &[
            "r6 IE [30, 0, 0, 0] 30",
            "h1,h2 DE [5000, 0, 0, 0] 5000",
            "cloud/r5: without a machine type of this size",
            "cloud/r7: without known prices",
            "cloud/r8: in US instead of eu",
            "h3: without enough cpu",
            unpriced,
        ],
    );
    let spot = compare(&state, &Query { spot: true, ..small });
    assert_eq!(spot.omitted[0], "cloud/r5: without known spot prices");
}
