//! Probes, which check whether hosts' drivers respond.

use super::{Class, Kind, Operation, Status, StepName, Subject, kind, lifecycle, open, parent};
use crate::{
    Draft,
    id::{HostId, OperationId},
    limit,
    principal::Principal,
    rejected::{Reason, Rejected, Violation},
};

/// Opens the parent operation and a child for each host.
pub(super) fn begin(
    draft: &mut Draft,
    id: OperationId,
    class: Class,
    hosts: Vec<(HostId, OperationId)>,
) -> Result<(), Rejected> {
    match class {
        Class::MonitoringAlerts | Class::CostAnalysis => {}
        Class::VmOperations | Class::Migrations => {
            let message = "must be monitoring-alerts or cost-analysis";
            return Rejected::check_violations(vec![Violation::new("class", message)]);
        }
    }
    if hosts.is_empty() || hosts.len() > limit::BATCH_MAX {
        let message = format!("must be 1 to {} hosts", limit::BATCH_MAX);
        return Rejected::check_violations(vec![Violation::new("hosts", message)]);
    }
    let parent_probe =
        open::open_for_subject(draft, id, Kind::Probe, class, Subject::Cluster, None)?;
    let parent_probe = parent_probe.at_step(StepName::Ask, draft.wall_ms());
    let parent_probe = Operation { status: Status::Running, ..parent_probe };
    open::add(draft, parent_probe.clone());
    for (host, child) in hosts {
        let found = draft.state().hosts.get(&host);
        let found = found.ok_or_else(|| Rejected::not_found("host", host))?;
        let ready = found.is_reachable();
        let subject = Subject::Host { id: host, name: found.name.clone() };
        let opened = open::open_for_subject(draft, child, Kind::Probe, class, subject, None)?;
        open::add(draft, Operation { ready, ..opened }.child_of(&parent_probe));
    }
    draft.reply_operation(id);
    Ok(())
}

/// Records the result of probing a driver.
pub(super) fn record_result(
    draft: &mut Draft,
    id: OperationId,
    result: Result<u64, String>,
) -> Result<(), Rejected> {
    let Principal::Node(node) = *draft.principal() else {
        return Err(Rejected::new(Reason::PermissionDenied, "only nodes can report probes"));
    };
    let state = draft.state();
    let Some(child) = state.operations.get(&id).cloned() else {
        return Err(Rejected::not_found("operation", id));
    };
    let probed_host = child.host().and_then(|host| state.hosts.get(&host));
    if child.kind != Kind::Probe
        || child.status != Status::Running
        || probed_host.is_none_or(|host| host.node != node)
    {
        return Err(Rejected::new(Reason::Fenced, "no operation is waiting for this answer"));
    }
    match result {
        Ok(took_ms) => lifecycle::end(draft, id, Status::Done, format!("answered in {took_ms} ms")),
        Err(reason) => {
            let (failures, message) = (child.failures + 1, limit::truncate(&reason));
            let child =
                Operation { failures, message: message.clone(), ..Operation::clone(&child) };
            draft.put(child);
            if failures >= kind::PROBE_RETRIES {
                lifecycle::end(draft, id, Status::Stuck, message);
            }
        }
    }
    Ok(())
}

/// Updates a host's probes when its reachability changes. They wait while it is unreachable.
pub(crate) fn reachability_changed(draft: &mut Draft, host: HostId, ready: bool) {
    let children = draft.state().unfinished_on_host(host).filter(|child| child.kind == Kind::Probe);
    for child in children.map(|child| Operation::clone(child)).collect::<Vec<_>>() {
        let status = if ready { child.status } else { Status::Queued };
        draft.put(Operation { ready, status, ..child });
    }
}

/// Ends the operations of a removed host. Its drain counts as done, since the host was empty.
pub(crate) fn host_removed(draft: &mut Draft, host: HostId, drain: Option<OperationId>) {
    if let Some(drain) = drain {
        parent::finish_drain(draft, host, drain, Status::Done, "");
    }
    let remaining: Vec<_> = draft.state().unfinished_on_host(host).map(|row| row.id).collect();
    for id in remaining {
        lifecycle::end(draft, id, Status::RolledBack, "the host was removed".to_owned());
    }
}
