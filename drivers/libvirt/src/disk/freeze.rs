//! Freezes a guest's file systems briefly, so that a snapshot is consistent.
//!
//! A guest that stays frozen is unusable, so a separate thread thaws it after `FREEZE_DURATION_MAX` at the latest.

use std::{sync::mpsc, thread::JoinHandle, time::Duration};

use domain::id::VmId;
use drivers::DriverError;
use virt::domain::Domain;

use crate::context::Libvirt;

/// Longest freeze, counted from the agent's response.
const FREEZE_DURATION_MAX: Duration = Duration::from_secs(10);
/// Timeout of other agent commands, seconds.
const TIMEOUT_S: i32 = 4;
/// The time that a guest has to run its hooks and to flush its data, seconds. The agent for Windows allows as much.
const FREEZE_TIMEOUT_S: i32 = 60;
const PING: &str = r#"{"execute":"guest-ping"}"#;
const FREEZE: &str = r#"{"execute":"guest-fsfreeze-freeze"}"#;
const THAW: &str = r#"{"execute":"guest-fsfreeze-thaw"}"#;
/// The agent's errors for a command that it lacks or that `--block-rpcs` names.
const UNSUPPORTED: [&str; 2] = ["has not been found", "has been disabled"];

/// A guest whose file systems are frozen.
pub(crate) struct FrozenGuest {
    thaw_signal: mpsc::Sender<()>,
    thread: JoinHandle<ThawResult>,
}

/// The result of thawing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ThawResult {
    /// Whether the guest stayed frozen until the caller thawed it.
    pub(crate) stayed_frozen: bool,
    /// False if the thaw must be repeated.
    pub(crate) is_thawed: bool,
}

impl Libvirt<'_> {
    /// Freezes the file systems of a guest that has an agent. Returns `None` if the agent does not freeze them. After an
    /// error the guest may be frozen.
    pub(crate) fn freeze(
        &self,
        vm: VmId,
        domain: &Domain,
    ) -> Result<Option<FrozenGuest>, DriverError> {
        // Thawing uses a separate connection, because the snapshot may block the call's own for a long time.
        let connect = self.connections.open()?;
        let thaw_domain = connect.lookup_domain_by_uuid_string(&vm.to_string());
        let thaw_domain = thaw_domain.map_err(|error| self.failed(&error))?;
        // An agent that hangs must not hold the snapshot up for a minute.
        let pinged = domain.qemu_agent_command(PING, TIMEOUT_S, 0);
        if let Err(error) =
            pinged.and_then(|_| domain.qemu_agent_command(FREEZE, FREEZE_TIMEOUT_S, 0))
        {
            tracing::info!(%vm, %error, "the guest agent failed to freeze the file systems");
            // The freeze may still take effect late.
            return if thaw(&thaw_domain) { Ok(None) } else { Err(self.failed(&error)) };
        }
        let (thaw_signal, signal) = mpsc::channel();
        let thread = std::thread::spawn(move || {
            let _connected = connect;
            let signal = signal.recv_timeout(FREEZE_DURATION_MAX);
            let stayed_frozen = signal != Err(mpsc::RecvTimeoutError::Timeout);
            ThawResult { stayed_frozen, is_thawed: thaw(&thaw_domain) }
        });
        Ok(Some(FrozenGuest { thaw_signal, thread }))
    }
}

impl FrozenGuest {
    /// Thaws the file systems and waits for the result.
    pub(crate) fn thaw(self) -> ThawResult {
        drop(self.thaw_signal);
        self.thread.join().unwrap_or_default()
    }
}

/// Thaws a guest's file systems, no matter which process froze them. Returns false if it must be repeated.
pub(crate) fn thaw(domain: &Domain) -> bool {
    let Err(error) = domain.qemu_agent_command(THAW, TIMEOUT_S, 0) else { return true };
    tracing::warn!(%error, "the guest agent failed to thaw the file systems");
    // Such an agent never confirms a thaw, and waiting for it would keep the guest's layers from being merged.
    UNSUPPORTED.iter().any(|words| error.message().contains(words))
}
