//! Providers' zones, in which machines are rented. A zone is stored as a [`Host`], so placement, leases and drivers
//! treat it like one of the cluster's own machines.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use super::{COUNTRY_LABEL, Capability, Host, Kind, Schedule, Status};
use crate::{
    Draft, Feature, Revision, State,
    id::{HostId, ProviderId, VmId},
    instance::{self, RemovalProof},
    label::{LabelKey, Labels},
    limit,
    name::Name,
    provider::NewZone,
    rejected::Rejected,
    territory::country_code,
};

/// The smallest location that a provider lets customers choose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Zone {
    /// The provider.
    pub provider: ProviderId,
    /// The region that it is in, as the provider names it.
    pub region: String,
    /// The provider's name for it.
    pub zone: String,
    /// The number of foreign machines that its driver found. The cluster never touches them.
    #[serde(default)]
    pub foreign: u32,
    /// The back-offs of the machine types that the provider recently refused. Placement skips these types.
    #[serde(rename = "closed", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub backoffs: BTreeMap<String, Backoff>,
}

/// The back-off for a machine type that the provider refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Backoff {
    /// Earliest retry: lease time (the cluster's clock), milliseconds.
    pub until_ms: u64,
    /// The number of consecutive refusals.
    #[serde(rename = "times")]
    pub refusals: u32,
    /// The provider's last refusal. Empty before protocol 6.
    #[serde(rename = "why", default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
}

/// The key in [`Zone::backoffs`] whose back-off applies to every machine type.
const ALL_TYPES: &str = "all types";

/// The cause of a provider's refusal, if it is not the machine type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Shortage {
    /// The account's quota is used up. That can change at any time.
    Quota,
    /// The zone takes no machine of any type, for example because its subnet has no free address.
    Zone,
}

/// A provider's refusal of a machine.
#[derive(Clone, Debug)]
pub(crate) struct MachineRefusal {
    /// The machine type, as it was offered.
    pub(crate) machine_type: String,
    pub(crate) shortage: Option<Shortage>,
    pub(crate) reason: String,
}

impl Zone {
    /// Whether a machine type is still in its back-off.
    #[must_use]
    pub fn is_backing_off(&self, machine_type: &str, now_ms: u64) -> bool {
        self.backoff(machine_type, now_ms).is_some()
    }

    /// The back-off that is in effect for a machine type.
    pub(crate) fn backoff(&self, machine_type: &str, now_ms: u64) -> Option<&Backoff> {
        let mut entries =
            [machine_type, ALL_TYPES].into_iter().filter_map(|key| self.backoffs.get(key));
        entries.find(|backoff| now_ms < backoff.until_ms)
    }

    /// The provider's reason for the back-off that ends last, if any is in effect.
    #[must_use]
    pub fn refusal(&self, now_ms: u64) -> Option<&str> {
        let active =
            self.backoffs.values().filter(|it| now_ms < it.until_ms && !it.reason.is_empty());
        active.max_by_key(|backoff| backoff.until_ms).map(|backoff| backoff.reason.as_str())
    }
}

impl Host {
    /// The host's zone. `None` for a machine.
    #[must_use]
    pub const fn zone(&self) -> Option<&Zone> {
        match &self.kind {
            Kind::Zone(zone) => Some(zone),
            Kind::Machine(_) => None,
        }
    }
}

impl State {
    /// Returns the VMs whose machines or disks may be on a host. For a zone these are the VMs of its whole region,
    /// because a cloud's operator may move machines to another zone.
    #[must_use]
    pub fn vms_in_region(&self, id: HostId) -> BTreeSet<VmId> {
        fn region(host: &Host) -> Option<(ProviderId, &str)> {
            host.zone().map(|zone| (zone.provider, zone.region.as_str()))
        }
        let own = self.hosts.get(&id).and_then(|host| region(host));
        let in_region = |host: &&Arc<Host>| host.id == id || own.is_some() && region(host) == own;
        let hosts = self.hosts.values().filter(in_region);
        hosts.flat_map(|host| self.instances_on(host.id)).map(|instance| instance.vm).collect()
    }
}

