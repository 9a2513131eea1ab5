//! A zone driver's cache about its VMs. The cloud and the cluster's state are authoritative: a driver with an empty
//! cache does the same, only later.
//!
//! | cached | why |
//! |---|---|
//! | the highest fence, and that of the last release | a stale call in this process must do nothing |
//! | the machine's status | listings lack a new machine for a while, which a new driver has to wait out |
//! | the machine ids from the cluster's state | a listing may be incomplete, so a missing machine is requested by id |
//! | why there is no machine | the key of a refused or ended machine is not used again |
//! | generation, starts, reboots, the last stop request | the cluster compares them with its own; clouds do not track them |

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use domain::{
    Fence,
    id::VmId,
    instance::{EndReason, ObservedState},
    rental::MachineRecord,
};
use drivers::{DriverError, ErrorKind, ExpectedMachine, LaunchSpec};
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

use super::start::StartBackoff;
use crate::{Cause, Key, Machine, State};

/// Lifetime of an entry that is neither used nor listed. Longer than any call takes.
const ENTRY_TTL: Duration = Duration::from_secs(600);

/// Whether a VM's machine is known to exist.
#[derive(Clone, Debug)]
pub(super) enum MachineStatus {
    /// Unknown: a create request may have been sent. Holds the time of the first listing that lacked the machine.
    Unconfirmed(Option<Instant>),
    /// It exists: the cloud's id, and when it was learned.
    Exists(String, Instant),
    /// It certainly does not exist. The error, if any, says why no machine can be created under this key.
    Absent(Option<DriverError>),
}

/// How a machine was given up when its VM left the zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Disposal {
    Released,
    Orphaned,
}

/// The cache entry of a VM.
#[derive(Clone, Debug)]
pub(super) struct VmEntry {
    pub(super) fence: Fence,
    /// The fence under which its machine was last released or orphaned.
    given_up_fence: Option<Fence>,
    /// [`Key::since`] of its current machine: the log entry that placed the VM here.
    pub(super) since: Option<Fence>,
    pub(super) status: MachineStatus,
    /// A machine that has ended or was never found, until its addresses are deleted.
    pub(super) ended: Option<ExpectedMachine>,
    /// Whether its machine was preempted.
    pub(super) preempted: bool,
    /// Machines whose [`Key::since`] is at most this are kept as orphans.
    pub(super) orphaned_up_to: Option<Fence>,
    /// Machines whose [`Key::since`] equals this were released, and must be deleted if they still appear.
    pub(super) released_since: Option<Fence>,
    /// Its machine as it was observed last.
    pub(super) record: Option<MachineRecord>,
    pub(super) guest: GuestState,
    last_used: Instant,
}

/// The cached state of a guest.
#[derive(Clone, Debug, Default)]
pub(super) struct GuestState {
    /// The image that its filter gave when the machine was first requested.
    pub(super) image: Option<String>,
    pub(super) generation: Option<u32>,
    pub(super) reboots: u32,
    pub(super) starts: u32,
    /// Whether it was seen running, and not stopped since.
    pub(super) is_running: bool,
    /// The kind and time of the last stop request.
    pub(super) stop_request: Option<(EndReason, Instant)>,
    /// Why the cloud stopped its machine, if this driver did not request the stop.
    pub(super) stop_reason: Option<String>,
    /// Whether [`Cloud::end_billing`](crate::Cloud::end_billing) has succeeded since it last ran.
    pub(super) is_billing_ended: bool,
    /// Why the cloud refused a resize, so that the guest was started on its old machine type.
    pub(super) resize_refusal: Option<String>,
    /// Failed attempts to resize its machine since its last start: how many, and the last error.
    pub(super) resize_failures: Option<(u32, DriverError)>,
    /// The backoff after a start failed for lack of capacity or quota.
    pub(super) start_backoff: Option<StartBackoff>,
}

impl GuestState {
    /// Copies the spec's generation and the reboot count from a launch spec.
    pub(super) fn sync_with(&mut self, launch: &LaunchSpec) {
        self.generation = Some(launch.generation);
        self.reboots = self.reboots.max(launch.reboots);
    }

