//! Certificates: the cluster's CA, a node's identity, and the TLS configurations built from them.
//!
//! Only the standard verifiers of rustls are used. They cannot check that the certificate belongs to the node that the
//! caller claims to be; that is done after the handshake with [`peer_node`].

mod certificate;

pub use certificate::{
    cluster_of, common_name, is_issued_by, pin, request_key_digest, to_pem, validity,
};
pub(crate) use certificate::{key_digest, peer_node};

use std::{
    net::IpAddr,
    sync::Arc,
    time::{Duration, SystemTime},
};

use domain::id::{ClusterId, NodeId};
use parking_lot::RwLock;
use rcgen::{
    BasicConstraints, CertificateParams, CertificateSigningRequestParams, DistinguishedName,
    DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose, PublicKeyData,
    SanType, SerialNumber, SignatureAlgorithm,
};
use rustls::{
    ClientConfig, RootCertStore, ServerConfig,
    client::{ResolvesClientCert, Resumption},
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject},
    server::{ClientHello, ResolvesServerCert, WebPkiClientVerifier},
    sign::CertifiedKey,
};
use tokio::sync::watch;

/// Lifetime of a node's certificate. The node renews it when a third is left.
pub const NODE_VALIDITY: Duration = Duration::from_secs(90 * 24 * 3600);
/// Lifetime of the CA certificate.
const AUTHORITY_VALIDITY: Duration = Duration::from_secs(20 * 365 * 24 * 3600);
/// Start of the CA certificate's validity, as time since 1970. It predates every cluster.
const AUTHORITY_NOT_BEFORE: Duration = Duration::from_secs(50 * 365 * 24 * 3600);
/// Clocks may differ by this much.
const CLOCK_SKEW: Duration = Duration::from_secs(300);
/// The keys of the CA and of nodes. Nodes of every release sign no other kind.
static KEY_ALGORITHM: &SignatureAlgorithm = &rcgen::PKCS_ECDSA_P256_SHA256;

