//! Reads one cloud of a `clouds.yaml`, and resolves its keys as openstacksdk does. The other clouds may have anything.

use std::{collections::BTreeMap, fmt, marker::PhantomData};

use serde::{
    Deserialize, Deserializer,
    de::{DeserializeSeed, IgnoredAny, MapAccess, Visitor},
};

use super::credentials::{NETWORK_FIELD, Parsed, UNSUPPORTED_FIELDS};
use crate::InputError;

/// Keys beside `auth` that replace those below it.
const OVERRIDES: &str = "domain_id domain_name user_domain_id user_domain_name project_domain_id project_domain_name \
    project_id project_name tenant_id tenant_name";
/// Keys beside `auth` that count if it lacks them.
const FALLBACKS: &str = "auth_url username user_id password application_credential_id application_credential_name \
    application_credential_secret default_domain default_domain_id default_domain_name";
/// The other keys beside `auth` that matter.
const SETTINGS: &str = "auth_type auth_plugin region_name interface endpoint_type profile cloud";

type Fields = BTreeMap<String, String>;

#[derive(Default)]
struct Cloud {
    auth: Fields,
    beside: Fields,
    networks: Vec<Network>,
}

#[derive(Deserialize)]
struct Network {
    name: String,
    #[serde(default)]
    default_interface: bool,
}

/// Reads the cloud called `profile`, or the only one.
pub(super) fn read(text: &str, profile: &str) -> Result<Parsed, InputError> {
    let clouds: Option<BTreeMap<String, IgnoredAny>> = parse(text, Below("clouds", PhantomData))?;
    let names: Vec<_> = clouds.unwrap_or_default().into_keys().collect();
    let name = choose(&names, profile)?;
    let cloud = parse(text, Below("clouds", Below(name, PhantomData::<Cloud>)))?;
    let Cloud { auth: mut fields, mut beside, networks } = cloud.flatten().unwrap_or_default();

    let has_vendor = beside.contains_key("profile") || beside.contains_key("cloud");
    let region = beside.remove("region_name");
    let interface = beside.remove("endpoint_type").or_else(|| beside.remove("interface"));
    let auth_type = beside.remove("auth_type").or_else(|| beside.remove("auth_plugin"));
    let network = networks.into_iter().find(|network| network.default_interface);
    fields.extend(interface.map(|value| ("interface".to_owned(), value)));
    fields.extend(auth_type.map(|value| ("auth_type".to_owned(), value)));
    fields.extend(network.map(|network| (NETWORK_FIELD.to_owned(), network.name)));

    for (key, value) in beside {
        if has_word(OVERRIDES, &key) {
            fields.insert(key, value);
        } else if !has_word(SETTINGS, &key) {
            fields.entry(key).or_insert(value);
        }
    }

    // Projects were called tenants.
    for form in ["id", "name"] {
        if let Some(tenant) = fields.remove(&format!("tenant_{form}")) {
            fields.entry(format!("project_{form}")).or_insert(tenant);
        }
    }

    match fields.get_mut("auth_url") {
        Some(url) => *url = fill_in(url, region.as_deref())?,
        // Only OpenStack's own client knows the vendors' settings.
        None if has_vendor => {
            let message = "profile is not supported: add the vendor's auth_url below `auth`";
            return Err(InputError(message.to_owned()));
        }
        None => {}
    }
    Ok(Parsed { fields, region, field_spelling: str::to_owned })
}

fn fill_in(url: &str, region: Option<&str>) -> Result<String, InputError> {
    const PLACEHOLDER: &str = "{region_name}";
    let url = url.replace(PLACEHOLDER, region.unwrap_or(PLACEHOLDER));
    if url.contains('{') {
        return Err(InputError("auth_url has a placeholder: write the URL out".to_owned()));
    }
    Ok(url)
}

fn choose<'a>(names: &'a [String], profile: &'a str) -> Result<&'a str, InputError> {
    let all = names.join(", ");
    let problem = match names {
        _ if names.iter().any(|name| name == profile) => return Ok(profile),
        [] => "the file has no cloud below `clouds`".to_owned(),
        _ if !profile.is_empty() => format!("the file has no cloud of that name; it has {all}"),
        [only] => return Ok(only),
        _ => format!("the file has several clouds; choose one of {all}"),
    };
    Err(InputError(problem))
}

fn has_word(words: &str, wanted: &str) -> bool {
    words.split_whitespace().any(|word| word == wanted)
}

fn parse<'de, S: DeserializeSeed<'de>>(text: &'de str, seed: S) -> Result<S::Value, InputError> {
    // Files from templates often quote their booleans.
    let options = serde_saphyr::options! { coerce_quoted_scalars: true };
    let parsed = serde_saphyr::with_deserializer_from_str_with_options(text, options, |file| {
        seed.deserialize(file)
    });

    // The parser's own message shows the line, and with it a password.
    parsed.map_err(|error| {
        let line = error.location().map(|place| format!(" (see line {})", place.line()));
        let line = line.unwrap_or_default();
        InputError(format!(
            "the file is neither a clouds.yaml nor an openrc file{line}: download it again"
        ))
    })
}

/// Reads the value of one key of a mapping, and skips the others.
struct Below<'a, S>(&'a str, S);

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Below<'_, S> {
    type Value = Option<S::Value>;

    fn deserialize<D: Deserializer<'de>>(self, mapping: D) -> Result<Self::Value, D::Error> {
        mapping.deserialize_map(self)
    }
}

impl<'de, S: DeserializeSeed<'de>> Visitor<'de> for Below<'_, S> {
    type Value = Option<S::Value>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a mapping")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut mapping: A) -> Result<Self::Value, A::Error> {
        let mut seed = Some(self.1);
        let mut found = None;

        while let Some(key) = mapping.next_key::<String>()? {
            match seed.take_if(|_| key == self.0) {
                Some(seed) => found = Some(mapping.next_value_seed(seed)?),
                None => _ = mapping.next_value::<IgnoredAny>()?,
            }
        }
        Ok(found)
    }
}

impl<'de> Deserialize<'de> for Cloud {
    fn deserialize<D: Deserializer<'de>>(mapping: D) -> Result<Cloud, D::Error> {
        mapping.deserialize_map(Cloud::default())
    }
}

impl<'de> Visitor<'de> for Cloud {
    type Value = Cloud;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the settings of a cloud")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut mapping: A) -> Result<Cloud, A::Error> {
        while let Some(key) = mapping.next_key::<String>()? {
            let key = key.replace('-', "_");
            let is_text = [OVERRIDES, FALLBACKS, SETTINGS].iter().any(|keys| has_word(keys, &key))
                || UNSUPPORTED_FIELDS.contains(&key.as_str());

            if key == "auth" {
                for (key, value) in mapping.next_value::<BTreeMap<String, Option<String>>>()? {
                    self.auth.extend(value.map(|value| (key.replace('-', "_"), value)));
                }
            } else if key == "networks" {
                self.networks = mapping.next_value()?;
            } else if is_text {
                let value: Option<String> = mapping.next_value()?;
                self.beside.extend(value.map(|value| (key, value)));
            } else {
                mapping.next_value::<IgnoredAny>()?;
            }
        }
        Ok(self)
    }
}
