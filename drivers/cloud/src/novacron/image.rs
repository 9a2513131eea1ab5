//! Uploads images to the other cluster. Each disk is uploaded once, even with retries and concurrent callers.

use async_trait::async_trait;
use client::v1::{self, images_client::ImagesClient};
use domain::image::File;
use drivers::{DriverError, ErrorKind};

use super::{PAGE_SIZE, RemoteCluster, failure::CallKind, peer::image_file};
use crate::{Images, http::Content, part};

/// Bytes per request, slightly below the API's limit.
const CHUNK_BYTES: u64 = 512 << 10;

/// Calls a method of the `Images` service.
macro_rules! images {
    ($self:ident, $method:ident, $request:expr) => {
        $self
            .client()
            .call($request, async |channel, request| {
                ImagesClient::new(channel).$method(request).await
            })
            .await
    };
}

#[async_trait]
impl Images for RemoteCluster {
    async fn upload(
        &self,
        name: &str,
        disk: &File,
        content: Content,
    ) -> Result<String, DriverError> {
        if let Some(image) = self.find_image(disk).await? {
            return Ok(image);
        }
        let holder = self.send_disk(disk, content).await?;
        let remote_name = remote_name(name, disk);
        let request = v1::CreateImageRequest {
            mutation: self.mutation().await?,
            name: remote_name.clone(),
            files: vec![image_file(disk)],
            origin: format!("image {name} of another cluster"),
            holder,
            project: self.project.clone(),
            os: String::new(),
        };
        match self.finish_change(images!(self, create_image, request)).await {
            // Another caller has uploaded it meanwhile.
            Err(error) if error.kind == ErrorKind::Conflict => {
                self.find_image(disk).await?.ok_or(error)
            }
            response => response.map(|_| remote_name),
        }
    }
}

/// Returns the image's name in the other cluster. The hash suffix keeps it from shadowing an image that the project can
/// use.
pub(super) fn remote_name(name: &str, disk: &File) -> String {
    let suffix = format!("-{}", &disk.sha256.to_string()[..8]);
    let name: String = name.chars().take(63 - suffix.len()).collect();
    format!("{name}{suffix}")
}

impl RemoteCluster {
    /// Returns the name of an image that has the disk and that the project's VMs can use.
    async fn find_image(&self, disk: &File) -> Result<Option<String>, DriverError> {
        let sha256 = disk.sha256.to_string();
        let page = v1::Page { page_size: PAGE_SIZE, ..Default::default() };
        let mut request = v1::ListImagesRequest { page: Some(page), freshness: None };
        loop {
            let response = match images!(self, list_images, request.clone()) {
                Ok(response) => response,
                Err(error) => return Err(self.classify(error, CallKind::Read).await),
            };
            let has_disk = |image: &v1::Image| image.files.iter().any(|file| file.sha256 == sha256);
            for image in response.images.into_iter().filter(has_disk) {
                if self.resolves_to(&image).await? {
                    return Ok(Some(image.name));
                }
            }
            if response.next_page_token.is_empty() {
                return Ok(None);
            }
            request.page.get_or_insert_default().page_token = response.next_page_token;
        }
    }

    /// Whether the image's name resolves to this image in the project.
    async fn resolves_to(&self, image: &v1::Image) -> Result<bool, DriverError> {
        let (project, name) = (self.project.clone(), image.name.clone());
        let request = v1::GetImageRequest { image: name, freshness: None, project };
        match images!(self, get_image, request) {
            Ok(found) => Ok(found.id == image.id),
            // The image belongs to another project.
            Err(error) if error.reason() == "NOT_FOUND" => Ok(false),
            Err(error) => Err(self.classify(error, CallKind::Read).await),
        }
    }

    /// Sends a disk in pieces, retrying lost ones. Returns the node that holds it.
    async fn send_disk(&self, disk: &File, mut content: Content) -> Result<String, DriverError> {
        // Starting again under the same id discards an earlier partial upload.
        let upload = disk.sha256.to_string();
        let (mut holder, mut offset) = (String::new(), 0);
        while offset < disk.size_bytes {
            let length = CHUNK_BYTES.min(disk.size_bytes - offset);
            let request = v1::UploadImagePieceRequest {
                upload: upload.clone(),
                size_bytes: disk.size_bytes,
                offset,
                data: part::read_part(&mut content, length).await?,
                holder,
            };
            let stored = match images!(self, upload_image_piece, request) {
                Ok(stored) => stored,
                Err(error) => return Err(self.classify(error, CallKind::Write).await),
            };
            if !stored.sha256.is_empty() {
                return Ok(stored.holder);
            }
            (holder, offset) = (stored.holder, offset + length);
        }
        let message = "the other cluster did not confirm that it has the whole disk; try again";
        Err(DriverError::new(ErrorKind::Protocol, message))
    }
}
