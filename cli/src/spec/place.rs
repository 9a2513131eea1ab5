//! The flags for a VM's countries, agreements and latencies.

use clap::Args;
use client::v1;

use crate::{exit::Exit, when};

/// Rules for the places where a VM may be.
#[derive(Clone, Debug, Default, PartialEq, Args)]
pub(crate) struct PlaceFlags {
    /// Only in these countries, such as DE, or territories, such as eu; `none` for anywhere. The host's label `country`
    /// must be one of them. `territory list` shows the territories.
    #[arg(
        long = "where",
        value_name = "COUNTRY,…",
        value_delimiter = ',',
        help_heading = "Placement"
    )]
    countries: Vec<String>,
    /// Only on hosts under these agreements, such as hipaa or soc2; `none` for any host. The host's label of each name
    /// must be a date that has not passed.
    #[arg(long, value_name = "NAME,…", value_delimiter = ',', help_heading = "Placement")]
    attested: Vec<String>,
    /// Only on hosts with at most this round trip to a location, in milliseconds; repeat for more. `LOCATION-` removes
    /// a rule. `location list` shows the locations.
    #[arg(long, value_name = "LOCATION=MS", value_parser = RoundTrip::parse, help_heading = "Placement")]
    latency: Vec<RoundTrip>,
}

impl PlaceFlags {
    /// Replaces the countries and the agreements if they are given, and changes the latencies that are named.
    pub(crate) fn apply_to(self, rules: &mut v1::PlacementRules) {
        rules.countries = replace_names(self.countries, std::mem::take(&mut rules.countries));
        rules.attested = replace_names(self.attested, std::mem::take(&mut rules.attested));
        for RoundTrip { name, ms } in self.latency {
            match ms {
                Some(ms) => rules.latency_ms.insert(name, ms),
                None => rules.latency_ms.remove(&name),
            };
        }
    }
}

/// Whether a VM has a rule for countries, agreements or latencies.
pub(crate) fn has_rules(spec: &v1::VmSpec) -> bool {
    spec.placement.as_ref().is_some_and(|it| {
        !(it.countries.is_empty() && it.attested.is_empty() && it.latency_ms.is_empty())
    })
}

/// Replaces a clone's rules for places with those of its source.
pub(crate) fn inherit(clone: &mut v1::VmSpec, source: &v1::VmSpec) {
    if has_rules(clone) || has_rules(source) {
        let v1::PlacementRules { countries, attested, latency_ms, .. } =
            source.placement.clone().unwrap_or_default();
        let rules = clone.placement.get_or_insert_default();
        (rules.countries, rules.attested, rules.latency_ms) = (countries, attested, latency_ms);
    }
}

/// Refuses a clone that drops one of these rules, since the API would give it the source's again.
pub(crate) fn ensure_inherited(clone: &v1::VmSpec, source: &v1::VmSpec) -> Result<(), Exit> {
    let [new, old] = [clone, source].map(|spec| spec.placement.clone().unwrap_or_default());
    let dropped = [
        ("--where none", new.countries.is_empty() && !old.countries.is_empty()),
        ("--attested none", new.attested.is_empty() && !old.attested.is_empty()),
        ("--latency LOCATION-", new.latency_ms.is_empty() && !old.latency_ms.is_empty()),
    ];
    match dropped.into_iter().find(|(_, is_dropped)| *is_dropped) {
        None => Ok(()),
        Some((option, _)) => Err(Exit::Usage(format!(
            "a clone inherits the rules for places of its source; create it with them, then run `novacron vm update NAME {option}`"
        ))),
    }
}

/// Returns the given names, or the old ones if none are given. `none` clears the list.
pub(crate) fn replace_names(given: Vec<String>, old: Vec<String>) -> Vec<String> {
    match given.as_slice() {
        [] => old,
        [only] if only == "none" => Vec::new(),
        _ => given.iter().map(|name| name.trim().to_owned()).collect(),
    }
}

/// A change to a round trip: `NAME=MS` sets it, and `NAME-` or `NAME=none` removes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RoundTrip {
    pub(crate) name: String,
    /// `None` removes it.
    pub(crate) ms: Option<u32>,
}

impl RoundTrip {
    pub(crate) fn parse(text: &str) -> Result<RoundTrip, String> {
        let parts = match text.split_once('=') {
            Some((name, "none")) => Some((name, None)),
            Some((name, ms)) => parse_ms(ms).map(|ms| (name, Some(ms))),
            None => text.strip_suffix('-').map(|name| (name, None)),
        };
        let usage = "use a name and whole milliseconds, as in NAME=30, or NAME- to remove them";
        let (name, ms) = parts.filter(|(name, _)| !name.is_empty()).ok_or(usage)?;
        Ok(RoundTrip { name: name.to_owned(), ms })
    }
}

/// Parses `30`, `30ms` or `1s` into milliseconds.
pub(crate) fn parse_ms(text: &str) -> Option<u32> {
    when::milliseconds(&text.trim().replace(" ms", "ms")).ok()
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use serde_json::json;

    use super::*;

    #[derive(Parser)]
    struct Flags {
        #[command(flatten)]
        place: PlaceFlags,
    }

    #[test]
    fn flags_replace_lists_and_change_single_latencies() {
        let old = json!({"countries": ["eu"], "attested": ["soc2"], "latencyMs": {"paris": 9}});
        // The flags, and the field that they change with its new value.
        for (flags, field, value) in [
            ("--where DE,FR --where CH", "countries", json!(["DE", "FR", "CH"])),
            ("--where none", "countries", json!([])),
            ("--attested hipaa", "attested", json!(["hipaa"])),
            ("--attested none", "attested", json!([])),
            ("--latency rome=30ms", "latencyMs", json!({"paris": 9, "rome": 30})),
            ("--latency paris-", "latencyMs", json!({})),
            ("--latency paris=none", "latencyMs", json!({})),
        ] {
            let mut expected = old.clone();
            expected[field] = value;
            let mut rules: v1::PlacementRules = serde_json::from_value(old.clone()).unwrap();
            Flags::parse_from(["vm"].into_iter().chain(flags.split(' ')))
                .place
                .apply_to(&mut rules);
            assert_eq!(rules, serde_json::from_value(expected).unwrap(), "{flags}");
        }
        for wrong in ["paris", "paris=", "=3", "-", "paris=1.5", "paris=-1", "paris=1x"] {
            assert!(RoundTrip::parse(wrong).is_err(), "{wrong}");
        }
    }
}
