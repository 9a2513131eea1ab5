//! The loads of VM groups on one node. They never enter the log.
//!
//! The leader collects each node's measurements and sends the resulting demands back. So every node has the history
//! for when it leads, and can explain a group's count.

use std::{collections::BTreeMap, io, sync::Arc};

use domain::{
    State,
    id::{HostId, NodeId, VmGroupId, VmId},
    vm_group::VmGroup,
};
use parking_lot::{Mutex, MutexGuard};
use planner::{
    forecast::{self, STEP_S},
    rebalance::Loads,
    vm_group::{self, Demand, Explanation, LOAD_TTL_S, Measurement},
};
use raft_store::Store;
use serde::{Deserialize, Serialize};

use crate::{
    context::wall_ms,
    monitor::{GroupSample, Monitor, PeaksByVm, SeriesSubject},
    series::Step,
};

/// How long the leader's demands are shown, milliseconds.
const DEMAND_TTL_MS: u64 = 60_000;

/// A message from the leader. Nodes of different releases exchange it, so variant names must stay.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Request {
    /// Asks for the node's measurements.
    Measure,
    /// Gives the demands of all groups. The response is empty.
    Record(BTreeMap<VmGroupId, Demand>),
    /// Asks for the loads of the node's hosts and their guests.
    Loads,
    /// Asks for a page of the peaks of VMs; see [`Monitor::peaks_page`].
    Peaks { day: u64, after: Option<VmId> },
}

/// The leader knows from its request which variant to decode.
#[derive(Serialize)]
#[serde(untagged)]
enum Response {
    Groups(Measurements),
    Loads(Loads),
    Peaks(Option<PeaksByVm>),
}

pub(crate) type Measurements = BTreeMap<VmGroupId, Measurement>;

/// The forecast of a group for ten minutes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct GroupForecast {
    /// The start, Unix seconds.
    pub at_s: u64,
    /// The expected peak.
    pub load: f32,
    /// The upper edge of the band.
    pub high: f32,
    /// The count for the expected peak, with schedule and bounds.
    pub vms: u32,
}

/// The loads that were posted to this node or measured by it, and the leader's totals.
pub struct GroupLoads {
    node: NodeId,
    monitor: Arc<Monitor>,
    posts: Mutex<BTreeMap<VmGroupId, Post>>,
    readings: Mutex<Readings>,
    /// This node's wall time when the demands arrived, Unix milliseconds, and the demands.
    demands: Mutex<(u64, BTreeMap<VmGroupId, Demand>)>,
}

struct Post {
    wall_ms: u64,
    load: f32,
    /// The highest load since the last measurement.
    peak: Option<f32>,
}

pub(crate) type Readings = BTreeMap<(VmGroupId, HostId), Reading>;

/// The CPU usage of a group's members in one zone, from the cloud's monitoring.
#[derive(Default)]
pub(crate) struct Reading {
    /// The time of the last attempt, Unix seconds.
    pub(crate) tried_s: u64,
    /// The time of the last success, Unix seconds.
    pub(crate) read_s: u64,
    pub(crate) usage: drivers::CpuReading,
    /// Why the last attempt failed.
    pub(crate) problem: Option<String>,
}

impl Reading {
    /// Returns the busy share of a VM's CPUs. A VM that is newer than the reading counts as idle, because the others'
    /// values still include its part of the load.
    fn busy_share(&self, vm: VmId, now_s: u64) -> Option<f32> {
        let permille = &self.usage.permille;
        let is_valid = !permille.is_empty() && self.read_s.abs_diff(now_s) <= LOAD_TTL_S;
        is_valid.then(|| permille.get(&vm).map_or(0.0, |permille| *permille as f32 / 1_000.0))
    }
}

impl GroupLoads {
    /// Creates the loads of the store's node, and begins to respond to the leader.
    #[must_use]
    pub fn serve(store: &Store, monitor: Arc<Monitor>) -> Arc<GroupLoads> {
        let (posts, readings, demands) = Default::default();
        let loads = Arc::new(GroupLoads { node: store.node(), monitor, posts, readings, demands });
        let served = loads.clone();
        store.serve_loads(move |state, request| match request {
            Request::Measure | Request::Record(_) => {
                Response::Groups(served.respond(state, request))
            }
            Request::Loads => Response::Loads(served.monitor.loads(wall_ms() / 1_000)),
            Request::Peaks { day, after } => Response::Peaks(served.monitor.peaks_page(day, after)),
        });
        loads
    }

    /// Stores a posted load in memory. The caller has checked the group and the range.
    #[expect(clippy::cast_possible_truncation, reason = "seven digits suffice for a count")]
    pub fn post(&self, group: VmGroupId, load: f64) {
        let (mut posts, load) = (self.posts.lock(), load as f32);
        let peak = posts.get(&group).and_then(|post| post.peak).map_or(load, |peak| peak.max(load));
        posts.insert(group, Post { wall_ms: wall_ms(), load, peak: Some(peak) });
    }

    /// Returns the posted load, or the busy CPUs of all members. `None` if it is missing or has expired.
    #[must_use]
    pub fn load(&self, group: &VmGroup) -> Option<f64> {
        // A cast would show a posted 0.1 as 0.10000000149.
        self.recent_demand(group)?.load?.to_string().parse().ok()
    }

    /// Explains a group's count.
    #[must_use]
    pub fn explain(&self, state: &State, group: &VmGroup) -> Explanation {
        vm_group::explain(state, group, self.recent_demand(group).as_ref())
    }

