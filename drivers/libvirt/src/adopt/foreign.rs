//! Converts a foreign domain's XML into a VM spec, and lists the settings that are lost and the obstacles to adoption.

use std::path::Path;

use domain::{
    id::VmId,
    name::Name,
    vm::{BridgeName, CPU_HOST, Desired, Disk, DiskBus, Firmware, Network, Nic, VmSpec},
};
use drivers::{ADOPTED_IMAGE, Adoptable, DriverError, ErrorKind};
use roxmltree::{Document, Node};

/// Looks up the networks and disks that a definition names.
pub(crate) trait HostLookup {
    /// The bridge of one of libvirt's networks.
    fn bridge(&self, network: &str) -> Option<String>;
    /// Returns the disk's size, MiB, or the reason why it cannot be adopted.
    fn disk(&self, file: &Path) -> Result<u32, String>;
}

/// Devices that every NovaCron guest has, or that are checked separately.
const KNOWN_DEVICES: [&str; 14] = [
    "emulator",
    "disk",
    "controller",
    "interface",
    "serial",
    "console",
    "channel",
    "input",
    "graphics",
    "video",
    "audio",
    "memballoon",
    "panic",
    "tpm",
];
/// Like `KNOWN_DEVICES`, for the top-level elements.
const KNOWN_ELEMENTS: [&str; 18] = [
    "name",
    "uuid",
    "title",
    "description",
    "metadata",
    "memory",
    "currentMemory",
    "vcpu",
    "os",
    "features",
    "cpu",
    "clock",
    "on_poweroff",
    "on_reboot",
    "on_crash",
    "pm",
    "devices",
    "seclabel",
];

struct Converter<'a, 'b> {
    lookup: &'a dyn HostLookup,
    devices: Node<'b, 'b>,
    adoptable: Adoptable,
}

/// Converts a domain's XML, as libvirt writes it, into the VM that it would become.
pub(crate) fn to_adoptable(
    definition: &str,
    vm: VmId,
    desired: Desired,
    lookup: &dyn HostLookup,
) -> Result<Adoptable, DriverError> {
    let unreadable = |error: &dyn std::fmt::Display| {
        DriverError::new(ErrorKind::Protocol, format!("libvirt's definition: {error}"))
    };
    let document = Document::parse(definition).map_err(|error| unreadable(&error))?;
    let domain = document.root_element();
    let devices = child(domain, "devices").ok_or_else(|| unreadable(&"it has no devices"))?;
    let image = Name::new(ADOPTED_IMAGE).expect("the literal is a name");
    let adoptable = Adoptable {
        vm,
        name: child_text(domain, "name").to_owned(),
        desired,
        spec: VmSpec::new(image, vcpus(domain), memory_mib(domain)),
        macs: Vec::new(),
        disk_paths: Vec::new(),
        lost_settings: Vec::new(),
        obstacles: Vec::new(),
    };
    let mut converter = Converter { lookup, devices, adoptable };
    converter.machine(domain);
    converter.cpu(domain);
    converter.disks();
    converter.nics();
    converter.other_devices(domain);
    Ok(converter.adoptable)
}

fn child<'b>(node: Node<'b, 'b>, name: &str) -> Option<Node<'b, 'b>> {
    children(node, name).next()
}

fn children<'b>(node: Node<'b, 'b>, name: &str) -> impl Iterator<Item = Node<'b, 'b>> {
    node.children().filter(move |child| child.tag_name().name() == name)
}

fn child_text<'b>(node: Node<'b, 'b>, name: &str) -> &'b str {
    child(node, name).and_then(|child| child.text()).unwrap_or_default().trim()
}

/// An attribute of a child element; empty if missing.
fn child_attribute<'b>(node: Node<'b, 'b>, name: &str, attribute: &str) -> &'b str {
    child(node, name).and_then(|child| child.attribute(attribute)).unwrap_or_default()
}

/// The current number of vCPUs, not the maximum.
fn vcpus(domain: Node<'_, '_>) -> u32 {
    let count = child(domain, "vcpu");
    let current = count.and_then(|count| count.attribute("current").or(count.text()));
    current.and_then(|current| current.trim().parse().ok()).unwrap_or(1)
}

/// libvirt always writes KiB, whatever unit the domain was defined with.
fn memory_mib(domain: Node<'_, '_>) -> u32 {
    let kib: u64 = child_text(domain, "memory").parse().unwrap_or_default();
    u32::try_from(kib.div_ceil(1_024)).unwrap_or(u32::MAX)
}

impl Converter<'_, '_> {
    fn add_lost(&mut self, what: impl Into<String>) {
        self.adoptable.lost_settings.push(what.into());
    }

    fn add_obstacle(&mut self, reason: impl Into<String>) {
        self.adoptable.obstacles.push(reason.into());
    }

