//! The session of the one browser that may use the view of all clusters. Other users of this machine can reach the
//! port too. No cluster sees its code or its cookie, and no cluster's credential opens it.

use std::{
    sync::Arc,
    time::{Duration, SystemTime},
};

use axum::{
    Json, Router,
    extract::{Request, State},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::{delete, post},
};
use client::v1;
use domain::{
    id::Digest,
    limit::{SESSION_CODE_TTL_MS, SESSION_IDLE_MS},
};
use http::{StatusCode, header::SET_COOKIE};
use novacron::api::{is_from_dashboard, random_secret, session_cookie, session_secret};
use parking_lot::{Mutex, MutexGuard};

use super::error_response;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// The one-time code in the printed address.
    Code,
    Cookie,
}

struct Secret {
    kind: Kind,
    hash: Digest,
    /// Wall time, because the monotonic clock stops while a laptop is suspended.
    expires_at: SystemTime,
}

impl Secret {
    fn new(kind: Kind, text: &str) -> Secret {
        let ttl_ms = if kind == Kind::Code { SESSION_CODE_TTL_MS } else { SESSION_IDLE_MS };
        let expires_at = SystemTime::now() + Duration::from_millis(ttl_ms);
        Secret { kind, hash: Digest::sha256(text.as_bytes()), expires_at }
    }
}

/// The only valid secret; `None` after the user has signed out.
#[derive(Clone)]
pub(super) struct Session(Arc<Mutex<Option<Secret>>>);

impl Session {
    /// Returns a session and the code that opens it.
    pub(super) fn new() -> (Session, String) {
        let code = random_secret();
        (Session(Arc::new(Mutex::new(Some(Secret::new(Kind::Code, &code))))), code)
    }

    /// Requires the session for all `routes`, and adds those that sign in and out.
    pub(super) fn protect(self, routes: Router) -> Router {
        routes
            .route("/v1/session", delete(sign_out).with_state(self.clone()))
            .route_layer(middleware::from_fn_with_state(self.clone(), authenticate))
            .route("/v1/session", post(sign_in).with_state(self))
    }

    fn secret(&self) -> MutexGuard<'_, Option<Secret>> {
        self.0.lock()
    }

    /// Checks the presented secret. If it is valid, `cookie` replaces it with a new lifetime.
    fn exchange(&self, kind: Kind, presented: &str, cookie: &str) -> bool {
        let (mut secret, hash) = (self.secret(), Digest::sha256(presented.as_bytes()));
        let is_valid = secret.as_ref().is_some_and(|secret| {
            secret.kind == kind && secret.hash == hash && SystemTime::now() < secret.expires_at
        });
        if is_valid {
            *secret = Some(Secret::new(Kind::Cookie, cookie));
        }
        is_valid
    }
}

fn unauthenticated() -> Response {
    let message = "this browser is not signed in; run `novacron dashboard --everywhere` again";
    error_response(StatusCode::UNAUTHORIZED, message)
}

async fn sign_in(
    State(session): State<Session>,
    Json(request): Json<v1::CreateSessionRequest>,
) -> Response {
    let cookie = random_secret();
    if !session.exchange(Kind::Code, &request.secret, &cookie) {
        return unauthenticated();
    }
    [(SET_COOKIE, session_cookie(Some(&cookie)))].into_response()
}

async fn sign_out(State(session): State<Session>) -> Response {
    *session.secret() = None;
    [(SET_COOKIE, session_cookie(None))].into_response()
}

async fn authenticate(State(session): State<Session>, request: Request, next: Next) -> Response {
    // A link cannot send the dashboard's header. The browser sets this one, and scripts cannot.
    let is_own_link = request.method().is_safe()
        && request.headers().get("sec-fetch-site").is_some_and(|site| site == "same-origin");
    let is_signed_in = (is_own_link || is_from_dashboard(&request))
        && session_secret(request.headers())
            .is_some_and(|cookie| session.exchange(Kind::Cookie, cookie, cookie));
    if is_signed_in { next.run(request).await } else { unauthenticated() }
}
