//! Adds regions to a provider, and removes them.

use std::collections::BTreeSet;

use super::{
    Provider, RegionChange,
    decide::{check_zones, find_provider},
};
use crate::{
    Draft, State,
    id::{HostId, ProviderId},
    limit,
    reconcile::Effect,
    region::Region,
    rejected::{Reason, Rejected, Violation},
};

pub(super) fn change(
    draft: &mut Draft,
    id: ProviderId,
    change: RegionChange,
) -> Result<(), Rejected> {
    let RegionChange { added, removed } = change;
    let state = draft.state();
    let mut provider = Provider::clone(find_provider(state, id)?);
    let removed_zones = unused_zones(state, &provider, &removed)?;

    let mut violations = Vec::new();
    if added.is_empty() && removed_zones.len() == state.zones_of(id).count() {
        violations.push(Violation::new("regions", "have no zone; name at least one region"));
    }
    check_zones(state, &provider, &added, violations)?;
    if !added.is_empty() {
        draft.ensure_below_limit("hosts", state.hosts.len() + added.len(), limit::HOSTS_MAX)?;
    }

    for region in removed {
        provider.images.remove(&region);
        provider.prices.overrides.remove(&region);
        let key = (id, region);
        if draft.state().regions.contains_key(&key) {
            draft.delete::<Region>(key);
        }
    }

    draft.add_effect(Effect::ZonesAdded(id, provider.name.clone(), provider.kind.clone(), added));
    draft.add_effect(Effect::ZonesRemoved(removed_zones));
    draft.put(provider);
    Ok(())
}

/// Returns the zones of these regions, unless one has a machine or another cluster is reached through it.
fn unused_zones(
    state: &State,
    provider: &Provider,
    regions: &BTreeSet<String>,
) -> Result<Vec<HostId>, Rejected> {
    let mut zones = Vec::new();
    for host in state.zones_of(provider.id) {
        let Some(zone) = host.zone().filter(|zone| regions.contains(&zone.region)) else {
            continue;
        };
        let instance = state.instances_on(host.id).next();
        if let Some(vm) = instance.and_then(|instance| state.vms.get(&instance.vm)) {
            let message = format!(
                "region {} of provider {} has the machine of VM {}/{}; keep the region, or delete its VMs first",
                zone.region, provider.name, vm.project, vm.name
            );
            return Err(Rejected::new(Reason::ProviderInUse, message));
        }
        zones.push(host.id);
    }

    if !zones.is_empty() {
        state.ensure_provider_unused(provider)?;
    }
    Ok(zones)
}
