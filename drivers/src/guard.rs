//! Client of the guard: the process that kills a host's guests when the host cannot renew its lease (self-fencing).

use std::{path::PathBuf, time::Duration};

use ::guard::{FencingLevel, Renewal, Request};
use async_trait::async_trait;
use domain::id::VmId;

use crate::{DriverError, ErrorKind};

/// A host's guard. It is separate from the driver, because it must work when the driver does not.
#[async_trait]
pub trait Guard: Send + Sync + 'static {
    /// Passes on a lease renewal: guests may run until its deadline, and are killed then. Returns the level of
    /// protection that the guard guarantees under this lease.
    async fn renew(&self, renewal: Renewal) -> Result<FencingLevel, DriverError>;

    /// Ends every guest at once, including those whose failover policy is to stay.
    async fn kill_all(&self) -> Result<(), DriverError>;

    /// Stops guarding and leaves the guests running. The holder of `lease` confirms that the cluster no longer relies
    /// on this guard.
    async fn dismiss(&self, lease: u64) -> Result<(), DriverError>;

    /// Sets the deadline of these VMs' guests, as time since boot. A later deadline stays.
    async fn limit_vms(&self, until: Duration, vms: &[VmId]) -> Result<(), DriverError>;

    /// Removes the deadlines of all VMs but these.
    async fn retain_limits(&self, vms: &[VmId]) -> Result<(), DriverError>;
}

/// A guard in a separate process.
pub struct GuardProcess {
    socket: PathBuf,
}

impl GuardProcess {
    /// Creates a client for the guard that listens on `socket`.
    #[must_use]
    pub fn new(socket: PathBuf) -> GuardProcess {
        GuardProcess { socket }
    }

    async fn send(&self, request: Request) -> Result<String, DriverError> {
        let socket = self.socket.clone();
        let result = tokio::task::spawn_blocking(move || ::guard::send(&socket, &request));
        // Connecting to a hung guard may block forever.
        let result = match tokio::time::timeout(2 * ::guard::TIMEOUT, result).await {
            Ok(result) => result,
            Err(_) => return Err(DriverError::new(ErrorKind::Transient, "the guard hangs")),
        };
        let failed = |error: &dyn std::fmt::Display| {
            DriverError::new(ErrorKind::Transient, error.to_string())
        };
        match result {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(error)) => Err(failed(&error)),
            Err(error) => Err(failed(&error)),
        }
    }
}

#[async_trait]
impl Guard for GuardProcess {
    async fn renew(&self, renewal: Renewal) -> Result<FencingLevel, DriverError> {
        let response = self.send(Request::Hold(renewal)).await?;
        // An older guard has no watchdog and reports no level.
        Ok(if response == FencingLevel::Watchdog.as_str() {
            FencingLevel::Watchdog
        } else {
            FencingLevel::Guard
        })
    }

    async fn kill_all(&self) -> Result<(), DriverError> {
        self.send(Request::KillAll).await.map(drop)
    }

    async fn dismiss(&self, lease: u64) -> Result<(), DriverError> {
        self.send(Request::Dismiss(lease)).await.map(drop)
    }

    async fn limit_vms(&self, until: Duration, vms: &[VmId]) -> Result<(), DriverError> {
        self.send(Request::LimitVms(until, vms.iter().map(VmId::to_string).collect()))
            .await
            .map(drop)
    }

    async fn retain_limits(&self, vms: &[VmId]) -> Result<(), DriverError> {
        self.send(Request::RetainLimits(vms.iter().map(VmId::to_string).collect())).await.map(drop)
    }
}
