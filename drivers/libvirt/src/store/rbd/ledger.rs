//! The ledger of a disk's Ceph clients: a RADOS object with a key `ROLE=ADDRESS` for each. Keys are added and removed
//! one by one, so hosts cannot overwrite each other's entries.
//!
//! The key `complete=ADDRESS` says that every QEMU on the disk is recorded. It counts only while that address is recorded
//! as a possible QEMU. Drivers of 0.2.0 do not know the key, but a start by them removes that entry.

use std::collections::BTreeMap;

use drivers::DriverError;

use super::{Rbd, image_name};
use crate::store::path::DiskPath;

const COMPLETE: &str = "complete=";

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

/// The content of a ledger.
pub(super) struct Entries {
    /// By address.
    pub(super) roles: BTreeMap<String, Role>,
    /// The addresses in the keys `complete=ADDRESS`.
    marks: Vec<String>,
}

impl Entries {
    pub(super) fn parse(keys: &str) -> Entries {
        let addresses = |prefix| keys.lines().filter_map(move |key| key.strip_prefix(prefix));

        let mut roles = BTreeMap::new();
        for role in Role::ALL {
            roles.extend(addresses(role.prefix()).map(|address| (address.to_owned(), role)));
        }
        Entries { roles, marks: addresses(COMPLETE).map(str::to_owned).collect() }
    }

    pub(super) fn role(&self, address: &str) -> Option<Role> {
        self.roles.get(address).copied()
    }

    /// Whether a client without an entry is certainly another program.
    pub(super) fn is_complete(&self) -> bool {
        self.marks.iter().any(|address| self.is_marked(address))
    }

    /// Whether the ledger was marked as complete for the guest that has this client.
    pub(super) fn is_marked(&self, address: &String) -> bool {
        self.marks.contains(address)
            && matches!(self.role(address), Some(Role::Qemu | Role::Unknown))
    }

    /// Whether a recorded guest is among an image's watchers.
    pub(super) fn has_guest(&self, watchers: &[String]) -> bool {
        watchers
            .iter()
            .any(|address| self.role(address) == Some(Role::Qemu) || self.is_marked(address))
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
    pub(super) fn read(&self) -> Result<Entries, DriverError> {
        Ok(Entries::parse(&self.store.rados(&["listomapkeys", &self.object])?))
    }

    /// Says that every QEMU on the disk is recorded. `address` is the recorded client of its guest.
    pub(super) fn mark_complete(&self, address: &str) -> Result<(), DriverError> {
        let key = format!("{COMPLETE}{address}");
        self.store.rados(&["setomapval", &self.object, &key, ""]).map(drop)
    }

    /// Removes the marks that these entries have.
    pub(super) fn mark_incomplete(&self, entries: &Entries) -> Result<(), DriverError> {
        for address in &entries.marks {
            self.store.rados(&["rmomapkey", &self.object, &format!("{COMPLETE}{address}")])?;
        }
        Ok(())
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
