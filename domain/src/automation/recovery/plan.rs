//! Decides which VMs a recovery brings back, and says why it leaves the others.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    Progress, Recovery, RecoveryRequest, RecoveryVm, Step,
    adapt::Destination,
    hosts::{self, Need},
    names,
    source::{
        Source, is_newer_than_state, missing_disks, missing_network, newer_elsewhere,
        newest_backup, on_far_host, running_copy,
    },
};
use crate::{
    Revision, State,
    backup::{Backup, CopyState, EXEMPT_LABEL},
    backup_store::{self, BackupStore},
    id::VmId,
    label, limit,
    name::Name,
    rejected::{Reason, Rejected},
    rented_host,
    restore::Mode,
    vm::{Desired, Vm, VmSpec},
};

/// Whether an earlier recovery has begun the VM's restore, and that has not finished.
pub(super) fn is_half_restored(state: &State, vm: &Vm) -> bool {
    let restore = vm.restore.as_ref().filter(|it| it.mode == Mode::NewVm);
    let backup = restore.and_then(|it| state.backups.get(&it.backup));
    backup.is_some_and(|it| it.manifest.vm == vm.id) && !is_lost(state, vm)
}

fn is_lost(state: &State, vm: &Vm) -> bool {
    state.host_of(vm).is_some_and(|host| !host.is_guest_state_known())
}

/// Returns why a lost VM must not be restored.
pub(super) fn obstacle(state: &State, vm: &Vm) -> Option<Progress> {
    let instances = [state.instance_of(vm.id), state.secondary_of(vm.id)].into_iter().flatten();
    let mut hosts = instances.filter_map(|instance| state.hosts.get(&instance.host));
    if let Some(host) =
        hosts.find(|host| !host.is_confirmed_dead() && !state.was_at_lost_site(host))
    {
        return Some(Progress::Failed(format!(
            "its guest may run on host {0}, which is not known to be off; bring that host back, or power it off, run \
             `novacron host confirm-dead {0}`, and recover again",
            host.name
        )));
    }

    if vm.is_passive() {
        return Some(Progress::Skipped("it is a passive copy".to_owned()));
    }
    let remote = vm.remote.as_ref();
    if remote
        .is_some_and(|it| it.replication.is_some() || it.outgoing.is_some() || it.cloud.is_some())
    {
        return Some(Progress::Failed(
            "another site may run it, from its standby or a migration; fail over there, or delete the standby, and \
             recover again"
                .to_owned(),
        ));
    }

    let reachable = || state.hosts.values().filter(|host| host.is_reachable());
    let survives = |pool| reachable().any(|host| host.pools().values().any(|id| *id == pool));
    let replica = state.usable_checkpoint(vm).map(|it| it.copy.host);
    if vm.pool.is_some_and(survives) || reachable().any(|host| Some(host.id) == replica) {
        let message = "a pool or a replica has newer disks than its backup; `novacron vm why` says how it starts from them";
        return Some(Progress::Skipped(message.to_owned()));
    }

    let mut volumes = state.volumes_of(vm.id);
    let volume =
        volumes.find(|it| it.place.and_then(|place| place.pool()).is_some_and(survives))?;
    Some(Progress::Failed(format!(
        "its volume {} has survived in its pool; detach it, and recover again",
        volume.name
    )))
}

/// A plan that is being made.
struct Planner<'a> {
    state: &'a State,
    request: &'a RecoveryRequest,
    destination: Destination<'a>,
    vms: Vec<RecoveryVm>,
    /// The needs of the VMs that have no host.
    needs: Vec<Need>,
}

impl<'a> Planner<'a> {
    fn of(state: &'a State, request: &'a RecoveryRequest, coming: usize) -> Planner<'a> {
        let mut destination = Destination::of(state, request);
        destination.coming = coming;
        let mut planner =
            Planner { state, request, destination, vms: Vec::new(), needs: Vec::new() };

        let is_wanted =
            |project: &Name| request.projects.is_empty() || request.projects.contains(project);
        for vm in state.vms.values().filter(|vm| is_wanted(&vm.project) && !vm.deleting) {
            planner.add_known(vm);
        }
        if !request.is_rehearsal {
            for backup in
                planner.backups_of_unknown_vms().filter(|it| is_wanted(&it.manifest.project))
            {
                planner.add_unknown(backup);
            }
        }

