//! All places that have a VM's data. A feature that copies disks adds its places here, so that the VM's rules cover them.

use std::sync::Arc;

use crate::{
    Feature, State,
    deleted_vm::DeletedVm,
    disk::DiskPlace,
    id::{HostId, VmId},
    name::Name,
    remote::Destination,
    vm::{self, PlacementRules, Vm},
};

/// A place that has data of a VM.
#[derive(Clone, Copy)]
enum DataPlace<'a> {
    /// A host or a pool. Messages call the host by this text, since a project must not learn its name.
    Disks(DiskPlace, &'static str),
    /// A store with backups.
    Store(&'a Name),
    /// A project in another cluster.
    Cluster(&'a Destination),
}

impl State {
    /// Returns why a place with a VM's data no longer meets its demands: "its host is in US instead of eu". It names no
    /// host, so members of the project may read it.
    #[must_use]
    pub fn misplacement(&self, vm: &Vm) -> Option<String> {
        let rules = Some(&vm.spec.placement).filter(|rules| rules.has_demands())?;
        if vm.deleting && self.retained_vm(vm.id).is_none() {
            return None;
        }
        let host = self.host_of(vm).and_then(|host| vm::demand_refusal(self, rules, host));
        let host = host.map(|reason| format!("its host is {reason}"));
        host.or_else(|| self.data_places(vm).find_map(|place| place.refusal(self, rules)))
    }

    /// The last row of a deleted VM whose disks are kept.
    pub(crate) fn retained_vm(&self, id: VmId) -> Option<&Arc<Vm>> {
        self.retained_row(id).map(|row| &row.vm)
    }

    fn retained_row(&self, id: VmId) -> Option<&Arc<DeletedVm>> {
        let row = self.deleted_vms.get(&id).filter(|_| self.has(Feature::PlacedCopies));
        row.filter(|row| row.can_be_undeleted() && !row.project_deleted)
    }

    /// The places with a VM's data, besides the host of its guest. A place can repeat.
    fn data_places<'a>(&'a self, vm: &'a Vm) -> impl Iterator<Item = DataPlace<'a>> {
        let volumes = self.volumes_of(vm.id).filter_map(|volume| volume.place);
        let current = vm.pool.map(DiskPlace::Pool).into_iter().chain(volumes);
        let copies = self.has(Feature::PlacedCopies).then(|| {
            let stores = self.stores_with_backups(vm.id).map(DataPlace::Store);
            let standby = vm.replication().and_then(|_| self.outbound(&vm.project));
            let target = vm.outgoing().filter(|_| !vm.is_passive());
            let clusters = standby.map(|it| &it.to).into_iter().chain(target.map(|it| &it.to));
            (self.replica_hosts(vm.id))
                .map(|host| DataPlace::Disks(DiskPlace::Host(host), "the host of its replica"))
                .chain(
                    self.other_disks(vm)
                        .map(|it| DataPlace::Disks(it, "a host with a copy of its disks")),
                )
                .chain(stores)
                .chain(clusters.map(DataPlace::Cluster))
        });
        current.map(|place| DataPlace::Disks(place, "its host")).chain(copies.into_iter().flatten())
    }

    fn replica_hosts(&self, vm: VmId) -> impl Iterator<Item = HostId> {
        self.replicas.get(&vm).into_iter().flat_map(|row| {
            let checkpoints = row.complete.iter().chain(&row.update).map(|it| &it.copy);
            let copies = checkpoints.chain(&row.promoted).chain(&row.unused).map(|copy| copy.host);
            copies.chain(row.unused_volumes.iter().map(|copy| copy.host))
        })
    }

    /// The copies that moves, migrations, failovers and the VM's deletion make or leave. Hosts alone know the orphaned
    /// disks of an instance that is removed.
    fn other_disks<'a>(&'a self, vm: &'a Vm) -> impl Iterator<Item = DiskPlace> {
        let copies = self.volumes_of(vm.id).map(|volume| &volume.copies).chain([&vm.copies]);
        let moved = copies.flat_map(|it| it.moving.iter().map(|it| &it.to).chain(&it.unused));
        let deleted = self.retained_row(vm.id);
        let deleted_volumes = deleted.into_iter().flat_map(|row| &row.volumes);
        let cloud = self.cloud_migrations.values().filter(|_| !vm.is_passive());
        let cloud = cloud.filter(|row| [row.source, row.target].contains(&vm.id));
        let others = cloud.flat_map(|row| [row.source, row.target]);
        let others = others.filter(|id| *id != vm.id).filter_map(|id| self.vms.get(&id));
        let others = others.filter_map(|it| {
            it.pool.map(DiskPlace::Pool).or_else(|| Some(DiskPlace::Host(self.host_of(it)?.id)))
        });
        let hosts = [
            self.secondary_of(vm.id).map(|instance| instance.host),
            self.replicas.get(&vm.id).and_then(|row| Some(row.rescue.as_ref()?.host)),
            deleted.map(|row| row.host),
        ];
        (hosts.into_iter().flatten().map(DiskPlace::Host))
            .chain(moved.map(|location| location.place))
            .chain(deleted_volumes.filter_map(|volume| volume.place))
            .chain(others)
    }
}

impl DataPlace<'_> {
    /// Returns why the rules exclude it, as a clause.
    fn refusal(self, state: &State, rules: &PlacementRules) -> Option<String> {
        match self {
            DataPlace::Disks(place, host) => state.place_refusal(rules, place, host),
            DataPlace::Store(name) => {
                let reason =
                    vm::store_refusal(state, rules, &state.backup_stores.get(name)?.labels)?;
                Some(format!("store {name}, which has backups of it, is {reason}"))
            }
            DataPlace::Cluster(to) => {
                let mut zones = state.zones_of(to.provider);
                let zone = zones
                    .find(|it| it.zone().is_some_and(|it| it.region == to.project.as_str()))?;
                let reason = state.cluster_refusal(rules, zone)?;
                Some(format!(
                    "cluster {}, which has a copy of it, is {reason}",
                    state.peer_name(to)
                ))
            }
        }
    }
}
