//! The description of a foreign VM, and the rules that hold for all formats.

use domain::{
    limit::DESCRIPTION_BYTES_MAX,
    name::Name,
    vm::{DiskBus, EMPTY_IMAGE, Firmware, Mac, Os, VmSpec},
};

use crate::{Field, Setting};

pub(crate) const BALLOON: &str =
    "every VM has a balloon, which returns only free memory; the guest can always use all of it";

/// The format of a configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum System {
    /// Proxmox VE.
    Proxmox,
    /// The Open Virtualization Format.
    Ovf,
    /// A .vmx file.
    Vmware,
    /// A domain of libvirt.
    Libvirt,
}

/// A VM as its configuration describes it.
#[derive(Clone, Debug)]
pub struct ForeignVm {
    /// The format of the configuration.
    pub system: System,
    /// Its name there.
    pub name: String,
    /// Its UUID as the configuration writes it. Empty if it has none.
    pub uuid: String,
    /// Its spec, without NICs and without the disks that have data.
    pub spec: VmSpec,
    /// The size of its sockets, if the configuration implies one.
    pub(crate) socket: Option<Socket>,
    /// The disks with data. The guest boots from the first.
    pub disks: Vec<Disk>,
    /// The keys and buses of the disks without data. Their sizes are in the spec.
    pub(crate) empty_disks: Vec<Disk>,
    /// The file with its UEFI variables.
    pub variables: Option<Disk>,
    /// The NICs that are connected.
    pub nics: Vec<Nic>,
    /// The fate of all else.
    pub settings: Vec<Setting>,
    /// The reasons why it cannot be taken as it is, each with its remedy.
    pub obstacles: Vec<String>,
}

/// The size of a VM's sockets.
#[derive(Clone, Debug)]
pub(crate) struct Socket {
    /// The setting's name in the configuration.
    key: String,
    vcpus: u32,
}

/// A disk with data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Disk {
    /// Its name in the configuration, which no other disk has.
    pub key: String,
    /// Its place as the configuration writes it.
    pub location: String,
    /// The storage, datastore or directory that has it. `None`: `path` begins beside the configuration.
    pub storage: Option<String>,
    /// Its path there.
    pub path: String,
    /// The name that its file has in an unpacked backup.
    pub backup_name: Option<String>,
    /// Its format as QEMU names it, if the configuration has that.
    pub format: Option<String>,
    /// Its size for the guest, if the configuration has that.
    pub size_bytes: Option<u64>,
    /// The size of its file, if the configuration has that.
    pub file_bytes: Option<u64>,
    /// Its controller.
    pub bus: Bus,
}

/// The kind of a disk's controller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(missing_docs, reason = "they are the names of buses")]
pub enum Bus {
    Ide,
    Sata,
    #[default]
    Scsi,
    Nvme,
    Virtio,
    Usb,
    Sd,
    Xen,
}

/// A connected NIC.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Nic {
    /// Its name in the configuration, which no other NIC has.
    pub key: String,
    /// The name of its network or bridge there. Empty for a host's own NAT.
    pub network: String,
    /// Whether that is a bridge of Linux.
    pub is_bridge: bool,
    /// Its VLAN on that bridge.
    pub vlan: Option<u32>,
    /// Its MAC address.
    pub mac: Option<Mac>,
    /// Its model, in lower case.
    pub model: String,
}

impl Disk {
    /// The last part of its path.
    #[must_use]
    pub fn file_name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    /// A disk at a path that is relative to the configuration, or absolute.
    pub(crate) fn at(key: &str, location: &str) -> Disk {
        let path = location.replace('\\', "/");
        let is_absolute = path.starts_with('/') || path.get(1..3) == Some(":/");
        let (storage, path) = match path.rsplit_once('/').filter(|_| is_absolute) {
            Some((directory, file)) => (Some(directory.to_owned()), file),
            None => (None, path.trim_start_matches("./")),
        };

        Disk {
            key: key.to_owned(),
            location: location.to_owned(),
            storage,
            path: path.to_owned(),
            ..Disk::default()
        }
    }
}