/// An error with a certificate or a key.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// Generating or signing failed.
    #[error("certificate: {0}")]
    Generate(#[from] rcgen::Error),
    /// rustls rejected it.
    #[error("TLS: {0}")]
    Tls(#[from] rustls::Error),
    /// It cannot be parsed, or has the wrong content.
    #[error("{0}")]
    Parse(String),
}

fn read_error(what: impl std::fmt::Display) -> IdentityError {
    IdentityError::Parse(what.to_string())
}

/// Returns when a CA was created, Unix seconds. Its certificate is backdated, so only its expiry tells.
///
/// # Errors
/// If the PEM is not a certificate.
pub fn authority_created_s(certificate_pem: &str) -> Result<i64, IdentityError> {
    let (_, expiry_s) = validity(certificate_pem)?;
    Ok(expiry_s.saturating_sub_unsigned(AUTHORITY_VALIDITY.as_secs()))
}

fn new_params(common_name: &str, validity: Duration) -> CertificateParams {
    let mut params = CertificateParams::default();
    let mut name = DistinguishedName::new();
    name.push(DnType::CommonName, common_name);
    params.distinguished_name = name;
    let now = SystemTime::now();
    params.not_before = (now - CLOCK_SKEW).into();
    params.not_after = (now + validity).into();
    let mut serial = *uuid::Uuid::new_v4().as_bytes();
    serial[0] = (serial[0] & 0x7f) | 0x40;
    params.serial_number = Some(SerialNumber::from_slice(&serial));
    params
}

/// The cluster's certificate authority.
pub struct CertAuthority {
    certificate_pem: String,
    key_pem: String,
    issuer: Issuer<'static, KeyPair>,
}

impl CertAuthority {
    /// Creates a CA with a new key.
    ///
    /// # Errors
    /// If the operating system provides no randomness.
    pub fn create(cluster_name: &str) -> Result<CertAuthority, IdentityError> {
        let key = KeyPair::generate_for(KEY_ALGORITHM)?;
        let mut params =
            new_params(&format!("NovaCron cluster {cluster_name}"), AUTHORITY_VALIDITY);
        // Backdate it: it is never renewed, and the clock may be ahead when the cluster is created.
        params.not_before = (SystemTime::UNIX_EPOCH + AUTHORITY_NOT_BEFORE).into();
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
        let certificate_pem = params.self_signed(&key)?.pem();
        let key_pem = key.serialize_pem();
        Ok(CertAuthority { certificate_pem, key_pem, issuer: Issuer::new(params, key) })
    }

    /// Loads a CA from PEM.
    ///
    /// # Errors
    /// If the PEM is invalid, the certificate is not a CA's, or the key does not match it.
    pub fn load(certificate_pem: &str, key_pem: &str) -> Result<CertAuthority, IdentityError> {
        let key = KeyPair::from_pem(key_pem)?;
        let der = certificate(certificate_pem)?;
        let (_, parsed) = x509_parser::parse_x509_certificate(&der).map_err(read_error)?;
        if parsed.public_key().raw != key.subject_public_key_info() || !parsed.is_ca() {
            return Err(read_error("the CA's certificate and key do not match"));
        }
        let issuer = Issuer::from_ca_cert_pem(certificate_pem, key)?;
        let (certificate_pem, key_pem) = (certificate_pem.to_owned(), key_pem.to_owned());
        Ok(CertAuthority { certificate_pem, key_pem, issuer })
    }

    /// The certificate, PEM. Not secret.
    #[must_use]
    pub fn certificate_pem(&self) -> &str {
        &self.certificate_pem
    }

    /// The private key, PEM. Secret: it can issue a certificate for any node.
    #[must_use]
    pub fn key_pem(&self) -> &str {
        &self.key_pem
    }

    /// Issues a node's certificate for the public key of a signing request. The rest of the request is ignored; the
    /// names come from `subject`.
    ///
    /// # Errors
    /// If the request is malformed or its key is not ECDSA P-256.
    pub fn sign(&self, request_pem: &str, subject: &Subject) -> Result<String, IdentityError> {
        let request = CertificateSigningRequestParams::from_pem(request_pem)?;
        let algorithm = PublicKeyData::algorithm(&request.public_key);
        if algorithm != KEY_ALGORITHM {
            return Err(read_error("the key must be an ECDSA P-256 key"));
        }
        Ok(subject.params()?.signed_by(&request.public_key, &self.issuer)?.pem())
    }
}

/// The node for which a certificate is issued.
#[derive(Clone, Debug)]
pub struct Subject {
    /// The cluster.
    pub cluster: ClusterId,
    /// The node.
    pub node: NodeId,
    /// The node's `host:port` addresses. Only third-party tools verify these.
    pub addresses: Vec<String>,
}

impl Subject {
    fn params(&self) -> Result<CertificateParams, IdentityError> {
        let names = [node_name(self.cluster, self.node), cluster_name(self.cluster)];
        let mut params = new_params(&names[0], NODE_VALIDITY);
        let mut alt_names = Vec::new();
        for name in names {
            alt_names.push(SanType::DnsName(name.as_str().try_into()?));
        }
        for address in &self.addresses {
            let host = address.rsplit_once(':').map_or(address.as_str(), |(host, _)| host);
            let host = host.trim_matches(['[', ']']);
            let name = match host.parse::<IpAddr>() {
                Ok(ip) => SanType::IpAddress(ip),
                Err(_) => SanType::DnsName(host.try_into()?),
            };
            if !alt_names.contains(&name) {
                alt_names.push(name);
            }
        }
        let uri = spiffe_uri(self.cluster, self.node);
        alt_names.push(SanType::URI(uri.as_str().try_into()?));
        params.subject_alt_names = alt_names;
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        Ok(params)
    }
}

fn spiffe_uri(cluster: ClusterId, node: NodeId) -> String {
    format!("spiffe://{cluster}/node/{node}")
}

fn node_name(cluster: ClusterId, node: NodeId) -> String {
    format!("n{node}.{cluster}.novacron")
}

/// Returns the DNS name that is in the certificate of every node of the cluster.
#[must_use]
pub fn cluster_name(cluster: ClusterId) -> String {
    format!("{cluster}.novacron")
}

/// Returns the DNS name that is only in the certificate of `node`.
///
/// # Errors
/// Never in practice: generated names are valid.
pub(crate) fn server_name(
    cluster: ClusterId,
    node: NodeId,
) -> Result<ServerName<'static>, IdentityError> {
    node_name(cluster, node).try_into().map_err(read_error)
}

/// Generates a key and a signing request for it: `(request, key)`, PEM.
///
/// # Errors
/// If the operating system provides no randomness.
pub fn signing_request() -> Result<(String, String), IdentityError> {
    let key_pem = KeyPair::generate_for(KEY_ALGORITHM)?.serialize_pem();
    Ok((request_for(&key_pem)?, key_pem))
}

/// Creates a signing request for an existing key, PEM.
///
/// # Errors
/// If `key_pem` is not a valid key.
pub fn request_for(key_pem: &str) -> Result<String, IdentityError> {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    Ok(params.serialize_request(&KeyPair::from_pem(key_pem)?)?.pem()?)
}

/// A node's certificate and key. They can be replaced while the node runs, which affects new connections.
#[derive(Debug)]
pub struct Identity {
    current: RwLock<Arc<CertifiedKey>>,
    roots: watch::Sender<Arc<RootCertStore>>,
}

