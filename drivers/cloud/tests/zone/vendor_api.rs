//! The APIs of AWS, Azure and Google on loopback, with their login and metadata services.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use axum::{
    Router,
    http::{HeaderMap, Method, StatusCode, Uri},
};
use cloud::{Cloud, Credentials, Key, Kind, MachineRequest, Options};
use serde_json::json;
use tokio::net::TcpListener;

use super::node::{fence, id};

pub const SUBSCRIPTION: &str = "00000000-0000-0000-0000-000000000001";
pub const GOOGLE_KEY: &str = include_str!("../../src/google/tests/key.json");

pub struct VendorApi {
    pub url: String,
    requests: Arc<Mutex<Vec<String>>>,
}

impl VendorApi {
    /// `respond` gets the request in lines: `METHOD /path?query`, each header as `name: value`, and the body.
    pub async fn start(
        respond: impl Fn(&str) -> (u16, String) + Clone + Send + Sync + 'static,
    ) -> VendorApi {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let requests: Arc<Mutex<Vec<String>>> = Arc::default();
        let log = requests.clone();
        let handle = move |method: Method, uri: Uri, headers: HeaderMap, body: String| {
            let headers =
                headers.iter().map(|(name, it)| format!("{name}: {}", it.to_str().unwrap()));
            let request =
                format!("{method} {uri}\n{}\n{body}", headers.collect::<Vec<_>>().join("\n"));
            let (status, response) = respond(&request);
            log.lock().unwrap().push(request);
            let status = StatusCode::from_u16(status).unwrap();
            std::future::ready((status, [("location", "/moved")], response))
        };
        tokio::spawn(async move { axum::serve(listener, Router::new().fallback(handle)).await });
        VendorApi { url, requests }
    }

    /// Opens a region. Every service is at this server, the metadata service too.
    pub fn open(&self, kind: Kind, credentials: &Credentials, options: Options) -> Arc<dyn Cloud> {
        let services = ["iamcredentials", "login", "monitoring", "oauth2", "pricing", "sts"];
        let endpoints = services.map(|name| (name.to_owned(), self.url.clone())).into();
        let options = Options { endpoints, metadata_address: Some(self.url.clone()), ..options };
        let region = if kind == Kind::Azure { "westeurope" } else { "us-east-1" };
        cloud::open(kind, credentials, &self.url, region, &options).unwrap()
    }

    /// The requests that contain this text.
    pub fn requests(&self, part: &str) -> Vec<String> {
        self.requests.lock().unwrap().iter().filter(|it| it.contains(part)).cloned().collect()
    }
}

pub fn wanted(vm: u64, image: &str) -> MachineRequest {
    MachineRequest {
        key: Key { cluster: id(1), vm: id(vm), since: fence(2) },
        name: "web".to_owned(),
        zone: "us-east-1a".to_owned(),
        machine_type: "small-1".to_owned(),
        image: image.to_owned(),
        disk_mib: 0,
        user_data: Vec::new(),
        labels: BTreeMap::new(),
        spot_max_micros: None,
        nested: false,
        startup_script: String::new(),
    }
}

/// Whether a request rents a machine.
pub fn is_launch(request: &str) -> bool {
    request.contains("=RunInstances")
        || request.contains("/instances?requestId")
        || (request.starts_with("PUT") && request.contains("/virtualMachines/"))
}

/// Returns EC2's XML for a machine.
pub fn instance_xml(tags: &str) -> String {
    format!(
        "<instancesSet><item><instanceId>i-1</instanceId><instanceType>small-1</instanceType><tagSet>{tags}</tagSet>\
         <instanceState><name>running</name></instanceState><privateIpAddress>10.0.0.4</privateIpAddress>\
         <placement><availabilityZone>us-east-1a</availabilityZone></placement></item></instancesSet>"
    )
}

pub fn aws_refusal(status: u16, code: &str, message: &str) -> (u16, String) {
    (status, format!("<R><Error><Code>{code}</Code><Message>{message}</Message></Error></R>"))
}

/// Accepts the requests with which each cloud's driver rents a machine.
pub fn accept(request: &str) -> (u16, String) {
    let response = if request.contains("=DescribeImages") {
        "<R><imagesSet><item><blockDeviceMapping/></item></imagesSet></R>".to_owned()
    } else if request.contains("=RunInstances") {
        format!("<R>{}</R>", instance_xml(""))
    } else {
        // Google's driver reads this as a token, an image, an operation and a machine.
        let fields = json!({
            "access_token": "t", "expires_in": 3600, "name": "v2", "diskSizeGb": "10", "zone": "us-east-1a",
            "status": "DONE", "machineType": "small-1",
        });
        fields.to_string()
    };
    (200, response)
}
