//! Forwarding of calls that only a host's own node can serve. Any other node forwards them with the caller's
//! credential, one hop at most.

use std::{collections::HashMap, sync::Arc, time::Duration};

use actors::LocalHost;
use client::Client;
use domain::{id::HostId, limit, node::Node};
use drivers::{DriverError, ErrorKind};
use parking_lot::Mutex;
use raft_store::identity;
use tonic::{
    Code, Request, Status,
    metadata::{MetadataMap, MetadataValue},
    transport::Channel,
};

use super::{Api, errors, visible::CallerView};

/// Timeout for a call to a host's driver.
const HOST_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for a forwarded call. Longer than the driver's timeout, so that the other node's error arrives first.
pub(super) const NODE_TIMEOUT: Duration = Duration::from_secs(12);
/// Header that marks a forwarded request, which is not forwarded again.
const FORWARDED_HEADER: &str = "novacron-hop";

/// Whether this node or a peer drives a host.
pub(super) enum HostLocation {
    Local(Arc<LocalHost>),
    Remote(PeerClient),
}

/// Connections to other nodes, by their addresses.
pub(crate) type PeerClientCache = Arc<Mutex<HashMap<String, Client>>>;

/// A client for another node, with the caller's credential.
pub(super) struct PeerClient(Client);

impl Api {
    /// Finds the node that drives a host.
    pub(super) fn locate_host(
        &self,
        view: &CallerView,
        host: HostId,
        metadata: &MetadataMap,
    ) -> Result<HostLocation, Status> {
        let node = view.node_of_host(host);
        if node == Some(self.store.node()) {
            let machine = self.hosts.iter().find(|local| local.id == host).cloned();
            let local = machine.or_else(|| self.zones.get(host));
            let missing = || host_unreachable("this node drives no such host");
            return local.map(HostLocation::Local).ok_or_else(missing);
        }
        if node.is_some_and(|node| view.is_node_asleep(node)) {
            return Err(host_unreachable("the host is asleep; wake it with `novacron host wake`"));
        }
        if is_forwarded(metadata) {
            let moved = "the host has moved to another node; try again";
            return Err(host_unreachable(moved));
        }
        let node = node.and_then(|node| view.node(node));
        let node = node.ok_or_else(|| host_unreachable("the host has no node"))?;
        self.peer_client(node, metadata, NODE_TIMEOUT).map(HostLocation::Remote)
    }

    /// Returns clients for the other nodes that drive hosts, with their names. Empty if the request was forwarded.
    pub(super) fn peer_clients(
        &self,
        view: &CallerView,
        metadata: &MetadataMap,
        timeout: Duration,
    ) -> Vec<(String, PeerClient)> {
        if is_forwarded(metadata) {
            return Vec::new();
        }
        let others = view.host_nodes().filter(|node| node.id != self.store.node());
        let others = others.filter_map(|node| {
            Some((node.name.to_string(), self.peer_client(node, metadata, timeout).ok()?))
        });
        others.collect()
    }

    /// Returns a client for a node, with the caller's credential.
    pub(super) fn peer_client(
        &self,
        node: &Node,
        metadata: &MetadataMap,
        timeout: Duration,
    ) -> Result<PeerClient, Status> {
        let bearer = metadata.get("authorization").and_then(|value| value.to_str().ok());
        let bearer = bearer.and_then(|value| value.strip_prefix("Bearer ")).unwrap_or_default();
        let traceparent = telemetry::trace::current().map(|context| context.to_string());
        let client = self.cached_client(&node.api_address);
        let client = client.and_then(|client| client.on_behalf_of(bearer, traceparent));
        let client = client.map_err(|error| Status::internal(error.to_string()))?;
        Ok(PeerClient(client.with_timeout(timeout)))
    }

