//! Incoming and outgoing migrations.
//!
//! libvirt migrates a guest from daemon to daemon, so a migration can outlive its caller and even this process. The
//! guest arrives paused (`VIR_MIGRATE_PAUSED`). It runs only when the driver resumes it, even if a response between the
//! daemons is lost.

mod departure;
mod landing;
mod parameters;
mod watch;

use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
        mpsc::{self, RecvTimeoutError},
    },
    time::{Duration, Instant},
};

use async_trait::async_trait;
use domain::{
    Fence,
    id::VmId,
    instance::{Ended, Landing, Observed},
    operation::Progress,
};
use drivers::{Departure, DriverError, ErrorKind, Migration, Order};
use virt::domain::Domain;

use crate::{
    calls::Kind,
    guest::process::Process,
    host::{Inner, LibvirtHost, lock},
    libvirt::job,
    record::Record,
};
use landing::Places;
use watch::Watch;

/// Interval at which a job is polled.
const LOOK: Duration = Duration::from_millis(100);
/// How long an abort waits for the migration to stop. With a blocked connection that is slow.
const ABORT_PATIENCE: Duration = Duration::from_secs(30);
/// How long the source's QEMU may take to exit after a migration.
const END_PATIENCE: Duration = Duration::from_secs(10);
/// How long a call from a dead driver process may take to appear as a job.
const LATE_CALL: Duration = Duration::from_secs(2);

/// An outgoing migration that this process started.
#[derive(Debug, Default)]
pub(crate) struct Sending {
    aborted: AtomicBool,
    progress: Mutex<Option<Progress>>,
}

impl Sending {
    fn note(&self, progress: Progress) {
        *lock(&self.progress) = Some(progress);
    }

    fn progress(&self) -> Option<Progress> {
        *lock(&self.progress)
    }
}

/// Which call performs an outgoing migration.
enum Begun<'a> {
    /// This call.
    Ours(Registered<'a>),
    /// An earlier call to this process.
    Under,
    /// A call of an earlier driver process, which libvirt still executes.
    Elsewhere,
}

/// Makes an outgoing migration visible to other calls until it is dropped.
struct Registered<'a> {
    inner: &'a Inner,
    vm: VmId,
    sending: Arc<Sending>,
}

impl Drop for Registered<'_> {
    fn drop(&mut self) {
        self.inner.sendings().remove(&self.vm);
    }
}

impl Inner {
    fn receive(&self, order: &Order) -> Result<Landing, DriverError> {
        let Some(address) = self.migration_address.clone() else {
            let message = "the host has no migration_uri; set it in its node's configuration";
            return Err(DriverError::new(ErrorKind::Permanent, message));
        };
        let mut record = self.records.claim_to_make(order.vm, order.fence)?;
        if self.find(order.vm)?.is_some() {
            let message = "the host already has an instance of the VM";
            return Err(DriverError::new(ErrorKind::Conflict, message));
        }
        // Reset any record from an earlier stay of the VM on this host.
        if !record.receiving || record.sending || record.at_rest {
            record = Record {
                fence: record.fence,
                generation: Some(order.generation),
                // The guest was started on another host.
                starts: 1,
                reboots: order.reboots,
                receiving: true,
                process: record.process,
                ..Record::default()
            };
            self.records.write(order.vm, &record)?;
        }
        self.make_networks(order, &mut record)?;
        let parts = self.parts(order, false)?;
        self.note_stacks(order, &mut record)?;
        self.records.write(order.vm, &record)?;
        Ok(Landing { address, definition: Places::of(order, &parts).write()? })
    }

    /// Migrates a guest, or waits for the migration that is already running.
    fn send(&self, departure: &Departure) -> Result<(), DriverError> {
        let vm = departure.vm;
        let begun = {
            let _turn = self.turns.take_blocking(vm);
            self.begin_to_send(departure)?
        };
        let sent = match begun {
            Begun::Ours(sending) => {
                let sent = self.carry(departure, &sending.sending);
                drop(sending);
                if let Err(error) = self.end_sending(vm) {
                    tracing::warn!(%vm, %error, "cannot record the end of the migration");
                }
                sent
            }
            Begun::Under => {
                while self.sendings().contains_key(&vm) {
                    std::thread::sleep(LOOK);
                }
                self.await_job(vm)
            }
            Begun::Elsewhere => self.await_job(vm),
        };
        sent?;
        self.await_end(vm)
    }

