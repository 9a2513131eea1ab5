//! The copies of a rehearsal. They have a temporary project for each real one, so they keep their names, take nobody's
//! quota, and no firewall, group or policy selects them. Its networks are private, and have the real prefixes.

use std::sync::Arc;

use super::{Progress, Recovery};
use crate::{
    Draft,
    backup::{EXEMPT_LABEL, Manifest},
    envelope::Command,
    host::Host,
    image::ImageCommand,
    label::{LabelKey, Labels},
    name::Name,
    network::{self, NAT, NetworkCommand},
    project::{self, ProjectCommand},
    reconcile::Effect,
    rejected::Rejected,
    rented_host::{self, RentedHost, RentedHostCommand},
    vm::{Failover, Network, Nic, PlacementRules, RunPolicy, VmSpec},
};

pub(super) fn create_projects(draft: &mut Draft, row: &mut Recovery) -> Result<(), Rejected> {
    for vm in row.vms.iter().filter(|vm| vm.progress == Progress::Waiting) {
        if !row.projects.contains_key(&vm.project) {
            let wanted = format!("rehearsal-{}", vm.project);
            let name = Name::unused(&wanted, |name| draft.state().projects.contains_key(name));

            project::create(draft, name.clone())?;
            row.projects.insert(vm.project.clone(), name);
        }
    }
    Ok(())
}

/// The label that keeps the copies on the hosts that were rented for them.
fn host_label(row: &Recovery) -> Labels {
    let key = LabelKey::new("rehearsal").expect("the literal is a label");
    Labels::from_iter((!row.hosts.is_empty()).then(|| (key, row.number.to_string())))
}

pub(super) fn label_hosts(draft: &mut Draft, row: &Recovery) {
    for vm in &row.hosts {
        let state = draft.state();
        if let Some(host) = state.rented_hosts.get(vm).and_then(|rented| state.host_in(rented)) {
            let labels = host.labels.clone().into_iter().chain(host_label(row)).collect();
            draft.put(Host { labels, ..Host::clone(host) });
        }
    }
}

/// Changes a manifest into that of a copy in `project`, and creates the networks that it needs there.
pub(super) fn isolate(
    draft: &mut Draft,
    row: &Recovery,
    project: &Name,
    manifest: &mut Manifest,
) -> Result<(), Rejected> {
    let mut placement =
        PlacementRules { host_labels: host_label(row), ..PlacementRules::default() };
    placement.inherit_demands(&manifest.spec.placement);
    let exempt = LabelKey::new(EXEMPT_LABEL).expect("the constant is a label");

    // Without novacron-net, a host has no private networks.
    let has_networks = !draft.state().host_links.is_empty();
    let nics = manifest.spec.nics.iter().filter(|_| has_networks);
    let nics = nics.map(|nic| private_nic(draft, (&manifest.project, project), nic));

    manifest.spec = Arc::new(VmSpec {
        labels: [(exempt, "rehearsal".to_owned())].into(),
        nics: nics.collect::<Result<_, _>>()?,
        placement,
        run_policy: RunPolicy::Manual,
        failover: Failover::Stay,
        failover_after: Vec::new(),
        start_delay_s: 0,
        devices: [].into(),
        ..manifest.spec_for_restore(false)
    });
    manifest.volumes.iter_mut().for_each(|volume| volume.delete_with_vm = true);
    Ok(())
}

fn private_nic(
    draft: &mut Draft,
    (real, project): (&Name, &Name),
    nic: &Nic,
) -> Result<Nic, Rejected> {
    let original = match &nic.network {
        Network::Nat => Name::new(NAT).ok(),
        Network::Named(name) => Some(name.clone()),
        Network::Bridge(_) => None,
    };
    let original =
        original.and_then(|name| draft.state().networks.get(&(real.clone(), name))).cloned();

    // `nat` cannot be private.
    let wanted = match &nic.network {
        Network::Named(name) => name.as_str(),
        Network::Nat => "rehearsal-nat",
        Network::Bridge(_) => "rehearsal-bridge",
    };
    let key = (project.clone(), Name::unused(wanted, |_| false));
    if !draft.state().networks.contains_key(&key) {
        network::add_private_copy(draft, key.clone(), original.as_deref())?;
    }

    // The original has the MAC address.
    Ok(Nic { network: Network::Named(key.1), mac: None, ..nic.clone() })
}

/// Takes the next steps in the removal of all that a rehearsal has made. Returns whether nothing is left.
pub(super) fn clean(draft: &mut Draft, row: &Recovery) -> bool {
    let copies = row.vms.iter().filter_map(|vm| draft.state().spare(vm.copy?));
    for copy in copies.collect::<Vec<_>>() {
        draft.add_effect(Effect::DiscardVm(copy));
    }

    row.projects.values().for_each(|project| delete_project(draft, project));
    let hosts: Vec<_> =
        row.hosts.iter().filter_map(|vm| draft.state().rented_hosts.get(vm).cloned()).collect();
    hosts.iter().for_each(|host| give_back(draft, host));

    hosts.iter().all(|host| host.step == rented_host::Step::Ended)
        && row.projects.values().all(|project| !draft.state().projects.contains_key(project))
}

/// A refusal means that something is not deleted yet. The next tick tries again.
fn delete_project(draft: &mut Draft, project: &Name) {
    let state = draft.state();
    if !state.projects.contains_key(project) || state.vms_in(project).next().is_some() {
        return;
    }

    let networks = state.networks_in(project).map(|it| (project.clone(), it.name.clone()));
    let networks =
        networks.map(|network| Command::Network(NetworkCommand::Delete { network, etag: None }));
    let images = state.images.values().filter(|image| image.project.as_ref() == Some(project));
    let images = images.map(|image| Command::Image(ImageCommand::Delete { image: image.id }));
    let last = Command::Project(ProjectCommand::Delete { name: project.clone() });

    for command in networks.chain(images).chain([last]).collect::<Vec<_>>() {
        _ = draft.run_command(command);
    }
}

/// A lost host can neither delete its copies nor list its disks. So its machine is stopped, and then discarded.
fn give_back(draft: &mut Draft, rented: &RentedHost) {
    let vm = rented.vm;
    let lost = draft.state().host_in(rented).filter(|host| !host.is_reachable()).cloned();

    let command = match lost {
        _ if rented.step >= rented_host::Step::Deleting => return,
        _ if rented.step < rented_host::Step::Returning => {
            RentedHostCommand::Return { vm, discards_disks: false }
        }
        Some(host) if host.fencing_evidence().is_some() => {
            RentedHostCommand::Return { vm, discards_disks: true }
        }
        Some(host) if !draft.state().is_stopping(rented) => {
            RentedHostCommand::PowerOff { vm, fence: host.fence }
        }
        Some(_) | None => return,
    };

    let before = draft.clone();
    if draft.run_command(Command::RentedHost(command)).is_err() {
        *draft = before;
    }
}
