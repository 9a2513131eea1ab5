//! The copying of each VM at the source, in rounds. Every round has a new term and sends one checkpoint.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{EXEMPT_LABEL, Handover, find, lease};
use crate::{
    Draft, Feature, Fence, State,
    disk::Layer,
    id::VmId,
    limit,
    name::Name,
    reconcile::Recheck,
    reference::{OnDelete, References, Target},
    rejected::{Reason, Rejected},
    remote::{self, Term},
    snapshot::{self, Purpose, Snapshot},
    vm::{self, Vm},
};

/// The copying of a VM to its project's standby site.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Replication {
    /// The layer of the checkpoint that is being sent.
    pub sending: Option<Layer>,
    /// When the last round began: lease time, milliseconds. 0: the next one is due.
    pub begun_ms: u64,
    /// The layer of the newest checkpoint that the standby site has, and its time in Unix milliseconds. The layer is
    /// [`Layer::FIRST`] once this cluster has lost that checkpoint.
    pub delivered: Option<(Layer, u64)>,
    /// The host's lease under which the standby site was last seen not to have taken over.
    pub confirmed: Fence,
    /// Why the current round does not advance.
    pub problem: Option<String>,
    /// Set during a switchover.
    pub handover: Option<Handover>,
}

/// A result of the node that copies a VM. All but `Stalled` also say that the standby site has not taken over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum CopyReport {
    /// Nothing more.
    Confirmed,
    /// The standby site has the round's checkpoint.
    Copied,
    /// The round must begin again with a term above this one, for this reason.
    Refused(Term, String),
    /// The round continues after this error.
    Stalled(String),
    /// The standby site has a plan without the VM, so no failover starts it.
    Unlisted,
}

impl Replication {
    /// The references of the VM that is being copied.
    pub(crate) fn references(&self, vm: &Vm) -> References {
        let delivered = self.delivered.map(|(layer, _)| layer).filter(|it| *it != Layer::FIRST);
        let checkpoints = self.sending.into_iter().chain(delivered);
        let targets = checkpoints.map(|layer| Target::Snapshot(vm.id, layer));
        let targets = targets.chain([Target::Outbound(vm.project.clone())]);
        targets.map(|target| (target, OnDelete::Recheck(Recheck::Vm(vm.id)))).collect()
    }
}

impl Vm {
    /// Its copying to the standby site.
    #[must_use]
    pub fn replication(&self) -> Option<&Replication> {
        self.remote.as_ref()?.replication.as_ref()
    }

    /// Returns why it can never be copied.
    pub(super) fn standby_obstacle(&self, state: &State) -> Option<String> {
        let reason = if self.group.is_some() {
            "members of VM groups are not copied"
        } else if self.spec.rent.is_some() {
            "VMs that may be rented are not copied"
        } else if self.keeps_no_data(state) {
            "VMs whose failover is rebuild are not copied"
        } else {
            return None;
        };
        Some(format!("{reason}; give it the label {EXEMPT_LABEL}"))
    }

    pub(super) fn with_replication(&self, edit: impl FnOnce(&mut Replication)) -> Vm {
        self.with_remote(|remote| edit(remote.replication.get_or_insert_default()))
    }
}

impl State {
    /// Whether its project's standby should have a copy of the VM.
    pub(super) fn belongs_in_standby(&self, vm: &Vm) -> bool {
        !vm.deleting
            && (vm.passive().is_none() || vm.handover().is_some())
            && crate::label::flag(self, &vm.spec.labels, EXEMPT_LABEL).is_none()
            && !(self.has(Feature::SpareProofs) && self.is_temporary(vm))
    }

    /// Whether the copying of a VM ends as soon as the standby site is known not to start it.
    pub(super) fn is_leaving_standby(&self, vm: &Vm) -> bool {
        vm.replication().is_some()
            && !self.belongs_in_standby(vm)
            && !self.needs_site_lease(vm)
            && !vm.is_in_transit()
    }

