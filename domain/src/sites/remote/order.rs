//! The orders that a source sends to its target. They travel as JSON, so a target of an older release names a field
//! that it does not know, instead of dropping it.

use std::{net::Ipv4Addr, sync::Arc};

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use super::Destination;
use crate::{
    Fence, State,
    backup::{ImageManifest, VolumeManifest},
    disk::{DiskId, Layer},
    id::{Digest, VmId, VolumeId},
    image::FileKind,
    name::Name,
    snapshot::{Purpose, Snapshot},
    vm::{Mac, Vm, VmSpec},
};

/// An order about one VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Order {
    /// Creates a passive copy, or updates the one from an earlier migration.
    Offer(Box<Offer>),
    /// Prepares the disks for the blocks in which a snapshot differs from `base`. It attaches one volume at most, so
    /// the source repeats it until the target receives the snapshot.
    Begin {
        /// The snapshot.
        snapshot: SnapshotOffer,
        /// A snapshot that the target has. `None`: the image.
        base: Option<Digest>,
    },
    /// Takes the snapshot, of which all blocks are written.
    Commit {
        /// The snapshot's id.
        snapshot: Digest,
        /// The fence under which they were written.
        fence: Fence,
    },
    /// Accepts the stream of a live migration, on top of the checkpoint with this id.
    Expect(Digest),
    /// Makes the copy the active VM. The source is passive.
    Activate {
        /// The id of the last checkpoint.
        snapshot: Digest,
        /// Whether to start or resume the guest.
        start: bool,
        /// How long the source keeps its copy, seconds. The checkpoint stays for as long, as the base of a return.
        keep_s: u32,
    },
    /// Ends the migration, and deletes the copy if it is new.
    Cancel,
    /// Like `Begin`, for a copy that has no snapshot in common with the VM. Every block is written, also zeros.
    Overwrite(SnapshotOffer),
}

/// A VM as the target is to have it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Offer {
    /// The source cluster's name.
    pub cluster: Name,
    /// Whether it only updates a standby copy, and no activation follows.
    pub is_standby: bool,
    /// Whether the guest is to arrive without a reboot.
    pub is_live: bool,
    /// The VM's name.
    pub name: Name,
    /// See [`Vm::first_name`].
    pub first_name: Option<Name>,
    /// Its spec, with the target's names of the image, networks and pool.
    pub spec: VmSpec,
    /// The image on which its disks are based.
    pub image: ImageManifest,
    /// The MAC addresses of its NICs. It keeps them if they are free.
    pub macs: Vec<Mac>,
    /// The IPv4 addresses of its NICs. It keeps those that are free.
    pub addresses: Vec<Ipv4Addr>,
    /// See [`Vm::seeded`].
    pub seeded: bool,
    /// See [`Vm::adopted`].
    pub adopted: bool,
    /// Its volumes, in the order of attachment.
    pub volumes: Vec<VolumeManifest>,
    /// The firewalls that protect it. The target must have them too.
    pub firewalls: Vec<Name>,
    /// The ids of its snapshots.
    pub snapshots: Vec<Digest>,
    /// The target's name for the image of its last rebuild.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rebuilt_from: Option<Name>,
    /// The id by which its guest knows it. Set if the VM or a volume is restored, or a volume is encrypted, so that a
    /// target of protocol 6 refuses the VM instead of changing its identity or storing plain text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_id: Option<VmId>,
}

/// A snapshot as the target is to have it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SnapshotOffer {
    /// See [`State::snapshot_id`].
    pub id: Digest,
    /// The name. The target appends a number if it is taken.
    pub name: Name,
    /// See [`Snapshot::purpose`].
    pub purpose: Option<Purpose>,
    /// Whether it is deleted after a day.
    pub expires: bool,
    /// See [`Snapshot::created_wall_ms`].
    pub created_wall_ms: u64,
    /// The volumes that it covers, in the order of attachment.
    pub volumes: Vec<VolumeId>,
}

/// The sending of one snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotTransfer {
    /// The snapshot.
    pub snapshot: SnapshotOffer,
    /// Its layer in this cluster.
    pub layer: Layer,
    /// The id of the newest snapshot that both clusters have.
    pub base: Option<Digest>,
    /// Whether the target has other content than the image, although there is no `base`.
    pub overwrites: bool,
    /// Its disks, each with the layer of `base` if that has the disk.
    pub disks: Vec<(DiskId, Option<Layer>)>,
}

impl SnapshotTransfer {
    /// The order that prepares the target for its blocks.
    #[must_use]
    pub fn begin(&self) -> Order {
        let snapshot = self.snapshot.clone();
        if self.overwrites {
            Order::Overwrite(snapshot)
        } else {
            Order::Begin { snapshot, base: self.base }
        }
    }
}

impl State {
    /// The id that a snapshot has in every cluster.
    #[must_use]
    pub fn snapshot_id(&self, row: &Snapshot) -> Digest {
        let cluster = self.cluster.as_ref().map(|it| it.id.into_untyped_uuid()).unwrap_or_default();
        let (vm, layer) = (row.vm.into_untyped_uuid(), row.layer.as_u64().to_be_bytes());
        row.origin.unwrap_or_else(|| Digest::of(&[cluster.as_bytes(), vm.as_bytes(), &layer]))
    }

