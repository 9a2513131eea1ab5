//! The standby site's response, which the source gets with each plan. It alone confirms or ends the right to run a VM.

use std::{collections::BTreeMap, sync::Arc};

use super::{CopyReport, Standby, StandbyCommand};
use crate::{
    Fence, State,
    envelope::Command,
    id::{OperationId, VmId},
    remote::{PeerVm, RemoteCommand, Right, Term},
    vm::Vm,
};

impl State {
    /// The VMs that the standby site may have taken over. A label does not take a VM out of these.
    pub fn vms_to_confirm<'a>(&'a self, row: &'a Standby) -> impl Iterator<Item = &'a Arc<Vm>> {
        self.vms_in(&row.project).filter(|vm| {
            vm.remote_term() > Term::default()
                && !vm.deleting
                && (vm.passive().is_none() || vm.handover().is_some())
        })
    }

    /// Returns the commands that follow from a response. This state must be from before the question. `there` may lack
    /// the VMs that the standby site has not taken over, and `has_plan` says whether it has accepted this state's plan.
    pub fn follow_response(
        &self,
        row: &Standby,
        there: &BTreeMap<VmId, PeerVm>,
        has_plan: bool,
        new_operation: &mut dyn FnMut() -> OperationId,
    ) -> Vec<Command> {
        let Some(to) = row.outbound.as_ref().map(|it| &it.to) else { return Vec::new() };
        let commands = self.vms_to_confirm(row).filter_map(|vm| {
            let there = there.get(&vm.id);
            let report = match self.right_to_run(vm, to, there) {
                Right::Lost => {
                    let PeerVm { term, snapshots, .. } = there?.clone();
                    let (vm, peer, operation) = (vm.id, self.peer_name(to), new_operation());
                    let command = RemoteCommand::Yield { vm, peer, term, snapshots, operation };
                    return Some(Command::Remote(command));
                }
                Right::Kept => self.confirmation(vm, has_plan)?,
                Right::Returned => CopyReport::Refused(there?.term, String::new()),
                Right::Disputed(reason) => CopyReport::Stalled(reason),
            };
            let known = vm.replication()?.problem.as_ref();
            let is_known = matches!(&report, CopyReport::Stalled(it) if Some(it) == known);
            let (term, lease) =
                (vm.remote_term(), self.host_of(vm).map_or(Fence::ZERO, |it| it.fence));
            let command = StandbyCommand::Report { vm: vm.id, term, lease, report };
            (!is_known).then_some(Command::Standby(command))
        });
        commands.collect()
    }

    /// The report about a VM that the standby site has not taken over, if the log needs one.
    fn confirmation(&self, vm: &Vm, has_plan: bool) -> Option<CopyReport> {
        let replication = vm.replication()?;
        if has_plan && self.is_leaving_standby(vm) {
            return Some(CopyReport::Unlisted);
        }
        let has_old_problem = replication.sending.is_none() && replication.problem.is_some();
        (self.awaits_standby(vm) || has_old_problem).then_some(CopyReport::Confirmed)
    }
}
