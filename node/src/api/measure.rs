//! Counts, times and traces every request, including refused and cancelled ones.

use std::{collections::HashMap, sync::Arc, time::Instant};

use axum::{extract::Request, response::Response};
use domain::trace::Trace;
use proto::{METHODS, Method};
use telemetry::{
    CountGuard, UpDownSeries,
    trace::{self, Span},
};
use tonic::Code;

use super::auth;
use crate::metrics;

/// The method label for unknown paths. Using the path itself would let callers create any number of series.
const OTHER_METHOD: &str = "other";
/// Paths that are not API methods.
pub(super) const PLAIN_PATHS: &[&str] = &[
    "/healthz",
    "/readyz",
    "/metrics",
    "/openapi.json",
    super::discovery::PATH,
    super::websocket::PATH,
];

/// The metric series of all methods and paths.
pub(super) struct MethodMetrics {
    /// By method name: REST, then gRPC.
    calls: HashMap<&'static str, [Arc<MethodSeries>; 2]>,
    plain: Vec<Arc<MethodSeries>>,
    other: [Arc<MethodSeries>; 2],
    in_flight: [UpDownSeries; 2],
}

const GRPC: &str = "grpc";
const REST: &str = "rest";
/// The protocol label for changes sent over a change stream.
pub(super) const STREAM: &str = "stream";

/// One method's metric handles, cached to avoid a lookup for each request.
pub(super) struct MethodSeries {
    protocol: &'static str,
    method: &'static str,
    ok: telemetry::series::Counter,
    latency: telemetry::series::Histogram,
}

impl MethodSeries {
    pub(super) fn new(protocol: &'static str, method: &'static str) -> Arc<MethodSeries> {
        Arc::new(MethodSeries {
            protocol,
            method,
            ok: metrics::REQUESTS.of([protocol, method, "OK"]),
            latency: metrics::REQUEST_SECONDS.of([protocol, method]),
        })
    }
}

impl MethodMetrics {
    /// Creates the series of the public API.
    pub(super) fn new() -> MethodMetrics {
        let calls = METHODS.iter().map(|method| {
            (
                method.name,
                [MethodSeries::new(REST, method.name), MethodSeries::new(GRPC, method.name)],
            )
        });
        let calls = calls.collect();
        let plain = PLAIN_PATHS.iter().map(|path| MethodSeries::new(REST, path)).collect();
        let other = [MethodSeries::new(REST, OTHER_METHOD), MethodSeries::new(GRPC, OTHER_METHOD)];
        let in_flight = [REST, GRPC].map(|protocol| metrics::REQUESTS_IN_FLIGHT.of([protocol]));
        MethodMetrics { calls, plain, other, in_flight }
    }

    fn series_for(&self, method: Option<&Method>, path: &str, grpc: bool) -> &Arc<MethodSeries> {
        let protocol = usize::from(grpc);
        if let Some(series) = method.and_then(|method| self.calls.get(method.name)) {
            return &series[protocol];
        }
        let plain = self.plain.iter().find(|plain| !grpc && plain.method == path);
        plain.unwrap_or(&self.other[protocol])
    }
}

/// Records a request when the response's headers are ready. Later errors of a stream are not counted.
pub(super) async fn measure<F: Future<Output = Response>>(
    methods: &MethodMetrics,
    method: Option<&Method>,
    request: Request,
    next: impl FnOnce(Request) -> F,
) -> Response {
    let grpc = auth::is_grpc(request.headers());
    let series = methods.series_for(method, request.uri().path(), grpc).clone();
    let parent_trace = request.headers().get("traceparent").and_then(|value| value.to_str().ok());
    let in_flight = methods.in_flight[usize::from(grpc)].enter();
    let (context, mut timer) =
        RequestTimer::start(series, parent_trace.and_then(Trace::parse), Some(in_flight));
    let response = trace::within(context, next(request)).await;
    timer.code = code_of(&response, grpc);
    response
}

/// Returns the name of a response's gRPC code.
pub(super) fn code_of(response: &Response, grpc: bool) -> &'static str {
    if grpc { grpc_code(response) } else { rest_code(response) }
}

/// A request in progress. It is recorded on drop, so cancelled requests count too.
pub(super) struct RequestTimer {
    series: Arc<MethodSeries>,
    code: &'static str,
    started: Instant,
    span: Option<Span>,
    _in_flight: Option<CountGuard>,
}

impl RequestTimer {
    /// Starts measuring a request, and returns its trace context.
    pub(super) fn start(
        series: Arc<MethodSeries>,
        parent_trace: Option<Trace>,
        in_flight: Option<CountGuard>,
    ) -> (Trace, RequestTimer) {
        let (context, parent) = trace::enter(parent_trace);
        let is_method = !series.method.starts_with('/') && series.method != OTHER_METHOD;
        let span = is_method.then(|| Span::at(context, parent, series.method)).flatten();
        let timer = RequestTimer {
            series,
            code: "CANCELLED",
            started: Instant::now(),
            span: span.map(Span::server),
            _in_flight: in_flight,
        };
        (context, timer)
    }

