//! The failover from a replica, and the rescue of the lost host's newer disks.
//!
//! A failover is a rollback to the checkpoint. The side branch that a rollback keeps is empty until the rescue fills it.
//!
//! ```text
//!  replica at checkpoint 8    0 ◄─ 8
//!  failover                   0 ◄─ 8 ◄─ 20     8 receives the lost writes; then 20 is a snapshot
//!                             ▲
//!                             └─ 21            the guest writes here
//! ```

use std::sync::Arc;

use super::{
    Checkpoint, DataLoss, HostLoss, Rescue, Transfer,
    lifecycle::{change, is_replacing_disks},
    volumes,
};
use crate::{
    Draft, Feature, State,
    disk::{Layer, Rollback},
    host::Host,
    id::{HostId, InstanceId, VmId},
    instance::Role,
    name::Name,
    operation::{self, Kind, Status},
    rejected::{Reason, Rejected},
    snapshot::{self, Snapshot},
    vm::{self, Vm},
    volume::Volume,
};

impl Rescue {
    /// The volumes that the VM has had since before the failover.
    pub(super) fn volumes<'a>(
        &self,
        state: &'a State,
        vm: VmId,
    ) -> impl Iterator<Item = &'a Arc<Volume>> + use<'a> {
        let since = self.since;
        state.volumes_of(vm).filter(move |row| {
            state.has(Feature::ReplicaVolumes)
                && row.attached.is_some_and(|it| it.since < since && it.detach_change.is_none())
        })
    }
}

impl State {
    /// The evidence that the VM's guest has ended with its present host.
    pub(super) fn host_loss(&self, vm: &Vm) -> Option<HostLoss> {
        let (loss, host) = (self.replicas.get(&vm.id)?.host_loss?, self.host_of(vm)?);
        (loss.lease == host.fence && vm::has_ended(self, self.instance_of(vm.id)?)).then_some(loss)
    }

    /// The VM's complete checkpoint, unless the VM has migrated to the same host.
    pub(crate) fn usable_checkpoint(&self, vm: &Vm) -> Option<&Checkpoint> {
        let own = self.instance_of(vm.id)?.host;
        self.replicas.get(&vm.id)?.complete.as_ref().filter(|it| it.copy.host != own)
    }

    /// The transfers of the VM's rescue and their receiver, if they can run now. The VM's own disks come first.
    #[must_use]
    pub fn rescue_transfers(&self, vm: VmId) -> Option<(Vec<Transfer>, HostId)> {
        let replica = self.replicas.get(&vm)?;
        let rescue @ Rescue { since, layer, .. } = replica.rescue.as_ref()?;
        let (row, instance) = (self.vms.get(&vm)?, self.instance_of(vm)?);
        let is_ready = !row.deleting
            && !is_replacing_disks(row)
            && !replica.unused_volumes.iter().any(|it| it.host == rescue.host && it.keep)
            && rescue.volumes(self, vm).all(|it| self.can_replicate_volume(it))
            && self.is_reachable(instance)
            && instance.phase.has_disks()
            && self.secondary_of(vm).is_none_or(|it| it.role != Role::Incoming && !it.keep_disks);
        let (since, until, goal) = (*since, *layer, *layer);
        let parts = [None].into_iter().chain(rescue.volumes(self, vm).map(|it| Some(it.id)));
        let transfer =
            |volume| Transfer { since, until, goal, replica: None, volume, reuse: false };
        is_ready.then(|| (parts.map(transfer).collect(), instance.host))
    }
}

/// Returns the checkpoint from which the VM can restart, or why even a user cannot make it restart.
fn checkpoint<'a>(state: &'a State, vm: &Vm) -> Result<&'a Checkpoint, String> {
    let checkpoint =
        state.usable_checkpoint(vm).ok_or("it has no complete replica on another host")?;
    if let Some(restore) = &vm.restore {
        return Err(format!(
            "it is being restored; cancel or abandon operation {}",
            restore.operation
        ));
    }
    match state.volumes_of(vm.id).find(|volume| !state.can_replicate_volume(volume)) {
        Some(volume) => Err(format!("its replica lacks volume {}; detach it", volume.name)),
        None => Ok(checkpoint),
    }
}

