//! The certificates of the API: the node's, and an admin's own for the names in it.

use std::{
    fmt,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Context, Result};
use parking_lot::RwLock;
use raft_store::identity;
use rustls::{
    client::verify_server_name,
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject},
    server::{ClientHello, ParsedCertificate, ResolvesServerCert},
    sign::CertifiedKey,
};

use crate::{config::ApiSection, files::IdentityFiles};

/// Chooses a certificate by the name that a client asks for.
pub(crate) struct ApiCertificates {
    files: Arc<IdentityFiles>,
    /// The files of the admin's certificate and key.
    paths: Option<(PathBuf, PathBuf)>,
    /// The last pair that could be read, and its expiry in Unix seconds.
    own: RwLock<Option<(Arc<CertifiedKey>, i64)>>,
}

/// Reads a certificate with its chain and its key. Returns its expiry too, Unix seconds.
pub(crate) fn read_certificate(certificate: &Path, key: &Path) -> Result<(Arc<CertifiedKey>, i64)> {
    let read = |path: &Path| {
        cli::read_text(path).with_context(|| format!("cannot read {}", path.display()))
    };
    let (chain_pem, key_pem) = (read(certificate)?, read(key)?);
    let malformed = || format!("{} has no certificate in PEM", certificate.display());
    let (_, expiry_s) = identity::validity(&chain_pem).with_context(malformed)?;
    let chain = CertificateDer::pem_slice_iter(chain_pem.as_bytes()).collect::<Result<_, _>>();
    let private = PrivateKeyDer::from_pem_slice(key_pem.as_bytes());
    let private =
        private.with_context(|| format!("{} has no unencrypted key in PEM", key.display()))?;
    let provider = rustls::crypto::ring::default_provider();
    let pair = CertifiedKey::from_der(chain.with_context(malformed)?, private, &provider);
    let mismatch = || format!("{} is not the key of {}", key.display(), certificate.display());
    Ok((pair.with_context(mismatch)?.into(), expiry_s))
}

impl ApiCertificates {
    pub(crate) fn new(files: Arc<IdentityFiles>, section: &ApiSection) -> ApiCertificates {
        let paths = section.certificate.clone().zip(section.key.clone());
        let certificates = ApiCertificates { files, paths, own: RwLock::default() };
        // The node must run its guests without it. The first reload logs the error.
        let _ = certificates.reload();
        certificates
    }

    fn own(&self) -> Option<(Arc<CertifiedKey>, i64)> {
        self.own.read().clone()
    }

    /// Reads the admin's files again. After an error the last certificate stays in use.
    pub(super) fn reload(&self) -> Result<()> {
        let Some((certificate, key)) = &self.paths else { return Ok(()) };
        let pair = read_certificate(certificate, key)?;
        *self.own.write() = Some(pair);
        Ok(())
    }

    /// The earlier expiry of the two certificates, Unix milliseconds. 0 if one cannot be read.
    pub(crate) fn until_wall_ms(&self) -> u64 {
        let (_, node_s) = self.files.certificate_validity_s().unwrap_or_default();
        let own_s =
            self.paths.as_ref().map_or(node_s, |_| self.own().map_or(0, |(_, own_s)| own_s));
        u64::try_from(node_s.min(own_s)).unwrap_or_default().saturating_mul(1_000)
    }
}

impl ResolvesServerCert for ApiCertificates {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let own = self.own().and_then(|(own, _)| {
            let name = ServerName::try_from(hello.server_name()?).ok()?;
            let parsed = ParsedCertificate::try_from(own.cert.first()?).ok()?;
            verify_server_name(&parsed, &name).ok().map(|()| own.clone())
        });
        own.or_else(|| self.files.identity.resolve(hello))
    }
}

impl fmt::Debug for ApiCertificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ApiCertificates").field("paths", &self.paths).finish_non_exhaustive()
    }
}