impl Bus {
    pub(crate) fn named(name: &str) -> Bus {
        match name {
            "ide" => Bus::Ide,
            "sata" => Bus::Sata,
            "nvme" => Bus::Nvme,
            "virtio" => Bus::Virtio,
            "usb" => Bus::Usb,
            "sd" => Bus::Sd,
            "xen" => Bus::Xen,
            _ => Bus::Scsi,
        }
    }

    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Bus::Ide => "ide",
            Bus::Sata => "sata",
            Bus::Scsi => "scsi",
            Bus::Nvme => "nvme",
            Bus::Virtio => "virtio",
            Bus::Usb => "usb",
            Bus::Sd => "sd",
            Bus::Xen => "xen",
        }
    }
}

impl ForeignVm {
    /// The changes that the guest sees in its sockets, its disks' controllers and its NICs, if the new VM has this spec.
    #[must_use]
    pub fn device_changes(&self, spec: &VmSpec) -> Vec<Setting> {
        let is_windows = spec.os == Os::Windows;
        let bus = spec.disk_bus.as_str();
        let moved = self
            .disks
            .iter()
            .chain(&self.empty_disks)
            .enumerate()
            .filter(|(_, disk)| disk.bus.as_str() != bus);
        let disks = moved.map(|(position, disk)| {
            let effect = match (is_windows, position, spec.disk_bus) {
                (true, 0, DiskBus::Virtio) => {
                    "Windows boots from that only if it has used the driver before"
                }
                (true, 0, DiskBus::Sata) => "Windows has that driver since Vista and Server 2008; give an older one an AHCI driver first",
                (true, ..) => "Windows Server may leave it offline",
                (false, _, DiskBus::Virtio) => {
                    "the guest may name it differently, and needs a virtio driver, as Linux has since 2.6.25, also in its \
                     initramfs; otherwise use --disk-bus sata"
                }
                (false, _, DiskBus::Sata) => "the guest may name it differently, and needs an AHCI driver",
            };
            Setting::lost(
                &format!("{} bus", disk.key),
                disk.bus.as_str(),
                format!("it becomes {bus}; {effect}"),
            )
        });

        // A guest names the disks of one bus in their order, so a newcomer on that bus shifts those behind it.
        let behind_newcomer = self.disks.iter().skip_while(|disk| disk.bus.as_str() == bus);
        let shifted = behind_newcomer.filter(|disk| disk.bus.as_str() == bus).map(|disk| {
            let effect =
                format!("the guest names it differently, since an earlier disk becomes {bus} too");
            Setting::lost(&format!("{} name", disk.key), "", effect)
        });

        let model = if spec.has_emulated_nics() { "e1000e" } else { "virtio" };
        let effect = match (is_windows, spec.has_emulated_nics()) {
            (true, true) => {
                "Windows takes it for a new NIC, without its fixed address; before 8 and Server 2012 it may need Intel's driver"
            }
            (true, false) => {
                "Windows needs the virtio driver, and takes it for a new NIC, without its fixed address"
            }
            (false, _) => "the guest needs a driver for that, and may name it differently",
        };
        let changed = self.nics.iter().filter(|nic| nic.model != model && !spec.nics.is_empty());
        let nics = changed.map(|nic| {
            Setting::lost(
                &format!("{} model", nic.key),
                &nic.model,
                format!("it becomes {model}; {effect}"),
            )
        });

        self.socket_change(spec).into_iter().chain(disks).chain(shifted).chain(nics).collect()
    }

