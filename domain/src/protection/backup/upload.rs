//! Making a backup: its snapshot, and the upload by the VM's host.
//!
//! The VM is busy only while the snapshot is taken. It can be stopped, changed or migrated during the upload, which
//! continues on whichever host has it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde::{Deserialize, Serialize};

use super::{Backup, CopyState, FIRST_ID, LAST_ID, Manifest, catalogue};
use crate::{
    Draft, Revision, State, backup_store,
    disk::Layer,
    host::Capability,
    id::{BackupId, HostId, OperationId, VmId},
    limit,
    name::Name,
    operation::{self, Kind, Operation, Status, Subject},
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    snapshot::{self, Purpose, Snapshot},
    table::Resource,
    vm::{self, Vm},
};

/// The upload of a backup to its first store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Upload {
    /// The operation that tracks it.
    pub operation: OperationId,
    /// The store.
    pub store: Name,
    /// The store that gets a copy afterwards.
    pub copy_to: Option<Name>,
    /// The limit for traffic with the store, MiB per second. 0: none.
    pub bandwidth_mib_s: u32,
}

/// A task for a host: upload a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UploadTask {
    /// The backup's description, to be stored with it.
    pub manifest: Manifest,
    /// The destination.
    pub upload: Upload,
    /// The previous backup and the layer of its snapshot, if the store has it and the snapshot still exists.
    pub parent: Option<(BackupId, Layer)>,
}

/// Checks whether a VM can be backed up to a store now.
///
/// # Errors
/// If the VM is busy or is being backed up, if its host cannot do it, or if its rules exclude the store.
pub fn ensure_can_back_up(state: &State, vm: &Vm, store: &Name) -> Result<(), Rejected> {
    let store = backup_store::find(state, store)?;
    store.ensure_writable()?;

    let refuse = |reason, why: &str| {
        Err(Rejected::new(reason, format!("VM {} cannot be backed up: {why}", vm.name)))
    };
    let busy = |why, is_background| {
        refuse(Reason::VmBusy, why).map_err(|refusal| Rejected { is_background, ..refusal })
    };

    if let Some(host) = state.host_of(vm) {
        if host.zone().is_some() {
            let why = "the disks of rented machines cannot be read; use a backup tool in the guest";
            return refuse(Reason::HostUnfit, why);
        }
        host.require(Capability::Backup)?;
    }
    if let Some(reason) = vm::store_refusal(state, &vm.spec.placement, &store.labels) {
        let why = format!("store {} is {reason}; label the store, or use another", store.name);
        return refuse(Reason::HostUnfit, &why);
    }

    if let Some(last) = state.upload_of(vm.id) {
        let is_background = state.is_uploading_in_background(last);
        return busy("its last backup is not finished; wait for it", is_background);
    }
    snapshot::ensure_can_take(state, vm, true)?;

    match state.instance_of(vm.id) {
        Some(instance) if !state.is_reachable(instance) => {
            refuse(Reason::VmState, "its host is unreachable")
        }
        Some(instance) if !instance.phase.has_disks() => {
            refuse(Reason::VmState, &format!("it is {}", state.phase(vm).as_str()))
        }
        // The manifest must describe the disks that the snapshot gets.
        Some(instance) if instance.changes < vm.changes => {
            let is_background = state.is_changing_disks_in_background(vm);
            busy("a change of its disks is not finished; try again later", is_background)
        }
        Some(_) | None => Ok(()),
    }
}

