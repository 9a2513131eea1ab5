//! The planner: decides from a state on which hosts VMs should run, and explains why.
//!
//! It is pure, without I/O or a clock, so the plan shown to users and the plan that is executed come from the same
//! function. A plan is only a proposal: the state machine checks it again.

pub mod capacity;
pub mod compare;
pub mod forecast;
pub mod improve;
pub mod maintenance;
pub mod place;
pub mod rebalance;
pub mod scaling;
pub mod size;
pub mod solve;
pub mod vm_group;
