//! The options `--nic` and `--publish`.

use std::{collections::BTreeSet, fmt::Display, net::Ipv4Addr, str::FromStr};

use client::v1;
use domain::{
    network::{Prefix, Publish},
    vm::Mac,
};

use crate::{exit::Exit, unit::parse_mbit};

/// The value of both options that stands for an empty list.
const NONE: &str = "none";

/// Parses `NETWORK[,OPTION=VALUE]…`. The cluster checks the network's name.
pub(crate) fn parse(text: &str) -> Result<v1::Nic, String> {
    let mut parts = text.split(',').peekable();
    let mut nic = on(parts.next().unwrap_or_default());
    if nic.network.starts_with("bridge:") {
        // Linux allows commas in a bridge's name.
        while let Some(part) = parts.next_if(|part| !part.contains('=')) {
            nic.network = format!("{},{part}", nic.network);
        }
    } else if nic.network.contains('=') {
        return Err("begin with the network's name, as in lab,address=10.200.0.5".to_owned());
    }
    let (mut allowed, mut seen) = (BTreeSet::<Prefix>::new(), BTreeSet::new());
    for part in parts {
        let Some((option, value)) = part.split_once('=') else {
            return Err(format!("{part:?} is not OPTION=VALUE; repeat --nic for another NIC"));
        };
        if !seen.insert(option) && option != "allow" {
            return Err(format!("{option} appears twice; remove one"));
        }
        match option {
            "address" => nic.address = parse_ipv4(value)?,
            "mac" => nic.mac = read::<Mac>(value)?.to_string(),
            "allow" => allowed.extend([read::<Prefix>(value)?]),
            "bandwidth" => nic.bandwidth_mbit = parse_mbit(value)?,
            _ => {
                return Err(format!(
                    "{option:?} is no option; use address, mac, allow or bandwidth"
                ));
            }
        }
    }
    nic.allowed = allowed.iter().map(ToString::to_string).collect();
    Ok(nic)
}

fn read<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: T::Err| error.to_string())
}

fn parse_ipv4(text: &str) -> Result<String, String> {
    let problem = |_| format!("{text:?} is not an IPv4 address such as 10.200.0.5");
    text.parse::<Ipv4Addr>().map(|address| address.to_string()).map_err(problem)
}

/// Returns a NIC without options.
pub(crate) fn on(network: &str) -> v1::Nic {
    v1::Nic { network: network.to_owned(), ..Default::default() }
}

/// Parses a port or a range to publish, or `none`.
pub(super) fn parse_publish(text: &str) -> Result<PublishFlag, String> {
    Ok(PublishFlag(if text == NONE { Vec::new() } else { Publish::parse_range(text)? }))
}

/// A value of `--publish`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct PublishFlag(Vec<Publish>);

/// Replaces the spec's NICs and its published ports, each only if its option was given.
pub(super) fn apply(
    nics: Vec<v1::Nic>,
    publish: &[PublishFlag],
    spec: &mut v1::VmSpec,
) -> Result<(), Exit> {
    let mixed = |option| Exit::Usage(format!("`{option} none` excludes other values; remove it"));
    if nics == [on(NONE)] {
        spec.nics.clear();
    } else if nics.iter().any(|nic| nic.network == NONE) {
        return Err(mixed("--nic"));
    } else if !nics.is_empty() {
        spec.nics = nics;
    }
    if publish.len() > 1 && publish.contains(&PublishFlag(Vec::new())) {
        return Err(mixed("--publish"));
    }
    if !publish.is_empty() {
        let ports: BTreeSet<Publish> = publish.iter().flat_map(|flag| flag.0.clone()).collect();
        spec.publish = ports.iter().map(ToString::to_string).collect();
    }
    Ok(())
}

/// The options of `vm update` that add and remove single NICs.
#[derive(clap::Args, Clone, Debug)]
#[group(skip)]
pub(crate) struct Changes {
    /// Add a NIC, with the options of --nic; repeat for more.
    #[arg(long, value_name = "NETWORK", value_parser = parse, conflicts_with = "nics", help_heading = "Networks")]
    add_nic: Vec<v1::Nic>,
    /// Remove the NIC with this network, MAC address, or number from 1; repeat for more.
    #[arg(long, value_name = "NIC", conflicts_with = "nics", help_heading = "Networks")]
    remove_nic: Vec<String>,
}

