//! Updates of replicas: when they are due, which hosts can receive them, and their handlers.

use super::{
    Checkpoint, Moment, Replica, ReplicaCopy, Transfer, TransferFailure,
    lifecycle::{change, is_replacing_disks, is_stopped},
    volumes,
};
use crate::{
    Draft, State,
    disk::Layer,
    host::{Capability, Host, Schedule},
    id::{HostId, VmId},
    limit,
    operation::Status,
    reconcile::Effect,
    rejected::{Reason, Rejected},
    released,
    vm::{self, Vm, hardware_refusal, label_refusal, vm_demand_refusal},
};

/// An update begins this much before the interval ends, plus the duration of the last update.
const HEAD_START_MS: u64 = 10_000;
/// The most copies of one VM that may await removal before another one is begun.
const UNUSED_MAX: usize = 8;

impl Replica {
    /// The checkpoint against which an update for `host` sends differences.
    fn base_on(&self, state: &State, host: HostId) -> Option<&Checkpoint> {
        let is_usable = |it: &&Checkpoint| !self.lacks_base && !it.is_inherited(state);
        self.complete.as_ref().filter(|it| it.copy.host == host).filter(is_usable)
    }

    /// The unfinished update for `host`, if it can be continued.
    #[must_use]
    pub fn update_for(&self, state: &State, host: HostId) -> Option<&Checkpoint> {
        self.update.as_ref().filter(|it| it.copy.host == host && !it.is_inherited(state))
    }

    /// Whether an update for `host` must send the whole disks.
    #[must_use]
    pub fn needs_full_copy(&self, state: &State, host: HostId) -> bool {
        self.base_on(state, host).is_none()
    }

    /// The transfers of the unfinished update for `host`, in order: one for each new snapshot, then the last changes.
    /// Each volume follows the VM's own disks.
    #[must_use]
    pub fn transfers_to(&self, state: &State, host: HostId) -> Vec<Transfer> {
        let Some(update) = self.update_for(state, host) else { return Vec::new() };
        let base = self.complete.as_ref().filter(|it| it.copy == update.copy);
        let can_reuse =
            [state.instance_of(self.vm).map(|it| it.host), Some(host)].iter().all(|id| {
                let host = id.and_then(|id| state.hosts.get(&id));
                host.is_some_and(|host| host.supports(Capability::ReplicaVolumes))
            });
        let (goal, mut transfers) = (update.layer, Vec::new());
        let mut add = |volume, number, base: Option<&Checkpoint>, snapshots: &[Layer]| {
            let (replica, reuse) = (Some(number), can_reuse && base.is_none());
            let mut since = base.map_or(Layer::FIRST, |it| it.layer);
            for until in snapshots.iter().copied().chain([goal]) {
                if until > since {
                    transfers.push(Transfer { since, until, goal, replica, volume, reuse });
                    since = until;
                }
            }
        };
        add(None, update.copy.number, base, &update.snapshots);
        for new in &update.volumes {
            let has_copy = |base: &&Checkpoint| {
                base.volumes.iter().any(|old| (old.volume, old.copy) == (new.volume, new.copy))
            };
            add(Some(new.volume), new.copy, base.filter(has_copy), &new.snapshots);
        }
        transfers
    }

    /// Whether `host` has yet to make orphaned disks of what the last failover has left there.
    #[must_use]
    pub fn awaits_orphans_on(&self, state: &State, host: HostId) -> bool {
        self.old_host == Some(host)
            && (state.secondary_of(self.vm).is_some_and(|it| it.host == host && it.keep_disks)
                || self.unused_volumes.iter().any(|it| it.host == host))
    }
}

impl State {
    /// Returns why the VM cannot have a replica on any host, with the remedy.
    #[must_use]
    pub fn replica_obstacle(&self, vm: &Vm) -> Option<String> {
        let mut writable = self.volumes_of(vm.id).filter(|volume| !volume.read_only);
        if let Some(volume) = writable.find(|volume| !self.can_replicate_volume(volume)) {
            let volumes = released::wording(self.protocol_version, "volumes in pools");
            return Some(format!(
                "{volumes} are not replicated; detach volume {}, or keep all disks in a pool",
                volume.name
            ));
        }
        let reason = if vm.spec.pool.is_some() {
            "its disks are in a pool, so it needs no replica"
        } else if vm.keeps_no_data(self) {
            "its failover is rebuild, which uses no replica; set restart or stay"
        } else if vm.spec.rent.is_some() {
            "VMs that may be rented are not replicated"
        } else if self.replica_policy_of(vm).is_none() {
            "no policy replicates it; see `novacron backup-policy set --replica`"
        } else if vm.spec.has_local_tpm() {
            let reason = "the state of its TPM is not replicated; use hardware version 2";
            released::wording(self.protocol_version, reason)
        } else if self.instance_of(vm.id)?.is_freshly_adopted() {
            "it was not started since it was adopted; start or reboot it"
        } else {
            let host = self.host_of(vm)?;
            // The replica's layer must not keep the VM from leaving its host in a drain.
            let layers = host.supports(Capability::Migrate).then_some(Capability::MigrateLayers);
            let needed = [Capability::Replicas, Capability::Disks].into_iter().chain(layers);
            let mut needed = needed.chain(self.volume_capability(vm));
            return needed.find_map(|it| host.require(it).err()).map(|error| error.message);
        };
        Some(reason.to_owned())
    }

