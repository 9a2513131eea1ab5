//! Passes the key of a new CA from node to node, since it must not be in the log.

use std::time::Duration;

use domain::id::NodeId;
use proto::peer::Frame;
use tonic::{Request, Status};

use super::{Traffic, wire};
use crate::{Store, identity, store::Core};

/// The longest wait for a response.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Responds to a member that has the key with which it has joined. The old CA's key alone is not enough.
pub(super) fn respond(
    core: &Core,
    caller: NodeId,
    request: &Request<Frame>,
) -> Result<Frame, Status> {
    let certificates = request.peer_certs().unwrap_or_default();
    let shown = certificates.first().and_then(|leaf| identity::key_digest(leaf).ok());
    let joined = core.views.borrow().state.nodes.get(&caller).map(|node| node.key_sha256);
    if shown.is_none() || shown != joined {
        return Err(Status::permission_denied(
            "the caller's key is not the one it has joined with",
        ));
    }
    Ok(wire::encode(&*core.authority_key.lock()))
}

impl Store {
    /// Sets the key, PEM, that members get from [`Store::fetch_authority_key`].
    pub fn offer_authority_key(&self, key_pem: &str) {
        key_pem.clone_into(&mut self.core.authority_key.lock());
    }

    /// Returns the key that a peer offers.
    ///
    /// # Errors
    /// A message, if the peer is unknown, refuses, or does not respond.
    pub async fn fetch_authority_key(&self, from: NodeId) -> Result<String, String> {
        let pool = &self.core.pool;
        let address = pool.address(from).ok_or_else(|| format!("node {from} is not a member"))?;
        let mut client = pool.client_for(Traffic::Files, from, &address);
        let call = client.fetch_authority_key(pool.request(from, Frame::default()));
        let timed_out = |_| format!("node {from} did not respond within {TIMEOUT:?}");
        let response = tokio::time::timeout(TIMEOUT, call).await.map_err(timed_out)?;
        let key = response.and_then(|response| wire::decode(response.get_ref()));
        key.map_err(|status| format!("node {from}: {}", status.message()))
    }
}
