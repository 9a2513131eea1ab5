//! The losses of a change. They are found by comparing two states, so no command has to know its consequences.

mod deletion;
mod firewalls;
mod leaks;
mod new_vm;
mod purges;
mod retention;
mod scope;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::Ipv4Addr,
};

use domain::{
    Revision, State,
    event::Change,
    id::VmId,
    label,
    network::Publish,
    standby,
    table::{Resource, Row},
    vm::{Failover, Vm},
    vm_group::VmGroup,
};
use proto::v1;

pub(in crate::api) use leaks::of_image as losses_of_image;

use super::{
    CallerView,
    effect::{Consequence, Effect, about},
};

/// The most losses in an outcome, and the most warnings.
const LISTED_MAX: usize = 100;

/// Something that a VM can lose.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Asset {
    Backups,
    Snapshots,
    Replica,
    Failover,
    Standby,
    Firewall,
    /// It has a firewall, or no external address.
    NotExposed,
    Nic(usize),
    Address(Ipv4Addr),
    ExternalAddress(Ipv4Addr),
    Port(Publish),
    DnsName,
}

/// Which assets of a VM a change can affect. Comparing the others could take time for each firewall or policy.
#[derive(Clone, Copy, Default)]
struct Affected {
    protection: bool,
    network: bool,
}

const PROTECTION: Affected = Affected { protection: true, network: false };
const NETWORK: Affected = Affected { protection: false, network: true };

/// Whether a change was made, or only tried.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::api) enum Run {
    Real,
    Dry,
}

impl CallerView {
    /// Returns the losses and warnings of the entry that has led from `before` to this view.
    pub(in crate::api) fn consequences(
        &self,
        before: &CallerView,
        outcome: &v1::Outcome,
        run: Run,
    ) -> Vec<Consequence> {
        let before = before.state();
        let revision = Revision::from_u64(outcome.revision);
        let previous = Revision::from_u64(outcome.revision.saturating_sub(1));
        let event = self.state().events.after(previous).ok().and_then(|mut events| events.next());
        let is_new = revision > before.revision();
        let Some(event) = event.filter(|event| is_new && event.revision == revision) else {
            return Vec::new();
        };

        let mut found = self.losses_of_survivors(before, &event.changes);
        for change in &event.changes {
            found.extend(self.taken_along(before, change, &outcome.kind));
            found.extend(self.scope_loss(before, change));
            found.extend(self.retention_loss(before, change));
            found.extend(self.leaks(before, change));
            found.extend(self.warnings(before, change, &outcome.kind));
            if run == Run::Dry {
                found.extend(self.announcements(before, change, &outcome.kind));
            }
        }

        // This corrects announcements, so it follows them.
        let purges = self.purges(before, &event.changes, &outcome.object, &mut found, run);
        found.extend(purges);
        found
    }

    /// Returns the losses of the VMs and VM groups that remain.
    fn losses_of_survivors(&self, before: &State, changes: &[Change]) -> Vec<Consequence> {
        let after = self.state();
        let vms = affected_vms(before, changes).into_iter().filter_map(|(id, affected)| {
            let new = after.vms.get(&id).filter(|new| self.sees_row(&***new) && !new.deleting)?;
            match (before.vms.get(&id), new.passive()) {
                (Some(old), None) => Some(vm_losses((before, old), (after, new), affected)),
                (None, None) => Some(new_vm::losses(before, after, new)),
                // A passive copy starts behind this cluster's firewalls.
                (Some(old), Some(_)) if old == new && affected.network => {
                    Some(vm_losses((before, old), (after, new), NETWORK))
                }
                (Some(_) | None, Some(_)) => None,
            }
        });
        let groups = changes.iter().filter_map(|change| {
            let Change::VmGroup(Row::Put(new)) = change else { return None };
            let old = before.vm_groups.get(&new.id).filter(|_| self.sees_row(&**new))?;
            Some(group_losses((before, old), (after, new)))
        });
        let empty_groups = changes.iter().map(|change| self.losses_of_empty_groups(before, change));
        groups.chain(empty_groups).chain(vms).flatten().collect()
    }

