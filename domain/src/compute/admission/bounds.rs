//! Checks the sizes, counts and text lengths of a spec, and options that exclude each other.

use crate::{
    Feature, State, limit,
    rejected::Violation,
    released,
    vm::{CPU_BASELINE, DiskBus, Failover, Firmware, Network, Nic, Os, VmSpec},
};

pub(super) fn check_ranges(spec: &VmSpec, violations: &mut Vec<Violation>) {
    let mut within = |field: &str, value: u32, min, max| {
        violations.extend(Violation::check_range(field, value, min..=max));
    };
    within("spec.vcpus", spec.vcpus, 1, limit::VCPUS_MAX);
    within("spec.memory_mib", spec.memory_mib, limit::MEMORY_MIB_MIN, limit::MEMORY_MIB_MAX);
    let priority = u32::from(spec.failover_priority);
    within("spec.failover_priority", priority, 0, u32::from(limit::PRIORITY_MAX));
    within("spec.root_disk_mib", spec.root_disk_mib, 0, limit::DISK_MIB_MAX);
    for (index, disk) in spec.disks.iter().enumerate().take(limit::DISKS_MAX) {
        let field = format!("spec.disks[{index}].size_mib");
        within(&field, disk.size_mib, 1, limit::DISK_MIB_MAX);
    }
    within("spec.start_delay_seconds", spec.start_delay_s, 0, limit::START_DELAY_S_MAX);
    violations.extend(spec.disk_limits.violations("spec.disk_limits"));

    if spec.start_delay_s > 0 && spec.failover_after.is_empty() {
        let message = "counts from the start of other VMs; name them with --start-after";
        violations.push(Violation::new("spec.start_delay_seconds", message));
    }
}

pub(super) fn check_limits_and_conflicts(
    state: &State,
    spec: &VmSpec,
    is_replicated: bool,
    violations: &mut Vec<Violation>,
) {
    let mut at_most = |field: &str, what: &str, count: usize, max: usize| {
        if count > max {
            let message = format!("has {count} {what}; at most {max} are allowed");
            violations.push(Violation::new(field, message));
        }
    };
    at_most("spec.disks", "disks", spec.disks.len(), limit::DISKS_MAX);
    at_most("spec.nics", "network cards", spec.nics.len(), limit::NICS_MAX);
    at_most("spec.failover_after", "VMs", spec.failover_after.len(), limit::FAILOVER_AFTER_MAX);
    at_most("spec.user_data", "bytes", spec.user_data.as_bytes().len(), limit::USER_DATA_BYTES_MAX);
    let bytes = spec.network_config.len();
    at_most("spec.network_config", "bytes", bytes, limit::NETWORK_CONFIG_BYTES_MAX);
    at_most("spec.cmdline", "bytes", spec.cmdline.len(), limit::CMDLINE_BYTES_MAX);
    at_most("spec.cdroms", "drives", spec.cdroms.len(), limit::CDROMS_MAX);
    at_most("spec.unattend", "bytes", spec.unattend.len(), limit::UNATTEND_BYTES_MAX);
    let rules = &spec.placement;
    for (field, labels) in [
        ("spec.labels", &spec.labels),
        ("spec.placement.host_labels", &rules.host_labels),
        ("spec.placement.near", &rules.near),
        ("spec.placement.apart_from", &rules.apart_from),
        ("spec.placement.prefer_apart_from", &rules.prefer_apart_from),
    ] {
        at_most(field, "labels", labels.len(), limit::LABELS_MAX);
        for (label, value) in labels {
            let field = format!("{field}.{label}");
            at_most(&field, "bytes", value.len(), limit::LABEL_VALUE_BYTES_MAX);
        }
    }
    if !rules.near.is_empty() && rules.near == rules.apart_from {
        let message = "is the same as spec.placement.near, and no VM can satisfy both; remove one";
        violations.push(Violation::new("spec.placement.apart_from", message));
    }
    if rules.domain.is_some() && !rules.has_affinity() {
        let message =
            "has an effect only with near or apart_from; add one of them, or remove domain";
        violations.push(Violation::new("spec.placement.domain", message));
    }
    if let Some(message) = failover_conflict(spec, is_replicated) {
        violations.push(Violation::new("spec.failover", message));
    }
    check_rental_policy(state, spec, violations);
    check_characters(state, spec, violations);
}

