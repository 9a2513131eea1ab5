//! The cluster's currency, used for all prices and limits. Only clouds' list prices are in US dollars; an admin sets
//! the exchange rate.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Revision, State, limit,
    project::Project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    table::{Resource, identify},
};

/// One unit of a currency, in millionths.
const MICROS_PER_UNIT: u64 = 1_000_000;
/// The currency of list prices, and the cluster's default.
const DOLLAR: &str = "USD";

/// The currency that an admin has chosen. The table has at most one row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Currency {
    /// Its ISO 4217 code, such as `EUR`.
    pub code: String,
    /// The price of one US dollar, millionths of the currency.
    pub dollar_micros: u64,
    /// When an admin set the rate, Unix milliseconds.
    pub rated_wall_ms: u64,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Resource for Currency {
    identify! { "currency", |row| key: String = row.code.clone(), name: &row.code, project: None }

    fn text_bytes(&self) -> usize {
        self.code.len()
    }
}

impl State {
    /// The cluster's currency.
    #[must_use]
    pub fn currency(&self) -> Arc<Currency> {
        let chosen = self.currencies.get_max().map(|(_, currency)| currency.clone());
        chosen.unwrap_or_else(|| {
            let (code, revision) = (DOLLAR.to_owned(), Revision::ZERO);
            Arc::new(Currency { code, dollar_micros: MICROS_PER_UNIT, rated_wall_ms: 0, revision })
        })
    }
}

impl Currency {
    /// Converts a price from US dollars to this currency, both in millionths. Rounds up, because 0 means an unknown
    /// price.
    #[must_use]
    pub fn convert_dollars(&self, micros: u64) -> u64 {
        let price =
            (u128::from(micros) * u128::from(self.dollar_micros)).div_ceil(MICROS_PER_UNIT.into());
        u64::try_from(price).unwrap_or(u64::MAX)
    }
}

/// Sets the currency or updates its exchange rate. Amounts that users entered are not converted, so the currency can
/// change only while there are no prices, limits or budgets. Bills are converted.
pub(super) fn set(draft: &mut Draft, code: String, dollar_micros: u64) -> Result<(), Rejected> {
    let mut violations = Vec::new();
    if code.len() != 3 || !code.bytes().all(|byte| byte.is_ascii_uppercase()) {
        let message = "must be a code of three capital letters, such as EUR";
        violations.push(Violation::new("code", message));
    }
    let max = limit::DOLLAR_MICROS_MAX;
    if !(1..=max).contains(&dollar_micros) || (code == DOLLAR && dollar_micros != MICROS_PER_UNIT) {
        let message = format!("must be 1 to {max}, and {MICROS_PER_UNIT} for {DOLLAR}");
        violations.push(Violation::new("dollar_micros", message));
    }
    Rejected::check_violations(violations)?;
    let state = draft.state();
    let old = state.currency();
    if old.code != code {
        if let Some(user) = find_priced_object(state) {
            let message = format!("{user} has prices or limits in {}; remove them first", old.code);
            return Err(Rejected::new(Reason::CurrencyInUse, message));
        }
        if state.currencies.contains_key(&old.code) {
            draft.delete::<Currency>(old.code.clone());
        }
        draft.add_effect(Effect::CurrencyChanged(old.dollar_micros, dollar_micros));
    }
    for provider in draft.state().providers.clone().keys() {
        draft.add_effect(Effect::PricesChanged(*provider, None));
    }
    draft.reply_object(Currency::KIND, &code);
    let (rated_wall_ms, revision) = (draft.wall_ms(), Revision::ZERO);
    draft.put(Currency { code, dollar_micros, rated_wall_ms, revision });
    Ok(())
}

/// Names an object that has prices or limits in the cluster's currency, if any.
fn find_priced_object(state: &State) -> Option<String> {
    let provider = state.providers_by_name().next().map(|row| format!("provider {}", row.name));
    let is_priced =
        |row: &&Arc<Project>| !row.offers.providers.is_empty() || row.budget_micros.is_some();
    let project = || state.projects.values().find(is_priced);
    let vm = || state.vms.values().find(|row| row.spec.rent.is_some());
    let host = || state.host_prices.keys().find_map(|id| state.hosts.get(id));
    provider
        .or_else(|| project().map(|row| format!("project {}", row.name)))
        .or_else(|| vm().map(|row| format!("VM {} in project {}", row.name, row.project)))
        .or_else(|| host().map(|row| format!("host {}", row.name)))
        .or_else(|| (!state.power_prices.is_empty()).then(|| "`price power`".to_owned()))
}

/// Formats an amount to the nearest cent: `3990.12`.
#[must_use]
pub fn format_cents(micros: u64) -> String {
    let cents = micros.saturating_add(5_000) / 10_000;
    format!("{}.{:02}", cents / 100, cents % 100)
}

/// Refuses a price above `dollars_max` US dollars. Such a price is a typing error, and would distort bills for good.
pub(crate) fn check_plausible(
    draft: &Draft,
    field: &str,
    micros: u64,
    dollars_max: u64,
) -> Option<Violation> {
    let currency = draft.state().currency();
    let max = currency.convert_dollars(dollars_max * 1_000_000);
    let (price, limit, code) = (format_cents(micros), format_cents(max), &currency.code);
    (micros > max).then(|| {
        Violation::new(field, format!("is {price} {code}; it must be at most {limit} {code}"))
    })
}
