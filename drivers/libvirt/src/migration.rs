//! Incoming and outgoing migrations.
//!
//! libvirt migrates a guest from daemon to daemon, so a migration can outlive its caller and even this process. The
//! guest arrives paused (`VIR_MIGRATE_PAUSED`). It runs only when the driver resumes it, even if a response between the
//! daemons is lost.

mod departure;
mod incoming;
mod layers;
mod mailbox;
mod message;
mod outgoing;
mod parameters;
mod registry;
mod sockets;
mod staging;
mod stall;
mod target_paths;

pub(crate) use registry::MigrationJob;

use std::{
    sync::{
        Arc,
        atomic::Ordering,
        mpsc::{self, RecvTimeoutError},
    },
    time::{Duration, Instant},
};

use async_trait::async_trait;
use domain::{
    Fence,
    id::VmId,
    instance::{EndReason, MigrationEndpoint, ObservedState},
    operation::Progress,
};
use drivers::{DriverError, ErrorKind, LaunchSpec, Migration, OutgoingMigration};
use virt::domain::Domain;

use crate::{
    calls::CallKind,
    guest::process::Process,
    host::{CallContext, LibvirtHost},
    libvirt::job,
    record::Record,
};
use registry::JobRegistration;
use stall::StallDetector;

/// Interval at which a job is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long an abort waits for the migration to stop. With a blocked connection that is slow.
const ABORT_TIMEOUT: Duration = Duration::from_secs(30);
/// How long an abort waits before it cuts the connections to the target.
const CUT_DELAY: Duration = Duration::from_secs(5);
/// How long the source's QEMU may take to exit after a migration.
const EXIT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a migration that a dead driver process requested may take to appear as a libvirt job.
const LATE_CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// Which call performs an outgoing migration.
enum StartedBy<'a> {
    ThisCall(JobRegistration<'a>),
    /// An earlier call to this process.
    EarlierCall,
    /// A call of an earlier driver process, which libvirt still executes.
    EarlierProcess,
}

impl CallContext {
    /// Migrates a guest, or waits for the migration that is already running.
    fn send(
        &self,
        outgoing: &OutgoingMigration,
        job: &Arc<MigrationJob>,
    ) -> Result<(), DriverError> {
        let vm = outgoing.vm;
        let started = {
            let _lock = self.locks.take_blocking(vm);
            self.begin_migration(outgoing, job)?
        };
        let sent = match started {
            StartedBy::ThisCall(registration) => {
                let sent = std::thread::scope(|scope| {
                    let domain = self.libvirt().require_domain(vm)?;
                    let frozen_bytes = self.send_layers(outgoing, &domain, job)?;
                    let _watch = departure::watch(scope, self, job, (vm, &domain));
                    let sent = self.run_migration(outgoing, &domain, job, frozen_bytes);
                    // Once the watch releases the lock, the instance may change.
                    drop(registration);
                    sent
                });
                if let (Err(error), true) = (&sent, job.departure.initialized()) {
                    tracing::warn!(%vm, %error, "the guest has left, but libvirt failed to clean up");
                }
                if let Err(error) = self.end_migration(vm) {
                    tracing::warn!(%vm, %error, "cannot record the end of the migration");
                }
                sent
            }
            StartedBy::EarlierCall => {
                while self.migrations().contains_key(&vm) {
                    std::thread::sleep(POLL_INTERVAL);
                }
                self.await_job(vm)
            }
            StartedBy::EarlierProcess => self.await_job(vm),
        };
        sent?;
        self.await_exit(vm)
    }

    /// Waits for the source's QEMU to exit. libvirt may remove the domain slightly earlier, and the guest must not be
    /// reported as ended until then.
    fn await_exit(&self, vm: VmId) -> Result<(), DriverError> {
        let process = self.records.read(vm)?.and_then(|record| record.process);
        if let Some(process) = process {
            process.wait_for_exit(EXIT_TIMEOUT);
        }
        Ok(())
    }

