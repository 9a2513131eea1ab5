//! Converts a foreign domain's XML into a VM spec, and lists the settings that are lost and the obstacles to adoption.

use std::path::Path;

use domain::{
    id::VmId,
    name::Name,
    vm::{CPU_HOST, Desired, Disk, DiskBus, Firmware, Network, Nic, VmSpec},
};
use drivers::{ADOPTED, Adoptable, DriverError, ErrorKind};
use roxmltree::{Document, Node};

/// Looks up the networks and disks that a definition names.
pub(crate) trait Around {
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
const KNOWN_PARTS: [&str; 18] = [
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

struct Reader<'a, 'b> {
    around: &'a dyn Around,
    devices: Node<'b, 'b>,
    found: Adoptable,
}

/// Reads a domain's definition, as libvirt writes it.
pub(crate) fn read(
    definition: &str,
    vm: VmId,
    desired: Desired,
    around: &dyn Around,
) -> Result<Adoptable, DriverError> {
    let unreadable = |error: &dyn std::fmt::Display| {
        DriverError::new(ErrorKind::Protocol, format!("libvirt's definition: {error}"))
    };
    let document = Document::parse(definition).map_err(|error| unreadable(&error))?;
    let domain = document.root_element();
    let devices = child(domain, "devices").ok_or_else(|| unreadable(&"it has no devices"))?;
    let image = Name::new(ADOPTED).expect("the literal is a name");
    let found = Adoptable {
        vm,
        name: text(domain, "name").to_owned(),
        desired,
        spec: VmSpec::new(image, vcpus(domain), memory_mib(domain)),
        macs: Vec::new(),
        disks: Vec::new(),
        lost: Vec::new(),
        obstacles: Vec::new(),
    };
    let mut reader = Reader { around, devices, found };
    reader.machine(domain);
    reader.processor(domain);
    reader.disks();
    reader.cards();
    reader.others(domain);
    Ok(reader.found)
}

fn child<'b>(node: Node<'b, 'b>, name: &str) -> Option<Node<'b, 'b>> {
    children(node, name).next()
}

fn children<'b>(node: Node<'b, 'b>, name: &str) -> impl Iterator<Item = Node<'b, 'b>> {
    node.children().filter(move |child| child.tag_name().name() == name)
}

fn text<'b>(node: Node<'b, 'b>, name: &str) -> &'b str {
    child(node, name).and_then(|child| child.text()).unwrap_or_default().trim()
}

/// An attribute of a child element; empty if missing.
fn of<'b>(node: Node<'b, 'b>, name: &str, attribute: &str) -> &'b str {
    child(node, name).and_then(|child| child.attribute(attribute)).unwrap_or_default()
}

/// The current number of vCPUs, not the maximum.
fn vcpus(domain: Node<'_, '_>) -> u32 {
    let count = child(domain, "vcpu");
    let now = count.and_then(|count| count.attribute("current").or(count.text()));
    now.and_then(|now| now.trim().parse().ok()).unwrap_or(1)
}

/// libvirt always writes KiB, whatever unit the domain was defined with.
fn memory_mib(domain: Node<'_, '_>) -> u32 {
    let kib: u64 = text(domain, "memory").parse().unwrap_or_default();
    u32::try_from(kib.div_ceil(1_024)).unwrap_or(u32::MAX)
}

impl Reader<'_, '_> {
    fn lose(&mut self, what: impl Into<String>) {
        self.found.lost.push(what.into());
    }

    fn refuse(&mut self, why: impl Into<String>) {
        self.found.obstacles.push(why.into());
    }