    /// Sets the result; `None` means success.
    pub(super) fn set_result(&mut self, error_code: Option<Code>) {
        self.code = code_name(error_code.unwrap_or(Code::Ok));
    }
}

impl Drop for RequestTimer {
    fn drop(&mut self) {
        if let Some(span) = &mut self.span {
            span.set_attribute("rpc.system", self.series.protocol);
            match self.code {
                "OK" => {}
                // Unauthenticated and rate-limited callers must not flood the trace collector.
                "UNAUTHENTICATED" | "RESOURCE_EXHAUSTED" => span.discard(),
                code => span.fail(code),
            }
        }
        let MethodSeries { protocol, method, ok, latency } = &*self.series;
        latency.record(self.started.elapsed().as_secs_f64());
        match self.code {
            "OK" => ok.increment(1),
            code => metrics::REQUESTS.of([*protocol, *method, code]).increment(1),
        }
    }
}

/// An immediate error has `grpc-status` in the headers; otherwise the response began successfully.
fn grpc_code(response: &Response) -> &'static str {
    let status = response.headers().get("grpc-status");
    code_name(status.map_or(Code::Ok, |status| Code::from_bytes(status.as_bytes())))
}

pub(super) fn code_name(code: Code) -> &'static str {
    match code {
        Code::Ok => "OK",
        Code::Cancelled => "CANCELLED",
        Code::Unknown => "UNKNOWN",
        Code::InvalidArgument => "INVALID_ARGUMENT",
        Code::DeadlineExceeded => "DEADLINE_EXCEEDED",
        Code::NotFound => "NOT_FOUND",
        Code::AlreadyExists => "ALREADY_EXISTS",
        Code::PermissionDenied => "PERMISSION_DENIED",
        Code::ResourceExhausted => "RESOURCE_EXHAUSTED",
        Code::FailedPrecondition => "FAILED_PRECONDITION",
        Code::Aborted => "ABORTED",
        Code::OutOfRange => "OUT_OF_RANGE",
        Code::Unimplemented => "UNIMPLEMENTED",
        Code::Internal => "INTERNAL",
        Code::Unavailable => "UNAVAILABLE",
        Code::DataLoss => "DATA_LOSS",
        Code::Unauthenticated => "UNAUTHENTICATED",
    }
}

/// Maps an HTTP status to the name of a gRPC code.
fn rest_code(response: &Response) -> &'static str {
    match response.status().as_u16() {
        200..=399 => "OK",
        400 => "INVALID_ARGUMENT",
        401 => "UNAUTHENTICATED",
        403 => "PERMISSION_DENIED",
        404 | 405 => "NOT_FOUND",
        409 | 412 => "ABORTED",
        410 => "OUT_OF_RANGE",
        429 => "RESOURCE_EXHAUSTED",
        499 => "CANCELLED",
        501 => "UNIMPLEMENTED",
        503 => "UNAVAILABLE",
        408 | 504 => "DEADLINE_EXCEEDED",
        500..=599 => "INTERNAL",
        _ => "FAILED_PRECONDITION",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_labelled_by_method_or_as_other() {
        let methods = MethodMetrics::new();
        let method_label = |verb: &str, path: &str, grpc: bool| {
            methods.series_for(Method::of(verb, path), path, grpc).method
        };
        for (verb, path, grpc, expected) in [
            ("POST", "/novacron.v1.Vms/CreateVm", true, "Vms/CreateVm"),
            ("POST", "/novacron.v1.Uploads/UploadImageFile", true, "Uploads/UploadImageFile"),
            ("POST", "/novacron.v1.Vms/MadeUp", true, OTHER_METHOD),
            // The content type is ignored: the call is served either way.
            ("POST", "/novacron.v1.Vms/CreateVm", false, "Vms/CreateVm"),
            ("GET", "/v1/projects/p/vms", false, "Vms/ListVms"),
            ("POST", "/v1/projects/p/vms", false, "Vms/CreateVm"),
            ("GET", "/v1/projects/p/vms/web", false, "Vms/GetVm"),
            ("POST", "/v1/projects/p/vms/web:start", false, "Vms/StartVm"),
            ("GET", "/v1/projects/p/vms/web:start", false, OTHER_METHOD),
            ("POST", "/v1/projects/p/vms/web:madeUp", false, OTHER_METHOD),
            ("GET", "/metrics", false, "/metrics"),
            ("GET", "/whatever", false, OTHER_METHOD),
        ] {
            assert_eq!(method_label(verb, path, grpc), expected, "{verb} {path}");
        }
    }
}