    /// Returns what a changed firewall takes from the groups that have no VM to show it.
    fn losses_of_empty_groups(&self, before: &State, change: &Change) -> Vec<Consequence> {
        let Change::Firewall(row) = change else { return Vec::new() };
        let (after, (project, _)) = (self.state(), key(row));

        let groups = after.vm_groups.values().filter(|group| {
            group.project == project && after.group_members(group.id).next().is_none()
        });
        let losses = groups.filter_map(|group| {
            Some(group_loss(group, firewalls::group_loss((before, group), (after, group))?))
        });
        losses.collect()
    }
}

/// Puts consequences into the lists of an outcome.
pub(in crate::api) fn add_consequences(outcome: &mut v1::Outcome, found: Vec<Consequence>) {
    let (mut losses, warnings): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|consequence| consequence.effect.is_loss());

    // A user who accepts a long list must have seen its worst.
    losses.sort_by_cached_key(|loss| {
        (!loss.effect.needs_acceptance(), loss.project.clone(), loss.name.clone())
    });
    outcome.more_losses =
        u32::try_from(losses.len().saturating_sub(LISTED_MAX)).unwrap_or(u32::MAX);
    outcome.losses = losses.into_iter().take(LISTED_MAX).map(Into::into).collect();
    outcome.warnings = warnings.into_iter().take(LISTED_MAX).map(Into::into).collect();
}

/// Finds the VMs that depend on the changed rows.
fn affected_vms(before: &State, changes: &[Change]) -> BTreeMap<VmId, Affected> {
    let mut found = BTreeMap::<VmId, Affected>::new();
    let mut add = |vms: &mut dyn Iterator<Item = VmId>, more: Affected| {
        for vm in vms {
            let affected = found.entry(vm).or_default();
            affected.protection |= more.protection;
            affected.network |= more.network;
        }
    };
    for change in changes {
        if let Change::Vm(Row::Put(vm)) = change {
            add(&mut [vm.id].into_iter(), Affected { protection: true, network: true });
        } else if let Change::BackupPolicy(_) | Change::Standby(Row::Delete(_)) = change {
            add(&mut before.vms.keys().copied(), PROTECTION);
        } else if let Change::Standby(Row::Put(row)) = change {
            add(&mut before.vms_in(&row.project).map(|vm| vm.id), PROTECTION);
        } else if let Change::Firewall(row) = change {
            let new = if let Row::Put(new) = row { Some(new) } else { None };
            for firewall in before.firewalls.get(&key(row)).into_iter().chain(new) {
                let vms = before.vms_labelled(&firewall.project, &firewall.spec.to);
                add(&mut vms.into_iter().map(|vm| vm.id), NETWORK);
            }
        } else if let Change::Address(row) = change {
            let old = before.addresses.get(&key(row)).and_then(|old| old.vm);
            let new = if let Row::Put(new) = row { new.vm } else { None };
            add(&mut old.into_iter().chain(new), NETWORK);
        } else if let Change::VmGroup(Row::Put(group)) = change {
            let namesake = before.vm_named(&group.project, &group.name);
            add(&mut namesake.into_iter().map(|vm| vm.id), NETWORK);
        }
    }
    found
}

pub(super) fn key<R: Resource>(row: &Row<R>) -> R::Key {
    match row {
        Row::Put(row) => row.key(),
        Row::Delete(key) => key.clone(),
    }
}

fn protection(state: &State, vm: &Vm) -> impl Iterator<Item = Asset> + use<> {
    let keeps_data = !vm.keeps_no_data(state);
    let has_replica = state.replica_policy_of(vm).is_some();
    let can_fail_over = has_replica || !vm.spec.restarts_from_replica();
    let is_exempt = label::flag(state, &vm.spec.labels, standby::EXEMPT_LABEL).is_some();
    let all = [
        (Asset::Backups, keeps_data && state.backup_policy_of(vm).is_some()),
        (Asset::Snapshots, keeps_data && state.snapshot_policy_of(vm).is_some()),
        (Asset::Replica, has_replica),
        (Asset::Failover, vm.spec.failover != Failover::Stay && can_fail_over),
        (Asset::Standby, state.outbound(&vm.project).is_some() && !is_exempt),
    ];
    all.into_iter().filter_map(|(asset, has_it)| has_it.then_some(asset))
}

