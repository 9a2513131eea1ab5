//! `novacron dashboard`: a local proxy from the browser to any reachable node. The proxy verifies the nodes'
//! certificates, so the browser need not trust the cluster's CA.

mod cookies;
mod everywhere;
mod lists;
mod session;

use std::{net::Ipv4Addr, process::Stdio, sync::Arc, time::Duration};

use anyhow::{Context, Result};
use axum::{
    Router,
    body::{Body, Bytes},
    extract::{Request, State},
    response::{IntoResponse, Redirect, Response},
    routing::get,
};
use client::{Client, v1, v1::sessions_client::SessionsClient};
use http::{
    HeaderMap, HeaderName, StatusCode,
    header::{CONNECTION, HOST, ORIGIN, TE, TRANSFER_ENCODING, UPGRADE},
};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;

use cookies::CookieSuffix;

/// Timeout for reaching a node.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout of a forwarded request; longer than any long poll.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(90);

#[derive(clap::Args)]
pub(super) struct Dashboard {
    /// Only print the address, and open no browser.
    #[arg(long)]
    print: bool,
    /// The port on 127.0.0.1. Default: 7480, or any free one if that is in use.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    port: u16,
    /// Show the VMs, hosts and alerts of all contexts together, with links to each cluster's dashboard.
    #[arg(long)]
    everywhere: bool,
}

impl Dashboard {
    /// Prints the address, and opens it unless `--print` is given.
    fn announce(&self, address: &str) {
        println!("{address}");
        eprintln!(
            "It signs in one browser, within two minutes. The dashboard works until you press Ctrl-C."
        );
        if !self.print {
            open_browser(address);
        }
    }
}

/// The state of the proxy.
struct Proxy {
    client: Client,
    common: cli::GlobalOptions,
    /// Accepted values of the `Host` header.
    allowed_hosts: Vec<String>,
    cookie_suffix: CookieSuffix,
}

impl Proxy {
    fn new(client: Client, common: &cli::GlobalOptions, allowed_hosts: Vec<String>) -> Arc<Proxy> {
        let cookie_suffix = CookieSuffix::new(client.ca_pem());
        let client = client.with_timeout(REQUEST_TIMEOUT);
        Arc::new(Proxy { client, common: common.clone(), allowed_hosts, cookie_suffix })
    }
}

/// Listens on loopback. Without a port it prefers a fixed one, because browsers keep a page's saved views by origin.
async fn listen(port: u16) -> Result<TcpListener> {
    const PREFERRED_PORT: u16 = 7480;
    if port == 0
        && let Ok(listener) = TcpListener::bind((Ipv4Addr::LOCALHOST, PREFERRED_PORT)).await
    {
        return Ok(listener);
    }
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
    listener.with_context(|| format!("cannot listen on port {port}"))
}

pub(super) async fn run(options: Dashboard, common: &cli::GlobalOptions) -> Result<()> {
    if options.everywhere {
        return everywhere::run(&options, common).await;
    }
    let (listener, proxy) = open(options.port, common).await?;
    let code = create_code(&proxy.client).await?;
    options.announce(&format!("http://{}/#code={code}", proxy.allowed_hosts[0]));
    serve(listener, Router::new(), proxy).await
}

/// Returns a link that signs in any browser for as long as the returned server runs. A code would have expired when
/// the user comes back from a long build.
pub(super) async fn with_lasting_link(
    common: &cli::GlobalOptions,
) -> Result<(String, impl Future<Output = Result<()>> + use<>)> {
    let (listener, proxy) = open(0, common).await?;
    let path = format!("/open/{}", uuid::Uuid::new_v4().simple());
    let link = format!("http://{}{path}", proxy.allowed_hosts[0]);
    let sign_in = async |State(proxy): State<Arc<Proxy>>| match create_code(&proxy.client).await {
        Ok(code) => Redirect::to(&format!("/#code={code}")).into_response(),
        Err(error) => error_response(StatusCode::BAD_GATEWAY, &error.to_string()),
    };
    Ok((link, serve(listener, Router::new().route(&path, get(sign_in)), proxy)))
}

async fn open(port: u16, common: &cli::GlobalOptions) -> Result<(TcpListener, Arc<Proxy>)> {
    let client = common.client()?;
    client.discover(CONNECT_TIMEOUT).await?;
    let listener = listen(port).await?;
    let port = listener.local_addr()?.port();
    let allowed_hosts = ["127.0.0.1", "localhost"].map(|name| format!("{name}:{port}"));
    Ok((listener, Proxy::new(client, common, allowed_hosts.into())))
}

/// Serves `routes`, and forwards all other requests.
async fn serve(listener: TcpListener, routes: Router<Arc<Proxy>>, proxy: Arc<Proxy>) -> Result<()> {
    let router = routes.fallback(forward).with_state(proxy);
    axum::serve(listener, router).await.context("the dashboard cannot be served")
}