fn failover_conflict(spec: &VmSpec, is_replicated: bool) -> Option<&'static str> {
    match (spec.failover, &spec.host, &spec.pool) {
        (Failover::Stay, ..) => None,
        (Failover::Rebuild | Failover::Restart, Some(_), _) => {
            Some("a VM that is pinned to a host cannot fail over to another; use stay")
        }
        (Failover::Rebuild, None, Some(_)) => {
            Some("disks in a pool are not recreated from the image; use restart or stay")
        }
        (Failover::Restart, None, None) if is_replicated => None,
        (Failover::Restart, None, None) => Some(
            "disks outside a pool are lost with their host; set spec.pool, let a replica policy select the VM, or use rebuild or stay",
        ),
        (Failover::Rebuild, None, None) | (Failover::Restart, None, Some(_)) => None,
    }
}

fn check_characters(state: &State, spec: &VmSpec, violations: &mut Vec<Violation>) {
    violations.extend(Violation::check_description("spec.description", &spec.description));
    if spec.cmdline.chars().any(char::is_control) {
        violations.push(Violation::new("spec.cmdline", "contains a control character; remove it"));
    }
    let is_valid_byte = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.');
    if spec.cpu.len() > limit::CPU_MODEL_BYTES_MAX || !spec.cpu.bytes().all(is_valid_byte) {
        let message = "is not a CPU model; use baseline, x86-64-v2, x86-64-v3, host, or a model that `host get -o json` lists";
        violations.push(Violation::new("spec.cpu", message));
    }
    if spec.network_config.contains('\0') {
        violations
            .push(Violation::new("spec.network_config", "contains a NUL character; remove it"));
    }
    if !state.has(Feature::BinaryUserData) && spec.user_data.as_bytes().contains(&0) {
        violations.push(Violation::new("spec.user_data", "contains a NUL character; remove it"));
    }
}

/// Checks `spec.rent`. A rented VM cannot use features that only the cluster's own hosts have.
fn check_rental_policy(state: &State, spec: &VmSpec, violations: &mut Vec<Violation>) {
    let Some(rent) = &spec.rent else { return };
    if rent.price_max_micros_per_hour == 0 {
        let message = "must be more than 0: it is the most that the VM's machine may cost per hour";
        violations.push(Violation::new("spec.rent.price_max_micros_per_hour", message));
    }
    let texts = [("region", &rent.region), ("zone", &rent.zone), ("machine", &rent.machine_type)]
        .into_iter();
    for (field, text) in texts.filter_map(|(field, text)| Some((field, text.as_ref()?))) {
        if text.is_empty() || text.len() > limit::EXTERNAL_NAME_BYTES_MAX {
            let message = format!("must have 1 to {} bytes", limit::EXTERNAL_NAME_BYTES_MAX);
            violations.push(Violation::new(format!("spec.rent.{field}"), message));
        }
    }
    let is_baseline = spec.cpu == CPU_BASELINE && state.has(Feature::AnyGuest);
    let has_tunnel = spec.is_tunnelled() && state.has(Feature::Gates);
    let own_host_features = [
        (spec.pool.is_some(), "disks in a pool"),
        (spec.encrypt, "encrypted disks"),
        (spec.host.is_some(), "a pinned host"),
        (!spec.disks.is_empty(), "further disks"),
        (!spec.cmdline.is_empty(), "a kernel command line"),
        (!spec.cpu.is_empty() && !is_baseline, "a CPU model"),
        (spec.firmware != Firmware::default(), "a non-default firmware"),
        (spec.tpm, "a TPM"),
        (spec.disk_bus != DiskBus::default(), "a non-default disk bus"),
        (!spec.network_config.is_empty(), "a network configuration"),
        (spec.nics.iter().any(|nic| nic.bridge().is_some()), "a bridge"),
        (
            !has_tunnel && spec.nics.iter().any(|nic| *nic != Nic::on(Network::Nat)),
            "an address or a bandwidth on `nat`, instead of a network of its project,",
        ),
        (
            !has_tunnel && !spec.publish.is_empty(),
            "published ports on `nat`, instead of a network of its project,",
        ),
        (has_tunnel && spec.nics.len() > 1, "several NICs"),
        (spec.nics.iter().any(|nic| !nic.allowed.is_empty()), "allowed addresses"),
        (!spec.machine_type.is_empty(), "a machine type of QEMU"),
        (!spec.cdroms.is_empty(), "CD drives"),
        (spec.os == Os::Windows, "Windows"),
        (!spec.devices.is_empty(), "devices"),
        (!spec.disk_limits.is_unlimited(), "disk limits"),
    ];
    if let Some((_, what)) = own_host_features.iter().find(|(is_used, _)| *is_used) {
        let what = released::wording(state.protocol_version, what);
        let message = format!("a VM with {what} cannot be rented; leave out one of them");
        violations.push(Violation::new("spec.rent", message));
    }
}
