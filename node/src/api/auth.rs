//! Authentication and authorization, in front of gRPC and REST. Each call declares the role that it needs
//! in its .proto file.

mod cookie;
mod identity;
mod limits;

pub(super) use cookie::{SIGN_IN_TIMEOUT_S, sign_in_cookie, sign_in_state};
pub use cookie::{is_from_dashboard, session_cookie, session_secret};
pub(super) use identity::{AuthError, identify_secret};
pub(crate) use limits::RateLimits;

use std::{
    net::{IpAddr, Ipv4Addr},
    time::Duration,
};

use axum::{body::Body, extract::Request, response::Response};
use domain::{
    grant::Action,
    name::Name,
    principal::{Principal, Role},
    scope::{Rights, Scope},
    session::SessionKey,
};
use http::{HeaderMap, Method as Verb};
use proto::{Method, Needs, Reach};
use raft_store::{Consistency, Store};
use tonic::{Code, Status, transport::server::TcpConnectInfo};

use identity::identify;

use super::{CallerStore, call, errors, pages, rest, websocket};

/// An authenticated caller.
#[derive(Clone, Debug)]
pub(crate) struct Caller {
    pub(crate) principal: Principal,
    pub(crate) rights: Rights,
    /// The session, if the caller presented one instead of a credential.
    pub(crate) session: Option<SessionKey>,
}

tokio::task_local! {
    /// Set while the handler runs, for gRPC and REST. A returned stream is polled outside this scope, so the handler
    /// must read the caller first.
    static CALLER: Caller;
}

/// Returns the caller of the current request.
pub(crate) fn caller() -> Result<Caller, Status> {
    CALLER.try_with(Clone::clone).map_err(|_| missing_credential())
}

fn missing_credential() -> Status {
    errors::unauthenticated("send a credential as `Authorization: Bearer …`")
}

impl Caller {
    /// Checks the caller's role, scope and grant. `action` is the one that a grant needs for the call.
    pub(crate) fn authorize(
        &self,
        access_rule: Needs,
        action: Option<Action>,
    ) -> Result<(), Status> {
        let Needs::Role(min_role, reach) = access_rule else { return Ok(()) };
        let Rights { role, scope, grant } = &self.rights;
        grant.iter().try_for_each(|grant| grant.check(action)).map_err(errors::rejected)?;
        if *role < min_role {
            let message = format!("this needs the role {min_role}; the credential has {role}");
            return Err(errors::denied(&message));
        }
        match (reach, scope) {
            (Reach::Cluster, Scope::Project(project)) => {
                Err(errors::denied(&needs_cluster_role(project)))
            }
            (Reach::Cluster, Scope::Cluster) | (Reach::Project, _) => Ok(()),
        }
    }
}

/// The error message for a project credential where a cluster role is needed.
pub(super) fn needs_cluster_role(project: &Name) -> String {
    format!("this needs a role in the cluster; the credential has one in project {project} only")
}

/// Returns the authorization that a request needs. `/metrics` needs none from loopback.
fn access_rule(method: Option<&Method>, verb: &Verb, path: &str, is_loopback: bool) -> Needs {
    if let Some(method) = method {
        return method.needs;
    }
    match path {
        "/healthz"
        | "/readyz"
        | "/openapi.json"
        | "/grpc.health.v1.Health/Check"
        | "/grpc.health.v1.Health/Watch" => Needs::Nothing,
        // A websocket is authenticated by its ticket, and a disk agent by its key.
        websocket::PATH | disk_agent::PATH => Needs::Nothing,
        // A rented host is authenticated by its password.
        actors::rented_host::SETUP_PATH | actors::rented_host::PROGRAMS_PATH => Needs::Nothing,
        "/metrics" if is_loopback => Needs::Nothing,
        "/metrics" => Needs::Role(Role::Viewer, Reach::Cluster),
        _ if pages::is_dashboard_request(verb, path) => Needs::Nothing,
        // Service discovery, the API's descriptions, and unknown paths.
        _ => Needs::Role(Role::Viewer, Reach::Project),
    }
}

