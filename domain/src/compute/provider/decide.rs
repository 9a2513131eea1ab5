//! Handlers of provider commands.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    Extra, NewZone, Prices, Provider, ProviderCommand, currency, offers, option_bytes, regions,
};
use crate::{
    Draft, Feature, Revision, State,
    id::{ImageId, ProviderId},
    image::Image,
    limit,
    patch::Patch,
    reconcile::Effect,
    region::Region,
    rejected::{Reason, Rejected, Violation},
    rental::Spend,
    sealed::Sealed,
    table::Resource,
};

pub(super) fn decide(draft: &mut Draft, command: ProviderCommand) -> Result<(), Rejected> {
    match command {
        ProviderCommand::Create {
            provider,
            name,
            kind,
            endpoint,
            account,
            credentials,
            limit,
            zones,
            options,
        } => {
            let (epoch, revision) = (draft.state().epoch, Revision::ZERO);
            let (credentials_wall_ms, refusal) = (draft.wall_ms(), None);
            let ((images, prices), updated) = (Default::default(), draft.revision());
            #[rustfmt::skip]
            let row = Provider {
                id: provider, name, kind, endpoint, account, credentials, credentials_wall_ms, limit, images, prices,
                epoch, refusal, updated, budget_micros: None, options, trusts_hosts: false, revision,
            };
            create(draft, row, zones)
        }
        ProviderCommand::Update {
            provider,
            credentials,
            limit,
            etag,
            budget_micros,
            options,
            regions,
        } => {
            update(draft, provider, credentials, limit, budget_micros, options, etag)?;
            regions.map_or(Ok(()), |change| regions::change(draft, provider, *change))
        }
        ProviderCommand::MapImage { provider, region, image, provider_image_id } => {
            map_image(draft, provider, region, image, provider_image_id)
        }
        ProviderCommand::AdjustPrices { provider, percent } => {
            adjust_prices(draft, provider, percent)
        }
        ProviderCommand::SetPrice { provider, region, machine_type, price_micros_per_hour } => {
            set_price(draft, provider, region, machine_type, price_micros_per_hour)
        }
        ProviderCommand::SetCurrency { code, dollar_micros } => {
            currency::set(draft, code, dollar_micros)
        }
        ProviderCommand::Confirm { provider } => {
            let epoch = draft.state().epoch;
            let new =
                Provider { epoch, ..Provider::clone(find_provider(draft.state(), provider)?) };
            put(draft, new);
            Ok(())
        }
        ProviderCommand::TrustHosts { provider, trusts_hosts } => {
            let old = find_provider(draft.state(), provider)?;
            let new = Provider { trusts_hosts, ..Provider::clone(old) };
            put(draft, new);
            Ok(())
        }
        ProviderCommand::Delete { provider, abandon } => delete(draft, provider, abandon),
        ProviderCommand::Offers { provider, region, offers, priced_wall_ms, tariff } => {
            offers::record(draft, (provider, region), offers, tariff, priced_wall_ms)
        }
        ProviderCommand::OffersFailed { provider, region, reason } => {
            offers::record_failure(draft, provider, region, &reason)
        }
        ProviderCommand::OffersDoubted { provider, region, reason } => {
            offers::record_doubt(draft, provider, region, &reason)
        }
        ProviderCommand::SetExtraPrice { provider, extra, micros } => {
            set_extra_price(draft, provider, extra, micros)
        }
        ProviderCommand::Refused { provider, reason } => {
            record_refusal(draft, provider, reason.as_deref())
        }
    }
}

fn record_refusal(draft: &mut Draft, id: ProviderId, reason: Option<&str>) -> Result<(), Rejected> {
    let old = find_provider(draft.state(), id)?;
    let refusal = reason.map(limit::truncate);
    // Concurrent requests are refused with different messages. Keep the first.
    if old.refusal.is_some() != refusal.is_some() {
        let new = Provider { refusal, ..Provider::clone(old) };
        draft.put(new);
    }
    Ok(())
}

fn check_options(options: &BTreeMap<String, String>) -> Option<Violation> {
    let max = limit::PROVIDER_OPTIONS_BYTES_MAX;
    let violation = || Violation::new("options", format!("have more than {max} bytes"));
    (option_bytes(options) > max).then(violation)
}

pub(super) fn find_provider(state: &State, id: ProviderId) -> Result<&Arc<Provider>, Rejected> {
    state.providers.get(&id).ok_or_else(|| Rejected::not_found(Provider::KIND, id))
}

fn put(draft: &mut Draft, provider: Provider) {
    draft.reply_object(Provider::KIND, provider.id);
    draft.put(provider);
}

