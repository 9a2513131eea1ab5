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
    migration::{HOSTS, Shared, boot_of, broken},
    world::Domain,
};
use crate::DriverError;

/// Timeout for connecting and for each response.
const PATIENCE: Duration = Duration::from_secs(5);
/// Timeout for copying a guest.
const COPY: Duration = Duration::from_secs(60);
/// Longest line. A guest includes its console log.
const LINE_BYTES_MAX: u64 = 16 << 20;
/// The success response.
const DONE: &str = "done";

#[derive(Serialize, Deserialize)]
struct Parcel {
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
    async fn to(&self, boot: BootId) -> io::Result<Option<Box<dyn Wire>>>;
}

/// A connection to the target host.
pub(super) enum Link {
    Within(Arc<Shared>),
    Across(Stream),
}

impl Link {
    /// Connects to the host at `address` and announces the guest.
    pub(super) async fn open(
        links: Option<&dyn Links>,
        address: &str,
        vm: VmId,
    ) -> Result<Link, DriverError> {
        let unreachable =
            |error: io::Error| broken(&format!("cannot reach the target host: {error}"));
        if let (Some(links), Some(boot)) = (links, boot_of(address))
            && let Some(wire) = links.to(boot).await.map_err(unreachable)?
        {
            let mut stream = BufStream::new(wire);
            ask(&mut stream, &address).await?;
            ask(&mut stream, &vm).await?;
            return Ok(Link::Across(stream));
        }
        if let Some(there) = lock(&HOSTS).get(address).and_then(Weak::upgrade) {
            there.expect(vm);
            return Ok(Link::Within(there));
        }
        let address: SocketAddr =
            address.parse().map_err(|_| broken("the target host no longer exists"))?;
        let connected = tokio::time::timeout(PATIENCE, TcpStream::connect(address)).await;
        let stream = connected.map_err(io::Error::from).flatten().map_err(unreachable)?;
        let mut stream: Stream = BufStream::new(Box::new(stream));
        ask(&mut stream, &vm).await?;
        Ok(Link::Across(stream))
    }

    /// Sends a paused guest. After an error it may still have arrived, and then stays paused on the target.
    pub(super) async fn hand_over(&mut self, vm: VmId, guest: Domain) -> Result<(), DriverError> {
        match self {
            Link::Within(there) => there.arrive(vm, guest),
            Link::Across(stream) => ask(stream, &Parcel { vm, guest }).await,
        }
    }

    /// Cancels the announced migration.
    pub(super) fn close(self, vm: VmId) {
        match self {
            Link::Within(there) => there.expect_no_more(vm),
            // The target sees the connection close.
            Link::Across(_) => {}
        }
    }
}

/// Sends a request and waits for the response.
async fn ask(stream: &mut Stream, what: &impl Serialize) -> Result<(), DriverError> {
    let line = serde_json::to_string(what).map_err(|error| broken(&error.to_string()))?;
    let asked = async {
        say(stream, &line).await?;
        hear(stream).await
    };
    match tokio::time::timeout(PATIENCE, asked).await {
        Ok(Ok(said)) if said == DONE => Ok(()),
        Ok(Ok(said)) => Err(broken(&said)),
        Ok(Err(error)) => Err(broken(&error.to_string())),
        Err(_) => Err(broken("the target host does not respond")),
    }
}

async fn say(stream: &mut Stream, line: &str) -> io::Result<()> {
    stream.write_all(line.as_bytes()).await?;
    stream.write_all(b"\n").await?;
    stream.flush().await
}

async fn hear(stream: &mut Stream) -> io::Result<String> {
    let mut line = String::new();
    stream.take(LINE_BYTES_MAX).read_line(&mut line).await?;
    match line.strip_suffix('\n') {
        Some(line) => Ok(line.to_owned()),
        None => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

/// Receives guests on connections.
pub(super) async fn serve(here: Arc<Shared>, listener: TcpListener) -> io::Result<()> {
    loop {
        let (stream, _) = listener.accept().await?;
        let here = here.clone();
        tokio::spawn(async move {
            // The sender sees the failure.
            let _ = receive(&here, BufStream::new(Box::new(stream))).await;
        });
    }
}

/// Receives a guest for a host of this process, on a connection from another process's [`Links`].
///
/// # Errors
/// If the connection breaks or a message is invalid. The sender sees the failure too.
pub async fn receive_guest(wire: Box<dyn Wire>) -> io::Result<()> {
    let mut stream = BufStream::new(wire);
    let address: String = serde_json::from_str(&hear_soon(&mut stream).await?)?;
    let here = lock(&HOSTS).get(&address).and_then(Weak::upgrade);
    let Some(here) = here else {
        return say(&mut stream, "the target host no longer exists").await;
    };
    say(&mut stream, DONE).await?;
    receive(&here, stream).await
}

async fn hear_soon(stream: &mut Stream) -> io::Result<String> {
    let heard = tokio::time::timeout(PATIENCE, hear(stream)).await;
    heard.map_err(io::Error::from).flatten()
}

async fn receive(here: &Shared, mut stream: Stream) -> io::Result<()> {
    let vm: VmId = serde_json::from_str(&hear_soon(&mut stream).await?)?;
    here.expect(vm);
    say(&mut stream, DONE).await?;
    let heard = tokio::time::timeout(COPY, hear(&mut stream)).await;
    let parcel = heard.map_err(io::Error::from).flatten();
    let arrived = parcel.and_then(|line| {
        let Parcel { vm: same, guest } = serde_json::from_str(&line)?;
        if same != vm {
            return Err(io::Error::other("another guest has arrived"));
        }
        here.arrive(vm, guest).map_err(io::Error::other)
    });
    match arrived {
        Ok(()) => say(&mut stream, DONE).await,
        Err(error) => {
            here.expect_no_more(vm);
            say(&mut stream, &error.to_string().replace('\n', " ")).await
        }
    }
}

impl Shared {
    /// Marks the instance as incoming.
    fn expect(&self, vm: VmId) {
        self.turn(vm, Observed::Ready, Observed::Incoming);
    }

    /// Undoes `expect`.
    fn expect_no_more(&self, vm: VmId) {
        self.turn(vm, Observed::Incoming, Observed::Ready);
    }

    fn turn(&self, vm: VmId, from: Observed, to: Observed) {
        let mut world = lock(&self.world);
        if let Some(place) = world.domains.get_mut(&vm).filter(|place| place.state == from) {
            place.state = to;
            world.keep(vm, None);
        }
    }

    /// Stores an arrived guest, which stays paused until it is resumed.
    fn arrive(&self, vm: VmId, guest: Domain) -> Result<(), DriverError> {
        let mut world = lock(&self.world);
        world.expire();
        let place = world.domains.get_mut(&vm).filter(|place| place.state == Observed::Incoming);
        let Some(place) = place else {
            return Err(broken("the target host no longer expects the guest"));
        };
        let goes_on = guest.state == Observed::Running && InjectedBug::NoPause.is_active();
        let state = if goes_on { Observed::Running } else { Observed::Arrived };
        *place = Domain { state, leaving: false, ..guest };
        world.keep(vm, None);
        drop(world);
        self.tell(vm);
        Ok(())
    }
}