    /// Like [`GuestState::update`], with the cloud's reason for a stop that this driver did not ask for.
    pub(super) fn observe(&mut self, machine: &Machine) -> Option<ObservedState> {
        let observed = self.update(machine.state)?;
        let is_external = machine.state == State::Stopped && self.stop_request.is_none();
        let reason = machine.fault.as_ref().filter(|_| is_external);
        self.stop_reason = reason
            .map(|reason| format!("the machine was stopped at the provider: {}", reason.message));
        Some(reason.map_or(observed, |reason| match reason.cause {
            Cause::User => ObservedState::Stopped(EndReason::Killed),
            Cause::Capacity | Cause::Quota | Cause::Other => {
                ObservedState::Stopped(EndReason::Crashed)
            }
        }))
    }

    /// Updates the guest from its machine's state. Returns none if the machine is changing and the guest was not
    /// running.
    pub(super) fn update(&mut self, state: State) -> Option<ObservedState> {
        let is_running = match state {
            State::Running => true,
            // A guest that was running may still be running.
            State::Changing => return self.is_running.then_some(ObservedState::Running),
            State::Stopped | State::Broken | State::Ended => false,
        };
        if is_running && !self.is_running {
            self.starts += 1;
            self.stop_request = None;
            self.is_billing_ended = false;
        }
        self.is_running = is_running;
        // Most clouds do not report why a guest stopped, so assume the last stop request, or else a clean shutdown.
        let ended = self.stop_request.map_or(EndReason::Shutdown, |(how, _)| how);
        Some(match state {
            State::Running | State::Changing => ObservedState::Running,
            State::Stopped => ObservedState::Stopped(ended),
            State::Broken => ObservedState::Stopped(EndReason::Crashed),
            State::Ended => ObservedState::Absent,
        })
    }
}

impl VmEntry {
    fn new() -> VmEntry {
        VmEntry {
            fence: Fence::ZERO,
            given_up_fence: None,
            since: None,
            status: MachineStatus::Unconfirmed(None),
            ended: None,
            preempted: false,
            orphaned_up_to: None,
            released_since: None,
            record: None,
            guest: GuestState::default(),
            last_used: Instant::now(),
        }
    }
}

#[derive(Default)]
pub(super) struct Cache(Mutex<Entries>);

#[derive(Default)]
struct Entries {
    /// The zone's newest lease seen in a launch spec.
    lease: Fence,
    by_vm: BTreeMap<VmId, VmEntry>,
    /// The machines recorded in the cluster's state.
    expected: BTreeMap<VmId, ExpectedMachine>,
}

