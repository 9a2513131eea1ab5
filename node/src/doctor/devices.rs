//! Checks the devices that a host offers to guests.

use std::path::Path;

use cli::Finding;
use drivers::device::{Device, sysfs};

use crate::config::HostSection;

pub(super) fn check(host: &HostSection) -> Vec<Finding> {
    let name = host.name.get_ref();
    let found = if host.devices.is_empty() {
        Vec::new()
    } else {
        sysfs::find(Path::new("/"), &host.devices, false)
    };
    let mut findings = Vec::new();
    for (kind, offer) in &host.devices {
        let check = format!("host.{name}.device.{kind}");
        let devices: Vec<_> = found.iter().filter(|it| it.kind.as_ref() == Some(kind)).collect();
        let problems: Vec<_> = devices
            .iter()
            .filter_map(|it| Some(format!("{}: {}", it.address, problem(it)?)))
            .collect();
        let remedy = format!("see `novacron host devices {name}`");
        findings.push(match (devices.len(), problems.is_empty()) {
            (0, _) => Finding::warning(&check, "the host has no such device", remedy),
            (count, true) => Finding::good(&check, format!("usable devices: {count}")),
            (_, false) => Finding::warning(&check, problems.join("; "), remedy),
        });
        let program = offer.clean.iter();
        findings.extend(
            program.map(|it| super::hosts::check_program(&format!("{check}.clean"), it, "clean")),
        );
    }
    findings
}

/// Adds what keeps a guest only from working well with a device.
fn problem(device: &Device) -> Option<&str> {
    let reset = Path::new("/sys/bus/pci/devices").join(&device.address).join("reset");
    let remaps =
        || std::fs::read_to_string("/proc/interrupts").map_or(true, |it| it.contains("IR-"));
    match device.problem.as_deref() {
        None if device.usb.is_some() => None,
        None if !remaps() => {
            Some("the host does not remap interrupts; enable that in its firmware")
        }
        None if !reset.exists() => {
            Some("it cannot be reset, so the next guest may find it unusable")
        }
        problem => problem,
    }
}
