//! Plays the hosts' part in a plan, so that its next call finds a VM deleted or a volume detached.

use std::collections::BTreeSet;

use domain::{
    Revision,
    envelope::Command,
    event::Change,
    id::VmId,
    instance::{EndReason, Instance, InstanceCommand, ObservedState, Phase, Report},
    operation::Kind,
    principal::Principal,
    table::Row,
    vm::Vm,
};

use super::CallerView;

impl CallerView {
    /// Ends all automatic snapshots in this copy of the state only. The real calls would wait for them.
    pub(in crate::api) fn skip_automatic_snapshots(&mut self) {
        let operations = self.state().unfinished_operations();
        let snapshots = operations.filter(|operation| operation.kind == Kind::Snapshot);

        for vm in snapshots.filter_map(|operation| operation.vm()).collect::<Vec<_>>() {
            self.skip_automatic_snapshot(vm);
        }
    }

    /// Applies the reports that would end the operations which have begun after `since`, to this copy of the state only.
    /// Returns whether one of them is left, because it takes more than a report.
    pub(in crate::api) fn finish_operations(&mut self, since: Revision) -> bool {
        let mut vms = BTreeSet::new();
        let mut operations = BTreeSet::new();
        let events = self.state().events.after(since).into_iter().flatten();
        for change in events.flat_map(|event| &event.changes) {
            if let Change::Vm(Row::Put(vm)) = change {
                vms.insert(vm.id);
            } else if let Change::Operation(Row::Put(operation)) = change {
                operations.insert(operation.id);
            }
        }

        for (node, report) in vms.into_iter().flat_map(|vm| self.reports(vm)).collect::<Vec<_>>() {
            // After a refusal, the operation is left.
            let _ =
                self.apply(node, None, Command::Instance(InstanceCommand::Report(vec![report])));
        }

        let mut rows = operations.iter().filter_map(|id| self.state().operations.get(id));
        rows.any(|operation| !operation.status.is_final())
    }

    /// Returns the reports about a VM's instances, each with the node that would send it.
    fn reports(&self, id: VmId) -> Vec<(Principal, Report)> {
        let state = self.state();
        let Some(vm) = state.vms.get(&id) else { return Vec::new() };

        let operation = vm.operation.and_then(|operation| state.operations.get(&operation));
        let is_foreseeable = operation
            .is_none_or(|row| [Kind::Delete, Kind::Attach, Kind::Detach].contains(&row.kind));
        if !is_foreseeable {
            return Vec::new();
        }

        let instances = state.instance_of(id).into_iter().chain(state.secondary_of(id));
        let reports = instances.filter_map(|instance| {
            let node = state.hosts.get(&instance.host)?.node;
            Some((Principal::Node(node), report(vm, instance)?))
        });
        reports.collect()
    }
}

/// Returns the report of a host that has released the instance, or has changed its disks and NICs.
fn report(vm: &Vm, instance: &Instance) -> Option<Report> {
    let observed = |state| Report::new(instance.id, instance.fence, state);
    if vm.deleting {
        return Some(Report { released: true, ..observed(ObservedState::Absent) });
    }

    let as_before = match instance.phase {
        Phase::Ready => ObservedState::Ready,
        Phase::Running => ObservedState::Running,
        Phase::Paused => ObservedState::Paused,
        Phase::Stopped => ObservedState::Stopped(instance.ended.unwrap_or(EndReason::Shutdown)),
        Phase::Reserved | Phase::Failed | Phase::Arrived | Phase::Yielded => return None,
    };
    (instance.changes < vm.changes).then(|| Report { changes: vm.changes, ..observed(as_before) })
}
