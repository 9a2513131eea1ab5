//! Adoption of existing Hetzner servers. Only their labels change.

use async_trait::async_trait;
use drivers::DriverError;
use http::Method;
use serde::Deserialize;
use serde_json::json;

use super::Hetzner;
use crate::{Adopting, Examined, Key};

#[derive(Deserialize)]
struct One {
    primary_ip: Address,
}

#[derive(Deserialize)]
struct Address {
    ip: String,
    /// Whether it is deleted with its server.
    auto_delete: bool,
}

#[async_trait]
impl Adopting for Hetzner {
    async fn examine(&self, id: &str) -> Result<Examined, DriverError> {
        let server = self.server(id).await?;
        let mut examined = server.examined();
        for address in server.address_ids() {
            let path = format!("/primary_ips/{address}");
            let Address { ip, auto_delete } =
                self.api.get::<One>("get-primary-ip", &path).await?.primary_ip;
            if !auto_delete {
                examined.lost.push(format!("address {ip}: it stays after the VM is deleted"));
            }
        }
        Ok(examined)
    }

    /// Hetzner replaces all labels at once, and has no conditional write.
    async fn mark(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let server = self.server(id).await?;
        let mut labels = server.labels.clone();
        let machine = server.machine();
        if !key.may_mark(&machine.name, machine.key)? {
            return Ok(());
        }
        labels.extend(key.tags().map(|(name, value)| (name.to_owned(), value)));
        let (path, body) = (format!("/servers/{id}"), json!({ "labels": labels }));
        self.api.ask("update-server", Method::PUT, &path, Some(&body)).await.map(drop)
    }
}
