//! Uploads images to glance. Each disk is uploaded once, even with retries and concurrent callers.
//!
//! An image is created with the disk's SHA-256 before its data is uploaded, so every caller finds it. Glance accepts
//! one upload at a time and discards an interrupted one, after which the image can be uploaded again.

use async_trait::async_trait;
use domain::image::File;
use drivers::{DriverError, ErrorKind};
use http::Method;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::json;

use super::{
    OpenStack,
    call::{Call, Service},
    response,
};
use crate::{
    Images,
    http::{Content, Upload},
};

/// The property that OpenStack's own client sets on uploads, so its images are found too.
const SHA256_PROPERTY: &str = "owner_specified.openstack.sha256";

/// Default volume size, GiB. An image may need more.
const VOLUME_GIB: u32 = 20;

/// An image's disk requirements.
#[derive(Deserialize)]
struct Requirements {
    /// GiB.
    #[serde(default)]
    min_disk: u32,
    /// Bytes; not known of every image.
    virtual_size: Option<u64>,
    /// File size, bytes.
    size: Option<u64>,
}

impl Requirements {
    fn volume_gib(&self) -> u32 {
        let bytes = self.virtual_size.max(self.size).unwrap_or_default();
        let gib = u32::try_from(bytes.div_ceil(1 << 30)).unwrap_or(u32::MAX);
        gib.max(self.min_disk).max(VOLUME_GIB)
    }
}

#[derive(Deserialize)]
struct ImageList {
    images: Vec<Image>,
}

#[derive(Deserialize)]
struct Image {
    id: String,
    status: String,
}

#[async_trait]
impl Images for OpenStack {
    async fn upload(
        &self,
        name: &str,
        disk: &File,
        content: Content,
    ) -> Result<String, DriverError> {
        let image = match self.find_image(disk).await? {
            Some(image) => image,
            None => {
                let created = self.create_image(name, disk).await?;
                // Another node may have created one concurrently. Both continue with the older one.
                self.find_image(disk).await?.unwrap_or(created)
            }
        };
        let id = &image.id;
        match image.status.as_str() {
            "active" => {}
            "queued" => self.upload_data(id, disk, content).await?,
            "saving" | "uploading" | "importing" => {
                let message = format!(
                    "the disk is being uploaded already, to image {id}; try again when that has ended"
                );
                return Err(DriverError::new(ErrorKind::Conflict, message));
            }
            status => {
                let message = format!(
                    "the cloud has the disk as image {id}, which is {status}; activate or delete it there"
                );
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
        }
        Ok(image.id)
    }
}

impl OpenStack {
    /// Returns the default volume size for an image, GiB.
    pub(super) async fn volume_gib(&self, image: &str) -> Result<u32, DriverError> {
        let mut cache = self.volume_sizes_gib.lock().await;
        if let Some(gib) = cache.get(image) {
            return Ok(*gib);
        }
        let path = format!("/images/{}", utf8_percent_encode(image, NON_ALPHANUMERIC));
        let required: Requirements = match self.session.get("get-image", Service::Image, path).await
        {
            Err(error) if error.kind == ErrorKind::NotFound => {
                let message =
                    format!("the cloud has no image {image}; map the image to one of its images");
                return Err(DriverError::new(ErrorKind::Permanent, message));
            }
            required => required?,
        };
        let gib = required.volume_gib();
        cache.insert(image.to_owned(), gib);
        Ok(gib)
    }

    /// Finds the project's own image of a disk: an active one if possible, then the oldest. Shared images are ignored,
    /// since any project can claim any hash.
    async fn find_image(&self, disk: &File) -> Result<Option<Image>, DriverError> {
        let owner = self.session.token().await?.project.clone();
        let path =
            format!("/images?owner={owner}&{SHA256_PROPERTY}={}&sort=created_at:asc", disk.sha256);
        let found: ImageList = self.session.get("list-images", Service::Image, path).await?;
        Ok(found.images.into_iter().min_by_key(|image| image.status != "active"))
    }

    async fn create_image(&self, name: &str, disk: &File) -> Result<Image, DriverError> {
        let image = json!({
            "name": name,
            "disk_format": disk.kind.as_str(),
            "container_format": "bare",
            SHA256_PROPERTY: disk.sha256.to_string(),
        });
        let call =
            Call::change("create-image", Service::Image, Method::POST, "/images", Some(image));
        response::parse(&self.session.send(&call).await?, true)
    }

    async fn upload_data(
        &self,
        id: &str,
        disk: &File,
        content: Content,
    ) -> Result<(), DriverError> {
        let path = format!("/images/{id}/file");
        let call = Call::change("upload-image", Service::Image, Method::PUT, &path, None);
        let response = self.session.upload(&call, Upload::new(content, disk.size_bytes)).await?;
        if response.status == 413 {
            let message = "the image is too large for the cloud, or the project's quota for images \
                is reached; ask its operator for more";
            return Err(DriverError::new(ErrorKind::Quota, message));
        }
        response::check_status(response, true).map(drop)
    }
}
