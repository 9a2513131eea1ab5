//! Shutting the whole cluster down, and starting it again.
//!
//! The VMs on the site's machines are stopped and later started as a user would do it, and a stopped VM never fails over.
//! They start in the order of a failover, and stop in the reverse order. Ticks take all steps. Far hosts and rented
//! machines run on.

mod boots;
mod guests;

pub(crate) use guests::{ensure_may_create, ensure_may_start, keep_stopped};

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{
    Draft, Feature, Revision, State,
    envelope::Command,
    id::{BootId, HostId, OperationId, VmId},
    instance::Instance,
    limit,
    operation::{self, Kind, OperationCommand, Status, StepName},
    rejected::{Category, Reason, Rejected},
    resource::{Facts, ResourceCommand},
    setting::Key,
    table::{Resource, identify},
    vm::{Desired, Vm, VmCommand},
};

/// The shortest first step, ms. The nodes learn of the shutdown in that time, while they have a quorum.
const ANNOUNCEMENT_MS: u64 = 4_000;
/// The time that hosts have to cut the power of guests, ms.
pub const KILL_MS: u64 = 20_000;

/// A step of a shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "ShutdownStep", rename_all = "snake_case")]
pub enum Step {
    /// The guests end.
    Stopping,
    /// The machines power off, and come back.
    Off,
    /// The guests start.
    Starting,
}

/// The shutdown in progress. There is one at most. Times are lease time, ms, which does not pass while the cluster is off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shutdown {
    /// The operation that shows it.
    pub operation: OperationId,
    /// The current step.
    pub step: Step,
    /// When the step began, or last started a VM. While the cluster is off: when the first host came back, or 0.
    pub since_ms: u64,
    /// The time that the guests have to end.
    pub within_ms: u64,
    /// The VMs that it has stopped, and not started yet.
    pub stopped: BTreeSet<VmId>,
    /// The VMs that it has started last.
    pub starting: BTreeSet<VmId>,
    /// The boot of each host that was on while the guests ended.
    pub boots: BTreeMap<HostId, BootId>,
    /// The number of VMs that refused to start.
    pub refusals: u32,
    /// The entry that changed it last.
    pub revision: Revision,
    /// When it was last requested, Unix milliseconds. A node without hosts compares its boot with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested_wall_ms: Option<u64>,
}

/// A command about the shutdown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ShutdownCommand {
    /// Begins a shutdown. If one is in progress, that one continues; if its guests are starting, they end again.
    Begin {
        /// The operation's id.
        operation: OperationId,
        /// See [`Shutdown::within_ms`].
        within_ms: u64,
    },
    /// Starts the guests without waiting for the machines to reboot.
    Start,
}

impl Resource for Shutdown {
    identify! { "shutdown", |row| key: u32 = 0, name: "", project: None }

    fn text_bytes(&self) -> usize {
        16 * (self.stopped.len() + self.starting.len() + 2 * self.boots.len())
    }
}

impl State {
    /// The shutdown in progress.
    #[must_use]
    pub fn shutdown(&self) -> Option<&Shutdown> {
        self.shutdowns.get(&0).map(|row| &**row)
    }

    /// Whether a VM is stopped only until the cluster starts again.
    pub(crate) fn is_shut_down(&self, vm: VmId) -> bool {
        self.shutdown().is_some_and(|row| row.stopped.contains(&vm))
    }
}

impl ResourceCommand for ShutdownCommand {
    fn facts(&self) -> Facts {
        Facts::ADMIN
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            ShutdownCommand::Begin { operation, within_ms } => begin(draft, operation, within_ms),
            ShutdownCommand::Start => steer(draft),
        }
    }
}

fn begin(draft: &mut Draft, operation: OperationId, within_ms: u64) -> Result<(), Rejected> {
    let has_holds = draft.state().has(Feature::ShutdownHolds);
    let step = Step::Stopping;
    let since_ms = draft.state().now_ms;

    let mut row = match draft.state().shutdown().cloned() {
        Some(row) if row.step == Step::Stopping => {
            Shutdown { within_ms: within_ms.min(row.within_ms), ..row }
        }
        // A UPS calls on every machine, and a late call must not hold the others back.
        Some(row) if has_holds && row.step == Step::Off && row.reboots(draft.state()) == 0 => {
            draft.reply_operation(row.operation);
            return Ok(());
        }
        // The power may fail again while the machines boot. The late ones are still awaited afterwards.
        Some(row) if has_holds && row.step == Step::Off => {
            Shutdown { step, since_ms, within_ms, ..row }
        }
        Some(row) => Shutdown { step, since_ms, within_ms, boots: BTreeMap::new(), ..row },
        None => {
            operation::begin_cluster_wide(draft, operation, Kind::ShutDown)?;
            Shutdown {
                operation,
                step,
                since_ms,
                within_ms,
                stopped: BTreeSet::new(),
                starting: BTreeSet::new(),
                boots: BTreeMap::new(),
                refusals: 0,
                revision: Revision::ZERO,
                requested_wall_ms: None,
            }
        }
    };

    // The next entry may already come after the power has returned.
    if has_holds {
        row.record_boots(draft.state());
        row.requested_wall_ms = Some(draft.wall_ms());
    }

    draft.reply_operation(row.operation);
    save(draft, row, "");
    Ok(())
}

