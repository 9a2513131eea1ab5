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

use super::{HostState, LocalHost, guarding, instance, regrant::Regrant};

/// Delay after the first refusal, and the longest delay. Each claim costs a log entry.
const PAUSE: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// The retry state of a claim.
pub(super) struct Claim {
    not_before: Instant,
    /// Delay after the next refusal.
    pause: Duration,
    /// The revisions of the relevant rows at the last refusal.
    standing: Option<Standing>,
    /// The last reason that was logged.
    told: Option<String>,
    /// Whether the host's guests must be ended because they may be running elsewhere.
    must_end: bool,
}

/// Revisions of the rows that decide a claim: the host with this id, and the host with this name.
type Standing = [Option<Revision>; 2];

fn standing(state: &State, host: &LocalHost) -> Standing {
    let rows = [state.hosts.get(&host.id), state.host_named(&host.name)];
    rows.map(|row| row.map(|row| row.revision))
}

/// Returns the node that drives another host with this name.
fn named_so<'a>(state: &'a State, host: &LocalHost) -> Option<&'a Name> {
    let other = state.host_named(&host.name).filter(|other| other.id != host.id)?;
    state.nodes.get(&other.node).map(|node| &node.name)
}

impl Default for Claim {
    fn default() -> Claim {
        let not_before = Instant::now();
        Claim { not_before, pause: PAUSE, standing: None, told: None, must_end: false }
    }
}

impl Claim {
    /// Whether to claim now: the delay has passed, or the relevant rows have changed.
    fn is_due(&self, now: Standing) -> bool {
        Instant::now() >= self.not_before || self.standing.is_some_and(|then| then != now)
    }

    /// Records a failed claim. Returns whether the reason is new and should be logged.
    fn refused(&mut self, error: &ProposeError, standing: Standing) -> bool {
        // A refusal repeats until the state changes, so back off.
        let decided = matches!(error, ProposeError::Rejected(_));
        self.put_off(error.to_string(), decided, standing)
    }

    /// Delays the next claim, with backoff if the failure was `decided`. Returns whether the reason is new.
    fn put_off(&mut self, why: String, decided: bool, standing: Standing) -> bool {
        let (pause, next) = match decided {
            true => (self.pause, (self.pause * 2).min(PAUSE_MAX)),
            false => (PAUSE, PAUSE),
        };
        self.pause = next;
        self.rest(why, pause, standing)
    }

    /// Like `put_off`, for an unresponsive driver. Uses a fixed reason, since the error varies while a driver keeps
    /// restarting.
    fn unanswered(&mut self, pause: Duration, standing: Standing) -> bool {
        self.rest("its driver does not respond".to_owned(), pause, standing)
    }

    fn rest(&mut self, why: String, pause: Duration, standing: Standing) -> bool {
        self.standing = Some(standing);
        self.not_before = Instant::now() + pause.mul_f64(0.75 + fastrand::f64() / 2.0);
        let is_news = self.told.as_ref() != Some(&why);
        self.told = Some(why);
        is_news
    }
}

