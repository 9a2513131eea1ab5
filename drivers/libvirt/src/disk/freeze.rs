//! File systems of a guest that stand still for a moment, so that a snapshot has them whole.
//!
//! A guest that stays frozen is as good as dead, so it is thawed by a thread that waits for nobody for long.

use std::{
    sync::mpsc,
    thread::JoinHandle,
    time::{Duration, Instant},
};

use domain::id::VmId;
use drivers::DriverError;
use virt::domain::Domain;

use crate::host::Inner;

/// How long a guest is frozen at most, counted from when it is asked to freeze.
const FROZEN_MAX: Duration = Duration::from_secs(10);
/// How long an agent is given to answer, seconds. libvirt first sees whether it answers at all, for as long.
const PATIENCE_S: i32 = 4;
const FREEZE: &str = r#"{"execute":"guest-fsfreeze-freeze"}"#;
const THAW: &str = r#"{"execute":"guest-fsfreeze-thaw"}"#;

/// A guest whose file systems are frozen.
pub(crate) struct Frozen {
    over: mpsc::Sender<()>,
    thawing: JoinHandle<Thawed>,
}

/// How it was thawed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Thawed {
    /// Whether the guest was frozen until it was to be thawed.
    pub(crate) in_time: bool,
    /// Whether the guest says that it is thawed.
    pub(crate) is_thawed: bool,
}

impl Inner {
    /// Freezes a guest's file systems; none when its agent does not do that. After a failure nobody knows.
    pub(crate) fn freeze(&self, vm: VmId, domain: &Domain) -> Result<Option<Frozen>, DriverError> {
        if !self.listens(domain)? {
            return Ok(None);
        }
        // With a connection of its own: whoever makes the snapshot may wait for long.
        let connect = self.connections.open()?;
        let far = connect.lookup_domain_by_uuid_string(&vm.to_string());
        let far = far.map_err(|error| self.failed(&error))?;
        let begun = Instant::now();
        if let Err(error) = domain.qemu_agent_command(FREEZE, PATIENCE_S, 0) {
            tracing::info!(%vm, %error, "the guest's agent does not freeze its file systems");
            // It may do so late.
            return if thaw(&far) { Ok(None) } else { Err(self.failed(&error)) };
        }
        let (over, told) = mpsc::channel();
        let thawing = std::thread::spawn(move || {
            let _connected = connect;
            let told = told.recv_timeout(FROZEN_MAX.saturating_sub(begun.elapsed()));
            let in_time = told != Err(mpsc::RecvTimeoutError::Timeout);
            Thawed { in_time, is_thawed: thaw(&far) }
        });
        Ok(Some(Frozen { over, thawing }))
    }
}

impl Frozen {
    /// Lets the guest write again.
    pub(crate) fn thaw(self) -> Thawed {
        drop(self.over);
        self.thawing.join().unwrap_or_default()
    }
}

/// Lets a guest write again, whoever has frozen it; whether it says so.
pub(crate) fn thaw(domain: &Domain) -> bool {
    let thawed = domain.qemu_agent_command(THAW, PATIENCE_S, 0);
    if let Err(error) = &thawed {
        tracing::warn!(%error, "the guest's agent does not thaw its file systems");
    }
    thawed.is_ok()
}