/// Starts the guests now. That is the way to resume a shutdown, and to cancel one.
pub(crate) fn steer(draft: &mut Draft) -> Result<(), Rejected> {
    let Some(row) = draft.state().shutdown().cloned() else {
        return Err(Rejected::new(Reason::NotFound, "the cluster is not shut down"));
    };
    draft.reply_operation(row.operation);
    save(draft, Shutdown { step: Step::Starting, since_ms: draft.state().now_ms, ..row }, "");
    Ok(())
}

fn save(draft: &mut Draft, row: Shutdown, message: &str) {
    let step = match row.step {
        Step::Stopping => StepName::ShutDown,
        Step::Off => StepName::Wait,
        Step::Starting => StepName::Start,
    };
    operation::report_progress(draft, row.operation, step, message);
    if draft.state().shutdown() != Some(&row) {
        draft.put(row);
    }
}

pub(crate) fn tick(draft: &mut Draft) {
    let Some(mut row) = draft.state().shutdown().cloned() else { return };
    row.record_late_boots(draft.state());

    match row.step {
        Step::Stopping if is_outdated(draft, &row) => {
            let row = Shutdown { step: Step::Starting, since_ms: draft.state().now_ms, ..row };
            save(draft, row, "the request is from before the power cut");
        }
        Step::Stopping => stop_guests(draft, row),
        Step::Off => {
            guests::kill_late_guests(draft, &row);
            await_machines(draft, row);
        }
        Step::Starting => start_guests(draft, row),
    }
}

/// Whether the request has waited in a log without a quorum until its time was over, and a machine has booted since.
/// Lease time stands still meanwhile, so only the wall time shows that.
fn is_outdated(draft: &Draft, row: &Shutdown) -> bool {
    let state = draft.state();
    let Some(requested_ms) = row.requested_wall_ms else { return false };
    let age_ms = draft.wall_ms().saturating_sub(requested_ms);

    state.now_ms - row.since_ms < ANNOUNCEMENT_MS
        && age_ms > row.within_ms.saturating_add(KILL_MS)
        && row.reboots(state) > 0
}

const fn should_run(vm: &Vm) -> bool {
    matches!(vm.desired, Desired::Running | Desired::Paused) && !vm.deleting
}

fn is_reachable(state: &State, vm: &Vm) -> bool {
    state.instance_of(vm.id).is_some_and(|instance| state.is_reachable(instance))
}

fn has_guest(state: &State, vm: &Vm) -> bool {
    let may_run =
        |instance: &Instance| instance.phase.is_in_memory() || vm.may_be_starting(instance);
    state.instance_of(vm.id).is_some_and(|it| state.is_reachable(it) && may_run(it))
}

/// Returns the VMs whose turn it is: those that wait for no other, with the first priority among them.
fn next_wave<'a>(vms: &[&'a Vm], is_start: bool) -> Vec<&'a Vm> {
    let names: BTreeSet<_> = vms.iter().map(|vm| (&vm.project, &vm.name)).collect();
    let needs = |vm: &'a Vm| vm.spec.failover_after.iter().map(move |name| (&vm.project, name));
    let needed: BTreeSet<_> = vms.iter().copied().flat_map(needs).collect();
    let waits = |vm: &'a Vm| match is_start {
        true => needs(vm).any(|other| names.contains(&other)),
        false => needed.contains(&(&vm.project, &vm.name)),
    };
    // In a cycle all wait, and the priority decides.
    let rank = |vm: &'a Vm| {
        let priority = i16::from(vm.spec.failover_priority);
        (waits(vm), if is_start { -priority } else { priority })
    };
    let first = vms.iter().copied().map(rank).min();
    vms.iter().copied().filter(|vm| Some(rank(vm)) == first).collect()
}

