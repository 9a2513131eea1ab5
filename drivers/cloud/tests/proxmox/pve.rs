//! A proxy in front of fakepve, a mock of Proxmox VE's API. It adds behaviour which fakepve lacks: API tokens, a
//! cluster CA, a stale cluster-wide list, disk import, size limits from `vcpus` and `balloon`, and lost responses.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
};

use axum::{
    Router,
    extract::State,
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse, Response},
};
use serde_json::{Value, json};

/// The only valid API token.
pub const TOKEN: &str = "novacron@pve!rent=01234567-89ab-cdef-0123-456789abcdef";

/// The proxy, which acts as a Proxmox VE cluster that accepts [`TOKEN`].
pub struct PveProxy {
    /// The proxy's URL.
    pub url: String,
    /// Whether the response to the next clone request is lost.
    pub lose_next_clone: AtomicBool,
    /// Uploaded files and their sizes, bytes.
    files: Mutex<BTreeMap<String, usize>>,
    /// The `vcpus` option of each VM that has it, by VMID. Updated whenever a VM's options are set.
    vcpus: Mutex<BTreeMap<u64, Value>>,
    upstream: String,
    client: reqwest::Client,
    login: Value,
}

impl PveProxy {
    /// Starts the proxy for the fakepve at `upstream`, trusting its certificate.
    pub async fn start_proxy(upstream: String, certificate: &[u8]) -> Arc<PveProxy> {
        plumbing::tls::install_provider();
        let certificate = reqwest::Certificate::from_pem(certificate).unwrap();
        let client = reqwest::Client::builder().tls_certs_only([certificate]).build().unwrap();
        let ticket = client.post(format!("{upstream}/api2/json/access/ticket"));
        let ticket = ticket.header("content-type", "application/x-www-form-urlencoded");
        let login = ticket.body("username=root@pam&password=pw").send().await.unwrap();
        let login: Value = serde_json::from_slice(&login.bytes().await.unwrap()).unwrap();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let (lose_next_clone, login) = (AtomicBool::new(false), login["data"].clone());
        let (files, vcpus) = (Mutex::default(), Mutex::default());
        let pve =
            Arc::new(PveProxy { url, lose_next_clone, files, vcpus, upstream, client, login });
        let app = Router::new().fallback(reply).with_state(pve.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        pve
    }
}

impl PveProxy {
    fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        let login = |name: &str| self.login[name].as_str().unwrap();
        self.client
            .request(method, format!("{}{path}", self.upstream))
            .header("cookie", format!("PVEAuthCookie={}", login("ticket")))
            .header("csrfpreventiontoken", login("CSRFPreventionToken"))
    }

