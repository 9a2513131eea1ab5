//! A REST client for both NovaCron and Incus. It keeps a TLS connection for each concurrent request.

use std::time::Duration;

use anyhow::{Result, ensure};
use cli::Access;
use reqwest::{Certificate, Client, ClientBuilder, Identity, Method};
use serde_json::Value;

/// Timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Clone)]
pub(crate) struct Rest {
    client: Client,
    base: String,
    bearer: String,
}

impl Rest {
    /// Creates a client with a client certificate and key. It does not verify the server's self-signed certificate.
    pub(crate) fn with_certificate(address: &str, identity: &str) -> Result<Rest> {
        let identity = Identity::from_pem(identity.as_bytes())?;
        let client = Client::builder().identity(identity).tls_danger_accept_invalid_certs(true);
        Rest::new(client, address, String::new())
    }

    /// Creates a client with a bearer credential.
    pub(crate) fn with_credential(address: &str, access: &Access) -> Result<Rest> {
        let authority = Certificate::from_pem(access.authority.as_bytes())?;
        let client = Client::builder().tls_certs_only([authority]);
        Rest::new(client, address, access.bearer.clone())
    }

    fn new(client: ClientBuilder, address: &str, bearer: String) -> Result<Rest> {
        plumbing::tls::install_provider();
        let client = client.timeout(TIMEOUT).no_proxy().build()?;
        Ok(Rest { client, base: format!("https://{address}"), bearer })
    }

    /// Sends a request and returns the JSON response.
    ///
    /// # Errors
    /// If the request fails or its status is not a success.
    pub(crate) async fn send(&self, method: Method, path: &str, body: &Value) -> Result<Value> {
        let mut request = self.client.request(method, format!("{}{path}", self.base));
        if !self.bearer.is_empty() {
            request = request.bearer_auth(&self.bearer);
        }
        if !body.is_null() {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        let response = request.send().await?;
        let (status, text) = (response.status(), response.text().await?);
        ensure!(status.is_success(), "{path}: {status} {text}");
        Ok(serde_json::from_str(&text)?)
    }
}
