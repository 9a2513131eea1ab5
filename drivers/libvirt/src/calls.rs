//! Runs each blocking libvirt call on its own thread, with its own connection.
//!
//! A hung QEMU may never respond, and libvirtd waits just as long. Such a call keeps its thread, connection, permit and
//! instance lock. Other calls are not affected.

use std::{cell::RefCell, ops::Deref, sync::Arc, time::Duration};

use domain::{Fence, id::VmId};
use drivers::{DriverError, ErrorKind};
use tokio::sync::Semaphore;
use virt::connect::Connect;

use crate::{
    guest::process::Process,
    host::{Host, LibvirtHost},
    instance_locks::Turn,
    libvirt::{
        connections::{is_whole, unreachable},
        error::libvirt,
    },
};

/// Classes of calls. Each has its own concurrency limit.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    /// Uses only libvirt's state and files, without contacting QEMU.
    Look,
    /// Changes an instance.
    Act,
    /// Queries QEMU or the guest.
    Ask,
    /// Migrates a guest or copies disks, with no time limit.
    Send,
}

impl Kind {
    /// Most concurrent calls of this kind. libvirtd has 20 workers for calls that may block.
    const fn places(self) -> usize {
        match self {
            Kind::Look => 8,
            Kind::Act => 16,
            Kind::Ask => 3,
            Kind::Send => 32,
        }
    }
}

/// Enough threads for all concurrent calls.
pub(crate) const THREADS: usize =
    Kind::Look.places() + Kind::Act.places() + Kind::Ask.places() + Kind::Send.places();

/// A semaphore for each kind of call.
pub(crate) struct Places {
    look: Arc<Semaphore>,
    act: Arc<Semaphore>,
    ask: Arc<Semaphore>,
    send: Arc<Semaphore>,
}

impl Places {
    pub(crate) fn new() -> Places {
        let places = |kind: Kind| Arc::new(Semaphore::new(kind.places()));
        Places {
            look: places(Kind::Look),
            act: places(Kind::Act),
            ask: places(Kind::Ask),
            send: places(Kind::Send),
        }
    }

    fn of(&self, kind: Kind) -> Arc<Semaphore> {
        let places = match kind {
            Kind::Look => &self.look,
            Kind::Act => &self.act,
            Kind::Ask => &self.ask,
            Kind::Send => &self.send,
        };
        places.clone()
    }
}

impl LibvirtHost {
    /// Runs a call on a blocking thread. The call continues if the future is dropped.
    pub(crate) async fn call<T: Send + 'static>(
        &self,
        kind: Kind,
        turn: Option<Turn>,
        call: impl FnOnce(&Inner) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let place = self.host.places.of(kind).acquire_owned().await;
        let place = place.map_err(|error| unreachable(&error))?;
        let host = self.host.clone();
        let done = tokio::task::spawn_blocking(move || {
            let _kept = (turn, place);
            call(&Inner { host, connection: RefCell::default() })
        });
        done.await.unwrap_or_else(|error| {
            Err(DriverError::new(
                ErrorKind::Ambiguous,
                format!("the call was interrupted: {error}"),
            ))
        })
    }

    /// Runs a call that needs neither an instance's lock nor a response from QEMU.
    pub(crate) async fn blocking<T: Send + 'static>(
        &self,
        call: impl FnOnce(&Inner) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        self.call(Kind::Look, None, call).await
    }

    /// Runs a call under the instance's lock. If the caller gives up while waiting for the lock, the call is dropped,
    /// because it may be obsolete.
    pub(crate) async fn on_instance<T: Send + 'static>(
        &self,
        id: VmId,
        call: impl FnOnce(&Inner) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let turn = self.host.turns.take(id).await;
        self.call(Kind::Act, Some(turn), call).await
    }

    /// Like `on_instance`, for a call that ends the guest. A call to a hung QEMU may hold the lock forever, so QEMU is
    /// killed if the lock is not free within 10 s.
    pub(crate) async fn on_doomed_instance<T: Send + 'static>(
        &self,
        id: VmId,
        fence: Fence,
        call: impl FnOnce(&Inner) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        const PATIENCE: Duration = Duration::from_secs(10);
        if tokio::time::timeout(PATIENCE, self.host.turns.take(id)).await.is_err() {
            self.blocking(move |inner| inner.kill_hung(id, fence)).await?;
        }
        self.on_instance(id, call).await
    }

    /// Runs a query to QEMU, one at a time for each instance.
    pub(crate) async fn asking<T: Send + 'static>(
        &self,
        id: VmId,
        call: impl FnOnce(&Inner) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let turn = self.host.questions.take(id).await;
        self.call(Kind::Ask, Some(turn), call).await
    }
}

/// Context of a blocking call: the host and the call's own connection.
pub(crate) struct Inner {
    host: Arc<Host>,
    connection: RefCell<Option<Connect>>,
}

impl Deref for Inner {
    type Target = Host;

    fn deref(&self) -> &Host {
        &self.host
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        if let Some(connect) = self.connection.take() {
            self.connections.give_back(connect);
        }
    }
}

impl Inner {
    /// Returns the call's connection, or a new one if it broke.
    pub(crate) fn connect(&self) -> Result<Connect, DriverError> {
        if let Some(connect) = &*self.connection.borrow() {
            return Ok(connect.clone());
        }
        let connect = self.connections.take()?;
        *self.connection.borrow_mut() = Some(connect.clone());
        Ok(connect)
    }

    /// Converts a libvirt error. Drops the connection if it is broken, so that the next use reconnects.
    pub(crate) fn failed(&self, error: &virt::error::Error) -> DriverError {
        self.forget_broken_connection();
        libvirt(error)
    }

    pub(crate) fn forget_broken_connection(&self) {
        self.connection.borrow_mut().take_if(|connect| !is_whole(connect));
    }

    /// Kills a QEMU that blocks a call, unless `fence` is stale.
    fn kill_hung(&self, id: VmId, fence: Fence) -> Result<(), DriverError> {
        let record = self.records.read(id)?.filter(|record| !record.foreign);
        if record.is_some_and(|record| fence >= record.fence)
            && let Some(process) = Process::of(id)
        {
            tracing::warn!(vm = %id, "a call for the guest hangs; killing its QEMU");
            process.kill();
        }
        Ok(())
    }
}
