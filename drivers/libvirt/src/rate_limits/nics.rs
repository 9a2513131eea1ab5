//! Limits the bandwidth of NICs on bridges and VLANs. The rules are on the tap itself, so the kind of bridge does not matter.
//!
//! Each limit is a table of nftables, whose name has the tap's index and the rate. A later tap can get the same name,
//! but not the same index, so a table that is left over limits no other guest.

use std::{collections::BTreeMap, process::Command, time::Duration};

use domain::{limit::NFTABLES_MBIT_MAX, vm::Mac};
use drivers::{DriverError, ErrorKind};
use nix::net::if_::if_nametoindex;
use virt::domain::Domain;

use crate::{libvirt::live, network::interface::Attachment};

const PREFIX: &str = "novacron_limit_";

/// The limit of one tap.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Table {
    tap_index: u32,
    mbit: u32,
}

impl Table {
    /// Reads a line of `nft list tables`.
    fn parse(line: &str) -> Option<Table> {
        let (index, mbit) =
            line.strip_prefix("table netdev ")?.strip_prefix(PREFIX)?.split_once('_')?;
        Some(Table { tap_index: index.parse().ok()?, mbit: mbit.parse().ok()? })
    }

    fn name(self) -> String {
        format!("netdev {PREFIX}{}_{}", self.tap_index, self.mbit)
    }

    fn creation(self, tap: &str) -> String {
        let table = self.name();
        let index = self.tap_index;
        let bytes = u64::from(self.mbit.clamp(1, NFTABLES_MBIT_MAX)) * 125_000;

        let chains = [("ingress", "iif"), ("egress", "oif")].map(|(hook, device)| {
            format!(
                "add chain {table} on_{hook} {{ type filter hook {hook} device \"{tap}\" priority 0; }}; \
                 add rule {table} on_{hook} meta {device} {index} limit rate over {bytes} bytes/second counter drop; "
            )
        });
        format!("add table {table}; {}", chains.concat())
    }

    /// Adds the table first, in case the call for another guest has just deleted it.
    fn deletion(self) -> String {
        format!("add table {0}; delete table {0}; ", self.name())
    }
}

/// Also deletes the tables of all taps that no longer exist.
pub(super) fn apply(domain: &Domain, limits_mbit: &BTreeMap<Mac, u32>) -> Result<(), DriverError> {
    let mut own_taps = Vec::new();
    let mut wanted = Vec::new();
    for interface in live::interfaces(domain)? {
        let Some((nic, tap)) = interface.to_nic().zip(interface.device()) else { continue };
        let limit = limits_mbit.get(&nic.mac);
        let is_on_nat = matches!(nic.attachment, Attachment::Network(_)) && limit.is_none();
        if is_on_nat || matches!(nic.attachment, Attachment::Routed(_)) {
            continue;
        }

        let tap_index = if_nametoindex(tap).map_err(|_| failure(&format!("{tap} is missing")))?;
        own_taps.push(tap_index);
        wanted.extend(limit.map(|mbit| (Table { tap_index, mbit: *mbit }, tap.to_owned())));
    }
    if own_taps.is_empty() {
        return Ok(());
    }

    let present: Vec<Table> = match nft("list tables netdev") {
        Ok(listing) => listing.lines().filter_map(Table::parse).collect(),
        // A host needs nftables only for limits.
        Err(error) if error.kind == ErrorKind::Permanent && wanted.is_empty() => return Ok(()),
        Err(error) => return Err(error),
    };

    let mut script = String::new();
    for table in &present {
        let is_wanted = wanted.iter().any(|(wanted, _)| wanted == table);
        if !is_wanted && (own_taps.contains(&table.tap_index) || is_missing(table.tap_index)) {
            script += &table.deletion();
        }
    }
    for (table, tap) in wanted.iter().filter(|(table, _)| !present.contains(table)) {
        script += &table.creation(tap);
    }

    // One transaction, so that a NIC is never without a limit while that changes.
    if script.is_empty() { Ok(()) } else { nft(&script).map(drop) }
}

#[allow(unsafe_code, reason = "nix's wrapper does not report the call's errors")]
fn is_missing(index: u32) -> bool {
    let mut name = [0; libc::IF_NAMESIZE];
    // SAFETY: the buffer has the size that the call requires.
    let found = unsafe { libc::if_indextoname(index, name.as_mut_ptr()) };
    found.is_null() && std::io::Error::last_os_error().raw_os_error() == Some(libc::ENXIO)
}

/// Runs commands of nftables. The error is permanent only if the program is missing.
fn nft(script: &str) -> Result<String, DriverError> {
    const TIMEOUT: Duration = Duration::from_secs(8);
    let output = plumbing::run(Command::new("nft").arg(script), TIMEOUT).map_err(|error| {
        if error.kind() == std::io::ErrorKind::NotFound {
            return DriverError::new(ErrorKind::Permanent, "the host lacks nft; install nftables");
        }
        failure(&format!("nft: {error}"))
    })?;

    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        let reason = errors.lines().next().unwrap_or_default();
        return Err(failure(&format!(
            "{reason}; the host needs Linux 5.17 and nftables 1.0.1, or later"
        )));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn failure(reason: &str) -> DriverError {
    DriverError::new(ErrorKind::Transient, format!("cannot limit a NIC's bandwidth: {reason}"))
}
