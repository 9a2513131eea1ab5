//! The beginning of a run. One entry isolates or activates all copies, so that the project is never split.

use std::sync::Arc;

use super::{
    Inbound, Notification, PlannedVm, Run, RunKind, RunVm, Standby, VmProgress, find, isolation,
};
use crate::{
    Draft, State,
    id::VmId,
    limit,
    name::Name,
    rejected::{Reason, Rejected},
    remote::{self, Content},
    vm::Vm,
};

/// A source that has sent its plan within this time is not off, milliseconds. It sends one every 10 s.
const SILENCE_MS: u64 = 15_000;

impl Standby {
    /// Refuses until the last run has ended, and its VMs are back on their networks.
    pub(super) fn ensure_no_run(&self, state: &State) -> Result<(), Rejected> {
        let project = &self.project;
        let isolated = state.vms_in(project).find(|vm| vm.isolation().is_some() && !vm.deleting);
        let message = match (self.current_run(), isolated) {
            (Some(run), _) => {
                format!(
                    "the {} of project {project} has not ended; wait for that",
                    run.kind.as_str()
                )
            }
            (None, Some(vm)) if !self.runs.is_empty() => format!(
                "VM {} is still leaving a rehearsal; wait until its host has reset it, or delete it",
                vm.name
            ),
            (None, _) => return Ok(()),
        };
        Err(Rejected::new(Reason::VmBusy, message))
    }

    /// Whether a window for rehearsals has begun since the last one. No handler may call it.
    #[must_use]
    pub fn is_rehearsal_due(&self, state: &State) -> bool {
        let Some(inbound) = self.inbound.as_ref().filter(|it| has_copies(state, self, it)) else {
            return false;
        };
        let edge =
            inbound.plan.rules.rehearsals.as_ref().and_then(|it| it.last_edge(state.last_wall_ms));
        edge.is_some_and(|it| it.on && it.wall_ms > inbound.rehearsed_wall_ms)
            && self.ensure_no_run(state).is_ok()
    }
}

pub(super) fn has_copies(state: &State, row: &Standby, inbound: &Inbound) -> bool {
    state.standby_vms(row, inbound).any(|(_, copy)| copy.is_some())
}

fn find_inbound(state: &State, project: &Name) -> Result<(Standby, Arc<Inbound>), Rejected> {
    let row = find(state, project)?;
    if let Some(inbound) = row.inbound.clone().filter(|it| has_copies(state, &row, it)) {
        return Ok((row, inbound));
    }
    let remedy = match &row.outbound {
        Some(outbound) => format!("run this in cluster {}", state.peer_name(&outbound.to)),
        None => "see `novacron standby get`".to_owned(),
    };
    let message = format!("this cluster has no standby copies of project {project}; {remedy}");
    Err(Rejected::new(Reason::VmState, message))
}

pub(super) fn rehearsal(draft: &mut Draft, project: &Name) -> Result<(), Rejected> {
    let (mut row, inbound) = find_inbound(draft.state(), project)?;
    row.ensure_no_run(draft.state())?;
    row.inbound =
        Some(Arc::new(Inbound { rehearsed_wall_ms: draft.wall_ms(), ..Inbound::clone(&inbound) }));
    let detection_s = inbound.plan.claim.as_ref().map_or(0, |claim| claim.ttl_s);
    begin(draft, row, RunKind::Rehearsal, detection_s, |draft, row, planned, vm| {
        match planned.is_running {
            true => isolation::isolate(draft, row, vm),
            false => Ok(()),
        }
    });
    Ok(())
}

pub(super) fn failover(draft: &mut Draft, project: &Name, force: bool) -> Result<(), Rejected> {
    let (row, _) = find_inbound(draft.state(), project)?;
    if !force {
        ensure_source_is_silent(draft.state(), project, None)?;
    }
    take_over(draft, row, 0);
    Ok(())
}

/// Refuses a user's takeover of a project, or of one of its VMs, while the source says that it runs them.
pub(crate) fn ensure_source_is_silent(
    state: &State,
    project: &Name,
    vm: Option<VmId>,
) -> Result<(), Rejected> {
    let inbound = state.standbys.get(project).and_then(|row| row.inbound.as_ref());
    let lists = |it: &&Arc<Inbound>| vm.is_none_or(|id| it.plan.vms.iter().any(|vm| vm.id == id));
    let Some(inbound) = inbound.filter(lists) else { return Ok(()) };
    let silent_ms = state.now_ms.saturating_sub(inbound.received_ms);
    if silent_ms >= SILENCE_MS {
        return Ok(());
    }
    let (cluster, seconds) = (&inbound.plan.cluster, silent_ms / 1_000);
    let message = format!(
        "cluster {cluster} was running {seconds} s ago; run `novacron standby switchover` there, which loses nothing"
    );
    Err(Rejected::new(Reason::VmState, message))
}