    fn machine(&mut self, domain: Node<'_, '_>) {
        let kind = domain.attribute("type").unwrap_or_default();
        if !matches!(kind, "kvm" | "qemu") {
            self.add_obstacle(format!(
                "it is a {kind} domain; only kvm and qemu domains can be adopted"
            ));
        }
        let Some(os) = child(domain, "os") else { return };
        let arch = child_attribute(os, "type", "arch");
        if !matches!(arch, "" | "x86_64") {
            self.add_obstacle(format!("its architecture is {arch}; only x86_64 can be adopted"));
        }
        if child(os, "kernel").is_some() {
            self.add_obstacle("it uses direct kernel boot; install a boot loader in the guest, and remove <kernel>");
        }
        let machine = child_attribute(os, "type", "machine");
        if !machine.contains("q35") {
            self.add_lost(format!(
                "machine type {machine}: it becomes q35, where the guest sees its disks and NICs under other names"
            ));
        }
        let loader = child(os, "loader");
        let is_uefi = os.attribute("firmware") == Some("efi")
            || loader.is_some_and(|loader| loader.attribute("type") == Some("pflash"));
        if is_uefi {
            let is_secure = loader.is_some_and(|loader| loader.attribute("secure") == Some("yes"));
            self.adoptable.spec.firmware =
                if is_secure { Firmware::UefiSecure } else { Firmware::Uefi };
            self.add_lost(
                "its UEFI variables: it boots from EFI/BOOT/BOOTX64.EFI, which must exist",
            );
        }
    }

    fn cpu(&mut self, domain: Node<'_, '_>) {
        let cpu = child(domain, "cpu");
        let model = cpu.map(|cpu| child_text(cpu, "model")).unwrap_or_default();
        let is_generic_model = matches!(model, "" | "qemu64" | "kvm64");
        let is_host_model =
            cpu.and_then(|cpu| cpu.attribute("mode")).is_some_and(|it| it.starts_with("host"));
        if is_host_model || !is_generic_model {
            // The host's CPU model keeps every feature that the guest had on this host.
            CPU_HOST.clone_into(&mut self.adoptable.spec.cpu);
        }
        if cpu.is_some_and(|cpu| child(cpu, "numa").is_some()) {
            self.add_lost("its NUMA nodes: it will have only one");
        }
        if cpu.is_some_and(|cpu| child(cpu, "topology").is_some()) {
            self.add_lost("its CPU topology: each CPU is a socket");
        }
        let clock = child(domain, "clock").and_then(|clock| clock.attribute("offset"));
        if let Some(clock) = clock.filter(|clock| *clock != "utc") {
            self.add_lost(format!("its clock offset {clock}: the clock will start in UTC"));
        }
        if child(domain, "features").is_some_and(|features| child(features, "hyperv").is_some()) {
            self.add_lost("its Hyper-V enlightenments for Windows (hyperv)");
        }
    }

    fn disks(&mut self) {
        let mut disks: Vec<_> = children(self.devices, "disk").collect();
        // The boot disk becomes the first disk.
        disks.sort_by_key(|disk| {
            child_attribute(*disk, "boot", "order").parse().unwrap_or(u32::MAX)
        });
        let mut sizes = Vec::new();
        let mut buses = Vec::new();
        for disk in disks {
            let target = child_attribute(disk, "target", "dev");
            let file = child_attribute(disk, "source", "file");
            if matches!(disk.attribute("device"), Some("cdrom" | "floppy")) {
                if child(disk, "source").is_some() {
                    self.add_lost(format!(
                        "{target}, a CD or floppy disk with {file}: it is removed"
                    ));
                }
                continue;
            }
            match self.disk(disk, file) {
                Ok(mib) => {
                    sizes.push(mib);
                    buses.push((target, child_attribute(disk, "target", "bus")));
                    self.adoptable.disk_paths.push(file.to_owned());
                }
                Err(reason) => self.add_obstacle(format!("its disk {target} {reason}")),
            }
        }
        let Some((root, other_devices)) = sizes.split_first() else {
            return self.add_obstacle("it has no disk that can be adopted");
        };
        self.adoptable.spec.root_disk_mib = *root;
        self.adoptable.spec.disks =
            other_devices.iter().map(|size_mib| Disk { size_mib: *size_mib }).collect();
        self.buses(&buses);
    }

    /// Returns the disk's size, MiB, or the reason why it cannot be adopted.
    fn disk(&self, disk: Node<'_, '_>, file: &str) -> Result<u32, String> {
        const CONVERT: &str = "shut the guest down, copy it with `qemu-img convert -O qcow2`, and select the copy in \
                               `virsh edit`";
        if file.is_empty() || disk.attribute("device").is_some_and(|device| device != "disk") {
            return Err(format!("is not a file; {CONVERT}"));
        }
        let format = child_attribute(disk, "driver", "type");
        if format != "qcow2" {
            return Err(format!("is {format} and not qcow2; {CONVERT}"));
        }
        for (element, problem) in [
            ("shareable", "is shared with other guests"),
            ("readonly", "is read-only"),
            ("transient", "is transient"),
            ("encryption", "is encrypted"),
            ("mirror", "is being copied"),
        ] {
            if child(disk, element).is_some() {
                return Err(format!(
                    "{problem}, which NovaCron does not support; change that first"
                ));
            }
        }
        self.lookup.disk(Path::new(file))
    }

