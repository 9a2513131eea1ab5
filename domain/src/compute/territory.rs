//! Territories: named sets of countries, for the placement rules of VMs.
//!
//! They are rows and not constants, so an upgrade never changes where a VM may run.

mod country;

pub use country::{COUNTRY_CODES, country_code};

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use self::country::unknown_country;
use crate::{
    Draft, Revision, State, limit,
    name::Name,
    rejected::{Rejected, Violation},
    resource::{Facts, ResourceCommand},
    table::{Resource, identify},
    vm,
};

/// The member states of the European Union.
const EU: &str = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK";
/// The other states of the European Economic Area.
const EEA: &str = "IS LI NO";
/// The countries with an adequacy decision under article 45 of the GDPR, in December 2026. The USA is left out, because
/// its decision covers only certified firms.
const ADEQUATE: &str = "AD AR BR CA CH FO GB GG IL IM JE JP KR NZ UY";

/// The territories that protocol 6 begins with. They are part of that protocol: a change would make nodes diverge.
const FIRST: [(&str, &[&str]); 3] =
    [("eu", &[EU]), ("eea", &[EU, EEA]), ("adequate", &[EU, EEA, ADEQUATE])];

/// A named set of countries, such as `eu`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Territory {
    /// Unique in the cluster, and never a country's code.
    pub name: Name,
    /// Codes by ISO 3166-1, such as `DE`; at least one.
    pub countries: BTreeSet<String>,
    /// The entry that changed it last.
    pub revision: Revision,
}

impl Resource for Territory {
    identify! { "territory", |row| key: Name = row.name.clone(), name: row.name.as_str(), project: None }

    fn text_bytes(&self) -> usize {
        self.countries.iter().map(|code| size_of::<String>() + code.len()).sum()
    }
}

/// A command for territories.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum TerritoryCommand {
    /// Creates a territory, or changes its countries. VMs in a removed country stay there.
    Set {
        /// The territory's name.
        name: Name,
        /// The codes to add, in any letter case.
        add: Vec<String>,
        /// The codes to remove, in any letter case.
        remove: Vec<String>,
    },
    /// Deletes a territory that no VM names.
    Delete {
        /// The territory's name.
        name: Name,
    },
}

impl ResourceCommand for TerritoryCommand {
    fn facts(&self) -> Facts {
        match self {
            TerritoryCommand::Set { .. } => Facts::ADMIN.grows(),
            TerritoryCommand::Delete { .. } => Facts::ADMIN,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            TerritoryCommand::Set { name, add, remove } => set(draft, name, &add, &remove),
            TerritoryCommand::Delete { name } => delete(draft, name),
        }
    }
}

fn set(draft: &mut Draft, name: Name, add: &[String], remove: &[String]) -> Result<(), Rejected> {
    let mut violations = Vec::new();
    if let Some(code) = country_code(name.as_str()) {
        let message = format!("is the code of country {code}; choose another name");
        violations.push(Violation::new("territory", message));
    }
    let add = read_codes("add", add, &mut violations);
    let remove = read_codes("remove", remove, &mut violations);
    if let Some(code) = add.intersection(&remove).next() {
        let message = format!("{code} is also to be added; leave out one of them");
        violations.push(Violation::new("remove", message));
    }
    Rejected::check_violations(violations)?;
    let territories = &draft.state().territories;
    let old = territories.get(&name).map(|old| old.countries.clone());
    if old.is_none() {
        draft.ensure_below_limit("territories", territories.len(), limit::TERRITORIES_MAX)?;
    }
    let countries = &(&old.clone().unwrap_or_default() | &add) - &remove;
    if countries.is_empty() {
        let message = format!("territory {name} would have no country; add one, such as DE");
        return Rejected::check_violations(vec![Violation::new("add", message)]);
    }
    draft.reply_object(Territory::KIND, &name);
    if old.as_ref() != Some(&countries) {
        draft.put(Territory { name, countries, revision: Revision::ZERO });
    }
    Ok(())
}

fn read_codes(field: &str, texts: &[String], violations: &mut Vec<Violation>) -> BTreeSet<String> {
    let unknown = texts.iter().filter(|text| country_code(text).is_none());
    let messages =
        unknown.map(|text| unknown_country(text, "use a code by ISO 3166-1, such as DE"));
    violations.extend(messages.map(|message| Violation::new(field, message)));
    texts.iter().filter_map(|text| country_code(text)).map(str::to_owned).collect()
}

fn delete(draft: &mut Draft, name: Name) -> Result<(), Rejected> {
    if !draft.state().territories.contains_key(&name) {
        return Err(Rejected::not_found(Territory::KIND, name));
    }
    vm::ensure_not_demanded(draft.state(), Territory::KIND, &name, |rules| {
        rules.countries.contains(name.as_str())
    })?;
    draft.reply_object(Territory::KIND, &name);
    draft.delete::<Territory>(name);
    Ok(())
}

/// Writes the territories that protocol 6 begins with.
pub(crate) fn add_first(draft: &mut Draft) {
    for (name, lists) in FIRST {
        let name = Name::new(name).expect("the literal is a name");
        let countries = lists.iter().flat_map(|list| list.split(' ')).map(str::to_owned).collect();
        draft.put(Territory { name, countries, revision: Revision::ZERO });
    }
}

impl State {
    /// Returns a country or territory as placement rules store it: `DE` for `de`, and `eu` for `EU`.
    ///
    /// # Errors
    /// If `text` is neither. The message names a remedy.
    pub fn resolve_country(&self, text: &str) -> Result<String, String> {
        if let Some(code) = country_code(text) {
            return Ok(code.to_owned());
        }
        let name = text.to_ascii_lowercase();
        if self.territory(&name).is_some() {
            return Ok(name);
        }
        let remedy =
            "use a code by ISO 3166-1, such as DE, or a name from `novacron territory list`";
        Err(unknown_country(text, remedy))
    }

    /// Whether `place`, which is a country's code or a territory's name, includes the country `code`.
    #[must_use]
    pub fn includes_country(&self, place: &str, code: &str) -> bool {
        place == code || self.territory(place).is_some_and(|it| it.countries.contains(code))
    }

    fn territory(&self, name: &str) -> Option<&Territory> {
        self.territories.get(&Name::new(name).ok()?).map(|row| &**row)
    }
}
