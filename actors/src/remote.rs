//! Talks to other clusters, for remote migrations and standbys.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cloud::{PeerCluster, PeerError, PeerVm};
use domain::{
    State,
    envelope::Command,
    id::{OperationId, ProviderId},
    name::Name,
    provider::Provider,
    remote::{Destination, RemoteCommand},
    vm::Vm,
};
use newtype_uuid::GenericUuid;
use parking_lot::Mutex;
use raft_store::Store;

use crate::context::Clouds;

/// Timeout of a call to the other cluster.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// By provider and project there: the provider's row, and the connection that was opened from it.
type Connections = BTreeMap<(ProviderId, Name), (Arc<Provider>, PeerCluster)>;

/// Connections to other clusters, which the jobs of one task share.
#[derive(Clone, Default)]
pub(crate) struct Peers(Arc<Mutex<Connections>>);

impl Peers {
    /// Returns the connection to a target. It is opened again when the provider's credentials or options change.
    pub(crate) async fn connect(
        &self,
        clouds: &dyn Clouds,
        state: &State,
        to: &Destination,
    ) -> Result<PeerCluster, PeerError> {
        self.connect_to(clouds, state, (to.provider, &to.project)).await
    }

    /// Like `connect`, for a provider and its project.
    pub(crate) async fn connect_to(
        &self,
        clouds: &dyn Clouds,
        state: &State,
        (id, project): (ProviderId, &Name),
    ) -> Result<PeerCluster, PeerError> {
        let provider = state.providers.get(&id);
        let provider =
            provider.ok_or_else(|| PeerError::Refused("its provider was deleted".to_owned()))?;
        let (key, open) = ((id, project.clone()), || self.0.lock());
        let known = open().get(&key).cloned();
        if let Some((_, peer)) = known.filter(|(row, _)| row.has_same_access(provider)) {
            return Ok(peer);
        }
        let peer = clouds.peer_cluster(state, provider, project, CALL_TIMEOUT);
        let peer = peer.map_err(PeerError::Transient)?;
        peer.discover().await?;
        let mut open = open();
        open.retain(|(provider, _), _| state.providers.contains_key(provider));
        open.insert(key, (provider.clone(), peer.clone()));
        Ok(peer)
    }
}

/// Proposes a command. Its author repeats one that is lost.
pub(crate) async fn propose(store: &Store, command: Command) {
    if let Err(error) = store.propose_as_node(command).await {
        tracing::debug!(%error, "cannot report on a transfer to another cluster; retrying");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Makes a VM passive that the cluster `to` has taken over.
pub(crate) async fn yield_to(
    store: &Store,
    state: &State,
    vm: &Vm,
    to: &Destination,
    there: PeerVm,
) {
    let (peer, PeerVm { term, snapshots, .. }) = (state.peer_name(to), there);
    tracing::warn!(vm = %vm.id, cluster = %peer, "another cluster has taken over the VM; making it passive here");
    let operation = OperationId::from_untyped_uuid(uuid::Uuid::now_v7());
    let command = RemoteCommand::Yield { vm: vm.id, peer, term, snapshots, operation };
    propose(store, Command::Remote(command)).await;
}

/// Describes a failed call to the cluster `to`.
pub(crate) fn describe(state: &State, to: &Destination, error: &PeerError) -> String {
    match error {
        PeerError::Transient(reason) => format!("cluster {}: {reason}", state.peer_name(to)),
        PeerError::Refused(reason) => format!("cluster {} refuses: {reason}", state.peer_name(to)),
    }
}

/// Describes a failed call to a witness.
pub(crate) fn describe_witness(error: &PeerError) -> String {
    let (PeerError::Transient(reason) | PeerError::Refused(reason)) = error;
    domain::limit::truncate(&format!("the witness is not available: {reason}"))
}
