//! HTTP requests to a single node: metrics, websockets and `novacron api`.

use std::time::Duration;

use anyhow::{Context, Result};
use reqwest::{Method, RequestBuilder};
use tokio::net::lookup_host;

use crate::AccessOptions;

const TIMEOUT: Duration = Duration::from_secs(10);

/// Builds a request to a node, without a credential. The node's certificate has the cluster's server name, whatever its
/// address.
pub(crate) async fn request(
    access: &AccessOptions,
    method: Method,
    address: &str,
    path: &str,
) -> Result<RequestBuilder> {
    let access = access.read()?;
    plumbing::tls::install_provider();
    let authority = reqwest::Certificate::from_pem(access.authority.as_bytes())?;
    let found = lookup_host(address).await.with_context(|| format!("cannot find {address}"))?;
    let found: Vec<_> = found.collect();
    let port = found.first().with_context(|| format!("cannot find {address}"))?.port();
    let client = reqwest::Client::builder()
        .tls_certs_only([authority])
        .resolve_to_addrs(&access.server_name, &found)
        .connect_timeout(TIMEOUT)
        .http1_only()
        .no_proxy()
        .build()?;
    Ok(client.request(method, format!("https://{}:{port}{path}", access.server_name)))
}

/// Fetches a node's metrics in Prometheus' text format.
pub(crate) async fn metrics(access: &AccessOptions, address: &str) -> Result<String> {
    let request = request(access, Method::GET, address, "/metrics").await?;
    let request = request.timeout(TIMEOUT).bearer_auth(access.read()?.bearer);
    let response = request.send().await.with_context(|| format!("{address} does not respond"))?;
    Ok(response.error_for_status()?.text().await?)
}
