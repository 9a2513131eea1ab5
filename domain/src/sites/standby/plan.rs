//! The plan: all that the standby site must know to start a project without its source. It travels as JSON.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{
    Claim, Inbound, Rules, Standby, Switchover, find, find_or_new, start, switchover, witness,
};
use crate::{
    Draft, Revision, State,
    id::{ClusterId, VmId},
    limit,
    name::Name,
    project,
    rejected::{Reason, Rejected},
    remote::{self, Destination, Term},
    vm::{Desired, Vm},
};

/// A source's rules and VMs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The source cluster's id, and its project.
    pub source: (ClusterId, Name),
    /// The source cluster's name.
    pub cluster: Name,
    /// The source's revision, which orders its plans.
    pub revision: Revision,
    /// The objectives and checks.
    pub rules: Arc<Rules>,
    /// How long to keep the copy of a VM that is no longer listed, seconds.
    pub keep_s: u32,
    /// The VMs that are active at the source, by name.
    pub vms: Vec<PlannedVm>,
    /// The VMs of a committed switchover, each with the term of its last round.
    pub handed_over: Vec<(VmId, Term)>,
    /// Set if the standby site may fail over by itself.
    pub claim: Option<Claim>,
}

/// A VM in a plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedVm {
    /// The VM's id.
    pub id: VmId,
    /// The VM's name.
    pub name: Name,
    /// The term of the latest takeover that the source knows.
    pub takeover: Term,
    /// Whether a run starts it.
    pub is_running: bool,
    /// Whether the source knows that it has a copy. Only then does the source ask before it starts the guest.
    pub is_copied: bool,
    /// Why its copy is not updated; can be empty.
    pub problem: String,
}

impl State {
    /// The name of the provider that is the other cluster.
    #[must_use]
    pub fn peer_name(&self, to: &Destination) -> Name {
        self.providers.get(&to.provider).map_or_else(|| to.project.clone(), |it| it.name.clone())
    }

    /// The plan for a project's standby site.
    #[must_use]
    pub fn plan(&self, row: &Standby) -> Option<Plan> {
        const PROBLEM_BYTES_MAX: usize = 300;
        let (outbound, cluster) = (row.outbound.as_ref()?, self.cluster.as_ref()?);
        let planned = |vm: &Arc<Vm>| PlannedVm {
            id: vm.id,
            name: vm.name.clone(),
            takeover: vm.remote_term().takeover(),
            is_running: vm
                .handover()
                .map_or(matches!(vm.desired, Desired::Running | Desired::Paused), |it| {
                    it.was_running
                }),
            is_copied: vm.replication().is_some_and(|it| it.delivered.is_some()),
            problem: limit::truncate_to(&self.copy_problem(vm), PROBLEM_BYTES_MAX),
        };
        let vms = self.vms_in(&row.project).filter(|vm| self.belongs_in_standby(vm));
        let is_committed = outbound.switchover == Some(Switchover::Committed);
        let handed_over = is_committed.then(|| switchover::handed_over(self, &row.project));
        Some(Plan {
            source: (cluster.id, row.project.clone()),
            cluster: cluster.name.clone(),
            revision: self.revision(),
            rules: outbound.rules.clone(),
            keep_s: outbound.to.keep_s,
            claim: row.lease().filter(|it| !it.is_withdrawn).map(|it| it.claim.clone()),
            vms: vms.take(limit::STANDBY_VMS_MAX).map(planned).collect(),
            handed_over: handed_over.iter().flatten().map(|vm| (vm.id, vm.remote_term())).collect(),
        })
    }
}

pub(super) fn receive(draft: &mut Draft, project: &Name, plan: Plan) -> Result<(), Rejected> {
    project::offers_for_caller(draft, project)?;
    plan.rules.validate()?;
    if plan.vms.len().max(plan.handed_over.len()) > limit::STANDBY_VMS_MAX {
        return Err(Rejected::new(Reason::TooLarge, "the plan has too many VMs"));
    }
    let (mut row, wall_ms) = (find_or_new(draft.state(), project), draft.wall_ms());
    let old = row.inbound.take();
    if let Some(other) = old.as_ref().filter(|it| it.plan.source != plan.source) {
        let cluster = &other.plan.cluster;
        let message = format!(
            "project {project} is a standby for cluster {cluster}; delete that standby, or choose another project"
        );
        return Err(Rejected::new(Reason::NameTaken, message));
    }
    if old.as_ref().is_some_and(|it| it.plan.revision > plan.revision) {
        return Ok(());
    }
    witness::check_claim(draft.state(), project, &plan)?;
    remote::check_planned_witness(draft.state(), project, plan.claim.as_ref())?;
    let unlisted = expire_unlisted(draft, project, &plan, old.as_deref());
    let inbound = Inbound {
        plan,
        received_ms: draft.state().now_ms,
        received_wall_ms: wall_ms,
        witness_problem: old.as_ref().and_then(|it| it.witness_problem.clone()),
        rehearsed_wall_ms: old.map_or(wall_ms, |it| it.rehearsed_wall_ms),
        unlisted,
    };
    row.inbound = Some(Arc::new(inbound));
    draft.put(row);
    start::switchover(draft, project)
}

/// Deletes the copies that have not been listed for the plan's time. Returns the other unlisted ones.
fn expire_unlisted(
    draft: &mut Draft,
    project: &Name,
    plan: &Plan,
    old: Option<&Inbound>,
) -> BTreeMap<VmId, u64> {
    let (state, now_ms) = (draft.state(), draft.state().now_ms);
    let since_ms = |vm: VmId| old.and_then(|it| it.unlisted.get(&vm).copied()).unwrap_or(now_ms);
    let copies = state.vms_in(project).filter(|vm| {
        vm.incoming().is_some_and(|it| it.is_standby)
            && vm.passive().is_some_and(|it| it.peer == plan.cluster)
            && plan.vms.iter().all(|it| it.id != vm.id)
            && !vm.deleting
    });
    let mut unlisted: BTreeMap<_, _> = copies.map(|vm| (vm.id, since_ms(vm.id))).collect();
    // A new VM's copy can arrive before the plan that lists it.
    let keep_ms = u64::from(plan.keep_s.max(60)) * 1_000;
    unlisted
        .retain(|vm, since_ms| now_ms < *since_ms + keep_ms || !remote::discard_copy(draft, *vm));
    unlisted
}

pub(super) fn record_sent(
    draft: &mut Draft,
    project: &Name,
    result: Result<Vec<(VmId, Term)>, String>,
) -> Result<(), Rejected> {
    let old = find(draft.state(), project)?;
    let mut row =
        old.with_outbound(|it| it.problem = result.as_ref().err().map(|it| limit::truncate(it)));
    let vms = switchover::handed_over(draft.state(), project);
    let has_all =
        |sent: &Vec<(VmId, Term)>| vms.iter().all(|vm| sent.contains(&(vm.id, vm.remote_term())));
    if row.switchover() == Some(Switchover::Committed) && result.as_ref().is_ok_and(has_all) {
        row = row.with_outbound(|it| it.switchover = None);
        vms.iter().for_each(|vm| draft.put(vm.with_remote(|remote| remote.replication = None)));
    }
    if row != old {
        draft.put(row);
    }
    Ok(())
}
