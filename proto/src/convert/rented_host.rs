//! Rented hosts.

use domain::{State, rented_host::RentedHost, setting::Key};

use super::{far, format_time};
use crate::v1;

/// A rented host as the API shows it.
#[must_use]
pub fn rented_host(state: &State, row: &RentedHost) -> v1::RentedHost {
    let instance = state.instance_of(row.vm);
    let zone = instance.and_then(|it| state.hosts.get(&it.host)?.zone());
    let rental = instance.and_then(|it| it.rental.as_ref());
    let node = row.node.and_then(|id| state.nodes.get(&id));
    let vms = state.host_in(row).map_or(0, |host| state.instances_on(host.id).count());

    let idle_ms = Some(state.setting(Key::RentedHostIdleMs)).filter(|ms| *ms > 0);
    let left_ms = row
        .empty_since_ms
        .zip(idle_ms)
        .map(|(since, idle)| (since + idle).saturating_sub(state.now_ms));

    v1::RentedHost {
        id: row.vm.to_string(),
        name: row.name.to_string(),
        status: row.step.as_str().to_owned(),
        message: state.rented_host_message(row),
        provider: row.provider.to_string(),
        zone: zone.map(|zone| zone.zone.clone()).unwrap_or_default(),
        machine: rental.map(|rental| rental.machine_type.clone()).unwrap_or_default(),
        price_micros_per_hour: state.charge_of(row.vm).map_or(0, |charge| charge.micros_per_hour),
        far: Some(node.and_then(|node| far::far(node)).unwrap_or_else(|| far::work(&row.far))),
        vms: u32::try_from(vms).unwrap_or(u32::MAX),
        rented_at: format_time(row.rented_wall_ms),
        until: row.until_wall_ms.map(format_time).unwrap_or_default(),
        idle_until: left_ms.map(|ms| format_time(state.last_wall_ms + ms)).unwrap_or_default(),
        ended_at: row.ended_wall_ms.map(format_time).unwrap_or_default(),
        has_joined: row.node.is_some(),
    }
}
