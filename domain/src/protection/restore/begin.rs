//! Admits restores, and begins those that change an existing VM.

use std::{collections::BTreeMap, sync::Arc};

use super::{Mode, Restore, RestoreRequest, RestoreTarget, new_vm};
use crate::{
    Draft, Revision, State,
    backup::{self, Manifest, VolumeManifest},
    conflicts::Act,
    disk::{Copies, DiskId, Layer},
    host::{Capability, Host},
    id::VmId,
    limit,
    name::Name,
    operation::{self, Kind},
    project,
    reconcile::Effect,
    rejected::{Reason, Rejected, Violation},
    snapshot,
    vm::{self, Vm},
    volume::{self, Attachment, Volume},
};

/// A restore that is being admitted.
pub(super) struct Source<'a> {
    pub(super) request: &'a RestoreRequest,
    pub(super) manifest: &'a Manifest,
    store: Name,
}

impl Source<'_> {
    pub(super) fn restore(&self, mode: Mode, disks: BTreeMap<DiskId, DiskId>) -> Box<Restore> {
        let (operation, backup) = (self.request.operation, self.request.backup);
        let store = self.store.clone();
        Box::new(Restore { operation, backup, store, mode, disks, on_hold: false })
    }
}

pub(super) fn begin(draft: &mut Draft, request: &RestoreRequest) -> Result<(), Rejected> {
    let (row, _) = backup::find_complete(draft.state(), request.backup, request.store.clone())?;
    begin_with(draft, request, &row.manifest)
}

/// Begins a restore whose VM and volumes are as in `manifest`. That must have the backup's disks.
pub(crate) fn begin_with(
    draft: &mut Draft,
    request: &RestoreRequest,
    manifest: &Manifest,
) -> Result<(), Rejected> {
    let (row, store) = backup::find_complete(draft.state(), request.backup, request.store.clone())?;
    check_limits(draft, &manifest.project)?;

    let source = Source { request, manifest, store };
    match &request.target {
        RestoreTarget::NewVm { project, name, spec, start } => {
            new_vm::create(draft, &source, (project.clone(), name.clone()), spec, *start)
        }
        RestoreTarget::InPlace => in_place(draft, &source),
        RestoreTarget::Attach { vm, disks, writable } => {
            attach(draft, &source, *vm, disks, *writable)
        }
        RestoreTarget::Test(options) => {
            backup::begin_test(draft, &row, request.new_vm, options.clone())?;
            new_vm::create_for_test(draft, &source)
        }
    }
}

fn check_limits(draft: &Draft, project: &Name) -> Result<(), Rejected> {
    let (state, what, max) = (draft.state(), "unfinished restores", limit::RESTORES_MAX);
    let restoring = &state.indexes.restoring_vms;
    draft.ensure_below_limit(what, restoring.len(), max)?;
    let own =
        restoring.iter().filter(|id| state.vms.get(*id).is_some_and(|vm| vm.project == *project));
    project::check_count(draft, project, what, own.count(), max)
}

pub(super) fn begin_due_test(draft: &mut Draft, request: &RestoreRequest) -> Result<(), Rejected> {
    if !matches!(request.target, RestoreTarget::Test(_)) {
        return Rejected::check_violations(vec![Violation::new("target", "must be a boot test")]);
    }
    // A refusal can come after some rows were written.
    let before = draft.clone();
    begin(draft, request).or_else(|refusal| {
        *draft = before;
        backup::refuse_test(draft, request.backup, refusal)
    })
}

/// Returns a VM of the backup's project with its host, if the host can write its disks now.
fn find_target(draft: &Draft, source: &Source, id: VmId) -> Result<(Vm, Arc<Host>), Rejected> {
    let state = draft.state();
    let Manifest { project, name, .. } = source.manifest;
    if state.vms.get(&id).is_none_or(|vm| vm.project != *project) {
        let message = match state.vm_named(project, name).filter(|_| id == source.manifest.vm) {
            Some(_) => format!(
                "the backup is of an earlier VM {name}, which was deleted; restore to a new VM instead"
            ),
            None => "the VM does not exist in the backup's project; restore to a new VM instead"
                .to_owned(),
        };
        return Err(Rejected::new(Reason::NotFound, message));
    }
    let vm = vm::find_vm(draft, id, None)?;
    state.ensure_allowed(&vm, Act::Restore)?;
    let is_usable = state.instance_of(id).is_some_and(|instance| {
        state.is_reachable(instance) && instance.phase.has_disks() && instance.changes >= vm.changes
    });
    let Some(host) = state.host_of(&vm).filter(|_| is_usable).cloned() else {
        let message = format!(
            "the disks of VM {} cannot be changed now, it is {}; try again later, or restore to a new VM",
            vm.name,
            state.phase(&vm).as_str()
        );
        let is_background = state.is_changing_disks_in_background(&vm);
        return Err(Rejected { is_background, ..Rejected::new(Reason::VmState, message) });
    };
    host.require(Capability::Backup)?;
    Ok((vm, host))
}

