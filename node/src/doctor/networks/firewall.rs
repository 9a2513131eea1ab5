//! Finds the chains of other programs that drop guests' packets or those of the tunnels.

use std::net::IpAddr;

use anyhow::{Context, Result};
use cli::Finding;
use net_protocol::HOST_DEVICE;

use super::{
    iptables, nftables,
    ruleset::{Dropped, Packet, Table},
};

/// Returns the tables of other programs. The arguments are the outputs of `nft --json list ruleset`, `iptables-save`
/// and `ip6tables-save`.
pub(super) fn parse(nft: &str, ipv4: &str, ipv6: &str) -> Result<Vec<Table>> {
    let saved = [iptables::parse("iptables", ipv4), iptables::parse("ip6tables", ipv6)];
    let mut tables = nftables::parse(nft).context("cannot read the output of nft")?;
    tables.retain(|table| {
        let is_same = |it: &Table| (&it.family, &it.name) == (&table.family, &table.name);
        table.name != "novacron" && !saved.iter().flatten().any(is_same)
    });
    tables.extend(saved.into_iter().flatten());
    Ok(tables)
}

/// Checks the ways in and out. `device` leads to the outside, and `guest` is an address of a network.
pub(super) fn check_forwarding(
    check: &str,
    tables: &[Table],
    device: Option<&str>,
    guest: Option<IpAddr>,
) -> Vec<Finding> {
    let outgoing = Packet {
        hook: "forward",
        in_device: Some(HOST_DEVICE),
        out_device: device,
        is_ipv6: false,
        source: guest,
        destination: None,
        protocol: "tcp",
        port: None,
        states: &["new"],
    };
    let incoming = Packet {
        in_device: device,
        out_device: Some(HOST_DEVICE),
        source: None,
        destination: guest,
        states: &["new", "dnat"],
        ..outgoing
    };
    let reply = Packet { states: &["established", "snat"], ..incoming };
    let what = "packets between guests and the outside";
    findings(check, tables, &[outgoing, reply, incoming], what, forwarding_remedy)
}

/// Checks the way from one port of a bridge to another.
pub(super) fn check_bridge(check: &str, tables: &[Table], bridge: &str) -> Vec<Finding> {
    let packet = Packet {
        hook: "forward",
        in_device: Some(bridge),
        out_device: Some(bridge),
        is_ipv6: false,
        source: None,
        destination: None,
        protocol: "tcp",
        port: None,
        states: &["new"],
    };
    let what = format!("packets of guests on the bridge {bridge}");
    findings(check, tables, &[packet], &what, |dropped| bridge_remedy(dropped, bridge))
}

/// Checks the tunnels' port. `peers` has each peer's address, and the device that leads to it.
pub(super) fn check_port(
    check: &str,
    tables: &[Table],
    port: u16,
    peers: &[(Option<IpAddr>, Option<&str>)],
) -> Vec<Finding> {
    let packets = peers.iter().map(|&(source, in_device)| Packet {
        hook: "input",
        in_device,
        out_device: Some(""),
        is_ipv6: source.is_some_and(|address| address.is_ipv6()),
        source,
        destination: None,
        protocol: "udp",
        port: Some(port),
        states: &["new"],
    });
    let what = format!("packets from other hosts to UDP port {port}");
    findings(check, tables, &packets.collect::<Vec<_>>(), &what, |it| port_remedy(it, port))
}

