//! Lists the disks that a host and its pools hold, whether or not the cluster knows them.

use async_trait::async_trait;
use domain::{
    disk::{DiskFiles, DiskOwner},
    id::PoolId,
    name::Name,
    orphan::FoundCopy,
};

use crate::DriverError;

/// A copy of a volume or of a VM's own disks, identified by its name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListedCopy {
    /// Its owner, number and pool.
    pub files: DiskFiles,
    /// Its [`Orphan::id`](crate::Orphan::id), if it was set aside.
    pub set_aside: Option<String>,
    /// Whether this host has had its owner. Other disks in a pool may be another cluster's.
    pub was_used_here: bool,
}

/// Lists disks. A driver with this also has [`Reconfigure`](crate::Reconfigure) and [`Undelete`](crate::Undelete).
#[async_trait]
pub trait Listing: Send + Sync {
    /// Names all copies in a pool, or else on the host. It opens none of them.
    async fn list_copies(
        &self,
        pool: Option<&(Name, PoolId)>,
    ) -> Result<Vec<ListedCopy>, DriverError>;

    /// Describes a copy without changing it. It needs no key, since a restored cluster's secrets are locked.
    /// A missing copy has no disks.
    async fn inspect_copy(&self, copy: &ListedCopy) -> Result<FoundCopy, DriverError>;

    /// Renames a copy on the host, so that it is this volume, or the retained disks of this VM. It replaces nothing.
    async fn assign_copy(&self, copy: &ListedCopy, owner: DiskOwner) -> Result<(), DriverError>;
}
