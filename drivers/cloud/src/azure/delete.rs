//! Deletes machines and their attached resources.

use drivers::{DriverError, ErrorKind};
use http::Method;

use super::{Azure, COMPUTE_API, DISKS_API, NETWORK_API, session::Call};
use crate::{Cloud, Key, adoption::is_adopted};

/// Whether a resource id names a machine rather than an attached resource.
pub(super) fn is_machine(id: &str) -> bool {
    id.contains("/virtualmachines/")
}

/// Returns the API version for a resource id.
pub(super) fn api_version(id: &str) -> &'static str {
    if id.contains("/microsoft.network/") {
        NETWORK_API
    } else if id.contains("/disks/") {
        DISKS_API
    } else {
        COMPUTE_API
    }
}

impl Azure {
    /// Deletes the resource `id`, or without it everything under the key.
    pub(super) async fn delete_all(&self, key: &Key, id: Option<&str>) -> Result<(), DriverError> {
        let ids = match id {
            Some(id) => vec![id.to_owned()],
            None => {
                let machines = self.machines().await?.into_iter();
                machines.filter(|it| it.key.as_ref() == Some(key)).map(|it| it.id).collect()
            }
        };
        for id in ids {
            if self.delete_resource(key, &id).await? {
                self.delete_leftovers(key).await?;
            }
        }
        Ok(())
    }

    /// Deletes one resource. Returns whether the deletion has finished.
    async fn delete_resource(&self, key: &Key, id: &str) -> Result<bool, DriverError> {
        // Force the deletion of a rented machine, since its disk is deleted too. An adopted one may have disks that
        // stay, so its guest must shut down.
        let force = match is_machine(id) && !is_adopted(key.vm) {
            true => "&forceDeletion=true",
            false => "",
        };
        let path = format!("{id}?api-version={}{force}", api_version(id));
        match self.session.send(&Call::change("delete-resource", Method::DELETE, path)).await {
            Err(error) if error.kind == ErrorKind::NotFound => Ok(true),
            response => self.session.wait(response?).await,
        }
    }

    /// Deletes the leftovers of a deleted machine. Those that Azure still reserves show up in listings and are deleted
    /// later.
    async fn delete_leftovers(&self, key: &Key) -> Result<(), DriverError> {
        let all = self.attached().await?;
        for leftover in all.leftovers().filter(|it| it.key.as_ref() == Some(key)) {
            match self.delete_resource(key, &leftover.id).await {
                Err(error) if error.kind != ErrorKind::Conflict => return Err(error),
                Ok(_) | Err(_) => {}
            }
        }
        Ok(())
    }
}
