//! The HTTP client for all clouds: rate limits, timeouts and error classification.
//!
//! ```text
//!  Request ─► limit: rate limiter ─► breaker: circuit breaker ─► sent once ─► response: error classification
//! ```
//!
//! `Http` never retries: only the caller knows whether that is safe. [`TokenCache`] adds a token to requests.

mod breaker;
mod clock;
mod endpoint;
mod limit;
mod login;
mod record;
mod response;
#[cfg(test)]
mod tests;
mod upload;

use std::time::{Duration, SystemTime};

use drivers::{DriverError, ErrorKind};
use http::{Method, header::CONTENT_LENGTH};

use self::{breaker::Breaker, clock::Clock, limit::RateLimiter, record::CallRecorder};
use crate::{Kind, Options};

pub use endpoint::{Resolver, check_endpoint};
pub(crate) use endpoint::{check_metadata_address, check_proxy};
pub(crate) use login::{CHANGE_DELAY_MAX, TokenCache};
pub use record::INVENTORY;
pub(crate) use response::Response;
pub use response::error_chain;
pub use upload::Content;
pub(crate) use upload::Upload;

/// Covers DNS, TCP and TLS. Together with the rate limiter's 2 s this makes 5 s, the time that must remain on the
/// zone's lease. So a mutating request is sent while this node holds the lease, or not at all.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout of a whole request, including the response body.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Limit on a response body. A page of 1,000 machines has less than 10 MiB.
const BODY_BYTES_MAX: usize = 32 << 20;

/// Configures a client with a timeout and without retries, redirects or proxies.
pub fn client_builder(timeout: Duration) -> reqwest::ClientBuilder {
    plumbing::tls::install_provider();
    reqwest::Client::builder()
        .connect_timeout(CONNECT_TIMEOUT)
        .timeout(timeout)
        // A redirect would leak the credentials, and a signature is valid for one URL only.
        .redirect(reqwest::redirect::Policy::none())
        .retry(reqwest::retry::never())
        // A proxy from the environment would resolve names itself and bypass the resolver's checks.
        .no_proxy()
        .dns_resolver(Resolver)
        .user_agent(concat!("novacron/", env!("CARGO_PKG_VERSION")))
}

/// A request to a cloud. It has no `Debug` because it holds credentials.
pub(crate) struct Request {
    /// The API's name for the call, for metrics, traces and logs: `RunInstances`. Names that begin with `Delete` or
    /// `Terminate` get priority, as does the method DELETE.
    pub(crate) call: &'static str,
    pub(crate) method: Method,
    /// Absolute, with the query.
    pub(crate) url: String,
    /// Includes the signature or token.
    pub(crate) headers: Vec<(&'static str, String)>,
    /// May be empty.
    pub(crate) body: Vec<u8>,
    /// Whether it changes something at the cloud, so that a lost response leaves the outcome unknown.
    pub(crate) mutates: bool,
}

impl Request {
    fn is_delete(&self) -> bool {
        let call = self.call.to_ascii_lowercase();
        self.method == Method::DELETE || call.starts_with("delete") || call.starts_with("terminate")
    }
}

/// The client for one region of a cloud, with its own rate limiter and circuit breaker.
pub(crate) struct Http {
    client: reqwest::Client,
    /// Checks the URL of each request.
    check_url: fn(&str) -> Result<(), String>,
    kind: Kind,
    region: String,
    limiter: RateLimiter,
    breaker: Option<Breaker>,
    clock: Clock,
}

impl Http {
    /// Creates a client without connecting.
    pub(crate) fn new(kind: Kind, region: &str, options: &Options) -> Result<Http, DriverError> {
        Http::with_tls(kind, region, options, None)
    }

    /// Creates a client for the metadata service of the node's machine. It reaches nothing else, and uses no proxy.
    pub(crate) fn for_metadata(kind: Kind, region: &str) -> Result<Http, DriverError> {
        let http = Http::new(kind, region, &Options::default())?;
        Ok(Http { check_url: check_metadata_address, ..http })
    }

    /// Creates a client without connecting. `tls` replaces the system's trusted certificates.
    pub(crate) fn with_tls(
        kind: Kind,
        region: &str,
        options: &Options,
        tls: Option<rustls::ClientConfig>,
    ) -> Result<Http, DriverError> {
        let mut client = client_builder(TIMEOUT);
        if let Some(tls) = tls {
            client = client.tls_backend_preconfigured(tls);
        }
        if let Some(proxy) = &options.proxy {
            client = client.proxy(endpoint::tunnel(proxy)?);
        }
        let client = client.build().map_err(|error| {
            let reason = response::error_chain(&error);
            let remedy = "install the CA certificates package on this machine";
            let message = format!("cannot prepare connections to the cloud: {reason}; {remedy}");
            DriverError::new(ErrorKind::Permanent, message)
        })?;
        Ok(Http {
            client,
            check_url: |url| check_endpoint(url).map_err(|problem| problem.0),
            kind,
            region: region.to_owned(),
            limiter: RateLimiter::new(),
            breaker: Some(Breaker::new(kind, region)),
            clock: Clock::default(),
        })
    }

