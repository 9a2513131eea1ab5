//! The devices in an OVF file. Their resource types are those of DMTF's CIM.

use std::collections::BTreeMap;

use percent_encoding::percent_decode_str;

use super::{REMEDIES, invalid, vendors};
use crate::{
    Bus, Disk, Field, ForeignVm, Nic, Unreadable,
    vm::{parse_mac, parse_switch, to_mib},
    xml::Element,
};

const CPU: &str = "3";
const MEMORY: &str = "4";
const IDE_CONTROLLER: &str = "5";
const SCSI_CONTROLLER: &str = "6";
const NIC: &str = "10";
const CD_DRIVE: &str = "15";
const DVD_DRIVE: &str = "16";
const DISK: &str = "17";
/// SATA, NVMe or VirtIO SCSI. Only the subtype tells them apart.
const OTHER_CONTROLLER: &str = "20";
const SERIAL_PORT: &str = "21";
const GRAPHICS: &str = "24";
const LOGICAL_DISK: &str = "31";

/// The names by which other parts of the file refer to a disk.
pub(super) struct DiskNames<'a> {
    pub(super) instance: &'a str,
    /// As in a .vmx file: `scsi0:1`.
    pub(super) slot: String,
}

struct Reader<'a, 'vm> {
    vm: &'vm mut ForeignVm,
    root: Element<'a>,
    items: Vec<Element<'a>>,
    disks: Vec<DiskNames<'a>>,
    /// The number of NICs so far, also disconnected ones.
    nics: usize,
}

/// Reads the devices of the size `size`. Returns the names of each disk with data.
pub(super) fn read<'a>(
    vm: &mut ForeignVm,
    root: Element<'a>,
    hardware: Element<'a>,
    size: Option<&str>,
) -> Result<Vec<DiskNames<'a>>, Unreadable> {
    let is_selected = |item: &Element<'_>| {
        item.attribute("configuration")
            .is_none_or(|sizes| sizes.split_whitespace().any(|it| Some(it) == size))
            && item.attribute("bound").is_none_or(|bound| bound == "normal")
    };
    let all = hardware.elements().filter(|it| it.name().ends_with("Item"));
    let (mut items, others): (Vec<_>, Vec<_>) = all.partition(is_selected);
    for item in others {
        if let Some(bound) = item.peek("bound").filter(|it| *it != "normal") {
            let key = format!("{} {bound}", item.text("ElementName"));
            vm.lose(key.trim(), "", "bounds for its size and its reservation are not taken over");
        }
        item.consume();
    }

    // The item for one size replaces the general one.
    let special: Vec<_> = items
        .iter()
        .filter(|it| it.peek("configuration").is_some())
        .map(|it| identity(*it))
        .collect();
    let is_replaced = |it: &mut Element<'_>| {
        it.peek("configuration").is_none() && special.contains(&identity(*it))
    };
    items.extract_if(.., is_replaced).for_each(Element::consume);

    sort_by_place(&mut items);
    let mut reader = Reader { vm, root, items: items.clone(), disks: Vec::new(), nics: 0 };
    items.into_iter().try_for_each(|item| reader.item(item))?;
    Ok(reader.disks)
}

/// Puts the NICs, and the disks of each kind of bus, into the order in which the guest finds them. A file may list them
/// in any order.
fn sort_by_place(items: &mut [Element<'_>]) {
    let all = items.to_vec();
    let number = |item: Element<'_>, name: &str| item.text(name).parse::<u32>().ok();
    let place = |item: Element<'_>| match item.text("ResourceType") {
        NIC => Some((None, 0, number(item, "AddressOnParent"))),
        DISK | LOGICAL_DISK => {
            let controller = controller_of(&all, item)?;
            let address = number(controller, "Address").unwrap_or(0);
            Some((Some(bus(controller).as_str()), address, number(item, "AddressOnParent")))
        }
        _ => None,
    };

    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (position, item) in all.iter().enumerate() {
        if let Some((group, _, Some(_))) = place(*item) {
            groups.entry(group).or_default().push(position);
        }
    }
    for positions in groups.into_values() {
        let mut sorted: Vec<_> = positions.iter().map(|it| all[*it]).collect();
        sorted.sort_by_key(|it| place(*it));
        positions.into_iter().zip(sorted).for_each(|(position, item)| items[position] = item);
    }
}

