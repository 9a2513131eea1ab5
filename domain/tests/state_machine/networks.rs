//! Networks that span hosts. In `cluster()`, hosts 1 to 3 can connect them, and the default project has the network
//! `lab` with 10.200.0.0/24. VM n is named `vm{n}`. Credential 1 is the cluster's admin.

mod addresses;
mod nat;
mod packet;
mod plans;
mod prefixes;
mod property;
mod ways_in;
mod why;

use std::net::Ipv4Addr;

use novacron_domain::{
    State,
    credential::CredentialCommand,
    envelope::Command,
    host::{Capability, Capacity, Grant, HostCommand},
    id::Digest,
    instance::{
        Action, EndReason, Instance, InstanceCommand, Liveness, MigrationEndpoint, ObservedState,
        Phase, PlacementProposal, Report,
    },
    label::Labels,
    network::{
        FirewallCommand, FirewallSpec, HostNetwork, LinkCommand, LinkReport, NetworkCommand,
        NetworkSpec, Prefix, ProjectKey, plan,
    },
    principal::{Principal, Role},
    project::ProjectCommand,
    rejected::{Reason, Rejected},
    scope::Scope,
    vm::{Network, Nic, SpecPatch, VmCommand, VmSpec},
};

use crate::{
    disks::place,
    sample::networks::link,
    undelete::set_opt_ins,
    world::{World, grant, id, name, spec},
};

type Reply = Result<(), Rejected>;

fn cluster() -> World {
    let mut world = World::new();
    (1..=3).for_each(|host| connect_host(&mut world, host));
    admin(&mut world, create_network("lab", with_prefix("10.200.0.0/24"))).unwrap();
    world
}

/// A grant for a host with room for any number of VMs.
fn large_grant(host: u128) -> Grant {
    let Command::Host(HostCommand::Grant(template)) = grant(host) else { unreachable!() };
    let capacity = Capacity { cpu_millicores: 1 << 30, memory_mib: 1 << 30, disk_mib: 1 << 30 };
    Grant { capacity, ..*template }
}

fn connect_host(world: &mut World, host: u128) {
    world.apply_as_node(Command::Host(HostCommand::Grant(Box::new(large_grant(host))))).unwrap();
    set_opt_ins(world, host, &[Capability::Networks, Capability::Undelete]);
    report_link(world, host, link(host)).unwrap();
}

fn report_link(world: &mut World, host: u128, report: LinkReport) -> Reply {
    let (host, fence) = (id(host), world.state.hosts[&id(host)].fence);
    let command = LinkCommand::Report { host, fence, report: Box::new(report) };
    world.apply_as_node(Command::Link(command)).map(drop)
}

fn admin(world: &mut World, command: Command) -> Reply {
    world.apply_as_admin(command).map(drop)
}

/// Creates the project `shop`, with credential 9 as its admin.
fn add_shop(world: &mut World) {
    admin(world, Command::Project(ProjectCommand::Create { name: name("shop") })).unwrap();
    let create = CredentialCommand::Create {
        credential: id(9),
        name: name("shop"),
        role: Role::Admin,
        scope: Scope::Project(name("shop")),
        secret_sha256: Digest::sha256(b"shop"),
        expires_wall_ms: 0,
    };
    admin(world, Command::Credential(create)).unwrap();
}

fn as_shop(world: &mut World, command: Command) -> Reply {
    world.apply(Principal::Credential(id(9)), None, command).reply.map(drop)
}

#[track_caller]
fn check_refused(reply: Reply, reason: Reason, expected: &str) {
    let refused = reply.expect_err(expected);
    assert!(refused.reason == reason && refused.message.contains(expected), "{refused:?}");
}

/// Parses `project/name`, or a name in the default project.
fn key(text: &str) -> ProjectKey {
    let (project, own) = text.split_once('/').unwrap_or(("default", text));
    (name(project), name(own))
}

fn prefix(text: &str) -> Prefix {
    text.parse().unwrap()
}

fn with_prefix(text: &str) -> NetworkSpec {
    NetworkSpec { prefix: Some(prefix(text)), ..NetworkSpec::default() }
}

fn private(text: &str) -> NetworkSpec {
    NetworkSpec { private: true, ..with_prefix(text) }
}

