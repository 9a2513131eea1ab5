//! A proxy in front of a mock cloud. It forwards requests, and injects faults into some.

use std::{
    collections::{BTreeMap, VecDeque},
    io,
    sync::{Arc, Mutex, MutexGuard},
    time::{Duration, Instant},
};

use axum::{
    Router,
    body::Body,
    extract::State,
    http::{HeaderMap, Method, StatusCode, Uri, header},
    response::{Html, IntoResponse, Response},
};
use serde_json::Value;

use super::{
    script::{Action, Script},
    vendor::{Refusal, RequestKind, Vendor},
};

/// A fault of a request.
#[derive(Clone, Copy, Debug)]
pub enum Fault {
    /// The request takes effect, but its response is lost.
    LoseResponse,
    /// The request fails with 503 and has no effect.
    Unavailable,
    /// The request has no effect, and the response is an HTML page.
    HtmlPage,
    Refuse(Refusal),
    /// Lists are stale for some seconds.
    StaleList,
    /// The list is truncated after its first page, or in the middle if it has no pages.
    TruncatedList,
}

/// The faults that each cloud gets.
const FAULTS: [(RequestKind, Fault); 14] = [
    (RequestKind::Create, Fault::LoseResponse),
    (RequestKind::Change, Fault::LoseResponse),
    (RequestKind::Create, Fault::Unavailable),
    (RequestKind::List, Fault::Unavailable),
    (RequestKind::Create, Fault::HtmlPage),
    (RequestKind::List, Fault::HtmlPage),
    (RequestKind::Create, Fault::Refuse(Refusal::Throttled)),
    (RequestKind::Change, Fault::Refuse(Refusal::Throttled)),
    (RequestKind::Create, Fault::Refuse(Refusal::Quota)),
    (RequestKind::List, Fault::StaleList),
    (RequestKind::Create, Fault::Refuse(Refusal::Capacity)),
    (RequestKind::List, Fault::TruncatedList),
    (RequestKind::Change, Fault::Refuse(Refusal::Expired)),
    (RequestKind::Create, Fault::LoseResponse),
];
/// One request in this many gets a fault. With more, the drivers' circuit breakers would open for 30 s.
const FAULT_ONE_IN: usize = 4;
/// How long lists are stale.
const STALE_TIME: Duration = Duration::from_secs(5);

pub struct Proxy {
    vendor: &'static Vendor,
    upstream: String,
    pub url: String,
    /// Its rules take precedence over the faults.
    pub script: Script,
    client: reqwest::Client,
    state: Mutex<ProxyState>,
}

#[derive(Default)]
struct ProxyState {
    faults: VecDeque<(RequestKind, Fault)>,
    /// The numbers of requests to create a machine, to change something, and to list.
    counts: [usize; 3],
    /// The last response to each list request.
    lists: BTreeMap<String, StoredResponse>,
    stale_since: Option<Instant>,
    /// The last `Authorization` header that the cloud accepted.
    authorization: String,
}

#[derive(Clone)]
struct StoredResponse {
    status: StatusCode,
    headers: HeaderMap,
    text: String,
}

impl IntoResponse for StoredResponse {
    fn into_response(self) -> Response {
        (self.status, self.headers, self.text).into_response()
    }
}

/// Returns a response that breaks off after this text.
fn truncated_response(text: String) -> Response {
    let parts = [Ok(text), Err(io::Error::other("the test truncates the response"))];
    Body::from_stream(futures_util::stream::iter(parts)).into_response()
}

impl Proxy {
    /// Starts a proxy for the cloud at `upstream`.
    pub async fn start(vendor: &'static Vendor, upstream: String) -> Arc<Proxy> {
        plumbing::tls::install_provider();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        let (script, state) = (Script::default(), Mutex::default());
        let proxy = Arc::new(Proxy { vendor, upstream, url, script, client, state });
        let app = Router::new().fallback(handle).with_state(proxy.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        proxy
    }

    fn state(&self) -> MutexGuard<'_, ProxyState> {
        self.state.lock().unwrap()
    }

    /// Schedules all faults, beginning with the one at this index.
    pub fn schedule_faults(&self, first: usize) {
        let mut faults = VecDeque::from(FAULTS);
        faults.rotate_left(first);
        self.state().faults = faults;
    }

    /// Returns the faults that have not been injected yet.
    pub fn pending_faults(&self) -> Vec<(RequestKind, Fault)> {
        self.state().faults.iter().copied().collect()
    }

    pub fn authorization(&self) -> String {
        self.state().authorization.clone()
    }

