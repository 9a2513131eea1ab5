//! Images.

mod capture;
mod uploads;

pub(crate) use uploads::ChunkedUploads;

use domain::{
    envelope::Command,
    id::{Digest, ImageId, NodeId},
    image::{File, ImageCommand, content},
    name::Name,
};
use proto::{convert, v1, v1::images_server::Images};
use tonic::{Code, Request, Response, Status};

use crate::api::{
    Api, Reply,
    change::new_id,
    errors,
    list::{LazyRow, page},
    visible::CallerView,
};

const MESSAGE: &str = "novacron.v1.Image";

impl Api {
    /// Checks that `holder`, the node to which the files were uploaded, has them, and that each header matches the
    /// declared kind (such as qcow2). Returns the disk's size, MiB.
    async fn check_image_files(&self, holder: &str, files: &[File]) -> Result<u32, Status> {
        let view = self.view(None).await?;
        let node = view.nodes().find(|node| node.name.as_str() == holder);
        // The state machine rejects an unknown holder.
        let Some(node) = node else { return Ok(0) };
        let mut disk_mib = 0;
        // The state machine rejects more than two files.
        for file in files.iter().take(2) {
            let head =
                self.head_for_caller(&view, node.id, file.sha256).await.map_err(|reason| {
                    let message = format!("cannot ask {holder} for {}: {reason}", file.sha256);
                    errors::status(Code::Unavailable, &message, "HOLDER_UNREACHABLE")
                })?;
            let Some(head) = head else {
                let message = format!("{holder} does not hold {}; upload it first", file.sha256);
                return Err(errors::rejected(convert::invalid("holder", message)));
            };
            let size = content::check(file.kind, &head, file.size_bytes);
            disk_mib += size.map_err(|reason| {
                let message = format!("the {} {reason}", file.kind.as_str());
                errors::rejected(convert::invalid("files", message))
            })?;
        }
        Ok(disk_mib)
    }

    /// Like [`Api::read_head`], but `None` if the caller must prove that it uploaded the file, and the node has no
    /// receipt for that.
    async fn head_for_caller(
        &self,
        view: &CallerView,
        node: NodeId,
        file: Digest,
    ) -> Result<Option<Vec<u8>>, String> {
        if let Some(receipt) = view.upload_receipt(file)
            && self.read_head(node, receipt).await?.is_none()
        {
            return Ok(None);
        }
        self.read_head(node, file).await
    }

    /// Reads the first bytes of a file on a node. `None` if the node lacks the file.
    async fn read_head(&self, node: NodeId, file: Digest) -> Result<Option<Vec<u8>>, String> {
        if node == self.store.node() {
            return Ok(self.images.retain(file).and_then(|_| self.images.head(file)));
        }
        let Some(mut chunks) = self.store.fetch(node, file).await? else { return Ok(None) };
        let mut head = Vec::new();
        while head.len() < content::HEAD_BYTES
            && let Some(chunk) = chunks.next().await?
        {
            head.extend_from_slice(&chunk);
        }
        head.truncate(content::HEAD_BYTES);
        Ok(Some(head))
    }
}

/// Strips user, password, query and fragment from an image's origin, which all users can read. A query may hold a
/// signature.
fn without_secrets(origin: &str) -> String {
    let Some((scheme, rest)) = origin.split_once("://") else { return origin.to_owned() };
    let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let host = authority.rsplit_once('@').map_or(authority, |(_, host)| host);
    let path = path.split(['?', '#']).next().unwrap_or_default();
    format!("{scheme}://{host}{path}")
}

/// Returns the list key: shared images first, then each project's. Keys must sort like the rows, or pages would skip
/// images.
fn key(project: Option<&Name>, name: &Name) -> String {
    match project {
        None => name.to_string(),
        // `~` sorts after every name, and NUL before every character of a longer project name.
        Some(project) => format!("~{project}\0{name}"),
    }
}

