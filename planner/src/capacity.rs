//! The capacity of the cluster's own hosts, also with more or fewer hosts or more VMs, and how long it lasts.

mod trend;

pub use trend::{DAY_S, DAYS_MIN, Trend, daily_peaks};

use std::cmp::Reverse;

use domain::{
    State,
    host::{Capacity, Host},
    instance::Role,
    name::Name,
};

/// Changes to try.
#[derive(Clone, Copy, Debug, Default)]
pub struct WhatIf<'a> {
    /// Hosts to add; negative to remove hosts.
    pub add_hosts: i32,
    /// The host whose size they have. Default: added hosts are like the largest, and the largest are removed.
    pub like: Option<&'a Host>,
    /// VMs to add.
    pub add_vms: u32,
    /// The size of each. An amount of 0 stands for the average of the VMs on the cluster's own hosts.
    pub vm_size: Capacity,
    /// The number of the largest hosts that stay free.
    pub reserve_hosts: u32,
}

/// The sums over the cluster's own hosts after a [`WhatIf`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Totals {
    /// The most that can be allocated, without the reserve.
    pub capacity: Capacity,
    /// The allocation, including the added VMs.
    pub allocated: Capacity,
    /// The number of hosts, including the reserve.
    pub hosts: usize,
    /// The host whose size added hosts have.
    pub like: Option<Name>,
    /// The added VMs that fit on no host, by size alone.
    pub unplaceable_vms: u32,
}

/// The reason why a [`WhatIf`] cannot be tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WhatIfError {
    /// No host gives the size of the added hosts.
    NoHostToCopy,
    /// Only this many hosts can be removed.
    TooFewHosts(usize),
    /// No VM gives the size of the added VMs.
    NoVmToCopy,
}

/// Returns the cluster's own hosts. A rented one would hide the shortage for which it was rented.
pub fn machines(state: &State) -> impl Iterator<Item = &Host> {
    let is_own =
        |host: &&Host| host.machine().is_some() && state.rented_host_of(host.node).is_none();
    state.hosts_by_name().map(|host| &**host).filter(is_own)
}

/// Returns the allocation on the cluster's own hosts.
#[must_use]
pub fn allocated(state: &State) -> Capacity {
    machines(state).map(|host| allocated_on(state, host)).fold(Capacity::default(), Capacity::plus)
}

/// A lost host keeps the instances of the VMs that have failed over. These count where they run now.
fn allocated_on(state: &State, host: &Host) -> Capacity {
    if host.is_reachable() {
        return state.allocated_on(host.id);
    }

    let active = state.instances_on(host.id).filter(|instance| instance.role == Role::Active);
    active.map(|instance| instance.allocated).fold(Capacity::default(), Capacity::plus)
}

/// Adds up the hosts. One that takes no new VMs counts only with what is allocated on it.
///
/// # Errors
/// If the changes refer to hosts or VMs that the cluster does not have.
pub fn totals(state: &State, what_if: &WhatIf) -> Result<Totals, WhatIfError> {
    let mut hosts: Vec<&Host> = machines(state).collect();
    hosts.sort_by_key(|host| Reverse((host.allocatable().memory_mib, host.allocatable())));
    let like = what_if.like.or(hosts.first().copied());
    for removed in 0..what_if.add_hosts.min(0).unsigned_abs() as usize {
        let has_size =
            |host: &&Host| what_if.like.is_none_or(|like| like.allocatable() == host.allocatable());
        hosts.remove(hosts.iter().position(has_size).ok_or(WhatIfError::TooFewHosts(removed))?);
    }
    let size_and_free = |host: &&Host| {
        let used = allocated_on(state, host);
        let size =
            if host.is_schedulable() || host.is_on_standby() { host.allocatable() } else { used };
        (size, size.minus(used))
    };
    let (mut sizes, mut free): (Vec<_>, Vec<_>) = hosts.iter().map(size_and_free).unzip();
    for _ in 0..what_if.add_hosts {
        let size = like.and_then(Host::machine_allocatable).ok_or(WhatIfError::NoHostToCopy)?;
        sizes.push(size);
        free.push(size);
    }
    let capacity = for_each_amount(|amount| {
        let mut amounts: Vec<u64> = sizes.iter().map(amount).collect();
        amounts.sort_unstable();
        amounts.into_iter().rev().skip(what_if.reserve_hosts as usize).fold(0, u64::saturating_add)
    });
    let (allocated, vm_size) = (allocated(state), vm_size(state, what_if)?);
    let on_hosts = free.iter().map(|free| fitting(vm_size, *free)).fold(0, u32::saturating_add);
    // The reserve and the VMs of removed hosts need part of the free capacity.
    let placeable = on_hosts.min(fitting(vm_size, capacity.minus(allocated)));
    let added = for_each_amount(|amount| amount(&vm_size).saturating_mul(what_if.add_vms.into()));
    Ok(Totals {
        capacity,
        allocated: allocated.plus(added),
        hosts: sizes.len(),
        like: like.map(|host| host.name.clone()),
        unplaceable_vms: what_if.add_vms.saturating_sub(placeable),
    })
}

fn vm_size(state: &State, what_if: &WhatIf) -> Result<Capacity, WhatIfError> {
    let count = machines(state).map(|host| state.instance_count_on(host.id)).sum();
    let allocated = allocated(state);
    let size = for_each_amount(|amount| match amount(&what_if.vm_size) {
        0 => amount(&allocated).checked_div(count).unwrap_or(0),
        given => given,
    });
    let is_known = size.cpu_millicores > 0 && size.memory_mib > 0;
    if is_known || what_if.add_vms == 0 { Ok(size) } else { Err(WhatIfError::NoVmToCopy) }
}

/// Returns how many times `size` fits into `free`.
fn fitting(size: Capacity, free: Capacity) -> u32 {
    let times =
        for_each_amount(|amount| amount(&free).checked_div(amount(&size)).unwrap_or(u64::MAX));
    let least = times.cpu_millicores.min(times.memory_mib).min(times.disk_mib);
    u32::try_from(least).unwrap_or(u32::MAX)
}

/// Computes CPU, memory and disk separately. `compute` gets the function that reads the amount.
fn for_each_amount(compute: impl Fn(fn(&Capacity) -> u64) -> u64) -> Capacity {
    Capacity {
        cpu_millicores: compute(|it| it.cpu_millicores),
        memory_mib: compute(|it| it.memory_mib),
        disk_mib: compute(|it| it.disk_mib),
    }
}
