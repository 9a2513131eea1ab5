//! Reads the Open Virtualization Format, which VMware, VirtualBox and others export. Each program chooses its own
//! namespace prefixes, so names are compared without them.

use percent_encoding::percent_decode_str;
use roxmltree::{Document, Node};

use super::machine::{Device, Disk, ImportedVm, Nic, parse_mac};

/// Returns the value of an attribute.
fn attribute<'a>(node: Node<'a, '_>, name: &str) -> Option<&'a str> {
    node.attributes().find(|attribute| attribute.name() == name).map(|attribute| attribute.value())
}

/// Returns the text of a child element; empty if it is missing.
fn text<'a>(node: Node<'a, '_>, name: &str) -> &'a str {
    let child = node.children().find(|child| child.tag_name().name() == name);
    child.and_then(|child| child.text()).unwrap_or_default().trim()
}

/// Returns all descendants with this name.
fn descendants_named<'a, 'b: 'a>(
    node: Node<'a, 'b>,
    name: &'static str,
) -> impl Iterator<Item = Node<'a, 'b>> {
    node.descendants().filter(move |node| node.tag_name().name() == name)
}

/// Parses an OVF file.
///
/// # Errors
/// If it is invalid or does not describe exactly one VM. The message is meant to follow the file's name.
pub(super) fn read(file: &str) -> Result<ImportedVm, String> {
    let tree = Document::parse(file).map_err(|error| format!("is not well-formed XML: {error}"))?;
    let root = tree.root();
    let systems: Vec<Node<'_, '_>> = descendants_named(root, "VirtualSystem").collect();
    let system = match systems.as_slice() {
        [] if tree.root_element().tag_name().name() == "VirtualBox" => {
            let remedy = "run `VBoxManage export NAME -o NAME.ova`, and give that file";
            return Err(format!("is a configuration of VirtualBox (vbox); {remedy}"));
        }
        [] => return Err("describes no VM in the Open Virtualization Format (ovf)".to_owned()),
        [system] => *system,
        many => return Err(format!("describes {} VMs; export each of them by itself", many.len())),
    };
    let mut machine = ImportedVm::default();
    let name = Some(text(system, "Name")).filter(|name| !name.is_empty());
    machine.import_name("Name", name.or(attribute(system, "id")).unwrap_or_default());
    // If the file offers several sizes, take the default one.
    let sizes: Vec<Node<'_, '_>> = descendants_named(root, "Configuration").collect();
    let is_default = |size: &&Node<'_, '_>| attribute(**size, "default") == Some("true");
    let size =
        sizes.iter().find(is_default).or(sizes.first()).and_then(|size| attribute(*size, "id"));
    let is_selected = |item: &Node<'_, '_>| match attribute(*item, "configuration") {
        Some(sizes) => sizes.split_whitespace().any(|name| Some(name) == size),
        None => true,
    };
    let hardware = descendants_named(system, "VirtualHardwareSection").next();
    let items = hardware.into_iter().flat_map(|hardware| hardware.children());
    let items: Vec<Node<'_, '_>> =
        items.filter(|item| item.tag_name().name().ends_with("Item")).filter(is_selected).collect();
    let mut boot_disk = None;
    for item in &items {
        import_item(&mut machine, root, *item)?;
        // Several disks may have the same name, so the device itself is kept.
        boot_disk = boot_disk.or((!machine.disks.is_empty()).then_some(*item));
    }
    if machine.spec.vcpus == 0 || machine.spec.memory_mib == 0 {
        return Err(
            "does not say how many CPUs and how much memory the VM has; export it again".to_owned()
        );
    }
    import_firmware(&mut machine, system);
    let names = descendants_named(system, "OperatingSystemSection").flat_map(|section| {
        [
            attribute(section, "osType").unwrap_or_default(),
            text(section, "OSType"),
            text(section, "Description"),
        ]
    });
    let windows = names
        .into_iter()
        .find(|name| name.to_lowercase().trim_start_matches("microsoft ").starts_with("win"));
    if let Some(name) = windows {
        machine.add_device("OperatingSystemSection", name, Device::Windows);
    }
    // Windows has no virtio drivers there.
    if let Some(Disk { key, location, .. }) = machine.disks.first().cloned()
        && (windows.is_some() || boot_disk.is_some_and(|disk| is_ide_or_sata(&items, disk)))
    {
        machine.add_device(&key, &location, Device::SataDisk);
    }
    Ok(machine)
}

