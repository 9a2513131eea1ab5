//! Backups of VMs, and their restores.

mod files;
mod statuses;

use domain::{
    backup::{Backup, BackupCommand, Manifest},
    backup_store::StoreCommand,
    envelope::Command,
    rejected::{Reason, Rejected},
    restore::{RestoreCommand, RestoreRequest, RestoreTarget},
    vm::VmSpec,
};
use proto::{convert, v1, v1::vm_backups_server::VmBackups};
use tonic::{Request, Response, Status};

use crate::api::{
    Api, Reply, auth,
    change::new_id,
    errors,
    list::{LazyRow, page_of_many, remaining},
    visible::{CallerView, redact_store_failure},
};

impl VmBackups for Api {
    async fn create_backup(&self, request: Request<v1::CreateBackupRequest>) -> Reply {
        self.change(request, |message, view, operation| {
            Ok(Command::Backup(BackupCommand::Create {
                backup: new_id(),
                vm: view.vm(&message.project, &message.vm)?.id,
                store: convert::optional_name("store", &message.store)?,
                must_freeze: message.must_freeze,
                operations: [operation, new_id()],
            }))
        })
        .await
    }

    async fn get_backup(&self, request: Request<v1::GetBackupRequest>) -> Reply<v1::Backup> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let view = view.omitting_secrets(message.omit_secrets);
        let row = view.backup_or_newest(&message.project, &message.backup)?;
        Ok(Response::new(view.show_backup_with_spec(row)))
    }

    async fn list_backups(
        &self,
        request: Request<v1::ListBackupsRequest>,
    ) -> Reply<v1::ListBackupsResponse> {
        let message = request.into_inner();
        let view = &self.view(message.freshness.as_ref()).await?;
        let vm = &convert::optional_name("vm", &message.vm).map_err(errors::rejected)?;
        let projects = &view.backup_projects(&message.project)?;
        let rows = |after: Option<&str>| {
            let rest = remaining(&Vec::from_iter(projects), after).into_iter();
            rest.flat_map(|(project, first)| view.backups(project, vm.as_ref(), first)).map(|row| {
                let Manifest { project, name, taken_wall_ms, id, .. } = &*row.manifest;
                // The backups of a renamed VM have several names, but are ordered by time alone.
                let name = vm.as_ref().unwrap_or(name);
                let key = format!("{project}\0{name}\0{taken_wall_ms:020}\0{id}");
                LazyRow::new(key, || view.show_backup(row))
            })
        };
        let scope = format!("{}\0{}", message.project, message.vm);
        let (backups, next_page_token) =
            page_of_many(&self.cursors()?, message.page, ("novacron.v1.Backup", &scope), rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListBackupsResponse { backups, next_page_token, revision }))
    }

    async fn list_backup_statuses(
        &self,
        request: Request<v1::ListBackupStatusesRequest>,
    ) -> Reply<v1::ListBackupStatusesResponse> {
        let message = request.into_inner();
        let view = &self.view(message.freshness.as_ref()).await?;
        statuses::list(view, message).map(Response::new)
    }

    async fn restore_backup(&self, request: Request<v1::RestoreBackupRequest>) -> Reply {
        // A VM's name means its newest backup, which an older view may lack.
        let newest = self.view(None).await?;
        let restored = self.change(request, |message, _, _| {
            let row = newest.backup_or_newest(&message.project, &message.backup)?;
            begin_restore(row, &message.store, read_target(&newest, &row.manifest, message)?)
        });
        restored.await.map_err(redact_refusal)
    }

    async fn browse_backup(
        &self,
        request: Request<v1::BackupFilesRequest>,
    ) -> Reply<files::Responses> {
        self.backup_files(request, false).await
    }

    async fn read_backup_file(
        &self,
        request: Request<v1::BackupFilesRequest>,
    ) -> Reply<files::Responses> {
        self.backup_files(request, true).await
    }

    async fn test_backup(&self, request: Request<v1::TestBackupRequest>) -> Reply {
        let newest = self.view(None).await?;
        let begun = self.change(request, |message, _, _| {
            let row = newest.backup_or_newest(&message.project, &message.backup)?;
            let (text, timeout_s) = (&message.console_text, message.timeout_seconds);
            let options = convert::backup::read_test(text, timeout_s, &newest.test_options(row));
            begin_restore(row, &message.store, RestoreTarget::Test(options))
        });
        begun.await.map_err(redact_refusal)
    }

    async fn protect_backup(&self, request: Request<v1::ProtectBackupRequest>) -> Reply {
        let changed = self.change(request, |message, view, _| {
            let backup = view.backup(&message.project, &message.backup)?.id();
            Ok(Command::Backup(BackupCommand::Protect { backup, protected: message.protected }))
        });
        changed.await.map_err(redact_refusal)
    }

    async fn delete_backup(&self, request: Request<v1::DeleteBackupRequest>) -> Reply {
        self.change(request, |message, view, _| {
            if let Some((store, backup)) = view.cluster_backup(&message.backup) {
                return Ok(Command::BackupStore(StoreCommand::DeleteClusterBackup {
                    store,
                    backup,
                }));
            }
            let backup = view.backup(&message.project, &message.backup)?.id();
            Ok(Command::Backup(BackupCommand::Delete { backup }))
        })
        .await
    }
}

