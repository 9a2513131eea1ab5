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
pub enum Place {
    /// On this host. Only a VM that is there can use them.
    Host(HostId),
    /// In this pool.
    Pool(PoolId),
}

impl Place {
    pub(crate) const fn pool(self) -> Option<PoolId> {
        match self {
            Place::Pool(id) => Some(id),
            Place::Host(_) => None,
        }
    }

    pub(crate) const fn host(self) -> Option<HostId> {
        match self {
            Place::Host(id) => Some(id),
            Place::Pool(_) => None,
        }
    }
}

/// Whose files they are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Whose {
    /// A volume's.
    Volume(VolumeId),
    /// A VM's: the disks that it was made with.
    Vm(VmId),
}

/// A copy of files, as a host finds it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Files {
    /// Whose they are.
    pub of: Whose,
    /// Its number; 0 for the one that was made first.
    pub copy: u64,
    /// The pool in which it lies, by its name and identity; none on the host.
    pub pool: Option<(Name, PoolId)>,
}

/// Where a copy lies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Home {
    /// On a host, or in a pool.
    pub place: Place,
    /// What the pool is called.
    pub pool: Option<Name>,
    /// Its number.
    pub copy: u64,
}

impl Home {
    pub(crate) fn files(&self, of: Whose) -> Files {
        Files { of, copy: self.copy, pool: self.pool.clone().zip(self.place.pool()) }
    }

    /// Whether it has this number, and is in this place if one is given. The number alone can repeat: rebuilt disks are
    /// copy 0 again.
    pub(crate) fn is(&self, copy: u64, place: Option<Place>) -> bool {
        self.copy == copy && place.is_none_or(|place| place == self.place)
    }

    /// Whether a host finds it: drivers look for a pool by its name, and then for its identity.
    pub(crate) fn is_seen_by(&self, host: &Host) -> bool {
        match self.place {
            Place::Host(there) => there == host.id,
            Place::Pool(pool) => {
                let name = self.pool.as_ref();
                name.and_then(|name| host.pools().get(name)) == Some(&pool)
            }
        }
    }
}

/// How far the copying is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Copied {
    /// So much is to be copied, and so much remains.
    Partly(Progress),
    /// All of it is there, whole and on disk, and whoever has the files uses it.
    Whole,
    /// It failed, and is tried again.
    Failed(String),
}
