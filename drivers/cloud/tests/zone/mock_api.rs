//! A cloud's API on loopback whose responses come from a function.

use std::sync::{Arc, Mutex};

use axum::{
    Router,
    http::{Method, StatusCode, Uri},
};
use cloud::{Cloud, Credentials, Key, Kind, RentedRegion, Secret, ZoneDriver};
use drivers::LaunchSpec;
use tokio::net::TcpListener;

use super::node::{ZONE, driver_with_lease, id};

pub struct MockApi {
    pub cloud: Arc<dyn Cloud>,
    requests: Arc<Mutex<Vec<String>>>,
}

impl MockApi {
    /// `respond` gets the request as `METHOD /path?query body`, and the requests before it. `URL` in a response is
    /// replaced by the server's own.
    pub async fn start(
        kind: Kind,
        respond: impl Fn(&str, &[String]) -> (u16, String) + Clone + Send + Sync + 'static,
    ) -> MockApi {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let requests: Arc<Mutex<Vec<String>>> = Arc::default();
        let (log, own) = (requests.clone(), url.clone());
        let handle = move |method: Method, uri: Uri, body: String| {
            let (request, mut log) = (format!("{method} {uri} {body}"), log.lock().unwrap());
            let (status, response) = respond(&request, &log);
            log.push(request);
            std::future::ready((
                StatusCode::from_u16(status).unwrap(),
                response.replace("URL", &own),
            ))
        };
        tokio::spawn(async move { axum::serve(listener, Router::new().fallback(handle)).await });
        let names = [
            "aws_access_key_id",
            "aws_secret_access_key",
            "application_credential_id",
            "application_credential_secret",
        ];
        let fields = names.map(|name| (name.to_owned(), Secret::new("test"))).into();
        let credentials = Credentials { fields, ..Credentials::default() };
        MockApi {
            cloud: cloud::open(kind, &credentials, &url, "us-east-1", &cloud::Options::default())
                .unwrap(),
            requests,
        }
    }

    /// Creates a driver with an empty cache, as when another node takes over the zone.
    pub fn driver(&self) -> ZoneDriver {
        driver_with_lease(ZONE, &Arc::new(RentedRegion::new(self.cloud.clone())), 20)
    }

    /// The requests that contain this text.
    pub fn requests(&self, part: &str) -> Vec<String> {
        self.requests.lock().unwrap().iter().filter(|it| it.contains(part)).cloned().collect()
    }
}

/// Returns the key with which the driver tags this order's machine. The test cluster is `id(1)`.
pub fn key(order: &LaunchSpec) -> Key {
    Key { cluster: id(1), vm: order.vm, since: order.fence }
}
