//! The public API: gRPC and REST on one TLS port, the same answer for both.
//!
//! The way of a request: [`measure`] (counts it, whatever becomes of it) → [`auth`] (who asks, how often, and whether they
//! may) → the noun's handler, which reads through the [`gate`] what its caller may see, and has changes decided ([`change`]).

// The handlers.
mod service;

// Every request passes these layers before its handler.
mod auth;
mod measure;

// HTTP beside gRPC: REST, the dashboard's files and service discovery.
mod discovery;
mod gzip;
mod malformed;
mod pages;
mod rest;

// Handlers read and change the cluster only through these.
mod change;
mod gate;
mod relay;
mod visible;

// Lists: pages, filters and queries.
mod filter;
mod list;
mod words;

// Connections to guests' consoles and screens.
mod line;
mod ticket;
mod websocket;

// Shared by all: errors, limits on open streams, and the format of secrets.
mod errors;
mod places;
mod secret;

#[doc(hidden)]
pub use errors::rejected as refusal;
#[doc(hidden)]
pub use filter::try_out as try_filter;
pub(crate) use gate::Gate;
pub(crate) use places::Places;
pub use secret::{JoinSecret, bearer, fresh_secret};

use std::{path::PathBuf, sync::Arc, time::Duration};

use proto::v1;
use raft_store::{Consistency, Store};
use tonic::Status;

use crate::{files::Files, metrics::Node, sign_in::SignIns};
use measure::Methods;
use visible::Visible;

/// Largest request body, bytes.
const BODY_BYTES_MAX: usize = 1 << 20;

/// The result of a call. Changes respond with their outcome.
type Reply<M = v1::Outcome> = Result<tonic::Response<M>, Status>;

/// What handlers work with.
#[derive(Clone)]
pub struct Api {
    /// The cluster, as far as a caller may see and change it.
    pub(crate) gate: Gate,
    /// This node's files: the authority signs those who join.
    pub(crate) files: Arc<Files>,
    /// The machines this node drives: their consoles are read here.
    pub(crate) hosts: Vec<Arc<actors::LocalHost>>,
    /// The zones of providers that it drives.
    pub(crate) zones: actors::Zones,
    /// This node's copies of images.
    pub(crate) images: Arc<actors::ImageFiles>,
    /// The lines to guests' consoles and screens that go through this node.
    pub(crate) lines: line::Lines,
    /// Tickets for websockets that nobody has used yet.
    pub(crate) tickets: ticket::Tickets,
    /// Whether the node stops. Websockets end by themselves then: the listener has let go of them.
    pub(crate) stopped: tokio::sync::watch::Receiver<bool>,
    /// So many files may come at one time.
    pub(crate) uploads: Arc<Places>,
    /// Files that come in pieces, each by a request of its own.
    pub(crate) pieces: service::Pieces,
    /// So many streams of changes may be open at one time.
    pub(crate) streams: Arc<Places>,
    /// So many may watch at one time.
    pub(crate) watches: Arc<Places>,
    /// So many backups may be made at one time.
    pub(crate) backups: Arc<tokio::sync::Semaphore>,
    /// What those who watch are told.
    pub(crate) shown: Arc<visible::Shown>,
    /// How often somebody may ask.
    pub(crate) limits: Arc<auth::RateLimits>,
    /// Connections to the other nodes.
    pub(crate) connections: relay::Connections,
    /// What this node has measured of its hosts.
    pub(crate) monitor: Arc<actors::Monitor>,
    /// The identity providers with which people sign in.
    pub(crate) sign_ins: Arc<SignIns>,
    /// The data directory.
    pub(crate) directory: PathBuf,
}

impl Api {
    /// What the caller may see, as fresh as the request wants it.
    async fn view(&self, freshness: Option<&v1::Freshness>) -> Result<Visible, Status> {
        let consistency = match freshness {
            Some(v1::Freshness { min_revision: revision @ 1.., .. }) => {
                Consistency::AtLeast(domain::Revision::from_u64(*revision))
            }
            Some(v1::Freshness { max_age_ms: age @ 1.., .. }) => {
                Consistency::MaxAge(Duration::from_millis(u64::from(*age)))
            }
            Some(v1::Freshness { stale: true, .. }) => Consistency::AtLeast(domain::Revision::ZERO),
            Some(_) | None => Consistency::Linearizable,
        };
        self.gate.read(consistency).await
    }
}

/// Finds a row by its id or its name.
fn find<'a, T, K: std::str::FromStr>(
    text: &str,
    by_id: impl FnOnce(K) -> Option<&'a T>,
    by_name: impl FnOnce(domain::name::Name) -> Option<&'a T>,
) -> Option<&'a T> {
    let found = text.parse().ok().and_then(by_id);
    found.or_else(|| domain::name::Name::new(text).ok().and_then(by_name))
}

/// See [`auth::RateLimits`].
pub(crate) fn rate_limits(per_second: std::num::NonZeroU32) -> Arc<auth::RateLimits> {
    Arc::new(auth::RateLimits::new(per_second))
}

/// The whole of the API as one service. What asks for no call of the API is served from the store itself.
pub(crate) fn router(api: Api, store: Store) -> axum::Router {
    let (health, health_service) = tonic_health::server::health_reporter();
    drop(health);
    let grpc = tonic::service::Routes::default().add_service(health_service);
    let mut grpc = proto::add_services!(grpc, api, BODY_BYTES_MAX);
    let reflection = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(proto::DESCRIPTORS)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        .build_v1();
    match reflection {
        Ok(reflection) => grpc = grpc.add_service(reflection),
        Err(error) => tracing::error!(%error, "gRPC reflection is unavailable"),
    }
    let plain = rest::plain_routes(&api, &store);
    let router = grpc.into_axum_router().reset_fallback().merge(plain);
    let state = (store, api.limits.clone());
    rest::with_rest(router, &api)
        .layer(axum::middleware::from_fn(pages::serve))
        .layer(axum::middleware::from_fn(rest::serve))
        .layer(axum::middleware::from_fn_with_state(Arc::new(state), auth::admit))
        .layer(axum::middleware::from_fn_with_state(
            Arc::new(Methods::of_the_api()),
            measure::measure,
        ))
}