    /// Waits for the source's QEMU to exit. libvirt may remove the domain slightly earlier, and the guest must not be
    /// reported as ended until then.
    fn await_end(&self, vm: VmId) -> Result<(), DriverError> {
        let process = self.records.read(vm)?.and_then(|record| record.process);
        if let Some(process) = process {
            process.ends_within(END_PATIENCE);
        }
        Ok(())
    }

    /// Checks that a guest may be migrated, and records the migration. Runs under the instance's lock.
    fn begin_to_send(&self, departure: &Departure) -> Result<Begun<'_>, DriverError> {
        let vm = departure.vm;
        let mut record = self.records.claim(vm, departure.fence)?;
        if self.sendings().contains_key(&vm) {
            return Ok(Begun::Under);
        }
        let domain = self.existing(vm)?;
        let observed = self.inspect(vm, &mut record)?;
        if observed == Observed::Arrived {
            // QEMU has not opened the disks yet, and before 9.2 it crashes if asked to send them.
            let message = "the guest arrived paused; resume it first, then migrate it";
            return Err(DriverError::new(ErrorKind::Conflict, message));
        }
        let is_so = match observed {
            Observed::Running | Observed::Paused => !departure.at_rest,
            Observed::Stopped(Ended::Migrated)
            | Observed::Absent
            | Observed::Incoming
            | Observed::Arrived => false,
            Observed::Ready | Observed::Stopped(_) => departure.at_rest,
        };
        if !is_so {
            let message = format!("the instance is {observed:?} and cannot be migrated");
            return Err(DriverError::new(ErrorKind::Conflict, message));
        }
        if record.sending && has_job(&domain).map_err(|error| self.failed(&error))? {
            return Ok(Begun::Elsewhere);
        }
        if !departure.at_rest {
            self.repair_layers(vm, &mut record, &domain)?;
        }
        self.may_leave(&domain)?;
        record.sending = true;
        if let Observed::Stopped(ended) = observed {
            record.ended = Some(ended);
        }
        if departure.at_rest {
            record.at_rest = true;
            self.records.write(vm, &record)?;
            self.start_to_send(&domain, &record)?;
        }
        record.process = Process::of(vm);
        self.records.write(vm, &record)?;
        let sending = Arc::new(Sending::default());
        self.sendings().insert(vm, sending.clone());
        Ok(Begun::Ours(Registered { inner: self, vm, sending }))
    }

    /// Runs and monitors the migration. The libvirt call has its own thread, which only the exit of the process
    /// interrupts.
    fn carry(&self, departure: &Departure, sending: &Sending) -> Result<(), DriverError> {
        let domain = self.existing(departure.vm)?;
        let traveller = self.connections.open()?;
        let id = departure.vm.to_string();
        let traveller =
            traveller.lookup_domain_by_uuid_string(&id).map_err(|error| self.failed(&error))?;
        let (flags, parameters) = self.migration_parameters(departure, &domain)?;
        let address = departure.landing.address.clone();
        let (tell, ended) = mpsc::channel();
        std::thread::spawn(move || {
            let _ = tell.send(traveller.migrate_to_uri3(Some(&address), parameters, flags));
        });
        let policy = departure.policy;
        let mut watch = Watch::new(policy.rounds_max);
        let mut why = None;
        let mut allowed_ms = policy.downtime_ms;
        let mut told_ms = 0;
        let result = loop {
            match ended.recv_timeout(LOOK) {
                Ok(result) => break result,
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => {
                    let message = "the migration's thread has panicked";
                    return Err(DriverError::new(ErrorKind::Ambiguous, message));
                }
            }
            if sending.aborted.load(Ordering::SeqCst) || why.is_some() {
                job::abort(&domain);
                continue;
            }
            let Ok(Some(progress)) = job::progress(&domain) else { continue };
            if told_ms != allowed_ms && progress.rounds > 0 {
                let told = domain.migrate_set_max_downtime(u64::from(allowed_ms), 0).is_ok();
                told_ms = if told { allowed_ms } else { told_ms };
            }
            let progress = Progress { downtime_max_ms: allowed_ms, ..progress };
            sending.note(progress);
            if !watch.is_hopeless(progress) {
                continue;
            }
            if policy.stalled_downtime_ms > allowed_ms {
                allowed_ms = policy.stalled_downtime_ms;
                watch = Watch { round: progress.rounds, ..Watch::new(policy.rounds_max) };
            } else {
                why = Some(format!(
                    "the guest writes memory faster than it can be copied: after {} rounds, {} MiB remain",
                    progress.rounds,
                    progress.remaining_bytes >> 20
                ));
            }
        };
        match (result, why) {
            (Ok(()), _) => Ok(()),
            (Err(_), Some(why)) => Err(DriverError::new(ErrorKind::Transient, why)),
            (Err(error), None) => {
                self.forget_broken_connection();
                Err(DriverError::new(ErrorKind::Transient, error.message().to_owned()))
            }
        }
    }

    /// Records the end of a migration. A guest that is still here has not been migrated.
    fn end_sending(&self, vm: VmId) -> Result<(), DriverError> {
        let _turn = self.turns.take_blocking(vm);
        let Some(domain) = self.find(vm)? else { return Ok(()) };
        if has_job(&domain).map_err(|error| self.failed(&error))? {
            return Ok(());
        }
        let Some(mut record) = self.records.read(vm)?.filter(|record| record.sending) else {
            return Ok(());
        };
        if record.at_rest {
            self.stop_sending_disks(vm, &domain, &mut record)
        } else if domain.is_active().map_err(|error| self.failed(&error))? {
            self.records.write(vm, &Record { sending: false, ..record })
        } else {
            Ok(())
        }
    }

    /// Whether an outgoing migration is running or about to start.
    pub(crate) fn is_sending(&self, vm: VmId, domain: &Domain) -> Result<bool, DriverError> {
        Ok(self.sendings().contains_key(&vm)
            || has_job(domain).map_err(|error| self.failed(&error))?)
    }

    /// Ends the QEMU of a failed migration of a stopped instance. Runs under the instance's lock.
    pub(crate) fn stop_sending_disks(
        &self,
        vm: VmId,
        domain: &Domain,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        self.end(vm, Some(domain), record)?;
        record.at_rest = false;
        record.sending = false;
        self.records.write(vm, record)
    }

    /// Waits for a migration that another call or driver process started.
    fn await_job(&self, vm: VmId) -> Result<(), DriverError> {
        while let Some(domain) = self.find(vm)? {
            if !has_job(&domain).map_err(|error| self.failed(&error))? {
                let message = "the migration has ended, but the guest is still on this host";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            std::thread::sleep(LOOK);
        }
        Ok(())
    }

    fn abort(&self, vm: VmId) -> Result<(), DriverError> {
        let begun = Instant::now();
        // A call from a dead driver process may still be on its way to libvirt.
        let mut late = self.records.read(vm)?.is_some_and(|record| record.sending);
        while begun.elapsed() < ABORT_PATIENCE {
            let ours = self.sendings().get(&vm).cloned();
            if let Some(sending) = &ours {
                sending.aborted.store(true, Ordering::SeqCst);
                late = false;
            }
            let Some(domain) = self.find(vm)? else { return Ok(()) };
            let job = has_job(&domain).map_err(|error| self.failed(&error))?;
            if job {
                job::abort(&domain);
            } else if ours.is_none() && (!late || begun.elapsed() > LATE_CALL) {
                return self.end_sending(vm);
            }
            std::thread::sleep(LOOK);
        }
        Err(DriverError::new(ErrorKind::Transient, "timed out aborting the migration"))
    }

    fn sending_progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        let Some(domain) = self.find(vm)? else { return Ok(None) };
        job::progress(&domain).map_err(|error| self.failed(&error))
    }
}

fn has_job(domain: &Domain) -> Result<bool, virt::error::Error> {
    Ok(domain.is_active()? && job::progress(domain)?.is_some())
}

#[async_trait]
impl Migration for LibvirtHost {
    async fn receive(&self, order: &Order) -> Result<Landing, DriverError> {
        let order = order.clone();
        self.on_instance(order.vm, move |inner| inner.receive(&order)).await
    }

    async fn send(&self, departure: &Departure) -> Result<(), DriverError> {
        let departure = departure.clone();
        // The migration continues if the caller stops waiting.
        self.call(Kind::Send, None, move |inner| inner.send(&departure)).await
    }

    async fn abort(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        // From here on, no migration can start under a lower fence.
        self.on_instance(vm, move |inner| inner.records.claim(vm, fence)).await?;
        self.call(Kind::Act, None, move |inner| inner.abort(vm)).await
    }

    async fn progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        if let Some(sending) = self.host.sendings().get(&vm) {
            return Ok(sending.progress());
        }
        self.asking(vm, move |inner| inner.sending_progress(vm)).await
    }

    async fn answers(&self, vm: VmId) -> Result<Option<bool>, DriverError> {
        self.asking(vm, move |inner| inner.answers(vm)).await
    }
}