/// Stops the next VMs. After half of the time all stop at once, and at its end their power is cut.
fn stop_guests(draft: &mut Draft, mut row: Shutdown) {
    let state = draft.state().clone();
    let elapsed_ms = state.now_ms - row.since_ms;
    let is_on_machine = |vm: &&Vm| state.host_of(vm).is_some_and(|host| state.is_at_site(host));
    let vms = state.vms.values().map(|vm| &**vm).filter(is_on_machine);
    let left: Vec<&Vm> = vms
        .filter(|vm| !state.is_temporary(vm) && (should_run(vm) || has_guest(&state, vm)))
        .collect();
    let force = elapsed_ms >= row.within_ms;
    let is_late = elapsed_ms >= row.within_ms / 2;
    let wave = if is_late { left.clone() } else { next_wave(&left, false) };
    let is_due = |vm: &&Vm| should_run(vm) || (force && vm.desired == Desired::Stopped);
    for vm in wave.into_iter().filter(is_due).take(limit::BATCH_MAX) {
        let is_copy = |id: &_| {
            state.operations.get(id).is_some_and(|it| matches!(it.kind, Kind::Migrate | Kind::Move))
        };
        if let Some(operation) = vm.operation.filter(|id| is_late && is_copy(id)) {
            // The guest could not shut down before it ends.
            let _ = draft.run_command(Command::Operation(OperationCommand::Cancel { operation }));
        }
        let stop = VmCommand::Stop { vm: vm.id, force, operation: draft.derive_id(vm.id) };
        // A busy VM is tried again at the next tick.
        if draft.run_command(Command::Vm(stop)).is_ok() && should_run(vm) {
            row.stopped.insert(vm.id);
        }
    }
    let has_ended = left.is_empty() || elapsed_ms >= row.within_ms.saturating_add(KILL_MS);
    if has_ended && elapsed_ms >= ANNOUNCEMENT_MS {
        return await_machines(draft, Shutdown { step: Step::Off, since_ms: 0, ..row });
    }
    save(draft, row, &format!("VMs that still run: {}", left.len()));
}

/// Waits until all hosts have booted again, but for the last ones only as long as for a reboot.
fn await_machines(draft: &mut Draft, mut row: Shutdown) {
    let state = draft.state();
    let hosts = row.boots.iter().filter_map(|(id, boot)| Some((state.hosts.get(id)?, *boot)));
    let (back, missing): (Vec<_>, Vec<_>) =
        hosts.partition(|(host, boot)| host.is_reachable() && host.boot() != Some(*boot));
    if back.is_empty() {
        let is_in_doubt =
            state.has(Feature::ShutdownHolds) && state.guests_on_machines().next().is_some();
        let message = match is_in_doubt {
            true => "some guests may still run; all start when the machines have rebooted",
            false => "the guests have ended; they start when the machines have rebooted",
        };
        return save(draft, row, message);
    }
    if row.since_ms == 0 {
        row.since_ms = state.now_ms;
    }
    if missing.is_empty() || state.now_ms >= row.since_ms + state.setting(Key::HostRebootMs) {
        return save(draft, Shutdown { step: Step::Starting, since_ms: state.now_ms, ..row }, "");
    }
    let names: Vec<&str> = missing.iter().map(|(host, _)| host.name.as_str()).collect();
    let message = format!("it waits for host {}", names.join(", "));
    save(draft, row, &message);
}

/// Starts the next VMs once the last ones run. The VMs of a lost host then fail over as usual.
fn start_guests(draft: &mut Draft, mut row: Shutdown) {
    let state = draft.state().clone();
    let find = |id: &VmId| state.vms.get(id).map(|vm| &**vm).filter(|vm| !vm.deleting);
    let is_late = state.now_ms >= row.since_ms + state.setting(Key::HostRebootMs);
    let is_starting = |vm: &Vm| vm.operation.is_some() && is_reachable(&state, vm);
    row.starting.retain(|id| !is_late && find(id).is_some_and(is_starting));
    row.stopped.retain(|id| find(id).is_some_and(|vm| !should_run(vm)));
    let left: Vec<&Vm> = row.stopped.iter().filter_map(find).collect();
    if left.is_empty() && row.starting.is_empty() {
        draft.delete::<Shutdown>(0);
        let message = match row.refusals {
            0 => String::new(),
            count => format!("{count} VMs refused to start; see `novacron vm list`"),
        };
        return operation::end(draft, row.operation, Status::Done, message);
    }
    let wave = if row.starting.is_empty() { next_wave(&left, true) } else { Vec::new() };
    for vm in wave.into_iter().take(limit::BATCH_MAX) {
        let start = VmCommand::Start { vm: vm.id, operation: draft.derive_id(vm.id) };
        match draft.run_command(Command::Vm(start)) {
            Ok(()) => row.starting.extend([vm.id]),
            Err(error) if !is_late && is_transient(&error) => continue,
            Err(_) => row.refusals += 1,
        }
        row.stopped.remove(&vm.id);
        row.since_ms = state.now_ms;
    }
    let message = format!("VMs that do not run yet: {}", row.stopped.len() + row.starting.len());
    save(draft, row, &message);
}

/// Whether a refusal ends without a user's help.
pub(crate) fn is_transient(error: &Rejected) -> bool {
    error.reason == Reason::VmBusy || error.reason.category() == Category::Exhausted
}