    /// Checks the options in `form` as `update_vm_api` of qemu-server does, and notes whether the VM keeps `vcpus`.
    async fn set_options(&self, path: &str, form: &str) -> Result<(), &'static str> {
        let config = self.request(Method::GET, path).send().await.unwrap().text().await.unwrap();
        let config = serde_json::from_str::<Value>(&config).unwrap()["data"].take();
        let field =
            |name: &str| form.split('&').find_map(|it| it.strip_prefix(name)?.strip_prefix('='));
        let mib = |name: &str| {
            let old = config[name].to_string();
            field(name).unwrap_or(old.trim_matches('"')).parse::<u64>().unwrap_or_default()
        };
        if field("memory").is_some() && mib("balloon") > mib("memory") {
            return Err("balloon value too large (must be smaller than assigned memory)\n");
        }
        let vmid = path.rsplit('/').nth(1).unwrap().parse().unwrap();
        let mut vcpus = self.vcpus.lock().unwrap();
        match config.get("vcpus").filter(|_| field("delete") != Some("vcpus")) {
            Some(count) => vcpus.insert(vmid, count.clone()),
            None => vcpus.remove(&vmid),
        };
        Ok(())
    }

    /// A VM with `vcpus` reports that number of CPUs, whatever cores it has.
    fn limit_cpus(&self, data: &mut Value) {
        if let Value::Array(guests) = data {
            return guests.iter_mut().for_each(|guest| self.limit_cpus(guest));
        }
        let vcpus = self.vcpus.lock().unwrap();
        let Some(count) = data["vmid"].as_u64().and_then(|vmid| vcpus.get(&vmid)) else { return };
        for name in ["cpus", "maxcpu"] {
            if let Some(cpus) = data.get_mut(name) {
                *cpus = count.clone();
            }
        }
    }

    /// Handles the upload and listing of files to import.
    fn handle_storage(&self, path: &str, body: &str) -> Option<Value> {
        let mut files = self.files.lock().unwrap();
        if path.ends_with("/upload") {
            let (head, data) = body.rsplit_once("\r\n\r\n").unwrap();
            let (data, _) = data.rsplit_once("\r\n--").unwrap();
            assert!(head.contains("name=\"content\"\r\n\r\nimport\r\n"), "{head}");
            let name = head.rsplit_once("; filename=\"").unwrap().1.trim_end_matches('"');
            files.insert(format!("local:import/{name}"), data.len());
            return Some(Value::Null);
        }
        let volume = |(volid, size)| json!({ "volid": volid, "size": size, "format": "raw" });
        path.ends_with("/content").then(|| files.iter().map(volume).collect())
    }

    /// Rewrites a request that imports a disk into one for an empty disk.
    fn without_import(&self, body: &str) -> Option<String> {
        let (before, rest) = body.split_once("%3A0%2Cimport-from%3D")?;
        let (volume, after) = rest.split_once('&').unwrap_or((rest, ""));
        let volume = volume.replace("%3A", ":").replace("%2F", "/");
        assert!(self.files.lock().unwrap().contains_key(&volume), "there is no {volume}");
        Some(format!("{before}%3A3&{after}"))
    }
}

async fn reply(
    State(pve): State<Arc<PveProxy>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Response {
    if headers["authorization"] != format!("PVEAPIToken={TOKEN}") {
        return StatusCode::UNAUTHORIZED.into_response();
    }
    if let Some(data) = pve.handle_storage(uri.path(), &body) {
        return json!({ "success": 1, "data": data }).to_string().into_response();
    }
    let body = pve.without_import(&body).unwrap_or(body);
    if method == Method::PUT
        && uri.path().ends_with("/config")
        && let Err(message) = pve.set_options(uri.path(), &body).await
    {
        return json!({ "success": 0, "status": 500, "message": message })
            .to_string()
            .into_response();
    }
    let mut request = pve.request(method, &uri.to_string());
    if let Some(kind) = headers.get("content-type") {
        request = request.header("content-type", kind).body(body);
    }
    let reply = request.send().await.unwrap();
    let (status, text) = (reply.status(), reply.text().await.unwrap());
    if uri.path().ends_with("/clone") && pve.lose_next_clone.swap(false, Ordering::Relaxed) {
        return StatusCode::BAD_GATEWAY.into_response();
    }
    let mut actual: Value = serde_json::from_str(&text).unwrap();
    pve.limit_cpus(&mut actual["data"]);
    if uri.path().ends_with("/certificates/info") {
        actual["data"][0]["filename"] = "pve-root-ca.pem".into();
    }
    if uri.path().ends_with("/cluster/resources") {
        for guest in actual["data"].as_array_mut().unwrap() {
            if guest["type"] == "qemu" {
                guest["status"] = json!("unknown");
            }
        }
    }
    if uri.path().ends_with("/storage") {
        for storage in actual["data"].as_array_mut().unwrap() {
            let content = format!("{},import", storage["content"].as_str().unwrap());
            match storage["storage"].as_str() {
                Some("local") => storage["content"] = content.into(),
                _ => storage["shared"] = 1.into(),
            }
        }
    }
    (status, actual.to_string()).into_response()
}
