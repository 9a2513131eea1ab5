//! Uploads images to Azure. Each disk is uploaded once, even with retries and concurrent callers.
//!
//! ```text
//!  create upload disk ─► get write URL ─► write parts ─► revoke URL ─► create image ─► delete disk
//! ```
//!
//! Disk and image are named after the content's hash. If the image exists, the upload is done. If only the disk exists,
//! the upload starts over, so of two concurrent uploads the second one wins.

use std::time::Duration;

use async_trait::async_trait;
use backon::{BackoffBuilder, ExponentialBuilder};
use domain::{
    image::{File, FileKind},
    limit::UPLOAD_BYTES_PER_S_MIN,
};
use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, Chain};

use super::{Azure, COMPUTE_API, DISKS_API, machine::Resource, response, session::Call, vhd};
use crate::{Images, Secret, http::Content, part};

/// Azure's limit for one write.
const PART_BYTES: u64 = 4 << 20;
/// Size of the boot sector, and of the BIOS boot code at its start.
const SECTOR_BYTES: u64 = 512;
const BOOT_CODE_BYTES: usize = 440;
/// Timeout for creating a disk or an image.
const TIMEOUT: Duration = Duration::from_secs(900);
/// The tag with the name that the image has in the cluster.
const IMAGE_NAME_TAG: &str = "novacron-image";

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Provisioning {
    provisioning_state: String,
}

#[derive(Deserialize)]
struct Access {
    #[serde(rename = "accessSAS")]
    url: String,
}

/// A disk's content, with the sector that was already read put back in front.
type Bytes = Chain<std::io::Cursor<Vec<u8>>, Content>;

#[async_trait]
impl Images for Azure {
    async fn upload(
        &self,
        name: &str,
        disk: &File,
        content: Content,
    ) -> Result<String, DriverError> {
        if disk.kind != FileKind::Raw {
            let message = "Azure takes only disks in raw format; convert it with `qemu-img convert -O raw`, create an image of \
                           the result with `novacron image create NAME --raw FILE`, and upload that one";
            return Err(DriverError::new(ErrorKind::Permanent, message));
        }
        let resource_name = format!("novacron-{}-{}", self.region, &disk.sha256.to_string()[..16]);
        let compute = format!("{}/providers/Microsoft.Compute", self.group().await?);
        let (image, upload_disk) = (
            format!("{compute}/images/{resource_name}"),
            format!("{compute}/disks/{resource_name}"),
        );
        if self.image_exists(&image).await? {
            return Ok(image);
        }
        self.delete_upload_disk(&upload_disk).await?;
        let created = self.create_image(name, &image, &upload_disk, disk, content).await;
        if let Err(error) = self.delete_upload_disk(&upload_disk).await {
            tracing::warn!(disk = upload_disk, %error, "cannot delete the disk of an upload; delete it in Azure");
        }
        created.map(|()| image)
    }
}

impl Azure {
    async fn image_exists(&self, image: &str) -> Result<bool, DriverError> {
        let path = format!("{image}?api-version={COMPUTE_API}");
        match self.session.get::<Resource<Provisioning>>("get-image", path).await {
            Err(error) if error.kind == ErrorKind::NotFound => Ok(false),
            response => Ok(response?.properties.provisioning_state == "Succeeded"),
        }
    }

    /// Deletes an upload's disk, even while another caller writes to it.
    async fn delete_upload_disk(&self, disk: &str) -> Result<(), DriverError> {
        match self.revoke_access(disk).await {
            Err(error) if error.kind == ErrorKind::NotFound => return Ok(()),
            // If this error matters, the deletion fails too.
            Ok(()) | Err(_) => {}
        }
        let path = format!("{disk}?api-version={DISKS_API}");
        self.send_and_wait(Call::change("delete-resource", Method::DELETE, path)).await
    }