fn create_network(network: &str, spec: NetworkSpec) -> Command {
    Command::Network(NetworkCommand::Create { network: key(network), spec })
}

fn delete_network(network: &str) -> Command {
    Command::Network(NetworkCommand::Delete { network: key(network), etag: None })
}

fn join(network: &str, other: &str) -> Command {
    Command::Network(NetworkCommand::Join { network: key(network), other: key(other) })
}

fn labels(text: &str) -> Labels {
    let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
    pairs.map(|(key, value)| (name(key).into(), value.to_owned())).collect()
}

/// Parses a firewall such as `to:app=db from:app=web prefix:10.0.0.0/8 5432`.
fn firewall_spec(text: &str) -> FirewallSpec {
    let mut spec = FirewallSpec::default();
    for word in text.split_whitespace() {
        match word.split_once(':') {
            Some(("to", rest)) => spec.to = labels(rest),
            Some(("from", rest)) => spec.from = Some(labels(rest)),
            Some(("prefix", rest)) => spec.from_prefixes.extend([prefix(rest)]),
            _ => spec.ports.extend([word.parse::<novacron_domain::network::Ports>().unwrap()]),
        }
    }
    spec
}

fn create_firewall(firewall: &str, text: &str) -> Command {
    let (firewall, spec) = (key(firewall), firewall_spec(text));
    Command::Firewall(FirewallCommand::Create { firewall, spec })
}

/// Parses a VM's spec. `nat`, `bridge:NAME` or a network's name adds a NIC, and `ip:`, `mac:`, `allow:` and `mbit:`
/// change the last one. `publish:443` publishes a port, and `app=web` is a label.
fn vm_spec(text: &str) -> VmSpec {
    let mut spec = spec();
    for word in text.split_whitespace() {
        match (word.split_once(':'), spec.nics.last_mut()) {
            (Some(("ip", rest)), Some(nic)) => nic.address = Some(rest.parse().unwrap()),
            (Some(("mac", rest)), Some(nic)) => nic.mac = Some(rest.parse().unwrap()),
            (Some(("allow", rest)), Some(nic)) => nic.allowed.extend([prefix(rest)]),
            (Some(("mbit", rest)), Some(nic)) => nic.bandwidth_mbit = Some(rest.parse().unwrap()),
            (Some(("publish", rest)), _) => drop(spec.publish.insert(rest.parse().unwrap())),
            (Some(("bridge", rest)), _) => {
                spec.nics.push(Nic::on(Network::Bridge(rest.parse().unwrap())));
            }
            _ if word.contains('=') => spec.labels.extend(labels(word)),
            _ if word == "nat" => spec.nics.push(Nic::on(Network::Nat)),
            _ => spec.nics.push(Nic::on(Network::Named(name(word)))),
        }
    }
    spec
}

fn create_in(project: &str, n: u128, spec: VmSpec) -> Command {
    Command::Vm(VmCommand::Create {
        vm: id(n),
        project: name(project),
        name: name(&format!("vm{n}")),
        spec: spec.into(),
        start: true,
        operation: id(1_000_000 + n),
    })
}

fn create(n: u128, text: &str) -> Command {
    create_in("default", n, vm_spec(text))
}

fn patch(n: u128, patch: SpecPatch) -> Command {
    Command::Vm(VmCommand::Update { vm: id(n), patch: Box::new(patch), etag: None })
}

fn update(n: u128, text: &str) -> Command {
    patch(n, SpecPatch { full_spec: Some(Box::new(vm_spec(text))), ..SpecPatch::default() })
}

/// An unused id.
fn new_id<K: newtype_uuid::TypedUuidKind>(state: &State) -> newtype_uuid::TypedUuid<K> {
    id(2_000_000 + u128::from(state.index))
}

