//! Gives running guests their rate limits and CPU shares, and reports where that fails.
//!
//! This is no action on an instance, so a limit also changes while its VM is busy with something else.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use domain::{
    Revision, State,
    envelope::Command,
    host::{Capability, Host},
    id::{HostId, InstanceId},
    instance::{Instance, InstanceCommand, ObservedState, Report, Role},
    patch::Patch,
    vm,
};
use drivers::{DriverError, ErrorKind};
use futures_util::{StreamExt, stream};
use raft_store::Store;
use tokio::time::Instant;

use crate::{
    context::{LocalHost, NodeContext},
    host::host_guard,
    periodic::PeriodicTask,
    task_set::TaskSet,
};

/// Limits are set again at this interval, in case a reload of the host's firewall has removed them.
const REFRESH_INTERVAL: Duration = Duration::from_secs(60);
const RETRY_DELAY: Duration = Duration::from_secs(5);
const CALL_TIMEOUT: Duration = Duration::from_secs(15);
/// Concurrent driver calls for each host.
const PARALLEL: usize = 4;

#[derive(Default)]
pub(crate) struct RateLimits {
    last_attempts: BTreeMap<InstanceId, Attempt>,
    /// One task per host, so that an unresponsive driver delays no other host.
    tasks: TaskSet<HostId, Vec<Attempt>>,
    /// The newest event at the last run, if that left no call to await or repeat. Only a later event can bring work.
    settled_at: Option<Revision>,
}

/// One call that sets the limits of a guest.
struct Attempt {
    instance: Arc<Instance>,
    limits: vm::RateLimits,
    /// Whether the guest should have limits, or may still have earlier ones. Other failures concern no user.
    involves_limits: bool,
    /// The number of failures in a row.
    failures: u32,
    repeat_at: Option<Instant>,
}

impl PeriodicTask for RateLimits {
    const NAME: &str = "rate_limits";
    const EVERY: Duration = Duration::from_secs(2);

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();
        let newest_event = state.events.newest();
        if self.settled_at == Some(newest_event) {
            return;
        }

        for (_, attempts) in self.tasks.finished().await {
            self.last_attempts
                .extend(attempts.into_iter().map(|attempt| (attempt.instance.id, attempt)));
        }
        self.last_attempts.retain(|id, _| state.instances.contains_key(id));

        let mut awaits_lease = false;
        for local in &context.hosts {
            let host = host_guard::host_if_leased(&context.store, &state, local);
            awaits_lease |= host.is_none();
            let Some(host) = host.filter(|host| host.supports(Capability::RateLimits)) else {
                continue;
            };

            let instances = state.instances_on(host.id);
            let due: Vec<_> =
                instances.filter_map(|instance| self.due(&state, host, instance)).collect();
            if !due.is_empty() {
                self.tasks.spawn(host.id, run_all(context.store.clone(), local.clone(), due));
            }
        }

        let has_repeats = self.last_attempts.values().any(|attempt| attempt.repeat_at.is_some());
        let is_settled = !awaits_lease && !has_repeats && self.tasks.is_empty();
        self.settled_at = is_settled.then_some(newest_event);
    }
}

impl RateLimits {
    /// Returns the call that a guest needs now. One without limits needs a call too, in case a user removed them while
    /// this node was down.
    fn due(&self, state: &State, host: &Host, instance: &Arc<Instance>) -> Option<Attempt> {
        if instance.role != Role::Active || !instance.phase.is_in_memory() {
            return None;
        }
        let limits = state.rate_limits(state.vms.get(&instance.vm)?, host);

        // The row changes with each start, and with each new disk or NIC.
        let last = self.last_attempts.get(&instance.id);
        let is_current = last.is_some_and(|last| {
            last.limits == limits
                && last.instance.revision == instance.revision
                && last.repeat_at.is_none_or(|time| Instant::now() < time)
        });

        (!is_current).then(|| Attempt {
            instance: instance.clone(),
            involves_limits: !limits.is_unlimited()
                || last.is_some_and(|last| last.involves_limits),
            limits,
            failures: last.map_or(0, |last| last.failures),
            repeat_at: None,
        })
    }
}

async fn run_all(store: Store, host: Arc<LocalHost>, attempts: Vec<Attempt>) -> Vec<Attempt> {
    let calls = stream::iter(attempts).map(|attempt| attempt.run(&store, &host));
    calls.buffer_unordered(PARALLEL).collect().await
}

impl Attempt {
    async fn run(mut self, store: &Store, host: &LocalHost) -> Attempt {
        let call = host.driver.set_rate_limits(self.instance.vm, self.instance.fence, &self.limits);
        let result = tokio::time::timeout(CALL_TIMEOUT, call).await.unwrap_or_else(|_| {
            Err(DriverError::new(ErrorKind::Ambiguous, "the host's driver is busy with the guest"))
        });
        self.repeat_at = Some(Instant::now() + RETRY_DELAY);

        match result {
            Ok(()) => {
                self.failures = 0;
                self.involves_limits = !self.limits.is_unlimited();
                if self.report(store, None).await {
                    self.repeat_at =
                        self.involves_limits.then(|| Instant::now() + REFRESH_INTERVAL);
                }
            }
            // The guest is migrating, or the row is outdated.
            Err(error) if matches!(error.kind, ErrorKind::Conflict | ErrorKind::Fenced) => {}
            Err(error) => {
                tracing::debug!(vm = %self.instance.vm, %error, "cannot set a guest's rate limits; retrying");
                self.failures = self.failures.saturating_add(1);
                // A driver that restarts fails once.
                if self.involves_limits && self.failures > 1 {
                    self.report(store, Some(error.message)).await;
                }
            }
        }
        self
    }

    /// Reports the first failure, or its end. Returns whether the state has it.
    async fn report(&self, store: &Store, failure: Option<String>) -> bool {
        let instance = &self.instance;
        if instance.rate_limit_failure.is_some() == failure.is_some() {
            return true;
        }

        let report = Report {
            rate_limit_failure: failure.map_or(Patch::Clear, Patch::Set),
            ..Report::new(instance.id, instance.fence, ObservedState::Running)
        };
        store
            .propose_as_node(Command::Instance(InstanceCommand::Report(vec![report])))
            .await
            .is_ok()
    }
}
