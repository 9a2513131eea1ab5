//! Client of the guard: the process that kills a host's guests when the host cannot renew its lease (self-fencing).

use std::{io, path::PathBuf, time::Duration};

use ::guard::{FencingLevel, Renewal, Request};
use async_trait::async_trait;
use domain::id::VmId;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::UnixStream,
};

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

    /// Uses no blocking thread: a hanging disk can occupy all of them.
    async fn send(&self, request: Request) -> Result<String, DriverError> {
        let line = tokio::time::timeout(2 * ::guard::TIMEOUT, self.exchange(request)).await;
        let line = line.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
        ::guard::parse_response(&self.socket, line)
            .map_err(|error| DriverError::new(ErrorKind::Transient, error.to_string()))
    }

    async fn exchange(&self, request: Request) -> io::Result<String> {
        let mut stream = UnixStream::connect(&self.socket).await?;
        let request = format!("{request}\n");
        stream.write_all(request.as_bytes()).await?;

        let mut line = String::new();
        BufReader::new(stream).read_line(&mut line).await?;
        Ok(line)
    }
}

#[async_trait]
impl Guard for GuardProcess {
    async fn renew(&self, renewal: Renewal) -> Result<FencingLevel, DriverError> {
        let response = self.send(Request::Hold(renewal)).await?;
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
