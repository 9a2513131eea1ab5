//! Forwards DNS queries to the host's resolvers. The sockets are in the host's namespace, so a resolver on its loopback
//! address works too.

use std::{
    collections::BTreeMap,
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use domain::vm::Mac;
use parking_lot::Mutex;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpStream, UdpSocket},
    task::JoinSet,
    time::timeout,
};

/// A guest's own timeout is usually as long.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The silence after which the next resolver is asked too.
const NEXT_AFTER: Duration = Duration::from_secs(1);
/// As in the C library.
const RESOLVERS_MAX: usize = 3;
const PERMITS_MAX: usize = 2048;
const PERMITS_PER_NIC_MAX: usize = 64;
const UDP_BYTES_MAX: usize = 4096;

#[derive(Clone, Copy)]
pub enum Transport {
    Udp,
    Tcp,
}

pub struct Forwarder {
    resolv_conf: PathBuf,
    /// The permits in use.
    permits: Mutex<BTreeMap<Mac, usize>>,
}

/// Counts a forwarded query or a TCP connection, until it is dropped.
pub struct Permit(Arc<Forwarder>, Mac);

impl Drop for Permit {
    fn drop(&mut self) {
        let mut permits = self.0.permits.lock();
        if let Some(count @ 2..) = permits.remove(&self.1) {
            permits.insert(self.1, count - 1);
        }
    }
}

impl Forwarder {
    pub fn new(resolv_conf: PathBuf) -> Forwarder {
        Forwarder { resolv_conf, permits: Mutex::default() }
    }

    pub fn permit(self: &Arc<Self>, nic: Mac) -> Option<Permit> {
        let mut permits = self.permits.lock();
        let count = permits.get(&nic).copied().unwrap_or(0);
        if count >= PERMITS_PER_NIC_MAX || permits.values().sum::<usize>() >= PERMITS_MAX {
            return None;
        }
        permits.insert(nic, count + 1);
        Some(Permit(self.clone(), nic))
    }

    /// Asks the resolvers in order, and returns the first response that is no failure; or else the last failure.
    pub async fn ask(&self, query: &[u8], transport: Transport) -> Option<Vec<u8>> {
        let (mut unasked, mut asked) = (self.resolvers().into_iter(), JoinSet::new());
        let mut failure = None;
        let first = async {
            loop {
                if let Some(resolver) = unasked.next() {
                    let query = query.to_vec();
                    asked.spawn(async move { ask(resolver, &query, transport).await });
                }
                match timeout(NEXT_AFTER, asked.join_next()).await {
                    Ok(None) => return None,
                    Ok(Some(Ok(Ok(response)))) if is_failure(&response) => failure = Some(response),
                    Ok(Some(Ok(Ok(response)))) => return Some(response),
                    Ok(Some(_)) | Err(_) => {}
                }
            }
        };
        timeout(TIMEOUT, first).await.ok().flatten().or(failure)
    }

    /// Reads the file each time, because DHCP clients and VPNs rewrite it. As in the C library, a file without a resolver
    /// means this machine's.
    fn resolvers(&self) -> Vec<SocketAddr> {
        let text = std::fs::read_to_string(&self.resolv_conf).unwrap_or_default();
        let addresses = text.lines().filter_map(|line| {
            line.strip_prefix("nameserver")?.split_whitespace().next()?.parse::<IpAddr>().ok()
        });
        let mut addresses = Vec::from_iter(addresses.take(RESOLVERS_MAX));
        addresses.extend(addresses.is_empty().then_some(IpAddr::from(Ipv4Addr::LOCALHOST)));
        addresses.into_iter().map(|address| SocketAddr::new(address, 53)).collect()
    }
}

/// Whether a response says nothing about the name: SERVFAIL, NOTIMP or REFUSED.
fn is_failure(response: &[u8]) -> bool {
    response.get(3).is_none_or(|flags| matches!(flags & 0xf, 2 | 4 | 5))
}

async fn ask(resolver: SocketAddr, query: &[u8], transport: Transport) -> io::Result<Vec<u8>> {
    if let Transport::Tcp = transport {
        let mut stream = TcpStream::connect(resolver).await?;
        write_message(&mut stream, query).await?;
        return read_message(&mut stream).await;
    }
    // Each query has a random port of its own, which makes forged responses hard.
    let any: IpAddr = if resolver.is_ipv4() {
        Ipv4Addr::UNSPECIFIED.into()
    } else {
        Ipv6Addr::UNSPECIFIED.into()
    };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(resolver).await?;
    socket.send(query).await?;
    let mut response = vec![0; UDP_BYTES_MAX];
    loop {
        let length = socket.recv(&mut response).await?;
        if response[..length].get(..2) == query.get(..2) {
            response.truncate(length);
            return Ok(response);
        }
    }
}

/// Reads a message from TCP, where its length comes first.
pub async fn read_message(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut message = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut message).await?;
    Ok(message)
}

pub async fn write_message(stream: &mut TcpStream, message: &[u8]) -> io::Result<()> {
    let length = u16::try_from(message.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), message].concat()).await
}
