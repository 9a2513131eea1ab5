//! Checks how a host is connected to the LUN of a pool.

use cli::Finding;
use drivers::pool::lvm::{VolumeGroup, device, run};

/// Reports only problems. A group that cannot be read has its own check.
pub(super) fn check_lun(check: &str, group: &VolumeGroup) -> Vec<Finding> {
    let Ok(metadata) = group.read() else { return Vec::new() };
    let lun = metadata.device.display();
    let mut findings = Vec::new();

    if device::is_read_only(&metadata.device) {
        findings.push(Finding::bad(
            &format!("{check}.write"),
            format!("{lun} is read-only"),
            "map the LUN to this host with write access",
        ));
    }
    if metadata.exceeds_device() {
        findings.push(Finding::warning(
            &format!("{check}.size"),
            format!("{group} has grown, but {lun} still has its old size on this host"),
            format!("wait a minute, or run `novacron node grow-pool {group}` here"),
        ));
    }

    let Some(map) = device::multipath_name(&metadata.device) else { return findings };
    let key = run("multipathd", &["getprkey", "map", &map], None);
    if key.is_ok_and(|key| key.starts_with("0x")) {
        findings.push(Finding::bad(
            &format!("{check}.multipath"),
            format!("multipathd has its own key for {lun}, which a failover would not remove"),
            "remove reservation_key from /etc/multipath.conf, and run `multipathd reconfigure`",
        ));
    }

    let maps = run("multipathd", &["show", "maps", "raw", "format", "%n=%Q"], None);
    if maps.is_ok_and(|maps| maps.lines().any(|line| line.trim() == format!("{map}=on"))) {
        findings.push(Finding::warning(
            &format!("{check}.queueing"),
            format!("if all paths to {lun} fail, its guests hang and cannot be stopped"),
            "set `no_path_retry 4` in /etc/multipath.conf, as in docs/vms/san.md",
        ));
    }
    findings
}
