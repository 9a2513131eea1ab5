//! Observes an instance, and ends its guest.
//!
//! A guest has ended only when its process has. libvirt also reports a guest as ended after it gives up waiting for the
//! process.

use domain::{
    id::VmId,
    instance::{Ended, Observed},
};
use drivers::{DriverError, ErrorKind};
use virt::{domain::Domain, error::ErrorNumber};

use crate::{
    guest::process::Process,
    host::Inner,
    host_shutdown,
    libvirt::{
        error::is_missing,
        observe::{self, Seen},
    },
    record::{Held, Record},
};

fn still_executes() -> DriverError {
    let message = "libvirt reports that the guest has ended, but its QEMU process still exists";
    DriverError::new(ErrorKind::Transient, message)
}

impl Inner {
    /// Observes an instance, and ends a leftover QEMU. Runs under the instance's lock.
    pub(crate) fn inspect(&self, id: VmId, record: &mut Record) -> Result<Observed, DriverError> {
        self.examine(id, record).map(|seen| seen.observed)
    }

    /// Like `inspect`, but returns all details.
    pub(crate) fn examine(&self, id: VmId, record: &mut Record) -> Result<Seen, DriverError> {
        // An earlier driver process died while it had the guest paused.
        if matches!(record.held, Some(Held::Still(_) | Held::Crossing(_) | Held::Repair(_)))
            && let Err(error) = self.let_go(id, record)
        {
            tracing::warn!(vm = %id, %error, "the guest stays paused until its disks are merged or moved");
        }
        let domain = self.find(id)?;
        let seen = self.see(id, domain.as_ref(), record)?;
        self.note(id, record, &seen)?;
        if let Some(domain) = domain.filter(|_| seen.left_standing) {
            if !record.at_rest {
                record.ended = Some(Ended::Crashed);
                self.records.write(id, record)?;
                self.end(id, Some(&domain), record)?;
            } else if !self.is_sending(id, &domain)? {
                self.stop_sending_disks(id, &domain, record)?;
            }
        }
        self.believe(&seen, record)?;
        Ok(seen)
    }

    /// Observes an instance without changing anything.
    pub(crate) fn glance(&self, id: VmId, record: &Record) -> Result<Observed, DriverError> {
        let seen = self.see(id, self.find(id)?.as_ref(), record)?;
        self.believe(&seen, record)?;
        Ok(seen.observed)
    }

    /// Returns libvirt's view of an instance. For a guest that has shut down, also determines whether the host caused
    /// it.
    pub(crate) fn see(
        &self,
        id: VmId,
        domain: Option<&Domain>,
        record: &Record,
    ) -> Result<Seen, DriverError> {
        let seen = match domain.map(|domain| observe::observed(domain, record)) {
            None => return Ok(self.remains(id, record)),
            Some(Err(error)) if is_missing(&error) => return Ok(self.remains(id, record)),
            Some(Err(error)) => return Err(self.failed(&error)),
            Some(Ok(seen)) => seen,
        };
        if !seen.went_down {
            return Ok(seen);
        }
        // A host shutdown also shuts down its guests. They must start again with the host.
        if host_shutdown::is_under_way() {
            // The node shuts its guests down before it stops, and must see that they have ended. Report a crash, as
            // below, so that they are started again.
            if self.news.was_asked(id) {
                return Ok(Seen { observed: Observed::Stopped(Ended::Crashed), ..seen });
            }
            let message = "the host is shutting down, and its guests with it";
            return Err(DriverError::new(ErrorKind::Transient, message));
        }
        let by_host = self.news.was_ended_by_host(id);
        Ok(if by_host {
            Seen { observed: Observed::Stopped(Ended::Crashed), ..seen }
        } else {
            seen
        })
    }

    /// The state of an instance that has no domain.
    fn remains(&self, id: VmId, record: &Record) -> Seen {
        // libvirt removes a domain by itself only when it knows that the guest has arrived on the target.
        Seen::off(if record.sending {
            Observed::Stopped(Ended::Migrated)
        } else if record.receiving && self.directory(id).exists() {
            Observed::Ready
        } else {
            Observed::Absent
        })
    }

    /// Records what cannot be found out later: how a guest ended, and which process executes it.
    pub(crate) fn note(
        &self,
        id: VmId,
        record: &mut Record,
        seen: &Seen,
    ) -> Result<(), DriverError> {
        let mut noted = record.clone();
        match seen.observed {
            Observed::Running | Observed::Paused | Observed::Incoming | Observed::Arrived => {
                noted.ended = None;
                if !record.process.is_some_and(Process::is_alive) {
                    noted.process = Process::of(id);
                }
            }
            Observed::Stopped(Ended::Migrated) | Observed::Absent | Observed::Ready => {}
            Observed::Stopped(ended) => noted.ended = Some(ended),
        }
        if noted != *record {
            self.records.write(id, &noted)?;
            *record = noted;
        }
        Ok(())
    }

    /// Fails if a guest is reported as ended while its process is alive.
    pub(crate) fn believe(&self, seen: &Seen, record: &Record) -> Result<(), DriverError> {
        let ended = match seen.observed {
            // A QEMU that was started only to send a stopped instance's disks executes no guest code.
            Observed::Absent | Observed::Ready | Observed::Stopped(_) => {
                !(seen.left_standing && record.at_rest)
            }
            Observed::Running | Observed::Paused | Observed::Incoming | Observed::Arrived => false,
        };
        if ended && record.process.is_some_and(Process::is_alive) {
            return Err(still_executes());
        }
        Ok(())
    }

    /// Ends a guest, if it executes. Succeeds only when its process has ended: a process that is blocked on a disk may
    /// still write to it.
    pub(crate) fn end(
        &self,
        id: VmId,
        domain: Option<&Domain>,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        self.stop_merging(id)?;
        let active = domain.map_or(Ok(false), Domain::is_active);
        let executes = active.map_err(|error| self.failed(&error))?;
        if executes && !record.process.is_some_and(Process::is_alive) {
            record.process = Process::of(id);
            self.records.write(id, record)?;
        }
        // Signal the process directly. libvirt keeps the domain locked while it waits for the process, which blocks
        // every listing of domains.
        if !record.process.is_none_or(Process::end) {
            return Err(still_executes());
        }
        match domain.filter(|_| executes).map(Domain::destroy) {
            Some(Err(error)) if !has_ended(&error) => Err(self.failed(&error)),
            Some(_) | None => Ok(()),
        }
    }
}

/// Whether `destroy` failed because the domain had already ended.
fn has_ended(error: &virt::error::Error) -> bool {
    is_missing(error) || error.code().is_known_and(|code| code == ErrorNumber::OperationInvalid)
}
