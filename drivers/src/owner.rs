//! Ownership of a host's disks, and orphaned disks. The driver's directory names the cluster and host that own it, so
//! that another host does not mistake the disks for its own leftovers.

use std::{
    io::{Error, ErrorKind, Result},
    path::Path,
};

use domain::id::{ClusterId, HostId, VmId};
use plumbing::{Durability, Replacement};
use serde::{Deserialize, Serialize};

const OWNER_FILE: &str = "owner.json";

/// A host of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Owner {
    /// The cluster.
    pub cluster: ClusterId,
    /// The host.
    pub host: HostId,
}

/// The owner that a driver's directory names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// The driver has no directory: all its state ends with its process.
    Stateless,
    /// The directory has no `owner.json`. It is new, not mounted, or was used only by an older release.
    Unmarked,
    /// The directory belongs to this owner.
    Marked(Owner),
}

/// Reads the owner of a directory.
///
/// # Errors
/// If `owner.json` cannot be read or parsed. A missing file is no error.
pub fn read(directory: &Path) -> Result<Ownership> {
    let path = directory.join(OWNER_FILE);
    match std::fs::read(&path) {
        Ok(text) => serde_json::from_slice(&text).map(Ownership::Marked).map_err(|error| {
            let message = format!("{} is damaged, remove it: {error}", path.display());
            Error::new(ErrorKind::InvalidData, message)
        }),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Ownership::Unmarked),
        Err(error) => Err(error),
    }
}

/// Replaces the owner of a directory atomically: after a crash it has the old owner or the new one.
///
/// # Errors
/// If `owner.json` cannot be written.
pub fn write(directory: &Path, owner: &Owner) -> Result<()> {
    let path = directory.join(OWNER_FILE);
    Replacement::new(&path, Durability::Full).write(&serde_json::to_vec(owner)?)
}

/// An instance to remove while its disks are kept as orphaned disks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReleaseRequest {
    /// The VM.
    pub vm: VmId,
    /// The VM's project; empty if the cluster does not know the VM.
    pub project: String,
    /// The VM's name; empty if the cluster does not know the VM.
    pub name: String,
    /// The reason for the removal, shown to users.
    pub reason: String,
}

/// Disks on a host that belong to none of its cluster's instances.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Orphan {
    /// The id to delete the disks by. It is the VM's id if the instance has not been removed.
    pub id: String,
    /// The id of the VM that they belonged to.
    pub vm: String,
    /// The VM's project; empty if unknown.
    pub project: String,
    /// The VM's name; empty if unknown.
    pub name: String,
    /// Space used on the host's disk.
    pub size_bytes: u64,
    /// When they were orphaned, Unix milliseconds. 0: the instance has not been removed.
    pub since_wall_ms: u64,
    /// The reason, shown to users.
    #[serde(rename = "why")]
    pub reason: String,
    /// Whether the guest is running. It is not ended automatically, because it may still be needed.
    pub running: bool,
}

/// Most orphans that a driver lists.
pub const ORPHANS_MAX: usize = 1_000;

/// The reason given for an unplaced instance that has not been removed.
pub const NOT_PLACED: &str = "its VM is not placed on this host";

/// The id of disks that were orphaned under a fence. One VM may leave several.
#[must_use]
pub fn orphan_id(vm: VmId, fence: domain::Fence) -> String {
    format!("{vm}.{}", fence.as_u64())
}

/// Whether `id` has the format of [`orphan_id`], and so cannot name any other path.
#[must_use]
pub fn is_orphan_id(id: &str) -> bool {
    id.split_once('.')
        .is_some_and(|(vm, fence)| vm.parse::<VmId>().is_ok() && fence.parse::<u64>().is_ok())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use newtype_uuid::{GenericUuid, TypedUuid, TypedUuidKind};

    use super::*;

    fn id<K: TypedUuidKind>(n: u128) -> TypedUuid<K> {
        TypedUuid::from_untyped_uuid(uuid::Uuid::from_u128(n))
    }

    #[test]
    fn owner_is_written_and_read_back() {
        let directory = tempfile::tempdir().unwrap();
        let directory = directory.path();
        assert_eq!(read(directory).unwrap(), Ownership::Unmarked);
        for owner in [Owner { cluster: id(1), host: id(2) }, Owner { cluster: id(3), host: id(2) }]
        {
            write(directory, &owner).unwrap();
            assert_eq!(read(directory).unwrap(), Ownership::Marked(owner));
        }
        // Fields from a newer release are ignored.
        let text = std::fs::read_to_string(directory.join(OWNER_FILE)).unwrap();
        std::fs::write(directory.join(OWNER_FILE), text.replacen('{', "{\"more\":1,", 1)).unwrap();
        assert_matches!(read(directory).unwrap(), Ownership::Marked(_));
        std::fs::write(directory.join(OWNER_FILE), "{").unwrap();
        assert!(read(directory).unwrap_err().to_string().contains("remove it"));
    }

    #[test]
    fn owner_file_format_is_unchanged_since_the_last_release() {
        let directory = tempfile::tempdir().unwrap();
        write(directory.path(), &Owner { cluster: id(1), host: id(2) }).unwrap();
        let released = r#"{"cluster":"00000000-0000-0000-0000-000000000001","host":"00000000-0000-0000-0000-000000000002"}"#;
        assert_eq!(std::fs::read_to_string(directory.path().join("owner.json")).unwrap(), released);
    }

    #[test]
    fn malformed_orphan_ids_are_refused() {
        let vm: VmId = id(7);
        assert!(is_orphan_id(&orphan_id(vm, domain::Fence::new(1, 2))));
        for other in [vm.to_string(), "..".into(), format!("{vm}./etc"), format!("../{vm}.1")] {
            assert!(!is_orphan_id(&other), "{other}");
        }
    }
}
