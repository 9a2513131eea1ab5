//! The effects of a shutdown on requests for single VMs, and on their guests.

use super::{Shutdown, Step};
use crate::{
    Draft, Feature, State,
    envelope::Command,
    host::Host,
    id::VmId,
    limit,
    rejected::{Reason, Rejected},
    vm::{Desired, Vm, VmCommand, VmSpec},
};

/// The longest grace period that a shutdown gives a guest, ms.
const GRACE_MS_MAX: u64 = 86_400_000;

impl State {
    /// The VMs whose guest was last seen in the memory of a machine at the site, or may be starting there. Canaries and boot
    /// tests do not count.
    pub fn guests_on_machines(&self) -> impl Iterator<Item = (&Vm, &Host)> {
        self.instances.values().filter_map(|instance| {
            let host = self.hosts.get(&instance.host).filter(|host| self.is_at_site(host))?;
            let vm = self.vms.get(&instance.vm).filter(|vm| !self.is_temporary(vm))?;
            let may_run = instance.phase.is_in_memory() || vm.may_be_starting(instance);
            may_run.then_some((&**vm, &**host))
        })
    }

    /// The shutdown in progress, unless the VM is on a far host or a rented machine.
    fn shutdown_for(&self, vm: &Vm) -> Option<&Shutdown> {
        let row = self.shutdown().filter(|_| self.has(Feature::ShutdownHolds))?;
        self.host_of(vm).is_none_or(|host| self.is_at_site(host)).then_some(row)
    }

    /// Whether the VM's guest must not start, because its machine is powering off.
    pub(crate) fn is_held_by_shutdown(&self, vm: &Vm) -> bool {
        self.shutdown_for(vm).is_some_and(|row| row.step == Step::Off)
    }

    /// The least time that the VM's guest has to end, ms. The shutdown itself cuts its power. 0 without a shutdown.
    pub(crate) fn shutdown_grace_ms(&self, vm: &Vm) -> u64 {
        let row = self.shutdown_for(vm);
        let row = row.filter(|row| row.step == Step::Stopping || row.stopped.contains(&vm.id));
        row.map_or(0, |row| row.within_ms.min(GRACE_MS_MAX))
    }
}

/// Refuses a user's start of a VM on the cluster's machines.
pub(crate) fn ensure_may_start(draft: &Draft, vm: VmId) -> Result<(), Rejected> {
    let state = draft.state();
    let vm = state.shutdown().and_then(|_| state.vms.get(&vm));
    refuse(draft, vm.and_then(|vm| state.shutdown_for(vm)), "")
}

/// Refuses a user's new VM that would start on the cluster's machines.
pub(crate) fn ensure_may_create(draft: &Draft, spec: &VmSpec, start: bool) -> Result<(), Rejected> {
    let state = draft.state();
    let applies = start && spec.rent.is_none() && state.has(Feature::ShutdownHolds);
    refuse(draft, state.shutdown().filter(|_| applies), ", or create the VM stopped")
}

fn refuse(draft: &Draft, row: Option<&Shutdown>, alternative: &str) -> Result<(), Rejected> {
    if row.is_none_or(|row| row.step == Step::Starting) || !draft.is_user_request() {
        return Ok(());
    }

    let message = format!(
        "the cluster is shut down, so no guest starts; wait until its machines have rebooted or an admin has run \
         `novacron cluster start`{alternative}"
    );
    Err(Rejected::new(Reason::ClusterBusy, message))
}

/// Cuts the power of guests that have started after their stop, on a host that could not confirm it in time.
pub(super) fn kill_late_guests(draft: &mut Draft, row: &Shutdown) {
    let state = draft.state().clone();
    if !state.has(Feature::ConfirmedStops) {
        return;
    }

    let stopped = row.stopped.iter().filter_map(|id| state.vms.get(id));
    let late = stopped.filter(|vm| {
        vm.desired == Desired::Stopped
            && vm.restarts.started_ms > vm.desired_since_ms
            && super::has_guest(&state, vm)
    });
    for vm in late.take(limit::BATCH_MAX) {
        let kill = VmCommand::Stop { vm: vm.id, force: true, operation: draft.derive_id(vm.id) };
        // A refusal is tried again at the next tick.
        let _ = draft.run_command(Command::Vm(kill));
    }
}

/// Leaves a VM out of the cluster's start, if its user has stopped it too.
pub(crate) fn keep_stopped(draft: &mut Draft, vm: VmId) {
    let state = draft.state();
    if !state.is_shut_down(vm) || !state.has(Feature::ShutdownHolds) || !draft.is_user_request() {
        return;
    }

    if let Some(mut row) = state.shutdown().cloned() {
        row.stopped.remove(&vm);
        draft.step(|draft| draft.put(row));
    }
}
