//! What may be asked of, and told about, instances.

use serde::{Deserialize, Serialize};

use super::{Found, Place, Reached, Report, decide};
use crate::{
    Draft,
    cluster::PROTOCOL_OLDEST,
    id::{OperationId, VmId},
    noun::NounCommand,
    principal::Access,
    rejected::Rejected,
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

impl NounCommand for InstanceCommand {
    fn access(&self) -> Access {
        Access::Node
    }

    fn is_growth(&self) -> bool {
        false
    }

    fn protocol(&self) -> u32 {
        let is_newer = |report: &Report| {
            report.changes > 0
                || report.taken_back.is_some()
                || report.failure.as_ref().is_some_and(|failure| failure.refused)
        };
        let needs_6 = |report: &Report| report.machine.is_some() || report.shortage.is_some();
        match self {
            InstanceCommand::Found(_) => 6,
            InstanceCommand::Report(rows) if rows.iter().any(needs_6) => 6,
            InstanceCommand::Reached(_) => 5,
            InstanceCommand::Report(rows) if rows.iter().any(is_newer) => 5,
            InstanceCommand::Place(_)
            | InstanceCommand::Report(_)
            | InstanceCommand::Reserve(_)
            | InstanceCommand::Evacuate(_)
            | InstanceCommand::Relocate(_) => PROTOCOL_OLDEST,
        }
    }

    fn decide(self, draft: &mut Draft) -> Result<(), Rejected> {
        decide::decide(draft, self)
    }
}
