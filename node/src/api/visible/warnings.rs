//! The effects of a change on the objects that it writes. Like the losses of others, they are found by comparing two
//! states.

mod cloud_migration;
mod far;
mod rented_host;

use std::collections::{BTreeMap, BTreeSet};

use domain::{
    Registered, State,
    backup_store::BackupStore,
    event::Change,
    image::Image,
    instance::Phase,
    label::MANAGED_BY,
    operation::{Kind, Operation},
    snapshot::Snapshot,
    table::{Resource, Row},
    vm::{Vm, VmSpec, needs_restart},
    vm_group::VmGroup,
    volume::Volume,
};
use proto::convert;

use super::{
    CallerView,
    effect::{Consequence, Effect, about},
};
use crate::api::cloud_init;

impl CallerView {
    /// Returns the warnings about a changed row. This view has the state after the change. `kind` is that of the object
    /// which the call names.
    pub(super) fn warnings(&self, before: &State, change: &Change, kind: &str) -> Vec<Consequence> {
        if let Change::Vm(Row::Put(new)) = change
            && let Some(old) = before.vms.get(&new.id).filter(|_| self.sees_row(&**new))
        {
            // Advice that resizes a VM also restarts it.
            let restart = restart_needed((before, old), (self.state(), new));
            let restart = restart.filter(|_| kind == Vm::KIND);
            let copies = (new.deleting && !old.deleting).then(|| self.last_copies(before, new));
            return restart
                .into_iter()
                .chain(more_sockets(old, new))
                .chain(managed(old, new))
                .chain(faulty_order(self.state(), Some(old), new))
                .chain(idle_parts(self.state(), &**new, &new.spec, Some(&old.spec)))
                .chain(copies.unwrap_or_default())
                .collect();
        }

        if let Change::Vm(Row::Put(new)) = change
            && self.sees_row(&**new)
        {
            let mut warnings = Vec::from_iter(faulty_order(self.state(), None, new));
            if kind == Vm::KIND {
                warnings.extend(idle_parts(self.state(), &**new, &new.spec, None));
            }
            return warnings;
        }
        if let Change::VmGroup(Row::Put(new)) = change
            && self.sees_row(&**new)
        {
            let old = before.vm_groups.get(&new.id).map(|old| &*old.template.spec);
            let idle = idle_parts(self.state(), &**new, &new.template.spec, old);
            return self.rollout(before, new).into_iter().chain(idle).collect();
        }
        if let Change::CloudMigration(row) = change {
            return self.migration_warnings(before, row);
        }
        if let Change::Node(Row::Put(new)) = change
            && self.sees_row(&**new)
        {
            return far::lost_work(before, new);
        }
        if let Change::RentedHost(Row::Put(new)) = change
            && self.sees_row(&**new)
        {
            return rented_host::of_change(before, self.state(), new);
        }

        let warning = if let Change::Operation(Row::Put(new)) = change {
            let reset = || rented_host::reset(before, new).filter(|_| self.sees_cluster());
            self.lost_writes(before, new)
                .or_else(reset)
                .or_else(|| self.stranded_memory(before, new))
        } else if let Change::Provider(Row::Put(new)) = change {
            rented_host::new_trust(before, new).filter(|_| self.sees_row(&**new))
        } else if let Change::BackupStore(Row::Put(new)) = change {
            weak_locks(before, new).filter(|_| self.sees_row(&**new))
        } else {
            None
        };
        warning.into_iter().collect()
    }

    /// Returns what the change does to disks and guests. Only a dry run has these, since the call itself says it.
    pub(super) fn announcements(
        &self,
        before: &State,
        change: &Change,
        kind: &str,
    ) -> Vec<Consequence> {
        if let Change::Snapshot(Row::Delete(key)) = change
            && kind == Snapshot::KIND
            && let Some(old) = before.snapshots.get(key)
            && let Some(vm) = self.vm_by_id(old.vm)
        {
            let message = format!("snapshot {} of VM {} is deleted for good", old.name, vm.name);
            return vec![about(&**old, Effect::Purge, message)];
        }
        if let Change::Image(row) = change
            && kind == Image::KIND
        {
            return Vec::from_iter(fate_of_image(before, row));
        }
        if let Change::Volume(Row::Put(new)) = change {
            let detachment = self.detachment(before, new);
            return detachment.into_iter().chain(self.fate_of_volume(before, new)).collect();
        }
        if let Change::Vm(Row::Put(new)) = change
            && self.sees_row(&**new)
        {
            return safeguards(before.vms.get(&new.id).map(|old| &**old), new);
        }

        let Change::Operation(Row::Put(operation)) = change else { return Vec::new() };
        let vm = operation.vm().filter(|_| !before.operations.contains_key(&operation.id));
        let Some(vm) = vm.and_then(|id| before.vms.get(&id)).filter(|vm| self.sees_row(&***vm))
        else {
            return Vec::new();
        };

        let disks =
            self.fate_of_disks(vm, operation).map(|(effect, fate)| about(&**vm, effect, fate));
        let reboots =
            [Kind::Rebuild, Kind::Rollback].contains(&operation.kind) && has_guest(before, vm);
        let wakes = self.state().vms.get(&vm.id).is_some_and(|vm| vm.wake.is_some());
        let fate = if wakes {
            "loses its present memory, and gets that of the snapshot"
        } else {
            "is powered off"
        };
        let reboot = format!("the guest of VM {} {fate}", vm.name);
        disks.into_iter().chain(reboots.then(|| about(&**vm, Effect::Reboot, reboot))).collect()
    }

