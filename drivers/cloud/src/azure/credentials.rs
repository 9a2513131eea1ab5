//! Parses a service principal as `az ad sp create-for-rbac` prints it, also with `--sdk-auth` or `--json-auth`.
//! A certificate and its key follow the JSON, as PEM.

use std::collections::BTreeMap;

use serde_json::{Deserializer, Value};

use super::login::{Login, thumbprint};
use crate::{Credentials, InputError, Secret, login};

/// The stored fields: the name with `--sdk-auth`, and its alias.
const FIELDS: [(&str, &str); 8] = [
    ("clientId", "appId"),
    ("tenantId", "tenant"),
    ("clientSecret", "password"),
    ("subscriptionId", "subscription"),
    (LOGIN_URL_FIELD, ""),
    (MANAGEMENT_URL_FIELD, ""),
    // Users add these by hand.
    (GROUP_FIELD, ""),
    (SUBNET_FIELD, ""),
];
/// The token endpoint, if not that of Azure's public cloud.
pub(super) const LOGIN_URL_FIELD: &str = "activeDirectoryEndpointUrl";
/// The API endpoint, if not that of Azure's public cloud.
pub(super) const MANAGEMENT_URL_FIELD: &str = "resourceManagerEndpointUrl";
/// The resource group for new machines.
pub(super) const GROUP_FIELD: &str = "resourceGroup";
/// The id of the subnet for new machines.
pub(super) const SUBNET_FIELD: &str = "subnetId";

/// Reads a service principal. `profile` chooses one of the subscriptions that it may use, by id or name.
pub(crate) fn read(text: &str, profile: &str) -> Result<Credentials, InputError> {
    let problem = |text: &str| Err(InputError(text.to_owned()));
    // The parser's own message may show a value.
    let mut values = Deserializer::from_str(text).into_iter::<Value>();
    let Some(Ok(Value::Object(file))) = values.next() else {
        return problem(
            "the file is not the JSON that `az ad sp create-for-rbac` prints; redirect its output into a file",
        );
    };
    let file: BTreeMap<String, Value> =
        file.into_iter().map(|(name, value)| (name.to_lowercase(), value)).collect();
    let find = |name: &str| Some(file.get(&name.to_lowercase())?.as_str()?.trim().to_owned());
    let mut fields: BTreeMap<String, String> = BTreeMap::new();
    for (name, alias) in FIELDS {
        let value = find(name).or_else(|| find(alias)).filter(|value| !value.is_empty());
        fields.extend(value.map(|value| (name.to_owned(), value)));
    }
    if !profile.is_empty() {
        fields.insert("subscriptionId".to_owned(), profile.to_owned());
    }
    let keyless = keyless_login(&file, &text[values.byte_offset()..])?;
    let needed = match keyless {
        None => 3,
        Some(Login::Certificate { .. } | Login::Federated { .. }) => 2,
        Some(Login::ManagedIdentity { .. }) => 0,
    };
    if let Some((_, alias)) =
        FIELDS.into_iter().take(needed).find(|(name, _)| !fields.contains_key(*name))
    {
        return Err(InputError(format!(
            "{alias} is missing: create the service principal with `az ad sp create-for-rbac`; with --create-cert, append \
             its PEM file to the JSON"
        )));
    }
    // They become part of URLs.
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._()/".contains(c);
    for name in ["tenantId", GROUP_FIELD, SUBNET_FIELD] {
        if fields.get(name).is_some_and(|value| !value.chars().all(is_plain)) {
            return Err(InputError(format!("{name} has invalid characters: copy it again")));
        }
    }
    if fields.get(SUBNET_FIELD).is_some_and(|subnet| !subnet.to_lowercase().contains("/subnets/")) {
        return problem(
            "subnetId must be the whole id: see `az network vnet subnet show --query id`",
        );
    }
    let endpoint = fields.get(MANAGEMENT_URL_FIELD).cloned();
    if keyless.is_some() && fields.contains_key("clientSecret") {
        return problem("password is in the file beside another way to log in: remove one of them");
    }
    let fields = fields.into_iter().map(|(name, value)| (name, Secret::new(value)));
    let fields = fields.chain(keyless.as_ref().map(login::to_field)).collect();
    Ok(Credentials { endpoint, region: None, fields })
}