/// Asks the cluster for a code that signs in one browser.
async fn create_code(client: &Client) -> Result<String> {
    let call = client.call(v1::CreateSessionCodeRequest {}, async |channel, request| {
        SessionsClient::new(channel).create_session_code(request).await
    });
    Ok(call.await?.code)
}

/// Opens the browser. If that fails, the user has the printed address.
fn open_browser(address: &str) {
    let mut browser = std::process::Command::new("xdg-open");
    let browser = browser.arg(address).stdin(Stdio::null()).stdout(Stdio::null());
    if browser.stderr(Stdio::null()).spawn().is_err() {
        eprintln!("No browser was found: open the address yourself.");
    }
}

async fn forward(State(proxy): State<Arc<Proxy>>, mut request: Request) -> Response {
    proxy.cookie_suffix.remove(request.headers_mut());
    let mut response = send_to_node(&proxy, request).await;
    proxy.cookie_suffix.add(response.headers_mut());
    response
}

async fn send_to_node(proxy: &Proxy, request: Request) -> Response {
    const BODY_BYTES_MAX: usize = 1 << 20;
    let (mut parts, body) = request.into_parts();
    // Prevents DNS rebinding: another site's name may resolve to this address.
    let host = parts.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    if !proxy.allowed_hosts.iter().any(|allowed| allowed == host) {
        return error_response(
            StatusCode::FORBIDDEN,
            "the `Host` header does not match this proxy",
        );
    }
    let own_origin = format!("http://{host}");
    let is_upgrade = parts.headers.contains_key(UPGRADE);
    strip_headers(&mut parts.headers, &own_origin);
    if is_upgrade {
        return forward_websocket(proxy, Request::from_parts(parts, body)).await;
    }
    let Ok(body) = axum::body::to_bytes(body, BODY_BYTES_MAX).await else {
        return error_response(
            StatusCode::PAYLOAD_TOO_LARGE,
            "the request is truncated, or larger than 1 MiB",
        );
    };
    let (verb, path) = (&parts.method, parts.uri.path());
    let is_retryable = verb.is_safe() || path.starts_with("/v1/session") || has_request_id(&body);
    let response = proxy.client.forward(is_retryable, || {
        let mut request = http::Request::new(tonic::body::Body::new(Body::from(body.clone())));
        *request.method_mut() = parts.method.clone();
        *request.uri_mut() = parts.uri.clone();
        *request.headers_mut() = parts.headers.clone();
        request
    });
    match response.await {
        Ok(response) => response.map(Body::new),
        Err(error) => error_response(StatusCode::BAD_GATEWAY, &error.to_string()),
    }
}

/// Proxies a websocket to the node that responded last, which issued its ticket.
async fn forward_websocket(proxy: &Proxy, mut request: Request) -> Response {
    let browser = hyper::upgrade::on(&mut request);
    let (parts, _) = request.into_parts();
    let path = parts.uri.path_and_query().map_or("/", |path| path.as_str());
    let call = async {
        let call = proxy.common.http_get(&proxy.client.address(), path).await?;
        let call = call.headers(parts.headers).header(CONNECTION, "upgrade");
        let response = call.header(UPGRADE, "websocket").send().await;
        anyhow::Ok(response.map_err(|error| error.without_url())?)
    };
    let response = match tokio::time::timeout(CONNECT_TIMEOUT, call).await {
        Ok(Ok(response)) => response,
        Ok(Err(error)) => return error_response(StatusCode::BAD_GATEWAY, &error.to_string()),
        Err(_) => return error_response(StatusCode::GATEWAY_TIMEOUT, "the node does not respond"),
    };
    if response.status() != StatusCode::SWITCHING_PROTOCOLS {
        return error_response(response.status(), "the node refuses the connection");
    }
    let head = (response.status(), response.headers().clone());
    tokio::spawn(async move {
        if let (Ok(browser), Ok(mut node)) = tokio::join!(browser, response.upgrade()) {
            let _ = tokio::io::copy_bidirectional(&mut TokioIo::new(browser), &mut node).await;
        }
    });
    head.into_response()
}

/// Removes hop-by-hop headers. Removes the proxy's own `Origin` too, so that the node treats the request as
/// same-origin.
fn strip_headers(headers: &mut HeaderMap, own_origin: &str) {
    let others =
        [HeaderName::from_static("keep-alive"), HeaderName::from_static("proxy-connection")];
    for name in [HOST, CONNECTION, TE, TRANSFER_ENCODING, UPGRADE].into_iter().chain(others) {
        headers.remove(name);
    }
    if headers.get(ORIGIN).is_some_and(|origin| origin == own_origin) {
        headers.remove(ORIGIN);
    }
}

/// Whether the body has a request id, which makes a retry safe.
fn has_request_id(body: &Bytes) -> bool {
    let message = serde_json::from_slice::<serde_json::Value>(body).unwrap_or_default();
    message["mutation"]["requestId"].is_string()
}

/// Builds an error in the API's format.
fn error_response(status: StatusCode, message: &str) -> Response {
    let body = serde_json::json!({"code": 14, "message": message, "details": []});
    (status, axum::Json(body)).into_response()
}
