//! Authenticated requests to OpenStack's services, with a token from Keystone.

use std::{sync::Arc, time::Duration};

use drivers::{DriverError, ErrorKind};
use http::Method;

use super::{
    call::{Call, Service},
    credentials::{INTERFACE_FIELD, tls_config},
    login, response,
};
use crate::{
    Credentials, Kind, Options, Secret,
    http::{CHANGE_DELAY_MAX, Http, Request, Response, TokenCache, Upload},
};

/// The API microversion that all nova releases since 2020 support. Since 2.69 a listing shows when a cell's database is
/// unreachable.
const COMPUTE_VERSION: &str = "compute 2.79";

/// A client that renews its token as needed.
pub(super) struct Session {
    http: Http,
    credentials: Credentials,
    /// Keystone's URL, with its version.
    keystone: String,
    region: String,
    options: Options,
    login: TokenCache<Token>,
}

/// An access token, and the service URLs from its catalogue.
pub(super) struct Token {
    id: Secret,
    /// The id of the project that it is for.
    pub(super) project: String,
    compute: String,
    network: String,
    /// glance's URL, or the error if the catalogue lacks it: not every cloud exposes glance to its customers.
    image: Result<String, DriverError>,
    /// cinder's URL, or the error if the catalogue lacks it.
    volume: Result<String, DriverError>,
}

impl Session {
    pub(super) fn new(
        credentials: &Credentials,
        endpoint: &str,
        region: &str,
        options: &Options,
    ) -> Result<Session, DriverError> {
        let url = if endpoint.is_empty() { credentials.field("auth_url") } else { endpoint };
        let url = url.trim_end_matches('/').trim_end_matches("/v3").trim_end_matches("/v2.0");
        let tls = tls_config(credentials)
            .map_err(|problem| DriverError::new(ErrorKind::Permanent, problem.0))?;
        Ok(Session {
            http: Http::with_tls(Kind::OpenStack, region, options, tls)?,
            credentials: credentials.clone(),
            keystone: format!("{url}/v3"),
            region: region.to_owned(),
            options: options.clone(),
            login: TokenCache::new(),
        })
    }

    /// Sends a request to a service. A refusal is an error.
    pub(super) async fn send(&self, call: &Call) -> Result<Response, DriverError> {
        let deadline = call.change_started.map(|since| since + CHANGE_DELAY_MAX);
        let request = |token: &Token| call.request(token, "application/json");
        let response = self.login.send(&self.http, || self.log_in(), deadline, request).await?;
        if response.status == 401 {
            let message = "a service of the cloud refuses the token that Keystone has just issued: the clocks of the cloud's own servers may differ; ask its operator";
            return Err(DriverError::new(ErrorKind::Auth, message));
        }
        response::check_status(response, call.change_started.is_some())
    }

    /// Sends a file to a service.
    pub(super) async fn upload(&self, call: &Call, file: Upload) -> Result<Response, DriverError> {
        let token = self.token().await?;
        self.http.upload(call.request(&token, "application/octet-stream")?, file).await
    }

    /// Returns a valid token.
    pub(super) async fn token(&self) -> Result<Arc<Token>, DriverError> {
        self.login.token(|| self.log_in()).await
    }

    async fn log_in(&self) -> Result<(Duration, Token), DriverError> {
        let response = self.authenticate(true).await?;
        match response.status {
            401 => return Err(self.diagnose_login().await),
            300 | 404 => {
                let message = "auth_url does not point to version 3 of Keystone: see `openstack catalog show identity`";
                // A proxy in front of Keystone also returns 404 while it has no route.
                let is_proxy = response.status == 404;
                let kind = if is_proxy { ErrorKind::Transient } else { ErrorKind::Permanent };
                return Err(DriverError::new(kind, message));
            }
            _ => {}
        }
        let response = response::check_status(response, false)?;
        let id = response.headers.get("x-subject-token").and_then(|id| id.to_str().ok());
        let id = Secret::new(id.unwrap_or_default());
        let grant = response::parse::<login::TokenResponse>(&response, false)?.token;
        let interface = self.credentials.field(INTERFACE_FIELD);
        let url = |name: &str, kind: &str, version: &str| match self.options.endpoint(name) {
            Some(url) => Ok(login::with_version(url, version)),
            None => grant.url(kind, interface, &self.region, version),
        };
        let token = Token {
            id,
            project: grant.project.id.clone(),
            compute: url("compute", "compute", "v2.1")?,
            network: url("network", "network", "v2.0")?,
            image: url("image", "image", "v2"),
            volume: url("volume", "block-storage", "v3")
                .or_else(|_| url("volume", "volumev3", "v3")),
        };
        Ok((grant.lifetime(), token))
    }

    async fn authenticate(&self, is_scoped: bool) -> Result<Response, DriverError> {
        let request = Request {
            call: "create-token",
            method: Method::POST,
            url: format!("{}/auth/tokens", self.keystone),
            headers: vec![("content-type", "application/json".to_owned())],
            body: login::request(&self.credentials, is_scoped).to_string().into_bytes(),
            mutates: false,
        };
        self.http.send(request).await
    }