/// Begins a failover. The source's guests have ended.
pub(super) fn take_over(draft: &mut Draft, row: Standby, detection_s: u32) {
    begin(draft, row, RunKind::Failover, detection_s, |draft, _, _, vm| {
        remote::take_over(draft, vm, vm.remote_term().after_takeover())
    });
}

/// Begins a run if the plan hands over copies that are still passive.
pub(super) fn switchover(draft: &mut Draft, project: &Name) -> Result<(), Rejected> {
    let (state, row) = (draft.state(), find(draft.state(), project)?);
    let Some(inbound) = row.inbound.clone() else { return Ok(()) };
    let is_handed_over = |vm: &Vm| {
        inbound.plan.handed_over.contains(&(vm.id, vm.remote_term())) && vm.incoming().is_some()
    };
    if state.standby_vms(&row, &inbound).any(|(_, copy)| copy.is_some_and(|vm| is_handed_over(vm)))
    {
        begin(draft, row, RunKind::Switchover, 0, |draft, _, _, vm| match is_handed_over(vm) {
            true => remote::take_over(draft, vm, vm.remote_term()),
            false => Err("it was not handed over".to_owned()),
        });
    }
    Ok(())
}

/// Adds a run, which replaces an unfinished one. `prepare` gets each usable copy.
fn begin(
    draft: &mut Draft,
    mut row: Standby,
    kind: RunKind,
    detection_s: u32,
    prepare: impl Fn(&mut Draft, &mut Standby, &PlannedVm, &Vm) -> Result<(), String>,
) {
    let Some(inbound) = row.inbound.clone() else { return };
    let (state, wall_ms) = (draft.state(), draft.wall_ms());
    let planned = state.standby_vms(&row, &inbound).map(|(planned, copy)| (planned, copy.cloned()));
    let mut vms = Vec::new();
    for (planned, copy) in planned.collect::<Vec<_>>() {
        let checkpoint = copy.as_ref().and_then(|vm| draft.state().newest_checkpoint(vm.id));
        let age_s = checkpoint.map(|it| wall_ms.saturating_sub(it.created_wall_ms) / 1_000);
        let result = match copy {
            Some(vm) => prepare(draft, &mut row, planned, &vm),
            None if planned.problem.is_empty() => Err("it has no copy".to_owned()),
            None => Err(format!("it has no copy: {}", planned.problem)),
        };
        let progress = match result {
            Ok(()) if planned.is_running => VmProgress::Waiting,
            Ok(()) => VmProgress::Stopped,
            Err(reason) => VmProgress::Failed(limit::truncate(&reason)),
        };
        let age_s = age_s.map(|age_s| if kind == RunKind::Switchover { 0 } else { age_s });
        vms.push(RunVm { id: planned.id, name: planned.name.clone(), age_s, progress });
    }
    let now_ms = draft.state().now_ms;
    if let Some(last) = row.runs.last_mut().filter(|run| run.took_ms.is_none()) {
        Arc::make_mut(last).cancel(now_ms);
    }
    row.runs.push(Arc::new(Run {
        number: row.runs.last().map_or(1, |run| run.number.saturating_add(1)),
        kind,
        detection_s,
        begun_ms: now_ms,
        begun_wall_ms: wall_ms,
        rules: inbound.plan.rules.clone(),
        vms,
        took_ms: None,
        is_cancelled: false,
        notification: if kind == RunKind::Rehearsal {
            Notification::None
        } else {
            Notification::Pending
        },
    }));
    row.runs.drain(..row.runs.len().saturating_sub(limit::STANDBY_RUNS_MAX));
    draft.put(row);
}

impl State {
    /// The VMs of a plan that are not active here, each with its copy if that can start.
    pub(super) fn standby_vms<'a, 'b>(
        &'a self,
        row: &Standby,
        inbound: &'b Inbound,
    ) -> impl Iterator<Item = (&'b PlannedVm, Option<&'a Arc<Vm>>)> + use<'a, 'b> {
        let project = row.project.clone();
        inbound.plan.vms.iter().filter_map(move |planned| {
            let vm = self.vms.get(&planned.id).filter(|vm| vm.project == project && !vm.deleting);
            let Some(vm) = vm else { return Some((planned, None)) };
            let can_start = vm.passive().filter(|_| vm.handover().is_none())?.content
                != Content::Unknown
                && planned.is_copied
                && self.newest_checkpoint(vm.id).is_some();
            Some((planned, can_start.then_some(vm)))
        })
    }
}