/// Returns the login without a password that the file chooses. Its names are in lower case, and `pem` follows it.
fn keyless_login(file: &BTreeMap<String, Value>, pem: &str) -> Result<Option<Login>, InputError> {
    let text = |name: &str| file.get(name).and_then(Value::as_str).filter(|it| !it.is_empty());
    if file.get("usemanagedidentityextension") == Some(&Value::Bool(true)) {
        let client_id = text("userassignedidentityid").map(str::to_owned);
        return Ok(Some(Login::ManagedIdentity { client_id }));
    }
    if let Some(path) = text("federatedtokenfile") {
        let file = login::check_token_path("federatedTokenFile", path)?;
        return Ok(Some(Login::Federated { file }));
    }
    if pem.trim().is_empty() {
        return Ok(None);
    }
    if thumbprint(pem).is_none() || login::key_pair(pem).is_none() {
        let remedy =
            "append a certificate and its unencrypted RSA key as PEM; PKCS #12 is not supported";
        return Err(InputError(format!("the text after the JSON is no certificate: {remedy}")));
    }
    Ok(Some(Login::Certificate { pem: pem.to_owned() }))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the parsed values or the error message, which must show no value.
    fn check(text: &str, profile: &str, expected: &str) {
        let actual = match read(text, profile) {
            Ok(read) => {
                let names = ["clientId", "clientSecret", "tenantId", "subscriptionId"];
                names.map(|name| read.field(name)).join(" ")
            }
            Err(InputError(problem)) => problem,
        };
        assert!(actual.starts_with(expected), "{actual}, not {expected}");
        assert!(!actual.contains("hidden"), "{actual}");
    }

    #[test]
    fn output_of_az_is_parsed() {
        let plain =
            r#"{"appId": "a", "displayName": "novacron", "password": "p~1", "tenant": "t"}"#;
        check(plain, "", "a p~1 t ");
        check(&plain.replace("appId", "AppID"), "Pay as you go", "a p~1 t Pay as you go");
        let sdk = r#"{"clientId": "a", "clientSecret": "p", "subscriptionId": "s", "tenantId": "t",
            "activeDirectoryEndpointUrl": "https://login.chinacloudapi.cn",
            "resourceManagerEndpointUrl": "https://management.chinacloudapi.cn/"}"#;
        check(sdk, "", "a p t s");
        check(sdk, "other", "a p t other");
        let read = read(sdk, "").unwrap();
        assert_eq!(read.endpoint.as_deref(), Some("https://management.chinacloudapi.cn/"));
        assert_eq!(read.field(LOGIN_URL_FIELD), "https://login.chinacloudapi.cn");
    }

    #[test]
    fn errors_name_field_and_remedy_but_no_value() {
        check("hidden", "", "the file is not the JSON");
        check("[\"hidden\"]", "", "the file is not the JSON");
        check(r#"{"appId": "hidden", "tenant": "t"}"#, "", "password is missing");
        let with =
            |field: &str| format!(r#"{{"appId": "a", "password": "p", "tenant": "t", {field}}}"#);
        check(&with(r#""resourceGroup": "hidden?""#), "", "resourceGroup has invalid characters");
        check(&with(r#""subnetId": "hidden""#), "", "subnetId must be the whole id");
        check(&with(r#""federatedTokenFile": "hidden""#), "", "federatedTokenFile must be");
        check(&with(r#""federatedTokenFile": "/hidden""#), "", "password is in the file beside");
        check(r#"{"appId": "a", "tenant": "t"} hidden"#, "", "the text after the JSON is no");
    }
}
