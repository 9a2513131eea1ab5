//! Decides a host's next action on an instance, as a pure function of the state. Actors only execute the action.

use super::{Instance, Phase, Role};
use crate::{
    Feature, State,
    hooks::{self, Stage, StartHold},
    id::VmId,
    limit,
    operation::{Status, Step},
    vm::{Desired, Vm},
};

/// A host's next action on an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Nothing to do.
    Idle,
    /// Nothing to do before this lease time (the cluster's clock), milliseconds.
    Wait(u64),
    /// Create the instance's disks and definition.
    Prepare,
    /// Start the guest with the VM's newest spec.
    Start,
    /// Ask the guest repeatedly to shut down. After the grace period, cut its power.
    Shutdown {
        /// When the shutdown was requested: lease time, milliseconds. Each new request has its own grace period.
        since_ms: u64,
        /// The grace period, milliseconds. It begins when the guest is first asked.
        grace_ms: u64,
    },
    /// Cut the guest's power.
    Kill,
    /// Restart the guest within its instance.
    Reboot,
    /// Pause the guest in memory.
    Pause,
    /// Resume the paused guest.
    Resume,
    /// End the guest, remove the instance and its disks.
    Release,
    /// End the guest and remove the instance, but keep its disks as orphaned disks.
    ReleaseKeepingDisks,
    /// Prepare to receive a migrating guest.
    Receive,
    /// Observe the instance and report its state.
    Observe,
    /// Send the guest to the VM's incoming instance, or continue sending it.
    Send,
    /// Abort the sending permanently.
    Abort,
    /// Check that the migrated guest works.
    Validate,
    /// Reconcile the disks and NICs with the VM's desired state.
    Reconfigure,
    /// End the guest and remove the instance, but retain its files so that the VM can be undeleted.
    ReleaseRetaining,
    /// Fetch the image of the VM's pending rebuild, and report the instance.
    FetchImage,
}

impl State {
    /// Returns the action that the host of `instance` should take now.
    #[must_use]
    pub fn next_action(&self, instance: &Instance) -> Action {
        let action = self.action_by_state(instance);
        let touches_disks = matches!(
            action,
            Action::Prepare
                | Action::Start
                | Action::Reconfigure
                | Action::Receive
                | Action::Release
                | Action::ReleaseRetaining
        );
        let interrupts_guest = matches!(
            action,
            Action::Shutdown { .. } | Action::Kill | Action::Pause | Action::Reboot
        );

        let must_wait = (touches_disks && self.awaits_comparison(instance.host))
            || (interrupts_guest && self.is_guest_unconfirmed(instance));
        if must_wait { self.poll() } else { action }
    }

    /// The next action, provided that the state is right about the VM's disks.
    fn action_by_state(&self, instance: &Instance) -> Action {
        // Without its lease, a host must not act: another host may own the VM by now.
        if !self.is_reachable(instance) {
            return Action::Idle;
        }
        let Some(vm) = self.vms.get(&instance.vm) else { return Action::Idle };
        let ask_features = |stage| hooks::next_action(self, vm, instance, stage);
        if let Some(action) = ask_features(Stage::Release) {
            return action;
        }
        if instance.keep_disks || (!vm.deleting && was_left_behind(vm, instance)) {
            return Action::ReleaseKeepingDisks;
        }
        if vm.deleting {
            return self.next_for_deleting(instance, vm);
        }
        match instance.role {
            Role::Active => {}
            Role::Incoming => return self.next_for_incoming(instance),
            // Keep the source's disks until the guest has been validated on the target, or the helper guest of a
            // stopped VM has been killed there.
            Role::Retiring if self.is_validating(instance.vm) || self.has_arrived(instance.vm) => {
                return Action::Idle;
            }
            // The source's disks may be all that is left of the VM. Poll, because this host gets no event when the
            // other one returns.
            Role::Retiring
                if instance.phase == Phase::Yielded && self.is_active_lost(instance.vm) =>
            {
                return self.poll();
            }
            // The migration may have ended differently in the lost part of the log, with the only disks here.
            Role::Retiring if instance.inherited && vm.pool.is_none() => {
                return Action::ReleaseKeepingDisks;
            }
            Role::Retiring => return Action::Release,
        }
        if let Some(action) =
            self.next_for_migrating(instance).or_else(|| ask_features(Stage::Queue))
        {
            return action;
        }
        // Restarting a crashed guest is not an operation, so it needs no worker.
        let is_restart = vm.restarts.not_before_ms > 0 && instance.phase.is_powered_off();
        if self.awaits_worker(vm) && !is_restart {
            return Action::Idle;
        }
        if self.may_run_elsewhere(instance) && instance.phase != Phase::Running {
            return self.poll();
        }
        if let Some(action) = ask_features(Stage::Desired) {
            return action;
        }
        self.next_with_changes(instance, vm)
    }

