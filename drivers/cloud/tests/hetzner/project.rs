//! A proxy in front of cloudalone, an emulator of Hetzner's API. It adds behaviour which cloudalone lacks: labels,
//! separately billed addresses, prices, resizing, placement groups, and pagination.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use axum::{
    Router,
    extract::State,
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse, Response},
};
use serde_json::{Value, json};

/// A small page size, so that the tests exercise pagination.
const PAGE_SIZE_PARAM: &str = "per_page=5";

/// A Hetzner project: the proxy, with its servers stored in cloudalone.
pub struct ProjectProxy {
    upstream: String,
    pub url: String,
    client: reqwest::Client,
    state: Mutex<ProxyState>,
}

#[derive(Default)]
struct ProxyState {
    /// By the server's id.
    servers: BTreeMap<u64, ExtraFields>,
    /// Whether an address is deleted with its server, by the address's id.
    addresses: BTreeMap<u64, bool>,
    has_marker_group: bool,
}

/// The server properties that cloudalone does not store.
struct ExtraFields {
    labels: Value,
    /// Its type after a resize.
    server_type: Option<Value>,
}

impl ProjectProxy {
    /// Starts the proxy for the cloudalone at `upstream`.
    pub async fn start_proxy(upstream: &str) -> Arc<ProjectProxy> {
        plumbing::tls::install_provider();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/v1", listener.local_addr().unwrap());
        let (client, state) = (reqwest::Client::new(), Mutex::default());
        let project = Arc::new(ProjectProxy { upstream: upstream.to_owned(), url, client, state });
        let app = Router::new().fallback(reply).with_state(project.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        project
    }

    /// Counts the billed addresses.
    pub fn addresses(&self) -> usize {
        self.state.lock().unwrap().addresses.len()
    }

    /// Forwards a request to cloudalone.
    async fn forward(
        &self,
        method: Method,
        uri: &Uri,
        headers: &HeaderMap,
        body: String,
    ) -> (StatusCode, Value) {
        let path = uri.path_and_query().unwrap().as_str().replace("per_page=50", PAGE_SIZE_PARAM);
        let mut request =
            self.client.request(method, format!("{}{path}", self.upstream)).body(body);
        for name in ["authorization", "content-type"] {
            if let Some(value) = headers.get(name) {
                request = request.header(name, value);
            }
        }
        let reply = request.send().await.unwrap();
        let status = reply.status();
        (status, serde_json::from_str(&reply.text().await.unwrap()).unwrap())
    }
}

async fn reply(
    State(project): State<Arc<ProjectProxy>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Response {
    let request_json: Value = serde_json::from_str(&body).unwrap_or_default();
    let path: Vec<&str> = uri.path().trim_start_matches("/v1/").split('/').collect();
    if let Some((status, reply)) =
        project.state.lock().unwrap().handle_locally(&method, &path, &request_json)
    {
        return (status, reply.to_string()).into_response();
    }
    if let [_, id, _, "change_type"] = path[..] {
        let uri =
            format!("/v1/server_types?name={}", request_json["server_type"].as_str().unwrap());
        let (_, mut types) =
            project.forward(Method::GET, &uri.parse().unwrap(), &headers, String::new()).await;
        let mut state = project.state.lock().unwrap();
        let extra = state.servers.get_mut(&id.parse().unwrap()).unwrap();
        extra.server_type = Some(types["server_types"][0].take());
        let action = json!({ "id": 1, "status": "success", "error": null });
        return (StatusCode::CREATED, json!({ "action": action }).to_string()).into_response();
    }
    let (status, mut reply) = project.forward(method.clone(), &uri, &headers, body).await;
    let mut state = project.state.lock().unwrap();
    if status.is_success() {
        match (method.as_str(), &path[..]) {
            ("POST", ["servers"]) => state.record(&reply["server"]["id"], &request_json["labels"]),
            ("DELETE", ["servers", id]) => state.forget(id.parse().unwrap()),
            _ => {}
        }
        state.add_missing_fields(&mut reply);
    }
    (status, reply.to_string()).into_response()
}

impl ProxyState {
    /// Handles the calls that cloudalone does not implement.
    fn handle_locally(
        &mut self,
        method: &Method,
        path: &[&str],
        request_json: &Value,
    ) -> Option<(StatusCode, Value)> {
        let group = json!({ "id": 70, "name": "novacron" });
        let pages = json!({ "pagination": { "next_page": null } });
        Some(match (method.as_str(), path) {
            ("GET", ["pricing"]) => {
                let prices = json!([{
                    "location": "abilian",
                    "price_hourly": { "net": "0.001" },
                    "price_per_tb_traffic": { "net": "1" },
                }]);
                let pricing = json!({
                    "currency": "EUR",
                    "primary_ips": [{ "type": "ipv4", "prices": prices }],
                    "server_types": [{ "prices": prices }],
                });
                (StatusCode::OK, json!({ "pricing": pricing }))
            }
            ("GET", ["placement_groups"]) => {
                (StatusCode::OK, json!({ "placement_groups": [group], "meta": pages }))
            }
            ("POST", ["placement_groups"])
                if std::mem::replace(&mut self.has_marker_group, true) =>
            {
                let error =
                    json!({ "code": "uniqueness_error", "message": "name is already used" });
                (StatusCode::CONFLICT, json!({ "error": error }))
            }
            ("POST", ["placement_groups"]) => {
                (StatusCode::CREATED, json!({ "placement_group": group }))
            }
            ("PUT", ["primary_ips", id]) => {
                self.addresses
                    .insert(id.parse().unwrap(), request_json["auto_delete"].as_bool().unwrap());
                (StatusCode::OK, json!({ "primary_ip": {} }))
            }
            _ => return None,
        })
    }

    /// Records a new server with two addresses. Hetzner does not document whether they are deleted with it; here they
    /// are not.
    fn record(&mut self, id: &Value, labels: &Value) {
        let id = id.as_u64().unwrap();
        self.servers.insert(id, ExtraFields { labels: labels.clone(), server_type: None });
        self.addresses.extend([(10 * id, false), (10 * id + 1, false)]);
    }

    fn forget(&mut self, id: u64) {
        self.addresses.retain(|address, auto_delete| address / 10 != id || !*auto_delete);
    }

    /// Adds the fields that Hetzner's response would have.
    fn add_missing_fields(&self, reply: &mut Value) {
        if let Some(server) = reply.get_mut("server") {
            self.complete_server(server);
        }
        if let Some(Value::Array(servers)) = reply.get_mut("servers") {
            servers.iter_mut().for_each(|server| self.complete_server(server));
        }
        if let Some(Value::Array(types)) = reply.get_mut("server_types") {
            types.iter_mut().for_each(complete_type);
        }
    }

    fn complete_server(&self, server: &mut Value) {
        let id = server["id"].as_u64().unwrap();
        server["location"] = server["datacenter"]["location"].clone();
        for (version, number) in [("ipv4", 10 * id), ("ipv6", 10 * id + 1)] {
            let net = &mut server["public_net"][version];
            if net.is_null() {
                *net = json!({ "ip": "192.0.2.1", "blocked": false, "dns_ptr": "" });
            }
            net["id"] = number.into();
        }
        if let Some(extra) = self.servers.get(&id) {
            server["labels"] = extra.labels.clone();
            if let Some(server_type) = &extra.server_type {
                server["server_type"] = server_type.clone();
            }
        }
    }
}

fn complete_type(server_type: &mut Value) {
    let amount = json!({ "net": "0.0100000000", "gross": "0.0119000000" });
    server_type["prices"] = json!([{ "location": "abilian", "price_hourly": amount }]);
    server_type["locations"] = json!([{ "name": "abilian", "deprecation": null }]);
}
