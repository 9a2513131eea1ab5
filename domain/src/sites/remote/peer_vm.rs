//! A VM as another cluster has it, and the right to run it that follows from that.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{CLUSTER_KIND, Destination, Standing, Term};
use crate::{
    Draft, Feature, Fence, Revision, State,
    id::{ClusterId, Digest, ProviderId, VmId},
    limit,
    name::Name,
    table::{Resource, identify},
    vm::{Phase, Vm},
};

/// A VM in another cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerVm {
    /// See [`Remote::term`](super::Remote::term).
    pub term: Term,
    /// `None`: a phase from a later release. A [`Takeover`] has the phase `Deleting`.
    pub phase: Option<Phase>,
    /// The cluster that runs it, if it is passive and that is known.
    pub active_in: Option<ClusterId>,
    /// Whether it has its disks, and no change or operation is pending.
    pub is_idle: bool,
    /// Whether it waits for an image or for disks that make progress.
    pub is_advancing: bool,
    /// Why it is not in its desired state; can be empty.
    pub message: String,
    /// The ids of its snapshots.
    pub snapshots: Vec<Digest>,
    /// The snapshot whose blocks it accepts now, and the fence for them.
    pub receiving: Option<(Digest, Fence)>,
}

impl PeerVm {
    /// Whether that cluster may run the guest.
    #[must_use]
    pub fn is_active(&self) -> bool {
        !matches!(self.phase, Some(Phase::Passive | Phase::Deleting))
    }

    /// Whether that cluster has taken over the VM in this term, even if the VM has left it again.
    #[must_use]
    pub fn has_taken_over(&self, term: Term) -> bool {
        self.is_active() || self.term > term
    }

    /// Whether that cluster knows that the VM's disks exist.
    #[must_use]
    pub fn has_disks(&self) -> bool {
        use Phase::{Migrating, Paused, Running, Stopped};
        self.is_idle || matches!(self.phase, Some(Running | Paused | Stopped | Migrating))
    }

    /// The right of this cluster to run the VM, which is active here in `term`.
    #[must_use]
    pub fn standing(&self, term: Term) -> Standing {
        term.standing(self.term, self.is_active())
    }
}

/// The takeover of a VM that was deleted since. Without it, a site that returns would start the VM again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Takeover {
    /// The VM's project.
    pub project: Name,
    /// The VM.
    pub vm: VmId,
    /// The term of its latest takeover.
    pub term: Term,
    /// See [`PeerVm::active_in`].
    pub active_in: Option<ClusterId>,
    /// The entry that deleted the VM.
    pub revision: Revision,
}

impl Resource for Takeover {
    identify! {
        "takeover", |row| key: (Name, VmId) = (row.project.clone(), row.vm),
        name: "", project: Some(&row.project)
    }
    const BLOCKS_PROJECT_DELETION: bool = false;

    fn text_bytes(&self) -> usize {
        0
    }
}

/// The right of this cluster to run an active VM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Right {
    /// The other cluster has not taken over.
    Kept,
    /// It has, so the VM must become passive here.
    Lost,
    /// It has given the VM back, in a part of this cluster's log that a restore has lost.
    Returned,
    /// Only a user can decide, for this reason.
    Disputed(String),
}

impl State {
    /// Describes a VM of a project for another cluster. The message is empty.
    #[must_use]
    pub fn peer_vm(&self, project: &Name, id: VmId) -> Option<PeerVm> {
        let Some(vm) = self.vms.get(&id).filter(|vm| vm.project == *project) else {
            let row = self.takeovers.get(&(project.clone(), id))?;
            return Some(PeerVm {
                term: row.term,
                phase: Some(Phase::Deleting),
                active_in: row.active_in,
                is_idle: false,
                is_advancing: false,
                message: String::new(),
                snapshots: Vec::new(),
                receiving: None,
            });
        };
        let taken = self.snapshots_of(id).filter(|it| it.taken);
        Some(PeerVm {
            term: vm.remote_term(),
            phase: Some(self.phase(vm)),
            active_in: self.active_in(vm),
            is_idle: self.idle_instance(vm).is_some(),
            is_advancing: self.is_advancing(id),
            message: String::new(),
            snapshots: taken.map(|row| self.snapshot_id(row)).collect(),
            receiving: self.receiving(vm).map(|(snapshot, fence)| (snapshot.id, fence)),
        })
    }

    fn active_in(&self, vm: &Vm) -> Option<ClusterId> {
        let peer = &vm.passive().filter(|_| !vm.is_being_handed_over())?.peer;
        let inbound = self.standbys.get(&vm.project).and_then(|row| row.inbound.as_ref());
        match inbound.filter(|it| vm.incoming().is_some() && it.plan.cluster == *peer) {
            Some(inbound) => Some(inbound.plan.source.0),
            None => self.provider_named(peer)?.account.parse().ok(),
        }
    }

