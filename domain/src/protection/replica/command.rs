//! Commands for replicas.

use serde::{Deserialize, Serialize};

use super::{ReplicaCopy, VolumeCopy, failover, lifecycle, update};
use crate::{
    Draft, State,
    disk::Layer,
    id::{HostId, InstanceId, VmId},
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
    scope::CommandScope,
    table::Resource,
};

/// A command about a VM's replica. A node's command does nothing if it is outdated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum ReplicaCommand {
    /// Requests an update of this VM's replica now.
    Update(VmId),
    /// Allows this VM of a lost host to restart from its replica, whatever its age.
    Accept(VmId),
    /// Begins or ends the replication of these VMs, as their policies say.
    ApplyPolicies(Vec<VmId>),
    /// Begins an update, and replaces an unfinished one.
    Begin {
        /// The VM.
        vm: VmId,
        /// The receiving host.
        host: HostId,
    },
    /// Reports that the receiver has synced all of an update or a rescue.
    Complete {
        /// The VM.
        vm: VmId,
        /// The VM's instance when the attempt began.
        instance: InstanceId,
        /// See [`Transfer::goal`](super::Transfer::goal).
        goal: Layer,
        /// The attempt's traffic.
        sent_bytes: u64,
    },
    /// Reports a failed attempt.
    Failed {
        /// The VM.
        vm: VmId,
        /// See [`Transfer::goal`](super::Transfer::goal). `None`: no update could begin.
        goal: Option<Layer>,
        /// The class of the error.
        cause: TransferFailure,
        /// The message for users.
        message: String,
    },
    /// Reports that an unused copy of this VM's replica was removed.
    Removed(VmId, ReplicaCopy),
    /// Reports that unused files of a volume were removed, or are orphaned disks now.
    Released(VmId, VolumeCopy),
}

/// The reason why an update or a rescue has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TransferFailure {
    /// A retry continues the transfer.
    Interrupted,
    /// The receiver has no space.
    ReceiverFull,
    /// The receiver lacks the content to which the differences apply.
    ReceiverLacksBase,
    /// The sender lacks one of the two layers.
    SenderLacksLayer,
    /// The VM's host has not begun the layer in time.
    LayerNotBegun,
    /// A host is still fetching the image or merging layers. The sender asks again, and reports nothing.
    Waiting,
}

impl ResourceCommand for ReplicaCommand {
    fn facts(&self) -> Facts {
        match self {
            ReplicaCommand::Update(_) | ReplicaCommand::Accept(_) => Facts::OPERATOR,
            ReplicaCommand::ApplyPolicies(_)
            | ReplicaCommand::Begin { .. }
            | ReplicaCommand::Complete { .. }
            | ReplicaCommand::Failed { .. }
            | ReplicaCommand::Removed(..)
            | ReplicaCommand::Released(..) => Facts::NODE,
        }
    }

    fn scope(&self, state: &State) -> CommandScope {
        let (ReplicaCommand::Update(vm) | ReplicaCommand::Accept(vm)) = self else {
            return CommandScope::Cluster;
        };
        CommandScope::object("VM", vm, state.vms.get(vm).and_then(|row| row.project()))
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        match self {
            ReplicaCommand::Update(vm) => update::request(draft, vm)?,
            ReplicaCommand::Accept(vm) => failover::accept(draft, vm)?,
            ReplicaCommand::ApplyPolicies(vms) => {
                Rejected::check_batch("VMs", vms.len())?;
                vms.into_iter().for_each(|vm| lifecycle::apply_policy(draft, vm));
            }
            ReplicaCommand::Begin { vm, host } => update::begin(draft, vm, host),
            ReplicaCommand::Complete { vm, instance, goal, sent_bytes } => {
                update::complete(draft, vm, goal, sent_bytes);
                failover::complete_rescue(draft, vm, instance, goal);
            }
            ReplicaCommand::Failed { vm, goal, cause, message } => {
                update::record_failure(draft, vm, goal, cause, &message);
            }
            ReplicaCommand::Removed(vm, copy) => {
                lifecycle::change(draft, vm, |_, row| row.unused.retain(|it| *it != copy));
            }
            ReplicaCommand::Released(vm, copy) => {
                lifecycle::change(draft, vm, |_, row| row.unused_volumes.retain(|it| *it != copy));
            }
        }
        Ok(())
    }
}
