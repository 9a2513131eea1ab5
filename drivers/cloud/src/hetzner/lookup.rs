//! Finds what a new server refers to: the user's network and firewalls, and the newest image of a filter.

use std::collections::BTreeMap;

use drivers::DriverError;
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{Hetzner, permanent};
use crate::{ImageFilter, image_filter::matches_pattern};

#[derive(Deserialize)]
struct Named {
    id: u64,
    name: String,
    /// Only networks have them.
    #[serde(default)]
    subnets: Vec<Subnet>,
}

#[derive(Deserialize)]
struct Subnet {
    network_zone: String,
}

#[derive(Deserialize)]
struct Image {
    id: u64,
    /// Snapshots have none.
    name: Option<String>,
    description: String,
    created: String,
    labels: BTreeMap<String, String>,
}

const LABEL_PREFIX: &str = "label.";

impl Image {
    fn field(&self, key: &str) -> Option<&String> {
        match key {
            "name" => self.name.as_ref(),
            "description" => Some(&self.description),
            _ => self.labels.get(key.strip_prefix(LABEL_PREFIX)?),
        }
    }
}

fn find<'a>(all: &'a [Named], what: &str, wanted: &str) -> Result<&'a Named, DriverError> {
    let found = all.iter().find(|it| it.name == wanted || it.id.to_string() == wanted);
    found.ok_or_else(|| permanent(format!("the project has no {what} {wanted}")))
}

impl Hetzner {
    /// Returns the fields of a request for a server that follow from the options.
    pub(super) async fn network_fields(&self) -> Result<Map<String, Value>, DriverError> {
        let (options, mut fields) = (&self.options, Map::new());
        if !options.public_address {
            if options.network.is_none() || !options.security_groups.is_empty() {
                let message = "option public-address: without one, a server needs the option network, and can have \
                               no security-groups: Hetzner's firewalls apply only to public addresses";
                return Err(permanent(message.to_owned()));
            }
            let disabled = json!({ "enable_ipv4": false, "enable_ipv6": false });
            fields.insert("public_net".to_owned(), disabled);
        }
        if let Some(wanted) = &options.network {
            let all: Vec<Named> = self.api.list("list-networks", "/networks", "").await?;
            let network = find(&all, "network", wanted)?;
            if !network.subnets.iter().any(|subnet| subnet.network_zone == self.region) {
                return Err(permanent(format!(
                    "network {wanted} has no subnet in {}",
                    self.region
                )));
            }
            fields.insert("networks".to_owned(), json!([network.id]));
        }
        if !options.security_groups.is_empty() {
            let all: Vec<Named> = self.api.list("list-firewalls", "/firewalls", "").await?;
            let mut firewalls = Vec::new();
            for wanted in &options.security_groups {
                firewalls.push(json!({ "firewall": find(&all, "firewall", wanted)?.id }));
            }
            fields.insert("firewalls".to_owned(), firewalls.into());
        }
        Ok(fields)
    }

    /// Omits backups, which Hetzner replaces every day.
    pub(super) async fn find_newest(&self, filter: &ImageFilter) -> Result<String, DriverError> {
        let is_known =
            |key: &str| matches!(key, "name" | "description") || key.starts_with(LABEL_PREFIX);
        if let Some(key) = filter.terms.keys().find(|key| !is_known(key)) {
            return Err(filter.refusal(format!("use name, description or label.KEY, not {key}")));
        }
        let query = "&architecture=x86&status=available&type=system&type=app&type=snapshot";
        let all: Vec<Image> = self.api.list("list-images", "/images", query).await?;
        let matching = all.iter().filter(|image| {
            filter.terms.iter().all(|(key, pattern)| {
                image.field(key).is_some_and(|text| matches_pattern(pattern, text))
            })
        });
        let newest = matching.max_by_key(|it| (it.created.parse::<Timestamp>().ok(), it.id));
        newest.map(|image| image.id.to_string()).ok_or_else(|| filter.no_match())
    }
}
