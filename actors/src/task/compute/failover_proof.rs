//! Reports a host whose VMs could not fail over, because its guard proves nothing. Otherwise the admin would learn that
//! only when the host is lost.

use std::time::Duration;

use domain::{State, host::Fencing, id::HostId};
use guard::FencingLevel;

use crate::{context::NodeContext, periodic::PeriodicTask};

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
            let gap = missing_watchdog(state, host.id).filter(|_| !has_agent);
            let gap = gap.filter(|_| state.instances_on(host.id).any(|instance| instance.guarded));

            let step = context.problems.host(host, "fail its VMs over if it is lost");
            step.report(gap.map_or(Ok(()), Err));
        }
    }
}

/// Says why a host's guard is no proof, and how to mend that. `None` if it is one, or if the host has no guard.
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