    /// Returns the fault to inject into a request, if any.
    fn fault(&self, kind: Option<RequestKind>) -> Option<Fault> {
        let mut state = self.state();
        let kind = kind?;
        if kind == RequestKind::List
            && state.stale_since.is_some_and(|stale_since| stale_since.elapsed() < STALE_TIME)
        {
            return Some(Fault::StaleList);
        }
        state.counts[kind as usize] += 1;
        if !state.counts[kind as usize].is_multiple_of(FAULT_ONE_IN) {
            return None;
        }
        let next = state.faults.iter().position(|(target, _)| *target == kind)?;
        let (_, fault) = state.faults.remove(next)?;
        println!("{}: {kind:?} request gets {fault:?}", self.vendor.name);
        if matches!(fault, Fault::StaleList) {
            state.stale_since = Some(Instant::now());
        }
        Some(fault)
    }

    async fn forward(&self, request: &Request) -> StoredResponse {
        let Request { method, uri, headers, body } = request;
        let mut headers = headers.clone();
        // Azure and Google need the length even of an empty body, which this client would leave out.
        headers.remove(header::HOST);
        let url = format!("{}{uri}", self.upstream);
        let sent = self.client.request(method.clone(), url).headers(headers).body(body.clone());
        let response = sent.send().await.unwrap();
        let (status, mut headers) = (response.status(), response.headers().clone());
        for name in [header::CONTENT_LENGTH, header::TRANSFER_ENCODING, header::CONNECTION] {
            headers.remove(name);
        }
        if let Some(credentials) =
            request.headers.get(header::AUTHORIZATION).filter(|_| status.is_success())
        {
            self.state().authorization = credentials.to_str().unwrap().to_owned();
        }
        StoredResponse { status, headers, text: response.text().await.unwrap() }
    }

    fn refuse(&self, reason: Refusal) -> Response {
        let (status, text) = self.vendor.refusal_response(reason);
        (StatusCode::from_u16(status).unwrap(), text).into_response()
    }
}

struct Request {
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
}

async fn handle(
    State(proxy): State<Arc<Proxy>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Response {
    let line = format!("{method} {uri} {body}");
    let mut request = Request { method, uri, headers, body };
    let rules = proxy.script.matching(&line);
    for rule in &rules {
        match &rule.action {
            Action::Respond(status, text) if rule.try_apply() => {
                return (StatusCode::from_u16(*status).unwrap(), text.clone()).into_response();
            }
            Action::Defer(delay, text) if rule.try_apply() => {
                let delay = tokio::time::sleep(*delay);
                tokio::spawn(async move {
                    delay.await;
                    proxy.forward(&request).await;
                });
                return text.clone().into_response();
            }
            Action::Count => _ = rule.try_apply(),
            Action::Respond(..) | Action::Defer(..) | Action::Edit(_) => {}
        }
    }
    let kind = proxy.vendor.classify(&line);
    match proxy.fault(kind) {
        None => {
            let mut response = proxy.forward(&request).await;
            for rule in &rules {
                let Action::Edit(edit) = &rule.action else { continue };
                let edited = edit(&response.text);
                if edited != response.text && rule.try_apply() {
                    response.text = edited;
                }
            }
            if kind == Some(RequestKind::List) {
                proxy.state().lists.insert(line, response.clone());
            }
            response.into_response()
        }
        Some(Fault::LoseResponse) => {
            proxy.forward(&request).await;
            truncated_response(String::new())
        }
        Some(Fault::Unavailable) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
        Some(Fault::HtmlPage) => Html("<html><body>Be right back!</body></html>").into_response(),
        Some(Fault::Refuse(reason)) => match proxy.vendor.no_capacity {
            // Ask for a type that the mock has no capacity for, so that it fails by itself.
            Some((pointer, machine_type)) if reason == Refusal::Capacity => {
                let mut wanted: Value = serde_json::from_str(&request.body).unwrap();
                *wanted.pointer_mut(pointer).unwrap() = machine_type.into();
                request.body = wanted.to_string();
                proxy.forward(&request).await.into_response()
            }
            Some(_) | None => proxy.refuse(reason),
        },
        Some(Fault::StaleList) => {
            let before = proxy.state().lists.get(&line).cloned();
            match before {
                Some(response) => response.into_response(),
                None => proxy.forward(&request).await.into_response(),
            }
        }
        Some(Fault::TruncatedList) => {
            let StoredResponse { status, headers, text } = proxy.forward(&request).await;
            match proxy.vendor.next_page {
                Some(next) => {
                    // Rename the link to the next page, so that the list looks complete.
                    StoredResponse { status, headers, text: text.replace(next, "nothing") }
                        .into_response()
                }
                None => truncated_response(text[..text.len() / 2].to_owned()),
            }
        }
    }
}
