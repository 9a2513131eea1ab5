//! Checks `novacron-net`, and what it needs of the machine: programs, kernel features, routes and an open firewall.

mod bridges;
mod firewall;
mod iptables;
mod nftables;
mod ruleset;
#[cfg(test)]
mod tests;

use std::{
    io::ErrorKind,
    net::{IpAddr, Ipv4Addr},
    path::Path,
    time::{Duration, Instant},
};

use anyhow::Result;
use cli::Finding;
use domain::network::{HostNetwork, Peer, Prefix, SHARED};
use net_protocol::{Client, Error, HOST_DEVICE, Status};

use crate::{
    config::{Config, NETWORK_SOCKET},
    systemd::output,
};

const DEFAULT_PORT: u16 = 4790;
const TIMEOUT: Duration = Duration::from_secs(10);
/// Hosts send a heartbeat every 5 s.
const FIRST_HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(6);
/// Four heartbeats.
const SILENCE_MAX_MS: u64 = 20_000;

const RUN_AS_ROOT: &str = "run this as root, with the packages iproute2 and nftables installed";

/// Each program, and its Debian package.
const PROGRAMS: [(&str, &str); 3] =
    [("nft", "nftables"), ("wg", "wireguard-tools"), ("conntrack", "conntrack")];

/// Kernel modules, and a command that needs them.
const MODULES: [(&str, &str); 3] = [
    ("veth", "ip link add type veth"),
    ("vxlan", "ip link add probe type vxlan id 1 dstport 1"),
    (
        "nf_tables nft_chain_nat nft_ct nft_fib_inet nft_limit nft_masq nft_socket",
        "nft add table inet t ; add chain inet t in { type nat hook prerouting priority 0 ; } ; \
         add chain inet t out { type nat hook postrouting priority 0 ; } ; add rule inet t out masquerade ; \
         add rule inet t in ct state new limit rate 1/second socket transparent 0 fib daddr type local",
    ),
];

/// The responses of `novacron-net`.
struct Observed {
    status: Status,
    plan: Option<HostNetwork>,
    port: u16,
}

pub(super) async fn check(config: &Config) -> Vec<Finding> {
    let mut findings = Vec::new();
    for host in &config.host {
        let check = format!("host.{}.network", host.name.get_ref());
        match &host.network_socket {
            Some(socket) => findings.extend(check_host(&check, socket).await),
            None if host.driver.get_ref() == "libvirt" => findings.push(Finding::warning(
                &check,
                "host.network_socket is not set, so this host runs no VMs on networks that span hosts",
                format!("run novacron-net, and set it to \"{NETWORK_SOCKET}\"; see docs/start/install.md"),
            )),
            None => {}
        }
        if host.driver.get_ref() == "libvirt" {
            findings.extend(bridges::check(&format!("{check}.bridges")).await);
        }
    }
    findings
}

async fn check_host(check: &str, socket: &Path) -> Vec<Finding> {
    let client = Client { socket: socket.to_owned(), timeout: TIMEOUT };
    let observed = tokio::task::spawn_blocking(move || await_heartbeats(&client)).await;
    let observed = match observed.unwrap_or_else(|error| Err(Error::Failed(error.to_string()))) {
        Ok(observed) => observed,
        Err(error) => return vec![no_response(check, &error)],
    };
    let mut findings = check_process(check, &observed);
    findings.extend(check_programs(&format!("{check}.programs")).await);
    findings.extend(check_kernel(&format!("{check}.kernel")).await);
    findings.extend(check_peers(&format!("{check}.peers"), &observed));
    findings.extend(check_machine(check, &observed).await.unwrap_or_else(|error| {
        vec![Finding::skipped(&format!("{check}.forwarding"), format!("{error:#}"), RUN_AS_ROOT)]
    }));
    findings
}

/// Observes until each peer was heard once, or the timeout expires. A host that has just joined needs a few seconds.
fn await_heartbeats(client: &Client) -> Result<Observed, Error> {
    let started = Instant::now();
    loop {
        let observed = observe(client)?;
        let has_heard_all =
            observed.peers().all(|(number, _)| observed.status.heard_ms.contains_key(number));
        if has_heard_all || started.elapsed() > FIRST_HEARTBEAT_TIMEOUT {
            return Ok(observed);
        }
        std::thread::sleep(FIRST_HEARTBEAT_TIMEOUT / 24);
    }
}

fn observe(client: &Client) -> Result<Observed, Error> {
    let (status, plan) = (client.status()?, client.plan()?);
    // Before the first plan, this call might create the host's key.
    let link = plan.as_ref().and_then(|_| client.link(Ipv4Addr::UNSPECIFIED.into()).ok());
    Ok(Observed { status, plan, port: link.map_or(DEFAULT_PORT, |link| link.port) })
}