        names::plan(state, &mut planner.vms);
        planner.vms.sort_by(|a, b| (&a.project, &a.name).cmp(&(&b.project, &b.name)));
        planner
    }

    fn newest_backup(&self, vm: VmId) -> Option<&'a Backup> {
        newest_backup(self.state, &self.request.store, vm)
    }

    /// The newest backup of each VM that was created or undeleted after the cluster's backup.
    fn backups_of_unknown_vms(&self) -> impl Iterator<Item = &'a Backup> + use<'a> {
        let state = self.state;
        let recoveries = state.recoveries.values().filter(|row| !row.request.is_rehearsal);
        let back = recoveries.flat_map(|row| &row.vms);
        let back = back.filter(|vm| matches!(vm.progress, Progress::Up(_) | Progress::Stopped));
        let back: BTreeSet<_> = back.map(|vm| vm.id).collect();

        // One that an earlier recovery has brought back, or that this state has known, was deleted since.
        let was_known = |vm: &VmId| {
            let mut layers = state.backups_of(*vm).map(|row| row.manifest.layer.revision());
            state.restored_at().is_some() && layers.any(|it| !state.is_outside_history(it))
        };
        let is_unknown = |vm: &VmId| {
            let is_deleted_since = state
                .deleted_vms
                .get(vm)
                .map_or_else(|| was_known(vm), |row| row.deleted.epoch() == state.epoch);
            !state.vms.contains_key(vm) && !is_deleted_since && !back.contains(vm)
        };
        let rows = state.backups_at(&self.request.store, CopyState::Complete);
        let vms: BTreeSet<_> = rows.map(|row| row.manifest.vm).filter(is_unknown).collect();

        let cluster = state.cluster.as_ref().map(|it| it.id);
        let newest: Vec<_> = vms.into_iter().filter_map(|vm| self.newest_backup(vm)).collect();
        newest.into_iter().filter(move |row| {
            row.manifest.owner.map(|owner| owner.cluster) == cluster
                && is_newer_than_state(state, row)
        })
    }

    fn add_known(&mut self, vm: &Vm) {
        let state = self.state;
        let is_rehearsal = self.request.is_rehearsal;
        let entry = entry(vm.id, &vm.project, &vm.name, &vm.spec);

        if !is_rehearsal && is_half_restored(state, vm) {
            let backup = vm.restore.as_ref().and_then(|it| state.backups.get(&it.backup));
            let backup = backup.map(|row| (row.id(), row.manifest.taken_wall_ms));
            self.needs.extend(state.instance_of(vm.id).is_none().then(|| Need::of_vm(state, vm)));
            return self.vms.push(RecoveryVm { backup, ..entry });
        }

        let is_on_own_host = state.host_of(vm).is_some_and(|host| host.machine().is_some());
        let is_copy = || {
            state
                .recoveries
                .values()
                .flat_map(|it| it.projects.values())
                .any(|it| *it == vm.project)
        };
        let is_covered =
            if is_rehearsal { is_on_own_host && !vm.is_passive() } else { is_lost(state, vm) };
        if !is_covered || state.is_temporary(vm) || is_copy() {
            return;
        }

        let progress = if let Some(progress) = obstacle(state, vm).filter(|_| !is_rehearsal) {
            progress
        } else if vm.keeps_no_data(state) {
            let runs = matches!(vm.desired, Desired::Running | Desired::Paused);
            if runs && !is_rehearsal {
                self.needs.push(Need::of_vm(state, vm));
                Progress::Waiting
            } else {
                Progress::Skipped("it keeps no data, and comes from its image".to_owned())
            }
        } else if let Some(backup) = self.newest_backup(vm.id) {
            return self.add_backup(backup);
        } else if label::flag(state, &vm.spec.labels, EXEMPT_LABEL).is_some() {
            Progress::Skipped(format!("it has the label {EXEMPT_LABEL}, and so no backup"))
        } else {
            Progress::Failed(format!("it has no backup in store {}", self.request.store))
        };
        self.vms.push(RecoveryVm { progress, ..entry });
    }

    fn add_unknown(&mut self, backup: &Backup) {
        let manifest = &backup.manifest;
        let assign = format!("`novacron store assign {} {}`", self.request.store, manifest.project);
        let reason = if self.state.is_backup_of_twin(backup) {
            format!(
                "it is from another run of this cluster; if that has the data that you want, run {assign}, and recover again"
            )
        } else if backup.is_foreign {
            format!(
                "its project is newer than the cluster's backup; run `novacron project create {}` and {assign}, and recover again",
                manifest.project
            )
        } else if self.state.has_returned_host() {
            "it is newer than the cluster's backup, and may be on a host that is back; see `novacron orphan list`, or run \
             `novacron backup restore`"
                .to_owned()
        } else {
            return self.add_backup(backup);
        };

        let entry = entry(manifest.vm, &manifest.project, &manifest.name, &manifest.spec);
        self.vms.push(RecoveryVm { progress: Progress::Failed(reason), ..entry });
    }

    fn add_backup(&mut self, backup: &Backup) {
        let mut manifest = Source::of(self.state, backup).manifest;
        let mut entry = entry(manifest.vm, &manifest.project, &manifest.name, &manifest.spec);
        entry.backup = Some((manifest.id, manifest.taken_wall_ms));

        let refusal = on_far_host(self.state, backup)
            .filter(|_| !self.request.is_rehearsal)
            .or_else(|| hosts::place_refusal(self.state, self.request, &manifest.spec));
        if let Some(copy) =
            running_copy(self.state, &manifest).filter(|_| !self.request.is_rehearsal)
        {
            let reason =
                format!("its restored copy {} runs; to recover it too, stop that one", copy.name);
            entry.progress = Progress::Skipped(reason);
        } else if let Some(reason) = refusal.or_else(|| missing_network(self.state, &manifest)) {
            entry.progress = Progress::Failed(reason);
        } else {
            entry.changes = missing_disks(self.state, &manifest);
            entry.changes.extend(newer_elsewhere(self.state, &manifest));
            entry.changes.extend(self.destination.adapt(&mut manifest));
            self.needs.push(Need::of_backup(&manifest));
        }
        self.vms.push(entry);
    }
}

