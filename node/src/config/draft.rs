//! The configuration that `novacron init` and `join` write for a machine that has none.

use std::{
    fmt::Write as _,
    net::{IpAddr, SocketAddr},
    path::PathBuf,
};

use domain::name::Name;

use super::NETWORK_SOCKET;

/// The data directory in a generated configuration. The guard's unit uses the same path.
const DATA_DIRECTORY: &str = "/var/lib/novacron";
/// With longer names, the paths of QEMU's sockets exceed the kernel's limit.
const LIBVIRT_NAME_MAX: usize = 24;

/// The start of a generated file, by which it is recognised.
pub(super) const HEADER: &str = "# Configuration of this NovaCron node.";

/// The values of a generated configuration.
#[derive(Clone, Debug)]
pub struct Draft {
    /// The cluster's name.
    pub cluster: Name,
    /// The node's name, and its host's.
    pub node: Name,
    /// The address at which other nodes and clients reach this machine.
    pub address: IpAddr,
    /// The API port. The peer port is the next one.
    pub port: u16,
    /// Determines the `[[host]]` section.
    pub hypervisor: Hypervisor,
    /// The machine's memory, MiB.
    pub memory_mib: u64,
}

/// Returns the memory that a new host keeps for its kernel, the node and the overhead of QEMU: 1 GiB and 5 %, but at
/// most half of it.
fn reserved_memory_mib(memory_mib: u64) -> u64 {
    (1_024 + memory_mib / 20).min(memory_mib / 2)
}

/// The hypervisor of a generated configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hypervisor {
    /// No host: the node only votes and serves the API.
    None,
    /// VMs are only simulated.
    Simulator,
    /// QEMU through libvirt.
    Libvirt {
        /// The driver's program, when it is not beside `novacron`.
        program: Option<PathBuf>,
        /// Whether the kernel accelerates guests.
        kvm: bool,
        /// Whether a guard runs as a service.
        guard: bool,
        /// Whether the node sets up TLS for migration.
        managed_tls: bool,
        /// Whether `novacron-net` runs as a service.
        networks: bool,
    },
}

impl Draft {
    /// Renders the configuration as TOML.
    ///
    /// # Errors
    /// If the host's name is not possible for a libvirt host.
    pub fn text(&self) -> Result<String, String> {
        let Draft { cluster, node, address, port, hypervisor, memory_mib } = self;
        let [api, peer] =
            [*port, port.saturating_add(1)].map(|port| SocketAddr::new(*address, port));
        let mut text = format!(
            "{HEADER} Check it with `novacron config check`; changes take effect after\n\
             # `systemctl restart novacron`.\n\n\
             [cluster]\nname = \"{cluster}\"\n\n\
             [node]\nname = \"{node}\"\ndata_directory = \"{DATA_DIRECTORY}\"\n\
             # Address at which other nodes reach this one.\npeer_address = \"{peer}\"\n\
             # Address at which clients reach this node.\napi_address = \"{api}\"\n\n"
        );
        let host = format!("[[host]]\nname = \"{node}\"\ndriver = ");
        let reserve = format!("reserved_memory_mib = {}", reserved_memory_mib(*memory_mib));
        let network = format!("network_socket = \"{NETWORK_SOCKET}\"");
        match hypervisor {
            Hypervisor::None => {
                text.push_str(
                    "# No VMs run on this machine. To run some, install libvirt and novacron-driver-libvirt, uncomment the lines\n\
                     # below and restart the node.\n",
                );
                let section =
                    format!("{host}\"libvirt\"\n{reserve}\nmanaged_tls = true\n{network}");
                for line in section.lines() {
                    let _ = writeln!(text, "# {line}");
                }
            }
            Hypervisor::Simulator => {
                let _ = writeln!(text, "# VMs on this host are simulated.\n{host}\"simulator\"");
            }
            Hypervisor::Libvirt { program, kvm, guard, managed_tls, networks } => {
                check_libvirt_name(node)?;
                let _ = writeln!(text, "# VMs run on this machine.\n{host}\"libvirt\"");
                let _ = writeln!(text, "# Memory that VMs do not get, MiB.\n{reserve}");
                if let Some(program) = program {
                    let _ = writeln!(text, "program = {:?}", program.display().to_string());
                }
                if !kvm {
                    text.push_str(
                        "# /dev/kvm was missing, so guests are emulated, which is slow. Remove this line once it exists.\n\
                         virt_type = \"qemu\"\n",
                    );
                }
                if *managed_tls {
                    text.push_str(
                        "# For migration, the node keeps libvirt's certificates in /etc/pki and opens its TLS port.\n\
                         managed_tls = true\n",
                    );
                }
                if *guard {
                    let _ = writeln!(
                        text,
                        "# The service novacron-guard@{node} ends guests when this host is unreachable, so that they can\n\
                         # start elsewhere.\nguard = \"/run/novacron/{node}.sock\""
                    );
                }
                if *networks {
                    let comment = "# The service novacron-net connects guests across hosts.";
                    let _ = writeln!(text, "{comment}\n{network}");
                }
            }
        }
        Ok(text)
    }
}