fn no_response(check: &str, error: &Error) -> Finding {
    const RESTART: &str =
        "systemctl restart novacron-net; if it fails, `journalctl -u novacron-net` says why";
    let Error::Unreachable(socket, cause) = error else {
        return Finding::bad(check, error.to_string(), RESTART);
    };
    let socket = socket.display();
    if cause.kind() == ErrorKind::PermissionDenied {
        return Finding::skipped(check, format!("{socket}: {cause}"), "run this as root");
    }
    if cause.kind() == ErrorKind::NotFound {
        let found = format!(
            "novacron-net has not been started at {socket}, so no VM on a network starts here"
        );
        let remedy =
            "systemctl enable --now novacron-net; see \"Networks\" in docs/start/install.md";
        return Finding::warning(check, found, remedy);
    }
    let found = format!(
        "novacron-net does not respond at {socket}, so guests have no DHCP or DNS: {cause}"
    );
    Finding::bad(check, found, RESTART)
}

fn check_process(check: &str, observed: &Observed) -> Vec<Finding> {
    if observed.plan.is_none() {
        let remedy = "the node sends one when it runs and has a quorum";
        return vec![Finding::warning(check, "novacron-net responds, but has no plan", remedy)];
    }
    if observed.status.problems.is_empty() {
        return vec![Finding::good(check, "novacron-net responds, and its plan is in effect")];
    }
    let remedy = "remove the cause; novacron-net retries by itself";
    observed.status.problems.iter().map(|problem| Finding::bad(check, problem, remedy)).collect()
}

async fn is_installed(program: &str) -> bool {
    output(program, &["--version"], TIMEOUT).await.is_ok()
}

async fn check_programs(check: &str) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (program, package) in PROGRAMS {
        if !is_installed(program).await {
            let found = format!("the program {program} is missing");
            findings.push(Finding::bad(check, found, format!("apt install {package}")));
        }
    }
    if findings.is_empty() {
        findings.push(Finding::good(check, "nft, wg and conntrack are installed"));
    }
    findings
}

/// Runs a command in a network namespace that ends with it. The kernel may load modules for it.
async fn probe(command: &str) -> Result<String> {
    let arguments: Vec<&str> = ["--net"].into_iter().chain(command.split_whitespace()).collect();
    output("unshare", &arguments, TIMEOUT).await
}

async fn check_kernel(check: &str) -> Vec<Finding> {
    for command in ["ip link", "nft --version"] {
        if let Err(error) = probe(command).await {
            return vec![Finding::skipped(check, format!("{error:#}"), RUN_AS_ROOT)];
        }
    }
    let mut findings = Vec::new();
    for (modules, command) in MODULES {
        if probe(command).await.is_err() {
            let remedy =
                format!("modprobe --all {modules}; after an upgrade of the kernel, reboot");
            findings.push(Finding::bad(
                check,
                format!("the kernel lacks a module: {modules}"),
                remedy,
            ));
        }
    }
    if probe("ip link add probe type wireguard").await.is_err() {
        findings.push(if is_installed("wireguard-go").await {
            let found = "the kernel has no WireGuard, so wireguard-go encrypts, which is slower";
            Finding::warning(check, found, "use a kernel with the module wireguard")
        } else {
            let found = "the kernel has no WireGuard, and wireguard-go is missing";
            Finding::bad(check, found, "modprobe wireguard, or apt install wireguard-go")
        });
    }
    if findings.is_empty() {
        findings.push(Finding::good(check, "the kernel has veth, VXLAN, nftables and WireGuard"));
    }
    findings
}

impl Observed {
    fn peers(&self) -> impl Iterator<Item = (&u16, &Peer)> {
        self.plan.iter().flat_map(|plan| &plan.peers)
    }

    fn unreachable_peers(&self) -> Vec<&Peer> {
        let is_silent =
            |number| self.status.heard_ms.get(number).is_none_or(|ms| *ms > SILENCE_MAX_MS);
        self.peers().filter(|(number, _)| is_silent(*number)).map(|(_, peer)| peer).collect()
    }

    /// The prefixes that the host routes to its guests.
    fn prefixes(&self) -> Vec<Prefix> {
        let shared = self.plan.as_ref().and_then(|plan| plan.namespaces.get(&SHARED));
        shared.iter().flat_map(|it| &it.prefixes).copied().filter(|it| it.is_ipv4()).collect()
    }
}

