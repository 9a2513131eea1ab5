//! Sends records to a syslog server over TLS, as RFC 5425 frames them.
//!
//! Syslog has no acknowledgement. A delivery counts if the server keeps the connection open, and closes it in order
//! after this node.

use std::{
    io::ErrorKind,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use actors::AlertReceiver;
use anyhow::{Context, Result, bail};
use domain::audit::Record;
use rustls::{
    ClientConfig, RootCertStore, SignatureScheme,
    client::ResolvesClientCert,
    pki_types::{CertificateDer, ServerName, pem::PemObject},
    sign::CertifiedKey,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::TlsConnector;

use crate::upkeep::read_key_pair;

/// The facility "log audit", and the severity "informational".
const PRIORITY: u8 = 13 * 8 + 6;
const DEFAULT_PORT: u16 = 6514;
/// The time that a server gets to refuse this node. It checks the certificate after the handshake has ended here.
const REFUSAL_DELAY: Duration = Duration::from_millis(250);

/// This node's certificate for one connection.
#[derive(Debug)]
struct ClientCertificate {
    pair: Option<Arc<CertifiedKey>>,
    is_requested: AtomicBool,
}

impl ResolvesClientCert for ClientCertificate {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        self.is_requested.store(true, Ordering::Relaxed);
        self.pair.clone()
    }

    fn has_certs(&self) -> bool {
        self.pair.is_some()
    }
}

/// Sends the lines in the name of `hostname`.
pub(super) async fn send(receiver: &AlertReceiver, hostname: &str, lines: &[String]) -> Result<()> {
    // Read them each time, so that a renewed certificate needs no restart.
    let files = receiver.client_files.clone();
    let read =
        move || files.map(|(certificate, key)| read_key_pair(&certificate, &key)).transpose();
    let pair = tokio::task::spawn_blocking(read).await??;
    let own = Arc::new(ClientCertificate { pair, is_requested: AtomicBool::new(false) });

    let frames = lines.iter().map(|line| {
        let at = Record::parse(line).map_or_else(|| "-".to_owned(), |record| record.at);
        let message = format!("<{PRIORITY}>1 {at} {hostname} novacron - audit - {line}");
        format!("{} {message}", message.len())
    });
    let frames: String = frames.collect();

    let Err(error) = transmit(receiver, &own, &frames).await else { return Ok(()) };
    let cause = error
        .downcast_ref::<std::io::Error>()
        .and_then(|error| error.get_ref()?.downcast_ref::<rustls::Error>());
    let remedy = if matches!(cause, Some(rustls::Error::InvalidCertificate(_))) {
        "check audit_receiver.authority, and that the server's certificate has the URL's host"
    } else if !own.is_requested.load(Ordering::Relaxed) {
        return Err(error);
    } else if own.pair.is_some() {
        "check that the server trusts audit_receiver.certificate, and permits its name"
    } else {
        "the server asks for a client certificate: set audit_receiver.certificate and key"
    };
    bail!("{error:#}; {remedy}")
}

async fn transmit(
    receiver: &AlertReceiver,
    own: &Arc<ClientCertificate>,
    frames: &str,
) -> Result<()> {
    let mut roots = RootCertStore::empty();
    let pem = receiver.ca_pem.as_deref().unwrap_or_default();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(pem.as_bytes()).flatten());
    let config = ClientConfig::builder_with_provider(plumbing::tls::provider())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_client_cert_resolver(own.clone());

    let url: http::Uri = receiver.url.parse()?;
    let host = url.host().context("the URL has no host")?.trim_matches(['[', ']']);
    let tcp = TcpStream::connect((host, url.port_u16().unwrap_or(DEFAULT_PORT))).await?;
    let connector = TlsConnector::from(Arc::new(config));
    let mut stream = connector.connect(ServerName::try_from(host.to_owned())?, tcp).await?;

    let may_refuse = own.is_requested.load(Ordering::Relaxed);
    if may_refuse
        && tokio::time::timeout(REFUSAL_DELAY, stream.read_u8())
            .await
            .is_ok_and(|read| read.is_err())
    {
        bail!("the server closed the connection");
    }

    stream.write_all(frames.as_bytes()).await?;
    stream.shutdown().await?;
    match tokio::io::copy(&mut stream, &mut tokio::io::sink()).await {
        // Some servers close without TLS's own notice.
        Err(error) if error.kind() != ErrorKind::UnexpectedEof => return Err(error.into()),
        Ok(_) | Err(_) => {}
    }

    // A late refusal also ends TLS in order. But it leaves the records unread, which resets the TCP connection.
    if may_refuse {
        tokio::io::copy(stream.get_mut().0, &mut tokio::io::sink()).await?;
    }
    Ok(())
}
