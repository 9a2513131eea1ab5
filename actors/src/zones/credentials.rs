//! Closes a provider (stops using it) if its cloud keeps refusing its credentials, and reopens it when the cloud
//! accepts them again.
//!
//! Clouds briefly refuse valid credentials while a service restarts, or until a new secret has propagated. So a refused
//! request only starts a series of checks, and the first check that succeeds ends it.

use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
    time::Duration,
};

use domain::{
    State,
    envelope::Command,
    id::ProviderId,
    provider::{Provider, ProviderCommand},
};
use drivers::{DriverError, ErrorKind};
use raft_store::{Consistency, Store};
use tokio::time::Instant;

use crate::{
    context::{AuthFailures, Clouds},
    host::with_timeout,
    jitter::with_jitter,
    task_set::TaskSet,
};

/// A provider is closed when its checks have been refused for this long. It is half of a VM operation's default
/// deadline, so that users see the reason before their operations give up.
const GRACE: Duration = Duration::from_secs(300);
/// Shortest and longest interval between two checks.
const INTERVAL_RANGE: (Duration, Duration) = (Duration::from_secs(30), Duration::from_secs(600));
/// A refused request counts for this long. The node that drives a zone lists its machines at least once a minute.
const AUTH_FAILURE_TTL: Duration = Duration::from_secs(90);

/// Returns [`GRACE`]. In debug builds, tests can override it with `NOVACRON_TEST_REFUSED_S`.
fn grace() -> Duration {
    static SECONDS: OnceLock<Option<u64>> = OnceLock::new();
    let set = || std::env::var("NOVACRON_TEST_REFUSED_S").ok()?.parse().ok();
    let set = *SECONDS.get_or_init(|| set().filter(|_| cfg!(debug_assertions)));
    set.map_or(GRACE, Duration::from_secs)
}

/// The checks of one provider's credentials.
struct CheckSeries {
    started_at: Instant,
    next_at: Instant,
    /// Factor for the interval.
    interval_factor: u32,
}

impl CheckSeries {
    fn new(interval_factor: u32) -> CheckSeries {
        let now = Instant::now();
        let mut series = CheckSeries { started_at: now, next_at: now, interval_factor };
        series.schedule();
        series
    }

    fn schedule(&mut self) {
        let interval = (self.started_at.elapsed() / 10).clamp(INTERVAL_RANGE.0, INTERVAL_RANGE.1)
            * self.interval_factor;
        self.next_at = Instant::now() + with_jitter(interval);
    }

    /// Starts the next check if it is due. Returns whether its refusal closes the provider.
    fn start_check(&mut self) -> Option<bool> {
        (Instant::now() >= self.next_at).then(|| {
            self.schedule();
            self.started_at.elapsed() >= grace()
        })
    }
}

/// This node's checks of credentials.
#[derive(Default)]
pub(super) struct CredentialChecks {
    /// Each series with the last version of its provider's row.
    series: BTreeMap<ProviderId, (Arc<Provider>, CheckSeries)>,
    /// Checks in flight. Each returns whether the credentials were accepted.
    running: TaskSet<ProviderId, bool>,
}

impl CredentialChecks {
    /// Starts the checks that are due.
    pub(super) async fn run(
        &mut self,
        store: &Store,
        clouds: &dyn Clouds,
        state: &State,
        auth_failures: &AuthFailures,
    ) {
        let ended = self.running.finished().await;
        let mut auth_failures = auth_failures.lock();
        auth_failures.retain(|_, at| at.elapsed() < AUTH_FAILURE_TTL);
        let mut before = std::mem::take(&mut self.series);
        for provider in state.providers.values().filter(|it| !it.is_on_hold(state)) {
            let (id, is_closed) = (provider.id, provider.refusal.is_some());
            let series = before.remove(&id);
            let is_outdated = series.as_ref().is_some_and(|(old, _)| {
                !old.has_same_access(provider) || (old.refusal.is_some() && !is_closed)
            });
            if is_outdated || ended.contains(&(id, true)) {
                auth_failures.remove(&id);
                continue;
            }
            // No recent refusals mean that another node has taken over the zones. Stop checking: the cloud may refuse
            // only this node.
            let is_refused_here = auth_failures.contains_key(&id);
            if !is_closed && !is_refused_here {
                continue;
            }
            // The node that closed the provider may fail, so all other nodes check too. Their intervals are multiplied
            // by the number of nodes, which keeps the total rate that of one node.
            let nodes = u32::try_from(state.nodes.len()).unwrap_or(u32::MAX).max(1);
            let interval_factor = if is_refused_here { 1 } else { nodes };
            let mut series =
                series.map_or_else(|| CheckSeries::new(interval_factor), |(_, series)| series);
            if let Some(closes_if_refused) = series.start_check() {
                let check = with_timeout(clouds.check_credentials(state, provider));
                let (store, provider) = (store.clone(), provider.clone());
                self.running.spawn(id, async move {
                    record(&store, &provider, check.await, closes_if_refused).await
                });
            }
            self.series.insert(id, (provider.clone(), series));
        }
    }
}

/// Closes or reopens a provider after a check. Returns whether the credentials were accepted.
async fn record(
    store: &Store,
    provider: &Provider,
    result: Result<(), DriverError>,
    closes_if_refused: bool,
) -> bool {
    let is_closed = provider.refusal.is_some();
    let Err(error) = result else {
        if is_closed && set_refusal(store, provider, None).await {
            tracing::info!(provider = %provider.name, "the provider accepts the credentials again");
        }
        return true;
    };
    tracing::debug!(provider = %provider.name, %error, "a check of the credentials failed");
    let closes_if_refused = closes_if_refused && !is_closed && error.kind == ErrorKind::Auth;
    if closes_if_refused && set_refusal(store, provider, Some(error.message.clone())).await {
        tracing::error!(provider = %provider.name, %error, "the provider refuses the credentials; replace them with `novacron provider update`");
    }
    false
}

/// Returns whether the row was changed. It is left alone if it no longer has the credentials that were checked.
async fn set_refusal(store: &Store, checked: &Provider, reason: Option<String>) -> bool {
    let Ok(newest) = store.read(Consistency::Linearizable).await else { return false };
    let row = newest.state.providers.get(&checked.id);
    if row.is_none_or(|row| {
        !row.has_same_access(checked) || row.refusal.is_some() == reason.is_some()
    }) {
        return false;
    }
    let command = ProviderCommand::Refused { provider: checked.id, reason };
    let proposed = store.propose_as_node(Command::Provider(command)).await;
    if let Err(error) = &proposed {
        tracing::debug!(provider = %checked.name, %error, "the result of a check of the credentials was not recorded");
    }
    proposed.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn checks_close_only_after_the_grace_period_and_back_off() {
        let mut series = CheckSeries::new(1);
        let mut checks = Vec::new();
        for second in 1..=86_400 {
            tokio::time::advance(Duration::from_secs(1)).await;
            checks
                .extend(series.start_check().map(|closes_if_refused| (second, closes_if_refused)));
        }
        assert!(
            checks.iter().all(|(second, closes_if_refused)| *closes_if_refused == (*second >= 300)),
            "{checks:?}"
        );
        let early = checks.iter().filter(|(_, closes_if_refused)| !closes_if_refused).count();
        assert!(early >= 7, "only {early} chances to succeed");
        let intervals: Vec<_> = checks.windows(2).map(|pair| pair[1].0 - pair[0].0).collect();
        assert!(intervals.iter().all(|it| (22..=751).contains(it)), "{intervals:?}");
        assert!(checks.len() < 250, "{} checks in a day", checks.len());
    }
}