/// Writes a provider whose prices have changed.
fn put_prices(draft: &mut Draft, provider: Provider) {
    draft.add_effect(Effect::PricesChanged(provider.id, None));
    put(draft, provider);
}

fn update(
    draft: &mut Draft,
    id: ProviderId,
    credentials: Option<Sealed>,
    limit: Option<Spend>,
    budget_micros: Patch<u64>,
    options: Option<BTreeMap<String, String>>,
    etag: Option<Revision>,
) -> Result<(), Rejected> {
    let old = find_provider(draft.state(), id)?;
    Rejected::check_etag(Provider::KIND, &old.name, old.revision, etag)?;
    let mut new = Provider::clone(old);
    // An update accepts prices that were held back. An admin who only sets a budget does not mean that.
    if credentials.is_some() || limit.is_some() || budget_micros.is_keep() {
        new.updated = draft.revision();
    }
    if let Some(credentials) = credentials {
        credentials.check(draft.state())?;
        (new.credentials, new.refusal) = (credentials, None);
        new.credentials_wall_ms = draft.wall_ms();
    }
    if let Some(options) = options {
        Rejected::check_violations(check_options(&options).into_iter().collect())?;
        // The proposing node has tried the credentials with these options.
        (new.options, new.refusal) = (options, None);
    }
    new.limit = limit.unwrap_or(new.limit);
    new.budget_micros = budget_micros.apply(new.budget_micros);
    draft.add_effect(Effect::ProviderUpdated(id));
    put(draft, new);
    Ok(())
}

fn create(draft: &mut Draft, row: Provider, zones: Vec<NewZone>) -> Result<(), Rejected> {
    let state = draft.state();
    if state.provider_named(&row.name).is_some() {
        return Err(Rejected::name_taken(Provider::KIND, &row.name));
    }
    row.credentials.check(state)?;
    draft.ensure_below_limit("providers", state.providers.len(), limit::PROVIDERS_MAX)?;
    draft.ensure_below_limit("hosts", state.hosts.len() + zones.len(), limit::HOSTS_MAX)?;
    let mut violations = Vec::from_iter(check_options(&row.options));
    if zones.is_empty() {
        violations.push(Violation::new("regions", "have no zone; name at least one region"));
    }
    check_zones(state, &row, &zones, violations)?;

    draft.add_effect(Effect::ZonesAdded(row.id, row.name.clone(), row.kind.clone(), zones));
    put(draft, row);
    Ok(())
}

/// Refuses new zones whose region or name is taken. Names that are too long are reported together with `violations`.
pub(super) fn check_zones(
    state: &State,
    row: &Provider,
    zones: &[NewZone],
    mut violations: Vec<Violation>,
) -> Result<(), Rejected> {
    let texts = zones.iter().flat_map(|zone| [&zone.region, &zone.zone]);
    if texts.chain([&row.account]).any(|text| text.len() > limit::EXTERNAL_NAME_BYTES_MAX) {
        let message = format!("a name is longer than {} bytes", limit::EXTERNAL_NAME_BYTES_MAX);
        violations.push(Violation::new("regions", message));
    }
    Rejected::check_violations(violations)?;

    for zone in zones {
        let other = state.hosts.values().find_map(|host| {
            let other = state.providers.get(&host.zone()?.provider)?;
            // Ignore the endpoint: one account may have several URLs. Two providers for it would delete each other's
            // machines as orphans.
            let is_same_region = other.kind == row.kind
                && other.account == row.account
                && host.zone()?.region == zone.region;
            is_same_region.then_some(other)
        });
        if let Some(other) = other {
            let message = format!(
                "region {} of account {} belongs to provider {} already; use that one",
                zone.region, row.account, other.name
            );
            return Err(Rejected::new(Reason::NameTaken, message));
        }
        if state.host_named(&zone.name).is_some() {
            return Err(Rejected::name_taken("a host named", &zone.name));
        }
    }
    Ok(())
}