    /// Returns the cached client for an address. It reconnects by itself.
    fn cached_client(&self, address: &str) -> Result<Client, client::Error> {
        let mut cache = self.peer_client_cache.lock();
        let ca_pem = self.files.authority.client_pem();
        if let Some(client) = cache.get(address).filter(|client| client.ca_pem() == ca_pem) {
            return Ok(client.clone());
        }
        let client = Client::new(client::Options {
            endpoints: vec![address.to_owned()],
            ca_pem,
            server_name: identity::cluster_name(self.files.node.cluster),
            bearer: String::new(),
            deadline: NODE_TIMEOUT,
            traceparent: None,
        })?;
        // Addresses rarely change, so clearing is enough to drop those of removed nodes.
        if cache.len() >= limit::NODES_MAX {
            cache.clear();
        }
        cache.insert(address.to_owned(), client.clone());
        Ok(client)
    }
}

impl PeerClient {
    pub(super) fn with_timeout(self, timeout: Duration) -> PeerClient {
        PeerClient(self.0.with_timeout(timeout))
    }

    pub(super) fn client(&self) -> &Client {
        &self.0
    }

    /// Prepares a stream to the node on its own connection, so that a slow reader blocks no other call.
    pub(super) fn stream<Q>(&self, messages: Q) -> Result<(Channel, Request<Q>), Status> {
        let (channel, mut request) =
            self.0.with_own_connections().map_err(refused)?.stream(messages);
        mark(&mut request);
        Ok((channel, request))
    }
}

/// Forwards `$request` to `$client::$method` on the node.
macro_rules! forward {
    ($node:expr, $client:path, $method:ident, $request:expr) => {
        $node
            .client()
            .call($request.into_inner(), async |channel, mut request| {
                $crate::api::relay::mark(&mut request);
                <$client>::new(channel)
                    .max_decoding_message_size(::client::MESSAGE_BYTES_MAX)
                    .$method(request)
                    .await
            })
            .await
            .map(tonic::Response::new)
            .map_err($crate::api::relay::refused)
    };
}
pub(super) use forward;

pub(super) fn refused(error: client::Error) -> Status {
    match error {
        client::Error::Refused(status) => *status,
        client::Error::InvalidOption(_)
        | client::Error::Unreachable(_)
        | client::Error::Timeout(_) => host_unreachable(&error.to_string()),
    }
}

/// Whether another node forwarded the request.
pub(super) fn is_forwarded(metadata: &MetadataMap) -> bool {
    metadata.contains_key(FORWARDED_HEADER)
}

pub(super) fn mark<Q>(request: &mut Request<Q>) {
    request.metadata_mut().insert(FORWARDED_HEADER, MetadataValue::from_static("1"));
}

/// Awaits a driver call with a timeout, and converts its error.
pub(super) async fn call_driver<T>(
    call: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, Status> {
    call_driver_within(HOST_TIMEOUT, call).await
}

/// Like `call_driver`, with another timeout.
pub(super) async fn call_driver_within<T>(
    timeout: Duration,
    call: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, Status> {
    let timed_out = || {
        let message = format!("the host did not respond within {timeout:?}");
        errors::status(Code::DeadlineExceeded, &message, "HOST_SILENT")
    };
    let result = tokio::time::timeout(timeout, call).await.map_err(|_| timed_out())?;
    result.map_err(|error| match error.kind {
        // The instance is in the state, but was not created yet or has just been removed.
        ErrorKind::NotFound | ErrorKind::Conflict => {
            errors::status(Code::FailedPrecondition, &error.message, "NOT_RUNNING")
        }
        ErrorKind::Transient
        | ErrorKind::Permanent
        | ErrorKind::Quota
        | ErrorKind::Capacity
        | ErrorKind::Throttled
        | ErrorKind::Locked
        | ErrorKind::Auth
        | ErrorKind::Fenced
        | ErrorKind::Protocol
        | ErrorKind::Ambiguous => host_unreachable(&error.message),
    })
}

fn host_unreachable(message: &str) -> Status {
    errors::status(Code::FailedPrecondition, message, "HOST_UNREACHABLE")
}
