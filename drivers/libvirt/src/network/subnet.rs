//! Chooses a subnet for a new network that overlaps none of the host's addresses and routes.

use std::net::Ipv4Addr;

use domain::id::Digest;

/// An IPv4 subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Subnet {
    base_address: u32,
    prefix: u32,
}

/// The range from which isolated projects get their subnets.
const RANGE: Subnet = Subnet::of(Ipv4Addr::new(10, 192, 0, 0), 10);
/// Prefix length of a project's subnet.
const PREFIX: u32 = 24;

impl Subnet {
    /// The subnet that contains `address`. `prefix` must be at most 32.
    pub(crate) const fn of(address: Ipv4Addr, prefix: u32) -> Subnet {
        Subnet { base_address: address.to_bits() & mask(prefix), prefix }
    }

    /// The address with this host number.
    pub(crate) fn address(self, number: u8) -> Ipv4Addr {
        Ipv4Addr::from_bits(self.base_address | u32::from(number))
    }

    fn overlaps(self, other: Subnet) -> bool {
        (self.base_address ^ other.base_address) & mask(self.prefix.min(other.prefix)) == 0
    }
}

const fn mask(prefix: u32) -> u32 {
    match u32::MAX.checked_shl(32 - prefix) {
        Some(mask) => mask,
        None => 0,
    }
}

/// Parses `/proc/net/fib_trie`: the destinations in all routing tables, including the host's own addresses.
pub(crate) fn parse_routes(trie: &str) -> Vec<Subnet> {
    let mut address = None;
    let mut found = Vec::new();
    for line in trie.lines().map(str::trim_start) {
        if let Some(leaf) = line.strip_prefix("|-- ") {
            address = leaf.parse().ok();
        } else if let Some((prefix, _)) = line.strip_prefix('/').and_then(|it| it.split_once(' ')) {
            // An address may have routes of several lengths.
            let prefix = prefix.parse().ok().filter(|prefix| *prefix <= 32);
            found.extend(address.zip(prefix).map(|(address, prefix)| Subnet::of(address, prefix)));
        }
    }
    found
}

/// Chooses a free subnet for a project. It is the same on every host where it is free, so that a migrating guest keeps
/// its address.
pub(crate) fn find_free(project: &str, taken: &[Subnet]) -> Option<Subnet> {
    const COUNT: u32 = 1 << (PREFIX - RANGE.prefix);
    // Ignore routes that cover the whole range, such as the default route.
    let taken = || taken.iter().filter(|taken| taken.prefix > RANGE.prefix);
    let [high, low, ..] = *Digest::sha256(project.as_bytes()).as_bytes();
    let first_choice = u32::from(u16::from_be_bytes([high, low]));
    let numbers = (0..COUNT).map(|step| (first_choice + step) % COUNT);
    let mut subnets = numbers
        .map(|n| Subnet { base_address: RANGE.base_address | n << (32 - PREFIX), prefix: PREFIX });
    subnets.find(|subnet| !taken().any(|taken| taken.overlaps(*subnet)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subnet(text: &str) -> Subnet {
        let (address, prefix) = text.split_once('/').unwrap();
        Subnet::of(address.parse().unwrap(), prefix.parse().unwrap())
    }

    #[test]
    fn all_routes_are_read() {
        let trie = "Main:
  +-- 0.0.0.0/0 3 0 5
     |-- 0.0.0.0
        /0 universe UNICAST
     +-- 10.222.3.0/24 2 0 2
        |-- 10.222.3.0
           /24 link UNICAST
           /32 link BROADCAST
Id 52:
  +-- 100.64.0.0/10 2 0 2
     |-- 100.64.7.9
        /32 universe UNICAST
";
        let expected = ["0.0.0.0/0", "10.222.3.0/24", "10.222.3.0/32", "100.64.7.9/32"];
        assert_eq!(parse_routes(trie), expected.map(subnet));
        assert_eq!(parse_routes("/33 x\n |-- no\n /8 x"), []);
        let here = parse_routes(&std::fs::read_to_string("/proc/net/fib_trie").unwrap());
        assert!(here.contains(&subnet("127.0.0.1/32")), "{here:?}");
    }

    /// The subnet derived from a project's name must never change: hosts that run different releases must agree on it.
    #[test]
    fn project_subnet_avoids_taken_subnets() {
        let rows: [(&[&str], Option<&str>); 7] = [
            (&[], Some("10.203.94.0/24")),
            (&["0.0.0.0/0", "10.0.0.0/8", "10.192.0.0/10"], Some("10.203.94.0/24")),
            (&["192.168.0.0/16", "10.203.93.255/32"], Some("10.203.94.0/24")),
            (&["10.203.94.7/32"], Some("10.203.95.0/24")),
            (&["10.203.94.0/23", "10.203.96.128/25"], Some("10.203.97.0/24")),
            (&["10.200.0.0/13", "10.208.0.0/12", "10.224.0.0/11"], Some("10.192.0.0/24")),
            (&["10.192.0.0/11", "10.224.0.0/11"], None),
        ];
        for (taken, expected) in rows {
            let taken: Vec<Subnet> = taken.iter().copied().map(subnet).collect();
            assert_eq!(find_free("web", &taken), expected.map(subnet), "{taken:?}");
        }
        assert_eq!(find_free("db", &[]), Some(subnet("10.251.220.0/24")));
        assert_eq!(subnet("10.251.220.9/24").address(1).to_string(), "10.251.220.1");
    }
}
