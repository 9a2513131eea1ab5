//! Synchronises the records of rented machines between a zone's driver and the instances' rows.

use std::sync::Arc;

use domain::{
    State,
    host::Shortage,
    id::HostId,
    instance::{Failure, Instance, ObservedState, Phase, Report, Role},
    rental::MachineRecord,
};
use drivers::{Driver, DriverError, ExpectedMachine};

use super::instance::InstanceTask;

/// Passes the rows' machines to a zone's driver, so that it can ask for each by its id.
pub(super) fn expect_machines(driver: &dyn Driver, state: &State, zone: HostId) {
    let Some(market) = driver.market() else { return };
    let machines = state.instances_on(zone).filter_map(|row| {
        let id = row.machine.as_ref().map(|machine| machine.id.clone());
        Some((row.vm, ExpectedMachine { since: row.rental.as_ref()?.since, id }))
    });
    market.expect_machines(machines.collect());
}

/// Returns the machine that the driver saw for the row, unless it belongs to another rental.
fn observed_machine(driver: &dyn Driver, row: &Instance) -> Option<MachineRecord> {
    let machine = driver.market()?.machine(row.vm)?;
    row.rental.as_ref().is_none_or(|rental| rental.since == machine.since).then_some(machine)
}

/// Whether the row needs a report only to update its machine. A report would clear the row's failure, so a failed row
/// waits for the next report, unless it has no rental recorded.
pub(super) fn is_outdated(driver: &dyn Driver, row: &Instance) -> bool {
    let may_report = row.role == Role::Active && (row.failure.is_none() || row.rental.is_none());
    may_report
        && observed_machine(driver, row)
            .is_some_and(|machine| row.machine.as_deref() != Some(&machine))
}

/// Adds the machine to a report, and the driver's message about it.
pub(super) fn add_machine(driver: &dyn Driver, row: &Instance, report: Report) -> Report {
    let Some(market) = driver.market().filter(|_| report.observed != ObservedState::Absent) else {
        return report;
    };
    // A new driver does not know that an earlier one has stopped the machine.
    let was_stopped = row.phase == Phase::Stopped && report.observed != ObservedState::Running;
    let notice = market.status_message(row.vm).filter(|_| !was_stopped);
    let notice = notice.map(|message| Failure { permanent: false, message, refused: false });
    let machine = observed_machine(driver, row).map(Arc::new);
    Report { machine, failure: report.failure.or(notice), ..report }
}

impl InstanceTask {
    pub(super) fn with_machine(&self, report: Report) -> Report {
        add_machine(self.driver(), &self.row, report)
    }

    /// Returns the cause of a provider's refusal.
    pub(super) fn shortage(&self, refusal: &DriverError) -> Option<Shortage> {
        self.driver().market()?.shortage(refusal)
    }
}
