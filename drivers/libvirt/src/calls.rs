//! How calls are made: each in a thread of its own, with a connection for itself.
//!
//! A QEMU that hangs may never answer, and libvirt's daemon waits as long. Such a call keeps its thread, its connection,
//! its place and its instance's turn; the others have theirs.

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

/// What a call is about.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    /// Looks at what libvirt knows and what lies on the disk. No QEMU is asked.
    Look,
    /// Does something to an instance.
    Act,
    /// Asks a QEMU or its guest.
    Ask,
    /// Sends a guest, which takes as long as it takes.
    Send,
}

impl Kind {
    /// Calls of this kind that may be under way at one time. libvirt's daemon has twenty workers for what may take long.
    const fn places(self) -> usize {
        match self {
            Kind::Look => 8,
            Kind::Act => 16,
            Kind::Ask => 3,
            Kind::Send => 32,
        }
    }
}

/// Threads for all calls that may be under way at one time.
pub(crate) const THREADS: usize =
    Kind::Look.places() + Kind::Act.places() + Kind::Ask.places() + Kind::Send.places();

/// The places of each kind.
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
    /// Makes a call. It goes on when nobody waits for it any more.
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

    /// Makes a call that only looks.
    pub(crate) async fn blocking<T: Send + 'static>(
        &self,
        call: impl FnOnce(&Inner) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        self.call(Kind::Look, None, call).await
    }

    /// Makes a call in the instance's turn. One whose caller has gone while it waited is not made: what it was
    /// for may be long over.
    pub(crate) async fn on_instance<T: Send + 'static>(
        &self,
        id: VmId,
        call: impl FnOnce(&Inner) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let turn = self.host.turns.take(id).await;
        self.call(Kind::Act, Some(turn), call).await
    }

    /// The same for a call that ends the guest. Whoever waits for a QEMU that hangs may have the turn for ever: then that
    /// is ended first.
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

    /// Asks a QEMU, one question at a time.
    pub(crate) async fn asking<T: Send + 'static>(
        &self,
        id: VmId,
        call: impl FnOnce(&Inner) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let turn = self.host.questions.take(id).await;
        self.call(Kind::Ask, Some(turn), call).await
    }
}

/// What a blocking call works with: the host, and a connection for itself.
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
    /// The call's connection; made anew when the last one broke.
    pub(crate) fn connect(&self) -> Result<Connect, DriverError> {
        if let Some(connect) = &*self.connection.borrow() {
            return Ok(connect.clone());
        }
        let connect = self.connections.take()?;
        *self.connection.borrow_mut() = Some(connect.clone());
        Ok(connect)
    }

    /// A failed call; a broken connection is made anew with the next one.
    pub(crate) fn failed(&self, error: &virt::error::Error) -> DriverError {
        self.forget_broken_connection();
        libvirt(error)
    }

    pub(crate) fn forget_broken_connection(&self) {
        self.connection.borrow_mut().take_if(|connect| !is_whole(connect));
    }

    /// Ends a QEMU while somebody waits for its answer, unless a newer owner acts.
    fn kill_hung(&self, id: VmId, fence: Fence) -> Result<(), DriverError> {
        let record = self.records.read(id)?.filter(|record| !record.foreign);
        if record.is_some_and(|record| fence >= record.fence)
            && let Some(process) = Process::of(id)
        {
            tracing::warn!(vm = %id, "a call for the guest does not end; its QEMU is killed");
            process.kill();
        }
        Ok(())
    }
}