/// Begins a backup that a user has requested.
pub(super) fn create(
    draft: &mut Draft,
    id: BackupId,
    vm: VmId,
    store: Option<Name>,
    must_freeze: bool,
    [operation, snapshot_operation]: [OperationId; 2],
) -> Result<(), Rejected> {
    let vm = vm::find_vm(draft, vm, None)?;
    let state = draft.state();
    let rules = state.backup_policy_of(&vm).map(|policy| &policy.rules);
    let store = choose_store(draft, store, rules.and_then(|rules| rules.store.as_ref()))?;
    let max = limit::MANUAL_BACKUPS_PER_VM_MAX;
    let is_manual = |row: &&Arc<Backup>| row.manifest.policy.is_none() && row.failure.is_none();
    if state.backups_of(vm.id).filter(is_manual).count() >= max {
        let message = format!(
            "VM {} has {max} backups that no policy made, which is the limit; delete some first",
            vm.name
        );
        return Err(Rejected::new(Reason::LimitReached, message));
    }
    let rules = rules.filter(|rules| rules.store.as_ref() == Some(&store));
    let copy_to = rules.and_then(|rules| rules.copy_to.clone());
    let bandwidth_mib_s = rules.map_or(0, |rules| rules.bandwidth_mib_s);
    let manifest = Manifest::of(state, id, &vm, &BTreeSet::new());
    let upload = Upload { operation, store, copy_to, bandwidth_mib_s };
    begin(draft, &vm, manifest, upload, must_freeze, snapshot_operation)
}

/// Returns the store for a user's backup. Members of a project can use only that of the VM's policy.
fn choose_store(
    draft: &Draft,
    wanted: Option<Name>,
    of_policy: Option<&Name>,
) -> Result<Name, Rejected> {
    let wanted = wanted.or_else(|| of_policy.cloned());
    if project::is_project_scoped(draft) && (wanted.is_none() || wanted.as_ref() != of_policy) {
        let message = "members of a project can back up a VM only to the store of its backup policy; ask an admin of \
                       the cluster";
        return Err(Rejected::new(Reason::PermissionDenied, message));
    }
    let mut stores = draft.state().backup_stores.values().filter(|store| !store.deleting);
    let problem = match (wanted, stores.next(), stores.next()) {
        (Some(store), ..) => return Ok(store),
        (None, Some(only), None) => return Ok(only.name.clone()),
        (None, None, _) => "the cluster has no store; create one with `novacron store create`",
        (None, Some(_), Some(_)) => "is needed, since the VM has no backup policy; name a store",
    };
    Rejected::check_violations(vec![Violation::new("store", problem)]).map(|()| Name::first())
}

/// Begins a backup that the VM's policy wants.
pub(super) fn create_by_policy(
    draft: &mut Draft,
    id: BackupId,
    vm: VmId,
    [operation, snapshot_operation]: [OperationId; 2],
) -> Result<(), Rejected> {
    let vm = vm::find_vm(draft, vm, None)?;
    let policy = draft.state().backup_policy_of(&vm).cloned();
    let Some((store, policy)) = policy.and_then(|it| Some((it.rules.store.clone()?, it))) else {
        return Err(Rejected::not_found("backup policy for VM", &vm.name));
    };
    let rules = &policy.rules;
    let manifest = Manifest::of(draft.state(), id, &vm, &rules.skip_disks);
    let manifest = Manifest { policy: Some(policy.name.clone()), ..manifest };
    let (copy_to, bandwidth_mib_s) = (rules.copy_to.clone(), rules.bandwidth_mib_s);
    let upload = Upload { operation, store, copy_to, bandwidth_mib_s };
    begin(draft, &vm, manifest, upload, rules.must_freeze, snapshot_operation)
}

fn begin(
    draft: &mut Draft,
    vm: &Vm,
    manifest: Manifest,
    upload: Upload,
    must_freeze: bool,
    snapshot_operation: OperationId,
) -> Result<(), Rejected> {
    let (id, state) = (manifest.id, draft.state());
    ensure_can_back_up(state, vm, &upload.store)?;
    project::check_row_limit::<Backup>(draft, Some(&vm.project), "backups", limit::BACKUPS_MAX)?;
    let subject = Subject::Backup { id, project: vm.project.clone(), name: vm.name.clone() };
    let opened = operation::open_job(draft, upload.operation, Kind::Backup, subject)?;
    let name = snapshot::dated_name(draft, vm.id, "backup");
    let purpose = Some(Purpose::Backup(id));
    let layer = snapshot::take(draft, vm, name, must_freeze, purpose, snapshot_operation)?;
    draft.reply_operation(upload.operation);
    draft.reply_object(Backup::KIND, id);
    draft.put(Backup {
        manifest: Arc::new(Manifest { layer, taken_wall_ms: draft.wall_ms(), ..manifest }),
        copies: [(upload.store.clone(), CopyState::Uploading)].into(),
        upload: Some(upload),
        failure: None,
        added_bytes: 0,
        read_bytes: 0,
        protected: false,
        test: None,
        is_foreign: false,
        revision: Revision::ZERO,
    });
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    Ok(())
}

