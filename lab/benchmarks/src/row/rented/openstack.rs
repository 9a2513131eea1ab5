//! A local mock of OpenStack with fault injection. It implements the parts of Keystone and Nova that the driver uses.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use anyhow::Result;
use axum::{
    Json, Router,
    body::Bytes,
    extract::State,
    http::{Method, StatusCode, Uri, header},
    response::{Html, IntoResponse, Response},
};
use serde_json::{Value, json};
use tokio::{net::TcpListener, task::JoinHandle};

/// The only region.
pub(super) const REGION: &str = "north";
/// The only machine type.
const FLAVOR: &str = "small";
/// Time that a machine takes to be created, started, stopped or rebooted.
const ACTION_TIME: Duration = Duration::from_millis(600);

/// A fault to inject.
#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    /// Accepts requests, but never responds.
    NoResponse,
    /// Responds with status 500.
    ServerError,
    /// Responds with an HTML page and status 200.
    HtmlPage,
    /// Responds with status 429.
    Throttling,
}

impl Fault {
    pub(super) const ALL: [Fault; 4] =
        [Fault::NoResponse, Fault::ServerError, Fault::HtmlPage, Fault::Throttling];

    async fn respond(self) -> Response {
        match self {
            Fault::NoResponse => std::future::pending().await,
            Fault::ServerError => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
            Fault::HtmlPage => {
                Html("<html><body>We will be back soon.</body></html>").into_response()
            }
            Fault::Throttling => {
                (StatusCode::TOO_MANY_REQUESTS, [(header::RETRY_AFTER, "1")]).into_response()
            }
        }
    }
}

/// The mock server, which runs until it is dropped.
pub(super) struct OpenStack {
    address: SocketAddr,
    state: Arc<Mutex<MockState>>,
    server_task: JoinHandle<std::io::Result<()>>,
}

#[derive(Default)]
struct MockState {
    fault: Option<Fault>,
    servers: BTreeMap<String, Server>,
}

struct Server {
    /// The `server` object of the create request.
    spec: Value,
    status: &'static str,
    changed_at: Instant,
}

impl OpenStack {
    pub(super) async fn start() -> Result<OpenStack> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let (address, state) = (listener.local_addr()?, Arc::new(Mutex::<MockState>::default()));
        let router = Router::new().fallback(respond).with_state((address, state.clone()));
        let server_task = tokio::spawn(async move { axum::serve(listener, router).await });
        Ok(OpenStack { address, state, server_task })
    }

    /// Returns the openrc file of its only user.
    pub(super) fn openrc(&self) -> String {
        format!(
            "export OS_AUTH_URL=http://{}/v3\nexport OS_REGION_NAME={REGION}\nexport OS_PROJECT_NAME=bench\n\
             export OS_USERNAME=bench\nexport OS_PASSWORD=bench\n",
            self.address
        )
    }

    /// Injects a fault, or heals it with `None`.
    pub(super) fn inject(&self, fault: Option<Fault>) {
        lock(&self.state).fault = fault;
    }
}

impl Drop for OpenStack {
    fn drop(&mut self) {
        self.server_task.abort();
    }
}

fn lock(state: &Mutex<MockState>) -> MutexGuard<'_, MockState> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn respond(
    State((address, state)): State<(SocketAddr, Arc<Mutex<MockState>>)>,
    method: Method,
    uri: Uri,
    body: Bytes,
) -> Response {
    let fault = lock(&state).fault;
    if let Some(fault) = fault {
        return fault.respond().await;
    }
    let path: Vec<&str> = uri.path().split('/').skip(1).collect();
    if path == ["v3", "auth", "tokens"] {
        let head = [("x-subject-token", "token")];
        return (StatusCode::CREATED, head, Json(token(address))).into_response();
    }
    let request: Value = serde_json::from_slice(&body).unwrap_or_default();
    match lock(&state).nova(method.as_str(), path.get(1..).unwrap_or_default(), &request) {
        Some(respond) => Json(respond).into_response(),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

/// Returns Keystone's token response. Each mock has its own project id.
fn token(address: SocketAddr) -> Value {
    let url = format!("http://{address}");
    let endpoint = json!([{ "interface": "public", "region_id": REGION, "url": url }]);
    let services =
        ["compute", "network"].map(|kind| json!({ "type": kind, "endpoints": endpoint }));
    json!({ "token": {
        "issued_at": "2026-12-21T00:00:00Z",
        "expires_at": "2026-12-22T00:00:00Z",
        "project": { "id": address.port().to_string() },
        "catalog": services,
    }})
}

impl MockState {
    /// Returns Nova's response; `None` for 404.
    fn nova(&mut self, method: &str, path: &[&str], request: &Value) -> Option<Value> {
        match (method, path) {
            ("GET", ["os-availability-zone"]) => {
                let zone = json!({ "zoneName": "nova", "zoneState": { "available": true } });
                Some(json!({ "availabilityZoneInfo": [zone] }))
            }
            ("GET", ["flavors", "detail"]) => {
                let flavor =
                    json!({ "id": FLAVOR, "name": FLAVOR, "vcpus": 1, "ram": 512, "disk": 1 });
                Some(json!({ "flavors": [flavor] }))
            }
            ("GET", ["servers", "detail"]) => {
                let all: Vec<Value> = self.servers.iter().map(|(id, it)| it.to_json(id)).collect();
                Some(json!({ "servers": all }))
            }
            ("POST", ["servers"]) => {
                let id = self.servers.len().to_string();
                let (spec, changed_at) = (request["server"].clone(), Instant::now());
                self.servers.insert(id.clone(), Server { spec, status: "ACTIVE", changed_at });
                Some(json!({ "server": { "id": id } }))
            }
            ("GET", ["servers", id]) => {
                Some(json!({ "server": self.servers.get(*id)?.to_json(id) }))
            }
            ("POST", ["servers", id, "action"]) => {
                let server = self.servers.get_mut(*id)?;
                server.status = if request.get("os-stop").is_some() { "SHUTOFF" } else { "ACTIVE" };
                server.changed_at = Instant::now();
                Some(Value::Null)
            }
            _ => None,
        }
    }
}

impl Server {
    fn to_json(&self, id: &str) -> Value {
        let task = (self.changed_at.elapsed() < ACTION_TIME).then_some("changing");
        json!({
            "id": id,
            "name": self.spec["name"],
            "tags": self.spec["tags"],
            "status": self.status,
            "flavor": { "original_name": FLAVOR },
            "OS-EXT-AZ:availability_zone": self.spec["availability_zone"],
            "OS-EXT-STS:task_state": task,
        })
    }
}
