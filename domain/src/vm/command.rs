//! Commands about VMs.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Action, Adoption, Failover, Nic, RunPolicy, VmSpec, decide};
use crate::{
    Draft, Feature, Revision, State,
    id::{HostId, OperationId, VmId},
    label::{self, Labels},
    name::Name,
    operation::CopyOverrides,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    snapshot::SnapshotKey,
    table::Resource,
};

/// A command about a VM. `operation` is the id of the operation that tracks the work. `etag`, if given, must be the
/// VM's revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum VmCommand {
    /// Create a VM. Since protocol 1, like all variants that name no other.
    Create {
        /// The new VM's id, minted by the proposer.
        vm: VmId,
        /// The project that owns the new VM.
        project: Name,
        /// Its name, unique in the project.
        name: Name,
        /// The new VM's desired configuration.
        spec: Arc<VmSpec>,
        /// Whether to start it. Otherwise it is prepared and stays stopped.
        start: bool,
        /// The operation's id.
        operation: OperationId,
    },
    /// Create a VM from a snapshot of another VM's disks. Since protocol 5.
    Clone {
        /// The new VM's id, minted by the proposer.
        vm: VmId,
        /// The snapshot.
        #[serde(rename = "of")]
        snapshot: SnapshotKey,
        /// Its project, which is the snapshot's.
        project: Name,
        /// Its name, unique in the project.
        name: Name,
        /// The new VM's desired configuration.
        spec: Arc<VmSpec>,
        /// Whether it is started.
        start: bool,
        /// The operation's id.
        operation: OperationId,
    },
    /// Create a VM for an existing guest, on its current host. Since protocol 5.
    Adopt(Box<Adoption>),
    /// Change the spec.
    Update {
        /// The VM.
        vm: VmId,
        /// The changes to the spec.
        patch: Box<SpecPatch>,
        /// The revision the change is based on.
        etag: Option<Revision>,
    },
    /// Run the guest; also resumes a paused one.
    Start {
        /// The VM.
        vm: VmId,
        /// The operation's id.
        operation: OperationId,
    },
    /// Shut the guest down, or cut its power.
    Stop {
        /// The VM.
        vm: VmId,
        /// Cut the power at once, superseding any current operation.
        force: bool,
        /// The operation's id.
        operation: OperationId,
    },
    /// Restart the guest: it is asked to shut down and started again.
    Reboot {
        /// The VM.
        vm: VmId,
        /// Reset it without a shutdown, superseding any current operation. Since protocol 5.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        force: bool,
        /// The operation's id.
        operation: OperationId,
    },
    /// Suspend the guest in memory.
    Pause {
        /// The VM.
        vm: VmId,
        /// The operation's id.
        operation: OperationId,
    },
    /// Resume a paused guest.
    Resume {
        /// The VM.
        vm: VmId,
        /// The operation's id.
        operation: OperationId,
    },
    /// Stop the guest, and remove its disks and the VM. Supersedes any current operation.
    Delete {
        /// The VM.
        vm: VmId,
        /// The revision the decision is based on.
        etag: Option<Revision>,
        /// The operation's id.
        operation: OperationId,
    },
    /// Move the VM to another host, with its guest if that runs or is paused.
    Migrate {
        /// The VM.
        vm: VmId,
        /// The target host. `None`: any suitable host.
        to: Option<HostId>,
        /// Overrides of its migration policy.
        #[serde(rename = "wish")]
        overrides: CopyOverrides,
        /// Among waiting migrations, higher priorities go first.
        priority: u8,
        /// The operation's id.
        operation: OperationId,
    },
    /// Move its own disks to another pool, or to its host. Since protocol 5.
    MoveDisks {
        /// The VM.
        vm: VmId,
        /// The target pool; `None` for the host.
        pool: Option<Name>,
        /// The operation's id.
        operation: OperationId,
    },
    /// Apply one action to many VMs. Since protocol 5.
    Batch {
        /// The id of the parent operation.
        operation: OperationId,
        /// Their project; VMs of other projects are skipped. `None`: any project.
        project: Option<Name>,
        /// The action for each VM.
        action: Action,
        /// The VMs, each with the id of its child operation.
        vms: Vec<(VmId, OperationId)>,
    },
    /// Record why these VMs are unplaceable.
    Unplaceable(BTreeMap<VmId, String>),
}

