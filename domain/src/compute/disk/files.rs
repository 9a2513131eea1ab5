//! The owner and the location of a copy of disk files.

use serde::{Deserialize, Serialize};

use crate::{
    host::Host,
    id::{HostId, PoolId, VmId, VolumeId},
    name::Name,
    operation::Progress,
};

/// The host or pool that stores disk files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DiskPlace {
    /// On this host. Only a VM on the same host can use them.
    Host(HostId),
    /// In this pool.
    Pool(PoolId),
}

impl DiskPlace {
    pub(crate) const fn pool(self) -> Option<PoolId> {
        match self {
            DiskPlace::Pool(id) => Some(id),
            DiskPlace::Host(_) => None,
        }
    }

    pub(crate) const fn host(self) -> Option<HostId> {
        match self {
            DiskPlace::Host(id) => Some(id),
            DiskPlace::Pool(_) => None,
        }
    }
}

/// The owner of disk files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DiskOwner {
    /// A volume.
    Volume(VolumeId),
    /// A VM, which owns the disks that it was created with.
    Vm(VmId),
}

/// A copy of disk files, in the form that drivers use.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DiskFiles {
    /// The owner.
    #[serde(rename = "of")]
    pub owner: DiskOwner,
    /// The copy number; 0 for the original.
    pub copy: u64,
    /// The name and id of its pool. `None`: it is on the host.
    pub pool: Option<(Name, PoolId)>,
}

/// The location of a copy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CopyLocation {
    /// On a host, or in a pool.
    pub place: DiskPlace,
    /// The pool's name, if it is in a pool.
    pub pool: Option<Name>,
    /// The copy number.
    pub copy: u64,
}

impl CopyLocation {
    pub(crate) fn files(&self, owner: DiskOwner) -> DiskFiles {
        DiskFiles { owner, copy: self.copy, pool: self.pool.clone().zip(self.place.pool()) }
    }

    /// Whether it has this number, and is in this place if one is given. The number alone can repeat: rebuilt disks are
    /// copy 0 again.
    pub(crate) fn matches(&self, copy: u64, place: Option<DiskPlace>) -> bool {
        self.copy == copy && place.is_none_or(|place| place == self.place)
    }

    /// Whether the host can access this copy. Drivers find a pool by its name, and then check its id.
    pub(crate) fn is_accessible_from(&self, host: &Host) -> bool {
        match self.place {
            DiskPlace::Host(id) => id == host.id,
            DiskPlace::Pool(pool) => {
                let name = self.pool.as_ref();
                name.and_then(|name| host.pools().get(name)) == Some(&pool)
            }
        }
    }
}

/// A host's report about copying disk files.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CopyReport {
    /// In progress, with the total and remaining bytes.
    #[serde(rename = "partly")]
    InProgress(Progress),
    /// The copy is complete and synced. If a guest uses the disks, it has pivoted to the copy.
    #[serde(rename = "whole")]
    Complete,
    /// The attempt failed for this reason, and will be retried.
    Failed(String),
}
