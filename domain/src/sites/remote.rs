//! Remote migration: a VM goes to another cluster, and keeps its id, snapshots and volumes.
//!
//! ```text
//!  source   Copy … Copy ─► Stop ─► Final ─► switch: passive ─► Activate ─► Keep ─► deleted
//!                       └► Stream (live) ─┘
//!  target   passive, receives one snapshot after the other ──► active
//! ```
//!
//! Both clusters have a row for the VM, and at most one is active. The source becomes passive in its own log before it
//! orders the target to become active. See docs/adr/0054-a-remote-migration-hands-the-vm-over.md.

mod clash;
mod command;
mod destination;
mod import;
mod live;
mod offer;
mod order;
mod passive;
mod peer_vm;
mod source;
mod target;
mod term;

pub use command::{RemoteCommand, SourceReport};
pub(crate) use destination::{check_destination, check_planned_witness, check_standby_site};
pub use import::{NewImport, UNFINISHED_IMPORT};
pub use live::Live;
pub(crate) use live::next_action;
pub use order::{Offer, Order, SnapshotOffer, SnapshotTransfer};
pub(crate) use passive::{
    discard_copy, hold_all, host_refusal, load_checkpoint, make_active, make_passive,
    release_checkpoints, take_over,
};
pub use peer_vm::{PeerVm, Right, Takeover};
pub(crate) use peer_vm::{project_deleted, vm_deleted};
pub(crate) use source::{
    end_operation, has_guest_ended, show_step, take_checkpoint, unfinished, unfit_reason,
};
pub use term::{Standing, Term};

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    Draft, State,
    cloud_migration::{self, Role},
    disk::Layer,
    id::{Digest, OperationId, ProviderId, VmId, VolumeId},
    name::Name,
    provider::Provider,
    reference::{OnDelete, References, Target},
    rejected::{Reason, Rejected},
    standby::{self, Isolation, Replication},
    vm::{Network, Vm},
};

/// The kind of provider that is another cluster.
pub const CLUSTER_KIND: &str = "novacron";

/// A VM's part in remote migrations and in its project's standby.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Remote {
    /// Orders with a lower term are refused.
    pub term: Term,
    /// The migration away from this cluster.
    pub outgoing: Option<Outgoing>,
    /// Set while another cluster has the active VM.
    pub passive: Option<Passive>,
    /// Set while it is copied to the standby site.
    pub replication: Option<Replication>,
    /// Set while a rehearsal has its NICs on private networks.
    pub isolation: Option<Isolation>,
    /// Its part in a migration to or from a cloud.
    pub cloud: Option<(OperationId, Role)>,
}

impl Remote {
    /// See [`Resource::references`](crate::table::Resource::references).
    pub(crate) fn references(&self, vm: &Vm) -> References {
        let Remote { outgoing, replication, term: _, passive: _, isolation: _, cloud: _ } = self;
        let mut references = replication.as_ref().map_or(Vec::new(), |it| it.references(vm));
        let is_unfinished =
            |it: &&Outgoing| it.step.is_before_switch() || it.step == Step::Activate;
        if let Some(outgoing) = outgoing.as_ref().filter(is_unfinished) {
            let (name, project) = (&vm.name, &vm.project);
            let user = format!(
                "is the target of VM {name} in project {project}; wait for that migration, or cancel it"
            );
            references.push((Target::Provider(outgoing.to.provider), OnDelete::Refuse(user)));
        }
        references
    }
}

/// A remote migration at its source.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outgoing {
    /// The operation. It ends before the steps `Keep` and `Cancel`.
    pub operation: OperationId,
    /// The target, and the user's options.
    pub to: Destination,
    /// The current step.
    pub step: Step,
    /// The start of the step or round: lease time, milliseconds.
    pub since_ms: u64,
    /// The layer of the newest checkpoint: a snapshot that the migration has taken.
    pub checkpoint: Layer,
    /// The number of checkpoints so far.
    pub rounds: u32,
    /// Whether the migration has stopped the guest, which must therefore start again.
    pub has_stopped_guest: bool,
}