/// Returns a finding for each base chain that drops one of the packets.
fn findings(
    check: &str,
    tables: &[Table],
    packets: &[Packet<'_>],
    what: &str,
    remedy: impl Fn(&Dropped<'_>) -> String,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    for table in tables {
        let mut drops: Vec<_> = packets.iter().flat_map(|packet| table.drops(packet)).collect();
        drops.sort_by_key(|it| (it.base_chain, !it.is_certain));
        drops.dedup_by_key(|it| it.base_chain);
        findings.extend(drops.iter().map(|it| {
            let place = format!("chain {} of table {} {}", it.chain, table.family, table.name);
            if it.is_certain {
                return Finding::bad(check, format!("{place} drops {what}"), remedy(it));
            }
            let found = format!("{place} drops {what}, unless one of its rules accepts them");
            Finding::warning(check, found, remedy(it))
        }));
    }
    if findings.is_empty() {
        findings.push(Finding::good(check, format!("no firewall was found to drop {what}")));
    }
    findings
}

/// The program that keeps a table. Its own commands survive a reload and a reboot.
enum Owner {
    Firewalld,
    Ufw,
    Other,
}

fn owner(table: &Table) -> Owner {
    if table.name == "firewalld" || table.chains.contains_key("INPUT_ZONES") {
        Owner::Firewalld
    } else if table.chains.keys().any(|chain| chain.ends_with("-user-input")) {
        Owner::Ufw
    } else {
        Owner::Other
    }
}

fn forwarding_remedy(dropped: &Dropped<'_>) -> String {
    match owner(dropped.table) {
        Owner::Firewalld => format!(
            "firewall-cmd --permanent --zone=trusted --add-interface={HOST_DEVICE} && firewall-cmd --reload"
        ),
        Owner::Ufw => {
            format!("ufw route allow in on {HOST_DEVICE} && ufw route allow out on {HOST_DEVICE}")
        }
        Owner::Other => accept(
            dropped.table,
            forwarding_chain(dropped),
            &device_matches(dropped.table, HOST_DEVICE),
        ),
    }
}

fn bridge_remedy(dropped: &Dropped<'_>, bridge: &str) -> String {
    match owner(dropped.table) {
        Owner::Firewalld => {
            "firewall-cmd --permanent --add-forward && firewall-cmd --reload".to_owned()
        }
        Owner::Ufw => format!("ufw route allow in on {bridge} out on {bridge}"),
        Owner::Other => accept(
            dropped.table,
            forwarding_chain(dropped),
            &[device_matches(dropped.table, bridge).join(" ")],
        ),
    }
}

/// The chain for an admin's own rules. Docker rewrites the base chain.
fn forwarding_chain<'a>(dropped: &Dropped<'a>) -> &'a str {
    if dropped.table.chains.contains_key("DOCKER-USER") {
        "DOCKER-USER"
    } else {
        dropped.base_chain
    }
}

/// The matches for packets that come in through a device, and for those that go out.
fn device_matches(table: &Table, device: &str) -> [String; 2] {
    let options = if table.program == "nft" { ["iifname", "oifname"] } else { ["-i", "-o"] };
    options.map(|option| format!("{option} {device}"))
}

fn port_remedy(dropped: &Dropped<'_>, port: u16) -> String {
    match owner(dropped.table) {
        Owner::Firewalld => {
            let zone = dropped.chain.strip_prefix("filter_IN_");
            let zone = zone.map(|zone| format!(" --zone={zone}")).unwrap_or_default();
            format!("firewall-cmd --permanent{zone} --add-port={port}/udp && firewall-cmd --reload")
        }
        Owner::Ufw => format!("ufw allow {port}/udp"),
        Owner::Other => {
            let options =
                if dropped.table.program == "nft" { "udp dport" } else { "-p udp --dport" };
            accept(dropped.table, dropped.base_chain, &[format!("{options} {port}")])
        }
    }
}

/// Returns the commands that put an accepting rule for each match at the start of a chain.
fn accept(table: &Table, chain: &str, matches: &[String]) -> String {
    let Table { program, family, name, .. } = table;
    let commands = matches.iter().map(|matched| match *program {
        "nft" => format!("nft insert rule {family} {name} {chain} {matched} accept"),
        _ => format!("{program} -I {chain} {matched} -j ACCEPT"),
    });
    format!(
        "{}; also add that to the rules loaded at boot",
        commands.collect::<Vec<_>>().join(" && ")
    )
}
