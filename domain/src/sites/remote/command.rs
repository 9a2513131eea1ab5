//! Commands for remote migrations.

use serde::{Deserialize, Serialize};

use super::{Destination, NewImport, Order, Term, import, passive, source, target};
use crate::{
    Draft, Fence, State,
    disk::Layer,
    id::{Digest, ImageId, OperationId, VmId},
    name::Name,
    operation::Progress,
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// A command about a remote migration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum RemoteCommand {
    /// Begins to migrate a VM to another cluster.
    Migrate {
        /// The VM.
        vm: VmId,
        /// The target.
        to: Destination,
        /// The VM's term at the target, if the target has the VM.
        target_term: Term,
        /// The operation's id.
        operation: OperationId,
    },
    /// Reports on an outgoing migration. An outdated report does nothing.
    Report {
        /// The VM.
        vm: VmId,
        /// The migration's operation.
        operation: OperationId,
        /// The result.
        report: SourceReport,
    },
    /// Carries out an order of the source cluster. A repeated order does nothing.
    Receive {
        /// The VM's project in this cluster.
        project: Name,
        /// The VM.
        vm: VmId,
        /// The term of the migration.
        term: Term,
        /// The order.
        order: Box<Order>,
        /// The id to use if the order opens an operation.
        operation: OperationId,
        /// Set only in a dry run: the id for an image that the source has yet to upload.
        trial_image: Option<ImageId>,
    },
    /// Makes a passive copy the active VM. The user has confirmed that it runs in no other cluster.
    Activate(VmId),
    /// Makes a VM passive, because another cluster has [replaced](super::Standing::Replaced) it. Its guest is killed,
    /// and its disks are kept as a snapshot.
    Yield {
        /// The VM.
        vm: VmId,
        /// The other cluster.
        peer: Name,
        /// The VM's term there.
        term: Term,
        /// The ids of the VM's snapshots there.
        snapshots: Vec<Digest>,
        /// The id for the operation that kills the guest.
        operation: OperationId,
    },
    /// Creates a VM whose disks an importer writes.
    Import(Box<NewImport>),
    /// Makes that VM an ordinary one, and leaves it stopped.
    FinishImport {
        /// The VM.
        vm: VmId,
        /// The fence under which all its blocks were written.
        fence: Fence,
    },
}

/// A result of the node that runs an outgoing migration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum SourceReport {
    /// The progress of the copy, and the current activity or the last error.
    Progress(Option<Progress>, String),
    /// The target has the checkpoint with this layer.
    Copied(Layer),
    /// The VM is active at the target, and its guest is in its desired state.
    Activated,
    /// The migration cannot continue, for this reason.
    Failed(String),
    /// The stream of a live migration has failed, for this reason. After the switch that does not matter.
    StreamFailed(String),
    /// The time to keep the passive copy is over, and another cluster still has the VM.
    Expired,
    /// Nothing is left to do at the target. The passive copy stays.
    Finished,
}

impl ResourceCommand for RemoteCommand {
    fn facts(&self) -> Facts {
        match self {
            RemoteCommand::Migrate { .. } | RemoteCommand::Import(_) => Facts::OPERATOR.grows(),
            RemoteCommand::Receive { order, .. } => match &**order {
                Order::Offer(_) | Order::Commit { .. } => Facts::OPERATOR.grows(),
                Order::Begin { .. }
                | Order::Overwrite(_)
                | Order::Expect(_)
                | Order::Activate { .. }
                | Order::Cancel => Facts::OPERATOR,
            },
            RemoteCommand::Activate(_) | RemoteCommand::FinishImport { .. } => Facts::OPERATOR,
            RemoteCommand::Report { .. } | RemoteCommand::Yield { .. } => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        match self {
            RemoteCommand::Migrate { vm, .. }
            | RemoteCommand::Activate(vm)
            | RemoteCommand::FinishImport { vm, .. } => {
                CommandScope::object("VM", vm, state.vms.get(vm).and_then(|row| row.project()))
            }
            RemoteCommand::Receive { project, .. } => CommandScope::project(project),
            RemoteCommand::Import(new) => CommandScope::project(&new.project),
            RemoteCommand::Report { .. } | RemoteCommand::Yield { .. } => CommandScope::Cluster,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            RemoteCommand::Migrate { vm, to, target_term, operation } => {
                source::begin(draft, vm, to, target_term, operation)
            }
            RemoteCommand::Report { vm, operation, report } => {
                draft.step(|draft| source::record(draft, vm, operation, report));
                Ok(())
            }
            RemoteCommand::Receive { project, vm, term, order, operation, trial_image } => {
                target::Receiver { project, id: vm, term, operation, trial_image }
                    .run(draft, *order)
            }
            RemoteCommand::Activate(vm) => passive::activate_by_user(draft, vm),
            RemoteCommand::Import(new) => import::begin(draft, *new),
            RemoteCommand::FinishImport { vm, fence } => import::finish(draft, vm, fence),
            RemoteCommand::Yield { vm, peer, term, snapshots, operation } => {
                passive::yield_to(draft, vm, (peer, term), &snapshots, operation)
            }
        }
    }
}
