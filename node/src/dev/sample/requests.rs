//! Sends the sample's requests to the REST API.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use client::Client;
use domain::rejected::Reason;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use serde_json::{Value, json};

use super::TIMEOUT;
use crate::dev::Access;

pub(super) struct Requests {
    client: Client,
    authorization: String,
}

impl Requests {
    pub(super) fn new(access: &Access) -> Result<Requests> {
        Ok(Requests {
            client: access.client()?,
            authorization: format!("Bearer {}", access.bearer),
        })
    }

    /// Sends a request, and waits for the operation that it opens.
    pub(super) async fn complete(&self, call: &str, body: &Value) -> Result<()> {
        let outcome = self.send(call, body).await?;
        let Some(id) = outcome["operation"].as_str() else { return Ok(()) };
        let timeout = json!({"timeoutMs": TIMEOUT.as_secs() * 500});
        let operation = self.send(&format!("POST /v1/operations/{id}:wait"), &timeout).await?;
        ensure!(operation["status"] == "done", "{call} {body} has not ended: {operation}");
        Ok(())
    }

    /// Sends a request such as `POST /v1/projects`, and returns the response. It waits for a VM that is busy, as with a
    /// policy's snapshot.
    pub(super) async fn send(&self, call: &str, body: &Value) -> Result<Value> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let (is_success, response) = self.send_once(call, body).await?;
            let mut details = response["details"].as_array().into_iter().flatten();
            if !details.any(|it| it["reason"] == Reason::VmBusy.code()) || Instant::now() > deadline
            {
                ensure!(is_success, "{call} {body}: {}", response["message"]);
                return Ok(response);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    async fn send_once(&self, call: &str, body: &Value) -> Result<(bool, Value)> {
        const RESPONSE_BYTES_MAX: usize = 1 << 20;
        let (method, path) = call.split_once(' ').with_context(|| format!("{call} has no path"))?;
        let head = http::Request::builder().method(method).uri(path);
        let head = head.header(AUTHORIZATION, &self.authorization);
        let head = head.header(CONTENT_TYPE, "application/json").body(())?;
        let request = || {
            head.clone().map(|()| tonic::body::Body::new(axum::body::Body::from(body.to_string())))
        };
        let (parts, response) = self.client.forward(false, request).await?.into_parts();
        let response = axum::body::to_bytes(axum::body::Body::new(response), RESPONSE_BYTES_MAX);
        Ok((parts.status.is_success(), serde_json::from_slice(&response.await?)?))
    }
}
