//! Describes an exported VM. The devices are those that VMware and VirtualBox both have.

use std::fmt::Write;

use quick_xml::escape::escape;

/// The ids of operating systems in DMTF's CIM. Proxmox VE chooses the guest's hardware by them.
const LINUX_64_BIT: u8 = 101;
const WINDOWS_10_64_BIT: u8 = 120;

/// A controller's resource type and subtype.
type ControllerKind = (u32, &'static str);
const SCSI: ControllerKind = (6, "lsilogic");
const SATA: ControllerKind = (20, "vmware.sata.ahci");

/// Lists the controllers in the order in which they are filled, each with its units.
///
/// Proxmox VE ignores a controller's number, so it would put two disks with the same kind and unit in one place. It has 6
/// SATA ports, where VMware has 30.
fn controllers(prefers_sata: bool) -> impl Iterator<Item = (ControllerKind, Vec<u8>)> {
    // The controller itself takes unit 7.
    let scsi = (SCSI, (0..16).filter(|unit| *unit != 7).collect());
    let first = if prefers_sata {
        vec![(SATA, (0..6).collect()), scsi.clone(), (SATA, (6..30).collect())]
    } else {
        vec![scsi.clone(), (SATA, (0..30).collect())]
    };
    first.into_iter().chain(std::iter::repeat(scsi))
}

/// The instance ids of the first device of each kind. The CPUs and the memory have 1 and 2.
const FIRST_CONTROLLER: usize = 10;
const FIRST_DISK: usize = 100;
const FIRST_NIC: usize = 200;

const NAMESPACES: &str = r#"xmlns="http://schemas.dmtf.org/ovf/envelope/1"
  xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
  xmlns:rasd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_ResourceAllocationSettingData"
  xmlns:vssd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_VirtualSystemSettingData"
  xmlns:vmw="http://www.vmware.com/schema/ovf""#;

/// A VM as an OVF file describes it.
#[derive(Clone, Debug, Default)]
pub struct Appliance {
    /// The VM's name.
    pub name: String,
    /// Its notes.
    pub description: String,
    /// The number of its CPUs.
    pub vcpus: u32,
    /// How many of them are cores of one socket.
    pub cores_per_socket: u32,
    /// Its memory, MiB.
    pub memory_mib: u32,
    /// `bios`, `uefi` or `uefi-secure`.
    pub firmware: String,
    /// Whether its guest is Windows.
    pub is_windows: bool,
    /// Whether its guest sees SATA disks.
    pub has_sata: bool,
    /// Its disks. It boots from the first.
    pub disks: Vec<ApplianceDisk>,
    /// The network and the MAC address of each NIC.
    pub nics: Vec<(String, String)>,
}

/// A disk of an [`Appliance`].
#[derive(Clone, Debug, Default)]
pub struct ApplianceDisk {
    /// Its name for people.
    pub name: String,
    /// The name of its file, which ends in `.vmdk` or `.qcow2`.
    pub file: String,
    /// The size of its file.
    pub file_bytes: u64,
    /// Its size for the guest.
    pub size_bytes: u64,
}

/// XML has no form for most control characters.
fn text(text: &str) -> String {
    let is_forbidden =
        |it: char| it.is_control() && !"\n\t".contains(it) || "\u{fffe}\u{ffff}".contains(it);
    escape(text.replace(is_forbidden, "")).into_owned()
}

/// The schema wants the elements of an item in the order of the alphabet.
fn item(id: usize, kind: u32, name: &str, more: &[(&str, &str)]) -> String {
    let (id, kind) = (id.to_string(), kind.to_string());
    let mut elements =
        [&[("InstanceID", id.as_str()), ("ResourceType", &kind), ("ElementName", name)], more]
            .concat();
    elements.retain(|(_, value)| !value.is_empty());
    elements.sort_unstable();

    let mut item = "      <Item>\n".to_owned();
    for (name, value) in elements {
        _ = writeln!(item, "        <rasd:{name}>{}</rasd:{name}>", text(value));
    }
    item + "      </Item>\n"
}

impl Appliance {
    /// The content of its OVF file.
    #[must_use]
    pub fn descriptor(&self) -> String {
        let name = text(&self.name);
        let description = text(&self.description);
        let (os_id, os_type) = if self.is_windows {
            (WINDOWS_10_64_BIT, "windows9_64Guest")
        } else {
            (LINUX_64_BIT, "other3xLinux64Guest")
        };

        let (files, disks) = self.files_and_disks();
        let networks = self.networks();
        let devices = [self.size(), self.storage(), self.adapters(), self.firmware()].concat();

        format!(
            r#"<?xml version="1.0" encoding="UTF-8"?>
<Envelope {NAMESPACES}>
  <References>
{files}  </References>
  <DiskSection>
    <Info>Disks</Info>
{disks}  </DiskSection>
  <NetworkSection>
    <Info>Networks</Info>
{networks}  </NetworkSection>
  <VirtualSystem ovf:id="{name}">
    <Info>A VM from NovaCron</Info>
    <Name>{name}</Name>
    <AnnotationSection ovf:required="false">
      <Info>Notes</Info>
      <Annotation>{description}</Annotation>
    </AnnotationSection>
    <OperatingSystemSection ovf:id="{os_id}" vmw:osType="{os_type}">
      <Info>The family of the operating system</Info>
    </OperatingSystemSection>
    <VirtualHardwareSection>
      <Info>Hardware</Info>
      <System>
        <vssd:ElementName>Virtual Hardware Family</vssd:ElementName>
        <vssd:InstanceID>0</vssd:InstanceID>
        <vssd:VirtualSystemIdentifier>{name}</vssd:VirtualSystemIdentifier>
        <vssd:VirtualSystemType>vmx-13</vssd:VirtualSystemType>
      </System>
{devices}    </VirtualHardwareSection>
  </VirtualSystem>
</Envelope>
"#
        )
    }

    fn files_and_disks(&self) -> (String, String) {
        let (mut files, mut disks) = (String::new(), String::new());

        for (at, ApplianceDisk { file, file_bytes, size_bytes, .. }) in
            self.disks.iter().enumerate()
        {
            let format = match file.rsplit_once('.') {
                Some((_, "vmdk")) => {
                    "http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"
                }
                _ => "http://www.gnome.org/~markmc/qcow-image-format.html",
            };
            let file = text(file);

            _ = writeln!(
                files,
                r#"    <File ovf:id="file{at}" ovf:href="{file}" ovf:size="{file_bytes}"/>"#
            );
            _ = writeln!(
                disks,
                r#"    <Disk ovf:diskId="disk{at}" ovf:fileRef="file{at}" ovf:capacity="{size_bytes}" ovf:format="{format}"/>"#
            );
        }
        (files, disks)
    }

    fn networks(&self) -> String {
        let mut names: Vec<_> = self.nics.iter().map(|(network, _)| text(network)).collect();
        names.sort_unstable();
        names.dedup();

        let network = |name: &String| {
            format!(
                "    <Network ovf:name=\"{name}\"><Description>{name}</Description></Network>\n"
            )
        };
        names.iter().map(network).collect()
    }

    fn size(&self) -> String {
        let (vcpus, memory) = (self.vcpus.to_string(), self.memory_mib.to_string());
        let cores = format!(
            "        <vmw:CoresPerSocket ovf:required=\"false\">{}</vmw:CoresPerSocket>\n      </Item>",
            self.cores_per_socket
        );

        let cpus =
            item(1, 3, "CPUs", &[("AllocationUnits", "hertz * 10^6"), ("VirtualQuantity", &vcpus)]);
        let memory = item(
            2,
            4,
            "Memory",
            &[("AllocationUnits", "byte * 2^20"), ("VirtualQuantity", &memory)],
        );
        cpus.replace("      </Item>", &cores) + &memory
    }

    /// Windows has no driver for this SCSI controller, and Linux takes virtio again when it comes back from it.
    fn storage(&self) -> String {
        let mut disks = self.disks.iter().enumerate();
        let mut kinds = Vec::new();
        let mut items = String::new();

        for (number, (kind, units)) in controllers(self.has_sata || self.is_windows).enumerate() {
            if disks.len() == 0 {
                break;
            }
            let controller = FIRST_CONTROLLER + number;
            let bus = kinds.iter().filter(|earlier| **earlier == kind).count().to_string();
            kinds.push(kind);

            let (resource_type, subtype) = kind;
            let elements = [("Address", &*bus), ("ResourceSubType", subtype)];
            items += &item(controller, resource_type, &format!("Controller {number}"), &elements);

            for (unit, (at, disk)) in units.into_iter().zip(&mut disks) {
                let elements = [
                    ("AddressOnParent", &*unit.to_string()),
                    ("HostResource", &format!("ovf:/disk/disk{at}")),
                    ("Parent", &controller.to_string()),
                ];
                items += &item(FIRST_DISK + at, 17, &disk.name, &elements);
            }
        }
        items
    }

    fn adapters(&self) -> String {
        let adapter = |(at, (network, mac)): (usize, &(String, String))| {
            let elements = [
                ("Address", mac.as_str()),
                ("AutomaticAllocation", "true"),
                ("Connection", network),
                ("ResourceSubType", "E1000"),
            ];
            item(FIRST_NIC + at, 10, &format!("NIC {}", at + 1), &elements)
        };
        self.nics.iter().enumerate().map(adapter).collect()
    }

    fn firmware(&self) -> String {
        let config = |key: &str, value: &str| {
            format!(
                "      <vmw:Config ovf:required=\"false\" vmw:key=\"{key}\" vmw:value=\"{value}\"/>\n"
            )
        };

        match self.firmware.as_str() {
            "uefi" => config("firmware", "efi"),
            "uefi-secure" => {
                config("firmware", "efi") + &config("bootOptions.efiSecureBootEnabled", "true")
            }
            _ => String::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use domain::vm::Os;

    use super::*;

    /// Proxmox VE names a disk by its controller's kind and its unit alone.
    #[test]
    fn each_disk_has_a_place_of_its_own_in_proxmox() {
        let disks = 21;
        for prefers_sata in [true, false] {
            let places = controllers(prefers_sata)
                .flat_map(|(kind, units)| units.into_iter().map(move |unit| (kind, unit)));
            let places: std::collections::BTreeSet<_> = places.take(disks).collect();

            assert_eq!(places.len(), disks);
            assert!(places.iter().all(|(kind, unit)| *kind == SCSI || *unit < 6), "{places:?}");
        }
    }

    #[test]
    fn descriptors_are_read_back() {
        for (firmware, is_windows, has_sata, disks, bus) in [
            ("bios", false, false, 1, "virtio"),
            ("uefi", false, true, 3, "sata"),
            ("uefi-secure", true, false, 2, "sata"),
            ("bios", false, false, 20, "virtio"),
        ] {
            let disk = |at: u64| ApplianceDisk {
                name: format!("disk {at}"),
                file: format!("web-disk{at}.vmdk"),
                file_bytes: 512,
                size_bytes: at << 30,
            };
            let appliance = Appliance {
                name: "web".to_owned(),
                description: "<b>\"Bücher\" &\nmore\u{1b}".to_owned(),
                vcpus: 4,
                cores_per_socket: if is_windows { 4 } else { 1 },
                memory_mib: 1536,
                firmware: firmware.to_owned(),
                is_windows,
                has_sata,
                disks: (1..=disks).map(disk).collect(),
                nics: vec![
                    ("bridge:br0".to_owned(), "52:54:00:12:34:56".to_owned()),
                    ("nat".to_owned(), String::new()),
                ],
            };

            let os_id = if is_windows { "ovf:id=\"120\"" } else { "ovf:id=\"101\"" };
            assert!(appliance.descriptor().contains(os_id));

            let vm = crate::read(&appliance.descriptor(), "other").unwrap();
            let spec = &vm.spec;
            assert_eq!(
                (vm.name.as_str(), spec.description.as_str()),
                ("web", "<b>\"Bücher\" &\nmore")
            );
            assert_eq!(
                (spec.vcpus, spec.memory_mib, spec.os == Os::Windows),
                (4, 1536, is_windows)
            );
            let changes = vm.device_changes(spec);
            assert!(changes.iter().all(|it| !it.key.contains("Socket")), "{changes:?}");
            assert_eq!((spec.firmware.as_str(), spec.disk_bus.as_str()), (firmware, bus));

            let found = vm.disks.iter().map(|it| (it.path.clone(), it.size_bytes.unwrap()));
            assert!(found.eq(appliance.disks.into_iter().map(|it| (it.file, it.size_bytes))));
            let nics: Vec<_> =
                vm.nics.iter().map(|it| (it.network.as_str(), it.mac.is_some())).collect();
            assert_eq!(nics, [("bridge:br0", true), ("", false)]);

            let lost: Vec<_> =
                vm.settings.iter().filter(|it| !it.is_kept).map(|it| it.key.as_str()).collect();
            assert!(
                lost.iter().all(|key| ["machine", "cpu", "nvram", "clock"].contains(key)),
                "{lost:?}"
            );
        }
    }
}