impl Images for Api {
    async fn create_image(&self, request: Request<v1::CreateImageRequest>) -> Reply {
        let message = request.get_ref();
        let name = convert::name("name", &message.name).map_err(errors::rejected)?;
        let files = message.files.iter().map(convert::image::read_file);
        let files: Vec<_> = files.collect::<Result<_, _>>().map_err(errors::rejected)?;
        let disk_mib = match self.check_image_files(&message.holder, &files).await {
            Ok(disk_mib) => disk_mib,
            Err(refused) => {
                // This may be a retry whose first attempt succeeded while the holder was up.
                return self.previous_response(message).await?.ok_or(refused);
            }
        };
        let id: ImageId = new_id();
        self.change(request, |message, view, _| {
            let holder = view.nodes().find(|node| node.name.as_str() == message.holder);
            Ok(Command::Image(ImageCommand::Create {
                image: id,
                name: name.clone(),
                project: view.scope(&message.project)?.project().cloned(),
                files: files.clone(),
                disk_mib,
                origin: convert::line("origin", without_secrets(&message.origin))?,
                holder: holder.map(|node| node.id),
                os: convert::vm::read_os("os", &message.os)?,
            }))
        })
        .await
    }

    async fn capture_image(
        &self,
        request: Request<v1::CaptureImageRequest>,
    ) -> Reply<capture::Responses> {
        self.begin_capture(request).await
    }

    async fn upload_image_piece(
        &self,
        request: Request<v1::UploadImagePieceRequest>,
    ) -> Reply<v1::UploadImagePieceResponse> {
        self.upload_chunk(request).await
    }

    async fn get_image(&self, request: Request<v1::GetImageRequest>) -> Reply<v1::Image> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        Ok(Response::new(view.show_image(view.image(&message.project, &message.image)?)))
    }

    async fn list_images(
        &self,
        request: Request<v1::ListImagesRequest>,
    ) -> Reply<v1::ListImagesResponse> {
        let message = request.into_inner();
        let view = self.view(message.freshness.as_ref()).await?;
        let rows = view
            .images()
            .map(|row| LazyRow::new(key(row.project.as_ref(), &row.name), || view.show_image(row)));
        let (images, next_page_token) = page(message.page, MESSAGE, "", rows)?;
        let revision = view.revision();
        Ok(Response::new(v1::ListImagesResponse { images, next_page_token, revision }))
    }

    async fn delete_image(&self, request: Request<v1::DeleteImageRequest>) -> Reply {
        self.change(request, |message, view, _| {
            let image = view.image_to_delete(&message.project, &message.image)?.id;
            Ok(Command::Image(if message.retire {
                ImageCommand::Retire { image }
            } else {
                ImageCommand::Delete { image }
            }))
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The state orders images by project and name.
    #[test]
    fn page_keys_sort_like_the_rows() {
        let name = |text: &str| Name::new(text).unwrap();
        let images = [
            (None, "a"),
            (None, "zz"),
            (Some("red"), "debian"),
            (Some("red"), "tiny"),
            (Some("red-2"), "debian"),
            (Some("red2"), "alpine"),
        ];
        let images = images.map(|(project, image)| (project.map(name), name(image)));
        assert!(images.is_sorted());
        let keys = images.map(|(project, image)| key(project.as_ref(), &image));
        assert!(keys.is_sorted(), "{keys:?}");
    }

    #[test]
    fn secrets_are_stripped_from_origins() {
        let table = [
            ("debian.qcow2", "debian.qcow2"),
            ("./a?b@c", "./a?b@c"),
            ("https://host/a.qcow2", "https://host/a.qcow2"),
            ("https://user:pass@host/a.qcow2", "https://host/a.qcow2"),
            ("https://user:p@s@host/a@1.qcow2", "https://host/a@1.qcow2"),
            ("https://host/a.qcow2?signature=x#y", "https://host/a.qcow2"),
        ];
        for (given, expected) in table {
            assert_eq!(without_secrets(given), expected);
        }
    }
}