/// Passes a request to `next` if its caller is authorized and within the rate limits.
pub(crate) async fn admit<F: Future<Output = Response>>(
    store: &Store,
    limits: &RateLimits,
    method: Option<&Method>,
    mut request: Request,
    next: impl FnOnce(Request) -> F,
) -> Response {
    let address = client_address(request.extensions());
    let is_grpc_call = is_grpc(request.headers());
    let refuse = |status| refusal(status, is_grpc_call);
    cookie::copy_to_header(&mut request);
    let mut identified = identify(&store.view(), request.headers());
    if let Err(status) = limits.count(identified.as_ref().ok(), address) {
        return refuse(status);
    }
    let access_rule =
        access_rule(method, request.method(), request.uri().path(), address.is_loopback());
    let carries_secret = matches!(access_rule, Needs::JoinToken | Needs::SignIn);
    let is_public = carries_secret || access_rule == Needs::Nothing;
    // Join tokens and sign-in secrets can be guessed too, so the stricter limit applies.
    if carries_secret && let Err(status) = limits.count_failed_auth(address) {
        return refuse(status);
    }
    // Prevents login CSRF: another site must not sign a browser in.
    if access_rule == Needs::SignIn && !is_grpc_call && !cookie::is_from_dashboard(&request) {
        return refuse(errors::denied(
            "send the header `x-novacron-ui: 1`, and from a browser only the page's own origin",
        ));
    }
    // This node may not have the credential yet, if it has just started or is behind.
    if matches!(identified, Err(AuthError::Unknown(_))) && !is_public {
        if let Err(status) = limits.count_failed_auth(address) {
            return refuse(status);
        }
        let newest = Box::pin(store.read(Consistency::Linearizable));
        identified = match tokio::time::timeout(CATCH_UP_TIMEOUT, newest).await {
            Ok(Ok(view)) => identify(&view, request.headers()),
            // Without a linearizable read, the node cannot tell a wrong credential from one that it has not replicated
            // yet.
            Ok(Err(_)) | Err(_) => Err(AuthError::Refused(Box::new(errors::status(
                Code::Unavailable,
                "this node does not know the credential and cannot reach the others; try another node",
                "NOT_FRESH",
            )))),
        };
    }
    match identified {
        Ok(caller) => match caller.authorize(access_rule, method.and_then(|it| it.action)) {
            Ok(()) => {
                CallerStore::new(store.clone()).renew_session_if_due(&caller);
                CALLER.scope(caller, next(request)).await
            }
            Err(status) => refuse(status),
        },
        // Anonymous requests have a timeout. For a stream it covers only the start of the response.
        Err(_) if is_public => match tokio::time::timeout(ANONYMOUS_TIMEOUT, next(request)).await {
            Ok(response) => response,
            Err(_) => refuse(Status::deadline_exceeded("the request timed out")),
        },
        Err(AuthError::LoadOnly(_, caller)) if method.is_some_and(|it| it.name == POST_LOAD) => {
            CALLER.scope(*caller, next(request)).await
        }
        Err(error) => refuse(error.into()),
    }
}

/// Returns the address of a request's client.
pub(super) fn client_address(extensions: &http::Extensions) -> IpAddr {
    let address = extensions.get::<TcpConnectInfo>().and_then(TcpConnectInfo::remote_addr);
    address.map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |address| address.ip())
}

pub(super) fn refusal(status: Status, is_grpc_call: bool) -> Response {
    if is_grpc_call { status.into_http::<Body>() } else { rest::response(&status) }
}