impl HostState {
    /// Returns whether this node may act on the host. Claims the host if this node does not hold its lease.
    pub(super) async fn hold_lease(&mut self, state: &State) -> bool {
        let node = self.tools.store.node();
        let held = guarding::held(&self.tools.store, state, &self.tools.host).is_some();
        if held && self.owned {
            self.claim = Claim::default();
            // For a zone, the sweep determines whether the provider is reachable.
            if self.tools.provider.is_none() {
                self.tools.host.note_refusal(None);
            }
            return true;
        }
        self.seen = None;
        if !held && self.tools.provider.is_some() {
            self.tools.host.note_held(None);
        }
        // Only members can drive hosts. A new node waits until its state includes itself.
        if !state.nodes.contains_key(&node) {
            return false;
        }
        if self.claim.must_end {
            self.claim.must_end = !guarding::end_all(&self.tools.host).await;
        }
        let standing = standing(state, &self.tools.host);
        if !self.claim.is_due(standing) {
            return false;
        }
        let inventory = match instance::within(self.tools.host.driver.inventory()).await {
            Ok(inventory) => inventory,
            Err(error) => {
                let mut pause = PAUSE;
                if let Some(provider) = &self.tools.provider {
                    self.tools.refusals.note(provider, &error);
                    pause = PAUSE_MAX;
                }
                if self.claim.unanswered(pause, standing) {
                    tracing::warn!(host = %self.tools.host.name, %error, "the host's driver does not respond; retrying");
                }
                let why = format!("its driver does not respond: {error}");
                self.tools.host.note_refusal(Some(why));
                return false;
            }
        };
        // A zone has no disks that outlive their machines.
        let owned = match self.tools.provider {
            Some(_) => Ok(()),
            None => self.own(state, inventory.ownership).await,
        };
        if let Err(why) = owned {
            if self.claim.put_off(why.clone(), true, standing) {
                tracing::warn!(host = %self.tools.host.name, why = why, "this node cannot drive the host; retrying");
            }
            self.tools.host.note_refusal(Some(why));
            return false;
        }
        self.owned = true;
        let grant = Grant {
            host: self.tools.host.id,
            name: self.tools.host.name.clone(),
            driver: match &self.tools.provider {
                Some(provider) => provider.kind.clone(),
                None => inventory.kind,
            },
            capacity: (self.tools.host.offered)(inventory.capacity),
            reserved: self.tools.host.reserved,
            boot: self.tools.host.boot,
            foreign: inventory.foreign,
        };
        self.regrant = Some(Regrant::new(grant.clone()));
        // The node was restarted before its lease expired.
        if held {
            return true;
        }
        let (host, driver) = (&self.tools.host, grant.driver.clone());
        match self.request_lease(grant).await {
            Ok(()) => {
                tracing::info!(host = %host.name, dest_provider = %driver, "this node now drives the host");
                host.note_refusal(None);
            }
            Err(error) => {
                host.note_refusal(Some(match named_so(state, host) {
                    Some(node) => format!("{error}: node {node} drives the host with that name"),
                    None => error.to_string(),
                }));
                if self.claim.refused(&error, standing) {
                    tracing::warn!(host = %host.name, %error, "cannot obtain the host's lease; retrying");
                }
                if guarding::says_dead(&error) {
                    self.claim.must_end = !guarding::end_all(host).await;
                }
            }
        }
        false
    }

    /// Requests a new lease, and passes it to the guard.
    pub(super) async fn request_lease(&self, grant: Grant) -> Result<(), ProposeError> {
        let (store, asked) = (&self.tools.store, since_boot());
        let command = Command::Host(HostCommand::Grant(Box::new(grant)));
        let fence = store.propose_as_node(command).await?.revision;
        // The next renewal would do this too, but guests cannot start until then.
        if let Ok(view) = store.read(Consistency::AtLeast(fence)).await {
            guarding::renewed(store, &view.state, &self.tools.host, fence, asked).await;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use domain::rejected::{Reason, Rejected};

    use super::*;

    const NOW: Standing = [None, None];

    // Pause the clock, so that no delay elapses on a slow machine.
    #[tokio::test(start_paused = true)]
    async fn refused_claims_back_off_until_the_rows_change() {
        let refusal = ProposeError::from(Rejected::new(Reason::NameTaken, "the name is taken"));
        let mut claim = Claim::default();
        assert!(claim.is_due(NOW));
        for pause_ms in [500, 1_000, 2_000, 4_000, 5_000, 5_000] {
            let before = Instant::now();
            let is_news = claim.refused(&refusal, NOW);
            assert_eq!(is_news, pause_ms == 500, "the reason was already logged");
            let pause = claim.not_before - before;
            assert!(pause >= Duration::from_millis(pause_ms * 3 / 4), "{pause:?}");
            assert!(pause <= Duration::from_millis(pause_ms * 5 / 4 + 100), "{pause:?}");
            assert!(!claim.is_due(NOW));
        }
        assert!(claim.is_due([Some(Revision::ZERO), None]));
        // An unresponsive driver is logged only once.
        assert_eq!([claim.unanswered(PAUSE, NOW), claim.unanswered(PAUSE, NOW)], [true, false]);
        // The claim was not refused, so it is retried soon.
        let before = Instant::now();
        assert!(claim.refused(&ProposeError::Unavailable("no leader".to_owned()), NOW));
        assert!(claim.not_before - before < Duration::from_secs(1));
    }
}