    /// The action for an active instance, including the changes of its VM that it still lacks.
    fn next_with_changes(&self, instance: &Instance, vm: &Vm) -> Action {
        let has_pending_changes = instance.changes < vm.changes;
        if has_pending_changes && vm.rollback.is_some() && instance.phase.is_in_memory() {
            // The rollback would discard anything that the guest writes from now on.
            return Action::Kill;
        }
        let next = self.next_for_active(instance, vm);
        let releases_volume = instance.phase == Phase::Failed && self.is_detaching(vm.id);
        let should_reconfigure = next == Action::Idle
            && has_pending_changes
            && (instance.phase.has_disks() || releases_volume);
        if should_reconfigure {
            Action::Reconfigure
        } else if next == Action::Idle && vm.waiting_rebuild().is_some() {
            Action::FetchImage
        } else {
            next
        }
    }

    fn next_for_deleting(&self, instance: &Instance, vm: &Vm) -> Action {
        if instance.role == Role::Active && self.awaits_worker(vm) {
            return Action::Idle;
        }
        if vm.retention.is_none_or(|retention| retention.host != instance.host) {
            return Action::Release;
        }
        // Removing an unused copy afterwards could take the retained state of the firmware with it.
        let has_unused_copy =
            vm.copies.unused.iter().any(|it| it.place.host() == Some(instance.host));
        if has_unused_copy { Action::Idle } else { Action::ReleaseRetaining }
    }

    /// Returns the action that brings the active instance towards the VM's desired state.
    fn next_for_active(&self, instance: &Instance, vm: &Vm) -> Action {
        match (instance.phase, vm.desired) {
            (Phase::Failed | Phase::Yielded, _) => Action::Idle,
            // This helper guest only carried the disks of a stopped VM, and has never run.
            (Phase::Arrived, _) => Action::Kill,
            (Phase::Reserved, _) => Action::Prepare,
            (Phase::Ready | Phase::Stopped, Desired::Running | Desired::Paused) => {
                self.start_action(vm)
            }
            (Phase::Ready | Phase::Stopped, Desired::Stopped | Desired::Killed) => Action::Idle,
            (Phase::Running, Desired::Running) if instance.reboots < vm.reboots => {
                // A spot machine that stops is lost with its disks.
                let is_spot = instance.rental.as_ref().is_some_and(|rental| rental.spot.is_some());
                // Other machines may lose their address when they stop, or find no capacity to start again.
                let in_place = vm.reset
                    || is_spot
                    || instance.reboots_at_provider()
                    || !self.has(Feature::Reboots);
                if in_place { Action::Reboot } else { self.shutdown_action(vm) }
            }
            (Phase::Running, Desired::Running) | (Phase::Paused, Desired::Paused) => Action::Idle,
            (Phase::Running, Desired::Paused) => Action::Pause,
            (Phase::Paused, Desired::Running) => self.resume_action(vm, u64::MAX),
            (Phase::Running, Desired::Stopped) => self.shutdown_action(vm),
            // A paused guest cannot react, so resume it to let it shut down cleanly.
            (Phase::Paused, Desired::Stopped) => {
                let until_ms = stopping_since_ms(vm) + self.grace_ms(vm);
                if self.now_ms >= until_ms {
                    Action::Kill
                } else {
                    self.resume_action(vm, until_ms)
                }
            }
            (Phase::Running | Phase::Paused, Desired::Killed) => Action::Kill,
        }
    }

    fn start_action(&self, vm: &Vm) -> Action {
        match (hooks::start_hold(self, vm), vm.restarts.not_before_ms) {
            (Some(StartHold::UntilEvent), _) => Action::Idle,
            (_, not_before) if not_before > self.now_ms => Action::Wait(not_before),
            (Some(StartHold::Polled), _) => self.poll(),
            // This host gets no event when the other instance is removed.
            (None, _) if vm.pool.is_some() && self.may_write_elsewhere(vm.id) => self.poll(),
            (None, _) => Action::Start,
        }
    }

    /// The action of a host that waits for a change which causes no event for it.
    pub(crate) const fn poll(&self) -> Action {
        Action::Wait(self.now_ms + limit::HOST_INSPECTION_MS / 10)
    }

    fn grace_ms(&self, vm: &Vm) -> u64 {
        self.stop_grace_ms(&vm.spec).max(self.shutdown_grace_ms(vm))
    }