fn network(state: &State, vm: &Vm) -> Vec<Asset> {
    let external = state.external_address_of(vm.id).map(|address| address.ip);
    let has_address = !vm.addresses.is_empty();
    let has_firewall = has_address && state.firewalls_of(vm).next().is_some();
    let has_name = has_address && !new_vm::has_name_of_group(state, vm);
    let flags = [
        has_firewall.then_some(Asset::Firewall),
        (has_firewall || external.is_none()).then_some(Asset::NotExposed),
        has_name.then_some(Asset::DnsName),
        external.map(Asset::ExternalAddress),
    ];
    let nics = (0..vm.spec.nics.len()).map(Asset::Nic);
    let addresses = vm.addresses.iter().map(|nic| Asset::Address(nic.ipv4));
    let ports = vm.spec.publish.iter().copied().map(Asset::Port);
    flags.into_iter().flatten().chain(nics).chain(addresses).chain(ports).collect()
}

fn assets((state, vm): (&State, &Vm), affected: Affected) -> BTreeSet<Asset> {
    let protection = affected.protection.then(|| protection(state, vm)).into_iter().flatten();
    protection.chain(affected.network.then(|| network(state, vm)).into_iter().flatten()).collect()
}

fn vm_losses(old: (&State, &Vm), new: (&State, &Vm), affected: Affected) -> Vec<Consequence> {
    let mut kept = assets(new, affected);
    let is_renamed = (&old.1.project, &old.1.name) != (&new.1.project, &new.1.name);
    if is_renamed {
        kept.remove(&Asset::DnsName);
    }
    // Nothing reaches a VM without an address, except on a bridge.
    let has_new_bridge = firewalls::has_bridge(&new.1.spec) && !firewalls::has_bridge(&old.1.spec);
    if new.1.addresses.is_empty() && !has_new_bridge {
        kept.insert(Asset::Firewall);
    }
    let mut lost = &assets(old, affected) - &kept;
    if lost.contains(&Asset::Firewall) {
        lost.remove(&Asset::NotExposed);
    }
    let lost = lost.into_iter().map(|asset| describe(asset, old.1, new));
    let lost = lost.chain(new_vm::taken_name(new.0, new.1).filter(|_| is_renamed));

    let mut lost: Vec<_> = lost.collect();
    if old.1.project != new.1.project {
        lost.extend(left_in_project(old));
    }
    if affected.protection {
        lost.extend(retention::weaker_policies(old, new));
        lost.extend(retention::left_behind(old, new.1));
        lost.extend(leaks::weaker_spec(new.0, &old.1.spec, &new.1.spec));
    }
    if affected.network {
        lost.extend(firewalls::vm_loss(old, new));
    }
    lost.into_iter().map(|loss| vm_loss(old.1, loss)).collect()
}

/// Describes what stays behind when a VM moves to another project.
fn left_in_project((state, vm): (&State, &Vm)) -> impl Iterator<Item = (Effect, String)> + use<> {
    let project = &vm.project;
    let backups = state
        .backups
        .values()
        .filter(|it| it.manifest.vm == vm.id && it.manifest.project == *project)
        .count();
    let backups = (backups > 0).then(|| {
        (Effect::NoBackups, format!("leaves its backups ({backups}) in project {project}"))
    });

    let order = (!vm.spec.failover_after.is_empty())
        .then(|| (Effect::NoFailover, "loses its start order".to_owned()));
    backups.into_iter().chain(order)
}

fn vm_loss(vm: &Vm, (effect, predicate): (Effect, String)) -> Consequence {
    about(vm, effect, format!("VM {} {predicate}", vm.name))
}