fn begin_restore(row: &Backup, store: &str, target: RestoreTarget) -> Result<Command, Rejected> {
    let store = convert::optional_name("store", store)?;
    let request = RestoreRequest::new(row.id(), store, target, uuid::Uuid::now_v7);
    Ok(Command::Restore(RestoreCommand::Begin(Box::new(request))))
}

fn read_target(
    view: &CallerView,
    manifest: &Manifest,
    message: &v1::RestoreBackupRequest,
) -> Result<RestoreTarget, Rejected> {
    match (&message.new_vm, message.in_place, &message.attach) {
        (Some(new_vm), false, None) => read_new_vm(view, manifest, new_vm),
        (None, true, None) if manifest.disks().is_empty() && !manifest.skipped.is_empty() => {
            let problem =
                "has no data, since its policy has skipped every disk; name an older backup";
            Err(convert::invalid("backup", problem))
        }
        (None, true, None) => Ok(RestoreTarget::InPlace),
        (None, false, Some(attach)) => Ok(RestoreTarget::Attach {
            vm: view.vm(&message.project, &attach.vm)?.id,
            disks: convert::backup::read_disks(manifest, &attach.disks)?,
            writable: attach.prefer_writable,
        }),
        _ => Err(convert::invalid("new_vm", "give exactly one of new_vm, in_place and attach")),
    }
}

fn read_new_vm(
    view: &CallerView,
    manifest: &Manifest,
    wanted: &v1::RestoreToNewVm,
) -> Result<RestoreTarget, Rejected> {
    let project = match wanted.project.as_str() {
        "" => manifest.project.clone(),
        text => view.project(text)?,
    };
    let name = convert::optional_name("new_vm.name", &wanted.name)?;
    let spec = match wanted.spec.clone() {
        _ if !wanted.on_network.is_empty() => spec_on_network(manifest, wanted)?,
        None => {
            let mut spec = manifest.spec_for_restore(wanted.network);
            if project != manifest.project || has_original_or_heir(view, manifest) {
                spec.remove_unique_addresses();
            }
            spec
        }
        Some(mut spec) => {
            convert::vm::keep_hardware(&mut spec, &manifest.spec);
            let image = manifest.spec.image.to_string();
            let mut spec = view.read_spec(Some(v1::VmSpec { image, ..spec }))?;
            crate::api::cloud_init::check(&spec, Some(&manifest.spec))?;
            // The new VM has the original's data, so the original's rules for places apply.
            spec.placement.inherit_demands(&manifest.spec.placement);
            spec
        }
    };
    let name = name.unwrap_or_else(|| manifest.name.clone());
    Ok(RestoreTarget::NewVm { project, name, spec: spec.into(), start: !wanted.stopped })
}

/// Whether the original still exists, or another restore of it has taken its addresses.
fn has_original_or_heir(view: &CallerView, manifest: &Manifest) -> bool {
    view.vms_from(&manifest.project, None)
        .any(|vm| vm.id == manifest.vm || vm.macs.iter().any(|mac| manifest.macs.contains(mac)))
}

/// The backup's spec with all NICs on the chosen network.
fn spec_on_network(manifest: &Manifest, wanted: &v1::RestoreToNewVm) -> Result<VmSpec, Rejected> {
    const FIELD: &str = "new_vm.on_network";
    if wanted.network || wanted.spec.is_some() {
        return Err(convert::invalid(FIELD, "conflicts with network and spec; use one of them"));
    }
    let network = convert::vm::read_network(FIELD, &wanted.on_network)?;
    let mut spec = manifest.spec_for_restore(true);
    spec.remove_unique_addresses();
    spec.nics.iter_mut().for_each(|nic| nic.network = network.clone());
    Ok(spec)
}

/// Redacts a refusal for a project's member. The state machine quotes the reason why a backup has failed.
fn redact_refusal(status: Status) -> Status {
    let is_cluster_role = auth::caller().is_ok_and(|caller| caller.rights.scope.is_cluster());
    match redact_store_failure(status.message()).filter(|_| !is_cluster_role) {
        Some(message) => errors::rejected(Rejected::new(Reason::BackupState, message)),
        None => status,
    }
}
