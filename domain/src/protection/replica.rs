//! Replicas: a copy of a VM's disks and volumes on another host, from which the VM restarts when its host is lost.
//!
//! ```text
//!  Begin ─► the host begins a layer ─► the changes below it are sent ─► Complete: the previous layer may be merged
//! ```
//!
//! The replica's host keeps the previous checkpoint intact until the log has the next one. See
//! docs/adr/0052-a-replica-receives-the-differences-between-layers.md.

mod command;
mod failover;
mod lifecycle;
mod status;
mod update;
mod volumes;

pub use command::{ReplicaCommand, TransferFailure};
pub(crate) use failover::{failover_obstacle, host_refusal, take_over};
pub(crate) use lifecycle::{discard, host_removed, project_changed, reconcile};
pub use status::{ReplicaState, ReplicaStatus};
pub use volumes::{ReplicaVolume, VolumeCopy};

use std::{collections::BTreeSet, sync::Arc};

use newtype_uuid::GenericUuid;
use serde::{Deserialize, Serialize};

use crate::{
    Fence, Revision, State,
    disk::Layer,
    id::{HostId, VmId, VolumeId},
    name::Name,
    table::{Resource, identify},
    vm::VmSpec,
};

/// The replication of one VM. The row outlives the VM until its files are removed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Replica {
    /// The VM.
    pub vm: VmId,
    /// The VM's project. `None` once the VM is deleted, since a new project may get the name.
    pub project: Option<Name>,
    /// The newest checkpoint that is complete and synced on the replica's host.
    pub complete: Option<Checkpoint>,
    /// The checkpoint that is being sent.
    pub update: Option<Checkpoint>,
    /// Checkpoints up to this layer are from before a rollback, rebuild, restore or move of the disks.
    pub superseded: Layer,
    /// Whether the VM's host lacks the layer of `complete`, so that the next update must copy everything.
    pub lacks_base: bool,
    /// Whether a user has requested an update that has not begun.
    pub requested: bool,
    /// The start of the time without a complete checkpoint.
    pub missing_since: Moment,
    /// The duration of the last update, milliseconds.
    pub took_ms: u64,
    /// The traffic of the attempts that have completed an update, bytes.
    pub sent_bytes: u64,
    /// The error of the last attempt, until an update is complete.
    pub problem: Option<String>,
    /// The host that had no space for the last attempt.
    pub full_host: Option<HostId>,
    /// The last time that the VM's guest was known to have ended with its host.
    pub host_loss: Option<HostLoss>,
    /// The copy that becomes the VM's disks, from a failover until its host has prepared the instance.
    pub promoted: Option<ReplicaCopy>,
    /// The last failover from a replica.
    pub last_failover: Option<DataLoss>,
    /// The newer disks on the lost host, until they are a snapshot.
    pub rescue: Option<Rescue>,
    /// Copies that await removal.
    pub unused: Vec<ReplicaCopy>,
    /// The entry that changed it last.
    pub revision: Revision,
    /// Files of volumes that nothing uses any more, until their host has released them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unused_volumes: Vec<VolumeCopy>,
    /// The host that the last failover has left, until there is a replica again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub old_host: Option<HostId>,
}

/// The files of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReplicaCopy {
    /// The host that stores them.
    pub host: HostId,
    /// The number of their first checkpoint's layer, so it never repeats.
    pub number: u64,
}

/// The content of a VM's disks at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Checkpoint {
    /// The files that receive it.
    pub copy: ReplicaCopy,
    /// The layer that began at that moment. As with a snapshot, the content is below it.
    pub layer: Layer,
    /// The layers of the snapshots that come with it, in order.
    pub snapshots: Vec<Layer>,
    /// The number of the VM's disk change that begins the layer.
    pub change: u32,
    /// It has everything that the guest wrote before this time.
    pub taken: Moment,
    /// Whether the VM has been stopped or paused ever since, so that the checkpoint does not age.
    pub is_unchanged: bool,
    /// The volumes that come with it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<ReplicaVolume>,
}

/// A time on both clocks. Lease time stops without a leader, and wall time can go back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Moment {
    /// Lease time, milliseconds.
    pub lease_ms: u64,
    /// Unix milliseconds.
    pub wall_ms: u64,
}

/// The evidence that a guest has ended with its host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HostLoss {
    /// The fence of the host's last lease. A new lease makes this record obsolete.
    pub lease: Fence,
    /// The time of the evidence. The guest may have written until then.
    pub at: Moment,
    /// Whether a user has agreed to a failover, whatever the replica's age.
    pub accepted: bool,
}

/// The writes that a failover has lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DataLoss {
    /// The time of the failover, Unix milliseconds.
    pub wall_ms: u64,
    /// The time from the checkpoint to the evidence, seconds. It is an upper bound.
    pub lost_s: u64,
}

