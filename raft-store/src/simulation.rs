//! Stores for deterministic simulation: one thread, one source of randomness, and disks that lose unsynced writes. Only
//! TLS connections and the log's files are replaced. Proposals, reads, the state machine, snapshots, elections and the
//! protocol between nodes are the real code.

use std::{io, sync::Arc, time::Duration};

use domain::id::NodeId;
use futures_util::{StreamExt, future::BoxFuture, stream::BoxStream};
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::conn::auto,
    service::TowerToHyperService,
};
use parking_lot::{Mutex, MutexGuard, RwLock, RwLockReadGuard};
use tokio::sync::mpsc;

use crate::{
    InjectedBug,
    directory::Directory,
    environment::{BlockingWork, ByteStream, Clocks, Dial, Environment},
    recovery,
    store::{Options, Store, StoreError},
    transport,
    wal::{DeferredRecords, Index, Journal, Record, WriteCallback},
};

/// The node at the other end of a connection. Replaces its certificate.
#[derive(Clone, Copy, Debug)]
pub struct Caller(pub NodeId);

/// The result of connecting to a peer.
pub type DialResult = io::Result<Box<dyn ByteStream>>;

/// The simulated environment of a store.
pub struct SimEnvironment {
    /// Time since the machine booted.
    pub since_boot: fn() -> Duration,
    /// Wall time, Unix milliseconds.
    pub wall_ms: fn() -> u64,
    /// Connects to an address.
    pub dial: fn(String) -> BoxFuture<'static, DialResult>,
    /// Incoming connections.
    pub incoming: BoxStream<'static, (Caller, Box<dyn ByteStream>)>,
    /// The log's disk, which survives a crash of the node.
    pub disk: Arc<Disk>,
}

struct Dialer(fn(String) -> BoxFuture<'static, DialResult>);

impl Dial for Dialer {
    fn dial(&self, _: NodeId, address: String) -> BoxFuture<'static, DialResult> {
        (self.0)(address)
    }
}

impl Store {
    /// Like [`Store::open`], in a simulated environment.
    ///
    /// # Errors
    /// As [`Store::open`].
    pub fn open_simulated(
        options: Options,
        world: SimEnvironment,
    ) -> BoxFuture<'static, Result<Store, StoreError>> {
        Box::pin(async move {
            let directory = Directory::open(&options.directory, options.store)?;
            let log = Arc::new(MemoryLog::open(world.disk));
            directory.mark_used()?;
            let base = recovery::recover(&directory, &log.index(), false)?;
            let environment = Environment {
                clocks: Clocks { since_boot: world.since_boot, wall_ms: world.wall_ms },
                blocking: BlockingWork::Inline,
                dial: Arc::new(Dialer(world.dial)),
            };
            let store = Store::assemble(options, directory, log, base, environment).await?;
            let routes = transport::routes(store.core.clone());
            tokio::spawn(serve(world.incoming, routes));
            Ok(store)
        })
    }
}

async fn serve(
    mut incoming: BoxStream<'static, (Caller, Box<dyn ByteStream>)>,
    routes: tonic::service::Routes,
) {
    while let Some((caller, wire)) = incoming.next().await {
        let service = tower::util::MapRequest::new(
            routes.clone(),
            move |mut request: http::Request<hyper::body::Incoming>| {
                request.extensions_mut().insert(caller);
                request
            },
        );
        tokio::spawn(async move {
            let mut builder = auto::Builder::new(TokioExecutor::new()).http2_only();
            builder
                .http2()
                // The header would contain the real time.
                .auto_date_header(false)
                .timer(TokioTimer::new())
                .keep_alive_interval(Duration::from_secs(10))
                .keep_alive_timeout(Duration::from_secs(5));
            let service = TowerToHyperService::new(service);
            // Ends when either side disconnects.
            let _ = builder.serve_connection(TokioIo::new(wire), service).await;
        });
    }
}

/// A simulated disk for a node's log, with synced and unsynced records.
#[derive(Debug, Default)]
pub struct Disk(Mutex<DiskContent>);

#[derive(Debug, Default)]
struct DiskContent {
    synced: Index,
    /// Unsynced records, in write order.
    unsynced: Vec<Record>,
}

impl Disk {
    /// Simulates a power loss. `kept` gets the number of unsynced records and returns how many of the first survive.
    /// Returns the number lost.
    pub fn lose_power(&self, kept: impl FnOnce(usize) -> usize) -> usize {
        let mut content = self.content();
        let unsynced = std::mem::take(&mut content.unsynced);
        let kept = kept(unsynced.len()).min(unsynced.len());
        unsynced[..kept].iter().for_each(|record| content.synced.apply(record));
        unsynced.len() - kept
    }

    /// Makes all written records durable. Also models a process crash, after which the kernel still writes them.
    pub fn sync(&self) {
        let mut content = self.content();
        let unsynced = std::mem::take(&mut content.unsynced);
        unsynced.iter().for_each(|record| content.synced.apply(record));
    }

    fn write(&self, records: &[Record]) {
        self.content().unsynced.extend_from_slice(records);
    }

    fn content(&self) -> MutexGuard<'_, DiskContent> {
        self.0.lock()
    }
}

/// A node's log on a simulated disk.
struct MemoryLog {
    index: RwLock<Index>,
    deferred: DeferredRecords,
    queue: mpsc::UnboundedSender<(Vec<Record>, WriteCallback)>,
}

impl MemoryLog {
    fn open(disk: Arc<Disk>) -> MemoryLog {
        let index = RwLock::new(disk.content().synced.clone());
        let (queue, writes) = mpsc::unbounded_channel();
        tokio::spawn(write(disk, writes));
        MemoryLog { index, deferred: DeferredRecords::default(), queue }
    }
}

/// Group commit, as in the real writer: takes the queued writes, syncs once, and calls their callbacks.
async fn write(disk: Arc<Disk>, mut writes: mpsc::UnboundedReceiver<(Vec<Record>, WriteCallback)>) {
    let mut batch = Vec::new();
    while writes.recv_many(&mut batch, 64).await > 0 {
        for (records, _) in &batch {
            disk.write(records);
        }
        if InjectedBug::NeverSyncs.is_active() {
            batch.drain(..).for_each(|(_, done)| done(Ok(())));
            continue;
        }
        tokio::time::sleep(Duration::from_millis(fastrand::u64(0..=5))).await;
        disk.sync();
        batch.drain(..).for_each(|(_, done)| done(Ok(())));
    }
}

impl Journal for MemoryLog {
    fn index(&self) -> RwLockReadGuard<'_, Index> {
        self.index.read()
    }

    fn write(&self, mut records: Vec<Record>, done: WriteCallback) {
        records.extend(self.deferred.take());
        {
            let mut index = self.index.write();
            records.iter().for_each(|record| index.apply(record));
        }
        if let Err(refused) = self.queue.send((records, done)) {
            (refused.0.1)(Err(io::Error::other("the log is closed")));
        }
    }

    fn write_deferred(&self, record: Record) {
        self.deferred.put(record);
    }

    fn slowest_sync_ms(&self) -> u32 {
        0
    }

    fn pending_write_ms(&self) -> u32 {
        0
    }

    fn close(&self) {}
}