/// Returns a device's display name.
fn key(item: Node<'_, '_>) -> String {
    // Earlier versions of the format use `Caption`.
    let names = [text(item, "ElementName"), text(item, "Caption")].into_iter();
    let mut names = names.filter(|name| !name.is_empty());
    names.next().map_or_else(|| format!("device {}", text(item, "ResourceType")), str::to_owned)
}

/// Imports a device if possible. The resource types are those of DMTF's CIM: 3 is CPUs, 4 memory, 10 a NIC, 15 and 16
/// CD and DVD drives, 17 a disk.
fn import_item(
    machine: &mut ImportedVm,
    root: Node<'_, '_>,
    item: Node<'_, '_>,
) -> Result<(), String> {
    let (key, quantity) = (key(item), text(item, "VirtualQuantity"));
    let number = || {
        quantity
            .parse::<u64>()
            .map_err(|_| format!("has {key} with the quantity {quantity:?}, which is not a number"))
    };
    let is_tpm = format!("{key} {}", text(item, "ResourceSubType")).to_lowercase().contains("tpm");
    match text(item, "ResourceType") {
        _ if is_tpm => machine.add_device(&key, "", Device::Tpm),
        "3" => {
            machine.spec.vcpus = u32::try_from(number()?).unwrap_or(u32::MAX);
            machine.record_imported(&key, quantity, format!("vcpus {quantity}"));
        }
        "4" => {
            let unit = text(item, "AllocationUnits");
            let mib = mib(number()?, unit)
                .ok_or_else(|| format!("has memory in {unit:?}, which is not a known unit"))?;
            machine.spec.memory_mib = mib;
            machine.record_imported(
                &key,
                &format!("{quantity} {unit}"),
                format!("memory {mib} MiB"),
            );
        }
        "10" => {
            let network = text(item, "Connection");
            // VirtualBox has the addresses in a section of its own.
            let adapters = descendants_named(root, "Adapter")
                .filter(|it| attribute(*it, "enabled") == Some("true"));
            let own = adapters.filter_map(|it| attribute(it, "MACAddress")).nth(machine.nics.len());
            let mac = parse_mac(own.unwrap_or(text(item, "Address")));
            // Its NICs may have the same name.
            let is_taken = machine.nics.iter().any(|nic| nic.key == key);
            let key = if is_taken { format!("{key} ({})", machine.nics.len() + 1) } else { key };
            machine.add_nic("nat".to_owned(), Nic { key: key.clone(), mac, vlan: None });
            match network.eq_ignore_ascii_case("nat") {
                true => machine.record_imported(&key, network, "a NIC on nat"),
                false => machine.record_skipped(
                    &key,
                    network,
                    "the NIC is on nat; use --nic bridge:NAME for another network",
                ),
            }
        }
        "17" => import_disk(machine, root, item, key)?,
        // Controllers: a VM gets those that it needs anyway.
        "5" | "6" | "20" | "23" => {}
        "15" | "16" if text(item, "HostResource").is_empty() => {
            machine.record_imported(&key, "", "nothing to do")
        }
        _ => machine.record_skipped(&key, "", "NovaCron has no equivalent"),
    }
    Ok(())
}