/// The copying of a lost host's newer disks into a snapshot of the VM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rescue {
    /// The lost host.
    pub host: HostId,
    /// The checkpoint from which the VM has restarted. Both hosts have it.
    pub since: Layer,
    /// The layer of the future snapshot.
    pub layer: Layer,
    /// The VM's spec at the failover.
    pub spec: Arc<VmSpec>,
    /// The error of the last attempt.
    pub problem: Option<String>,
}

/// The sending of the differences between two states of a VM's disks. Drivers receive it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Transfer {
    /// The layer below which both sides have the same content. [`Layer::FIRST`]: they only share the image.
    pub since: Layer,
    /// The layer below which the receiver gets the new content.
    pub until: Layer,
    /// The layer of the update or rescue that it is a part of. A receiver refuses one that is lower than the last.
    pub goal: Layer,
    /// The number of the receiving replica, or of the volume's copy. `None` for a rescue, which sends orphaned disks to
    /// those that the VM uses.
    pub replica: Option<u64>,
    /// The volume that is sent. `None`: the VM's own disks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub volume: Option<VolumeId>,
    /// Whether the receiver may take the blocks that it finds in the VM's orphaned disks.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reuse: bool,
}

impl Moment {
    const fn now(state: &State) -> Moment {
        Moment { lease_ms: state.now_ms, wall_ms: state.last_wall_ms }
    }

    /// The time until `later`, by the clock that has advanced more.
    fn ms_until(self, later: Moment) -> u64 {
        later.lease_ms.saturating_sub(self.lease_ms).max(later.wall_ms.saturating_sub(self.wall_ms))
    }
}

impl Checkpoint {
    fn age_ms(&self, at: Moment) -> u64 {
        if self.is_unchanged { 0 } else { self.taken.ms_until(at) }
    }

    /// Whether it is from before a recovery or restore of the cluster. The hosts may have merged its layer since.
    fn is_inherited(&self, state: &State) -> bool {
        self.layer.revision().epoch() != state.revision().epoch()
    }
}

impl Replica {
    fn checkpoints(&self) -> impl Iterator<Item = &Checkpoint> {
        self.complete.iter().chain(&self.update)
    }

    /// The layers that the VM's host must not merge.
    pub(crate) fn kept_layers(&self) -> impl Iterator<Item = Layer> {
        // A snapshot that is deleted during an update is still sent.
        let snapshots = self.update.iter().flat_map(|it| it.snapshots.iter().copied());
        let rescue = self.rescue.iter().flat_map(|it| [it.since, it.layer]);
        self.checkpoints().map(|it| it.layer).chain(snapshots).chain(rescue)
    }

    /// The hosts that have files of it.
    fn hosts(&self) -> impl Iterator<Item = HostId> {
        let copies =
            self.checkpoints().map(|it| &it.copy).chain(&self.promoted).chain(&self.unused);
        let volumes = self.unused_volumes.iter().map(|it| it.host);
        copies.map(|copy| copy.host).chain(self.rescue.iter().map(|it| it.host)).chain(volumes)
    }
}

impl Resource for Replica {
    identify! { "replica", |row| key: VmId = row.vm, name: "", project: row.project.as_ref() }

    // Its VM already blocks the project's deletion.
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        let spec_bytes = self.rescue.as_ref().map_or(0, |it| it.spec.text_bytes());
        spec_bytes + self.problem.as_ref().map_or(0, String::len)
    }

    fn reindex(state: &mut State, old: Option<&Replica>, new: Option<&Replica>) {
        let entries =
            |row: &Replica| row.hosts().map(|host| (host, row.vm)).collect::<BTreeSet<_>>();
        let [before, after] = [old, new].map(|row| row.map(entries).unwrap_or_default());
        for entry @ (host, _) in before.difference(&after) {
            state.indexes.replicas_by_host.remove(entry);
            state.indexes.replica_counts.shift(Some((*host, 1)), None);
        }
        for entry @ (host, _) in after.difference(&before) {
            state.indexes.replicas_by_host.insert(*entry);
            state.indexes.replica_counts.shift(None, Some((*host, 1)));
        }
    }
}

impl State {
    /// The rows that have files on `host`: a replica, a part of one, an unused one, or disks to rescue.
    pub fn replicas_on(&self, host: HostId) -> impl Iterator<Item = &Arc<Replica>> {
        let [first, last] = [uuid::Uuid::nil(), uuid::Uuid::max()].map(VmId::from_untyped_uuid);
        let found = self.indexes.replicas_by_host.range((host, first)..=(host, last));
        found.filter_map(|(_, vm)| self.replicas.get(vm))
    }

    /// Counts [`State::replicas_on`] without reading them.
    #[must_use]
    pub fn replica_count_on(&self, host: HostId) -> u64 {
        self.indexes.replica_counts.of(&host)
    }

    /// Whether `host` has files of any replica. A VM has only one replica.
    #[must_use]
    pub fn holds_replica(&self, host: HostId) -> bool {
        self.replicas_on(host).next().is_some()
    }
}
