//! Uploads the disks of an imported VM as images, and creates the VM from them.

use anyhow::Result;
use client::v1::{
    self, images_client::ImagesClient, projects_client::ProjectsClient, vms_client::VmsClient,
};

use super::sanitize_name;
use crate::{
    Session, call, change,
    command::compute::{image, vm},
    exit::Exit,
    output::plain,
    protocol,
    source::Source,
};

/// The boot disk stays an image. The images of the other disks are deleted once the VM has its copies.
pub(super) async fn create(
    session: &Session,
    mut request: v1::CreateVmRequest,
    mut spec: v1::VmSpec,
    sources: Vec<Source>,
) -> Result<()> {
    let (project, name) = (request.project.clone(), request.name.clone());
    let (data, boot): (Vec<_>, Vec<_>) = sources.into_iter().partition(|source| source.is_data);
    if !data.is_empty() {
        session.ensure_protocol("an import of further disks", protocol::ANY_GUEST).await?;
    }
    spec.disks.splice(..0, data.iter().map(|_| v1::Disk { size_mib: 1 }));
    ensure_admitted(session, &project, &name, &spec).await?;
    for source in boot {
        add_image(session, &project, &name, &spec.os, source).await?;
        spec.image.clone_from(&name);
    }
    let (image, mut temporary) = (spec.image.clone(), Vec::new());
    let created = async {
        for ((number, source), disk) in (1..).zip(data).zip(&mut spec.disks) {
            let image = sanitize_name(&format!("disk-{number}-of-{name}"));
            disk.size_mib = add_image(session, &project, &image, "", source).await?;
            temporary.push(image);
        }
        (request.spec, request.disk_images) = (Some(spec), temporary.clone());
        vm::send_create(session, request).await
    };
    let created = created.await;
    for image in temporary {
        let request = v1::DeleteImageRequest {
            mutation: None,
            image: image.clone(),
            project: project.clone(),
            retire: false,
        };
        if change!(session, ImagesClient, delete_image, request).await.is_err() {
            eprintln!("image {image} is a copy of a disk; delete it once the VM is created");
        }
    }
    created.map_err(|error| match error.is::<client::Error>() {
        true => error.context(format!(
            "image {image} is in the cluster; add --image {image} to try again without its upload"
        )),
        false => error,
    })
}

/// Refuses what the cluster would refuse after the upload. The plan stops at the missing image, so it checks no quota.
async fn ensure_admitted(
    session: &Session,
    project: &str,
    name: &str,
    spec: &v1::VmSpec,
) -> Result<()> {
    session.ensure_spec_options(&[spec]).await?;
    let (project, name) = (project.to_owned(), name.to_owned());
    let spec = v1::VmSpec { image: name.clone(), ..spec.clone() };
    let needed = [1, spec.vcpus, spec.memory_mib].map(u64::from);
    let vms = vec![v1::WantedVm { project: project.clone(), name, spec: Some(spec), from: None }];
    let request = v1::PlanVmsRequest { vms, exact: true, ..Default::default() };
    let planned = call!(session, VmsClient, plan_vms, request).await?.vms;
    let violations = planned.iter().flat_map(|row| &row.violations);
    let violations = violations.filter(|it| it.field != "spec.image");
    let mut problems: Vec<String> =
        violations.map(|it| plain(&format!("{}: {}", it.field, it.description))).collect();
    let request = v1::GetProjectRequest { project, freshness: None };
    let found = call!(session, ProjectsClient, get_project, request).await?;
    let (quota, used) = (found.quota.unwrap_or_default(), found.usage.unwrap_or_default());
    let limits = [
        ("VMs", quota.vms, used.vms),
        ("vCPUs", quota.vcpus, used.vcpus),
        ("memory", quota.memory_mib, used.memory_mib),
    ];
    for ((what, limit, used), needed) in limits.into_iter().zip(needed) {
        if limit.is_some_and(|limit| used.saturating_add(needed) > limit) {
            let name = &found.name;
            problems.push(format!(
                "the VM exceeds the quota of {what}; see `novacron project get {name}`"
            ));
        }
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(Exit::Usage(format!("nothing was uploaded: {}", problems.join("\n       "))).into())
}

/// Creates an image from a disk, and returns its size, MiB. Only the VM's project may use it, since it has the VM's data.
async fn add_image(
    session: &Session,
    project: &str,
    name: &str,
    os: &str,
    disk: Source,
) -> Result<u32> {
    session.ensure_project_option(project).await?;
    image::ensure_name_free(session, project, name).await?;
    let [project, name, os, origin] = [project, name, os, &disk.from].map(str::to_owned);
    let get =
        v1::GetImageRequest { image: name.clone(), project: project.clone(), freshness: None };
    let request = v1::CreateImageRequest { project, name, os, origin, ..Default::default() };
    let outcome = image::upload_and_create(session, request, &[disk.fetch(None).await?]).await?;
    session.client.record_revision(outcome.revision);
    Ok(call!(session, ImagesClient, get_image, get).await?.disk_mib)
}