    fn machine(&mut self, domain: Node<'_, '_>) {
        let kind = domain.attribute("type").unwrap_or_default();
        if !matches!(kind, "kvm" | "qemu") {
            self.refuse(format!(
                "it is a {kind} domain; only kvm and qemu domains can be adopted"
            ));
        }
        let Some(os) = child(domain, "os") else { return };
        let arch = of(os, "type", "arch");
        if !matches!(arch, "" | "x86_64") {
            self.refuse(format!("its architecture is {arch}; only x86_64 can be adopted"));
        }
        if child(os, "kernel").is_some() {
            self.refuse("it uses direct kernel boot; install a boot loader in the guest, and remove <kernel>");
        }
        let machine = of(os, "type", "machine");
        if !machine.contains("q35") {
            self.lose(format!(
                "machine type {machine}: it becomes q35, where the guest sees its disks and NICs under other names"
            ));
        }
        let loader = child(os, "loader");
        let is_uefi = os.attribute("firmware") == Some("efi")
            || loader.is_some_and(|loader| loader.attribute("type") == Some("pflash"));
        if is_uefi {
            let is_secure = loader.is_some_and(|loader| loader.attribute("secure") == Some("yes"));
            self.found.spec.firmware =
                if is_secure { Firmware::UefiSecure } else { Firmware::Uefi };
            self.lose(
                "its UEFI variables: it boots from EFI/BOOT/BOOTX64.EFI, which must exist",
            );
        }
    }

    fn processor(&mut self, domain: Node<'_, '_>) {
        let cpu = child(domain, "cpu");
        let model = cpu.map(|cpu| text(cpu, "model")).unwrap_or_default();
        let is_plain = matches!(model, "" | "qemu64" | "kvm64");
        let has_all =
            cpu.and_then(|cpu| cpu.attribute("mode")).is_some_and(|it| it.starts_with("host"));
        if has_all || !is_plain {
            // The host's CPU model keeps every feature that the guest had on this host.
            CPU_HOST.clone_into(&mut self.found.spec.cpu);
        }
        if cpu.is_some_and(|cpu| child(cpu, "numa").is_some()) {
            self.lose("its NUMA nodes: it will have only one");
        }
        if cpu.is_some_and(|cpu| child(cpu, "topology").is_some()) {
            self.lose("its CPU topology: each CPU is a socket");
        }
        let clock = child(domain, "clock").and_then(|clock| clock.attribute("offset"));
        if let Some(clock) = clock.filter(|clock| *clock != "utc") {
            self.lose(format!("its clock offset {clock}: the clock will start in UTC"));
        }
        if child(domain, "features").is_some_and(|features| child(features, "hyperv").is_some()) {
            self.lose("its Hyper-V enlightenments for Windows (hyperv)");
        }
    }

    fn disks(&mut self) {
        let mut disks: Vec<_> = children(self.devices, "disk").collect();
        // The boot disk becomes the first disk.
        disks.sort_by_key(|disk| of(*disk, "boot", "order").parse().unwrap_or(u32::MAX));
        let mut sizes = Vec::new();
        let mut buses = Vec::new();
        for disk in disks {
            let target = of(disk, "target", "dev");
            let file = of(disk, "source", "file");
            if matches!(disk.attribute("device"), Some("cdrom" | "floppy")) {
                if child(disk, "source").is_some() {
                    self.lose(format!("{target}, a CD or floppy disk with {file}: it is removed"));
                }
                continue;
            }
            match self.disk(disk, file) {
                Ok(mib) => {
                    sizes.push(mib);
                    buses.push((target, of(disk, "target", "bus")));
                    self.found.disks.push(file.to_owned());
                }
                Err(why) => self.refuse(format!("its disk {target} {why}")),
            }
        }
        let Some((root, others)) = sizes.split_first() else {
            return self.refuse("it has no disk that can be adopted");
        };
        self.found.spec.root_disk_mib = *root;
        self.found.spec.disks =
            others.iter().map(|size_mib| Disk { size_mib: *size_mib }).collect();
        self.buses(&buses);
    }

    /// Returns the disk's size, MiB, or the reason why it cannot be adopted.
    fn disk(&self, disk: Node<'_, '_>, file: &str) -> Result<u32, String> {
        const CONVERT: &str = "shut the guest down, copy it with `qemu-img convert -O qcow2`, and select the copy in \
                               `virsh edit`";
        if file.is_empty() || disk.attribute("device").is_some_and(|device| device != "disk") {
            return Err(format!("is not a file; {CONVERT}"));
        }
        let format = of(disk, "driver", "type");
        if format != "qcow2" {
            return Err(format!("is {format} and not qcow2; {CONVERT}"));
        }
        for (element, is) in [
            ("shareable", "is shared with other guests"),
            ("readonly", "is read-only"),
            ("transient", "is transient"),
            ("encryption", "is encrypted"),
            ("mirror", "is being copied"),
        ] {
            if child(disk, element).is_some() {
                return Err(format!("{is}, which NovaCron does not support; change that first"));
            }
        }
        self.around.disk(Path::new(file))
    }