fn entry(id: VmId, project: &Name, name: &Name, spec: &VmSpec) -> RecoveryVm {
    RecoveryVm {
        id,
        project: project.clone(),
        name: name.clone(),
        former_name: None,
        backup: None,
        copy: None,
        priority: spec.failover_priority,
        after: spec.failover_after.clone(),
        changes: Vec::new(),
        progress: Progress::Waiting,
    }
}

impl State {
    /// Returns the row with which a recovery would begin now.
    ///
    /// # Errors
    /// If it cannot begin, or no machines can hold its VMs.
    pub fn plan_recovery(&self, request: Arc<RecoveryRequest>) -> Result<Recovery, Rejected> {
        request.validate(self)?;
        let store = backup_store::find(self, &request.store)?;
        self.ensure_scanned(store)?;
        if !request.is_rehearsal && !request.ignores_newer_state {
            self.ensure_newest_state(store)?;
        }
        if request.is_rehearsal && !self.backup_stores.values().any(|it| it.cluster_backups) {
            let message = format!(
                "no store gets backups of the cluster, so a recovery could not begin; run `novacron store update {} \
                 --cluster-backups=true`",
                store.name
            );
            return Err(Rejected::new(Reason::BackupState, message));
        }

        if let Some(row) = self.current_recovery() {
            let message = format!(
                "recovery {} is running; follow it with `novacron recovery report`, or cancel it",
                row.number
            );
            return Err(Rejected::new(Reason::ClusterBusy, message));
        }

        // Their room is not counted yet, so it would be rented twice.
        let mut rented = self.rented_hosts.values().filter(|_| request.cloud.is_some());
        if let Some(host) = rented.find(|host| host.step == rented_host::Step::Installing) {
            let message = format!(
                "host {} is being installed; wait until `novacron host rentals` shows it as ready",
                host.name
            );
            return Err(Rejected::new(Reason::ClusterBusy, message));
        }

        // The number of hosts changes a VM's rules, but not its needs.
        let first = Planner::of(self, &request, 0);
        let machines = hosts::choose(self, &request, &first.destination, first.needs)?;
        let vms = Planner::of(self, &request, machines.as_ref().map_or(0, |it| it.count)).vms;
        check_vms(self, &request, &vms)?;

        Ok(Recovery {
            number: self.recoveries.keys().next_back().map_or(1, |last| last + 1),
            notes: if request.is_rehearsal { Vec::new() } else { self.recovery_notes() },
            request,
            machines,
            hosts: Vec::new(),
            vms,
            projects: [].into(),
            step: Step::Hosts,
            since_ms: self.now_ms,
            begun_ms: self.now_ms,
            begun_wall_ms: self.last_wall_ms,
            took_ms: None,
            is_cancelled: false,
            revision: Revision::ZERO,
        })
    }

