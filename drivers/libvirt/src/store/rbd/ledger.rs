//! The ledger of a disk's Ceph clients: a RADOS object with a key `ROLE=ADDRESS` for each. Keys are added and removed
//! one by one, so hosts cannot overwrite each other's entries.

use std::collections::BTreeMap;

use drivers::DriverError;

use super::{Rbd, image_name};
use crate::store::path::DiskPath;

/// The kind of a client. If it has several entries, the last variant counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// Either a QEMU or another program.
    Unknown,
    /// It had the image open while no guest could.
    Other,
    Qemu,
}

impl Role {
    const ALL: [Role; 3] = [Role::Unknown, Role::Other, Role::Qemu];

    const fn prefix(self) -> &'static str {
        match self {
            Role::Unknown => "unknown=",
            Role::Other => "other=",
            Role::Qemu => "qemu=",
        }
    }
}

pub(super) struct Ledger<'a> {
    store: &'a Rbd,
    object: String,
}

impl Rbd {
    /// The ledger of the disk that has this image.
    pub(super) fn ledger(&self, image: &DiskPath) -> Ledger<'_> {
        Ledger { store: self, object: format!("{}.clients", image_name(&image.split_layer().0)) }
    }

    pub(super) fn rados(&self, arguments: &[&str]) -> Result<String, DriverError> {
        self.ceph().rados(arguments).map_err(|error| self.failed(&error))
    }
}

impl Ledger<'_> {
    /// The roles by address.
    pub(super) fn read(&self) -> Result<BTreeMap<String, Role>, DriverError> {
        let keys = self.store.rados(&["listomapkeys", &self.object])?;

        let mut roles = BTreeMap::new();
        for role in Role::ALL {
            let addresses = keys.lines().filter_map(|key| key.strip_prefix(role.prefix()));
            roles.extend(addresses.map(|address| (address.to_owned(), role)));
        }
        Ok(roles)
    }

    pub(super) fn add(&self, address: &str, role: Role) -> Result<(), DriverError> {
        let key = format!("{}{address}", role.prefix());
        self.store.rados(&["setomapval", &self.object, &key, ""]).map(drop)
    }

    pub(super) fn remove(&self, address: &str, role: Role) -> Result<(), DriverError> {
        let key = format!("{}{address}", role.prefix());
        self.store.rados(&["rmomapkey", &self.object, &key]).map(drop)
    }

    /// Deletes the whole ledger, even in a full pool.
    pub(super) fn delete(&self) -> Result<(), DriverError> {
        self.store.rados(&["rm", "--force-full", &self.object]).map(drop)
    }
}
