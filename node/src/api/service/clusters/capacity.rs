//! The sums over the cluster's own hosts. They come from the same function as those of the capacity forecast.

use domain::{State, host::Capacity, setting::Key};
use planner::capacity::{WhatIf, machines, totals};
use proto::v1;

pub(super) fn of_cluster(state: &State) -> Option<v1::ClusterCapacity> {
    let reserve_hosts = u32::try_from(state.setting(Key::FailoverReserve)).ok()?;
    let totals = totals(state, &WhatIf { reserve_hosts, ..WhatIf::default() }).ok()?;

    let physical = machines(state).filter_map(|host| Some(host.machine()?.capacity));
    let closed = machines(state).filter(|host| !host.is_schedulable() && !host.is_on_standby());

    Some(v1::ClusterCapacity {
        physical: Some(amounts(physical.fold(Capacity::default(), Capacity::plus))),
        bookable: Some(amounts(totals.capacity)),
        allocated: Some(amounts(totals.allocated)),
        closed_hosts: u32::try_from(closed.count()).ok()?,
        reserve_hosts,
    })
}

const fn amounts(Capacity { cpu_millicores, memory_mib, disk_mib }: Capacity) -> v1::Amounts {
    v1::Amounts { cpu_millicores, memory_mib, disk_mib }
}
