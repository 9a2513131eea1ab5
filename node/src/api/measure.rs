//! Counts, times and traces every request, including refused and cancelled ones.

use std::{collections::HashMap, sync::Arc, time::Instant};

use axum::{extract::Request, response::Response};
use domain::trace::Trace;
use proto::{METHODS, Method};
use telemetry::{
    Attendance, Present,
    trace::{self, Span},
};
use tonic::Code;

use super::auth;
use crate::metrics;

/// The method label for unknown paths. Names chosen by callers must not become labels.
const OTHER: &str = "other";
/// Paths that are not API methods.
pub(super) const PLAIN: &[&str] = &[
    "/healthz",
    "/readyz",
    "/metrics",
    "/openapi.json",
    super::discovery::PATH,
    super::websocket::PATH,
];

/// The metric series of all methods and paths.
pub(super) struct Methods {
    /// By method name: REST, then gRPC.
    calls: HashMap<&'static str, [Arc<Series>; 2]>,
    plain: Vec<Arc<Series>>,
    other: [Arc<Series>; 2],
    under_way: [Attendance; 2],
}

const GRPC: &str = "grpc";
const REST: &str = "rest";
/// The protocol label for changes sent over a change stream.
pub(super) const STREAM: &str = "stream";

/// One method's metric handles, cached to avoid a lookup for each request.
pub(super) struct Series {
    face: &'static str,
    method: &'static str,
    ok: telemetry::series::Counter,
    took: telemetry::series::Histogram,
}

impl Series {
    pub(super) fn new(face: &'static str, method: &'static str) -> Arc<Series> {
        Arc::new(Series {
            face,
            method,
            ok: metrics::REQUESTS.of([face, method, "OK"]),
            took: metrics::REQUEST_SECONDS.of([face, method]),
        })
    }
}

impl Methods {
    /// Creates the series of the public API.
    pub(super) fn of_the_api() -> Methods {
        let calls = METHODS.iter().map(|method| {
            (method.name, [Series::new(REST, method.name), Series::new(GRPC, method.name)])
        });
        let calls = calls.collect();
        let plain = PLAIN.iter().map(|path| Series::new(REST, path)).collect();
        let other = [Series::new(REST, OTHER), Series::new(GRPC, OTHER)];
        let under_way = [REST, GRPC].map(|face| metrics::REQUESTS_UNDER_WAY.of([face]));
        Methods { calls, plain, other, under_way }
    }

    fn of(&self, request: &Request, grpc: bool) -> &Arc<Series> {
        let (face, path) = (usize::from(grpc), request.uri().path());
        let called = Method::of(request.method().as_str(), path);
        if let Some(series) = called.and_then(|method| self.calls.get(method.name)) {
            return &series[face];
        }
        let plain = self.plain.iter().find(|plain| !grpc && plain.method == path);
        plain.unwrap_or(&self.other[face])
    }
}

/// Records a request when the response's headers are ready. Later errors of a stream are not counted.
pub(super) async fn measure<F: Future<Output = Response>>(
    methods: &Methods,
    request: Request,
    next: impl FnOnce(Request) -> F,
) -> Response {
    let grpc = auth::is_grpc(request.headers());
    let series = methods.of(&request, grpc).clone();
    let brought = request.headers().get("traceparent").and_then(|value| value.to_str().ok());
    let under_way = methods.under_way[usize::from(grpc)].enter();
    let (place, mut asked) = Asked::begin(series, brought.and_then(Trace::parse), Some(under_way));
    let response = trace::within(place, next(request)).await;
    asked.code = if grpc { grpc_code(&response) } else { rest_code(&response) };
    response
}

/// A request in progress. It is recorded on drop, so cancelled requests count too.
pub(super) struct Asked {
    series: Arc<Series>,
    code: &'static str,
    begun: Instant,
    span: Option<Span>,
    _under_way: Option<Present>,
}

impl Asked {
    /// Starts measuring a request, and returns its trace context.
    pub(super) fn begin(
        series: Arc<Series>,
        brought: Option<Trace>,
        under_way: Option<Present>,
    ) -> (Trace, Asked) {
        let (place, above) = trace::enter(brought);
        let is_method = !series.method.starts_with('/') && series.method != OTHER;
        let span = is_method.then(|| Span::at(place, above, series.method)).flatten();
        let asked = Asked {
            series,
            code: "CANCELLED",
            begun: Instant::now(),
            span: span.map(Span::answers),
            _under_way: under_way,
        };
        (place, asked)
    }

    /// Sets the result; `None` means success.
    pub(super) fn ends(&mut self, failed: Option<Code>) {
        self.code = name(failed.unwrap_or(Code::Ok));
    }
}

impl Drop for Asked {
    fn drop(&mut self) {
        if let Some(span) = &mut self.span {
            span.say("rpc.system", self.series.face);
            match self.code {
                "OK" => {}
                // Unauthenticated and rate-limited callers must not flood the trace collector.
                "UNAUTHENTICATED" | "RESOURCE_EXHAUSTED" => span.forget(),
                code => span.fail(code),
            }
        }
        let Series { face, method, ok, took } = &*self.series;
        took.record(self.begun.elapsed().as_secs_f64());
        match self.code {
            "OK" => ok.increment(1),
            code => metrics::REQUESTS.of([*face, *method, code]).increment(1),
        }
    }
}

/// An immediate error has `grpc-status` in the headers; otherwise the response began successfully.
fn grpc_code(response: &Response) -> &'static str {
    let status = response.headers().get("grpc-status");
    name(status.map_or(Code::Ok, |status| Code::from_bytes(status.as_bytes())))
}

fn name(code: Code) -> &'static str {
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
    use axum::body::Body;

    use super::*;

    #[test]
    fn requests_are_labelled_by_method_or_as_other() {
        let methods = Methods::of_the_api();
        let name = |verb: &str, path: &str, grpc: bool| {
            let request = http::Request::builder().method(verb).uri(path);
            let kind = if grpc { "application/grpc" } else { "application/json" };
            let request = request.header("content-type", kind).body(Body::empty()).unwrap();
            methods.of(&request, grpc).method
        };
        for (verb, path, grpc, expected) in [
            ("POST", "/novacron.v1.Vms/CreateVm", true, "Vms/CreateVm"),
            ("POST", "/novacron.v1.Uploads/UploadImageFile", true, "Uploads/UploadImageFile"),
            ("POST", "/novacron.v1.Vms/MadeUp", true, OTHER),
            // The content type is ignored: the call is served either way.
            ("POST", "/novacron.v1.Vms/CreateVm", false, "Vms/CreateVm"),
            ("GET", "/v1/projects/p/vms", false, "Vms/ListVms"),
            ("POST", "/v1/projects/p/vms", false, "Vms/CreateVm"),
            ("GET", "/v1/projects/p/vms/web", false, "Vms/GetVm"),
            ("POST", "/v1/projects/p/vms/web:start", false, "Vms/StartVm"),
            ("GET", "/v1/projects/p/vms/web:start", false, OTHER),
            ("POST", "/v1/projects/p/vms/web:madeUp", false, OTHER),
            ("GET", "/metrics", false, "/metrics"),
            ("GET", "/whatever", false, OTHER),
        ] {
            assert_eq!(name(verb, path, grpc), expected, "{verb} {path}");
        }
    }
}
