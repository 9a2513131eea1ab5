//! Adoption of existing Hetzner servers. Only their labels change.

use async_trait::async_trait;
use drivers::DriverError;
use http::Method;
use serde::Deserialize;
use serde_json::json;

use super::Hetzner;
use crate::{Adoption, AdoptionInfo, Key};

#[derive(Deserialize)]
struct IpResponse {
    primary_ip: Address,
}

#[derive(Deserialize)]
struct Address {
    ip: String,
    /// Whether it is deleted with its server.
    auto_delete: bool,
}

#[async_trait]
impl Adoption for Hetzner {
    async fn inspect(&self, id: &str) -> Result<AdoptionInfo, DriverError> {
        let server = self.server(id).await?;
        let mut info = server.adoption_info();
        for address in server.address_ids() {
            let path = format!("/primary_ips/{address}");
            let Address { ip, auto_delete } =
                self.api.get::<IpResponse>("get-primary-ip", &path).await?.primary_ip;
            if !auto_delete {
                info.lost_features.push(format!("address {ip}: it stays after the VM is deleted"));
            }
        }
        Ok(info)
    }

    /// Hetzner replaces all labels at once, and has no conditional write.
    async fn tag_machine(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let server = self.server(id).await?;
        let mut labels = server.labels.clone();
        let machine = server.machine();
        if !key.needs_tagging(&machine.name, machine.key)? {
            return Ok(());
        }
        labels.extend(key.tags().map(|(name, value)| (name.to_owned(), value)));
        let (path, body) = (format!("/servers/{id}"), json!({ "labels": labels }));
        self.api.send("update-server", Method::PUT, &path, Some(&body)).await.map(drop)
    }
}
