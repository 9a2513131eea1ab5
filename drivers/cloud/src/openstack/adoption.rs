//! Adoption of existing OpenStack servers. Only their metadata changes.

use std::collections::BTreeMap;

use async_trait::async_trait;
use drivers::DriverError;
use http::Method;
use serde_json::json;
use tokio::time::Instant;

use super::{
    OpenStack,
    call::{Call, Service},
};
use crate::{Adoption, AdoptionInfo, Cloud, Key};

#[async_trait]
impl Adoption for OpenStack {
    async fn inspect(&self, id: &str) -> Result<AdoptionInfo, DriverError> {
        Ok(self.server(id).await?.adoption_info())
    }

    /// nova merges the metadata, and has no conditional write.
    async fn tag_machine(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let machine = self.machine(id).await?;
        if !key.needs_tagging(&machine.name, machine.key)? {
            return Ok(());
        }
        let metadata: BTreeMap<_, _> = key.tags().into();
        let call = Call {
            name: "set-metadata",
            service: Service::Compute,
            method: Method::POST,
            path: format!("/servers/{id}/metadata"),
            body: Some(json!({ "metadata": metadata })),
            change_started: Some(Instant::now()),
        };
        self.session.send(&call).await.map(drop)
    }
}
