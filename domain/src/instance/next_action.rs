//! What a host is to do next with an instance: one pure table. Actors only execute it.

use super::{Instance, Phase, Role};
use crate::{
    Feature, State,
    id::VmId,
    limit,
    operation::{Status, Step},
    setting::Key,
    vm::{Desired, Vm},
};

/// The next thing to do with an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Nothing to do.
    Rest,
    /// Nothing to do before this lease time, milliseconds.
    Wait(u64),
    /// Make the instance: disks, definition.
    Prepare,
    /// Start the guest with the VM's newest spec.
    Start,
    /// Ask the guest to shut down, again and again. Once it has been asked for the grace period, cut its power.
    Shutdown {
        /// Lease time since when that is wanted, milliseconds: another wish has a grace period of its own.
        since_ms: u64,
        /// The grace period, milliseconds. It begins when the guest is asked first.
        grace_ms: u64,
    },
    /// Cut the guest's power.
    Kill,
    /// Restart the guest within its instance.
    Reboot,
    /// Let the guest stand still.
    Pause,
    /// Let the guest go on.
    Resume,
    /// End the guest, remove the instance and its disks.
    Release,
    /// End the guest and remove the instance, but keep its disks for people.
    SetAside,
    /// Make ready to receive the guest.
    Receive,
    /// Observe what is there, and report it.
    Observe,
    /// Send the guest to the VM's incoming instance; also goes on with what was begun.
    Send,
    /// End the sending, for good.
    Abort,
    /// See whether the guest works.
    Validate,
    /// Bring disks and cards in line with what the VM is to have.
    Reconfigure,
}

impl State {
    /// What `instance`'s host is to do with it now.
    #[must_use]
    pub fn next_action(&self, instance: &Instance) -> Action {
        // Without its lease a host may be one of two that believe they own the instance.
        if !self.is_reachable(instance) {
            return Action::Rest;
        }
        let Some(vm) = self.vms.get(&instance.vm) else { return Action::Rest };
        if instance.keeps || (!vm.deleting && was_left_behind(vm, instance)) {
            return Action::SetAside;
        }
        if vm.deleting {
            let waits = instance.role == Role::Active && self.awaits_worker(vm);
            return if waits { Action::Rest } else { Action::Release };
        }
        match instance.role {
            Role::Active => {}
            Role::Incoming => return self.next_for_incoming(instance),
            // The source's disks are kept until the guest was seen to work elsewhere, or that which
            // brought them there is ended.
            Role::Retiring if self.validates(instance.vm) || self.has_arrived(instance.vm) => {
                return Action::Rest;
            }
            // They may be all that is left of the VM. Its host hears of nothing when the other one is back.
            Role::Retiring if instance.phase == Phase::Yielded && self.is_lost(instance.vm) => {
                return Action::Wait(self.now_ms + limit::LOOK_OVER_MS / 10);
            }
            Role::Retiring => return Action::Release,
        }
        if let Some(action) = self.next_for_migrating(instance) {
            return action;
        }
        // A guest that crashed is started again without a turn: that is no operation.
        let again = vm.restarts.not_before_ms > 0 && instance.phase.is_at_rest();
        if self.awaits_worker(vm) && !again {
            return Action::Rest;
        }
        if self.may_have_a_twin(instance) && instance.phase != Phase::Running {
            return Action::Wait(self.now_ms + limit::LOOK_OVER_MS / 10);
        }
        let lags = instance.changes < vm.changes;
        if lags && vm.rollback.is_some() && instance.phase.executes() {
            // What it writes from now on is given up.
            return Action::Kill;
        }
        let next = self.next_for_active(instance, vm);
        let releases = instance.phase == Phase::Failed
            && self.has(Feature::DetachFromFailed)
            && self.is_detaching(vm.id);
        let changes = next == Action::Rest && lags && (instance.phase.has_disks() || releases);
        if changes { Action::Reconfigure } else { next }
    }

