//! Pools: directories that several hosts share. A pool has a file with its id, which is created once and only on
//! request, so that an empty mount point is never mistaken for the pool.

use std::{
    io::{Error, ErrorKind, Result, Write},
    path::{Path, PathBuf},
};

use domain::id::{PoolId, VmId, VolumeId};
use newtype_uuid::GenericUuid;

const ID_FILE: &str = "novacron-pool";

/// Makes a directory a pool and returns its id. An existing pool keeps its id.
///
/// # Errors
/// If the directory cannot be written.
pub fn create(directory: &Path) -> Result<PoolId> {
    let id = PoolId::from_untyped_uuid(uuid::Uuid::now_v7());
    let temporary = directory.join(format!("{ID_FILE}.{id}"));
    let mut file = std::fs::File::create_new(&temporary)?;
    writeln!(file, "{id}")?;
    file.sync_all()?;
    // If two processes race, the first link wins.
    let linked = std::fs::hard_link(&temporary, directory.join(ID_FILE));
    std::fs::remove_file(&temporary)?;
    match linked {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
        Ok(()) | Err(_) => read_id(directory),
    }
}

/// Reads the id of the pool in a directory.
///
/// # Errors
/// [`ErrorKind::NotFound`] if the directory is not a pool, for example because it is not mounted.
pub fn read_id(directory: &Path) -> Result<PoolId> {
    let text = std::fs::read_to_string(directory.join(ID_FILE))?;
    let damaged = |_| Error::new(ErrorKind::InvalidData, format!("its file {ID_FILE} is damaged"));
    text.trim().parse().map_err(damaged)
}

/// The directory in a pool for one copy of a VM's disks.
#[must_use]
pub fn vm_directory(pool: &Path, vm: VmId, copy: u64) -> PathBuf {
    pool.join("vms").join(with_copy_number(&vm.to_string(), copy))
}

/// The directory for one copy of a volume, in a pool or in a host's directory.
#[must_use]
pub fn volume_directory(root: &Path, volume: VolumeId, copy: u64) -> PathBuf {
    root.join("volumes").join(with_copy_number(&volume.to_string(), copy))
}

fn with_copy_number(name: &str, copy: u64) -> String {
    match copy {
        0 => name.to_owned(),
        copy => format!("{name}.{copy}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pool_id_is_created_once_and_read_back() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(read_id(directory.path()).unwrap_err().kind(), ErrorKind::NotFound);
        let id = create(directory.path()).unwrap();
        assert_eq!(create(directory.path()).unwrap(), id);
        assert_eq!(read_id(directory.path()).unwrap(), id);
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
        std::fs::write(directory.path().join(ID_FILE), "?").unwrap();
        assert_eq!(read_id(directory.path()).unwrap_err().kind(), ErrorKind::InvalidData);
    }
}