    /// Returns what happens to the disks, and the sentence.
    fn fate_of_disks(&self, vm: &Vm, operation: &Operation) -> Option<(Effect, String)> {
        let name = &vm.name;
        if operation.kind == Kind::Rebuild {
            return Some((
                Effect::Disks,
                format!("a snapshot keeps the root disk of VM {name} for a day"),
            ));
        }
        if operation.kind != Kind::Delete {
            return None;
        }

        let state = self.state();
        let is_kept = state.vms.get(&vm.id).is_some_and(|vm| vm.retention.is_some())
            || state.deleted_vms.get(&vm.id).is_some_and(|row| row.can_be_undeleted());

        // By id, since a successor may take its name.
        let id = vm.id;
        let option = project_option(vm);
        Some(if is_kept {
            (
                Effect::Disks,
                format!(
                    "`novacron vm undelete {id}{option}` brings VM {name} back for a day, with its disks and snapshots"
                ),
            )
        } else {
            (Effect::Purge, format!("VM {name} loses its disks for good, and cannot be undeleted"))
        })
    }

    /// Warns of a volume that is taken from a guest which may be using it.
    fn detachment(&self, before: &State, new: &Volume) -> Option<Consequence> {
        let old =
            before.volumes.get(&new.id)?.attached.filter(|old| old.detach_change.is_none())?;
        new.attached?.detach_change?;

        let vm = before.vms.get(&old.vm).filter(|vm| self.sees_row(&***vm))?;
        let message = format!("the running guest of VM {} loses volume {}", vm.name, new.name);
        has_guest(before, vm).then(|| about(&**vm, Effect::Detach, message))
    }

    /// Returns a warning for each new VM of a plan that no host could take, by the VM's id.
    pub(in crate::api) fn unplaceable(&self) -> BTreeMap<String, Consequence> {
        let state = self.state();
        // The cluster would wake one of them.
        if state.hosts.values().any(|host| host.is_asleep()) {
            return BTreeMap::new();
        }

        let reasons = planner::place::place(state, usize::MAX).unplaceable.into_iter();
        let warnings = reasons.filter_map(|(id, reason)| {
            let vm = self.vm_by_id(id)?;
            let mut reason = reason.to_string();
            self.redact_message(&mut reason);
            Some((
                id.to_string(),
                about(vm, Effect::Unplaceable, format!("VM {}: {reason}", vm.name)),
            ))
        });
        warnings.collect()
    }

    fn fate_of_volume(&self, before: &State, new: &Volume) -> Option<Consequence> {
        // A volume that is deleted with its VM is reported as a loss instead.
        let old = before.volumes.get(&new.id).filter(|old| old.attached.is_none())?;
        if old.deleting || !new.deleting || !self.sees_row(new) {
            return None;
        }

        let name = &new.name;
        let id = new.id;
        let option = project_option(new);
        Some(if new.can_be_undeleted() {
            about(
                new,
                Effect::Disks,
                format!(
                    "`novacron volume undelete {id}{option}` brings volume {name} back for a day"
                ),
            )
        } else {
            about(
                new,
                Effect::Purge,
                format!("volume {name} loses its data for good, and cannot be undeleted"),
            )
        })
    }

    /// Warns of a new operation that sends running guests from a hypervisor which can damage them.
    fn lost_writes(&self, before: &State, new: &Operation) -> Option<Consequence> {
        const RISK: &str =
            "QEMU before 9.0 without KVM can lose writes to memory in a live migration";
        let is_migration = matches!(new.kind, Kind::Migrate | Kind::RemoteMigrate | Kind::Drain);
        if !is_migration || before.operations.contains_key(&new.id) {
            return None;
        }

        let state = self.state();
        if let Some(host) = new.host().and_then(|host| state.hosts.get(&host)) {
            let has_guests = state.instances_on(host.id).any(|row| row.phase == Phase::Running);
            let message =
                format!("guests of host {} may crash: {RISK}; stop them first", host.name);
            let is_at_risk = has_guests && host.cpus().loses_writes && self.sees_cluster();
            return is_at_risk.then(|| about(&**host, Effect::LostWrites, message));
        }

        let vm = self.vm_by_id(new.vm()?)?;
        let is_live = state.instance_of(vm.id)?.phase == Phase::Running
            && (new.kind == Kind::Migrate || vm.outgoing()?.to.live.is_some());
        let message =
            format!("the guest of VM {} may crash: {RISK}; a stopped VM migrates safely", vm.name);
        (is_live && state.host_of(vm)?.cpus().loses_writes)
            .then(|| about(vm, Effect::LostWrites, message))
    }

