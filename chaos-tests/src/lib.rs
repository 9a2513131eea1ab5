//! Fault tests in the style of Jepsen: workloads, a nemesis and checkers, on a cluster of real processes.
//!
//! A [`run`] starts a lab cluster. Clients use it while the nemesis injects several faults at a time, each with
//! evidence that it took effect. Checkers then verify the [history](history) of the clients' operations.

mod afterwards;
mod checker;
mod counters;
mod fault;
mod history;
mod nemesis;
mod page;
mod renting;
mod run;
mod simulation;
mod soak;
mod summary;
mod users;
mod workload;

pub use checker::{Judgement, Violation};
pub use counters::{Counters, Lost, Writers};
pub use nemesis::{Reign, Strike};
pub use renting::{Rented, RentingPlan, rent};
pub use run::{Plan, is_possible, judge_file, notices, run};
pub use simulation::{Simulated, SimulationPlan, simulate};
pub use soak::Soak;
pub use summary::{Counts, Struck, Summary};
