//! Deletes what a check has created, and what checks that were killed have left.
//!
//! The names are the only record: each begins with that of its check, which has the check's end.

use client::v1::{
    self, images_client::ImagesClient, operations_client::OperationsClient,
    projects_client::ProjectsClient, vm_backups_client::VmBackupsClient, vms_client::VmsClient,
    volumes_client::VolumesClient,
};
use jiff::Timestamp;
use tonic::Code;

use super::calls::{Calls, PROJECT, StepResult, apply};
use crate::{all_pages, call, wait::Wait, when};

pub(super) const REMEDY: &str =
    "the cluster deletes the VMs when they expire, and a check after that deletes the rest";

/// Returns a name for a check that ends at this time.
pub(super) fn name_check(end: Timestamp) -> String {
    format!("check-{}-{:06}", end.as_second(), Timestamp::now().subsec_microsecond())
}

fn end_of_check(name: &str) -> Option<Timestamp> {
    let (end, rest) = name.strip_prefix("check-")?.split_once('-')?;
    rest.get(..6)?.parse::<u32>().ok()?;
    Timestamp::from_second(end.parse().ok()?).ok()
}

/// Tries each deletion, and returns the first failure.
pub(super) async fn run(calls: &Calls<'_>, check: &str) -> StepResult {
    delete_all(calls, check).await.map_err(|failure| failure.with_remedy(REMEDY))?;
    Ok("all that the check has created is deleted".to_owned())
}

async fn delete_all(calls: &Calls<'_>, check: &str) -> StepResult<()> {
    let session = calls.session;
    let project = || PROJECT.to_owned();

    let request = v1::GetProjectRequest { project: project(), freshness: None };
    if call!(session, ProjectsClient, get_project, request)
        .await
        .is_err_and(|error| error.code() == Some(Code::NotFound))
    {
        return Ok(());
    }

    let now = when::cluster_time(session).await?;
    let is_left =
        |name: &str| name.starts_with(check) || end_of_check(name).is_some_and(|end| end < now);
    let mut results = Vec::new();

    let request = v1::ListVmsRequest { project: project(), ..Default::default() };
    let (vms, _) = all_pages!(session, VmsClient, list_vms, request, vms);
    for vm in vms.into_iter().filter(|vm| is_left(&vm.name)) {
        results.push(delete_vm(calls, vm).await);
    }

    let request = v1::ListVolumesRequest { project: project(), ..Default::default() };
    let (volumes, _) = all_pages!(session, VolumesClient, list_volumes, request, volumes);
    for volume in volumes.into_iter().filter(|volume| is_left(&volume.name)) {
        let request = v1::DeleteVolumeRequest {
            project: project(),
            volume: volume.id,
            now: true,
            ..Default::default()
        };
        results.push(apply!(calls, VolumesClient, delete_volume, request).await);
    }

    let request = v1::ListBackupsRequest { project: project(), ..Default::default() };
    let (backups, _) = all_pages!(session, VmBackupsClient, list_backups, request, backups);
    for backup in
        backups.into_iter().filter(|backup| is_left(&backup.vm) && backup.state != "deleting")
    {
        let request =
            v1::DeleteBackupRequest { mutation: None, project: project(), backup: backup.id };
        results.push(apply!(calls, VmBackupsClient, delete_backup, request).await);
    }

    // A VM that has expired is kept for a day, and needs its image for that long.
    let (images, _) =
        all_pages!(session, ImagesClient, list_images, v1::ListImagesRequest::default(), images);
    for image in images
        .into_iter()
        .filter(|image| image.project == PROJECT && is_left(&image.name) && !image.retired)
    {
        let retire = !image.name.starts_with(check);
        let request =
            v1::DeleteImageRequest { mutation: None, project: project(), image: image.id, retire };
        results.push(apply!(calls, ImagesClient, delete_image, request).await);
    }

    results.into_iter().try_for_each(|result| result.map(drop))
}

async fn delete_vm(calls: &Calls<'_>, vm: v1::Vm) -> StepResult<v1::Outcome> {
    // An interrupted step may still run. If it cannot be cancelled any more, it is about to end.
    if !vm.operation.is_empty() && vm.phase != "deleting" {
        let request =
            v1::CancelOperationRequest { mutation: None, operation: vm.operation.clone() };
        _ = apply!(calls, OperationsClient, cancel_operation, request).await;
        _ = calls.session.client.wait(&vm.operation, calls.session.timeout, |_| {}).await;
    }

    let request = v1::DeleteVmRequest {
        project: vm.project,
        vm: vm.id.clone(),
        now: true,
        ..Default::default()
    };
    let deleted = apply!(calls, VmsClient, delete_vm, request).await;

    // A cancelled creation deletes its VM, and the request above is then refused.
    let wait = Wait::start(calls.session.timeout);
    loop {
        match calls.get_vm(&vm.id).await {
            Err(error) if error.code() == Some(Code::NotFound) => return Ok(v1::Outcome::default()),
            Ok(vm) if vm.phase == "deleting" && wait.pause().await => {}
            Ok(_) | Err(_) => return deleted,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_names_of_checks_have_an_end() {
        let end = Timestamp::from_second(1_800_000_000).unwrap();
        for name in [name_check(end), name_check(end) + "-copy"] {
            assert_eq!(end_of_check(&name), Some(end));
        }
        for name in ["canary", "check-1", "check-1-2", "check-2027-01-09", "check-host-123456"] {
            assert_eq!(end_of_check(name), None, "{name}");
        }
    }
}
