//! Reports a host whose VMs could not fail over, because its guard proves nothing. Otherwise the admin would learn that
//! only when the host is lost.

use std::time::Duration;

use domain::{State, host::Fencing, id::HostId};
use guard::FencingLevel;

use crate::{
    context::{LocalHost, NodeContext},
    periodic::PeriodicTask,
};

#[derive(Default)]
pub(crate) struct FailoverProof;

impl PeriodicTask for FailoverProof {
    const NAME: &str = "failover_proof";
    const EVERY: Duration = Duration::from_secs(10);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let state = &context.store.view().state;

        for host in &context.hosts {
            let has_agent = context.fencing_agents.iter().any(|agent| agent.host == host.name);
            let needs_guard =
                !has_agent && state.instances_on(host.id).any(|instance| instance.guarded);
            let gap = if needs_guard {
                broken_guard(state, host).or_else(|| missing_watchdog(state, host.id))
            } else {
                None
            };

            let step = context.problems.host(host, "fail its VMs over if it is lost");
            step.report(gap.map_or(Ok(()), Err));
        }
    }
}

/// Returns the remedy for a configured guard that accepts no deadline. Far hosts send their guards no deadline.
fn broken_guard(state: &State, host: &LocalHost) -> Option<String> {
    let row = state.hosts.get(&host.id)?;
    if host.guard.is_none() || state.is_far(row.node) || row.fencing() != Fencing::None {
        return None;
    }

    let name = &row.name;
    Some(format!(
        "its guard does not work; run `systemctl restart novacron-guard@{name}` there, and then `novacron doctor`"
    ))
}

/// Says why a host's working guard cannot fence it, with the remedy. `None` if it can, or if the host has none.
#[must_use]
pub fn missing_watchdog(state: &State, host: HostId) -> Option<String> {
    let name = &state.hosts.get(&host).filter(|row| row.fencing() == Fencing::Guard)?.name;
    if state.trusts(Fencing::Guard) {
        return None;
    }

    let ttl = Duration::from_millis(state.leases.get(&host)?.ttl_ms);
    if FencingLevel::with_watchdog(ttl) == FencingLevel::Guard {
        let reset = "novacron setting reset host-lease-ttl-ms";
        return Some(format!(
            "its lease is too short for a watchdog; run `{reset}`, and restart its node"
        ));
    }
    Some(format!(
        "its guard has no watchdog; run `systemctl restart novacron-guard@{name}` there, whose journal says why if that \
         does not help"
    ))
}