/// The target of a remote migration, and the changes that the VM needs there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Destination {
    /// The provider that is the other cluster.
    pub provider: ProviderId,
    /// The project there: one of the provider's regions.
    pub project: Name,
    /// Networks that have another name there.
    pub networks: Vec<(Network, Network)>,
    /// Pools that have another name there. `None`: the disks of the VM's host.
    pub pools: Vec<(Name, Option<Name>)>,
    /// How long the source keeps its passive copy, seconds.
    pub keep_s: u32,
    /// The bandwidth limit, MiB/s. 0: none.
    pub bandwidth_mib_s: u32,
    /// `None`: the guest reboots.
    pub live: Option<Live>,
}

impl Destination {
    /// The default of `keep_s`.
    pub const DEFAULT_KEEP_S: u32 = 7 * 86_400;
}

/// A step of a remote migration at its source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// The snapshots and a checkpoint are sent while the guest runs.
    Copy,
    /// The guest shuts down.
    Stop,
    /// The checkpoint of the stopped guest is sent.
    Final,
    /// The guest's memory, and its writes since the checkpoint, are sent. It replaces `Stop` and `Final`.
    Stream,
    /// The VM is passive here, and the target is ordered to activate it.
    Activate,
    /// The passive copy is kept until this time, Unix milliseconds. `None`: until a user deletes it.
    Keep(Option<u64>),
    /// The target is ordered to discard what it has received.
    Cancel,
}

impl Step {
    /// Whether the migration can still be rolled back.
    #[must_use]
    pub const fn is_before_switch(self) -> bool {
        matches!(self, Step::Copy | Step::Stop | Step::Final | Step::Stream)
    }
}

/// A copy of a VM that is active in another cluster. Only a rehearsal starts it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Passive {
    /// The cluster to which it went, or from which it comes. In a cloud migration: the name of the active VM.
    pub peer: Name,
    /// The content of its disks.
    pub content: Content,
    /// The migration to this cluster.
    pub incoming: Option<Incoming>,
    /// The volumes that outlive the VM once it is active. Until then they are deleted with the copy.
    pub lasting_volumes: Vec<VolumeId>,
}

/// The content of a passive copy's disks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Content {
    /// The guest has left them so.
    Own,
    /// They are new, and show only the image.
    Image,
    /// They equal the snapshot with this id.
    Snapshot(Digest),
    /// They are between the snapshot `base` and this one.
    Receiving {
        /// The snapshot that is being written.
        snapshot: SnapshotOffer,
        /// `None`: the image.
        base: Option<Digest>,
    },
    /// A live migration writes them, on top of the snapshot with this id. Its guest may be in memory, paused.
    Streaming(Digest),
    /// An earlier live migration has left them incomplete.
    Abandoned,
    /// The cluster was recovered or restored, and the VM may have been active in the lost part of the log.
    Unknown,
    /// An importer writes them.
    Importing,
}

/// A remote migration, or an update of a standby copy, at its target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Incoming {
    /// Whether it has created the copy, which a cancellation then deletes.
    pub is_new: bool,
    /// See [`Offer::is_standby`].
    pub is_standby: bool,
    /// The ids of the source's snapshots.
    pub snapshots: Vec<Digest>,
}

impl Vm {
    /// The term of its latest transfer between clusters.
    #[must_use]
    pub fn remote_term(&self) -> Term {
        self.remote.as_ref().map(|remote| remote.term).unwrap_or_default()
    }

    /// Its migration to another cluster, until nothing is left to do for that.
    #[must_use]
    pub fn outgoing(&self) -> Option<&Outgoing> {
        self.remote.as_ref()?.outgoing.as_ref()
    }

    /// Set while another cluster has the active VM.
    #[must_use]
    pub fn passive(&self) -> Option<&Passive> {
        self.remote.as_ref()?.passive.as_ref()
    }

    /// Its migration from another cluster.
    #[must_use]
    pub fn incoming(&self) -> Option<&Incoming> {
        self.passive()?.incoming.as_ref()
    }

    /// Whether a migration is sending or receiving its disks.
    pub(crate) fn is_in_transit(&self) -> bool {
        self.incoming().is_some_and(|it| !it.is_standby)
            || matches!(self.cloud_role(), Some(Role::Source | Role::Target))
            || self.outgoing().is_some_and(|it| it.step.is_before_switch())
    }

    /// Whether it is passive, and the other cluster has yet to take over.
    fn is_being_handed_over(&self) -> bool {
        self.outgoing().is_some_and(|it| it.step == Step::Activate) || self.handover().is_some()
    }

