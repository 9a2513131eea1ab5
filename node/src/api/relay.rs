//! Forwarding of calls that only a host's own node can serve. Any other node forwards them with the caller's
//! credential, one hop at most.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use actors::LocalHost;
use client::Client;
use domain::{id::HostId, limit, node::Node};
use drivers::{DriverError, ErrorKind};
use raft_store::identity;
use tonic::{
    Code, Request, Status,
    metadata::{MetadataMap, MetadataValue},
    transport::Channel,
};

use super::{Api, errors, visible::Visible};

/// Longest wait for a host.
const HOST_TIMEOUT: Duration = Duration::from_secs(10);
/// Longest wait for another node.
pub(super) const NODE_TIMEOUT: Duration = Duration::from_secs(12);
/// Header that marks a forwarded request, which is not forwarded again.
const HOP: &str = "novacron-hop";

/// Where a host is driven.
pub(super) enum Driven {
    Here(Arc<LocalHost>),
    There(Neighbour),
}

/// Connections to other nodes, by their addresses.
pub(crate) type Connections = Arc<Mutex<HashMap<String, Client>>>;

/// A client for another node, with the caller's credential.
pub(super) struct Neighbour(Client);

impl Api {
    /// Finds the node that drives a host.
    pub(super) fn driven(
        &self,
        seen: &Visible,
        host: HostId,
        caller: &MetadataMap,
    ) -> Result<Driven, Status> {
        let node = seen.driver(host);
        if node == Some(self.gate.node()) {
            let machine = self.hosts.iter().find(|local| local.id == host).cloned();
            let local = machine.or_else(|| self.zones.get(host));
            let missing = || unreachable("this node drives no such host");
            return local.map(Driven::Here).ok_or_else(missing);
        }
        if is_passed_on(caller) {
            let moved = "the host has moved to another node; try again";
            return Err(unreachable(moved));
        }
        let node = node.and_then(|node| seen.node(node));
        let node = node.ok_or_else(|| unreachable("the host has no node"))?;
        self.neighbour(node, caller, NODE_TIMEOUT).map(Driven::There)
    }

    /// Returns clients for the other nodes that drive hosts, with their names. Empty if the request was forwarded.
    pub(super) fn neighbours(
        &self,
        seen: &Visible,
        caller: &MetadataMap,
        patience: Duration,
    ) -> Vec<(String, Neighbour)> {
        if is_passed_on(caller) {
            return Vec::new();
        }
        let others = seen.drivers().filter(|node| node.id != self.gate.node());
        let others = others.filter_map(|node| {
            Some((node.name.to_string(), self.neighbour(node, caller, patience).ok()?))
        });
        others.collect()
    }

    /// Returns a client for a node, with the caller's credential.
    pub(super) fn neighbour(
        &self,
        node: &Node,
        caller: &MetadataMap,
        patience: Duration,
    ) -> Result<Neighbour, Status> {
        let bearer = caller.get("authorization").and_then(|value| value.to_str().ok());
        let bearer = bearer.and_then(|value| value.strip_prefix("Bearer ")).unwrap_or_default();
        let traceparent = telemetry::trace::current().map(|place| place.to_string());
        let client = self.connected(&node.api_address);
        let client = client.and_then(|client| client.in_name_of(bearer, traceparent));
        let client = client.map_err(|error| Status::internal(error.to_string()))?;
        Ok(Neighbour(client.within(patience)))
    }

    /// Returns the cached client for an address. It reconnects by itself.
    fn connected(&self, address: &str) -> Result<Client, client::Error> {
        let mut kept = self.connections.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(client) = kept.get(address) {
            return Ok(client.clone());
        }
        let client = Client::new(client::Options {
            endpoints: vec![address.to_owned()],
            authority: self.files.authority.certificate_pem().to_owned(),
            server_name: identity::cluster_name(self.files.node.cluster),
            bearer: String::new(),
            deadline: NODE_TIMEOUT,
            traceparent: None,
        })?;
        // Addresses rarely change, so clearing is enough to drop those of removed nodes.
        if kept.len() >= limit::NODES_MAX {
            kept.clear();
        }
        kept.insert(address.to_owned(), client.clone());
        Ok(client)
    }
}

impl Neighbour {
    pub(super) fn client(&self) -> &Client {
        &self.0
    }

    /// Prepares a stream to the node on its own connection, so that a slow reader blocks no other call.
    pub(super) fn stream<Q>(&self, messages: Q) -> Result<(Channel, Request<Q>), Status> {
        let (channel, mut request) = self.0.apart().map_err(refused)?.stream(messages);
        mark(&mut request);
        Ok((channel, request))
    }
}

/// Forwards `$request` to `$client::$method` on the node.
macro_rules! pass_on {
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
pub(super) use pass_on;

pub(super) fn refused(error: client::Error) -> Status {
    match error {
        client::Error::Refused(status) if status.code() == Code::Unimplemented => {
            unreachable("the node that drives the host runs an older version; upgrade it")
        }
        client::Error::Refused(status) => *status,
        client::Error::Options(_) | client::Error::Unreachable(_) | client::Error::Timeout(_) => {
            unreachable(&error.to_string())
        }
    }
}

/// Whether another node forwarded the request.
pub(super) fn is_passed_on(caller: &MetadataMap) -> bool {
    caller.contains_key(HOP)
}

pub(super) fn mark<Q>(request: &mut Request<Q>) {
    request.metadata_mut().insert(HOP, MetadataValue::from_static("1"));
}

/// Awaits a driver call with a timeout, and converts its error.
pub(super) async fn within<T>(
    call: impl Future<Output = Result<T, DriverError>>,
) -> Result<T, Status> {
    let late = || {
        let message = format!("the host did not respond within {HOST_TIMEOUT:?}");
        errors::status(Code::DeadlineExceeded, &message, "HOST_SILENT")
    };
    let answered = tokio::time::timeout(HOST_TIMEOUT, call).await.map_err(|_| late())?;
    answered.map_err(|error| match error.kind {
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
        | ErrorKind::Ambiguous => unreachable(&error.message),
    })
}

fn unreachable(message: &str) -> Status {
    errors::status(Code::FailedPrecondition, message, "HOST_UNREACHABLE")
}
