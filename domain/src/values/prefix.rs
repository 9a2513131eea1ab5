//! IPv4 and IPv6 prefixes.

use std::{
    collections::BTreeSet,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    ops::RangeInclusive,
};

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

/// A prefix without host bits, such as `10.192.1.0/24`. A single address is written without a length. Prefixes sort by
/// family, address and length, so each comes directly before those that it contains.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Prefix(IpNet);

/// The error for a string that is not a valid [`Prefix`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not an address, or a prefix without host bits such as 10.192.1.0/24")]
pub struct InvalidPrefix(String);

impl Prefix {
    /// Returns the prefix of `length` bits that contains `address`. A length beyond the family's gives the address.
    #[must_use]
    pub fn around(address: impl Into<IpAddr>, length: u8) -> Prefix {
        let address = address.into();
        Prefix(IpNet::new(address, length).map_or(address.into(), |net| net.trunc()))
    }

    /// The lowest address.
    #[must_use]
    pub fn first(self) -> IpAddr {
        self.0.addr()
    }

    /// The highest address.
    #[must_use]
    pub fn last(self) -> IpAddr {
        self.0.broadcast()
    }

    /// The number of leading bits that its addresses share.
    #[must_use]
    pub fn length(self) -> u8 {
        self.0.prefix_len()
    }

    /// Whether it is an IPv4 prefix.
    #[must_use]
    pub const fn is_ipv4(self) -> bool {
        matches!(self.0, IpNet::V4(_))
    }

    /// Whether it has only one address.
    #[must_use]
    pub fn is_single(self) -> bool {
        self.0.prefix_len() == self.0.max_prefix_len()
    }

    /// Whether it has every address of `other`.
    #[must_use]
    pub fn contains(self, other: impl Into<Prefix>) -> bool {
        self.0.contains(&other.into().0)
    }

    /// Whether both have an address in common.
    #[must_use]
    pub fn overlaps(self, other: Prefix) -> bool {
        self.contains(other) || other.contains(self)
    }

    /// The gateway of a network's IPv4 prefix: its second address.
    #[must_use]
    pub fn gateway(self) -> Ipv4Addr {
        Ipv4Addr::from_bits(self.ipv4_bits().start().saturating_add(1))
    }

    /// Its IPv4 addresses as numbers. Only 0 for an IPv6 prefix.
    pub(crate) fn ipv4_bits(self) -> RangeInclusive<u32> {
        match self.0 {
            IpNet::V4(net) => net.addr().to_bits()..=net.broadcast().to_bits(),
            IpNet::V6(_) => 0..=0,
        }
    }

    /// The addresses of a network's IPv4 prefix that NICs can have: all but the first, the gateway's and the last.
    pub(crate) fn nic_bits(self) -> RangeInclusive<u32> {
        let (first, last) = self.ipv4_bits().into_inner();
        first.saturating_add(2)..=last.saturating_sub(1)
    }

    /// The number of its IPv4 addresses.
    pub(crate) fn ipv4_count(self) -> u64 {
        if self.is_ipv4() { 1 << (32 - self.length()) } else { 0 }
    }
}

/// Drops the prefixes that another one contains.
pub(crate) fn outermost(mut prefixes: BTreeSet<Prefix>) -> BTreeSet<Prefix> {
    let mut kept: Option<Prefix> = None;
    prefixes.retain(|prefix| {
        let is_outermost = kept.is_none_or(|kept| !kept.contains(*prefix));
        kept = if is_outermost { Some(*prefix) } else { kept };
        is_outermost
    });
    prefixes
}

impl From<IpAddr> for Prefix {
    fn from(address: IpAddr) -> Prefix {
        Prefix(address.into())
    }
}

impl From<Ipv4Addr> for Prefix {
    fn from(address: Ipv4Addr) -> Prefix {
        IpAddr::V4(address).into()
    }
}

impl From<Ipv6Addr> for Prefix {
    fn from(address: Ipv6Addr) -> Prefix {
        IpAddr::V6(address).into()
    }
}

impl std::str::FromStr for Prefix {
    type Err = InvalidPrefix;

    fn from_str(text: &str) -> Result<Prefix, InvalidPrefix> {
        let net = text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from));
        let net = net.or_else(|| parse_zero_padded(text)).filter(|net| *net == net.trunc());
        net.map(Prefix).ok_or_else(|| InvalidPrefix(text.chars().take(64).collect()))
    }
}

/// Reads a prefix such as `010.001.000.000/16` as decimal numbers, as every release has. ipnet refuses it.
fn parse_zero_padded(text: &str) -> Option<IpNet> {
    let (address, length) = text.split_once('/')?;
    let unpad = |octet: &str| {
        let is_decimal = octet.len() <= 3 && octet.bytes().all(|it| it.is_ascii_digit());
        octet.parse::<u8>().ok().filter(|_| is_decimal).map(|it| it.to_string())
    };

    let octets: Vec<String> = address.split('.').map(unpad).collect::<Option<_>>()?;
    format!("{}/{length}", octets.join(".")).parse().ok()
}

impl TryFrom<String> for Prefix {
    type Error = InvalidPrefix;

    fn try_from(text: String) -> Result<Prefix, InvalidPrefix> {
        text.parse()
    }
}

impl From<Prefix> for String {
    fn from(prefix: Prefix) -> String {
        prefix.to_string()
    }
}

impl std::fmt::Display for Prefix {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.is_single() { write!(f, "{}", self.first()) } else { write!(f, "{}", self.0) }
    }
}

impl std::fmt::Debug for Prefix {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}
