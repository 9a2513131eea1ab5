//! Other programs' firewall rules, and their effect on a packet. Only common matches are understood; any other makes
//! the result uncertain.

use std::{collections::BTreeMap, net::IpAddr};

use domain::network::Prefix;

/// The kernel's limit on nested jumps.
const DEPTH_MAX: u8 = 16;

/// A packet at one hook. `None`: unknown.
#[derive(Clone, Copy)]
pub(super) struct Packet<'a> {
    /// `input` or `forward`.
    pub(super) hook: &'a str,
    pub(super) in_device: Option<&'a str>,
    pub(super) out_device: Option<&'a str>,
    pub(super) is_ipv6: bool,
    pub(super) source: Option<IpAddr>,
    pub(super) destination: Option<IpAddr>,
    pub(super) protocol: &'a str,
    pub(super) port: Option<u16>,
    /// The state and status of its connection, such as `new` and `dnat`.
    pub(super) states: &'a [&'a str],
}

#[derive(Clone, Copy)]
pub(super) enum Field {
    InDevice,
    OutDevice,
    Family,
    Source,
    Destination,
    DestinationType,
    Protocol,
    Port,
    State,
    Unknown,
}

/// Holds if the field has one of the values. These are written as in nftables.
#[derive(Clone)]
pub(super) struct Condition {
    pub(super) field: Field,
    pub(super) values: Vec<String>,
    pub(super) is_negated: bool,
}

#[derive(Clone)]
pub(super) enum Verdict {
    Accept,
    Drop,
    Return,
    Jump(String),
    Goto(String),
}

pub(super) struct Rule {
    pub(super) conditions: Vec<Condition>,
    pub(super) verdict: Verdict,
}

#[derive(Default)]
pub(super) struct Chain {
    /// Empty unless it is a base chain.
    pub(super) hook: String,
    pub(super) drops_by_default: bool,
    pub(super) rules: Vec<Rule>,
}

#[derive(Default)]
pub(super) struct Table {
    /// `nft`, `iptables` or `ip6tables`.
    pub(super) program: &'static str,
    /// `ip`, `ip6` or `inet`.
    pub(super) family: String,
    pub(super) name: String,
    pub(super) chains: BTreeMap<String, Chain>,
}

/// The place at which a table drops a packet.
pub(super) struct Dropped<'a> {
    pub(super) table: &'a Table,
    pub(super) base_chain: &'a str,
    pub(super) chain: &'a str,
    /// False if an earlier rule that is not understood may accept the packet.
    pub(super) is_certain: bool,
}

enum Outcome<'a> {
    Accepted,
    DroppedBy(&'a str),
    Returned,
}

impl Condition {
    pub(super) fn is(field: Field, value: &str) -> Condition {
        Condition { field, values: vec![value.to_owned()], is_negated: false }
    }

    fn holds(&self, packet: &Packet<'_>) -> Option<bool> {
        let matches = self.values.iter().map(|value| packet.has(self.field, value));
        any(matches).map(|found| found != self.is_negated)
    }
}

/// Three-valued "or".
fn any(values: impl Iterator<Item = Option<bool>>) -> Option<bool> {
    let values: Vec<_> = values.collect();
    let is_found = values.contains(&Some(true));
    (is_found || !values.contains(&None)).then_some(is_found)
}

impl Packet<'_> {
    fn has(&self, field: Field, value: &str) -> Option<bool> {
        // The elements of named sets are not read.
        if value.starts_with('@') {
            return None;
        }
        let is_device = |name: &str| {
            value.strip_suffix('*').map_or(name == value, |start| name.starts_with(start))
        };
        let has_address = |address: Option<IpAddr>| {
            let prefix = value.parse::<Prefix>().ok()?;
            // The unknown addresses of these packets are neither multicast nor loopback.
            let is_special = prefix.first().is_multicast() || prefix.first().is_loopback();
            address.map(|address| prefix.contains(address)).or(is_special.then_some(false))
        };
        match field {
            Field::InDevice => self.in_device.map(is_device),
            Field::OutDevice => self.out_device.map(is_device),
            Field::Family => Some(value == if self.is_ipv6 { "ipv6" } else { "ipv4" }),
            Field::Source => has_address(self.source),
            Field::Destination => has_address(self.destination),
            Field::DestinationType => {
                Some(value == if self.hook == "input" { "local" } else { "unicast" })
            }
            Field::Protocol => Some(value == self.protocol),
            Field::Port => {
                let (first, last) = value.split_once('-').unwrap_or((value, value));
                Some((first.parse().ok()?..=last.parse().ok()?).contains(&self.port?))
            }
            Field::State => Some(self.states.contains(&value)),
            Field::Unknown => None,
        }
    }
}

impl Table {
    /// Returns the base chains that drop the packet. An accept in one of them does not overrule another.
    pub(super) fn drops(&self, packet: &Packet<'_>) -> Vec<Dropped<'_>> {
        let families = ["inet", if packet.is_ipv6 { "ip6" } else { "ip" }];
        let applies = families.contains(&self.family.as_str());
        let base_chains = self.chains.iter().filter(|(_, it)| applies && it.hook == packet.hook);
        let drops = base_chains.filter_map(|(name, base)| {
            let mut is_certain = true;
            let chain = match self.walk(name, packet, 0, &mut is_certain) {
                Outcome::DroppedBy(chain) => chain,
                Outcome::Returned if base.drops_by_default => name,
                Outcome::Returned | Outcome::Accepted => return None,
            };
            Some(Dropped { table: self, base_chain: name, chain, is_certain })
        });
        drops.collect()
    }

    fn walk<'a>(
        &'a self,
        name: &'a str,
        packet: &Packet<'_>,
        depth: u8,
        is_certain: &mut bool,
    ) -> Outcome<'a> {
        // Targets of iptables, such as LOG, look like jumps to missing chains.
        let chain = self.chains.get(name).filter(|_| depth <= DEPTH_MAX);
        for rule in chain.iter().flat_map(|chain| &chain.rules) {
            let fails = any(rule.conditions.iter().map(|it| it.holds(packet).map(|holds| !holds)));
            if fails == Some(true) {
                continue;
            }
            let outcome = match &rule.verdict {
                Verdict::Accept => Outcome::Accepted,
                Verdict::Drop => Outcome::DroppedBy(name),
                Verdict::Return => Outcome::Returned,
                Verdict::Goto(target) => self.walk(target, packet, depth + 1, is_certain),
                Verdict::Jump(target) => match self.walk(target, packet, depth + 1, is_certain) {
                    Outcome::Returned => continue,
                    outcome @ (Outcome::Accepted | Outcome::DroppedBy(_)) => outcome,
                },
            };
            if fails.is_some() {
                return outcome;
            }
            *is_certain &= matches!(outcome, Outcome::DroppedBy(_));
        }
        Outcome::Returned
    }
}
