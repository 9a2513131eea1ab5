//! Demands: a VM's rules for the country, the agreements and the round trips of its host.
//!
//! They are checked whenever a VM or its disks go somewhere. A VM that no longer fits stays, and counts as misplaced.
//!
//! A pool has no labels of its own. Each host that has the pool can read its disks, so the pool meets the rules for
//! countries and agreements only if all these hosts do. Round trips do not apply to pools.

use std::sync::Arc;

use jiff::{Timestamp, civil::Date, tz::Offset};

use super::{PlacementRules, Vm};
use crate::{
    State,
    disk::DiskPlace,
    host::{COUNTRY_LABEL, Host},
    id::PoolId,
    label::Labels,
    name::Name,
    rejected::{Reason, Rejected},
    territory::country_code,
};

/// Returns why a host does not meet the rules for countries, agreements and round trips, as a phrase for a placement
/// summary such as "3 in US instead of eu".
#[must_use]
pub fn demand_refusal(state: &State, rules: &PlacementRules, host: &Host) -> Option<String> {
    data_refusal(state, rules, |key| [host.label(key)]).or_else(|| {
        rules.latency_ms.iter().find_map(|(location, max_ms)| {
            match state.round_trip_ms(location, host) {
                None => Some(format!("without a known round trip to {location}")),
                Some(ms) => {
                    (ms > *max_ms).then(|| format!("more than {max_ms} ms from {location}"))
                }
            }
        })
    })
}

/// Returns why a VM's demands keep it off a host: the host itself, or the pool in which its disks would be created.
#[must_use]
pub fn vm_demand_refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let rules = Some(&vm.spec.placement).filter(|rules| rules.has_demands())?;
    demand_refusal(state, rules, host).or_else(|| {
        let name = vm.spec.pool.as_ref().filter(|_| !vm.disks_created)?;
        let reason = pool_refusal(state, rules, *host.pools().get(name)?)?;
        Some(format!("sharing pool {name} with a host {reason}"))
    })
}

/// Refuses to put disks or a volume of a VM in a place that its demands exclude.
pub(crate) fn ensure_disks_allowed(
    state: &State,
    vm: &Vm,
    place: DiskPlace,
) -> Result<(), Rejected> {
    let Some(reason) = state.place_refusal(&vm.spec.placement, place, "its host") else {
        return Ok(());
    };
    let message = format!(
        "the rules of VM {} do not allow its data there: {reason}; use another place, or change the rules",
        vm.name
    );
    Err(Rejected::new(Reason::HostUnfit, message))
}

/// Refuses to delete the territory or location `name` while the rules of a VM name it.
pub(crate) fn ensure_not_demanded(
    state: &State,
    kind: &str,
    name: &Name,
    names_it: impl Fn(&PlacementRules) -> bool,
) -> Result<(), Rejected> {
    let mut vms = state.vms_with_demands().filter(|vm| names_it(&vm.spec.placement));
    let Some(first) = vms.next() else { return Ok(()) };
    let others = match vms.count() {
        0 => String::new(),
        count => format!(" and {count} more"),
    };
    let message = format!(
        "{kind} {name} is in the rules of VM {}/{}{others}; change these rules first",
        first.project, first.name
    );
    Err(Rejected::new(Reason::PlaceInUse, message))
}

impl State {
    /// The VMs that have demands, except those that are being deleted.
    pub fn vms_with_demands(&self) -> impl Iterator<Item = &Arc<Vm>> {
        self.indexes.vms_with_demands.iter().filter_map(|id| self.vms.get(id))
    }

    /// Returns why disks may not be in a place, as a clause. `host` is the clause's subject if the place is a host.
    pub(crate) fn place_refusal(
        &self,
        rules: &PlacementRules,
        place: DiskPlace,
        host: &str,
    ) -> Option<String> {
        match place {
            DiskPlace::Host(id) => {
                let row = self.hosts.get(&id)?;
                let reason = data_refusal(self, rules, |key| [row.label(key)])?;
                Some(format!("{host} is {reason}"))
            }
            DiskPlace::Pool(id) => {
                let reason = pool_refusal(self, rules, id)?;
                Some(format!("pool {} is shared with a host {reason}", self.name_of_pool(id)?))
            }
        }
    }

    /// Returns why a zone that is another cluster may not hold a VM's data, as a phrase. A missing label is no reason:
    /// that cluster checks the rules against its own hosts.
    pub(crate) fn cluster_refusal(&self, rules: &PlacementRules, zone: &Host) -> Option<String> {
        data_refusal(self, rules, |key| zone.label(key).map(Some))
    }
}

/// Returns why a backup store with these labels may not hold a VM's data, as a phrase such as "in US instead of eu".
pub(crate) fn store_refusal(
    state: &State,
    rules: &PlacementRules,
    labels: &Labels,
) -> Option<String> {
    let value = |wanted: &str| labels.iter().find(|(key, _)| key.as_str() == wanted);
    data_refusal(state, rules, |key| [value(key).map(|(_, value)| value.as_str())])
}

fn pool_refusal(state: &State, rules: &PlacementRules, pool: PoolId) -> Option<String> {
    data_refusal(state, rules, |key| state.indexes.pool_labels.values(pool, key))
}

/// Checks the rules for countries and agreements. `values` returns the values that a label has on the hosts in question,
/// with `None` for hosts that lack it.
fn data_refusal<'a, Values: IntoIterator<Item = Option<&'a str>>>(
    state: &State,
    rules: &PlacementRules,
    values: impl Fn(&str) -> Values,
) -> Option<String> {
    let country = || {
        let mut labels = (!rules.countries.is_empty()).then(|| values(COUNTRY_LABEL))?.into_iter();
        labels.find_map(|label| country_refusal(state, rules, label))
    };
    let agreement = |name: &Name| {
        values(name.as_str()).into_iter().find_map(|label| agreement_refusal(state, name, label))
    };
    country().or_else(|| rules.attested.iter().find_map(agreement))
}

fn country_refusal(state: &State, rules: &PlacementRules, label: Option<&str>) -> Option<String> {
    let Some(code) = label.and_then(country_code) else {
        return Some(format!("without a country code in label {COUNTRY_LABEL}"));
    };
    if rules.countries.iter().any(|place| state.includes_country(place, code)) {
        return None;
    }
    let allowed: Vec<_> = rules.countries.iter().map(String::as_str).collect();
    Some(format!("in {code} instead of {}", allowed.join(" or ")))
}

/// Parses the label of an agreement, such as `2027-12-31`.
#[must_use]
pub fn agreement_last_day(label: &str) -> Option<Date> {
    // The parser also accepts a date with a time, which would be ignored.
    Some(label).filter(|label| label.len() == "2027-12-31".len())?.parse().ok()
}

/// An agreement is valid through the end of its date in UTC.
fn agreement_refusal(state: &State, name: &Name, label: Option<&str>) -> Option<String> {
    let Some(label) = label else { return Some(format!("without agreement {name}")) };
    let Some(last_day) = agreement_last_day(label) else {
        return Some(format!("without a date such as 2027-12-31 in label {name}"));
    };
    let now = i64::try_from(state.last_wall_ms).ok();
    let now = now.and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let today = now.map_or(Date::MAX, |now| Offset::UTC.to_datetime(now).date());
    (last_day < today).then(|| format!("without agreement {name} after {label}"))
}