impl Changes {
    /// `macs` are the addresses that the spec's NICs have now.
    pub(crate) fn apply_to(&self, macs: &[String], spec: &mut v1::VmSpec) -> Result<(), Exit> {
        let positions = self.remove_nic.iter().map(|name| position(name, macs, &spec.nics));
        let positions = positions.collect::<Result<BTreeSet<_>, _>>()?;

        for removed in &positions {
            // The cluster hands a network's addresses out in their order, so a later NIC would get the removed one's.
            let network = spec.nics[*removed].network.clone();
            let later = spec.nics.iter_mut().zip(macs).skip(removed + 1);
            later
                .filter(|(nic, _)| nic.network == network)
                .for_each(|(nic, mac)| nic.mac.clone_from(mac));
        }

        positions.iter().rev().for_each(|removed| drop(spec.nics.remove(*removed)));
        spec.nics.extend(self.add_nic.iter().cloned());
        Ok(())
    }
}

fn position(name: &str, macs: &[String], nics: &[v1::Nic]) -> Result<usize, Exit> {
    let is_named = |position: &usize| {
        nics[*position].network == name
            || macs.get(*position).is_some_and(|mac| mac.eq_ignore_ascii_case(name))
            || name.parse() == Ok(position + 1)
    };

    let problem = match Vec::from_iter((0..nics.len()).filter(is_named))[..] {
        [position] => return Ok(position),
        [] => "no NIC",
        _ => "several NICs",
    };
    let all = (1..)
        .zip(nics.iter().zip(macs))
        .map(|(number, (nic, mac))| format!("{number}: {} {mac}", nic.network));
    let all = Vec::from_iter(all).join(", ");
    Err(Exit::Usage(format!(
        "--remove-nic {name} names {problem}; the VM has {}",
        if all.is_empty() { "none" } else { &all }
    )))
}

/// Removes the published ports and the NICs' addresses, which a copy of a VM must not share with its original.
pub(crate) fn remove_unique(spec: &mut v1::VmSpec) {
    spec.publish.clear();
    for nic in &mut spec.nics {
        *nic = v1::Nic { bandwidth_mbit: nic.bandwidth_mbit, ..on(&nic.network) };
    }
}

/// Warns if a copy of a VM lacks the original's addresses or ports, and has none of its own instead.
pub(crate) fn warn_of_removed(vm: &str, original: &v1::VmSpec, copy: &v1::VmSpec) {
    let has_addresses = |spec: &v1::VmSpec| {
        let is_set = |nic: &v1::Nic| {
            !(nic.address.is_empty() && nic.mac.is_empty() && nic.allowed.is_empty())
        };
        spec.nics.iter().any(is_set)
    };
    if has_addresses(original) && !has_addresses(copy) {
        eprintln!(
            "warning: the new VM does not get the fixed or allowed addresses of VM {vm}; set its own with --nic"
        );
    }
    if !original.publish.is_empty() && copy.publish.is_empty() {
        eprintln!(
            "warning: the new VM does not get the published ports of VM {vm}; set its own with --publish"
        );
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn nics_are_parsed_with_their_options() {
        for (text, expected) in [
            ("nat", Ok(json!({"network": "nat"}))),
            ("bridge:br0", Ok(json!({"network": "bridge:br0"}))),
            ("bridge:a,b", Ok(json!({"network": "bridge:a,b"}))),
            (
                "bridge:br0,mac=52:54:00:AB:00:01",
                Ok(json!({"network": "bridge:br0", "mac": "52:54:00:ab:00:01"})),
            ),
            (
                "lab,allow=10.1.0.0/24,address=10.0.0.5,allow=10.0.0.9/32,bandwidth=1.5Gbit",
                Ok(json!({
                    "network": "lab", "address": "10.0.0.5", "allowed": ["10.0.0.9", "10.1.0.0/24"],
                    "bandwidthMbit": 1500,
                })),
            ),
            ("lab,tools", Err("repeat --nic")),
            ("network=lab", Err("begin with the network's name")),
            ("lab,ip=10.0.0.5", Err("use address, mac, allow or bandwidth")),
            ("lab,address=10.0.0.5/24", Err("not an IPv4 address")),
            ("lab,address=10.0.0.5,address=10.0.0.6", Err("twice")),
            ("lab,mac=52:54", Err("six pairs")),
            ("lab,allow=10.0.0.5/24", Err("without host bits")),
            ("lab,bandwidth=100", Err("100mbit")),
            ("lab,bandwidth=100MB", Err("100mbit")),
            ("lab,bandwidth=0mbit", Err("100mbit")),
        ] {
            match (super::parse(text), expected) {
                (Ok(nic), Ok(expected)) => assert_eq!(json!(nic), expected, "{text}"),
                (Err(error), Err(part)) => assert!(error.contains(part), "{text}: {error}"),
                (found, _) => panic!("{text}: {found:?}"),
            }
        }
    }
}