/// Creates a host for each zone of a new provider. Any node may drive them.
pub(crate) fn add_zones(
    draft: &mut Draft,
    provider: ProviderId,
    name: &Name,
    driver: &Name,
    zones: Vec<NewZone>,
) {
    let label = |key: &str, value: &str| Some((LabelKey::new(key).ok()?, value.to_owned()));
    for new in zones {
        let place = [("provider", name.as_str()), ("region", &new.region), ("zone", &new.zone)];
        let labels: Labels =
            place.into_iter().filter_map(|(key, value)| label(key, value)).collect();
        let (region, zone) = (new.region, new.zone);
        let zone = Zone { provider, region, zone, foreign: 0, backoffs: BTreeMap::new() };
        draft.put(Host {
            id: new.host,
            name: new.name,
            node: 0,
            driver: driver.clone(),
            // No cloud driver has any capability. The driver reports that too, but only once a node drives the zone.
            lacks: Capability::ALL.into_iter().filter(|it| !it.is_opt_in()).collect(),
            opt_ins: Default::default(),
            status: Status::Unattended,
            fence: draft.revision(),
            schedule: Schedule::Open,
            labels,
            drain: None,
            granted_ms: draft.state().now_ms,
            description: String::new(),
            kind: Kind::Zone(zone),
            revision: Revision::ZERO,
        });
    }
}

/// Labels zones with their countries. A label that an admin has set stays.
pub(super) fn set_countries(
    draft: &mut Draft,
    zones: Vec<(HostId, String)>,
) -> Result<(), Rejected> {
    Rejected::check_batch("zones", zones.len())?;
    let key = LabelKey::new(COUNTRY_LABEL).expect("the literal is a label key");
    for (id, country) in zones {
        if let Some(host) = draft.state().hosts.get(&id).filter(|host| host.zone().is_some())
            && let Some(code) = country_code(&country)
            && !host.labels.contains_key(&key)
            && host.labels.len() < limit::LABELS_MAX
        {
            let mut host = Host::clone(host);
            host.labels.insert(key.clone(), code.to_owned());
            draft.put(host);
        }
    }
    Ok(())
}

/// Deletes the zones of a deleted provider. Any instances left there belong to VMs that are being deleted; removing
/// them completes those deletions.
pub(crate) fn remove_zones(draft: &mut Draft, zones: Vec<HostId>) {
    for zone in zones {
        let remaining: Vec<_> =
            draft.state().instances_on(zone).map(|instance| instance.id).collect();
        remaining
            .into_iter()
            .for_each(|instance| instance::remove(draft, instance, RemovalProof::ProviderDeleted));
        draft.revoke_lease(zone);
        draft.delete::<Host>(zone);
    }
}

/// Starts or lengthens the exponential back-off of a machine type that the provider refused.
pub(crate) fn back_off(draft: &mut Draft, id: HostId, refusal: MachineRefusal) {
    let Some(host) = draft.state().hosts.get(&id) else { return };
    let (mut host, now_ms) = (Host::clone(host), draft.state().now_ms);
    let Kind::Zone(zone) = &mut host.kind else { return };
    let quota = (limit::QUOTA_BACKOFF_MS_MIN, limit::QUOTA_BACKOFF_MS_MAX);
    let (machine_type, (min_ms, max_ms)) = match refusal.shortage {
        None => (refusal.machine_type, (limit::TYPE_BACKOFF_MS_MIN, limit::TYPE_BACKOFF_MS_MAX)),
        Some(Shortage::Quota) => (refusal.machine_type, quota),
        Some(Shortage::Zone) => (ALL_TYPES.to_owned(), quota),
    };
    let before = zone.backoffs.get(&machine_type).map_or(0, |backoff| backoff.refusals);
    let until_ms = now_ms + (min_ms << before.min(8)).min(max_ms);
    let reason = if draft.state().has(Feature::Shortages) {
        limit::truncate(&refusal.reason)
    } else {
        String::new()
    };
    // Keep expired entries only while they are recent enough to lengthen the next back-off.
    zone.backoffs.retain(|_, backoff| backoff.until_ms + limit::TYPE_BACKOFF_MS_MAX > now_ms);
    zone.backoffs.insert(machine_type, Backoff { until_ms, refusals: before + 1, reason });
    draft.put(host);
}

/// Ends the back-offs of all machine types in a provider's zones.
pub(crate) fn clear_backoffs(draft: &mut Draft, provider: ProviderId) {
    if !draft.state().has(Feature::ReopenZones) {
        return;
    }
    let zones: Vec<_> = draft.state().zones_of(provider).map(|host| Host::clone(host)).collect();
    for mut host in zones {
        if let Kind::Zone(zone) = &mut host.kind
            && !zone.backoffs.is_empty()
        {
            zone.backoffs.clear();
            draft.put(host);
        }
    }
}
