//! Sends the audit trail to a receiver, at least once. Its position in each chain is in the state.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use actors::AlertReceiver;
use anyhow::{Context, Result, anyhow};
use domain::{
    Feature,
    audit::{AuditCommand, Chain, Head, Mark, Record},
    envelope::Command,
};
use raft_store::Store;
use rustls::{
    ClientConfig, RootCertStore,
    pki_types::{CertificateDer, ServerName, pem::PemObject},
};
use tokio::{io::AsyncWriteExt, net::TcpStream};
use tokio_rustls::TlsConnector;

use super::{LastFailure, next_second};

/// The most records in one request.
const BATCH_MAX: usize = 1_000;
const SYSLOG_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(60);

pub(super) async fn run(store: Store, receiver: AlertReceiver) {
    let (mut failure, mut delay, mut sent) =
        (LastFailure::default(), Duration::ZERO, BTreeMap::new());
    let task = format!("send the audit trail to {}", receiver.name);
    loop {
        next_second().await;
        let changes = store.status().is_leader.then_some(Chain::Changes);
        let mut result = Ok(());
        for chain in changes.into_iter().chain([Chain::Access(store.node())]) {
            result =
                result.and(export(&store, &receiver, chain, sent.entry(chain).or_default()).await);
        }
        delay = if result.is_ok() {
            Duration::ZERO
        } else {
            (delay * 2 + Duration::from_secs(1)).min(RETRY_DELAY_MAX)
        };
        failure.report(&task, result);
        tokio::time::sleep(delay.mul_f32(fastrand::f32())).await;
    }
}

/// Sends a chain's new records. `sent` is the last one that this process has sent.
async fn export(
    store: &Store,
    receiver: &AlertReceiver,
    chain: Chain,
    sent: &mut u64,
) -> Result<()> {
    let mark = Mark::Exported(receiver.name.clone(), chain);
    let view = store.view();
    let head =
        if chain == Chain::Changes { view.state.audit_head } else { store.trail().access_head() };
    *sent = view.state.audit_mark(&mark).number.max(*sent);
    let is_on = view.state.has(Feature::Audit);
    drop(view);
    while is_on && *sent < head.number {
        let lines = store.read_audit(chain, *sent).await.map_err(anyhow::Error::msg)?;
        let lines = &lines[..lines.len().min(BATCH_MAX)];
        let last =
            lines.iter().rev().find_map(|line| Some(Head::of(Record::parse(line)?.number, line)));
        let Some(last) = last.filter(|last| last.number > *sent) else { return Ok(()) };
        let delivered = deliver(receiver, lines).await;
        receiver.set_failure(delivered.as_ref().err().map(|error| format!("{error:#}")));
        delivered?;
        *sent = last.number;
        store.propose_as_node(Command::Audit(AuditCommand::Advance(mark.clone(), last))).await?;
    }
    Ok(())
}

async fn deliver(receiver: &AlertReceiver, lines: &[String]) -> Result<()> {
    if !receiver.url.starts_with("syslog+tls://") {
        return receiver.post_lines(lines).await.map_err(anyhow::Error::msg);
    }
    let sent = tokio::time::timeout(SYSLOG_TIMEOUT, send_to_syslog(receiver, lines)).await;
    sent.map_err(|_| anyhow!("the server did not finish within {SYSLOG_TIMEOUT:?}"))?
}

/// Sends messages as RFC 5425 frames them. Syslog has no acknowledgement, so the server's close stands for one.
async fn send_to_syslog(receiver: &AlertReceiver, lines: &[String]) -> Result<()> {
    /// The facility "log audit", and the severity "informational".
    const PRIORITY: u8 = 13 * 8 + 6;
    const PORT: u16 = 6514;
    let url: http::Uri = receiver.url.parse()?;
    let host = url.host().context("the URL has no host")?.trim_matches(['[', ']']);
    let mut roots = RootCertStore::empty();
    let pem = receiver.ca_pem.as_deref().unwrap_or_default();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(pem.as_bytes()).flatten());
    let config =
        ClientConfig::builder_with_provider(rustls::crypto::ring::default_provider().into());
    let config = config.with_safe_default_protocol_versions()?.with_root_certificates(roots);
    let connector = TlsConnector::from(Arc::new(config.with_no_client_auth()));
    let tcp = TcpStream::connect((host, url.port_u16().unwrap_or(PORT))).await?;
    let mut stream = connector.connect(ServerName::try_from(host.to_owned())?, tcp).await?;
    let frames = lines.iter().map(|line| {
        let at = Record::parse(line).map_or_else(|| "-".to_owned(), |record| record.at);
        let message = format!("<{PRIORITY}>1 {at} - novacron - audit - {line}");
        format!("{} {message}", message.len())
    });
    stream.write_all(frames.collect::<String>().as_bytes()).await?;
    stream.shutdown().await?;
    match tokio::io::copy(&mut stream, &mut tokio::io::sink()).await {
        // Some servers close without TLS's own notice.
        Err(error) if error.kind() != std::io::ErrorKind::UnexpectedEof => Err(error.into()),
        Ok(_) | Err(_) => Ok(()),
    }
}
