//! What a new configuration takes from the machine: its name, its address, its memory, its hypervisor.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, TcpListener, UdpSocket},
    path::{Path, PathBuf},
};

use domain::name::Name;

use super::draft::Hypervisor;

const DRIVER: &str = "novacron-driver-libvirt";

/// This machine's name, as a node can have it.
///
/// # Errors
/// When nothing of it can be in a name.
pub fn name() -> Result<Name, String> {
    let system = rustix::system::uname();
    let hostname = system.nodename().to_string_lossy();
    name_of(&hostname).ok_or_else(|| {
        format!("this machine's host name, {hostname:?}, cannot be used as a node name; choose one with --node NAME")
    })
}

/// The first part of a host name, in lower case, with `-` for whatever no name may have.
fn name_of(hostname: &str) -> Option<Name> {
    let first = hostname.trim().split('.').next().unwrap_or_default();
    let plain = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '-' };
    let text: String = first.chars().map(plain).take(63).collect();
    Name::new(text.trim_matches('-')).ok()
}

/// The address from which this machine reaches the rest of the world.
///
/// # Errors
/// When it has no default route.
pub fn address() -> Result<IpAddr, String> {
    // Addresses of documentation: nobody has them, so the default route is taken. Nothing is sent: connecting a
    // datagram socket only has the kernel choose.
    let four = source(Ipv4Addr::UNSPECIFIED.into(), Ipv4Addr::new(192, 0, 2, 1).into());
    let six = || {
        let far = Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1);
        source(Ipv6Addr::UNSPECIFIED.into(), far.into())
    };
    four.or_else(|_| six()).map_err(|_| {
        "cannot determine this machine's address, since it has no default route; give the address at which the other \
         nodes reach it with --address IP"
            .to_owned()
    })
}

fn source(any: IpAddr, far: IpAddr) -> std::io::Result<IpAddr> {
    let socket = UdpSocket::bind((any, 0))?;
    socket.connect((far, 9))?;
    Ok(socket.local_addr()?.ip())
}

/// Whether others can reach this machine at an address that somebody gave.
///
/// # Errors
/// Why not.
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

/// What can run VMs here, with libvirt's driver wherever it is. Else why nothing can.
///
/// # Errors
/// What is missing.
pub fn hypervisor() -> Result<Hypervisor, String> {
    let program = driver().ok_or_else(|| format!("{DRIVER} is not installed"))?;
    if !crate::doctor::LIBVIRT.iter().any(|socket| Path::new(socket).exists()) {
        return Err("libvirt is not running on this machine".to_owned());
    }
    Ok(libvirt(program))
}

/// A libvirt host, though something for it may be missing.
#[must_use]
pub fn libvirt_host() -> Hypervisor {
    libvirt(driver().flatten())
}

fn libvirt(program: Option<PathBuf>) -> Hypervisor {
    Hypervisor::Libvirt { program, kvm: Path::new("/dev/kvm").exists(), guard: false }
}

/// Where libvirt's driver is: nothing need be said when it is beside this program.
fn driver() -> Option<Option<PathBuf>> {
    let beside = std::env::current_exe().ok()?.with_file_name(DRIVER);
    if beside.is_file() {
        return Some(None);
    }
    let path = std::env::var_os("PATH")?;
    let mut found = std::env::split_paths(&path).map(|place| place.join(DRIVER));
    found.find(|program| program.is_absolute() && program.is_file()).map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_name_becomes_a_name() {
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
            let made = name_of(hostname);
            assert_eq!(made.as_ref().map(Name::as_str), name, "{hostname:?}");
        }
        assert_eq!(name_of(&"a".repeat(70)).unwrap().as_str().len(), 63);
    }

    #[test]
    fn an_address_is_one_of_this_machine() {
        let check = |address: &str, expected: &str| {
            let said = check_address(address.parse().unwrap()).err().unwrap_or_default();
            assert!(said.contains(expected) && said.is_empty() == expected.is_empty(), "{said:?}");
        };
        check("127.0.0.1", "");
        check("0.0.0.0", "other machines cannot connect to it");
        check("192.0.2.1", "it is not an address of this machine");
    }
}