    fn shutdown_action(&self, vm: &Vm) -> Action {
        match self.grace_ms(vm) {
            0 => Action::Kill,
            grace_ms => Action::Shutdown { since_ms: stopping_since_ms(vm), grace_ms },
        }
    }

    /// Resumes a paused guest, with growing delays if its hypervisor keeps pausing it. Never waits past `until_ms`.
    fn resume_action(&self, vm: &Vm, until_ms: u64) -> Action {
        let not_before_ms = vm.restarts.not_before_ms;
        if not_before_ms > self.now_ms {
            Action::Wait(not_before_ms.min(until_ms))
        } else {
            Action::Resume
        }
    }

    /// Whether the VM's operation is waiting for a worker. Migrations are excluded: their instances show whether they
    /// have begun.
    pub(crate) fn awaits_worker(&self, vm: &Vm) -> bool {
        let operation = vm.operation.and_then(|id| self.operations.get(&id));
        operation.is_some_and(|operation| {
            operation.status == Status::Queued && operation.migration.is_none()
        })
    }

    fn is_validating(&self, vm: VmId) -> bool {
        self.migration_of(vm).is_some_and(|(_, migration)| migration.step == Step::Validate)
    }

    /// Whether the guest of the VM's other instance may still run, and so write to the disks in its pool.
    pub(crate) fn may_write_elsewhere(&self, vm: VmId) -> bool {
        self.secondary_of(vm).is_some_and(|secondary| {
            let host = self.hosts.get(&secondary.host);
            let has_ended = host
                .and_then(|host| host.fencing_evidence())
                .is_some_and(|evidence| evidence.covers(secondary));
            !has_ended
                && match secondary.phase {
                    Phase::Running | Phase::Paused | Phase::Arrived | Phase::Failed => true,
                    Phase::Reserved | Phase::Ready | Phase::Stopped | Phase::Yielded => false,
                }
        })
    }

    /// Whether the VM's active instance is on a lost host. Always false in protocol 4, whose recorded test
    /// histories follow the next actions.
    fn is_active_lost(&self, vm: VmId) -> bool {
        self.has(Feature::KeptSources)
            && self.instance_of(vm).is_some_and(|active| !self.is_state_known(active))
    }

    fn has_arrived(&self, vm: VmId) -> bool {
        self.instance_of(vm).is_some_and(|active| active.phase == Phase::Arrived)
    }

    fn next_for_incoming(&self, instance: &Instance) -> Action {
        let source_ended =
            self.instance_of(instance.vm).is_some_and(|source| source.phase == Phase::Yielded);
        match instance.phase {
            Phase::Reserved => Action::Receive,
            Phase::Ready if source_ended => Action::Observe,
            // The instance was observed as ready, but its address for the source has not been reported.
            Phase::Ready if instance.endpoint.is_none() => Action::Receive,
            Phase::Ready
            | Phase::Arrived
            | Phase::Failed
            | Phase::Running
            | Phase::Paused
            | Phase::Stopped
            | Phase::Yielded => Action::Idle,
        }
    }

    /// Returns the action that a migration requires of the VM's active instance, if any.
    fn next_for_migrating(&self, instance: &Instance) -> Option<Action> {
        let (operation, migration) = self.migration_of(instance.vm)?;
        let rolling_back = operation.status == Status::RollingBack;
        let incoming = self
            .secondary_of(instance.vm)
            .is_some_and(|secondary| secondary.role == Role::Incoming);
        match (migration.step, instance.phase) {
            (Step::Copy, Phase::Yielded) => Some(Action::Idle),
            (Step::Copy, _) if incoming && rolling_back => Some(Action::Abort),
            // A guest that is paused here may be running nowhere, or be about to run on the target. It must not be
            // resumed before the target is abandoned.
            (Step::Copy, _) if incoming => Some(Action::Send),
            (Step::Validate, Phase::Running) => Some(Action::Validate),
            _ => None,
        }
    }
}

/// When the shutdown was requested: lease time, milliseconds.
fn stopping_since_ms(vm: &Vm) -> u64 {
    vm.desired_since_ms.max(vm.stopping_since_ms)
}

/// Whether a failover under protocol 4, which did not set `keep_disks`, left this instance behind. The instances that a
/// migration leaves have other phases. Advice that moves a VM from an own host to a zone leaves such an instance too.
fn was_left_behind(vm: &Vm, instance: &Instance) -> bool {
    instance.role == Role::Retiring
        && instance.rental.is_none()
        && vm.spec.pool.is_none()
        && matches!(instance.phase, Phase::Running | Phase::Paused | Phase::Stopped)
}
