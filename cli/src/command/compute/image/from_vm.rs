//! `image create --from-vm`: reads a snapshot of a VM's root disk, and uploads it.

use anyhow::{Context, Result};
use client::v1::{self, images_client::ImagesClient};
use domain::image::{FileKind, VM_ORIGIN};
use provision::Connection;
use tempfile::NamedTempFile;

use super::{ensure_name_free, upload_and_create};
use crate::{
    Session, call,
    command::compute::{
        snapshot::{self, Temporary},
        vm,
    },
    confirm::Question,
    exit::Exit,
    progress::TransferBar,
    source::{self, Source, foreign},
};

/// Creates the image in the VM's project, since the disk may have that project's data.
pub(super) async fn create(
    session: &Session,
    project: &str,
    name: String,
    vm: &str,
) -> Result<v1::Outcome> {
    let vm = vm::look_up(
        session,
        if project.is_empty() { Connection::project(session) } else { project },
        vm,
    )
    .await?;
    ensure_name_free(session, &vm.project, &name).await?;
    let spec = vm.spec.unwrap_or_default();
    let origin = format!("{VM_ORIGIN}{}", vm.name);
    let request =
        v1::GetImageRequest { image: spec.image, project: vm.project.clone(), freshness: None };
    let base = call!(session, ImagesClient, get_image, request).await;
    let parts = base.map(|image| image.files).ok();
    if parts.iter().flatten().any(|file| file.part == "kernel") {
        return Err(
            Exit::Usage(format!("{origin} boots from a kernel, which is not on its disk")).into()
        );
    }
    let request = v1::CreateImageRequest {
        project: vm.project.clone(),
        name,
        origin: origin.clone(),
        os: spec.os,
        ..Default::default()
    };
    if vm.phase != "stopped" {
        eprintln!(
            "warning: {origin} is {}, so the image has its present host keys and open files",
            vm.phase
        );
    }

    // The disk must not leave its host for an image that the cluster would refuse.
    let check =
        v1::CreateImageRequest { mutation: session.mutation(true).await?, ..request.clone() };
    let checked = call!(session, ImagesClient, create_image, check).await?;
    if session.confirm.is_interactive() {
        session.confirm_change(&checked, Question::IfLosses).await?;
    }
    session.ensure_accepted(&checked.losses)?;

    let snapshot = Temporary::new(&vm.project, &vm.name, "image");
    let (raw, data_bytes) = snapshot.with(session, download(session, &snapshot)).await?;

    // Only the data can tell that a VM is simulated: imported, adopted and installed ones have no image files either.
    if parts.is_some_and(|files| files.is_empty()) && data_bytes == 0 {
        return upload_and_create(session, request, &[]).await;
    }

    let (kind, disk) = source::run_blocking(move |alive| {
        let qcow2 = foreign::shrink(&origin, raw.path(), &|| source::check_cancelled(alive))?;
        Ok(qcow2.map_or((FileKind::Raw, raw), |qcow2| (FileKind::Qcow2, qcow2)))
    })
    .await?;
    let source = Source::new(Some(kind), disk.path().display().to_string());
    upload_and_create(session, request, &[source.fetch(None).await?]).await
}

/// Returns the root disk as a sparse file, and the size of its data.
async fn download(session: &Session, snapshot: &Temporary) -> Result<(NamedTempFile, u64)> {
    let file = NamedTempFile::new().context("cannot create a temporary file")?;
    let unwritable = "cannot store the disk; check that TMPDIR has free space";
    let Temporary { project, vm, name } = snapshot.clone();
    let bar = TransferBar::start(&format!("reading VM {vm}"), None);
    let request = v1::ReadSnapshotRequest { project, vm, snapshot: name, ..Default::default() };

    snapshot::download(session, request, file.as_file(), &bar, unwritable).await?;
    Ok((file, bar.bytes()))
}
