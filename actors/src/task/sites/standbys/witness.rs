//! Reads a source's lock at the witness, on the leader of the standby site.

use std::time::Duration;

use cloud::PeerError;
use domain::{
    Fence, State,
    envelope::Command,
    standby::{Locks, Standby, StandbyCommand, WitnessReport},
};

use crate::{
    context::NodeContext,
    remote::{self, Peers},
};

/// The lock is read at this interval while the source is up, so that a broken witness is noticed before it is needed.
const IDLE_INTERVAL_S: u32 = 10;

/// Returns a task that asks once, and ends when the next question is due. `None` without a witness.
pub(super) fn ask(
    context: &NodeContext,
    peers: &Peers,
    state: &State,
    row: &Standby,
) -> Option<impl Future<Output = ()> + use<>> {
    let inbound = row.inbound.clone()?;
    let claim = inbound.plan.claim.clone().filter(|it| it.locks.witness > Fence::ZERO)?;
    let (store, clouds, peers) = (context.store.clone(), context.clouds.clone()?, peers.clone());
    let (is_awaited, state, project) =
        (state.awaits_witness(row), state.clone(), row.project.clone());
    Some(async move {
        let read = async {
            let provider = state.witness_of(&claim);
            let provider = provider
                .ok_or_else(|| PeerError::Refused("its provider was deleted".to_owned()))?;
            let peer = peers.connect_to(&*clouds, &state, (provider.id, &claim.project)).await?;
            let (cluster, source) = &inbound.plan.source;
            peer.has_lock_expired(&Locks::name(*cluster, source), claim.locks.witness).await
        };
        let had_problem = inbound.witness_problem.is_some();
        let (report, is_needed) = match read.await {
            Ok(true) => (WitnessReport::Expired(claim.locks), is_awaited || had_problem),
            Ok(false) => (WitnessReport::Held, had_problem),
            Err(error) => (WitnessReport::Unknown(remote::describe_witness(&error)), !had_problem),
        };
        if is_needed {
            remote::propose(
                &store,
                Command::Standby(StandbyCommand::Witnessed(project.clone(), report)),
            )
            .await;
        }
        for _ in 0..IDLE_INTERVAL_S {
            let state = &store.view().state;
            if state.standbys.get(&project).is_none_or(|row| state.awaits_witness(row)) {
                return;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    })
}
