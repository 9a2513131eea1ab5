//! Turns the regions that a provider is to have into those to add and to remove.

use std::collections::BTreeSet;

use domain::{
    State,
    provider::{Provider, RegionChange},
    rejected::{Reason, Rejected},
};
use proto::convert::{self, invalid};
use tonic::Status;

use super::{account::Account, zone_names};
use crate::api::{Api, errors};

/// Returns the regions of a request, unless they leave the provider's as they are.
pub(super) fn wanted(
    state: &State,
    row: &Provider,
    named: &[String],
) -> Result<Option<BTreeSet<String>>, Rejected> {
    let named: BTreeSet<String> = named.iter().cloned().collect();
    if named.is_empty() || named == convert::provider::regions(state, row.id) {
        return Ok(None);
    }

    Ok(Some(named))
}

impl Api {
    /// Returns the change that gives a provider the `wanted` regions, whose zones `account` lists.
    pub(super) async fn region_change(
        &self,
        state: &State,
        row: &Provider,
        wanted: &BTreeSet<String>,
        account: &Account,
    ) -> Result<RegionChange, Status> {
        let old = convert::provider::regions(state, row.id);
        let zones: Vec<_> =
            account.zones.iter().filter(|(region, _)| !old.contains(region)).cloned().collect();
        let has_no_zone = |region: &&String| zones.iter().all(|(other, _)| other != *region);
        if let Some(region) = wanted.difference(&old).find(has_no_zone) {
            return Err(errors::rejected(invalid(
                "regions",
                format!("{region} has no zone; leave it out"),
            )));
        }

        // Afterwards nothing would delete the machines that are left there.
        let removed: BTreeSet<String> = old.difference(wanted).cloned().collect();
        let remaining = self.count_machines(state, row, &removed).await.unwrap_or(0);
        if remaining > 0 && !row.is_on_hold(state) {
            let message = format!(
                "provider {} has {remaining} machines in the regions to remove; keep the regions, or delete their VMs \
                 first. `novacron host orphans` lists the machines without a VM",
                row.name
            );
            return Err(errors::rejected(Rejected::new(Reason::ProviderInUse, message)));
        }

        Ok(RegionChange { added: zone_names::new_zones(state, &row.name, &zones), removed })
    }
}
