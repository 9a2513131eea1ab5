//! References from a VM's spec to objects outside its project.

use super::{BridgeName, Network, PlacementRules, VmSpec};
use crate::{label::LabelKey, name::Name};

/// An object that a spec names and that needs an access check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reference<'a> {
    /// The image that it boots from, or a CD.
    Image(&'a Name),
    /// The pool that holds its disks.
    Pool(&'a Name),
    /// A bridge that it is plugged into.
    Bridge(&'a BridgeName),
    /// The host that it is pinned to.
    Host(&'a Name),
    /// A host label that constrains its placement, with the required value, if any.
    HostLabel(&'a LabelKey, Option<&'a str>),
    /// The provider that its machine is rented from.
    Provider(&'a Name),
}

impl VmSpec {
    /// Lists the references, each with its field's path. The spec is destructured exhaustively, so that a new field
    /// cannot be added without deciding whether it belongs here.
    pub(crate) fn references(&self) -> impl Iterator<Item = (String, Reference<'_>)> {
        let VmSpec {
            image,
            pool,
            nics,
            host,
            placement,
            rent,
            cdroms,
            // A quota limits them.
            devices: _,
            // VMs of the same project.
            failover_after: _,
            // These refer to nothing outside the VM.
            vcpus: _,
            memory_mib: _,
            root_disk_mib: _,
            disks: _,
            encrypt: _,
            cmdline: _,
            cpu: _,
            user_data: _,
            network_config: _,
            run_policy: _,
            failover: _,
            failover_priority: _,
            deletion_protection: _,
            labels: _,
            firmware: _,
            tpm: _,
            disk_bus: _,
            disk_limits: _,
            start_delay_s: _,
            until_wall_ms: _,
            description: _,
            hardware_version: _,
            machine_type: _,
            os: _,
            time_zone: _,
            unattend: _,
            // Every project may publish free ports.
            publish: _,
        } = self;
        let bridges = nics.iter().enumerate().filter_map(|(index, nic)| match &nic.network {
            Network::Nat | Network::Named(_) => None,
            Network::Bridge(name) => {
                Some((format!("spec.nics[{index}].network"), Reference::Bridge(name)))
            }
        });
        let pool = pool.iter().map(|name| ("spec.pool".to_owned(), Reference::Pool(name)));
        let host = host.iter().map(|name| ("spec.host".to_owned(), Reference::Host(name)));
        let provider = rent.iter().flat_map(|rent| &rent.provider);
        let provider =
            provider.map(|name| ("spec.rent.provider".to_owned(), Reference::Provider(name)));
        let image = ("spec.image".to_owned(), Reference::Image(image));
        let others = pool.chain(bridges).chain(host).chain(host_labels(placement)).chain(provider);
        let cdroms = cdroms.iter().flatten();
        let cdroms = cdroms.map(|name| ("spec.cdroms".to_owned(), Reference::Image(name)));
        std::iter::once(image).chain(others).chain(cdroms)
    }
}

fn host_labels(rules: &PlacementRules) -> impl Iterator<Item = (String, Reference<'_>)> {
    let PlacementRules {
        host_labels,
        domain,
        // Labels of VMs of the same project.
        near: _,
        apart_from: _,
        prefer_apart_from: _,
        // It names nothing.
        scoring: _,
        // Every project may name these.
        countries: _,
        attested: _,
        latency_ms: _,
    } = rules;
    let labels = host_labels.iter().map(|(key, value)| {
        let label = Reference::HostLabel(key, Some(value.as_str()));
        (format!("spec.placement.host_labels.{key}"), label)
    });
    let domain = domain.iter().map(|key| {
        let label = Reference::HostLabel(key, None);
        ("spec.placement.domain".to_owned(), label)
    });
    labels.chain(domain)
}
