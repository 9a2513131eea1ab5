//! Detects that a migrated guest has left this host, before libvirt's call returns.
//!
//! libvirt checks only every 200 ms whether QEMU has exited, and answers no call for the domain meanwhile. The guest
//! would stay paused for that time. But libvirt logs the reason before it ends QEMU, so that line and the exit prove the
//! same as its response. Without the line, the driver waits for the response.

use std::{
    fs::File,
    io::{Read, Seek, SeekFrom},
    path::PathBuf,
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread::Scope,
    time::Duration,
};

use domain::{
    id::VmId,
    instance::{EndReason, ObservedState},
};
use virt::domain::Domain;

use super::MigrationJob;
use crate::{host::Host, libvirt::observe::DomainState, overview::to_observation};

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The part of a domain's log that was written since the migration began.
struct LogTail {
    path: PathBuf,
    start: u64,
}

impl LogTail {
    fn from_now(path: PathBuf) -> Option<LogTail> {
        Some(LogTail { start: path.metadata().ok()?.len(), path })
    }

    fn says_migrated(&self) -> std::io::Result<bool> {
        const BYTES_MAX: u64 = 1 << 20;
        let (mut file, mut bytes) = (File::open(&self.path)?, Vec::new());
        file.seek(SeekFrom::Start(self.start))?;
        file.take(BYTES_MAX).read_to_end(&mut bytes)?;
        Ok(String::from_utf8_lossy(&bytes).contains(": shutting down, reason=migrated\n"))
    }
}

/// Sets `job.departure` when the guest has left. From then on it holds the instance's lock, so that no call interferes
/// with libvirt's clean-up. It ends when the result is dropped.
pub(super) fn watch<'scope>(
    scope: &'scope Scope<'scope, '_>,
    host: &'scope Host,
    job: &'scope MigrationJob,
    (vm, domain): (VmId, &Domain),
) -> Option<Sender<()>> {
    let read_record = move || host.records.read(vm).ok().flatten();
    let qemu = read_record().filter(|record| !record.offline)?.process?;
    let log = LogTail::from_now(host.domain_logs_dir.join(domain.name().ok()? + ".log"))?;
    let (sender, stop) = mpsc::channel();
    scope.spawn(move || {
        while qemu.is_alive() {
            if stop.recv_timeout(POLL_INTERVAL) != Err(RecvTimeoutError::Timeout) {
                return;
            }
        }
        if log.says_migrated().unwrap_or(false)
            && let Some(_lock) = host.locks.try_take(vm)
            && let Some(record) = read_record().filter(|record| record.sending)
        {
            let state = DomainState::without_domain(ObservedState::Stopped(EndReason::Migrated));
            let _ = job.departure.set(to_observation(vm, &record, &state));
            let _ = stop.recv();
        }
    });
    Some(sender)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_line_about_a_migration_counts() {
        let line =
            |reason| format!("2026-01-05 10:00:00.000+0000: shutting down, reason={reason}\n");
        let (migrated, crashed) = (line("migrated"), line("crashed"));
        for (case, log, expected) in [
            ("the guest has left again", format!("{migrated}{migrated}terminating\n"), true),
            ("QEMU was killed", migrated.clone(), false),
            ("libvirt has seen a crash", format!("{migrated}{crashed}"), false),
            ("the log was rotated", String::new(), false),
        ] {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, &migrated).unwrap();
            let tail = LogTail::from_now(file.path().to_owned()).unwrap();
            std::fs::write(&file, log).unwrap();
            assert_eq!(tail.says_migrated().unwrap(), expected, "{case}");
        }
    }
}
