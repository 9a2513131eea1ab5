//! Explains the placement of a VM: each host's verdict, and the budgets that apply.

use domain::{State, cost::Payer, host::COUNTRY_LABEL, vm::Vm};
use planner::place::HostFit;
use proto::{convert, v1};

/// Converts the planner's result for one host to its API message.
pub(super) fn show_host_fit(state: &State, vm: &Vm, result: HostFit) -> Option<v1::HostVerdict> {
    let host = state.hosts.get(&result.host)?;
    let locations = vm.spec.placement.latency_ms.keys();
    let latency_ms =
        locations.filter_map(|name| Some((name.to_string(), state.round_trip_ms(name, host)?)));
    let bookable = host.machine_allocatable().unwrap_or_default();
    let free = bookable.minus(state.allocated_on(host.id));

    Some(v1::HostVerdict {
        bookable_cpu_millicores: bookable.cpu_millicores,
        free_cpu_millicores: free.cpu_millicores,
        bookable_memory_mib: bookable.memory_mib,
        free_memory_mib: free.memory_mib,
        host: host.name.to_string(),
        here: result.is_current,
        fits: result.refusals.is_empty(),
        reasons: result.refusals,
        free_ppm: u32::try_from(result.free_ppm).unwrap_or(u32::MAX),
        rental: result.rental.map(|rental| convert::vm::rental(state, &rental)),
        cost_micros_per_hour: result.cost_micros_per_hour,
        country: host.label(COUNTRY_LABEL).unwrap_or_default().to_owned(),
        latency_ms: latency_ms.collect(),
    })
}

/// The budgets of a VM's project and of the providers at which it may be rented.
pub(super) fn budgets(state: &State, vm: &Vm) -> Vec<v1::Budget> {
    let Some((rent, project)) = vm.spec.rent.as_ref().zip(state.projects.get(&vm.project)) else {
        return Vec::new();
    };
    let providers = project.offers.providers.keys();
    let providers = providers.filter(|name| rent.provider.as_ref().is_none_or(|it| it == *name));
    let providers = providers.cloned().map(Payer::Provider);
    let payers = [Payer::Project(vm.project.clone())].into_iter().chain(providers);
    let payers = payers.filter(|payer| state.budget_of(payer).is_some());
    payers.map(|payer| convert::cost::budget(state, &payer)).collect()
}
