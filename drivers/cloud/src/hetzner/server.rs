//! Converts a Hetzner server to a machine, and validates labels.

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv6Addr},
};

use serde::Deserialize;

use crate::{AdoptionInfo, Key, Machine, State};

/// A server, as the API returns it.
#[derive(Deserialize)]
pub(super) struct Server {
    id: u64,
    name: String,
    status: String,
    /// Whether an action is in progress, which blocks others.
    locked: bool,
    pub(super) labels: BTreeMap<String, String>,
    server_type: Named,
    pub(super) location: Location,
    public_net: PublicNet,
    private_net: Vec<PrivateNet>,
    /// The size of its disk, GB.
    #[serde(default)]
    primary_disk_size: u32,
    #[serde(default)]
    volumes: Vec<u64>,
    #[serde(default)]
    protection: Protection,
}

#[derive(Default, Deserialize)]
struct Protection {
    delete: bool,
}

#[derive(Deserialize)]
struct Named {
    name: String,
}

/// A Hetzner location, which serves as a zone.
#[derive(Deserialize)]
pub(super) struct Location {
    pub(super) name: String,
    pub(super) network_zone: String,
}

#[derive(Deserialize)]
struct PublicNet {
    ipv4: Option<Address>,
    ipv6: Option<Address>,
}

#[derive(Deserialize)]
struct Address {
    id: Option<u64>,
    ip: String,
}

#[derive(Deserialize)]
struct PrivateNet {
    ip: Option<IpAddr>,
}

impl Server {
    pub(super) fn machine(self) -> Machine {
        let (state, key, disk_mib) = (self.state(), self.key(), self.disk_mib());
        let public = [&self.public_net.ipv4, &self.public_net.ipv6].into_iter().flatten();
        let public = public.filter_map(|address| parse_host_address(&address.ip));
        let private = self.private_net.iter().filter_map(|net| net.ip);
        let addresses = public.chain(private).collect();
        let machine = Machine {
            id: self.id.to_string(),
            name: self.name,
            key,
            zone: self.location.name,
            machine_type: self.server_type.name,
            state,
            fault: None,
            addresses,
            preempted: false,
            client_token: None,
            disk_mib,
        };
        machine.without_copied_key()
    }

    /// Extracts the properties that matter for adoption.
    pub(super) fn adoption_info(&self) -> AdoptionInfo {
        let volumes = self.volumes.iter();
        let volumes = volumes.map(|id| format!("volume {id}: it stays after the VM is deleted"));
        let protected = self.protection.delete;
        let note =
            || "deletion protection at Hetzner: it stays; remove it there before you delete the VM";
        let lost_features = volumes.chain(protected.then(|| note().to_owned())).collect();
        AdoptionInfo { disk_mib: self.disk_mib(), protected, lost_features, obstacles: Vec::new() }
    }

    fn disk_mib(&self) -> u32 {
        let disk_mib = u64::from(self.primary_disk_size) * 1_000_000_000 / (1 << 20);
        u32::try_from(disk_mib).unwrap_or(u32::MAX)
    }

    fn state(&self) -> State {
        match self.status.as_str() {
            "running" => State::Running,
            // A locked server that is off is being started or resized.
            "off" if !self.locked => State::Stopped,
            _ => State::Changing,
        }
    }

    /// Returns the key in its labels, if any.
    pub(super) fn key(&self) -> Option<Key> {
        Key::from_tags(|name| self.labels.get(name).map(String::as_str))
    }

    pub(super) fn is_being_deleted(&self) -> bool {
        self.status == "deleting"
    }

    /// Returns the ids of its public addresses, which are billed separately.
    pub(super) fn address_ids(&self) -> impl Iterator<Item = u64> {
        let public = [&self.public_net.ipv4, &self.public_net.ipv6].into_iter().flatten();
        public.filter_map(|address| address.id)
    }
}

/// Parses an address. For IPv6 Hetzner reports a network, of which the server uses the first address.
fn parse_host_address(ip: &str) -> Option<IpAddr> {
    let Some((network, _)) = ip.split_once('/') else { return ip.parse().ok() };
    let network: Ipv6Addr = network.parse().ok()?;
    Some(Ipv6Addr::from_bits(network.to_bits() | 1).into())
}

