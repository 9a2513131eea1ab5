//! Warnings about what a rented host costs, and about what goes with its machine.

use domain::{
    State,
    operation::{Kind, Operation},
    provider::Provider,
    rental::format_per_hour,
    rented_host::{RentedHost, Step},
    vm::Vm,
};

use crate::api::visible::effect::{Consequence, Effect, about};

pub(super) fn of_change(before: &State, after: &State, new: &RentedHost) -> Vec<Consequence> {
    let Some(old) = before.rented_hosts.get(&new.vm) else {
        return Vec::from_iter(price(after, new));
    };

    let host = before.host_in(old);
    let has_disks = host.is_some() || old.step != Step::Installing;
    if !has_disks || old.step >= Step::Deleting || new.step != Step::Deleting {
        return Vec::new();
    }

    let message = format!(
        "the machine of host {} is deleted for good, with its orphaned disks, its replicas, and its deleted VMs and volumes",
        new.name
    );
    let replicas = host.into_iter().flat_map(|host| before.replicas_on(host.id));
    let vms = replicas.filter_map(|replica| before.vms.get(&replica.vm));
    [about(new, Effect::Purge, message)]
        .into_iter()
        .chain(vms.map(|vm| lost_replica(before, vm)))
        .collect()
}

fn lost_replica(state: &State, vm: &Vm) -> Consequence {
    let mut message = format!("VM {}/{} loses its replica", vm.project, vm.name);
    if let Some(lost) = state.host_of(vm).filter(|host| !host.is_reachable()) {
        message = format!(
            "{message}, which may be the last copy of its disks, since host {0} is lost. To start the VM from it, run \
             `novacron host confirm-dead {0}` first, and see `novacron replica list`",
            lost.name
        );
    }
    about(vm, Effect::NoReplica, message)
}

pub(super) fn reset(before: &State, new: &Operation) -> Option<Consequence> {
    let is_reset = new.kind == Kind::Reboot && !before.operations.contains_key(&new.id);
    let row = before.rented_hosts.get(&new.vm()?).filter(|_| is_reset)?;
    let count = before.instances_on(before.host_in(row)?.id).count();

    let message = format!("the VMs of host {} lose their power with it: {count}", row.name);
    (count > 0).then(|| about(&**row, Effect::PowerCut, message))
}

pub(super) fn new_trust(before: &State, new: &Provider) -> Option<Consequence> {
    let is_new =
        new.trusts_hosts && before.providers.get(&new.id).is_some_and(|old| !old.trusts_hosts);
    let message = format!(
        "the disk of a rented host has the CA's key, the whole state and every secret. Whoever can take a snapshot of it \
         at provider {} owns the cluster, and can read its backups; use an account that nobody else has",
        new.name
    );
    is_new.then(|| about(new, Effect::Unprotected, message))
}

fn price(state: &State, row: &RentedHost) -> Option<Consequence> {
    let vm = state.vms.get(&row.vm)?;
    let (zone, rental) = state.cheapest_machine(vm).ok()?;
    let total = state.planned_micros_per_hour(vm, zone)?;

    let mut message = format!(
        "host {} costs {} until it is returned, as a {} in {} with its disk and address; traffic is extra. If that is \
         sold out, another type may cost up to {} without them",
        row.name,
        format_per_hour(total),
        rental.machine_type,
        zone.zone()?.region,
        format_per_hour(vm.spec.rent.as_ref()?.price_max_micros_per_hour),
    );

    // The user may be repeating a command that was interrupted.
    let is_empty = |it: &RentedHost| {
        state.host_in(it).is_none_or(|host| state.instances_on(host.id).next().is_none())
    };
    let mut others =
        state.rented_hosts.values().filter(|it| it.vm != row.vm && it.step <= Step::Ready);
    if let Some(unused) = others.find(|it| is_empty(it)) {
        message = format!("{message}. Host {} is rented already, and has no VM", unused.name);
    }
    Some(about(row, Effect::Price, message))
}
