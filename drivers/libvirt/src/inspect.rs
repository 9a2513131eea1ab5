//! What there is of an instance, and the end of its guest.
//!
//! A guest has ended when its process has. libvirt says that of one, too, that it has waited for in vain.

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
    let message = "libvirt reports that the guest has ended, but its QEMU process is still there";
    DriverError::new(ErrorKind::Transient, message)
}

impl Inner {
    /// What there is of an instance; ends a guest that was left standing. Runs in the instance's turn.
    pub(crate) fn inspect(&self, id: VmId, record: &mut Record) -> Result<Observed, DriverError> {
        self.examine(id, record).map(|seen| seen.observed)
    }

    /// The same, and all that is seen.
    pub(crate) fn examine(&self, id: VmId, record: &mut Record) -> Result<Seen, DriverError> {
        // Left so by a process of ours that has died.
        if matches!(record.held, Some(Held::Still(_) | Held::Crossing(_) | Held::Repair(_)))
            && let Err(error) = self.let_go(id, record)
        {
            tracing::warn!(vm = %id, %error, "the guest stands still until its disks are merged or moved");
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

    /// What there is of an instance, and nothing is done about it.
    pub(crate) fn glance(&self, id: VmId, record: &Record) -> Result<Observed, DriverError> {
        let seen = self.see(id, self.find(id)?.as_ref(), record)?;
        self.believe(&seen, record)?;
        Ok(seen.observed)
    }

    /// What libvirt says, and who had a guest go down that has.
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
        // Who shuts a machine down has its guests asked to do the same. They are to come back with it.
        if host_shutdown::is_under_way() {
            // The node shuts its guests down before it stops, and must see that they have ended. By the host's will, as
            // below: they are started again.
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

    /// What there is of an instance that libvirt does not know.
    fn remains(&self, id: VmId, record: &Record) -> Seen {
        // libvirt forgets a domain by itself only when it knows that its guest has arrived.
        Seen::off(if record.sending {
            Observed::Stopped(Ended::Migrated)
        } else if record.receiving && self.directory(id).exists() {
            Observed::Ready
        } else {
            Observed::Absent
        })
    }

    /// Notes what will not be told again: how a guest has ended, and which process executes it.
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

    /// Fails when a guest is said to have ended whose process is there.
    pub(crate) fn believe(&self, seen: &Seen, record: &Record) -> Result<(), DriverError> {
        let ended = match seen.observed {
            // The QEMU of an instance at rest that sends its disks executes nothing.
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

    /// Ends a guest, if it executes. Done when its process has ended: one that waits for a disk may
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
        // By ourselves: libvirt keeps the domain locked while it waits for the process, and whoever lists
        // domains waits for that.
        if !record.process.is_none_or(Process::end) {
            return Err(still_executes());
        }
        match domain.filter(|_| executes).map(Domain::destroy) {
            Some(Err(error)) if !has_ended(&error) => Err(self.failed(&error)),
            Some(_) | None => Ok(()),
        }
    }
}

/// Whether a domain could not be ended since it had ended already.
fn has_ended(error: &virt::error::Error) -> bool {
    is_missing(error) || error.code().is_known_and(|code| code == ErrorNumber::OperationInvalid)
}