    /// Chooses one bus for all disks, from the bus of the first.
    fn buses(&mut self, disks: &[(&str, &str)]) {
        let is_old = |bus: &str| matches!(bus, "ide" | "sata");
        let bus = if disks.first().is_some_and(|(_, bus)| is_old(bus)) { "sata" } else { "virtio" };
        if bus == "sata" {
            self.found.spec.disk_bus = DiskBus::Sata;
        }
        for (target, other) in disks.iter().filter(|(_, other)| *other != bus) {
            self.lose(format!("the bus of its disk {target}, {other}: it becomes {bus}"));
        }
    }

    fn cards(&mut self) {
        for card in children(self.devices, "interface") {
            let mac = of(card, "mac", "address");
            let Ok(address) = mac.parse() else {
                self.refuse(format!("its NIC has the invalid MAC address {mac:?}"));
                continue;
            };
            let network = of(card, "source", "network");
            let bridge = match card.attribute("type") {
                Some("network") => self.around.bridge(network),
                Some("bridge") => Some(of(card, "source", "bridge").to_owned()),
                _ => None,
            };
            let bridge = bridge.and_then(|bridge| Name::new(&bridge).ok());
            if bridge.is_none() {
                let kind = card.attribute("type").unwrap_or_default();
                self.lose(format!(
                    "the network of its NIC {mac}, {kind} {network}: it becomes `nat`"
                ));
            }
            let model = of(card, "model", "type");
            if model != "virtio" {
                self.lose(format!("the model of its NIC {mac}, {model}: it becomes virtio"));
            }
            for rule in ["vlan", "virtualport", "filterref", "bandwidth"] {
                if child(card, rule).is_some() {
                    self.lose(format!("the <{rule}> of its NIC {mac}"));
                }
            }
            self.found.macs.push(address);
            let network = bridge.map_or(Network::Nat, Network::Bridge);
            self.found.spec.nics.push(Nic { network });
        }
    }

    /// Handles the TPM, and lists the remaining unsupported devices and elements as lost.
    fn others(&mut self, domain: Node<'_, '_>) {
        if let Some(tpm) = child(self.devices, "tpm") {
            self.found.spec.tpm = true;
            // libvirt stores an emulated TPM's state by domain id, so that state is kept.
            if (of(tpm, "backend", "type"), of(tpm, "backend", "version")) != ("emulator", "2.0") {
                self.lose("its TPM: it gets a new one, without the keys");
            }
        }
        let emulator = text(self.devices, "emulator").rsplit('/').next().unwrap_or_default();
        if !matches!(emulator, "" | "qemu-system-x86_64" | "qemu-kvm" | "kvm") {
            self.lose(format!("its emulator {emulator}: it becomes the host's QEMU"));
        }
        for (screen, what) in [("graphics", "screens"), ("video", "video cards")] {
            if children(self.devices, screen).count() > 1 {
                self.lose(format!("its additional {what}: it will have only one"));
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
        let has_own =
            children(self.devices, "watchdog").all(|it| it.attribute("model") == Some("itco"));
        for name in elements(self.devices, &KNOWN_DEVICES) {
            if name == "watchdog" && has_own {
                continue;
            }
            self.lose(match &*name {
                "hostdev" => "its passthrough devices (hostdev): they are removed".to_owned(),
                name => format!("its devices <{name}>: they are removed"),
            });
        }
        for name in elements(domain, &KNOWN_PARTS) {
            self.lose(match &*name {
                "memoryBacking" => "huge pages and the like (memoryBacking)".to_owned(),
                "commandline" => "arguments for QEMU (qemu:commandline)".to_owned(),
                name => format!("its <{name}>"),
            });
        }
    }
}

#[cfg(test)]
mod tests;