    /// Warns of a migration or a move of disks that leaves a snapshot's memory on the VM's host.
    fn stranded_memory(&self, before: &State, new: &Operation) -> Option<Consequence> {
        let is_new_move = matches!(new.kind, Kind::Migrate | Kind::Move)
            && !before.operations.contains_key(&new.id);
        let vm = self.vm_by_id(new.vm().filter(|_| is_new_move)?)?;

        let mut snapshots = before.snapshots_of(vm.id);
        let snapshot = snapshots
            .find(|row| before.memory_of(row).is_some_and(|volume| volume.pool.is_none()))?;
        let message = format!(
            "the memory of snapshot {} of VM {} stays on the host that saved it, and works only there",
            snapshot.name, vm.name
        );
        Some(about(vm, Effect::KeptDisks, message))
    }

    fn rollout(&self, before: &State, new: &VmGroup) -> Option<Consequence> {
        let old = before.vm_groups.get(&new.id).filter(|_| self.sees_row(new))?;
        if old.template.version == new.template.version {
            return None;
        }

        let count = self.state().group_status(new).outdated;
        let message = format!("VM group {} replaces its VMs ({count}), with their disks", new.name);
        (count > 0).then(|| about(new, Effect::Rollout, message))
    }
}

/// Returns the option with which a command finds the row.
fn project_option<R: Resource>(row: &R) -> String {
    let project = row.project().filter(|project| project.as_str() != "default");
    project.map(|project| format!(" -p {project}")).unwrap_or_default()
}

/// Says whether a deleted or retired image can be brought back.
fn fate_of_image(before: &State, row: &Row<Image>) -> Option<Consequence> {
    let old = &**before.images.get(&super::losses::key(row))?;
    let owner = old.project.as_ref().map(|project| format!("project {project}"));
    let subject = format!("image {} of {}", old.name, owner.as_deref().unwrap_or("all projects"));

    let (effect, fate) = match row {
        Row::Delete(_) => (Effect::Purge, "is deleted for good".to_owned()),
        Row::Put(new) if old.retired || !new.retired => return None,
        Row::Put(new) if new.kept_until_ms == 0 => {
            (Effect::Disks, "is deleted for good once nothing needs it".to_owned())
        }
        // By id, since a successor may take its name.
        Row::Put(new) => {
            let undo = format!("`novacron image undelete {}` brings it back for a day", new.id);
            (Effect::Disks, format!("is the only copy of a disk; {undo}"))
        }
    };
    Some(about(old, effect, format!("{subject} {fate}")))
}

/// Warns of a VM that gets an end, or loses its saved memory or its protection.
fn safeguards(old: Option<&Vm>, new: &Vm) -> Vec<Consequence> {
    let mut warnings = Vec::new();
    let name = &new.name;

    let old_end = old.and_then(|old| old.spec.until_wall_ms);
    if let Some(end) = new.spec.until_wall_ms.filter(|end| old_end.is_none_or(|old| *end < old)) {
        let message = format!("VM {name} is deleted at {}", convert::format_time(end));
        warnings.push(about(new, Effect::Expiry, message));
    }
    if old.is_some_and(|old| old.wake.is_some()) && new.wake.is_none() && !new.deleting {
        let message =
            format!("the suspended guest of VM {name} loses its memory, as in a power failure");
        warnings.push(about(new, Effect::Reboot, message));
    }
    if old.is_some_and(|old| old.spec.deletion_protection) && !new.spec.deletion_protection {
        warnings.push(about(
            new,
            Effect::Unprotected,
            format!("VM {name} loses its deletion protection"),
        ));
    }
    warnings
}

/// Warns of a store whose locks are no longer renewed, or whose new locks can be bypassed.
fn weak_locks(before: &State, new: &BackupStore) -> Option<Consequence> {
    let name = &new.name;
    let old = before.backup_stores.get(name).and_then(|old| old.object_lock);
    let was_governance = old.is_some_and(|lock| lock.period.is_governance);

    let message = match new.object_lock {
        None if old.is_some() => {
            format!("the locks of store {name} are no longer renewed, and will expire")
        }
        Some(lock) if lock.period.is_governance && !was_governance => format!(
            "the bucket of store {name} is in governance mode, so keys with s3:BypassGovernanceRetention can delete \
             its backups; use compliance mode"
        ),
        Some(_) | None => return None,
    };
    Some(about(new, Effect::ObjectLock, message))
}