    /// The capability that both hosts need for the VM's volumes.
    fn volume_capability(&self, vm: &Vm) -> Option<Capability> {
        self.replicated_volumes(vm.id).next().map(|_| Capability::ReplicaVolumes)
    }

    /// Whether the first copy after a failover waits for the old host. It does for as long as the policy allows a
    /// replica to be missing, unless a user requests an update.
    #[must_use]
    pub fn awaits_old_host(&self, vm: &Vm) -> bool {
        let Some(row) = self.replicas.get(&vm.id) else { return false };
        let is_away = row.old_host.and_then(|id| self.hosts.get(&id)).is_some_and(|host| {
            host.schedule == Schedule::Open
                && host.supports(Capability::ReplicaVolumes)
                && (!host.is_reachable() || row.awaits_orphans_on(self, host.id))
        });
        is_away && row.update.is_none() && !row.requested && !self.is_replica_too_old(vm)
    }

    /// Whether `host` can receive the VM's replica now, and its kind and place allow it to run the VM.
    #[must_use]
    pub fn can_receive_replica(&self, vm: &Vm, host: &Host) -> bool {
        // One cut line or lost account must not take both copies.
        let is_apart = |own: &Host| self.far_of(own).and(self.far_of(host)).is_none();

        self.host_of(vm)
            .is_some_and(|own| own.id != host.id && own.driver == host.driver && is_apart(own))
            && host.is_reachable()
            && host.supports(Capability::Replicas)
            && self.volume_capability(vm).is_none_or(|it| host.supports(it))
            && label_refusal(&vm.spec.placement, host).is_none()
            && vm_demand_refusal(self, vm, host).is_none()
            && self.far_of(host).is_none_or(|far| far.holds_replicas)
            && self.far_refusal(vm, host).is_none()
            && hardware_refusal(&vm.spec, None, host).is_none()
            && vm.spec.devices.keys().all(|kind| host.devices().contains_key(kind))
    }

    /// Whether the VM's host can begin or merge a layer now. A queued migration waits for that.
    pub(super) fn can_change_layers(&self, vm: &Vm) -> bool {
        let is_queued = self.migration_of(vm.id).is_some_and(|(it, _)| it.status == Status::Queued);
        (vm.operation.is_none() || is_queued)
            && !vm.deleting
            && !is_replacing_disks(vm)
            && self.instance_of(vm.id).is_some_and(|it| {
                self.is_reachable(it)
                    && it.phase.has_disks()
                    && it.changes >= vm.changes
                    && !self.may_run_elsewhere(it)
            })
    }

    /// Whether the only unfinished change of the VM's disks begins the layer of a checkpoint.
    #[must_use]
    pub fn is_beginning_checkpoint(&self, vm: &Vm) -> bool {
        let update = self.replicas.get(&vm.id).and_then(|row| row.update.as_ref());
        update.is_some_and(|update| update.change == vm.changes)
            && self.instance_of(vm.id).is_some_and(|it| it.changes + 1 == vm.changes)
    }

    /// Whether an update of the VM's replica on `host` should begin now.
    #[must_use]
    pub fn is_replica_due(&self, vm: &Vm, host: HostId) -> bool {
        let (Some(row), Some(policy)) = (self.replicas.get(&vm.id), self.replica_policy_of(vm))
        else {
            return false;
        };
        let every_ms = u64::from(policy.rules.every_s) * 1_000;
        let due_ms = every_ms - row.took_ms.saturating_add(HEAD_START_MS).min(every_ms / 2);
        let is_due = row.base_on(self, host).map_or(row.unused.len() < UNUSED_MAX, |base| {
            row.requested
                || row.problem.is_some()
                || row.update.is_some()
                || base.layer <= row.superseded
                || base.missing_volumes(self, vm.id).next().is_some()
                || base.age_ms(Moment::now(self)) >= due_ms
        });
        is_due
            && row.unused_volumes.len() < UNUSED_MAX * limit::VOLUMES_PER_VM_MAX
            && row.update_for(self, host).is_none()
            && self.can_change_layers(vm)
            && self.replica_obstacle(vm).is_none()
            && self.hosts.get(&host).is_some_and(|host| self.can_receive_replica(vm, host))
    }
}

