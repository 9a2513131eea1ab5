//! Token requests and responses, and the choice of subscription.

use std::time::Duration;

use drivers::{DriverError, ErrorKind};
use http::Method;
use reqwest::Url;
use serde::Deserialize;

use super::{answer, credentials};
use crate::{
    Credentials, Secret,
    http::{Answer, Request},
};

const PUBLIC: &str = "https://login.microsoftonline.com";

/// The request for a token, for the Resource Manager at `audience`.
pub(super) fn request(credentials: &Credentials, audience: &str) -> Request {
    let named = credentials.field(credentials::LOGIN).trim_end_matches('/');
    let login = if named.is_empty() { PUBLIC } else { named };
    let scope = format!("{audience}/.default");
    let form = [
        ("grant_type", "client_credentials"),
        ("client_id", credentials.field("clientId")),
        ("client_secret", credentials.field("clientSecret")),
        ("scope", scope.as_str()),
    ];
    // A query string has the same encoding as a form.
    let written = Url::parse_with_params("https://form", form);
    let body = written.ok().and_then(|url| url.query().map(str::to_owned)).unwrap_or_default();
    Request {
        call: "create-token",
        method: Method::POST,
        url: format!("{login}/{}/oauth2/v2.0/token", credentials.field("tenantId")),
        headers: vec![("content-type", "application/x-www-form-urlencoded".to_owned())],
        body: body.into_bytes(),
        changes: false,
    }
}

#[derive(Deserialize)]
struct Issued {
    access_token: String,
    /// Seconds.
    expires_in: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Refusal {
    error_description: String,
}

/// Parses the token and its lifetime.
pub(super) fn issued(answer: &Answer) -> Result<(Duration, Secret), DriverError> {
    if answer.status >= 300 {
        let refusal: Refusal = serde_json::from_slice(&answer.body).unwrap_or_default();
        if answer.status == 404 && refusal.error_description.is_empty() {
            // Entra ID has not looked at the credentials.
            return Err(answer.refusal(false, &[], "", ""));
        }
        // Further lines hold ids for Microsoft's support.
        let why = refusal.error_description.lines().next().unwrap_or_default().to_owned();
        let message = format!(
            "Microsoft Entra ID refuses the service principal: {why}; a new password takes some minutes to work. If it is refused for \
             longer, `az ad sp credential reset --id APP_ID` creates a new one"
        );
        let kind = match answer.status {
            400..=404 => ErrorKind::Auth,
            _ => ErrorKind::Transient,
        };
        return Err(DriverError::new(kind, message));
    }
    let issued: Issued = answer::parse(answer)?;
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
pub(super) fn is_id(text: &str) -> bool {
    uuid::Uuid::parse_str(text).is_ok()
}

/// The subscription called `wanted`, or the only one.
pub(super) fn choose(all: Vec<Subscription>, wanted: &str) -> Result<String, DriverError> {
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

    fn answer(status: u16, body: &str) -> Answer {
        Answer { status, headers: HeaderMap::new(), body: body.as_bytes().to_vec() }
    }

    #[test]
    fn tokens_are_requested_and_responses_parsed() {
        let text = r#"{"appId": "a", "password": "p&q", "tenant": "t"}"#;
        let asked = request(&credentials::read(text, "").unwrap(), "https://api");
        assert_eq!(asked.url, "https://login.microsoftonline.com/t/oauth2/v2.0/token");
        let form = "grant_type=client_credentials&client_id=a&client_secret=p%26q&scope=https%3A%2F%2Fapi%2F.default";
        assert_eq!(String::from_utf8(asked.body).unwrap(), form);
        let body = r#"{"token_type": "Bearer", "expires_in": 3599, "access_token": "x"}"#;
        let (lifetime, token) = issued(&answer(200, body)).unwrap();
        assert_eq!((lifetime.as_secs(), token.reveal()), (3599, "x"));
        let body = r#"{"error": "invalid_client", "error_description": "AADSTS7000222: The key is expired.\r\nTrace ID: 1"}"#;
        let error = issued(&answer(401, body)).unwrap_err();
        assert!(error.kind == ErrorKind::Auth && !error.message.contains("Trace"), "{error}");
        assert!(error.message.contains("The key is expired"), "{error}");
        let error = issued(&answer(404, "404 page not found")).unwrap_err();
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
            match (choose(all(&names), wanted), expected) {
                (Ok(found), Ok(expected)) => assert_eq!(found, expected),
                (Err(error), Err(expected)) => assert!(error.message.contains(expected), "{error}"),
                (found, expected) => panic!("{found:?}, not {expected:?}"),
            }
        }
    }
}
