//! restic's locks. A job that adds data takes a shared lock, and one that removes data an exclusive one.
//!
//! A job does not wait for a lock. It fails, and the node retries it for longer than a lock of a killed job lasts.

use std::{sync::mpsc, thread, time::Duration};

use backup_job::PROGRAM;
use rustic_core::jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::{Repository, hash};
use crate::{
    failure::{Result, transient},
    node,
    storage::LOCKS,
};

const REFRESH_INTERVAL: Duration = Duration::from_secs(30);
/// The age at which a lock of this program is stale.
const OWN_AGE_MAX: SignedDuration = SignedDuration::from_mins(2);
/// The age at which any lock is stale, as restic defines it.
const AGE_MAX: SignedDuration = SignedDuration::from_mins(30);

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    Shared,
    Exclusive,
}

#[derive(Serialize, Deserialize)]
struct Lock {
    time: Timestamp,
    exclusive: bool,
    #[serde(default)]
    hostname: String,
    /// [`PROGRAM`] in the locks of this program.
    #[serde(default)]
    username: String,
    #[serde(default)]
    pid: u32,
}

impl Lock {
    fn new(mode: Mode) -> Lock {
        Lock {
            time: Timestamp::now(),
            exclusive: mode == Mode::Exclusive,
            hostname: rustix::system::uname().nodename().to_string_lossy().into(),
            username: PROGRAM.into(),
            pid: std::process::id(),
        }
    }

    fn is_stale(&self, own: &Lock) -> bool {
        // A zombie has an empty command line.
        let runs =
            || std::fs::read(format!("/proc/{}/cmdline", self.pid)).is_ok_and(|it| !it.is_empty());
        let is_ours = self.username == PROGRAM;
        own.time.duration_since(self.time).abs() > if is_ours { OWN_AGE_MAX } else { AGE_MAX }
            || is_ours && self.hostname == own.hostname && !runs()
    }
}

impl Repository {
    /// Runs `work` under a lock. An append-only store gets none, since it could not be removed.
    pub fn locked<T>(&self, mode: Mode, work: impl FnOnce() -> Result<T>) -> Result<T> {
        if self.storage.is_append_only() {
            return self.require_unlocked(mode).and_then(|()| work());
        }
        let mut path = self.write_lock(mode)?;
        let (running, ended) = mpsc::channel::<()>();
        thread::scope(|scope| {
            scope.spawn(move || {
                node::mute_thread();
                while ended.recv_timeout(REFRESH_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
                    if let Ok(new) = self.write_lock(mode) {
                        let _ = self.storage.remove(&std::mem::replace(&mut path, new));
                    }
                }
                let _ = self.storage.remove(&path);
            });
            let _running = running;
            // The lock is written first, so of two processes at least one sees the other.
            self.require_unlocked(mode).and_then(|()| work())
        })
    }

    /// Fails if another process has a lock that excludes `mode`. Removes the locks of killed jobs.
    pub fn require_unlocked(&self, mode: Mode) -> Result<()> {
        let own = Lock::new(mode);
        for file in self.storage.entries(LOCKS)?.iter().filter(|file| !file.is_temporary()) {
            let sealed = self.storage.read(&file.path, None)?;
            let Some(lock) = sealed.and_then(|sealed| self.decode::<Lock>(&sealed)) else {
                continue;
            };
            let Lock { time, exclusive, hostname, username, pid } = &lock;
            if lock.is_stale(&own) {
                if username == PROGRAM {
                    let _ = self.storage.remove(&file.path);
                }
            } else if (*exclusive || own.exclusive) && (hostname, *pid) != (&own.hostname, own.pid)
            {
                return Err(transient(format!(
                    "{username} on {hostname} (pid {pid}) has locked the store at {time:.0}; wait for it, or run \
                     `restic unlock` if it has ended"
                )));
            }
        }
        Ok(())
    }

    fn write_lock(&self, mode: Mode) -> Result<String> {
        let sealed = self.encode(&Lock::new(mode))?;
        let path = format!("{LOCKS}/{}", hash(&sealed).to_hex().as_str());
        self.storage.write(&path, &sealed).map(|()| path)
    }
}