/// Warns of the new parts of a spec that may have no effect.
fn idle_parts<R: Registered>(
    state: &State,
    row: &R,
    spec: &VmSpec,
    old: Option<&VmSpec>,
) -> Vec<Consequence> {
    let mut warnings = Vec::new();
    let name = row.name();

    if let Some(reason) = cloud_init::doubt(spec, old) {
        warnings.push(about(row, Effect::CloudInit, format!("{name} may not be set up: {reason}")));
    }

    if spec.rent.is_some()
        && old.is_none_or(|old| old.rent.is_none())
        && let Some(project) = row.project().and_then(|project| state.projects.get(project))
        && project.offers.providers.is_empty()
    {
        let project = &project.name;
        let message = format!(
            "{name} gets no rented machine, since project {project} may rent nowhere; an admin allows that with \
             `novacron project update {project} --rent`"
        );
        warnings.push(about(row, Effect::MayNotRent, message));
    }
    warnings
}

/// Warns of a new start order that is circular, or names a missing VM. A manifest may still create that.
fn faulty_order(state: &State, old: Option<&Vm>, new: &Vm) -> Option<Consequence> {
    let is_new = old.is_none_or(|old| old.spec.failover_after != new.spec.failover_after);
    let mut names = new.spec.failover_after.iter().filter(|_| is_new && new.spec.start_delay_s > 0);

    let message = names.find_map(|name| match state.vm_named(&new.project, name) {
        None => Some(format!("VM {} does not wait for {name}, since its project has no such VM", new.name)),
        Some(other) => leads_to(state, other, new).then(|| {
            format!("the start order of VM {} is circular, so a start with {name} can wait five minutes", new.name)
        }),
    })?;
    Some(about(new, Effect::StartOrder, message))
}

/// Whether a VM is `wanted`, or starts after it through any others.
fn leads_to(state: &State, first: &Vm, wanted: &Vm) -> bool {
    let (mut seen, mut open) = (BTreeSet::from([first.id]), vec![first]);

    while let Some(vm) = open.pop() {
        let earlier =
            vm.spec.failover_after.iter().filter_map(|name| state.vm_named(&vm.project, name));
        open.extend(earlier.map(|it| &**it).filter(|it| seen.insert(it.id)));
    }
    seen.contains(&wanted.id)
}

fn has_guest(state: &State, vm: &Vm) -> bool {
    state.instance_of(vm.id).is_some_and(|instance| instance.phase.is_in_memory())
}

fn restart_needed(
    (before, old): (&State, &Vm),
    (after, new): (&State, &Vm),
) -> Option<Consequence> {
    // Only a change for the next start makes a new generation. Most updates can skip the costly conversion.
    if old.generation == new.generation || !has_guest(after, new) {
        return None;
    }

    let is_needed = |state, vm| convert::vm::vm(state, vm).restart_needed;
    let is_cause = needs_restart(&old.spec, &new.spec) || !is_needed(before, old);
    let is_resized = (old.spec.vcpus, old.spec.memory_mib) != (new.spec.vcpus, new.spec.memory_mib);
    let obstacle = before.resize_obstacle(old, &new.spec).filter(|_| is_resized);
    let reason = obstacle.map(|obstacle| format!(": {obstacle}")).unwrap_or_default();
    let message = format!("VM {} needs a restart for this change{reason}", new.name);
    (is_cause && is_needed(after, new)).then(|| about(new, Effect::RestartNeeded, message))
}

/// Warns of a guest whose cores become sockets, since some licenses count those.
fn more_sockets(old: &Vm, new: &Vm) -> Option<Consequence> {
    let count = new.spec.vcpus;
    let is_split = old.spec.has_one_socket() && !new.spec.has_one_socket() && count > 1;

    is_split.then(|| {
        let message = format!(
            "VM {} gets {count} sockets instead of one; if a license counts those, use hardware version 2",
            new.name
        );
        about(new, Effect::Sockets, message)
    })
}

fn managed(old: &Vm, new: &Vm) -> Option<Consequence> {
    old.spec.labels.iter().find(|(key, value)| (key.as_str(), value.as_str()) == MANAGED_BY)?;
    let is_changed = old.spec != new.spec
        || old.name != new.name
        || old.deleting != new.deleting
        || old.schedule != new.schedule;

    let message = format!("VM {} is managed by Terraform, whose next run may undo this", old.name);
    is_changed.then(|| about(old, Effect::Managed, message))
}
