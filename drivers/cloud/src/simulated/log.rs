//! The log of a simulated cloud: every change that affects what it would bill.

use super::SimulatedPrices;
use crate::{MachineRequest, State};

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEntry {
    /// When the change was made, by the clock given to [`Simulated::start_log`](super::Simulated::start_log).
    pub wall_ms: u64,
    /// The change.
    pub change: Change,
}

/// A change in a simulated cloud. Machines are named by the cloud's id. Calls that were refused or had no effect are
/// not changes; calls whose response was lost are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// A machine was rented.
    Created {
        /// The new machine.
        id: String,
        /// The request, with the VM, the machine type and the disk's size.
        request: Box<MachineRequest>,
        /// Whether it fails to launch, and so never runs.
        is_broken: bool,
    },
    /// A stopped machine was started.
    Started(String),
    /// A running machine was stopped through the API.
    Stopped(String),
    /// A stopped machine got another type.
    Resized {
        /// The machine.
        id: String,
        /// The machine's new type.
        machine_type: String,
    },
    /// A machine or a leftover resource was deleted.
    Deleted(String),
    /// A spot machine was preempted.
    Preempted(String),
    /// A test set a machine's state, as if its guest had shut down or a user had deleted it.
    StateSet(String, State),
    /// These prices apply from now on.
    Priced(SimulatedPrices),
}

/// The entries so far, and their clock.
pub(super) struct Log {
    pub(super) clock: Box<dyn Fn() -> u64 + Send>,
    pub(super) entries: Vec<LogEntry>,
}