    /// Diagnoses a refused login, for which Keystone gives no reason. If an unscoped login works, the password is
    /// right.
    async fn diagnose_login(&self) -> DriverError {
        let message = if login::is_application_credential(&self.credentials) {
            "Keystone refuses the application credential: it has expired, was deleted, or has another secret; create a new one"
        } else {
            match self.authenticate(false).await {
                Ok(response) if response.status < 300 => {
                    "Keystone knows the user, but not in this project: correct project_name and project_domain_name, or give the user a role there"
                }
                Ok(_) => {
                    "Keystone refuses the user: correct username, user_domain_name or password"
                }
                Err(error) => return error,
            }
        };
        DriverError::new(ErrorKind::Auth, message)
    }
}

impl Call {
    fn request(&self, token: &Token, content_type: &str) -> Result<Request, DriverError> {
        let url = match self.service {
            Service::Compute => &token.compute,
            Service::Network => &token.network,
            Service::Image => token.image.as_ref().map_err(DriverError::clone)?,
            Service::Volume => token.volume.as_ref().map_err(DriverError::clone)?,
        };
        let mut headers = vec![
            ("x-auth-token", token.id.reveal().to_owned()),
            ("content-type", content_type.to_owned()),
        ];
        if matches!(self.service, Service::Compute) {
            headers.push(("openstack-api-version", COMPUTE_VERSION.to_owned()));
        }
        Ok(Request {
            call: self.name,
            method: self.method.clone(),
            url: format!("{url}{}", self.path),
            headers,
            body: self.body.as_ref().map(|body| body.to_string().into_bytes()).unwrap_or_default(),
            mutates: self.change_started.is_some(),
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tokio::{
        io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
        net::TcpListener,
        time::Instant,
    };

    use super::*;

    /// A mock cloud that expects these requests in order, and responds to each with its status.
    async fn cloud(listener: TcpListener, expected: Vec<(&str, u16)>) {
        let url = format!("http://{}", listener.local_addr().unwrap());
        let endpoint = json!([{ "interface": "public", "region_id": "north", "url": url }]);
        let services =
            ["compute", "network"].map(|kind| json!({ "type": kind, "endpoints": endpoint }));
        let token = json!({ "token": {
            "issued_at": "2026-12-21T05:45:35Z", "expires_at": "2026-12-21T06:45:35Z",
            "project": { "id": "1" }, "catalog": services,
        }});
        for (request, status) in expected {
            let (stream, _) = listener.accept().await.unwrap();
            let mut stream = BufReader::new(stream);
            let (mut line, mut length) = (String::new(), 0);
            stream.read_line(&mut line).await.unwrap();
            assert!(line.starts_with(request), "{line}, not {request}");
            while line != "\r\n" {
                line.clear();
                stream.read_line(&mut line).await.unwrap();
                length = line
                    .strip_prefix("content-length: ")
                    .map_or(length, |it| it.trim().parse().unwrap());
            }
            stream.read_exact(&mut vec![0; length]).await.unwrap();
            let body = if status < 300 { token.to_string() } else { String::new() };
            let head =
                format!("HTTP/1.1 {status} -\r\nx-subject-token: t\r\nconnection: close\r\n");
            let response = format!("{head}content-length: {}\r\n\r\n{body}", body.len());
            stream.write_all(response.as_bytes()).await.unwrap();
        }
    }

    /// Requests a server `count` times, and checks the last result.
    async fn check(
        (count, change_started): (usize, Option<Instant>),
        expected: Vec<(&str, u16)>,
        problem: Option<(ErrorKind, &str)>,
    ) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let (credentials, options) = (Credentials::default(), Options::default());
        let session = Session::new(&credentials, &endpoint, "north", &options).unwrap();
        let (service, path) = (Service::Compute, "/servers/1".to_owned());
        let call =
            Call { name: "any", service, method: Method::GET, path, body: None, change_started };
        let ask = async {
            for _ in 1..count {
                drop(session.send(&call).await);
            }
            session.send(&call).await
        };
        let (response, ()) = tokio::join!(ask, cloud(listener, expected));
        match (response, problem) {
            (Ok(_), None) => {}
            (Err(error), Some((kind, message))) => {
                assert!(error.kind == kind && error.message.contains(message), "{error}");
            }
            (response, problem) => panic!("{response:?}, not {problem:?}"),
        }
    }

    const LOGIN: &str = "POST /v3/auth/tokens ";
    const GET_SERVER: &str = "GET /v2.1/servers/1 ";

    #[tokio::test]
    async fn token_is_renewed_only_when_needed() {
        let auth = |message| Some((ErrorKind::Auth, message));
        let (once, often) = ((1, None), (3, None));
        check(
            often,
            vec![(LOGIN, 201), (GET_SERVER, 200), (GET_SERVER, 200), (GET_SERVER, 200)],
            None,
        )
        .await;
        check(once, vec![(LOGIN, 201), (GET_SERVER, 401), (LOGIN, 201), (GET_SERVER, 200)], None)
            .await;
        let refused = vec![(LOGIN, 201), (GET_SERVER, 401), (LOGIN, 201), (GET_SERVER, 401)];
        check(once, refused, auth("the clocks of the cloud's own servers")).await;
        // A refused login is cached, not retried at once.
        check(often, vec![(LOGIN, 401), (LOGIN, 201)], auth("not in this project")).await;
        check(often, vec![(LOGIN, 401), (LOGIN, 401)], auth("refuses the user")).await;
    }

    #[tokio::test]
    async fn change_past_its_deadline_is_not_sent() {
        let since = Instant::now().checked_sub(CHANGE_DELAY_MAX * 2);
        let problem = Some((ErrorKind::Transient, "retrying the change"));
        check((1, since), vec![(LOGIN, 201)], problem).await;
    }
}
