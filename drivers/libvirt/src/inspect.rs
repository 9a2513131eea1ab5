//! Observes an instance, and ends its guest.
//!
//! A guest has ended only when its process has. libvirt also reports a guest as ended after it gives up waiting for the
//! process.

use domain::{
    id::VmId,
    instance::{EndReason, ObservedState},
};
use drivers::{DriverError, ErrorKind, Retry};
use virt::{domain::Domain, error::ErrorNumber};

use crate::{
    guest::process::Process,
    host::CallContext,
    host_shutdown,
    libvirt::{
        error::is_no_domain,
        observe::{self, DomainState},
    },
    problems::Step,
    record::{HoldReason, Record},
};

fn still_running_error() -> DriverError {
    let message = "libvirt reports that the guest has ended, but its QEMU process still exists";
    DriverError::new(ErrorKind::Transient, message)
}

impl CallContext {
    /// Observes an instance, and ends a leftover QEMU: one whose guest has crashed, whose start was interrupted, or that
    /// was started only to send a stopped instance's disks. Wakes a guest that has gone to sleep. Runs under the
    /// instance's lock.
    pub(crate) fn inspect(
        &self,
        id: VmId,
        record: &mut Record,
    ) -> Result<ObservedState, DriverError> {
        self.inspect_details(id, record).map(|state| state.observed)
    }

    /// Like `inspect`, but returns all details.
    pub(crate) fn inspect_details(
        &self,
        id: VmId,
        record: &mut Record,
    ) -> Result<DomainState, DriverError> {
        // An earlier driver process died while it had the guest paused.
        if matches!(
            record.held,
            Some(
                HoldReason::MergePivot(_)
                    | HoldReason::CopyPivot(_)
                    | HoldReason::Repair(_)
                    | HoldReason::Snapshot(_)
                    | HoldReason::Stream
                    | HoldReason::Memory(..)
            )
        ) && let Err(error) = self.live_disks().resume_held_guest(id, record)
            && let Err(error) = self.end_after_internal_error(id, record, error)
        {
            Step::of_vm(id, "resume the guest after a change of its disks")
                .failed(&error, Retry::Soon);
        }
        let domain = self.libvirt().find_domain(id)?;
        let state = self.domain_state(id, domain.as_ref(), record)?;
        self.record_state(id, record, &state)?;

        if let Some(domain) = domain.as_ref().filter(|_| state.is_asleep) {
            tracing::info!(vm = %id, "the guest has suspended itself; waking it");
            domain.pm_wakeup(0).map_err(|error| self.libvirt().failed(&error))?;
        }

        if let Some(domain) = domain.filter(|_| state.has_leftover_qemu) {
            if state.is_unfinished_start(record) {
                // The node starts the guest again, with its newest spec and the guard's permission.
                self.end_guest(id, Some(&domain), record)?;
                record.cancel_boot();
                self.records.write(id, record)?;
            } else if !record.offline {
                record.ended = Some(EndReason::Crashed);
                self.records.write(id, record)?;
                self.end_guest(id, Some(&domain), record)?;
            } else if !self.is_sending(id, &domain)? {
                self.stop_sending_disks(id, &domain, record)?;
            }
        }
        self.check_process_ended(&state, record)?;
        Ok(state)
    }

    /// Observes an instance without changing anything.
    pub(crate) fn observe_read_only(
        &self,
        id: VmId,
        record: &Record,
    ) -> Result<ObservedState, DriverError> {
        let state = self.domain_state(id, self.libvirt().find_domain(id)?.as_ref(), record)?;
        self.check_process_ended(&state, record)?;
        Ok(state.observed)
    }

