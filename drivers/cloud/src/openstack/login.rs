//! Keystone's token requests and responses.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::Credentials;

/// Assumed if Keystone's times cannot be parsed.
const DEFAULT_LIFETIME: Duration = Duration::from_secs(600);

/// Builds a token request. An unscoped token permits nothing, and Keystone issues it to any valid user.
pub(super) fn request(credentials: &Credentials, is_scoped: bool) -> Value {
    let field = |name| credentials.field(name);
    if is_application_credential(credentials) {
        let secret = field("application_credential_secret");
        let mut application = json!({ "secret": secret });
        if field("application_credential_id").is_empty() {
            application["name"] = field("application_credential_name").into();
            application["user"] = reference(credentials, "user_id", "username", "user");
        } else {
            application["id"] = field("application_credential_id").into();
        }
        let methods = ["application_credential"];
        return json!({ "auth": { "identity": { "methods": methods, "application_credential": application } } });
    }
    let mut user = reference(credentials, "user_id", "username", "user");
    user["password"] = field("password").into();
    let scope = if is_scoped {
        json!({ "project": reference(credentials, "project_id", "project_name", "project") })
    } else {
        "unscoped".into()
    };
    let identity = json!({ "methods": ["password"], "password": { "user": user } });
    json!({ "auth": { "identity": identity, "scope": scope } })
}

/// Whether it is an application credential, which belongs to one project.
pub(super) fn is_application_credential(credentials: &Credentials) -> bool {
    !credentials.field("application_credential_secret").is_empty()
}

/// A user or project by its id, or by its name and domain.
fn reference(credentials: &Credentials, id: &str, name: &str, prefix: &str) -> Value {
    let field = |name: &str| credentials.field(name);
    if !field(id).is_empty() {
        return json!({ "id": field(id) });
    }
    let (domain_id, domain_name) = (format!("{prefix}_domain_id"), format!("{prefix}_domain_name"));
    let domain = match (field(&domain_id), field(&domain_name)) {
        ("", "") => json!({ "id": "default" }),
        ("", name) => json!({ "name": name }),
        (id, _) => json!({ "id": id }),
    };
    json!({ "name": field(name), "domain": domain })
}

#[derive(Deserialize)]
pub(super) struct TokenResponse {
    pub(super) token: TokenInfo,
}

/// The contents of a token.
#[derive(Deserialize)]
pub(super) struct TokenInfo {
    issued_at: String,
    expires_at: String,
    pub(super) project: Project,
    catalog: Vec<Service>,
}

#[derive(Deserialize)]
pub(super) struct Project {
    pub(super) id: String,
}

#[derive(Deserialize)]
struct Service {
    #[serde(rename = "type")]
    kind: String,
    endpoints: Vec<Endpoint>,
}

#[derive(Deserialize)]
struct Endpoint {
    interface: String,
    region_id: Option<String>,
    url: String,
}

impl TokenInfo {
    /// Returns the token's lifetime. Both timestamps are Keystone's, so clock skew does not matter.
    pub(super) fn lifetime(&self) -> Duration {
        let time = |text: &str| text.parse::<Timestamp>().ok();
        let times = time(&self.expires_at).zip(time(&self.issued_at));
        times.map_or(DEFAULT_LIFETIME, |(end, begin)| end.duration_since(begin).unsigned_abs())
    }

    /// The URL of a service in a region, with its version. An empty `interface` is the public one.
    pub(super) fn url(
        &self,
        kind: &str,
        interface: &str,
        region: &str,
        version: &str,
    ) -> Result<String, DriverError> {
        let of_kind = self.catalog.iter().filter(|service| service.kind == kind);
        let interface = if interface.is_empty() { "public" } else { interface };
        let endpoints = of_kind.flat_map(|it| &it.endpoints).filter(|it| it.interface == interface);
        let (mut regions, mut found) = (Vec::new(), None);
        for endpoint in endpoints {
            let endpoint_region = endpoint.region_id.as_deref().unwrap_or_default();
            regions.push(endpoint_region);
            if endpoint_region == region {
                found = Some(endpoint.url.trim_end_matches('/'));
            }
        }
        let url = found.ok_or_else(|| {
            let message = format!(
                "the cloud has no {interface} {kind} service in region {region}; it has one in: {}",
                regions.join(", ")
            );
            DriverError::new(ErrorKind::Permanent, message)
        })?;
        Ok(with_version(url, version))
    }
}

