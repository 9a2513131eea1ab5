//! The supported kinds of cloud, and dispatch to their drivers.

use std::sync::Arc;

use drivers::DriverError;

use crate::{
    Cloud, Credentials, InputError, Options, Secret, aws, azure, google, hetzner, novacron,
    openstack, proxmox, simulated,
};

/// A kind of cloud.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Amazon EC2.
    Aws,
    /// Google Compute Engine.
    Google,
    /// Microsoft Azure.
    Azure,
    /// OpenStack.
    OpenStack,
    /// Hetzner Cloud.
    Hetzner,
    /// A Proxmox VE cluster.
    Proxmox,
    /// Another NovaCron cluster.
    NovaCron,
    /// A simulated cloud, for demos and tests.
    Simulator,
}

impl Kind {
    /// Every kind.
    pub const ALL: [Kind; 8] = [
        Kind::Aws,
        Kind::Azure,
        Kind::Google,
        Kind::Hetzner,
        Kind::OpenStack,
        Kind::Proxmox,
        Kind::NovaCron,
        Kind::Simulator,
    ];

    /// The name in the API and the CLI.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Kind::Aws => "aws",
            Kind::Google => "google",
            Kind::Azure => "azure",
            Kind::OpenStack => "openstack",
            Kind::Hetzner => "hetzner",
            Kind::Proxmox => "proxmox",
            Kind::NovaCron => "novacron",
            Kind::Simulator => "simulator",
        }
    }

    /// Parses the result of [`Kind::as_str`].
    #[must_use]
    pub fn parse(name: &str) -> Option<Kind> {
        Kind::ALL.into_iter().find(|kind| kind.as_str() == name)
    }
}

/// Parses a vendor's credentials file, in UTF-8 or UTF-16, with LF or CRLF. `profile` selects one of several entries.
///
/// # Errors
/// If the file is invalid. The message contains none of its values.
pub fn read(kind: Kind, file: &[u8], profile: &str) -> Result<Credentials, InputError> {
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(file);
    if has_errors {
        return Err(InputError("the file is not text; save it as UTF-8".into()));
    }

    let text = text.replace("\r\n", "\n");
    match kind {
        Kind::Aws => aws::read(&text, profile),
        Kind::Google => google::read(&text, profile),
        Kind::Azure => azure::read(&text, profile),
        Kind::OpenStack => openstack::read(&text, profile),
        Kind::Hetzner => hetzner::read(&text, profile),
        Kind::Proxmox => proxmox::read(&text, profile),
        Kind::NovaCron => novacron::read(&text, profile),
        Kind::Simulator => simulated::read(&text, profile),
    }
}

/// Returns credentials without a secret: each node logs in with the role of the machine that it runs on.
///
/// # Errors
/// If machines of this kind of cloud have no roles.
pub fn node_role(kind: Kind, profile: &str) -> Result<Credentials, InputError> {
    if !matches!(kind, Kind::Aws | Kind::Azure | Kind::Google) {
        let kind = kind.as_str();
        return Err(InputError(format!("{kind} gives machines no role; use a credentials file")));
    }
    let fields = [(Credentials::LOGIN, Credentials::NODE_ROLE), (Credentials::PROFILE, profile)];
    let fields = fields.map(|(name, value)| (name.to_owned(), Secret::new(value))).into();
    Ok(Credentials { fields, ..Credentials::default() })
}

/// Creates the client for a region of the credentials' account. Sends nothing.
///
/// # Errors
/// If the endpoint or the credentials are invalid.
pub fn open(
    kind: Kind,
    credentials: &Credentials,
    endpoint: &str,
    region: &str,
    options: &Options,
) -> Result<Arc<dyn Cloud>, DriverError> {
    match kind {
        Kind::Aws => aws::open(credentials, endpoint, region, options),
        Kind::Google => google::open(credentials, endpoint, region, options),
        Kind::Azure => azure::open(credentials, endpoint, region, options),
        Kind::OpenStack => openstack::open(credentials, endpoint, region, options),
        Kind::Hetzner => hetzner::open(credentials, endpoint, region, options),
        Kind::Proxmox => proxmox::open(credentials, endpoint, region, options),
        Kind::NovaCron => novacron::open(credentials, endpoint, region),
        Kind::Simulator => simulated::open(credentials, endpoint, region),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf8_and_utf16_credentials_files_are_read() {
        let utf16 = |unit: fn(u16) -> [u8; 2]| {
            "\u{feff}secret\r\n".encode_utf16().flat_map(unit).collect::<Vec<u8>>()
        };
        let table: [(&[u8], Option<&str>); 7] = [
            (b"secret", Some("secret")),
            (b"\xef\xbb\xbfsecret\r\n", Some("secret")),
            (&utf16(u16::to_le_bytes), Some("secret")),
            (&utf16(u16::to_be_bytes), Some("secret")),
            (b"caf\xe9", None),
            (b"\xff\xfea", None),
            (b"", None),
        ];
        for (file, token) in table {
            let read = read(Kind::Simulator, file, "").ok();
            assert_eq!(read.as_ref().map(|it| it.field("token")), token, "{file:?}");
        }
    }
}
