//! Commands that place or move instances, and nodes' reports about them.

use serde::{Deserialize, Serialize};

use super::{AddressReport, PlacementProposal, Report, StrayReport, decide};
use crate::{
    Draft,
    id::{OperationId, VmId},
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
};

/// A command for instances. Each is a batch: items that no longer apply are skipped, and the others take effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum InstanceCommand {
    /// Places VMs on hosts, as the planner proposes.
    Place(Vec<PlacementProposal>),
    /// Assigns targets to waiting migrations, as the planner proposes.
    Reserve(Vec<PlacementProposal>),
    /// Fails over VMs of lost hosts, each with the given operation id.
    #[serde(rename = "Relocate")]
    FailOver(Vec<(VmId, OperationId)>),
    /// Migrates VMs off draining hosts, each with the given operation id.
    Evacuate(Vec<(VmId, OperationId)>),
    /// Reports the states that a node's drivers observed.
    Report(Vec<Report>),
    /// Reports the IP addresses of a node's guests.
    #[serde(rename = "Reached")]
    Addresses(Vec<AddressReport>),
    /// Reports instances that hosts found after a restore, and that the state has on other hosts.
    #[serde(rename = "Found")]
    ClaimStrays(Vec<StrayReport>),
}

impl ResourceCommand for InstanceCommand {
    fn facts(&self) -> Facts {
        match self {
            InstanceCommand::Place(_)
            | InstanceCommand::Reserve(_)
            | InstanceCommand::Evacuate(_)
            | InstanceCommand::FailOver(_)
            | InstanceCommand::Report(_)
            | InstanceCommand::Addresses(_)
            | InstanceCommand::ClaimStrays(_) => Facts::NODE,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
