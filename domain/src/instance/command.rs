//! What may be asked of, and told about, instances.

use serde::{Deserialize, Serialize};

use super::{Found, Place, Reached, Report, decide};
use crate::{
    Draft, Feature,
    id::{OperationId, VmId},
    rejected::Rejected,
    resource::{Facts, ResourceCommand},
};

/// What may be asked of, and told about, instances.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum InstanceCommand {
    /// Put VMs on hosts, as a plan proposes. Rows that no longer fit are left out, the rest stand.
    Place(Vec<Place>),
    /// Give migrations that wait their targets, as a plan proposes. The same holds.
    Reserve(Vec<Place>),
    /// Have VMs of lost hosts start elsewhere, each by the operation named. The same holds.
    Relocate(Vec<(VmId, OperationId)>),
    /// Have guests leave hosts that are being drained, each by the operation named. The same holds.
    Evacuate(Vec<(VmId, OperationId)>),
    /// What a node's drivers saw. Rows of a stale owner are left out, the rest stand.
    Report(Vec<Report>),
    /// Where a node's guests are reached. The same holds.
    Reached(Vec<Reached>),
    /// Instances that hosts found after a restore, and that the state has on other hosts. The same holds. Since protocol 6.
    Found(Vec<Found>),
}

impl ResourceCommand for InstanceCommand {
    fn facts(&self) -> Facts {
        let with_report = |facts: Facts, report: &Report| {
            let is_refused = report.failure.as_ref().is_some_and(|failure| failure.refused);
            facts
                .needs_if(report.changes > 0, Feature::DiskChanges)
                .needs_if(report.taken_back.is_some() || is_refused, Feature::Renting)
                .needs_if(report.machine.is_some(), Feature::MachineRecords)
                .needs_if(report.shortage.is_some(), Feature::Shortages)
        };
        match self {
            InstanceCommand::Place(_)
            | InstanceCommand::Reserve(_)
            | InstanceCommand::Evacuate(_)
            | InstanceCommand::Relocate(_) => Facts::NODE,
            InstanceCommand::Report(rows) => rows.iter().fold(Facts::NODE, with_report),
            InstanceCommand::Reached(_) => Facts::NODE.needs(Feature::GuestAddresses),
            InstanceCommand::Found(_) => Facts::NODE.needs(Feature::Strays),
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
