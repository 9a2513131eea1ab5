//! Requests to webhooks and Alertmanagers.

use std::net::IpAddr;

use domain::{limit::truncate_to, rejected::Violation};
use reqwest::{Identity, Response, Url, header::HeaderValue};
use serde_json::Value;

use super::{AlertReceiver, TIMEOUT};

/// How much of a refusal's body is shown.
const QUOTE_BYTES_MAX: usize = 160;
/// A longer body is a web page, and is not shown.
const BODY_BYTES_MAX: usize = 4_096;

impl AlertReceiver {
    /// Checks what a delivery would otherwise find.
    pub(super) fn check_http(&self) -> Result<(), Violation> {
        let url = Url::parse(&self.url).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        if url.is_none() {
            return Err(Violation::new("url", "must begin with https:// or http://"));
        }
        if self.bearer_token.as_ref().is_some_and(|token| HeaderValue::from_str(token).is_err()) {
            return Err(Violation::new("bearer_token", "must be one line of text"));
        }
        if self.ca_pem.is_some() && self.client(None).is_err() {
            return Err(Violation::new("ca_pem", "must have certificates in PEM"));
        }
        Ok(())
    }

    pub(super) async fn post_json(
        &self,
        url: String,
        body: &Value,
        key: Option<String>,
    ) -> Result<(), String> {
        self.post_text(url, ("application/json", body.to_string()), key).await
    }

    /// Posts lines of JSON to a webhook.
    ///
    /// # Errors
    /// If the receiver is unreachable, or does not accept them.
    pub async fn post_lines(&self, lines: &[String]) -> Result<(), String> {
        self.post_text(self.url.clone(), ("application/x-ndjson", lines.join("\n") + "\n"), None)
            .await
    }

    async fn post_text(
        &self,
        url: String,
        (kind, body): (&str, String),
        key: Option<String>,
    ) -> Result<(), String> {
        let identity = self.read_identity().await?;
        let mut request = self
            .client(identity)
            .map_err(describe)?
            .post(url)
            .header("content-type", kind)
            .body(body);
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        if let Some(bearer) = &self.bearer_token {
            request = request.bearer_auth(bearer);
        }
        let response = request.send().await.map_err(describe)?;
        let status = response.status();
        if status.is_success() {
            return Ok(());
        }
        let body = read_short_body(response).await;
        let quote = body.and_then(|body| quote(&body, &self.url, self.bearer_token.as_deref()));
        let quote = quote.map(|quote| format!(": {quote}")).unwrap_or_default();
        Err(format!("the receiver responded with {status}{quote}"))
    }

    async fn read_identity(&self) -> Result<Option<Identity>, String> {
        let Some((certificate, key)) = &self.client_files else { return Ok(None) };
        let mut pem = String::new();
        for path in [certificate, key] {
            let bytes = tokio::fs::read(path).await;
            let bytes =
                bytes.map_err(|error| format!("cannot read {}: {error}", path.display()))?;

            let (text, _, has_errors) = encoding_rs::UTF_8.decode(&bytes);
            if has_errors {
                return Err(format!("{} is not UTF-8 text; save it as UTF-8", path.display()));
            }
            pem += &text;
            pem.push('\n');
        }
        Identity::from_pem(pem.as_bytes()).map(Some).map_err(describe)
    }

    fn client(&self, identity: Option<Identity>) -> Result<reqwest::Client, reqwest::Error> {
        plumbing::tls::install_provider();
        // A redirect counts as a failed delivery.
        let redirect = reqwest::redirect::Policy::none();
        let mut builder = reqwest::Client::builder().timeout(TIMEOUT).redirect(redirect);
        // A proxy would connect to its own machine.
        if is_loopback(&self.url) {
            builder = builder.no_proxy();
        }
        if let Some(authority) = &self.ca_pem {
            let authority = reqwest::Certificate::from_pem(authority.as_bytes())?;
            builder = builder.tls_certs_only([authority]);
        }
        if let Some(identity) = identity {
            builder = builder.identity(identity);
        }
        builder.build()
    }
}

/// Formats an error with its causes, but without the URL, which may contain a secret.
fn describe(error: reqwest::Error) -> String {
    let reason = error.without_url();
    let mut text = reason.to_string();
    let mut cause = std::error::Error::source(&reason);
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}

pub(super) fn is_loopback(url: &str) -> bool {
    let Ok(url) = Url::parse(url) else { return false };
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback())
}

async fn read_short_body(mut response: Response) -> Option<String> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.ok()? {
        body.extend_from_slice(&chunk);
        if body.len() > BODY_BYTES_MAX {
            return None;
        }
    }
    String::from_utf8(body).ok()
}

/// Returns the start of a refusal's body as one line. `None` if it may repeat a secret of the request, since every
/// viewer of the cluster can read the result. Secrets are compared word by word, because a body may escape them.
fn quote(body: &str, url: &str, bearer_token: Option<&str>) -> Option<String> {
    /// Shorter words of a URL are taken for parts of its route, such as `api` or `hooks`.
    const SECRET_BYTES_MIN: usize = 6;
    let url = Url::parse(url).ok()?;
    let words = |text: &str| -> Vec<String> {
        let words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
        words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
    };
    let mut secrets = [words(url.path()), words(url.query().unwrap_or_default())].concat();
    secrets.retain(|word| word.len() >= SECRET_BYTES_MIN);
    let token_words = words(bearer_token.unwrap_or_default());
    secrets.extend(token_words.into_iter().max_by_key(String::len));
    // A login in the URL is sent in Base64, which the comparison would miss.
    let has_login = !url.username().is_empty() || url.password().is_some();
    if has_login || secrets.iter().any(|secret| body.contains(secret)) {
        return None;
    }
    let parts = body.split(|letter: char| letter.is_whitespace() || letter.is_control());
    let line = parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ");
    (!line.is_empty()).then(|| truncate_to(&line, QUOTE_BYTES_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusal_is_quoted_unless_it_repeats_a_secret() {
        const HOOK: &str = "https://chat.example/hooks/T0/k3yk3yk3y";
        for (body, url, token, expected) in [
            ("no_text", HOOK, Some("t0ken-t0ken"), Some("no_text")),
            ("unknown\n\u{1b} hooks\n", HOOK, None, Some("unknown hooks")),
            ("", HOOK, None, None),
            (r#"{"path": "\/hooks\/T0\/k3yk3yk3y"}"#, HOOK, None, None),
            ("bad key s3cr3t", "https://chat.example/?key=s3cr3t", None, None),
            ("got Bearer abc%2Bd", HOOK, Some("abc+d"), None),
            ("got Basic YTpi", "https://a:b@chat.example/", None, None),
        ] {
            assert_eq!(quote(body, url, token).as_deref(), expected, "{body}");
        }
    }

    #[test]
    fn only_receivers_on_this_machine_bypass_the_proxy() {
        for (url, expected) in [
            ("http://127.0.0.1:9093", true),
            ("http://[::1]:9093/", true),
            ("http://localhost/hook", true),
            ("https://localhost.example/", false),
            ("http://192.0.2.1:9093", false),
        ] {
            assert_eq!(is_loopback(url), expected, "{url}");
        }
    }
}