impl Cache {
    fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock()
    }

    /// Calls `action` with a VM's entry, creating it if needed.
    pub(super) fn with_entry<T>(&self, vm: VmId, action: impl FnOnce(&mut VmEntry) -> T) -> T {
        let mut entries = self.lock();
        let entry = entries.by_vm.entry(vm).or_insert_with(VmEntry::new);
        entry.last_used = Instant::now();
        action(entry)
    }

    /// Raises the VM's fence (its fencing token), or fails if `fence` is stale.
    pub(super) fn raise_fence(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.with_entry(vm, |entry| {
            if fence < entry.fence {
                let seen = entry.fence;
                return Err(fenced(format!("fence {fence} is lower than {seen}, which was seen")));
            }
            entry.fence = fence;
            Ok(())
        })
    }

    /// Records that the VM's machine is being released or orphaned. No machine is created under this fence afterwards.
    pub(super) fn mark_given_up(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        self.raise_fence(vm, fence)?;
        self.with_entry(vm, |entry| entry.given_up_fence = Some(fence));
        Ok(())
    }

    /// Checks a launch spec's fence, and resets the VM's entry if its key has changed. Returns whether the zone's lease
    /// is new, in which case other nodes may have made changes.
    pub(super) fn check_launch(
        &self,
        launch: &LaunchSpec,
        since: Fence,
    ) -> Result<bool, DriverError> {
        self.raise_fence(launch.vm, launch.fence)?;
        let is_new_lease = {
            let mut entries = self.lock();
            let is_new_lease = launch.lease_fence > entries.lease;
            if is_new_lease {
                entries.lease = launch.lease_fence;
                entries
                    .by_vm
                    .values_mut()
                    .for_each(|entry| entry.status = MachineStatus::Unconfirmed(None));
            }
            is_new_lease
        };
        self.with_entry(launch.vm, |entry| {
            if entry.given_up_fence.is_some_and(|given_up| launch.fence <= given_up) {
                return Err(fenced(
                    "the VM's machine was released or orphaned under this fence".to_owned(),
                ));
            }
            if entry.since != Some(since) {
                entry.since = Some(since);
                entry.guest = GuestState::default();
                entry.preempted = false;
                // If the VM was placed under this lease, no other driver can have requested its machine.
                let is_known_absent = since >= launch.lease_fence;
                entry.status = if is_known_absent {
                    MachineStatus::Absent(None)
                } else {
                    MachineStatus::Unconfirmed(None)
                };
            }
            Ok(is_new_lease)
        })
    }

    /// Returns the cloud's id of a VM's machine, if known.
    pub(super) fn id(&self, vm: VmId) -> Option<String> {
        match &self.lock().by_vm.get(&vm)?.status {
            MachineStatus::Exists(id, _) => Some(id.clone()),
            MachineStatus::Unconfirmed(_) | MachineStatus::Absent(_) => None,
        }
    }

    pub(super) fn expect_machines(&self, machines: BTreeMap<VmId, ExpectedMachine>) {
        self.lock().expected = machines;
    }

    /// The machine that a VM should have, by this driver's own observation or else by the cluster's state.
    pub(super) fn expected_machine(&self, vm: VmId) -> Option<ExpectedMachine> {
        let entries = self.lock();
        let entry = entries.by_vm.get(&vm)?;
        let seen = entry.record.as_ref().filter(|record| Some(record.since) == entry.since);
        let seen = seen.map(|it| ExpectedMachine { since: it.since, id: Some(it.id.clone()) });
        seen.or_else(|| entries.expected.get(&vm).cloned()).filter(|machine| {
            entry.since.is_none_or(|since| since == machine.since)
                && entry.orphaned_up_to.is_none_or(|orphaned| machine.since > orphaned)
        })
    }

    /// Returns whether a listed machine was released or kept as an orphan.
    pub(super) fn disposal(&self, key: &Key) -> Option<Disposal> {
        let entries = self.lock();
        let entry = entries.by_vm.get(&key.vm)?;
        if entry.released_since == Some(key.since) {
            return Some(Disposal::Released);
        }
        entry.orphaned_up_to.filter(|orphaned| key.since <= *orphaned).map(|_| Disposal::Orphaned)
    }

    /// Records a listed machine that was believed not to exist, unless it was released or orphaned.
    pub(super) fn record_found(&self, key: &Key, machine: &Machine, at: Instant) {
        if self.disposal(key).is_some() {
            return;
        }
        if let Some(entry) = self.lock().by_vm.get_mut(&key.vm)
            && matches!(entry.status, MachineStatus::Absent(_))
        {
            match entry.since {
                Some(since) if since == key.since => {
                    entry.status = MachineStatus::Exists(machine.id.clone(), at);
                    entry.ended = None;
                }
                Some(_) => {}
                // The next lookup chooses among the VM's machines.
                None => entry.status = MachineStatus::Unconfirmed(None),
            }
        }
    }

    /// Returns the VMs that may have a machine or its addresses but are not in `listed`.
    pub(super) fn expected(&self, listed: &BTreeSet<VmId>) -> Vec<VmId> {
        let entries = self.lock();
        let is_expected = |vm: &VmId, entry: &VmEntry| {
            let is_absent = matches!(entry.status, MachineStatus::Absent(_));
            !listed.contains(vm) && (!is_absent || entry.ended.is_some())
        };
        let expected = entries.by_vm.iter().filter(|(vm, entry)| is_expected(vm, entry));
        expected.map(|(vm, _)| *vm).collect()
    }

    /// Evicts entries that were unused for `ENTRY_TTL` and are not in `listed`.
    pub(super) fn evict(&self, listed: &BTreeSet<VmId>) {
        let should_keep = |vm: &VmId, entry: &VmEntry| {
            entry.last_used.elapsed() < ENTRY_TTL || listed.contains(vm)
        };
        self.lock().by_vm.retain(|vm, entry| should_keep(vm, entry));
    }
}

fn fenced(message: String) -> DriverError {
    DriverError::new(ErrorKind::Fenced, message)
}