/// Returns why a VM whose guest has ended with its host does not restart from its replica.
pub(crate) fn failover_obstacle(state: &State, vm: &Vm) -> Option<String> {
    if !vm.spec.restarts_from_replica() {
        return None;
    }
    let checkpoint = match checkpoint(state, vm) {
        Ok(checkpoint) => checkpoint,
        Err(reason) => return Some(reason),
    };
    let Some(loss) = state.host_loss(vm) else {
        return Some("its guest is not known to have ended".to_owned());
    };
    let lost_s = checkpoint.age_ms(loss.at).div_ceil(1_000);
    let doubt = match state.replica_policy_of(vm).map(|policy| policy.rules.max_age_s) {
        _ if state.is_superseded(vm, checkpoint) => {
            Some("the disks or the cluster were rolled back, restored or moved since".to_owned())
        }
        None => Some("it has no replica policy".to_owned()),
        Some(max_s) => (lost_s > u64::from(max_s)).then(|| format!("its policy allows {max_s} s")),
    };
    let missing = checkpoint.missing_volumes(state, vm.id);
    let missing = missing.map(|it| format!("volume {} would stay on the lost host", it.name));
    let doubt = doubt.into_iter().chain(missing).collect::<Vec<_>>().join(", and ");
    if loss.accepted || doubt.is_empty() {
        return None;
    }
    let project = match &vm.project {
        project if *project == Name::default_project() => String::new(),
        project => format!(" --project {project}"),
    };
    Some(format!(
        "its replica lacks up to {lost_s} s of writes, and {doubt}. To start from it anyway: novacron replica accept \
         {}{project}",
        vm.name
    ))
}

/// Returns why the VM's replica keeps it from going to `host` now, as a phrase for a placement summary.
pub(crate) fn host_refusal(state: &State, vm: &Vm, host: &Host) -> Option<String> {
    let row = state.replicas.get(&vm.id)?;
    let is_failing_over = vm.spec.restarts_from_replica() && state.host_loss(vm).is_some();
    let complete = row.complete.as_ref().filter(|_| is_failing_over).map(|it| it.copy);
    if let Some(copy) = row.promoted.or(complete) {
        return (copy.host != host.id).then(|| "without the VM's replica".to_owned());
    }
    (state.migration_of(vm.id).is_some() && state.is_beginning_checkpoint(vm))
        .then(|| "waiting until an update of the VM's replica has begun".to_owned())
}

pub(super) fn accept(draft: &mut Draft, id: VmId) -> Result<(), Rejected> {
    let (vm, state) = (vm::find_vm(draft, id, None)?, draft.state());
    let refusal = |reason: &str| {
        let message = format!("VM {} cannot restart from a replica: {reason}", vm.name);
        Rejected::new(Reason::VmState, message)
    };
    checkpoint(state, &vm).map_err(|reason| refusal(&reason))?;
    let loss = state.host_loss(&vm).ok_or_else(|| {
        refusal(
            "its guest is not known to have ended with its host; see `novacron host confirm-dead`",
        )
    })?;
    if !vm.spec.restarts_from_replica() {
        return Err(refusal("its failover is not restart; update it with `--failover restart`"));
    }
    change(draft, id, |_, row| row.host_loss = Some(HostLoss { accepted: true, ..loss }));
    draft.reply_object("vm", id);
    Ok(())
}

