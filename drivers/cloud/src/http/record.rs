//! Records metrics, a span and a log line for each request. Headers and bodies are never recorded.

use std::time::Instant;

use drivers::DriverError;
use http::HeaderMap;
use telemetry::{
    Counter, Histogram, Label, MetricDesc, SECONDS, UpDownCounter,
    trace::{self, Span},
};

use super::Response;
use crate::Kind;

const PROVIDER: Label = Label { name: "provider", values: "the provider's kind, such as `aws`" };
const CALL: Label =
    Label { name: "call", values: "the API call; there are about 20 per kind of provider" };

static CALLS: Counter<3> = Counter::new(
    "novacron_cloud_calls_total",
    "Cloud API requests that have ended.",
    [
        PROVIDER,
        CALL,
        Label {
            name: "outcome",
            values: "`ok`; `refused` for a status of 400 or more; `throttled`; `transient` if a read got no usable response, `ambiguous` if a change got none; `held_back` if it was not sent because too many requests are waiting or the cloud is unreachable; `given_up` if the caller stopped waiting",
        },
    ],
);
static CALL_SECONDS: Histogram<2> = Histogram::new(
    "novacron_cloud_call_duration_seconds",
    "Time from sending a cloud API request until its response ended or the caller stopped waiting.",
    [PROVIDER, CALL],
    SECONDS,
);
pub(super) static BREAKERS: UpDownCounter<2> = UpDownCounter::new(
    "novacron_cloud_breakers_open",
    "Cloud regions whose circuit breaker is open on this node, after 5 requests in a row got no response.",
    [PROVIDER, Label { name: "region", values: "the regions of the cluster's providers" }],
);

/// All metrics of this crate.
pub static INVENTORY: &[MetricDesc] = &[CALLS.desc(), CALL_SECONDS.desc(), BREAKERS.desc()];

/// Headers with the provider's request id: AWS, OpenStack, Azure, Hetzner.
const REQUEST_ID_HEADERS: [&str; 4] =
    ["x-amzn-requestid", "x-openstack-request-id", "x-ms-request-id", "x-correlation-id"];

/// Records a request when dropped, so cancelled requests count too.
pub(super) struct CallRecorder {
    provider: &'static str,
    region: String,
    name: &'static str,
    started_at: Instant,
    /// None while it waits for the rate limiter.
    sent: Option<Instant>,
    outcome: &'static str,
    status: Option<u16>,
    request_id: Option<String>,
    error: Option<String>,
    span: Option<Span>,
}

impl CallRecorder {
    pub(super) fn begin(kind: Kind, region: &str, name: &'static str) -> CallRecorder {
        CallRecorder {
            provider: kind.as_str(),
            region: region.to_owned(),
            name,
            started_at: Instant::now(),
            sent: None,
            outcome: "given_up",
            status: None,
            request_id: None,
            error: None,
            span: trace::current()
                .and_then(|parent| Span::child_of(parent, format!("cloud.{name}"))),
        }
    }

    /// Notes the time of sending.
    pub(super) fn mark_sent(&mut self) {
        self.sent = Some(Instant::now());
    }

    /// Notes the response's status and request id.
    pub(super) fn record_response(&mut self, status: u16, headers: &HeaderMap) {
        self.status = Some(status);
        let id = REQUEST_ID_HEADERS.iter().find_map(|name| headers.get(*name)?.to_str().ok());
        self.request_id = id.map(|id| id.chars().take(128).collect());
    }

    pub(super) fn end(&mut self, response: &Result<Response, DriverError>) {
        self.outcome = match response {
            Ok(response) if response.status < 400 => "ok",
            Ok(_) => "refused",
            Err(_) if self.sent.is_none() => "held_back",
            Err(error) => error.kind.as_str(),
        };
        self.error = response.as_ref().err().map(|error| error.message.clone());
    }

    fn annotate_span(&mut self) {
        let Some(span) = &mut self.span else { return };
        span.set_attribute("novacron.provider", self.provider);
        span.set_attribute("novacron.region", self.region.clone());
        span.set_attribute("novacron.outcome", self.outcome);
        if let Some(sent) = self.sent {
            span.set_attribute(
                "novacron.waited_ms",
                (sent - self.started_at).as_millis().to_string(),
            );
        }
        if let Some(status) = self.status {
            span.set_attribute("http.response.status_code", status.to_string());
        }
        if let Some(id) = &self.request_id {
            span.set_attribute("novacron.provider_request_id", id.clone());
        }
        if let Some(error) = &self.error {
            span.fail(error.clone());
        }
    }

    fn log(&self) {
        let took_ms = self.sent.and_then(|sent| u64::try_from(sent.elapsed().as_millis()).ok());
        macro_rules! line {
            ($level:ident) => {
                tracing::$level!(
                    cloud = self.provider,
                    region = self.region,
                    call = self.name,
                    outcome = self.outcome,
                    http_status = self.status,
                    provider_request_id = self.request_id,
                    trace_id = trace::current().map(|place| tracing::field::display(place.id)),
                    duration_ms = took_ms,
                    error = self.error,
                    "request to a cloud"
                )
            };
        }
        // No warning for unsent requests: the breaker logged one when it opened.
        match (&self.error, self.sent) {
            (Some(_), Some(_)) => line!(warn),
            (None, _) | (_, None) => line!(debug),
        }
    }
}

impl Drop for CallRecorder {
    fn drop(&mut self) {
        CALLS.of([self.provider, self.name, self.outcome]).increment(1);
        if let Some(sent) = self.sent {
            CALL_SECONDS.of([self.provider, self.name]).record(sent.elapsed().as_secs_f64());
        }
        self.annotate_span();
        self.log();
    }
}
