//! Claims a host's lease, with backoff after refusals.

use std::time::Duration;

use domain::{
    Revision, State,
    envelope::Command,
    host::{Grant, HostCommand},
    name::Name,
};
use guard::since_boot;
use raft_store::{Consistency, ProposeError};
use tokio::time::Instant;

use super::{HostState, LocalHost, host_guard, instance, regrant::Regrant};
use crate::jitter::with_jitter;

/// Delay after the first refusal, and the longest delay. Each claim costs a log entry.
const RETRY_DELAY: Duration = Duration::from_millis(500);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(5);

/// The retry state of a claim.
pub(super) struct Claim {
    not_before: Instant,
    /// Delay after the next refusal.
    delay: Duration,
    /// The revisions of the relevant rows at the last refusal.
    basis: Option<RowRevisions>,
    /// The last reason that was logged.
    logged_reason: Option<String>,
    /// Whether the host's guests must be ended because they may be running elsewhere.
    must_kill_guests: bool,
}

/// Revisions of the rows that decide a claim: the host with this id, and the host with this name.
type RowRevisions = [Option<Revision>; 2];

fn basis(state: &State, host: &LocalHost) -> RowRevisions {
    let rows = [state.hosts.get(&host.id), state.host_named(&host.name)];
    rows.map(|row| row.map(|row| row.revision))
}

/// Returns the node that drives another host with this name.
fn node_with_same_host_name<'a>(state: &'a State, host: &LocalHost) -> Option<&'a Name> {
    let other = state.host_named(&host.name).filter(|other| other.id != host.id)?;
    state.nodes.get(&other.node).map(|node| &node.name)
}

impl Default for Claim {
    fn default() -> Claim {
        let not_before = Instant::now();
        Claim {
            not_before,
            delay: RETRY_DELAY,
            basis: None,
            logged_reason: None,
            must_kill_guests: false,
        }
    }
}

impl Claim {
    /// Whether to claim now: the delay has passed, or the relevant rows have changed.
    fn is_due(&self, now: RowRevisions) -> bool {
        Instant::now() >= self.not_before || self.basis.is_some_and(|then| then != now)
    }

    /// Records a failed claim. Returns whether the reason is new and should be logged.
    fn record_failure(&mut self, error: &ProposeError, basis: RowRevisions) -> bool {
        // A refusal repeats until the state changes, so back off.
        let was_rejected = matches!(error, ProposeError::Rejected(_));
        self.back_off(error.to_string(), was_rejected, basis)
    }

    /// Delays the next claim, with backoff if it was rejected, not just unanswered. Returns whether the reason is new.
    fn back_off(&mut self, reason: String, was_rejected: bool, basis: RowRevisions) -> bool {
        let (delay, next) = match was_rejected {
            true => (self.delay, (self.delay * 2).min(RETRY_DELAY_MAX)),
            false => (RETRY_DELAY, RETRY_DELAY),
        };
        self.delay = next;
        self.schedule_retry(reason, delay, basis)
    }

    /// Like `back_off`, for an unresponsive driver. Uses a fixed reason, since the error varies while a driver keeps
    /// restarting.
    fn record_driver_unreachable(&mut self, delay: Duration, basis: RowRevisions) -> bool {
        self.schedule_retry("its driver does not respond".to_owned(), delay, basis)
    }

    fn schedule_retry(&mut self, reason: String, delay: Duration, basis: RowRevisions) -> bool {
        self.basis = Some(basis);
        self.not_before = Instant::now() + with_jitter(delay);
        let is_new = self.logged_reason.as_ref() != Some(&reason);
        self.logged_reason = Some(reason);
        is_new
    }
}

