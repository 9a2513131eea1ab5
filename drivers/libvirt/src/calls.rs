//! Runs each blocking libvirt call on its own thread, with its own connection.
//!
//! A hung QEMU may never respond, and libvirtd waits just as long. Such a call keeps its thread, connection, permit and
//! instance lock. Other calls are not affected.

use std::{sync::Arc, time::Duration};

use domain::{Fence, id::VmId, name::Name};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use tokio::sync::Semaphore;
use virt::connect::Connect;

use crate::{
    context::{CallContext, Libvirt},
    guest::process::Process,
    host::LibvirtHost,
    instance_locks::InstanceLock,
    libvirt::{
        connections::{is_alive, unreachable},
        error::from_libvirt,
    },
};

/// Classes of calls. Each has its own concurrency limit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallKind {
    /// Uses only libvirt's state and files, without contacting QEMU.
    Read,
    /// Changes an instance.
    Change,
    /// Changes disks on the host. That can take hours, which must not delay the stop of another guest.
    ChangeOnHost,
    /// Changes disks in the pool at this position. Calls that hang on one pool leave the permits of all others.
    ChangeInPool(usize),
    /// Queries QEMU or the guest.
    Query,
    /// Sends a user's request to a guest's agent.
    Agent,
    /// Migrates a guest or copies disks, with no time limit.
    Transfer,
}

impl CallKind {
    /// Most concurrent calls of this kind. libvirtd has 20 workers for calls that may block.
    const fn limit(self) -> usize {
        match self {
            CallKind::Read => 8,
            CallKind::Change | CallKind::ChangeOnHost => 16,
            CallKind::ChangeInPool(_) => 8,
            CallKind::Query => 3,
            CallKind::Agent => 3,
            CallKind::Transfer => 32,
        }
    }
}

/// A semaphore for each kind of call.
pub(crate) struct CallLimits {
    read: Arc<Semaphore>,
    change: Arc<Semaphore>,
    on_host: Arc<Semaphore>,
    pools: Vec<Arc<Semaphore>>,
    query: Arc<Semaphore>,
    agent: Arc<Semaphore>,
    transfer: Arc<Semaphore>,
}

impl CallLimits {
    pub(crate) fn new(pools: usize) -> CallLimits {
        let limit = |kind: CallKind| Arc::new(Semaphore::new(kind.limit()));
        CallLimits {
            read: limit(CallKind::Read),
            change: limit(CallKind::Change),
            on_host: limit(CallKind::ChangeOnHost),
            pools: (0..pools).map(CallKind::ChangeInPool).map(limit).collect(),
            query: limit(CallKind::Query),
            agent: limit(CallKind::Agent),
            transfer: limit(CallKind::Transfer),
        }
    }

    /// The most concurrent calls of all kinds.
    pub(crate) fn total(&self) -> usize {
        let kinds = [
            CallKind::Read,
            CallKind::Change,
            CallKind::ChangeOnHost,
            CallKind::Query,
            CallKind::Agent,
            CallKind::Transfer,
        ];
        kinds
            .into_iter()
            .chain((0..self.pools.len()).map(CallKind::ChangeInPool))
            .map(CallKind::limit)
            .sum()
    }

    fn semaphore(&self, kind: CallKind) -> Arc<Semaphore> {
        let limit = match kind {
            CallKind::Read => &self.read,
            CallKind::Change => &self.change,
            CallKind::ChangeOnHost => &self.on_host,
            CallKind::ChangeInPool(position) => &self.pools[position],
            CallKind::Query => &self.query,
            CallKind::Agent => &self.agent,
            CallKind::Transfer => &self.transfer,
        };
        limit.clone()
    }
}

impl LibvirtHost {
    /// Runs a call on a blocking thread. The call continues if the future is dropped.
    pub(crate) async fn call<T: Send + 'static>(
        &self,
        kind: CallKind,
        lock: Option<InstanceLock>,
        call: impl FnOnce(&CallContext) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        // List the call before it waits for its permit, which a long copy may hold.
        let progress = lock.as_deref().map(|vm| self.host.open_calls.add(*vm, kind));
        let permit = self.host.limits.semaphore(kind).acquire_owned().await;
        let permit = permit.map_err(|error| unreachable(&error))?;

