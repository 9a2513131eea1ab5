//! Each zone of a provider is stored as a host. This module names those hosts, such as `aws-eu-central-1a`.

use std::collections::BTreeSet;

use domain::{State, limit, name::Name, provider::NewZone};

use crate::api::change::new_id;

/// Longest name.
const BYTES_MAX: usize = 63;

/// Returns a host for each new zone of a provider.
pub(super) fn new_zones(
    state: &State,
    provider: &Name,
    zones: &[(String, String)],
) -> Vec<NewZone> {
    let mut taken = BTreeSet::new();
    let zones = zones.iter().map(|(region, zone)| {
        let is_free = |name: &Name| state.host_named(name).is_none() && !taken.contains(name);
        let name = name(provider, region, zone, is_free);
        taken.insert(name.clone());
        NewZone { host: new_id(), name, region: region.clone(), zone: zone.clone() }
    });
    zones.collect()
}

/// Returns `PROVIDER-REGION-ZONE`, without the region if the zone's name starts with it. Appends a number if the name
/// is taken.
fn name(provider: &Name, region: &str, zone: &str, is_free: impl Fn(&Name) -> bool) -> Name {
    let region = if zone.starts_with(region) { "" } else { region };
    let joined = format!("{provider}-{region}-{zone}").to_lowercase();
    let words = joined.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let words = words.collect::<Vec<_>>().join("-");
    let with_suffix = |number: usize| {
        let suffix = if number == 1 { String::new() } else { format!("-{number}") };
        let prefix = &words[..words.len().min(BYTES_MAX - suffix.len())];
        Name::new(&format!("{}{suffix}", prefix.trim_end_matches('-'))).ok()
    };
    // More candidates than there can be hosts, so one is free.
    let mut free = (1..=limit::HOSTS_MAX + 1).filter_map(with_suffix).filter(is_free);
    free.next().unwrap_or_else(|| provider.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zones_get_valid_unique_host_names() {
        let long = "x".repeat(80);
        let table: [(&str, &str, &str, &str); 7] = [
            ("aws", "eu-central-1", "eu-central-1a", "aws-eu-central-1a"),
            ("aws", "eu-central-1", "eu-central-1b", "aws-eu-central-1b-2"),
            ("lab", "RegionOne", "nova", "lab-regionone-nova"),
            ("lab", "", "AZ 1 (süd)", "lab-az-1-s-d"),
            ("other", "prod", "prod", "other-prod"),
            ("lab", "r", &long, &format!("lab-r-{}", "x".repeat(57))),
            ("taken", "r", &long, &format!("taken-r-{}-2", "x".repeat(53))),
        ];
        for (provider, region, zone, expected) in table {
            let taken = |name: &Name| {
                name.as_str() == "aws-eu-central-1b"
                    || name.as_str().starts_with("taken") && !name.as_str().ends_with("-2")
            };
            let provider = Name::new(provider).unwrap();
            let found = name(&provider, region, zone, |name| !taken(name));
            assert_eq!(found.as_str(), expected);
        }
    }
}