    fn socket_change(&self, spec: &VmSpec) -> Option<Setting> {
        let socket = self.socket.as_ref()?;
        let (is_same, effect) = match spec.has_one_socket() {
            true => (socket.vcpus >= self.spec.vcpus, "all vCPUs are cores of one socket"),
            false => (
                socket.vcpus.min(self.spec.vcpus) == 1,
                "each vCPU is a socket; if a license counts those, use --hardware-version 2",
            ),
        };

        (!is_same).then(|| Setting::lost(&socket.key, &socket.vcpus.to_string(), effect))
    }

    pub(crate) fn new(system: System, name: &str) -> ForeignVm {
        ForeignVm {
            system,
            name: name.to_owned(),
            uuid: String::new(),
            spec: VmSpec::new(Name::new(EMPTY_IMAGE).expect("the constant is a name"), 0, 0),
            socket: None,
            disks: Vec::new(),
            empty_disks: Vec::new(),
            variables: None,
            nics: Vec::new(),
            settings: Vec::new(),
            obstacles: Vec::new(),
        }
    }

    pub(crate) fn keep(
        &mut self,
        key: &str,
        value: &str,
        becomes: impl Into<String>,
    ) -> &mut Setting {
        self.settings.push_mut(Setting::kept(key, value, becomes))
    }

    pub(crate) fn lose(
        &mut self,
        key: &str,
        value: &str,
        reason: impl Into<String>,
    ) -> &mut Setting {
        self.settings.push_mut(Setting::lost(key, value, reason))
    }

    pub(crate) fn set_vcpus(&mut self, key: &str, value: &str, vcpus: u32) {
        self.spec.vcpus = vcpus;
        self.keep(key, value, format!("vcpus {vcpus}")).of(Field::Vcpus);
    }

    /// Records the vCPUs of each socket. 0 leaves them to the hypervisor.
    pub(crate) fn set_socket(&mut self, key: &str, vcpus: u32) {
        self.socket = (vcpus > 0).then(|| Socket { key: key.to_owned(), vcpus });
    }

    pub(crate) fn set_memory(&mut self, key: &str, value: &str, mib: u32) {
        self.spec.memory_mib = mib;
        self.keep(key, value, format!("memory {mib} MiB")).of(Field::Memory);
    }

    pub(crate) fn set_uuid(&mut self, key: &str, value: &str) {
        value.clone_into(&mut self.uuid);
        self.lose(
            key,
            value,
            "the machine gets another UUID, so software that is tied to it may ask for its license",
        );
    }

    pub(crate) fn set_uefi(&mut self, key: &str, value: &str, is_secure: bool) {
        self.spec.firmware = if is_secure { Firmware::UefiSecure } else { Firmware::Uefi };
        self.keep(key, value, format!("firmware {}", self.spec.firmware.as_str()))
            .of(Field::Firmware);
    }

    pub(crate) fn lose_variables(&mut self, key: &str, value: &str) {
        let reason = "its UEFI variables stay behind, so it boots EFI/BOOT/BOOTX64.EFI or Windows' boot manager";
        self.lose(key, value, reason).of(Field::Firmware);
    }

    pub(crate) fn set_new_tpm(&mut self, key: &str, value: &str) {
        self.spec.tpm = true;
        self.lose(
            key,
            value,
            "a new TPM 2.0, also in place of a 1.2, without the keys of the old one; have the recovery keys of encrypted disks",
        )
        .of(Field::Tpm);
    }

    pub(crate) fn set_windows(&mut self, key: &str, value: &str) {
        self.spec.os = Os::Windows;
        self.keep(key, value, "os windows").of(Field::Os);
    }

    pub(crate) fn lose_local_clock(&mut self, key: &str, value: &str) {
        let remedy = if self.spec.os == Os::Windows {
            "give Windows' time zone with --clock-zone"
        } else {
            "set the guest to that"
        };
        self.lose(key, value, format!("its clock shows UTC; {remedy}")).of(Field::TimeZone);
    }

    pub(crate) fn lose_cpu(&mut self, model: &str) {
        self.lose("cpu", model, "the VM gets the default CPU; use --cpu for another model")
            .of(Field::Cpu);
    }

