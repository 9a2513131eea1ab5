//! The number of VMs that a group needs, and the reasons.
//!
//! ```text
//!  each node's Measurement ─► Tracker, on the leader ─► Demand ─┬─► with_schedule ─► next_step
//!                                                               └─► explain, on any node
//! ```
//!
//! A load is the posted number, or the busy CPUs of all members. Times are the cluster's wall time, Unix seconds.

mod explain;
mod tracker;

use std::sync::Arc;

use domain::{
    State,
    id::VmId,
    vm::Vm,
    vm_group::{Health, Step, Target, VmGroup},
};
use serde::{Deserialize, Serialize};

use crate::{place::host_fits, scaling};
pub use explain::{Explanation, Reason, Source, explain, explain_with_budget};
pub use tracker::Tracker;

/// The interval at which the leader collects measurements, seconds.
pub const INTERVAL_S: u64 = 10;
/// The interval at which a cloud's monitoring is read, seconds.
pub const METERING_INTERVAL_S: u64 = 300;
/// How long a posted load or a cloud's reading is valid, seconds.
pub const LOAD_TTL_S: u64 = 900;
/// How long the CPU usage of a member that has become healthy is ignored, seconds. A shorter grace time limits it.
const WARM_UP_S: u32 = 60;

/// One node's part of a group's load. Nodes exchange it, so field names must stay.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Measurement {
    /// The number of [`measured_members`] whose CPU usage the node knows.
    pub vms: u32,
    /// The busy CPUs of these members.
    pub cpus: f32,
    /// The latest load that was posted to the node: its age in milliseconds, and its value.
    pub posted: Option<(u64, f32)>,
    /// The highest load that was posted to the node since its previous measurement.
    pub posted_peak: Option<f32>,
    /// The price of one reading of the clouds' monitoring, billionths of a US dollar.
    pub metering_nanos: u64,
    /// Why a cloud's monitoring cannot be read.
    pub metering_problem: Option<String>,
}

/// A group's load, and the count that follows from it. The leader sends it to all nodes, so field names must stay.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Demand {
    /// The time of the measurements.
    pub at_s: u64,
    /// The group's [`VmGroup::load_since_wall_ms`] at that time, which identifies the unit of the loads.
    pub load_since_wall_ms: u64,
    /// The latest posted load, or the busy CPUs in the last minute. `None`: missing or expired.
    pub load: Option<f32>,
    /// The highest load since the previous measurements.
    pub peak: Option<f32>,
    /// The highest load that is forecast until a new VM would be ready.
    pub expected_peak: Option<f32>,
    /// The count for load and forecast, after the delay for shrinking; it can be below `min`. It stays without a load.
    pub count: u32,
    /// The desired count that followed, with schedule and manual count.
    pub desired: u32,
    /// Time and value of the latest posted load, even if it has expired.
    pub posted: Option<(u64, f32)>,
    /// The members whose CPU usage is in `load`.
    pub measured_vms: u32,
    /// The members whose CPU usage is unknown.
    pub unmeasured_vms: u32,
    /// The sum of [`Measurement::metering_nanos`].
    pub metering_nanos: u64,
    /// The first [`Measurement::metering_problem`].
    pub metering_problem: Option<String>,
}

impl Demand {
    /// Whether its loads have the unit of the group's target.
    #[must_use]
    pub const fn applies_to(&self, group: &VmGroup) -> bool {
        self.load_since_wall_ms == group.load_since_wall_ms
    }
}

/// Returns the number of VMs that carry `load` at the group's target; `None` without a target.
#[must_use]
pub fn needed(group: &VmGroup, load: f32) -> Option<u32> {
    let per_vm = match group.rules.target? {
        Target::CpuPercent(percent) => group.template.spec.vcpus as f32 * percent as f32 / 100.0,
        Target::LoadMillis(millis) => millis as f32 / 1_000.0,
    };
    Some(scaling::count(load, per_vm))
}

/// Raises `count` to that of the group's schedule at a time, Unix milliseconds.
#[must_use]
pub fn with_schedule(group: &VmGroup, count: u32, wall_ms: u64) -> u32 {
    let scheduled = group.rules.schedule.as_ref().and_then(|schedule| schedule.count_at(wall_ms));
    count.max(scheduled.unwrap_or(0))
}

/// Returns a group's next step: that for `needed` VMs, or else the return of a rented member to an own host.
#[must_use]
pub fn next_step(state: &State, group: &VmGroup, needed: u32) -> Option<Step> {
    state.next_step(group, needed).or_else(|| {
        let member = state.next_to_come_home(group)?;

        // Room is not enough. If placement preferred a cloud, the group would replace its members for ever.
        let spec = group.template.spec.clone();
        let fits = host_fits(state, &Vm { id: VmId::max(), spec, ..Vm::clone(member) });
        let best = fits.first().filter(|fit| fit.refusals.is_empty())?;
        state.hosts.get(&best.host)?.zone().is_none().then(|| Step::home(group, member.id))
    })
}

/// Whether the group's load is the CPU usage of its members.
#[must_use]
pub fn follows_cpu(group: &VmGroup) -> bool {
    matches!(group.rules.target, Some(Target::CpuPercent(_)))
}

/// Returns the members whose CPU usage is the group's load. New ones are left out: a guest is busy while it boots, so
/// each new VM would ask for another.
pub fn measured_members<'a>(
    state: &'a State,
    group: &VmGroup,
) -> impl Iterator<Item = &'a Arc<Vm>> {
    let warm_up_ms = u64::from(group.rules.grace_s.min(WARM_UP_S)) * 1_000;
    state.group_members(group.id).filter(move |vm| {
        vm.group.as_ref().is_some_and(|member| {
            let is_warm = member.health_since_ms + warm_up_ms <= state.now_ms;
            let has_started = match member.health {
                Health::Starting => false,
                Health::Healthy => is_warm,
                // An overloaded guest may fail its health check.
                Health::Unhealthy => true,
            };
            has_started && member.running && !member.kept
        })
    })
}

/// Returns the number of members that may carry load. While fewer are measured, the group does not shrink.
#[must_use]
pub fn running_count(state: &State, group: &VmGroup) -> u32 {
    let members = state.group_members(group.id).filter_map(|vm| vm.group.as_ref());
    members.map(|member| u32::from(member.running && !member.kept)).sum()
}

/// Returns how far ahead a group looks, seconds: the time until a new VM is healthy, and a margin.
fn lead_s(group: &VmGroup) -> u64 {
    const MARGIN_S: u64 = 60;
    group.ready_ms / 1_000 + MARGIN_S
}
