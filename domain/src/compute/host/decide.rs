//! Handlers of the host commands.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Capacity, Evidence, Fencing, Grant, Host, HostCommand, Kind, Lease, Machine, Status, Zone,
    fencing, lease, pending_events, power, schedule, space, zone,
};
use crate::{
    Draft, Feature, Fence, State,
    device::Stock,
    disk::DiskPlace,
    hooks,
    id::{BootId, HostId, NodeId},
    label::LabelKey,
    limit,
    name::Name,
    principal::Principal,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    setting::Key,
    table::Resource,
    vm::{BridgeName, Cpus},
};

#[doc(hidden)]
pub fn decide(draft: &mut Draft, command: HostCommand) -> Result<(), Rejected> {
    match command {
        HostCommand::Grant(grant) => grant_lease(draft, *grant),
        HostCommand::Renew(rows) => lease::renew(draft, &rows),
        HostCommand::Away { hosts, for_ms, with_guests } => {
            lease::announce_absence(draft, &hosts, for_ms, with_guests)
        }
        HostCommand::Schedule { host, schedule, operation } => {
            schedule::set(draft, host, schedule, operation)
        }
        HostCommand::Restore { host, operation, moves } => {
            schedule::restore(draft, host, operation, moves)
        }
        HostCommand::Label { host, labels } => label(draft, host, labels),
        HostCommand::Pools { host, fence, pools } => {
            let host = fencing::host_of_caller(draft, host, fence)?;
            if pools.len() > limit::HOST_POOLS_MAX {
                let message = format!("a host can have at most {} pools", limit::HOST_POOLS_MAX);
                return Err(Rejected::new(Reason::TooLarge, message));
            }
            draft.put(host.with_machine(|machine| {
                // Drop the usage of pools that this host no longer has; another host will report it.
                machine.space.pools.retain(|id, _| pools.values().any(|other| other == id));
                machine.comparison.awaited.retain(|place| {
                    place.pool().is_none_or(|id| pools.values().any(|other| *other == id))
                });
                machine.pools = pools;
            }));
            Ok(())
        }
        HostCommand::Space { host, fence, space } => {
            let host = fencing::host_of_caller(draft, host, fence)?;
            space::record(draft, host, space)
        }
        HostCommand::Cpus { host, fence, cpus } => set_cpus(draft, host, fence, cpus),
        HostCommand::Capabilities { host, fence, mut lacks } => {
            let host = fencing::host_of_caller(draft, host, fence)?;
            lacks.retain(|it| !it.is_opt_in());
            draft.put(Host { lacks, ..host });
            Ok(())
        }
        HostCommand::OptIns { host, fence, mut has } => {
            let host = fencing::host_of_caller(draft, host, fence)?;
            has.retain(|it| it.is_opt_in());
            draft.put(Host { opt_ins: has, ..host });
            Ok(())
        }
        HostCommand::Fencing { host, fence, fencing } => {
            let host = fencing::host_of_caller(draft, host, fence)?;
            // The node may not know yet that it is far, and will then take the deadline from its guard.
            let fencing = if draft.state().is_far(host.node) { Fencing::None } else { fencing };
            draft.put(host.with_machine(|machine| machine.fencing = fencing));
            lease::end_absence(draft, &host);
            Ok(())
        }
        HostCommand::PoweredOff { host, boot, fence } => {
            fencing::record_powered_off(draft, host, boot, fence)
        }
        HostCommand::ConfirmDead { host, boot } => fencing::confirm_dead(draft, host, boot),
        HostCommand::Power(host, command) => power::decide(draft, host, command),
        HostCommand::Remove { host } => remove(draft, host),
        HostCommand::ZoneCountries(zones) => zone::set_countries(draft, zones),
        HostCommand::Bridges { host, fence, bridges } => set_bridges(draft, host, fence, bridges),
        HostCommand::Devices { host, fence, devices } => set_devices(draft, host, fence, devices),
        HostCommand::Describe { host, description } => describe(draft, host, description),
    }
}

fn set_cpus(draft: &mut Draft, id: HostId, fence: Fence, cpus: Cpus) -> Result<(), Rejected> {
    let host = fencing::host_of_caller(draft, id, fence)?;
    for (what, count, max) in [
        ("models", cpus.models.len(), limit::HOST_CPUS_MAX),
        ("features", cpus.features.len(), limit::HOST_CPU_FEATURES_MAX),
        ("machine types", cpus.machine_types.len(), limit::HOST_CPUS_MAX),
    ] {
        if count > max {
            let message = format!("a host can have at most {max} CPU {what}");
            return Err(Rejected::new(Reason::TooLarge, message));
        }
    }
    draft.put(host.with_machine(|machine| machine.cpus = cpus));
    Ok(())
}

