//! The steps that every request passes before its handler, in order.
//!
//! They form one axum layer, because each layer allocates twice and clones all layers below it for every request.

use std::sync::Arc;

use axum::{
    extract::{Request, State},
    middleware::Next,
    response::Response,
};
use http::header::{AUTHORIZATION, COOKIE};
use proto::{Method, Needs};
use raft_store::Store;

use super::{
    Recorder,
    auth::{self, RateLimits},
    call::Call,
    measure::{self, MethodMetrics},
    pages, rest,
};

/// The state of the steps.
pub(super) struct Middleware {
    methods: MethodMetrics,
    store: Store,
    limits: Arc<RateLimits>,
    recorder: Arc<Recorder>,
}

impl Middleware {
    pub(super) fn new(
        store: Store,
        limits: Arc<RateLimits>,
        recorder: Arc<Recorder>,
    ) -> Middleware {
        Middleware { methods: MethodMetrics::new(), store, limits, recorder }
    }
}

/// Measures, authorizes, serves and records a request.
pub(super) async fn handle(
    State(shared): State<Arc<Middleware>>,
    request: Request,
    next: Next,
) -> Response {
    measure::measure(&shared.methods, request, |request| record(&shared, request, next)).await
}

/// Serves a request as a call that the audit trail knows.
async fn record(shared: &Middleware, request: Request, next: Next) -> Response {
    let method = Method::of(request.method().as_str(), request.uri().path());
    let call =
        Call::new(method.map_or("", |it| it.name), auth::client_address(request.extensions()));
    let is_grpc = auth::is_grpc(request.headers());
    // A page that asks whether it is signed in has not been refused anything.
    let is_anonymous = ![AUTHORIZATION, COOKIE].iter().any(|it| request.headers().contains_key(it))
        && !method.is_some_and(|it| matches!(it.needs, Needs::JoinToken | Needs::SignIn));
    let serve = |request| serve(request, next);
    let response =
        call.scope(auth::admit(&shared.store, &shared.limits, method, request, serve)).await;
    if is_anonymous {
        return response;
    }
    let code = measure::code_of(&response, is_grpc);
    shared
        .recorder
        .finish(&call, code)
        .await
        .map_or_else(|status| auth::refusal(status, is_grpc), |()| response)
}

async fn serve(request: Request, next: Next) -> Response {
    let route = |request| pages::serve(request, next);
    if auth::is_grpc(request.headers()) {
        auth::enforce_deadline(request, route).await
    } else {
        // Boxed, so that gRPC requests do not carry this large future.
        Box::pin(rest::serve(request, route)).await
    }
}
