//! Protocols and ports, as firewalls and published ports name them.

use serde::{Deserialize, Serialize};

use crate::limit;

/// A protocol above IP.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[derive(strum::Display, strum::EnumString)]
#[strum(serialize_all = "snake_case", ascii_case_insensitive)]
pub enum Protocol {
    /// TCP.
    Tcp,
    /// UDP.
    Udp,
    /// ICMP and ICMPv6, which have no ports.
    Icmp,
}

/// A range of ports, written as `443`, `53/udp`, `8000-8100` or `icmp`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ports {
    /// TCP, unless the text names another.
    pub protocol: Protocol,
    /// The lowest port. 0 for ICMP.
    pub first: u16,
    /// The highest port. 0 for ICMP.
    pub last: u16,
}

/// The error for a string that does not name ports.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} names no ports: write 443, 53/udp, 8000-8100 or icmp")]
pub struct InvalidPorts(String);

impl Ports {
    /// All of ICMP.
    pub const ICMP: Ports = Ports::one(Protocol::Icmp, 0);

    /// A single port.
    #[must_use]
    pub const fn one(protocol: Protocol, port: u16) -> Ports {
        Ports { protocol, first: port, last: port }
    }

    /// Whether it has every port of `other`.
    #[must_use]
    pub fn contains(self, other: Ports) -> bool {
        self.protocol == other.protocol && self.first <= other.first && other.last <= self.last
    }

    pub(crate) fn is_valid(self) -> bool {
        match self.protocol {
            Protocol::Tcp | Protocol::Udp => (1..=self.last).contains(&self.first),
            Protocol::Icmp => self == Ports::ICMP,
        }
    }
}

impl std::str::FromStr for Ports {
    type Err = InvalidPorts;

    fn from_str(text: &str) -> Result<Ports, InvalidPorts> {
        let parse = || {
            let (range, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            let (first, last) = (first.parse().ok()?, last.parse().ok()?);
            Some(Ports { protocol: protocol.parse().ok()?, first, last })
        };
        let ports = if text.eq_ignore_ascii_case("icmp") { Some(Ports::ICMP) } else { parse() };
        let ports = ports.filter(|ports| ports.is_valid());
        ports.ok_or_else(|| InvalidPorts(text.chars().take(64).collect()))
    }
}

impl std::fmt::Display for Ports {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let suffix = match self.protocol {
            Protocol::Icmp => return f.write_str("icmp"),
            Protocol::Tcp => "",
            Protocol::Udp => "/udp",
        };
        if self.first == self.last {
            write!(f, "{}{suffix}", self.first)
        } else {
            write!(f, "{}-{}{suffix}", self.first, self.last)
        }
    }
}

/// A published port, written as `443`, `53/udp`, or `8443:443` with the hosts' port first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Publish {
    /// TCP or UDP.
    pub protocol: Protocol,
    /// The hosts' port.
    pub port: u16,
    /// The guest's port.
    pub to_port: u16,
}

/// The error for a string that is not a valid [`Publish`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a port to publish: write 443, 53/udp, or 8443:443 for another port inside")]
pub struct InvalidPublish(String);

impl Publish {
    /// The hosts' port with its protocol.
    #[must_use]
    pub const fn outer(self) -> Ports {
        Ports::one(self.protocol, self.port)
    }

    /// Reads one port, or each port of a range such as `8000-8010` or `9000-9010:8000-8010`.
    ///
    /// # Errors
    /// If the text is malformed, or a range has more ports than a VM can publish.
    pub fn parse_range(text: &str) -> Result<Vec<Publish>, String> {
        if !text.contains('-') {
            return Ok(vec![text.parse().map_err(|error: InvalidPublish| error.to_string())?]);
        }
        let parse = || {
            let (ranges, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
            let (outer, inner) = ranges.split_once(':').unwrap_or((ranges, ranges));
            let [outer, inner] = [outer, inner].map(|it| format!("{it}/{protocol}").parse().ok());
            let (Ports { protocol, first, last }, inner): (Ports, Ports) = outer.zip(inner)?;
            let pairs = (first..=last).zip(inner.first..=inner.last);
            let ports = pairs.map(move |(port, to_port)| Publish { protocol, port, to_port });
            let is_valid = last - first == inner.last - inner.first
                && usize::from(last - first) < limit::VM_PUBLISHED_PORTS_MAX;
            is_valid.then(|| ports.collect())
        };
        parse().ok_or_else(|| {
            let (text, max) = (limit::truncate_to(text, 64), limit::VM_PUBLISHED_PORTS_MAX);
            format!("{text:?} is not a range of at most {max} ports: write 8000-8010, or 9000-9010:8000-8010")
        })
    }

    pub(crate) fn is_valid(self) -> bool {
        self.protocol != Protocol::Icmp && self.port > 0 && self.to_port > 0
    }
}

impl std::str::FromStr for Publish {
    type Err = InvalidPublish;

    fn from_str(text: &str) -> Result<Publish, InvalidPublish> {
        let parse = || {
            let (ports, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
            let (port, to_port) = ports.split_once(':').unwrap_or((ports, ports));
            let (port, to_port) = (port.parse().ok()?, to_port.parse().ok()?);
            Some(Publish { protocol: protocol.parse().ok()?, port, to_port })
        };
        let publish = parse().filter(|publish| publish.is_valid());
        publish.ok_or_else(|| InvalidPublish(text.chars().take(64).collect()))
    }
}

impl std::fmt::Display for Publish {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.port != self.to_port {
            write!(f, "{}:", self.port)?;
        }
        write!(f, "{}", Ports::one(self.protocol, self.to_port))
    }
}