fn set_bridges(
    draft: &mut Draft,
    id: HostId,
    fence: Fence,
    bridges: Option<BTreeSet<BridgeName>>,
) -> Result<(), Rejected> {
    let host = fencing::host_of_caller(draft, id, fence)?;
    if bridges.as_ref().is_some_and(|bridges| bridges.len() > limit::HOST_BRIDGES_MAX) {
        let message = format!("a host can report at most {} bridges", limit::HOST_BRIDGES_MAX);
        return Err(Rejected::new(Reason::TooLarge, message));
    }
    draft.put(host.with_machine(|machine| machine.bridges = bridges));
    Ok(())
}

fn set_devices(
    draft: &mut Draft,
    id: HostId,
    fence: Fence,
    devices: BTreeMap<Name, Stock>,
) -> Result<(), Rejected> {
    let host = fencing::host_of_caller(draft, id, fence)?;
    if devices.len() > limit::DEVICE_KINDS_MAX {
        let message =
            format!("a host can offer at most {} kinds of devices", limit::DEVICE_KINDS_MAX);
        return Err(Rejected::new(Reason::TooLarge, message));
    }
    draft.put(host.with_machine(|machine| machine.devices = devices));
    Ok(())
}

fn describe(draft: &mut Draft, id: HostId, description: String) -> Result<(), Rejected> {
    let host = draft.state().hosts.get(&id).ok_or_else(|| Rejected::not_found(Host::KIND, id))?;
    let violation = Violation::check_description("description", &description);
    Rejected::check_violations(violation.into_iter().collect())?;
    let host = Host { description, ..Host::clone(host) };
    draft.put(host);
    draft.reply_object(Host::KIND, id);
    Ok(())
}

fn grant_lease(draft: &mut Draft, grant: Grant) -> Result<(), Rejected> {
    let Principal::Node(node) = *draft.principal() else {
        return Err(Rejected::new(
            Reason::PermissionDenied,
            "only nodes can take control of hosts",
        ));
    };
    let state = draft.state();
    let old = state.hosts.get(&grant.host).cloned();
    state.ensure_host_name_free(grant.host, &grant.name)?;
    if state.is_powering_off(node, grant.boot) {
        let message = format!("the machine of host {} may still power off; reboot it", grant.name);
        return Err(Rejected::new(Reason::HostSaidDead, message));
    }
    if old.is_none() {
        // A grant without capacity is for a provider's zone, which is stored as a host. A zone that was deleted with
        // its provider must not be recreated as a machine.
        if state.has(Feature::Renting) && grant.capacity == Capacity::default() {
            return Err(Rejected::not_found(Host::KIND, grant.host));
        }
        draft.ensure_below_limit("hosts", state.hosts.len(), limit::HOSTS_MAX)?;
    }
    if !grant.reserved.fits(grant.capacity, Capacity::default()) {
        let violation = Violation::new("hosts.reserved", "exceeds the host's capacity");
        return Rejected::check_violations(vec![violation]);
    }
    if let Some(old) = &old {
        check_regrant(state, old, node, grant.boot)?;
    }
    let was_unknown = old.as_ref().is_some_and(|old| !old.is_guest_state_known());
    let fence = draft.revision();
    let ttl_ms = state.setting(Key::HostLeaseTtlMs);
    let before = state.leases.get(&grant.host);
    let lease = Lease::grant(fence, grant.boot, state.now_ms, ttl_ms, before);
    let kind = match old.as_ref().map(|old| &old.kind) {
        None => Kind::Machine(Machine::from_grant(state, &grant, None)),
        Some(Kind::Machine(old)) => Kind::Machine(Machine::from_grant(state, &grant, Some(old))),
        Some(Kind::Zone(zone)) => Kind::Zone(Zone { foreign: grant.foreign, ..zone.clone() }),
    };
    if let Some(gone) = state.host_named(&grant.name).filter(|other| other.id != grant.host) {
        let name = Name::unused(&format!("{}-old", gone.name), |it| state.host_named(it).is_some());
        draft.put(Host { name, ..Host::clone(gone) });
    }
    draft.grant_lease(grant.host, lease);
    draft.put(Host {
        id: grant.host,
        name: grant.name,
        node,
        driver: grant.driver,
        lacks: old.as_ref().map(|old| old.lacks.clone()).unwrap_or_default(),
        opt_ins: old.as_ref().map(|old| old.opt_ins.clone()).unwrap_or_default(),
        status: Status::Ready,
        fence,
        schedule: old.as_ref().map(|old| old.schedule).unwrap_or_default(),
        drain: old.as_ref().and_then(|old| old.drain),
        description: old.as_ref().map(|old| old.description.clone()).unwrap_or_default(),
        labels: old.map(|old| old.labels.clone()).unwrap_or_default(),
        granted_ms: draft.state().now_ms,
        kind,
        revision: fence,
    });
    if was_unknown {
        pending_events::queue(draft, grant.host);
    }
    draft.reply_object(Host::KIND, grant.host);
    Ok(())
}

