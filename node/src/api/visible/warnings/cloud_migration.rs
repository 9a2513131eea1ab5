//! Warnings about the beginning of a migration to or from a cloud, and about the return to the VM that it has left behind.

use std::collections::BTreeSet;

use domain::{
    State,
    cloud_migration::{CloudMigration, KEPT_FOR_EVER, Step},
    id::OperationId,
    rental::format_per_hour,
    table::Row,
    vm::Vm,
};
use proto::convert::format_time;

use super::project_option;
use crate::api::visible::{
    CallerView,
    effect::{Consequence, Effect, about},
};

impl CallerView {
    pub(super) fn migration_warnings(
        &self,
        before: &State,
        row: &Row<CloudMigration>,
    ) -> Vec<Consequence> {
        let warnings = match row {
            Row::Put(new) => match before.cloud_migrations.get(&new.id) {
                Some(old) => vec![self.kept_for_ever(old, new)],
                None => self.beginning(new),
            },
            Row::Delete(id) => self.activation(before, *id).unwrap_or_default(),
        };
        warnings.into_iter().flatten().collect()
    }

    fn beginning(&self, row: &CloudMigration) -> Vec<Option<Consequence>> {
        let Some(vm) = self.vm_by_id(row.source) else { return Vec::new() };

        let mut warnings = vec![left_networks(vm, row), raised_limit(vm, row)];
        warnings.extend(left_policies(self.state(), vm, row));
        warnings
    }

    fn kept_for_ever(&self, old: &CloudMigration, new: &CloudMigration) -> Option<Consequence> {
        let Step::Keep(kept, KEPT_FOR_EVER) = new.step else { return None };
        let vm = self.vm_by_id(kept).filter(|_| old.step != new.step)?;

        let message =
            format!("VM {} has a newer disk of the guest; {}", vm.name, fate(self.state(), vm));
        Some(about(vm, Effect::KeptDisks, message))
    }

    /// Names the VMs that outlive their `--keep`, because this deleted VM has replaced them.
    pub(super) fn last_copies(&self, before: &State, deleted: &Vm) -> Vec<Consequence> {
        let after = self.state();
        let is_orphaned = |row: &CloudMigration| {
            before.successor(row).is_some_and(|it| it.id == deleted.id)
                && after.successor(row).is_none()
        };

        let rows = after.cloud_migrations.values().filter(|row| is_orphaned(row));
        let warnings = rows.filter_map(|row| {
            let Step::Keep(kept, _) = row.step else { return None };
            let vm = self.vm_by_id(kept).filter(|vm| !vm.deleting)?;
            let message =
                format!("VM {} has an older disk of the guest; {}", vm.name, fate(after, vm));
            Some(about(vm, Effect::KeptDisks, message))
        });
        warnings.collect()
    }

    /// The NIC returns to an activated VM, but the name and what the successor has got since do not.
    fn activation(&self, before: &State, id: OperationId) -> Option<Vec<Option<Consequence>>> {
        let row = before.cloud_migrations.get(&id)?;
        let Step::Keep(kept, _) = row.step else { return None };
        let vm = self.vm_by_id(kept).filter(|vm| vm.passive().is_none() && !vm.deleting)?;
        let after = self.state();
        let successor = before.successor(row).map(|it| &**it);

        let end = vm.expires_wall_ms().map(format_time);
        let end =
            end.map(|end| about(vm, Effect::Expiry, format!("VM {} is deleted at {end}", vm.name)));
        let nics = row.nic.as_deref().cloned().into_iter();
        let nics = nics
            .chain(successor.filter(|_| row.nic.is_some()).and_then(|it| before.movable_nic(it)));
        let ways_in = nics.flat_map(|nic| nic.ways_in()).collect();

        let mut warnings =
            vec![lost_name(after, vm, row, successor), lost_ways_in(after, vm, &ways_in), end];
        warnings.extend(successor.into_iter().flat_map(|it| left_with_successor(before, it, vm)));
        Some(warnings)
    }
}

/// Says how long a VM stays, and whether it costs money.
fn fate(state: &State, vm: &Vm) -> String {
    let is_billed = state.instance_of(vm.id).is_some_and(|it| it.rental.is_some());
    let kept = if is_billed { "kept and billed" } else { "kept" };

    match vm.expires_wall_ms() {
        Some(end) => {
            format!("it is {kept} until its end at {}, and then deleted", format_time(end))
        }
        None => format!("it is {kept} until you delete it"),
    }
}