fn in_place(draft: &mut Draft, source: &Source) -> Result<(), Rejected> {
    let manifest = source.manifest;
    let (vm, _) = find_target(draft, source, manifest.vm)?;
    draft.state().ensure_allowed(&vm, Act::RestoreInPlace)?;
    let attached = draft.state().disks_of(&vm).volumes;
    let exists = |disk: &DiskId| match disk {
        DiskId::Root | DiskId::Data(_) => true,
        DiskId::Volume(id) => attached.iter().any(|volume| volume.volume == *id),
    };
    // Restoring only some disks would leave them inconsistent with each other.
    if let Some(missing) = manifest.disks().into_keys().find(|disk| !exists(disk)) {
        let message = format!(
            "VM {} no longer has volume {}; attach it again, or restore to a new VM",
            vm.name,
            manifest.disk_name(missing)
        );
        return Err(Rejected::new(Reason::VmState, message));
    }
    snapshot::ensure_can_take(draft.state(), &vm, false)?;
    let name = snapshot::dated_name(draft, vm.id, "before-restore");
    let disks = manifest.disks().into_keys().map(|disk| (disk, disk)).collect();
    open(draft, &vm, source.restore(Mode::InPlace(name.clone()), disks))?;
    snapshot::put_for_next_change(draft, &vm, name, false, None);
    Ok(())
}

fn attach(
    draft: &mut Draft,
    source: &Source,
    id: VmId,
    wanted: &[DiskId],
    writable: bool,
) -> Result<(), Rejected> {
    let manifest = source.manifest;
    let (vm, host) = find_target(draft, source, id)?;
    let read_only = !writable || draft.state().ensure_allowed(&vm, Act::AttachVolume).is_err();

    let mut disks = manifest.disks();
    if let Some(unknown) = wanted.iter().find(|disk| !disks.contains_key(disk)) {
        let message = format!("the backup has no disk {unknown}; `novacron backup get` lists them");
        return Rejected::check_violations(vec![Violation::new("disks", message)]);
    }
    disks.retain(|disk, _| wanted.is_empty() || wanted.contains(disk));
    let room = limit::VOLUMES_PER_VM_MAX.saturating_sub(draft.state().volumes_of(id).count());
    if disks.is_empty() || disks.len() > room.min(source.request.new_volumes.len()) {
        let (count, name) = (disks.len(), &vm.name);
        let message = match count {
            0 => "the backup has no disks to attach".to_owned(),
            _ => format!("names {count} disks, but VM {name} can take only {room}; choose some"),
        };
        return Rejected::check_violations(vec![Violation::new("disks", message)]);
    }
    let mut targets = BTreeMap::new();
    for ((disk, size_mib), id) in disks.into_iter().zip(source.request.new_volumes.iter().copied())
    {
        let name = format!("{}-{}-backup", manifest.name, manifest.disk_name(disk));
        let name = unused_volume_name(draft.state(), &vm.project, &name);
        let pool = vm.spec.pool.clone();
        let encrypt = match disk {
            DiskId::Root | DiskId::Data(_) => manifest.spec.encrypt,
            DiskId::Volume(id) => manifest.volumes.iter().any(|it| it.id == id && it.encrypt),
        };
        let wanted = VolumeManifest {
            id,
            name,
            size_mib,
            pool,
            delete_with_vm: true,
            encrypt,
            first_id: None,
        };
        let row = create_volume(draft, &vm, wanted, read_only)?;
        let placed = volume::placed_for(draft.state(), &row, &vm, &host)?;
        // The data is the backed-up VM's, so its rules apply too.
        let owner = Vm { name: manifest.name.clone(), spec: manifest.spec.clone(), ..vm.clone() };
        placed
            .place
            .map_or(Ok(()), |place| vm::ensure_disks_allowed(draft.state(), &owner, place))?;
        draft.put(placed);
        targets.insert(DiskId::Volume(id), disk);
    }
    open(draft, &vm, source.restore(Mode::Attach, targets))
}

/// Stores the restore in the VM, and begins its operation.
fn open(draft: &mut Draft, vm: &Vm, restore: Box<Restore>) -> Result<(), Rejected> {
    let id = restore.operation;
    let opened = operation::open(draft, id, Kind::RestoreBackup, vm)?;
    draft.put(Vm { restore: Some(restore), ..vm.clone() });
    draft.add_effect(Effect::BeginOperation(Box::new(opened)));
    draft.reply_operation(id);
    draft.reply_object("vm", vm.id);
    Ok(())
}

/// Creates a volume that is reserved for the VM. The guest gets it when the restore is done.
pub(crate) fn create_volume(
    draft: &mut Draft,
    vm: &Vm,
    VolumeManifest { id, name, size_mib, pool, delete_with_vm, encrypt, first_id }: VolumeManifest,
    read_only: bool,
) -> Result<Volume, Rejected> {
    let since = if read_only { Layer::NEVER } else { Layer::for_revision(draft.revision()) };
    let change = Attachment::AFTER_RESTORE;
    let row = Volume {
        id,
        project: vm.project.clone(),
        name,
        size_mib,
        pool,
        encrypt: encrypt || draft.state().requires_encryption(&vm.project),
        place: None,
        copies: Copies::default(),
        second_copy: None,
        created: false,
        attached: Some(Attachment {
            vm: vm.id,
            since,
            change,
            detach_change: None,
            is_renumbered: false,
        }),
        delete_with_vm,
        read_only,
        deleting: false,
        retention: None,
        project_deleted: false,
        first_id,
        memory_of: None,
        created_wall_ms: draft.wall_ms(),
        revision: Revision::ZERO,
    };
    volume::create(draft, row.clone())?;
    Ok(row)
}

pub(super) fn unused_volume_name(state: &State, project: &Name, wanted: &str) -> Name {
    Name::unused(wanted, |name| state.volume_named(project, name).is_some())
}
