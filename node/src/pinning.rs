//! Fetches a cluster's certificate authority, of which a join token has only the hash.
//!
//! The first connection trusts nothing: it records the presented certificates and is closed. The one that has the
//! token's hash is the authority. All later connections verify normally against it.

use std::{sync::Arc, time::Duration};

use domain::id::{ClusterId, Digest};
use parking_lot::Mutex;
use rustls::{
    DigitallySignedStruct, Error as TlsError, SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature},
    pki_types::{CertificateDer, ServerName, UnixTime},
};
use tokio::net::TcpStream;

/// Why the authority could not be fetched.
#[derive(Debug, thiserror::Error)]
pub enum PinError {
    /// The connection or the handshake failed.
    #[error("{0}")]
    Unreachable(String),
    /// The server's chain lacks the pinned authority.
    #[error(
        "it belongs to another cluster than the token, or the connection is intercepted: its CA is \
         not the one that the token pins"
    )]
    OtherCluster,
}

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the authority with this hash, as PEM, and the cluster id in the server's certificate.
///
/// # Errors
/// If the server is unreachable or has another authority.
pub async fn fetch_authority(address: &str, pin: Digest) -> Result<(String, ClusterId), PinError> {
    let unreachable = |error: &dyn std::fmt::Display| PinError::Unreachable(error.to_string());
    let provider = plumbing::tls::provider();
    let recorder =
        Arc::new(CertificateRecorder { provider: provider.clone(), recorded: Mutex::default() });
    let config = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(|error| unreachable(&error))?
        .dangerous()
        .with_custom_certificate_verifier(recorder.clone())
        .with_no_client_auth();
    let connect = async {
        let tcp = TcpStream::connect(address).await?;
        let name = ServerName::try_from("novacron").map_err(std::io::Error::other)?;
        tokio_rustls::TlsConnector::from(Arc::new(config)).connect(name, tcp).await.map(drop)
    };
    match tokio::time::timeout(TIMEOUT, connect).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => return Err(unreachable(&error)),
        Err(_) => return Err(PinError::Unreachable(format!("no response within {TIMEOUT:?}"))),
    }
    let chain = std::mem::take(&mut *recorder.recorded.lock());
    let authority = chain.iter().find(|certificate| Digest::sha256(certificate) == pin);
    let authority = authority.ok_or(PinError::OtherCluster)?;
    let leaf = chain.first().ok_or(PinError::OtherCluster)?;
    let cluster = raft_store::identity::cluster_of(leaf).map_err(|_| PinError::OtherCluster)?;
    Ok((raft_store::identity::to_pem(authority), cluster))
}

/// A verifier that records the certificate chain and accepts any.
#[derive(Debug)]
struct CertificateRecorder {
    provider: Arc<CryptoProvider>,
    recorded: Mutex<Vec<CertificateDer<'static>>>,
}

impl ServerCertVerifier for CertificateRecorder {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, TlsError> {
        let chain = std::iter::once(leaf).chain(others);
        *self.recorded.lock() = chain.map(|certificate| certificate.clone().into_owned()).collect();
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, TlsError> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