    fn is_own_id(&self, id: ClusterId) -> bool {
        self.cluster.as_ref().is_some_and(|it| it.id == id)
    }

    /// Decides on the right to run a VM that the cluster `to` has as `there`.
    #[must_use]
    pub fn right_to_run(&self, vm: &Vm, to: &Destination, there: Option<&PeerVm>) -> Right {
        let Some(there) = there else { return Right::Kept };
        // A switchover activates the copy in this term.
        let is_rival = there.is_active() && vm.handover().is_none();
        let peer = self.peer_name(to);
        let is_restored = self.providers.get(&to.provider).is_some_and(|it| it.is_on_hold(self));
        match vm.remote_term().standing(there.term, is_rival) {
            Standing::Owner => Right::Kept,
            Standing::Disputed => Right::Disputed(format!(
                "the VM is active in cluster {peer} too; delete one of the two"
            )),
            Standing::Replaced if there.is_active() => Right::Lost,
            Standing::Replaced if is_restored => Right::Disputed(format!(
                "cluster {peer} has a passive copy from after this cluster's backup; run `novacron provider confirm \
                 {peer}` unless another cluster has replaced this one"
            )),
            Standing::Replaced if there.active_in.is_some_and(|it| self.is_own_id(it)) => {
                Right::Returned
            }
            Standing::Replaced => Right::Lost,
        }
    }

    /// The other clusters that may run a passive copy's VM, each as a provider and its project.
    #[must_use]
    pub fn possible_sites(&self, vm: &Vm) -> Vec<(ProviderId, Name)> {
        // A migration's offer names its source only by a name, which several clusters may have.
        if vm.incoming().is_some_and(|it| !it.is_standby) {
            return self.projects_of_other_clusters();
        }
        let row = self.standbys.get(&vm.project);
        let outbound = row.and_then(|it| it.outbound.as_ref());
        let targets = vm.outgoing().map(|it| &it.to).into_iter().chain(outbound.map(|it| &it.to));
        let source = row.and_then(|it| it.inbound.as_ref()).and_then(|inbound| {
            let (cluster, project) = &inbound.plan.source;
            Some((self.provider_for(&cluster.to_string(), project)?.id, project.clone()))
        });
        let mut sites: Vec<_> = targets.map(|to| (to.provider, to.project.clone())).collect();
        sites.extend(source);
        sites.dedup();
        sites.retain(|_| vm.passive().is_some() && vm.cloud_role().is_none());
        sites
    }

    fn projects_of_other_clusters(&self) -> Vec<(ProviderId, Name)> {
        let clusters = self.providers.values().filter(|it| it.kind.as_str() == CLUSTER_KIND);
        let zones = clusters.flat_map(|it| self.zones_of(it.id).filter_map(|host| host.zone()));
        zones.filter_map(|zone| Some((zone.provider, zone.region.parse().ok()?))).collect()
    }

    /// Whether the response of another cluster forbids a user to activate a passive copy.
    #[must_use]
    pub fn forbids_activation(&self, vm: &Vm, there: &PeerVm) -> bool {
        let has_moved_on = there.phase == Some(Phase::Passive)
            && there.term > vm.remote_term()
            && there.active_in.map_or(vm.outgoing().is_some(), |it| !self.is_own_id(it));
        there.is_active() || has_moved_on
    }

    fn takeovers_in<'a>(&'a self, project: &'a Name) -> impl Iterator<Item = &'a Arc<Takeover>> {
        let rows = self.takeovers.range((project.clone(), VmId::default())..);
        rows.map(|(_, row)| row).take_while(move |row| row.project == *project)
    }
}

/// Remembers the latest takeover of a deleted VM. A project's oldest one makes room for it.
pub(crate) fn vm_deleted(draft: &mut Draft, vm: &Vm) {
    let (state, term) = (draft.state(), vm.remote_term().takeover());
    if term == Term::default() || !state.has(Feature::Takeovers) {
        return;
    }
    let (project, active_in) = (vm.project.clone(), state.active_in(vm));
    let is_full = state.takeovers_in(&project).count() >= limit::TAKEOVERS_PER_PROJECT_MAX;
    let oldest = state.takeovers_in(&project).filter(|_| is_full).min_by_key(|row| row.revision);
    if let Some(key) = oldest.map(|row| row.key()) {
        draft.delete::<Takeover>(key);
    }
    draft.put(Takeover { project, vm: vm.id, term, active_in, revision: Revision::ZERO });
}

pub(crate) fn project_deleted(draft: &mut Draft, project: &Name) {
    let keys: Vec<_> = draft.state().takeovers_in(project).map(|row| row.key()).collect();
    keys.into_iter().for_each(|key| draft.delete::<Takeover>(key));
}