    /// Whether this operation has handed the VM over to another cluster.
    pub(crate) fn was_handed_over_by(&self, operation: OperationId) -> bool {
        self.passive().is_some() && self.outgoing().is_some_and(|it| it.operation == operation)
    }

    pub(crate) fn with_remote(&self, edit: impl FnOnce(&mut Remote)) -> Vm {
        let mut remote = self.remote.as_deref().cloned().unwrap_or_default();
        edit(&mut remote);
        Vm { remote: Some(Arc::new(remote)), ..self.clone() }
    }
}

impl State {
    /// The VMs that have an outgoing migration, with it.
    pub fn outgoing_vms(&self) -> impl Iterator<Item = (&Arc<Vm>, &Outgoing)> {
        let vms = self.indexes.outgoing_vms.iter().filter_map(|id| self.vms.get(id));
        vms.filter_map(|vm| Some((vm, vm.outgoing()?)))
    }

    /// Returns the cluster that may have the VM after a recovery or restore of this one. A guest that has left looks
    /// like one that has crashed, so its restart waits until an admin has confirmed that provider.
    #[must_use]
    pub fn possible_owner(&self, vm: &Vm) -> Option<&Arc<Provider>> {
        if vm.restarts.not_before_ms == 0 || vm.spec.rent.is_some() {
            return None;
        }
        let is_held = |it: &&Arc<Provider>| it.kind.as_str() == CLUSTER_KIND && it.is_on_hold(self);
        self.providers.values().find(is_held)
    }

    /// The provider for a project of the cluster with this id.
    #[must_use]
    pub fn provider_for(&self, cluster: &str, project: &Name) -> Option<&Arc<Provider>> {
        self.providers.values().find(|provider| {
            let mut zones = self.zones_of(provider.id).filter_map(|host| host.zone());
            (provider.kind.as_str(), provider.account.as_str()) == (CLUSTER_KIND, cluster)
                && zones.any(|zone| zone.region == project.as_str())
        })
    }
}

fn ensure_imported(vm: &Vm) -> Result<(), Rejected> {
    if vm.is_being_imported() {
        return Err(Rejected::new(Reason::VmState, format!("VM {}: {UNFINISHED_IMPORT}", vm.name)));
    }
    Ok(())
}

/// Refuses a passive copy.
pub(crate) fn ensure_active(vm: &Vm) -> Result<(), Rejected> {
    let Some(Passive { peer, .. }) = vm.passive() else { return Ok(()) };
    ensure_imported(vm)?;

    let place = if vm.cloud_role().is_some() { "" } else { "in cluster " };
    let message = format!("VM {} is a passive copy; use the active VM {place}{peer}", vm.name);
    Err(Rejected::new(Reason::VmState, message))
}

/// Refuses while the VM's disks are being sent or received.
pub(crate) fn ensure_not_in_transit(vm: &Vm) -> Result<(), Rejected> {
    if !vm.is_in_transit() {
        return Ok(());
    }
    ensure_imported(vm)?;

    let way = if vm.cloud_role().is_some() { "to or from a cloud" } else { "between clusters" };
    let message = format!("VM {} is migrating {way}; wait for that or cancel it", vm.name);
    Err(Rejected::new(Reason::VmBusy, message))
}

/// Refuses to delete a VM of which the target has not taken over yet. No other row would finish the migration.
pub(crate) fn ensure_deletable(vm: &Vm) -> Result<(), Rejected> {
    if vm.is_being_handed_over() {
        let message = format!(
            "the other cluster has not taken over VM {} yet; wait for that, or run `novacron vm activate` first",
            vm.name
        );
        return Err(Rejected::new(Reason::VmBusy, message));
    }
    if vm.passive().is_some() && vm.cloud_role().is_none() {
        Ok(())
    } else {
        ensure_not_in_transit(vm)
    }
}

/// Takes the steps that follow from a change of the VM, its instance or its operation.
pub(crate) fn reconcile(draft: &mut Draft, id: VmId) {
    standby::repair_references(draft, id);
    source::reconcile(draft, id);
    passive::reconcile(draft, id);
    standby::reconcile(draft, id);
    cloud_migration::reconcile(draft, id);
}
