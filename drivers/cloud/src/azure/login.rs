//! Token requests and responses, and the choice of subscription.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use http::Method;
use reqwest::Url;
use serde::Deserialize;

use super::{credentials, response};
use crate::{
    Credentials, Secret,
    http::{Request, Response},
};

const DEFAULT_LOGIN_URL: &str = "https://login.microsoftonline.com";

/// The request for a token, for the Resource Manager at `audience`.
pub(super) fn request(credentials: &Credentials, audience: &str) -> Request {
    let configured = credentials.field(credentials::LOGIN_URL_FIELD).trim_end_matches('/');
    let login = if configured.is_empty() { DEFAULT_LOGIN_URL } else { configured };
    let scope = format!("{audience}/.default");
    let form = [
        ("grant_type", "client_credentials"),
        ("client_id", credentials.field("clientId")),
        ("client_secret", credentials.field("clientSecret")),
        ("scope", scope.as_str()),
    ];
    // A query string has the same encoding as a form.
    let encoded = Url::parse_with_params("https://form", form);
    let body = encoded.ok().and_then(|url| url.query().map(str::to_owned)).unwrap_or_default();
    Request {
        call: "create-token",
        method: Method::POST,
        url: format!("{login}/{}/oauth2/v2.0/token", credentials.field("tenantId")),
        headers: vec![("content-type", "application/x-www-form-urlencoded".to_owned())],
        body: body.into_bytes(),
        mutates: false,
    }
}

#[derive(Deserialize)]
struct TokenResponse {
    access_token: String,
    /// Seconds.
    expires_in: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ErrorResponse {
    error_description: String,
}

/// Parses the token and its lifetime.
pub(super) fn issued(response: &Response) -> Result<(Duration, Secret), DriverError> {
    if response.status >= 300 {
        let refusal: ErrorResponse = serde_json::from_slice(&response.body).unwrap_or_default();
        if response.status == 404 && refusal.error_description.is_empty() {
            // This 404 is not from Entra ID, so the credentials were not checked.
            return Err(response.to_error(false, &[], "", ""));
        }
        // Further lines hold ids for Microsoft's support.
        let reason = refusal.error_description.lines().next().unwrap_or_default().to_owned();
        let message = format!(
            "Microsoft Entra ID refuses the service principal: {reason}; a new password takes some minutes to work. If it is refused for \
             longer, `az ad sp credential reset --id APP_ID` creates a new one"
        );
        let kind = match response.status {
            400..=404 => ErrorKind::Auth,
            _ => ErrorKind::Transient,
        };
        return Err(DriverError::new(kind, message));
    }
    let issued: TokenResponse = response::parse(response)?;
    Ok((Duration::from_secs(issued.expires_in), Secret::new(issued.access_token)))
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
            let message = "the service principal has no role in any subscription: create it with `--role Contributor --scopes /subscriptions/ID`";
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
        let sent = request(&credentials::read(text, "").unwrap(), "https://api");
        assert_eq!(sent.url, "https://login.microsoftonline.com/t/oauth2/v2.0/token");
        let form = "grant_type=client_credentials&client_id=a&client_secret=p%26q&scope=https%3A%2F%2Fapi%2F.default";
        assert_eq!(String::from_utf8(sent.body).unwrap(), form);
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
