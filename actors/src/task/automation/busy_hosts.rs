//! Plans a round of rebalancing each minute, and proposes its migrations. If none helps a host, it wakes another, or
//! advises adding one.

use std::{collections::BTreeMap, time::Duration};

use domain::{
    State,
    advice::{AdviceCommand, AdviceMode, AdviceSubject},
    envelope::Command,
    host::{Host, HostCommand, PowerCommand},
    id::HostId,
    resting::Automation,
};
use planner::rebalance::{Loads, Relief, rebalance};

use crate::{
    cluster_loads,
    context::{NodeContext, new_seed},
    periodic::{PeriodicTask, RunsOn},
};

/// The rounds in a row without a migration that helps, before a host counts as stuck. A short burst wakes no host.
const STUCK_ROUNDS: u32 = 5;

#[derive(Default)]
pub(crate) struct BusyHosts {
    /// For each host that the last round could not help, the number of such rounds in a row.
    unhelped_rounds: BTreeMap<HostId, u32>,
}

impl PeriodicTask for BusyHosts {
    const NAME: &str = "busy_hosts";
    const EVERY: Duration = Duration::from_secs(60);
    const ON: RunsOn = RunsOn::Leader;

    async fn run(&mut self, context: &NodeContext) {
        let state = context.store.view().state.clone();

        // A round without loads withdraws the proposals, which no round would check again.
        let loads = match state.rebalance_mode() {
            AdviceMode::Off => Loads::default(),
            _ if state.rests(Automation::Rebalancing) => Loads::default(),
            AdviceMode::Advise | AdviceMode::Apply => {
                cluster_loads(&context.store, &context.monitor, &state).await
            }
        };

        // The state may have changed while the nodes responded.
        let state = context.store.view().state.clone();
        for command in self.commands(&state, rebalance(&state, &loads)) {
            let result = context.store.propose_as_node(command).await;
            context.problems.task(Self::NAME, "relieve a busy host").report_proposal(result);
        }
    }
}

impl BusyHosts {
    fn commands(&mut self, state: &State, reliefs: Vec<Relief>) -> Vec<Command> {
        let (unhelped, mut reliefs): (Vec<_>, Vec<_>) =
            reliefs.into_iter().partition(|it| it.moves.is_empty());
        let rounds =
            |host| self.unhelped_rounds.get(host).map_or(1, |rounds| rounds.saturating_add(1));
        self.unhelped_rounds = unhelped.iter().map(|it| (it.host, rounds(&it.host))).collect();

        // A new leader has not counted the rounds, and must not withdraw the advice of the last one.
        let has_advice = |host| {
            let mut proposed = state.proposed_reliefs().map(|it| &it.proposal.change);
            proposed.any(|it| it.subject() == AdviceSubject::Host(host) && it.moves().is_empty())
        };
        let is_stuck =
            |it: &Relief| self.unhelped_rounds[&it.host] >= STUCK_ROUNDS || has_advice(it.host);
        let stuck: Vec<Relief> = unhelped.into_iter().filter(is_stuck).collect();

        let applies = state.rebalance_mode() == AdviceMode::Apply;
        let wake = stuck.iter().filter(|_| applies).find_map(|relief| wake_for(state, relief.host));
        let gets_host = wake.is_some() || state.hosts_changing_power().any(Host::is_waking);
        if !gets_host {
            reliefs.extend(stuck);
        }
        wake.into_iter().chain(store(state, &reliefs)).collect()
    }
}

/// Returns the commands that replace the proposed reliefs, and apply the new ones if the setting says so.
fn store(state: &State, reliefs: &[Relief]) -> Vec<Command> {
    let applies = state.rebalance_mode() == AdviceMode::Apply;
    let mut outdated = Vec::from_iter(state.proposed_reliefs());
    let mut commands = Vec::new();
    for relief in reliefs {
        let proposal = Box::new(relief.proposal());
        let is_stored = outdated.iter().any(|advice| advice.proposal.change == proposal.change);
        outdated.retain(|it| it.proposal.change.subject() != AdviceSubject::Host(relief.host));

        let begins = applies && !relief.moves.is_empty();
        if (begins || !is_stored) && !state.is_dismissed(&proposal.change) {
            commands.push(Command::Advice(AdviceCommand::Relieve { proposal, seed: new_seed() }));
        }
    }

    if !outdated.is_empty() {
        let withdrawn = outdated.iter().map(|advice| advice.id).collect();
        commands.push(Command::Advice(AdviceCommand::Store { proposals: Vec::new(), withdrawn }));
    }
    commands
}

fn wake_for(state: &State, busy: HostId) -> Option<Command> {
    let host = planner::place::host_to_wake_for(state, busy)?;
    let reason = format!("host {} is busy", state.hosts.get(&busy)?.name);
    Some(Command::Host(HostCommand::Power(host, PowerCommand::WakeFor(reason))))
}