fn check_libvirt_name(name: &Name) -> Result<(), String> {
    if name.as_str().len() > LIBVIRT_NAME_MAX {
        return Err(format!(
            "{name} is too long as the name of a libvirt host; choose one of at most \
             {LIBVIRT_NAME_MAX} characters with --node"
        ));
    }
    if format!("/run/novacron/{name}.sock") == NETWORK_SOCKET {
        return Err(format!(
            "the guard of a host named {name} would have the socket of novacron-net; choose another name with --node"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Config, VirtType};

    #[test]
    fn generated_configuration_is_valid() {
        let check = |node: &str, address: &str, hypervisor: Hypervisor| {
            let (cluster, node) = (Name::new("prod").unwrap(), Name::new(node).unwrap());
            let address = address.parse().unwrap();
            let draft = Draft { cluster, node, address, port: 7400, hypervisor, memory_mib: 8_192 };
            let text = draft.text()?;
            // No trailing whitespace, and at most 120 columns.
            assert!(
                text.lines().all(|line| line == line.trim_end() && line.len() <= 120),
                "{text}"
            );
            Ok::<_, String>(Config::parse(&text).unwrap_or_else(|error| panic!("{error}\n{text}")))
        };
        let libvirt = |kvm, guard| Hypervisor::Libvirt {
            program: None,
            kvm,
            guard,
            managed_tls: guard,
            networks: guard,
        };

        let config = check("n1", "127.0.0.1", Hypervisor::None).unwrap();
        assert!(config.host.is_empty());
        assert_eq!(config.node.api_address.get_ref(), "127.0.0.1:7400");
        assert_eq!(config.node.peer_address.get_ref(), "127.0.0.1:7401");

        let config = check("n1", "::1", Hypervisor::Simulator).unwrap();
        assert_eq!(config.node.api_address.get_ref(), "[::1]:7400");
        assert_eq!(config.host[0].driver.get_ref(), "simulator");

        let config = check("web-1", "127.0.0.1", libvirt(true, true)).unwrap();
        let host = &config.host[0];
        assert_eq!((host.name.get_ref().as_str(), host.virt_type), ("web-1", VirtType::Kvm));
        assert_eq!(host.guard, Some("/run/novacron/web-1.sock".into()));
        assert_eq!(host.migration_uri.as_deref(), Some("qemu+tls://127.0.0.1/system"));

        let program = Some(PathBuf::from("/opt/a \"b\"/driver"));
        let slow = Hypervisor::Libvirt {
            program: program.clone(),
            kvm: false,
            guard: false,
            managed_tls: false,
            networks: true,
        };
        let config = check("n1", "127.0.0.1", slow).unwrap();
        let host = &config.host[0];
        assert_eq!((&host.program, host.virt_type, &host.guard), (&program, VirtType::Qemu, &None));
        assert_eq!(host.network_socket, Some(NETWORK_SOCKET.into()));

        let long = "n".repeat(LIBVIRT_NAME_MAX + 1);
        assert!(check(&long, "127.0.0.1", Hypervisor::None).is_ok());
        for name in [long.as_str(), "net"] {
            assert!(check(name, "127.0.0.1", libvirt(true, true)).unwrap_err().contains("--node"));
        }
    }
}
