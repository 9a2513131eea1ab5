//! The kind `failover`: recreates a VM on another host, because its own was lost.
//!
//! | step | goal | undo | done when | why in this order |
//! |---|---|---|---|---|
//! | place | another host with capacity | none | it is placed | the old instance was released first, on evidence |
//! | prepare | disks and a definition | none | the instance is ready | |
//! | start | a running guest | none | it is in the desired state | |
//!
//! It begins past its point of no return: a cancel cannot bring the lost host back.

use super::{DEFAULTS, KindDefinition, StepName, matches_desired};

pub(super) const DEFINITION: KindDefinition = KindDefinition {
    name: "failover",
    steps: &[StepName::Place, StepName::Prepare, StepName::Start],
    is_goal_reached: |_, vm, instance| matches_desired(vm.desired, instance.phase),
    ..DEFAULTS
};
