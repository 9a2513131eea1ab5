//! Reads the CPU usage of rented VMs from their cloud's monitoring. That can cost money, so only groups with a CPU
//! target are read, every five minutes, by the node that drives the zone.

use std::{collections::BTreeMap, time::Duration};

use domain::{
    id::{HostId, VmGroupId, VmId},
    limit,
};
use drivers::CpuReading;
use futures_util::{StreamExt, stream};
use planner::vm_group::{METERING_INTERVAL_S, follows_cpu, measured_members};

use crate::{
    context::{NodeContext, wall_ms},
    periodic::PeriodicTask,
};

/// Concurrent readings.
const PARALLEL: usize = 8;
/// Timeout of a reading. The driver gives up earlier, with a better message.
const TIMEOUT: Duration = Duration::from_secs(70);

#[derive(Default)]
pub(crate) struct Metering;

impl PeriodicTask for Metering {
    const NAME: &str = "metering";
    const EVERY: Duration = Duration::from_secs(10);
    const OWN_THREAD: bool = false;

    async fn run(&mut self, context: &NodeContext) {
        let (mut due, now_s) = (rented_members(context), wall_ms() / 1_000);
        {
            let mut readings = context.group_loads.readings();
            readings.retain(|key, _| due.contains_key(key));
            due.retain(|key, _| {
                readings.get(key).is_none_or(|it| it.tried_s.abs_diff(now_s) >= METERING_INTERVAL_S)
            });
        }
        let reads = stream::iter(due).for_each_concurrent(PARALLEL, |((group, zone), vms)| async move {
            let result = read(context, zone, &vms).await;
            let mut readings = context.group_loads.readings();
            let reading = readings.entry((group, zone)).or_default();
            reading.tried_s = now_s;
            match result {
                Ok(usage) => (reading.read_s, reading.usage, reading.problem) = (now_s, usage, None),
                Err(error) => {
                    if reading.problem.replace(limit::truncate(&error)).is_none() {
                        tracing::warn!(%group, %error, "cannot read the CPU usage of a VM group from the cloud; retrying in five minutes");
                    }
                }
            }
        });
        reads.await;
    }
}

/// Returns the members to read in this node's zones, by group and zone.
fn rented_members(context: &NodeContext) -> BTreeMap<(VmGroupId, HostId), Vec<VmId>> {
    let (view, mut members) = (context.store.view(), BTreeMap::<_, Vec<_>>::new());
    let state = &view.state;
    for group in state.vm_groups.values().filter(|group| follows_cpu(group)) {
        for instance in measured_members(state, group).filter_map(|vm| state.instance_of(vm.id)) {
            let node = state.hosts.get(&instance.host).map(|host| host.node);
            if node == Some(context.store.node()) && context.zones.get(instance.host).is_some() {
                members.entry((group.id, instance.host)).or_default().push(instance.vm);
            }
        }
    }
    members
}

async fn read(context: &NodeContext, zone: HostId, vms: &[VmId]) -> Result<CpuReading, String> {
    let zone = context.zones.get(zone).ok_or("the zone has moved to another node")?;
    let market = zone.driver.market().ok_or("the provider has no monitoring")?;
    let timed_out = |_| format!("no response within {TIMEOUT:?}");
    let result = tokio::time::timeout(TIMEOUT, market.cpu_usage(vms)).await.map_err(timed_out)?;
    result.map_err(|error| error.message)
}
