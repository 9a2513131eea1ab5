//! Fetches access tokens, and chooses the subscription.

use std::time::Duration;

use base64::{Engine, prelude::BASE64_URL_SAFE};
use drivers::{DriverError, ErrorKind};
use http::Method;
use ring::{digest, signature::RSA_PSS_SHA256};
use rustls::pki_types::{CertificateDer, pem::PemObject};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{credentials, session::Session};
use crate::{Credentials, Options, Secret, http::Response, login};

const DEFAULT_LOGIN_URL: &str = "https://login.microsoftonline.com";
const ASSERTION_TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
/// The longest lifetime that Microsoft recommends for an assertion, seconds.
const ASSERTION_LIFETIME_S: u64 = 600;

/// A way to log in without a password. It is stored with the provider, and has no `Debug` because it holds a key.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Login {
    /// A certificate and its key.
    Certificate { pem: String },
    /// A token of another issuer, in a file on the node.
    Federated { file: String },
    /// An identity of the node's machine. `client_id` chooses a user-assigned one.
    ManagedIdentity { client_id: Option<String> },
}

impl Login {
    /// Returns the login of stored credentials. None for a password.
    pub(super) fn of(credentials: &Credentials) -> Result<Option<Login>, DriverError> {
        if credentials.is_node_role() {
            return Ok(Some(Login::ManagedIdentity { client_id: None }));
        }
        login::from_field(credentials)
    }
}

/// Returns the tenant's token endpoint.
pub(super) fn token_url(credentials: &Credentials, options: &Options) -> String {
    let in_file = credentials.field(credentials::LOGIN_URL_FIELD).trim_end_matches('/');
    let base = if in_file.is_empty() { DEFAULT_LOGIN_URL } else { in_file };
    let base = options.endpoint("login").unwrap_or(base);
    format!("{base}/{}/oauth2/v2.0/token", credentials.field("tenantId"))
}

/// Returns the SHA-256 of the first certificate in a PEM text, encoded as Microsoft's own client does.
pub(super) fn thumbprint(pem: &str) -> Option<String> {
    let der = CertificateDer::from_pem_slice(pem.as_bytes()).ok()?;
    Some(BASE64_URL_SAFE.encode(digest::digest(&digest::SHA256, &der)))
}

impl Session {
    /// Fetches a token for the Resource Manager at `audience`, and returns it with its lifetime.
    pub(super) async fn fetch_token(
        &self,
        audience: &str,
    ) -> Result<(Duration, Secret), DriverError> {
        let proof = match &self.login {
            None => Secret::new(self.credentials.field("clientSecret")),
            Some(Login::Certificate { pem }) => self.assertion(pem)?,
            Some(Login::Federated { file }) => login::read_token_file(file, None).await?,
            Some(Login::ManagedIdentity { client_id }) => {
                let resource = format!("{audience}/");
                let mut query =
                    vec![("api-version", "2018-02-01"), ("resource", resource.as_str())];
                query.extend(client_id.as_deref().map(|id| ("client_id", id)));
                let path =
                    format!("/metadata/identity/oauth2/token?{}", login::encode_form(&query));
                return parse(&self.metadata.send(Method::GET, &path, ("metadata", "true")).await?);
            }
        };
        let scope = format!("{audience}/.default");
        let mut form = vec![
            ("grant_type", "client_credentials"),
            ("client_id", self.credentials.field("clientId")),
            ("scope", scope.as_str()),
        ];
        let has_password = self.login.is_none();
        if has_password {
            form.push(("client_secret", proof.reveal()));
        } else {
            form.push(("client_assertion_type", ASSERTION_TYPE));
            form.push(("client_assertion", proof.reveal()));
        }
        let response = self.http.send(login::token_request(self.token_url.clone(), &form)).await;
        let token = response.and_then(|response| issued(&response, has_password));
        token.map_err(|error| login::redact(error, &proof))
    }

    /// Signs a client assertion (RFC 7523).
    fn assertion(&self, pem: &str) -> Result<Secret, DriverError> {
        let (client, now_s) = (self.credentials.field("clientId"), login::unix_s(self.http.now()));
        let header = json!({ "alg": "PS256", "typ": "JWT", "x5t#S256": thumbprint(pem) });
        let claims = json!({
            "aud": self.token_url, "iss": client, "sub": client, "jti": uuid::Uuid::new_v4().to_string(),
            "iat": now_s, "nbf": now_s, "exp": now_s + ASSERTION_LIFETIME_S,
        });
        login::sign_jwt(pem, &RSA_PSS_SHA256, [header, claims])
    }
}

#[derive(Deserialize)]
struct TokenResponse {
    access_token: String,
    /// Seconds. The metadata service sends a string.
    expires_in: Value,
}

