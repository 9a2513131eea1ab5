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
    instance::Observed,
};
use serde::{Deserialize, Serialize};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufStream},
    net::{TcpListener, TcpStream},
};

use super::{
    lock,
    migration::{HOSTS, Shared, boot_of, transient},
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
pub trait Wire: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Wire for T {}

type Stream = BufStream<Box<dyn Wire>>;

/// Connects to simulated hosts in other processes.
#[async_trait]
pub trait Links: fmt::Debug + Send + Sync {
    /// Connects to the process that has the host with this boot id, which passes the connection to [`receive_guest`].
    /// `None` if the host is in this process.
    ///
    /// # Errors
    /// If the host is unknown, or its process is unreachable.
    async fn connect(&self, boot: BootId) -> io::Result<Option<Box<dyn Wire>>>;
}

/// A connection to the target host.
pub(super) enum Link {
    InProcess(Arc<Shared>),
    Remote(Stream),
}

impl Link {
    /// Connects to the host at `address` and announces the guest.
    pub(super) async fn open(
        links: Option<&dyn Links>,
        address: &str,
        vm: VmId,
    ) -> Result<Link, DriverError> {
        let unreachable =
            |error: io::Error| transient(&format!("cannot reach the target host: {error}"));
        if let (Some(links), Some(boot)) = (links, boot_of(address))
            && let Some(wire) = links.connect(boot).await.map_err(unreachable)?
        {
            let mut stream = BufStream::new(wire);
            request(&mut stream, &address).await?;
            request(&mut stream, &vm).await?;
            return Ok(Link::Remote(stream));
        }
        if let Some(target) = lock(&HOSTS).get(address).and_then(Weak::upgrade) {
            target.set_incoming(vm);
            return Ok(Link::InProcess(target));
        }
        let address: SocketAddr =
            address.parse().map_err(|_| transient("the target host no longer exists"))?;
        let connected = tokio::time::timeout(TIMEOUT, TcpStream::connect(address)).await;
        let stream = connected.map_err(io::Error::from).flatten().map_err(unreachable)?;
        let mut stream: Stream = BufStream::new(Box::new(stream));
        request(&mut stream, &vm).await?;
        Ok(Link::Remote(stream))
    }

    /// Sends a paused guest. After an error it may still have arrived, and then stays paused on the target.
    pub(super) async fn hand_over(&mut self, vm: VmId, guest: Domain) -> Result<(), DriverError> {
        match self {
            Link::InProcess(target) => target.arrive(vm, guest),
            Link::Remote(stream) => request(stream, &Transfer { vm, guest }).await,
        }
    }

    /// Cancels the announced migration.
    pub(super) fn close(self, vm: VmId) {
        match self {
            Link::InProcess(target) => target.clear_incoming(vm),
            // The target sees the connection close.
            Link::Remote(_) => {}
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
pub(super) async fn serve(host: Arc<Shared>, listener: TcpListener) -> io::Result<()> {
    loop {
        let (stream, _) = listener.accept().await?;
        let host = host.clone();
        tokio::spawn(async move {
            // The sender sees the failure.
            let _ = receive(&host, BufStream::new(Box::new(stream))).await;
        });
    }
}

/// Receives a guest for a host of this process, on a connection from another process's [`Links`].
///
/// # Errors
/// If the connection breaks or a message is invalid. The sender sees the failure too.
pub async fn receive_guest(wire: Box<dyn Wire>) -> io::Result<()> {
    let mut stream = BufStream::new(wire);
    let address: String = serde_json::from_str(&read_line_timed(&mut stream).await?)?;
    let host = lock(&HOSTS).get(&address).and_then(Weak::upgrade);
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

async fn receive(host: &Shared, mut stream: Stream) -> io::Result<()> {
    let vm: VmId = serde_json::from_str(&read_line_timed(&mut stream).await?)?;
    host.set_incoming(vm);
    write_line(&mut stream, DONE).await?;
    let received = tokio::time::timeout(COPY_TIMEOUT, read_line(&mut stream)).await;
    let transfer = received.map_err(io::Error::from).flatten();
    let arrived = transfer.and_then(|line| {
        let Transfer { vm: same, guest } = serde_json::from_str(&line)?;
        if same != vm {
            return Err(io::Error::other("another guest has arrived"));
        }
        host.arrive(vm, guest).map_err(io::Error::other)
    });
    match arrived {
        Ok(()) => write_line(&mut stream, DONE).await,
        Err(error) => {
            host.clear_incoming(vm);
            write_line(&mut stream, &error.to_string().replace('\n', " ")).await
        }
    }
}

impl Shared {
    /// Marks the instance as incoming.
    fn set_incoming(&self, vm: VmId) {
        self.transition(vm, Observed::Ready, Observed::Incoming);
    }

    /// Undoes `set_incoming`.
    fn clear_incoming(&self, vm: VmId) {
        self.transition(vm, Observed::Incoming, Observed::Ready);
    }

    fn transition(&self, vm: VmId, from: Observed, to: Observed) {
        let mut world = lock(&self.world);
        if let Some(domain) = world.domains.get_mut(&vm).filter(|domain| domain.state == from) {
            domain.state = to;
            world.persist(vm, None);
        }
    }

    /// Stores an arrived guest, which stays paused until it is resumed.
    fn arrive(&self, vm: VmId, guest: Domain) -> Result<(), DriverError> {
        let mut world = lock(&self.world);
        world.expire();
        let domain = world.domains.get_mut(&vm).filter(|domain| domain.state == Observed::Incoming);
        let Some(domain) = domain else {
            return Err(transient("the target host no longer expects the guest"));
        };
        let resumes = guest.state == Observed::Running && InjectedBug::NoPause.is_active();
        let state = if resumes { Observed::Running } else { Observed::Arrived };
        *domain = Domain { state, leaving: false, ..guest };
        world.persist(vm, None);
        drop(world);
        self.notify(vm);
        Ok(())
    }
}
