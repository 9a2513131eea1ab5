//! `novacron node grow-pool`. The driver's program does the work, because it has the host's key to the LUN.

use std::{
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, bail, ensure};
use drivers::pool::Location;

use crate::{config::Config, hosts};

/// Longer than the driver's waits for the pool's two locks.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Extends a pool over its whole LUN, and returns a text for the user. `pool` is a name or a location.
///
/// # Errors
/// If no host of this machine has such a pool on a SAN, or the driver cannot extend it.
pub fn grow(config: &Config, pool: &str) -> Result<String> {
    let mut sections = config.host.iter().filter(|host| host.driver.get_ref() == "libvirt");
    let found = sections.find_map(|section| {
        let mut pools = section.pools.iter();
        let (_, location) = pools.find(|(name, at)| name.as_str() == pool || *at == pool)?;
        Some((section, location))
    });
    let Some((section, location)) = found else {
        bail!("no libvirt host of this machine has the pool {pool}; run this on one of its hosts");
    };
    let Ok(Location::Lvm(group)) = location.parse() else {
        bail!("pool {pool} is not on a SAN; enlarge {location} itself, and the pool grows with it");
    };
    let before_mib = group.read()?.usage.size_mib;

    let program = hosts::program(section)?;
    let state = hosts::state_directory(&config.node.data_directory, section);
    let mut command = Command::new(&program);
    command.arg("--socket").arg(state.join("driver.sock")).arg("--state").arg(&state);
    command.args(["--grow-pool", location]).stdin(Stdio::null());
    let output = plumbing::run(&mut command, TIMEOUT)
        .with_context(|| format!("cannot run {}", program.display()))?;
    ensure!(
        output.status.success(),
        "cannot grow pool {pool}:\n{}",
        String::from_utf8_lossy(&output.stderr).trim()
    );

    let after_mib = group.read()?.usage.size_mib;
    Ok(if after_mib == before_mib {
        format!(
            "Pool {pool} already fills its LUN, with {after_mib} MiB. Enlarge the LUN on the array first."
        )
    } else {
        format!(
            "Pool {pool} has grown from {before_mib} to {after_mib} MiB. Its other hosts follow by themselves."
        )
    })
}
