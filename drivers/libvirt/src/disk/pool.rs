//! The storage pools of this host.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::{Mutex, MutexGuard, TryLockError},
};

use domain::{
    host::FileSystemUsage,
    id::{PoolId, VmId},
    name::Name,
};
use drivers::{DriverError, ErrorKind, LaunchSpec, pool};

use crate::{disk::disk_space, libvirt::error::io};

/// Where pools are mounted, by name.
#[derive(Debug, Default)]
pub(crate) struct Pools {
    directories: BTreeMap<Name, PathBuf>,
    access: Mutex<()>,
}

impl Pools {
    pub(crate) fn new(directories: Vec<(Name, PathBuf)>) -> Pools {
        Pools { directories: directories.into_iter().collect(), access: Mutex::default() }
    }

    /// Allows one caller at a time, so that a hung mount blocks only one.
    fn access(&self) -> Result<MutexGuard<'_, ()>, DriverError> {
        match self.access.try_lock() {
            Ok(access) => Ok(access),
            Err(TryLockError::Poisoned(access)) => Ok(access.into_inner()),
            Err(TryLockError::WouldBlock) => {
                let message = "a pool does not respond";
                Err(DriverError::new(ErrorKind::Transient, message))
            }
        }
    }

    /// Size and free space of the mounted pools.
    pub(crate) fn usage_by_pool(&self) -> Result<BTreeMap<PoolId, FileSystemUsage>, DriverError> {
        let _guard = self.access()?;
        let mounted = self.directories.values();
        let mounted = mounted.filter_map(|directory| {
            Some((pool::read_id(directory).ok()?, disk_space::file_system_space(directory).ok()?))
        });
        Ok(mounted.collect())
    }

    /// Ids of the mounted pools.
    pub(crate) fn mounted_ids(&self) -> Result<BTreeMap<Name, PoolId>, DriverError> {
        let _guard = self.access()?;
        let mounted = self.directories.iter().filter_map(|(name, directory)| {
            match pool::read_id(directory) {
                Ok(id) => Some((name.clone(), id)),
                Err(error) => {
                    tracing::warn!(%name, directory = %directory.display(), %error, "no pool is mounted");
                    None
                }
            }
        });
        Ok(mounted.collect())
    }

    /// The directory of a VM's disks, if they are in a pool.
    pub(crate) fn directory(&self, launch: &LaunchSpec) -> Result<Option<PathBuf>, DriverError> {
        let Some(name) = &launch.spec.pool else { return Ok(None) };
        let id = launch.pool.ok_or_else(|| {
            DriverError::new(ErrorKind::Protocol, format!("the request has no id for pool {name}"))
        })?;
        Ok(Some(pool::vm_directory(self.mounted(name, id)?, launch.vm, launch.disks.copy)))
    }

    /// Returns a pool's mount point. Fails unless the pool that is mounted there has this id.
    pub(crate) fn mounted(&self, name: &Name, id: PoolId) -> Result<&Path, DriverError> {
        let failed = |message: String| DriverError::new(ErrorKind::Transient, message);
        let missing = || failed(format!("the host has no pool {name}"));
        let directory = self.directories.get(name).ok_or_else(missing)?;
        let mounted_id = pool::read_id(directory).map_err(|error| {
            failed(format!("pool {name} is not mounted at {}: {error}", directory.display()))
        })?;
        if mounted_id != id {
            return Err(failed(format!(
                "pool {name} on this host is not the one with the VM's disks"
            )));
        }
        Ok(directory)
    }

    /// Removes all copies of a VM's disks.
    pub(crate) fn discard(&self, name: &Name, id: PoolId, vm: VmId) -> Result<(), DriverError> {
        let first = pool::vm_directory(self.mounted(name, id)?, vm, 0);
        let copies = match std::fs::read_dir(first.parent().unwrap_or(&first)) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
            copies => copies.map_err(io("the VM's disks"))?,
        };
        for copy in copies {
            let path = copy.map_err(io("the VM's disks"))?.path();
            if path == first || path.with_extension("") == first {
                std::fs::remove_dir_all(path).map_err(io("the VM's disks"))?;
            }
        }
        Ok(())
    }
}

/// Parses `NAME=DIRECTORY`. The directory must be absolute.
pub(crate) fn parse(text: &str) -> Result<(Name, PathBuf), String> {
    let (name, directory) = text.split_once('=').ok_or("use NAME=DIRECTORY")?;
    let name = Name::new(name).map_err(|error| error.to_string())?;
    let directory = PathBuf::from(directory);
    if !directory.is_absolute() {
        return Err("the directory must be absolute".to_owned());
    }
    Ok((name, directory))
}
