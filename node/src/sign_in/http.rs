//! The HTTP client for identity providers, with a timeout, no redirects and checked URLs.

use std::time::Duration;

use cloud::{check_endpoint, client_builder, error_chain};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{
    Client, RequestBuilder, Response,
    header::{ACCEPT, CONTENT_TYPE},
};
use serde::de::DeserializeOwned;

/// Timeout for a whole response. A sign-in waits for two or three.
const TIMEOUT: Duration = Duration::from_secs(8);
/// Largest response. A large provider's keys and certificates have some tens of KiB.
const BODY_BYTES_MAX: usize = 1 << 20;

/// Refuses a URL that is not allowed for a provider.
pub(super) fn check_url(url: &str) -> Result<(), String> {
    // Strip the field's name; the caller adds its own.
    let field = "endpoint: ";
    check_endpoint(url).map_err(|problem| problem.to_string().replacen(field, "", 1))
}

/// A response. Both success and error responses have a JSON body.
pub(super) struct JsonResponse {
    status: u16,
    body: Vec<u8>,
}

impl JsonResponse {
    pub(super) const fn is_success(&self) -> bool {
        self.status == 200
    }

    /// Parses the body as JSON.
    pub(super) fn read<T: DeserializeOwned>(&self) -> Result<T, String> {
        serde_json::from_slice(&self.body)
            .map_err(|error| format!("returned {} with an invalid body: {error}", self.status))
    }
}

/// Fetches JSON, with an optional bearer token.
pub(super) async fn get<T: DeserializeOwned>(url: &str, token: Option<&str>) -> Result<T, String> {
    let request = client(url)?.get(url);
    let request = match token {
        Some(token) => request.bearer_auth(token),
        None => request,
    };
    let response = send(request).await.map_err(|reason| format!("{url} {reason}"))?;
    if !response.is_success() {
        return Err(format!("{url} returned {}", response.status));
    }
    response.read().map_err(|reason| format!("{url} {reason}"))
}

/// Posts a form, with optional basic authentication.
pub(super) async fn post(
    url: &str,
    form: &[(&str, &str)],
    basic_auth: Option<(&str, &str)>,
) -> Result<JsonResponse, String> {
    let request = client(url)?.post(url).body(encode_form(form));
    let request = request.header(CONTENT_TYPE, "application/x-www-form-urlencoded");
    let request = match basic_auth {
        Some((name, secret)) => {
            request.basic_auth(percent_escape(name), Some(percent_escape(secret)))
        }
        None => request,
    };
    send(request).await.map_err(|reason| format!("{url} {reason}"))
}

/// Encodes pairs as `application/x-www-form-urlencoded`.
pub(super) fn encode_form(form: &[(&str, &str)]) -> String {
    let pairs = form.iter().map(|(name, value)| format!("{name}={}", percent_escape(value)));
    pairs.collect::<Vec<_>>().join("&")
}

fn percent_escape(text: &str) -> String {
    const RESERVED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Builds a client for one request; sign-ins are too rare for connection pooling.
fn client(url: &str) -> Result<Client, String> {
    check_url(url).map_err(|reason| format!("{url}: {reason}"))?;
    client_builder(TIMEOUT).build().map_err(|error| {
        format!("cannot prepare a connection: {error}; install this machine's package of certificate authorities")
    })
}

async fn send(request: RequestBuilder) -> Result<JsonResponse, String> {
    let describe =
        |error: reqwest::Error| format!("does not respond: {}", error_chain(&error.without_url()));
    let response = request.header(ACCEPT, "application/json").send().await.map_err(describe)?;
    let status = response.status().as_u16();
    Ok(JsonResponse { status, body: read_body(response).await? })
}

async fn read_body(mut response: Response) -> Result<Vec<u8>, String> {
    let describe = |error: reqwest::Error| format!("stopped responding: {}", error.without_url());
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(describe)? {
        body.extend_from_slice(&chunk);
        if body.len() > BODY_BYTES_MAX {
            return Err(format!("returned more than {BODY_BYTES_MAX} bytes"));
        }
    }
    Ok(body)
}
