//! Replaces the lease that a restarted node still holds. A new grant is needed to apply a changed host configuration,
//! and to end an absence: the lease extension for a planned stop.

use domain::{
    State,
    host::{Grant, Host},
};
use raft_store::ProposeError;

use super::HostState;

/// Attempts while the cluster is unavailable. Each follows a successful linearizable read.
const ATTEMPTS: u32 = 5;

/// A grant that may have to be requested.
pub(super) struct Regrant {
    grant: Grant,
    attempts_left: u32,
}

impl Regrant {
    pub(super) fn new(grant: Grant) -> Regrant {
        Regrant { grant, attempts_left: ATTEMPTS }
    }
}

/// Whether the grant would change the host's row or shorten its lease. Zones have no configuration and no guard.
fn is_needed(state: &State, host: &Host, grant: &Grant) -> bool {
    let Some(machine) = host.machine() else { return false };
    // Without `..`, so that a new field of `Grant` is compared too.
    let current = Grant {
        host: host.id,
        name: host.name.clone(),
        driver: host.driver.clone(),
        capacity: machine.capacity,
        reserved: machine.reserved,
        boot: machine.boot,
        foreign: machine.foreign_vms,
    };
    let was_away = state.leases.get(&host.id).is_some_and(|lease| lease.absence.is_some());
    current != *grant || was_away
}

impl HostState {
    /// Requests a new lease if one is needed, once after the start. Returns whether the node may act on `state`, which
    /// must be the newest one.
    pub(super) async fn regrant(&mut self, state: &State) -> bool {
        let Some(Regrant { grant, attempts_left }) = self.regrant.take() else { return true };
        if !state.hosts.get(&grant.host).is_some_and(|host| is_needed(state, host, &grant)) {
            return true;
        }
        // Only a grant with a later lease time (the cluster's clock) than the absence ends it. After a restart of the
        // leader, that clock advances with the next tick or renewal.
        let absence = state.leases.get(&grant.host).and_then(|lease| lease.absence);
        if absence.is_some_and(|absence| absence.since_ms >= state.now_ms) {
            self.regrant = Some(Regrant { grant, attempts_left });
            return false;
        }
        match self.request_lease(grant.clone()).await {
            Ok(()) => {}
            Err(ProposeError::Unavailable(_) | ProposeError::Unknown(_)) if attempts_left > 1 => {
                self.regrant = Some(Regrant { grant, attempts_left: attempts_left - 1 });
            }
            // The old lease is still valid, so the host's VMs are served as before.
            Err(error) => {
                tracing::warn!(host = %grant.name, %error, "cannot update the host, which keeps its previous name and size; check its section in cluster.toml and restart the node");
            }
        }
        false
    }
}