    /// Refuses a restored state if the store has a later backup of the cluster, or backups of another run.
    fn ensure_newest_state(&self, store: &BackupStore) -> Result<(), Rejected> {
        let Some(restored_at) = self.restored_at().filter(|_| !self.has_returned_host()) else {
            return Ok(());
        };

        let own = store.records.cluster_backups.iter();
        let mut own = own.filter(|it| !it.is_foreign && it.state == CopyState::Complete);
        let is_later = |it: Revision| it > restored_at && it.epoch() != self.epoch;
        let mut backups = self.backups_at(&store.name, CopyState::Complete);
        let found = if backups.any(|row| self.is_backup_of_twin(row)) {
            "backups from two runs of this cluster, as after a drill or when a lost site wakes up"
                .to_owned()
        } else if let Some(later) = own.rfind(|it| is_later(it.revision)) {
            format!("a later backup of the cluster, {}", later.id)
        } else {
            return Ok(());
        };

        let message = format!(
            "store {} has {found}. This state is from epoch {}; to go on with it, add --ignore-newer-state. Otherwise stop \
             the node, run `novacron node reset`, and recover with a --backup from `novacron node fetch-backup --list`",
            store.name,
            restored_at.epoch()
        );
        Err(Rejected::new(Reason::PlanStale, message))
    }

    fn recovery_notes(&self) -> Vec<String> {
        let mut notes = Vec::new();

        if self.hosts_of_lost_site().next().is_some() {
            notes.push("VMs that were deleted after the cluster's backup come back too".to_owned());

            let far =
                self.hosts.values().filter(|host| host.machine().is_some_and(|it| it.was_far));
            notes.extend(far.filter(|host| !host.is_confirmed_dead()).map(|host| {
                format!("the far host {} outlives the site; a VM that has moved there since its last backup runs twice", host.name)
            }));
        }

        for store in self.backup_stores.values().filter(|it| self.is_store_on_hold(it)) {
            let name = &store.name;
            notes.push(if self.needs_scan(store) {
                format!("store {name} has not been read since the restore; if it is lost, give its policies another store")
            } else {
                format!("no backup in store {name} expires until you run `novacron store confirm {name}`")
            });
        }
        if self.epoch > 1 && !self.vm_groups.is_empty() {
            notes.push(
                "VM groups of a restored cluster wait for `novacron vm-group resume`".to_owned(),
            );
        }

        let free =
            self.volumes.values().filter(|it| it.created && !it.deleting && it.attached.is_none());
        let hosts = || self.hosts.values().filter(|host| host.is_reachable());
        let places = free.filter_map(|volume| volume.location());
        let count = places.filter(|it| !hosts().any(|host| it.is_accessible_from(host))).count();
        if count > 0 {
            notes.push(format!("no backup has the volumes that were not attached: {count}"));
        }

        if self.hosts_of_lost_site().next().is_some() {
            notes
                .push("the lost hosts stay listed until you run `novacron host remove`".to_owned());
        }
        notes
    }
}

fn check_vms(state: &State, request: &RecoveryRequest, vms: &[RecoveryVm]) -> Result<(), Rejected> {
    let max = limit::RECOVERY_VMS_MAX;
    if vms.len() > max {
        let message = format!(
            "{} VMs are too many for one run, which takes {max}; name some projects",
            vms.len()
        );
        return Err(Rejected::new(Reason::TooLarge, message));
    }

    // A misspelt name would leave its VM unchecked. A repeated recovery has checks for VMs that are back already.
    let is_known = |name: &Name| {
        vms.iter().any(|vm| vm.name == *name)
            || !request.is_rehearsal && state.vms.values().any(|vm| vm.name == *name)
    };
    let mut checked = request.checks.by_name.keys();
    match checked.find(|name| !is_known(name)) {
        Some(name) => Err(Rejected::new(
            Reason::NotFound,
            format!("a check is for VM {name}, which does not take part"),
        )),
        None => Ok(()),
    }
}
