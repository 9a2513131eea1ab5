//! A proxy between two libvirt daemons that injects a fault into one message of a live migration.
//!
//! Usage: `novacron-lab-rpc-proxy LISTEN CONNECT PKI FAULT EVIDENCE`
//! - `LISTEN`: the address on which it accepts the caller, the source host's daemon.
//! - `CONNECT`: the address of the target host's daemon.
//! - `PKI`: the directory with the host's certificates. The proxy terminates TLS on both sides to read the messages.
//! - `FAULT`: a file that names the fault and the message, such as `drop finish reply`.
//! - `EVIDENCE`: a file that is created empty once the proxy listens. Just before the injection it gets one line: the
//!   time in microseconds since 1970, and the fault.

use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, Result, ensure};
use novacron_lab::rpc::{FaultInjection, HEADER_BYTES, MESSAGE_BYTES_MAX, Message, MessageFault};
use rustls::{
    ClientConfig, RootCertStore, ServerConfig,
    crypto::CryptoProvider,
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject},
    version::TLS13,
};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The state that all connections share.
struct Proxy {
    daemon: SocketAddr,
    acceptor: TlsAcceptor,
    connector: TlsConnector,
    injection: FaultInjection,
    injected: AtomicBool,
    evidence: PathBuf,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [listen, daemon, pki, injection, evidence] = &arguments[..] else {
        anyhow::bail!("usage: novacron-lab-rpc-proxy LISTEN CONNECT PKI FAULT EVIDENCE");
    };
    // Die with the lab.
    rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::KILL))?;
    let (acceptor, connector) = tls_configs(Path::new(pki))?;
    let injection = std::fs::read_to_string(injection)?.parse()?;
    let proxy = Arc::new(Proxy {
        daemon: daemon.parse()?,
        acceptor,
        connector,
        injection,
        injected: AtomicBool::new(false),
        evidence: evidence.into(),
    });
    let listener = TcpListener::bind(listen).await?;
    std::fs::write(&proxy.evidence, "")?;
    loop {
        let (caller, _) = listener.accept().await?;
        let proxy = proxy.clone();
        // An error just closes the connection, which both sides notice.
        tokio::spawn(async move { proxy.serve(caller).await });
    }
}

/// Returns the TLS server for callers, and the TLS client for the daemon.
fn tls_configs(pki: &Path) -> Result<(TlsAcceptor, TlsConnector)> {
    let certificate = |name: &str| CertificateDer::from_pem_file(pki.join(name));
    let key = |name: &str| PrivateKeyDer::from_pem_file(pki.join(name));
    let provider: Arc<CryptoProvider> = plumbing::tls::provider();
    let mut server = ServerConfig::builder_with_provider(provider.clone())
        .with_protocol_versions(&[&TLS13])?
        .with_no_client_auth()
        .with_single_cert(vec![certificate("servercert.pem")?], key("serverkey.pem")?)?;
    // Send no TLS session tickets. After the handshake, libvirt's client expects one byte by which the daemon accepts
    // its certificate (see `serve`), and would mistake a ticket for that byte.
    server.send_tls13_tickets = 0;
    let mut roots = RootCertStore::empty();
    roots.add(certificate("cacert.pem")?)?;
    let client = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&TLS13])?
        .with_root_certificates(roots)
        .with_client_auth_cert(vec![certificate("clientcert.pem")?], key("clientkey.pem")?)?;
    Ok((Arc::new(server).into(), Arc::new(client).into()))
}

impl Proxy {
    async fn serve(&self, caller: TcpStream) -> Result<()> {
        let daemon = TcpStream::connect(self.daemon).await?;
        caller.set_nodelay(true)?;
        daemon.set_nodelay(true)?;
        let name = ServerName::IpAddress(self.daemon.ip().into());
        let daemon = self.connector.connect(name, daemon).await?;
        let caller = self.acceptor.accept(caller).await?;
        let (mut calls, mut to_caller) = tokio::io::split(caller);
        let (mut replies, mut to_daemon) = tokio::io::split(daemon);
        // Before any message, the daemon sends one byte to accept the caller's certificate.
        let accepted = replies.read_u8().await?;
        to_caller.write_u8(accepted).await?;
        to_caller.flush().await?;
        let blackhole = AtomicBool::new(false);
        // When one direction ends, close both connections.
        tokio::select! {
            ended = self.forward(&mut calls, &mut to_daemon, &blackhole) => ended,
            ended = self.forward(&mut replies, &mut to_caller, &blackhole) => ended,
        }
    }

    /// Forwards messages in one direction until the connection fails or the fault drops it.
    async fn forward(
        &self,
        from: &mut (impl AsyncRead + Unpin),
        to: &mut (impl AsyncWrite + Unpin),
        blackhole: &AtomicBool,
    ) -> Result<()> {
        loop {
            let mut message = vec![0; HEADER_BYTES];
            from.read_exact(&mut message).await?;
            let header: [u8; HEADER_BYTES] = message[..].try_into()?;
            let length = u32::from_be_bytes(header[..4].try_into()?) as usize;
            let fits = (HEADER_BYTES..=MESSAGE_BYTES_MAX).contains(&length);
            ensure!(fits, "a message of {length} bytes");
            message.resize(length, 0);
            from.read_exact(&mut message[HEADER_BYTES..]).await?;
            if Message::identify(&header) == Some(self.injection.message)
                && !self.injected.swap(true, Ordering::SeqCst)
            {
                self.record_injection().context("cannot record the injected fault")?;
                // Only the first matching message gets here. `Drop` returns, so `serve` closes both connections.
                // `Delay` forwards the message late. `Blackhole` keeps the connections open, but discards this message
                // and all later ones, in both directions.
                match self.injection.fault {
                    MessageFault::Drop => return Ok(()),
                    MessageFault::Delay(time) => tokio::time::sleep(time).await,
                    MessageFault::Blackhole => blackhole.store(true, Ordering::SeqCst),
                }
            }
            if !blackhole.load(Ordering::SeqCst) {
                to.write_all(&message).await?;
                to.flush().await?;
            }
        }
    }

    fn record_injection(&self) -> Result<()> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_micros();
        Ok(std::fs::write(&self.evidence, format!("{now} {}\n", self.injection))?)
    }
}