        let host = self.host.clone();
        let done = tokio::task::spawn_blocking(move || {
            let _guards = (lock, permit);
            if let Some(progress) = &progress {
                progress.begin();
            }
            call(&CallContext::new(host))
        });
        done.await.unwrap_or_else(|error| {
            Err(DriverError::new(
                ErrorKind::Ambiguous,
                format!("the call was interrupted: {error}"),
            ))
        })
    }

    /// Runs a call that needs neither an instance's lock nor a response from QEMU.
    pub(crate) async fn run_read_only<T: Send + 'static>(
        &self,
        call: impl FnOnce(&CallContext) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        self.call(CallKind::Read, None, call).await
    }

    /// Runs a call under the instance's lock. If the caller gives up while waiting for the lock, the call is dropped,
    /// because it may be obsolete.
    pub(crate) async fn with_lock<T: Send + 'static>(
        &self,
        id: VmId,
        call: impl FnOnce(&CallContext) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let lock = self.host.locks.take(id).await;
        self.call(CallKind::Change, Some(lock), call).await
    }

    /// Like `with_lock`, for a call that touches the VM's disks.
    pub(crate) async fn with_disks<T: Send + 'static>(
        &self,
        launch: &LaunchSpec,
        call: impl FnOnce(&CallContext, &LaunchSpec) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let volumes = launch.disks.volumes.iter().filter_map(|it| Some(&it.pool.as_ref()?.0));
        let kind = self.change_in(launch.spec.pool.iter().chain(volumes));
        let (lock, launch) = (self.host.locks.take(launch.vm).await, launch.clone());
        self.call(kind, Some(lock), move |ctx| call(ctx, &launch)).await
    }

    /// The kind of a call that changes disks in these pools. It counts against the busiest, which is the one that hangs.
    pub(crate) fn change_in<'a>(&self, pools: impl IntoIterator<Item = &'a Name>) -> CallKind {
        let positions = pools.into_iter().filter_map(|name| self.host.pools.position(name));
        let busiest =
            positions.min_by_key(|position| self.host.limits.pools[*position].available_permits());
        busiest.map_or(CallKind::ChangeOnHost, CallKind::ChangeInPool)
    }

    /// Like `with_lock`, for a call that ends the guest. A call to a hung QEMU may hold the lock forever, so QEMU is
    /// killed if the lock is not free within 10 s.
    pub(crate) async fn with_lock_or_kill<T: Send + 'static>(
        &self,
        id: VmId,
        fence: Fence,
        call: impl FnOnce(&CallContext) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        const TIMEOUT: Duration = Duration::from_secs(10);
        if tokio::time::timeout(TIMEOUT, self.host.locks.take(id)).await.is_err() {
            self.run_read_only(move |ctx| ctx.kill_hung_qemu(id, fence)).await?;
        }
        self.with_lock(id, call).await
    }

    /// Runs a query to QEMU, one at a time for each instance.
    pub(crate) async fn query_qemu<T: Send + 'static>(
        &self,
        id: VmId,
        call: impl FnOnce(&CallContext) -> Result<T, DriverError> + Send + 'static,
    ) -> Result<T, DriverError> {
        let lock = self.host.query_locks.take(id).await;
        self.call(CallKind::Query, Some(lock), call).await
    }
}

impl Libvirt<'_> {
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
        self.drop_broken_connection();
        from_libvirt(error)
    }

    pub(crate) fn drop_broken_connection(&self) {
        self.connection.borrow_mut().take_if(|connect| !is_alive(connect));
    }
}

impl CallContext {
    /// Kills a QEMU that blocks a call, unless `fence` is stale.
    fn kill_hung_qemu(&self, id: VmId, fence: Fence) -> Result<(), DriverError> {
        let record = self.records.read(id)?.filter(|record| !record.foreign);
        if record.is_some_and(|record| fence >= record.fence)
            && let Some(process) = Process::find_qemu(id)
        {
            tracing::warn!(vm = %id, "a call for the guest hangs; killing its QEMU");
            process.kill();
        }
        Ok(())
    }
}