    /// Describes a VM for its target, where its image has the name `image`. Drops what ties it to this cluster.
    #[must_use]
    pub fn offer(&self, vm: &Vm, to: &Destination, image: Name) -> Offer {
        let pool_there = |pool: &Option<Name>| {
            let mapped = to.pools.iter().find(|(here, _)| Some(here) == pool.as_ref());
            mapped.map_or(pool, |(_, there)| there).clone()
        };
        let pool = pool_there(&vm.spec.pool);
        let mut spec = VmSpec { image, pool, host: None, rent: None, ..VmSpec::clone(&vm.spec) };
        // The other cluster would refuse the VM, which something keeps here beyond its end.
        spec.until_wall_ms.take_if(|until| *until <= self.last_wall_ms && !vm.is_in_transit());
        // An image with the same name may be another CD there.
        spec.cdroms.fill(None);
        for nic in &mut spec.nics {
            if let Some((_, there)) = to.networks.iter().find(|(here, _)| *here == nic.network) {
                nic.network = there.clone();
            }
        }
        let volumes = self.volume_order(vm).into_iter().filter_map(|id| self.volumes.get(&id));
        let volumes = volumes.filter(|it| !it.read_only);
        let volumes = volumes
            .map(|it| VolumeManifest { pool: pool_there(&it.pool), ..VolumeManifest::of(it) });
        let volumes: Vec<_> = volumes.collect();
        let has_new_fields =
            volumes.iter().any(|volume| volume.first_id.is_some() || volume.encrypt);
        Offer {
            cluster: self.cluster.as_ref().map_or_else(Name::first, |it| it.name.clone()),
            is_standby: !vm.is_in_transit(),
            is_live: to.live.is_some(),
            name: vm.name.clone(),
            first_name: vm.first_name.clone(),
            spec,
            image: ImageManifest::of(self.images.get(&vm.image).map(Arc::as_ref)),
            macs: vm.nic_macs(),
            addresses: vm.addresses.iter().map(|address| address.ipv4).collect(),
            seeded: vm.seeded,
            adopted: !vm.disk_origin().has_image(),
            volumes,
            firewalls: self.firewalls_of(vm).map(|firewall| firewall.name.clone()).collect(),
            snapshots: self.shared_snapshots(vm).iter().map(|it| self.snapshot_id(it)).collect(),
            rebuilt_from: None,
            first_id: vm.first_id().or(has_new_fields.then_some(vm.id)),
        }
    }

    /// Returns the next snapshot on the way to `checkpoint`, for a target that has those with the ids `received`.
    #[must_use]
    pub fn next_transfer(
        &self,
        vm: &Vm,
        checkpoint: Layer,
        received: &[Digest],
    ) -> Option<SnapshotTransfer> {
        let all = self.shared_snapshots(vm);
        let base = all.iter().rfind(|row| received.contains(&self.snapshot_id(row)));
        let is_wanted = |row: &Snapshot| match row.purpose == Some(Purpose::Checkpoint) {
            true => row.layer == checkpoint,
            false => row.until_ms == 0 || row.until_ms > self.now_ms,
        };
        let row = all.iter().find(|it| base.is_none_or(|b| it.layer > b.layer) && is_wanted(it))?;

        let is_disk = |kind| matches!(kind, FileKind::Qcow2 | FileKind::Raw);
        let has_root = !vm.disk_origin().has_image()
            || self.images.get(&vm.image)?.files.iter().any(|file| is_disk(file.kind));
        let own = has_root.then_some(DiskId::Root).into_iter();
        let own = own.chain((0..=u8::MAX).map(DiskId::Data).take(vm.spec.disks.len()));
        let mut disks: Vec<_> = own.map(|disk| (disk, base.map(|it| it.layer))).collect();
        let mut volumes = self.volume_order(vm);
        volumes.retain(|volume| row.covers(*volume));
        for volume in volumes.iter().copied() {
            let since = base.filter(|it| it.covers(volume)).map(|it| it.layer);
            disks.push((DiskId::Volume(volume), since));
        }
        let snapshot = SnapshotOffer {
            id: self.snapshot_id(row),
            name: row.name.clone(),
            purpose: row.purpose.clone(),
            expires: row.until_ms > 0,
            created_wall_ms: row.created_wall_ms,
            volumes,
        };
        let base = base.map(|it| self.snapshot_id(it));
        let overwrites = base.is_none() && !received.is_empty();
        Some(SnapshotTransfer { snapshot, layer: row.layer, base, overwrites, disks })
    }

    /// The snapshots that go along with a VM, oldest first.
    pub(super) fn shared_snapshots(&self, vm: &Vm) -> Vec<&Arc<Snapshot>> {
        let is_shared = |row: &&Arc<Snapshot>| row.taken && !row.is_local() && !row.is_lost();
        let mut rows: Vec<_> = self.snapshots_of(vm.id).filter(is_shared).collect();
        rows.sort_by_key(|row| row.layer);
        rows
    }

    fn volume_order(&self, vm: &Vm) -> Vec<VolumeId> {
        self.disks_of(vm).volumes.into_iter().map(|attached| attached.volume).collect()
    }
}
