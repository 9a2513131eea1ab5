//! Checks the operating system's limit on open files.

use cli::Finding;
use rustix::process::{Resource, getrlimit};

use crate::config::Config;

/// File descriptors needed besides client connections: for the log, images, drivers and peers.
const OWN_FILES: u64 = 512;

pub(super) fn check(config: &Config) -> Vec<Finding> {
    let needed = config.api.connections as u64 + OWN_FILES;
    // The node raises its soft limit to the hard one. Under systemd the unit sets that, so it may differ from this one.
    let files = getrlimit(Resource::Nofile).maximum.unwrap_or(u64::MAX);
    let found = format!("a process started from here may have {files} open files");
    vec![if files < needed {
        let remedy = format!(
            "set LimitNOFILE={needed} or more in the systemd unit, or lower api.connections: each connection is an open file"
        );
        Finding::warning("machine.files", found, remedy)
    } else {
        Finding::good("machine.files", found)
    }]
}
