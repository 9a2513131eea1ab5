//! Builds a domain's XML. It is serialised from types and never concatenated, so user input cannot inject markup.

mod devices;
mod size;

use std::path::{Path, PathBuf};

use domain::vm::{self, Failover, HardwareVersion};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use serde::Serialize;

use super::{
    boot::Os,
    clock::{Clock, HyperV},
    cpu::Cpu,
    devices::Unit,
    hotplug::Plugged,
};
use crate::{
    disk::device::{DiskDevice, Source},
    network::interface::Nic,
};
use devices::Devices;
use size::{MemorySize, VcpuCount, Vcpus};

/// QEMU's name for the newest version of the machine that guests have.
pub(crate) const MACHINE: &str = "q35";
/// XML namespace prefix of the driver's metadata element.
pub(crate) const PREFIX: &str = "novacron";
/// XML namespace of that element.
pub(crate) const NAMESPACE: &str = "https://novacron.dev/libvirt/1";

#[derive(Serialize)]
#[serde(rename = "domain")]
struct Domain<'a> {
    #[serde(rename = "@type")]
    kind: &'a str,
    name: String,
    uuid: String,
    #[serde(skip_serializing_if = "str::is_empty")]
    genid: &'a str,
    metadata: Metadata,
    #[serde(rename = "maxMemory", skip_serializing_if = "Option::is_none")]
    max_memory: Option<MemorySize>,
    memory: MemorySize,
    vcpu: VcpuCount,
    #[serde(skip_serializing_if = "Option::is_none")]
    vcpus: Option<Vcpus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    iothreads: Option<u8>,
    sysinfo: Sysinfo,
    os: Os,
    features: Features,
    cpu: Cpu,
    clock: Clock,
    on_poweroff: &'a str,
    on_reboot: &'a str,
    on_crash: &'a str,
    pm: PowerStates,
    devices: Devices,
}

#[derive(Serialize)]
struct Metadata {
    #[serde(rename = "novacron:body")]
    instance: InstanceMetadata,
}

/// Metadata for admins and for recognising instances. The authoritative fence is in the record.
#[derive(Serialize)]
#[serde(rename = "body")]
struct InstanceMetadata {
    #[serde(rename = "@xmlns:novacron", skip_serializing_if = "Option::is_none")]
    namespace: Option<&'static str>,
    #[serde(rename = "@project")]
    project: String,
    #[serde(rename = "@vm")]
    vm: String,
    #[serde(rename = "@name")]
    name: String,
    #[serde(rename = "@fence")]
    fence: u64,
    #[serde(rename = "@windows", skip_serializing_if = "std::ops::Not::not")]
    is_windows: bool,
}

/// SMBIOS data. The guard, the process that kills guests when the host's lease expires, reads the family from QEMU's
/// arguments. It marks a guest that does not fail over, and so must be spared.
#[derive(Serialize)]
struct Sysinfo {
    #[serde(rename = "@type")]
    kind: &'static str,
    system: System,
}

#[derive(Serialize)]
struct System {
    entry: Vec<Entry>,
}

#[derive(Serialize)]
struct Entry {
    #[serde(rename = "@name")]
    name: &'static str,
    #[serde(rename = "$text")]
    value: &'static str,
}

#[derive(Serialize)]
struct Features {
    acpi: Empty,
    apic: Empty,
    #[serde(skip_serializing_if = "Option::is_none")]
    hyperv: Option<HyperV>,
}

#[derive(Serialize)]
struct Empty {}

/// The sleep states that the firmware offers. A desktop system enters them when it is idle, and then serves nobody.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct PowerStates {
    suspend_to_mem: Switch,
    suspend_to_disk: Switch,
}

#[derive(Serialize)]
struct Switch {
    #[serde(rename = "@enabled")]
    enabled: &'static str,
}

const OFF: Switch = Switch { enabled: "no" };

/// The files of an instance on this host.
pub(crate) struct InstanceFiles {
    pub(crate) kernel: Option<PathBuf>,
    pub(crate) initrd: Option<PathBuf>,
    /// The VM's own disks, in the order of their names.
    pub(crate) disks: Vec<Source>,
    pub(crate) volumes: Vec<DiskDevice>,
    /// The UEFI variable store.
    pub(crate) nvram: Option<Source>,
    /// The NoCloud seed.
    pub(crate) seed: Option<PathBuf>,
    /// Whether the disks on the host can bypass the page cache.
    pub(crate) has_direct_io: bool,
    /// The devices of the host that the guest gets.
    pub(crate) devices: Vec<Unit>,
    /// The instance's directory.
    pub(crate) directory: PathBuf,
}

