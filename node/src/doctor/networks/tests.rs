//! The files in `rulesets/` were recorded on Debian 12 with `nft --json --terse list ruleset` and `iptables-save`,
//! before and after the remedies below. Real packets had the results that the cases expect. Most entries that filter
//! nothing are left out.

use cli::CheckStatus::{self, Bad, Good, Warning};
use domain::{
    name::Name,
    network::{Namespace, PublicKey},
};

use super::{ruleset::Table, *};

/// The result of a finding, and parts of its text and its remedy.
type Expected<'a> = (CheckStatus, &'a str, &'a str);
const GOOD: Expected<'_> = (Good, "", "");

#[track_caller]
fn check(findings: &[Finding], (verdict, found, remedy): Expected<'_>) {
    let [finding] = findings else { panic!("not one finding: {findings:?}") };
    assert_eq!(finding.verdict, verdict, "{finding:?}");
    assert!(finding.found.contains(found) && finding.remedy.contains(remedy), "{finding:?}");
}

fn tables(name: &str) -> Vec<Table> {
    let path =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("src/doctor/networks/rulesets").join(name);
    let [nft, ipv4] = ["json", "rules"].map(|it| std::fs::read_to_string(path.with_extension(it)));
    assert!(nft.is_ok() || ipv4.is_ok(), "{name}");
    firewall::parse(&nft.unwrap_or("{}".to_owned()), &ipv4.unwrap_or_default(), "").unwrap()
}

#[test]
fn firewall_that_drops_forwarding_is_named_with_its_remedy() {
    let docker =
        "iptables -I DOCKER-USER -i nvo -j ACCEPT && iptables -I DOCKER-USER -o nvo -j ACCEPT";
    let ufw = "ufw route allow in on nvo && ufw route allow out on nvo";
    let firewalld =
        "firewall-cmd --permanent --zone=trusted --add-interface=nvo && firewall-cmd --reload";
    let nft = "nft insert rule inet filter forward iifname nvo accept && \
               nft insert rule inet filter forward oifname nvo accept";
    let iptables = "iptables -I FORWARD -i nvo -j ACCEPT && iptables -I FORWARD -o nvo -j ACCEPT";
    for (name, expected) in [
        ("docker", (Bad, "chain FORWARD of table ip filter drops", docker)),
        // Only outgoing packets are accepted.
        ("docker-half", (Bad, "chain FORWARD of table ip filter drops", docker)),
        ("docker-repaired", GOOD),
        ("ufw", (Bad, "chain FORWARD of table ip filter drops", ufw)),
        ("ufw-repaired", GOOD),
        ("firewalld", (Bad, "chain filter_FWD_public of table inet firewalld drops", firewalld)),
        ("firewalld-repaired", GOOD),
        ("handwritten", (Bad, "chain closed of table inet filter drops", nft)),
        ("handwritten-repaired", GOOD),
        // Only published ports are cut off.
        ("iptables", (Bad, "chain FORWARD of table ip filter drops", iptables)),
        ("iptables-repaired", GOOD),
    ] {
        println!("{name}");
        let guest = Some([10, 200, 0, 5].into());
        check(&firewall::check_forwarding("c", &tables(name), Some("eth0"), guest), expected);
    }
}

#[test]
fn docker_cuts_off_a_bridge_also_when_networks_are_let_through() {
    let remedy = "iptables -I DOCKER-USER -i br0 -o br0 -j ACCEPT";
    let found = "chain FORWARD of table ip filter drops packets of guests on the bridge br0";
    for (name, bridge, expected) in [
        ("docker", "br0", (Bad, found, remedy)),
        ("docker-repaired", "br0", (Bad, found, remedy)),
        ("docker", "docker0", GOOD),
        ("ufw", "br0", (Bad, found, "ufw route allow in on br0 out on br0")),
    ] {
        check(&firewall::check_bridge("c", &tables(name), bridge), expected);
    }
}

