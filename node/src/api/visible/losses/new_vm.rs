//! The losses of a VM that a change has created: what an undeleted or restored VM has not got back, and a DNS name that
//! leads elsewhere.

use std::net::Ipv4Addr;

use domain::{
    State,
    name::Name,
    schedule::Schedule,
    vm::{Vm, VmSpec},
};

use crate::api::visible::effect::{Consequence, Effect};

/// The kind of a loss, and the sentence without its subject.
type Loss = (Effect, String);

/// What a VM had before it was deleted.
struct Former<'a> {
    spec: &'a VmSpec,
    addresses: Vec<Ipv4Addr>,
    external_address: Option<&'a Name>,
    schedule: Option<&'a Schedule>,
    /// The volumes that have outlived it.
    volumes: Vec<&'a Name>,
}

pub(super) fn losses(before: &State, after: &State, vm: &Vm) -> Vec<Consequence> {
    let former = undeleted(before, vm).or_else(|| restored(after, vm));
    let missing = former.iter().flat_map(|former| missing(former, after, vm));
    let exposure = former.as_ref().and_then(|_| exposure(after, vm));

    let losses = missing.chain(exposure).chain(taken_name(after, vm));
    losses.map(|loss| super::vm_loss(vm, loss)).collect()
}

/// Describes a VM that is back with a way in from outside, and no firewall. Nothing records whether it had one, and its
/// firewalls may have been deleted since, or be in another project.
fn exposure(state: &State, vm: &Vm) -> Option<Loss> {
    let has_way_in = !vm.spec.publish.is_empty() || state.external_address_of(vm.id).is_some();
    let is_exposed =
        has_way_in && !vm.addresses.is_empty() && state.firewalls_of(vm).next().is_none();

    is_exposed.then(|| {
        let ways = super::open_ways(state, vm);
        (Effect::Exposed, format!("is back without a firewall, and {ways}"))
    })
}

/// Whether the members of a group answer to the VM's name.
pub(super) fn has_name_of_group(state: &State, vm: &Vm) -> bool {
    let group = state.vm_group_named(&vm.project, &vm.name);
    group.is_some_and(|group| !group.template.spec.nics.is_empty())
}

pub(super) fn taken_name(state: &State, vm: &Vm) -> Option<Loss> {
    let Vm { name, project, .. } = vm;
    (!vm.addresses.is_empty() && has_name_of_group(state, vm)).then(|| {
        (
            Effect::DnsName,
            format!("gets no DNS name: {name}.{project}.internal leads to VM group {name}"),
        )
    })
}

fn undeleted<'a>(before: &'a State, vm: &Vm) -> Option<Former<'a>> {
    let row = before.deleted_vms.get(&vm.id)?;
    let volumes = row.attachments.iter().filter_map(|(id, _)| before.volumes.get(id));
    Some(Former {
        spec: &row.vm.spec,
        addresses: row.vm.addresses.iter().map(|nic| nic.ipv4).collect(),
        external_address: row.external_address.as_ref(),
        schedule: row.vm.schedule.as_ref().map(|it| &it.schedule),
        volumes: volumes.map(|volume| &volume.name).collect(),
    })
}

/// A restore beside a working original is a copy, which is not meant to get what that one has.
fn restored<'a>(after: &'a State, vm: &Vm) -> Option<Former<'a>> {
    let manifest = &after.backups.get(&vm.restore.as_ref()?.backup)?.manifest;
    let has_original = after.vms.get(&manifest.vm).is_some_and(|it| !it.deleting);
    let is_test = after.backups.get(&manifest.id)?.test_vm().is_some_and(|(id, _)| id == vm.id);
    (!has_original && !is_test).then(|| Former {
        spec: &manifest.spec,
        // They belong to the networks of its old project.
        addresses: if manifest.project == vm.project {
            manifest.addresses.clone()
        } else {
            Vec::new()
        },
        external_address: manifest.external_address.as_ref(),
        schedule: manifest.schedule.as_ref(),
        volumes: Vec::new(),
    })
}

/// Describes each thing that the VM lacks now, with the command that sets it again.
fn missing(former: &Former, state: &State, vm: &Vm) -> Vec<Loss> {
    let (name, mut losses) = (&vm.name, Vec::new());
    let project = match &vm.project {
        project if *project == Name::default_project() => String::new(),
        project => format!(" -p {project}"),
    };
    let mut add = |effect, thing: String, command: String| {
        losses
            .push((effect, format!("is back without {thing}; see `novacron {command}{project}`")));
    };
    let ports: Vec<String> = former.spec.publish.iter().map(ToString::to_string).collect();
    for port in former.spec.publish.difference(&vm.spec.publish) {
        let command = format!("vm update {name} --publish {}", ports.join(","));
        add(Effect::Port, format!("its published port {port}"), command);
    }
    let is_missing = |ipv4: &&Ipv4Addr| vm.addresses.iter().all(|nic| nic.ipv4 != **ipv4);
    for ipv4 in former.addresses.iter().filter(is_missing) {
        add(
            Effect::Address,
            format!("its address {ipv4}"),
            format!("vm update {name} --nic NETWORK,address={ipv4}"),
        );
    }
    let allowed =
        |spec: &VmSpec| Vec::from_iter(spec.nics.iter().flat_map(|it| it.allowed.clone()));
    for prefix in allowed(former.spec).iter().filter(|it| !allowed(&vm.spec).contains(it)) {
        add(
            Effect::Address,
            format!("its allowed prefix {prefix}"),
            format!("vm update {name} --nic NETWORK,allow={prefix}"),
        );
    }
    let macs = vm.nic_macs();
    for mac in former.spec.nics.iter().filter_map(|nic| nic.mac).filter(|it| !macs.contains(it)) {
        add(
            Effect::Address,
            format!("its MAC address {mac}"),
            format!("vm update {name} --nic NETWORK,mac={mac}"),
        );
    }
    if let Some(address) =
        former.external_address.filter(|_| state.external_address_of(vm.id).is_none())
    {
        add(
            Effect::ExternalAddress,
            format!("its external address {address}"),
            format!("address update {address} --vm {name}"),
        );
    }
    if let Some(schedule) = former.schedule.filter(|_| vm.schedule.is_none()) {
        let zone = if schedule.time_zone.is_empty() { "UTC" } else { &schedule.time_zone };
        add(
            Effect::NoSchedule,
            "its schedule".to_owned(),
            format!("vm schedule {name} \"{schedule}\" --time-zone {zone}"),
        );
    }
    if former.spec.deletion_protection && !vm.spec.deletion_protection {
        add(
            Effect::Deletable,
            "its deletion protection".to_owned(),
            format!("vm update {name} --deletion-protection true"),
        );
    }
    for volume in
        former.volumes.iter().filter(|it| state.volumes_of(vm.id).all(|own| own.name != ***it))
    {
        add(Effect::NoVolume, format!("volume {volume}"), format!("vm attach {name} {volume}"));
    }
    losses
}
