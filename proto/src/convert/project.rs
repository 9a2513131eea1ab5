//! Projects.

use std::collections::{BTreeMap, BTreeSet};

use domain::{
    State,
    cost::Payer,
    device::Counts,
    label::LabelKey,
    name::Name,
    patch::Patch,
    project::{Offers, Project, Quota, Usage},
    rejected::Rejected,
    rental::Allowance,
    vm::BridgeName,
};

use super::{
    advice, cost, invalid, label_key, name,
    network::{parse_all, texts},
    read_counts, read_patch, write_counts,
};
use crate::v1;

/// A project as the API shows it.
#[must_use]
pub fn project(state: &State, project: &Project) -> v1::Project {
    v1::Project {
        name: project.name.to_string(),
        vms: u32::try_from(state.usage_of(&project.name).vms).unwrap_or(u32::MAX),
        etag: project.revision.as_u64(),
        quota: Some(quota(&project.quota)),
        usage: Some(usage(&state.usage_of(&project.name))),
        offers: Some(v1::Offers {
            bridges: project.offers.bridges.iter().map(ToString::to_string).collect(),
            pools: project.offers.pools.iter().map(ToString::to_string).collect(),
            host_labels: project.offers.host_labels.iter().map(ToString::to_string).collect(),
            providers: project
                .offers
                .providers
                .iter()
                .map(|it| rent_offer(&project.offers, it))
                .collect(),
            ports: match &project.offers.ports {
                None => "any".to_owned(),
                Some(ports) if ports.is_empty() => "none".to_owned(),
                Some(ports) => texts(ports).join(","),
            },
        }),
        isolated: project.isolated,
        requires_encryption: project.requires_encryption,
        budget: Some(cost::budget(state, &Payer::Project(project.name.clone()))),
        cost_label: project.cost_label.as_ref().map(ToString::to_string).unwrap_or_default(),
        description: project.description.clone(),
        nat_spans_hosts: project.nat_spans_hosts,
        advice: Some(advice::policy(state, project)),
        device_quota: Some(v1::DeviceQuota { kinds: write_counts(&project.device_quota) }),
        disk_limits: super::vm::disk_limits(project.disk_limits),
        device_usage: write_counts(&state.device_usage(&project.name)),
    }
}

fn rent_offer(offers: &Offers, (provider, allowance): (&Name, &Allowance)) -> v1::RentOffer {
    let regions = offers.regions.get(provider).map(|it| it.iter().cloned().collect());
    v1::RentOffer {
        provider: provider.to_string(),
        regions: regions.map(|names| v1::OfferedRegions { names }),
        vm_price_max_micros_per_hour: allowance.vm_price_micros_per_hour,
        price_max_micros_per_hour: allowance.price_micros_per_hour,
    }
}

fn quota(quota: &Quota) -> v1::Quota {
    let Quota { vms, vcpus, memory_mib, disk_mib, operations, snapshots } = *quota;
    v1::Quota { vms, vcpus, memory_mib, disk_mib, operations, snapshots }
}

fn usage(usage: &Usage) -> v1::Usage {
    let Usage { vms, vcpus, memory_mib, disk_mib, operations, snapshots } = *usage;
    v1::Usage { vms, vcpus, memory_mib, disk_mib, operations, snapshots }
}

/// Reads a quota.
#[must_use]
pub fn read_quota(quota: v1::Quota) -> Quota {
    let v1::Quota { vms, vcpus, memory_mib, disk_mib, operations, snapshots } = quota;
    Quota { vms, vcpus, memory_mib, disk_mib, operations, snapshots }
}

/// Reads a new quota for devices as the entries that differ from `old`.
///
/// # Errors
/// If a kind is no name.
pub fn read_device_quota(quota: &v1::DeviceQuota, old: &Counts) -> Result<Counts, Rejected> {
    let mut changes: Counts = old.keys().map(|kind| (kind.clone(), 0)).collect();
    changes.extend(read_counts("device_quota.kinds", &quota.kinds)?);
    changes.retain(|kind, count| old.get(kind).copied().unwrap_or(0) != *count);
    Ok(changes)
}

/// Reads a project's offers. An offer without the field `regions` keeps those in `old`.
///
/// # Errors
/// If a name or a label key is invalid.
pub fn read_offers(offers: &v1::Offers, old: Option<&Offers>) -> Result<Offers, Rejected> {
    let names = |field: &str, names: &[String]| {
        names.iter().map(|text| name(field, text)).collect::<Result<_, _>>()
    };
    let bridges = offers.bridges.iter().map(|text| {
        BridgeName::new(text).map_err(|error| invalid("offers.bridges", error.to_string()))
    });
    let host_labels = offers.host_labels.iter().map(|text| label_key("offers.host_labels", text));
    let providers = offers.providers.iter().map(|offer| {
        let allowance = Allowance {
            vm_price_micros_per_hour: offer.vm_price_max_micros_per_hour,
            price_micros_per_hour: offer.price_max_micros_per_hour,
        };
        Ok((name("offers.providers", &offer.provider)?, allowance))
    });
    let mut regions = BTreeMap::<Name, BTreeSet<String>>::new();
    for offer in &offers.providers {
        let provider = name("offers.providers", &offer.provider)?;
        let kept =
            old.and_then(|old| old.regions.get(&provider)).filter(|_| offer.regions.is_none());
        for region in
            offer.regions.iter().flat_map(|it| &it.names).chain(kept.into_iter().flatten())
        {
            regions.entry(provider.clone()).or_default().insert(region.clone());
        }
    }
    let ports = match offers.ports.to_ascii_lowercase().as_str() {
        "" => old.and_then(|old| old.ports.clone()),
        "any" => None,
        "none" => Some(BTreeSet::new()),
        list => Some(parse_all("offers.ports", &texts(list.split(',').map(str::trim)))?),
    };
    Ok(Offers {
        ports,
        regions,
        providers: providers.collect::<Result<_, _>>()?,
        bridges: bridges.collect::<Result<_, _>>()?,
        pools: names("offers.pools", &offers.pools)?,
        host_labels: host_labels.collect::<Result<_, _>>()?,
    })
}

/// Reads a change of the label by which a project's bills are split.
///
/// # Errors
/// If it is not a valid label key.
pub fn read_cost_label(text: Option<&str>) -> Result<Patch<LabelKey>, Rejected> {
    read_patch(text, |text| label_key("cost_label", text))
}
