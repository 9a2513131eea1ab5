//! Detects the machine's name, address, memory and hypervisor for a new configuration.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, TcpListener, UdpSocket},
    path::{Path, PathBuf},
};

use domain::name::Name;

use super::draft::Hypervisor;

const DRIVER: &str = "novacron-driver-libvirt";

/// Derives a node name from the machine's host name.
///
/// # Errors
/// If the host name has no usable characters.
pub fn name() -> Result<Name, String> {
    let system = rustix::system::uname();
    let hostname = system.nodename().to_string_lossy();
    node_name_from(&hostname).ok_or_else(|| {
        format!("this machine's host name, {hostname:?}, cannot be used as a node name; choose one with --node NAME")
    })
}

/// Returns the first label of a host name in lower case, with invalid characters replaced by `-`.
fn node_name_from(hostname: &str) -> Option<Name> {
    let first = hostname.trim().split('.').next().unwrap_or_default();
    let sanitize = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '-' };
    let text: String = first.chars().map(sanitize).take(63).collect();
    Name::new(text.trim_matches('-')).ok()
}

/// Returns the source address of the default route.
///
/// # Errors
/// If there is no default route.
pub fn address() -> Result<IpAddr, String> {
    // Addresses reserved for documentation use the default route. Nothing is sent: connecting a UDP socket only makes
    // the kernel choose a source address.
    let ipv4 = source_address(Ipv4Addr::UNSPECIFIED.into(), Ipv4Addr::new(192, 0, 2, 1).into());
    let ipv6 = || {
        let remote = Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1);
        source_address(Ipv6Addr::UNSPECIFIED.into(), remote.into())
    };
    ipv4.or_else(|_| ipv6()).map_err(|_| {
        "cannot determine this machine's address, since it has no default route; give the address at which the other \
         nodes reach it with --address IP"
            .to_owned()
    })
}

fn source_address(any: IpAddr, remote: IpAddr) -> std::io::Result<IpAddr> {
    let socket = UdpSocket::bind((any, 0))?;
    socket.connect((remote, 9))?;
    Ok(socket.local_addr()?.ip())
}

/// Checks that an address given by the user belongs to this machine.
///
/// # Errors
/// If the address is unspecified or cannot be bound.
pub fn check_address(address: IpAddr) -> Result<(), String> {
    let remedy = "use one that `ip address` lists";
    if address.is_unspecified() {
        return Err(format!("--address {address}: other machines cannot connect to it; {remedy}"));
    }
    TcpListener::bind((address, 0)).map(drop).map_err(|error| {
        if error.kind() == std::io::ErrorKind::AddrNotAvailable {
            format!("--address {address}: it is not an address of this machine; {remedy}")
        } else {
            format!("--address {address}: {error}")
        }
    })
}

/// Returns this machine's memory, MiB.
#[must_use]
pub fn memory_mib() -> u64 {
    let system = rustix::system::sysinfo();
    let bytes = u128::from(system.totalram) * u128::from(system.mem_unit);
    u64::try_from(bytes >> 20).unwrap_or(u64::MAX)
}

/// Detects libvirt and its driver.
///
/// # Errors
/// If the driver is not installed or libvirt is not running.
pub fn hypervisor() -> Result<Hypervisor, String> {
    let program = find_driver().ok_or_else(|| format!("{DRIVER} is not installed"))?;
    if !crate::doctor::LIBVIRT_SOCKETS.iter().any(|socket| Path::new(socket).exists()) {
        return Err("libvirt is not running on this machine".to_owned());
    }
    Ok(libvirt(program))
}

/// Returns the settings for `--driver libvirt`. Unlike [`hypervisor`], it succeeds even if libvirt or its driver is not
/// installed yet.
#[must_use]
pub fn libvirt_host() -> Hypervisor {
    // If the driver is not found, no path is configured, so the node will look for it beside this program.
    libvirt(find_driver().flatten())
}

/// Builds the settings, without a guard, TLS and networks. `program` is the driver's path; `None`: beside this program.
fn libvirt(program: Option<PathBuf>) -> Hypervisor {
    let kvm = Path::new("/dev/kvm").exists();
    Hypervisor::Libvirt { program, kvm, guard: false, managed_tls: false, networks: false }
}

/// Finds the libvirt driver's program. Returns:
/// - `None` if it is not installed;
/// - `Some(None)` if it is beside this program, where the node looks by default;
/// - `Some(Some(path))` if it is on `PATH`, so the configuration must name it.
fn find_driver() -> Option<Option<PathBuf>> {
    let beside = std::env::current_exe().ok()?.with_file_name(DRIVER);
    if beside.is_file() {
        return Some(None);
    }
    let path = std::env::var_os("PATH")?;
    let mut found = std::env::split_paths(&path).map(|directory| directory.join(DRIVER));
    found.find(|program| program.is_absolute() && program.is_file()).map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_name_is_converted_to_a_valid_node_name() {
        for (hostname, name) in [
            ("n1", Some("n1")),
            ("Web-01.Example.org", Some("web-01")),
            ("DB_server 2", Some("db-server-2")),
            ("_x_", Some("x")),
            ("müller", Some("m-ller")),
            ("10.0.0.1", Some("10")),
            ("", None),
            ("...", None),
            ("機械", None),
        ] {
            let converted = node_name_from(hostname);
            assert_eq!(converted.as_ref().map(Name::as_str), name, "{hostname:?}");
        }
        assert_eq!(node_name_from(&"a".repeat(70)).unwrap().as_str().len(), 63);
    }

    #[test]
    fn only_local_addresses_are_accepted() {
        let check = |address: &str, expected: &str| {
            let error = check_address(address.parse().unwrap()).err().unwrap_or_default();
            assert!(
                error.contains(expected) && error.is_empty() == expected.is_empty(),
                "{error:?}"
            );
        };
        check("127.0.0.1", "");
        check("0.0.0.0", "other machines cannot connect to it");
        check("192.0.2.1", "it is not an address of this machine");
    }
}
