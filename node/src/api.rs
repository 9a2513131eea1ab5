//! The public API: gRPC and REST on one TLS port, with the same responses.
//!
//! A request passes [`measure`] (metrics and traces), [`auth`] (authentication, rate limits, authorization) and then
//! the resource's handler. Handlers read through [`visible`], which shows only what the caller may see, and propose
//! through [`change`].

// The handlers.
mod service;

// Every request passes these layers before its handler.
mod auth;
mod measure;
mod middleware;

// The audit trail.
mod call;
mod recorder;

// HTTP beside gRPC: REST, the dashboard's files, service discovery, disk agents and the setup of rented hosts.
mod discovery;
mod disk_agents;
mod gzip;
mod host_setup;
mod malformed;
mod pages;
mod rest;

// Handlers read and change the cluster only through these.
mod background;
mod caller_store;
mod change;
mod cloud_init;
mod mask;
mod relay;
mod visible;

// Lists: pages, filters and queries.
mod filter;
mod list;
mod search_terms;

// Connections to guests' consoles and screens.
mod guest_connection;
mod ticket;
mod websocket;

// Shared by all: errors, limits on open streams, and the format of secrets.
mod errors;
mod permits;
mod secret;

pub use auth::{is_from_dashboard, session_cookie, session_secret};
pub(crate) use caller_store::CallerStore;
#[doc(hidden)]
pub use errors::rejected as refusal;
#[doc(hidden)]
pub use filter::fuzz as try_filter;
pub(crate) use host_setup::join_token;
pub use pages::serve as serve_pages;
pub(crate) use permits::PermitPool;
pub(crate) use recorder::Recorder;
pub use secret::{JoinSecret, format_bearer, random_secret};

use std::{convert::Infallible, path::PathBuf, sync::Arc, time::Duration};

use proto::{AnyApi, v1};
use raft_store::{Consistency, Store};
use tonic::Status;
use tower::util::BoxCloneSyncService;

use crate::{files::IdentityFiles, metrics::ScrapeSources, sign_in::SignInFlows};
use middleware::Middleware;
use visible::CallerView;

/// Largest request body, bytes.
const BODY_BYTES_MAX: usize = 1 << 20;
/// The largest request with blocks of a disk. Each costs a sync, and a driver takes 4 MiB with the VM's spec.
const BLOCKS_BYTES_MAX: usize = (3 << 20) + (64 << 10);

/// The result of a call. Changes respond with their outcome.
type Reply<M = v1::Outcome> = proto::Reply<M>;

/// The state that all handlers share.
#[derive(Clone)]
pub struct Api {
    /// Access to the cluster with the caller's rights.
    pub(crate) store: CallerStore,
    /// This node's identity and keys. The cluster's CA, which is among them, signs the certificates of joining nodes.
    pub(crate) files: Arc<IdentityFiles>,
    /// The hypervisor hosts that this node drives. Calls that need their drivers, such as consoles, are served here.
    pub(crate) hosts: Vec<Arc<actors::LocalHost>>,
    /// The cloud zones that this node drives. Each is stored as a host.
    pub(crate) zones: actors::Zones,
    /// This node's copies of images.
    pub(crate) images: Arc<actors::ImageFiles>,
    /// Open connections through this node to guests' consoles and screens.
    pub(crate) guest_connections: guest_connection::GuestConnections,
    /// The connections of rented machines whose disks are migrating.
    pub(crate) disk_agents: Arc<actors::DiskAgents>,
    /// Unused websocket tickets.
    pub(crate) tickets: ticket::Tickets,
    /// Whether the node is stopping. Websockets watch this, because the listener no longer owns them.
    pub(crate) stopped: tokio::sync::watch::Receiver<bool>,
    /// Limits concurrent uploads.
    pub(crate) upload_permits: Arc<PermitPool>,
    /// Chunked uploads in progress, with one request for each chunk.
    pub(crate) chunked_uploads: service::ChunkedUploads,
    /// Limits open change streams.
    pub(crate) change_stream_permits: Arc<PermitPool>,
    /// Limits open watches.
    pub(crate) watch_permits: Arc<PermitPool>,
    /// Limits concurrent backups.
    pub(crate) backup_permits: Arc<tokio::sync::Semaphore>,
    /// Opens backup stores.
    pub(crate) backup_program: Arc<actors::backup_program::BackupProgram>,
    /// Reads the files in backups.
    pub(crate) file_sessions: Arc<actors::FileSessions>,
    /// Limits the VMs that are being copied into images.
    pub(crate) capture_permits: Arc<tokio::sync::Semaphore>,
    /// Orders the changes whose losses depend on each other.
    pub(crate) loss_checks: Arc<tokio::sync::RwLock<()>>,
    /// The order of sorted lists, from one page to the next.
    pub(crate) cursors: list::Cursors,
    /// Cache of converted events, shared by all watchers.
    pub(crate) event_cache: Arc<visible::EventCache>,
    /// Request rates by address and by project.
    pub(crate) rate_limits: Arc<auth::RateLimits>,
    /// Cached clients for forwarding calls to other nodes.
    pub(crate) peer_client_cache: relay::PeerClientCache,
    /// Usage samples of this node's hosts and VMs.
    pub(crate) monitor: Arc<actors::Monitor>,
    /// The loads of VM groups, and their history.
    pub(crate) group_loads: Arc<actors::GroupLoads>,
    /// Limits concurrent reads of many VMs' samples, and searches in the audit trail.
    pub(crate) usage_permits: Arc<tokio::sync::Semaphore>,
    pub(crate) receivers: Arc<actors::Receivers>,
    /// The node's configuration file, if it has one.
    pub(crate) config_file: Option<std::path::PathBuf>,
    /// Records accesses and refusals.
    pub(crate) recorder: Arc<Recorder>,
    /// The identity providers with which users sign in.
    pub(crate) sign_ins: Arc<SignInFlows>,
    /// The data directory.
    pub(crate) directory: PathBuf,
}

impl Api {
    /// Reads the state that the caller may see, with the requested freshness.
    async fn view(&self, freshness: Option<&v1::Freshness>) -> Result<CallerView, Status> {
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
        self.store.read(consistency).await
    }
}

/// Finds a row by its id or its name.
fn find_by_id_or_name<'a, T, K: std::str::FromStr>(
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

/// Builds the whole API as one service. Paths that are not API calls, such as `/readyz`, use the store directly.
pub(crate) fn service(
    api: Api,
    store: Store,
) -> BoxCloneSyncService<axum::extract::Request, axum::response::Response, Infallible> {
    let (health, health_service) = tonic_health::server::health_reporter();
    drop(health);
    let mut grpc = tonic::service::Routes::default().add_service(health_service);
    let reflection = || {
        tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(proto::DESCRIPTORS)
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
            .register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET)
    };
    // Python's client knows only v1alpha.
    match reflection().build_v1().and_then(|v1| Ok((v1, reflection().build_v1alpha()?))) {
        Ok((v1, v1alpha)) => grpc = grpc.add_service(v1).add_service(v1alpha),
        Err(error) => tracing::error!(%error, "gRPC reflection is unavailable"),
    }
    let plain = rest::plain_routes(&api, &store);
    let (limits, recorder) = (api.rate_limits.clone(), api.recorder.clone());
    let api: Arc<dyn AnyApi> = Arc::new(api);
    let routes =
        rest::with_rest(grpc.into_axum_router().reset_fallback().merge(plain), api.clone());
    Middleware::new(api, store, limits, recorder).around(routes)
}
