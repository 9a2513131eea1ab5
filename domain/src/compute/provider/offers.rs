//! Handlers of nodes' readings of a region's machine types and prices.

use super::{Tariff, decide::find_provider};
use crate::{
    Draft, Revision,
    id::ProviderId,
    limit,
    reconcile::Effect,
    region::{Offer, Region},
    rejected::{Rejected, Violation},
};

/// Records a reading. Machines that are already rented get its prices.
pub(super) fn record(
    draft: &mut Draft,
    (provider, name): (ProviderId, String),
    mut offers: Vec<Offer>,
    tariff: Tariff,
    priced_wall_ms: u64,
) -> Result<(), Rejected> {
    find_provider(draft.state(), provider)?;
    let is_long = |offer: &Offer| offer.machine_type.len() > limit::EXTERNAL_NAME_BYTES_MAX;
    if offers.len() > limit::OFFERS_MAX || offers.iter().any(is_long) {
        let message = format!(
            "must be at most {} machine types with names of at most {} bytes",
            limit::OFFERS_MAX,
            limit::EXTERNAL_NAME_BYTES_MAX
        );
        return Rejected::check_violations(vec![Violation::new("offers", message)]);
    }
    offers.sort_unstable();
    let old = find_or_empty(draft, provider, name)?;
    if old.offers != offers || old.tariff != tariff {
        draft.add_effect(Effect::PricesChanged(provider, Some(old.name.clone())));
    }
    let new = Region { offers, tariff, priced_wall_ms, failure: None, doubt: None, ..old.clone() };
    if new != old || old.revision == Revision::ZERO {
        draft.put(new);
    }
    Ok(())
}

/// Records why a region's machine types cannot be read. The earlier offers stay in use.
pub(super) fn record_failure(
    draft: &mut Draft,
    provider: ProviderId,
    name: String,
    reason: &str,
) -> Result<(), Rejected> {
    let old = find_or_empty(draft, provider, name)?;
    draft.put(Region { failure: Some(limit::truncate(reason)), ..old });
    Ok(())
}

/// Records why a reading was held back. The earlier prices stay in use.
pub(super) fn record_doubt(
    draft: &mut Draft,
    provider: ProviderId,
    name: String,
    reason: &str,
) -> Result<(), Rejected> {
    let old = find_or_empty(draft, provider, name)?;
    draft.put(Region { doubt: Some(limit::truncate(reason)), failure: None, ..old });
    Ok(())
}

/// Returns the region's row, or a new one without offers.
fn find_or_empty(draft: &Draft, provider: ProviderId, name: String) -> Result<Region, Rejected> {
    let state = draft.state();
    find_provider(state, provider)?;
    if let Some(region) = state.regions.get(&(provider, name.clone())) {
        return Ok(Region::clone(region));
    }
    draft.ensure_below_limit("regions", state.regions.len(), limit::REGIONS_MAX)?;
    Ok(Region {
        provider,
        name,
        offers: Vec::new(),
        priced_wall_ms: 0,
        failure: None,
        tariff: Tariff::default(),
        doubt: None,
        revision: Revision::ZERO,
    })
}
