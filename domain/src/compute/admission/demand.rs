//! Checks a spec's rules for countries, agreements and round trips.

use crate::{State, limit, rejected::Violation, vm::PlacementRules};

impl State {
    /// Returns the problems of the rules for countries, agreements and round trips. Each field begins with `prefix`.
    ///
    /// Every caller may use these rules: they name no host, so their labels need not be offered to the project.
    #[must_use]
    pub fn demand_violations(&self, rules: &PlacementRules, prefix: &str) -> Vec<Violation> {
        let mut violations = Vec::new();
        let mut report = |field: &str, message: String| {
            violations.push(Violation::new(format!("{prefix}{field}"), message));
        };
        let max = limit::DEMANDS_MAX;
        for (field, count) in [
            ("countries", rules.countries.len()),
            ("attested", rules.attested.len()),
            ("latency_ms", rules.latency_ms.len()),
        ] {
            if count > max {
                report(field, format!("has {count} entries; at most {max} are allowed"));
            }
        }
        for place in rules.countries.iter().take(max) {
            match self.resolve_country(place) {
                Ok(resolved) if resolved == *place => {}
                Ok(resolved) => report("countries", format!("write {place} as {resolved}")),
                Err(message) => report("countries", message),
            }
        }
        for (location, ms) in rules.latency_ms.iter().take(max) {
            let (field, max_ms) = (format!("latency_ms.{location}"), limit::ROUND_TRIP_MS_MAX);
            if !self.locations.contains_key(location) {
                let remedy = "create it with `novacron location set`";
                report(&field, format!("there is no location {location}; {remedy}"));
            } else if !(1..=max_ms).contains(ms) {
                report(&field, format!("is {ms}; it must be 1 to {max_ms}"));
            }
        }
        violations
    }
}
