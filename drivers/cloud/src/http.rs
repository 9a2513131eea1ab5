//! The HTTP client for all clouds: rate limits, timeouts and error classification.
//!
//! ```text
//!  Request ─► limit: rate limiter ─► breaker: circuit breaker ─► sent once ─► response: error classification
//! ```
//!
//! `Http` never retries: only the caller knows whether that is safe. [`Login`] adds a token to requests.

mod answer;
mod breaker;
mod clock;
mod endpoint;
mod limit;
mod login;
mod record;
#[cfg(test)]
mod tests;
mod upload;

use std::time::{Duration, SystemTime};

use drivers::{DriverError, ErrorKind};
use http::{Method, header::CONTENT_LENGTH};

use self::{breaker::Breaker, clock::Clock, limit::Limit, record::Call};
use crate::Kind;

pub(crate) use answer::Answer;
pub use answer::causes;
pub use endpoint::{Resolver, check_endpoint};
pub(crate) use login::{CHANGE_DELAY_MAX, Login};
pub use record::INVENTORY;
pub use upload::Content;
pub(crate) use upload::Upload;

/// Covers DNS, TCP and TLS. With the rate limiter's 2 s, a change is sent within the 5 s that the zone's lease must
/// still last, or not at all.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Covers the whole response.
const TIMEOUT: Duration = Duration::from_secs(30);
/// A page of 1,000 machines has less than 10 MiB.
const BODY_BYTES_MAX: usize = 32 << 20;

/// Configures a client with a timeout and without retries, redirects or proxies.
pub fn client_builder(timeout: Duration) -> reqwest::ClientBuilder {
    // Fails if the same provider is already installed.
    let _ = rustls::crypto::ring::default_provider().install_default();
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
    pub(crate) changes: bool,
}

impl Request {
    fn deletes(&self) -> bool {
        let call = self.call.to_ascii_lowercase();
        self.method == Method::DELETE || call.starts_with("delete") || call.starts_with("terminate")
    }
}

/// The client for one region of a cloud, with its own rate limiter and circuit breaker.
pub(crate) struct Http {
    client: reqwest::Client,
    kind: Kind,
    region: String,
    limit: Limit,
    breaker: Breaker,
    clock: Clock,
}

impl Http {
    /// Creates a client without connecting.
    pub(crate) fn new(kind: Kind, region: &str) -> Result<Http, DriverError> {
        Http::trusting(kind, region, None)
    }

    /// Creates a client without connecting. `tls` replaces the system's trusted certificates.
    pub(crate) fn trusting(
        kind: Kind,
        region: &str,
        tls: Option<rustls::ClientConfig>,
    ) -> Result<Http, DriverError> {
        let mut client = client_builder(TIMEOUT);
        if let Some(tls) = tls {
            client = client.tls_backend_preconfigured(tls);
        }
        let client = client.build().map_err(|error| {
            let why = answer::causes(&error);
            let remedy = "install the CA certificates package on this machine";
            let message = format!("cannot prepare connections to the cloud: {why}; {remedy}");
            DriverError::new(ErrorKind::Permanent, message)
        })?;
        Ok(Http {
            client,
            kind,
            region: region.to_owned(),
            limit: Limit::new(),
            breaker: Breaker::new(kind, region),
            clock: Clock::default(),
        })
    }

    /// Returns the cloud's time, for signatures. Before the first response it is the local time.
    pub(crate) fn now(&self) -> SystemTime {
        self.clock.now()
    }

    /// Sends a request once. Returns a response for statuses below 500 unless throttled, and for AWS's capacity errors;
    /// classify it with [`Answer::refusal`]. Everything else becomes an error.
    pub(crate) async fn send(&self, request: Request) -> Result<Answer, DriverError> {
        self.tell(request, None).await
    }

    /// Sends a request once, with a file as its body. The timeout grows with the file's size.
    pub(crate) async fn upload(
        &self,
        request: Request,
        file: Upload,
    ) -> Result<Answer, DriverError> {
        self.tell(request, Some(file)).await
    }

    async fn tell(&self, request: Request, file: Option<Upload>) -> Result<Answer, DriverError> {
        let mut call = Call::begin(self.kind, &self.region, request.call);
        let answer = self.ask(request, file, &mut call).await;
        call.end(&answer);
        answer
    }

    async fn ask(
        &self,
        request: Request,
        file: Option<Upload>,
        call: &mut Call,
    ) -> Result<Answer, DriverError> {
        let (deletes, changes, signed_s) =
            (request.deletes(), request.changes, self.clock.ahead_s());
        let request = self.build(request, file)?;
        let _turn = self.limit.turn(deletes, changes).await?;
        self.breaker.pass(deletes)?;
        call.leaves();
        let answer = self.exchange(request, changes, call).await;
        if let Ok(answer) = &answer {
            self.clock.learn(&answer.headers);
        }
        let pause = answer.as_ref().ok().and_then(Answer::retry_after);
        let answer = answer.and_then(|answer| answer.judge(changes));
        let failure = answer.as_ref().err().map(|error| error.kind);
        self.limit.heard(failure == Some(ErrorKind::Throttled), pause);
        self.breaker.heard(!matches!(failure, Some(ErrorKind::Transient | ErrorKind::Ambiguous)));
        let answer = answer?;
        match clock::refused_for(answer.status, self.clock.ahead_s() - signed_s) {
            Some(why) => Err(DriverError::new(ErrorKind::Transient, why)),
            None => Ok(answer),
        }
    }

    fn build(
        &self,
        request: Request,
        file: Option<Upload>,
    ) -> Result<reqwest::Request, DriverError> {
        let refused = |why| DriverError::new(ErrorKind::Permanent, why);
        check_endpoint(&request.url).map_err(|problem| refused(problem.0))?;
        let is_post = request.method == Method::POST;
        let mut built = self.client.request(request.method, &request.url);
        for (name, value) in request.headers {
            built = built.header(name, value);
        }
        if let Some(file) = file {
            built = built.timeout(file.patience()).body(reqwest::Body::wrap(file));
        } else if !request.body.is_empty() {
            built = built.body(request.body);
        } else if is_post {
            // Azure and Google refuse a POST without this header (411), and reqwest omits it.
            built = built.header(CONTENT_LENGTH, "0");
        }
        built.build().map_err(|error| {
            refused(format!("cannot build the request: {}", answer::causes(&error.without_url())))
        })
    }

    async fn exchange(
        &self,
        request: reqwest::Request,
        changes: bool,
        call: &mut Call,
    ) -> Result<Answer, DriverError> {
        let lost = |error| answer::lost(error, changes);
        let mut heard = self.client.execute(request).await.map_err(lost)?;
        let (status, headers) = (heard.status().as_u16(), std::mem::take(heard.headers_mut()));
        call.hears(status, &headers);
        let mut body = Vec::new();
        while let Some(piece) = heard.chunk().await.map_err(lost)? {
            body.extend_from_slice(&piece);
            if body.len() > BODY_BYTES_MAX {
                let why = format!("the cloud's response has more than {BODY_BYTES_MAX} bytes");
                return Err(answer::unclear(changes, why));
            }
        }
        Ok(Answer { status, headers, body })
    }
}
