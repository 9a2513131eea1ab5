//! Bridges. The administrators of hosts create them, so their names follow the rules of Linux.

use smol_str::SmolStr;

use super::{Network, Nic};
use crate::{
    host::Host,
    name::{Name, checked_text},
};

/// The longest name of a network interface in Linux, bytes.
const INTERFACE_BYTES_MAX: usize = 15;

/// The name of a bridge: any name of a network interface, or any [`Name`], since those were accepted before protocol 6.
/// It may contain quotes and markup, so it needs escaping.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct BridgeName(SmolStr);

/// The error for a string that is not a valid [`BridgeName`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not the name of a bridge: use 1 to 15 bytes without '/', ':' and blanks")]
pub struct InvalidBridgeName(String);

impl BridgeName {
    /// Checks `text`.
    ///
    /// # Errors
    /// If it is neither a [`Name`] nor a name that Linux allows for a network interface.
    pub fn new(text: &str) -> Result<BridgeName, InvalidBridgeName> {
        let is_forbidden = |c: char| matches!(c, '/' | ':') || c.is_whitespace() || c.is_control();
        let is_interface = (1..=INTERFACE_BYTES_MAX).contains(&text.len())
            && !matches!(text, "." | "..")
            && !text.contains(is_forbidden);
        if is_interface || Name::new(text).is_ok() {
            Ok(BridgeName(SmolStr::new(text)))
        } else {
            Err(InvalidBridgeName(text.chars().take(64).collect()))
        }
    }

    /// The name as a string.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<Name> for BridgeName {
    fn from(name: Name) -> BridgeName {
        BridgeName(SmolStr::new(name.as_str()))
    }
}

checked_text!(BridgeName, InvalidBridgeName, "a name");

impl Nic {
    /// The bridge that it is plugged into, if it names one.
    #[must_use]
    pub const fn bridge(&self) -> Option<&BridgeName> {
        match &self.network {
            Network::Nat | Network::Named(_) => None,
            Network::Bridge(name) => Some(name),
        }
    }
}

/// Returns the bridge that a host lacks for these NICs, as a phrase for a placement summary such as "3 without bridge
/// br0". A host that does not report its bridges lacks none, except those whose names libvirt's earlier driver cannot read.
pub(super) fn bridge_refusal<'a>(
    nics: impl IntoIterator<Item = &'a Nic>,
    host: &Host,
) -> Option<String> {
    let mut wanted = nics.into_iter().filter_map(Nic::bridge);
    let Some(known) = host.bridges() else {
        let is_libvirt = host.driver.as_str() == "libvirt";
        let name = wanted.find(|name| is_libvirt && Name::new(name.as_str()).is_err())?;
        return Some(format!("with a driver that is too old for bridge {name}"));
    };
    let missing = wanted.find(|name| !known.contains(*name))?;
    Some(format!("without bridge {missing}"))
}
