//! The REST API, and the few paths that are neither gRPC nor in a .proto file.

mod empty_lists;
mod precondition;
mod stream_error;

use std::{sync::Arc, time::Duration};

use actors::rented_host::{PROGRAMS_PATH, SETUP_PATH};
use axum::{
    Router,
    body::{Body, Bytes, HttpBody as _},
    extract::Request,
    response::{IntoResponse, Response},
    routing::get,
};
use base64::Engine;
use domain::rejected::Rejected;
use http::{HeaderValue, Method as Verb, StatusCode, header};
use raft_store::{Consistency, Store};
use rest_over_grpc::serving::RestService;
use serde_json::{Value, json};
use tonic::{Code, Status};
use tonic_types::{ErrorDetail, StatusExt};

use super::{
    Api, BODY_BYTES_MAX, ScrapeSources, auth, discovery, errors, gzip, host_setup,
    malformed::RequestCopy, websocket,
};

/// Adds all calls with an HTTP annotation, as the router's fallback.
pub(super) fn with_rest(router: Router, api: Arc<dyn proto::AnyApi>) -> Router {
    let transcoder = proto::Transcoder::new(api);
    let service = RestService::new(Arc::new(transcoder)).with_max_body_bytes(BODY_BYTES_MAX);
    router.fallback_service(service)
}

/// Returns the routes that are not API methods: health, metrics, service discovery, websockets and the OpenAPI
/// document.
pub(super) fn plain_routes(api: &Api, store: &Store) -> Router {
    let (ready_store, discovery_store, websocket_api) =
        (store.clone(), api.store.clone(), api.clone());
    let sources = Arc::new(ScrapeSources {
        store: store.clone(),
        hosts: api.hosts.clone(),
        files: api.files.clone(),
        directory: api.directory.clone(),
    });
    let (agents, agent_store) = (api.disk_agents.clone(), store.clone());
    Router::new()
        .route(
            disk_agent::PATH,
            get(move |request| {
                super::disk_agents::serve(agents.clone(), agent_store.clone(), request)
            }),
        )
        .route(SETUP_PATH, {
            let store = store.clone();
            let files = api.files.clone();
            get(move |headers| std::future::ready(host_setup::setup(&store, &files, &headers)))
        })
        .route(PROGRAMS_PATH, {
            let store = store.clone();
            let files = api.files.clone();
            get(move |headers, query| {
                host_setup::program(store.clone(), files.clone(), headers, query)
            })
        })
        .route("/healthz", get(|| async { "ok\n" }))
        .route("/readyz", get(move || readiness(ready_store.clone())))
        .route("/metrics", get(move || metrics(sources.clone())))
        .route(
            discovery::PATH,
            get(move |query| discovery::targets(discovery_store.clone(), query)),
        )
        .route(
            websocket::PATH,
            get(move |query, upgrade, headers| {
                websocket::open(websocket_api.clone(), query, upgrade, headers)
            }),
        )
        .route(
            "/openapi.json",
            get(|| async { ([(header::CONTENT_TYPE, "application/json")], proto::OPENAPI) }),
        )
}

/// Serves `/metrics`.
async fn metrics(sources: Arc<ScrapeSources>) -> Response {
    // Collecting metrics reads files.
    match tokio::task::spawn_blocking(move || sources.render()).await {
        Ok(text) => ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], text)
            .into_response(),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