fn parse(response: &Response) -> Result<(Duration, Secret), DriverError> {
    let TokenResponse { access_token, expires_in } = login::parse_token(response)?;
    let seconds = expires_in.as_u64().or_else(|| expires_in.as_str()?.parse().ok());
    Ok((Duration::from_secs(seconds.ok_or_else(login::no_token)?), Secret::new(access_token)))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ErrorResponse {
    error_description: String,
}

/// Parses Entra ID's token and its lifetime, or its refusal.
fn issued(response: &Response, has_password: bool) -> Result<(Duration, Secret), DriverError> {
    if response.status >= 300 {
        let refusal: ErrorResponse = serde_json::from_slice(&response.body).unwrap_or_default();
        if response.status == 404 && refusal.error_description.is_empty() {
            // This 404 is not from Entra ID, so the credentials were not checked.
            return Err(response.to_error(false, &[], "", ""));
        }
        // Further lines hold ids for Microsoft's support.
        let reason = refusal.error_description.lines().next().unwrap_or_default().to_owned();
        let remedy = match has_password {
            true => {
                "a new password takes some minutes to work. If it is refused for longer, `az ad sp credential reset --id APP_ID` creates a new one"
            }
            false => {
                "check the application's certificates and federated credentials. New ones take some minutes to work"
            }
        };
        let message =
            format!("Microsoft Entra ID refuses the service principal: {reason}; {remedy}");
        let kind = match response.status {
            400..=404 => ErrorKind::Auth,
            _ => ErrorKind::Transient,
        };
        return Err(DriverError::new(kind, message));
    }
    parse(response)
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Subscription {
    subscription_id: String,
    #[serde(default)]
    display_name: String,
}

/// Whether the text is a subscription id. Unlike a name, that needs no lookup.
pub(super) fn is_subscription_id(text: &str) -> bool {
    uuid::Uuid::parse_str(text).is_ok()
}

/// The subscription called `wanted`, or the only one.
pub(super) fn choose_subscription(
    all: Vec<Subscription>,
    wanted: &str,
) -> Result<String, DriverError> {
    let names: Vec<_> =
        all.iter().map(|it| format!("{} ({})", it.display_name, it.subscription_id)).collect();
    let mut found = all.into_iter().filter(|it| wanted.is_empty() || it.display_name == wanted);
    match (found.next(), found.next()) {
        (Some(only), None) => Ok(only.subscription_id),
        _ if names.is_empty() => {
            let message = "the service principal or managed identity has no role in any subscription: assign one with `az role assignment create`";
            Err(DriverError::new(ErrorKind::Auth, message))
        }
        _ => {
            let message = format!("choose a subscription with --profile: {}", names.join(", "));
            Err(DriverError::new(ErrorKind::Permanent, message))
        }
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;

    use super::*;

    fn response(status: u16, body: &str) -> Response {
        Response { status, headers: HeaderMap::new(), body: body.as_bytes().to_vec() }
    }

    #[test]
    fn tokens_are_requested_and_responses_parsed() {
        let text = r#"{"appId": "a", "password": "p&q", "tenant": "t"}"#;
        let url = token_url(&credentials::read(text, "").unwrap(), &Options::default());
        assert_eq!(url, "https://login.microsoftonline.com/t/oauth2/v2.0/token");
        assert_eq!(login::encode_form(&[("a", "p&q"), ("b", "c")]), "a=p%26q&b=c");
        let issued = |response: &Response| issued(response, true);
        let body = r#"{"token_type": "Bearer", "expires_in": 3599, "access_token": "x"}"#;
        let (lifetime, token) = issued(&response(200, body)).unwrap();
        assert_eq!((lifetime.as_secs(), token.reveal()), (3599, "x"));
        let body = r#"{"error": "invalid_client", "error_description": "AADSTS7000222: The key is expired.\r\nTrace ID: 1"}"#;
        let error = issued(&response(401, body)).unwrap_err();
        assert!(error.kind == ErrorKind::Auth && !error.message.contains("Trace"), "{error}");
        assert!(error.message.contains("The key is expired"), "{error}");
        let error = issued(&response(404, "404 page not found")).unwrap_err();
        assert_eq!(error.kind, ErrorKind::Transient, "{error}");
    }

    #[test]
    fn one_subscription_is_chosen() {
        let all = |names: &[&str]| {
            let one = |name: &&str| Subscription {
                subscription_id: format!("id-{name}"),
                display_name: (*name).to_owned(),
            };
            names.iter().map(one).collect()
        };
        for (names, wanted, expected) in [
            (vec!["a"], "", Ok("id-a")),
            (vec!["a", "b"], "b", Ok("id-b")),
            (vec!["a", "b"], "", Err("with --profile: a (id-a), b (id-b)")),
            (vec!["a"], "b", Err("with --profile: a (id-a)")),
            (vec![], "", Err("no role in any subscription")),
        ] {
            match (choose_subscription(all(&names), wanted), expected) {
                (Ok(found), Ok(expected)) => assert_eq!(found, expected),
                (Err(error), Err(expected)) => assert!(error.message.contains(expected), "{error}"),
                (found, expected) => panic!("{found:?}, not {expected:?}"),
            }
        }
    }
}