fn controller_of<'a>(items: &[Element<'a>], item: Element<'_>) -> Option<Element<'a>> {
    let parent = item.text("Parent");
    items.iter().copied().find(|it| !parent.is_empty() && it.text("InstanceID") == parent)
}

fn identity(item: Element<'_>) -> (&str, &str) {
    (item.text("InstanceID"), item.text("ResourceType"))
}

impl<'a> Reader<'a, '_> {
    fn item(&mut self, item: Element<'a>) -> Result<(), Unreadable> {
        // Earlier versions of the format use `Caption`.
        let kind = item.text("ResourceType");
        let name =
            [item.text("ElementName"), item.text("Caption")].into_iter().find(|it| !it.is_empty());
        let key = self.vm.unused_key(&name.map_or_else(|| format!("device {kind}"), str::to_owned));
        let subtype = item.text("ResourceSubType");

        match kind {
            CPU => self.cpus(item, &key)?,
            MEMORY => self.memory(item, &key)?,
            NIC => self.nic(item, &key),
            DISK | LOGICAL_DISK => self.disk(item, &key)?,
            _ => {
                self.other(item, &key, subtype);
                item.consume();
            }
        }

        item.ignore("@required InstanceID Description Parent Address AddressOnParent AllocationUnits VirtualQuantityUnits");
        item.ignore_if("Reservation", |it| it.own_text() == "0");
        item.ignore_if("Limit", |it| it.own_text() == "-1");
        self.vm.settings.extend(vendors::config(item, &key).unread(crate::vmx::REMEDIES));
        self.vm.settings.extend(item.unread(&key, REMEDIES));
        Ok(())
    }

    fn other(&mut self, item: Element<'a>, key: &str, subtype: &str) {
        let vm = &mut *self.vm;
        let resource = item.text("HostResource");
        item.elements().for_each(Element::consume);

        match item.text("ResourceType") {
            _ if is_shared_bus(item) => vm.obstacles.push(format!(
                "its controller {key} is shared with other VMs, which is not supported; change that first"
            )),
            OTHER_CONTROLLER if !resource.is_empty() => _ = vm.lose(key, resource, "the device is left out"),
            // The disks have their own rows for the change of their controller.
            IDE_CONTROLLER | SCSI_CONTROLLER | OTHER_CONTROLLER => {}
            CD_DRIVE | DVD_DRIVE if resource.is_empty() => {
                _ = vm.keep(key, "", "an empty CD drive is not needed")
            }
            CD_DRIVE | DVD_DRIVE => vm.lose_cd(key, resource),
            SERIAL_PORT => _ = vm.lose(key, resource, "the VM has one serial port, which is its console"),
            GRAPHICS => _ = vm.lose(key, subtype, "the screen is a VGA card"),
            _ if format!("{key} {subtype}").to_lowercase().contains("tpm") => {
                vm.set_new_tpm(key, subtype)
            }
            _ => _ = vm.lose(key, subtype, "the device is left out"),
        }
    }

    fn cpus(&mut self, item: Element<'a>, key: &str) -> Result<(), Unreadable> {
        let vcpus = u32::try_from(quantity(item, key)?).unwrap_or(u32::MAX);
        self.vm.set_vcpus(key, &vcpus.to_string(), vcpus);

        // Without it, VMware gives each vCPU a socket, and VirtualBox has one socket.
        let has_one_socket = self.root.search("Machine").next().is_some();
        let default = if has_one_socket { vcpus } else { 1 };
        let cores = item.text("CoresPerSocket").parse().unwrap_or(default);
        self.vm.set_socket(&format!("{key} CoresPerSocket"), cores);
        Ok(())
    }

    fn memory(&mut self, item: Element<'a>, key: &str) -> Result<(), Unreadable> {
        let quantity = quantity(item, key)?;
        let unit = [item.text("AllocationUnits"), item.text("VirtualQuantityUnits"), "MB"]
            .into_iter()
            .find(|it| !it.is_empty());
        let unit = unit.unwrap_or_default();

        let Some(bytes) = to_bytes(quantity, unit) else {
            return invalid(format!("has memory in {unit:?}, which is not a known unit"));
        };
        self.vm.set_memory(key, &format!("{quantity} {unit}"), to_mib(bytes));
        Ok(())
    }

    fn nic(&mut self, item: Element<'a>, key: &str) {
        let network = item.text("Connection");
        let model = item.text("ResourceSubType").to_lowercase();
        let adapter = vendors::adapter(self.root, self.nics);
        self.nics += 1;

        let is_off = |text: Option<&str>| text.and_then(parse_switch) == Some(false);
        if is_off(Some(item.text("AutomaticAllocation")))
            || is_off(adapter.and_then(|it| it.peek("cable")))
        {
            return self.vm.lose_disconnected_nic(key, network);
        }

        // VirtualBox has only the kind of network here, and its name in its own section.
        let network = match adapter.and_then(|it| it.elements().find_map(|mode| mode.peek("name")))
        {
            _ if network.eq_ignore_ascii_case("nat") => String::new(),
            Some(name) if !name.is_empty() => format!("{network}/{name}"),
            _ => network.to_owned(),
        };
        for option in ["promiscuousModePolicy", "bandwidthGroup"] {
            if let Some(value) =
                adapter.and_then(|it| it.peek(option)).filter(|it| !["", "Deny"].contains(it))
            {
                self.vm.lose(&format!("{key} {option}"), value, "it is not taken over");
            }
        }

        self.vm.nics.push(Nic {
            key: key.to_owned(),
            network,
            mac: parse_mac(
                adapter.and_then(|it| it.peek("MACAddress")).unwrap_or(item.text("Address")),
            ),
            model: if model.contains("virtio") { "virtio".to_owned() } else { model },
            ..Nic::default()
        });
    }

    /// The device names a disk, and that names a file.
    fn disk(&mut self, item: Element<'a>, key: &str) -> Result<(), Unreadable> {
        let resource = item.text("HostResource");
        let (kind, id) =
            resource.trim_end_matches('/').rsplit_once('/').unwrap_or(("disk", resource));
        let find = |name: &str, attribute: &str, id: &str| {
            self.root.search(name).find(|it| it.peek(attribute) == Some(id))
        };

        let disk = find("Disk", "diskId", id).filter(|_| !kind.ends_with("file"));
        let file_id = match disk {
            Some(disk) => disk.peek("fileRef").filter(|it| !it.is_empty()),
            None if kind.ends_with("file") => Some(id),
            None if resource.is_empty() && item.find("VirtualQuantity").is_some() => {
                let size_bytes = to_bytes(quantity(item, key)?, item.text("AllocationUnits"));
                self.empty_disk(item, key, size_bytes);
                return Ok(());
            }
            None => {
                return invalid(format!(
                    "has {key} without a disk ({resource:?}); export the VM again"
                ));
            }
        };
        let size_bytes = disk.and_then(|it| {
            to_bytes(
                self.with_property(it.peek("capacity")?)?.parse().ok()?,
                it.peek("capacityAllocationUnits").unwrap_or("byte"),
            )
        });

        if disk.is_some_and(|it| it.peek("parentRef").is_some()) {
            self.vm.obstacles.push(format!(
                "its disk {key} has only the changes to another disk; export it as a whole disk"
            ));
        }
        let Some(file_id) = file_id else {
            self.empty_disk(item, key, size_bytes);
            return Ok(());
        };

        let file = find("File", "id", file_id);
        let Some(location) = file.and_then(|it| it.peek("href")).filter(|it| !it.is_empty()) else {
            return invalid(format!("has {key} without a file; export the VM again"));
        };

        let controller = controller_of(&self.items, item);
        let bus = controller.map_or(Bus::Scsi, bus);
        let number = controller.map_or("0", |it| it.text("Address"));
        let slot = format!("{}{number}:{}", bus.as_str(), item.text("AddressOnParent"));

        self.disks.push(DiskNames { instance: item.text("InstanceID"), slot });
        self.vm.disks.push(Disk {
            size_bytes,
            file_bytes: file.and_then(|it| it.peek("size")?.parse().ok()),
            bus,
            ..Disk::at(key, &percent_decode_str(location).decode_utf8_lossy())
        });
        item.ignore("VirtualQuantity");
        Ok(())
    }

    /// Replaces `${KEY}` by the default of that property.
    fn with_property(&self, text: &'a str) -> Option<&'a str> {
        let Some(key) = text.strip_prefix("${").and_then(|it| it.strip_suffix('}')) else {
            return Some(text);
        };
        self.root.search("Property").find(|it| it.peek("key") == Some(key))?.peek("value")
    }

    fn empty_disk(&mut self, item: Element<'a>, key: &str, size_bytes: Option<u64>) {
        let resource = item.text("HostResource");
        match size_bytes.map(to_mib).filter(|mib| *mib > 0) {
            Some(size_mib) => {
                self.vm.spec.disks.push(domain::vm::Disk { size_mib });
                let bus = controller_of(&self.items, item).map_or(Bus::Scsi, bus);
                self.vm.empty_disks.push(Disk { bus, ..Disk::at(key, "") });
                self.vm
                    .keep(
                        key,
                        resource,
                        format!("an empty disk of {size_mib} MiB, after those with data"),
                    )
                    .of(Field::Disks);
            }
            None => {
                _ = self.vm.lose(
                    key,
                    resource,
                    "an empty disk without a fixed size; add one with --disk SIZE",
                )
            }
        }
    }
}