/// A node is ready if it can serve a linearizable read.
async fn readiness(store: Store) -> Response {
    let timeout = std::time::Duration::from_secs(2);
    let read = store.read(Consistency::Linearizable);
    match tokio::time::timeout(timeout, read).await {
        Ok(Ok(_)) => "ready\n".into_response(),
        Ok(Err(error)) => (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")).into_response(),
        Err(_) => (StatusCode::SERVICE_UNAVAILABLE, "there is no leader\n").into_response(),
    }
}

/// Converts a status to a REST error: `{"code", "message", "details"}`.
#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
pub(super) fn response(status: &Status) -> Response {
    let code = match status.code() {
        Code::InvalidArgument => StatusCode::BAD_REQUEST,
        Code::Unauthenticated => StatusCode::UNAUTHORIZED,
        Code::PermissionDenied => StatusCode::FORBIDDEN,
        Code::ResourceExhausted => StatusCode::TOO_MANY_REQUESTS,
        Code::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    };
    let details: Vec<Value> =
        status.get_error_details_vec().into_iter().filter_map(detail).collect();
    let body = json!({
        "code": status.code() as i32, "message": status.message(), "details": details,
    });
    let kind = [(header::CONTENT_TYPE, "application/json")];
    (code, kind, body.to_string()).into_response()
}

/// Applies body limits, the error format and compression to a REST request.
pub(super) async fn serve<F: Future<Output = Response>>(
    request: Request,
    next: impl FnOnce(Request) -> F,
) -> Response {
    // Compress only GETs. Other responses may hold a new secret beside names chosen by others, and the compressed size
    // could leak it (BREACH).
    let compress = request.method() == Verb::GET && gzip::is_accepted(request.headers());
    let (verb, uri) = (request.method().clone(), request.uri().clone());
    // The dashboard needs no empty lists, and reads the longest responses.
    let is_dashboard = request.headers().contains_key("x-novacron-ui");
    let method = proto::Method::of(verb.as_str(), uri.path()).filter(|_| !is_dashboard);
    let (response, body) = match buffer_body(request).await {
        Ok((request, body)) => {
            let (request, body) = precondition::move_into_message(request, body);
            (empty_lists::add(method, next(request).await).await, body)
        }
        Err(refusal) => (refusal, Bytes::new()),
    };
    let response = stream_error::add(uri.path(), response);
    finish_response(expand_error(response, &RequestCopy { verb, uri, body }).await, compress).await
}

/// Compresses large responses, and tells proxies not to buffer or cache streams.
async fn finish_response(mut response: Response, compress: bool) -> Response {
    const COMPRESS_BYTES_MIN: u64 = 2 << 10;
    let is_compressed = response.headers().contains_key(header::CONTENT_ENCODING);
    match response.body().size_hint().exact() {
        Some(COMPRESS_BYTES_MIN..) if compress && !is_compressed => gzip::compress(response).await,
        Some(_) => response,
        None => {
            let headers = response.headers_mut();
            headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-cache"));
            headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
            response
        }
    }
}

/// Reads the whole body before the handler runs, with limits on size and time. Anonymous callers get a smaller size.
async fn buffer_body(request: Request) -> Result<(Request, Bytes), Response> {
    const ANONYMOUS_BYTES_MAX: usize = 16 << 10;
    const BODY_TIMEOUT: Duration = Duration::from_secs(10);
    let is_authenticated = auth::caller().is_ok();
    let max_bytes = if is_authenticated { BODY_BYTES_MAX } else { ANONYMOUS_BYTES_MAX };
    read_body(request, max_bytes, BODY_TIMEOUT).await
}

/// Returns the request with its body buffered and a copy of the body, or an error response.
async fn read_body(
    request: Request,
    max_bytes: usize,
    timeout: Duration,
) -> Result<(Request, Bytes), Response> {
    let (parts, body) = request.into_parts();
    let (status, code, message) =
        match tokio::time::timeout(timeout, axum::body::to_bytes(body, max_bytes)).await {
            Ok(Ok(bytes)) => {
                return Ok((Request::from_parts(parts, Body::from(bytes.clone())), bytes));
            }
            Ok(Err(_)) => (
                StatusCode::PAYLOAD_TOO_LARGE,
                Code::InvalidArgument,
                format!("the request's body is truncated, or has more than {max_bytes} bytes"),
            ),
            Err(_) => (
                StatusCode::REQUEST_TIMEOUT,
                Code::DeadlineExceeded,
                format!("the request's body did not arrive within {timeout:?}"),
            ),
        };
    let body = json!({"code": code as i32, "message": message, "details": []});
    Err((status, [(header::CONTENT_TYPE, "application/json")], body.to_string()).into_response())
}

/// Expands an error's details, which the transcoder returns as one blob, into JSON. `OUT_OF_RANGE` (a compacted watch)
/// becomes 410, so that clients can tell it from a bad request.
async fn expand_error(response: Response, request: &RequestCopy) -> Response {
    // An error may quote the whole request.
    const ERROR_BYTES_MAX: usize = 2 * BODY_BYTES_MAX;
    let status = response.status();
    if !(status.is_client_error() || status.is_server_error()) {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let Ok(bytes) = axum::body::to_bytes(body, ERROR_BYTES_MAX).await else {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    };
    let mut body = match serde_json::from_slice::<Value>(&bytes) {
        Ok(body @ Value::Object(_)) => body,
        Ok(_) | Err(_) => return Response::from_parts(parts, Body::from(bytes)),
    };
    let details = body["details"].take();
    let details = details.as_array().cloned().unwrap_or_default().into_iter();
    let mut details: Vec<Value> = details.flat_map(expand_detail).collect();
    if let (false, Some(reason)) = (details.iter().any(is_error_info), reason_of(status)) {
        details.insert(0, error_info(reason));
        if reason == MALFORMED
            && let Err(rejected) = Rejected::check_violations(request.problems())
        {
            body["message"] = rejected.message.into();
            let fields = rejected.violations.iter();
            details.push(bad_request(fields.map(|it| (&it.field, &it.message))));
        }
    }
    body["details"] = details.into();
    if let Some(message) = body["message"].as_str() {
        body["message"] = domain::limit::truncate(message).into();
    }
    if body["code"] == Code::OutOfRange as i32 {
        parts.status = StatusCode::GONE;
    }
    parts.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(parts, Body::from(body.to_string()))
}

const MALFORMED: &str = "MALFORMED";

/// Returns the reason for an error that occurred before any handler ran.
fn reason_of(status: StatusCode) -> Option<&'static str> {
    match status {
        StatusCode::BAD_REQUEST | StatusCode::UNSUPPORTED_MEDIA_TYPE => Some(MALFORMED),
        StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED => Some("NO_SUCH_PATH"),
        StatusCode::PAYLOAD_TOO_LARGE => Some("TOO_LARGE"),
        StatusCode::REQUEST_TIMEOUT => Some("TOO_SLOW"),
        _ => None,
    }
}

fn error_info(reason: &str) -> Value {
    json!({
        "@type": "type.googleapis.com/google.rpc.ErrorInfo",
        "reason": reason, "domain": errors::DOMAIN,
    })
}

fn is_error_info(detail: &Value) -> bool {
    detail["@type"] == "type.googleapis.com/google.rpc.ErrorInfo"
}

fn expand_detail(value: Value) -> Vec<Value> {
    use prost::Message;
    use tonic_types::RpcStatusExt;
    if value["kind"] != "grpc-status-details-bin" {
        return vec![value];
    }
    let decoded = value["value"].as_str().and_then(|text| {
        let bytes = base64::engine::general_purpose::STANDARD.decode(text).ok()?;
        tonic_types::pb::Status::decode(bytes.as_slice()).ok()
    });
    match decoded {
        Some(status) => status.get_error_details_vec().into_iter().filter_map(detail).collect(),
        None => vec![value],
    }
}

/// Builds a `BadRequest` detail from fields and their problems.
fn bad_request<'a>(fields: impl Iterator<Item = (&'a String, &'a String)>) -> Value {
    let fields = fields.map(|(field, problem)| json!({"field": field, "description": problem}));
    json!({
        "@type": "type.googleapis.com/google.rpc.BadRequest",
        "fieldViolations": fields.collect::<Vec<_>>(),
    })
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
fn detail(detail: ErrorDetail) -> Option<Value> {
    match detail {
        ErrorDetail::ErrorInfo(found) => {
            let mut info = error_info(&found.reason);
            if !found.metadata.is_empty() {
                info["metadata"] = json!(found.metadata);
            }
            Some(info)
        }
        ErrorDetail::BadRequest(request) => {
            let fields = request.field_violations.iter();
            Some(bad_request(fields.map(|field| (&field.field, &field.description))))
        }
        ErrorDetail::RetryInfo(retry) => Some(json!({
            "@type": "type.googleapis.com/google.rpc.RetryInfo",
            "retryDelay": format!("{}s", retry.retry_delay?.as_secs_f64()),
        })),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use axum::{
        middleware::{self, Next},
        routing::post,
    };
    use futures_util::{StreamExt, stream};
    use tower::ServiceExt;

    use super::*;

    /// A slow or oversized body is refused with a reason, before the handler runs.
    #[tokio::test]
    async fn slow_or_oversized_body_is_refused() {
        let chunk = || stream::iter([Ok::<_, std::io::Error>("four")]);
        let router = Router::new().route("/", post(|body: String| async { body })).layer(
            middleware::from_fn(|request, next: Next| async {
                match read_body(request, 8, Duration::from_millis(100)).await {
                    Ok((request, _)) => next.run(request).await,
                    Err(refusal) => expand_error(refusal, &RequestCopy::default()).await,
                }
            }),
        );
        for (body, expected, expected_text) in [
            (Body::from_stream(chunk().chain(chunk())), 200, "fourfour"),
            (Body::from_stream(chunk().chain(chunk()).chain(chunk())), 413, "TOO_LARGE"),
            (Body::from_stream(chunk().chain(stream::pending())), 408, "TOO_SLOW"),
        ] {
            let http_request = http::Request::post("/").body(body).unwrap();
            let response = router.clone().oneshot(http_request).await.unwrap();
            assert_eq!(response.status().as_u16(), expected);
            let text = axum::body::to_bytes(response.into_body(), 1_000).await.unwrap();
            let text = String::from_utf8(text.to_vec()).unwrap();
            assert!(text.contains(expected_text), "{text}");
        }
    }
}
