//! Creates a node's data directory. Under the system's libvirt QEMU runs as its own user, and must be able to traverse
//! the directory to reach its disks. Other users must not.

use std::{
    io,
    os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt},
    path::Path,
};

use crate::{
    config::{Config, HostSection},
    doctor::SYSTEM_LIBVIRT,
};

/// QEMU's group in Debian.
pub(crate) const QEMU_GROUP: &str = "libvirt-qemu";
const TRAVERSE_MODE: u32 = 0o710;
/// The execute bits of group and others.
const TRAVERSE_BITS: u32 = 0o011;

/// Creates the directory if needed, and lets QEMU traverse it if a host uses the system's libvirt.
///
/// # Errors
/// If it cannot be created.
pub fn prepare(config: &Config) -> io::Result<()> {
    let groups = std::fs::read_to_string("/etc/group").unwrap_or_default();
    let uses_system_libvirt =
        |host: &HostSection| host.driver.get_ref() == "libvirt" && host.uri == SYSTEM_LIBVIRT;
    let qemu_gid =
        group_id(&groups, QEMU_GROUP).filter(|_| config.host.iter().any(uses_system_libvirt));
    create_for_group(&config.node.data_directory, qemu_gid)
}

fn create_for_group(data: &Path, qemu_gid: Option<u32>) -> io::Result<()> {
    if !data.exists() {
        // Parents get the default mode, since QEMU must traverse them too.
        if let Some(parent) = data.parent() {
            std::fs::create_dir_all(parent)?;
        }
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(data)?;
    }
    let metadata = data.metadata()?;
    if let Some(qemu_gid) = qemu_gid
        && metadata.is_dir()
        && metadata.mode() & TRAVERSE_BITS == 0
    {
        // If this fails, the later checks tell the user what to do.
        if std::os::unix::fs::chown(data, None, Some(qemu_gid)).is_ok() {
            std::fs::set_permissions(data, PermissionsExt::from_mode(TRAVERSE_MODE))?;
        }
    }
    Ok(())
}

/// Finds a group's id in the text of /etc/group.
pub(crate) fn group_id(groups: &str, name: &str) -> Option<u32> {
    groups.lines().find_map(|line| {
        let mut fields = line.split(':');
        (fields.next() == Some(name)).then(|| fields.nth(1)?.parse().ok()).flatten()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_qemu_may_traverse_the_directory() {
        let directory = tempfile::tempdir().unwrap();
        let parent = directory.path().join("above");
        let data = parent.join("data");
        let parsed_gid = group_id("root:x:0:\nlibvirt-qemu:x:64055:libvirt-qemu\n", QEMU_GROUP);
        assert_eq!((parsed_gid, group_id("kvm:x:104:\n", QEMU_GROUP)), (Some(64055), None));
        let own_gid = directory.path().metadata().unwrap().gid();
        let check = |before: Option<u32>, qemu_gid: Option<u32>, expected: u32| {
            if let Some(mode) = before {
                std::fs::set_permissions(&data, PermissionsExt::from_mode(mode)).unwrap();
            }
            create_for_group(&data, qemu_gid).unwrap();
            assert_eq!(
                data.metadata().unwrap().mode() & 0o777,
                expected,
                "{before:?} {qemu_gid:?}"
            );
        };
        check(None, None, 0o700);
        let reference = directory.path().join("usual");
        std::fs::create_dir(&reference).unwrap();
        assert_eq!(parent.metadata().unwrap().mode(), reference.metadata().unwrap().mode());
        check(None, Some(own_gid), 0o710);
        check(Some(0o755), Some(own_gid), 0o755);
    }
}
