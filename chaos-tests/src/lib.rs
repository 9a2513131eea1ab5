//! Fault tests in the style of Jepsen: workloads, a nemesis and checkers, on a cluster of real processes.
//!
//! A [`run`] starts a lab cluster. Clients use it while the nemesis injects several faults at a time, each with
//! evidence that it took effect. Checkers then verify the [history](history) of the clients' operations.

mod checker;
mod clients;
mod costs;
mod counters;
mod everything;
mod fault;
mod final_checks;
mod history;
mod nemesis;
mod page;
mod renting;
mod run;
mod simulation;
mod soak;
mod summary;
mod workload;

pub use checker::{CheckResult, Violation};
pub use costs::CostTest;
pub use counters::{Counters, OutOfRange, Writers};
pub use everything::Everything;
pub use nemesis::{InjectedFault, LeaderTerm};
pub use renting::{RentingPlan, RentingResult, rent};
pub use run::{Plan, check_file, is_detected, is_possible, run};
pub use simulation::{SimulationPlan, SimulationResult, simulate};
pub use soak::Soak;
pub use summary::{FaultStats, OperationCounts, Summary};
