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
const PAGE: &str = "MaxResults=5";

struct Ec2 {
    upstream: String,
    client: reqwest::Client,
    seen: Mutex<Seen>,
}

#[derive(Default)]
struct Seen {
    /// Request and response, by client token.
    tokens: BTreeMap<String, (String, String)>,
    ended: BTreeSet<String>,
    /// The size of each image's disk, GiB.
    images: BTreeMap<String, String>,
}

/// Starts the proxy for the moto at `upstream`, and returns its URL.
pub async fn start_proxy(upstream: String) -> String {
    let _ = rustls::crypto::ring::default_provider().install_default();
    let (client, seen) = (reqwest::Client::new(), Mutex::default());
    let ec2 = Arc::new(Ec2 { upstream, client, seen });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let app = Router::new().fallback(reply).with_state(ec2);
    tokio::spawn(async move { axum::serve(listener, app).await });
    url
}

async fn reply(State(ec2): State<Arc<Ec2>>, headers: HeaderMap, body: String) -> Response {
    if let Some(replay) = ec2.replay(&body) {
        return replay;
    }
    let mut request = ec2.client.post(&ec2.upstream);
    for name in ["authorization", "content-type", "x-amz-date"] {
        request = request.header(name, &headers[name]);
    }
    let asked = ec2.complete(&body).replace("MaxResults=1000", PAGE);
    let reply = request.body(asked).send().await.unwrap();
    let status = reply.status();
    let text = reply.text().await.unwrap();
    if status.is_success() {
        ec2.record(body, &text);
    }
    (status, text).into_response()
}

impl Ec2 {
    /// Returns EC2's response if the client token was seen before.
    fn replay(&self, body: &str) -> Option<Response> {
        let seen = self.seen.lock().unwrap();
        let (asked, reply) = seen.tokens.get(&parameter(body, "ClientToken")?)?;
        let code = if seen.ended.iter().any(|id| reply.contains(id)) {
            "IdempotentInstanceTerminated"
        } else if asked == body {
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
    fn complete(&self, body: &str) -> String {
        let seen = self.seen.lock().unwrap();
        let image = parameter(body, "ImageId").and_then(|image| seen.images.get(&image));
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
        let mut seen = self.seen.lock().unwrap();
        if let Some(image) = parameter(&body, "ImageId.1") {
            seen.images.extend(element(reply, "volumeSize").map(|gib| (image, gib)));
        }
        if body.starts_with("Action=TerminateInstances&") {
            seen.ended.extend(parameter(&body, "InstanceId.1"));
        }
        if let Some(token) = parameter(&body, "ClientToken") {
            seen.tokens.insert(token, (body, reply.to_owned()));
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