/// Appends a version such as `v2.1`, unless the URL has one. Catalogue URLs may also end with the project.
pub(super) fn with_version(url: &str, version: &str) -> String {
    let major = version.split('.').next().unwrap_or(version);
    let has_version = url.split('/').skip(3).any(|part| part.starts_with(major));
    if has_version { url.to_owned() } else { format!("{url}/{version}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Secret;

    #[test]
    fn token_request_matches_the_kind_of_credentials() {
        for (fields, expected) in [
            (
                "username=ann password=pw project_name=shop project_domain_name=eu",
                r#"{"auth":{"identity":{"methods":["password"],"password":{"user":{"domain":{"id":"default"},"name":"ann","password":"pw"}}},"scope":{"project":{"domain":{"name":"eu"},"name":"shop"}}}}"#,
            ),
            (
                "user_id=1 password=pw project_id=2",
                r#"{"auth":{"identity":{"methods":["password"],"password":{"user":{"id":"1","password":"pw"}}},"scope":{"project":{"id":"2"}}}}"#,
            ),
            (
                "application_credential_id=1 application_credential_secret=pw",
                r#"{"auth":{"identity":{"application_credential":{"id":"1","secret":"pw"},"methods":["application_credential"]}}}"#,
            ),
            (
                "application_credential_name=ci application_credential_secret=pw username=ann user_domain_id=eu",
                r#"{"auth":{"identity":{"application_credential":{"name":"ci","secret":"pw","user":{"domain":{"id":"eu"},"name":"ann"}},"methods":["application_credential"]}}}"#,
            ),
        ] {
            let pairs = fields.split(' ').filter_map(|field| field.split_once('='));
            let fields = pairs.map(|(name, value)| (name.to_owned(), Secret::new(value))).collect();
            let request = request(&Credentials { fields, ..Credentials::default() }, true);
            assert_eq!(request, serde_json::from_str::<Value>(expected).unwrap());
        }
    }

    #[test]
    fn a_service_is_found_in_its_region() {
        let endpoint =
            |region, url| json!({ "interface": "public", "region_id": region, "url": url });
        let grant: TokenInfo = serde_json::from_value(json!({
            "issued_at": "2026-12-21T05:45:35.000000Z",
            "expires_at": "2026-12-21T06:45:35.000000Z",
            "project": { "id": "1" },
            "catalog": [
                { "type": "compute", "endpoints": [
                    { "interface": "admin", "region_id": "north", "url": "https://secret" },
                    endpoint("north", "https://nova/v2.1/"),
                    endpoint("south", "https://south/compute"),
                ]},
            ],
        }))
        .unwrap();
        assert_eq!(grant.lifetime(), Duration::from_secs(3600));
        assert_eq!(grant.url("compute", "admin", "north", "v2.1").unwrap(), "https://secret/v2.1");
        for (region, expected) in [
            ("north", Ok("https://nova/v2.1")),
            ("south", Ok("https://south/compute/v2.1")),
            ("west", Err("it has one in: north, south")),
        ] {
            match (grant.url("compute", "", region, "v2.1"), expected) {
                (Ok(url), Ok(expected)) => assert_eq!(url, expected),
                (Err(error), Err(expected)) => assert!(error.message.contains(expected), "{error}"),
                (found, expected) => panic!("{found:?}, not {expected:?}"),
            }
        }
    }
}