    /// Chooses one bus for all disks, from the bus of the first.
    fn buses(&mut self, disks: &[(&str, &str)]) {
        let is_ide_or_sata = |bus: &str| matches!(bus, "ide" | "sata");
        let bus = if disks.first().is_some_and(|(_, bus)| is_ide_or_sata(bus)) {
            "sata"
        } else {
            "virtio"
        };
        if bus == "sata" {
            self.adoptable.spec.disk_bus = DiskBus::Sata;
        }
        for (target, other) in disks.iter().filter(|(_, other)| *other != bus) {
            self.add_lost(format!("the bus of its disk {target}, {other}: it becomes {bus}"));
        }
    }

    fn nics(&mut self) {
        for nic in children(self.devices, "interface") {
            let mac = child_attribute(nic, "mac", "address");
            let Ok(address) = mac.parse() else {
                self.add_obstacle(format!("its NIC has the invalid MAC address {mac:?}"));
                continue;
            };
            let network = child_attribute(nic, "source", "network");
            let bridge = match nic.attribute("type") {
                Some("network") => self.lookup.bridge(network),
                Some("bridge") => Some(child_attribute(nic, "source", "bridge").to_owned()),
                _ => None,
            };
            let bridge = bridge.and_then(|bridge| BridgeName::new(&bridge).ok());
            if bridge.is_none() {
                let kind = nic.attribute("type").unwrap_or_default();
                self.add_lost(format!(
                    "the network of its NIC {mac}, {kind} {network}: it becomes `nat`"
                ));
            }
            let model = child_attribute(nic, "model", "type");
            if model != "virtio" {
                self.add_lost(format!("the model of its NIC {mac}, {model}: it becomes virtio"));
            }
            for rule in ["vlan", "virtualport", "filterref", "bandwidth"] {
                if child(nic, rule).is_some() {
                    self.add_lost(format!("the <{rule}> of its NIC {mac}"));
                }
            }
            self.adoptable.macs.push(address);
            let network = bridge.map_or(Network::Nat, Network::Bridge);
            self.adoptable.spec.nics.push(Nic::on(network));
        }
    }

    /// Handles the TPM, and lists the remaining unsupported devices and elements as lost.
    fn other_devices(&mut self, domain: Node<'_, '_>) {
        if let Some(tpm) = child(self.devices, "tpm") {
            self.adoptable.spec.tpm = true;
            // libvirt stores an emulated TPM's state by domain id, so that state is kept.
            if (child_attribute(tpm, "backend", "type"), child_attribute(tpm, "backend", "version"))
                != ("emulator", "2.0")
            {
                self.add_lost("its TPM: it gets a new one, without the keys");
            }
        }
        let emulator = child_text(self.devices, "emulator").rsplit('/').next().unwrap_or_default();
        if !matches!(emulator, "" | "qemu-system-x86_64" | "qemu-kvm" | "kvm") {
            self.add_lost(format!("its emulator {emulator}: it becomes the host's QEMU"));
        }
        for (screen, what) in [("graphics", "screens"), ("video", "video cards")] {
            if children(self.devices, screen).count() > 1 {
                self.add_lost(format!("its additional {what}: it will have only one"));
            }
        }
        let elements = |node: Node<'_, '_>, known: &[&str]| {
            let all =
                node.children().filter(Node::is_element).map(|it| it.tag_name().name().to_owned());
            let mut names: Vec<String> = all.filter(|name| !known.contains(&&**name)).collect();
            names.sort_unstable();
            names.dedup();
            names
        };
        // Newer libvirt adds this watchdog to every q35 machine.
        let is_default_watchdog =
            children(self.devices, "watchdog").all(|it| it.attribute("model") == Some("itco"));
        for name in elements(self.devices, &KNOWN_DEVICES) {
            if name == "watchdog" && is_default_watchdog {
                continue;
            }
            self.add_lost(match &*name {
                "hostdev" => "its passthrough devices (hostdev): they are removed".to_owned(),
                name => format!("its devices <{name}>: they are removed"),
            });
        }
        for name in elements(domain, &KNOWN_ELEMENTS) {
            self.add_lost(match &*name {
                "memoryBacking" => "huge pages and the like (memoryBacking)".to_owned(),
                "commandline" => "arguments for QEMU (qemu:commandline)".to_owned(),
                name => format!("its <{name}>"),
            });
        }
    }
}

#[cfg(test)]
mod tests;
