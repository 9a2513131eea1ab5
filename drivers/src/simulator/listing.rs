//! Lists simulated disks. Hosts share no storage, so each lists only the disks of its own instances, past and present.

use async_trait::async_trait;
use domain::{
    disk::{DiskFiles, DiskId, DiskOwner},
    id::PoolId,
    name::Name,
    orphan::{FoundCopy, FoundDisk},
};

use super::{
    Simulator,
    world::{Domain, HostState},
};
use crate::{DriverError, LaunchSpec, ListedCopy, Listing, Orphan};

/// A copy that no instance has.
#[derive(Debug)]
pub(super) struct LooseCopy {
    pub(super) set_aside: Option<String>,
    found: FoundCopy,
}

/// The copies that a real host has once it has applied `launch`.
pub(super) fn copies_of(launch: &LaunchSpec) -> Vec<FoundCopy> {
    let disk = |id, size_mib| FoundDisk { id, size_mib, is_complete: true };
    let root = disk(DiskId::Root, launch.spec.root_disk_mib.max(launch.image.disk_mib).max(1));
    let data = (0..)
        .zip(&launch.spec.disks)
        .map(|(position, data)| disk(DiskId::Data(position), data.size_mib));
    let mut copies = vec![FoundCopy {
        files: DiskFiles {
            owner: DiskOwner::Vm(launch.vm),
            copy: launch.disks.copy,
            pool: launch.spec.pool.clone().zip(launch.pool),
        },
        disks: [root].into_iter().chain(data).collect(),
        layers: launch.disks.kept_layers.clone(),
        key: launch.disks.key,
        base: None,
        firmware: launch.spec.firmware,
        is_in_use: false,
    }];

    for volume in &launch.disks.volumes {
        let later = launch.disks.kept_layers.iter().filter(|layer| **layer > volume.since);
        copies.push(FoundCopy {
            disks: vec![disk(DiskId::Volume(volume.volume), volume.size_mib)],
            layers: volume.earlier_layers.iter().chain(later).copied().collect(),
            key: volume.key,
            ..FoundCopy::empty(volume.files())
        });
    }
    copies
}

impl HostState {
    /// All copies, each with the id under which it was set aside.
    fn copies(&self) -> impl Iterator<Item = (Option<&String>, &FoundCopy)> {
        let in_use = self.domains.values().flat_map(|domain| &domain.copies);
        // Another host may have removed a volume from its pool since.
        let retained = self.retained.values().flat_map(|domain| &domain.copies);
        let retained = retained.filter(|found| {
            found.files.pool.is_none() || matches!(found.files.owner, DiskOwner::Vm(_))
        });
        let loose = self.loose_copies.iter().map(|copy| (copy.set_aside.as_ref(), &copy.found));

        in_use.chain(retained).map(|found| (None, found)).chain(loose)
    }

    /// Keeps the copies of an instance that becomes an orphan. A VM that the cluster knows takes all others along.
    pub(super) fn set_copies_aside(&mut self, domain: Domain, orphan: &Orphan) {
        for found in domain.copies {
            let is_moved =
                found.files.pool.is_none() && matches!(found.files.owner, DiskOwner::Vm(_));
            if is_moved || orphan.project.is_empty() {
                self.loose_copies
                    .push(LooseCopy { set_aside: is_moved.then(|| orphan.id.clone()), found });
            }
        }
    }

    pub(super) fn forget_copy(&mut self, files: &DiskFiles) {
        self.loose_copies.retain(|copy| copy.set_aside.is_some() || copy.found.files != *files);
        for domain in self.domains.values_mut().chain(self.retained.values_mut()) {
            domain.copies.retain(|found| found.files != *files);
        }
    }
}

#[async_trait]
impl Listing for Simulator {
    async fn list_copies(
        &self,
        pool: Option<&(Name, PoolId)>,
    ) -> Result<Vec<ListedCopy>, DriverError> {
        let mut copies = Vec::new();
        for (set_aside, found) in self.shared.state.lock().copies() {
            if found.files.pool.as_ref() == pool {
                copies.push(ListedCopy {
                    files: found.files.clone(),
                    set_aside: set_aside.cloned(),
                    was_used_here: true,
                });
            }
        }

        copies.sort();
        copies.dedup();
        Ok(copies)
    }

    async fn inspect_copy(&self, copy: &ListedCopy) -> Result<FoundCopy, DriverError> {
        let state = self.shared.state.lock();
        let found = state.copies().find(|(set_aside, found)| {
            *set_aside == copy.set_aside.as_ref() && found.files == copy.files
        });
        let found =
            found.map_or_else(|| FoundCopy::empty(copy.files.clone()), |(_, found)| found.clone());

        let mut guests = state.domains.values().filter(|domain| domain.has_guest());
        let is_in_use =
            copy.set_aside.is_none() && guests.any(|domain| domain.copies.contains(&found));
        Ok(FoundCopy { is_in_use, ..found })
    }

    /// The copy is listed again once an instance of its new owner has it.
    async fn assign_copy(&self, copy: &ListedCopy, _: DiskOwner) -> Result<(), DriverError> {
        match &copy.set_aside {
            Some(id) => self.remove_orphan(id),
            None => self.shared.state.lock().forget_copy(&copy.files),
        }
        Ok(())
    }
}
