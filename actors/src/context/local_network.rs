//! A host's part of the networks that span hosts, as its node sees it.

use std::{net::IpAddr, sync::Arc, time::Duration};

use domain::{
    Revision,
    network::{HostNetwork, LinkReport},
};
use net_protocol::{Client, Error, Link, Status};
use tokio::{sync::watch, time::Instant};

/// The means by which a host connects its guests to other hosts.
pub enum LocalNetwork {
    /// A simulated host, with this link. It carries no packets, so it gets no plans.
    Simulated(LinkReport),
    /// A host with `novacron-net`.
    Process(Arc<NetworkHandle>),
}

/// The calls that a node makes to `novacron-net`. They block, and have a timeout.
pub trait NetworkProcess: Send + Sync {
    /// See [`Client::link`].
    ///
    /// # Errors
    /// If the process does not respond, or fails.
    fn link(&self, address: IpAddr) -> Result<Link, Error>;

    /// See [`Client::apply`].
    ///
    /// # Errors
    /// If the process does not respond, or cannot store the plan.
    fn apply(&self, plan: &HostNetwork) -> Result<Vec<String>, Error>;

    /// See [`Client::status`].
    ///
    /// # Errors
    /// If the process does not respond.
    fn status(&self) -> Result<Status, Error>;

    /// See [`Client::clear`].
    ///
    /// # Errors
    /// If the process does not respond, or a guest is still connected.
    fn clear(&self) -> Result<(), Error>;
}

impl NetworkProcess for Client {
    fn link(&self, address: IpAddr) -> Result<Link, Error> {
        Client::link(self, address)
    }

    fn apply(&self, plan: &HostNetwork) -> Result<Vec<String>, Error> {
        Client::apply(self, plan)
    }

    fn status(&self) -> Result<Status, Error> {
        Client::status(self)
    }

    fn clear(&self) -> Result<(), Error> {
        Client::clear(self)
    }
}

/// A host's `novacron-net`, and the node's knowledge of it.
pub struct NetworkHandle {
    process: Arc<dyn NetworkProcess>,
    pub(crate) known: watch::Sender<Known>,
}

/// The node's knowledge of a process.
#[derive(Default)]
pub(crate) struct Known {
    /// The newest state whose plan the process has.
    pub(crate) applied: Option<Revision>,
    /// The start of the current attempts to bring the process up to date.
    pub(crate) behind_since: Option<Instant>,
    /// Whether these attempts have failed for longer than a restart takes.
    pub(crate) is_down: bool,
    /// `None` if the last call failed.
    pub(crate) status: Option<Arc<Status>>,
    /// Why the host's link cannot be read or reported.
    pub(crate) link_failure: Option<String>,
}

/// The result of waiting for a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PlanWait {
    Applied,
    /// The process is slow, or hangs. Ask again later.
    Pending,
    Down,
}

impl NetworkHandle {
    /// Wraps the client of a process.
    #[must_use]
    pub fn new(process: Arc<dyn NetworkProcess>) -> Arc<NetworkHandle> {
        Arc::new(NetworkHandle { process, known: watch::Sender::default() })
    }

    /// Returns the process's status of the last second. `None` if it does not respond.
    #[must_use]
    pub fn status(&self) -> Option<Arc<Status>> {
        self.known.borrow().status.clone()
    }

    /// Runs calls to the process on a blocking thread.
    pub(crate) async fn call<T: Send + 'static>(
        &self,
        call: impl FnOnce(&dyn NetworkProcess) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let process = self.process.clone();
        let result = tokio::task::spawn_blocking(move || call(&*process)).await;
        result.unwrap_or_else(|error| Err(Error::Failed(error.to_string())))
    }

    /// Waits until the process has the plan of this revision or a later one. All waiters share one deadline, so those
    /// of a hanging process cannot use up the host's limit of concurrent actions.
    pub(crate) async fn wait_for_plan(&self, revision: Revision) -> PlanWait {
        const TIMEOUT: Duration = Duration::from_secs(5);
        let mut known = self.known.subscribe();
        let deadline = known.borrow().behind_since.unwrap_or_else(Instant::now) + TIMEOUT;
        let settled = known.wait_for(|known| known.is_down || known.applied >= Some(revision));
        match tokio::time::timeout_at(deadline, settled).await {
            Ok(Ok(known)) if known.is_down => PlanWait::Down,
            Ok(Ok(_)) => PlanWait::Applied,
            Ok(Err(_)) | Err(_) => PlanWait::Pending,
        }
    }
}