    /// Checks that a guest may be migrated, and records the migration. Runs under the instance's lock.
    fn begin_migration(
        &self,
        outgoing: &OutgoingMigration,
        job: &Arc<MigrationJob>,
    ) -> Result<StartedBy<'_>, DriverError> {
        let vm = outgoing.vm;
        let mut record = self.records.claim(vm, outgoing.fence)?;
        if self.migrations().contains_key(&vm) {
            return Ok(StartedBy::EarlierCall);
        }
        let domain = self.libvirt().require_domain(vm)?;
        let observed = self.inspect(vm, &mut record)?;
        if observed == ObservedState::Arrived {
            // QEMU has not opened the disks yet, and before 9.2 it crashes if asked to send them.
            let message = "the guest has been paused since its last migration, and QEMU cannot send it; \
                           resume it first with `novacron vm resume`, then migrate it";
            return Err(DriverError::new(ErrorKind::Conflict, message));
        }
        let can_send = match observed {
            ObservedState::Running | ObservedState::Paused => !outgoing.offline,
            ObservedState::Stopped(EndReason::Migrated)
            | ObservedState::Absent
            | ObservedState::Incoming
            | ObservedState::Arrived => false,
            ObservedState::Ready | ObservedState::Stopped(_) => outgoing.offline,
        };
        if !can_send {
            let message = format!("the instance is {observed:?} and cannot be migrated");
            return Err(DriverError::new(ErrorKind::Conflict, message));
        }
        if record.sending && has_job(&domain).map_err(|error| self.libvirt().failed(&error))? {
            return Ok(StartedBy::EarlierProcess);
        }
        if !outgoing.offline {
            self.live_disks().repair_layers(vm, &mut record, &domain)?;
            crate::network::address::store_leases(&domain);
            self.stores().expect_target(&domain)?;
        }
        self.merges().cancel_merges_for_migration(vm, &domain)?;
        self.firmware().save_tpm(vm)?;
        record.begin_sending(outgoing.offline);
        if let ObservedState::Stopped(ended) = observed {
            record.ended = Some(ended);
        }
        if outgoing.offline {
            self.records.write(vm, &record)?;
            self.firmware().install_restored_firmware(vm, &domain)?;
            self.start_for_offline_migration(&domain)?;
        }
        record.process = Process::find_qemu(vm);
        self.records.write(vm, &record)?;
        self.migrations().insert(vm, job.clone());
        Ok(StartedBy::ThisCall(JobRegistration { host: self, vm }))
    }

    /// Runs and monitors the migration. The libvirt call has its own thread, which only the exit of the process
    /// interrupts. The progress includes `frozen_bytes`, which were sent before.
    fn run_migration(
        &self,
        outgoing: &OutgoingMigration,
        domain: &Domain,
        job: &MigrationJob,
        frozen_bytes: u64,
    ) -> Result<(), DriverError> {
        let migrating = self.connections.open()?;
        let id = outgoing.vm.to_string();
        let migrating = migrating
            .lookup_domain_by_uuid_string(&id)
            .map_err(|error| self.libvirt().failed(&error))?;
        let (flags, parameters) = self.migration_parameters(outgoing, domain)?;
        let _timer = Process::find_qemu(outgoing.vm).map(sockets::time_out_on_silence);
        let address = outgoing.target.address.clone();
        let (sender, ended) = mpsc::channel();
        std::thread::spawn(move || {
            let _ = sender.send(migrating.migrate_to_uri3(Some(&address), parameters, flags));
        });
        let policy = outgoing.policy;
        let mut detector = StallDetector::new(policy.rounds_max);
        let mut failure = None;
        let mut allowed_ms = policy.downtime_ms;
        let mut applied_ms = 0;
        let result = loop {
            match ended.recv_timeout(POLL_INTERVAL) {
                Ok(result) => break result,
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => {
                    let message = "the migration's thread has panicked";
                    return Err(DriverError::new(ErrorKind::Ambiguous, message));
                }
            }
            if job.aborted.load(Ordering::SeqCst) || failure.is_some() {
                job::abort(domain);
                continue;
            }
            let Ok(Some(progress)) = job::progress(domain) else { continue };
            if applied_ms != allowed_ms && progress.rounds > 0 {
                let is_set = domain.migrate_set_max_downtime(u64::from(allowed_ms), 0).is_ok();
                applied_ms = if is_set { allowed_ms } else { applied_ms };
            }
            let total_bytes = progress.total_bytes + frozen_bytes;
            let progress = Progress { total_bytes, downtime_max_ms: allowed_ms, ..progress };
            job.set_progress(progress);
            if !detector.is_stalled(progress) {
                continue;
            }
            if policy.stalled_downtime_ms > allowed_ms {
                allowed_ms = policy.stalled_downtime_ms;
                detector = StallDetector {
                    round: progress.rounds,
                    ..StallDetector::new(policy.rounds_max)
                };
            } else {
                failure = Some(format!(
                    "the guest writes memory faster than it can be copied: after {} rounds, {} MiB remain",
                    progress.rounds,
                    progress.remaining_bytes >> 20
                ));
            }
        };
        match (result, failure) {
            (Ok(()), _) => Ok(()),
            (Err(_), Some(failure)) => Err(DriverError::new(ErrorKind::Transient, failure)),
            (Err(error), None) => {
                self.libvirt().drop_broken_connection();
                Err(DriverError::new(ErrorKind::Transient, error.message().to_owned()))
            }
        }
    }

    /// Records the end of a migration. A guest that is still here has not been migrated.
    fn end_migration(&self, vm: VmId) -> Result<(), DriverError> {
        let _lock = self.locks.take_blocking(vm);
        let Some(domain) = self.libvirt().find_domain(vm)? else { return Ok(()) };
        if has_job(&domain).map_err(|error| self.libvirt().failed(&error))? {
            return Ok(());
        }
        let Some(mut record) = self.records.read(vm)?.filter(|record| record.sending) else {
            return Ok(());
        };
        if record.offline {
            self.stop_sending_disks(vm, &domain, &mut record)
        } else if domain.is_active().map_err(|error| self.libvirt().failed(&error))? {
            record.end_sending();
            self.records.write(vm, &record)?;

            if let Err(error) = self.stores().record_guest(&domain) {
                tracing::warn!(%vm, %error, "cannot check that the guest's Ceph clients are recorded");
            }
            Ok(())
        } else {
            Ok(())
        }
    }

    /// Whether an outgoing migration is running or about to start.
    pub(crate) fn is_sending(&self, vm: VmId, domain: &Domain) -> Result<bool, DriverError> {
        Ok(self.migrations().contains_key(&vm)
            || has_job(domain).map_err(|error| self.libvirt().failed(&error))?)
    }

    /// Ends the QEMU of a failed migration of a stopped instance. Runs under the instance's lock.
    pub(crate) fn stop_sending_disks(
        &self,
        vm: VmId,
        domain: &Domain,
        record: &mut Record,
    ) -> Result<(), DriverError> {
        self.end_guest(vm, Some(domain), record)?;
        record.end_sending();
        self.records.write(vm, record)
    }

    /// Waits for a migration that another call or driver process started.
    fn await_job(&self, vm: VmId) -> Result<(), DriverError> {
        while let Some(domain) = self.libvirt().find_domain(vm)? {
            if !has_job(&domain).map_err(|error| self.libvirt().failed(&error))? {
                let message = "the migration has ended, but the guest is still on this host";
                return Err(DriverError::new(ErrorKind::Transient, message));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    fn abort(&self, vm: VmId) -> Result<(), DriverError> {
        let started = Instant::now();
        // A call from a dead driver process may still be on its way to libvirt.
        let record = self.records.read(vm)?.filter(|record| record.sending);
        let mut may_start_late = record.is_some();
        let qemu = record.and_then(|record| record.process);
        let _timer = qemu.map(|qemu| sockets::shut_down_after(qemu, CUT_DELAY));
        while started.elapsed() < ABORT_TIMEOUT {
            let local = self.migrations().get(&vm).cloned();
            if let Some(sending) = &local {
                sending.aborted.store(true, Ordering::SeqCst);
                may_start_late = false;
            }
            let Some(domain) = self.libvirt().find_domain(vm)? else { return Ok(()) };
            let job = has_job(&domain).map_err(|error| self.libvirt().failed(&error))?;
            if job {
                job::abort(&domain);
            } else if local.is_none() && (!may_start_late || started.elapsed() > LATE_CALL_TIMEOUT)
            {
                return self.end_migration(vm);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Err(DriverError::new(ErrorKind::Transient, "timed out aborting the migration"))
    }

    fn migration_progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        let Some(domain) = self.libvirt().find_domain(vm)? else { return Ok(None) };
        job::progress(&domain).map_err(|error| self.libvirt().failed(&error))
    }
}

fn has_job(domain: &Domain) -> Result<bool, virt::error::Error> {
    Ok(domain.is_active()? && job::progress(domain)?.is_some())
}

#[async_trait]
impl Migration for LibvirtHost {
    fn sends_layers(&self) -> bool {
        true
    }

    async fn receive(&self, launch: &LaunchSpec) -> Result<MigrationEndpoint, DriverError> {
        self.with_disks(launch, CallContext::receive).await
    }

    async fn send(&self, outgoing: &OutgoingMigration) -> Result<(), DriverError> {
        let job = Arc::new(MigrationJob::default());
        let (outgoing, shared) = (outgoing.clone(), job.clone());
        // The migration continues if the caller stops waiting.
        tokio::select! {
            sent = self.call(CallKind::Transfer, None, move |ctx| ctx.send(&outgoing, &shared)) => sent,
            _ = job.departure.wait() => Ok(()),
        }
    }

    async fn abort(&self, vm: VmId, fence: Fence) -> Result<(), DriverError> {
        // From here on, no migration can start under a lower fence.
        self.with_lock(vm, move |ctx| ctx.records.claim(vm, fence)).await?;
        self.call(CallKind::Change, None, move |ctx| ctx.abort(vm)).await
    }

    async fn progress(&self, vm: VmId) -> Result<Option<Progress>, DriverError> {
        if let Some(job) = self.host.migrations().get(&vm) {
            return Ok(job.progress());
        }
        self.query_qemu(vm, move |ctx| ctx.migration_progress(vm)).await
    }

    async fn ping_agent(&self, vm: VmId) -> Result<Option<bool>, DriverError> {
        self.query_qemu(vm, move |ctx| ctx.libvirt().ping_agent(vm)).await
    }
}
