//! What hosts are to do with the files of volumes, and with the disks that VMs were made with.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Copies, Moving, Place, Volume};
use crate::{
    Fence, State,
    host::{Capability, Host},
    id::{HostId, PoolId, VmId, VolumeId},
    limit,
    name::Name,
    operation::Progress,
    vm::Vm,
};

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
        let pool = match self.place {
            Place::Pool(id) => self.pool.clone().map(|name| (name, id)),
            Place::Host(_) => None,
        };
        Files { of, copy: self.copy, pool }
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

/// What a host is to copy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Errand {
    /// What there is.
    pub from: Files,
    /// What is to be there.
    pub to: Files,
    /// Whether it was made: then it must be there.
    pub made: bool,
    /// Since when it is asked for: what was asked for before counts for nothing.
    pub fence: Fence,
    /// The VM that has the files. Its guest may write to them meanwhile.
    pub vm: Option<VmId>,
    /// Whether the copy may take their place. What a VM has waits for that once nothing remains to be copied.
    pub pivots: bool,
}

/// The files of a volume or a VM that are being moved.
struct Going<'a> {
    home: Option<Home>,
    copies: &'a Copies,
    made: bool,
    vm: Option<VmId>,
    since: Fence,
}

impl Volume {
    /// Where the copy lies that counts, once a VM has had it.
    pub(crate) fn home(&self) -> Option<Home> {
        Some(Home { place: self.place?, pool: self.pool.clone(), copy: self.copies.counts })
    }
}

impl State {
    /// Where the disks lie that a VM was made with.
    pub(crate) fn home_of(&self, vm: &Vm) -> Option<Home> {
        let host = || self.instance_of(vm.id).map(|instance| Place::Host(instance.host));
        let place = vm.pool.map(Place::Pool).or_else(host)?;
        Some(Home { place, pool: vm.spec.pool.clone(), copy: vm.copies.counts })
    }

    fn going(&self, of: Whose) -> Option<Going<'_>> {
        Some(match of {
            Whose::Volume(id) => {
                let row = self.volumes.get(&id)?;
                let vm = row.attached.map(|attached| attached.vm);
                let (home, copies, since) = (row.home(), &row.copies, row.revision);
                Going { home, copies, made: row.made, vm, since }
            }
            Whose::Vm(id) => {
                let row = self.vms.get(&id)?;
                let (home, copies, since) = (self.home_of(row), &row.copies, row.revision);
                Going { home, copies, made: true, vm: Some(id), since }
            }
        })
    }

    /// The copies that `host` is to remove: those that lie on it, and of those in pools its share.
    pub fn files_to_remove(&self, host: HostId) -> impl Iterator<Item = Files> {
        let local = self.indexes.file_work.removals_in(Place::Host(host), None);
        let local = local.map(|(of, copy)| Files { of, copy, pool: None });
        let pools = self.hosts.get(&host).into_iter().flat_map(|row| row.pools());
        let pooled = pools.flat_map(move |(name, id)| {
            let removals =
                || self.indexes.file_work.removals_in(Place::Pool(*id), Some(name.clone()));
            let is_ours = removals().next().is_some() && self.remover_in(name, *id) == Some(host);
            let ours = is_ours.then(removals).into_iter().flatten();
            ours.map(|(of, copy)| Files { of, copy, pool: Some((name.clone(), *id)) })
        });
        local.chain(pooled).take(limit::BATCH_MAX)
    }

    /// The host that removes files from a pool: the first reachable one that has the pool.
    fn remover_in(&self, name: &Name, pool: PoolId) -> Option<HostId> {
        let mut hosts = self.hosts.values().filter(|host| host.is_reachable());
        hosts.find(|host| host.pools().get(name) == Some(&pool)).map(|host| host.id)
    }

    /// What `host` is to copy now. What a VM has is copied by the VM's host, once nothing else is to be done there to its
    /// disks.
    pub fn files_to_copy(&self, host: HostId) -> impl Iterator<Item = Errand> {
        let errands = self.indexes.file_work.moves().filter_map(move |of| {
            let going = self.going(of)?;
            let (from, moving) = (going.home.as_ref()?, going.copies.moving.as_ref()?);
            let (carrier, fence) = match going.vm {
                None => (self.copier(from, moving)?, going.since),
                Some(vm) => {
                    let (row, instance) = (self.vms.get(&vm)?, self.instance_of(vm)?);
                    let is_ready = instance.changes >= row.changes && instance.phase.has_disks();
                    (is_ready && !row.deleting).then_some((instance.host, instance.fence))?
                }
            };
            (carrier == host).then(|| Errand {
                from: from.files(of),
                to: moving.to.files(of),
                made: going.made,
                fence,
                vm: going.vm,
                pivots: moving.pivots,
            })
        });
        errands.take(limit::COPIES_OF_HOST_MAX)
    }

    /// Who copies files that no VM has: the host that has begun, and another one if that is lost. When the files were on the
    /// lost host, the other one only finds out whether the copy has all that they had.
    fn copier(&self, from: &Home, moving: &Moving) -> Option<HostId> {
        let begun = self.hosts.get(&moving.host);
        if begun.is_some_and(|host| host.is_reachable()) {
            return Some(moving.host);
        }
        let can_end = |host: &&Arc<Host>| match from.place {
            Place::Host(_) => true,
            // Until it is removed the lost host may copy still, and two would write the same files.
            Place::Pool(_) => begun.is_none() && from.is_seen_by(host),
        };
        let mut hosts = self.hosts.values().filter(|host| host.is_reachable());
        hosts.find(|host| moving.to.is_seen_by(host) && can_end(host)).map(|host| host.id)
    }

    /// A host that sees both the files and a pool of this name, and the pool.
    pub(super) fn mover(&self, from: &Home, pool: &Name) -> Option<(HostId, PoolId)> {
        let able = |host: &&Arc<Host>| {
            host.is_reachable() && host.can(Capability::Disks) && from.is_seen_by(host)
        };
        let mut both = self.hosts.values().filter(able);
        both.find_map(|host| Some((host.id, *host.pools().get(pool)?)))
    }
}