    /// What the VM's wish asks of its active instance.
    fn next_for_active(&self, instance: &Instance, vm: &Vm) -> Action {
        match (instance.phase, vm.desired) {
            (Phase::Failed | Phase::Yielded, _) => Action::Rest,
            // It brought the disks of a VM that is stopped, and has never executed.
            (Phase::Arrived, _) => Action::Kill,
            (Phase::Reserved, _) => Action::Prepare,
            (Phase::Ready | Phase::Stopped, Desired::Running | Desired::Paused) => {
                match vm.restarts.not_before_ms {
                    not_before if not_before > self.now_ms => Action::Wait(not_before),
                    // Its host hears of nothing when the other instance goes.
                    _ if vm.pool.is_some() && self.may_write_elsewhere(vm.id) => {
                        Action::Wait(self.now_ms + limit::LOOK_OVER_MS / 10)
                    }
                    _ => Action::Start,
                }
            }
            (Phase::Ready | Phase::Stopped, Desired::Stopped | Desired::Killed) => Action::Rest,
            (Phase::Running, Desired::Running) if instance.reboots < vm.reboots => {
                // A spot machine that stops is lost with its disks.
                let is_spot = instance.rental.as_ref().is_some_and(|rental| rental.spot.is_some());
                // Other machines may lose their address when they stop, or find no capacity to start again.
                let in_place = vm.reset
                    || is_spot
                    || instance.reboots_at_provider()
                    || !self.has(Feature::Reboots);
                if in_place { Action::Reboot } else { self.shut_down(vm) }
            }
            (Phase::Running, Desired::Running) | (Phase::Paused, Desired::Paused) => Action::Rest,
            (Phase::Running, Desired::Paused) => Action::Pause,
            (Phase::Paused, Desired::Running) => self.resume_by(vm, u64::MAX),
            (Phase::Running, Desired::Stopped) => self.shut_down(vm),
            // It cannot answer; it is resumed so that it may shut down in order.
            (Phase::Paused, Desired::Stopped) => {
                let until_ms = stopping_since_ms(vm) + self.setting(Key::StopGraceMs);
                if self.now_ms >= until_ms { Action::Kill } else { self.resume_by(vm, until_ms) }
            }
            (Phase::Running | Phase::Paused, Desired::Killed) => Action::Kill,
        }
    }

    fn shut_down(&self, vm: &Vm) -> Action {
        match self.setting(Key::StopGraceMs) {
            0 => Action::Kill,
            grace_ms => Action::Shutdown { since_ms: stopping_since_ms(vm), grace_ms },
        }
    }

    /// Lets a paused guest go on. One that its hypervisor halts again and again is resumed after pauses that grow, and
    /// looked at again at `until_ms`.
    fn resume_by(&self, vm: &Vm, until_ms: u64) -> Action {
        let not_before_ms = vm.restarts.not_before_ms;
        if not_before_ms > self.now_ms {
            Action::Wait(not_before_ms.min(until_ms))
        } else {
            Action::Resume
        }
    }

    /// Whether the VM's operation waits for its turn. A migration's instances tell themselves.
    fn awaits_worker(&self, vm: &Vm) -> bool {
        let operation = vm.operation.and_then(|id| self.operations.get(&id));
        operation.is_some_and(|operation| {
            operation.status == Status::Queued && operation.migration.is_none()
        })
    }

    fn validates(&self, vm: VmId) -> bool {
        self.migration_of(vm).is_some_and(|(_, migration)| migration.step == Step::Validate)
    }

    /// Whether a guest of the VM that is given up may still execute, and write to the disks in its pool.
    pub(crate) fn may_write_elsewhere(&self, vm: VmId) -> bool {
        self.spare_of(vm).is_some_and(|spare| {
            let host = self.hosts.get(&spare.host);
            let ended = host.and_then(|host| host.ended()).is_some_and(|how| how.covers(spare));
            !ended
                && match spare.phase {
                    Phase::Running | Phase::Paused | Phase::Arrived | Phase::Failed => true,
                    Phase::Reserved | Phase::Ready | Phase::Stopped | Phase::Yielded => false,
                }
        })
    }

    /// Whether nobody knows what has become of the VM's active instance. Protocol 4 does not ask.
    fn is_lost(&self, vm: VmId) -> bool {
        self.has(Feature::KeptSources)
            && self.instance_of(vm).is_some_and(|active| !self.is_known(active))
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
            // Somebody saw that it is ready, but where it can be sent was not told.
            Phase::Ready if instance.landing.is_none() => Action::Receive,
            Phase::Ready
            | Phase::Arrived
            | Phase::Failed
            | Phase::Running
            | Phase::Paused
            | Phase::Stopped
            | Phase::Yielded => Action::Rest,
        }
    }

    /// What a migration wants of the VM's active instance, where it wants something.
    fn next_for_migrating(&self, instance: &Instance) -> Option<Action> {
        let (operation, migration) = self.migration_of(instance.vm)?;
        let unwinding = operation.status == Status::Unwinding;
        let incoming = self.spare_of(instance.vm).is_some_and(|spare| spare.role == Role::Incoming);
        match (migration.step, instance.phase) {
            (Step::Copy, Phase::Yielded) => Some(Action::Rest),
            (Step::Copy, _) if incoming && unwinding => Some(Action::Abort),
            // A guest that stands still here may be running nowhere or be about to run elsewhere: it
            // is not resumed before the target is given up.
            (Step::Copy, _) if incoming => Some(Action::Send),
            (Step::Validate, Phase::Running) => Some(Action::Validate),
            _ => None,
        }
    }
}

/// Since when the guest is to shut down, lease time, milliseconds.
fn stopping_since_ms(vm: &Vm) -> u64 {
    vm.desired_since_ms.max(vm.stopping_since_ms)
}

/// Whether an instance was left by a failover of protocol 4, which did not say so. What a migration leaves has other
/// phases.
fn was_left_behind(vm: &Vm, instance: &Instance) -> bool {
    instance.role == Role::Retiring
        && vm.spec.pool.is_none()
        && matches!(instance.phase, Phase::Running | Phase::Paused | Phase::Stopped)
}