impl Identity {
    /// Loads an identity from PEM.
    ///
    /// # Errors
    /// If the PEM is invalid or the key does not match the certificate.
    pub fn load(
        certificate_pem: &str,
        key_pem: &str,
        authority_pem: &str,
    ) -> Result<Arc<Identity>, IdentityError> {
        let current =
            RwLock::new(Arc::new(certified_key(certificate_pem, key_pem, authority_pem)?));
        Ok(Arc::new(Identity { current, roots: watch::Sender::new(roots(&[authority_pem])?) }))
    }

    /// Replaces certificate and key, and the CA that is shown with them.
    ///
    /// # Errors
    /// As [`Identity::load`]; the old ones then stay.
    pub fn replace(
        &self,
        certificate_pem: &str,
        key_pem: &str,
        authority_pem: &str,
    ) -> Result<(), IdentityError> {
        let key = certified_key(certificate_pem, key_pem, authority_pem)?;
        *self.current.write() = Arc::new(key);
        Ok(())
    }

    fn current(&self) -> Arc<CertifiedKey> {
        self.current.read().clone()
    }

    /// Replaces the CAs that peers' certificates must have.
    ///
    /// # Errors
    /// If a PEM is invalid; the old ones then stay.
    pub fn trust(&self, authority_pems: &[&str]) -> Result<(), IdentityError> {
        let new = roots(authority_pems)?;
        self.roots.send_if_modified(|old| std::mem::replace(old, new.clone()).roots != new.roots);
        Ok(())
    }

    pub(crate) fn watch_roots(&self) -> watch::Receiver<Arc<RootCertStore>> {
        self.roots.subscribe()
    }

    /// Returns the TLS configuration for a listener. With `peers_only`, clients need a certificate from the cluster's
    /// CA.
    ///
    /// # Errors
    /// If rustls rejects the CA certificate.
    pub fn server_config(
        self: &Arc<Self>,
        peers_only: bool,
    ) -> Result<ServerConfig, IdentityError> {
        let builder = ServerConfig::builder_with_provider(plumbing::tls::server_provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?;
        let builder = if peers_only {
            let verifier = WebPkiClientVerifier::builder_with_provider(
                self.roots.borrow().clone(),
                plumbing::tls::provider(),
            );
            builder.with_client_cert_verifier(verifier.build().map_err(read_error)?)
        } else {
            builder.with_no_client_auth()
        };
        let mut config = builder.with_cert_resolver(self.clone());
        config.alpn_protocols = vec![b"h2".to_vec()];
        if !peers_only {
            config.alpn_protocols.push(b"http/1.1".to_vec());
        }
        // A resumed session would not verify the client again.
        config.send_tls13_tickets = 0;
        Ok(config)
    }

    /// Returns the TLS configuration for calls to peers.
    ///
    /// # Errors
    /// If rustls rejects the CA certificate.
    pub fn client_config(self: &Arc<Self>) -> Result<ClientConfig, IdentityError> {
        let mut config = ClientConfig::builder_with_provider(plumbing::tls::provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_root_certificates(self.roots.borrow().clone())
            .with_client_cert_resolver(self.clone());
        config.alpn_protocols = vec![b"h2".to_vec()];
        // A resumed session would keep the old certificate after a renewal.
        config.resumption = Resumption::disabled();
        Ok(config)
    }
}

fn certificate(pem: &str) -> Result<CertificateDer<'static>, IdentityError> {
    CertificateDer::from_pem_slice(pem.as_bytes()).map_err(read_error)
}

fn roots(authority_pems: &[&str]) -> Result<Arc<RootCertStore>, IdentityError> {
    let mut roots = RootCertStore::empty();
    for pem in authority_pems {
        roots.add(certificate(pem)?)?;
    }
    Ok(Arc::new(roots))
}

fn certified_key(
    certificate_pem: &str,
    key_pem: &str,
    authority_pem: &str,
) -> Result<CertifiedKey, IdentityError> {
    // Include the CA certificate, so that a joining node can compare it with the pin in its token.
    let chain = vec![certificate(certificate_pem)?, certificate(authority_pem)?];
    let key = PrivateKeyDer::from_pem_slice(key_pem.as_bytes()).map_err(read_error)?;
    Ok(CertifiedKey::from_der(chain, key, &plumbing::tls::provider())?)
}

impl ResolvesServerCert for Identity {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.current())
    }
}

impl ResolvesClientCert for Identity {
    fn resolve(&self, _: &[&[u8]], _: &[rustls::SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.current())
    }
    fn has_certs(&self) -> bool {
        true
    }
}
