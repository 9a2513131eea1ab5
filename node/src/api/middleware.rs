//! The steps that every request passes before its handler, in order.
//!
//! They form one axum layer, because each layer allocates twice and clones all layers below it for every request.

use std::sync::Arc;

use axum::{
    extract::{Request, State},
    middleware::Next,
    response::Response,
};
use raft_store::Store;

use super::{
    auth::{self, RateLimits},
    measure::{self, MethodMetrics},
    pages, rest,
};

/// The state of the steps.
pub(super) struct Middleware {
    methods: MethodMetrics,
    store: Store,
    limits: Arc<RateLimits>,
}

impl Middleware {
    pub(super) fn new(store: Store, limits: Arc<RateLimits>) -> Middleware {
        Middleware { methods: MethodMetrics::new(), store, limits }
    }
}

/// Measures, authorizes and serves a request.
pub(super) async fn handle(
    State(shared): State<Arc<Middleware>>,
    request: Request,
    next: Next,
) -> Response {
    let Middleware { methods, store, limits } = &*shared;
    let admit = |request| auth::admit(store, limits, request, |request| serve(request, next));
    measure::measure(methods, request, admit).await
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
