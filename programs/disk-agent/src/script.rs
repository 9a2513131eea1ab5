//! The shell scripts that check and prepare a guest, and start the agent.

use crate::{KEY_HEADER, PATH};

const DISK: &str = include_str!("script/disk.sh");
const CHECK: &str = include_str!("script/check.sh");
const PREPARE: &str = include_str!("script/prepare.sh");
const START: &str = include_str!("script/start.sh");

/// The values with which an agent reaches its node.
#[derive(Clone, Copy)]
pub struct Access<'a> {
    /// `HOST:PORT`.
    pub address: &'a str,
    /// The name in the node's certificate.
    pub server_name: &'a str,
    /// The cluster's CA.
    pub ca_pem: &'a str,
    /// See [`KEY_HEADER`].
    pub key: &'a str,
}

type Variable<'a> = (&'static str, &'a str);

impl<'a> Access<'a> {
    fn variables(self, side: &'static str) -> [Variable<'a>; 7] {
        let Access { address, server_name, ca_pem, key } = self;
        [
            ("side", side),
            ("address", address),
            ("name", server_name),
            ("ca", ca_pem),
            ("key", key),
            ("header", KEY_HEADER),
            ("path", PATH),
        ]
    }
}

/// The kernel modules that a guest needs at a provider of this kind. `None`: on an own host.
fn modules(kind: Option<&str>) -> [Variable<'static>; 2] {
    let (disk, network) = match kind {
        Some("aws") => ("nvme", "ena"),
        Some("azure") => ("hv_storvsc sd_mod", "hv_netvsc"),
        Some("google") => ("virtio_pci virtio_scsi sd_mod nvme", "virtio_net gve"),
        Some("hetzner") => ("virtio_pci virtio_scsi sd_mod", "virtio_net"),
        Some(_) | None => ("virtio_pci virtio_blk", "virtio_net"),
    };
    [("disk_modules", disk), ("network_modules", network)]
}

/// The parts form a function, so that a script that is cut off does nothing, and no command reads it from a pipe.
fn assemble(variables: &[Variable], parts: &[&str]) -> String {
    let assign = |(name, value): &Variable| format!("{name}='{}'\n", value.replace('\'', r"'\''"));
    let variables: String = variables.iter().map(assign).collect();
    format!(
        "#!/bin/sh\nset -eu\n{variables}main() {{\n{DISK}{}}}\nmain </dev/null\n",
        parts.concat()
    )
}

/// Returns a script that checks whether a guest can boot at a provider of this kind. It changes nothing.
#[must_use]
pub fn check(kind: Option<&str>) -> String {
    assemble(&modules(kind), &[CHECK])
}

/// Returns a script that checks and prepares a guest. With `access` it then starts the agent.
#[must_use]
pub fn source(kind: Option<&str>, access: Option<Access>) -> String {
    match access {
        Some(access) => assemble(
            &[&modules(kind)[..], &access.variables("source")].concat(),
            &[CHECK, PREPARE, START],
        ),
        None => assemble(&modules(kind), &[CHECK, PREPARE]),
    }
}

/// Returns the user data of a machine that is to receive a disk.
#[must_use]
pub fn target(access: Access) -> String {
    assemble(&access.variables("target"), &[START])
}

/// Reads the output of a check. Returns the disk's size in bytes, and whether the guest boots by UEFI.
#[must_use]
pub fn read_check(output: &str) -> Option<(u64, bool)> {
    let line = output.lines().find_map(|line| line.strip_prefix("The guest can migrate: "))?;
    let (size, firmware) = line.split_once(" bytes, ")?;
    Some((size.parse().ok()?, firmware == "UEFI"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_parse_and_fit_into_user_data() {
        let ca_pem = &"it's\n".repeat(400);
        let access = Access { address: "a:1", server_name: "b", ca_pem, key: "c" };
        for script in [check(None), source(Some("aws"), Some(access)), target(access)] {
            let status = std::process::Command::new("sh").args(["-n", "-c", &script]).status();
            assert!(status.unwrap().success() && script.len() < 16_000, "{script}");
        }
    }
}