fn is_shared_bus(controller: Element<'_>) -> bool {
    let is_sharing = |config: Element<'_>| {
        config.peek("key").is_some_and(|key| key.eq_ignore_ascii_case("sharedBus"))
            && config.peek("value").is_some_and(|value| {
                !["", "none", "nosharing"].contains(&value.to_lowercase().as_str())
            })
    };
    controller.elements().any(is_sharing)
}

fn bus(controller: Element<'_>) -> Bus {
    let subtype = controller.text("ResourceSubType").to_lowercase();
    match controller.text("ResourceType") {
        IDE_CONTROLLER => Bus::Ide,
        OTHER_CONTROLLER if subtype.contains("nvme") => Bus::Nvme,
        OTHER_CONTROLLER if !subtype.contains("scsi") && !subtype.contains("sas") => Bus::Sata,
        _ => Bus::Scsi,
    }
}

fn quantity(item: Element<'_>, key: &str) -> Result<u64, Unreadable> {
    match item.text("VirtualQuantity") {
        "" => invalid(format!("has {key} without a VirtualQuantity; export the VM again")),
        text => text.parse().or_else(|_| {
            invalid(format!("has {key} with the quantity {text:?}, which is not a number"))
        }),
    }
}

/// Converts from the format's units, and from those that programs write in practice.
fn to_bytes(quantity: u64, unit: &str) -> Option<u64> {
    let power = |text: &str| {
        let (base, exponent) = text.split_once('^').unwrap_or((text, "1"));
        base.parse::<u64>().ok()?.checked_pow(exponent.parse().ok()?)
    };

    let unit = unit.to_lowercase().replace(' ', "");
    let mut parts = unit.split('*');
    let factor: u64 = match parts.next()?.trim_end_matches('s') {
        "byte" | "" => 1,
        "kilobyte" | "kb" => 1 << 10,
        "megabyte" | "mb" => 1 << 20,
        "gigabyte" | "gb" => 1 << 30,
        _ => return None,
    };
    parts.try_fold(quantity.checked_mul(factor)?, |bytes, part| bytes.checked_mul(power(part)?))
}
