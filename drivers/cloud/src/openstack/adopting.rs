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
use crate::{Adopting, Cloud, Examined, Key};

#[async_trait]
impl Adopting for OpenStack {
    async fn examine(&self, id: &str) -> Result<Examined, DriverError> {
        Ok(self.server(id).await?.examined())
    }

    /// nova merges the metadata, and has no conditional write.
    async fn mark(&self, id: &str, key: &Key) -> Result<(), DriverError> {
        let machine = self.machine(id).await?;
        if !key.may_mark(&machine.name, machine.key)? {
            return Ok(());
        }
        let metadata: BTreeMap<_, _> = key.tags().into();
        let call = Call {
            name: "set-metadata",
            service: Service::Compute,
            method: Method::POST,
            path: format!("/servers/{id}/metadata"),
            body: Some(json!({ "metadata": metadata })),
            changes: Some(Instant::now()),
        };
        self.session.ask(&call).await.map(drop)
    }
}