/// Whether Hetzner accepts a label. An invalid one fails the whole request.
pub(super) fn is_valid_label(key: &str, value: &str) -> bool {
    let (prefix, name) = match key.split_once('/') {
        Some((prefix, name)) => (Some(prefix), name),
        None => (None, key),
    };
    let is_domain = |prefix: &str| {
        let is_part =
            |part: &str| is_word(part, |c| c == '-') && !part.contains(char::is_uppercase);
        prefix.len() <= 253 && prefix != "hetzner.cloud" && prefix.split('.').all(is_part)
    };
    let is_name = |text: &str| is_word(text, |c| matches!(c, '-' | '_' | '.'));
    prefix.is_none_or(is_domain) && is_name(name) && (value.is_empty() || is_name(value))
}

/// Whether a text has at most 63 characters: letters and digits, with permitted separators inside.
fn is_word(text: &str, is_separator: fn(char) -> bool) -> bool {
    let is_end = |c: char| c.is_ascii_alphanumeric();
    text.len() <= 63
        && text.starts_with(is_end)
        && text.ends_with(is_end)
        && text.chars().all(|c| is_end(c) || is_separator(c))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn server(status: &str, locked: bool) -> Server {
        let server = json!({
            "id": 42, "name": "web", "status": status, "locked": locked,
            "labels": {
                "novacron-cluster": "0197f6a0-0000-7000-8000-000000000001",
                "novacron-vm": "0197f6a0-0000-7000-8000-000000000002",
                "novacron-fence": "7",
            },
            "server_type": { "name": "ccx13" },
            "location": { "name": "fsn1", "network_zone": "eu-central" },
            "public_net": {
                "ipv4": { "id": 1, "ip": "192.0.2.1" },
                "ipv6": { "id": 2, "ip": "2001:db8:1:2::/64" },
            },
            "private_net": [{ "ip": "10.0.0.2" }],
        });
        serde_json::from_value(server).unwrap()
    }

    #[test]
    fn server_converts_to_a_machine() {
        let mut original = server("running", false);
        original.name += &original.key().unwrap().suffix();
        assert_eq!(server("running", false).machine().key, None, "a copy has another name");
        let machine = original.machine();
        assert_eq!(machine.key.unwrap().since.as_u64(), 7);
        let addresses: Vec<_> = machine.addresses.iter().map(ToString::to_string).collect();
        assert_eq!(addresses, ["192.0.2.1", "2001:db8:1:2::1", "10.0.0.2"]);
        let actual = [machine.id.as_str(), &machine.zone, &machine.machine_type];
        assert_eq!(actual, ["42", "fsn1", "ccx13"]);
    }

    #[test]
    fn its_state_follows_from_status_and_lock() {
        for (status, locked, expected) in [
            ("initializing", true, State::Changing),
            ("starting", true, State::Changing),
            ("running", false, State::Running),
            ("running", true, State::Running),
            ("stopping", true, State::Changing),
            ("off", false, State::Stopped),
            ("off", true, State::Changing),
            ("migrating", true, State::Changing),
            ("unknown", false, State::Changing),
            ("deleting", true, State::Changing),
        ] {
            assert_eq!(server(status, locked).machine().state, expected, "{status} {locked}");
        }
    }

    #[test]
    fn only_labels_that_hetzner_takes_are_sent() {
        let long = "x".repeat(64);
        for (key, value, expected) in [
            ("tier", "front", true),
            ("tier", "", true),
            ("Tier_1.a", "a_b-c.D", true),
            ("app.kubernetes.io/name", "web", true),
            ("tier", "a & b", false),
            ("tier", "-a", false),
            ("tier", &long, false),
            (&long, "a", false),
            ("a/b/c", "a", false),
            ("/b", "a", false),
            ("a/", "a", false),
            ("Example.org/a", "a", false),
            ("hetzner.cloud/a", "a", false),
        ] {
            assert_eq!(is_valid_label(key, value), expected, "{key}={value}");
        }
    }
}
