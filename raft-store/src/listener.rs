//! The accept loop of every listener: TLS, and the limits that apply before authentication.
//!
//! Connections are closed when the loop ends. Otherwise they would keep responding for a node that has stopped.

mod stoppable_body;

use std::{
    collections::BTreeMap,
    convert::Infallible,
    net::{IpAddr, Ipv6Addr},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use http::{Request, Response};
use hyper::body::{Body, Incoming};
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::{conn::auto, graceful::GracefulShutdown},
    service::TowerToHyperService,
};
use parking_lot::Mutex;
use tokio::{
    io::AsyncWriteExt,
    net::{TcpListener, TcpStream},
    sync::{Semaphore, watch},
    task::JoinSet,
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};
use tonic::transport::server::{Connected, TcpConnectInfo, TlsConnectInfo};
use tower::Service;

use stoppable_body::StoppableBody;

/// Limits that apply to a client before it is authenticated.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Concurrent connections. One client gets half of them at most.
    pub connections: usize,
    /// Time for the TLS handshake.
    pub handshake_timeout: Duration,
    /// Time from the handshake to the first complete request header.
    pub first_request_timeout: Duration,
    /// Concurrent HTTP/2 streams per connection.
    pub streams: u32,
    /// Bytes of one request's headers.
    pub header_bytes: u32,
    /// Time for open requests to finish when the listener stops. Endless streams are ended at once.
    pub drain_timeout: Duration,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            connections: 1_024,
            handshake_timeout: Duration::from_secs(5),
            first_request_timeout: Duration::from_secs(10),
            streams: 1_024,
            header_bytes: 32 << 10,
            drain_timeout: Duration::from_secs(2),
        }
    }
}

/// Serves `service` on `listener` until `stop` becomes true. A handler finds the caller's
/// certificates in its request, as tonic puts them there. A new value of `tls` closes all connections.
pub async fn serve<S, B>(
    listener: TcpListener,
    mut tls: watch::Receiver<Arc<rustls::ServerConfig>>,
    service: S,
    limits: Limits,
    mut stop: watch::Receiver<bool>,
) where
    S: Service<Request<Incoming>, Response = Response<B>, Error = Infallible>,
    S: Clone + Send + 'static,
    S::Future: Send,
    B: Body<Data: Send, Error: Into<Box<dyn std::error::Error + Send + Sync>>>,
    B: Send + Unpin + 'static,
{
    let slots = Arc::new(Semaphore::new(limits.connections));
    let counts = Arc::new(ConnectionCounts::default());
    let builder = builder(&limits);
    let graceful = GracefulShutdown::new();
    let mut connections = JoinSet::new();
    let stopping = stop.clone();
    let service = tower::util::MapResponse::new(service, move |response| {
        StoppableBody::of(response, stopping.clone())
    });
    loop {
        let accepted = tokio::select! {
            _ = stop.wait_for(|stop| *stop) => break,
            Some(_) = connections.join_next() => continue,
            Ok(()) = tls.changed() => {
                connections.abort_all();
                continue;
            }
            accepted = accept(&listener, &slots) => accepted,
        };
        let Some((tcp, address, slot)) = accepted else { continue };
        let Some(permit) =
            ConnectionCounts::admit(&counts, address, limits.connections.div_ceil(2))
        else {
            tracing::debug!(%address, "a caller has too many connections");
            continue;
        };
        let (tls, service) = (TlsAcceptor::from(tls.borrow().clone()), service.clone());
        let builder = builder.clone();
        let watcher = graceful.watcher();
        connections.spawn(async move {
            let _held = (slot, permit);
            let _ = tcp.set_nodelay(true);
            let stream =
                match tokio::time::timeout(limits.handshake_timeout, handshake(&tls, tcp)).await {
                    Ok(Ok(stream)) => stream,
                    Ok(Err(error)) => {
                        tracing::debug!(%error, "a caller failed the TLS handshake");
                        return;
                    }
                    Err(_) => return,
                };
            let saw_request = Arc::new(AtomicBool::new(false));
            let service = with_connect_info(service, stream.connect_info(), saw_request.clone());
            // HTTP/1.1 or HTTP/2, as the client chooses. An upgrade to a WebSocket ends this task and releases its
            // permits; the handler limits such connections.
            let connection = builder.serve_connection_with_upgrades(TokioIo::new(stream), service);
            let mut connection = std::pin::pin!(watcher.watch(connection));
            let first = tokio::time::timeout(limits.first_request_timeout, &mut connection).await;
            if first.is_err() && saw_request.load(Ordering::Relaxed) {
                let _ = connection.await;
            }
        });
    }
    drop(listener);
    let _ = tokio::time::timeout(limits.drain_timeout, graceful.shutdown()).await;
    connections.shutdown().await;
}

type Slot = tokio::sync::OwnedSemaphorePermit;

async fn accept(
    listener: &TcpListener,
    slots: &Arc<Semaphore>,
) -> Option<(TcpStream, IpAddr, Slot)> {
    let slot = slots.clone().acquire_owned().await.ok()?;
    match listener.accept().await {
        Ok((tcp, address)) => Some((tcp, address.ip(), slot)),
        Err(error) => {
            // For example, out of file descriptors. Avoid a busy loop.
            tracing::warn!(%error, "cannot accept a connection; retrying");
            tokio::time::sleep(Duration::from_millis(50)).await;
            None
        }
    }
}

