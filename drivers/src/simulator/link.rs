//! Transports a guest between simulated hosts, within this process or over a line-based connection. The source first
//! announces the guest, then pauses and sends it. A connection to a process that may have several hosts begins with the
//! target's address.

use std::{
    fmt, io,
    net::SocketAddr,
    sync::{Arc, Weak},
    time::Duration,
};

use ::guard::InjectedBug;
use async_trait::async_trait;
use domain::{
    id::{BootId, VmId},
    instance::ObservedState,
};
use serde::{Deserialize, Serialize};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufStream},
    net::{TcpListener, TcpStream},
};

use super::{
    migration::{HOSTS, SharedHost, boot_of, transient},
    world::Domain,
};
use crate::DriverError;

/// Timeout for connecting and for each response.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for copying a guest.
const COPY_TIMEOUT: Duration = Duration::from_secs(60);
/// Longest line. A guest includes its console log.
const LINE_BYTES_MAX: u64 = 16 << 20;
/// The success response.
const DONE: &str = "done";

#[derive(Serialize, Deserialize)]
struct Transfer {
    vm: VmId,
    guest: Domain,
}

/// A byte stream that carries a migration.
pub trait ByteStream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> ByteStream for T {}

type Stream = BufStream<Box<dyn ByteStream>>;

/// Connects to simulated hosts in other processes.
#[async_trait]
pub trait PeerConnector: fmt::Debug + Send + Sync {
    /// Connects to the process that has the host with this boot id, which passes the connection to [`receive_guest`].
    /// `None` if the host is in this process.
    ///
    /// # Errors
    /// If the host is unknown, or its process is unreachable.
    async fn connect(&self, boot: BootId) -> io::Result<Option<Box<dyn ByteStream>>>;
}

/// A connection to the target host.
pub(super) enum TargetConnection {
    InProcess(Arc<SharedHost>),
    Remote(Stream),
}

impl TargetConnection {
    /// Connects to the host at `address` and announces the guest.
    pub(super) async fn open(
        connector: Option<&dyn PeerConnector>,
        address: &str,
        vm: VmId,
    ) -> Result<TargetConnection, DriverError> {
        let unreachable =
            |error: io::Error| transient(&format!("cannot reach the target host: {error}"));
        if let (Some(connector), Some(boot)) = (connector, boot_of(address))
            && let Some(byte_stream) = connector.connect(boot).await.map_err(unreachable)?
        {
            let mut stream = BufStream::new(byte_stream);
            request(&mut stream, &address).await?;
            request(&mut stream, &vm).await?;
            return Ok(TargetConnection::Remote(stream));
        }
        if let Some(target) = HOSTS.lock().get(address).and_then(Weak::upgrade) {
            target.set_incoming(vm);
            return Ok(TargetConnection::InProcess(target));
        }
        let address: SocketAddr =
            address.parse().map_err(|_| transient("the target host no longer exists"))?;
        let connected = tokio::time::timeout(TIMEOUT, TcpStream::connect(address)).await;
        let stream = connected.map_err(io::Error::from).flatten().map_err(unreachable)?;
        let mut stream: Stream = BufStream::new(Box::new(stream));
        request(&mut stream, &vm).await?;
        Ok(TargetConnection::Remote(stream))
    }

    /// Sends a paused guest. After an error it may still have arrived, and then stays paused on the target.
    pub(super) async fn hand_over(&mut self, vm: VmId, guest: Domain) -> Result<(), DriverError> {
        match self {
            TargetConnection::InProcess(target) => target.store_arrived(vm, guest),
            TargetConnection::Remote(stream) => request(stream, &Transfer { vm, guest }).await,
        }
    }

    /// Cancels the announced migration.
    pub(super) fn close(self, vm: VmId) {
        match self {
            TargetConnection::InProcess(target) => target.clear_incoming(vm),
            // The target sees the connection close.
            TargetConnection::Remote(_) => {}
        }
    }
}

/// Sends a request and waits for the response.
async fn request(stream: &mut Stream, what: &impl Serialize) -> Result<(), DriverError> {
    let line = serde_json::to_string(what).map_err(|error| transient(&error.to_string()))?;
    let exchange = async {
        write_line(stream, &line).await?;
        read_line(stream).await
    };
    match tokio::time::timeout(TIMEOUT, exchange).await {
        Ok(Ok(response)) if response == DONE => Ok(()),
        Ok(Ok(response)) => Err(transient(&response)),
        Ok(Err(error)) => Err(transient(&error.to_string())),
        Err(_) => Err(transient("the target host does not respond")),
    }
}