fn map_image(
    draft: &mut Draft,
    id: ProviderId,
    region: String,
    image: ImageId,
    provider_image_id: Option<String>,
) -> Result<(), Rejected> {
    let state = draft.state();
    let mut new = Provider::clone(find_provider(state, id)?);
    if !state.images.contains_key(&image) {
        return Err(Rejected::not_found(Image::KIND, image));
    }
    if !state.zones_of(id).any(|host| host.zone().is_some_and(|zone| zone.region == region)) {
        let message = format!("provider {} has no region {region}", new.name);
        return Rejected::check_violations(vec![Violation::new("region", message)]);
    }
    let images = new.images.entry(region).or_default();
    match provider_image_id {
        Some(provider_image_id)
            if provider_image_id.is_empty()
                || provider_image_id.len() > limit::EXTERNAL_NAME_BYTES_MAX =>
        {
            let message = format!("must have 1 to {} bytes", limit::EXTERNAL_NAME_BYTES_MAX);
            return Rejected::check_violations(vec![Violation::new("called", message)]);
        }
        Some(provider_image_id) => drop(images.insert(image, provider_image_id)),
        None => drop(images.remove(&image)),
    }
    draft.ensure_below_limit(
        "images of one region",
        images.len().saturating_sub(1),
        limit::MAPPED_IMAGES_MAX,
    )?;
    new.images.retain(|_, images| !images.is_empty());
    put(draft, new);
    Ok(())
}

fn adjust_prices(draft: &mut Draft, id: ProviderId, percent: i32) -> Result<(), Rejected> {
    let old = find_provider(draft.state(), id)?;
    let (min, max) = (limit::PRICE_PERCENT_MIN, limit::PRICE_PERCENT_MAX);
    if !(min..=max).contains(&percent) {
        let message = format!("must be {min} to {max}");
        return Rejected::check_violations(vec![Violation::new("percent", message)]);
    }
    let prices = Prices { percent, ..old.prices.clone() };
    let new = Provider { prices, ..Provider::clone(old) };
    put_prices(draft, new);
    Ok(())
}

fn set_extra_price(
    draft: &mut Draft,
    id: ProviderId,
    extra: Extra,
    micros: Option<u64>,
) -> Result<(), Rejected> {
    let mut new = Provider::clone(find_provider(draft.state(), id)?);
    let max = limit::UNIT_PRICE_DOLLARS_MAX;
    let violation = micros.and_then(|micros| super::check_plausible(draft, "micros", micros, max));
    Rejected::check_violations(violation.into_iter().collect())?;
    match micros {
        Some(micros) => new.prices.extras.insert(extra, micros),
        None => new.prices.extras.remove(&extra),
    };
    put_prices(draft, new);
    Ok(())
}

fn set_price(
    draft: &mut Draft,
    id: ProviderId,
    region: String,
    machine_type: String,
    price: Option<u64>,
) -> Result<(), Rejected> {
    let state = draft.state();
    let mut new = Provider::clone(find_provider(state, id)?);
    let refuse = |field: &str, message: String| {
        Rejected::check_violations(vec![Violation::new(field, message)])
    };
    let Some(price) = price else {
        // Allowed even if the provider no longer has the machine type.
        new.prices.overrides.entry(region).or_default().remove(&machine_type);
        new.prices.overrides.retain(|_, overrides| !overrides.is_empty());
        put_prices(draft, new);
        return Ok(());
    };
    if price == 0 {
        return refuse("price_micros_per_hour", "must be more than 0".to_owned());
    }
    let offers = state.regions.get(&(id, region.clone())).map(|region| &region.offers);
    let Some(offers) = offers else {
        let message = format!("provider {} has no region {region} with machine types", new.name);
        return refuse("region", message);
    };
    if !offers.iter().any(|offer| offer.machine_type == machine_type) {
        let message = format!(
            "region {region} has no machine type {machine_type}; see `novacron provider offers {}`",
            new.name
        );
        return refuse("machine", message);
    }
    let overrides = new.prices.overrides.entry(region).or_default();
    overrides.insert(machine_type, price);
    draft.ensure_below_limit(
        "prices in one region",
        overrides.len().saturating_sub(1),
        limit::OFFERS_MAX,
    )?;
    put_prices(draft, new);
    Ok(())
}

fn delete(draft: &mut Draft, id: ProviderId, abandon: bool) -> Result<(), Rejected> {
    let state = draft.state();
    let provider = find_provider(state, id)?;
    let zones: Vec<_> = state.zones_of(id).map(|host| host.id).collect();
    let vm_count = state.vm_count_at(id);
    if vm_count > 0 {
        let message =
            format!("{vm_count} VMs run at provider {}; delete them first", provider.name);
        return Err(Rejected::new(Reason::ProviderInUse, message));
    }
    if state.has(Feature::CheckedProviderDeletion) && !abandon {
        state.ensure_released(provider)?;
    }
    state.ensure_provider_unused(provider)?;
    let name = provider.name.clone();
    let regions = state.regions.keys().filter(|(provider, _)| *provider == id).cloned();
    for region in regions.collect::<Vec<_>>() {
        draft.delete::<Region>(region);
    }
    draft.delete::<Provider>(id);
    draft.add_effect(Effect::ProviderDeleted(name, zones));
    draft.reply_object(Provider::KIND, id);
    Ok(())
}
