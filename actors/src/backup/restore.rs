//! Writes a backup to the disks of a VM, and first its image to the node if that is missing.

use std::{io, path::Path};

use backup_job::{Output, Task};
use domain::{
    Fence, State,
    envelope::Command,
    id::OperationId,
    image::{File, ImageCommand, content},
    restore::{Mode, Restore, RestoreCommand, RestoreTask},
    setting::Key,
};
use tokio::io::AsyncReadExt;

use super::{
    FIRMWARE_DIRECTORY, JobContext,
    attempts::{Setback, Tracker},
    disk_files, image_path, unexpected_output,
};
use crate::{
    backup_program::{permanent, transient},
    context::LocalHost,
    disk,
    files::IncomingFile,
    host::{launch_spec, while_advancing},
};

fn find_task(state: &State, host: &LocalHost, operation: OperationId) -> Option<RestoreTask> {
    state.restore_tasks(host.id).into_iter().find(|task| task.restore.operation == operation)
}

/// Makes one attempt to write the disks, and returns its report.
pub(super) async fn restore(
    context: &JobContext,
    host: &LocalHost,
    operation: OperationId,
    fence: Fence,
    tracker: &Tracker,
) -> Result<Command, Setback> {
    let view = context.newest().await?;
    let state = &view.state;
    let task = find_task(state, host, operation).filter(|it| it.fence == fence && !it.needs_image);
    let RestoreTask { vm, restore, .. } = task.ok_or(Setback::Obsolete)?;
    let launch = state.instance_of(vm).and_then(|instance| launch_spec(state, instance));
    let (mut launch, row) = launch
        .zip(state.vms.get(&vm))
        .ok_or_else(|| permanent("the VM's image no longer exists"))?;
    launch.disks = state.disks_to_restore(row);
    launch.image_paths = context.images.paths(&launch.image).unwrap_or_default();

    let wanted: Vec<_> = restore.disks.keys().copied().collect();
    let call = host.driver.backup()?.restore_files(&launch, &wanted);
    let targets =
        while_advancing(&*host.driver, vm, call, |awaited| tracker.show_wait(awaited)).await;
    let targets = targets.map_err(|error| context.driver_setback(state, vm, error))?;
    let disks = disk_files(state, host.id, restore.disks.clone(), targets.disks)?;
    // A VM to which the disks are only attached keeps its own firmware.
    let firmware = targets.firmware_directory.filter(|_| restore.mode != Mode::Attach);
    let files =
        firmware.map(|target| (FIRMWARE_DIRECTORY.to_owned(), target)).into_iter().collect();
    let task = Task::Restore { backup: restore.backup.to_string(), disks, files };
    if context.run(state, &restore.store, task, 0, tracker).await? != Output::Done {
        return Err(unexpected_output().into());
    }
    Ok(Command::Restore(RestoreCommand::Done { vm, operation, fence }))
}

/// Makes one attempt to get the files of the VM's image from the backup, and returns its report.
pub(super) async fn extract_image(
    context: &JobContext,
    host: &LocalHost,
    operation: OperationId,
    tracker: &Tracker,
) -> Result<Command, Setback> {
    let view = context.newest().await?;
    let state = &view.state;
    let task = find_task(state, host, operation).filter(|task| task.needs_image);
    let RestoreTask { vm, restore, .. } = task.ok_or(Setback::Obsolete)?;
    let image = state.vms.get(&vm).and_then(|vm| state.images.get(&vm.image));
    let image = image.ok_or(Setback::Obsolete)?;
    for file in &image.files {
        if context.images.retain(file.sha256).is_none() {
            extract(context, state, &restore, file, tracker).await?;
        }
        // Any holder of the store's password can write a backup, and a qcow2 file can refer to files on the host.
        let head = context.images.head(file.sha256);
        let head = head.ok_or_else(|| transient(format!("cannot read image {}", image.name)))?;
        check_content(file, &head)?;
    }
    Ok(Command::Image(ImageCommand::Held { image: image.id }))
}

fn check_content(file: &File, head: &[u8]) -> Result<(), Setback> {
    content::check(file.kind, head, file.size_bytes).map(drop).map_err(|reason| {
        permanent(format!("the {} of the backup's image {reason}", file.kind.as_str())).into()
    })
}

/// Extracts a file to a temporary directory, from which the node receives it like an upload.
async fn extract(
    context: &JobContext,
    state: &State,
    restore: &Restore,
    file: &File,
    tracker: &Tracker,
) -> Result<(), Setback> {
    let full_percent = state.setting(Key::DiskFullPercent);
    let directory = context.program.temporary_directory().await?;
    let (needed_bytes, percent_max) =
        (file.size_bytes.saturating_mul(2), u8::try_from(full_percent).unwrap_or(100));
    if !disk::has_free_space(directory.path(), needed_bytes, percent_max) {
        return Err(Setback::Failed(transient(format!(
            "extracting the image needs {needed_bytes} bytes, which would fill the node's disk beyond \
             {percent_max} %; delete images or VMs, or enlarge the disk"
        ))));
    }
    let mut incoming =
        context.images.receive(full_percent, Some(file.sha256), file.size_bytes).await?;
    let extracted = directory.path().join("image");
    let files = [(image_path(file.sha256), extracted.clone())].into();
    let task = Task::Restore { backup: restore.backup.to_string(), disks: [].into(), files };
    context.run(state, &restore.store, task, 0, tracker).await?;
    // The content is checked before the file gets its name, since other tasks then report that this node holds it.
    check_content(file, &copy(&extracted, &mut incoming).await?)?;
    incoming.finish().await?;
    Ok(())
}

/// Copies a file, and returns its first [`content::HEAD_BYTES`].
async fn copy(source: &Path, target: &mut IncomingFile) -> Result<Vec<u8>, Setback> {
    let unreadable =
        |error: io::Error| transient(format!("cannot read {}: {error}", source.display()));
    let mut file = tokio::fs::File::open(source).await.map_err(unreadable)?;
    let (mut head, mut chunk) = (Vec::new(), vec![0; 1 << 20]);
    loop {
        let count = file.read(&mut chunk).await.map_err(unreadable)?;
        if count == 0 {
            return Ok(head);
        }
        head.extend_from_slice(&chunk[..count.min(content::HEAD_BYTES - head.len())]);
        target.write(&chunk[..count]).await?;
    }
}