/// Says what stays with the successor, or ends there. `state` is that before the activation.
fn left_with_successor(state: &State, successor: &Vm, vm: &Vm) -> [Option<Consequence>; 5] {
    let name = &successor.name;
    let activated = &vm.name;
    let instance = state.instance_of(successor.id);

    let may_run = instance.is_some_and(|it| !state.is_reachable(it) && it.phase.is_in_memory());
    let has_cost_or_end =
        instance.is_some_and(|it| it.rental.is_some()) || successor.expires_wall_ms().is_some();
    let is_exposed = successor.spec.deletion_protection && !vm.spec.deletion_protection;
    let has_other_labels = successor.spec.labels != vm.spec.labels;
    let schedule = successor.schedule.as_ref().map(|it| &it.schedule);

    let warn = |applies: bool, effect, message| applies.then(|| about(vm, effect, message));
    [
        warn(may_run, Effect::MayRunTwice, format!(
            "VM {name} is unreachable and may still run; it is stopped once it is back. Check that it is off before you start VM {activated}"
        )),
        warn(has_cost_or_end, Effect::KeptDisks, format!("VM {name} has the newest disk of the guest; {}", fate(state, successor))),
        warn(is_exposed, Effect::LacksProtection, format!("VM {activated} lacks the deletion protection of VM {name}")),
        warn(has_other_labels, Effect::LacksProtection, format!(
            "VM {activated} has other labels than VM {name}, so other firewalls and backup policies may apply"
        )),
        schedule.map(|schedule| about(vm, Effect::Schedule, format!(
            "VM {name} loses its schedule `{schedule}`, which would start the guest twice; give it to VM {activated} if you want it"
        ))),
    ]
}

fn lost_name(
    state: &State,
    vm: &Vm,
    row: &CloudMigration,
    successor: Option<&Vm>,
) -> Option<Consequence> {
    row.nic.as_ref()?;

    // Another VM may have taken the name that the guest had.
    let free = Some(&row.name).filter(|name| state.vm_named(&vm.project, name).is_none());
    let name = successor.map(|it| &it.name).or(free)?;

    let rename = format!("`novacron vm rename {} {name}{}`", vm.name, project_option(vm));
    let remedy = match state.vm_named(&vm.project, name) {
        Some(_) => format!("rename or delete VM {name}, and run {rename}"),
        None => format!("run {rename}"),
    };
    let message =
        format!("{name}.{}.internal does not lead to VM {}; {remedy}", vm.project, vm.name);
    Some(about(vm, Effect::Unreachable, message))
}

fn lost_ways_in(state: &State, vm: &Vm, former: &BTreeSet<String>) -> Option<Consequence> {
    let present = state.movable_nic(vm)?.ways_in();
    let lost: Vec<_> = former.difference(&present).cloned().collect();

    let message = format!(
        "VM {} does not get {}; check its firewalls, and then open what it needs",
        vm.name,
        lost.join(" and ")
    );
    (!lost.is_empty()).then(|| about(vm, Effect::Unreachable, message))
}

fn left_networks(vm: &Vm, row: &CloudMigration) -> Option<Consequence> {
    let networks = vm.spec.named_networks().collect::<Vec<_>>().join(" and ");
    let leaves = !networks.is_empty() && !row.options.keeps_nic && !row.options.is_test;

    let message = format!(
        "VM {} leaves network {networks}, and loses its address, firewalls and published ports; --keep-nic keeps them",
        vm.name
    );
    leaves.then(|| about(vm, Effect::LeftNetwork, message))
}

/// No policy can read the disks of a rented machine.
fn left_policies(state: &State, vm: &Vm, row: &CloudMigration) -> [Option<Consequence>; 3] {
    let is_rented = state.host_of(vm).is_some_and(|host| host.zone().is_some());
    let leaves = row.options.to.rent().is_some() && !row.options.is_test && !is_rented;

    let policies = [
        (Effect::NoBackups, "backups", state.backup_policy_of(vm)),
        (Effect::NoSnapshots, "scheduled snapshots", state.snapshot_policy_of(vm)),
        (Effect::NoReplica, "replica", state.replica_policy_of(vm)),
    ];
    policies.map(|(effect, what, policy)| {
        policy.filter(|_| leaves && !vm.keeps_no_data(state))?;
        Some(about(vm, effect, format!("VM {} gets no {what} in a cloud", vm.name)))
    })
}

fn raised_limit(vm: &Vm, row: &CloudMigration) -> Option<Consequence> {
    let old = vm.spec.rent.as_ref()?.price_max_micros_per_hour;
    let new = row.options.to.rent()?.price_max_micros_per_hour;

    let [from, to] = [old, new].map(format_per_hour);
    let message = format!(
        "the price limit of VM {} rises from {from} to {to}; --rent {from} keeps it",
        vm.name
    );
    (new > old).then(|| about(vm, Effect::RaisedPrice, message))
}
