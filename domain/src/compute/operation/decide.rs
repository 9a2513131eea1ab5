//! Dispatches operation commands to their handlers.

use super::{OperationCommand, cancel::cancel, cluster_wide, probe, stuck};
use crate::{Draft, rejected::Rejected};

pub(super) fn decide(draft: &mut Draft, command: OperationCommand) -> Result<(), Rejected> {
    if let Some(result) = cluster_wide::steer(draft, &command) {
        return result;
    }
    match command {
        OperationCommand::Cancel { operation } => cancel(draft, operation),
        OperationCommand::Retry { operation } => stuck::retry(draft, operation),
        OperationCommand::Resume { operation } => stuck::resume(draft, operation),
        OperationCommand::Abandon { operation } => stuck::abandon(draft, operation),
        OperationCommand::Probe { operation, class, hosts } => {
            probe::begin(draft, operation, class, hosts)
        }
        OperationCommand::Probed { operation, result } => {
            probe::record_result(draft, operation, result)
        }
    }
}