impl ResourceCommand for VmCommand {
    fn facts(&self) -> Facts {
        match self {
            VmCommand::Create { spec, .. } => spec.add_required_features(Facts::OPERATOR.grows()),
            VmCommand::Clone { .. } => Facts::OPERATOR.grows().needs(Feature::DiskChanges),
            VmCommand::Adopt(_) => Facts::OPERATOR.grows().needs(Feature::Adoption),
            VmCommand::Update { patch, .. } => {
                let labels = patch.labels.iter().flat_map(Labels::keys);
                let facts = Facts::OPERATOR.needs(label::feature(labels));
                patch.whole.as_ref().map_or(facts, |whole| whole.add_required_features(facts))
            }
            VmCommand::Start { .. }
            | VmCommand::Stop { .. }
            | VmCommand::Pause { .. }
            | VmCommand::Resume { .. }
            | VmCommand::Migrate { .. }
            | VmCommand::Delete { .. } => Facts::OPERATOR,
            VmCommand::Reboot { force, .. } => Facts::OPERATOR.needs_if(*force, Feature::Reboots),
            VmCommand::MoveDisks { .. } => Facts::OPERATOR.needs(Feature::DiskChanges),
            VmCommand::Batch { .. } => Facts::OPERATOR.needs(Feature::Batches),
            VmCommand::Unplaceable(_) => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            VmCommand::Create { project, .. }
            | VmCommand::Clone { project, .. }
            | VmCommand::Batch { project: Some(project), .. } => CommandScope::project(project),
            VmCommand::Update { vm, .. }
            | VmCommand::Start { vm, .. }
            | VmCommand::Stop { vm, .. }
            | VmCommand::Reboot { vm, .. }
            | VmCommand::Pause { vm, .. }
            | VmCommand::Resume { vm, .. }
            | VmCommand::Migrate { vm, to: None, .. }
            | VmCommand::MoveDisks { vm, .. }
            | VmCommand::Delete { vm, .. } => {
                CommandScope::object("VM", vm, state.vms.get(vm).and_then(|row| row.project()))
            }
            // Naming a host needs a cluster role: hosts are hidden from projects.
            VmCommand::Adopt(_)
            | VmCommand::Migrate { to: Some(_), .. }
            | VmCommand::Batch { project: None, .. }
            | VmCommand::Unplaceable(_) => CommandScope::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}

/// A partial change of a spec. Fields that are `None` stay unchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SpecPatch {
    /// See [`VmSpec::vcpus`].
    pub vcpus: Option<u32>,
    /// See [`VmSpec::memory_mib`].
    pub memory_mib: Option<u32>,
    /// See [`VmSpec::nics`].
    pub nics: Option<Vec<Nic>>,
    /// See [`VmSpec::cmdline`].
    pub cmdline: Option<String>,
    /// See [`VmSpec::run_policy`].
    pub run_policy: Option<RunPolicy>,
    /// See [`VmSpec::failover`].
    pub failover: Option<Failover>,
    /// See [`VmSpec::failover_priority`].
    pub failover_priority: Option<u8>,
    /// See [`VmSpec::failover_after`].
    pub failover_after: Option<Vec<Name>>,
    /// See [`VmSpec::deletion_protection`].
    pub deletion_protection: Option<bool>,
    /// See [`VmSpec::labels`].
    pub labels: Option<Labels>,
    /// The whole spec, as `apply` sends it. The other fields must then be absent.
    pub whole: Option<Box<VmSpec>>,
}

impl SpecPatch {
    /// The spec after the change.
    #[must_use]
    pub fn apply(self, old: &VmSpec) -> VmSpec {
        let mut new = self.whole.map_or_else(|| old.clone(), |whole| *whole);
        fn set<T>(field: &mut T, value: Option<T>) {
            if let Some(value) = value {
                *field = value;
            }
        }
        set(&mut new.vcpus, self.vcpus);
        set(&mut new.memory_mib, self.memory_mib);
        set(&mut new.nics, self.nics);
        set(&mut new.cmdline, self.cmdline);
        set(&mut new.run_policy, self.run_policy);
        set(&mut new.failover, self.failover);
        set(&mut new.failover_priority, self.failover_priority);
        set(&mut new.failover_after, self.failover_after);
        set(&mut new.deletion_protection, self.deletion_protection);
        set(&mut new.labels, self.labels);
        new
    }
}