/// Records a finished upload. A report that comes after a cancellation is ignored; a later scan finds the backup.
pub(super) fn complete(
    draft: &mut Draft,
    id: BackupId,
    added_bytes: u64,
    read_bytes: u64,
) -> Result<(), Rejected> {
    let state = draft.state();
    let row = catalogue::find(state, id)?;
    let Some((upload, manifest)) = row.upload.clone().zip(state.final_manifest(&row)) else {
        return Ok(());
    };
    let is_allowed = |name: &Name| {
        backup_store::find(state, name).is_ok_and(|store| {
            vm::store_refusal(state, &manifest.spec.placement, &store.labels).is_none()
        })
    };
    let copy = upload.copy_to.filter(is_allowed).map(|store| (store, CopyState::Copying));
    let copies = copy.into_iter().chain([(upload.store, CopyState::Complete)]).collect();
    let (vm, manifest) = (manifest.vm, Arc::new(manifest));
    let row = Backup::clone(&row);
    draft.put(Backup { manifest, copies, upload: None, added_bytes, read_bytes, ..row });
    draft.add_effect(Effect::JobDone(upload.operation, String::new()));
    draft.add_effect(Effect::ReleaseBackupSnapshots(vm, id));
    Ok(())
}

/// Marks a backup as failed if its operation has ended before its upload.
pub(crate) fn operation_ended(draft: &mut Draft, id: BackupId, reason: &str) {
    let Some(row) = draft.state().backups.get(&id).filter(|row| row.upload.is_some()) else {
        return;
    };
    let (vm, failure) = (row.manifest.vm, Some(reason.to_owned()));
    let failed = Backup { copies: [].into(), upload: None, failure, ..Backup::clone(row) };
    draft.put(failed);
    reconcile(draft, vm);
}

/// Fails all uploads after the cluster's state was restored or recovered. Their snapshots may have been merged in the
/// lost part of the log.
pub(crate) fn fail_uploads(draft: &mut Draft) {
    let uploads = draft.state().uploads().filter_map(|row| row.upload.as_ref());
    for id in uploads.map(|upload| upload.operation).collect::<Vec<_>>() {
        operation::job_failed(draft, id, "the cluster was restored");
    }
}

/// Fails a VM's upload if its snapshot is lost, and releases the snapshots of backups that are not complete.
pub(crate) fn reconcile(draft: &mut Draft, id: VmId) {
    let state = draft.state();
    let Some(vm) = state.vms.get(&id) else { return };
    if let Some(row) = state.upload_of(id)
        && let Some(upload) = &row.upload
        && (vm.deleting || state.snapshot_of_backup(id, row.id()).is_none())
    {
        let reason = if vm.deleting {
            "the VM was deleted".to_owned()
        } else {
            let failure = state.instance_of(id).and_then(|instance| instance.failure.as_deref());
            format!("its snapshot was not taken: {}", failure.unwrap_or("the operation ended"))
        };
        return operation::end(draft, upload.operation, Status::RolledBack, reason);
    }
    snapshot::release_for_backups(draft, id, |state, backup| {
        state.backups.get(&backup).is_some_and(|row| row.upload.is_some() || row.is_complete())
    });
}

impl Operation {
    /// Whether this is a backup whose VM is on a reachable host, which then ends it.
    pub(crate) fn is_upload_in_progress(&self, state: &State) -> bool {
        let Subject::Backup { id, .. } = &self.subject else { return false };
        let instance = state.backups.get(id).and_then(|row| state.instance_of(row.manifest.vm));
        instance.is_some_and(|instance| state.is_reachable(instance))
    }
}

impl State {
    /// The backups that are being uploaded, or wait for it.
    pub fn uploads(&self) -> impl Iterator<Item = &Arc<Backup>> {
        self.indexes.backup_uploads.iter().filter_map(|(_, id)| self.backups.get(id))
    }