    /// Returns libvirt's view of an instance. For a guest that has shut down, also determines whether the host caused
    /// it.
    pub(crate) fn domain_state(
        &self,
        id: VmId,
        domain: Option<&Domain>,
        record: &Record,
    ) -> Result<DomainState, DriverError> {
        let state = match domain.map(|domain| observe::observed(domain, record)) {
            None => return Ok(self.state_without_domain(id, record)),
            Some(Err(error)) if is_no_domain(&error) => {
                return Ok(self.state_without_domain(id, record));
            }
            Some(Err(error)) => return Err(self.libvirt().failed(&error)),
            Some(Ok(state)) => state,
        };
        if !state.has_shut_down {
            return Ok(state);
        }
        // A host shutdown also shuts down its guests. They must start again with the host.
        if host_shutdown::is_in_progress() {
            // The node shuts its guests down before it stops, and must see that they have ended. Report a crash, as
            // below, so that they are started again.
            if self.events.was_shutdown_requested(id) {
                return Ok(DomainState {
                    observed: ObservedState::Stopped(EndReason::Crashed),
                    ..state
                });
            }
            let message = "the host is shutting down, and its guests with it";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        let by_host = self.events.was_ended_by_host(id);
        Ok(if by_host {
            DomainState { observed: ObservedState::Stopped(EndReason::Crashed), ..state }
        } else {
            state
        })
    }

    /// The state of an instance that has no domain.
    fn state_without_domain(&self, id: VmId, record: &Record) -> DomainState {
        // libvirt removes a domain by itself only when it knows that the guest has arrived on the target.
        DomainState::without_domain(if record.sending {
            ObservedState::Stopped(EndReason::Migrated)
        } else if record.receiving && self.files().directory(id).exists() {
            ObservedState::Ready
        } else {
            ObservedState::Absent
        })
    }

    /// Records what cannot be found out later: how a guest ended, and which process runs it.
    pub(crate) fn record_state(
        &self,
        id: VmId,
        record: &mut Record,
        state: &DomainState,
    ) -> Result<(), DriverError> {
        let mut updated = record.clone();
        updated.starting = state.is_unfinished_start(record);
        match state.observed {
            ObservedState::Running
            | ObservedState::Paused
            | ObservedState::Incoming
            | ObservedState::Arrived => {
                updated.ended = None;
                if !record.process.is_some_and(Process::is_alive) {
                    updated.process = Process::find_qemu(id);
                }
            }
            ObservedState::Stopped(EndReason::Migrated)
            | ObservedState::Absent
            | ObservedState::Ready => {}
            ObservedState::Stopped(ended) => updated.ended = Some(ended),
        }
        if updated != *record {
            self.records.write(id, &updated)?;
            *record = updated;
        }
        Ok(())
    }

    /// Fails if a guest is reported as ended while its process is alive.
    pub(crate) fn check_process_ended(
        &self,
        state: &DomainState,
        record: &Record,
    ) -> Result<(), DriverError> {
        let ended = match state.observed {
            // A QEMU that was started only to send a stopped instance's disks, or is still starting, has run no
            // guest code.
            ObservedState::Absent | ObservedState::Ready | ObservedState::Stopped(_) => {
                !(state.has_leftover_qemu && record.offline || state.is_unfinished_start(record))
            }
            ObservedState::Running
            | ObservedState::Paused
            | ObservedState::Incoming
            | ObservedState::Arrived => false,
        };
        if ended && record.process.is_some_and(Process::is_alive) {
            return Err(still_running_error());
        }
        Ok(())
    }

    /// Ends a guest, if it runs. Succeeds only when its process has ended: a process that is blocked on a disk may
    /// still write to it.
    pub(crate) fn end_guest(
        &self,
        id: VmId,
        domain: Option<&Domain>,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        self.merges().stop_merging(id)?;
        let active = domain.map_or(Ok(false), Domain::is_active);
        let is_active = active.map_err(|error| self.libvirt().failed(&error))?;
        if is_active && !record.process.is_some_and(Process::is_alive) {
            record.process = Process::find_qemu(id);
            self.records.write(id, record)?;
        }
        // Signal the process directly. libvirt keeps the domain locked while it waits for the process, which blocks
        // every listing of domains.
        if !record.process.is_none_or(Process::terminate) {
            return Err(still_running_error());
        }
        match domain.filter(|_| is_active).map(Domain::destroy) {
            Some(Err(error)) if !has_ended(&error) => Err(self.libvirt().failed(&error)),
            Some(_) | None => Ok(()),
        }
    }
}

/// Whether `destroy` failed because the domain had already ended.
fn has_ended(error: &virt::error::Error) -> bool {
    is_no_domain(error) || error.code().is_known_and(|code| code == ErrorNumber::OperationInvalid)
}