/// Returns the kind of a loss, and the sentence without its subject.
fn describe(asset: Asset, old: &Vm, (after, new): (&State, &Vm)) -> (Effect, String) {
    let open_at = || open_ways(after, new);
    match asset {
        Asset::Backups => (Effect::NoBackups, "gets no more backups".to_owned()),
        Asset::Snapshots => (Effect::NoSnapshots, "gets no more scheduled snapshots".to_owned()),
        Asset::Replica => (Effect::NoReplica, "loses its replica".to_owned()),
        Asset::Failover => (Effect::NoFailover, "no longer fails over".to_owned()),
        Asset::Standby => (Effect::NoStandby, "is no longer copied to its standby site".to_owned()),
        Asset::Firewall => (Effect::Exposed, format!("loses its last firewall, and {}", open_at())),
        Asset::NotExposed => (Effect::Exposed, format!("has no firewall, and {}", open_at())),
        Asset::Nic(index) => {
            (Effect::Nic, format!("loses its NIC number {}", removed_nic(index, old, new) + 1))
        }
        Asset::Address(ip) => (Effect::Address, format!("loses its address {ip}")),
        Asset::ExternalAddress(ip) => {
            (Effect::ExternalAddress, format!("loses its external address {ip}"))
        }
        Asset::Port(port) => (Effect::Port, format!("loses its published port {port}")),
        Asset::DnsName => {
            (Effect::DnsName, format!("loses its DNS name {}.{}.internal", old.name, old.project))
        }
    }
}

/// Describes the ways into a VM that has no firewall.
fn open_ways(state: &State, vm: &Vm) -> String {
    let ports = vm.spec.publish.iter().map(|port| format!("its published port {port}"));
    let external = state.external_address_of(vm.id).map(|address| address.ip.to_string());
    let ways = ["its network".to_owned()].into_iter().chain(external).chain(ports);
    format!("accepts every connection through {}", ways.collect::<Vec<_>>().join(", "))
}

/// Returns the old position of the NIC whose removal has left the place `index` empty.
fn removed_nic(index: usize, old: &Vm, new: &Vm) -> usize {
    let kept = new.nic_macs();
    let mut removed = old.nic_macs().into_iter().enumerate().filter(|(_, mac)| !kept.contains(mac));
    removed.nth(index.saturating_sub(kept.len())).map_or(index, |(position, _)| position)
}

fn group_losses(old: (&State, &VmGroup), (after, new): (&State, &VmGroup)) -> Vec<Consequence> {
    let (desired, hourly) = (old.1.desired, after.hourly_minimum(new));
    let unpaid = || {
        format!(
            "has {hourly} of its minimum's VMs paid only by the hour, and loses them when the budget is used up"
        )
    };

    // A group that its minimum has held shrinks only at its next step.
    let minimum = new.rules.min;
    let shrinks = if new.desired < desired {
        Some(format!("shrinks from {desired} to {}", new.desired))
    } else if desired <= old.1.rules.min && minimum < desired {
        Some(format!("shrinks from {desired} to {minimum}, unless its load or schedule needs more"))
    } else {
        None
    };

    let disks = final_removals(after, old.1, new, shrinks.is_some());
    let all = [
        (Effect::Shrinks, shrinks),
        (Effect::Shrinks, disks),
        (Effect::PaidHourly, (hourly > old.0.hourly_minimum(old.1)).then(unpaid)),
    ];
    let losses = all.into_iter().filter_map(|(effect, predicate)| Some((effect, predicate?)));
    let losses = losses.chain(firewalls::group_loss(old, (after, new))).chain(leaks::weaker_spec(
        after,
        &old.1.template.spec,
        &new.template.spec,
    ));
    losses.map(|loss| group_loss(new, loss)).collect()
}

fn group_loss(group: &VmGroup, (effect, predicate): (Effect, String)) -> Consequence {
    about(group, effect, format!("VM group {} {predicate}", group.name))
}

/// Describes the members that a change of a group removes without keeping their disks.
fn final_removals(state: &State, old: &VmGroup, new: &VmGroup, shrinks: bool) -> Option<String> {
    let removes = shrinks || old.template.version != new.template.version;
    let mut members = state.group_members(new.id);
    if removes && members.any(|vm| state.is_deletion_final(vm)) {
        return Some("removes VMs for good: their hosts cannot keep deleted disks".to_owned());
    }

    let rules = &new.rules;
    let may_need_fewer = rules.min < old.rules.min
        || rules.target != old.rules.target
        || rules.schedule != old.rules.schedule;
    let scales_in = may_need_fewer && rules.scales_automatically() && new.desired > rules.min;
    scales_in.then(|| "removes for good the VMs that its load or schedule does not need".to_owned())
}
