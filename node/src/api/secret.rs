//! Text formats of bearer credentials and join tokens. The cluster stores only the hashes of their secrets.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use domain::{
    id::{CredentialId, Digest},
    session::SessionKey,
};
use newtype_uuid::GenericUuid;

/// Generates a secret with 244 random bits, in URL-safe base64.
#[must_use]
pub fn random_secret() -> String {
    let (a, b) = (uuid::Uuid::new_v4(), uuid::Uuid::new_v4());
    URL_SAFE_NO_PAD.encode([a.as_bytes().as_slice(), b.as_bytes()].concat())
}

/// Formats a credential as `nct.ID.SECRET`. The prefix lets secret scanners recognise it.
#[must_use]
pub fn format_bearer(credential: CredentialId, secret: &str) -> String {
    let id = URL_SAFE_NO_PAD.encode(credential.into_untyped_uuid().as_bytes());
    format!("nct.{id}.{secret}")
}

/// Formats a session or sign-in code as `ncs.ID.SECRET`.
pub(super) fn format_session_secret(credential: CredentialId, secret: &str) -> String {
    format_bearer(credential, secret).replacen("nct", "ncs", 1)
}

/// Formats an invitation as `nci.ID.SECRET`.
pub(super) fn format_invitation(credential: CredentialId, secret: &str) -> String {
    format_bearer(credential, secret).replacen("nct", "nci", 1)
}

/// Reads what [`format_invitation`] wrote, and returns the credential and the hash of the secret.
pub(super) fn parse_invitation(text: &str) -> Option<(CredentialId, Digest)> {
    match PresentedSecret::parse(&format!("nct.{}", text.strip_prefix("nci.")?))? {
        PresentedSecret::Credential(id, hash) => Some((id, hash)),
        PresentedSecret::Session(_) => None,
    }
}

/// A presented credential or session, with the hash of its secret.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum PresentedSecret {
    Credential(CredentialId, Digest),
    Session(SessionKey),
}

impl PresentedSecret {
    /// Reads what [`format_bearer`] or [`format_session_secret`] wrote.
    pub(super) fn parse(text: &str) -> Option<PresentedSecret> {
        let (kind, rest) = text.split_once('.')?;
        let (id, secret) = rest.split_once('.')?;
        let id: [u8; 16] = URL_SAFE_NO_PAD.decode(id).ok()?.try_into().ok()?;
        let id = CredentialId::from_untyped_uuid(uuid::Uuid::from_bytes(id));
        let hash = Digest::sha256(secret.as_bytes());
        match kind {
            "nct" => Some(PresentedSecret::Credential(id, hash)),
            "ncs" => Some(PresentedSecret::Session((id, hash))),
            _ => None,
        }
    }
}

/// A join token, as `novacron join` takes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinSecret {
    /// SHA-256 of the cluster's CA certificate, with which the joining node verifies the cluster.
    pub ca_pin: Digest,
    /// API addresses of the nodes to join through, `host:port`.
    pub addresses: Vec<String>,
    /// The token's secret.
    pub secret: String,
}

impl JoinSecret {
    /// Parses a token.
    ///
    /// # Errors
    /// If it is malformed; the error is a message for the user.
    pub fn parse(text: &str) -> Result<JoinSecret, String> {
        let malformed = || {
            "this is not a join token: expected `ncj.…`, in one piece; `novacron token create` \
             creates one"
                .to_owned()
        };
        let parts: Vec<&str> = text.trim().split('.').collect();
        let ["ncj", ca_pin, addresses, secret] = parts.as_slice() else { return Err(malformed()) };
        let ca_pin = URL_SAFE_NO_PAD.decode(ca_pin).map_err(|_| malformed())?;
        let ca_pin: [u8; 32] = ca_pin.try_into().map_err(|_| malformed())?;
        let addresses = URL_SAFE_NO_PAD.decode(addresses).map_err(|_| malformed())?;
        let addresses = String::from_utf8(addresses).map_err(|_| malformed())?;
        Ok(JoinSecret {
            ca_pin: Digest::from_bytes(ca_pin),
            addresses: addresses.split(',').map(str::to_owned).collect(),
            secret: (*secret).to_owned(),
        })
    }
}

impl std::fmt::Display for JoinSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let ca_pin = URL_SAFE_NO_PAD.encode(self.ca_pin.as_bytes());
        let addresses = URL_SAFE_NO_PAD.encode(self.addresses.join(","));
        write!(f, "ncj.{ca_pin}.{addresses}.{}", self.secret)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_round_trip_and_malformed_ones_are_refused() {
        let id = CredentialId::from_untyped_uuid(uuid::Uuid::from_u128(7));
        let secret = random_secret();
        let hash = Digest::sha256(secret.as_bytes());
        assert_eq!(
            PresentedSecret::parse(&format_bearer(id, &secret)),
            Some(PresentedSecret::Credential(id, hash))
        );
        assert_eq!(
            PresentedSecret::parse(&format_session_secret(id, &secret)),
            Some(PresentedSecret::Session((id, hash)))
        );
        let token = JoinSecret {
            ca_pin: Digest::sha256(b"x"),
            addresses: vec!["10.0.0.1:7400".into(), "[::1]:7400".into()],
            secret,
        };
        assert_eq!(JoinSecret::parse(&token.to_string()), Ok(token));
        for bad in ["", "ncj", "ncj.a.b.c", "nct.a.b", "ncj.a.b"] {
            assert!(JoinSecret::parse(bad).is_err(), "{bad}");
            assert!(PresentedSecret::parse(bad).is_none(), "{bad}");
        }
    }
}