    /// Whether the VM's guest must not start until the standby site has responded. If a user has failed over there, this
    /// site was off, so each of its hosts has a new lease.
    #[must_use]
    pub fn awaits_standby(&self, vm: &Vm) -> bool {
        let replication = vm.replication().filter(|it| it.delivered.is_some());
        replication
            .is_some_and(|it| self.host_of(vm).is_some_and(|host| host.fence != it.confirmed))
    }

    /// Returns why no round of the VM can begin now.
    pub(super) fn round_obstacle(&self, vm: &Vm) -> Option<String> {
        let instance = self.instance_of(vm.id).filter(|it| it.phase.has_disks());
        if let Some(reason) = vm.standby_obstacle(self).or_else(|| remote::unfit_reason(self, vm)) {
            Some(reason)
        } else if instance.is_none_or(|it| !self.is_reachable(it)) {
            Some(format!("it is {}", self.phase(vm).as_str()))
        } else if vm.outgoing().is_some() {
            Some("it is migrating to another cluster".to_owned())
        } else {
            snapshot::ensure_can_take(self, vm, true).err().map(|it| it.message)
        }
    }
}

/// Refuses to delete a checkpoint that the next round needs.
pub(crate) fn ensure_not_needed(vm: &Vm, row: &Snapshot) -> Result<(), Rejected> {
    let needs = |it: &Replication| {
        it.sending == Some(row.layer) || it.delivered.is_some_and(|(layer, _)| layer == row.layer)
    };
    if row.purpose != Some(Purpose::Checkpoint) || !vm.replication().is_some_and(needs) {
        return Ok(());
    }
    let message = format!("the standby needs snapshot {}, and deletes it by itself", row.name);
    Err(Rejected::new(Reason::VmBusy, message))
}

/// Begins the rounds that are due, and stops copying the VMs that no longer belong in the standby.
pub(super) fn begin_due_rounds(draft: &mut Draft, project: &Name) {
    let state = draft.state();
    let Some(outbound) = state.outbound(project).filter(|it| it.switchover.is_none()) else {
        return;
    };
    let interval_ms = u64::from(outbound.rules.rpo_s) * 500;
    let (wanted, others): (Vec<_>, Vec<_>) =
        state.vms_in(project).cloned().partition(|vm| state.belongs_in_standby(vm));
    let is_due = |it: &Replication| {
        it.sending.is_none() && (it.begun_ms == 0 || state.now_ms >= it.begun_ms + interval_ms)
    };
    let due = wanted.into_iter().take(limit::STANDBY_VMS_MAX);
    let due =
        due.filter(|vm| vm.replication().is_none_or(is_due) && state.round_obstacle(vm).is_none());
    for vm in due.collect::<Vec<_>>() {
        if snapshot::check_limits(draft, &vm).is_ok() {
            begin_round(draft, &vm);
        }
    }
    for vm in others {
        // The standby site may have taken over, or may yet do so with an older plan.
        let must_ask = vm.replication().is_some_and(|it| {
            it.delivered.is_some()
                && (it.confirmed == Fence::ZERO || draft.state().has(Feature::Takeovers))
        });
        if !must_ask && !draft.state().needs_site_lease(&vm) {
            stop(draft, &vm);
        }
    }
}

pub(super) fn begin_round(draft: &mut Draft, vm: &Vm) {
    let (layer, now_ms) = (Layer::for_revision(draft.revision()), draft.state().now_ms);
    let vm = vm.with_replication(|it| (it.sending, it.begun_ms) = (Some(layer), now_ms));
    draft.put(vm.with_remote(|remote| remote.term = remote.term.next()));
    remote::take_checkpoint(draft, &vm, "standby");
}

/// Stops copying a VM.
pub(super) fn stop(draft: &mut Draft, vm: &Vm) {
    if vm.replication().is_some() && !vm.is_in_transit() {
        draft.put(vm.with_remote(|remote| remote.replication = None));
        remote::release_checkpoints(draft, vm.id, |_| true);
    }
}