/// Converts to MiB from the format's units, and from those that programs write in practice.
fn mib(quantity: u64, unit: &str) -> Option<u32> {
    let unit = unit.to_lowercase().replace(' ', "");
    let power = match unit.as_str() {
        "byte" | "bytes" => 0,
        "kilobytes" | "kb" => 10,
        "" | "megabytes" | "mb" => 20,
        "gigabytes" | "gb" => 30,
        unit => unit.strip_prefix("byte*2^")?.parse::<u32>().ok()?,
    };
    let bytes = quantity.checked_mul(1_u64.checked_shl(power)?)?;
    u32::try_from(bytes.div_ceil(1 << 20)).ok()
}

/// Finds the file of a disk: the device names a disk, and that names a file.
fn import_disk(
    machine: &mut ImportedVm,
    root: Node<'_, '_>,
    item: Node<'_, '_>,
    key: String,
) -> Result<(), String> {
    let resource = text(item, "HostResource");
    let (of, id) = resource.trim_end_matches('/').rsplit_once('/').unwrap_or_default();
    let find_by_attribute = |name: &'static str, attribute_name: &str, id: &str| {
        descendants_named(root, name).find(|node| attribute(*node, attribute_name) == Some(id))
    };
    let file = match of.rsplit('/').next() {
        Some("file") => Some(id),
        _ => match find_by_attribute("Disk", "diskId", id) {
            Some(disk) => attribute(disk, "fileRef"),
            None => {
                return Err(format!(
                    "has {key} without a disk ({resource:?}); export the VM again"
                ));
            }
        },
    };
    let Some(file) = file.filter(|file| !file.is_empty()) else {
        machine.record_skipped(&key, resource, "an empty disk; add one with --disk SIZE");
        return Ok(());
    };
    let location = find_by_attribute("File", "id", file).and_then(|file| attribute(file, "href"));
    let location =
        location.ok_or_else(|| format!("has {key} without a file; export the VM again"))?;
    let location =
        percent_decode_str(location).decode_utf8_lossy().trim_start_matches("./").to_owned();
    machine.disks.push(Disk { key, files: vec![location.clone()], location, size_mib: None });
    Ok(())
}

/// Whether a disk's controller is IDE (type 5) or SATA. Type 20 is "other storage": only its subtype distinguishes SATA
/// from NVMe and VirtIO SCSI.
fn is_ide_or_sata(items: &[Node<'_, '_>], disk: Node<'_, '_>) -> bool {
    let parent = text(disk, "Parent");
    let controller = items.iter().find(|item| text(**item, "InstanceID") == parent);
    controller.is_some_and(|controller| {
        let subtype = text(*controller, "ResourceSubType").to_lowercase();
        match text(*controller, "ResourceType") {
            "20" => !subtype.contains("nvme") && !subtype.contains("scsi"),
            kind => kind == "5",
        }
    })
}

/// Imports firmware and TPM. VMware and VirtualBox use different elements for them.
fn import_firmware(machine: &mut ImportedVm, system: Node<'_, '_>) {
    let config = |key: &str| {
        let found = descendants_named(system, "Config")
            .find(|config| attribute(*config, "key") == Some(key));
        found.and_then(|config| attribute(config, "value")).unwrap_or_default()
    };
    let firmware = descendants_named(system, "Firmware")
        .next()
        .and_then(|firmware| attribute(firmware, "type"));
    let firmware = firmware.unwrap_or(config("firmware"));
    if firmware.to_lowercase().starts_with("efi") {
        let is_secure = config("bootOptions.efiSecureBootEnabled") == "true";
        let device = if is_secure { Device::UefiWithSecureBoot } else { Device::Uefi };
        machine.add_device("firmware", firmware, device);
    }
    let tpm = descendants_named(system, "TrustedPlatformModule").next();
    if let Some(kind) = tpm.and_then(|tpm| attribute(tpm, "type")).filter(|kind| *kind != "None") {
        machine.add_device("TrustedPlatformModule", kind, Device::Tpm);
    }
}

#[cfg(test)]
mod tests;