/// Returns `None` if there is no other host.
fn check_peers(check: &str, observed: &Observed) -> Option<Finding> {
    const NAMES_MAX: usize = 10;
    let (count, unreachable) = (observed.peers().count(), observed.unreachable_peers());
    if unreachable.is_empty() {
        let found = format!("the tunnels to all other hosts work: {count}");
        return (count > 0).then(|| Finding::good(check, found));
    }
    let names = unreachable.iter().take(NAMES_MAX).map(|peer| match peer.endpoint {
        Some(endpoint) => format!("{} ({endpoint})", peer.name),
        None => format!("{} (behind NAT)", peer.name),
    });
    let names = names.collect::<Vec<_>>().join(", ");
    let found = format!("no heartbeat from {} of {count} other hosts: {names}", unreachable.len());
    let remedy = format!(
        "unless those hosts are off, open UDP port {} between the hosts in both directions, also for packets as large as \
         the MTU; run `novacron doctor` on them too",
        observed.port
    );
    Some(Finding::bad(check, found, remedy))
}

/// A line of `ip route`.
struct Route<'a> {
    line: &'a str,
    prefix: Prefix,
    device: Option<&'a str>,
}

/// Parses the output of `ip -4 route`, without the routes to the guests.
fn parse_routes(text: &str) -> Vec<Route<'_>> {
    let routes = text.lines().filter_map(|line| {
        // A type such as `blackhole` may come first.
        let start = line.split(' ').take(2).map(|word| word.replace("default", "0.0.0.0/0"));
        let prefix = start.filter_map(|word| word.parse().ok()).next()?;
        let device = line.split(' ').skip_while(|word| *word != "dev").nth(1);
        (device != Some(HOST_DEVICE)).then_some(Route { line: line.trim(), prefix, device })
    });
    routes.collect()
}

fn device_to<'a>(routes: &[Route<'a>], address: IpAddr) -> Option<&'a str> {
    // `ip` lists the lowest metric first, and `max_by_key` takes the last of equals.
    let matching = routes.iter().rev().filter(|route| route.prefix.contains(address));
    matching.max_by_key(|route| route.prefix.length())?.device
}

fn check_routes(check: &str, routes: &[Route<'_>], prefixes: &[Prefix]) -> Vec<Finding> {
    const MOVE: &str = "move the VMs to a network with another prefix: novacron network create NAME --prefix PREFIX";
    // A VPN replaces the default route with its two halves.
    let routes = routes.iter().filter(|route| route.prefix.length() > 1);
    let overlaps = routes.filter_map(|Route { line, prefix: routed, .. }| {
        let prefix = prefixes.iter().find(|prefix| prefix.overlaps(*routed))?;
        Some(if prefix.contains(*routed) {
            let found =
                format!("the route `{line}` takes packets for guests in {prefix} elsewhere");
            Finding::bad(check, found, format!("ip route delete {routed}; if it is needed, {MOVE}"))
        } else {
            let found = format!("the network {prefix} hides these addresses of the route `{line}`");
            Finding::warning(check, found, format!("nothing if they are unused there; else {MOVE}"))
        })
    });
    let mut findings: Vec<Finding> = overlaps.collect();
    if findings.is_empty() {
        findings.push(Finding::good(check, "no route of this host overlaps a network"));
    }
    findings
}

async fn read_tables() -> Result<Vec<ruleset::Table>> {
    let nft = output("nft", &["--json", "--terse", "list", "ruleset"], TIMEOUT).await?;
    // These programs are optional.
    let ipv4 = output("iptables-save", &[], TIMEOUT).await.unwrap_or_default();
    let ipv6 = output("ip6tables-save", &[], TIMEOUT).await.unwrap_or_default();
    firewall::parse(&nft, &ipv4, &ipv6)
}

/// Checks the routes and firewalls of other programs.
async fn check_machine(check: &str, observed: &Observed) -> Result<Vec<Finding>> {
    let routes = output("ip", &["-4", "route"], TIMEOUT).await?;
    let (routes, tables) = (parse_routes(&routes), read_tables().await?);
    let (prefixes, outside) =
        (observed.prefixes(), device_to(&routes, Ipv4Addr::UNSPECIFIED.into()));
    let mut findings = check_routes(&format!("{check}.routes"), &routes, &prefixes);
    let guest = prefixes.first().map(|prefix| prefix.last());
    let forwarding = format!("{check}.forwarding");
    findings.extend(firewall::check_forwarding(&forwarding, &tables, outside, guest));

    // Heartbeats that arrive prove more than the rules do.
    let addresses = observed.unreachable_peers().into_iter().map(|peer| Some(peer.endpoint?.ip()));
    let way_from = |ip: Option<IpAddr>| (ip, ip.map_or(outside, |ip| device_to(&routes, ip)));
    let mut peers: Vec<_> = addresses.map(way_from).collect();
    if observed.peers().next().is_none() {
        peers.push(way_from(None));
    }
    if !peers.is_empty() {
        findings.extend(firewall::check_port(
            &format!("{check}.port"),
            &tables,
            observed.port,
            &peers,
        ));
    }
    Ok(findings)
}