/// Checks that `node` may get the lease of a known host.
fn check_regrant(state: &State, old: &Host, node: NodeId, boot: BootId) -> Result<(), Rejected> {
    // A host can be taken over from another node only after that node's lease has expired.
    if old.node != node && (old.is_reachable() || old.is_asleep()) {
        let message = format!("host {} is controlled by node {}", old.name, old.node);
        return Err(Rejected::new(Reason::Fenced, message));
    }
    // The host was confirmed to be off, but has not rebooted. Its guests may still run, and may have been started
    // elsewhere too.
    if old.boot() == Some(boot)
        && matches!(old.fencing_evidence(), Some(Evidence::Agent | Evidence::Person))
    {
        let message = format!(
            "host {} was confirmed to be off, but is back without having rebooted; its guests may also be running \
             elsewhere: reboot it",
            old.name
        );
        return Err(Rejected::new(Reason::HostSaidDead, message));
    }
    if old.zone().is_some() && state.is_far(node) {
        return Err(Rejected::new(Reason::HostUnfit, "a far node drives no zones of providers"));
    }
    if let Some(zone) = old.zone()
        && let Some(provider) =
            state.providers.get(&zone.provider).filter(|row| row.is_on_hold(state))
    {
        let message = format!(
            "provider {0} is on hold, since the cluster was recovered or restored; make sure that no other cluster uses \
             the account, then run `novacron provider confirm {0}`",
            provider.name
        );
        return Err(Rejected::new(Reason::HostUnfit, message));
    }
    Ok(())
}

fn label(
    draft: &mut Draft,
    id: HostId,
    changes: BTreeMap<LabelKey, Option<String>>,
) -> Result<(), Rejected> {
    let host = draft.state().hosts.get(&id).ok_or_else(|| Rejected::not_found(Host::KIND, id))?;
    let mut host = Host::clone(host);
    let mut violations = Vec::new();
    for (label, value) in changes {
        match value {
            Some(value) if value.len() > limit::LABEL_VALUE_BYTES_MAX => {
                let message = format!("is longer than {} bytes", limit::LABEL_VALUE_BYTES_MAX);
                violations.push(Violation::new(format!("labels.{label}"), message));
            }
            Some(value) => drop(host.labels.insert(label, value)),
            None => drop(host.labels.remove(&label)),
        }
    }
    if host.labels.len() > limit::LABELS_MAX {
        let message = format!("a host can have at most {} labels", limit::LABELS_MAX);
        violations.push(Violation::new("labels", message));
    }
    Rejected::check_violations(violations)?;
    draft.put(host);
    draft.reply_object(Host::KIND, id);
    Ok(())
}

fn remove(draft: &mut Draft, id: HostId) -> Result<(), Rejected> {
    let state = draft.state();
    let host = state.hosts.get(&id).ok_or_else(|| Rejected::not_found(Host::KIND, id))?;
    if host.zone().is_some() {
        // Without the host, no node would manage the machines that are left in the zone.
        let message = format!(
            "host {} is a zone of a provider, and is deleted with it: see `novacron provider delete`",
            host.name
        );
        return Err(Rejected::new(Reason::HostInUse, message));
    }
    // Its row keeps a machine that may still power off from getting a lease.
    if host.is_asleep() {
        let message = format!("host {} is asleep; remove its node first", host.name);
        return Err(Rejected::new(Reason::HostInUse, message));
    }
    let instances = state.instances_on(id).count();
    if instances > 0 || host.is_reachable() {
        let message = match instances {
            0 => state.not_lost_yet(host).unwrap_or_else(|| {
                let name = &host.name;
                format!("host {name} is in service; remove it from its node's configuration first")
            }),
            n => format!(
                "host {} still has instances of {n} VMs; delete these VMs or migrate them away first",
                host.name
            ),
        };
        return Err(Rejected::new(Reason::HostInUse, message));
    }
    let volumes = state.volumes.values().filter(|volume| volume.place == Some(DiskPlace::Host(id)));
    let kept = volumes.filter(|volume| !volume.deleting).count();
    if kept > 0 {
        let name = &host.name;
        let message = format!("host {name} still has {kept} volumes; delete them first");
        return Err(Rejected::new(Reason::HostInUse, message));
    }
    let drain = host.drain;
    draft.add_effect(Effect::DropHostFiles(id));
    draft.add_effect(Effect::HostRemoved(id, drain));
    draft.revoke_lease(id);
    hooks::removing_host(draft, id);
    draft.delete::<Host>(id);
    draft.reply_object(Host::KIND, id);
    Ok(())
}
