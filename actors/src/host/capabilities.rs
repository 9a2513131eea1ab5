//! Reports the CPUs that a host can give its guests, and the capabilities of its driver.

use std::{collections::BTreeSet, time::Duration};

use domain::{State, envelope::Command, host::Capability, vm::Cpus};
use tokio::time::Instant;

use super::{HostState, sweep::ask};

/// Interval between checks of the driver, in case another hypervisor was installed.
const CHECK_INTERVAL: Duration = Duration::from_secs(600);

/// The driver's answers, or the reasons why it gave none.
pub(super) struct Answers {
    cpus: Result<Cpus, String>,
    lacks: Result<BTreeSet<Capability>, String>,
}

impl HostState {
    /// Asks and reports after the actor's start, after a change of the protocol, and at an interval.
    pub(super) async fn check_capabilities(&mut self, state: &State) {
        let is_due = Instant::now() >= self.next_driver_check
            || self.checked_protocol != state.protocol_version;
        if is_due {
            let answers = self.ask_capabilities().await;
            self.report_capabilities(state, answers).await;
        }
    }

    /// May take seconds.
    pub(super) async fn ask_capabilities(&self) -> Answers {
        let driver = &self.context.host.driver;
        let (cpus, lacks) = tokio::join!(ask(driver.cpus()), ask(driver.lacks()));
        Answers { cpus, lacks }
    }

    /// Reports the answers that differ from the state.
    pub(super) async fn report_capabilities(&mut self, state: &State, answers: Answers) {
        let (host, Answers { cpus, lacks }) = (&self.context.host, answers);
        let Some(row) = state.hosts.get(&host.id) else { return };
        let failure = lacks.as_ref().err().or(cpus.as_ref().err()).cloned();
        let activity = "get the CPUs or capabilities of the host's driver, so the host may get no VMs that need them";
        self.context.step(activity).report(failure.as_ref().map_or(Ok(()), Err));

        let capabilities = lacks.map(|lacks| row.capability_reports(&lacks));
        let cpus = cpus.ok().and_then(|cpus| row.cpu_report(cpus));
        for command in cpus.into_iter().chain(capabilities.unwrap_or_default()) {
            if let Err(error) = self.context.store.propose_as_node(Command::Host(command)).await {
                tracing::debug!(host = %host.name, %error, "cannot report the capabilities of the host's driver");
                return;
            }
        }
        if failure.is_none() {
            self.next_driver_check = Instant::now() + CHECK_INTERVAL;
            self.checked_protocol = state.protocol_version;
        }
    }
}
