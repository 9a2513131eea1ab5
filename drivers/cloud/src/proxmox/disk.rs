//! The disks in a VM's configuration, such as `scsi0: local-lvm:vm-100-disk-0,size=3G`.

use std::collections::BTreeMap;

use serde_json::Value;

/// The options of a VM, as Proxmox VE keeps them.
pub(super) type Config = BTreeMap<String, Value>;

const BUSES: [&str; 4] = ["virtio", "scsi", "sata", "ide"];

/// One option; empty if it is not set.
pub(super) fn option<'a>(config: &'a Config, name: &str) -> &'a str {
    config.get(name).and_then(Value::as_str).unwrap_or_default()
}

/// A numeric or boolean option; 0 if it is not set.
pub(super) fn number(config: &Config, name: &str) -> u64 {
    config.get(name).and_then(super::response::to_integer).unwrap_or_default()
}

fn is_drive(name: &str) -> bool {
    let number = BUSES.iter().find_map(|bus| name.strip_prefix(bus));
    number.is_some_and(|number| number.parse::<u8>().is_ok())
}

/// Whether there is a drive that cloud-init reads.
pub(super) fn has_cloud_init_drive(config: &Config) -> bool {
    config.keys().any(|name| is_drive(name) && option(config, name).contains("cloudinit"))
}

/// Returns the names of all disks except the boot disk.
pub(super) fn data_disks(config: &Config) -> impl Iterator<Item = &str> {
    let boot_name = boot_disk(config).map(|(name, _)| name);
    disks(config).filter(move |name| Some(*name) != boot_name)
}

fn disks(config: &Config) -> impl Iterator<Item = &str> {
    let is_disk = |name: &&str| is_drive(name) && !option(config, name).contains("media=cdrom");
    config.keys().map(String::as_str).filter(is_disk)
}

/// The disk that the VM boots from, and its size in MiB, if that is known.
pub(super) fn boot_disk(config: &Config) -> Option<(&str, Option<u64>)> {
    let order = option(config, "boot").trim_start_matches("order=").split(';');
    let name = order
        .chain([option(config, "bootdisk")])
        .find_map(|first| disks(config).find(|name| *name == first));
    let name = name.or_else(|| disks(config).next())?;
    let size = option(config, name).split(',').find_map(|part| part.strip_prefix("size="));
    Some((name, size.and_then(parse_mib)))
}

/// Reads a size such as `3G`, rounded up.
fn parse_mib(size: &str) -> Option<u64> {
    let digits = size.trim_end_matches(|letter: char| letter.is_ascii_alphabetic());
    let shift = match &size[digits.len()..] {
        "" => 0,
        "K" => 10,
        "M" => 20,
        "G" => 30,
        "T" => 40,
        _ => return None,
    };
    let bytes = digits.parse::<u64>().ok()?.checked_mul(1 << shift)?;
    Some(bytes.div_ceil(1 << 20))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn boot_disk_is_found() {
        for (config, expected) in [
            (
                json!({ "boot": "order=ide2;scsi1", "scsi0": "a:b,size=9G", "scsi1": "a:c,size=3G", "ide2": "a:cloudinit,media=cdrom" }),
                Some(("scsi1", Some(3072))),
            ),
            (
                json!({ "boot": "c", "bootdisk": "virtio0", "scsi0": "a:b", "virtio0": "a:c,size=2252M" }),
                Some(("virtio0", Some(2252))),
            ),
            (
                json!({ "scsi0": "a:b,size=1T,ssd=1", "scsihw": "virtio-scsi-pci" }),
                Some(("scsi0", Some(1 << 20))),
            ),
            (json!({ "sata0": "a:b", "cores": 1 }), Some(("sata0", None))),
            (json!({ "ide2": "none,media=cdrom" }), None),
        ] {
            let config: Config = serde_json::from_value(config).unwrap();
            assert_eq!(boot_disk(&config), expected, "{config:?}");
        }
    }

    #[test]
    fn a_drive_for_cloud_init_is_found() {
        for (drive, expected) in
            [("a:vm-9000-cloudinit,media=cdrom", true), ("none,media=cdrom", false)]
        {
            let config = Config::from([("ide2".to_owned(), drive.into())]);
            assert_eq!(has_cloud_init_drive(&config), expected, "{drive}");
        }
    }
}