    /// Returns a group's samples like [`Monitor::read`], without loads in another unit. Blocks on file I/O.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn history(
        &self,
        group: &VmGroup,
        step: Step,
        from_s: u64,
        to_s: u64,
    ) -> io::Result<Vec<(u64, GroupSample)>> {
        let mut samples =
            raft_store::off_worker(|| self.monitor.read_group(group.id, step, from_s, to_s))?;
        let since_s = group.load_since_wall_ms.div_ceil(1_000);
        for (_, sample) in samples.iter_mut().take_while(|(at_s, _)| *at_s < since_s) {
            (sample.load, sample.peak) = (None, None);
        }
        Ok(samples)
    }

    /// Forecasts the next 24 hours; empty with too little history. Blocks on file I/O.
    #[must_use]
    pub fn forecast(&self, group: &VmGroup) -> Vec<GroupForecast> {
        let now_s = wall_ms() / 1_000;
        let points = forecast::forecast(&self.peaks(group, now_s)).unwrap_or_default();
        let steps = (now_s / STEP_S..).zip(points).map(|(step, point)| {
            let (at_s, needed) = (step * STEP_S, vm_group::needed(group, point.expected));
            let vms = vm_group::with_schedule(group, needed.unwrap_or(0), at_s * 1_000);
            let vms = vms.min(group.rules.max).max(group.rules.min);
            GroupForecast { at_s, load: point.expected, high: point.high, vms }
        });
        steps.collect()
    }

    /// Returns the peaks that have the unit of the group's target, for a forecast. Blocks on file I/O.
    pub(crate) fn peaks(&self, group: &VmGroup, now_s: u64) -> Vec<Option<f32>> {
        let mut peaks = self.monitor.group_peaks(group.id, now_s).unwrap_or_else(|error| {
            tracing::warn!(group = %group.name, %error, "cannot read the history of a VM group, so it has no forecast");
            Vec::new()
        });
        let steps =
            (now_s / STEP_S).saturating_sub(group.load_since_wall_ms.div_ceil(STEP_S * 1_000));
        peaks.split_off(peaks.len().saturating_sub(usize::try_from(steps).unwrap_or(usize::MAX)))
    }

    /// Returns the last demand from any leader, however old.
    pub(crate) fn last_demand(&self, group: VmGroupId) -> Option<Demand> {
        self.demands.lock().1.get(&group).cloned()
    }

    fn recent_demand(&self, group: &VmGroup) -> Option<Demand> {
        let (received_ms, demands) = &*self.demands.lock();
        let is_recent = received_ms.abs_diff(wall_ms()) <= DEMAND_TTL_MS;
        demands.get(&group.id).filter(|demand| is_recent && demand.applies_to(group)).cloned()
    }

    pub(crate) fn readings(&self) -> MutexGuard<'_, Readings> {
        self.readings.lock()
    }

    pub(crate) fn respond(&self, state: &State, request: Request) -> Measurements {
        let mut measurements = Measurements::new();
        match request {
            Request::Measure => {
                self.measure_posts(&mut measurements);
                self.measure_cpus(state, &mut measurements);
            }
            Request::Record(demands) => {
                for (id, &Demand { at_s, load, peak, .. }) in &demands {
                    let vms = state.serving_members(*id).count() as f32;
                    self.monitor.record_group(*id, at_s, GroupSample { load, peak, vms });
                }
                *self.demands.lock() = (wall_ms(), demands);
            }
            // These are not about groups; see `serve`.
            Request::Loads | Request::Peaks { .. } => {}
        }
        measurements
    }

    fn measure_posts(&self, measurements: &mut Measurements) {
        let (mut posts, now_ms) = (self.posts.lock(), wall_ms());
        posts.retain(|_, post| post.wall_ms.abs_diff(now_ms) <= LOAD_TTL_S * 1_000);
        for (id, post) in posts.iter_mut() {
            let measurement = measurements.entry(*id).or_default();
            // An age is independent of the differences between the nodes' clocks.
            measurement.posted = Some((post.wall_ms.abs_diff(now_ms), post.load));
            measurement.posted_peak = post.peak.take();
        }
    }

    fn measure_cpus(&self, state: &State, measurements: &mut Measurements) {
        let newest = std::cell::LazyCell::new(|| self.monitor.newest());
        let (readings, now_s) = (self.readings(), wall_ms() / 1_000);
        for group in state.vm_groups.values().filter(|group| vm_group::follows_cpu(group)) {
            let busy = vm_group::measured_members(state, group).filter_map(|vm| {
                // After a migration two nodes have a recent sample.
                let host = state.hosts.get(&state.instance_of(vm.id)?.host);
                let host = host.filter(|host| host.node == self.node)?;
                match readings.get(&(group.id, host.id)) {
                    Some(reading) => Some(reading.busy_share(vm.id, now_s)? * vm.spec.vcpus as f32),
                    None => newest.get(&SeriesSubject::Vm(vm.id)).map(|(_, sample)| sample.cpus),
                }
            });
            for cpus in busy {
                let measurement = measurements.entry(group.id).or_default();
                measurement.vms += 1;
                measurement.cpus += cpus;
            }
        }
        for ((group, _), reading) in readings.iter() {
            let measurement = measurements.entry(*group).or_default();
            measurement.metering_nanos += reading.usage.price_nanos;
            if reading.problem.is_some() {
                measurement.metering_problem.clone_from(&reading.problem);
            }
        }
    }
}