async fn write_line(stream: &mut Stream, line: &str) -> io::Result<()> {
    stream.write_all(line.as_bytes()).await?;
    stream.write_all(b"\n").await?;
    stream.flush().await
}

async fn read_line(stream: &mut Stream) -> io::Result<String> {
    let mut line = String::new();
    stream.take(LINE_BYTES_MAX).read_line(&mut line).await?;
    match line.strip_suffix('\n') {
        Some(line) => Ok(line.to_owned()),
        None => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

/// Receives guests on connections.
pub(super) async fn serve(host: Arc<SharedHost>, listener: TcpListener) -> io::Result<()> {
    loop {
        let (stream, _) = listener.accept().await?;
        let host = host.clone();
        tokio::spawn(async move {
            // The sender sees the failure.
            let _ = receive(&host, BufStream::new(Box::new(stream))).await;
        });
    }
}

/// Receives a guest for a host of this process, on a connection from another process's [`PeerConnector`].
///
/// # Errors
/// If the connection breaks or a message is invalid. The sender sees the failure too.
pub async fn receive_guest(byte_stream: Box<dyn ByteStream>) -> io::Result<()> {
    let mut stream = BufStream::new(byte_stream);
    let address: String = serde_json::from_str(&read_line_timed(&mut stream).await?)?;
    let host = HOSTS.lock().get(&address).and_then(Weak::upgrade);
    let Some(host) = host else {
        return write_line(&mut stream, "the target host no longer exists").await;
    };
    write_line(&mut stream, DONE).await?;
    receive(&host, stream).await
}

async fn read_line_timed(stream: &mut Stream) -> io::Result<String> {
    let received = tokio::time::timeout(TIMEOUT, read_line(stream)).await;
    received.map_err(io::Error::from).flatten()
}

async fn receive(host: &SharedHost, mut stream: Stream) -> io::Result<()> {
    let vm: VmId = serde_json::from_str(&read_line_timed(&mut stream).await?)?;
    host.set_incoming(vm);
    write_line(&mut stream, DONE).await?;
    let received = tokio::time::timeout(COPY_TIMEOUT, read_line(&mut stream)).await;
    let transfer = received.map_err(io::Error::from).flatten();
    let arrived = transfer.and_then(|line| {
        let Transfer { vm: received_vm, guest } = serde_json::from_str(&line)?;
        if received_vm != vm {
            return Err(io::Error::other("another guest has arrived"));
        }
        host.store_arrived(vm, guest).map_err(io::Error::other)
    });
    match arrived {
        Ok(()) => write_line(&mut stream, DONE).await,
        Err(error) => {
            host.clear_incoming(vm);
            write_line(&mut stream, &error.to_string().replace('\n', " ")).await
        }
    }
}

impl SharedHost {
    /// Marks the instance as incoming.
    fn set_incoming(&self, vm: VmId) {
        self.transition(vm, ObservedState::Ready, ObservedState::Incoming);
    }

    /// Undoes `set_incoming`.
    fn clear_incoming(&self, vm: VmId) {
        self.transition(vm, ObservedState::Incoming, ObservedState::Ready);
    }

    fn transition(&self, vm: VmId, from: ObservedState, to: ObservedState) {
        let mut host_state = self.state.lock();
        if let Some(domain) = host_state.domains.get_mut(&vm).filter(|domain| domain.state == from)
        {
            domain.state = to;
            host_state.persist(vm, None);
        }
    }

    /// Stores an arrived guest, which stays paused until it is resumed.
    fn store_arrived(&self, vm: VmId, guest: Domain) -> Result<(), DriverError> {
        let mut host_state = self.state.lock();
        host_state.enforce_deadline();
        let domain = host_state
            .domains
            .get_mut(&vm)
            .filter(|domain| domain.state == ObservedState::Incoming);
        let Some(domain) = domain else {
            return Err(transient("the target host no longer expects the guest"));
        };
        let resumes = guest.state == ObservedState::Running && InjectedBug::NoPause.is_active();
        let state = if resumes { ObservedState::Running } else { ObservedState::Arrived };
        *domain = Domain { state, leaving: false, ..guest };
        host_state.persist(vm, None);
        drop(host_state);
        self.notify(vm);
        Ok(())
    }
}
