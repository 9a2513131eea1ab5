//! Checks that the host's firewalls let frames cross its bridges. They see them only with the module `br_netfilter`,
//! which Docker loads.

use std::path::Path;

use cli::Finding;

use super::{RUN_AS_ROOT, firewall, read_tables};

pub(super) async fn check(check: &str) -> Vec<Finding> {
    let bridges = filtered_bridges();
    if bridges.is_empty() {
        return Vec::new();
    }

    match read_tables().await {
        Ok(tables) => bridges
            .iter()
            .flat_map(|bridge| firewall::check_bridge(check, &tables, bridge))
            .collect(),
        Err(error) => vec![Finding::skipped(check, format!("{error:#}"), RUN_AS_ROOT)],
    }
}

/// The bridges whose frames pass the hook `forward`, without those of Docker itself.
fn filtered_bridges() -> Vec<String> {
    let is_on = |file: &Path| std::fs::read_to_string(file).is_ok_and(|text| text.trim() == "1");
    let for_all = Path::new("/proc/sys/net/bridge/bridge-nf-call-iptables");
    if !for_all.exists() {
        return Vec::new();
    }

    let mut names = Vec::new();
    for device in std::fs::read_dir("/sys/class/net").into_iter().flatten().flatten() {
        let own_switch = device.path().join("bridge/nf_call_iptables");
        let name = device.file_name().to_string_lossy().into_owned();
        if own_switch.exists()
            && (is_on(for_all) || is_on(&own_switch))
            && !belongs_to_docker(&name)
        {
            names.push(name);
        }
    }
    names.sort();
    names
}

/// Docker names the bridge of a network after the first 12 digits of its id.
fn belongs_to_docker(bridge: &str) -> bool {
    let is_id = |text: &str| text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    bridge.starts_with("docker") || bridge.strip_prefix("br-").is_some_and(is_id)
}
