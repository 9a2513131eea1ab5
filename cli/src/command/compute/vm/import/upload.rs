//! Uploads the disks of an imported VM as images, and creates the VM from them.

use std::sync::Arc;

use anyhow::Result;
use client::v1::{self, images_client::ImagesClient};
use tonic::{Code, Status};

use super::{plan::Plan, sanitize_name};
use crate::{
    Session, call, change,
    command::compute::{image, vm},
    source::{check_cancelled, foreign::Disk, run_blocking},
};

/// The name of the image that holds the disk at a position.
fn image_name(vm: &str, position: usize) -> String {
    match position {
        0 => vm.to_owned(),
        _ => sanitize_name(&format!("disk-{position}-of-{vm}")),
    }
}

/// Refuses an import whose images exist. Nothing says that they have these disks' data, so none is used or replaced.
pub(super) async fn ensure_names_free(session: &Session, project: &str, plan: &Plan) -> Result<()> {
    let mut taken = Vec::new();
    for (position, _) in &plan.disks {
        let name = image_name(&plan.name, *position);
        match image::ensure_name_free(session, project, &name).await {
            Err(error) if error.code() == Some(Code::AlreadyExists) => {
                taken.push((*position, name))
            }
            free => free?,
        }
    }

    let remedy = |(position, name): &(usize, String)| match position {
        0 => format!("add --image {name}"),
        _ => format!("run `novacron image delete {name} -p {project}`"),
    };
    let Some((_, first)) = taken.first() else { return Ok(()) };
    let message = format!(
        "image {first} exists already; choose another name with --name, or if an interrupted import has left it, {}",
        taken.iter().map(remedy).collect::<Vec<_>>().join(", and ")
    );
    Err(client::Error::Refused(Box::new(Status::already_exists(message))).into())
}

/// The boot disk stays an image. The images of the other disks are deleted once the VM has its copies.
pub(super) async fn create(
    session: &Session,
    mut request: v1::CreateVmRequest,
    plan: Plan,
) -> Result<()> {
    let Plan { mut spec, disks, .. } = plan;
    let (project, name) = (request.project.clone(), request.name.clone());
    let (data, boot): (Vec<_>, Vec<_>) = disks.into_iter().partition(|(position, _)| *position > 0);

    let uploads_boot_disk = !boot.is_empty();
    for source in boot {
        // 0 keeps the image's size.
        if add_image(session, &project, &name, &spec.os, source).await? == spec.root_disk_mib {
            spec.root_disk_mib = 0;
        }
        spec.image.clone_from(&name);
    }

    let (image, mut temporary) = (spec.image.clone(), Vec::new());
    let created = async {
        for (source, disk) in data.into_iter().zip(&mut spec.disks) {
            let image = image_name(&name, source.0);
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
    created.map_err(|error| match uploads_boot_disk && error.is::<client::Error>() {
        true => error.context(format!(
            "image {image} is in the cluster; add --image {image} to try again without its upload"
        )),
        false => error,
    })
}

/// Creates an image from a disk, and returns its size, MiB. Only the VM's project may use it, since it has the VM's data.
async fn add_image(
    session: &Session,
    project: &str,
    name: &str,
    os: &str,
    (position, disk): (usize, Arc<Disk>),
) -> Result<u32> {
    image::ensure_name_free(session, project, name).await?;
    let [project, name, os, origin] = [project, name, os, &disk.name].map(str::to_owned);
    let get =
        v1::GetImageRequest { image: name.clone(), project: project.clone(), freshness: None };
    let request = v1::CreateImageRequest { project, name, os, origin, ..Default::default() };

    let own = disk.clone();
    let (source, _converted) =
        run_blocking(move |alive| own.to_source(position > 0, &|| check_cancelled(alive))).await?;
    let file = source.fetch(None).await?;
    disk.ensure_unchanged()?;

    let outcome = image::upload_and_create(session, request, &[file]).await?;
    session.client.record_revision(outcome.revision);
    Ok(call!(session, ImagesClient, get_image, get).await?.disk_mib)
}