/// Ends the copying of a VM whose standby was deleted. Begins another round if the VM has lost a checkpoint, as in a
/// failover from its replica.
pub(crate) fn repair_references(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id).filter(|_| state.has(Feature::References)).cloned() else {
        return;
    };
    let Some(old) = vm.replication() else { return };
    if state.outbound(&vm.project).is_none() {
        draft.put(vm.with_remote(|remote| remote.replication = None));
        // A migration releases its own checkpoints.
        let first = vm.outgoing().filter(|_| vm.is_in_transit()).and(old.delivered);
        let is_spare = |layer| !vm.is_in_transit() || first.is_some_and(|it| layer <= it.0);
        return remote::release_checkpoints(draft, id, is_spare);
    }
    let is_lost = |layer: Layer| {
        layer != Layer::FIRST && state.snapshots_of(id).all(|row| row.layer != layer)
    };
    let mut new = old.clone();
    if new.sending.take_if(|layer| is_lost(*layer)).is_some() {
        new.begun_ms = 0;
        new.handover.iter_mut().for_each(|it| it.is_final = false);
    }
    if let Some((layer, _)) = new.delivered.as_mut().filter(|(layer, _)| is_lost(*layer)) {
        (*layer, new.begun_ms) = (Layer::FIRST, 0);
    }
    if new != *old {
        draft.put(vm.with_replication(|it| *it = new));
    }
}

/// Makes an undeleted VM ask the standby site again, which may have taken over meanwhile.
pub(crate) fn undeleted(state: &State, vm: Vm) -> Vm {
    match vm.replication().filter(|_| state.has(Feature::Takeovers)) {
        Some(_) => vm.with_replication(|it| it.confirmed = Fence::ZERO),
        None => vm,
    }
}

pub(super) fn confirm_all(draft: &mut Draft, project: &Name) -> Result<(), Rejected> {
    let row = find(draft.state(), project)?;
    if draft.state().can_end_lease(&row) {
        lease::end(draft, &row);
    }
    let state = draft.state();
    let is_leaving = |vm: &&Arc<Vm>| state.has(Feature::Takeovers) && state.is_leaving_standby(vm);
    for vm in state.vms_in(project).filter(is_leaving).cloned().collect::<Vec<_>>() {
        stop(draft, &vm);
    }
    let state = draft.state();
    let held = state.vms_in(project).filter(|vm| state.awaits_standby(vm));
    let held = held.filter_map(|vm| Some((vm.clone(), state.host_of(vm)?.fence)));
    for (vm, lease) in held.collect::<Vec<_>>() {
        draft.put(vm.with_replication(|it| it.confirmed = lease));
    }
    Ok(())
}

pub(super) fn record(
    draft: &mut Draft,
    id: VmId,
    (term, lease): (Term, Fence),
    report: CopyReport,
) -> Result<(), Rejected> {
    let old = vm::find_vm(draft, id, None)?;
    let Some(sending) =
        old.replication().filter(|_| old.remote_term() == term).map(|it| it.sending)
    else {
        return Ok(());
    };
    let confirmed = old.with_replication(|it| it.confirmed = lease);
    let vm = match report {
        CopyReport::Confirmed => {
            confirmed.with_replication(|it| _ = it.problem.take_if(|_| sending.is_none()))
        }
        CopyReport::Unlisted if draft.state().is_leaving_standby(&old) => {
            stop(draft, &old);
            return Ok(());
        }
        CopyReport::Unlisted => confirmed,
        CopyReport::Stalled(reason) => {
            old.with_replication(|it| it.problem = Some(limit::truncate(&reason)))
        }
        CopyReport::Refused(there, reason) => confirmed
            .with_replication(|it| it.problem = Some(limit::truncate(&reason)))
            .with_remote(|remote| remote.term = term.max(there).next()),
        CopyReport::Copied => {
            let row = draft.state().snapshots_of(id).find(|row| Some(row.layer) == sending);
            let Some(row) = row.cloned() else { return Ok(()) };
            remote::release_checkpoints(draft, id, |layer| layer < row.layer);
            confirmed.with_replication(|it| {
                (it.sending, it.problem) = (None, None);
                it.delivered = Some((row.layer, row.created_wall_ms));
            })
        }
    };
    if vm != old {
        draft.put(vm);
    }
    Ok(())
}
