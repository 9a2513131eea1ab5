//! Authenticates peers and checks that they may take part.

use std::{collections::BTreeMap, sync::Arc};

use domain::{
    codec,
    id::{ClusterId, NodeId},
};
use newtype_uuid::GenericUuid;
use parking_lot::Mutex;
use tonic::{Request, Status, metadata::MetadataValue};

use super::{HELLO, LOST_DATA, REMOVED, header_of};
use crate::{
    ack_tracker::{LostData, PeerHello},
    identity,
    store::Core,
};

pub(super) struct PeerAuth {
    core: Arc<Core>,
    /// The highest boot count seen from each peer.
    boots: Mutex<BTreeMap<NodeId, u64>>,
}

impl PeerAuth {
    pub(super) fn new(core: Arc<Core>) -> PeerAuth {
        PeerAuth { core, boots: Mutex::default() }
    }

    /// Authenticates the caller: its certificate and its header must identify the same member.
    pub(super) fn caller<T>(&self, request: &Request<T>) -> Result<NodeId, Status> {
        let me = &self.core.me;
        let denied = |what: &str| Status::permission_denied(what.to_owned());
        let header =
            header_of(request.metadata()).ok_or_else(|| denied("the peer header is missing"))?;
        let node = identify(request, me.cluster).map_err(|reason| denied(&reason))?;
        if header.cluster[..] != me.cluster.into_untyped_uuid().as_bytes()[..] {
            return Err(denied("the caller belongs to another cluster"));
        }
        if header.from != node {
            return Err(denied("the certificate belongs to another node"));
        }
        if header.to != me.node {
            return Err(denied("the request is for another node, whose address this node now has"));
        }
        if header.group != 0 {
            return Err(Status::unimplemented("there is only group 0"));
        }
        let view = self.core.views.borrow().clone();
        // A removed node is accepted while it is still a Raft member: its vote may be needed to commit its removal.
        if view.state.is_removed(node) && !view.members.peers.contains_key(&node) {
            let mut status = denied("the node was removed from the cluster");
            status.metadata_mut().insert(REMOVED, MetadataValue::from_static("1"));
            return Err(status);
        }
        if let Some(member) = view.state.nodes.get(&node)
            && header.store[..] != member.store.into_untyped_uuid().as_bytes()[..]
        {
            return Err(denied("the node's data directory is not the one it joined with"));
        }
        // A node that has just joined has no state yet, so it does not know the epoch.
        let (own_epoch, has_no_state) = (u32::from(view.state.epoch), view.state.cluster.is_none());
        let caller_just_joined = header.epoch < own_epoch && view.state.nodes.contains_key(&node);
        if header.epoch != own_epoch && !has_no_state && !caller_just_joined {
            return Err(denied("the caller is in another recovery epoch"));
        }
        let mut boots = self.boots.lock();
        let newest = boots.entry(node).or_default();
        if header.boots < *newest {
            return Err(denied("a newer process of the calling node has connected"));
        }
        *newest = header.boots;
        Ok(node)
    }

    /// Like `caller`, and checks that neither side has lost acknowledged data.
    pub(super) fn checked_caller<T>(&self, request: &Request<T>) -> Result<NodeId, Status> {
        let node = self.caller(request)?;
        let hello = request.metadata().get_bin(HELLO).and_then(|it| it.to_bytes().ok());
        // A request to confirm the leadership has none.
        let hello = hello.and_then(|bytes| codec::decode::<PeerHello>(&bytes).ok());
        match hello.map_or(Ok(()), |hello| self.core.pool.ack_tracker.check_peer(node, &hello)) {
            Ok(()) => Ok(node),
            Err(LostData::Receiver) => {
                Err(Status::failed_precondition("this node has lost acknowledged data"))
            }
            Err(LostData::Sender) => {
                let reason = "the node has lost acknowledged data; its directory is an older copy";
                let mut status = Status::permission_denied(reason);
                status.metadata_mut().insert(LOST_DATA, MetadataValue::from_static("1"));
                Err(status)
            }
        }
    }

    /// Like `checked_caller`, and checks that this node may vote and acknowledge entries.
    pub(super) fn member<T>(&self, request: &Request<T>) -> Result<NodeId, Status> {
        let node = self.checked_caller(request)?;
        self.core.pool.ack_tracker.check_may_vote().map_err(Status::failed_precondition)?;
        Ok(node)
    }
}

/// Returns the node id from the connection's client certificate.
fn identify<T>(request: &Request<T>, cluster: ClusterId) -> Result<NodeId, String> {
    #[cfg(feature = "simulation")]
    if let Some(caller) = request.extensions().get::<crate::simulation::Caller>() {
        return Ok(caller.0);
    }
    let certificates = request.peer_certs().unwrap_or_default();
    let leaf = certificates.first().ok_or("there is no certificate")?;
    identity::peer_node(leaf, cluster).map_err(|error| error.to_string())
}
