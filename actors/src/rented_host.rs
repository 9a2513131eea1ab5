//! The secrets and the scripts with which a rented machine becomes a host.
//!
//! No secret is stored: each is derived from that of the tunnels, so every node has them. The labels are in use on rented
//! machines, and never change.

use std::fmt::Write as _;

use base64::{
    Engine,
    prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD},
};
use domain::{
    State,
    id::{Digest, VmId},
    network::TUNNEL_PORT,
    rented_host::{Line, LineKey, RentedHost, Step},
};
use net_protocol::tunnel::PrivateKey;

use crate::{backup_program::Secrets, gate::TunnelKeys};

/// The path at which a new machine gets the rest of its setup.
pub const SETUP_PATH: &str = "/v1/rented-host-setup";
/// The path at which a rented host gets a program, whose name follows as `?name=`.
pub const PROGRAMS_PATH: &str = "/v1/rented-host-program";
/// The header with a machine's password for one of those paths.
pub const PASSWORD_HEADER: &str = "novacron-host-password";
/// The programs that a rented host gets.
pub const PROGRAMS: &[&str] = &[
    "novacron",
    "novacron-backup",
    "novacron-disk-agent",
    "novacron-driver-libvirt",
    "novacron-guard",
    "novacron-net",
];
/// The script in a node's data directory that brings its end of the line up or down.
pub const LINE_FILE: &str = "line";

/// The start of the lines that the setup prints on the console.
pub(crate) const CONSOLE_MARK: &str = "novacron-host:";
/// The script with which a rented host upgrades its programs.
pub(crate) const PROGRAMS_SCRIPT: &str = "/usr/local/sbin/novacron-programs";

/// With this MTU, the line's packets fit through every cloud's network, and through DSL.
const LINE_MTU: u16 = 1_380;
/// Keeps the mappings of NAT routers, and makes a node dial a machine that has been silent.
const KEEPALIVE_SECONDS: u8 = 10;

/// The files of the package that a rented host needs, with their modes.
const FILES: &[(&str, &str, &str)] = &[
    (
        "/etc/systemd/system/novacron.service",
        "644",
        include_str!("../../packaging/novacron.service"),
    ),
    (
        "/etc/systemd/system/novacron-net.service",
        "644",
        include_str!("../../packaging/novacron-net.service"),
    ),
    (
        "/etc/systemd/system/novacron-guard@.service",
        "644",
        include_str!("../../packaging/novacron-guard@.service"),
    ),
    (
        "/usr/local/sbin/novacron-upgrade-debian",
        "755",
        include_str!("../../packaging/upgrade-debian"),
    ),
];

/// The use of a password.
#[derive(Clone, Copy)]
pub enum Purpose {
    /// [`SETUP_PATH`], until the machine has joined. The user data have this one.
    Setup,
    /// [`PROGRAMS_PATH`].
    Programs,
    /// The join.
    Join,
}

/// Derives the secrets of rented hosts.
pub struct HostSecrets(Vec<u8>);

impl HostSecrets {
    /// Opens the cluster's secret.
    ///
    /// # Errors
    /// A message for users, if the secrets are locked.
    pub fn open(state: &State, secrets: &dyn Secrets) -> Result<HostSecrets, String> {
        secrets.tunnel_secret(state).map(HostSecrets)
    }

    fn derive(&self, label: &str) -> Digest {
        Digest::of(&[&self.0, label.as_bytes()])
    }

    /// The password of a machine.
    #[must_use]
    pub fn password(&self, purpose: Purpose, vm: VmId) -> String {
        let purpose = match purpose {
            Purpose::Setup => "setup",
            Purpose::Programs => "programs",
            Purpose::Join => "join",
        };
        BASE64_URL_SAFE_NO_PAD.encode(self.derive(&format!("host {purpose} {vm}")).as_bytes())
    }

