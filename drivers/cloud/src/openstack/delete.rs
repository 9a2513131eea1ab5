//! Deletes a server with what was created for it.
//!
//! nova deletes the volume from which a server boots, but ignores a failure to do so. Such a volume has no name and no
//! tag, so its id is read from the server beforehand.

use drivers::{DriverError, ErrorKind};
use serde::Deserialize;

use super::{OpenStack, call::Service};
use crate::Key;

#[derive(Deserialize)]
struct VolumeResponse {
    volume: Volume,
}

#[derive(Deserialize)]
struct Volume {
    status: String,
}

impl OpenStack {
    pub(super) async fn delete_server(&self, key: &Key, id: &str) -> Result<(), DriverError> {
        let volumes: Vec<_> = match self.server(id).await {
            Ok(server) => server.own_volumes().map(|volume| (*key, volume)).collect(),
            Err(error) if error.kind == ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(error),
        };
        let path = format!("/servers/{id}");
        let deleted = self.session.delete("delete-server", Service::Compute, &path).await;
        // After a refusal the server still exists, and its user may detach a volume to keep it.
        if deleted.as_ref().err().is_none_or(|error| error.kind == ErrorKind::Ambiguous) {
            self.deleted_volumes.lock().await.extend(volumes);
        }
        deleted?;
        self.delete_ports(key, Some(id)).await
    }

    /// Deletes the volumes that nova should have deleted with the servers of this key.
    pub(super) async fn delete_volumes(&self, key: &Key) -> Result<(), DriverError> {
        let pending = self.deleted_volumes.lock().await.clone();
        for entry in pending.iter().filter(|(owner, _)| owner == key) {
            match self.delete_volume(&entry.1).await {
                Ok(()) => {}
                Err(error) if error.kind == ErrorKind::NotFound => {}
                // It has snapshots, or the cloud hides cinder. Its VM must not wait for that.
                Err(error) if error.kind.is_permanent() => {
                    tracing::warn!(disk = entry.1, %error, "cannot make sure that the volume of a deleted server is deleted");
                }
                Err(error) => return Err(error),
            }
            self.deleted_volumes.lock().await.remove(entry);
        }
        Ok(())
    }

    async fn delete_volume(&self, id: &str) -> Result<(), DriverError> {
        let path = format!("/volumes/{id}");
        let found: VolumeResponse = self.session.get("get-volume", Service::Volume, &path).await?;
        match found.volume.status.as_str() {
            "available" | "error" => {
                self.session.delete("delete-volume", Service::Volume, &path).await
            }
            "deleting" => Ok(()),
            status => Err(DriverError::new(ErrorKind::Permanent, format!("it is {status}"))),
        }
    }
}