/// Returns the key under which limits count a client: its IPv4 address, or its IPv6 /64, since one client may control
/// all of that.
#[must_use]
pub fn client_key(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(address) => address.into(),
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
    }
}

/// Open connections by client address, so that one client cannot lock out the others.
#[derive(Default)]
struct ConnectionCounts(Mutex<BTreeMap<IpAddr, usize>>);

impl ConnectionCounts {
    /// Returns a permit for one more connection, unless the client already has `limit`.
    fn admit(this: &Arc<ConnectionCounts>, address: IpAddr, limit: usize) -> Option<ClientPermit> {
        let client_key = client_key(address);
        let mut all = this.0.lock();
        let count = all.entry(client_key).or_default();
        if *count >= limit {
            return None;
        }
        *count += 1;
        Some(ClientPermit { client_key, counts: this.clone() })
    }
}

struct ClientPermit {
    client_key: IpAddr,
    counts: Arc<ConnectionCounts>,
}

impl Drop for ClientPermit {
    fn drop(&mut self) {
        let mut all = self.counts.0.lock();
        if let Some(count) = all.get_mut(&self.client_key) {
            *count -= 1;
            if *count == 0 {
                all.remove(&self.client_key);
            }
        }
    }
}

tokio::task_local! {
    /// rustls tells a certificate resolver nothing about the connection.
    static LOCAL_ADDRESS: IpAddr;
}

/// Returns the address to which the client has connected. `None` outside of a TLS handshake.
#[must_use]
pub fn local_address() -> Option<IpAddr> {
    LOCAL_ADDRESS.try_with(|address| *address).ok()
}

/// Performs the TLS handshake. A client that sends plain HTTP gets an explanation instead of a broken connection.
async fn handshake(tls: &TlsAcceptor, mut tcp: TcpStream) -> std::io::Result<TlsStream<TcpStream>> {
    /// The first byte of every TLS connection.
    const HANDSHAKE_RECORD: u8 = 0x16;
    let mut first = [0];
    tcp.peek(&mut first).await?;
    if first[0] == HANDSHAKE_RECORD {
        let address = tcp.local_addr()?.ip().to_canonical();
        return LOCAL_ADDRESS.scope(address, tls.accept(tcp)).await;
    }
    let text = "this port speaks TLS only: use https://\n";
    let response = format!(
        "HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: {}\r\n\
         connection: close\r\n\r\n{text}",
        text.len()
    );
    tcp.write_all(response.as_bytes()).await?;
    tcp.shutdown().await?;
    Err(std::io::Error::other("the client does not use TLS"))
}

fn builder(limits: &Limits) -> auto::Builder<TokioExecutor> {
    const WINDOW_BYTES: u32 = 1 << 20;
    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder
        .http1()
        .timer(TokioTimer::new())
        .header_read_timeout(limits.first_request_timeout)
        .max_buf_size(64 << 10);
    builder
        .http2()
        .timer(TokioTimer::new())
        .keep_alive_interval(Duration::from_secs(10))
        .keep_alive_timeout(Duration::from_secs(5))
        .max_concurrent_streams(limits.streams)
        .max_header_list_size(limits.header_bytes)
        .max_frame_size(WINDOW_BYTES / 4)
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(4 * WINDOW_BYTES);
    builder
}

/// Adds the client's address and certificates to each request, where tonic and handlers expect them.
fn with_connect_info<S>(
    service: S,
    caller: TlsConnectInfo<TcpConnectInfo>,
    saw_request: Arc<AtomicBool>,
) -> TowerToHyperService<
    impl Service<Request<Incoming>, Response = S::Response, Error = S::Error, Future = S::Future>
    + Clone,
>
where
    S: Service<Request<Incoming>> + Clone,
{
    TowerToHyperService::new(tower::util::MapRequest::new(
        service,
        move |mut request: Request<Incoming>| {
            saw_request.store(true, Ordering::Relaxed);
            request.extensions_mut().insert(caller.get_ref().clone());
            request.extensions_mut().insert(caller.clone());
            request
        },
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connections_are_limited_per_client() {
        const LIMIT: usize = 2;
        let counts = Arc::new(ConnectionCounts::default());
        let enter =
            |address: &str| ConnectionCounts::admit(&counts, address.parse().unwrap(), LIMIT);
        let mut permits = vec![enter("10.0.0.1").unwrap(), enter("::ffff:10.0.0.1").unwrap()];
        assert!(enter("10.0.0.1").is_none());
        assert!(enter("10.0.0.2").is_some());
        permits.pop();
        assert!(enter("10.0.0.1").is_some());
        // An IPv6 /64 counts as one client.
        permits.extend([enter("fd00::1").unwrap(), enter("fd00::ff:1").unwrap()]);
        assert!(enter("fd00::2:0:0:3").is_none());
        assert!(enter("fd00:0:0:1::1").is_some());
        permits.clear();
        assert!(counts.0.lock().is_empty());
    }
}
