//! A cloud's own certificate authorities. The credentials store them in one field, each DER in Base64.

use base64::{Engine, engine::general_purpose::STANDARD};
use rustls::{
    RootCertStore,
    pki_types::{CertificateDer, pem::PemObject},
};

/// Encodes the PEM certificates in a text as the field. None if one is damaged.
pub(crate) fn from_pem(text: &str) -> Option<String> {
    let all = CertificateDer::pem_slice_iter(text.as_bytes());
    let all = all.map(|certificate| Some(STANDARD.encode(certificate.ok()?)));
    Some(all.collect::<Option<Vec<_>>>()?.join(" "))
}

/// Decodes the field. None if a certificate is invalid.
pub(crate) fn roots(field: &str) -> Option<RootCertStore> {
    let mut roots = RootCertStore::empty();
    for authority in field.split_whitespace() {
        roots.add(CertificateDer::from(STANDARD.decode(authority).ok()?)).ok()?;
    }
    Some(roots)
}