    pub(crate) fn lose_machine_version(&mut self, value: &str) {
        self.lose("machine", value, "it gets the hosts' version of q35; see --qemu-machine")
            .of(Field::Machine);
    }

    pub(crate) fn lose_nesting(&mut self, key: &str, value: &str) {
        self.lose(
            key,
            value,
            "nested virtualization, which Windows' VBS needs too, works only with --cpu host",
        )
        .of(Field::Cpu);
    }

    pub(crate) fn lose_machine(&mut self, value: &str) -> &mut Setting {
        self.lose(
            "machine",
            value,
            "it becomes q35, where the guest finds its NICs and disks at other addresses",
        )
    }

    pub(crate) fn lose_disk_order(&mut self) {
        self.settings.retain(|it| it.key != "disk order");
        self.lose(
            "disk order",
            "",
            "the boot disk becomes the first, so disks may get other names in the guest",
        );
    }

    pub(crate) fn lose_cd(&mut self, key: &str, value: &str) {
        self.lose(key, value, "import the CD with `novacron image create --iso`, and add --cdrom");
    }

    pub(crate) fn lose_disconnected_nic(&mut self, key: &str, value: &str) {
        self.lose(key, value, "the NIC was disconnected, and is left out; use --nic to have it");
    }

    pub(crate) fn set_description(&mut self, key: &str, text: &str) {
        let text = text.trim();

        if text.len() > DESCRIPTION_BYTES_MAX {
            let reason =
                format!("it has more than {DESCRIPTION_BYTES_MAX} bytes; use --description");
            self.lose(key, text, reason).of(Field::Description);
        } else if !text.is_empty() {
            self.spec.description = text.replace("\r\n", "\n");
            self.keep(key, text, "the VM's description").of(Field::Description);
        }
    }

    /// Returns a key that no disk and no NIC has yet.
    pub(crate) fn unused_key(&self, key: &str) -> String {
        let keys = self.disks.iter().map(|it| &it.key).chain(self.nics.iter().map(|it| &it.key));
        let numbered = (2..).map(|number| format!("{key} ({number})"));
        let mut candidates = [key.to_owned()].into_iter().chain(numbered);
        candidates.find(|candidate| keys.clone().all(|it| it != candidate)).unwrap_or_default()
    }

    /// Moves the boot disk to the front, and chooses the bus from which it can boot. Call it once the system is known.
    pub fn boot_from(&mut self, position: Option<usize>) {
        if let Some(position) = position.filter(|it| *it > 0) {
            self.disks[..=position].rotate_right(1);
            self.lose_disk_order();
        }

        // Windows boots from virtio only if it has done so before, and VirtIO SCSI has another driver.
        self.spec.disk_bus = match self.disks.first().map(|disk| disk.bus) {
            Some(Bus::Ide | Bus::Sata) => DiskBus::Sata,
            Some(Bus::Virtio) | None => DiskBus::Virtio,
            Some(_) if self.spec.os == Os::Windows => DiskBus::Sata,
            Some(_) => DiskBus::Virtio,
        };
    }
}

/// Parses a MAC address, with or without separators.
pub(crate) fn parse_mac(text: &str) -> Option<Mac> {
    let digits: Vec<_> =
        text.trim().to_lowercase().chars().filter(|it| !":-".contains(*it)).collect();
    let pairs: Vec<String> = digits.chunks(2).map(String::from_iter).collect();
    pairs.join(":").parse().ok()
}

/// Reads a switch in any of its usual spellings.
pub(crate) fn parse_switch(text: &str) -> Option<bool> {
    match text.trim().to_lowercase().as_str() {
        "1" | "true" | "yes" | "on" => Some(true),
        "0" | "false" | "no" | "off" => Some(false),
        _ => None,
    }
}

pub(crate) fn to_mib(bytes: u64) -> u32 {
    u32::try_from(bytes.div_ceil(1 << 20)).unwrap_or(u32::MAX)
}