fn sysinfo(failover: Failover) -> Sysinfo {
    let family = (failover == Failover::Stay).then_some(("family", guard::SPARED_FAMILY));
    let entries = [("manufacturer", guard::MANUFACTURER)].into_iter().chain(family);
    let entry = entries.map(|(name, value)| Entry { name, value }).collect();
    Sysinfo { kind: "smbios", system: System { entry } }
}

impl InstanceMetadata {
    fn of(launch: &LaunchSpec, namespace: Option<&'static str>) -> InstanceMetadata {
        InstanceMetadata {
            namespace,
            project: launch.project.to_string(),
            vm: launch.vm.to_string(),
            name: launch.name.to_string(),
            fence: launch.fence.as_u64(),
            is_windows: launch.spec.os == vm::Os::Windows,
        }
    }
}

/// The domain's name: the VM's name, made unique by a part of its id.
pub(crate) fn name(launch: &LaunchSpec) -> String {
    format!("{}-{}", launch.name, short_id(&launch.vm.to_string()))
}

/// The driver's metadata element, without the namespace, which libvirt adds.
pub(crate) fn metadata_element(launch: &LaunchSpec) -> Result<String, DriverError> {
    quick_xml::se::to_string(&InstanceMetadata::of(launch, None))
        .map_err(|error| DriverError::new(ErrorKind::Permanent, error.to_string()))
}

/// The domain's definition.
pub(crate) fn domain(
    launch: &LaunchSpec,
    files: &InstanceFiles,
    nics: &[Nic],
    virt_type: &str,
) -> Result<String, DriverError> {
    grown_domain(launch, files, nics, virt_type, &Plugged::default())
}

/// The definition of a guest that has started with `launch`, and has got more parts since.
pub(crate) fn grown_domain(
    launch: &LaunchSpec,
    files: &InstanceFiles,
    nics: &[Nic],
    virt_type: &str,
    plugged: &Plugged,
) -> Result<String, DriverError> {
    let spec = &launch.spec;
    let cmdline = files
        .kernel
        .as_ref()
        .map(|_| format!("console=ttyS0 panic=-1 g.id={} {}", launch.vm, spec.cmdline));
    let has_hyper_v = spec.os == vm::Os::Windows && virt_type == "kvm";
    let has_pci_devices = files.devices.iter().any(|(device, _)| device.usb.is_none());
    let domain = Domain {
        kind: virt_type,
        name: name(launch),
        uuid: launch.vm.to_string(),
        genid: &launch.hardware.generation_id,
        metadata: Metadata { instance: InstanceMetadata::of(launch, Some(NAMESPACE)) },
        max_memory: MemorySize::max(spec),
        memory: MemorySize::mib(spec.memory_mib + plugged.memory_mib()),
        vcpu: VcpuCount::of(spec, plugged),
        vcpus: Vcpus::of(spec, plugged),
        iothreads: (spec.hardware_version > HardwareVersion::V1).then_some(1),
        sysinfo: sysinfo(spec.failover),
        os: Os::of(launch, files, cmdline.map(|text| text.trim().to_owned())),
        features: Features {
            acpi: Empty {},
            apic: Empty {},
            hyperv: has_hyper_v.then_some(HyperV),
        },
        cpu: Cpu::of(launch, has_pci_devices),
        clock: Clock::of(spec, has_hyper_v),
        on_poweroff: "destroy",
        on_reboot: "restart",
        on_crash: "destroy",
        pm: PowerStates { suspend_to_mem: OFF, suspend_to_disk: OFF },
        devices: Devices::of(launch, files, nics, &plugged.dimms),
    };
    quick_xml::se::to_string(&domain).map_err(|error| {
        DriverError::new(ErrorKind::Permanent, format!("the definition cannot be written: {error}"))
    })
}

/// The socket of a guest's serial console, for input and output.
pub(crate) fn console_socket(directory: &Path) -> PathBuf {
    directory.join("console.sock")
}

/// The VNC socket of a guest's screen.
pub(crate) fn screen_socket(directory: &Path) -> PathBuf {
    qemu_directory(directory).join("screen")
}

/// Whether a path is the VNC socket of any guest.
pub(crate) fn is_screen_socket(path: &Path) -> bool {
    path.ends_with(screen_socket(Path::new("")))
}

/// The directory in which QEMU creates files as its own user.
pub(crate) fn qemu_directory(directory: &Path) -> PathBuf {
    directory.join("qemu")
}

/// The log of a guest's serial console.
pub(crate) fn console_log(directory: &Path) -> PathBuf {
    directory.join("console.log")
}

/// The last part of a UUID: the random one.
fn short_id(id: &str) -> &str {
    id.rsplit('-').next().unwrap_or(id)
}

#[cfg(test)]
mod tests;
