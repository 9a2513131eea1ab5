//! Builds commands from short texts, and the reports of hosts. The tests and the benchmark of `novacron-net` use them too.

use novacron_domain::{
    State,
    envelope::Command,
    host::{Capacity, Grant, HostCommand},
    instance::{
        Action, AddressReport, EndReason, Instance, InstanceCommand, Liveness, MigrationEndpoint,
        ObservedState, PlacementProposal, Report,
    },
    label::Labels,
    network::{FirewallCommand, FirewallSpec, NetworkCommand, NetworkSpec, Prefix, ProjectKey},
    vm::{Failover, Network, Nic, SpecPatch, VmCommand, VmSpec},
    vm_group::{HealthReport, Rules, VmGroupCommand},
};

use crate::world::{grant, id, name, rented_spec, spec};

/// A grant for a host with room for any number of VMs.
pub fn large_grant(host: u128) -> Grant {
    let Command::Host(HostCommand::Grant(template)) = grant(host) else { unreachable!() };
    let capacity = Capacity { cpu_millicores: 1 << 30, memory_mib: 1 << 30, disk_mib: 1 << 30 };
    Grant { capacity, ..*template }
}

/// Parses `project/name`, or a name in the default project.
pub fn key(text: &str) -> ProjectKey {
    let (project, own) = text.split_once('/').unwrap_or(("default", text));
    (name(project), name(own))
}

pub fn prefix(text: &str) -> Prefix {
    text.parse().unwrap()
}

pub fn with_prefix(text: &str) -> NetworkSpec {
    NetworkSpec { prefix: Some(prefix(text)), ..NetworkSpec::default() }
}

pub fn private(text: &str) -> NetworkSpec {
    NetworkSpec { private: true, ..with_prefix(text) }
}

pub fn create_network(network: &str, spec: NetworkSpec) -> Command {
    Command::Network(NetworkCommand::Create { network: key(network), spec })
}

pub fn delete_network(network: &str) -> Command {
    Command::Network(NetworkCommand::Delete { network: key(network), etag: None })
}

pub fn join(network: &str, other: &str) -> Command {
    Command::Network(NetworkCommand::Join { network: key(network), other: key(other) })
}

pub fn labels(text: &str) -> Labels {
    let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
    pairs.map(|(key, value)| (name(key).into(), value.to_owned())).collect()
}

