//! Derives the certificates of libvirtd and QEMU from the key of the cluster's CA.
//!
//! Each node has one CA for each of the two programs. Keys are derived and Ed25519 signatures are deterministic, so
//! every node computes the CA certificates of all members, and equal inputs give equal files.

use std::time::{Duration, SystemTime};

use anyhow::Result;
use domain::id::NodeId;
use raft_store::identity::{CertAuthority, common_name};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyPair, KeyUsagePurpose,
};
use ring::hmac;

/// A host's certificate is renewed at every multiple of this time since 1970.
const RENEWAL_INTERVAL_S: u64 = 30 * 24 * 3600;
/// Its validity, in renewal intervals. It is long because libvirtd does not start with an expired certificate.
const VALIDITY_INTERVALS: u64 = 13;
/// The most bytes of CA certificates that libvirt reads, less the file's header.
const AUTHORITIES_BYTES_MAX: usize = 63 << 10;

/// An Ed25519 key in PKCS #8 is these bytes and the key's 32 (RFC 8410).
const PKCS8_PREFIX: [u8; 16] = [
    0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20,
];

/// The programs trust different CAs: a guest that breaks into QEMU can read its key, and libvirtd's key is root.
#[derive(Clone, Copy, Debug)]
pub(super) enum Program {
    Libvirt,
    Qemu,
}

impl Program {
    /// Part of the names from which keys are derived, so it must never change.
    const fn as_str(self) -> &'static str {
        match self {
            Program::Libvirt => "libvirt",
            Program::Qemu => "qemu",
        }
    }
}

/// The files of one program, PEM. The certificate serves for both accepting and opening connections.
pub(super) struct Credentials {
    pub(super) authorities: String,
    pub(super) certificate: String,
    pub(super) key: String,
}

/// Issues the certificates of one node's host.
pub(super) struct Issuer {
    secret: hmac::Key,
    /// Tells the certificates of a rotated CA from those of its predecessor. Empty for a cluster's first CA.
    tag: String,
    /// The other trusted CA during a rotation.
    pub(super) other: Option<Box<Issuer>>,
    node: NodeId,
    /// The name or IP address at which other hosts reach this one.
    address: String,
}

impl Issuer {
    pub(super) fn new(authority: &CertAuthority, node: NodeId, address: String) -> Result<Issuer> {
        let key = KeyPair::from_pem(authority.key_pem())?;
        // The name is `NovaCron cluster NAME`, and after a rotation has one more word.
        let name = common_name(authority.certificate_pem()).unwrap_or_default();
        Ok(Issuer {
            tag: name.split(' ').nth(3).map(|tag| format!(" {tag}")).unwrap_or_default(),
            other: None,
            secret: hmac::Key::new(hmac::HMAC_SHA256, key.serialized_der()),
            node,
            address,
        })
    }

    /// Returns a program's files, which trust this node and `members`. `now_s` is Unix time.
    pub(super) fn issue(
        &self,
        program: Program,
        members: &[NodeId],
        now_s: u64,
    ) -> Result<Credentials> {
        let (own_params, own_key) = self.authority(program, self.node)?;
        let mut authorities = self.authorities(program, members)?;
        if let Some(other) = &self.other {
            let more = other.authorities(program, members)?;
            // With too many members, migrations fail for the seconds in which the nodes change their certificates.
            if authorities.len() + more.len() < AUTHORITIES_BYTES_MAX {
                authorities.push_str(&more);
            }
        }
        let name = format!("{} {}", program.as_str(), self.node);
        let (mut params, key) = self.subject(&name, vec![self.address.clone()])?;
        let until_s = (now_s / RENEWAL_INTERVAL_S + VALIDITY_INTERVALS) * RENEWAL_INTERVAL_S;
        params.not_after = (SystemTime::UNIX_EPOCH + Duration::from_secs(until_s)).into();
        params.serial_number = Some(until_s.into());
        params.is_ca = IsCa::ExplicitNoCa;
        // No key usage: with one, libvirt 9 demands key encipherment, which such a key cannot do.
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        let certificate = params.signed_by(&key, &rcgen::Issuer::new(own_params, own_key))?.pem();
        Ok(Credentials { authorities, certificate, key: key.serialize_pem() })
    }

    fn authorities(&self, program: Program, members: &[NodeId]) -> Result<String> {
        // The node's own CA comes first: libvirt and QEMU check their certificate against only the first 16.
        let others = members.iter().copied().filter(|member| *member != self.node);
        let pems = std::iter::once(self.node).chain(others).map(|member| {
            let (params, key) = self.authority(program, member)?;
            Ok(params.self_signed(&key)?.pem())
        });
        pems.collect()
    }

    fn authority(&self, program: Program, node: NodeId) -> Result<(CertificateParams, KeyPair)> {
        let (mut params, key) =
            self.subject(&format!("{} CA {node}{}", program.as_str(), self.tag), Vec::new())?;
        // Name and serial number are short, so that many certificates fit.
        params.serial_number = Some(1_u64.into());
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        Ok((params, key))
    }

    /// Derives the key for a name. The parameters are valid from 1975 to 4096, whatever the clock says.
    fn subject(&self, name: &str, addresses: Vec<String>) -> Result<(CertificateParams, KeyPair)> {
        let mut params = CertificateParams::new(addresses)?;
        params.distinguished_name = DistinguishedName::new();
        params.distinguished_name.push(DnType::CommonName, name);
        let seed = hmac::sign(&self.secret, format!("novacron migration {name}").as_bytes());
        Ok((params, KeyPair::try_from([PKCS8_PREFIX.as_slice(), seed.as_ref()].concat())?))
    }
}