#[test]
fn firewall_that_drops_the_tunnels_is_named_with_its_remedy() {
    let firewalld =
        "firewall-cmd --permanent --zone=public --add-port=4790/udp && firewall-cmd --reload";
    let nft = "nft insert rule inet filter input udp dport 4790 accept";
    let iptables = "iptables -I INPUT -p udp --dport 4790 -j ACCEPT";
    for (name, expected) in [
        ("docker", GOOD),
        ("ufw", (Bad, "chain INPUT of table ip filter drops", "ufw allow 4790/udp")),
        ("ufw-repaired", GOOD),
        ("firewalld", (Bad, "chain filter_IN_public of table inet firewalld drops", firewalld)),
        ("firewalld-repaired", GOOD),
        ("handwritten", (Bad, "chain input of table inet filter drops", nft)),
        ("handwritten-repaired", GOOD),
        ("iptables", (Bad, "chain INPUT of table ip filter drops", iptables)),
        ("iptables-repaired", GOOD),
    ] {
        println!("{name}");
        let peers = [(Some([10, 0, 0, 2].into()), Some("eth0"))];
        check(&firewall::check_port("c", &tables(name), 4790, &peers), expected);
    }
}

#[test]
fn rules_for_sources_apply_to_each_peer() {
    for (name, peer, port, verdict) in [
        ("handwritten", "10.0.0.9", 4790, Good),
        ("handwritten", "10.0.0.9", 5001, Bad),
        ("handwritten", "fd00::9", 4790, Bad),
        // A named set may have the peer.
        ("handwritten", "10.0.0.2", 4791, Warning),
        ("handwritten", "unknown", 4790, Warning),
        ("iptables", "10.0.0.9", 4790, Good),
        ("iptables", "10.0.0.2", 4801, Good),
        ("iptables", "fd00::2", 4790, Good),
    ] {
        println!("{name} {peer} {port}");
        let peers = [(peer.parse().ok(), Some("eth0"))];
        check(&firewall::check_port("c", &tables(name), port, &peers), (verdict, "", ""));
    }
}

#[test]
fn route_that_overlaps_a_network_is_found() {
    const USUAL: &str = "0.0.0.0/1 via 10.8.0.1 dev tun0 \n\
                         default via 10.0.0.254 dev eth0 \n\
                         10.0.0.0/24 dev eth0 proto kernel scope link src 10.0.0.1 \n\
                         10.200.0.0/24 via 169.254.47.90 dev nvo proto 110 metric 47900 onlink \n";
    for (line, expected) in [
        ("10.200.1.0/24 dev eth0", GOOD),
        (
            "10.200.0.0/24 via 10.0.0.7 dev eth0",
            (Bad, "via 10.0.0.7", "ip route delete 10.200.0.0/24"),
        ),
        ("blackhole 10.200.0.9", (Bad, "guests in 10.200.0.0/24", "ip route delete 10.200.0.9")),
        ("10.0.0.0/8 dev tun0", (Warning, "10.200.0.0/24 hides", "novacron network create")),
    ] {
        let text = format!("{USUAL}{line}\n");
        let routes = parse_routes(&text);
        check(&check_routes("c", &routes, &["10.200.0.0/24".parse().unwrap()]), expected);
        let devices =
            [[10, 0, 0, 2], [9, 0, 0, 1], [192, 0, 2, 1]].map(|to| device_to(&routes, to.into()));
        assert_eq!(devices, ["eth0", "tun0", "eth0"].map(Some));
    }
}

#[test]
fn problems_and_unreachable_peers_are_reported() {
    let peer = |number: u16| {
        let name = Name::new(&format!("h{number}")).unwrap();
        let endpoint = (number == 2).then(|| ([10, 0, 0, 2], 4790).into());
        (number, Peer { name, key: PublicKey([0; 32]), endpoint, mtu: 1370 })
    };
    let (peers, namespaces) = ([2, 3].map(peer).into(), [(SHARED, Namespace::default())].into());
    let plan = Some(HostNetwork { peers, namespaces, ..HostNetwork::default() });
    let mut observed = Observed { status: Status::default(), plan, port: 4791 };
    for (heard_ms, expected) in [
        (&[(2, 5_000), (3, 0)][..], GOOD),
        (&[(2, 21_000), (3, 0)], (Bad, "1 of 2 other hosts: h2 (10.0.0.2:4790)", "UDP port 4791")),
        (&[(2, 0)], (Bad, "h3 (behind NAT)", "UDP port 4791")),
    ] {
        observed.status.heard_ms = heard_ms.iter().copied().collect();
        check(check_peers("c", &observed).as_slice(), expected);
    }
    check(&check_process("c", &observed), GOOD);
    observed.status.problems.push("cannot open UDP port 4791".to_owned());
    check(&check_process("c", &observed), (Bad, "cannot open UDP port 4791", "retries"));
    observed.plan = None;
    check(&check_process("c", &observed), (Warning, "has no plan", "quorum"));
    assert_eq!(check_peers("c", &observed), None);
}
