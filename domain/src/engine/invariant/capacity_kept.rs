//! A host's allocated capacity is the sum over its instances and volumes. Each instance's allocation covers its spec.
//! No host is overcommitted, unless it is marked so, for example because it returned with less capacity.

use std::collections::BTreeMap;

use crate::{State, host::Capacity};

pub(super) fn check(state: &State) -> Result<(), String> {
    let mut sums: BTreeMap<_, Capacity> = BTreeMap::new();
    for instance in state.instances.values() {
        let sum = sums.entry(instance.host).or_default();
        *sum = sum.plus(instance.allocated);
        if !Capacity::for_spec(&instance.spec).fits(instance.allocated, Capacity::default()) {
            return Err(format!("instance {} needs more than its allocation", instance.id));
        }
    }
    let volumes = state.volumes.values();
    let volumes = volumes.flat_map(|volume| [volume.host_allocation(), volume.second_allocation()]);
    for (host, allocation) in volumes.flatten() {
        let sum = sums.entry(host).or_default();
        *sum = sum.plus(allocation);
    }
    for host in state.hosts.values() {
        let (sum, used) =
            (sums.get(&host.id).copied().unwrap_or_default(), state.allocated_on(host.id));
        if sum != used {
            return Err(format!("host {} needs {sum:?}, but {used:?} is allocated", host.name));
        }
        if !host.is_overcommitted() && !used.fits(host.allocatable(), Capacity::default()) {
            return Err(format!("host {} is overcommitted: {used:?}", host.name));
        }
    }
    Ok(())
}