impl HostState {
    /// Returns whether this node may act on the host. Claims the host if this node does not hold its lease.
    pub(super) async fn ensure_lease(&mut self, state: &State) -> bool {
        if self.context.host.is_suspended() {
            self.last_revision = None;
            return false;
        }
        let node = self.context.store.node();
        let held =
            host_guard::host_if_leased(&self.context.store, state, &self.context.host).is_some();
        if held && self.owner_verified {
            self.claim = Claim::default();
            // For a zone, the sweep determines whether the provider is reachable.
            if self.context.provider.is_none() {
                self.context.host.set_drive_failure(None);
            }
            return true;
        }
        self.last_revision = None;
        if !held && self.context.provider.is_some() {
            self.context.host.set_guard_deadline(None);
        }
        // Only members can drive hosts. A new node waits until its state includes itself.
        if !state.nodes.contains_key(&node) || state.is_powering_off(node, self.context.host.boot) {
            return false;
        }
        // Only a guard can end them, so without one a retry would only repeat the error.
        if self.claim.must_kill_guests && self.context.host.guard.is_some() {
            self.claim.must_kill_guests = !host_guard::kill_all_guests(&self.context.host).await;
        }
        let basis = basis(state, &self.context.host);
        if !self.claim.is_due(basis) {
            return false;
        }
        let inventory = match instance::with_timeout(self.context.host.driver.inventory()).await {
            Ok(inventory) => inventory,
            Err(error) => {
                let mut delay = RETRY_DELAY;
                if let Some(provider) = &self.context.provider {
                    self.context.auth_failures.record(provider, &error);
                    delay = RETRY_DELAY_MAX;
                }
                if self.claim.record_driver_unreachable(delay, basis) {
                    tracing::warn!(host = %self.context.host.name, %error, "the host's driver does not respond; retrying");
                }
                let reason = format!("its driver does not respond: {error}");
                self.context.host.set_drive_failure(Some(reason));
                return false;
            }
        };
        // A zone has no disks that outlive their machines.
        let owned = match self.context.provider {
            Some(_) => Ok(()),
            None => self.verify_owner(state, inventory.ownership).await,
        };
        if let Err(reason) = owned {
            if self.claim.back_off(reason.clone(), true, basis) {
                tracing::warn!(host = %self.context.host.name, why = reason, "this node cannot drive the host; retrying");
            }
            self.context.host.set_drive_failure(Some(reason));
            return false;
        }
        self.owner_verified = true;
        let grant = Grant {
            host: self.context.host.id,
            name: self.context.host.name.clone(),
            driver: match &self.context.provider {
                Some(provider) => provider.kind.clone(),
                None => inventory.kind,
            },
            capacity: (self.context.host.allocatable)(inventory.capacity),
            reserved: self.context.host.reserved,
            boot: self.context.host.boot,
            foreign: inventory.foreign_count,
        };
        self.regrant = Some(Regrant::new(grant.clone()));
        // This node still holds the lease if it was restarted before the lease expired.
        if !held {
            self.claim_host(state, grant, basis).await;
        }
        held
    }

    async fn claim_host(&mut self, state: &State, grant: Grant, basis: RowRevisions) {
        // A new VM keeps the network and hardware that the ready hosts support, so ask before the host is ready. A known
        // host keeps its last report.
        let is_new = !state.hosts.contains_key(&grant.host);
        let answers = if is_new { Some(self.ask_capabilities().await) } else { None };
        let (host, driver) = (&self.context.host, grant.driver.clone());
        match self.request_lease(grant).await {
            Ok(()) => {
                tracing::info!(host = %host.name, dest_provider = %driver, "this node now drives the host");
                host.set_drive_failure(None);
                if let Some(answers) = answers {
                    let view = self.context.store.view();
                    self.report_capabilities(&view.state, answers).await;
                }
            }
            Err(error) => {
                host.set_drive_failure(Some(match node_with_same_host_name(state, host) {
                    Some(node) => format!("{error}: node {node} drives the host with that name"),
                    None => error.to_string(),
                }));
                if self.claim.record_failure(&error, basis) {
                    tracing::warn!(host = %host.name, %error, "cannot obtain the host's lease; retrying");
                }
                if host_guard::is_confirmed_dead(&error) && !self.claim.must_kill_guests {
                    self.claim.must_kill_guests = !host_guard::kill_all_guests(host).await;
                }
            }
        }
    }

    /// Requests a new lease, and passes it to the guard.
    pub(super) async fn request_lease(&self, grant: Grant) -> Result<(), ProposeError> {
        let (store, requested_at) = (&self.context.store, since_boot());
        let command = Command::Host(HostCommand::Grant(Box::new(grant)));
        let fence = store.propose_as_node(command).await?.revision;
        // The next renewal would do this too, but guests cannot start until then.
        if let Ok(view) = store.read(Consistency::AtLeast(fence)).await {
            host_guard::forward_renewal(
                store,
                &view.state,
                &self.context.host,
                fence,
                requested_at,
            )
            .await;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use domain::rejected::{Reason, Rejected};

    use super::*;

    const UNCHANGED: RowRevisions = [None, None];

    // Pause the clock, so that no delay elapses on a slow machine.
    #[tokio::test(start_paused = true)]
    async fn refused_claims_back_off_until_the_rows_change() {
        let refusal = ProposeError::from(Rejected::new(Reason::NameTaken, "the name is taken"));
        let mut claim = Claim::default();
        assert!(claim.is_due(UNCHANGED));
        for delay_ms in [500, 1_000, 2_000, 4_000, 5_000, 5_000] {
            let before = Instant::now();
            let is_new = claim.record_failure(&refusal, UNCHANGED);
            assert_eq!(is_new, delay_ms == 500, "the reason was already logged");
            let delay = claim.not_before - before;
            assert!(delay >= Duration::from_millis(delay_ms * 3 / 4), "{delay:?}");
            assert!(delay <= Duration::from_millis(delay_ms * 5 / 4 + 100), "{delay:?}");
            assert!(!claim.is_due(UNCHANGED));
        }
        assert!(claim.is_due([Some(Revision::ZERO), None]));
        // An unresponsive driver is logged only once.
        assert_eq!(
            [
                claim.record_driver_unreachable(RETRY_DELAY, UNCHANGED),
                claim.record_driver_unreachable(RETRY_DELAY, UNCHANGED)
            ],
            [true, false]
        );
        // The claim was not refused, so it is retried soon.
        let before = Instant::now();
        assert!(
            claim.record_failure(&ProposeError::Unavailable("no leader".to_owned()), UNCHANGED)
        );
        assert!(claim.not_before - before < Duration::from_secs(1));
    }
}