pub(super) fn request(draft: &mut Draft, id: VmId) -> Result<(), Rejected> {
    let (vm, state) = (vm::find_vm(draft, id, None)?, draft.state());
    if let Some(reason) = state.replica_obstacle(&vm) {
        let message = format!("VM {} is not replicated: {reason}", vm.name);
        return Err(Rejected::new(Reason::VmState, message));
    }
    let row =
        state.replicas.get(&id).map_or_else(|| Replica::new(state, &vm), |it| Replica::clone(it));
    draft.put(Replica { requested: true, problem: None, ..row });
    draft.reply_object("vm", id);
    Ok(())
}

pub(super) fn begin(draft: &mut Draft, id: VmId, host: HostId) {
    let (state, layer) = (draft.state(), Layer::for_revision(draft.revision()));
    let Some(vm) = state.vms.get(&id).filter(|vm| state.is_replica_due(vm, host)).cloned() else {
        return;
    };
    change(draft, id, |state, row| {
        let base = row.base_on(state, host);
        // A rescued snapshot can be older than the base, and a replica only grows at its top.
        let is_sent =
            |it: &Layer| base.is_none_or(|base| *it > base.layer || base.snapshots.contains(it));
        let mut snapshots: Vec<Layer> =
            state.snapshots_of(id).map(|it| it.layer).filter(is_sent).collect();
        snapshots.sort_unstable();
        row.update = Some(Checkpoint {
            copy: base.map_or(ReplicaCopy { host, number: layer.as_u64() }, |it| it.copy),
            layer,
            snapshots,
            change: vm.changes + 1,
            taken: Moment::now(state),
            is_unchanged: is_stopped(state, &vm),
            volumes: volumes::of_update(state, id, base, layer),
        });
        row.requested = false;
    });
    draft.add_effect(Effect::Reconfigure(id, None));
}

pub(super) fn complete(draft: &mut Draft, id: VmId, goal: Layer, sent_bytes: u64) {
    change(draft, id, |state, row| {
        let Some(update) = row.update.take_if(|it| it.layer == goal) else { return };
        row.took_ms = update.taken.ms_until(Moment::now(state));
        (row.sent_bytes, row.old_host) = (row.sent_bytes.saturating_add(sent_bytes), None);
        (row.complete, row.problem, row.full_host, row.lacks_base) =
            (Some(update), None, None, false);
    });
}

pub(super) fn record_failure(
    draft: &mut Draft,
    id: VmId,
    goal: Option<Layer>,
    cause: TransferFailure,
    message: &str,
) {
    let mut is_cancelled = false;
    change(draft, id, |state, row| {
        let problem = Some(limit::truncate(message));
        if let Some(rescue) = row.rescue.as_mut().filter(|it| Some(it.layer) == goal) {
            rescue.problem = problem;
            if matches!(
                cause,
                TransferFailure::ReceiverLacksBase | TransferFailure::SenderLacksLayer
            ) {
                row.rescue = None;
            }
            return;
        }
        let copy = row.update.as_ref().filter(|it| Some(it.layer) == goal).map(|it| it.copy);
        if copy.is_some() || goal.is_none() {
            row.problem = problem;
        }
        let Some(copy) = copy else { return };
        match cause {
            TransferFailure::Interrupted | TransferFailure::Waiting => {}
            TransferFailure::ReceiverFull => row.full_host = Some(copy.host),
            TransferFailure::ReceiverLacksBase => {
                row.complete.take_if(|it| it.copy == copy);
                row.update = None;
            }
            TransferFailure::SenderLacksLayer => (row.update, row.lacks_base) = (None, true),
            // The host would keep trying, and finish no other change of the disks.
            TransferFailure::LayerNotBegun => {
                let instance = state.instance_of(id);
                let is_late =
                    |it: &mut Checkpoint| instance.is_some_and(|row| row.changes < it.change);
                is_cancelled = row.update.take_if(is_late).is_some();
            }
        }
    });
    if is_cancelled {
        draft.add_effect(Effect::Reconfigure(id, None));
    }
}
