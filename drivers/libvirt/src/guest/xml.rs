//! Builds a domain's XML. It is serialised from types and never concatenated, so user input cannot inject markup.

use std::path::{Path, PathBuf};

use domain::vm::{DiskBus, Failover};
use drivers::{DriverError, ErrorKind, LaunchSpec};
use serde::Serialize;

use super::balloon::Balloon;
use crate::{
    disk::device::{DiskDevice, Source},
    guest::{
        agent,
        boot::Os,
        controller::Controller,
        cpu::Cpu,
        display::{Graphics, Input, Video},
        firmware::Tpm,
    },
    network::interface::{Interface, Nic},
};

/// QEMU's machine type for all guests.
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
    metadata: Metadata,
    memory: MemorySize,
    vcpu: u32,
    sysinfo: Sysinfo,
    os: Os,
    features: Features,
    cpu: Cpu,
    clock: Clock,
    on_poweroff: &'a str,
    on_reboot: &'a str,
    on_crash: &'a str,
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
}

#[derive(Serialize)]
struct MemorySize {
    #[serde(rename = "@unit")]
    unit: &'static str,
    #[serde(rename = "$text")]
    amount: u32,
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
}

#[derive(Serialize)]
struct Empty {}

#[derive(Serialize)]
struct Clock {
    #[serde(rename = "@offset")]
    offset: &'static str,
}

#[derive(Serialize)]
struct Devices {
    disk: Vec<DiskDevice>,
    controller: Vec<Controller>,
    interface: Vec<Interface>,
    serial: Serial,
    channel: Channel,
    #[serde(skip_serializing_if = "Option::is_none")]
    tpm: Option<Tpm>,
    graphics: Graphics,
    video: Video,
    input: Input,
    panic: Model,
    memballoon: Balloon,
}

#[derive(Serialize)]
struct Model {
    #[serde(rename = "@model")]
    model: &'static str,
}

#[derive(Serialize)]
struct Serial {
    #[serde(rename = "@type")]
    kind: &'static str,
    source: SocketSource,
    log: LogFile,
    target: Port,
}

#[derive(Serialize)]
struct Channel {
    #[serde(rename = "@type")]
    kind: &'static str,
    target: ChannelTarget,
}

#[derive(Serialize)]
struct ChannelTarget {
    #[serde(rename = "@type")]
    kind: &'static str,
    #[serde(rename = "@name")]
    name: &'static str,
}

#[derive(Serialize)]
struct SocketSource {
    #[serde(rename = "@mode")]
    mode: &'static str,
    #[serde(rename = "@path")]
    path: PathBuf,
}

#[derive(Serialize)]
struct LogFile {
    #[serde(rename = "@file")]
    file: PathBuf,
    #[serde(rename = "@append")]
    append: &'static str,
}

#[derive(Serialize)]
struct Port {
    #[serde(rename = "@port")]
    port: u8,
}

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
    let spec = &launch.spec;
    let cmdline = files
        .kernel
        .as_ref()
        .map(|_| format!("console=ttyS0 panic=-1 g.id={} {}", launch.vm, spec.cmdline));
    let domain = Domain {
        kind: virt_type,
        name: name(launch),
        uuid: launch.vm.to_string(),
        metadata: Metadata { instance: InstanceMetadata::of(launch, Some(NAMESPACE)) },
        memory: MemorySize { unit: "MiB", amount: spec.memory_mib },
        vcpu: spec.vcpus,
        sysinfo: sysinfo(spec.failover),
        os: Os::of(spec.firmware, files, cmdline.map(|text| text.trim().to_owned())),
        features: Features { acpi: Empty {}, apic: Empty {} },
        cpu: Cpu::from_model_name(&spec.cpu),
        clock: Clock { offset: "utc" },
        on_poweroff: "destroy",
        on_reboot: "restart",
        on_crash: "destroy",
        devices: devices(launch, files, nics),
    };
    quick_xml::se::to_string(&domain).map_err(|error| {
        DriverError::new(ErrorKind::Permanent, format!("the definition cannot be written: {error}"))
    })
}

fn devices(launch: &LaunchSpec, files: &InstanceFiles, nics: &[Nic]) -> Devices {
    let (prefix, bus) = match launch.spec.disk_bus {
        DiskBus::Virtio => ("vd", "virtio"),
        DiskBus::Sata => ("sd", "sata"),
    };
    let mut names = ('a'..='z').map(|letter| format!("{prefix}{letter}"));
    let own = files.disks.iter().zip(&mut names);
    let mut disk: Vec<_> =
        own.map(|(source, name)| DiskDevice::new(name, source.clone()).on_bus(bus)).collect();
    let seed = files.seed.clone().zip(names.next());
    disk.extend(
        seed.map(|(file, name)| DiskDevice::seed(name, file, bus, launch.spec.pool.is_none())),
    );
    disk.extend_from_slice(&files.volumes);
    let interface: Vec<Interface> = nics.iter().map(Interface::from).collect();
    let pcie_devices = disk.iter().filter(|disk| disk.is_virtio()).count() + interface.len();
    Devices {
        disk,
        controller: Controller::all(pcie_devices),
        interface,
        serial: Serial {
            kind: "unix",
            source: SocketSource { mode: "bind", path: console_socket(&files.directory) },
            log: LogFile { file: console_log(&files.directory), append: "on" },
            target: Port { port: 0 },
        },
        // libvirt chooses the socket's path on each host.
        channel: Channel {
            kind: "unix",
            target: ChannelTarget { kind: "virtio", name: agent::PORT },
        },
        tpm: launch.spec.tpm.then(Tpm::emulated),
        graphics: Graphics::vnc(Some(screen_socket(&files.directory))),
        video: Video::vga(),
        input: Input::tablet(),
        // pvpanic, through which a guest reports a kernel panic.
        panic: Model { model: "isa" },
        memballoon: Balloon::virtio(),
    }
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
