//! Reads certificates and signing requests.

use domain::id::{ClusterId, Digest, NodeId};
use rcgen::{CertificateSigningRequestParams, PublicKeyData};

use super::{IdentityError, certificate, read_error};

/// Returns the SHA-256 of a CA certificate, which join tokens pin.
///
/// # Errors
/// If the PEM is not a certificate.
pub fn pin(certificate_pem: &str) -> Result<Digest, IdentityError> {
    Ok(Digest::sha256(&certificate(certificate_pem)?))
}

/// Returns the SHA-256 of the public key of a signing request.
///
/// # Errors
/// If the PEM is not a signing request.
pub fn request_key_digest(request_pem: &str) -> Result<Digest, IdentityError> {
    let request = CertificateSigningRequestParams::from_pem(request_pem)?;
    Ok(Digest::sha256(&request.public_key.subject_public_key_info()))
}

/// Returns the SHA-256 of a certificate's public key.
pub(crate) fn key_digest(der: &[u8]) -> Result<Digest, IdentityError> {
    let (_, parsed) = x509_parser::parse_x509_certificate(der).map_err(read_error)?;
    Ok(Digest::sha256(parsed.public_key().raw))
}

/// Returns the common name of a certificate's subject. `None` if it is not a certificate.
#[must_use]
pub fn common_name(certificate_pem: &str) -> Option<String> {
    let der = certificate(certificate_pem).ok()?;
    let (_, parsed) = x509_parser::parse_x509_certificate(&der).ok()?;
    Some(parsed.subject().iter_common_name().next()?.as_str().ok()?.to_owned())
}

/// Whether a certificate names this CA as its issuer. The signature is not verified.
#[must_use]
pub fn is_issued_by(certificate_pem: &str, authority_pem: &str) -> bool {
    let issuer = certificate(certificate_pem).ok().and_then(|der| {
        let (_, parsed) = x509_parser::parse_x509_certificate(&der).ok()?;
        Some(parsed.issuer().iter_common_name().next()?.as_str().ok()?.to_owned())
    });
    issuer.is_some() && issuer == common_name(authority_pem)
}

/// Returns the node id in a verified certificate.
///
/// # Errors
/// If the certificate does not belong to a node of `cluster`.
#[expect(clippy::wildcard_enum_match_arm, reason = "the enum belongs to another crate")]
pub(crate) fn peer_node(der: &[u8], cluster: ClusterId) -> Result<NodeId, IdentityError> {
    use x509_parser::prelude::GeneralName;
    let (_, parsed) = x509_parser::parse_x509_certificate(der).map_err(read_error)?;
    let names = parsed.subject_alternative_name().map_err(read_error)?;
    let prefix = format!("spiffe://{cluster}/node/");
    let node =
        names.iter().flat_map(|names| &names.value.general_names).find_map(|name| match name {
            GeneralName::URI(uri) => uri.strip_prefix(&prefix)?.parse().ok(),
            _ => None,
        });
    node.ok_or_else(|| read_error("the certificate does not belong to a node of this cluster"))
}

/// Returns the cluster id in a node's certificate, without verifying the certificate.
///
/// # Errors
/// If it is not a node's certificate.
pub fn cluster_of(der: &[u8]) -> Result<ClusterId, IdentityError> {
    use x509_parser::prelude::GeneralName;
    let (_, parsed) = x509_parser::parse_x509_certificate(der).map_err(read_error)?;
    let names = parsed.subject_alternative_name().map_err(read_error)?;
    let names = names.iter().flat_map(|names| &names.value.general_names);
    for name in names {
        if let GeneralName::URI(uri) = name
            && let Some(rest) = uri.strip_prefix("spiffe://")
            && let Some((cluster, _)) = rest.split_once('/')
        {
            return cluster.parse().map_err(read_error);
        }
    }
    Err(read_error("the certificate does not belong to a node"))
}

/// Converts a certificate from DER to PEM.
#[must_use]
pub fn to_pem(der: &[u8]) -> String {
    use std::fmt::Write as _;
    let mut pem = "-----BEGIN CERTIFICATE-----\n".to_owned();
    let encoded = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, der);
    for line in encoded.as_bytes().chunks(64) {
        let _ = writeln!(pem, "{}", String::from_utf8_lossy(line));
    }
    pem.push_str("-----END CERTIFICATE-----\n");
    pem
}

/// Returns a certificate's `notBefore` and `notAfter`, Unix seconds.
///
/// # Errors
/// If the PEM is not a certificate.
pub fn validity(certificate_pem: &str) -> Result<(i64, i64), IdentityError> {
    let der = certificate(certificate_pem)?;
    let (_, parsed) = x509_parser::parse_x509_certificate(&der).map_err(read_error)?;
    let validity = parsed.validity();
    Ok((validity.not_before.timestamp(), validity.not_after.timestamp()))
}
