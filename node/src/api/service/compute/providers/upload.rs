//! Uploads an image's disk to a cloud that accepts files.

use cloud::Content;
use domain::{
    State,
    image::{File, Image},
    provider::Provider,
};
use raft_store::Download;
use tokio::io::{AsyncWriteExt, DuplexStream};

use crate::{api::Api, clouds, sealing::Sealer};

/// Buffer between the node that holds the disk and the upload, bytes.
const BUFFER_BYTES: usize = 1 << 20;

impl Api {
    /// Uploads an image's disk to a region, and returns its name there.
    ///
    /// # Errors
    /// If the provider is on hold or accepts no files, the disk is unavailable, or the upload fails. The error is a
    /// message for the user.
    pub(super) async fn upload_to_cloud(
        &self,
        state: &State,
        provider: &Provider,
        region: &str,
        image: &Image,
    ) -> Result<String, String> {
        let name = &provider.name;
        if provider.is_on_hold(state) {
            return Err(format!(
                "provider {name} is on hold, since the cluster was recovered or restored; make sure that no other \
                 cluster uses the account, then run `novacron provider confirm {name}`"
            ));
        }
        let sealer = Sealer::new(&self.files.authority);
        let cloud = clouds::open(&sealer, state, provider, region)?;
        let images = cloud.images().ok_or_else(|| {
            format!(
                "provider {name} accepts no uploads; create the image there, then run \
                 `novacron provider map-image {name}`"
            )
        })?;
        let disk = image.disk().ok_or_else(|| {
            format!("image {} has no disk, and rented machines boot only from disks", image.name)
        })?;
        let content = self.open_disk(image, disk).await?;
        let uploaded = images.upload(image.name.as_str(), disk, content).await;
        uploaded.map_err(|error| format!("provider {name}: {}", error.message))
    }

    /// Opens a disk for reading: this node's copy, or a stream from another node.
    async fn open_disk(&self, image: &Image, disk: &File) -> Result<Content, String> {
        if let Some(path) = self.images.path(disk.sha256) {
            let file = tokio::fs::File::open(path).await;
            let file = file.map_err(|error| format!("cannot read image {}: {error}", image.name));
            return Ok(Box::pin(file?));
        }
        for holder in &image.holders {
            if let Ok(Some(chunks)) = self.store.fetch(*holder, disk.sha256).await {
                let (reader, writer) = tokio::io::duplex(BUFFER_BYTES);
                tokio::spawn(copy_chunks(chunks, writer));
                return Ok(Box::pin(reader));
            }
        }
        Err(format!("no node that has image {} can be reached; try again later", image.name))
    }
}

/// Copies a file from another node into the upload. If it ends early, so does the upload, and the cloud discards it.
async fn copy_chunks(mut chunks: Download, mut to: DuplexStream) {
    while let Ok(Some(chunk)) = chunks.next().await {
        // The upload has ended.
        if to.write_all(&chunk).await.is_err() {
            return;
        }
    }
}