    /// Returns a client whose failures and throttling do not affect this one. It needs no circuit breaker: readings are
    /// minutes apart, and end at their first failure.
    pub(crate) fn for_monitoring(&self) -> Http {
        Http {
            client: self.client.clone(),
            region: self.region.clone(),
            limiter: RateLimiter::new(),
            breaker: None,
            clock: Clock::default(),
            ..*self
        }
    }

    /// Returns the cloud's time, for signatures. Before the first response it is the local time.
    pub(crate) fn now(&self) -> SystemTime {
        self.clock.now()
    }

    /// Sends a request once. Returns a response for statuses below 500 unless throttled, and for AWS's capacity errors;
    /// classify it with [`Response::to_error`]. Everything else becomes an error.
    pub(crate) async fn send(&self, request: Request) -> Result<Response, DriverError> {
        self.send_recorded(request, None).await
    }

    /// Sends a request once, with a file as its body. The timeout grows with the file's size.
    pub(crate) async fn upload(
        &self,
        request: Request,
        file: Upload,
    ) -> Result<Response, DriverError> {
        self.send_recorded(request, Some(file)).await
    }

    async fn send_recorded(
        &self,
        request: Request,
        file: Option<Upload>,
    ) -> Result<Response, DriverError> {
        let mut call = CallRecorder::begin(self.kind, &self.region, request.call);
        let response = self.send_limited(request, file, &mut call).await;
        call.end(&response);
        response
    }

    async fn send_limited(
        &self,
        request: Request,
        file: Option<Upload>,
        call: &mut CallRecorder,
    ) -> Result<Response, DriverError> {
        let (is_delete, mutates, signing_offset_s) =
            (request.is_delete(), request.mutates, self.clock.ahead_s());
        let request = self.build(request, file)?;
        let _permit = self.limiter.acquire(is_delete, mutates).await?;
        if let Some(breaker) = &self.breaker {
            breaker.check(is_delete)?;
        }
        call.mark_sent();
        let response = self.exchange(request, mutates, call).await;
        if let Ok(response) = &response {
            self.clock.update(&response.headers);
        }
        let retry_after = response.as_ref().ok().and_then(Response::retry_after);
        let asks_to_wait =
            response.as_ref().is_ok_and(|it| it.status == 503) && retry_after.is_some();
        let response = response.and_then(|response| response.check_common(mutates));
        let failure = response.as_ref().err().map(|error| error.kind);
        self.limiter.record(asks_to_wait || failure == Some(ErrorKind::Throttled), retry_after);
        if let Some(breaker) = &self.breaker {
            breaker.record_result(!matches!(
                failure,
                Some(ErrorKind::Transient | ErrorKind::Ambiguous)
            ));
        }
        let response = response?;
        match clock::skew_refusal(response.status, self.clock.ahead_s() - signing_offset_s) {
            Some(reason) => Err(DriverError::new(ErrorKind::Transient, reason)),
            None => Ok(response),
        }
    }

    fn build(
        &self,
        request: Request,
        file: Option<Upload>,
    ) -> Result<reqwest::Request, DriverError> {
        let refused = |reason| DriverError::new(ErrorKind::Permanent, reason);
        (self.check_url)(&request.url).map_err(refused)?;
        let is_post = request.method == Method::POST;
        let mut built = self.client.request(request.method, &request.url);
        for (name, value) in request.headers {
            built = built.header(name, value);
        }
        if let Some(file) = file {
            built = built.timeout(file.timeout()).body(reqwest::Body::wrap(file));
        } else if !request.body.is_empty() {
            built = built.body(request.body);
        } else if is_post {
            // Azure and Google refuse a POST without this header (411), and reqwest omits it.
            built = built.header(CONTENT_LENGTH, "0");
        }
        built.build().map_err(|error| {
            refused(format!(
                "cannot build the request: {}",
                response::error_chain(&error.without_url())
            ))
        })
    }

    async fn exchange(
        &self,
        request: reqwest::Request,
        mutates: bool,
        call: &mut CallRecorder,
    ) -> Result<Response, DriverError> {
        let lost = |error| response::transport_error(error, mutates);
        let mut incoming = self.client.execute(request).await.map_err(lost)?;
        let (status, headers) =
            (incoming.status().as_u16(), std::mem::take(incoming.headers_mut()));
        call.record_response(status, &headers);
        let mut body = Vec::new();
        while let Some(chunk) = incoming.chunk().await.map_err(lost)? {
            body.extend_from_slice(&chunk);
            if body.len() > BODY_BYTES_MAX {
                let reason = format!("the cloud's response has more than {BODY_BYTES_MAX} bytes");
                return Err(response::unknown_outcome(mutates, reason));
            }
        }
        Ok(Response { status, headers, body })
    }
}
