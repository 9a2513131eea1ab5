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
    vendor::{Asks, Refusal, Vendor},
};

/// A fault of a request.
#[derive(Clone, Copy, Debug)]
pub enum Fault {
    /// The request takes effect, but its response is lost.
    LoseAnswer,
    /// The request fails with 503 and has no effect.
    Break,
    /// The request has no effect, and the response is an HTML page.
    Page,
    Refuse(Refusal),
    /// Lists are stale for some seconds.
    Late,
    /// The list is truncated after its first page, or in the middle if it has no pages.
    Cut,
}

/// The faults that each cloud gets.
const FAULTS: [(Asks, Fault); 14] = [
    (Asks::Machine, Fault::LoseAnswer),
    (Asks::Change, Fault::LoseAnswer),
    (Asks::Machine, Fault::Break),
    (Asks::List, Fault::Break),
    (Asks::Machine, Fault::Page),
    (Asks::List, Fault::Page),
    (Asks::Machine, Fault::Refuse(Refusal::Throttled)),
    (Asks::Change, Fault::Refuse(Refusal::Throttled)),
    (Asks::Machine, Fault::Refuse(Refusal::Quota)),
    (Asks::List, Fault::Late),
    (Asks::Machine, Fault::Refuse(Refusal::Capacity)),
    (Asks::List, Fault::Cut),
    (Asks::Change, Fault::Refuse(Refusal::Expired)),
    (Asks::Machine, Fault::LoseAnswer),
];
/// One request in this many gets a fault. With more, the drivers' circuit breakers would open for 30 s.
const EVERY: usize = 4;
/// How long lists are stale.
const LATE: Duration = Duration::from_secs(5);

pub struct Proxy {
    vendor: &'static Vendor,
    upstream: String,
    pub url: String,
    /// Its rules take precedence over the faults.
    pub script: Script,
    client: reqwest::Client,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    faults: VecDeque<(Asks, Fault)>,
    /// The numbers of requests to create a machine, to change something, and to list.
    counts: [usize; 3],
    /// The last response to each list request.
    lists: BTreeMap<String, Answer>,
    late: Option<Instant>,
    /// The last `Authorization` header that the cloud accepted.
    authorization: String,
}

#[derive(Clone)]
struct Answer {
    status: StatusCode,
    headers: HeaderMap,
    text: String,
}

impl IntoResponse for Answer {
    fn into_response(self) -> Response {
        (self.status, self.headers, self.text).into_response()
    }
}

/// Returns a response that breaks off after this text.
fn broken(text: String) -> Response {
    let parts = [Ok(text), Err(io::Error::other("the test truncates the response"))];
    Body::from_stream(futures_util::stream::iter(parts)).into_response()
}

impl Proxy {
    /// Starts a proxy for the cloud at `upstream`.
    pub async fn before(vendor: &'static Vendor, upstream: String) -> Arc<Proxy> {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        let (script, seen) = (Script::default(), Mutex::default());
        let proxy = Arc::new(Proxy { vendor, upstream, url, script, client, seen });
        let app = Router::new().fallback(handle).with_state(proxy.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        proxy
    }

    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap()
    }

    /// Schedules all faults, beginning with the one at this index.
    pub fn misbehave(&self, first: usize) {
        let mut faults = VecDeque::from(FAULTS);
        faults.rotate_left(first);
        self.seen().faults = faults;
    }

    /// Returns the faults that have not been injected yet.
    pub fn spared(&self) -> Vec<(Asks, Fault)> {
        self.seen().faults.iter().copied().collect()
    }

    pub fn authorization(&self) -> String {
        self.seen().authorization.clone()
    }

    /// Returns the fault to inject into a request, if any.
    fn fault(&self, asks: Option<Asks>) -> Option<Fault> {
        let mut seen = self.seen();
        let asks = asks?;
        if asks == Asks::List && seen.late.is_some_and(|late| late.elapsed() < LATE) {
            return Some(Fault::Late);
        }
        seen.counts[asks as usize] += 1;
        if !seen.counts[asks as usize].is_multiple_of(EVERY) {
            return None;
        }
        let next = seen.faults.iter().position(|(whom, _)| *whom == asks)?;
        let (_, fault) = seen.faults.remove(next)?;
        println!("{}: {asks:?} request gets {fault:?}", self.vendor.name);
        if matches!(fault, Fault::Late) {
            seen.late = Some(Instant::now());
        }
        Some(fault)
    }

    async fn forward(&self, request: &Request) -> Answer {
        let Request { method, uri, headers, body } = request;
        let mut headers = headers.clone();
        for own in [header::HOST, header::CONTENT_LENGTH] {
            headers.remove(own);
        }
        let url = format!("{}{uri}", self.upstream);
        let sent = self.client.request(method.clone(), url).headers(headers).body(body.clone());
        let answer = sent.send().await.unwrap();
        let (status, mut headers) = (answer.status(), answer.headers().clone());
        for own in [header::CONTENT_LENGTH, header::TRANSFER_ENCODING, header::CONNECTION] {
            headers.remove(own);
        }
        if let Some(shown) =
            request.headers.get(header::AUTHORIZATION).filter(|_| status.is_success())
        {
            self.seen().authorization = shown.to_str().unwrap().to_owned();
        }
        Answer { status, headers, text: answer.text().await.unwrap() }
    }

    fn refuse(&self, why: Refusal) -> Response {
        let (status, text) = self.vendor.refuse(why);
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
            Action::Respond(status, text) if rule.apply() => {
                return (StatusCode::from_u16(*status).unwrap(), text.clone()).into_response();
            }
            Action::Defer(delay, text) if rule.apply() => {
                let delay = tokio::time::sleep(*delay);
                tokio::spawn(async move {
                    delay.await;
                    proxy.forward(&request).await;
                });
                return text.clone().into_response();
            }
            Action::Count => _ = rule.apply(),
            Action::Respond(..) | Action::Defer(..) | Action::Edit(_) => {}
        }
    }
    let asks = proxy.vendor.asks(&line);
    match proxy.fault(asks) {
        None => {
            let mut answer = proxy.forward(&request).await;
            for rule in &rules {
                let Action::Edit(edit) = &rule.action else { continue };
                let edited = edit(&answer.text);
                if edited != answer.text && rule.apply() {
                    answer.text = edited;
                }
            }
            if asks == Some(Asks::List) {
                proxy.seen().lists.insert(line, answer.clone());
            }
            answer.into_response()
        }
        Some(Fault::LoseAnswer) => {
            proxy.forward(&request).await;
            broken(String::new())
        }
        Some(Fault::Break) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
        Some(Fault::Page) => Html("<html><body>Be right back!</body></html>").into_response(),
        Some(Fault::Refuse(why)) => match proxy.vendor.full {
            Some((place, machine)) if why == Refusal::Capacity => {
                let mut wanted: Value = serde_json::from_str(&request.body).unwrap();
                *wanted.pointer_mut(place).unwrap() = machine.into();
                request.body = wanted.to_string();
                proxy.forward(&request).await.into_response()
            }
            Some(_) | None => proxy.refuse(why),
        },
        Some(Fault::Late) => {
            let before = proxy.seen().lists.get(&line).cloned();
            match before {
                Some(answer) => answer.into_response(),
                None => proxy.forward(&request).await.into_response(),
            }
        }
        Some(Fault::Cut) => {
            let Answer { status, headers, text } = proxy.forward(&request).await;
            match proxy.vendor.next_page {
                Some(next) => {
                    Answer { status, headers, text: text.replace(next, "nothing") }.into_response()
                }
                None => broken(text[..text.len() / 2].to_owned()),
            }
        }
    }
}
