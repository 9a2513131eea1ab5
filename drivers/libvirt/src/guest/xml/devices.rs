//! The `<devices>` element of a domain.

use std::path::PathBuf;

use domain::vm::{DiskBus, HardwareVersion, Os};
use drivers::LaunchSpec;
use serde::Serialize;

use super::{InstanceFiles, console_log, console_socket, screen_socket, size::DimmDevice};
use crate::{
    disk::device::DiskDevice,
    guest::{
        agent,
        balloon::Balloon,
        cdrom,
        controller::{Address, Controller},
        display::{Graphics, Input, Video},
        firmware::Tpm,
        hostdev::HostDevice,
        hotplug::Dimm,
    },
    network::interface::{Interface, Nic},
};

#[derive(Serialize)]
pub(super) struct Devices {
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
    #[serde(skip_serializing_if = "Option::is_none")]
    rng: Option<Rng>,
    hostdev: Vec<HostDevice>,
    #[serde(rename = "interface")]
    virtual_functions: Vec<HostDevice>,
    memory: Vec<DimmDevice>,
}

/// A source of random numbers, which a guest needs early in its boot.
#[derive(Serialize)]
struct Rng {
    #[serde(rename = "@model")]
    model: &'static str,
    backend: RngBackend,
    address: Address,
}

#[derive(Serialize)]
struct RngBackend {
    #[serde(rename = "@model")]
    model: &'static str,
    #[serde(rename = "$text")]
    file: &'static str,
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

impl Devices {
    pub(super) fn of(
        launch: &LaunchSpec,
        files: &InstanceFiles,
        nics: &[Nic],
        dimms: &[Dimm],
    ) -> Devices {
        let is_version_2 = launch.spec.hardware_version > HardwareVersion::V1;
        let disk = disks(launch, files);
        let interface: Vec<Interface> = nics.iter().map(Interface::from).collect();
        let ports = Controller::ports(
            disk.iter().filter(|disk| disk.is_virtio()).count() + interface.len(),
        );
        let pci_devices = files.devices.iter().filter(|(device, _)| device.usb.is_none()).count();
        let [hostdev, virtual_functions] = HostDevice::all(launch.vm, &files.devices, ports + 1);

        let mut controller = Controller::all(ports + pci_devices);
        controller.extend(Controller::sata(
            disk.iter().filter_map(DiskDevice::sata_port).max().unwrap_or(0),
        ));

        Devices {
            disk,
            hostdev,
            virtual_functions,
            memory: dimms.iter().map(DimmDevice::from).collect(),
            controller,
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
            graphics: Graphics::vnc(screen_socket(&files.directory)),
            video: Video::vga(),
            input: Input::tablet(),
            // pvpanic, through which a guest reports a kernel panic.
            panic: Model { model: "isa" },
            // The memory of a guest with a PCI device is locked.
            memballoon: Balloon::virtio(is_version_2 && pci_devices == 0),
            rng: is_version_2.then_some(Rng {
                model: "virtio",
                backend: RngBackend { model: "random", file: "/dev/urandom" },
                address: Address::at("0x1c"),
            }),
        }
    }
}

/// The VM's own disks, its seed, its volumes and its CD drives.
fn disks(launch: &LaunchSpec, files: &InstanceFiles) -> Vec<DiskDevice> {
    let spec = &launch.spec;
    let (prefix, bus) = match spec.disk_bus {
        DiskBus::Virtio => ("vd", "virtio"),
        DiskBus::Sata => ("sd", "sata"),
    };
    let tune = |disk: DiskDevice| match spec.hardware_version {
        HardwareVersion::V1 => disk,
        HardwareVersion::V2 | HardwareVersion::V3 => disk.tuned(files.has_direct_io),
    };
    let mut names = ('a'..='z').map(|letter| format!("{prefix}{letter}"));
    let own = files.disks.iter().zip(&mut names);
    let mut disks: Vec<_> =
        own.map(|(source, name)| tune(DiskDevice::new(name, source.clone()).on_bus(bus))).collect();
    let mut drives = cdrom::drives(launch);
    if let Some(drive) = drives.first_mut().filter(|_| files.kernel.is_none()) {
        // An empty disk falls through to the CD, and the installed system wins afterwards.
        let is_rescue = launch.hardware.boots_from_cdrom;
        drive.boot_as(if is_rescue { 1 } else { 2 });
        disks.iter_mut().take(1).for_each(|disk| disk.boot_as(if is_rescue { 2 } else { 1 }));
    }
    // Windows Setup has no virtio drivers, and looks for its answer file on CDs.
    let (name, bus) = match (spec.os, spec.disk_bus) {
        (Os::Windows, DiskBus::Virtio) => (Some("sda".to_owned()), "sata"),
        (Os::Windows | Os::Linux, _) => (names.next(), bus),
    };
    let seed = files.seed.clone().zip(name);
    disks.extend(seed.map(|(file, name)| DiskDevice::seed(name, file, bus, spec.pool.is_none())));
    disks.into_iter().chain(files.volumes.iter().cloned().map(tune)).chain(drives).collect()
}
