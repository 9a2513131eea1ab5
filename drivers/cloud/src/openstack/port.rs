//! The port of a server in a chosen subnet, and its floating IP. nova can create neither.
//!
//! Both are created before the server, so a server that runs has them. The port's name and the address's description
//! hold the key, so a retry finds them, and so does a deletion.

use drivers::{DriverError, ErrorKind};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    OpenStack,
    call::{Call, Service},
    network::Attachment,
    response,
};
use crate::Key;

#[derive(Deserialize)]
struct Ports {
    ports: Vec<Port>,
}

#[derive(Deserialize)]
struct PortResponse {
    port: Port,
}

#[derive(Deserialize)]
struct Port {
    id: String,
    name: String,
    /// The server that uses it; empty if none does.
    #[serde(default)]
    device_id: String,
}

#[derive(Deserialize)]
struct FloatingIps {
    floatingips: Vec<FloatingIp>,
}

#[derive(Deserialize)]
struct FloatingIp {
    id: String,
    description: String,
    port_id: Option<String>,
}

fn label(key: &Key) -> String {
    format!("novacron-{key}")
}

fn port_request(key: &Key, attachment: &Attachment) -> Value {
    let mut port = json!({ "name": label(key), "network_id": attachment.network });
    if let Some(subnet) = &attachment.subnet {
        port["fixed_ips"] = json!([{ "subnet_id": subnet }]);
    }
    if !attachment.security_groups.is_empty() {
        port["security_groups"] = json!(attachment.security_groups);
    }
    json!({ "port": port })
}

/// Reclassifies an error for the server's creation, which has not been requested yet.
fn before_server(error: DriverError) -> DriverError {
    if matches!(error.kind, ErrorKind::Ambiguous | ErrorKind::Conflict) {
        return DriverError::new(ErrorKind::Transient, error.message);
    }
    // The network is deleted, or no router connects it to the external one.
    if error.kind == ErrorKind::NotFound {
        return DriverError::new(ErrorKind::Permanent, error.message);
    }
    error
}

impl OpenStack {
    /// Returns the id of the port for a new server. None if nova can create the port itself.
    pub(super) async fn port(
        &self,
        key: &Key,
        attachment: &Attachment,
    ) -> Result<Option<String>, DriverError> {
        if attachment.subnet.is_none() && attachment.floating_network.is_none() {
            return Ok(None);
        }
        if let Some(id) = self.ready_ports.lock().await.get(key) {
            return Ok(Some(id.clone()));
        }
        let id = self.create_port(key, attachment).await.map_err(before_server)?;
        self.ready_ports.lock().await.insert(*key, id.clone());
        Ok(Some(id))
    }

    async fn create_port(&self, key: &Key, attachment: &Attachment) -> Result<String, DriverError> {
        let create = async |name: &'static str, path: &str, body: Value| {
            let call = Call::change(name, Service::Network, Method::POST, path, Some(body));
            self.session.send(&call).await
        };
        let id = match self.ports(key).await?.into_iter().map(|port| port.id).min() {
            Some(id) => id,
            None => {
                let created =
                    create("create-port", "/ports", port_request(key, attachment)).await?;
                response::parse::<PortResponse>(&created, true)?.port.id
            }
        };
        if let Some(external) = &attachment.floating_network
            && !self.floating_ips(key).await?.iter().any(|it| it.port_id.as_ref() == Some(&id))
        {
            let address = json!({ "floating_network_id": external, "port_id": id, "description": label(key) });
            create("create-floating-ip", "/floatingips", json!({ "floatingip": address })).await?;
        }
        Ok(id)
    }

    /// Deletes the ports and floating IPs of a key, unless a server other than `server` uses them.
    pub(super) async fn delete_ports(
        &self,
        key: &Key,
        server: Option<&str>,
    ) -> Result<(), DriverError> {
        self.ready_ports.lock().await.remove(key);
        let is_free = |it: &&Port| it.device_id.is_empty() || Some(it.device_id.as_str()) == server;
        for port in self.ports(key).await?.iter().filter(is_free) {
            // Delete the address first: it is looked for only while the port exists.
            for address in self.floating_ips(key).await? {
                if address.port_id.as_ref().is_none_or(|id| *id == port.id) {
                    let path = format!("/floatingips/{}", address.id);
                    self.session.delete("delete-floating-ip", Service::Network, &path).await?;
                }
            }
            let path = format!("/ports/{}", port.id);
            self.session.delete("delete-port", Service::Network, &path).await?;
        }
        Ok(())
    }

    /// Checks the names again, since neutron can be configured to ignore filters that it does not know.
    async fn ports(&self, key: &Key) -> Result<Vec<Port>, DriverError> {
        let path = format!("/ports?name={}", label(key));
        let found: Ports = self.session.get("list-ports", Service::Network, path).await?;
        Ok(found.ports.into_iter().filter(|port| port.name == label(key)).collect())
    }

    async fn floating_ips(&self, key: &Key) -> Result<Vec<FloatingIp>, DriverError> {
        let path = format!("/floatingips?description={}", label(key));
        let found = self.session.get::<FloatingIps>("list-floating-ips", Service::Network, path);
        let all = match found.await {
            // A cloud without routers lacks the call.
            Err(error) if error.kind == ErrorKind::NotFound => Vec::new(),
            found => found?.floatingips,
        };
        Ok(all.into_iter().filter(|address| address.description == label(key)).collect())
    }
}