/// The report of a host that has done an instance's next action, if there is one.
fn next_report(state: &State, row: &Instance) -> Option<Command> {
    let vm = &state.vms[&row.vm];
    let seen =
        |observed| Report { changes: vm.changes, ..Report::new(row.id, row.fence, observed) };
    let unchanged =
        if row.phase.is_in_memory() { ObservedState::Running } else { ObservedState::Ready };
    let report = match state.next_action(row) {
        Action::Idle | Action::Wait(_) | Action::Reboot | Action::Pause => return None,
        Action::Prepare => seen(ObservedState::Ready),
        Action::Start => {
            let (starts, generation) = (row.starts + 1, Some(vm.generation));
            Report { starts, generation, ..seen(ObservedState::Running) }
        }
        Action::Shutdown { .. } | Action::Kill => seen(ObservedState::Stopped(EndReason::Killed)),
        Action::Resume => seen(ObservedState::Running),
        Action::Receive => {
            let endpoint = MigrationEndpoint { address: "a".into(), definition: "d".into() };
            Report { endpoint: Some(endpoint), ..seen(ObservedState::Ready) }
        }
        Action::Send => seen(ObservedState::Stopped(EndReason::Migrated)),
        Action::Observe => seen(ObservedState::Arrived),
        Action::Abort => Report { send_aborted: true, ..seen(unchanged) },
        Action::Validate => Report { liveness: Some(Liveness::Alive), ..seen(unchanged) },
        Action::Reconfigure => seen(unchanged),
        Action::Release | Action::ReleaseKeepingDisks | Action::ReleaseRetaining => {
            Report { released: true, ..seen(ObservedState::Absent) }
        }
    };
    Some(Command::Instance(InstanceCommand::Report(vec![report])))
}

/// Lets a host do one action. Returns whether any had one.
fn step(world: &mut World) -> bool {
    let state = &world.state;
    let report = state.instances.values().find_map(|row| next_report(state, row));
    report.map(|report| world.apply_as_node(report).unwrap()).is_some()
}

fn settle(world: &mut World) {
    assert!((0..100).any(|_| !step(world)), "the hosts never finish");
}

/// Creates a VM and runs it on a host.
fn run(world: &mut World, n: u128, host: u128, text: &str) {
    run_in(world, "default", n, host, text);
}

fn run_in(world: &mut World, project: &str, n: u128, host: u128, text: &str) {
    admin(world, create_in(project, n, vm_spec(text))).unwrap();
    place(world, id(n), host);
    settle(world);
    assert_eq!(world.state.instance_of(id(n)).map(|row| row.phase), Some(Phase::Running));
}

fn stop(world: &mut World, n: u128) {
    let stop = VmCommand::Stop { vm: id(n), force: true, operation: new_id(&world.state) };
    admin(world, Command::Vm(stop)).unwrap();
    settle(world);
}

fn start(world: &mut World, n: u128) {
    let start = VmCommand::Start { vm: id(n), operation: new_id(&world.state) };
    admin(world, Command::Vm(start)).unwrap();
    settle(world);
}

fn delete(world: &mut World, n: u128) {
    let operation = new_id(&world.state);
    let delete = VmCommand::Delete { vm: id(n), etag: None, operation, now: false };
    admin(world, Command::Vm(delete)).unwrap();
    settle(world);
    assert!(!world.state.vms.contains_key(&id(n)));
}

/// The commands that begin a migration.
fn migration(state: &State, n: u128, host: u128) -> [Command; 2] {
    let (vm, operation, overrides) = (id(n), new_id(state), Default::default());
    let target = PlacementProposal { vm, instance: new_id(state), host: id(host) };
    [
        Command::Vm(VmCommand::Migrate { vm, to: None, overrides, priority: 0, operation }),
        Command::Instance(InstanceCommand::Reserve(vec![target])),
    ]
}

fn begin_migration(world: &mut World, n: u128, host: u128) {
    let [migrate, reserve] = migration(&world.state, n, host);
    admin(world, migrate).unwrap();
    world.apply_as_node(reserve).unwrap();
}

fn migrate(world: &mut World, n: u128, host: u128) {
    begin_migration(world, n, host);
    settle(world);
    assert_eq!(world.state.instance_of(id(n)).unwrap().host, id(host));
}

fn ips(world: &World, n: u128) -> Vec<Ipv4Addr> {
    world.state.vms[&id(n)].addresses.iter().map(|address| address.ipv4).collect()
}

fn plan_of(world: &World, host: u128) -> HostNetwork {
    plan(&world.state, id(host)).unwrap()
}
