//! Freezes a guest's file systems briefly, so that a snapshot is consistent.
//!
//! A guest that stays frozen is unusable, so a separate thread thaws it after `FROZEN_MAX` at the latest.

use std::{
    sync::mpsc,
    thread::JoinHandle,
    time::{Duration, Instant},
};

use domain::id::VmId;
use drivers::DriverError;
use virt::domain::Domain;

use crate::host::Inner;

/// Longest freeze, counted from the request to freeze.
const FROZEN_MAX: Duration = Duration::from_secs(10);
/// Timeout of agent commands, seconds. libvirt first pings the agent, with the same timeout.
const PATIENCE_S: i32 = 4;
const FREEZE: &str = r#"{"execute":"guest-fsfreeze-freeze"}"#;
const THAW: &str = r#"{"execute":"guest-fsfreeze-thaw"}"#;

/// A guest whose file systems are frozen.
pub(crate) struct Frozen {
    over: mpsc::Sender<()>,
    thawing: JoinHandle<Thawed>,
}

/// The result of thawing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Thawed {
    /// Whether the guest stayed frozen until the caller thawed it.
    pub(crate) in_time: bool,
    /// Whether the agent confirmed the thaw.
    pub(crate) is_thawed: bool,
}

impl Inner {
    /// Freezes a guest's file systems. Returns `None` if there is no agent or it does not freeze them. After an error
    /// the guest may be frozen.
    pub(crate) fn freeze(&self, vm: VmId, domain: &Domain) -> Result<Option<Frozen>, DriverError> {
        if !self.listens(domain)? {
            return Ok(None);
        }
        // Thawing uses a separate connection, because the snapshot may block the call's own for a long time.
        let connect = self.connections.open()?;
        let far = connect.lookup_domain_by_uuid_string(&vm.to_string());
        let far = far.map_err(|error| self.failed(&error))?;
        let begun = Instant::now();
        if let Err(error) = domain.qemu_agent_command(FREEZE, PATIENCE_S, 0) {
            tracing::info!(%vm, %error, "the guest agent failed to freeze the file systems");
            // The freeze may still take effect late.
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
    /// Thaws the file systems and waits for the result.
    pub(crate) fn thaw(self) -> Thawed {
        drop(self.over);
        self.thawing.join().unwrap_or_default()
    }
}

/// Thaws a guest's file systems, no matter which process froze them. Returns whether the agent confirmed it.
pub(crate) fn thaw(domain: &Domain) -> bool {
    let thawed = domain.qemu_agent_command(THAW, PATIENCE_S, 0);
    if let Err(error) = &thawed {
        tracing::warn!(%error, "the guest agent failed to thaw the file systems");
    }
    thawed.is_ok()
}
