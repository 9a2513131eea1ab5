//! Powers this node's own machine off when its host falls asleep.

use std::time::Duration;

use domain::host::{Host, PowerCommand};
use raft_store::{Consistency, Store};
use tokio::time::Instant;

use crate::{
    context::{LocalHost, NodeContext, PowerPrograms},
    host::with_timeout,
    periodic::PeriodicTask,
    power_program::{self, propose},
};

#[derive(Default)]
pub(crate) struct PowerOff {
    /// The start of the last drain for which the machine has passed its first check.
    checked_drain_ms: Option<u64>,
    /// Whether the off program was run. A restart of the node runs it again.
    has_tried: bool,
    /// Its failure, until the cluster has recorded it.
    unreported: Option<String>,
}

impl PeriodicTask for PowerOff {
    const NAME: &str = "power_off";
    const EVERY: Duration = Duration::from_secs(2);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let store = &context.store;
        // A node with several hosts never sleeps.
        let [local] = context.hosts.as_slice() else { return };
        let (host, is_due) = {
            let state = &store.view().state;
            let Some(host) = state.hosts.get(&local.id) else { return };
            let is_ours = host.node == store.node() && host.boot() == Some(local.boot);
            if !is_ours {
                return;
            }
            (host.clone(), host.is_emptying() && state.power_off_refusal(host).is_none())
        };
        let programs = context.power_programs_of(&local.name);
        if host.power().has_off_program != programs.is_some() {
            propose(store, host.id, PowerCommand::OffProgram(programs.is_some())).await;
        }
        let Some(programs) = programs else { return };
        let drain_ms = Some(host.power().since_ms);
        if host.is_emptying() && (is_due || self.checked_drain_ms != drain_ms) {
            match check_machine(local, programs).await {
                Err(failure) => {
                    propose(store, host.id, PowerCommand::OffFailed(host.fence, failure)).await;
                }
                Ok(()) if is_due => give_up_lease(store, &host).await,
                Ok(()) => self.checked_drain_ms = drain_ms,
            }
        } else if host.is_asleep() {
            // The view may be old, but a boot that has fallen asleep never has guests again.
            if !std::mem::replace(&mut self.has_tried, true) {
                self.unreported = Some(power_off(local, programs).await);
            }
            if let Some(failure) = self.unreported.clone()
                && propose(store, host.id, PowerCommand::OffFailed(host.fence, failure)).await
            {
                self.unreported = None;
            }
        }
    }
}

/// Checks the conditions that the cluster's state does not show.
async fn check_machine(local: &LocalHost, programs: &PowerPrograms) -> Result<(), String> {
    let program = &programs.off.program;
    rustix::fs::access(program, rustix::fs::Access::EXEC_OK).map_err(|error| {
        format!("cannot run {}: {error}; install it, or correct power.off", program.display())
    })?;
    let foreign = with_timeout(local.driver.foreign()).await;
    let foreign = foreign.map_err(|error| format!("its driver does not respond: {error}"))?;
    match foreign.iter().find(|vm| vm.running) {
        Some(vm) => Err(format!("it runs the foreign VM {}; stop or adopt it", vm.name)),
        None => Ok(()),
    }
}

async fn give_up_lease(store: &Store, host: &Host) {
    // The leader may have given this node a vote just before the drain began. It gives none during it.
    let is_current = store.read(Consistency::Linearizable).await.is_ok();
    if is_current && !store.status().voters.contains(&store.node()) {
        propose(store, host.id, PowerCommand::PoweringOff(host.fence)).await;
    }
}

/// Runs the off program. Returns the failure if this process is still alive after the program's timeout.
async fn power_off(local: &LocalHost, programs: &PowerPrograms) -> String {
    let PowerPrograms { host, off, timeout, .. } = programs;
    let mut result = check_machine(local, programs).await;
    if result.is_ok() {
        tracing::info!(%host, program = %off.program.display(), "the host sleeps; powering this machine off");
        let deadline = Instant::now() + *timeout;
        result = power_program::run(host, &off.program, &off.arguments, *timeout).await;
        // An error proves nothing yet: the shutdown may have killed the program.
        tokio::time::sleep_until(deadline).await;
    }
    let why = result.err().unwrap_or_else(|| "its off program had no effect".to_owned());
    tracing::error!(%host, why, "this machine did not power off; it gets no VMs until it is rebooted");
    format!("it did not power off, and gets no VMs until you reboot it: {why}")
}
