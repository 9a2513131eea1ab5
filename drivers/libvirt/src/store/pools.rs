//! The storage pools of this host. Each has its own probes and permits, so one that hangs holds up no other.

use std::{
    collections::BTreeMap,
    io::ErrorKind as Io,
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::ensure;
use domain::{
    disk::DiskOwner,
    host::FileSystemUsage,
    id::PoolId,
    name::Name,
    pool::{PoolKind, PoolState},
};
use drivers::{
    DriverError, ErrorKind, LaunchSpec,
    pool::{self, Location},
};

use super::{
    lvm::{self, San},
    probe::Probe,
    rbd::{self, SharedPool},
};
use crate::{
    disk::disk_space,
    store::path::{DiskPath, Kind},
};

/// How long a report waits for a pool. The node waits 3 s for the report.
const REPORT_TIMEOUT: Duration = Duration::from_millis(1_500);
/// How long a call waits for the pool of its disks.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// The host's pools, by name.
pub(crate) struct Pools {
    all: BTreeMap<Name, Pool>,
    started_at: Instant,
}

struct Pool {
    location: Location,
    ceph: Option<Arc<SharedPool>>,
    san: Option<Arc<San>>,
    id: Probe<PoolId>,
    usage: Probe<FileSystemUsage>,
}

impl Pool {
    const fn kind(&self) -> PoolKind {
        match self.location {
            Location::Directory(_) => PoolKind::Directory,
            Location::Rbd(_) => PoolKind::Ceph,
            Location::Lvm(_) => PoolKind::Lvm,
        }
    }

    /// A directory is asked each time, because it may have been unmounted. Asking the others takes a process.
    fn max_age(&self, for_others_s: u64) -> Duration {
        Duration::from_secs(if self.kind() == PoolKind::Directory { 0 } else { for_others_s })
    }

    fn ask_id(&self) {
        let location = self.location.clone();
        self.id.ask(self.max_age(15), move || location.read_id());
    }

    fn ask_usage(&self) {
        let location = self.location.clone();
        self.usage.ask(self.max_age(60), move || match location {
            Location::Directory(directory) => {
                disk_space::file_system_space(&directory).map_err(std::io::Error::other)
            }
            Location::Rbd(ceph) => ceph.usage(),
            Location::Lvm(group) => Ok(group.read()?.usage),
        });
    }

    /// Whether a file, an image or a directory of them is in the pool.
    fn has(&self, path: &DiskPath) -> bool {
        match &self.location {
            Location::Directory(directory) => {
                path.as_path().is_some_and(|path| path.starts_with(directory))
            }
            Location::Rbd(ceph) => rbd::split(path).is_some_and(|(pool, _)| pool == ceph.name),
            Location::Lvm(group) => {
                path.as_path().is_some_and(|path| path.starts_with(lvm::root(group)))
            }
        }
    }
}

fn unavailable(message: String) -> DriverError {
    DriverError::new(ErrorKind::Transient, message)
}

impl Pools {
    pub(crate) fn new(locations: &[(Name, Location)], state: &Path) -> anyhow::Result<Pools> {
        let mut all: BTreeMap<Name, Pool> = BTreeMap::new();
        for (name, location) in locations.iter().cloned() {
            let ceph = match &location {
                Location::Directory(_) | Location::Lvm(_) => None,
                Location::Rbd(ceph) => {
                    // libvirt names an image only by its pool.
                    let mut others = all.values().filter_map(|pool| pool.ceph.as_ref());
                    ensure!(
                        others.all(|other| other.ceph.name != ceph.name || other.ceph == *ceph),
                        "two pools of this host are named {} in Ceph; rename one there",
                        ceph.name
                    );
                    Some(Arc::new(SharedPool::new(ceph.clone())))
                }
            };
            let san = match &location {
                Location::Directory(_) | Location::Rbd(_) => None,
                // Two names for one group share its state.
                Location::Lvm(group) => match all.values().find(|pool| pool.location == location) {
                    Some(pool) => pool.san.clone(),
                    None => Some(San::start(group.clone(), state)?),
                },
            };
            all.insert(name, Pool { location, ceph, san, id: Probe::new(), usage: Probe::new() });
        }
        Ok(Pools { all, started_at: Instant::now() })
    }

    /// Size and free space of the pools that respond.
    pub(crate) fn usage_by_pool(&self) -> BTreeMap<PoolId, FileSystemUsage> {
        self.all.values().for_each(Pool::ask_id);
        self.all.values().for_each(Pool::ask_usage);
        let usage = |pool: &Pool| {
            pool.id.answer(REPORT_TIMEOUT).ok().zip(pool.usage.answer(REPORT_TIMEOUT).ok())
        };
        self.all.values().filter_map(usage).collect()
    }

    /// The kind of each pool whose id is known, and whether it responds.
    pub(crate) fn states(&self) -> BTreeMap<PoolId, PoolState> {
        let state = |pool: &Pool| {
            Some((
                pool.id.known()?,
                PoolState { kind: pool.kind(), is_silent: pool.id.is_silent(CALL_TIMEOUT / 2) },
            ))
        };
        self.all.values().filter_map(state).collect()
    }

    /// Ids of the pools that the host has. A pool that has stopped responding stays among them.
    pub(crate) fn ids(&self) -> Result<BTreeMap<Name, PoolId>, DriverError> {
        self.all.values().for_each(Pool::ask_id);
        let mut ids = BTreeMap::new();
        for (name, pool) in &self.all {
            if let Err(error) = pool.id.answer(REPORT_TIMEOUT) {
                if pool.id.open_for().is_none_or(|time| time > CALL_TIMEOUT / 4) {
                    tracing::warn!(%name, directory = %pool.location, %error, "the pool is unavailable");
                }
                // A slow first answer must not take the pool from the host.
                let is_first =
                    pool.id.known().is_none() && self.started_at.elapsed() < CALL_TIMEOUT;
                if is_first && error.kind() == Io::TimedOut {
                    return Err(unavailable(format!("pool {name} has not responded yet")));
                }
            }
            ids.extend(pool.id.known().map(|id| (name.clone(), id)));
        }
        Ok(ids)
    }

    /// The position of a pool among the host's.
    pub(crate) fn position(&self, name: &Name) -> Option<usize> {
        self.all.keys().position(|other| other == name)
    }

    /// The name of the pool that has a file or an image.
    pub(crate) fn name_of(&self, path: &DiskPath) -> Option<&Name> {
        self.all.iter().find(|(_, pool)| pool.has(path)).map(|(name, _)| name)
    }

    /// The Ceph pool that has an image.
    pub(crate) fn ceph_of(&self, path: &DiskPath) -> Result<Arc<SharedPool>, DriverError> {
        let ceph = self.all.values().find(|pool| pool.has(path)).and_then(|pool| pool.ceph.clone());
        ceph.ok_or_else(|| unavailable(format!("the host has no pool with {path}")))
    }

    /// The SAN that has a path. `None` if the path is of another kind.
    pub(crate) fn san_of(&self, path: &DiskPath) -> Result<Option<Arc<San>>, DriverError> {
        if !matches!(path.0, Kind::Lvm(_)) {
            return Ok(None);
        }
        let san = self.all.values().find(|pool| pool.has(path)).and_then(|pool| pool.san.clone());
        san.map(Some).ok_or_else(|| unavailable(format!("the host has no pool with {path}")))
    }

    pub(crate) fn has_ceph(&self) -> bool {
        self.all.values().any(|pool| pool.ceph.is_some())
    }

    pub(crate) fn has_san(&self) -> bool {
        self.all.values().any(|pool| pool.san.is_some())
    }

    /// Returns a pool's id. Fails if it is not mounted or does not respond.
    pub(crate) fn id(&self, name: &Name) -> Result<PoolId, DriverError> {
        let pool = self.pool(name)?;
        pool.ask_id();
        let id = pool.id.answer(CALL_TIMEOUT);
        id.map_err(|error| {
            unavailable(format!("pool {name} is unavailable at {}: {error}", pool.location))
        })
    }

    fn pool(&self, name: &Name) -> Result<&Pool, DriverError> {
        self.all.get(name).ok_or_else(|| unavailable(format!("the host has no pool {name}")))
    }

    /// Returns a pool's location. Fails unless the pool that is there has this id.
    pub(super) fn verified(&self, name: &Name, id: PoolId) -> Result<&Location, DriverError> {
        if self.id(name)? != id {
            return Err(unavailable(format!(
                "pool {name} on this host is not the one with the VM's disks"
            )));
        }
        Ok(&self.pool(name)?.location)
    }

    /// The directory of one copy of an owner's disks in a pool.
    pub(crate) fn copy_directory(
        &self,
        (name, id): (&Name, PoolId),
        owner: DiskOwner,
        copy: u64,
    ) -> Result<DiskPath, DriverError> {
        let root = match self.verified(name, id)? {
            Location::Directory(root) => root.clone(),
            Location::Lvm(group) => lvm::root(group),
            Location::Rbd(ceph) => return Ok(rbd::directory(ceph, owner, copy)),
        };
        Ok(match owner {
            DiskOwner::Vm(vm) => pool::vm_directory(&root, vm, copy).into(),
            DiskOwner::Volume(id) => pool::volume_directory(&root, id, copy).into(),
        })
    }

    /// The directory of a VM's disks, if they are in a pool.
    pub(crate) fn directory(&self, launch: &LaunchSpec) -> Result<Option<DiskPath>, DriverError> {
        let Some(name) = &launch.spec.pool else { return Ok(None) };
        let id = launch.pool.ok_or_else(|| {
            DriverError::new(ErrorKind::Protocol, format!("the request has no id for pool {name}"))
        })?;
        self.copy_directory((name, id), DiskOwner::Vm(launch.vm), launch.disks.copy).map(Some)
    }
}

/// Parses `NAME=LOCATION`.
pub(crate) fn parse(text: &str) -> Result<(Name, Location), String> {
    let (name, location) =
        text.split_once('=').ok_or("use NAME=DIRECTORY, NAME=rbd:POOL or NAME=lvm:GROUP")?;
    let name = Name::new(name).map_err(|error| error.to_string())?;
    Ok((name, location.parse().map_err(|problem| format!("{location} is {problem}"))?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pool_that_hangs_stays_listed_and_holds_up_no_other() {
        let directories = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let names = ["hangs", "works"].map(|name| Name::new(name).unwrap());
        let locations = directories.each_ref().map(|it| Location::Directory(it.path().into()));
        let ids = locations.each_ref().map(|location| location.create().unwrap());
        let pools =
            Pools::new(&names.iter().cloned().zip(locations).collect::<Vec<_>>(), Path::new(""))
                .unwrap();
        assert_eq!(names.each_ref().map(|name| pools.id(name).unwrap()), ids);

        // Opening a pipe blocks, like a file on a server that is gone.
        let marker = directories[0].path().join("novacron-pool");
        std::fs::remove_file(&marker).unwrap();
        rustix::fs::mkfifoat(rustix::fs::CWD, &marker, rustix::fs::Mode::RUSR).unwrap();
        assert!(pools.ids().unwrap().into_values().eq(ids));
        assert_eq!(pools.id(&names[1]), Ok(ids[1]));
        assert!(!pools.usage_by_pool().contains_key(&ids[0]));
    }
}
