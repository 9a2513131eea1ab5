//! Uploads the snapshot of a VM to a store.

use backup_job::{Kind, Output, Save, SourceDisk, Task};
use domain::{
    backup::{BackupCommand, UploadTask},
    envelope::Command,
    id::OperationId,
};
use drivers::SnapshotFile;

use super::{
    FIRMWARE_DIRECTORY, JobContext,
    attempts::{Setback, Tracker},
    disk_files, image_files, unexpected_output,
};
use crate::{
    backup_program::permanent,
    context::LocalHost,
    host::{launch_spec, while_advancing},
};

/// Makes one attempt, and returns its report.
pub(super) async fn upload(
    context: &JobContext,
    host: &LocalHost,
    operation: OperationId,
    tracker: &Tracker,
) -> Result<Command, Setback> {
    let view = context.newest().await?;
    let state = &view.state;
    let task = state.upload_tasks(host.id).into_iter().find(|it| it.upload.operation == operation);
    let UploadTask { manifest, upload, parent } = task.ok_or(Setback::Obsolete)?;
    let launch = state.instance_of(manifest.vm).and_then(|instance| launch_spec(state, instance));
    let mut launch = launch.ok_or_else(|| permanent("the VM's image no longer exists"))?;
    context.images.fetch_all(&context.store, &launch.image).await?;
    launch.image_paths = context.images.paths(&launch.image).unwrap_or_default();

    let since = parent.map(|(_, layer)| layer);
    let call = host.driver.backup()?.snapshot_files(&launch, manifest.layer, since);
    let snapshot =
        while_advancing(&*host.driver, launch.vm, call, |awaited| tracker.show_wait(awaited));
    let snapshot =
        snapshot.await.map_err(|error| context.driver_setback(state, launch.vm, error))?;
    let wanted = manifest.disks().into_keys().map(|disk| (disk, disk));
    let disks = disk_files(state, host.id, wanted, snapshot.disks)?.into_iter();
    let disks = disks
        .map(|(name, SnapshotFile { file, changed_from, changed })| {
            (name, SourceDisk { file, changed_from, changed })
        })
        .collect();
    let mut files = image_files(&context.images, &manifest.image.files)?;
    for (path, file) in snapshot.firmware {
        files.insert(format!("{FIRMWARE_DIRECTORY}{path}"), file);
    }
    let save = Task::Save(Box::new(Save {
        backup: manifest.id.to_string(),
        kind: Kind::Vm,
        name: format!("{}/{}", manifest.project, manifest.name),
        taken_wall_ms: manifest.taken_wall_ms,
        manifest: serde_json::to_string(&manifest)
            .map_err(|error| permanent(format!("cannot encode the manifest: {error}")))?,
        parent: parent.map(|(backup, _)| backup.to_string()),
        disks,
        files,
    }));
    let output = context.run(state, &upload.store, save, upload.bandwidth_mib_s, tracker).await?;
    let Output::Saved { read_bytes, added_bytes } = output else {
        return Err(unexpected_output().into());
    };
    Ok(Command::Backup(BackupCommand::Uploaded { backup: manifest.id, read_bytes, added_bytes }))
}
