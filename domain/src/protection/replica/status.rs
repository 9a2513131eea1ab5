//! A replica's state and age, for users and alerts.

use super::{Checkpoint, Moment, failover_obstacle};
use crate::{
    Feature, State,
    device::device_refusal,
    host::Host,
    id::HostId,
    network::network_refusal,
    variants::variants,
    vm::{Affinity, Vm, hardware_refusal, label_refusal, vm_demand_refusal},
};

/// How well a replica protects its VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum ReplicaState {
    /// It is no older than its policy allows.
    Ok,
    /// The first copy is not complete, or the disks were replaced or a volume was attached since the last update.
    Copying,
    /// It is too old, has been missing for too long, or its host is unreachable.
    Overdue,
    /// The VM cannot be replicated.
    Unsupported,
    /// It is current, but the VM could not start on its host.
    Blocked,
    /// The VM's host is lost, and the VM does not restart by itself.
    Waiting,
}
variants!(ReplicaState: as_str);

/// The state of a VM's replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaStatus {
    /// The summary.
    pub state: ReplicaState,
    /// The host of the complete replica.
    pub host: Option<HostId>,
    /// The writes that a failover would lose at most, seconds. `None` without a complete replica.
    pub age_s: Option<u64>,
    /// The reason for the state, or the error of the last attempt. May be empty.
    pub message: String,
}

impl State {
    /// Whether the VM's disks may have been replaced since the checkpoint.
    pub(super) fn is_superseded(&self, vm: &Vm, checkpoint: &Checkpoint) -> bool {
        checkpoint.is_inherited(self)
            || self.replicas.get(&vm.id).is_some_and(|row| checkpoint.layer <= row.superseded)
    }

    /// Whether the VM's replica is older than its policy allows, or has been missing for as long.
    #[must_use]
    pub fn is_replica_too_old(&self, vm: &Vm) -> bool {
        let (Some(row), Some(policy)) = (self.replicas.get(&vm.id), self.replica_policy_of(vm))
        else {
            return false;
        };
        let at = self.written_until(vm);
        let age_ms =
            row.complete.as_ref().map_or(row.missing_since.ms_until(at), |it| it.age_ms(at));
        age_ms > u64::from(policy.rules.max_age_s) * 1_000
    }

    fn written_until(&self, vm: &Vm) -> Moment {
        self.host_loss(vm).map_or(Moment::now(self), |loss| loss.at)
    }

    /// The state of the VM's replica. `None` if it neither has nor needs one.
    #[must_use]
    pub fn replica_status(&self, vm: &Vm) -> Option<ReplicaStatus> {
        let checkpoint = self.usable_checkpoint(vm);
        if vm.deleting || (checkpoint.is_none() && !self.wants_replica(vm)) {
            return None;
        }
        let (state, message) = self.replica_state(vm, checkpoint);
        let age_s = checkpoint.map(|it| it.age_ms(self.written_until(vm)).div_ceil(1_000));
        Some(ReplicaStatus { state, host: checkpoint.map(|it| it.copy.host), age_s, message })
    }

    fn replica_state(&self, vm: &Vm, checkpoint: Option<&Checkpoint>) -> (ReplicaState, String) {
        if let Some(reason) = self.host_loss(vm).and_then(|_| failover_obstacle(self, vm)) {
            return (ReplicaState::Waiting, reason);
        }
        if let Some(reason) = self.replica_obstacle(vm) {
            return (ReplicaState::Unsupported, reason);
        }
        let host = checkpoint.and_then(|it| self.hosts.get(&it.copy.host));
        if host.is_some_and(|host| !host.is_reachable()) {
            return (ReplicaState::Overdue, "the replica's host is unreachable".to_owned());
        }
        let row = self.replicas.get(&vm.id);
        let problem = row.and_then(|row| row.problem.clone());
        let missing = checkpoint.and_then(|it| it.missing_volumes(self, vm.id).next());
        let blockage =
            || self.replica_blockage(vm, host.filter(|_| self.has(Feature::ReplicaHosts))?);
        let state = if self.is_replica_too_old(vm) || (checkpoint.is_none() && problem.is_some()) {
            ReplicaState::Overdue
        } else if checkpoint.is_none_or(|it| self.is_superseded(vm, it)) || missing.is_some() {
            ReplicaState::Copying
        } else if let Some(reason) = blockage() {
            let next =
                problem.unwrap_or_else(|| "it moves when another host suits the VM".to_owned());
            return (
                ReplicaState::Blocked,
                format!("the VM could not start on the replica's host, which is {reason}; {next}"),
            );
        } else {
            ReplicaState::Ok
        };
        let of_rescue = || {
            let problem = row?.rescue.as_ref()?.problem.as_ref()?;
            Some(format!("the lost host's disks are not a snapshot yet: {problem}"))
        };
        let of_volume = || Some(format!("it lacks volume {}", missing?.name));
        let of_wait = || {
            let reason = "it waits for the VM's old host, which has most of the data; to copy all of it to another \
                          host now, use `novacron replica update`";
            self.awaits_old_host(vm).then(|| reason.to_owned())
        };
        let of_image = || {
            let host = self.hosts.get(&row?.update.as_ref()?.copy.host)?;
            let image = self.images.get(&vm.image).filter(|image| !image.files.is_empty())?;
            let is_missing = !image.holders.contains(&host.node);
            is_missing
                .then(|| format!("image {} is being copied to the replica's host", image.name))
        };

        let message = problem.or_else(of_volume).or_else(of_wait).or_else(of_rescue);
        (state, message.or_else(of_image).unwrap_or_default())
    }

    /// Whether the VM lacks the replica that it should have. `None` if it needs none.
    pub(crate) fn is_replica_overdue(&self, vm: &Vm) -> Option<bool> {
        Some(match self.replica_status(vm)?.state {
            ReplicaState::Ok | ReplicaState::Copying => false,
            ReplicaState::Blocked => vm.spec.restarts_from_replica(),
            ReplicaState::Overdue | ReplicaState::Unsupported | ReplicaState::Waiting => true,
        })
    }

    /// Returns why the VM could not start on `host` if its own host were lost now, worded to follow "which is". The VMs
    /// that it must be near do not count, since they would be lost too.
    #[must_use]
    pub fn replica_blockage(&self, vm: &Vm, host: &Host) -> Option<String> {
        let is_pinned = vm.spec.host.as_ref().is_some_and(|name| *name != host.name);
        let shortage =
            vm.required_capacity().shortage(host.allocatable(), self.allocated_on(host.id));
        is_pinned
            .then(|| "not the host to which the VM is pinned".to_owned())
            .or_else(|| label_refusal(&vm.spec.placement, host))
            .or_else(|| vm_demand_refusal(self, vm, host))
            .or_else(|| self.far_refusal(vm, host))
            .or_else(|| hardware_refusal(&vm.spec, None, host))
            .or_else(|| device_refusal(self, vm, host, &[]))
            .or_else(|| network_refusal(self, vm, host))
            .or_else(|| self.rate_limit_refusal(vm, host))
            .or_else(|| Affinity::apart_only(self, vm).anti_affinity_refusal(host))
            .or_else(|| Some(format!("without enough {}", shortage?)))
    }
}
