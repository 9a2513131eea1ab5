//! The block devices of LUNs, as the kernel lists them. Nothing here reads a LUN, so nothing hangs with one.

use std::{
    io::{Error, Result},
    path::{Path, PathBuf},
};

const BLOCK: &str = "/sys/class/block";

fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    directory.read_dir().into_iter().flatten().flatten().map(|entry| entry.path())
}

/// An attribute in a directory of sysfs. Empty if it is missing.
fn text(block: &Path, name: &str) -> String {
    std::fs::read_to_string(block.join(name)).unwrap_or_default().trim().to_owned()
}

fn is_multipath(block: &Path) -> bool {
    text(block, "dm/uuid").starts_with("mpath-")
}

/// The directory of a device in sysfs.
///
/// # Errors
/// If the device is missing.
pub fn sysfs(device: &Path) -> Result<PathBuf> {
    Ok(Path::new(BLOCK).join(device.canonicalize()?.file_name().unwrap_or_default()))
}

/// The size that the kernel has last seen.
///
/// # Errors
/// If the device is missing.
pub fn size_bytes(device: &Path) -> Result<u64> {
    let sectors: u64 = text(&sysfs(device)?, "size").parse().map_err(Error::other)?;
    Ok(sectors * 512)
}

/// Whether the kernel refuses writes to a device.
#[must_use]
pub fn is_read_only(device: &Path) -> bool {
    sysfs(device).is_ok_and(|block| text(&block, "ro") == "1")
}

/// multipathd's name for a device. `None` if it is no multipath device.
#[must_use]
pub fn multipath_name(device: &Path) -> Option<String> {
    let block = sysfs(device).ok()?;
    is_multipath(&block).then(|| text(&block, "dm/name"))
}

/// The id of the LUN below a device. `None` if it has no path, or is no SCSI disk.
pub(super) fn wwid(device: &Path) -> Option<String> {
    let mut blocks = super::paths(device).into_iter().flat_map(|path| sysfs(&path));
    blocks.find_map(|block| Some(text(&block, "device/wwid")).filter(|id| !id.is_empty()))
}

/// Whether a disk in this group is active on the device.
pub(super) fn has_disks_of(device: &Path, group: &str) -> bool {
    let Ok(block) = sysfs(device) else { return false };
    let prefixes = ["vms", "volumes"].map(|kind| format!("{}-{kind}+", group.replace('-', "--")));

    let mut names = entries(&block.join("holders")).map(|holder| text(&holder, "dm/name"));
    names.any(|name| prefixes.iter().any(|prefix| name.starts_with(prefix)))
}

/// The devices that may have a volume group. Logical volumes are left out, since guests write them.
pub(super) fn candidates() -> Vec<PathBuf> {
    let mut devices = Vec::new();
    for block in entries(Path::new(BLOCK)) {
        let disk = if block.join("partition").exists() { block.join("..") } else { block.clone() };
        let is_path = entries(&disk.join("holders")).any(|holder| is_multipath(&holder));
        if is_path || text(&block, "size") == "0" || text(&block, "dm/uuid").starts_with("LVM-") {
            continue;
        }

        devices.push(match text(&block, "dm/name").as_str() {
            "" => Path::new("/dev").join(block.file_name().unwrap_or_default()),
            name => Path::new("/dev/mapper").join(name),
        });
    }
    devices
}
