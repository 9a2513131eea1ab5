//! Reads the fields of a spec that describe a guest's hardware.

use domain::{
    rejected::Rejected,
    vm::{CPU_BASELINE, Failover, HardwareVersion, Os, VmSpec},
};

use crate::{
    convert::{invalid, name, read_counts},
    v1,
};

/// Stands for an empty CD drive in a spec.
pub const EMPTY_DRIVE: &str = "none";

/// Gives a new VM the hardware version, the CPU and the failover that its spec leaves open.
pub fn apply_defaults(spec: &mut v1::VmSpec, defaults: &v1::VmDefaults) {
    if spec.hardware_version == 0 {
        spec.hardware_version = defaults.hardware_version;
    }
    if spec.cpu.is_empty() {
        spec.cpu.clone_from(&defaults.cpu);
    }
    if spec.failover.is_empty() && failover_obstacle(spec).is_none() {
        spec.failover.clone_from(&defaults.failover_in_pool);
    }
}

/// Returns why a VM cannot restart on another host with its disks.
#[must_use]
pub fn failover_obstacle(spec: &v1::VmSpec) -> Option<&'static str> {
    let obstacles = [
        (!spec.host.is_empty(), "--host pins it to one host"),
        (
            spec.rent.is_some(),
            "a rented machine has its own disks; --failover rebuild starts it with new ones",
        ),
        (
            spec.pool.is_empty(),
            "its disks are on its host; put them in a pool with --pool, or accept new ones with --failover rebuild",
        ),
        (
            spec.tpm && spec.hardware_version < 2,
            "with hardware version 1, the keys of its TPM are on its host",
        ),
    ];
    obstacles.into_iter().find_map(|(applies, reason)| applies.then_some(reason))
}

/// Completes a spec without disk limits, a start delay or a hardware version from the one that it replaces or
/// copies.
pub fn keep_hardware(spec: &mut v1::VmSpec, old: &VmSpec) {
    spec.disk_limits = spec.disk_limits.or(super::disk_limits(old.disk_limits));
    let old_delay =
        (old.start_delay_s > 0 && !spec.failover_after.is_empty()).then_some(old.start_delay_s);
    spec.start_delay_seconds = spec.start_delay_seconds.or(old_delay);

    // A program that sends its first spec again must not undo the defaults.
    if spec.cpu.is_empty() && old.cpu == CPU_BASELINE {
        spec.cpu.clone_from(&old.cpu);
    }

    if spec.hardware_version != 0 {
        return;
    }
    let texts = [&spec.machine_type, &spec.os, &spec.time_zone, &spec.unattend];
    let has_none =
        texts.iter().all(|it| it.is_empty()) && spec.cdroms.is_empty() && spec.devices.is_empty();

    if spec.failover.is_empty()
        && old.failover == Failover::Restart
        && failover_obstacle(spec).is_none()
    {
        old.failover.as_str().clone_into(&mut spec.failover);
    }

    let old = super::spec(old);
    spec.hardware_version = old.hardware_version;
    if has_none {
        let v1::VmSpec { machine_type, cdroms, os, time_zone, unattend, devices, .. } = old;
        *spec = v1::VmSpec {
            machine_type,
            cdroms,
            os,
            time_zone,
            unattend,
            devices,
            ..std::mem::take(spec)
        };
    }
}

/// Whether all vCPUs of a VM with this spec are cores of one socket.
#[must_use]
pub fn has_one_socket(spec: &v1::VmSpec) -> bool {
    let os = read_os("spec.os", &spec.os).unwrap_or_default();
    read_version(spec.hardware_version).is_ok_and(|version| version.has_one_socket(os))
}

fn read_version(number: u32) -> Result<HardwareVersion, Rejected> {
    match number {
        0 | 1 => Ok(HardwareVersion::V1),
        2 => Ok(HardwareVersion::V2),
        3 => Ok(HardwareVersion::V3),
        _ => Err(invalid("spec.hardware_version", "use 1, 2 or 3")),
    }
}

/// Reads the family of an operating system.
///
/// # Errors
/// If it is unknown; reported for `field`.
pub fn read_os(field: &str, text: &str) -> Result<Os, Rejected> {
    match text {
        "" | "linux" => Ok(Os::Linux),
        "windows" => Ok(Os::Windows),
        _ => Err(invalid(field, "use linux or windows")),
    }
}

/// Sets the fields in `spec` that are valid, and returns the problems of the others.
pub(super) fn read(from: &v1::VmSpec, spec: &mut VmSpec) -> Vec<Rejected> {
    let version = read_version(from.hardware_version);
    let drive =
        |text: &String| (text != EMPTY_DRIVE).then(|| name("spec.cdroms", text)).transpose();
    // The database knows the spelling of a name, and the host's files need it.
    let time_zone = match from.time_zone.as_str() {
        "" => Ok(String::new()),
        text => (jiff::tz::TimeZone::get(text)
            .ok()
            .and_then(|it| Some(it.iana_name()?.to_owned())))
        .ok_or_else(|| invalid("spec.time_zone", "is not a time zone such as Europe/Berlin")),
    };
    (spec.machine_type, spec.unattend) = (from.machine_type.clone(), from.unattend.clone());
    let results = [
        version.map(|it| spec.hardware_version = it),
        from.cdroms.iter().map(drive).collect::<Result<_, _>>().map(|it| spec.cdroms = it),
        read_os("spec.os", &from.os).map(|it| spec.os = it),
        time_zone.map(|it| spec.time_zone = it),
        read_counts("spec.devices", &from.devices).map(|it| spec.devices = it),
    ];
    results.into_iter().filter_map(Result::err).collect()
}
