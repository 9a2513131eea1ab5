//! The text of an alert, for notifications and the API.

use super::{Alert, AlertState, Signal, Subject, sample::doubts};
use crate::{
    State,
    cost::{Payer, format_cents},
    id::{NodeId, OperationId, ProviderId},
    node::NodeProblemKind,
    vm::redact_hosts,
};

impl State {
    /// Returns the summary of the alert's rule. Until the alert is resolved, it is followed by the current amounts or
    /// reasons, if the signal has any. If the rule was deleted, it says so.
    #[must_use]
    pub fn alert_summary(&self, alert: &Alert) -> String {
        let Some(rule) = self.alert_rules.get(&alert.rule) else {
            return format!("rule {} was deleted", alert.rule);
        };
        let is_open = alert.state != AlertState::Resolved;
        match is_open.then(|| detail(self, rule.signal, &alert.subject)).flatten() {
            Some(detail) if rule.summary.is_empty() => detail,
            Some(detail) => format!("{} ({detail})", rule.summary),
            None => rule.summary.clone(),
        }
    }
}

fn detail(state: &State, signal: Signal, subject: &Subject) -> Option<String> {
    match (signal, subject) {
        (Signal::BudgetUsedPercent, Subject::Project(name)) => {
            Some(format!("project {name}: {}", budget(state, &Payer::Project(name.clone()))?))
        }
        (Signal::BudgetUsedPercent, Subject::Provider(id)) => {
            let name = &state.providers.get(id)?.name;
            Some(format!("provider {name}: {}", budget(state, &Payer::Provider(name.clone()))?))
        }
        (Signal::PricesDoubted, Subject::Provider(id)) => doubt(state, *id),
        (Signal::VmMisplaced, Subject::Vm(id)) => {
            state.misplacement(state.vms.get(id).or_else(|| state.retained_vm(*id))?)
        }
        (Signal::VmBackupOverdue, Subject::Vm(id)) => {
            Some(state.backup_status(state.vms.get(id)?).message).filter(|it| !it.is_empty())
        }
        (Signal::VmReplicaOverdue, Subject::Vm(id)) => {
            Some(state.replica_status(state.vms.get(id)?)?.message).filter(|it| !it.is_empty())
        }
        (Signal::VmBootTestFailed, Subject::Vm(id)) => state.failed_boot_test(*id),
        (Signal::StoreProblem, Subject::Store(name)) => {
            state.store_problem(state.backup_stores.get(name)?)
        }
        (Signal::CredentialDays, Subject::Credential(id)) => {
            let project = state.credentials.get(id)?.scope.project()?;
            Some(format!("it is for project {project}"))
        }
        (Signal::HostPowerFailed, Subject::Host(id)) => {
            state.hosts.get(id)?.power().failure.clone()
        }
        (Signal::HostNetworkProblem, Subject::Host(id)) => {
            state.network_problem(state.hosts.get(id)?)
        }
        (Signal::UnreachablePeers, Subject::Host(id)) => {
            let mut peers = state.unreachable_peers(state.hosts.get(id)?);
            let (first, _) = peers.next()?;
            Some(match peers.count() {
                0 => format!("from host {}", first.name),
                more => format!("from host {} and {more} more", first.name),
            })
        }
        (Signal::VmGroupShort, Subject::VmGroup(id)) => {
            Some(redact_hosts(&state.group_problem(state.vm_groups.get(id)?)?))
        }
        (Signal::VmGroupRolledBack, Subject::VmGroup(id)) => {
            Some(state.vm_groups.get(id)?.rolled_back.as_ref()?.reason.clone())
        }
        (Signal::StandbyOverdue, Subject::Project(name)) => {
            first_few(&state.standby_faults(state.standbys.get(name)?))
        }
        (Signal::RehearsalFindings, Subject::Project(name)) => {
            first_few(&state.rehearsal_faults(state.standbys.get(name)?))
        }
        (Signal::CertificateDays, Subject::Node(_)) => {
            Some("it may be in cluster.toml, or the CA: run `novacron doctor` there".to_owned())
        }
        (Signal::FailingAuditReceivers, Subject::Node(id)) => {
            problems(state, *id, NodeProblemKind::AuditReceiver)
        }
        (Signal::FailingTasks, Subject::Node(id)) => problems(state, *id, NodeProblemKind::Task),
        (Signal::HostProblems, Subject::Host(id)) => {
            problems(state, state.hosts.get(id)?.node, NodeProblemKind::Host(*id))
        }
        // During a migration, either host can report the problem.
        (Signal::VmProblem, Subject::Vm(id)) => {
            state.nodes.keys().find_map(|node| problems(state, *node, NodeProblemKind::Vm(*id)))
        }
        (Signal::UndrivenHosts, Subject::Node(id)) => {
            let hosts = state.nodes.get(id)?.refused_hosts.iter();
            first_few(&hosts.map(|(host, reason)| format!("{host}: {reason}")).collect::<Vec<_>>())
        }
        (Signal::VmTunnelDown, Subject::Vm(id)) => {
            crate::network::tunnel_outage(state, state.vms.get(id)?)
        }
        (Signal::HostReturnHeldUp, Subject::Vm(id)) => {
            Some(state.rented_host_message(state.rented_hosts.get(id)?))
        }
        (Signal::RotationPending, Subject::Cluster) => progress(state, state.rotation()?.operation),
        (Signal::ClusterShutDown, Subject::Cluster) => progress(state, state.shutdown()?.operation),
        _ => None,
    }
}

fn problems(state: &State, node: NodeId, kind: NodeProblemKind) -> Option<String> {
    let problems = state.nodes.get(&node)?.problems.iter().filter(|problem| problem.kind == kind);
    first_few(&problems.map(|problem| problem.message.clone()).collect::<Vec<_>>())
}

fn progress(state: &State, operation: OperationId) -> Option<String> {
    Some(state.operations.get(&operation)?.message.clone()).filter(|message| !message.is_empty())
}

fn first_few(faults: &[String]) -> Option<String> {
    let (shown, rest) = faults.split_at(faults.len().min(3));
    let more = (!rest.is_empty()).then(|| format!("; and {} more", rest.len()));
    (!shown.is_empty()).then(|| redact_hosts(&shown.join("; ")) + &more.unwrap_or_default())
}

/// Describes the use of a budget. It names the next month only if more of that is taken.
fn budget(state: &State, payer: &Payer) -> Option<String> {
    let used = state.budget_use(payer);
    let (budget, currency) = (format_cents(used.budget_micros?), state.currency());
    let (taken, spent) = (format_cents(used.taken_micros), format_cents(used.spent_micros));
    let (code, month, last_day) = (&currency.code, used.month, used.month.days());
    let text = format!(
        "{taken} of {budget} {code} are committed through {month}-{last_day}, {spent} are spent"
    );
    if used.taken_next_micros <= used.taken_micros {
        return Some(text);
    }
    let taken_next = format_cents(used.taken_next_micros);
    Some(format!("{text}; {taken_next} are committed in {}", month.next().name()))
}

/// Gives the reason of the provider's first doubted region, the number of further ones, and the remedy.
fn doubt(state: &State, provider: ProviderId) -> Option<String> {
    let name = &state.providers.get(&provider)?.name;
    let mut doubts = doubts(state, provider);
    let (region, reason) = doubts.next()?;
    let regions = match doubts.count() {
        0 => region.to_owned(),
        more => format!("{region} and {more} more"),
    };
    Some(format!(
        "{regions}: {reason}; if that is right, accept it with `novacron provider update {name}`"
    ))
}
