//! A proxy in front of moto that adds EC2 behaviour which moto lacks: idempotent client tokens, pagination, and the
//! image's disk size as the default.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
};

use axum::{
    Router,
    extract::State,
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
};

/// The page size. moto would return all machines at once.
const PAGE_SIZE_PARAM: &str = "MaxResults=5";

struct Ec2Proxy {
    upstream: String,
    client: reqwest::Client,
    state: Mutex<ProxyState>,
}

#[derive(Default)]
struct ProxyState {
    /// Request and response, by client token.
    tokens: BTreeMap<String, (String, String)>,
    terminated_ids: BTreeSet<String>,
    /// The size of each image's disk, GiB.
    image_sizes_gib: BTreeMap<String, String>,
}

/// Starts the proxy for the moto at `upstream`, and returns its URL.
pub async fn start_proxy(upstream: String) -> String {
    plumbing::tls::install_provider();
    let (client, state) = (reqwest::Client::new(), Mutex::default());
    let ec2 = Arc::new(Ec2Proxy { upstream, client, state });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let app = Router::new().fallback(reply).with_state(ec2);
    tokio::spawn(async move { axum::serve(listener, app).await });
    url
}

async fn reply(State(ec2): State<Arc<Ec2Proxy>>, headers: HeaderMap, body: String) -> Response {
    if let Some(replay) = ec2.replay(&body) {
        return replay;
    }
    let mut request = ec2.client.post(&ec2.upstream);
    for name in ["authorization", "content-type", "x-amz-date"] {
        request = request.header(name, &headers[name]);
    }
    let request_body = ec2.add_volume_sizes(&body).replace("MaxResults=1000", PAGE_SIZE_PARAM);
    let reply = request.body(request_body).send().await.unwrap();
    let status = reply.status();
    let text = reply.text().await.unwrap();
    if status.is_success() {
        ec2.record(body, &text);
    }
    (status, text).into_response()
}

impl Ec2Proxy {
    /// Returns EC2's response if the client token was seen before.
    fn replay(&self, body: &str) -> Option<Response> {
        let state = self.state.lock().unwrap();
        let (request_body, reply) = state.tokens.get(&parameter(body, "ClientToken")?)?;
        let code = if state.terminated_ids.iter().any(|id| reply.contains(id)) {
            "IdempotentInstanceTerminated"
        } else if request_body == body {
            return Some(reply.clone().into_response());
        } else {
            "IdempotentParameterMismatch"
        };
        let error =
            format!("<Error><Code>{code}</Code><Message>The token is known.</Message></Error>");
        let text = format!("<Response><Errors>{error}</Errors></Response>");
        Some((StatusCode::BAD_REQUEST, text).into_response())
    }

    /// Adds a size for each disk that has none, since moto requires it.
    fn add_volume_sizes(&self, body: &str) -> String {
        let state = self.state.lock().unwrap();
        let image = parameter(body, "ImageId").and_then(|image| state.image_sizes_gib.get(&image));
        let Some(gib) = image else { return body.to_owned() };
        let names = (1..).map(|disk| format!("BlockDeviceMapping.{disk}"));
        let disks =
            names.take_while(|disk| parameter(body, &format!("{disk}.DeviceName")).is_some());
        disks.map(|disk| format!("{disk}.Ebs.VolumeSize")).fold(body.to_owned(), |body, size| {
            match parameter(&body, &size) {
                Some(_) => body,
                None => format!("{body}&{size}={gib}"),
            }
        })
    }

    fn record(&self, body: String, reply: &str) {
        let mut state = self.state.lock().unwrap();
        if let Some(image) = parameter(&body, "ImageId.1") {
            state.image_sizes_gib.extend(element(reply, "volumeSize").map(|gib| (image, gib)));
        }
        if body.starts_with("Action=TerminateInstances&") {
            state.terminated_ids.extend(parameter(&body, "InstanceId.1"));
        }
        if let Some(token) = parameter(&body, "ClientToken") {
            state.tokens.insert(token, (body, reply.to_owned()));
        }
    }
}

fn parameter(body: &str, name: &str) -> Option<String> {
    let mut parameters = body.split('&').filter_map(|parameter| parameter.split_once('='));
    parameters.find(|(of, _)| *of == name).map(|(_, value)| value.to_owned())
}

/// Returns the text of the first XML element with this name.
fn element(reply: &str, name: &str) -> Option<String> {
    let (_, rest) = reply.split_once(&format!("<{name}>"))?;
    rest.split_once('<').map(|(text, _)| text.to_owned())
}