    /// The unfinished backup of a VM. There is at most one.
    #[must_use]
    pub fn upload_of(&self, vm: VmId) -> Option<&Arc<Backup>> {
        let mut found = self.indexes.backup_uploads.range((vm, FIRST_ID)..=(vm, LAST_ID));
        self.backups.get(&found.next()?.1)
    }

    /// Returns the uploads that `host` is to run now, oldest first.
    #[must_use]
    pub fn upload_tasks(&self, host: HostId) -> Vec<UploadTask> {
        let runnable = self.uploads().filter_map(|row| {
            let (upload, instance) = (row.upload.as_ref()?, self.instance_of(row.manifest.vm)?);
            let can_run = self.is_reachable(instance)
                && !self.waits_for_prune(upload)
                && self.snapshot_of_backup(row.manifest.vm, row.id())?.taken;
            can_run.then_some((row, upload, instance.host))
        });
        let mut runnable: Vec<_> = runnable.collect();
        runnable.sort_by_key(|(row, ..)| row.manifest.layer);
        let (mut by_host, mut by_store) = (BTreeMap::new(), BTreeMap::new());
        runnable.retain(|(_, upload, at)| {
            let max = self.backup_stores.get(&upload.store).map_or(0, |store| store.max_uploads);
            let (of_host, of_store) = (
                by_host.entry(*at).or_insert(0),
                by_store.entry(upload.store.clone()).or_insert(0),
            );
            let runs = *of_host < limit::UPLOADS_PER_HOST_MAX && (max == 0 || *of_store < max);
            (*of_host, *of_store) = (*of_host + usize::from(runs), *of_store + u32::from(runs));
            runs && *at == host
        });
        let task = |(row, upload, _): (&Arc<Backup>, &Upload, HostId)| {
            let parent = self.parent_of(row.manifest.vm, &upload.store);
            Some(UploadTask { parent, manifest: self.final_manifest(row)?, upload: upload.clone() })
        };
        runnable.into_iter().filter_map(task).collect()
    }

    /// The manifest with all that is known once the snapshot is taken. `None` until then.
    fn final_manifest(&self, backup: &Backup) -> Option<Manifest> {
        let snapshot = self.snapshot_of_backup(backup.manifest.vm, backup.id())?;
        let frozen = snapshot.taken.then_some(snapshot.frozen)?;
        Some(Manifest { frozen, ..Manifest::clone(&backup.manifest) })
    }

    fn snapshot_of_backup(&self, vm: VmId, backup: BackupId) -> Option<&Arc<Snapshot>> {
        self.snapshots_of(vm).find(|row| row.purpose == Some(Purpose::Backup(backup)))
    }

    /// The newest backup in `store` whose snapshot the VM still has. A snapshot from before the cluster was restored may
    /// have been merged, and a released one soon will be.
    fn parent_of(&self, vm: VmId, store: &Name) -> Option<(BackupId, Layer)> {
        let first_layer = Layer::for_revision(Revision::new(self.epoch, 0));
        let kept = self.snapshots_of(vm).filter(|it| it.layer >= first_layer && it.until_ms == 0);
        let parents = kept.filter_map(|snapshot| {
            let backup = self.backups.get(&snapshot.backup()?)?;
            let is_complete = backup.copies.get(store) == Some(&CopyState::Complete);
            is_complete.then_some((backup.id(), snapshot.layer))
        });
        parents.max_by_key(|(_, layer)| *layer)
    }
}

/// Refuses while a backup is being read from the snapshot.
pub(crate) fn ensure_not_uploaded(state: &State, row: &Snapshot) -> Result<(), Rejected> {
    let upload = state.upload_of(row.vm).filter(|backup| row.backup() == Some(backup.id()));
    let Some(backup) = upload else { return Ok(()) };
    let message = format!("backup {} is being read from it; try again later", backup.id());
    Err(Rejected {
        is_background: state.is_uploading_in_background(backup),
        ..Rejected::new(Reason::VmBusy, message)
    })
}
