//! `image delete`, `retire` and `undelete`.

use anyhow::Result;
use client::v1::{self, images_client::ImagesClient};
use tonic::Code;

use crate::{Session, call, change, confirm::Question, exit::Exit};

pub(super) async fn delete(session: &Session, project: String, name: String) -> Result<()> {
    let text = format!("Delete image {name}?");
    let request =
        v1::DeleteImageRequest { mutation: None, image: name.clone(), project, retire: false };
    let outcome =
        change!(session, ImagesClient, delete_image, request, Question::Ask(&text)).await?;
    session.finish(&format!("image {name} deleted"), Some(outcome)).await
}

pub(super) async fn retire(session: &Session, project: String, name: String) -> Result<()> {
    let owner = Some(&project).filter(|name| !name.is_empty()).or(session.own_project.as_ref());
    let owner = owner.map_or("all projects".to_owned(), |name| format!("project {name}"));
    let text = format!("Delete image {name} of {owner} once nothing needs it?");
    let request = v1::DeleteImageRequest {
        mutation: None,
        image: name.clone(),
        project: project.clone(),
        retire: true,
    };
    let outcome =
        change!(session, ImagesClient, delete_image, request, Question::Ask(&text)).await?;
    session.client.record_revision(outcome.revision);

    let request = v1::GetImageRequest { image: outcome.object.clone(), project, freshness: None };
    let found = call!(session, ImagesClient, get_image, request).await;
    let done = match found {
        Err(error) if error.code() == Some(Code::NotFound) => format!("image {name} deleted"),
        Ok(_) | Err(_) => format!("image {name} retired"),
    };
    session.finish(&done, Some(outcome)).await
}

/// Creates an image from the files of a retired one, which the nodes still have.
pub(super) async fn undelete(
    session: &Session,
    project: String,
    image: String,
    new_name: Option<String>,
) -> Result<()> {
    let request = v1::GetImageRequest { image, project: project.clone(), freshness: None };
    let old = call!(session, ImagesClient, get_image, request).await?;
    if !old.retired {
        let text = format!("image {} is not retired; see `novacron image list`", old.name);
        return Err(Exit::NotFound(text).into());
    }

    // The project may come from the environment, so it applies only to an image that has outlived its own.
    let is_orphan = old.project == format!("deleted-{}", old.id);
    if is_orphan && project.is_empty() {
        let text = format!("the project of image {} is deleted; name another with -p", old.name);
        return Err(Exit::Usage(text).into());
    }

    let name = new_name.unwrap_or(old.name);
    let mut holders = old.holders.into_iter();
    let mut request = v1::CreateImageRequest {
        name: name.clone(),
        project: if is_orphan { project } else { old.project },
        files: old.files,
        origin: old.origin,
        os: old.os,
        ..Default::default()
    };

    // Any holder that is reachable will do.
    loop {
        request.holder = holders.next().unwrap_or_default();
        let created = change!(session, ImagesClient, create_image, request.clone()).await;
        if created.is_ok() || holders.as_slice().is_empty() {
            return session.finish(&format!("image {name} undeleted"), Some(created?)).await;
        }
    }
}