    async fn create_image(
        &self,
        name: &str,
        image: &str,
        upload_disk: &str,
        disk: &File,
        mut content: Content,
    ) -> Result<(), DriverError> {
        let head = part::read_part(&mut content, SECTOR_BYTES).await?;
        // An image with BIOS boot code may also support UEFI; one without it needs UEFI.
        let boots_with_bios = head[..BOOT_CODE_BYTES].iter().any(|byte| *byte != 0);
        let generation = if boots_with_bios { "V1" } else { "V2" };
        let size_bytes = vhd::size(disk.size_bytes) + vhd::FOOTER_BYTES;
        let properties = json!({
            "osType": "Linux",
            "hyperVGeneration": generation,
            "creationData": { "createOption": "Upload", "uploadSizeBytes": size_bytes },
        });
        let body = |properties: Value| json!({ "location": self.region, "tags": { IMAGE_NAME_TAG: name }, "properties": properties });
        self.put("create-disk", format!("{upload_disk}?api-version={DISKS_API}"), body(properties))
            .await?;
        let url = self.grant_access(upload_disk, size_bytes).await?;
        self.write_disk(&url, disk, std::io::Cursor::new(head).chain(content)).await?;
        self.revoke_access(upload_disk).await?;
        let os_disk = json!({
            "osType": "Linux", "osState": "Generalized", "managedDisk": { "id": upload_disk },
        });
        let properties = json!({
            "hyperVGeneration": generation, "storageProfile": { "osDisk": os_disk },
        });
        self.put("create-image", format!("{image}?api-version={COMPUTE_API}"), body(properties))
            .await
    }

    async fn put(&self, name: &'static str, path: String, body: Value) -> Result<(), DriverError> {
        self.send_and_wait(Call { body: Some(body), ..Call::change(name, Method::PUT, path) }).await
    }

    /// Requests a write URL that is valid for as long as the upload may take.
    async fn grant_access(&self, disk: &str, size_bytes: u64) -> Result<Secret, DriverError> {
        let seconds = TIMEOUT.as_secs() + size_bytes / UPLOAD_BYTES_PER_S_MIN;
        let path = format!("{disk}/beginGetAccess?api-version={DISKS_API}");
        let body = json!({ "access": "Write", "durationInSeconds": seconds });
        let call = Call { body: Some(body), ..Call::change("open-disk", Method::POST, path) };
        let response = self.session.send(&call).await?;
        let access: Access = response::parse(&self.session.fetch_result(response, TIMEOUT).await?)?;
        Ok(Secret::new(access.url))
    }

    /// Revokes the write URL, which makes the disk usable.
    async fn revoke_access(&self, disk: &str) -> Result<(), DriverError> {
        let path = format!("{disk}/endGetAccess?api-version={DISKS_API}");
        self.send_and_wait(Call::change("close-disk", Method::POST, path)).await
    }

    /// Writes a disk and its VHD footer, skipping parts that are all zeros.
    async fn write_disk(
        &self,
        url: &Secret,
        disk: &File,
        mut bytes: Bytes,
    ) -> Result<(), DriverError> {
        let mut offset = 0;
        while offset < disk.size_bytes {
            let length = PART_BYTES.min(disk.size_bytes - offset);
            let mut part = part::read_part(&mut bytes, length).await?;
            part.resize(part.len().next_multiple_of(512), 0);
            if part.iter().any(|byte| *byte != 0) {
                self.write_part(url, offset, &part).await?;
            }
            offset += length;
        }
        let id = disk.sha256.as_bytes().first_chunk().copied().unwrap_or_default();
        let size = vhd::size(disk.size_bytes);
        self.write_part(url, size, &vhd::footer(size, id)).await
    }

    /// Writes one part, with retries. That is safe because the bytes are the same.
    async fn write_part(&self, url: &Secret, offset: u64, part: &[u8]) -> Result<(), DriverError> {
        let delays = ExponentialBuilder::default().with_max_times(5).with_jitter().build();
        for delay in delays {
            match self.session.write_signed(url, offset, part).await {
                Err(error) if is_retryable(error.kind) => tokio::time::sleep(delay).await,
                response => return response,
            }
        }
        self.session.write_signed(url, offset, part).await
    }

    /// Sends a change and waits until it has finished.
    async fn send_and_wait(&self, call: Call) -> Result<(), DriverError> {
        self.session.finish(self.session.send(&call).await?, TIMEOUT).await.map(drop)
    }
}

fn is_retryable(kind: ErrorKind) -> bool {
    matches!(kind, ErrorKind::Transient | ErrorKind::Ambiguous | ErrorKind::Throttled)
}