/// Makes the replica the VM's disks, before its instance on the lost host is retired. Returns the text for the
/// failover's operation.
pub(crate) fn take_over(draft: &mut Draft, vm: &Vm) -> Option<String> {
    let (state, id) = (draft.state(), vm.id);
    let (checkpoint, loss) = (checkpoint(state, vm).ok()?.clone(), state.host_loss(vm)?);
    let (host, layer) = (state.instance_of(id)?.host, Layer::for_revision(draft.revision()));
    let lost_s = checkpoint.age_ms(loss.at).div_ceil(1_000);
    end_disk_operation(draft, vm);
    let (orphans, detached) = volumes::take_over(draft, id, &checkpoint);

    let state = draft.state();
    let mut updated = Vm::clone(state.vms.get(&id)?);
    let missing = state.snapshots_of(id).filter(|row| !checkpoint.snapshots.contains(&row.layer));
    let missing: Vec<_> = missing.cloned().collect();
    // The snapshot of a later rebuild names the image that the replica still has.
    if let Some(next) =
        missing.iter().map(|row| row.layer).filter(|it| *it > checkpoint.layer).min()
        && state.is_superseded(vm, &checkpoint)
    {
        updated = updated.rolled_back_to(state, next);
    }
    missing.iter().for_each(|row| snapshot::remove(draft, row));
    draft.put(Vm {
        changes: updated.changes + 1,
        rollback: Some(Rollback { layer: layer.next(), to: checkpoint.layer, image: None }),
        copies: updated.copies.after_rebuild(),
        disks_created: true,
        ..updated
    });
    change(draft, id, |state, row| {
        let rescue =
            Rescue { host, since: checkpoint.layer, layer, spec: vm.spec.clone(), problem: None };
        row.rescue = (!row.lacks_base && !checkpoint.is_inherited(state)).then_some(rescue);
        row.last_failover = Some(DataLoss { wall_ms: state.last_wall_ms, lost_s });
        row.promoted = Some(checkpoint.copy);
        row.old_host = state.has(Feature::ReplicaVolumes).then_some(host);
        row.unused_volumes.extend(orphans);
        (row.complete, row.update, row.host_loss, row.problem) = (None, None, None, None);
    });
    let snapshots = match missing.len() {
        0 => String::new(),
        count => format!(", and {count} of its snapshots"),
    };
    let volumes =
        detached.iter().map(|it| format!("; volume {it} is detached, and stays on that host"));
    let volumes = volumes.collect::<Vec<_>>().concat();
    Some(format!(
        "it restarts from its replica, which lacks up to {lost_s} s of writes{snapshots}{volumes}"
    ))
}

/// Ends an operation that only the lost host could have finished.
fn end_disk_operation(draft: &mut Draft, vm: &Vm) {
    let operation = vm.operation.and_then(|id| draft.state().operations.get(&id));
    let kinds = [Kind::Snapshot, Kind::Rollback, Kind::Rebuild, Kind::Move];
    let is_attach = |kind| kind == Kind::Attach && draft.state().has(Feature::ReplicaVolumes);
    let operation = operation.filter(|it| kinds.contains(&it.kind) || is_attach(it.kind));
    if let Some(id) = operation.map(|it| it.id) {
        let message = "the host was lost, and the VM restarts from its replica".to_owned();
        operation::end(draft, id, Status::RolledBack, message);
    }
}

/// Records the rescued disks as a snapshot, unless the VM's disks have moved since the attempt began.
pub(super) fn complete_rescue(draft: &mut Draft, id: VmId, instance: InstanceId, goal: Layer) {
    let state = draft.state();
    let is_current = state.rescue_transfers(id).is_some_and(|(it, _)| it[0].goal == goal)
        && state.instance_of(id).is_some_and(|it| it.id == instance);
    let rescue = state.replicas.get(&id).and_then(|row| row.rescue.clone()).filter(|_| is_current);
    let (Some(rescue), Some(vm)) = (rescue, state.vms.get(&id)) else { return };
    let new = Snapshot::new(draft, vm, snapshot::dated_name(draft, id, "rescued"), goal);
    let volumes = rescue.volumes(state, id).map(|it| (it.id, it.name.clone())).collect();
    let snapshot = Snapshot { taken: true, change: vm.changes, spec: rescue.spec, volumes, ..new };
    draft.put(snapshot);
    change(draft, id, |_, row| row.rescue = None);
}