/// The one call that a credential for a load may make. Its handler checks the group.
pub(super) const POST_LOAD: &str = "VmGroups/PostVmGroupLoad";
/// How long a request without a credential may take, its body included.
const ANONYMOUS_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a request with an unknown credential waits for this node to catch up.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs a future as this caller.
pub(crate) async fn scope<T>(caller: Caller, future: impl Future<Output = T>) -> T {
    CALLER.scope(caller, future).await
}

pub(crate) fn is_grpc(headers: &HeaderMap) -> bool {
    let kind = headers.get(http::header::CONTENT_TYPE);
    kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"))
}

/// Enforces the caller's `grpc-timeout`, up to the response's headers.
pub(crate) async fn enforce_deadline<F: Future<Output = Response>>(
    request: Request,
    next: impl FnOnce(Request) -> F,
) -> Response {
    let Some(limit) = grpc_timeout(request.headers()) else { return next(request).await };
    call::note(|facts| facts.timeout = Some(limit));

    match tokio::time::timeout(limit, next(request)).await {
        Ok(response) => response,
        Err(_) => Status::deadline_exceeded("the caller's deadline passed").into_http::<Body>(),
    }
}

fn grpc_timeout(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get("grpc-timeout")?.to_str().ok()?;
    let (number, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    let number: u64 = if number.len() <= 8 { number.parse().ok()? } else { return None };
    Some(match unit {
        "H" => Duration::from_secs(number * 3600),
        "M" => Duration::from_secs(number * 60),
        "S" => Duration::from_secs(number),
        "m" => Duration::from_millis(number),
        "u" => Duration::from_micros(number),
        "n" => Duration::from_nanos(number),
        _ => return None,
    })
}

#[cfg(test)]
pub(super) mod tests {
    use domain::id::CredentialId;
    use newtype_uuid::GenericUuid;

    use super::*;

    /// An operator in a project, or in the cluster if `project` is empty.
    pub(in crate::api) fn caller(project: &str) -> Caller {
        let scope = Name::new(project).map_or(Scope::Cluster, Scope::Project);
        let id = CredentialId::from_untyped_uuid(uuid::Uuid::nil());
        let rights = Rights { role: Role::Operator, scope, grant: None };
        Caller { principal: Principal::Credential(id), rights, session: None }
    }

    /// gRPC and REST are both matched by path. Undeclared paths need a credential, except the dashboard's.
    #[test]
    fn access_rule_is_the_one_that_the_call_declares() {
        let viewer = |reach| Needs::Role(Role::Viewer, reach);
        for (verb, path, expected) in [
            ("POST", "/novacron.v1.Clusters/GetVersion", Needs::Nothing),
            ("GET", "/v1/version", Needs::Nothing),
            ("POST", "/novacron.v1.Clusters/Join", Needs::JoinToken),
            ("POST", "/v1/cluster:join", Needs::JoinToken),
            ("POST", "/v1/session", Needs::SignIn),
            ("POST", "/v1/session:code", viewer(Reach::Project)),
            ("GET", "/v1/projects/red/vms/web", viewer(Reach::Project)),
            ("PUT", "/v1/settings/voters-max", Needs::Role(Role::Admin, Reach::Cluster)),
            ("POST", "/novacron.v1.Hosts/ListHosts", viewer(Reach::Cluster)),
            ("GET", "/healthz", Needs::Nothing),
            ("GET", "/v1/relay", Needs::Nothing),
            ("GET", "/v1/prometheus/sd", viewer(Reach::Project)),
            ("GET", "/metrics", viewer(Reach::Cluster)),
            ("GET", "/v1/whatever", viewer(Reach::Project)),
            ("POST", "/whatever", viewer(Reach::Project)),
            ("GET", "/whatever", Needs::Nothing),
        ] {
            assert_eq!(
                access_rule(Method::of(verb, path), &verb.parse().unwrap(), path, false),
                expected,
                "{verb} {path}"
            );
        }
        assert_eq!(access_rule(None, &Verb::GET, "/metrics", true), Needs::Nothing);
    }
}
