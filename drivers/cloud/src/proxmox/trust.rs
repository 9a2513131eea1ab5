//! TLS trust for a cluster: its own CA, or certificates that the user pinned by fingerprint. Verification cannot be
//! disabled.

use std::sync::Arc;

use domain::id::Digest;
use rustls::{
    ClientConfig, DigitallySignedStruct, Error, SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature},
    pki_types::{CertificateDer, ServerName, UnixTime},
};

use super::access::{AUTHORITIES_FIELD, FINGERPRINTS_FIELD};
use crate::{Credentials, InputError, authorities};

/// Builds the TLS configuration from the credentials; none to use the system's trusted certificates.
pub(super) fn tls_config(credentials: &Credentials) -> Result<Option<ClientConfig>, InputError> {
    let words = |name| credentials.field(name).split_whitespace();
    let pinned: Vec<Digest> = words(FINGERPRINTS_FIELD).filter_map(Digest::from_hex).collect();
    let authorities = credentials.field(AUTHORITIES_FIELD);
    if pinned.is_empty() && authorities.is_empty() {
        return Ok(None);
    }
    let provider = plumbing::tls::provider();
    let config = ClientConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()
        .map_err(|error| InputError(format!("cannot prepare TLS: {error}")))?;
    // Pinned certificates exclude all others.
    if !pinned.is_empty() {
        let verifier = Arc::new(PinnedCertificates { certificates: pinned, provider });
        let config = config.dangerous().with_custom_certificate_verifier(verifier);
        return Ok(Some(config.with_no_client_auth()));
    }
    let roots = authorities::roots(authorities).ok_or_else(|| {
        InputError("a certificate is not a valid CA certificate: use pve-root-ca.pem".into())
    })?;
    Ok(Some(config.with_root_certificates(roots).with_no_client_auth()))
}

/// Accepts certificates by fingerprint, regardless of their names and validity.
#[derive(Debug)]
struct PinnedCertificates {
    certificates: Vec<Digest>,
    provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for PinnedCertificates {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let presented = Digest::sha256(certificate);
        if self.certificates.contains(&presented) {
            return Ok(ServerCertVerified::assertion());
        }
        Err(Error::General(format!("the certificate has another fingerprint: {presented}")))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