    /// Finds the rented host for which a password opens a path now.
    #[must_use]
    pub fn authenticate<'a>(
        &self,
        state: &'a State,
        purpose: Purpose,
        password: &[u8],
    ) -> Option<&'a RentedHost> {
        let is_open = |row: &RentedHost| match purpose {
            Purpose::Setup | Purpose::Join => row.step == Step::Installing && row.node.is_none(),
            Purpose::Programs => row.step < Step::Deleting,
        };

        // Comparing hashes takes a time that says nothing about the password.
        let presented = Digest::sha256(password);
        let mut rows = state.rented_hosts.values().map(|row| &**row).filter(|row| is_open(row));
        rows.find(|row| Digest::sha256(self.password(purpose, row.vm).as_bytes()) == presented)
    }

    fn key(&self, key: LineKey) -> PrivateKey {
        let label = match key {
            LineKey::Node(node) => format!("line node {node}"),
            LineKey::Setup(vm) => format!("line setup {vm}"),
            LineKey::Machine(vm) => format!("line machine {vm}"),
        };
        PrivateKey(*self.derive(&label).as_bytes())
    }

    /// Renders the script that brings one end of the line up.
    pub(crate) fn line_script(&self, line: &Line) -> String {
        let mut peers = String::new();
        for peer in &line.peers {
            let key = BASE64_STANDARD.encode(TunnelKeys::public(self.key(peer.key)).0);
            let allowed = join(&peer.addresses, ",");
            _ = writeln!(peers, "[Peer]\nPublicKey={key}\nAllowedIPs={allowed}");
            if let Some(endpoint) = peer.endpoint {
                _ = writeln!(peers, "Endpoint={endpoint}\nPersistentKeepalive={KEEPALIVE_SECONDS}");
            }
        }

        // The name is unique on the machine, because `wireguard-go` names its socket after the device.
        let (owner, port, own) = match line.key {
            LineKey::Node(node) => (node.to_string(), 0, String::new()),
            LineKey::Setup(vm) | LineKey::Machine(vm) => {
                (vm.to_string(), TUNNEL_PORT, line.address.to_string())
            }
        };
        let device =
            format!("nvl{}", &self.derive(&format!("line device {owner}")).to_string()[..8]);

        let values = [
            ("device", device),
            ("port", port.to_string()),
            ("key", BASE64_STANDARD.encode(self.key(line.key).0)),
            ("mtu", LINE_MTU.to_string()),
            ("own", own),
            ("address", line.address.to_string()),
            ("routes", join(line.peers.iter().flat_map(|peer| &peer.addresses), " ")),
            ("sources", join(&line.sources, " ")),
            ("peers", peers),
        ];
        render(include_str!("rented_host/line.sh"), &values)
    }

    /// Renders a machine's user data. They have only what stays, since a retry must send the same bytes.
    fn launch_script(&self, row: &RentedHost, needs_kvm: bool) -> String {
        let values = [
            ("mark", CONSOLE_MARK.to_owned()),
            ("needs_kvm", needs_kvm.to_string()),
            ("port", TUNNEL_PORT.to_string()),
            ("header", PASSWORD_HEADER.to_owned()),
            ("setup_path", SETUP_PATH.to_owned()),
            ("setup_key", self.password(Purpose::Setup, row.vm)),
            ("line", self.line_script(&row.setup_line())),
        ];
        render(include_str!("rented_host/launch.sh"), &values)
    }

    /// Renders the rest of a machine's setup. `token` is its join token.
    #[must_use]
    pub fn setup_script(&self, state: &State, row: &RentedHost, token: &str) -> String {
        let mut files = String::new();
        for (path, mode, content) in FILES {
            _ = writeln!(files, "install -m {mode} /dev/stdin {path} <<'FILE'\n{content}FILE");
        }

        let values = [
            ("header", PASSWORD_HEADER.to_owned()),
            ("programs_path", PROGRAMS_PATH.to_owned()),
            ("programs_key", self.password(Purpose::Programs, row.vm)),
            ("programs", PROGRAMS.join(" ")),
            ("token", token.to_owned()),
            ("name", row.name.to_string()),
            ("address", row.address().to_string()),
            ("line", self.line_script(&state.lasting_line(row))),
            ("files", files),
        ];
        render(include_str!("rented_host/setup.sh"), &values)
    }
}

/// Returns the script with which a VM's machine is launched, if it is that of a rented host.
pub(crate) fn launch_script(
    state: &State,
    vm: VmId,
    secrets: &dyn Secrets,
) -> Option<Result<String, String>> {
    let row = state.rented_hosts.get(&vm)?;
    let is_simulated =
        state.provider_named(&row.provider).is_some_and(|it| it.kind.as_str() == "simulator");
    Some(HostSecrets::open(state, secrets).map(|secrets| secrets.launch_script(row, !is_simulated)))
}

fn join(items: impl IntoIterator<Item = impl ToString>, separator: &str) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(separator)
}

/// Fills in a script. Names, addresses and Base64 have no character that a shell would interpret.
fn render(script: &str, values: &[(&str, String)]) -> String {
    let fill = |script: String, (name, value): &(&str, String)| {
        script.replace(&format!("@{name}@"), value)
    };
    values.iter().fold(script.to_owned(), fill)
}
