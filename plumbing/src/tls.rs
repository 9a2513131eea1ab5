//! The cryptography of all TLS connections.

use std::sync::Arc;

use rustls::{NamedGroup, crypto::CryptoProvider};

/// Returns the provider for a rustls configuration. It has no post-quantum key exchange.
#[must_use]
#[expect(
    deprecated,
    reason = "tonic, rcgen and our own code use ring; aws-lc would be a second C library"
)]
pub fn provider() -> Arc<CryptoProvider> {
    use rustls::crypto::ring::{default_provider, kx_group};

    // rustls would prefer P-384, which ring computes many times slower than the others.
    let kx_groups = vec![kx_group::X25519, kx_group::SECP256R1, kx_group::SECP384R1];
    Arc::new(CryptoProvider { kx_groups, ..default_provider() })
}

/// Returns the provider for a server, which lacks P-384. A rustls server chooses that group whenever a client knows it,
/// even if that takes another round trip. Every client of TLS 1.3 must know P-256.
#[must_use]
pub fn server_provider() -> Arc<CryptoProvider> {
    let mut provider = Arc::unwrap_or_clone(provider());
    provider.kx_groups.retain(|group| group.name() != NamedGroup::secp384r1);
    Arc::new(provider)
}

/// Makes [`provider`] the process's default, which reqwest and tonic use. Later calls do nothing.
pub fn install_provider() {
    // The error only means that it is installed already.
    let _ = Arc::unwrap_or_clone(provider()).install_default();
}