/// Parses a firewall such as `to:app=db from:app=web prefix:10.0.0.0/8 5432`.
pub fn firewall_spec(text: &str) -> FirewallSpec {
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

pub fn create_firewall(firewall: &str, text: &str) -> Command {
    let (firewall, spec) = (key(firewall), firewall_spec(text));
    Command::Firewall(FirewallCommand::Create { firewall, spec })
}

/// Parses a VM's spec. `nat`, `bridge:NAME` or a network's name adds a NIC, and `ip:`, `mac:`, `allow:` and `mbit:`
/// change the last one. `publish:443` publishes a port, and `app=web` is a label. `rent:` takes `any` or a provider.
pub fn vm_spec(text: &str) -> VmSpec {
    let mut spec = spec();
    for word in text.split_whitespace() {
        match (word.split_once(':'), spec.nics.last_mut()) {
            (Some(("ip", rest)), Some(nic)) => nic.address = Some(rest.parse().unwrap()),
            (Some(("mac", rest)), Some(nic)) => nic.mac = Some(rest.parse().unwrap()),
            (Some(("allow", rest)), Some(nic)) => nic.allowed.extend([prefix(rest)]),
            (Some(("mbit", rest)), Some(nic)) => nic.bandwidth_mbit = Some(rest.parse().unwrap()),
            (Some(("publish", rest)), _) => drop(spec.publish.insert(rest.parse().unwrap())),
            (Some(("failover", "rebuild")), _) => spec.failover = Failover::Rebuild,
            (Some(("rent", rest)), _) => {
                spec.rent = rented_spec(30_000).rent;
                spec.rent.as_mut().unwrap().provider = (rest != "any").then(|| name(rest));
            }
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

pub fn create_in(project: &str, n: u128, spec: VmSpec) -> Command {
    Command::Vm(VmCommand::Create {
        vm: id(n),
        project: name(project),
        name: name(&format!("vm{n}")),
        spec: spec.into(),
        start: true,
        operation: id(1_000_000 + n),
    })
}

pub fn create(n: u128, text: &str) -> Command {
    create_in("default", n, vm_spec(text))
}

pub fn patch(n: u128, patch: SpecPatch) -> Command {
    Command::Vm(VmCommand::Update { vm: id(n), patch: Box::new(patch), etag: None })
}

pub fn update(n: u128, text: &str) -> Command {
    patch(n, SpecPatch { full_spec: Some(Box::new(vm_spec(text))), ..SpecPatch::default() })
}

/// An unused id.
pub fn new_id<K: newtype_uuid::TypedUuidKind>(state: &State) -> newtype_uuid::TypedUuid<K> {
    id(2_000_000 + u128::from(state.index))
}

/// The report of a host that has done an instance's next action, if there is one.
pub fn next_report(state: &State, row: &Instance) -> Option<Command> {
    let vm = &state.vms[&row.vm];
    let seen =
        |observed| Report { changes: vm.changes, ..Report::new(row.id, row.fence, observed) };
    let unchanged =
        if row.phase.is_in_memory() { ObservedState::Running } else { ObservedState::Ready };
    let report = match state.next_action(row) {
        Action::Idle | Action::Wait(_) | Action::Reboot | Action::Pause => return None,
        Action::FetchImage => unreachable!("no VM is rebuilt"),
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

/// The commands that begin a migration.
pub fn migration(state: &State, n: u128, host: u128) -> [Command; 2] {
    let (vm, operation, overrides) = (id(n), new_id(state), Default::default());
    let target = PlacementProposal { vm, instance: new_id(state), host: id(host) };
    [
        Command::Vm(VmCommand::Migrate { vm, to: None, overrides, priority: 0, operation }),
        Command::Instance(InstanceCommand::Reserve(vec![target])),
    ]
}

/// Creates VM group n, with a health check, from the text of [`vm_spec`].
pub fn create_group(n: u128, group: &str, text: &str) -> Command {
    let ((project, name), mut template) = (key(group), vm_spec(text));
    let (publish, health_check) = (std::mem::take(&mut template.publish), "tcp:80".parse().ok());
    let rules = Rules { publish, health_check, ..Rules::new(0, 100) }.into();
    Command::VmGroup(VmGroupCommand::Create {
        group: id(n),
        project,
        name,
        template: template.into(),
        rules,
    })
}

/// Sets the count of VM group n. New members are numbered from `first`.
pub fn scale(state: &State, n: u128, count: u32, first: u128) -> Command {
    let (group, mut ids) =
        (&state.vm_groups[&id(n)], (first..).map(|vm| (id(vm), id(1_000_000 + vm))));
    state.next_step(group, count).unwrap().command(group, || ids.next().unwrap())
}

/// The report of a member's health check.
pub fn checked(state: &State, n: u128, has_passed: bool) -> Command {
    let (row, problem) =
        (state.instance_of(id(n)).unwrap(), (!has_passed).then(|| "refused".to_owned()));
    let report = HealthReport { vm: row.vm, instance: row.id, starts: row.starts, problem };
    Command::VmGroup(VmGroupCommand::ReportHealth(vec![report]))
}

/// The report of a guest's addresses, which are separated by spaces.
pub fn addressed(state: &State, n: u128, addresses: &str) -> Command {
    let row = state.instance_of(id(n)).unwrap();
    let addresses = addresses.split(' ').map(|text| text.parse().unwrap()).collect();
    let report = AddressReport { instance: row.id, fence: row.fence, addresses };
    Command::Instance(InstanceCommand::Addresses(vec![report]))
}
